/*
 * Reachability records: which members this node reaches directly, which ones it
 * pings for others, and which ones keep failing and returning.  The conditions
 * report them, and hub.c needs the first.  Members are given by their numbers.
 */
#ifndef GOSSIPD_SWIM_REACH_H
#define GOSSIPD_SWIM_REACH_H

#include "gossipd/swim/swim.h"

struct reach;

/* What is known about one member. */
struct reach_report {
	/* A member that needed this node to reach it; borrowed, or NULL. */
	const struct ident	*missed_by;
	unsigned		 accusations;	/* recent ones */
	bool			 flapping;	/* It keeps being accused. */
	bool			 unreachable;	/* from here, but it runs */
	/* With the rules of hub.h, only this is reported. */
	bool			 through_hubs;
};

struct reach *reach_new(void);
void reach_free(struct reach *);
/* Called once per probe interval. */
void reach_tick(struct swim *);

/* The member has replied to a probe, directly or through another member. */
void reach_probed(struct swim *, uint32_t num, bool direct);
/* It replies through others, but not to a path check. */
void reach_blocked(struct swim *, uint32_t num);
/* This node has relayed its ack to the requester. */
void reach_relayed(struct swim *, uint64_t now, uint32_t num,
    uint32_t requester);
/* It is about to become suspect or dead. */
void reach_accused(struct swim *, uint32_t num, enum swim_state);
/* Serf calls this, because it lists a failed member for longer than SWIM. */
void reach_forget(struct swim *, uint32_t num);

/* On a spoke, returns true if the member's last reply was direct. */
bool reach_is_direct(const struct swim *, uint32_t num);
/* On a spoke, returns true if that reply came through another member. */
bool reach_is_relayed(const struct swim *, uint32_t num);
/* Returns true if no member has a record. */
bool reach_is_empty(const struct swim *);
struct reach_report reach_report(const struct swim *, uint32_t num);

#endif
