/*
 * Why a name is answered or not, from facts.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/why/diagnose.h"
#include "tests/unit/common_unit.h"

static struct json *
tree(const char *text)
{
	char		 err[128];
	struct json	*j = json_parse(text, strlen(text), err, sizeof(err));

	ck_assert_msg(j != NULL, "%s", err);
	return j;
}

#define WEB_WITH(tags)							\
	"{\"Kind\":\"service\",\"Name\":\"web\",\"Tags\":[" tags "]}"

/* "kind tags name datacenter" */
static const char *
parsed(const char *text, const char *verdict)
{
	static const char *const kinds[] = { "any", "service", "node", "key" };
	static char		 buf[128];
	struct json		*j = tree(verdict);
	struct why_name		 w;

	why_name_init(&w, text, j);
	(void)snprintf(buf, sizeof(buf), "%s %zu %s %s", kinds[w.kind],
	    w.tags.n, w.name, str_or(w.datacenter, "-"));
	why_name_clear(&w);
	json_free(j);
	return buf;
}

START_TEST(names_of_dns_are_read_as_dnsd_says)
{
	ck_assert_str_eq(parsed("x.y", WEB_WITH("\"a\",\"b\"")),
	    "service 2 web -");
	ck_assert_str_eq(parsed("x.y", "{\"Kind\":\"node\",\"Name\":\"n1\","
	    "\"Datacenter\":\"dc2\"}"), "node 0 n1 dc2");
}
END_TEST

START_TEST(other_names_stay_as_they_are)
{
	ck_assert_str_eq(parsed("a/b.service.consul", "{}"),
	    "key 0 a/b.service.consul -");
	ck_assert_str_eq(parsed("consul", "{}"), "any 0 consul -");
	ck_assert_str_eq(parsed("service.consul", "{\"Kind\":\"other\"}"),
	    "any 0 service.consul -");
	ck_assert_str_eq(parsed("example.com", "{\"Kind\":\"outside\"}"),
	    "any 0 example.com -");
}
END_TEST

/* The verdict on "web" with these instances, and what is said of the first. */
static void
judge(struct why *w, const char *dnsd, const char *health, const char *runs)
{
	struct why_name		 n;
	struct json		*h = tree(health), *r = tree(runs);
	struct json		*v = tree(dnsd);
	struct why_facts	 f = { .asked = "web", .name = &n, .node = "n1",
				     .runs = r, .result = text_of(v, "Result"),
				     .problem = text_of(v, "Problem") };

	why_name_init(&n, "web", v);
	f.main = (struct why_answer){ .status = 200, .json = h };
	why_judge(&f, w);
	why_name_clear(&n);
	json_free(v);
	json_free(h);
	json_free(r);
}

#define INSTANCE(node, checks)						\
	"{\"Node\":{\"Node\":\"" node "\",\"Address\":\"10.0.0.1\"},"	\
	"\"Service\":{\"ID\":\"web\",\"Port\":80,\"Tags\":[\"v1\"]},"	\
	"\"Checks\":[" checks "]}"
#define CHECK(node, id, status)						\
	"{\"Node\":\"" node "\",\"CheckID\":\"" id "\",\"Status\":\""	\
	status "\",\"Output\":\"\\n refused\\nmore\"}"

START_TEST(instances_that_are_left_out_come_first)
{
	struct why	w;

	judge(&w, "{}", "[" INSTANCE("n1", CHECK("n1", "c", "warning")) ","
	    INSTANCE("n2", CHECK("n2", "c", "critical")) "]", "[]");
	ck_assert_int_eq(w.status, WHY_ANSWERED);
	ck_assert_str_eq(w.verdict, "web resolves to 1 of 2 instances");
	ck_assert_str_eq(w.item[0].node, "n2");
	ck_assert_str_eq(w.item[0].why, "check \"c\" on n2 is critical: refused");
	ck_assert(w.item[1].answered);
	why_clear(&w);
}
END_TEST

#define RESORT(node, node_meta, service, check)				\
	"{\"Node\":{\"Node\":\"" node "\",\"Meta\":{" node_meta "}},"	\
	"\"Service\":{\"ID\":\"web\",\"Port\":80," service "},"		\
	"\"Checks\":[" check "]}"
#define META(key, value)	"\"Meta\":{\"" key "\":\"" value "\"}"
#define IS_RESORT		META("disco-last-resort", "true")
#define ONE(service)		"[" RESORT("n2", "", service, "") "]"

START_TEST(the_metadata_of_last_resorts_is_confirmed_or_corrected)
{
	static const char	runs[] = "[{\"CheckID\":\"c\",\"ServiceID\":"
	    "\"web\",\"DeregisterCriticalServiceAfter\":\"1m0s\"}]";
	static const struct {
		const char	*health, *first_hint;
	} cases[] = {
		{ ONE(IS_RESORT), "Every instance has the metadata" },
		{ "[" RESORT("n2", "", IS_RESORT, "") ","
		  RESORT("n3", "", META("a", "b"), "") "]",
		  "Only 1 of 2 instances has the metadata disco-last-resort. "
		  "For example, web on n3 lacks it." },
		{ ONE(META("disco-last-resort", "True")),
		  "metadata disco-last-resort = \"True\", which has no effect" },
		{ ONE(META("Disco-Last-Resort", "true")), "Disco-Last-Resort =" },
		{ ONE(META("last_resort", "true")), "last_resort =" },
		{ ONE(META("disco-last-restort", "true")), "restort =" },
		{ ONE("\"Tags\":[\"disco-last-resort=true\"]"),
		  "the tag \"disco-last-resort=true\"" },
		{ "[" RESORT("n2", "\"disco-last-resort\":\"true\"",
		  META("a", "b"), "") "]", "the node metadata" },
		{ "[" RESORT("n1", "", IS_RESORT, "") "]",
		  "the check \"c\" has been critical for 1m0s" },
		{ "[" RESORT("n2", "", IS_RESORT, "{\"CheckID\":\"x\","
		  "\"ServiceID\":\"web\",\"Status\":\"passing\",\"Definition\":"
		  "{\"DeregisterCriticalServiceAfter\":\"5m0s\"}}") "]",
		  "the check \"x\" has been critical for 5m0s" },
		{ "[" RESORT("n1", "", META("disco", "true"), "") "]", NULL },
		{ ONE(META("disco-last-resort", "false")), NULL },
		{ ONE("\"Kind\":\"connect-proxy\"," IS_RESORT), NULL }
	};
	struct why		w;

	for (size_t i = 0; i < NELEM(cases); i++) {
		judge(&w, "{}", cases[i].health, runs);
		ck_assert_msg(cases[i].first_hint == NULL ? w.hints.n == 0 :
		    w.hints.n > 0 &&
		    strstr(w.hints.item[0], cases[i].first_hint) != NULL,
		    "case %zu: %s", i, w.hints.n > 0 ? w.hints.item[0] : "none");
		why_clear(&w);
	}
}
END_TEST

#define EXTERNAL(meta, output)						\
	"[{\"Node\":{\"Node\":\"x\",\"Meta\":{" meta "}},"		\
	"\"Checks\":[{\"Node\":\"x\",\"CheckID\":\"c\",\"Status\":"	\
	"\"critical\",\"Output\":\"" output "\","			\
	"\"Definition\":{\"TCP\":\"x:1\"}}]}]"
#define MARKED	"\"external-node\":\"true\""
#define OFFERS(name, status)						\
	"{\"Name\":\"" name "\",\"Status\":" status			\
	",\"Tags\":{\"external_checks\":\"1\"}}"

START_TEST(an_external_check_without_a_result_is_explained)
{
	static const struct {
		const char *health, *members, *why, *hint;
	} cases[] = {
		{ EXTERNAL("", ""), "[" OFFERS("a", "1") "]",
		  "has not been run", "lacks the metadata \"external-node\"" },
		{ EXTERNAL(MARKED, ""),
		  "[{\"Name\":\"b\",\"Status\":1}," OFFERS("a", "4") "]",
		  "has not been run", "No live member" },
		{ EXTERNAL(MARKED, ""), "[" OFFERS("a", "1") ","
		  OFFERS("b", "4") "," OFFERS("c", "1") "]",
		  "has not been run", "external checks: a, c. If" },
		{ EXTERNAL(MARKED, "refused"), "[]", "critical: refused", NULL }
	};
	struct why_name		 n = { .kind = WHY_SERVICE };
	struct why_facts	 f = { .asked = "db", .name = &n, .node = "a" };
	struct json		*health, *members;
	struct why		 w;
	size_t			 i;

	n.name = xstrdup("db");
	for (i = 0; i < NELEM(cases); i++) {
		health = tree(cases[i].health);
		f.members = members = tree(cases[i].members);
		f.main = (struct why_answer){ .status = 200, .json = health };
		why_judge(&f, &w);
		ck_assert_ptr_nonnull(strstr(w.item[0].why, cases[i].why));
		ck_assert_uint_eq(w.hints.n, cases[i].hint != NULL);
		if (cases[i].hint != NULL)
			ck_assert_msg(strstr(w.hints.item[0], cases[i].hint) !=
			    NULL, "%s", w.hints.item[0]);
		why_clear(&w);
		json_free(health);
		json_free(members);
	}
	why_name_clear(&n);
}
END_TEST

START_TEST(a_dead_node_explains_its_checks)
{
	struct why	w;

	judge(&w, "{}", "[" INSTANCE("n2", CHECK("n2", "c", "critical") ","
	    CHECK("n2", "serfHealth", "critical")) "]", "[]");
	ck_assert_int_eq(w.status, WHY_NOT_ANSWERED);
	ck_assert_str_eq(w.item[0].why, "n2 has failed: the other nodes cannot "
	    "reach its agent");
	why_clear(&w);
}
END_TEST

START_TEST(the_last_change_says_since_when_on_its_own_node_alone)
{
	static const char	runs[] = "[{\"CheckID\":\"c\",\"Changes\":["
	    "{\"At\":\"2026-01-02T03:04:05Z\"},"
	    "{\"At\":\"2026-01-01T00:00:00Z\"}]}]";
	struct why		w;

	judge(&w, "{}", "[" INSTANCE("n1", CHECK("n1", "c", "critical")) "]",
	    runs);
	ck_assert_str_eq(w.item[0].why, "check \"c\" on n1 is critical since "
	    "2026-01-02 03:04:05 UTC: refused");
	why_clear(&w);
	judge(&w, "{}", "[" INSTANCE("n2", CHECK("n2", "c", "critical")) "]",
	    runs);
	ck_assert_ptr_null(strstr(w.item[0].why, "since"));
	why_clear(&w);
}
END_TEST

START_TEST(an_instance_without_the_tag_does_not_count)
{
	struct why	w;

	judge(&w, WEB_WITH("\"v2\""), "[" INSTANCE("n1", "") "]", "[]");
	ck_assert_int_eq(w.status, WHY_NOT_ANSWERED);
	ck_assert_str_eq(w.item[0].why,
	    "it does not have the tag \"v2\" (its tags: v1)");
	why_clear(&w);
	judge(&w, WEB_WITH("\"V1\""), "[" INSTANCE("n1", "") "]", "[]");
	ck_assert_int_eq(w.status, WHY_ANSWERED);
	why_clear(&w);
}
END_TEST

START_TEST(an_instance_needs_all_tags)
{
	struct why	w;

	judge(&w, WEB_WITH("\"v1\",\"eu\""), "[" INSTANCE("n1", "") "]", "[]");
	ck_assert_str_eq(w.verdict, "web does not resolve: no instance of web "
	    "has the tags \"v1\" and \"eu\"");
	ck_assert_str_eq(w.item[0].why,
	    "it does not have the tag \"eu\" (its tags: v1)");
	why_clear(&w);
}
END_TEST

START_TEST(dns_has_the_last_word)
{
	struct why	w;

	judge(&w, "{\"Result\":\"empty\"}", "[" INSTANCE("n1", "") "]", "[]");
	ck_assert(w.status == WHY_NOT_ANSWERED && w.unsettled);
	why_clear(&w);
	judge(&w, "{\"Result\":\"answered\"}",
	    "[" INSTANCE("n1", CHECK("n1", "c", "critical")) "]", "[]");
	ck_assert(w.status == WHY_ANSWERED && w.unsettled);
	why_clear(&w);
	judge(&w, "{\"Result\":\"answered\",\"Problem\":\"it is taken\"}",
	    "[" INSTANCE("n1", "") "]", "[]");
	ck_assert(w.status == WHY_NOT_ANSWERED && !w.unsettled);
	ck_assert_str_eq(w.verdict, "web does not resolve in DNS: it is taken");
	why_clear(&w);
}
END_TEST

START_TEST(an_older_agent_still_gets_an_answer_and_a_next_step)
{
	struct json		*known = tree("{\"web\":[],\"consul\":[]}");
	struct why_name		 n = { .kind = WHY_DNS };
	struct why_facts	 f = { .asked = "v2.web.service.consul",
				     .name = &n, .node = "n1",
				     .main.status = 404, .unexplained = true,
				     .result = "empty",
				     .known_services = known };
	struct why		 w;

	why_judge(&f, &w);
	ck_assert_int_eq(w.status, WHY_NOT_ANSWERED);
	ck_assert_ptr_nonnull(strstr(w.hints.item[0], "discoctl why web"));
	why_clear(&w);
	f.result = NULL;
	why_judge(&f, &w);
	ck_assert_int_eq(w.status, WHY_NOT_KNOWN);
	why_clear(&w);
	json_free(known);
}
END_TEST

/* Checks the last hint when an older agent has no answer for the service. */
static void
hints_at(const char *service, const char *want)
{
	struct json		*rows = tree("[" INSTANCE("n1", "") "]");
	struct why_name		 n;
	struct why_facts	 f = { .asked = "web", .name = &n, .node = "n1",
				     .main = { .status = 200, .json = rows },
				     .unexplained = true, .acls = true,
				     .result = "empty" };
	struct why		 w;

	why_name_init(&n, service, NULL);
	why_judge(&f, &w);
	ck_assert_ptr_nonnull(strstr(w.hints.item[w.hints.n - 1], want));
	why_clear(&w);
	why_name_clear(&n);
	json_free(rows);
}

START_TEST(an_older_agent_is_blamed_for_dots_only_if_there_are_any)
{
	hints_at("web", "the token of DNS");
	hints_at("my.web", "with a dot");
}
END_TEST

START_TEST(a_mistyped_service_with_dots_leads_to_the_right_one)
{
	struct json		*none = tree("[]");
	struct json		*known = tree("{\"com.example.sales\":[]}");
	struct json		*v = tree("{\"Kind\":\"service\",\"Name\":"
				    "\"sale\",\"Tags\":[\"com\",\"example\"]}");
	struct why_name		 n = { .kind = WHY_OUTSIDE };
	struct why_facts	 f = { .asked = "com.example.sale", .name = &n,
				     .node = "n1", .domain = "consul.",
				     .main = { .status = 200, .json = none },
				     .known_services = known };
	struct why		 w;

	why_judge(&f, &w);
	ck_assert_ptr_nonnull(strstr(w.hints.item[w.hints.n - 1],
	    "discoctl why com.example.sale.service.consul"));
	why_clear(&w);
	f.asked = "com.example.sale.service.consul";
	why_name_init(&n, f.asked, v);
	why_judge(&f, &w);
	ck_assert_ptr_nonnull(strstr(w.verdict, "mean com.example.sales?"));
	why_clear(&w);
	why_name_clear(&n);
	json_free(v);
	json_free(known);
	json_free(none);
}
END_TEST

/* What is offered for a name that nobody has. */
static void
offers(const char *name, const char *want)
{
	struct why_name		 n;
	struct json		*none = tree("[]");
	struct json		*known = tree("{\"web\":[],\"database\":[]}");
	struct why_facts	 f = { .asked = name, .name = &n, .node = "n1",
				     .known_services = known };
	struct why		 w;
	const char		*got;

	why_name_init(&n, name, NULL);
	f.main = (struct why_answer){ .status = 200, .json = none };
	why_judge(&f, &w);
	got = strstr(w.verdict, "; did you mean ");
	ck_assert_str_eq(got == NULL ? "" : got + 15, want);
	why_clear(&w);
	why_name_clear(&n);
	json_free(none);
	json_free(known);
}

START_TEST(near_names_are_offered_and_far_ones_are_not)
{
	char	longer[200];

	offers("wbe", "web?");
	offers("datbase", "database?");
	offers("data", "database?");
	offers("mail", "");
	offers("x", "");
	memset(longer, 'a', sizeof(longer) - 1);
	longer[sizeof(longer) - 1] = '\0';
	offers(longer, "");
}
END_TEST

START_TEST(without_servers_it_says_who_is_away_and_what_was_last)
{
	struct json		*members = tree(
	    "[{\"Name\":\"s1\",\"Addr\":\"10.0.0.1\",\"Status\":1,"
	    "\"Tags\":{\"role\":\"consul\"}},"
	    "{\"Name\":\"s2\",\"Addr\":\"10.0.0.2\",\"Status\":4,"
	    "\"Tags\":{\"role\":\"consul\"}},"
	    "{\"Name\":\"c1\",\"Addr\":\"10.0.0.3\",\"Status\":4,"
	    "\"Tags\":{\"role\":\"node\"}}]");
	struct json		*old = tree("[" INSTANCE("n1", "") "]");
	struct why_name		 n;
	struct why_facts	 f = { .asked = "web", .name = &n, .node = "n1",
				     .members = members };
	struct why		 w;

	why_name_init(&n, "web", NULL);
	f.main = (struct why_answer){ 500, NULL, "No cluster leader" };
	f.old = (struct why_answer){ 200, old, NULL };
	why_judge(&f, &w);
	ck_assert_int_eq(w.status, WHY_NOT_KNOWN);
	ck_assert_ptr_nonnull(strstr(w.verdict, "has no leader"));
	ck_assert_ptr_nonnull(strstr(w.hints.item[0], "(1 of 2): s2 "));
	ck_assert_uint_eq(w.n, 1);
	why_clear(&w);
	why_name_clear(&n);
	json_free(members);
	json_free(old);
}
END_TEST

START_TEST(a_certificate_that_is_over_explains_missing_servers)
{
	struct json		*certs = tree("[\"a: expires in 9 days\","
				    "\"b: expired at 2026-01-02; renew it\"]");
	struct why_name		 n = { .kind = WHY_SERVICE };
	struct why_facts	 f = { .asked = "web", .name = &n, .node = "n1",
				     .certificates = certs };
	struct why		 w;

	f.main = (struct why_answer){ 500, NULL, "EOF" };
	why_judge(&f, &w);
	ck_assert_int_eq(w.status, WHY_NOT_KNOWN);
	ck_assert_uint_eq(w.hints.n, 2);
	ck_assert_str_eq(w.hints.item[0], "b: expired at 2026-01-02; renew it");
	ck_assert_str_eq(w.hints.item[1], "EOF");
	why_clear(&w);
	json_free(certs);
}
END_TEST

START_TEST(a_service_of_another_datacenter_is_found_there)
{
	struct json		*none = tree("[]");
	struct why_name		 n;
	struct why_facts	 f = { .asked = "web", .name = &n, .node = "n1",
				     .domain = "consul.", .elsewhere = "dc2" };
	struct why		 w;

	why_name_init(&n, "web", NULL);
	f.main = (struct why_answer){ 200, none, NULL };
	why_judge(&f, &w);
	ck_assert_int_eq(w.status, WHY_NOT_ANSWERED);
	ck_assert_str_eq(w.verdict, "web does not resolve in this datacenter, "
	    "but it is registered in dc2");
	ck_assert_str_eq(w.hints.item[0],
	    "Use the name web.service.dc2.consul.");
	why_clear(&w);
	why_name_clear(&n);
	json_free(none);
}
END_TEST

START_TEST(what_the_servers_do_not_take_is_quoted)
{
	struct json		*none = tree("[]");
	struct json		*services = tree("{\"1\":{\"Service\":\"web\"}}");
	struct json		*untold = tree("[{\"Kind\":\"service\",\"ID\":\"1\","
				    "\"Service\":\"web\",\"Since\":"
				    "\"2026-01-02T03:04:05.6Z\",\"Why\":\"no\"}]");
	struct why_name		 n;
	struct why_facts	 f = { .asked = "web", .name = &n, .node = "n1",
				     .services = services, .untold = untold };
	struct why		 w;

	why_name_init(&n, "web", NULL);
	f.main = (struct why_answer){ 200, none, NULL };
	why_judge(&f, &w);
	ck_assert_int_eq(w.status, WHY_NOT_ANSWERED);
	ck_assert_str_eq(w.hints.item[0], "no (service \"1\" on n1, "
	    "unsynced since 2026-01-02 03:04:05 UTC)");
	why_clear(&w);
	why_name_clear(&n);
	json_free(none);
	json_free(services);
	json_free(untold);
}
END_TEST

START_TEST(names_of_others_are_the_recursors)
{
	static const struct { int dns, status; const char *says; } cases[] = {
		{ 0, WHY_ANSWERED, "through the recursors of n1 (10.0.0.3)" },
		{ 3, WHY_NOT_ANSWERED, "that the name does not exist" },
		{ 2, WHY_NOT_ANSWERED, "of n1 (10.0.0.3) did not answer" },
		{ 5, WHY_NOT_ANSWERED, "refuses recursive queries" },
		{ WHY_DNS_SILENT, WHY_NOT_ANSWERED, "did not answer" },
		{ WHY_DNS_EMPTY, WHY_NOT_ANSWERED, "that it has no address" },
		{ WHY_DNS_UNASKED, WHY_NOT_KNOWN, "its recursors (10.0.0.3)" }
	};
	struct json		*recursors = tree("[\"10.0.0.3\"]");
	struct why_name		 n = { .kind = WHY_OUTSIDE };
	struct why_facts	 f = { .asked = "example.com", .name = &n,
				     .node = "n1", .domain = "consul.",
				     .recursors = recursors };
	struct why		 w;
	size_t			 i;

	ck_assert(why_name_outside("example.com", "consul."));
	ck_assert(!why_name_outside("web.service.Consul.", "consul."));
	ck_assert(!why_name_outside("web", "consul."));
	ck_assert(!why_name_outside("a/b.c", "consul."));
	for (i = 0; i < NELEM(cases); i++) {
		f.dns = cases[i].dns;
		why_judge(&f, &w);
		ck_assert_int_eq(w.status, cases[i].status);
		ck_assert_msg(strstr(w.verdict, cases[i].says) != NULL, "%s",
		    w.verdict);
		why_clear(&w);
	}
	f.recursors = NULL;
	why_judge(&f, &w);
	ck_assert_ptr_nonnull(strstr(w.verdict, "n1 has no recursors"));
	why_clear(&w);
	json_free(recursors);
}
END_TEST

/* Checks the verdict on a bare name. */
static void
concludes(struct why_facts *f, int status, const char *want)
{
	struct why_name	n;
	struct why	w;

	why_name_init(&n, f->asked, NULL);
	f->name = &n;
	why_judge(f, &w);
	f->name = NULL;
	ck_assert_msg(strstr(w.verdict, want) != NULL, "%s", w.verdict);
	ck_assert_int_eq(w.status, status);
	why_clear(&w);
	why_name_clear(&n);
}

START_TEST(what_the_token_may_not_see_is_not_denied)
{
	struct json		*none = tree("[]");
	struct json		*known = tree("{\"web\":[]}");
	struct json		*ill = tree("[" INSTANCE("n1",
				    CHECK("n1", "c", "critical")) "]");
	struct why_facts	 f = { .asked = "wbe", .node = "n1",
				     .main = { .status = 200, .json = none },
				     .acls = true, .known_services = known,
				     .may_read = PERMISSION_ALLOWED,
				     .may_read_nodes = PERMISSION_ALLOWED,
				     .may_read_key = PERMISSION_DENIED };

	concludes(&f, WHY_NOT_ANSWERED, "there is no service or node named");
	f.may_read_nodes = PERMISSION_DENIED;
	concludes(&f, WHY_NOT_KNOWN, "and nodes; did you mean web?");
	f.asked = "web";
	concludes(&f, WHY_NOT_KNOWN, "needs node:read on their nodes");
	f.result = "answered";
	concludes(&f, WHY_ANSWERED, "web resolves in DNS on n1");
	f.main.json = ill;
	concludes(&f, WHY_ANSWERED, "web resolves in DNS on n1");
	f.result = NULL;
	concludes(&f, WHY_NOT_KNOWN, "needs node:read on their nodes");
	f.result = "empty";
	concludes(&f, WHY_NOT_ANSWERED, "web does not resolve");
	json_free(none);
	json_free(known);
	json_free(ill);
}
END_TEST

UNIT_MAIN("discoctl_why",
    what_the_token_may_not_see_is_not_denied,
    names_of_dns_are_read_as_dnsd_says,
    other_names_stay_as_they_are,
    instances_that_are_left_out_come_first,
    the_metadata_of_last_resorts_is_confirmed_or_corrected,
    an_external_check_without_a_result_is_explained,
    a_dead_node_explains_its_checks,
    the_last_change_says_since_when_on_its_own_node_alone,
    an_instance_without_the_tag_does_not_count,
    an_instance_needs_all_tags,
    dns_has_the_last_word,
    an_older_agent_still_gets_an_answer_and_a_next_step,
    an_older_agent_is_blamed_for_dots_only_if_there_are_any,
    a_mistyped_service_with_dots_leads_to_the_right_one,
    near_names_are_offered_and_far_ones_are_not,
    without_servers_it_says_who_is_away_and_what_was_last,
    a_certificate_that_is_over_explains_missing_servers,
    a_service_of_another_datacenter_is_found_there,
    what_the_servers_do_not_take_is_quoted,
    names_of_others_are_the_recursors)
