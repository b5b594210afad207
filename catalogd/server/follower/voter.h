/*
 * The voter: the follower's core, with its files and its connections.
 */
#ifndef CATALOGD_FOLLOWER_VOTER_H
#define CATALOGD_FOLLOWER_VOTER_H

#include "catalogd/server/follower/core.h"
#include "common/net/ev.h"

struct voter;

/* The strings are copied. */
struct voter_env {
	struct ev	*ev;
	const char	*id, *address;
	const char	*dir, *shown;	/* of the files, inside and outside */
	uint64_t	 timeout_ms;	/* Consul's heartbeat timeout */
	/* This asks for a Raft connection, which comes in voter_dialed(). */
	void		 (*dial)(uint32_t id, const char *address, void *arg);
	/* This asks for a voter_review() with new positions. */
	void		 (*poll)(void *arg);
	/* This returns the node ID that gossip has at an address, or NULL. */
	const char	*(*identify)(const char *address, void *arg);
	void		*arg;
};

/*
 * Opens the log as copy_disk_open() does, and takes the copy.  Returns NULL with
 * a message in err.  Requests wait until voter_begin().
 */
struct voter *voter_open(const struct voter_env *,
    struct consul_copy *, char *err, size_t errlen);
void voter_free(struct voter *);	/* NULL is allowed. */
void voter_begin(struct voter *);
/* Stops answering for good.  The log is final once the follower is idle. */
void voter_retire(struct voter *);
bool voter_is_idle(const struct voter *);

/* These take the descriptor, as in links.h. */
void voter_accept(struct voter *, int fd, const char *from);
void voter_dialed(struct voter *, uint32_t id, int fd);

/* Acts on what the other servers have reported; see caretaker_review(). */
void voter_review(struct voter *, const struct follower_position *,
    size_t n);
/*
 * Makes a Consul server that has removed itself forward its calls to this host,
 * for one heartbeat timeout.
 */
void voter_redirect(struct voter *, const char *address);

const struct follower_core *voter_state(const struct voter *);
/* Returns true if a leader has been heard within the heartbeat timeout. */
bool voter_knows_leader(const struct voter *);
/* Returns the end of the log on disk. */
const struct consul_tail *voter_tail(const struct voter *);
/* Returns the errno value of the last write, or 0. */
int voter_disk_error(const struct voter *);
/* Writes the time since the leader's last message, as Consul reports it. */
void voter_last_contact(const struct voter *, char *, size_t);
/* Adds the Raft statistics of a Consul server. */
void voter_stats(const struct voter *, struct strmap *);
/* Adds the gauges that any server has while it is not the leader. */
void voter_metrics(const struct voter *, struct strmap *);

#endif
