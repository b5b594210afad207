/*
 * The resolver: see resolve.h.
 *
 * A lookup of an address or a name in /etc/hosts is answered at once.  For
 * other names, A and AAAA are queried together for each name of the search
 * list, until one has addresses.  A name in the agent's domain has two sources,
 * the catalog and the name servers.  Recursors are often public, so if they find
 * nothing, the search is repeated with the servers in resolv.conf.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/privsep/loop_report.h"
#include "dnsd/resolve.h"
#include "dnsd/resolver/upstream.h"
#include "dnsd/serve.h"

#define LOOP_LINE_MS 60000	/* between two warnings about a loop */
#define OTHER_FAMILY_MS 5000	/* once a lookup has some addresses */
#define RECURSORS_MS 20000	/* of HOST_LOOKUP_MS; then resolv.conf */
#define NAMED_MS 60000		/* a recursor's name is looked up again */
#define NAMED_RETRY_MS 2000	/* the same while it has no address */

struct resolver {
	struct ev		*ev;
	struct upstream		*up;
	struct serve		*own;		/* or NULL */
	uint64_t		 own_id;	/* of the last query to that */
	const struct answer_conf *conf;
	unanswered_fn		*on_unanswered;	/* or NULL */
	void			*arg;
	struct ev_timer		*renew;		/* others are to be asked */
	struct ev_timer		*names;		/* recursors given by name */
	TAILQ_HEAD(, job)	 jobs;
	size_t			 nlookups, nforwards;
	uint64_t		 refused_lookups, refused_forwards;
	bool			 closing;	/* no more questions */
	unsigned		 round;		/* of renew() */
	unsigned		 nconf;		/* changes of the recursors */
	uint8_t			 unanswered;	/* as resolve.h says */
	uint64_t		 loop_ms;	/* the last warning, or 0 */
	uint8_t			 out[DNS_TCP_MAX];
};

/* One query of a job. */
struct ask {
	struct job	*job;
	struct ns_query	*query;		/* NULL: none is open */
	uint64_t	 own_id;	/* 0: the catalog owes no answer */
	int		 type;
	struct strs	 addrs;		/* what a lookup has found */
};

/* A lookup for a daemon, or a query of a client. */
struct job {
	TAILQ_ENTRY(job)	 entry;
	struct resolver		*r;
	struct ev_timer		*timer;
	struct ask		 ask[2];	/* a lookup: A, AAAA */
	unsigned		 round;		/* in which it was asked */
	enum upstream_use	 use;
	union {
		resolve_fn	*resolved;
		forward_fn	*forwarded;
	} fn;
	void			*arg;
	/* lookup */
	char			*name;
	struct strs		 search;	/* the names to try */
	size_t			 tried;		/* of these */
	struct ev_timer		*resume;	/* calls lookup_next() */
	struct ev_timer		*give_up;	/* ends the recursors' turn */
	uint64_t		 started_ms;
	bool			 for_join;
	bool			 fallback;	/* the recursors found nothing */
	bool			 halfway;	/* the name has a source left */
	bool			 failed;	/* a query got no answer */
	bool			 silent;	/* nor even an error */
	/* forward */
	struct origin		 origin;
	size_t			 qlen;
	uint8_t			*query;
	struct dns_query	 q;		/* points into query */
};

static void lookup_next(struct job *);
static void name_text(const uint8_t *, char [4 * DNS_NAME_MAX + 1]);

/* ---- jobs ---- */

static struct job *
job_new(struct resolver *r, enum upstream_use use, ev_timer_fn *late)
{
	struct job	*j = xcalloc(1, sizeof(*j));

	j->r = r;
	j->use = use;
	j->round = r->round;
	j->ask[0].job = j->ask[1].job = j;
	if (use == UPSTREAM_CLIENTS)
		r->nforwards++;
	else
		r->nlookups++;
	TAILQ_INSERT_TAIL(&r->jobs, j, entry);
	j->timer = ev_timer_new(r->ev, late, j);
	return j;
}

static void
job_cancel(struct job *j)
{
	size_t	i;

	for (i = 0; i < NELEM(j->ask); i++) {
		name_servers_cancel(j->ask[i].query);
		j->ask[i].query = NULL;
		j->ask[i].own_id = 0;
		strs_clear(&j->ask[i].addrs);
	}
	ev_timer_free(j->resume);
	ev_timer_free(j->give_up);
	j->resume = j->give_up = NULL;
}

static void
job_free(struct job *j)
{
	job_cancel(j);
	TAILQ_REMOVE(&j->r->jobs, j, entry);
	if (j->use == UPSTREAM_CLIENTS)
		j->r->nforwards--;
	else
		j->r->nlookups--;
	ev_timer_free(j->timer);
	strs_clear(&j->search);
	free(j->name);
	free(j->query);
	free(j);
}

/* ---- lookups for the other daemons ---- */

/* Reports the addresses found so far, or else the error, and frees the job. */
static void
lookup_done(struct job *j, const char *error)
{
	struct msg_resolved	m = { 0 };
	size_t			f, i;

	for (f = 0; f < NELEM(j->ask); f++)
		for (i = 0; i < j->ask[f].addrs.n; i++)
			strs_add(&m.addrs, j->ask[f].addrs.item[i]);
	if (m.addrs.n == 0)
		str_set(&m.error, error);
	j->fn.resolved(&m, j->arg);
	schema_clear(&msg_resolved_schema, &m);
	job_free(j);
}

static void
lookup_late(void *arg)
{
	lookup_done(arg, "timed out");
}

static void
collect(struct ask *a, const uint8_t *p, size_t n)
{
	struct sockaddr_storage	 ss;
	struct dns_walk		 w;
	struct dns_rr		 rr;
	char			 text[ADDR_TEXT_MAX];

	if (dns_walk_start(&w, p, n) == -1)
		return;
	while (dns_walk_next(&w, &rr) && a->addrs.n < RESOLVE_ADDRS_MAX / 2)
		if (rr.section == 0 && rr.type == a->type &&
		    rr.len == (a->type == DNS_T_A ? 4 : 16) &&
		    addr_from_bytes(rr.data, rr.len, 0, &ss) == 0)
			strs_add(&a->addrs, addr_ip(&ss, text, sizeof(text)));
}

/* After a timeout, the C library tries no more search domains either. */
static void
lookup_skip_domains(struct job *j)
{
	while (j->tried < j->search.n &&
	    strcmp(j->search.item[j->tried], j->name) != 0)
		j->tried++;
}

static void
on_looked_up(const struct ns_answer *answer, void *arg)
{
	struct ask	*a = arg;
	struct job	*j = a->job;

	a->query = NULL;
	if (answer->packet != NULL)
		collect(a, answer->packet, answer->len);
	else
		j->failed = true;
	j->silent = j->silent && answer->silent;
	if (j->ask[0].query != NULL || j->ask[1].query != NULL) {
		if (a->addrs.n > 0)
			ev_timer_set(j->timer, OTHER_FAMILY_MS);
		return;
	}
	if (j->silent && !j->halfway)
		lookup_skip_domains(j);
	lookup_next(j);
}

static bool
is_own_name(const struct resolver *r, const char *name)
{
	struct question	q;
	uint8_t		wire[DNS_NAME_MAX];
	size_t		len;

	if (r->own == NULL || (len = dns_name_from_text(name, wire)) < 2)
		return false;
	question_read(&q, &r->conf->zone, wire, len, DNS_T_A);
	return q.kind != Q_FOREIGN && q.kind != Q_REVERSE;
}

/* Without recursion, the catalog's answer ends at a name outside the domain. */
static void
follow_cnames(struct job *j, const uint8_t *p, size_t n)
{
	struct dns_walk	w;
	struct dns_rr	rr;
	uint8_t		wire[DNS_NAME_MAX];
	char		name[4 * DNS_NAME_MAX + 1];
	size_t		len;

	if (j->r->conf->recursion || dns_walk_start(&w, p, n) == -1)
		return;
	while (dns_walk_next(&w, &rr)) {
		if (rr.type != DNS_T_CNAME ||
		    dns_name_read(p, n, rr.data_off, wire, &len) == 0)
			continue;
		name_text(wire, name);
		if (!is_own_name(j->r, name) && !strs_has(&j->search, name))
			strs_add(&j->search, name);
	}
}

static void
lookup_resume(void *arg)
{
	lookup_next(arg);
}

/* The lookup resumes in a later turn, because this runs inside serve.c. */
static void
take_own_answer(struct ask *a, const uint8_t *p, size_t n)
{
	struct job	*j = a->job;

	a->own_id = 0;
	collect(a, p, n);
	if (n < DNS_HEADER || (dns_get16(p + 2) & DNS_RCODE) == DNS_SERVFAIL)
		j->failed = true;
	else if (a->addrs.n == 0)
		follow_cnames(j, p, n);
	if (j->ask[0].own_id == 0 && j->ask[1].own_id == 0)
		ev_timer_set(j->resume, 0);
}

void
resolver_own_answer(struct resolver *r, uint64_t id, const uint8_t *p, size_t n)
{
	struct job	*j;

	TAILQ_FOREACH(j, &r->jobs, entry)
		for (size_t i = 0; i < NELEM(j->ask); i++)
			if (j->ask[i].own_id == id)
				take_own_answer(&j->ask[i], p, n);
}

static void
ask_catalog(struct job *j, const char *name, size_t ntypes)
{
	uint8_t	wire[DNS_NAME_MAX];
	size_t	len = dns_name_from_text(name, wire);

	if (j->resume == NULL)
		j->resume = ev_timer_new(j->r->ev, lookup_resume, j);
	for (size_t i = 0; i < ntypes; i++)
		j->ask[i].own_id = ++j->r->own_id;
	for (size_t i = 0; i < ntypes; i++)
		serve_internal(j->r->own, INTERNAL_RESOLVE, j->ask[i].own_id,
		    wire, len, (uint16_t)j->ask[i].type);
}

static bool
can_fall_back(const struct job *j)
{
	return j->use == UPSTREAM_DAEMONS && !j->fallback &&
	    upstream_recursors(j->r->up) > 0 &&
	    upstream_resolv_conf(j->r->up)->servers.n > 0;
}

static void
leave_recursors(void *arg)
{
	struct job	*j = arg;

	if (j->fallback || j->ask[0].addrs.n + j->ask[1].addrs.n > 0)
		return;
	job_cancel(j);
	j->tried = j->search.n;
	j->failed = true;
	lookup_next(j);
}

/*
 * Leaves time for resolv.conf.  Recursors that are down or have no address get
 * only one timeout, because a check would not wait for them.
 */
static void
limit_recursors(struct job *j, const struct name_servers *servers)
{
	const uint64_t	used = ev_now(j->r->ev) - j->started_ms;
	uint64_t	ms = used < RECURSORS_MS ? RECURSORS_MS - used : 0;

	if ((servers == NULL || name_servers_are_down(servers)) &&
	    ms > upstream_timeout_ms(j->r->up))
		ms = upstream_timeout_ms(j->r->up);
	if (j->give_up == NULL)
		j->give_up = ev_timer_new(j->r->ev, leave_recursors, j);
	ev_timer_set(j->give_up, ms);
}

/* Queries the next name of the search list, or ends the lookup. */
static void
lookup_next(struct job *j)
{
	struct upstream		*up = j->r->up;
	struct name_servers	*servers;
	struct ns_question	 q = { .class = DNS_C_IN };
	size_t			 i, n;
	bool			 own, found;

	found = j->ask[0].addrs.n + j->ask[1].addrs.n > 0;
	if (!found && j->tried == j->search.n && can_fall_back(j)) {
		j->fallback = true;
		j->halfway = false;
		j->tried = 0;
	}
	if (found || j->tried == j->search.n) {
		lookup_done(j, j->failed ? "no answer from the name servers" :
		    "no such host");
		return;
	}
	n = upstream_resolv_conf(up)->no_aaaa ? 1 : 2;
	q.name = j->search.item[j->tried];
	own = is_own_name(j->r, q.name);
	j->halfway = own && !j->halfway;
	if (!j->halfway)
		j->tried++;
	if (own && (j->for_join ? !j->halfway : j->halfway)) {
		ask_catalog(j, q.name, n);
		return;
	}
	servers = upstream_servers(up, j->fallback ? UPSTREAM_RESOLV_CONF :
	    j->use);
	if (can_fall_back(j))
		limit_recursors(j, servers);
	if (servers == NULL)
		return;			/* renew() begins again */
	q.first = name_servers_first(servers);
	j->silent = true;
	for (i = 0; i < n; i++) {
		q.type = j->ask[i].type;
		j->ask[i].query = name_servers_ask(servers, &q, on_looked_up,
		    &j->ask[i]);
	}
}

static void
answer_now(struct strs *addrs, const char *error, resolve_fn *fn, void *arg)
{
	struct msg_resolved	m = { 0 };

	if (addrs != NULL)
		strs_copy(&m.addrs, addrs);
	str_set(&m.error, error);
	fn(&m, arg);
	schema_clear(&msg_resolved_schema, &m);
}

/* Is it an address, or in the hosts file?  Then these are its addresses. */
static bool
known(const struct resolver *r, const char *name, struct strs *addrs)
{
	struct sockaddr_storage	 ss[RESOLVE_ADDRS_MAX];
	char			 text[ADDR_TEXT_MAX];
	size_t			 i, n;

	n = hosts_lookup(upstream_hosts(r->up), name, ss, NELEM(ss));
	for (i = 0; i < n; i++)
		strs_add(addrs, addr_ip(&ss[i], text, sizeof(text)));
	return n > 0;
}

/* Begins a lookup, or begins it again after its sources have changed. */
static void
lookup_start(struct job *j)
{
	j->tried = 0;
	j->failed = j->halfway = j->fallback = false;
	strs_clear(&j->search);
	if (!known(j->r, j->name, &j->ask[0].addrs))
		resolv_conf_names(upstream_resolv_conf(j->r->up), j->name,
		    &j->search);
	lookup_next(j);
}

static void
lookup(struct resolver *r, enum upstream_use use, const char *name,
    bool for_join, resolve_fn *fn, void *arg)
{
	struct strs	 addrs = { 0 };
	uint8_t		 wire[DNS_NAME_MAX];
	struct job	*j;

	if (known(r, name, &addrs))
		answer_now(&addrs, NULL, fn, arg);
	else if (dns_name_from_text(name, wire) < 2)
		answer_now(NULL, "not a host name", fn, arg);
	else if (r->nlookups >= HOST_LOOKUPS_MAX || r->closing) {
		r->refused_lookups++;
		answer_now(NULL, "too many concurrent lookups", fn, arg);
	} else {
		j = job_new(r, use, lookup_late);
		j->fn.resolved = fn;
		j->arg = arg;
		j->name = xstrdup(name);
		j->for_join = for_join;
		j->started_ms = ev_now(r->ev);
		j->ask[0].type = DNS_T_A;
		j->ask[1].type = DNS_T_AAAA;
		ev_timer_set(j->timer, HOST_LOOKUP_MS);
		lookup_start(j);
	}
	strs_clear(&addrs);
}

void
resolve_name(struct resolver *r, const char *name, bool for_join,
    resolve_fn *fn, void *arg)
{
	lookup(r, UPSTREAM_DAEMONS, name, for_join, fn, arg);
}

void
resolver_use_own(struct resolver *r, struct serve *own)
{
	r->own = own;
}

/* ---- recursors that are names ---- */

struct naming {
	struct resolver	*r;
	size_t		 k;
	unsigned	 conf;		/* whose k-th recursor it is */
};

static void
on_named(const struct msg_resolved *m, void *arg)
{
	struct naming	*n = arg;

	if (n->conf == n->r->nconf &&
	    upstream_found(n->r->up, n->k, &m->addrs))
		ev_timer_set(n->r->renew, 0);
	if (m->addrs.n == 0 && !n->r->closing)
		ev_timer_set(n->r->names, NAMED_RETRY_MS);
	free(n);
}

static void
name_recursors(void *arg)
{
	struct resolver	*r = arg;
	struct naming	*n;
	char		 host[DNS_NAME_MAX + 1];
	size_t		 k;

	for (k = 0; k < upstream_recursors(r->up); k++) {
		if (!upstream_name(r->up, k, host, sizeof(host)))
			continue;
		ev_timer_set(r->names, NAMED_MS);
		n = xmalloc(sizeof(*n));
		*n = (struct naming){ r, k, r->nconf };
		lookup(r, UPSTREAM_RESOLV_CONF, host, false, on_named, n);
	}
}

/* ---- clients' questions ---- */

static void
set_unanswered(struct resolver *r, uint8_t n)
{
	if (n == r->unanswered)
		return;
	r->unanswered = n;
	if (r->on_unanswered != NULL && !r->closing)
		r->on_unanswered(r->arg);
}

static void
count_answer(struct resolver *r, enum dns_rcode rcode)
{
	if (rcode != DNS_SERVFAIL)
		set_unanswered(r, 0);
	else if (r->unanswered < UINT8_MAX)
		set_unanswered(r, r->unanswered + 1);
}

uint8_t
resolver_unanswered(const struct resolver *r)
{
	return r->unanswered;
}

void
resolver_on_unanswered(struct resolver *r, unanswered_fn *fn)
{
	r->on_unanswered = fn;
}

/* Wire form to text; libunbound wants no more than dots and backslashes. */
static void
name_text(const uint8_t *w, char out[4 * DNS_NAME_MAX + 1])
{
	size_t	n = 0, i;

	if (*w == 0)
		out[n++] = '.';
	for (; *w != 0; w += *w + 1u) {
		for (i = 1; i <= *w; i++)
			if (w[i] <= ' ' || w[i] >= 0x7f || w[i] == '.' ||
			    w[i] == '\\' || w[i] == '"' || w[i] == '(' ||
			    w[i] == ')' || w[i] == ';' || w[i] == '@' ||
			    w[i] == '$')
				n += (size_t)snprintf(out + n, 5, "\\%03u",
				    w[i]);
			else
				out[n++] = (char)w[i];
		out[n++] = '.';
	}
	out[n] = '\0';
}

/*
 * Warns if a recursor has sent us the query that it has just failed to answer.
 * A client that repeats its own query keeps the ID.
 */
static void
warn_of_loop(const struct job *j, const struct name_servers *servers)
{
	struct resolver		*r = j->r;
	const struct job	*o;
	const uint8_t		*ip;
	char			 name[4 * DNS_NAME_MAX + 1];
	size_t			 len;

	if (r->loop_ms != 0 && ev_now(r->ev) - r->loop_ms < LOOP_LINE_MS)
		return;
	for (o = TAILQ_NEXT(j, entry); o != NULL; o = TAILQ_NEXT(o, entry)) {
		if (o->use != UPSTREAM_CLIENTS || o->origin.addr_len == 0 ||
		    o->q.id == j->q.id || o->q.qtype != j->q.qtype ||
		    !dns_name_equal(o->q.qname, o->q.qname_len, j->q.qname,
		    j->q.qname_len))
			continue;
		ip = origin_ip(&o->origin, &len);
		if (!name_servers_have(servers, ip, len))
			continue;
		r->loop_ms = ev_now(r->ev);
		name_text(j->q.qname, name);
		log_warnx("dns: probable forwarding loop: a recursor did not "
		    "answer for %s, and the same query came from its host; "
		    "recursors must not forward other domains to this agent",
		    name);
		return;
	}
}

/* Sends the answer, or SERVFAIL if there is none, and frees the job. */
static void
forward_done(struct job *j, const struct ns_answer *a)
{
	struct resolver	*r = j->r;
	size_t		 n = 0;

	if (a != NULL && a->packet != NULL &&
	    (!a->bogus || (j->q.flags & DNS_CD)))
		n = forward_answer(j->query, j->qlen, j->origin.udp, a->secure,
		    a->packet, a->len, r->out);
	if (n == 0)
		n = answer_error(r->conf, j->query, j->qlen, DNS_SERVFAIL,
		    r->out);
	/* What comes from the cache says nothing of those who are asked. */
	if (a == NULL || !a->cached)
		count_answer(r, dns_get16(r->out + 2) & DNS_RCODE);
	j->fn.forwarded(&j->origin, r->out, n, j->arg);
	job_free(j);
}

static void
forward_late(void *arg)
{
	forward_done(arg, NULL);
}

static void
on_forwarded(const struct ns_answer *a, void *arg)
{
	struct job	*j = arg;

	j->ask[0].query = NULL;
	if (a->packet == NULL)
		warn_of_loop(j, upstream_servers(j->r->up, j->use));
	forward_done(j, a);
}

static void
forward_start(struct job *j)
{
	struct name_servers	*servers = upstream_servers(j->r->up, j->use);
	char			 name[4 * DNS_NAME_MAX + 1];
	struct ns_question	 q = { name, j->q.qtype, j->q.qclass, 0 };

	if (servers == NULL) {		/* renew() begins again */
		if (!ev_timer_pending(j->timer))
			ev_timer_set(j->timer, upstream_timeout_ms(j->r->up));
		return;
	}
	ev_timer_stop(j->timer);
	name_text(j->q.qname, name);
	q.first = name_servers_first(servers);
	j->ask[0].query = name_servers_ask(servers, &q, on_forwarded, j);
}

int
resolve_forward(struct resolver *r, const struct origin *o, const uint8_t *p,
    size_t len, forward_fn *fn, void *arg)
{
	struct job	*j;

	if (r->nforwards >= FORWARD_MAX || r->closing) {
		r->refused_forwards++;
		return -1;
	}
	j = job_new(r, UPSTREAM_CLIENTS, forward_late);
	j->fn.forwarded = fn;
	j->arg = arg;
	j->origin = *o;
	j->query = xmalloc(len);
	memcpy(j->query, p, len);
	j->qlen = len;
	if (dns_query_parse(&j->q, j->query, len) != DNS_PARSED) {
		job_free(j);
		return -1;
	}
	forward_start(j);
	return 0;
}

/* ---- life ---- */

/* Drops the name servers, and begins the open jobs again. */
static void
renew(void *arg)
{
	struct resolver	*r = arg;
	struct job	*j, *next;

	TAILQ_FOREACH(j, &r->jobs, entry)
		job_cancel(j);
	upstream_drop(r->up);
	r->round++;
	for (j = TAILQ_FIRST(&r->jobs); j != NULL; j = next) {
		next = TAILQ_NEXT(j, entry);
		if (j->round == r->round)
			continue;	/* begun by an answer given here */
		j->round = r->round;
		if (j->use == UPSTREAM_CLIENTS)
			forward_start(j);
		else
			lookup_start(j);
	}
}

void
resolver_file(struct resolver *r, enum host_file which, int fd)
{
	if (!upstream_file(r->up, which, fd))
		return;
	ev_timer_set(r->renew, 0);
	ev_timer_set(r->names, 0);
}

void
resolver_load_files(struct resolver *r)
{
	unsigned	i;
	int		fd;

	for (i = 0; i < HOST_FILES; i++) {
		if ((fd = host_file_open((enum host_file)i)) == -1)
			continue;
		(void)upstream_file(r->up, (enum host_file)i, fd);
		close(fd);
	}
}

void
resolver_conf(struct resolver *r, const struct answer_conf *c,
    const struct conf_dns *d)
{
	r->conf = c;
	if (!upstream_conf(r->up, d))
		return;
	r->nconf++;
	set_unanswered(r, 0);
	renew(r);
	ev_timer_set(r->names, 0);
}

struct resolver *
resolver_new(struct ev *ev, void *arg)
{
	struct resolver	*r = xcalloc(1, sizeof(*r));

	r->ev = ev;
	r->arg = arg;
	r->up = upstream_new(ev);
	r->renew = ev_timer_new(ev, renew, r);
	r->names = ev_timer_new(ev, name_recursors, r);
	TAILQ_INIT(&r->jobs);
	return r;
}

void
resolver_report(const struct resolver *r, struct loop_report *report)
{
	loop_report_limit(report, "host_lookups", r->nlookups, HOST_LOOKUPS_MAX,
	    r->refused_lookups);
	loop_report_limit(report, "dns_forwards", r->nforwards, FORWARD_MAX,
	    r->refused_forwards);
}

void
resolver_free(struct resolver *r)
{
	struct job	*j;

	if (r == NULL)
		return;
	r->closing = true;
	while ((j = TAILQ_FIRST(&r->jobs)) != NULL)
		if (j->use == UPSTREAM_CLIENTS)
			forward_done(j, NULL);
		else
			lookup_done(j, "dnsd is stopping");
	upstream_free(r->up);
	ev_timer_free(r->renew);
	ev_timer_free(r->names);
	free(r);
}
