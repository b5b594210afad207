/*
 * The server's part in key history: stamping entries and expiring versions.
 */
#ifndef CATALOGD_SERVER_RPC_KEY_HISTORY_H
#define CATALOGD_SERVER_RPC_KEY_HISTORY_H

struct acl;
struct cause;
struct server;

/*
 * Stamps the cause of an entry that can change keys with the time and the
 * author.  Without a retention rule it clears the cause.  acl may be NULL.
 */
void key_history_stamp(struct server *, struct cause *, const struct acl *);
/*
 * Starts the timer that expires versions, if there is a rule.  Call it whenever
 * the store may have got its first one.
 */
void key_history_review(struct server *);

#endif
