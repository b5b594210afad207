/*
 * When a client takes the default policy of its servers.
 */
#include "catalogd/node/servers_policy.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

enum { NONE, ACL = SERVERS_DENY_REQUESTS, MESH = SERVERS_DENY_MESH,
    ALL = SERVERS_DENY_ALL };

struct server_row {
	enum member_status	status;		/* MEMBER_NONE: there is none */
	unsigned		denies;
};

static void
add_server(struct peer_table *lan, const char *name, struct server_row row)
{
	struct peer	*p;

	if (row.status == MEMBER_NONE)
		return;
	p = xcalloc(1, sizeof(*p));
	p->name = xstrdup(name);
	p->status = row.status;
	p->denies = row.denies;
	p->server = row.status == MEMBER_ALIVE;
	RB_INSERT(peers, &lan->peers, p);
	peer_set_was_server(lan, p, true);
	lan->npeers++;
	lan->nservers += p->server;
}

START_TEST(all_servers_close_a_client_and_a_live_one_opens_it)
{
	static const struct {
		struct server_row	a, b;
		unsigned		last, want;
	} rows[] = {
		{ { MEMBER_ALIVE, ALL }, { MEMBER_ALIVE, ALL }, NONE, ALL },
		{ { MEMBER_ALIVE, ALL }, { MEMBER_ALIVE, NONE }, NONE, NONE },
		{ { MEMBER_ALIVE, ALL }, { MEMBER_ALIVE, NONE }, ALL, NONE },
		{ { MEMBER_ALIVE, ALL }, { MEMBER_ALIVE, MESH }, ALL, MESH },
		{ { MEMBER_ALIVE, ACL }, { MEMBER_ALIVE, ALL }, NONE, ACL },
		/* A failed server that allows changes nothing. */
		{ { MEMBER_ALIVE, ALL }, { MEMBER_FAILED, NONE }, NONE, NONE },
		{ { MEMBER_ALIVE, ALL }, { MEMBER_FAILED, NONE }, ALL, ALL },
		{ { MEMBER_ALIVE, ALL }, { MEMBER_FAILED, ALL }, NONE, ALL },
		{ { MEMBER_ALIVE, ALL }, { MEMBER_LEFT, NONE }, NONE, ALL },
		/* Nor does an outage. */
		{ { MEMBER_FAILED, NONE }, { MEMBER_LEFT, NONE }, ALL, ALL },
		{ { MEMBER_FAILED, ALL }, { MEMBER_LEFT, NONE }, NONE, NONE },
		{ { MEMBER_NONE, NONE }, { MEMBER_NONE, NONE }, NONE, NONE },
		{ { MEMBER_NONE, NONE }, { MEMBER_NONE, NONE }, MESH, MESH }
	};

	for (size_t i = 0; i < NELEM(rows); i++) {
		struct peer_table	lan = { 0 };

		add_server(&lan, "a", rows[i].a);
		add_server(&lan, "b", rows[i].b);
		ck_assert_msg(servers_policy_decide(&lan, rows[i].last) ==
		    rows[i].want, "row %zu", i);
		peers_clear(&lan);
	}
}
END_TEST

/* Every combination of three tags and a last decision is one number. */
START_TEST(clients_of_equal_live_servers_decide_alike_whatever_their_past)
{
	for (unsigned n = 0; n < 256; n++) {
		const unsigned		a = n & ALL, b = n >> 2 & ALL,
					c = n >> 4 & ALL, last = n >> 6;
		struct peer_table	lan = { 0 };

		add_server(&lan, "a", (struct server_row){ MEMBER_ALIVE, a });
		add_server(&lan, "b", (struct server_row){ MEMBER_ALIVE, b });
		add_server(&lan, "c", (struct server_row){ MEMBER_LEFT, c });
		ck_assert_uint_eq(servers_policy_decide(&lan, last), a & b);
		peers_clear(&lan);
	}
}
END_TEST

START_TEST(the_tag_lists_what_a_server_denies)
{
	ck_assert_uint_eq(servers_policy_parse(NULL), NONE);
	ck_assert_uint_eq(servers_policy_parse("acl"), ACL);
	ck_assert_uint_eq(servers_policy_parse("mesh"), MESH);
	ck_assert_uint_eq(servers_policy_parse("acl,later,mesh"), ALL);
}
END_TEST

UNIT_MAIN("catalogd_servers_policy",
    all_servers_close_a_client_and_a_live_one_opens_it,
    clients_of_equal_live_servers_decide_alike_whatever_their_past,
    the_tag_lists_what_a_server_denies)
