/*
 * Service names and tags with dots, TXT records and nearest first, from the
 * query to the answer.  The test plays catalogd for a server or for a client.
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/acl/catalog_rules.h"
#include "common/base/rng.h"
#include "dnsd/serve.h"
#include "dnsd/zone.h"
#include "tests/unit/common_unit.h"

#define INSTANCES_MAX	12
#define TEXT_MAX	64
#define WATCHES_MAX	32
#define BIT(i)		(1U << (i))

/* Instance i is on the node ni at 10.0.0.i, which is i ms from node n0. */
struct instance {
	char	service[TEXT_MAX];
	char	tags[2][TEXT_MAX];	/* "": none */
	bool	critical;
};

static struct world {
	struct instance		 inst[INSTANCES_MAX];
	unsigned		 n;
	const char		*hidden;	/* DNS may not read it */
	bool			 outage, no_coords;
	struct serve		*serve;
	struct names		*ns;
	struct answer_conf	 conf;
	struct {
		enum view_kind	 kind;
		char		 name[DNS_NAME_MAX + 1];
	}			 watch[WATCHES_MAX];
	unsigned		 nwatches, lookups, rounds;
	uint64_t		 now;
	const char		*client, *subnet;
	bool			 udp;
	uint8_t			 out[DNS_TCP_MAX];
	size_t			 len;
} w;

static void
on_watch(enum view_kind kind, const char *name, void *arg)
{
	(void)arg;
	ck_assert_uint_lt(w.nwatches, WATCHES_MAX);
	w.watch[w.nwatches].kind = kind;
	(void)snprintf(w.watch[w.nwatches++].name, DNS_NAME_MAX, "%s", name);
	w.lookups++;
}

static void
on_unwatch(enum view_kind kind, const char *name, void *arg)
{
	(void)kind;
	(void)name;
	(void)arg;
}

static void
on_reply(const struct origin *o, const uint8_t *p, size_t n, void *arg)
{
	(void)o;
	(void)arg;
	memcpy(w.out, p, n);
	w.len = n;
}

static uint64_t
now(void *arg)
{
	(void)arg;
	return w.now;
}

static uint32_t
wall(void *arg)
{
	(void)arg;
	return 1;
}

static bool
is_hidden(const char *service)
{
	return w.hidden != NULL && strcmp(service, w.hidden) == 0;
}

static void
add_entry(struct msg_view *m, unsigned i)
{
	struct view_entry	*e = VEC_ADD(&m->entries);
	struct node_coordinate	*c = VEC_ADD(&m->coords);

	xasprintf(&e->node, "n%u", i);
	xasprintf(&e->address, "10.0.0.%u", i);
	str_set(&e->service_id, "id");
	e->port = 80;
	e->health = w.inst[i].critical ? VIEW_CRITICAL : VIEW_PASSING;
	for (size_t k = 0; k < NELEM(w.inst[i].tags); k++)
		if (w.inst[i].tags[k][0] != '\0')
			strs_add(&e->tags, w.inst[i].tags[k]);
	strmap_put(&e->service_meta, "team", "a");
	str_set(&c->node, e->node);
	(void)VEC_ADD(&c->coord.vec);
	c->coord.vec.item[0] = i / 1000.0;
}

/* A prepared query has the name of its service, and Near "_ip". */
static struct view *
make_view(enum view_kind kind, const char *name)
{
	struct msg_view	 m = {
		.kind = kind, .with_meta = true, .near_client = true
	};
	struct view	*v = NULL;

	for (unsigned i = 0; i < w.n; i++)
		if (kind == VIEW_COORDS || (!is_hidden(name) &&
		    strcmp(w.inst[i].service, name) == 0))
			add_entry(&m, i);
	if (kind == VIEW_QUERY)
		str_set(&m.service, name);
	if (m.entries.n > 0 || names_absence_wanted(w.ns, kind, name)) {
		v = view_new(&m, &w.conf.zone);
		v->absent = m.entries.n == 0;
		answer_conf_apply(&w.conf, v, name);
	}
	schema_clear(&msg_view_schema, &m);
	return v;
}

/* Responds to the lookups in progress, as in one round trip. */
static void
respond(void)
{
	unsigned	i, n = w.nwatches;

	for (i = 0; i < n; i++)
		if (w.outage)
			names_failed(w.ns, w.watch[i].kind, w.watch[i].name,
			    w.now);
		else if (w.watch[i].kind != VIEW_COORDS || !w.no_coords)
			(void)names_view(w.ns, w.watch[i].kind, w.watch[i].name,
			    make_view(w.watch[i].kind, w.watch[i].name), w.now);
	w.nwatches -= n;
	memmove(w.watch, w.watch + n, w.nwatches * sizeof(w.watch[0]));
}

static void
set_acl(void)
{
	char	*rules;

	xasprintf(&rules, "\2{\"service\":{\"%s\":{\"policy\":\"deny\"}}}",
	    w.hidden);
	names_use_acl(w.ns, true);
	names_set_acl(w.ns, acl_catalog_decode((uint8_t *)rules,
	    strlen(rules)));
	free(rules);
}

/* Starts a dnsd with the present catalog. */
static void
start(bool server)
{
	static const struct serve_ops	ops = {
		.names = { .watch = on_watch, .unwatch = on_unwatch },
		.reply = on_reply, .now = now, .wall = wall, .serial = wall
	};

	serve_free(w.serve);
	w.nwatches = 0;
	w.serve = serve_new(&ops, NULL, 1);
	w.ns = serve_names(w.serve);
	serve_conf(w.serve, &w.conf, NULL, NULL, 0);
	if (w.hidden != NULL)
		set_acl();
	names_begin(w.ns, server);
	for (unsigned i = 0; server && i < w.n; i++)
		if (!is_hidden(w.inst[i].service))
			names_set(w.ns, VIEW_SERVICE, w.inst[i].service, true);
	names_end(w.ns);
}

static void
setup(void)
{
	struct conf_agent	a = {
		.domain = xstrdup("consul"), .datacenter = xstrdup("dc1"),
		.node_name = xstrdup("n2")
	};
	struct conf_dns		d = { .udp_answer_limit = 3 };

	memset(&w, 0, sizeof(w));
	ck_assert_int_eq(answer_conf_set(&w.conf, &a, &d), 0);
	schema_clear(&conf_agent_schema, &a);
	w.now = 100000;
	w.client = "127.0.0.1";
}

static void
teardown(void)
{
	serve_free(w.serve);
	answer_conf_clear(&w.conf);
}

static struct instance *
add(const char *service, const char *tag1, const char *tag2)
{
	struct instance	*i = &w.inst[w.n++];

	(void)snprintf(i->service, TEXT_MAX, "%s", service);
	(void)snprintf(i->tags[0], TEXT_MAX, "%s", tag1);
	(void)snprintf(i->tags[1], TEXT_MAX, "%s", tag2);
	i->critical = false;
	return i;
}

static size_t
make_query(uint8_t *q, const char *name, uint16_t type)
{
	static const uint8_t	opt[] = {
		0, 0, DNS_T_OPT, 4, 0, 0, 0, 0, 0, 0, 12,
		0, DNS_OPTION_ECS, 0, 8, 0, 1, 32, 0
	};
	size_t			n = DNS_HEADER;

	q[5] = 1;
	n += dns_name_from_text(name, q + n);
	dns_put16(q + n, type);
	dns_put16(q + n + 2, DNS_C_IN);
	n += 4;
	if (w.subnet == NULL)
		return n;
	q[11] = 1;
	memcpy(q + n, opt, sizeof(opt));
	ck_assert_int_eq(inet_pton(AF_INET, w.subnet, q + n + sizeof(opt)), 1);
	return n + sizeof(opt) + 4;
}

/* Returns the response code, or -1 if the query still waits. */
static int
query(const char *name, uint16_t type)
{
	struct sockaddr_in	from = { .sin_family = AF_INET };
	struct origin		o = { .udp = w.udp };
	uint8_t			q[512] = { 0 };
	bool			later;

	ck_assert_int_eq(inet_pton(AF_INET, w.client, &from.sin_addr), 1);
	memcpy(o.addr, &from, sizeof(from));
	w.lookups = w.rounds = 0;
	w.len = serve_query(w.serve, &o, q, make_query(q, name, type), w.out,
	    &later);
	while (w.nwatches > 0) {
		w.rounds += w.len == 0;
		respond();
	}
	return w.len == 0 ? -1 : w.out[3] & DNS_RCODE;
}

/* Returns the instances in the last response, in order, as hex digits. */
static const char *
addresses(void)
{
	static char	text[INSTANCES_MAX + 1];
	struct dns_walk	walk;
	struct dns_rr	rr;
	size_t		n = 0;

	ck_assert_int_eq(dns_walk_start(&walk, w.out, w.len), 0);
	while (dns_walk_next(&walk, &rr))
		if (rr.type == DNS_T_A)
			text[n++] = "0123456789ab"[rr.data[3]];
	text[n] = '\0';
	return text;
}

/* Returns the bits of the instances that LABELS.service.consul resolves to. */
static unsigned
resolve_as(const char *labels, uint16_t type)
{
	char		 name[DNS_NAME_MAX];
	const char	*p;
	unsigned	 set = 0;

	(void)snprintf(name, sizeof(name), "%s.service.consul", labels);
	if (query(name, type) == -1)
		ck_abort_msg("%s is not answered", name);
	for (p = addresses(); *p != '\0'; p++)
		set |= BIT(*p <= '9' ? *p - '0' : *p - 'a' + 10);
	return set;
}

static unsigned
resolve(const char *labels)
{
	return resolve_as(labels, DNS_T_A);
}

/* ---- precedence ---- */

START_TEST(an_instance_needs_all_tags_in_any_order)
{
	add("web", "blue", "v2");
	add("web", "blue", "v1.2");
	add("web", "green", "v2");
	start(false);
	ck_assert_uint_eq(resolve("blue.v2.web"), BIT(0));
	ck_assert_uint_eq(resolve("V2.Blue.web"), BIT(0));
	ck_assert_uint_eq(resolve("blue.v1.2.web"), BIT(1));
	ck_assert_uint_eq(resolve("v1.2.blue.web"), BIT(1));
	ck_assert_int_eq(query("blue.green.web.service.consul", DNS_T_A),
	    DNS_NXDOMAIN);
	ck_assert_int_eq(query("2.blue.web.service.consul", DNS_T_A),
	    DNS_NOERROR);
}
END_TEST

START_TEST(a_dotted_tag_keeps_its_name_while_it_is_critical)
{
	add("web", "blue", "v2");
	add("web", "blue.v2", "")->critical = true;
	start(false);
	ck_assert_uint_eq(resolve("blue.v2.web"), 0);
	ck_assert_uint_eq(resolve("v2.blue.web"), BIT(0));
}
END_TEST

START_TEST(a_dotted_service_has_all_forms_of_name)
{
	add("com.example.sales", "eu", "v1");
	add("com.example.sales", "us", "v1");
	for (int server = 0; server < 2; server++) {
		start(server);
		ck_assert_uint_eq(resolve("com.example.sales"), 3);
		ck_assert_uint_eq(resolve("v1.us.com.example.sales"), BIT(1));
		ck_assert_uint_eq(resolve_as("_com.example.sales._tcp",
		    DNS_T_SRV), 3);
		ck_assert_uint_eq(resolve_as("_com.example.sales._eu",
		    DNS_T_SRV), BIT(0));
		/* The names above it exist (RFC 8020), and others do not. */
		ck_assert_int_eq(query("example.sales.service.consul", DNS_T_A),
		    DNS_NOERROR);
		ck_assert_int_eq(query("other.sales.service.consul", DNS_T_A),
		    DNS_NXDOMAIN);
	}
}
END_TEST

/* A resolver that minimizes its queries asks for each parent (RFC 9156). */
START_TEST(no_parent_of_an_answered_name_is_denied)
{
	static const char *const	names[] = {
		"_com.example.sales._tcp.service.consul",
		"_com.example.sales._eu.service.dc1.consul",
		"_com.example.sales._tcp.consul",
		"_com.example.sales._eu.dc1.consul",
		"_web._tcp.service.consul", "_web._v1.dc1.consul",
		"eu.v1.com.example.sales.service.consul",
		"v1.2.web.service.dc1.consul"
	};

	add("com.example.sales", "eu", "v1");
	add("web", "v1", "v1.2");
	for (size_t i = 0; i < 2 * NELEM(names); i++) {
		const char	*name = names[i / 2];

		start(i & 1);
		ck_assert_int_eq(query(name, DNS_T_SRV), DNS_NOERROR);
		ck_assert_msg(*addresses() != '\0', "%s has no answer", name);
		for (; name != NULL; name = strchr(name, '.')) {
			name += *name == '.';
			if (query(name, DNS_T_A) != DNS_NOERROR ||
			    query(name, DNS_T_SRV) != DNS_NOERROR)
				ck_abort_msg("%s is denied", name);
		}
		ck_assert_int_eq(query("_other._tcp.service.consul", DNS_T_A),
		    DNS_NXDOMAIN);
		ck_assert_int_eq(query("_a.other._tcp.consul", DNS_T_A),
		    DNS_NXDOMAIN);
	}
}
END_TEST

START_TEST(a_dotted_service_cannot_take_the_name_of_another)
{
	add("mysql", "replica", "")->critical = true;
	add("primary.mysql", "", "");
	for (int i = 0; i < 4; i++) {
		w.hidden = i & 2 ? "mysql" : NULL;
		start(i & 1);
		ck_assert_int_eq(query("primary.mysql.service.consul", DNS_T_A),
		    DNS_NXDOMAIN);
	}
	w.hidden = NULL;
	w.outage = true;
	start(false);
	ck_assert_int_eq(query("primary.mysql.service.consul", DNS_T_A),
	    DNS_SERVFAIL);
}
END_TEST

START_TEST(a_name_of_two_dotted_services_has_no_answer)
{
	add("com.example.sales", "", "");
	add("example.sales", "com", "eu");
	for (int i = 0; i < 4; i++) {
		w.hidden = i & 2 ? "com.example.sales" : NULL;
		start(i & 1);
		ck_assert_uint_eq(resolve("com.example.sales"), 0);
		ck_assert_uint_eq(resolve("eu.example.sales"), BIT(1));
	}
}
END_TEST

START_TEST(the_lookups_for_a_query_are_bounded)
{
	char	labels[200] = "";

	add("web", "v1", "");
	start(false);
	ck_assert_uint_eq(resolve("v1.web"), BIT(0));
	ck_assert_uint_eq(w.lookups, 1);
	for (size_t i = 0; i < sizeof(labels) - 1; i++)
		labels[i] = i % 2 == 0 ? 'a' : '.';
	ck_assert_uint_eq(resolve(labels), 0);
	ck_assert_uint_eq(w.lookups, SERVICE_LABELS_MAX);
	ck_assert_uint_eq(w.rounds, 2);
}
END_TEST

START_TEST(a_client_follows_the_absence_of_shorter_names)
{
	struct names_stats	st;

	add("a.b.c", "", "");
	start(false);
	ck_assert_uint_eq(resolve("invented.a.b.c"), 0);
	names_stats(w.ns, &st);
	ck_assert_uint_eq(st.views, 1);
	ck_assert_uint_eq(resolve("a.b.c"), BIT(0));
	w.now += 2 * (uint64_t)NAMES_NONE_MAX_MS;
	names_tick(w.ns, w.now);
	names_unlinked(w.ns, w.now);
	ck_assert_uint_eq(resolve("a.b.c"), BIT(0));
	ck_assert_uint_eq(w.lookups, 0);
	add("c", "", "");
	ck_assert_int_eq(names_view(w.ns, VIEW_SERVICE, "c",
	    make_view(VIEW_SERVICE, "c"), w.now), 0);
	ck_assert_uint_eq(resolve("a.b.c"), 0);
}
END_TEST

static enum presence
in_catalog(const struct question *q, void *arg)
{
	(void)arg;
	if (is_hidden(q->name))
		return SERVICE_HIDDEN;
	for (unsigned i = 0; i < w.n; i++)
		if (strcmp(w.inst[i].service, q->name) == 0)
			return SERVICE_PRESENT;
	return SERVICE_ABSENT;
}

static bool
problem_has(enum question_kind kind, const char *name, const char *text)
{
	char	*p = name_problem(&w.conf.zone, kind, name, in_catalog, NULL);
	bool	 has = p == NULL ? *text == '\0' :
		    *text != '\0' && strstr(p, text) != NULL;

	free(p);
	return has;
}

START_TEST(names_that_cannot_be_served_have_a_reason)
{
	char	longer[DNS_LABEL_MAX + 2] = { 0 };

	memset(longer, 'a', sizeof(longer) - 1);
	add("mysql", "", "");
	add("b.c", "", "");
	w.hidden = "secret";
	ck_assert(problem_has(Q_SERVICE, "a.b.c", "ambiguous"));
	ck_assert(problem_has(Q_SERVICE, "Under_Score", ""));
	ck_assert(problem_has(Q_SERVICE, "My.App", ""));
	ck_assert(problem_has(Q_NODE, "db.mysql", ""));
	ck_assert(problem_has(Q_SERVICE, "primary.mysql", "\"mysql\" with"));
	ck_assert(problem_has(Q_SERVICE, "a.secret", "read on \"secret\""));
	ck_assert(problem_has(Q_SERVICE, "a b", "space"));
	ck_assert(problem_has(Q_NODE, "a b", "space"));
	ck_assert(problem_has(Q_NODE, longer, "1 to 63"));
	ck_assert(problem_has(Q_SERVICE, "a..b", "1 to 63"));
	ck_assert(problem_has(Q_SERVICE, "a.", "1 to 63"));
	ck_assert(problem_has(Q_SERVICE, "_a._b", "SRV"));
	ck_assert(problem_has(Q_SERVICE, "1.2.3.4.5.6.7.8", ""));
	ck_assert(problem_has(Q_SERVICE, "1.2.3.4.5.6.7.8.9", "8 labels"));
}
END_TEST

/* ---- random catalogs ---- */

#define LETTERS		3
#define NAMES		(3 + 9 + 27 + 81)	/* of up to four labels */

/* The k-th of "a", "b", "c", "a.a", "a.b" and so on. */
static void
nth_name(unsigned k, char out[TEXT_MAX])
{
	size_t	n = 0;

	for (k++; k > 0; k = (k - 1) / LETTERS) {
		out[n++] = (char)('a' + (k - 1) % LETTERS);
		out[n++] = '.';
	}
	out[n - 1] = '\0';
}

static void
random_catalog(struct rng *rng)
{
	static const unsigned	 up_to_labels[] = { 3, 12, 12, 39 };
	struct instance		*i;
	unsigned		 n = 1 + rng_below(rng, INSTANCES_MAX);

	for (w.n = 0; w.n < n;) {
		i = add("", "", "");
		nth_name(rng_below(rng, up_to_labels[rng_below(rng, 4)]),
		    i->service);
		nth_name(rng_below(rng, 3), i->tags[0]);
		nth_name(rng_below(rng, 12), i->tags[1]);
		i->critical = rng_below(rng, 4) == 0;
	}
}

/* The answer of disco 0.4: the last label is the service, the rest one tag. */
static unsigned
released_answer(const char *labels)
{
	const char		*service = labels + strlen(labels) - 1;
	const struct instance	*i;
	char			 tag[TEXT_MAX];
	unsigned		 set = 0;

	(void)snprintf(tag, sizeof(tag), "%.*s", service == labels ? 0 :
	    (int)(service - labels - 1), labels);
	for (i = w.inst; i < w.inst + w.n; i++)
		if (!i->critical && strcmp(i->service, service) == 0 &&
		    (tag[0] == '\0' || strcmp(i->tags[0], tag) == 0 ||
		    strcmp(i->tags[1], tag) == 0))
			set |= BIT(i - w.inst);
	return set;
}

/*
 * The instances that may answer: those of the last label, or else those of the
 * only service that the name ends in.
 */
static unsigned
owners(const char *labels)
{
	int		last = (int)strlen(labels) - 1, services = 0;
	unsigned	set = 0, before;

	for (int at = last; at >= 0; at -= 2) {
		before = set;
		for (unsigned i = 0; i < w.n; i++)
			if (strcmp(w.inst[i].service, labels + at) == 0)
				set |= BIT(i);
		if (at == last && set != 0)
			return set;
		services += set != before;
	}
	return services == 1 ? set : 0;
}

static void
resolve_all(bool server, unsigned sets[NAMES])
{
	char	labels[TEXT_MAX];

	start(server);
	for (unsigned k = 0; k < NAMES; k++) {
		nth_name(k, labels);
		sets[k] = resolve(labels);
	}
}

/* Returns the bits of the instances that the zone has under that name. */
static unsigned
in_zone(const struct zone_diff *d, const char *labels)
{
	char		name[DNS_NAME_MAX];
	uint8_t		wire[DNS_NAME_MAX];
	unsigned	set = 0;
	size_t		n;

	(void)snprintf(name, sizeof(name), "%s.service.consul", labels);
	n = dns_name_from_text(name, wire);
	for (size_t i = 0; i < d->nadded; i++)
		if (d->added[i]->len == n + DNS_RR_FIXED + 4 &&
		    memcmp(d->added[i]->wire, wire, n) == 0)
			set |= BIT(d->added[i]->wire[n + DNS_RR_FIXED + 3]);
	return set;
}

/* The zone lacks names with several tags, but never contradicts an answer. */
static void
compare_zone(const unsigned sets[NAMES])
{
	struct zone		*z = zone_new(1);
	struct zone_part	 part = { 0 };
	struct zone_diff	 d;
	struct view		*v;
	char			 labels[TEXT_MAX];
	unsigned		 i, set;
	bool			 untagged;

	for (i = 0; i < w.n; i++) {
		if (is_hidden(w.inst[i].service))
			continue;
		v = make_view(VIEW_SERVICE, w.inst[i].service);
		zone_add_view(z, &part, &w.conf, v, w.inst[i].service,
		    in_catalog, NULL);
		view_free(v);
	}
	(void)zone_commit(z, 1);
	zone_whole(z, &d);
	for (unsigned k = 0; k < NAMES; k++) {
		nth_name(k, labels);
		set = in_zone(&d, labels);
		for (i = 0, untagged = false; i < w.n; i++)
			untagged |= (sets[k] & BIT(i)) != 0 &&
			    strcmp(w.inst[i].service, labels) == 0;
		if (set != sets[k] && (set != 0 || untagged))
			ck_abort_msg("zone: %s: %x, not %x", labels, set,
			    sets[k]);
	}
	zone_unpin(z, &d);
	zone_drop(z, &part);
	zone_free(z);
}

START_TEST(random_catalogs_keep_their_answers_everywhere)
{
	const char	*seed = getenv("SEED");
	struct rng	 rng;
	char		 labels[TEXT_MAX], hidden[TEXT_MAX];
	unsigned	 open[NAMES], client[NAMES], narrow[NAMES];
	unsigned	 k, old, kept = 0, added = 0;

	rng_seed(&rng, seed == NULL ? 1 : strtoull(seed, NULL, 10));
	for (int round = 0; round < 60; round++) {
		random_catalog(&rng);
		w.hidden = NULL;
		resolve_all(true, open);
		resolve_all(false, client);
		ck_assert_mem_eq(open, client, sizeof(open));
		compare_zone(open);
		nth_name(rng_below(&rng, 12), hidden);
		w.hidden = hidden;
		resolve_all(true, narrow);
		resolve_all(false, client);
		ck_assert_mem_eq(narrow, client, sizeof(narrow));
		compare_zone(narrow);
		for (k = 0; k < NAMES; k++) {
			nth_name(k, labels);
			old = released_answer(labels);
			kept += old != 0;
			added += old == 0 && open[k] != 0;
			if ((old != 0 && open[k] != old) ||
			    (open[k] & ~owners(labels)) != 0 ||
			    (narrow[k] != open[k] && (narrow[k] != 0 ||
			    (old != 0 && !is_hidden(strchr(labels, 0) - 1)))))
				ck_abort_msg("round %d: %s", round, labels);
		}
	}
	w.hidden = NULL;
	ck_assert(kept > 100 && added > 100);
}
END_TEST

/* ---- TXT records ---- */

START_TEST(txt_records_are_off_by_default)
{
	static const char	text[] =
	    "\7node=n0\5id=id\7port=80\6tag=v1\13meta.team=a";

	add("web", "v1", "");
	add("web", "v2", "");
	start(true);
	ck_assert_int_eq(query("web.service.consul", DNS_T_TXT), DNS_NOERROR);
	ck_assert_uint_eq(dns_get16(w.out + 6), 0);
	w.conf.service_txt = true;
	ck_assert_int_eq(query("web.service.consul", DNS_T_TXT), DNS_NOERROR);
	ck_assert_uint_eq(dns_get16(w.out + 6), 2);
	ck_assert_int_eq(query("v1.web.service.consul", DNS_T_TXT), 0);
	ck_assert_uint_eq(dns_get16(w.out + 6), 1);
	ck_assert_mem_eq(w.out + w.len - strlen(text), text, strlen(text));
}
END_TEST

/* ---- nearest first ---- */

static void
start_with_many(void)
{
	while (w.n < INSTANCES_MAX)
		add("web", "", "");
	start(false);
}

/* Counts the instances that come first in 100 answers. */
static unsigned
different_firsts(const char *name)
{
	unsigned	set = 0;

	for (int i = 0; i < 100; i++) {
		ck_assert_int_eq(query(name, DNS_T_A), DNS_NOERROR);
		set |= BIT(addresses()[0] % 32);
	}
	return (unsigned)__builtin_popcount(set);
}

START_TEST(each_client_gets_the_nearest_from_one_view)
{
	start_with_many();
	ck_assert_uint_gt(different_firsts("web.service.consul"), 5);
	w.client = "10.0.0.0";
	ck_assert_int_eq(query("web.query.consul", DNS_T_A), DNS_NOERROR);
	ck_assert_str_eq(addresses(), "0123456789ab");
	w.client = "10.0.0.11";
	w.udp = true;
	ck_assert_int_eq(query("web.query.consul", DNS_T_A), DNS_NOERROR);
	ck_assert_str_eq(addresses(), "ba9");
	ck_assert_uint_eq(w.lookups, 0);
	w.conf.nearest_first = true;
	ck_assert_int_eq(query("web.service.consul", DNS_T_SRV), DNS_NOERROR);
	ck_assert_str_eq(addresses(), "ba9");
	w.client = "127.0.0.1";
	ck_assert_uint_eq(different_firsts("web.service.consul"), 1);
	ck_assert_int_eq(addresses()[0], '2');
	w.client = "192.0.2.1";
	ck_assert_uint_gt(different_firsts("web.service.consul"), 5);
}
END_TEST

START_TEST(a_client_subnet_replaces_the_sender_and_limits_the_scope)
{
	start_with_many();
	w.client = "10.0.0.11";
	w.subnet = "10.0.0.0";
	ck_assert_int_eq(query("web.query.consul", DNS_T_A), DNS_NOERROR);
	ck_assert_str_eq(addresses(), "0123456789ab");
	ck_assert_uint_eq(w.out[w.len - 5], 32);
	ck_assert_int_eq(query("web.service.consul", DNS_T_A), DNS_NOERROR);
	ck_assert_uint_eq(w.out[w.len - 5], 0);
}
END_TEST

START_TEST(missing_coordinates_fail_no_query)
{
	start_with_many();
	w.conf.nearest_first = w.no_coords = true;
	ck_assert_int_eq(query("web.service.consul", DNS_T_A), -1);
	w.now += NAMES_STALE_MS;
	names_tick(w.ns, w.now);
	ck_assert_uint_eq(strlen(addresses()), INSTANCES_MAX);
	ck_assert_uint_gt(different_firsts("web.service.consul"), 5);
	names_denied(w.ns, VIEW_COORDS, "nodes", w.now);
	ck_assert_uint_gt(different_firsts("web.service.consul"), 5);
	ck_assert_int_eq(names_view(w.ns, VIEW_COORDS, "nodes",
	    make_view(VIEW_COORDS, "nodes"), w.now), 0);
	ck_assert_uint_eq(different_firsts("web.service.consul"), 1);
}
END_TEST

/* ---- dns_config.spread ---- */

/* Instances 10 and 11 are the most like n8, but instance 7 is the nearest. */
static void
start_spread(void)
{
	strs_add(&w.conf.spread, "web");
	start_with_many();
	w.inst[8].service[0] = w.inst[9].service[0] = 'x';
}

START_TEST(spread_keeps_the_nearest_instance_first)
{
	start_spread();
	w.client = "10.0.0.8";
	ck_assert_int_eq(query("web.query.consul", DNS_T_A), DNS_NOERROR);
	ck_assert_str_eq(addresses(), "76543210");
	w.conf.nearest_first = true;
	ck_assert_int_eq(query("web.service.consul", DNS_T_A), DNS_NOERROR);
	ck_assert_str_eq(addresses(), "76543210");
}
END_TEST

START_TEST(spread_uses_a_client_subnet_only_if_the_sort_does)
{
	start_spread();
	w.client = "10.0.0.0";
	w.subnet = "10.0.0.8";
	ck_assert_int_eq(query("web.query.consul", DNS_T_A), DNS_NOERROR);
	ck_assert_str_eq(addresses(), "76543210");
	for (int i = 0; i < 100; i++) {
		ck_assert_int_eq(query("web.service.consul", DNS_T_A), 0);
		ck_assert_ptr_null(strchr(addresses() + 1, '0'));
		/* After 0 and 1, not all of the other addresses fit. */
		if (addresses()[0] > '1')
			ck_assert_ptr_nonnull(strchr(addresses(), 'b'));
	}
}
END_TEST

START_TEST(spread_leaves_srv_and_any_answers_whole)
{
	start_spread();
	w.client = "10.0.0.0";
	for (int i = 0; i < 100; i++) {
		ck_assert_uint_eq(resolve_as("web", DNS_T_SRV), 0xcff);
		ck_assert_uint_eq(resolve_as("web", DNS_T_ANY), 0xcff);
	}
}
END_TEST

/* A retry over TCP would draw again, and so favor the short answers. */
START_TEST(a_spread_answer_is_never_truncated)
{
	start_spread();
	w.client = "10.0.0.0";
	w.udp = w.conf.truncate = true;
	for (int i = 0; i < 100; i++) {
		ck_assert_uint_ne(resolve("web"), 0);
		ck_assert_uint_eq(dns_get16(w.out + 2) & DNS_TC, 0);
	}
	ck_assert_uint_ne(resolve_as("web", DNS_T_ANY), 0);
	ck_assert_uint_ne(dns_get16(w.out + 2) & DNS_TC, 0);
}
END_TEST

START_TEST(spread_matches_names_as_service_ttl_does)
{
	static const struct {
		const char	*pattern, *name;
		enum view_kind	 kind;
		bool		 matches;
	} rows[] = {
		{ "web", "web", VIEW_SERVICE, true },
		{ "WEB", "web dc2", VIEW_SERVICE, true },
		{ "web", "web", VIEW_CONNECT, true },
		{ "web*", "web", VIEW_INGRESS, true },
		{ "w*", "web", VIEW_SERVICE, true },
		{ "*", "web", VIEW_SERVICE, true },
		{ "web", "web2", VIEW_SERVICE, false },
		{ "web2*", "web", VIEW_SERVICE, false },
		{ "w*b", "web", VIEW_SERVICE, false },
		{ "web *", "web dc2", VIEW_SERVICE, false },
		{ "", "web", VIEW_SERVICE, false },
		{ "*", "web", VIEW_NODE, false }
	};
	struct view	 v = { 0 };
	struct dns_ttl	*ttl = VEC_ADD(&w.conf.service_ttl);

	ttl->ttl = 1000000000;
	strs_add(&w.conf.spread, "");
	for (size_t i = 0; i < NELEM(rows); i++) {
		str_set(&ttl->name, rows[i].pattern);
		str_set(&w.conf.spread.item[0], rows[i].pattern);
		v.kind = rows[i].kind;
		answer_conf_apply(&w.conf, &v, rows[i].name);
		ck_assert_msg(v.spread == rows[i].matches &&
		    v.ttl == rows[i].matches, "row %zu", i);
	}
}
END_TEST

int
main(void)
{
	TCase	*c = unit_case("dnsd_service_name");

	tcase_add_checked_fixture(c, setup, teardown);
	tcase_add_test(c, an_instance_needs_all_tags_in_any_order);
	tcase_add_test(c, a_dotted_tag_keeps_its_name_while_it_is_critical);
	tcase_add_test(c, a_dotted_service_has_all_forms_of_name);
	tcase_add_test(c, no_parent_of_an_answered_name_is_denied);
	tcase_add_test(c, a_dotted_service_cannot_take_the_name_of_another);
	tcase_add_test(c, a_name_of_two_dotted_services_has_no_answer);
	tcase_add_test(c, the_lookups_for_a_query_are_bounded);
	tcase_add_test(c, a_client_follows_the_absence_of_shorter_names);
	tcase_add_test(c, names_that_cannot_be_served_have_a_reason);
	tcase_add_test(c, random_catalogs_keep_their_answers_everywhere);
	tcase_add_test(c, txt_records_are_off_by_default);
	tcase_add_test(c, each_client_gets_the_nearest_from_one_view);
	tcase_add_test(c,
	    a_client_subnet_replaces_the_sender_and_limits_the_scope);
	tcase_add_test(c, missing_coordinates_fail_no_query);
	tcase_add_test(c, spread_keeps_the_nearest_instance_first);
	tcase_add_test(c, spread_uses_a_client_subnet_only_if_the_sort_does);
	tcase_add_test(c, spread_leaves_srv_and_any_answers_whole);
	tcase_add_test(c, a_spread_answer_is_never_truncated);
	tcase_add_test(c, spread_matches_names_as_service_ttl_does);
	return unit_case_run("dnsd_service_name", c);
}
