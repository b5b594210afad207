/*
 * The reasons why joins fail, kept for the node's conditions: those of this
 * node's own joins, and those for which it has rejected another host.
 */
#ifndef GOSSIPD_JOIN_FAULTS_H
#define GOSSIPD_JOIN_FAULTS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/privsep/condition.h"
#include "gossipd/swim/ident.h"

#define JOIN_FAULTS_MAX	4	/* addresses of one join that are reported */

struct pool;

/* Why this node joins.  Only the failures of the first three are reported. */
enum join_origin {
	JOIN_EARLIER,		/* the members of its previous run */
	JOIN_CONFIGURED,	/* start_join or retry_join */
	JOIN_MANUAL,		/* discoctl join */
	JOIN_MET,		/* an unknown member has pinged it */
	JOIN_RESUMED,		/* configured addresses again; see reunion.h */
	JOIN_VOTER,		/* only if a voter is still at the address */
	JOIN_FLOOD		/* a local server is missing in the WAN pool */
};
#define JOIN_REPORTED	(JOIN_MANUAL + 1)

/* The failed attempts of one join.  It starts zeroed. */
struct join_faults {
	struct join_fault {
		char			 target[CONDITION_SUBJECT_MAX];
		char			 why[768];
		enum condition_kind	 kind;
	}		 item[JOIN_FAULTS_MAX];
	uint64_t	 until_ns;
	size_t		 n;
};

/*
 * The last host that was rejected.  Any host can cause this, so there is only
 * one, and none of its text is kept.
 */
struct rejection {
	const char	*why;		/* a constant */
	uint64_t	 until_ns;
	struct gaddr	 from;
};

/* The address at which the pool listed this node's name when it joined. */
struct name_holder {
	uint64_t	 since_ns;
	uint64_t	 pings;		/* swim_pings() at that time */
	struct gaddr	 at;		/* len 0: there is none */
	bool		 same_id;
};

/* Adds a failed attempt.  The texts are copied. */
void join_faults_add(struct join_faults *, enum condition_kind,
    const char *target, const char *why);
/* Keeps the faults of a join that reached no other member, for a while. */
void join_faults_keep(struct pool *, enum join_origin,
    const struct join_faults *);
/* Forgets the faults of all joins, because one of that origin has succeeded. */
void join_faults_forget(struct pool *, enum join_origin);
/* Returns the condition for a reason that serf_merge() has returned. */
enum condition_kind join_fault_of_merge(const char *why);

void rejection_note(struct rejection *, const struct gaddr *, const char *why);
bool rejection_is_recent(const struct rejection *);
/* Forgets the rejections of a host that has been accepted. */
void rejections_forget(struct pool *, const struct gaddr *);

/* Sets the conditions for all of the above. */
void join_faults_report(struct pool *);

#endif
