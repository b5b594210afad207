/*
 * Version gates for rolling upgrades.  Each server advertises its version in
 * the gossip tag "disco".  A feature stays off while a Raft peer is too old for
 * it.  With ACLs, the leader prefers the version that the peer itself reports.
 */
#ifndef CATALOGD_SERVER_CORE_VERSION_GATE_H
#define CATALOGD_SERVER_CORE_VERSION_GATE_H

#include <stdbool.h>

struct member;
struct reply;
struct schema;
struct server;
struct wbuf;

/* The x of the first disco 0.x that has each feature. */
#define ACL_MINOR	3
#define ENROLL_MINOR	5	/* claims and proofs in Ticket.Join */
#define CA_MINOR	4
#define CONFIG_MINOR	5	/* configuration entries and intentions */
#define EXPIRY_MINOR	5	/* leases, and keys with a TTL */
#define HISTORY_MINOR	4
#define KEY_HISTORY_MINOR 5
#define REDATE_MINOR	6	/* KEY_HISTORY_REDATE */
#define SECURITY_MINOR	5
#define STREAM_MINOR	5	/* TOPIC_ROWS and Disco.ServiceIndex */
#define NEWER_FIELDS_MINOR 5	/* S_NEWER */

/* Returns the x of a version "0.x", or UINT_MAX for any other string. */
unsigned version_minor(const char *version);
/*
 * Returns the name of another Raft peer that runs a version before 0.minor
 * (borrowed), or NULL.  Peers of an unknown version are not counted.
 */
const char *server_older(const struct server *, unsigned minor);
/*
 * Returns true if no peer is older than 0.minor.  With several servers it is
 * false until gossip has delivered a member list.  An old peer is logged with
 * the prefix what; *told is the caller's flag that keeps this to one line.
 */
bool servers_know(const struct server *, unsigned minor, const char *what,
    bool *told);
/*
 * Returns true if entries of the security table may be proposed.  Before the
 * first one, gossip must know the version of every peer: an old server that is
 * down would otherwise skip the entry, and lack its rows for good.  If the
 * result is false, the reason goes to r unless that is NULL.
 */
bool security_ready(const struct server *, struct reply *r);
/* The same for configuration entries and intentions. */
bool config_ready(const struct server *, struct reply *r);
/* The same for leases, and for keys with a TTL. */
bool expiry_ready(const struct server *, struct reply *r);
/* The same for KEY_HISTORY_REDATE. */
bool redate_ready(const struct server *);
/*
 * Returns false if the entry must not be proposed, because a peer could not
 * apply it or because it is an ACL entry and ACLs are disabled.  The reason
 * goes to r unless that is NULL.
 */
bool entry_fits(const struct server *, const struct wbuf *entry,
    struct reply *r);

/*
 * Removes from a catalog write the fields that an older peer would not store.
 * Otherwise the servers would disagree on whether a row has changed.  Agents
 * register them again after the upgrade.
 */
void drop_newer_fields(struct server *, struct schema *, void *request);

/* Returns true if a client or server runs a version of disco before 0.minor. */
bool member_is_older(const struct member *, unsigned minor);

#endif
