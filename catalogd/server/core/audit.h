/*
 * The audit log of changes to tokens, policies, roles, auth methods and binding
 * rules.
 *
 * The leader puts the author into the log entry.  Every server that applies the
 * entry writes one line for each row that it changed.  So the lines cover every
 * route, describe only committed changes, and survive the loss of the leader.
 */
#ifndef CATALOGD_SERVER_CORE_AUDIT_H
#define CATALOGD_SERVER_CORE_AUDIT_H

#include <stddef.h>
#include <stdint.h>

struct changes;
struct reply;
struct server;
struct wbuf;

/*
 * Returns the author of the call that has this reply.  The text is valid as
 * long as the reply.
 */
const char *audit_author(const struct reply *);
/*
 * Adds the author to an entry that changes the ACL tables, in a field that the
 * store of every version skips.  Other entries are left alone.
 */
void audit_stamp(struct wbuf *entry, const char *author);
/* Logs the ACL changes of an entry that was just applied. */
void audit_applied(const struct server *, uint64_t index, const uint8_t *entry,
    size_t len, const struct changes *);

#endif
