/*
 * An ordered list of name servers.  A query goes to the next server only if the
 * previous one fails or does not respond in time.  NXDOMAIN is an answer.
 *
 * Lookups of host names use the stub resolver, and other queries libunbound.
 * That chooses at random among the forwarders of a context, so each server has
 * its own context, which is created at its first query.
 */
#ifndef DNSD_RESOLVER_NAME_SERVERS_H
#define DNSD_RESOLVER_NAME_SERVERS_H

#include "common/net/ev.h"
#include "dnsd/resolver/ub_context.h"

struct ns_conf {
	bool				random;		/* which is first */
	bool				like_libc;	/* use the stub */
	bool				tcp;		/* for the stub */
	uint64_t			timeout_ms;	/* for one server */
	unsigned			attempts;	/* for the whole list */
	struct ub_context_conf		context;
};

struct ns_question {
	const char	*name;
	int		 type, class;
	size_t		 first;		/* from name_servers_first() */
};

struct ns_answer {
	const uint8_t	*packet;	/* borrowed; NULL if there is none */
	size_t		 len;
	bool		 silent;	/* no packet: not even an error came */
	bool		 secure, bogus;	/* the result of DNSSEC validation */
	bool		 cached;
};

struct name_servers;
struct ns_query;
typedef void ns_answer_fn(const struct ns_answer *, void *arg);

/*
 * addrs has IP addresses with optional ports, or for the stub with "%zone".  An
 * empty list resolves names from the root servers.  The trust anchors of the
 * configuration are borrowed.
 */
struct name_servers *name_servers_new(struct ev *, const struct strs *addrs,
    const struct ns_conf *);
/* Cancels all queries.  It must not be called from an ns_answer_fn. */
void name_servers_free(struct name_servers *);

/* Returns true if that address, or with loopback any such one, is a server. */
bool name_servers_have(const struct name_servers *, const uint8_t *ip,
    size_t len);

/* Returns true if every server has stopped answering. */
bool name_servers_are_down(const struct name_servers *);

/* Returns the position of the server at which the next query should begin. */
size_t name_servers_first(const struct name_servers *);

/* Calls fn once, in a later turn of the loop, unless the query is cancelled. */
struct ns_query *name_servers_ask(struct name_servers *,
    const struct ns_question *, ns_answer_fn *fn, void *arg);
void name_servers_cancel(struct ns_query *);	/* NULL is fine */

#endif
