/*
 * Scenarios and figures for gossip_through_servers.  Only the servers have the
 * key.  The clients are isolated from each other, or form teams.
 */
#include <stdio.h>

#include "tests/sim/sim.h"

#define ISOLATED	UINT32_MAX	/* teams: one for each client */
#define HEAL_S		180		/* after an outage of the servers */

/* The hosts with a special part. */
enum { SLOW_LINK = 11, ONE_SERVER, SENDER, LEAVER, VICTIM, CUT_OFF };

void
hubs_conf(struct sim_conf *c)
{
	c->servers = 3;
	c->through_servers = true;
}

void
hubs_conf_single(struct sim_conf *c)
{
	hubs_conf(c);
	c->servers = 1;
}

void
hubs_conf_sealed(struct sim_conf *c)
{
	hubs_conf(c);
	c->sealed = true;
}

void
hubs_conf_without_key(struct sim_conf *c)
{
	c->servers = 1;
}

static void
form_teams(struct sim *s, uint32_t teams)
{
	for (uint32_t i = s->conf.servers; i < s->n; i++)
		s->host[i].team = 1 + i % teams;
}

/* One client has a slow link, one reaches one server, and a tenth lose packets. */
static void
spoil_links(struct sim *s, double loss)
{
	s->host[SLOW_LINK].delay_ns = 300 * NS_PER_MS;
	s->host[ONE_SERVER].closed = ~1u;
	for (uint32_t i = 10; i < s->n; i += 10)
		s->host[i].loss = loss;
}

/* ---- expectations ---- */

static void
expect_no_wrong_death(struct sim *s, const char *when)
{
	for (uint32_t i = 0; i < s->n; i++)
		if (s->wronged_healthy[i] != 0 && s->host[i].loss == 0)
			violated(s, INV_WRONGED, "n%05u was reported as failed "
			    "%s", i, when);
}

/* Runs until that many hosts have noticed what the watch waits for. */
static void
expect_heard(struct sim *s, const char *what, uint32_t hosts, unsigned seconds)
{
	struct watch	*w = s->watch;

	while (w->n < hosts) {
		if (s->now - w->start > seconds * (uint64_t)NS_PER_S)
			violated(s, INV_AGREE, "%u of %u hosts know of %s "
			    "after %u s", w->n, hosts, what, seconds);
		sim_run_ms(s, 100);
	}
	printf("    %s is known after %.1f s\n", what,
	    (double)watch_at(w, hosts, 1) / NS_PER_S);
	watch_clear(s);
}

/* Bad links cause suspicions all the time, so this counts only failures. */
static void
expect_healing(struct sim *s, const char *after, unsigned seconds)
{
	uint64_t	start = s->now;

	for (uint32_t i = 0; i < s->n;) {
		if (s->host[i].serf == NULL ||
		    serf_count(s->host[i].serf, MEMBER_ALIVE) == s->nup) {
			i++;
			continue;
		}
		if (s->now - start > seconds * (uint64_t)NS_PER_S)
			violated(s, INV_REFUTED, "host %u has not healed after "
			    "%s", i, after);
		sim_run_ms(s, 250);
		i = 0;
	}
	printf("    healed %.1f s after %s\n",
	    (double)(s->now - start) / NS_PER_S, after);
}

/* ---- steps ---- */

static void
crash(struct sim *s)
{
	struct watch	w;

	watch_member(s, &w, VICTIM, SERF_FAILED);
	host_crash(&s->host[VICTIM]);
	expect_heard(s, "a crash", s->nup, 40);
}

static void
join(struct sim *s, uint32_t i)
{
	struct watch	w;

	host_start(&s->host[i], i);
	watch_member(s, &w, i, SERF_JOINED);
	host_join(&s->host[i]);
	expect_heard(s, "a join", s->nup - 1, 5);
}

static void
spread_news(struct sim *s)
{
	struct watch	w;

	watch_event(s, &w, "deploy");
	(void)host_fire(&s->host[SENDER], "deploy", 100);
	expect_heard(s, "an event", s->nup, 5);
	join(s, s->n - 1);
	watch_member(s, &w, LEAVER, SERF_LEFT);
	host_leave(&s->host[LEAVER]);
	expect_heard(s, "a leave", s->nup, 10);
	sim_run_ms(s, 10000);
	crash(s);
	join(s, VICTIM);
}

/*
 * A host that was cut off returns with wrong suspicions, which must not spread.
 * It is marked as slow, so that reports by it and about it do not count.
 */
static void
cut_one(struct sim *s, uint32_t i)
{
	s->host[i].slow = true;
	sim_cut(s, i, 1);
	sim_run_ms(s, 70000);
	sim_heal(s);
	expect_healing(s, "the cut of one host", 30);
	sim_run_ms(s, 10000);
	expect_no_wrong_death(s, "after the cut of one host");
}

static void
cut_servers(struct sim *s)
{
	for (uint32_t i = 0; i < s->conf.servers; i++)
		sim_cut(s, i, 1);
	sim_run_ms(s, 90000);
	expect_no_wrong_death(s, "without servers");
	sim_heal(s);
	expect_healing(s, "the outage", HEAL_S);
}

static void
run(struct sim *s, uint32_t teams)
{
	form_teams(s, teams);
	spoil_links(s, 0.2);
	sim_prime(s, s->n - 1);
	sim_run_ms(s, 60000);
	expect_no_wrong_death(s, "in a quiet pool");
	spread_news(s);
	expect_no_wrong_death(s, "among changes");
	cut_one(s, s->conf.servers > 1 ? 1 : CUT_OFF);
	cut_servers(s);
	/* Views can agree exactly only if no new suspicions arise. */
	spoil_links(s, 0);
	s->host[ONE_SERVER].closed = 0;
	(void)check_agree(s, HEAL_S * (uint64_t)NS_PER_S);
}

void
hubs_run_isolated(struct sim *s)
{
	run(s, ISOLATED);
}

void
hubs_run_teams(struct sim *s)
{
	run(s, 2);
}

/* With SWIM's timeouts, every nack would be late. */
void
hubs_run_distant(struct sim *s)
{
	form_teams(s, ISOLATED);
	s->host[0].delay_ns = 300 * NS_PER_MS;
	sim_prime(s, s->n);
	sim_run_ms(s, 30000);
	crash(s);
	expect_no_wrong_death(s, "over slow links");
	(void)check_agree(s, 0);
}

/* ---- keys ---- */

struct key_call { struct sim *sim; bool done; };

static void
on_keys(void *arg, const struct serf_keys *r)
{
	struct key_call	*c = arg;

	if (r->error != NULL || r->answers != c->sim->n)
		violated(c->sim, INV_AGREE, "a key operation has %u responses "
		    "and %u errors", r->answers, r->errors);
	c->done = true;
}

static void
call_keys(struct host *h, enum serf_key_op op, uint8_t first_byte)
{
	struct key_call	 c = { h->sim, false };
	const uint8_t	 key[16] = { first_byte };
	const char	*why = serf_keys(h->serf, host_clock(h), op, key,
			    sizeof(key), 0, on_keys, &c);

	if (why != NULL)
		violated(h->sim, INV_AGREE, "%s", why);
	host_settle(h);
	while (!c.done)
		sim_run_ms(h->sim, 100);
}

static void
rotate(struct sim *s, uint32_t teams)
{
	size_t	len;
	uint8_t	old = keyring_key(s->host[0].ring, 0, &len)[0];

	form_teams(s, teams);
	call_keys(&s->host[0], KEY_INSTALL, old + 1);
	call_keys(&s->host[0], KEY_USE, old + 1);
	call_keys(&s->host[0], KEY_REMOVE, old);
	for (uint32_t i = 0; i < s->n; i++)
		if (keyring_count(s->host[i].ring) != 1 ||
		    keyring_key(s->host[i].ring, 0, &len)[0] != old + 1)
			violated(s, INV_AGREE, "host %u has other keys", i);
}

void
hubs_run_keys(struct sim *s)
{
	spoil_links(s, 0.02);
	sim_prime(s, s->n);
	rotate(s, 2);
	rotate(s, ISOLATED);
	s->host[ONE_SERVER].closed = 0;
	call_keys(&s->host[SENDER], KEY_LIST, 0);
	expect_no_wrong_death(s, "during a key rotation");
}

/* ---- figures ---- */

static void
print_packets(struct sim *s, const char *when, unsigned seconds)
{
	s->host[0].packets = 0;
	sim_run_ms(s, seconds * 1000);
	printf("%-28s %9.0f %6llu\n", when,
	    (double)s->host[0].packets / seconds,
	    (unsigned long long)s->wrong.members);
}

void
table_hubs(const struct table_opts *o)
{
	struct sim_conf	 c = o->conf;
	struct sim	*s;

	hubs_conf(&c);
	c.hosts = c.servers + (o->hosts != 0 ? o->hosts : 1000);
	c.loss = o->loss < 0 ? 0 : o->loss;
	s = sim_new(&c);
	s->replay = "(a table)";
	sim_prime(s, s->n);
	printf("datagrams that one of %u servers sends and receives, with %u "
	    "clients\n%-28s %9s %6s\n", c.servers, s->n - c.servers, "clients",
	    "per s", "wrong");
	print_packets(s, "all reach each other", 20);
	form_teams(s, 2);
	sim_run_ms(s, 2000);
	print_packets(s, "two teams", 20);
	form_teams(s, ISOLATED);
	sim_run_ms(s, 2000);
	print_packets(s, "isolated", 20);
	(void)host_fire(&s->host[s->n - 1], "table", 32);
	print_packets(s, "isolated, event, 2 s", 2);
	host_crash(&s->host[1]);
	sim_run_ms(s, 30000);
	print_packets(s, "isolated, one server failed", 20);
	sim_free(s);
}
