/*
 * What the ConfigEntry and Intention methods share.
 */
#ifndef CATALOGD_SERVER_RPC_CONFIG_ENTRY_H
#define CATALOGD_SERVER_RPC_CONFIG_ENTRY_H

#include <stdbool.h>

#include "common/acl/acl.h"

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
 * Like may(), for the name both as given and as the stored entry spells it,
 * because entries ignore case.  A denial does not reveal the stored name.
 */
bool config_may(const struct server *, const struct acl *, enum acl_resource,
    enum acl_access, const char *kind, const char *name, struct reply *);
/* Sets the reply's error and frees the text.  Returns false if it is NULL. */
bool config_refuse(struct reply *, char *error);

#endif
