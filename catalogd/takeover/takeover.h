/*
 * catalogd's part of the takeover from Consul's servers.  It runs the follower,
 * publishes this standby's vote, and asks discod for the steps that
 * common/takeover/decide.h chooses.
 */
#ifndef CATALOGD_TAKEOVER_TAKEOVER_H
#define CATALOGD_TAKEOVER_TAKEOVER_H

#include "catalogd/calls/peers.h"
#include "catalogd/calls/route.h"
#include "catalogd/server/snapshot/import.h"
#include "common/privsep/child.h"

struct takeover;
struct voter;

/* All of these must outlive the takeover. */
struct takeover_env {
	struct child			*child;
	struct ev			*ev;
	struct route			*route;
	struct peer_table		*lan;
	const struct conf_agent		*conf;
	const struct conf_catalog	*catalog;
	const bool			*leaving;	/* this node */
	/* Opens a Raft connection.  voter_dialed() takes the result. */
	void				 (*dial)(uint32_t id,
					    const char *address, void *arg);
	void				*arg;
};

/*
 * On a follower, this opens the copy of Consul's log, or makes it from the
 * origin.  A follower frees the origin, and sets it to NULL.  Returns NULL with
 * a message in err.
 */
struct takeover *takeover_new(const struct takeover_env *, struct origin **,
    char *err, size_t errlen);
/* NULL is allowed in all of these, and then they do nothing. */
void takeover_free(struct takeover *);
void takeover_on_member(struct takeover *, const struct member *);
/* Handles discod's message VOTE. */
void takeover_on_vote(struct takeover *, const struct imsg *);
/* Sets the polled conditions. */
void takeover_report(const struct takeover *);
/* Returns NULL unless this server is a follower. */
struct voter *takeover_voter(const struct takeover *);

/*
 * Readiness probes rely on a server to report only a leader that it hears.  If
 * this call asks a follower for another, responds with none and returns true.
 */
bool takeover_deny_leader(const struct takeover *, struct ipc *,
    const struct imsg *);

/* Takes a gRPC connection that rpcd has no room to relay. */
void takeover_on_overflow(struct takeover *, int fd, const char *from);
/* Responds to a call from the network. */
void takeover_on_call(struct takeover *, struct ipc *, const struct imsg *);

#endif
