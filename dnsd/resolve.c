/*
 * Names outside the catalog: see resolve.h.
 *
 * RESOLVE: an address or a name of /etc/hosts is answered at once.  Else A and
 * AAAA are asked for together, for the name itself and with each search domain:
 * the name first if it has a dot, last if it has none.  The addresses that are
 * known after RESOLVE_MS are the answer.
 *
 * libunbound takes up to 17 s to give up a dead server, and in this mode a
 * question cannot be cancelled.  So our own timer answers the caller, and the
 * job stays until libunbound has called back.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unbound.h>
#include <unbound-event.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "dnsd/resolve.h"
#include "dnsd/upstream.h"

#define REFUSED_LINE_MS 60000	/* between two lines about refused names */
#define SEARCH_MAX 6		/* as resolv.conf(5) allows */
#define LOOK_MS 2000		/* between looks at the host's files */
#define NAMED_MS 60000		/* a recursor's name is looked up again */
#define NAMED_RETRY_MS 2000	/* the same while it has no address */

struct resolver {
	struct ev		*ev;
	struct upstream		*up;
	uint64_t		 timeout_ms;	/* of a forwarded question */
	const struct answer_conf *conf;
	look_fn			*look;
	unanswered_fn		*on_unanswered;	/* or NULL */
	void			*arg;
	uint64_t		 looked;	/* when, in ms; 0: never */
	struct ev_timer		*renew;		/* others are to be asked */
	struct ev_timer		*names;		/* recursors given by name */
	TAILQ_HEAD(, job)	 jobs;
	size_t			 nlookups, nforwards;
	bool			 closing;	/* no more questions */
	unsigned		 round;		/* of renew() */
	unsigned		 nconf;		/* changes of the recursors */
	uint8_t			 unanswered;	/* as resolve.h says */
	uint64_t		 refused_ms;	/* when the log last had a name
						   that libunbound refuses */
	uint8_t			 out[DNS_TCP_MAX];
};

/* One question of a job. */
struct ask {
	struct job	*job;
	int		 type;
};

/* A lookup for a daemon or a question of a client, until libunbound has
 * called back for all it was asked. */
struct job {
	TAILQ_ENTRY(job)	 entry;
	struct resolver		*r;
	struct ev_timer		*timer;
	struct ask		 ask[2];
	unsigned		 open;		/* questions under way */
	bool			 done;		/* the caller has its answer */
	unsigned		 round;		/* in which it was asked */
	bool			 forward;
	enum upstream_use	 use;
	union {
		resolve_fn	*resolved;
		forward_fn	*forwarded;
	} fn;
	void			*arg;
	/* lookup */
	char			*name;
	size_t			 tried;		/* search domains so far */
	struct strs		 addrs[2];	/* A, AAAA */
	bool			 failed;
	/* forward */
	struct origin		 origin;
	size_t			 qlen;
	uint8_t			*query;
	bool			 asking;	/* within resolve_forward() */
	enum dns_rcode		 rcode;
	bool			 proved;
	bool			 checking_off;	/* CD */
	size_t			 packet_len;
	uint8_t			*packet;	/* answer that came so early */
};

static void lookup_next(struct job *);

/* Has the host's files looked at; what is in them comes to resolver_file(). */
static void
look(struct resolver *r)
{
	uint64_t	now = ev_now(r->ev);

	if (r->closing || (r->looked != 0 && now - r->looked < LOOK_MS))
		return;
	r->looked = now;
	r->look(r->arg);
}

/* ---- jobs ---- */

static struct job *
job_new(struct resolver *r, enum upstream_use use, ev_timer_fn *late,
    uint64_t ms)
{
	struct job	*j = xcalloc(1, sizeof(*j));

	j->r = r;
	j->use = use;
	j->round = r->round;
	j->forward = use == UPSTREAM_CLIENTS;
	if (j->forward)
		r->nforwards++;
	else
		r->nlookups++;
	TAILQ_INSERT_TAIL(&r->jobs, j, entry);
	j->timer = ev_timer_new(r->ev, late, j);
	ev_timer_set(j->timer, ms);
	return j;
}

static void
job_free(struct job *j)
{
	TAILQ_REMOVE(&j->r->jobs, j, entry);
	if (j->forward)
		j->r->nforwards--;
	else
		j->r->nlookups--;
	ev_timer_free(j->timer);
	strs_clear(&j->addrs[0]);
	strs_clear(&j->addrs[1]);
	free(j->name);
	free(j->query);
	free(j->packet);
	free(j);
}

/* Frees the job if it is answered and libunbound has called back. */
static void
job_release(struct job *j)
{
	if (j->done && j->open == 0)
		job_free(j);
}

/* Asks libunbound.  -1: there will be no callback. */
static int
job_ask(struct job *j, struct ask *a, const char *name, int type, int class,
    ub_event_callback_type fn)
{
	struct ub_ctx	*ctx;
	int		 rc, id;

	if (j->r->closing ||
	    (ctx = upstream_ctx(j->r->up, j->use)) == NULL)
		return -1;
	a->job = j;
	a->type = type;
	j->open++;	/* the callback may come from within */
	rc = ub_resolve_event(ctx, name, type, class, a, fn, &id);
	if (rc != 0) {
		/* Clients choose the names. */
		if (j->r->refused_ms == 0 || ev_now(j->r->ev) -
		    j->r->refused_ms >= REFUSED_LINE_MS) {
			j->r->refused_ms = ev_now(j->r->ev);
			log_warnx("dns: %s: %s", name, ub_strerror(rc));
		}
		j->open--;
		return -1;
	}
	return 0;
}

/* ---- lookups for the other daemons ---- */

static void
lookup_done(struct job *j, const char *error)
{
	struct msg_resolved	m = { 0 };
	size_t			f, i;

	if (j->done)
		return;
	j->done = true;
	ev_timer_stop(j->timer);
	for (f = 0; f < 2; f++)
		for (i = 0; i < j->addrs[f].n; i++)
			strs_add(&m.addrs, j->addrs[f].item[i]);
	if (m.addrs.n == 0)
		str_set(&m.error, error);
	j->fn.resolved(&m, j->arg);
	schema_clear(&msg_resolved_schema, &m);
}

static void
lookup_late(void *arg)
{
	struct job	*j = arg;

	lookup_done(j, "timed out");
	job_release(j);
}

static void
collect(struct job *j, int type, const uint8_t *p, size_t n)
{
	struct sockaddr_storage	 ss;
	struct dns_walk		 w;
	struct dns_rr		 rr;
	struct strs		*to = &j->addrs[type == DNS_T_AAAA];
	char			 text[ADDR_TEXT_MAX];

	if (dns_walk_start(&w, p, n) == -1)
		return;
	while (dns_walk_next(&w, &rr) && to->n < RESOLVE_ADDRS_MAX / 2)
		if (rr.section == 0 && rr.type == type &&
		    rr.len == (type == DNS_T_A ? 4 : 16) &&
		    addr_from_bytes(rr.data, rr.len, 0, &ss) == 0)
			strs_add(to, addr_ip(&ss, text, sizeof(text)));
}

static void
on_looked_up(void *arg, int rcode, void *packet, int len, int sec, char *why,
    int ratelimited)
{
	struct ask	*a = arg;
	struct job	*j = a->job;

	(void)sec;
	(void)why;
	(void)ratelimited;
	j->open--;
	if (!j->done && rcode == 0 && packet != NULL && len > 0)
		collect(j, a->type, packet, (size_t)len);
	else if (rcode != DNS_NXDOMAIN && rcode != 0)
		j->failed = true;
	if (j->open == 0 && !j->done)
		lookup_next(j);
	job_release(j);
}

/* Asks for the name with the next search domain, or ends the lookup. */
static void
lookup_next(struct job *j)
{
	const struct strs	*s = upstream_search(j->r->up);
	size_t			 nsearch, k = j->tried++;
	char			*name;

	if (upstream_waits(j->r->up, j->use))
		return;			/* renew() begins anew */
	nsearch = s->n > SEARCH_MAX ? SEARCH_MAX : s->n;
	if (j->name[strlen(j->name) - 1] == '.')
		nsearch = 0;		/* the name is complete */
	if (j->addrs[0].n + j->addrs[1].n > 0 || k > nsearch) {
		lookup_done(j, j->failed ? "no answer from the name servers" :
		    "no such host");
		return;
	}
	if (strchr(j->name, '.') != NULL)
		k = k == 0 ? nsearch : k - 1;
	if (k < nsearch)
		xasprintf(&name, "%s.%s", j->name, s->item[k]);
	else
		name = xstrdup(j->name);
	j->open++;		/* keeps it here until both are asked */
	if (job_ask(j, &j->ask[0], name, DNS_T_A, DNS_C_IN,
	    on_looked_up) == -1 ||
	    job_ask(j, &j->ask[1], name, DNS_T_AAAA, DNS_C_IN,
	    on_looked_up) == -1)
		j->failed = true;
	free(name);
	if (--j->open == 0 && !j->done)
		lookup_next(j);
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

static void
lookup(struct resolver *r, enum upstream_use use, const char *name,
    resolve_fn *fn, void *arg)
{
	struct strs	 addrs = { 0 };
	uint8_t		 wire[DNS_NAME_MAX];
	struct job	*j;

	look(r);
	if (known(r, name, &addrs))
		answer_now(&addrs, NULL, fn, arg);
	else if (dns_name_from_text(name, wire) < 2)
		answer_now(NULL, "not a host name", fn, arg);
	else if (r->nlookups >= RESOLVE_MAX)
		answer_now(NULL, "too many concurrent lookups", fn, arg);
	else {
		j = job_new(r, use, lookup_late, RESOLVE_MS);
		j->fn.resolved = fn;
		j->arg = arg;
		j->name = xstrdup(name);
		lookup_next(j);
		job_release(j);
	}
	strs_clear(&addrs);
}

void
resolve_name(struct resolver *r, const char *name, resolve_fn *fn, void *arg)
{
	lookup(r, UPSTREAM_DAEMONS, name, fn, arg);
}

/* Others are asked now, or other names are known: begins anew. */
static void
lookup_again(struct job *j)
{
	struct strs	addrs = { 0 };

	j->tried = 0;
	j->failed = false;
	strs_clear(&j->addrs[0]);
	strs_clear(&j->addrs[1]);
	if (known(j->r, j->name, &addrs)) {
		strs_clear(&j->addrs[0]);
		j->addrs[0] = addrs;
		lookup_done(j, NULL);
	} else
		lookup_next(j);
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
		lookup(r, UPSTREAM_NAMES, host, on_named, n);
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

/* p NULL: an answer that only says rcode. */
static void
forward_done(struct job *j, const uint8_t *p, size_t len, enum dns_rcode rcode)
{
	struct resolver	*r = j->r;
	size_t		 n = 0;

	if (j->done)
		return;
	j->done = true;
	ev_timer_stop(j->timer);
	if (p != NULL)
		n = forward_answer(j->query, j->qlen, j->origin.udp,
		    j->proved, p, len, r->out);
	if (n == 0)
		n = answer_error(r->conf, j->query, j->qlen, rcode, r->out);
	/* What comes from the cache says nothing of those who are asked. */
	if (p == NULL || p != j->packet)
		count_answer(r, dns_get16(r->out + 2) & DNS_RCODE);
	j->fn.forwarded(&j->origin, r->out, n, j->arg);
}

/* The time is over; or an answer was kept that came while asking. */
static void
forward_late(void *arg)
{
	struct job	*j = arg;

	forward_done(j, j->packet, j->packet_len, j->rcode);
	job_release(j);
}

/* As libunbound says what validation found. */
enum { SEC_UNKNOWN, SEC_FORGED, SEC_PROVED };

static void
on_forwarded(void *arg, int rcode, void *packet, int len, int sec, char *why,
    int ratelimited)
{
	struct job	*j = ((struct ask *)arg)->job;
	bool		 some = packet != NULL && len > 0;

	(void)why;
	(void)ratelimited;
	j->open--;
	j->proved = sec == SEC_PROVED;
	if (sec == SEC_FORGED && !j->checking_off)
		some = false;		/* SERVFAIL */
	j->rcode = !some && sec != SEC_FORGED && rcode > 0 && rcode <= DNS_REFUSED ?
	    (enum dns_rcode)rcode : DNS_SERVFAIL;
	if (!j->asking) {
		forward_done(j, some ? packet : NULL, some ? (size_t)len : 0,
		    j->rcode);
		job_release(j);
		return;
	}
	/* From libunbound's cache: pass it on in the next turn of the loop. */
	if (some) {
		j->packet = xmalloc((size_t)len);
		memcpy(j->packet, packet, (size_t)len);
		j->packet_len = (size_t)len;
	}
	ev_timer_set(j->timer, 0);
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

/* -1: nobody can be asked. */
static int
forward_ask(struct job *j)
{
	struct dns_query q;
	char		 name[4 * DNS_NAME_MAX + 1];
	int		 rc;

	if (dns_query_parse(&q, j->query, j->qlen) != DNS_PARSED)
		return -1;
	if (upstream_waits(j->r->up, j->use))
		return 0;		/* renew() asks */
	j->checking_off = q.flags & DNS_CD;
	name_text(q.qname, name);
	j->asking = true;
	rc = job_ask(j, &j->ask[0], name, q.qtype, q.qclass, on_forwarded);
	j->asking = false;
	return rc;
}

int
resolve_forward(struct resolver *r, const struct origin *o, const uint8_t *p,
    size_t len, forward_fn *fn, void *arg)
{
	struct dns_query q;
	struct job	*j;

	if (r->nforwards >= FORWARD_MAX ||
	    dns_query_parse(&q, p, len) != DNS_PARSED)
		return -1;
	j = job_new(r, UPSTREAM_CLIENTS, forward_late, r->timeout_ms);
	j->fn.forwarded = fn;
	j->arg = arg;
	j->origin = *o;
	j->query = xmalloc(len);
	memcpy(j->query, p, len);
	j->qlen = len;
	j->rcode = DNS_SERVFAIL;
	if (forward_ask(j) == -1) {
		job_free(j);
		return -1;
	}
	return 0;
}

/* ---- life ---- */

/* Drops the contexts and asks anew what is under way. */
static void
renew(void *arg)
{
	struct resolver	*r = arg;
	struct job	*j, *next;

	upstream_drop(r->up);
	r->round++;
	for (j = TAILQ_FIRST(&r->jobs); j != NULL; j = next) {
		next = TAILQ_NEXT(j, entry);
		if (j->round == r->round)
			continue;	/* begun by an answer given here */
		j->round = r->round;
		j->open = 0;
		if (!j->done && !j->forward)
			lookup_again(j);
		else if (!j->done && j->packet == NULL &&
		    forward_ask(j) == -1)
			forward_done(j, NULL, 0, DNS_SERVFAIL);
		job_release(j);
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
resolver_conf(struct resolver *r, const struct answer_conf *c,
    const struct conf_dns *d)
{
	r->conf = c;
	r->timeout_ms = d->recursor_timeout < NS_PER_MS ? FORWARD_MS :
	    (uint64_t)(d->recursor_timeout / NS_PER_MS);
	r->looked = 0;
	look(r);
	if (!upstream_conf(r->up, d))
		return;
	r->nconf++;
	set_unanswered(r, 0);
	renew(r);
	ev_timer_set(r->names, 0);
}

struct resolver *
resolver_new(struct ev *ev, look_fn *fn, void *arg)
{
	struct resolver	*r = xcalloc(1, sizeof(*r));

	r->ev = ev;
	r->look = fn;
	r->arg = arg;
	r->up = upstream_new(ev);
	r->timeout_ms = FORWARD_MS;
	r->renew = ev_timer_new(ev, renew, r);
	r->names = ev_timer_new(ev, name_recursors, r);
	TAILQ_INIT(&r->jobs);
	return r;
}

void
resolver_free(struct resolver *r)
{
	struct job	*j;

	if (r == NULL)
		return;
	r->closing = true;
	upstream_drop(r->up);
	while ((j = TAILQ_FIRST(&r->jobs)) != NULL) {
		j->open = 0;
		if (j->forward)
			forward_done(j, NULL, 0, DNS_SERVFAIL);
		else
			lookup_done(j, "dnsd is stopping");
		job_release(j);
	}
	upstream_free(r->up);
	ev_timer_free(r->renew);
	ev_timer_free(r->names);
	free(r);
}
