/*
 * Joining: turns addresses as people write them into socket addresses, and
 * tries each, a few at a time.
 *
 *	a literal, or a name in hosts	known at once
 *	another name			RESOLVE to dnsd, answered or timed out
 *	exec=program ...		RUN to execd: each address that it prints
 *					is one of those above
 *	provider=...			the same; execd has the query by that name
 *	on a server			first looks at who is there; without a
 *					log of its own, also at those servers
 *					who it hears are Consul's; then joins
 *	nobody reached			reports all errors, listed as peers do
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/log_retry.h"
#include "common/base/util.h"
#include "common/join/cloud_query.h"
#include "common/join/join_exec.h"
#include "gossipd/gossipd.h"
#include "gossipd/reunion.h"

#define PARALLEL	8	/* attempts under way at once */
#define ADDRS_MAX	256	/* addresses of one join, and names */
#define HOST_ADDRS_MAX	16	/* addresses of one name */
#define RESOLVE_MS	(HOST_LOOKUP_MS + 5000)
#define RUN_MS		30000	/* then execd ends the program */
#define RUN_END_MS	35000
#define RUN_OUTPUT_MAX	65536
#define HOST_MAX	256

struct attempt {
	struct join		*join;
	struct sockaddr_storage	 to;
	unsigned		 heard;		/* looks at whom it named */
	bool			 looked, running, ended;
};

/* A name that dnsd has been asked to resolve, or a program that runs. */
struct lookup {
	TAILQ_ENTRY(lookup)	 link;
	struct join		*join;
	uint32_t		 id;
	uint16_t		 port;
	bool			 runs;		/* host: the program */
	char			 host[HOST_MAX];
	struct ev_timer		*timer;
};

struct join {
	TAILQ_ENTRY(join)	 link;
	struct pool		*p;
	struct attempt		*attempt;
	size_t			 n;
	unsigned		 nlookups, running, joined, itself;
	unsigned		 width;	/* attempts that may run at once */
	enum join_origin	 origin;
	bool			 one;
	struct strs		 errors;
	struct join_faults	 faults;
	join_fn			*done;
	void			*arg;
	struct ev_timer		*kick;	/* so that done() is never called
					   from within join_start() */
};

struct joins {
	TAILQ_HEAD(, join)	 joins;
	TAILQ_HEAD(, lookup)	 lookups;
	unsigned		 n;
	uint32_t		 last_id;
};

static void
join_free(struct join *j)
{
	TAILQ_REMOVE(&j->p->g->joins->joins, j, link);
	j->p->g->joins->n--;
	ev_timer_free(j->kick);
	strs_clear(&j->errors);
	free(j->attempt);
	free(j);
}

static void
add_error(struct join *j, const char *what, const char *host, const char *why)
{
	char	*text;

	(void)xasprintf(&text, "Failed to %s %s: %s", what, host, why);
	strs_add(&j->errors, text);
	free(text);
}

/* A name or a program has yielded no address. */
static void
add_lookup_error(struct join *j, bool runs, const char *host, const char *why)
{
	add_error(j, runs ? "run" : "resolve", host, why);
	join_faults_add(&j->faults, runs ? CONDITION_JOIN_FAILED :
	    CONDITION_JOIN_UNRESOLVED, host, why);
}

/* The errors as peers list them: "1 error occurred:", and a line for each. */
static char *
error_text(const struct strs *errors)
{
	struct wbuf	w;
	size_t		i;

	wb_init(&w, 0);
	wb_printf(&w, "%zu error%s occurred:\n", errors->n,
	    errors->n == 1 ? "" : "s");
	for (i = 0; i < errors->n; i++)
		wb_printf(&w, "\t* %s\n", errors->item[i]);
	wb_str(&w, "\n");
	return wb_detach_str(&w);
}

/* Reports the outcome, once. */
static void
join_report(struct join *j)
{
	struct pool	*p = j->p;
	join_fn		*done = j->done;
	char		*text;

	if (done == NULL)
		return;
	j->done = NULL;
	text = j->errors.n > 0 ? error_text(&j->errors) : NULL;
	if (j->joined > 0)
		serf_announce(p->serf, gossipd_now());
	if (j->joined > j->itself)
		join_faults_forget(p, j->origin);
	else
		join_faults_keep(p, j->origin, &j->faults);
	done(p, j->joined, j->joined - j->itself, text, j->arg);
	free(text);
}

static void
join_end(struct join *j)
{
	join_report(j);
	join_free(j);
}

static void join_next(struct join *);

static void attempt_done(void *, const char *);

/* Nobody is there with whom this server cannot be, so join for real now. */
static void
attempt_join(struct attempt *a)
{
	a->looked = true;
	net_exchange(a->join->p, &a->to, NET_JOIN, attempt_done, a);
}

static void
heard_done(void *arg, const char *why)
{
	struct attempt	*a = arg;
	struct pool	*p = a->join->p;

	/* One that does not answer is no server any more. */
	(void)why;
	if (--a->heard > 0)
		return;
	if (p->clash[0] != '\0') {
		a->looked = true;
		p->seen.fault = CONDITION_JOIN_FAILED;
		attempt_done(a, p->clash);
	} else
		attempt_join(a);
}

/*
 * Asks those whom the other end takes for Consul's servers what they are.
 * False: there is nobody to ask.
 */
static bool
look_further(struct attempt *a)
{
	struct pool		*p = a->join->p;
	struct seen		 seen = p->seen;
	struct sockaddr_storage	 ss;
	unsigned		 i;

	if (p->g->has_log)
		return false;
	for (i = 0; i < seen.nheard; i++)
		if (gaddr_to_sockaddr(&seen.heard[i], &ss) == 0) {
			a->heard++;
			net_exchange(p, &ss, NET_LOOK, heard_done, a);
		}
	return a->heard > 0;
}

/* A remembered address may have gone to a host of another cluster. */
static bool
expects_voter(const struct attempt *a)
{
	return a->join->origin == JOIN_VOTER ||
	    (a->join->origin == JOIN_EARLIER &&
	    reunion_is_voter_address(a->join->p, &a->to));
}

static void
attempt_done(void *arg, const char *why)
{
	struct attempt	*a = arg;
	struct join	*j = a->join;
	char		 ip[ADDR_TEXT_MAX];

	if (why == NULL && !a->looked && expects_voter(a) && !j->p->seen.voter) {
		why = "another node has the address of this voter";
		log_retry(LOG_L_WARN, "not joining %s: %s",
		    addr_text(&a->to, ip, sizeof(ip)), why);
	}
	if (why == NULL && !a->looked) {
		if (!look_further(a))
			attempt_join(a);
		return;
	}
	a->running = false;
	a->ended = true;
	j->running--;
	if (why == NULL) {
		j->joined++;
		j->itself += j->p->seen.itself;
		j->p->reached_itself |= j->p->seen.itself;
	} else {
		add_error(j, "join", addr_ip(&a->to, ip, sizeof(ip)), why);
		join_faults_add(&j->faults, j->p->seen.fault,
		    addr_text(&a->to, ip, sizeof(ip)), why);
	}
	if (j->one && j->joined > 0)
		join_report(j);		/* other attempts may go on */
	join_next(j);
}

static void
attempt_start(struct attempt *a)
{
	struct pool	*p = a->join->p;

	a->running = true;
	a->join->running++;
	/* A follower first learns the version that it must announce. */
	a->looked = !p->rules.server && !p->g->agent.follower;
	net_exchange(p, &a->to, a->looked ? NET_JOIN : NET_LOOK, attempt_done,
	    a);
}

/* Starts as many attempts as may run.  Ends the join when none is under way. */
static void
join_next(struct join *j)
{
	size_t	i;
	bool	enough = j->one && j->joined > 0;

	/* The width is 0 until on_kick() has run. */
	if (j->nlookups > 0 || j->width == 0)
		return;
	for (i = 0; i < j->n && j->running < j->width && !enough; i++)
		if (!j->attempt[i].running && !j->attempt[i].ended)
			attempt_start(&j->attempt[i]);
	if (j->running == 0)
		join_end(j);
}

static void
add_address(struct join *j, struct sockaddr_storage *ss, uint16_t port)
{
	struct attempt	*a;

	if (j->n >= ADDRS_MAX)
		return;
	/*
	 * May move: nothing points to attempts before all addresses are known.
	 */
	j->attempt = xreallocarray(j->attempt, j->n + 1, sizeof(*a));
	a = &j->attempt[j->n++];
	memset(a, 0, sizeof(*a));
	a->join = j;
	a->to = *ss;
	addr_set_port(&a->to, port);
}

/* ---- names ---- */

static void
lookup_free(struct lookup *l)
{
	TAILQ_REMOVE(&l->join->p->g->joins->lookups, l, link);
	l->join->nlookups--;
	ev_timer_free(l->timer);
	free(l);
}

static void
lookup_fail(struct lookup *l, const char *why)
{
	struct join	*j = l->join;

	add_lookup_error(j, l->runs, l->host, why);
	lookup_free(l);
	join_next(j);
}

static void
lookup_timeout(void *arg)
{
	struct lookup	*l = arg;

	lookup_fail(l, l->runs ? "no response from execd" :
	    "no response from the resolver");
}

static struct lookup *
lookup_new(struct join *j, const char *host, unsigned ms)
{
	struct gossipd	*g = j->p->g;
	struct lookup	*l = xcalloc(1, sizeof(*l));

	l->join = j;
	l->id = ++g->joins->last_id;
	(void)snprintf(l->host, sizeof(l->host), "%s", host);
	l->timer = ev_timer_new(g->ev, lookup_timeout, l);
	ev_timer_set(l->timer, ms);
	TAILQ_INSERT_TAIL(&g->joins->lookups, l, link);
	j->nlookups++;
	return l;
}

static void
lookup_start(struct join *j, const char *host, uint16_t port)
{
	struct lookup	*l = lookup_new(j, host, RESOLVE_MS);

	l->port = port;
	ipc_send(child_link(j->p->g->child, PROC_DNSD), IMSG_RESOLVE, l->id,
	    host, strlen(host), -1);
}

static struct lookup *
lookup_find(struct gossipd *g, uint32_t id, bool runs)
{
	struct lookup	*l;

	TAILQ_FOREACH(l, &g->joins->lookups, link)
		if (l->id == id && l->runs == runs)
			break;
	return l;
}

void
join_resolved(struct gossipd *g, const struct imsg *m)
{
	struct msg_resolved	 r;
	struct sockaddr_storage	 ss;
	struct lookup		*l;
	struct join		*j;
	size_t			 i, n = 0;

	if (!imsg_read(m, &msg_resolved_schema, &r))
		return;
	if ((l = lookup_find(g, m->id, false)) != NULL) {
		j = l->join;
		for (i = 0; i < r.addrs.n && i < HOST_ADDRS_MAX; i++)
			if (addr_parse(r.addrs.item[i], 0, &ss) == 0) {
				add_address(j, &ss, l->port);
				n++;
			}
		if (n == 0)
			lookup_fail(l, str_or(r.error, "no such host"));
		else {
			lookup_free(l);
			join_next(j);
		}
	}
	schema_clear(&msg_resolved_schema, &r);
}

/* Fails the first of what that daemon was asked for.  False: there is none. */
static bool
fail_one(struct gossipd *g, bool runs)
{
	struct lookup	*l;

	TAILQ_FOREACH(l, &g->joins->lookups, link)
		if (l->runs == runs) {
			lookup_fail(l, runs ? "execd exited" :
			    "dnsd exited during the lookup");
			return true;
		}
	return false;
}

/* A join that ends because of one takes others with it: look anew each time. */
void
join_peer_gone(struct gossipd *g, enum proc peer)
{
	while (fail_one(g, peer == PROC_EXECD))
		;
}

/* ---- programs ---- */

/*
 * Only what stands in the configuration: others may name addresses to join, but
 * no program.
 */
static bool
may_run(const struct conf_gossip *c, const char *text)
{
	return strs_has(&c->retry_join, text) ||
	    strs_has(&c->retry_join_wan, text) ||
	    strs_has(&c->start_join, text) ||
	    strs_has(&c->start_join_wan, text);
}

static void
run_start(struct join *j, const char *text)
{
	struct gossipd	*g = j->p->g;
	struct msg_run	 m = { .timeout = RUN_MS * (int64_t)NS_PER_MS,
			     .output_max = RUN_OUTPUT_MAX, .from_file = true };
	struct lookup	*l;

	if (cloud_is_query(text))
		strs_add(&m.args, text);
	/* The text of a query that a caller has sent can hold secrets. */
	if (!may_run(&g->conf, text) ||
	    (join_is_exec(text) && join_exec_args(text, &m.args) == -1))
		add_lookup_error(j, true, join_is_exec(text) ? text :
		    "a cloud query", "not in the configuration");
	else {
		l = lookup_new(j, m.args.item[0], RUN_END_MS);
		l->runs = true;
		ipc_send_schema(child_link(g->child, PROC_EXECD), IMSG_RUN,
		    l->id, &msg_run_schema, &m);
	}
	schema_clear(&msg_run_schema, &m);
}

/* Why a program has told no address; the caller frees. */
static char *
run_failure(const struct msg_exited *m)
{
	const char	*out = (const char *)m->output.p;
	size_t		 n = m->output.n, line;
	char		*text;

	while (n > 0 && (unsigned char)out[n - 1] <= ' ')
		n--;
	for (line = n; line > 0 && out[line - 1] != '\n'; line--)
		;
	if (m->end == RUN_TIMEOUT)
		xasprintf(&text, "still running after %d s", RUN_MS / 1000);
	else if (m->end == RUN_EXIT && m->code == 0)
		xasprintf(&text, "it printed no address%s%.*s",
		    n > 0 ? ": " : "", (int)(n - line), out + line);
	else if (m->end == RUN_EXIT || m->end == RUN_SIGNAL)
		xasprintf(&text, "%s %lld%s%.*s", m->end == RUN_EXIT ?
		    "exit status" : "signal", (long long)m->code,
		    n > 0 ? ": " : "", (int)(n - line), out + line);
	else
		text = xstrdup(str_or(m->error, "not started"));
	return text;
}

/* A cloud query succeeds with a part of its result, and prints the reason. */
static void
log_incomplete(const struct lookup *l, const struct msg_exited *m)
{
	char	*out = xmemdup_str((const char *)m->output.p, m->output.n);
	char	*line = strstr(out, CLOUD_INCOMPLETE);

	if (line != NULL)
		log_retry(LOG_L_WARN, "%s: %.*s", l->host,
		    (int)strcspn(line, "\n"), line);
	free(out);
}

static void add_name(struct join *, const char *);

void
join_exited(struct gossipd *g, const struct imsg *im)
{
	struct msg_exited	 m;
	struct strs		 addrs = { 0 };
	struct lookup		*l;
	struct join		*j;
	char			*why;
	size_t			 i;

	if (!imsg_read(im, &msg_exited_schema, &m))
		return;
	if ((l = lookup_find(g, im->id, true)) != NULL) {
		if (m.end == RUN_EXIT && m.code == 0)
			join_exec_addrs((const char *)m.output.p, m.output.n,
			    &addrs);
		if (addrs.n == 0) {
			why = run_failure(&m);
			lookup_fail(l, why);
			free(why);
		} else {
			log_incomplete(l, &m);
			j = l->join;
			for (i = 0; i < addrs.n; i++)
				add_name(j, addrs.item[i]);
			lookup_free(l);
			join_next(j);
		}
	}
	strs_clear(&addrs);
	schema_clear(&msg_exited_schema, &m);
}

/* Other members do not share the port that NAT maps to this one. */
static uint16_t
default_port(const struct pool *p)
{
	const struct conf_agent	*a = &p->g->agent;
	uint64_t		 port;

	port = p->wan ? a->join_port_wan : a->join_port_lan;
	return port != 0 ? (uint16_t)port : p->port;
}

static void
add_name(struct join *j, const char *text)
{
	struct sockaddr_storage	 ss, found[HOST_ADDRS_MAX];
	char			 host[HOST_MAX];
	int			 given = -1;
	size_t			 i, n;
	uint16_t		 port = default_port(j->p);

	if (join_is_exec(text) || cloud_is_query(text)) {
		run_start(j, text);
		return;
	}
	if (addr_parse(text, port, &ss) == 0) {
		add_address(j, &ss, addr_port(&ss) != 0 ? addr_port(&ss) :
		    port);
		return;
	}
	if (hostport_split(text, host, sizeof(host), &given) == -1 ||
	    host[0] == '\0') {
		add_lookup_error(j, false, text, "not an address");
		return;
	}
	if (given > 0)
		port = (uint16_t)given;
	n = hosts_lookup(j->p->g->hosts, host, found, NELEM(found));
	for (i = 0; i < n; i++)
		add_address(j, &found[i], port);
	if (n == 0)
		lookup_start(j, host, port);
}

/*
 * Each attempt transfers the whole pool.  If that is large and one success is
 * enough, another attempt is added only when the others are overdue.
 */
static void
on_kick(void *arg)
{
	struct join	*j = arg;

	if (j->width < PARALLEL && ++j->width < PARALLEL)
		ev_timer_set(j->kick, pool_transfer_ms(j->p));
	join_next(j);
}

void
join_start(struct pool *p, const struct strs *addrs, enum join_origin origin,
    join_fn *done, void *arg)
{
	struct join	*j = xcalloc(1, sizeof(*j));
	size_t		 i;

	j->p = p;
	j->origin = origin;
	j->one = origin == JOIN_EARLIER || origin == JOIN_MET;
	j->width = j->one && pool_transfer_ms(p) > 0 ? 0 : PARALLEL;
	j->done = done;
	j->arg = arg;
	TAILQ_INSERT_TAIL(&p->g->joins->joins, j, link);
	p->g->joins->n++;
	for (i = 0; i < addrs->n && i < ADDRS_MAX; i++)
		add_name(j, addrs->item[i]);
	j->kick = ev_timer_new(p->g->ev, on_kick, j);
	if (j->nlookups == 0 || j->width == 0)
		ev_timer_set(j->kick, 0);
}

unsigned
joins_running(const struct gossipd *g)
{
	return g->joins->n;
}

void
joins_start(struct gossipd *g)
{
	g->joins = xcalloc(1, sizeof(*g->joins));
	TAILQ_INIT(&g->joins->joins);
	TAILQ_INIT(&g->joins->lookups);
}

/* Called after net_stop(), when no attempt is under way any more. */
void
joins_stop(struct gossipd *g)
{
	struct lookup	*l;
	struct join	*j;

	if (g->joins == NULL)
		return;
	while ((l = TAILQ_FIRST(&g->joins->lookups)) != NULL)
		lookup_free(l);
	while ((j = TAILQ_FIRST(&g->joins->joins)) != NULL)
		join_free(j);
	free(g->joins);
	g->joins = NULL;
}
