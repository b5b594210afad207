/*
 * Simulated client agents: what they register, renew and watch, and the counts
 * that they keep.  Several processes each run a range of the agents.
 */
#ifndef BENCH_SCALE_AGENTS_H
#define BENCH_SCALE_AGENTS_H

#include <stdatomic.h>

#include "bench/scale_conn.h"

#define AGENTS_MAX	999999
#define INSTANCES_MAX	30	/* of one agent */
#define DELAY_MAX_MS	120000	/* longer delays are counted as this */
#define HOLD_MS		7000	/* after which a real agent stops retrying */

/* Instance i belongs to agent i % agents, and to service i / service_size. */
struct workload {
	struct server_list	 servers;
	unsigned		 agents;
	unsigned		 instances;	/* of each agent */
	unsigned		 service_size;
	unsigned		 watchers;	/* agents that have watches */
	unsigned		 watches;	/* of each of those */
	unsigned		 share;		/* agents per connection */
	unsigned		 ttl_s;		/* 0: no sessions */
	bool			 streams;
	bool			 tokens;	/* each agent has its own */
	uint64_t		 start_ns;
};

enum task_kind { TASK_WRITE, TASK_RENEWAL, TASK_WATCH, TASK_KINDS };

/* Each attempt counts, also if a retry then succeeds. */
struct outcomes {
	atomic_ulong	 ok;
	atomic_ulong	 refused;	/* by an overloaded server */
	atomic_ulong	 failed;	/* with any other error */
	atomic_ulong	 lost;		/* with the connection */
	/* By milliseconds until success, or until a watch saw a change. */
	atomic_ulong	 delays[DELAY_MAX_MS + 1];
};

struct counts {
	struct outcomes	 tasks[TASK_KINDS];
	struct dial_counts dials;
	atomic_ulong	 changes, watch_bytes, expired_sessions;
	/* How subscriptions have begun, and their bytes up to EndOfSnapshot. */
	atomic_ulong	 resumed, snapshots, catch_up_bytes;
};

/* The numbers of agents in each state. */
struct census {
	atomic_ulong	 connections;	/* that servers have accepted */
	atomic_ulong	 connected;	/* a server has responded to its ping */
	atomic_ulong	 moved;		/* has left its first server */
	atomic_ulong	 registered;	/* has no unsent change */
	atomic_ulong	 watching;	/* all its watches are at a server */
	atomic_ulong	 current;	/* and have seen every change */
	atomic_ulong	 recovered;	/* watching, and renewed since_ms */
};

struct agents;

/* Returns the milliseconds since the start, which are at least 1. */
uint32_t workload_now_ms(const struct workload *);

/*
 * All processes share counts and stamps.  stamps has the time of the last
 * change for each instance, and zeros up to the end of the last service.
 */
struct agents *agents_new(struct ev *, const struct workload *, unsigned first,
    unsigned n, struct counts *, atomic_uint *stamps);
/* These start a few more agents with each call, as the servers keep up. */
void agents_connect_more(struct agents *);
void agents_register_more(struct agents *);
void agents_watch_more(struct agents *);
/* Does nothing if the instance belongs to another process. */
void agents_change(struct agents *, unsigned instance, bool passing);
void agents_count(const struct agents *, uint32_t since_ms, struct census *);

#endif
