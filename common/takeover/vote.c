/*
 * Votes, and look-ups in Consul's Raft configuration.  See vote.h.
 */
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/takeover/vote.h"

SCHEMA_DEFINE(consul_tail, CONSUL_TAIL)
SCHEMA_DEFINE(consul_summary, CONSUL_SUMMARY)
SCHEMA_DEFINE(takeover_vote, TAKEOVER_VOTE)
SCHEMA_DEFINE(takeover_state, TAKEOVER_STATE)
SCHEMA_DEFINE(takeover_exchange, TAKEOVER_EXCHANGE)

const struct raft_server *
tail_find(const struct consul_tail *t, const char *id)
{
	if (str_empty(id))
		return NULL;
	for (size_t i = 0; i < t->servers.n; i++)
		if (strcasecmp(str_or(t->servers.item[i].id, ""), id) == 0)
			return &t->servers.item[i];
	return NULL;
}

const struct raft_server *
tail_at(const struct consul_tail *t, const char *address)
{
	for (size_t i = 0; i < t->servers.n; i++)
		if (strcmp(str_or(t->servers.item[i].address, ""),
		    address) == 0)
			return &t->servers.item[i];
	return NULL;
}

size_t
tail_count_voters(const struct consul_tail *t)
{
	size_t	n = 0;

	for (size_t i = 0; i < t->servers.n; i++)
		n += t->servers.item[i].voter;
	return n;
}

bool
tail_votes_alone(const struct consul_tail *t, const char *id)
{
	const struct raft_server	*s = tail_find(t, id);

	return s != NULL && s->voter && tail_count_voters(t) == 1;
}
