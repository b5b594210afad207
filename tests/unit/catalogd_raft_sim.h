/*
 * Several servers of the consensus in one process, with virtual time: a network
 * that loses, delays, repeats and splits, disks that lose what was not synced,
 * servers that crash, memberships that change.  Same seed, same run.
 *
 * Checked all the time: one leader a term, every server applies the same entry
 * at an index, what was acknowledged stays, commits do not go back, and a
 * leader that was confirmed has everything that was acknowledged before.  The
 * same holds for a leader that accepts the witness of a forwarded read.
 *
 * When the faults end, a fixed membership must first commit while a minority
 * stays away.  Then all servers return, and must agree.
 */
#ifndef TESTS_UNIT_CATALOGD_RAFT_SIM_H
#define TESTS_UNIT_CATALOGD_RAFT_SIM_H

#include <stdbool.h>
#include <stdint.h>

/* Planted bugs in the handling of witnesses.  Each must cause a stale read. */
enum read_bug {
	READ_BUG_NONE,
	READ_BUG_TRUST,		/* The leader accepts every witness. */
	READ_BUG_TERM,		/* It counts the sender, whatever its term. */
	READ_BUG_QUORUM,	/* It checks the term, but does not count. */
	READ_BUG_REUSE		/* The follower repeats an earlier witness. */
};
#define SIM_STALE_READ "a forwarded read is stale"

/* Planted bugs in the heartbeats that a server sends during a long entry. */
enum pulse_bug {
	PULSE_BUG_NONE,
	PULSE_BUG_SILENT,	/* It sends none. */
	PULSE_BUG_CLOCK,	/* Its timeouts run while it cannot receive. */
	PULSE_BUG_ACK,		/* A follower's names its last entry. */
	PULSE_BUG_CONFIRM	/* The leader takes one for a confirmation. */
};
#define SIM_NOT_DURABLE "an entry was applied before a quorum had stored it"
#define SIM_STALE_LEADER "a confirmed leader lacks what was acknowledged"

struct sim_conf {
	uint64_t	 seed;
	unsigned	 servers;	/* there are */
	unsigned	 first;		/* of them in the first membership */
	uint64_t	 ms;		/* with faults; then as long as it takes */
	bool		 ordered;	/* as connections are; else anything goes */
	bool		 faults;
	bool		 membership;	/* changes */
	/* Leaders stop without noticing, and are deposed meanwhile. */
	bool		 pauses;
	/* A server that acknowledges before it is durable: must be found. */
	bool		 lies;
	/* A leader that commits by counting, whatever the term: likewise. */
	bool		 counts;
	enum read_bug	 read_bug;
	unsigned	 long_entries;	/* one in so many; 0: none */
	enum pulse_bug	 pulse_bug;
};

struct sim_result {
	const char	*broken;	/* NULL, or the invariant */
	uint64_t	 broken_ms;
	uint64_t	 entries, acked, elections, crashes, installs,
			 changes, confirms, witnessed, stalls;
	uint64_t	 timeouts;	/* A stall ended with no leader. */
};

void sim_run(const struct sim_conf *, struct sim_result *);

#endif
