/*
 * The leader's part in recording the history of the datacenter.  The leader
 * stamps log entries with a time and a cause, from which every server's store
 * derives the same history rows.  rpc/history.c serves them.
 */
#ifndef CATALOGD_SERVER_CORE_HISTORY_H
#define CATALOGD_SERVER_CORE_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

struct acl;
struct cause;
struct history_row;
struct server;
struct wbuf;

/* Call this when the server gains or loses leadership. */
void history_set_established(struct server *, bool);
/* On the leader, records a gap if the loop has not run for a long time. */
void history_note_pause(struct server *, uint64_t ms);
/* On the leader, proposes the retention time if it has to change. */
void history_review(struct server *);
/* Returns true if history is being recorded.  It may call history_review(). */
bool history_recording(struct server *);
/*
 * Returns the author of a change, which the caller frees, or NULL if there is
 * none.  acl is what the server authenticated, and claim is the author that the
 * request names.  Either may be NULL.  A claim never replaces a token.
 */
char *history_author(const struct server *, const struct acl *,
    const char *claim);
/*
 * Stamps the cause of a new entry with the time and with history_author().  If
 * neither this history nor that of keys is recorded, the cause is cleared.
 */
void history_stamp(struct server *, struct cause *, const struct acl *);
/*
 * Adds a cause to an entry that changes rules, and leaves other entries alone.
 * author is that of the audit log, or NULL.
 */
void history_stamp_rules(struct server *, struct wbuf *entry,
    const char *author);
/*
 * Returns an author with the description of each token in it, which the caller
 * frees.  Returns NULL if none has one, or if acl may not read tokens.
 */
char *history_author_detail(const struct server *, const struct acl *,
    const char *by);
/*
 * Records an event of this server, such as HISTORY_SNAPSHOT, "restored".  by is
 * from history_author(), or NULL.
 */
void history_add(struct server *, const char *kind, const char *to,
    const char *by);
/* Sets the time of a row, and records it. */
void history_add_row(struct server *, struct history_row *);

#endif
