/*
 * The condition servers-empty, from what the other servers have reported.
 *
 * Only a server with a log knows the voters, so only it can advise a recovery.
 * It does so if every server that may have a log has responded, because a silent
 * one can belong to a majority behind a network cut.  A server without a log
 * reports the condition only while it reaches no server that has one.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/cluster/autopilot_int.h"
#include "catalogd/server/cluster/empty_servers.h"
#include "catalogd/server/core/members.h"
#include "common/base/addr.h"
#include "common/privsep/condition.h"

#define NAMES_MAX	280	/* bytes of one list; three fit the evidence */

struct census {
	struct strs		 empty, silent, with_log;	/* names */
	size_t			 voters, voters_left;
	/* The server with the most recent log, and what it has reported. */
	const char		*newest_name;
	struct disco_server	 newest;	/* borrowed */
	bool			 has_founder;	/* a live one would bootstrap */
	bool			 outdated;	/* ours is not the current list */
	bool			 unexplained;	/* a log that our list lacks */
};

/* Returns the recent response of a live member, or NULL. */
static const struct disco_server *
response_of(struct server *srv, const struct member *m)
{
	const struct ident *id;

	if (m == NULL || m->status != MEMBER_ALIVE)
		return NULL;
	id = membership_ident(srv, membership_tag(m, "id"));
	return id->told_ms != 0 && ev_now(srv->ev) - id->told_ms < TOLD_MS ?
	    &id->is : NULL;
}

/*
 * Returns true if a server without a log responds at the address.  A host that
 * has lost its whole data directory returns with another node ID.
 */
static bool
is_replaced(struct server *srv, const char *address)
{
	const struct disco_server *is;
	struct member_row *row;

	SERVER_MEMBERS_FOREACH(row, srv)
		if (row->peer && (is = response_of(srv, &row->m)) != NULL &&
		    is->servers == 0 && str_equal(is->address, address))
			return true;
	return false;
}

/* Counts a server that did not respond, unless another has taken its place. */
static void
count_silent(struct server *srv, struct census *c, const struct member *m,
    const char *address)
{
	if ((m != NULL && m->status == MEMBER_ALIVE) ||
	    !is_replaced(srv, address))
		strs_add(&c->silent, m != NULL ? m->name : address);
}

/* Among equal logs, all servers pick the same: that of the first voter. */
static void
count_log(struct census *c, const struct replica_server *s, const char *name,
    const struct disco_server *is)
{
	strs_add(&c->with_log, name);
	c->voters_left += s->voter;
	if (c->newest_name == NULL || recovery_is_ahead(is, &c->newest) ||
	    (s->voter && c->voters_left == 1 &&
	    !recovery_is_ahead(&c->newest, is))) {
		c->newest_name = name;
		c->newest = *is;
	}
}

/* Counts the servers of this server's Raft configuration. */
static void
count_peers(struct server *srv, struct census *c, const struct replica_stats *st)
{
	struct replica_server s[REPLICA_SERVERS_MAX];
	size_t n = replica_servers(srv->replica, s, NELEM(s));
	const struct disco_server own = recovery_position(st), *is;
	const struct member *m;

	c->outdated = true;
	for (size_t i = 0; i < n; i++) {
		c->outdated &= !s[i].self;
		c->voters += s[i].voter;
		m = membership_find_member(srv, &s[i]);
		if (s[i].self)
			count_log(c, &s[i], srv->agent.node_name, &own);
		else if ((is = response_of(srv, m)) == NULL)
			count_silent(srv, c, m, s[i].address);
		else if (is->raft_id != s[i].id && is->servers == 0)
			strs_add(&c->empty, m->name);
		else {
			count_log(c, &s[i], m->name, is);
			c->unexplained |= is->raft_id != s[i].id;
		}
	}
}

/* Counts the servers that only gossip lists, and compares all logs with ours. */
static void
count_members(struct server *srv, struct census *c,
    const struct replica_stats *st)
{
	const struct disco_server *is;
	struct member_row *row;
	char address[ADDR_TEXT_MAX];

	SERVER_MEMBERS_FOREACH(row, srv) {
		if (!row->peer || row->m.status == MEMBER_LEFT)
			continue;
		c->has_founder |= row->m.status == MEMBER_ALIVE &&
		    boot_is_founder(&row->m);
		if (membership_is_self(srv, &row->m))
			continue;
		if ((is = response_of(srv, &row->m)) != NULL && is->servers > 0) {
			if (is->cluster != replica_cluster(srv->replica))
				c->unexplained = true;
			else if (is->conf_index > st->conf_index)
				c->outdated = true;
		}
		if (membership_in_raft(srv, membership_tag(&row->m, "id"), NULL))
			continue;
		membership_rpc(&row->m, address, sizeof(address));
		if (is == NULL)
			count_silent(srv, c, &row->m, address);
		else if (is->servers == 0)
			strs_add(&c->empty, row->m.name);
		else {
			strs_add(&c->with_log, row->m.name);
			c->unexplained = true;
		}
	}
}

static void
put_names(struct wbuf *w, const char *label, const struct strs *names)
{
	size_t i, start = w->len;

	if (names->n == 0)
		return;
	wb_printf(w, "%s%s: ", start > 0 ? " " : "", label);
	for (i = 0; i < names->n && w->len - start < NAMES_MAX; i++)
		wb_printf(w, "%s%s", i > 0 ? ", " : "", names->item[i]);
	if (i < names->n)
		wb_printf(w, " and %zu more", names->n - i);
	wb_u8(w, '.');
}

static void
set_condition(const struct census *c)
{
	struct wbuf w;

	wb_init(&w, 0);
	put_names(&w, "Without a log", &c->empty);
	put_names(&w, "Not responding", &c->silent);
	put_names(&w, "With a log", &c->with_log);
	condition_set(CONDITION_SERVERS_EMPTY, "", "%.*s", (int)w.len,
	    (const char *)w.p);
	wb_free(&w);
}

static void
report_with_log(const struct census *c)
{
	if (c->empty.n == 0 || c->voters_left > c->voters / 2 || c->outdated)
		return;
	set_condition(c);
	if (c->silent.n == 0 && !c->unexplained)
		condition_advise(CONDITION_SERVERS_EMPTY, "", "If the missing "
		    "logs were only moved away, put them back. Otherwise save "
		    "the state of {}, which has the most recent log, and "
		    "continue with it alone. That loses the writes that it "
		    "lacks. Run on {}: discoctl operator raft recover",
		    c->newest_name, NULL);
}

/* Servers that can still create a cluster have their own conditions. */
static void
report_without_log(struct server *srv, struct census *c)
{
	if (c->with_log.n > 0 || c->empty.n == 0 || c->empty.n < c->silent.n ||
	    (c->has_founder && c->silent.n == 0) ||
	    srv->membership->barred_ms != 0 || boot_awaits_takeover(srv))
		return;
	strs_add(&c->empty, srv->agent.node_name);
	set_condition(c);
	if (c->silent.n == 0)
		condition_advise(CONDITION_SERVERS_EMPTY, "", "If the cluster "
		    "has other servers, start and join them. If all logs are "
		    "lost, restore a backup. Only to create a new, empty "
		    "cluster, set bootstrap_expect and restart the servers.",
		    NULL, NULL);
}

void
empty_servers_report(struct server *srv)
{
	struct replica_server leader;
	struct replica_stats st;
	struct census c = { 0 };

	if (!srv->members_known || replica_leader(srv->replica, &leader))
		return;
	replica_stats(srv->replica, &st);
	count_peers(srv, &c, &st);
	count_members(srv, &c, &st);
	if (st.servers > 0)
		report_with_log(&c);
	else
		report_without_log(srv, &c);
	strs_clear(&c.empty);
	strs_clear(&c.silent);
	strs_clear(&c.with_log);
}
