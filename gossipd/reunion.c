/*
 * The joins with which a server finds the other servers again.  See reunion.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/log_retry.h"
#include "common/base/util.h"
#include "common/types/rpc.h"
#include "gossipd/gossipd.h"
#include "gossipd/reunion.h"
#include "gossipd/swim/tags.h"

#define DOUBLINGS	3	/* of the delay, until it is retry_interval */
#define LOST_MAX	256	/* datacenters */

struct reunion {
	struct ev_timer	*timer;
	unsigned	 rounds;	/* since it began, up to DOUBLINGS */
	unsigned	 running;	/* joins of this round */
	struct strmap	 voters;	/* node ID -> gossip address */
	struct strs	 lost;		/* datacenters that have failed */
	bool		 explored;	/* It has seen another datacenter, or
					   reached all configured addresses. */
};

/* ---- the voters ---- */

/* Returns the member with that node ID, preferably a live one, or NULL. */
static const struct serf_member *
find_by_id(const struct pool *p, const char *id)
{
	const struct serf_member	*m, *found = NULL;
	uint32_t			 i = IDENT_NONE;

	while ((m = serf_member_with(p->serf, span_str(id), &i)) != NULL)
		if (found == NULL || m->status == MEMBER_ALIVE)
			found = m;
	return found;
}

static bool
is_alive(const struct pool *p, const char *id)
{
	const struct serf_member *m = find_by_id(p, id);

	return m != NULL && m->status == MEMBER_ALIVE;
}

static bool
lacks_majority(const struct pool *p)
{
	const struct strmap	*voters = &p->reunion->voters;
	size_t			 alive = 0;

	for (size_t i = 0; i < voters->n; i++)
		alive += is_alive(p, voters->item[i].key);
	return voters->n > 0 && alive <= voters->n / 2;
}

/*
 * Raft has only the RPC port.  Unless gossip has listed the voter, its two ports
 * are assumed to be as far apart as those of this server.
 */
static uint16_t
gossip_port(const struct pool *p, const char *id, uint16_t rpc_port)
{
	const struct serf_member	*m = find_by_id(p, id);
	const char			*known;
	struct sockaddr_storage		 ss;

	if (m != NULL)
		return m->id->addr.port;
	known = strmap_get(&p->reunion->voters, id);
	if (known != NULL && addr_parse(known, 0, &ss) == 0)
		return addr_port(&ss);
	return (uint16_t)(rpc_port + p->port - p->g->agent.port_rpc);
}

static void
add_voter(const struct pool *p, const struct raft_server *s, struct strmap *to)
{
	struct sockaddr_storage	ss;
	char			text[ADDR_TEXT_MAX];

	if (str_empty(s->id) ||
	    addr_parse(str_or(s->address, ""), 0, &ss) == -1)
		return;
	addr_set_port(&ss, gossip_port(p, s->id, addr_port(&ss)));
	strmap_put(to, s->id, addr_text(&ss, text, sizeof(text)));
}

bool
reunion_is_voter(const struct pool *p, struct span meta)
{
	const struct reunion *r = p->g->lan.reunion;

	for (size_t i = 0; r != NULL && i < r->voters.n; i++)
		if (tag_is(meta, "id", r->voters.item[i].key))
			return true;
	return false;
}

bool
reunion_is_voter_address(const struct pool *p,
    const struct sockaddr_storage *ss)
{
	const struct reunion	*r = p->g->lan.reunion;
	struct sockaddr_storage	 lan = *ss;
	char			 text[ADDR_TEXT_MAX];

	/* Assume that its LAN and WAN ports are as far apart as ours. */
	addr_set_port(&lan,
	    (uint16_t)(addr_port(ss) + p->g->lan.port - p->port));
	(void)addr_text(&lan, text, sizeof(text));
	for (size_t i = 0; r != NULL && i < r->voters.n; i++)
		if (strcmp(r->voters.item[i].val, text) == 0)
			return true;
	return false;
}

/* ---- the datacenters ---- */

static bool
has_server(const struct pool *p, const char *dc, enum member_status status)
{
	const struct serf_member	*m;
	uint32_t			 i = 0;

	while ((m = serf_member_next(p->serf, &i)) != NULL)
		if (m->status == status && tag_is(ident_meta(m->id), "dc", dc))
			return true;
	return false;
}

static void
forget_lost(struct strs *lost, const char *dc)
{
	for (size_t i = 0; i < lost->n; i++)
		if (strcmp(lost->item[i], dc) == 0) {
			free(lost->item[i]);
			lost->item[i] = lost->item[--lost->n];
			return;
		}
}

/* A datacenter stays lost when its failed servers are reaped. */
static void
note_remote_server(struct pool *p, enum serf_event ev, const char *dc)
{
	struct strs *lost = &p->reunion->lost;

	p->reunion->explored = true;
	if (ev == SERF_JOINED ||
	    (ev == SERF_LEFT && !has_server(p, dc, MEMBER_FAILED)))
		forget_lost(lost, dc);
	else if (ev == SERF_FAILED && lost->n < LOST_MAX &&
	    !strs_has(lost, dc) && !has_server(p, dc, MEMBER_ALIVE))
		strs_add(lost, dc);
}

/* ---- the rounds ---- */

static bool
is_needed(const struct pool *p)
{
	const struct conf_gossip *c = &p->g->conf;

	if (p->g->leaving)
		return false;
	if (!p->wan)
		return lacks_majority(p) && !snapshot_is_outside(p->snapshot);
	return c->start_join_wan.n + c->retry_join_wan.n > 0 &&
	    (p->reunion->lost.n > 0 || !p->reunion->explored);
}

static void
schedule(struct pool *p)
{
	struct reunion *r = p->reunion;

	if (!is_needed(p)) {
		r->rounds = 0;
		ev_timer_stop(r->timer);
	} else if (r->running == 0 && !ev_timer_pending(r->timer))
		ev_timer_set(r->timer,
		    1 + (p->retry_join.interval_ms >> (DOUBLINGS - r->rounds)));
}

static void
on_joined(struct pool *p, unsigned joined, unsigned others, const char *errors,
    void *arg)
{
	struct reunion *r = arg;

	(void)joined;
	(void)others;
	r->explored |= errors == NULL;
	if (--r->running == 0 && r->lost.n > 0)
		log_retry(LOG_L_WARN, "%sthe datacenter %s has failed; joining "
		    "the configured addresses again", p->prefix,
		    r->lost.item[0]);
	else if (r->running == 0 && lacks_majority(p))
		log_retry(LOG_L_WARN, "this server sees no majority of the %zu "
		    "voters; trying to join the others", r->voters.n);
	schedule(p);
}

/* Starts a join unless the list is empty, and clears the list. */
static void
start_join(struct pool *p, struct strs *list, enum join_origin origin)
{
	if (list->n > 0) {
		p->reunion->running++;
		join_start(p, list, origin, on_joined, p->reunion);
	}
	strs_clear(list);
}

/* The servers that a secure node remembers are its default for retry_join. */
static bool
is_only_remembered(const struct pool *p, const struct strs *list)
{
	for (size_t i = 0; i < list->n; i++)
		if (!strs_has(&p->g->conf.fallback_join, list->item[i]))
			return false;
	return true;
}

static void
join_configured(struct pool *p)
{
	const struct conf_gossip	*c = &p->g->conf;
	const struct strs		*retry;
	struct strs			 list = { 0 };
	bool				 reaped;

	strs_copy(&list, p->wan ? &c->start_join_wan : &c->start_join);
	retry = p->wan ? &c->retry_join_wan : &c->retry_join;
	if (retry_join_has_ended(p) && !is_only_remembered(p, retry))
		for (size_t i = 0; i < retry->n; i++)
			strs_add(&list, retry->item[i]);
	/* Until the reaping, other conditions report the lost datacenter. */
	reaped = p->reunion->lost.n > 0 &&
	    serf_count(p->serf, MEMBER_FAILED) == 0;
	start_join(p, &list, reaped ? JOIN_CONFIGURED : JOIN_RESUMED);
}

static void
join_voters(struct pool *p)
{
	const struct strmap	*voters = &p->reunion->voters;
	struct strs		 list = { 0 };

	for (size_t i = 0; i < voters->n; i++)
		if (!is_alive(p, voters->item[i].key))
			strs_add(&list, voters->item[i].val);
	start_join(p, &list, JOIN_VOTER);
}

static void
on_round(void *arg)
{
	struct pool *p = arg;

	if (is_needed(p)) {
		p->reunion->rounds += p->reunion->rounds < DOUBLINGS;
		join_configured(p);
		join_voters(p);
	}
	schedule(p);
}

/* Starts the first join of the remembered members, if it is still waiting. */
static void
release_rejoin(struct pool *p)
{
	if (p->rejoin.first && !p->rejoin.running)
		ev_timer_set(p->rejoin.timer, 0);
}

/* ---- the interface ---- */

void
reunion_set_voters(struct pool *p, const struct raft_server_vec *list)
{
	struct strmap voters = { 0 };

	if (p->reunion == NULL)
		return;
	for (size_t i = 0; i < list->n; i++)
		add_voter(p, &list->item[i], &voters);
	strmap_clear(&p->reunion->voters);
	p->reunion->voters = voters;
	release_rejoin(p);
	release_rejoin(&p->g->wan);
	schedule(p);
}

void
reunion_note_server(struct pool *p, enum serf_event ev,
    const struct serf_member *m)
{
	struct span	 tag;
	char		*dc;

	if (p->reunion == NULL)
		return;
	if (p->wan && tag_get(ident_meta(m->id), "dc", &tag) &&
	    !span_is(tag, p->rules.dc)) {
		dc = xmemdup_str(tag.p, tag.n);
		note_remote_server(p, ev, dc);
		free(dc);
	}
	schedule(p);
}

void
reunion_start(struct pool *p)
{
	if (!consul_acts_as_server(&p->g->agent))
		return;
	p->reunion = xcalloc(1, sizeof(*p->reunion));
	p->reunion->timer = ev_timer_new(p->g->ev, on_round, p);
	schedule(p);
}

void
reunion_stop(struct pool *p)
{
	if (p->reunion == NULL)
		return;
	ev_timer_free(p->reunion->timer);
	strmap_clear(&p->reunion->voters);
	strs_clear(&p->reunion->lost);
	free(p->reunion);
	p->reunion = NULL;
}
