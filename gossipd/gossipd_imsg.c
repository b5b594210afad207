/*
 * What gossipd tells the other daemons (members and events), and the messages
 * that come from them; gossipd_calls.c has the calls.
 *
 * A daemon may stand still while strangers make news.  So what waits for it has
 * a high mark: above it events are dropped, and changes of members are left out
 * until it has read everything.  Then it gets the whole list, as at its start.
 * The list itself does not count toward the mark.  A large one would exceed it,
 * and every change during its transfer would cause another.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/types/cluster_id.h"
#include "gossipd/gossipd.h"
#include "gossipd/home_keeper.h"
#include "gossipd/reunion.h"
#include "gossipd/serf/notes.h"
#include "gossipd/swim/tags.h"

#define LINK_HIGH	(4u << 20)	/* bytes that wait for a daemon */
#define LIST_LARGE	(256u << 10)	/* then its memory is given back */
#define EARLY_MAX	1024		/* calls that wait for the members */

/* The daemons that hear of members. */
static const enum proc listeners[] = { PROC_RPCD, PROC_CATALOGD };

void
imsg_member_of(struct pool *p, const struct serf_member *m,
    struct member *out)
{
	struct sockaddr_storage	ss;
	char			ip[ADDR_TEXT_MAX] = "";

	memset(out, 0, sizeof(*out));
	if (gaddr_to_sockaddr(&m->id->addr, &ss) == 0)
		(void)addr_ip(&ss, ip, sizeof(ip));
	out->name = xstrdup(ident_name(m->id));
	out->addr = xstrdup(ip);
	out->port = m->id->addr.port;
	tags_decode(ident_meta(m->id), &out->tags);
	out->status = m->status;
	out->pmin = m->id->vsn[VSN_PMIN];
	out->pmax = m->id->vsn[VSN_PMAX];
	out->pcur = m->id->vsn[VSN_PCUR];
	out->dmin = m->id->vsn[VSN_DMIN];
	out->dmax = m->id->vsn[VSN_DMAX];
	out->dcur = m->id->vsn[VSN_DCUR];
	out->wan = p->wan;
	out->self = m->id->num == swim_self(serf_swim(p->serf))->num;
	out->suspect = swim_lookup(serf_swim(p->serf), ident_name_span(m->id),
	    NULL) == SWIM_SUSPECT;
}

static void
send_member(struct pool *p, struct ipc *ipc, const struct serf_member *m)
{
	struct member	out;

	imsg_member_of(p, m, &out);
	ipc_send_schema(ipc, IMSG_MEMBER, 0, &member_schema, &out);
	schema_clear(&member_schema, &out);
}

static void
send_pool(struct pool *p, struct ipc *ipc)
{
	const struct serf_member	*m;
	uint32_t			 i = 0;

	while (p != NULL && (m = serf_member_next(p->serf, &i)) != NULL)
		send_member(p, ipc, m);
}

/* Has so much been left unread that no more is queued? */
static bool
is_full(const struct gossipd *g, const struct ipc *ipc)
{
	return ipc != NULL &&
	    ipc_held(ipc) > LINK_HIGH + g->list_bytes[ipc_peer(ipc)];
}

/* ---- notes and hints of agents, which are catalogd's ---- */

static void
put_note(const struct note *n, void *arg)
{
	struct msg_notes	*m = arg;
	struct msg_note		*out = VEC_ADD(&m->notes);

	out->key = xmemdup_str(n->key.p, n->key.n);
	bytes_set(&out->value, n->value.p, n->value.n);
}

static void
send_notes(struct span author, void *arg)
{
	struct gossipd		*g = arg;
	struct msg_notes	 m = { 0 };

	m.node = xmemdup_str(author.p, author.n);
	notes_of(serf_notes(g->lan.serf), author, put_note, &m);
	ipc_send_schema(child_link(g->child, PROC_CATALOGD), IMSG_NOTES, 0,
	    &msg_notes_schema, &m);
	schema_clear(&msg_notes_schema, &m);
}

static void
send_hints(struct gossipd *g)
{
	struct wbuf	w;

	wb_init(&w, 0);
	serf_hints_write(g->lan.serf, &w);
	ipc_send(child_link(g->child, PROC_CATALOGD), IMSG_HINTS, 0, w.p, w.len,
	    -1);
	wb_free(&w);
}

/* Otherwise, catalogd gets notes and hints with its next list of members. */
static bool
catalogd_keeps_up(struct gossipd *g)
{
	struct ipc	*ipc = child_link(g->child, PROC_CATALOGD);

	if (!g->members_ready || ipc == NULL)
		return false;
	g->behind[PROC_CATALOGD] |= is_full(g, ipc);
	return !g->behind[PROC_CATALOGD];
}

void
imsg_notes(struct gossipd *g, struct span author)
{
	if (catalogd_keeps_up(g))
		send_notes(author, g);
}

void
imsg_hints(struct gossipd *g)
{
	if (catalogd_keeps_up(g))
		send_hints(g);
}

static void
on_notes(struct gossipd *g, const struct imsg *im)
{
	struct msg_notes	 m;
	struct note		*list;
	size_t			 i, left;

	if (!imsg_read(im, &msg_notes_schema, &m))
		return;
	list = xcalloc(m.notes.n + 1, sizeof(*list));
	for (i = 0; i < m.notes.n; i++) {
		list[i].key = span_str(str_or(m.notes.item[i].key, ""));
		list[i].value = span_of(m.notes.item[i].value.p,
		    m.notes.item[i].value.n);
	}
	left = serf_notes_set(g->lan.serf, gossipd_now(), list, m.notes.n);
	if (left > 0)
		log_warnx("%zu of this node's services have names, tags or "
		    "addresses that are too long for gossip; other agents will "
		    "not learn of them while no server is reachable", left);
	free(list);
	schema_clear(&msg_notes_schema, &m);
}

/* ---- the list of members ---- */

/*
 * Another member has told who there is, so who is not known does not live:
 * catalogd takes that from a note of nobody's.
 */
static void
send_seen(struct gossipd *g)
{
	struct msg_notes	 m = { 0 };

	ipc_send_schema(child_link(g->child, PROC_CATALOGD), IMSG_NOTES, 0,
	    &msg_notes_schema, &m);
}

static enum members_extent
extent_of(const struct gossipd *g)
{
	if (g->pool_seen)
		return MEMBERS_COMPLETE;
	return g->first_joins > 0 ? MEMBERS_JOINING : MEMBERS_ALONE;
}

static void
send_list(struct gossipd *g, struct ipc *ipc)
{
	if (ipc != NULL && ipc == child_link(g->child, PROC_RPCD))
		home_keeper_send(g->home);
	ipc_send(ipc, IMSG_MEMBERS_BEGIN, 0, NULL, 0, -1);
	send_pool(pool_of(g, false), ipc);
	send_pool(pool_of(g, true), ipc);
	if (ipc != NULL && ipc == child_link(g->child, PROC_CATALOGD) &&
	    serf_notes(g->lan.serf) != NULL) {
		notes_authors(serf_notes(g->lan.serf), send_notes, g);
		send_hints(g);
	}
	ipc_send(ipc, IMSG_MEMBERS_END, extent_of(g), NULL, 0, -1);
	if (ipc == child_link(g->child, PROC_CATALOGD) && g->pool_seen)
		send_seen(g);
	if (ipc != NULL)
		g->list_bytes[ipc_peer(ipc)] = ipc_held(ipc);
}

void
imsg_extent_changed(struct gossipd *g)
{
	/* If catalogd is behind, its next list has the new extent. */
	if (g->agent.server && g->members_ready && !g->behind[PROC_CATALOGD])
		send_list(g, child_link(g->child, PROC_CATALOGD));
}

void
imsg_pool_seen(struct gossipd *g)
{
	if (g->pool_seen)
		return;
	g->pool_seen = true;
	/* If catalogd is behind, this follows its next list. */
	if (g->agent.server)
		imsg_extent_changed(g);
	else if (g->members_ready && !g->behind[PROC_CATALOGD])
		send_seen(g);
}

void
imsg_relist(struct gossipd *g)
{
	size_t	i;

	for (i = 0; i < NELEM(listeners) && g->members_ready; i++)
		g->behind[listeners[i]] = true;
}

void
imsg_catch_up(struct gossipd *g)
{
	struct ipc	*ipc;
	size_t		 i;

	for (i = 0; i < NELEM(listeners); i++) {
		ipc = child_link(g->child, listeners[i]);
		if (ipc == NULL || ipc_held(ipc) > 0)
			continue;
		if (g->list_bytes[listeners[i]] > LIST_LARGE)
			child_give_back(g->child);
		g->list_bytes[listeners[i]] = 0;
		if (!g->behind[listeners[i]])
			continue;
		g->behind[listeners[i]] = false;
		log_info("sending the whole member list to %s",
		    proc_name(listeners[i]));
		send_list(g, ipc);
	}
}

static void
keep_early(struct gossipd *g, enum proc peer, struct ipc *ipc,
    const struct imsg *m)
{
	struct early	*e;

	if (g->nearly == EARLY_MAX) {
		call_error(ipc, m->id,
		    "too many calls are waiting for gossipd");
		return;
	}
	g->nearly++;
	e = xmalloc(sizeof(*e) + m->len);
	e->peer = peer;
	e->epoch = g->link_epoch[peer];
	e->m = *m;
	e->m.body = e->body;
	memcpy(e->body, m->body, m->len);
	STAILQ_INSERT_TAIL(&g->early, e, link);
}

/*
 * A caller has cancelled its call.  Only a call that still waits for its turn
 * is dropped; the others do not take long.
 */
static void
drop_early(struct gossipd *g, enum proc peer, uint32_t id)
{
	struct early	*e;

	STAILQ_FOREACH(e, &g->early, link)
		if (e->peer == peer && e->m.id == id &&
		    e->epoch == g->link_epoch[peer]) {
			STAILQ_REMOVE(&g->early, e, early, link);
			g->nearly--;
			free(e);
			return;
		}
}

static void
take_early(struct gossipd *g)
{
	struct early	*e;

	while ((e = STAILQ_FIRST(&g->early)) != NULL) {
		STAILQ_REMOVE_HEAD(&g->early, link);
		g->nearly--;
		if (e->epoch == g->link_epoch[e->peer])
			methods_call(g, e->peer, child_link(g->child, e->peer),
			    &e->m);
		free(e);
	}
}

void
imsg_members_ready(struct gossipd *g)
{
	size_t	i;

	if (g->members_ready)
		return;
	g->members_ready = true;
	for (i = 0; i < NELEM(listeners); i++)
		send_list(g, child_link(g->child, listeners[i]));
	take_early(g);
}

static void
send_change(struct pool *p, enum proc to, const struct serf_member *m)
{
	struct gossipd	*g = p->g;
	struct ipc	*ipc = child_link(g->child, to);

	if (!g->members_ready)
		return;
	g->behind[to] |= is_full(g, ipc);
	if (!g->behind[to])
		send_member(p, ipc, m);
}

void
imsg_member(struct pool *p, const struct serf_member *m)
{
	size_t	i;

	for (i = 0; i < NELEM(listeners); i++)
		send_change(p, listeners[i], m);
}

void
imsg_suspicion(struct pool *p, const struct serf_member *m)
{
	send_change(p, PROC_RPCD, m);
}

void
imsg_event(struct gossipd *g, const struct sf_event *e)
{
	struct msg_event	 out = { .coalesce = e->cc, .ltime = e->ltime };
	struct ipc		*ipc = child_link(g->child, PROC_CATALOGD);
	uint64_t		 now = gossipd_now();

	if (is_full(g, ipc)) {
		if (now >= g->untold_at) {
			g->untold_at = now + SAY_NS;
			log_warnx("event %.*s: dropped because catalogd is not "
			    "reading", (int)e->name.n, (const char *)e->name.p);
		}
		return;
	}
	out.name = xmemdup_str(e->name.p, e->name.n);
	if (e->payload.p != NULL)
		bytes_set(&out.payload, e->payload.p, e->payload.n);
	ipc_send_schema(ipc, IMSG_EVENT, 0, &msg_event_schema, &out);
	schema_clear(&msg_event_schema, &out);
}

static void
offer_checks(struct gossipd *g, bool *tag, bool offer)
{
	if (offer == *tag || g->leaving)
		return;
	*tag = offer;
	pool_retag(&g->lan);
}

void
imsg_link(struct gossipd *g, enum proc peer, struct ipc *ipc)
{
	size_t	i;

	g->link_epoch[peer]++;
	g->behind[peer] = false;
	g->list_bytes[peer] = 0;
	if (peer == PROC_CATALOGD) {
		offer_checks(g, &g->external_checks, false);
		offer_checks(g, &g->shared_checks, false);
	}
	if (ipc == NULL) {
		if ((peer == PROC_DNSD || peer == PROC_EXECD) &&
		    g->joins != NULL)
			join_peer_gone(g, peer);
		return;
	}
	for (i = 0; i < NELEM(listeners); i++)
		if (peer == listeners[i] && g->members_ready)
			send_list(g, ipc);
}

/* ---- other messages ---- */

static void
on_fire(struct gossipd *g, const struct imsg *m)
{
	struct msg_event	 e;
	const char		*err;

	if (!imsg_read(m, &msg_event_schema, &e))
		return;
	err = serf_fire(g->lan.serf, gossipd_now(),
	    span_str(str_or(e.name, "")),
	    span_of(e.payload.set ? e.payload.p : NULL, e.payload.n),
	    e.coalesce);
	if (err != NULL)
		log_warnx("event %s: not sent: %s", str_or(e.name, ""), err);
	schema_clear(&msg_event_schema, &e);
}

static void
on_member_gone(struct gossipd *g, const struct imsg *m)
{
	if (serf_force_leave(g->lan.serf, gossipd_now(),
	    span_of(m->body, m->len), false) == 0)
		log_info("member %.*s: forced to leave by catalogd",
		    (int)m->len, (const char *)m->body);
}

static void
on_voters(struct gossipd *g, const struct imsg *im)
{
	struct msg_voters	m;

	if (!imsg_read(im, &msg_voters_schema, &m))
		return;
	/* catalogd reports nothing while it leaves. */
	if (m.cluster != 0 && m.cluster != g->cluster && !g->leaving) {
		g->cluster = m.cluster;
		pool_retag(&g->lan);
	}
	reunion_set_voters(&g->lan, &m.voters);
	schema_clear(&msg_voters_schema, &m);
}

void
imsg_msg(struct gossipd *g, enum proc peer, struct ipc *ipc,
    const struct imsg *m)
{
	switch ((int)m->type) {
	case IMSG_CALL:
		if (!g->members_ready && child_setup(g->child)->restarts > 0)
			keep_early(g, peer, ipc, m);
		else
			methods_call(g, peer, ipc, m);
		break;
	case IMSG_CANCEL:
		drop_early(g, peer, m->id);
		break;
	case IMSG_FIRE:
		on_fire(g, m);
		break;
	case IMSG_MEMBER_GONE:
		on_member_gone(g, m);
		break;
	case IMSG_VOTERS:
		on_voters(g, m);
		break;
	case IMSG_HOME_FOUND:
		home_keeper_found(g->home, m);
		break;
	case IMSG_PROMOTE:
		clash_log_begun(g);
		break;
	case IMSG_EXTERNAL_TAG:
		offer_checks(g, m->body[1] != 0 ? &g->shared_checks :
		    &g->external_checks, m->body[0] != 0);
		break;
	case IMSG_NOTES:
		on_notes(g, m);
		break;
	case IMSG_HINTS:
		serf_hints_set(g->lan.serf, gossipd_now(),
		    span_of(m->body, m->len));
		break;
	case IMSG_HOST_FILE:
		if (m->fd == -1)
			break;
		(void)hosts_reread(g->hosts, m->fd);
		close(m->fd);
		break;
	case IMSG_RESOLVED:
		join_resolved(g, m);
		break;
	case IMSG_EXITED:
		join_exited(g, m);
		break;
	default:
		imsg_fault(m, NULL);
	}
}
