/*
 * Protections are the settings of ACLs and TLS, the allow lists and the blocked
 * endpoints.  They stay in force if their file loses its content.
 */
#ifndef DISCOD_CONFIG_PROTECTIONS_H
#define DISCOD_CONFIG_PROTECTIONS_H

#include "discod/config/config_int.h"
#include "discod/config/record.h"

/* Adds to the record what a file has set.  Call it right after values_tree(). */
void protections_record(struct config_record *, const struct values *,
    const char *file);

/*
 * Sets again what the last record has from the files that are now empty,
 * directories, or among c->unread under another extension.  A key stays as it is
 * if the operator has set it elsewhere since.  Adds to c->record and c->lost.
 */
void protections_restore(struct config *c, const struct config_record *last,
    const struct strs *empty, struct problems *);

/* Adds the remedy for each file of c->lost to the warnings or the errors. */
void protections_explain_lost(const struct config *c, struct strs *lines);

#define DENY_IN_VAIN	"acl.default_policy has no effect, because acl.enabled " \
			"is not set; every request is allowed"
/* Returns true if a server has the default policy deny, but no acl.enabled. */
bool protections_deny_in_vain(const struct values *);
/* Warns of that.  A validation may lack the option that makes a server. */
void protections_check_acls(struct config *c, bool validate);

/*
 * Adds the keys of ACLs and TLS that need a restart, and to which the new values
 * give a stricter setting than the running ones.
 */
void protections_stricter(const struct values *new,
    const struct values *running, struct strs *keys);

#endif
