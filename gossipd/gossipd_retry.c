/*
 * Joins that no call asked for: members of an earlier life, start_join and
 * retry_join in both pools, and the other servers of this datacenter, which a
 * server brings into the WAN pool (gossip.md 11.1).
 *
 *	start_join	once; if nobody is reached the suite does not start.
 *			retry_join can take over: see start_join_may_retry()
 *	retry_join	until somebody is reached, or retry_max times; without
 *			that limit if the suite was up already.  Lists often
 *			name this node, too, which does not count.  On a client
 *			again, when all servers are gone: others may have taken
 *			their place, under the names in the list.  The same on a
 *			server whose list has a cloud query.  If it reaches no
 *			member, the servers that a secure node remembers are
 *			added to it
 *	earlier life	until somebody is reached, or REJOIN_TRIES times
 *	met		a node that lost its disk is still known to those that
 *			ping it: it joins one of them
 *	flood		when a server appears in the LAN pool, and each minute
 *
 * A server that has no log yet may begin one, which it must not do beside those
 * of Consul's.  So discod keeps catalogd waiting until the first round of all
 * this has ended.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/buf.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/log_retry.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/join/cloud_query.h"
#include "common/response/consul_version.h"
#include "common/types/cluster_id.h"
#include "gossipd/dev_yield.h"
#include "gossipd/founding.h"
#include "gossipd/gossipd.h"
#include "gossipd/reunion.h"
#include "gossipd/swim/tags.h"

#define READY_MS	3000	/* then the lists are told anyway */
/* A large pool gets the time of this many joins in addition. */
#define READY_TRANSFERS	6
#define FOUNDING_MS	15000	/* the same on a founder: longer than a join */
#define VOTERS_MS	5000	/* the longest wait for IMSG_VOTERS */
#define REJOIN_TRIES	10
#define RETRY_MS	30000	/* unless configured */
#define CLIENTS_SLACK_MS 15000	/* for a join that was under way */
#define FLOOD_MS	60000
#define MET_NS		(5 * NS_PER_S)	/* between joins of who pings */
/*
 * Joins under way, above which no server is brought into the WAN pool: each
 * change of a member begins one, and the next minute's turn finds who is
 * missing.
 */
#define FLOOD_JOINS_MAX	32

/*
 * The members of an earlier life are back in this pool, or cannot be reached.
 */
static void
set_settled(struct pool *p)
{
	struct pool	*wan = pool_of(p->g, true);

	p->settled = true;
	if (p->g->lan.settled && (wan == NULL || wan->settled))
		imsg_members_ready(p->g);
}

static void
first_join_ended(struct pool *p)
{
	if (!p->wan && --p->g->first_joins == 0 && !p->g->pool_seen)
		imsg_extent_changed(p->g);
}

/* Refuses to start, and removes the files that this start has made. */
static void
refuse(struct pool *p, const char *text)
{
	struct pool	*wan = pool_of(p->g, true);

	files_keyring_undo(&p->g->lan);
	if (wan != NULL)
		files_keyring_undo(wan);
	child_refuse(p->g->child, "%s", text);
}

void
retry_refuse(struct gossipd *g, const char *why)
{
	if (!g->refused)
		refuse(&g->lan, why);
	g->refused = true;
}

/* Returns true if this server would create a second cluster, and has refused. */
static bool
refuse_founding(struct gossipd *g, bool final)
{
	char	*why;

	if (!g->refused && (why = founding_obstacle(g, final)) != NULL) {
		retry_refuse(g, why);
		free(why);
	}
	return g->refused;
}

/* A dev agent first learns whether it is a client, or it would lose writes. */
void
retry_report_start(struct gossipd *g)
{
	uint8_t	servers;

	if (g->joined_by_ns == 0 ||
	    (dev_yield_review(g) && gossipd_now() < g->joined_by_ns))
		return;
	g->joined_by_ns = 0;
	servers = founding_other_server(g) != NULL;
	ipc_send(child_parent(g->child), IMSG_JOINED, 0, &servers, 1, -1);
}

/* One of those has ended for which discod waits. */
static void
start_join_ended(struct gossipd *g)
{
	if (refuse_founding(g, g->start_joins == 1) || --g->start_joins > 0)
		return;
	clash_report(g);
	g->joined_by_ns = gossipd_now() + READY_MS * NS_PER_MS;
	retry_report_start(g);
}

static void
look_ended(struct gossipd *g)
{
	if (g->looks > 0 && --g->looks == 0)
		start_join_ended(g);
}

/* Who lives has answered by now. */
static void
on_ready_timer(void *arg)
{
	struct gossipd	*g = arg;

	imsg_members_ready(g);
	while (g->looks > 0)
		look_ended(g);
}

static void
set_ready_timer(struct gossipd *g, uint64_t delay_ms)
{
	ev_timer_set(g->ready_timer, delay_ms + (founding_is_pending(g) ||
	    founding_is_restore(g) ? pool_scale(&g->lan, FOUNDING_MS) :
	    READY_MS + READY_TRANSFERS * pool_transfer_ms(&g->lan)));
}

/*
 * A server that would begin a log, and cannot follow, does not start if it finds
 * Consul's servers.  Once it has reached others, or was up before, it stays.
 */
static bool
refuse_clash(struct pool *p, unsigned others)
{
	char	*text;

	if (p->g->refused)
		return true;
	p->reached |= others > 0;
	if (p->clash[0] == '\0' || p->reached || p->g->has_log ||
	    child_setup(p->g->child)->restarts > 0)
		return false;
	(void)xasprintf(&text, "%s; use -standby to run this server as a "
	    "client until the Consul servers are gone", p->clash);
	refuse(p, text);
	free(text);
	return true;
}

/* Puts a list of errors into one line. */
static char *
join_errors(const char *text)
{
	struct wbuf	 b;
	const char	*item;
	size_t		 n;

	wb_init(&b, 0);
	for (item = text; (item = strstr(item, "\t* ")) != NULL; item += n) {
		item += strlen("\t* ");
		n = strcspn(item, "\n");
		wb_printf(&b, "%s%.*s", b.len > 0 ? "; " : "", (int)n, item);
	}
	return wb_detach_str(&b);
}

/* ---- again and again ---- */

static void
give_up(struct retry *r, const char *errors)
{
	char	*text;

	if (!r->fatal) {
		log_warnx("%s: no member could be reached; giving up", r->what);
		return;
	}
	(void)xasprintf(&text,
	    "%s: no member could be reached after %u attempts: %s", r->what,
	    r->tries, errors);
	refuse(r->p, text);
	free(text);
}

/*
 * Only this node itself is there yet, which is how a first server begins.
 * The others may come at the same moment, each too early for the next.
 */
static void
wait_for_others(struct retry *r)
{
	r->itself = true;
	if (r->tries == 0)
		log_info("%s: reached only this node itself; will keep trying",
		    r->what);
	r->tries++;
	if (r->max == 0 || r->tries < r->max)
		ev_timer_set(r->timer, r->interval_ms);
}

static bool
has_query(const struct strs *list)
{
	size_t	i;

	for (i = 0; i < list->n; i++)
		if (cloud_is_query(list->item[i]))
			return true;
	return false;
}

/*
 * Returns true if retry_join must go on although it has reached a member.  A
 * name can be outdated, so a server goes on until it sees a majority of those
 * that it expects.  One that bootstraps alone expects no other in its datacenter.
 */
static bool
needs_server(struct pool *p)
{
	const struct conf_agent	*a = &p->g->agent;
	unsigned		 wanted;

	if (!consul_acts_as_server(a))
		wanted = 1;
	else if (p->wan)
		wanted = has_query(&p->retry_join.addrs);
	else if (a->bootstrap_expect > 1)
		wanted = (unsigned)(a->bootstrap_expect / 2);
	else
		wanted = !a->bootstrap;
	return pool_count_servers(p, wanted) < wanted;
}

void
retry_server_gone(struct pool *p)
{
	struct retry	*r = &p->retry_join;

	/* reunion.c finds lost peers, but a cloud can name their successors. */
	if (consul_acts_as_server(&p->g->agent) && !has_query(&r->addrs))
		return;
	if ((r->found || r->itself) && !ev_timer_pending(r->timer))
		ev_timer_set(r->timer, r->interval_ms);
}

bool
retry_join_has_ended(const struct pool *p)
{
	const struct retry *r = &p->retry_join;

	return r->found && !r->running && !ev_timer_pending(r->timer);
}

/* Adds addresses to retry_join.  Returns false if it has all of them. */
static bool
add_addresses(struct pool *p, const struct strs *more)
{
	struct strs	*addrs = &p->retry_join.addrs;
	size_t		 i, before = addrs->n;

	for (i = 0; i < more->n; i++)
		if (!strs_has(addrs, more->item[i]))
			strs_add(addrs, more->item[i]);
	return addrs->n > before;
}

static void
retry_done(struct pool *p, unsigned joined, unsigned others, const char *text,
    void *arg)
{
	struct retry	*r = arg;
	char		*errors;

	if (r->first)
		first_join_ended(p);
	r->first = r->running = false;
	if (r == &p->rejoin)
		set_settled(p);
	if (refuse_clash(p, others) || refuse_founding(p->g, false))
		return;
	if (others == 0 && r == &p->g->lan.retry_join &&
	    add_addresses(p, &p->g->conf.fallback_join)) {
		log_info("%s: also trying the servers that this node remembers",
		    r->what);
		ev_timer_set(r->timer, 0);
		return;
	}
	if (r->looks)
		look_ended(p->g);
	r->looks = false;
	if (others > 0) {
		log_info("%s: reached %u", r->what, others);
		/* From now on it ends no suite. */
		r->found = true;
		r->max = 0;
		if (r == &p->retry_join && needs_server(p))
			ev_timer_set(r->timer, r->interval_ms);
		return;
	}
	if (joined > 0) {
		wait_for_others(r);
		return;
	}
	r->tries++;
	errors = join_errors(str_or(text, ""));
	if (r->max > 0 && r->tries >= r->max)
		give_up(r, errors);
	else {
		log_retry(LOG_L_WARN, "%s: no member could be reached; "
		    "retrying in %llu ms: %s", r->what,
		    (unsigned long long)r->interval_ms, errors);
		ev_timer_set(r->timer, r->interval_ms);
	}
	free(errors);
}

static void
retry_again(void *arg)
{
	struct retry	*r = arg;
	struct pool	*p = r->p;
	bool		 alone = swim_count_alive(serf_swim(p->serf)) == 0;

	if (p->g->leaving)
		return;
	/* Members of an earlier life are tried only while this node is alone. */
	if (r->one && r->first)
		set_ready_timer(p->g, 0);
	else if (r->one && !alone)
		return;
	/* The list names this node, and the others have joined it first. */
	if (r->itself && !alone) {
		r->found = true;
		r->max = 0;
	}
	if (r->found && !needs_server(p))
		return;
	r->running = true;
	join_start(p, &r->addrs, r->one ? JOIN_EARLIER : JOIN_CONFIGURED,
	    retry_done, r);
}

static void
retry_begin(struct pool *p, struct retry *r, const char *what)
{
	int64_t	ns = p->wan ? p->g->conf.retry_interval_wan :
		    p->g->conf.retry_interval;

	r->p = p;
	r->what = what;
	r->interval_ms = ns > 0 ? (uint64_t)(ns / NS_PER_MS) : RETRY_MS;
	if (r->addrs.n == 0)
		return;
	r->timer = ev_timer_new(p->g->ev, retry_again, r);
	r->looks = !p->wan && p->g->agent.server && !p->g->has_log;
	p->g->looks += r->looks;
	r->first = true;
	p->g->first_joins += !p->wan;
	/* A reused address shows only once reunion.c has the voters' IDs. */
	if (r->one && p->g->agent.server && p->g->has_log) {
		ev_timer_set(r->timer, VOTERS_MS);
		set_ready_timer(p->g, VOTERS_MS);
	} else
		retry_again(r);
}

/* ---- members of an earlier life ---- */

static void
add_known(const char *name, const char *addr, void *arg)
{
	struct pool	*p = arg;

	if (strcmp(name, p->name) != 0)
		strs_add(&p->rejoin.addrs, addr);
}

/* Shuffles, so that not all nodes that restart join the same member. */
static void
shuffle(struct strs *s)
{
	struct rng	 rng;
	char		*text;
	size_t		 i, j;

	rng_seed_os(&rng);
	for (i = s->n; i > 1; i--) {
		j = rng_below(&rng, (uint32_t)i);
		text = s->item[i - 1];
		s->item[i - 1] = s->item[j];
		s->item[j] = text;
	}
}

static void
on_clients_timer(void *arg)
{
	first_join_ended(arg);
}

/*
 * A server that has left, or has lost its file, has no member to try.  Its
 * clients find it with their next retry_join, and are not missing until then.
 */
static void
await_clients(struct pool *p)
{
	struct gossipd	*g = p->g;
	const int64_t	 ms = g->conf.retry_interval / NS_PER_MS;

	g->first_joins++;
	g->clients_timer = ev_timer_new(g->ev, on_clients_timer, p);
	ev_timer_set(g->clients_timer,
	    (ms > RETRY_MS ? (uint64_t)ms : RETRY_MS) + CLIENTS_SLACK_MS);
}

static void
rejoin_start(struct pool *p)
{
	snapshot_each(p->snapshot, add_known, p);
	shuffle(&p->rejoin.addrs);
	p->rejoin.one = true;
	p->rejoin.max = REJOIN_TRIES;
	if (p->rejoin.addrs.n == 0)
		set_settled(p);
	if (p->rejoin.addrs.n == 0 && !p->wan && p->g->agent.server &&
	    p->g->has_log)
		await_clients(p);
	retry_begin(p, &p->rejoin, p->wan ? "rejoin (WAN)" : "rejoin");
}

/* ---- start_join ---- */

static const struct strs *
start_join_list(const struct pool *p)
{
	return p->wan ? &p->g->conf.start_join_wan : &p->g->conf.start_join;
}

/*
 * Returns true if the agent can start although start_join has reached nobody.
 * A server that would create a log must not, because the cluster that it was
 * told to join may only be unreachable.
 */
static bool
start_join_may_retry(const struct pool *p)
{
	return consul_version_has(p->g->agent.version, CONSUL_JOIN_RETRIES) &&
	    (p->wan ||
	    (!founding_is_pending(p->g) && !founding_is_restore(p->g)));
}

/*
 * Leaves the addresses of start_join to retry_join.  If that has none of its
 * own, the attempt that has just ended counts as its first.
 */
static void
start_join_retry(struct pool *p, unsigned joined, const char *text)
{
	struct retry	*r = &p->retry_join;

	(void)add_addresses(p, start_join_list(p));
	if (r->timer != NULL) {
		log_info("no other member could be reached; adding the "
		    "addresses of start_join%s to %s", p->wan ? "_wan" : "",
		    r->what);
		return;
	}
	r->timer = ev_timer_new(p->g->ev, retry_again, r);
	retry_done(p, joined, 0, text, r);
}

static void
start_join_done(struct pool *p, unsigned joined, unsigned others,
    const char *text, void *arg)
{
	const char	*what = p->wan ? "start_join_wan" : "start_join";
	char		*errors, *line;

	(void)arg;
	first_join_ended(p);
	if (refuse_clash(p, others) || refuse_founding(p->g, false))
		return;
	if (others == 0 && start_join_may_retry(p))
		start_join_retry(p, joined, text);
	else if (joined > 0)
		log_info("%s: reached %u", what, joined);
	else if (p->clash[0] != '\0')
		log_errorx("%s: no member could be reached except %s", what,
		    p->clash);
	else {
		errors = join_errors(str_or(text, ""));
		(void)xasprintf(&line, "%s: no member could be reached: %s",
		    what, errors);
		free(errors);
		if (child_setup(p->g->child)->restarts > 0)
			log_warnx("%s", line);
		else {
			errors = line;
			(void)xasprintf(&line,
			    "%s (use -retry-join%s to keep trying)", errors,
			    p->wan ? "-wan" : "");
			free(errors);
			refuse(p, line);
			free(line);
			return;
		}
		free(line);
	}
	start_join_ended(p->g);
}

static void
pool_joins(struct pool *p)
{
	const struct conf_gossip	*c = &p->g->conf;
	const struct strs		*list = start_join_list(p);

	rejoin_start(p);
	if (list->n > 0) {
		p->g->start_joins++;
		p->g->first_joins += !p->wan;
		join_start(p, list, JOIN_CONFIGURED, start_join_done, NULL);
	}
	strs_copy(&p->retry_join.addrs,
	    p->wan ? &c->retry_join_wan : &c->retry_join);
	/*
	 * The limit ends a start, but no suite that was up when this process
	 * died.
	 */
	if (child_setup(p->g->child)->restarts == 0)
		p->retry_join.max = (unsigned)(p->wan ? c->retry_max_wan :
		    c->retry_max);
	p->retry_join.fatal = true;
	retry_begin(p, &p->retry_join, p->wan ? "retry_join_wan" :
	    "retry_join");
	reunion_start(p);
}

/* ---- who knows this node from an earlier life ---- */

static void
met_done(struct pool *p, unsigned joined, unsigned others, const char *text,
    void *arg)
{
	(void)joined;
	(void)text;
	(void)arg;
	/* What failed may be anybody's doing. */
	if (!refuse_clash(p, others) && others > 0)
		log_info("%srejoined through a member that still knew this "
		    "node", p->prefix);
}

void
retry_met(struct pool *p, const struct gaddr *at)
{
	struct sockaddr_storage	 ss;
	struct strs		 list = { 0 };
	char			 addr[ADDR_TEXT_MAX];
	uint64_t		 now = gossipd_now();

	if (now < p->met_at || p->g->leaving || joins_running(p->g) > 0 ||
	    !pool_allowed(p, at) || gaddr_to_sockaddr(at, &ss) == -1)
		return;
	p->met_at = now + MET_NS;
	strs_add(&list, addr_text(&ss, addr, sizeof(addr)));
	join_start(p, &list, JOIN_MET, met_done, NULL);
	strs_clear(&list);
}

/* ---- the other servers of this datacenter ---- */

static void
flood_done(struct pool *p, unsigned joined, unsigned others, const char *text,
    void *arg)
{
	char	*errors;

	(void)p;
	(void)others;
	(void)arg;
	if (joined > 0)
		return;
	errors = join_errors(str_or(text, ""));
	log_debug("WAN: cannot reach a server of the LAN pool: %s", errors);
	free(errors);
}

/* The WAN address of a member of the LAN pool.  False: it has none. */
static bool
flood_address(const struct serf_member *m, struct sockaddr_storage *ss)
{
	int	port;

	if (m->status != MEMBER_ALIVE ||
	    !consul_valid_server(ident_meta(m->id)) ||
	    !tag_number(ident_meta(m->id), "wan_join_port", &port) ||
	    port < 1 || port > UINT16_MAX ||
	    gaddr_to_sockaddr(&m->id->addr, ss) == -1)
		return false;
	addr_set_port(ss, (uint16_t)port);
	return true;
}

static bool
in_wan(struct gossipd *g, struct pool *wan, const struct serf_member *m)
{
	const struct serf_member	*w;
	char				*name;

	(void)xasprintf(&name, "%s.%s", ident_name(m->id),
	    g->agent.datacenter);
	w = serf_member_find(wan->serf, span_str(name));
	free(name);
	return w != NULL && w->status == MEMBER_ALIVE;
}

void
retry_flood(struct gossipd *g, const struct serf_member *m)
{
	struct pool		*wan = pool_of(g, true);
	struct sockaddr_storage	 ss;
	struct strs		 list = { 0 };
	char			 addr[ADDR_TEXT_MAX];

	/* A dev agent that becomes a client would fail in the WAN pool. */
	if (wan == NULL || g->leaving || g->agent.dev ||
	    tag_has(ident_meta(m->id), TAG_DEV) ||
	    joins_running(g) >= FLOOD_JOINS_MAX || !flood_address(m, &ss) ||
	    m->id->num == swim_self(serf_swim(g->lan.serf))->num ||
	    in_wan(g, wan, m))
		return;
	strs_add(&list, addr_text(&ss, addr, sizeof(addr)));
	join_start(wan, &list, JOIN_FLOOD, flood_done, NULL);
	strs_clear(&list);
}

static void
on_flood_timer(void *arg)
{
	struct gossipd			*g = arg;
	const struct serf_member	*m;
	uint32_t			 i = 0;

	while ((m = serf_member_next(g->lan.serf, &i)) != NULL)
		retry_flood(g, m);
	ev_timer_set(g->flood_timer, FLOOD_MS);
}

/* ---- life ---- */

void
retry_start(struct gossipd *g)
{
	struct pool	*wan = pool_of(g, true);

	g->ready_timer = ev_timer_new(g->ev, on_ready_timer, g);
	if (wan != NULL) {
		g->flood_timer = ev_timer_new(g->ev, on_flood_timer, g);
		ev_timer_set(g->flood_timer, FLOOD_MS);
	}
	/* One for the look, which has a first round of its own: this one. */
	g->start_joins++;
	g->looks++;
	set_ready_timer(g, 0);
	g->first_joins++;	/* until all have been started */
	pool_joins(&g->lan);
	first_join_ended(&g->lan);
	if (wan != NULL)
		pool_joins(wan);
	look_ended(g);
}

static void
retry_clear(struct retry *r)
{
	ev_timer_free(r->timer);
	strs_clear(&r->addrs);
}

void
retry_stop(struct gossipd *g)
{
	ev_timer_free(g->ready_timer);
	ev_timer_free(g->flood_timer);
	ev_timer_free(g->clients_timer);
	reunion_stop(&g->lan);
	reunion_stop(&g->wan);
	retry_clear(&g->lan.rejoin);
	retry_clear(&g->lan.retry_join);
	retry_clear(&g->wan.rejoin);
	retry_clear(&g->wan.retry_join);
}
