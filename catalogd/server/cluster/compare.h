/*
 * The comparison of the servers' data at one index of the log.
 *
 * The leader proposes a note, at which each server hashes its store in a forked
 * process.  Autopilot's poll brings the hashes back, and compare_rounds.h judges
 * them.  A difference is reported and never repaired, because the minority can
 * have the only good copy.
 */
#ifndef CATALOGD_SERVER_CLUSTER_COMPARE_H
#define CATALOGD_SERVER_CLUSTER_COMPARE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct disco_server;
struct server;

struct compare_ops {
	/* Preserves the present state, because the servers differ. */
	void	(*save)(struct server *);
};

/* Call these after membership_init() and before membership_free(). */
void compare_init(struct server *, const struct compare_ops *);
void compare_free(struct server *);
/* Call this after the store has applied an entry, which is not empty. */
void compare_applied(struct server *, const uint8_t *entry, size_t);
/* Call this when the store has been replaced.  It causes a new round. */
void compare_invalidate(struct server *);
/* Adds this server's last hash to a response, which borrows it. */
void compare_publish(const struct server *, struct disco_server *);
/* The leader calls this at least once per second. */
void compare_review(struct server *);
/* Returns true on a leader whose servers are known to differ. */
bool compare_differs(const struct server *);
/* Sets the polled condition servers-differ. */
void compare_report(const struct server *);

#endif
