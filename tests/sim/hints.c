/*
 * Hints under load: a tenth of the members deploy at the same instant, and a
 * hundredth, but at least ten, are in a crash loop.  Others crash meanwhile.
 */
#include <stdio.h>
#include <string.h>

#include "common/types/hint.h"
#include "tests/sim/sim.h"

#define STEP_MS		100
#define DEPLOY_MS	4000	/* until a deploy's hints are withdrawn */
#define SPREAD_MS	2000	/* until the reach of a hint is measured */
#define LONE_AT_MS	10000	/* when one more member gives a hint */
#define LOAD_MS		20000	/* at least */
#define HANG_MS		180000
#define SAMPLES		50	/* members whose lists are read */
#define AHEAD_S		5	/* the allowed burst, and one query */
#define QUERY		"_disco_hints"

struct figures {
	double	detected_s;	/* the mean of all views of all crashes */
	double	bytes, datagrams;	/* per member and second */
	double	busiest;	/* one member's bytes of hints per second */
	double	deploy_reach, lone_reach;
};

/* The hosts are: those that deploy, those that loop, the lone one, others. */
static uint32_t
loops_begin(const struct sim *s)
{
	return s->n / 10;
}

static uint32_t
lone_host(const struct sim *s)
{
	return loops_begin(s) + (s->n < 1000 ? 10 : s->n / 100);
}

void
hints_conf(struct sim_conf *c)
{
	c->hints = true;
}

/* Only a compound can have hints, and its parts are still in the core. */
void
hints_count(struct host *h, const uint8_t *datagram)
{
	const struct swim	*s = serf_swim(h->serf);
	const uint8_t		*part = s->parts.body.p;

	if (datagram != s->packet.p)
		return;
	for (unsigned i = 0; i < s->parts.n; part += s->parts.len[i++])
		if (memmem(part, s->parts.len[i], QUERY, strlen(QUERY)) != NULL)
			h->hint_bytes += s->parts.len[i] + PART_COST;
}

/* A member's only hint has its index as the key. */
static void
set_hints(struct sim *s, uint32_t from, uint32_t to, bool down)
{
	struct wbuf	w;

	wb_init(&w, 0);
	for (struct host *h = s->host + from; h < s->host + to; h++) {
		wb_reset(&w);
		if (down)
			wb_u64(&w, (uint64_t)h->index << 2 | HINT_DOWN);
		serf_hints_set(h->serf, host_clock(h), span_of(w.p, w.len));
		host_settle(h);
	}
	wb_free(&w);
}

/* Returns how many hints of the hosts in that range a host has. */
static uint32_t
count_hints(const struct host *h, uint32_t from, uint32_t to)
{
	struct wbuf	w;
	struct rbuf	r;
	uint64_t	author;
	uint32_t	n = 0;

	wb_init(&w, 0);
	serf_hints_write(h->serf, &w);
	for (rb_init(&r, w.p, w.len); !rb_done(&r);) {
		author = rb_u64(&r) >> 2;
		n += author >= from && author < to;
	}
	wb_free(&w);
	return n;
}

/* Returns the share of those hosts' hints that a member has on average. */
static double
reach(struct sim *s, uint32_t from, uint32_t to)
{
	double	sum = 0;

	for (unsigned i = 0; i < SAMPLES; i++)
		sum += count_hints(&s->host[sim_random_up(s)], from, to);
	return sum / SAMPLES / (to - from);
}

/* A crash loop here changes its hint every second, which checkd never does. */
static void
give_hints(struct sim *s, unsigned ms, struct figures *f)
{
	const uint32_t	loops = loops_begin(s), lone = lone_host(s);

	for (uint32_t i = loops; i < lone; i++)
		if (ms % 1000 == i * STEP_MS % 1000)
			set_hints(s, i, i + 1, ms / 1000 % 2 == 0);
	if (ms == 0 || ms == DEPLOY_MS)
		set_hints(s, 0, loops, ms == 0);
	if (ms == SPREAD_MS)
		f->deploy_reach = reach(s, 0, loops);
	if (ms == LONE_AT_MS)
		set_hints(s, lone, lone + 1, true);
	if (ms == LONE_AT_MS + SPREAD_MS)
		f->lone_reach = reach(s, lone, lone + 1);
}

static void
check_traffic(struct sim *s, double seconds, struct figures *f)
{
	for (struct host *h = s->host; h < s->host + s->n; h++) {
		const double	bytes = (double)h->hint_bytes;

		if (bytes > (seconds + AHEAD_S) * HINTS_BYTES_PER_S)
			violated(s, INV_HINTS, "host %u sent %.0f bytes of "
			    "hints in %.0f s", h->index, bytes, seconds);
		if (bytes / seconds > f->busiest)
			f->busiest = bytes / seconds;
	}
}

/* Crashes the last hosts that are up, and runs until all others know that. */
static struct figures
measure(struct sim *s, uint32_t crashes, bool loaded)
{
	const struct traffic	before = s->traffic;
	const uint64_t		known = s->wrong.true_views;
	struct figures		f = { 0 };
	double			unknown = 1, seconds;
	unsigned		ms;

	for (uint32_t i = 0; i < s->n; i++)
		s->host[i].hint_bytes = 0;
	for (uint32_t i = 0; i < crashes; i++)
		host_crash(&s->host[s->nup - 1]);
	for (ms = 0; ms < LOAD_MS || unknown > 0; ms += STEP_MS) {
		if (ms == HANG_MS)
			violated(s, INV_AGREE, "a crash is still not known");
		if (loaded)
			give_hints(s, ms, &f);
		sim_run_ms(s, STEP_MS);
		f.detected_s += unknown * STEP_MS / 1000;
		unknown = 1 - (double)(s->wrong.true_views - known) /
		    ((double)crashes * s->nup);
	}
	seconds = ms / 1000.0;
	f.bytes = (double)(s->traffic.bytes - before.bytes) / s->nup / seconds;
	f.datagrams = (double)(s->traffic.datagrams - before.datagrams) /
	    s->nup / seconds;
	check_traffic(s, seconds, &f);
	return f;
}

/* Lets the life of a hint pass.  No member may have one afterwards. */
static void
check_ended(struct sim *s)
{
	sim_run(s, HINTS_LIFE_NS + AHEAD_S * NS_PER_S);
	for (struct host *h = s->host; h < s->host + s->n; h++)
		if (h->serf != NULL && count_hints(h, 0, s->n) > 0)
			violated(s, INV_HINTS, "host %u has a hint that has "
			    "ended", h->index);
}

/* Withdraws all hints while the network loses every datagram. */
static void
lose_withdrawals(struct sim *s)
{
	const double	loss = s->conf.loss;

	s->conf.loss = 1;
	set_hints(s, 0, lone_host(s) + 1, false);
	sim_run_ms(s, SPREAD_MS);
	s->conf.loss = loss;
}

void
hints_run(struct sim *s)
{
	sim_prime(s, s->n);
	/* A hint outlasts its life for as long as its author repeats it. */
	set_hints(s, 0, 1, true);
	sim_run(s, 2 * HINTS_LIFE_NS);
	if (reach(s, 0, 1) < 0.9)
		violated(s, INV_HINTS, "a lasting hint is missing");
	if (measure(s, 2, true).busiest < HINTS_BYTES_PER_S)
		violated(s, INV_HINTS, "the load has not reached the limit");
	lose_withdrawals(s);
	check_ended(s);
}

void
hints_run_forged(struct sim *s)
{
	sim_prime(s, s->n);
	set_hints(s, 0, 1, true);
	check_ended(s);
}

static void
print_row(const char *load, struct figures f)
{
	printf("%-6s %9.1f %9.1f %9.0f %9.0f %7.0f %% %7.0f %%\n", load,
	    f.detected_s, f.datagrams, f.bytes, f.busiest, 100 * f.deploy_reach,
	    100 * f.lone_reach);
	(void)fflush(stdout);
}

void
table_hints(const struct table_opts *o)
{
	struct sim_conf	 c = o->conf;
	struct sim	*s;

	c.hosts = o->hosts != 0 ? o->hosts : 1000;
	c.loss = o->loss < 0 ? 0 : o->loss;
	c.hints = true;
	s = sim_new(&c);
	s->replay = "(a table)";
	sim_prime(s, s->n);
	printf("%u hosts, %u crashes per row: s until a member knows of one; "
	    "datagrams and bytes\nsent per member and second; the most bytes "
	    "of hints; the share that arrives\n"
	    "%-6s %9s %9s %9s %9s %9s %9s\n", s->n, o->runs, "hints",
	    "detected", "datagrams", "bytes", "busiest", "deploy",
	    "lone");
	print_row("none", measure(s, o->runs, false));
	print_row("load", measure(s, o->runs, true));
	set_hints(s, 0, lone_host(s) + 1, false);
	check_ended(s);
	printf("every hint has ended; %llu members were wrongly failed\n",
	    (unsigned long long)s->wrong.members);
	sim_free(s);
}
