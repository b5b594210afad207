/*
 * Reachability: which members' hosts this agent cannot reach.  Pure.
 *
 * A query for addresses starts a round of probes (common/net/tcp_probe.h) at
 * each host that its answer has or omits, so there is no traffic without
 * queries.  The tries alternate between the gossip port and the instance's,
 * because a new firewall rule may close only one.  A try stays open while the
 * next ones are sent, and any answer ends the round, even a refusal.
 *
 * A host is lost after REACH_TRIES silent tries, if its gossip port has ever answered.
 * Another host must have answered in the meantime, or else this agent may be
 * the one that is cut off.  A witness gets a probe for that purpose.  A lost host
 * gets single tries, and returns with the first answer.
 */
#ifndef DNSD_REACH_H
#define DNSD_REACH_H

#include "dnsd/reach_rules.h"

#define REACH_GAP_MS	200	/* between rounds; longer in a large pool */
#define REACH_WAIT_MS	50	/* between tries, plus two round trips */
#define REACH_TRIES	4
/* Further tries follow at once, so that bad luck costs only a round trip. */
#define REACH_TRIES_MAX	6
#define REACH_OPEN_MS	950	/* The kernel would repeat a SYN after 1 s. */
#define REACH_OPEN_MAX	128	/* probes */
#define REACH_STALE_MS	60000	/* A verdict lasts so long beyond a gap. */
#define REACH_NEVER	UINT64_MAX

/* An address of an answer.  IPv4 is mapped into IPv6. */
struct reach_target {
	struct in6_addr	host;		/* the member's */
	struct in6_addr	service;
	uint16_t	service_port;	/* 0: there is none */
};

/* No callback may call into this module.  An id is below REACH_OPEN_MAX. */
struct reach_ops {
	/* Sends a probe.  Returns false if this host could not even try. */
	bool	(*begin)(unsigned id, const struct in6_addr *, uint16_t port,
		    void *arg);
	/* Ends each probe that has begun, whether or not it was answered. */
	void	(*end)(unsigned id, void *arg);
	/* Requests a call of reach_run() once the answer has been sent. */
	void	(*wake)(void *arg);
	void	(*changed)(const struct in6_addr *host, bool lost, void *arg);
	/* If set, it takes the place of all probes; see reach_adopt(). */
	void	(*delegate)(const struct reach_target *, void *arg);
};

struct reach;

/* It sends nothing before reach_configure().  Times are monotonic, in ms. */
struct reach *reach_new(const struct reach_ops *, void *arg, uint64_t seed);
void reach_free(struct reach *);
/* Forgets the hosts that may no longer get probes. */
void reach_configure(struct reach *, const struct dns_peers *);

/* Notes an address of an answer.  This is cheap unless a round is due. */
void reach_want(struct reach *, const struct reach_target *, uint64_t now);
/* Reports that an open probe was accepted or refused. */
void reach_answered(struct reach *, unsigned id, uint64_t now);
/*
 * Reports that an open probe will get no answer.  It counts as silent, unless
 * the cause is on this host.
 */
void reach_failed(struct reach *, unsigned id, bool local_cause);
/*
 * Does what is due, and returns when to call it again, or REACH_NEVER.  Report
 * all answers that have arrived by `now` first.
 */
uint64_t reach_run(struct reach *, uint64_t now);

size_t reach_count_lost(const struct reach *);
bool reach_is_lost(const struct reach *, const struct in6_addr *host);
/* Returns the time of a lost host's first silent try, or else REACH_NEVER. */
uint64_t reach_lost_since(const struct reach *, const struct in6_addr *host);
void reach_each_lost(const struct reach *,
    void (*)(const struct in6_addr *host, void *arg), void *arg);

/* For a worker that delegates: takes over a verdict, or drops them all. */
void reach_adopt(struct reach *, const struct in6_addr *host, bool lost);
void reach_forget(struct reach *);

#endif
