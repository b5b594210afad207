/*
 * The order in which servers change between Consul and disco.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/base/buf.h"
#include "common/base/file.h"
#include "common/snapshot/archive.h"
#include "common/takeover/adopt_features.h"
#include "discoctl/cmd/adopt_plan.h"
#include "tests/unit/common_unit.h"

/* Members by a letter each, node1 and so on: C, D a server of Consul, of disco;
 * c, d a client; x a server of Consul's that failed, l one that left, r one
 * that is a read replica. */
static void
view_of(struct adopt_view *v, const char *kinds, const char *leader)
{
	struct wbuf	 b;
	struct json	*j;
	char		 err[128], *text;
	int		 i;

	wb_init(&b, 0);
	for (i = 0; kinds[i] != '\0'; i++)
		wb_printf(&b, "%c{\"Name\":\"node%d\",\"Addr\":\"10.0.0.%d\","
		    "\"Status\":%d,\"Tags\":{\"role\":\"%s\",\"port\":\"8300\","
		    "\"build\":\"1.8.7:%s\"%s}}", i == 0 ? '[' : ',',
		    i + 1, i + 2,
		    kinds[i] == 'x' ? 4 : kinds[i] == 'l' ? 3 : 1,
		    strchr("cd", kinds[i]) != NULL ? "node" : "consul",
		    strchr("dD", kinds[i]) != NULL ? "disco0.1.0" : "12b16df3",
		    kinds[i] == 'r' ? ",\"nonvoter\":\"1\"" : "");
	wb_str(&b, "]");
	text = wb_detach_str(&b);
	j = json_parse(text, strlen(text), err, sizeof(err));
	ck_assert_ptr_nonnull(j);
	adopt_view_init(v, j, leader);
	json_free(j);
	free(text);
}

/* "disco-standby node2": the next step; "-": none. */
static const char *
next_of(const char *kinds, const char *leader, bool back, const char *retired)
{
	static char		 text[64];
	struct adopt_view	 v;
	const struct adopt_host	*h;
	enum adopt_step		 s;
	size_t			 i;

	view_of(&v, kinds, leader);
	for (i = 0; i < v.n; i++)
		v.host[i].retired = strstr(retired, v.host[i].name) != NULL;
	s = adopt_next(&v, back, &h);
	(void)snprintf(text, sizeof(text), "%s %s", s == STEP_NONE ? "-" :
	    adopt_step_name(s), h == NULL ? "" : h->name);
	adopt_view_clear(&v);
	return text;
}

START_TEST(who_leads_is_the_last_to_change)
{
	ck_assert_str_eq(next_of("CCCcd", "10.0.0.2:8300", false, ""),
	    "disco-standby node2");
	ck_assert_str_eq(next_of("CdCcd", "10.0.0.2:8300", false, ""),
	    "disco-standby node3");
	ck_assert_str_eq(next_of("CddCd", "10.0.0.5:8300", false, ""),
	    "disco-standby node1");
	/* It has no majority, and leads no more. */
	ck_assert_str_eq(next_of("Cddcd", "", false, ""),
	    "disco-restore node1");
	ck_assert_str_eq(next_of("DDDcd", "10.0.0.2:8300", false, ""), "- ");
	ck_assert_str_eq(next_of("Clcd", "10.0.0.2:8300", false, ""),
	    "disco-restore node1");
}
END_TEST

START_TEST(on_the_way_back_those_that_were_servers_follow)
{
	ck_assert_str_eq(next_of("DDDcd", "10.0.0.3:8300", true, ""),
	    "retire node1");
	ck_assert_str_eq(next_of("dDDcd", "10.0.0.3:8300", true, "node1"),
	    "retire node3");
	ck_assert_str_eq(next_of("dDdcd", "", true, "node1 node3"),
	    "consul-restore node2");
	ck_assert_str_eq(next_of("dCdcd", "10.0.0.3:8300", true,
	    "node1 node3"), "consul node1");
	ck_assert_str_eq(next_of("CCdcd", "10.0.0.3:8300", true,
	    "node1 node3"), "consul node3");
	/* node5 was no server, and stays disco's. */
	ck_assert_str_eq(next_of("CCCcd", "10.0.0.3:8300", true,
	    "node1 node3"), "- ");
}
END_TEST

static void
obstacle_is(const char *kinds, const char *leader, const char *want)
{
	struct adopt_view	 v;
	const char		*why;
	char			 buf[256];

	view_of(&v, kinds, leader);
	why = adopt_obstacle(&v, false, buf, sizeof(buf));
	if (want == NULL)
		ck_assert_ptr_null(why);
	else {
		ck_assert_ptr_nonnull(why);
		ck_assert_msg(strstr(why, want) != NULL, "%s", why);
	}
	adopt_view_clear(&v);
}

START_TEST(nothing_is_done_to_servers_that_are_not_well)
{
	obstacle_is("CCCc", "10.0.0.2:8300", NULL);
	obstacle_is("CCxc", "10.0.0.2:8300", "node3 has failed");
	obstacle_is("CCrc", "10.0.0.2:8300", "node3 is a read replica");
	obstacle_is("CCC", "", "no leader");
	obstacle_is("Cdd", "", NULL);
	obstacle_is("CDd", "10.0.0.2:8300", "both Consul servers and disco");
	obstacle_is("DDD", "", NULL);
}
END_TEST

START_TEST(a_step_is_done_when_the_others_see_it)
{
	struct adopt_view	v;

	view_of(&v, "CdDxc", "10.0.0.4:8300");
	ck_assert(!adopt_done(&v, "node1", STEP_DISCO_STANDBY));
	ck_assert(adopt_done(&v, "node2", STEP_DISCO_STANDBY));
	ck_assert(adopt_done(&v, "node3", STEP_DISCO_RESTORE));
	ck_assert(adopt_done(&v, "node2", STEP_RETIRE));
	ck_assert(!adopt_done(&v, "node3", STEP_RETIRE));
	ck_assert(!adopt_done(&v, "node1", STEP_CONSUL_RESTORE));
	ck_assert(!adopt_done(&v, "node4", STEP_CONSUL));
	ck_assert(adopt_done(&v, "node1", STEP_CONSUL));
	ck_assert(!adopt_done(&v, "node9", STEP_CONSUL));
	adopt_view_clear(&v);
}
END_TEST

START_TEST(a_newer_version_is_passed_on)
{
	static const struct { const char *build, *args; } v[] = {
		{ "1.8.7:12b16df3", "disco" },
		{ "1.10.4:", "disco 1.10.4" },
		{ "2.1.0:abc", "disco 2.1.0" },
		{ "1.16.4+ent:abc", "disco 1.16.4" },
		{ "1.16.4;reboot", "disco 1.16.4" },
		{ "1.16.4:disco0.5.0", "disco" },
		{ "$(reboot)", "disco" },
	};
	struct adopt_view	 view;
	struct json		*j;
	char			 text[128], err[128], args[ADOPT_ARGS_SIZE];

	for (size_t i = 0; i < NELEM(v); i++) {
		(void)snprintf(text, sizeof(text), "[{\"Name\":\"a\","
		    "\"Tags\":{\"build\":\"%s\"}}]", v[i].build);
		j = json_parse(text, strlen(text), err, sizeof(err));
		adopt_view_init(&view, j, "");
		ck_assert_str_eq(adopt_step_args(view.host, STEP_DISCO, args),
		    v[i].args);
		adopt_view_clear(&view);
		json_free(j);
	}
}
END_TEST

/* Checks the features of an archive, written as "NAME COUNT;" each. */
static void
ck_features(const char *path, const char *consul, const char *want)
{
	struct archive_in	*in = archive_in_new(ARCHIVE_STATE_MAX);
	struct archive_meta	 meta;
	struct wbuf		 w;
	const uint8_t		*state;
	size_t			 len, count[ADOPT_FEATURES];
	char			*text = file_read(path, 1 << 20, &len);

	ck_assert_ptr_nonnull(text);
	ck_assert_int_ne(archive_in_feed(in, (uint8_t *)text, len), -1);
	ck_assert_int_eq(archive_in_end(in, &meta, &state, &len), 0);
	free(text);
	ck_assert_int_eq(adopt_count_features(state, len - 1, consul, count),
	    -1);
	ck_assert_int_eq(adopt_count_features(state, len, consul, count), 0);
	wb_init(&w, 0);
	for (size_t i = 0; i < ADOPT_FEATURES; i++)
		if (count[i] > 0)
			wb_printf(&w, "%s %zu;", adopt_features[i].name,
			    count[i]);
	text = wb_detach_str(&w);
	ck_assert_str_eq(text, want);
	free(text);
	archive_meta_clear(&meta);
	archive_in_free(in);
}

START_TEST(finds_the_features_that_disco_lacks)
{
	ck_features("tests/vectors/snapshot/empty.snap", NULL, "");
	ck_features("tests/vectors/newer/made-like-1.17.snap", NULL,
	    "Cluster peering 4;Gateways 1;HTTP routing 1;Transparent proxies 1;"
	    "Sidecars, if Envoy runs them 1;HTTP permissions and JWT rules 1;"
	    "Other configuration entries 1;");
}
END_TEST

START_TEST(finds_the_features_that_a_consul_lacks)
{
	const char	*newer = "tests/vectors/newer/consul-1.10-mesh.snap";

	ck_features("tests/vectors/snapshot/acl.snap", "1.8.7", "");
	ck_features(newer, "1.10.4", "");
	ck_features(newer, "2.0.0", "");
	ck_features(newer, "1.8.7", "Services on Unix sockets 1;"
	    "Records of Consul 1.9 5;Records of Consul 1.10 1;");
}
END_TEST

START_TEST(finds_auth_methods_that_stop_working)
{
	static const char	 state[] = "\x80" "\x1b\x81\xa4Type\xa3jwt"
				    "\x1b\x81\xa4Type\xaakubernetes"
				    "\x1b\x81\xa4Type\xa4oidc";
	size_t			 count[ADOPT_FEATURES];

	ck_assert_int_eq(adopt_count_features((const uint8_t *)state,
	    sizeof(state) - 1, NULL, count), 0);
	for (size_t i = 0; i < ADOPT_FEATURES; i++)
		ck_assert_uint_eq(count[i],
		    strstr(adopt_features[i].name, "Auth methods") != NULL);
}
END_TEST

UNIT_MAIN("discoctl_adopt", finds_auth_methods_that_stop_working,
    a_newer_version_is_passed_on, finds_the_features_that_disco_lacks,
    finds_the_features_that_a_consul_lacks,
    who_leads_is_the_last_to_change,
    on_the_way_back_those_that_were_servers_follow,
    nothing_is_done_to_servers_that_are_not_well,
    a_step_is_done_when_the_others_see_it)
