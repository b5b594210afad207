/*
 * What the ConfigEntry and Intention methods share.
 */
#ifndef CATALOGD_SERVER_RPC_CONFIG_ENTRY_H
#define CATALOGD_SERVER_RPC_CONFIG_ENTRY_H

#include <stdbool.h>

struct reply;
struct server;

/* The most names that a blocking query watches one by one. */
#define CONFIG_WATCH_MAX	16

/*
 * The enter hook of writes, which sends them to the primary datacenter.  The
 * request must begin with its datacenter.
 */
bool config_enter_primary(struct server *, void *req, bool here,
    struct reply *);
/*
 * Returns the name as the stored entry spells it, or as given if there is none.
 * Entries ignore case and ACLs do not, so a request needs permission for both.
 */
const char *config_stored_name(const struct server *, const char *kind,
    const char *name);
/* Sets the reply's error and frees the text.  Returns false if it is NULL. */
bool config_refuse(struct reply *, char *error);

#endif
