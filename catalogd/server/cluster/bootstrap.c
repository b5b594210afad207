/*
 * How servers begin a replicated log together, with bootstrap_expect N: when N
 * servers see the same N, and none of them knows of a log, each makes the same
 * first entry.
 *
 * A server with bootstrap_expect 1 comes here only if it has found other servers
 * (discod/founding.h).  It begins a log once all of them have reported none.
 * A server with a backup waits in the same way, but ignores failed servers.
 * If only one of N servers has bootstrap_expect, it too begins the log alone.
 */
#include <bsd/string.h>

#include <stdlib.h>
#include <string.h>

#include "catalogd/server/cluster/autopilot_int.h"
#include "catalogd/server/cluster/bootstrap.h"
#include "catalogd/server/core/members.h"
#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/state.h"
#include "common/base/log.h"
#include "common/types/names.h"

#define FRESH_MS 3000		/* an answer counts so long for a bootstrap */
#define AGAIN_MS 500
#define SETTLE_MS 5000		/* for gossip to reveal another founder */
#define REMIND_MS 60000		/* between log lines about the wait */

static int
cmp_text(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static bool
is_candidate(const struct server *srv, const struct member *m)
{
	return m->status == MEMBER_ALIVE &&
	    !member_is_read_replica(m) &&
	    strtoull(membership_tag(m, "expect"), NULL, 10) ==
	    srv->agent.bootstrap_expect;
}

void
boot_clear(struct membership *r)
{
	while (r->nset > 0)
		free(r->set[--r->nset]);
	r->set_hash = 0;
}

/*
 * Are the servers that were chosen all there still?  Then the choice stays, for
 * the others have heard it.
 */
static bool
set_holds(const struct server *srv)
{
	const struct membership *r = srv->membership;
	const struct member *m;
	size_t i;

	for (i = 0; i < r->nset; i++) {
		m = membership_by_id(srv, r->set[i]);
		if (m == NULL || !is_candidate(srv, m))
			return false;
	}
	return r->nset > 0;
}

static void
set_choose(struct server *srv)
{
	struct membership *r = srv->membership;
	size_t n = 0, i, want = (size_t)srv->agent.bootstrap_expect;
	struct member_row *row;
	const char *id[64];

	boot_clear(r);
	SERVER_MEMBERS_FOREACH(row, srv)
		if (row->peer && is_candidate(srv, &row->m) && n < NELEM(id))
			id[n++] = membership_tag(&row->m, "id");
	if (n < want || want > BOOTSTRAP_EXPECT_MAX)
		return;
	qsort(id, n, sizeof(id[0]), cmp_text);
	for (i = 0; i < want; i++) {
		r->set[r->nset++] = xstrdup(id[i]);
		r->set_hash = hash_bytes(id[i], strlen(id[i]), r->set_hash);
	}
	r->set_hash |= 1;
}

/*
 * Asks the others whether they have a log.  True: one has, or is to begin it.
 */
static bool
boot_barred(struct server *srv)
{
	struct member_row *row;
	struct ident *i;

	SERVER_MEMBERS_FOREACH(row, srv) {
		if (!row->peer || membership_is_self(srv, &row->m) ||
		    row->m.status != MEMBER_ALIVE)
			continue;
		if (strmap_get(&row->m.tags, "bootstrap") != NULL)
			return true;
		membership_ask(srv, &row->m, AGAIN_MS);
		i = membership_ident(srv, membership_tag(&row->m, "id"));
		if (i->told_ms != 0 && i->is.servers > 0 &&
		    i->is.set != srv->membership->set_hash)
			return true;
	}
	return false;
}

/* Returns why this member keeps us from bootstrapping alone, or NULL. */
static const char *
objection(struct server *srv, const struct member *m)
{
	const char *node_id = membership_tag(m, "id");
	const struct ident *id = membership_ident(srv, node_id);

	if (m->status == MEMBER_ALIVE)
		membership_ask(srv, m, AGAIN_MS);
	else if (srv->membership->restore != NULL && id->is.servers == 0)
		return NULL;
	if (id->is.servers > 0)
		return "already belongs to a cluster; waiting for its leader "
		    "to add this server";
	if (m->status != MEMBER_ALIVE)
		return "is down and may have the cluster's data; start it, or "
		    "remove it with \"discoctl force-leave\"";
	if (id->told_ms == 0 || ev_now(srv->ev) - id->told_ms > FRESH_MS)
		return "has not reported whether it has a Raft log";
	if (strmap_get(&m->tags, "bootstrap") != NULL &&
	    strcmp(node_id, srv->agent.node_id) < 0)
		return "will bootstrap instead";
	return NULL;
}

/* Logs why this server begins no log, but repeats a reason only rarely. */
static void
log_objection(struct server *srv, const char *name, const char *why)
{
	struct membership *r = srv->membership;

	if (why == r->objection &&
	    ev_now(srv->ev) - r->objection_ms <= REMIND_MS)
		return;
	r->objection = why;
	r->objection_ms = ev_now(srv->ev);
	log_warnx("raft: not %s: server %s %s", r->restore != NULL ?
	    "restoring the backup" : "creating a new cluster", name, why);
}

/* Returns true if a Consul server or a follower has the cluster's data. */
static bool
awaits_takeover(struct server *srv)
{
	struct member_row *row;

	RB_FOREACH(row, member_tree, &srv->members)
		if (row->m.status != MEMBER_LEFT &&
		    strmap_get(&row->m.tags, TAG_STANDBY) != NULL) {
			log_objection(srv, row->m.name, "is a standby with "
			    "Consul's data; waiting for it to take over");
			return true;
		} else if (membership_runs_consul(srv, &row->m)) {
			log_objection(srv, row->m.name, "runs Consul, and may "
			    "have the cluster's data");
			return true;
		}
	return false;
}

static void
boot_alone(struct server *srv)
{
	struct replica_server self = { .voter = true };
	struct membership *r = srv->membership;
	struct member_row *row;
	const char *why = NULL, *name = NULL, *one;

	SERVER_MEMBERS_FOREACH(row, srv)
		if (row->peer && !membership_is_self(srv, &row->m) &&
		    row->m.status != MEMBER_LEFT &&
		    (one = objection(srv, &row->m)) != NULL) {
			why = one;
			name = row->m.name;
		}
	if (why == NULL && r->restore != NULL)
		r->restore(r->restore_arg);
	else if (why == NULL) {
		self.id = replica_id(srv->replica);
		(void)strlcpy(self.node_id, srv->agent.node_id,
		    sizeof(self.node_id));
		server_rpc_addr(srv, self.address, sizeof(self.address));
		(void)replica_bootstrap(srv->replica, &self, 1);
	} else
		log_objection(srv, name, why);
}

/*
 * Returns true if enough servers are alive, and no other one would begin a log.
 * In a secure cluster, such servers have tickets, so the cluster has existed.
 */
static bool
is_only_founder(struct server *srv)
{
	struct member_row *row;
	size_t alive = 0;

	if (!str_empty(srv->agent.secure))
		return false;
	SERVER_MEMBERS_FOREACH(row, srv) {
		if (!row->peer || row->m.status != MEMBER_ALIVE ||
		    member_is_read_replica(&row->m))
			continue;
		if (!membership_is_self(srv, &row->m) &&
		    (strmap_get(&row->m.tags, "expect") != NULL ||
		    strmap_get(&row->m.tags, "bootstrap") != NULL))
			return false;
		alive++;
	}
	return alive >= srv->agent.bootstrap_expect;
}

void
bootstrap_defer_restore(struct server *srv, void (*restore)(void *), void *arg)
{
	srv->membership->restore = restore;
	srv->membership->restore_arg = arg;
}

void
boot_round(struct server *srv)
{
	struct replica_server s[BOOTSTRAP_EXPECT_MAX];
	struct membership *r = srv->membership;
	uint64_t now = ev_now(srv->ev);
	const struct member *m;
	struct ident *id;
	bool self = false;
	uint64_t begun = 0;
	size_t i;

	if (r->restore == NULL && awaits_takeover(srv))
		return;
	if (!is_only_founder(srv))
		r->only_founder_ms = 0;
	else if (r->only_founder_ms == 0)
		r->only_founder_ms = now;
	if (srv->agent.bootstrap_expect == 1 || (r->only_founder_ms != 0 &&
	    now - r->only_founder_ms >= SETTLE_MS)) {
		boot_alone(srv);
		return;
	}
	if (!set_holds(srv))
		set_choose(srv);
	if (boot_barred(srv))
		return;
	memset(s, 0, sizeof(s));
	for (i = 0; i < r->nset; i++) {
		m = membership_by_id(srv, r->set[i]);
		(void)strlcpy(s[i].node_id, r->set[i], sizeof(s[i].node_id));
		membership_rpc(m, s[i].address, sizeof(s[i].address));
		s[i].voter = true;
		if (membership_is_self(srv, m)) {
			self = true;
			s[i].id = replica_id(srv->replica);
			continue;
		}
		id = membership_ident(srv, r->set[i]);
		if (id->told_ms == 0 || now - id->told_ms > FRESH_MS ||
		    id->is.set != r->set_hash)
			return;
		s[i].id = id->is.raft_id;
		if (id->is.servers > 0)
			begun = id->is.cluster;
	}
	/*
	 * A faster server may have begun with this same list.  If its log is
	 * another it is an old one, which this server has to join.
	 */
	if (self && (begun == 0 ||
	    begun == replica_first_cluster(s, r->nset)))
		(void)replica_bootstrap(srv->replica, s, r->nset);
}
