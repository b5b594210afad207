/*
 * The servers that autopilot has removed.  See vacancy.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/cluster/vacancy.h"
#include "catalogd/server/core/history.h"
#include "catalogd/server/core/members.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/state.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"

#define SHOWN_NS	(72 * 3600 * NS_PER_S)
/* This marks a removal in the stored history, so it must not change. */
#define FROM_PREFIX	"one of "

struct vacancies {
	struct history_row	row[REPLICA_SERVERS_MAX];	/* borrowed */
	size_t			n;
	size_t			full;	/* the number of servers without them */
	int64_t			since_ns;
};

static void
remove_at(struct vacancies *v, size_t i)
{
	v->n--;
	memmove(v->row + i, v->row + i + 1, (v->n - i) * sizeof(*v->row));
}

static bool
replay_row(const struct history_row *r, void *arg)
{
	struct vacancies	*v = arg;
	size_t			 before;

	if (strcmp(r->kind, HISTORY_SERVER) != 0 ||
	    gotime_ns(&r->time) < v->since_ns)
		return true;
	for (size_t i = v->n; i-- > 0;)
		if (strcmp(v->row[i].node, r->node) == 0)
			remove_at(v, i);
	if (strncmp(r->from, FROM_PREFIX, strlen(FROM_PREFIX)) != 0 ||
	    v->n == NELEM(v->row))
		return true;
	before = strtoul(r->from + strlen(FROM_PREFIX), NULL, 10);
	if (v->n == 0 || before > v->full)
		v->full = before;
	v->row[v->n++] = *r;
	return true;
}

/* Reads the vacancies, oldest first.  Returns today's number of servers. */
static size_t
load(const struct server *srv, struct vacancies *v)
{
	struct replica_server s[REPLICA_SERVERS_MAX];

	v->n = v->full = 0;
	v->since_ns = ev_wall_ns() - SHOWN_NS;
	store_each_history(srv->store, replay_row, v);
	return replica_servers(srv->replica, s, NELEM(s));
}

static void
record(struct server *srv, const char *node, const char *address,
    const char *from, const char *to)
{
	struct history_row r = {
		.kind = xstrdup(HISTORY_SERVER), .node = xstrdup(node),
		.address = xstrdup(address), .from = xstrdup(from),
		.to = xstrdup(to)
	};

	history_add_row(srv, &r);
	schema_clear(&history_row_schema, &r);
}

void
vacancy_open(struct server *srv, const struct replica_server *s, size_t servers)
{
	const struct member	*m = membership_find_member(srv, s);
	const struct node	*n = store_node_with_id(srv->store, s->node_id);
	char			 from[64];

	(void)snprintf(from, sizeof(from), FROM_PREFIX "%zu", servers);
	record(srv, m != NULL ? m->name : n != NULL ? n->node : s->node_id,
	    s->address, from, "removed by autopilot");
}

static bool
is_back(const struct server *srv, const char *name)
{
	const struct member_row *row = member_find(srv, name);

	return row != NULL && row->m.status == MEMBER_ALIVE &&
	    membership_in_raft(srv, membership_tag(&row->m, "id"), NULL);
}

/*
 * Returns the index of a vacancy that has ended, or v->n.  One server more than
 * bootstrap_expect means that the replacement was started first.
 */
static size_t
find_filled(const struct server *srv, const struct vacancies *v, size_t servers)
{
	size_t expected = (size_t)srv->agent.bootstrap_expect, full = v->full;

	for (size_t i = 0; i < v->n; i++)
		if (is_back(srv, v->row[i].node))
			return i;
	if (expected > 1 && full == expected + 1)
		full = expected;
	return servers + v->n > full ? 0 : v->n;
}

void
vacancy_poll(struct server *srv)
{
	struct vacancies	v;
	struct history_row	filled = { 0 };
	size_t			servers, i;

	if (!server_established(srv) || !srv->members_known)
		return;
	servers = load(srv, &v);
	while ((i = find_filled(srv, &v, servers)) < v.n) {
		if (filled.node == NULL)
			filled = v.row[i];
		remove_at(&v, i);
	}
	for (i = 0; i < v.n; i++)
		condition_set(CONDITION_SERVER_REMOVED, v.row[i].node, "Its "
		    "address was %s. The cluster had %zu servers, and now has "
		    "%zu.", v.row[i].address, v.full, servers);
	/* This comes last, because a new row can evict the borrowed ones. */
	if (filled.node != NULL)
		record(srv, filled.node, filled.address, NULL,
		    is_back(srv, filled.node) ? "returned" : "replaced");
}
