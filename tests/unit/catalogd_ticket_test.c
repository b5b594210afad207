/*
 * Tickets on the leader: made, used as often as they say and by whom they say,
 * revoked, and no keys for anybody else.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/types/ticket.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "tests/unit/catalogd_world.h"

static char	 hash1[] = "11111111111111111111111111111111"
		    "11111111111111111111111111111111";
static char	 hash2[] = "12111111111111111111111111111111"
		    "11111111111111111111111111111111";

static void
start(struct world *w)
{
	world_init(w, "");
	w->conf.certs.ca_key = xstrdup("the leader has one");
	world_start(w);
}

static struct ticket_set
new_ticket(char *hash)
{
	struct ticket_set	 q = { .datacenter = DC };

	q.ticket.hash = hash;
	return q;
}

/* Why it is refused; NULL: it is good. */
static const char *
use(struct world *w, char *hash, const char *node, const char *from,
    bool server)
{
	struct ticket_use	 q = {
		.datacenter = DC, .hash = hash, .node = S(node),
		.from = S(from), .server = server
	};

	return error_of(w, "Ticket.Use", &ticket_use_schema, &q);
}

#define ck_make(w, q, want)						\
	ck_error((w), "Ticket.Set", &ticket_set_schema, &(q), (want))

START_TEST(is_good_once_unless_it_says_more)
{
	struct ticket_set	 q = new_ticket(hash1);
	struct world		 w;

	start(&w);
	ck_assert_ptr_nonnull(strstr(use(&w, hash1, "n1", "10.0.0.9:1",
	    false), "no such ticket"));
	ck_make(&w, q, NULL);
	ck_assert_ptr_null(use(&w, hash1, "n1", "10.0.0.9:1", false));
	ck_assert_str_eq(use(&w, hash1, "n2", "10.0.0.9:1", false),
	    "the ticket has been used, most recently by n1; create a new one "
	    "with \"discoctl ticket\"");
	q.ticket.hash = hash2;
	q.ticket.uses = 2;
	ck_make(&w, q, NULL);
	ck_assert_ptr_null(use(&w, hash2, "n2", "10.0.0.9:1", false));
	ck_assert_ptr_null(use(&w, hash2, "n3", "10.0.0.9:1", false));
	ck_assert_ptr_nonnull(use(&w, hash2, "n4", "10.0.0.9:1", false));
	world_clear(&w);
}
END_TEST

START_TEST(creates_only_the_datacenter_that_it_names)
{
	struct ticket_set	 q = new_ticket(hash1);
	struct ticket_use	 u = { .datacenter = DC, .hash = hash1,
				    .node = S("n1"), .server = true,
				    .founds = S("dc3") };
	const char		*wrong = "the ticket is not valid for this "
				    "datacenter";
	struct world		 w;

	start(&w);
	q.ticket.role = S("server");
	ck_make(&w, q, NULL);
	ck_error(&w, "Ticket.Use", &ticket_use_schema, &u, wrong);
	q.ticket.hash = u.hash = hash2;
	q.ticket.role = S("datacenter");
	q.ticket.founds = S("dc2");
	ck_make(&w, q, NULL);
	ck_error(&w, "Ticket.Use", &ticket_use_schema, &u, wrong);
	ck_assert_str_eq(use(&w, hash2, "n1", "10.0.0.9:1", true), wrong);
	u.founds = q.ticket.founds;
	ck_error(&w, "Ticket.Use", &ticket_use_schema, &u, NULL);
	world_clear(&w);
}
END_TEST

START_TEST(hosts_that_come_together_get_all_its_uses_and_no_more)
{
	struct ticket_set	 q = new_ticket(hash1);
	struct ticket_use	 u = { .datacenter = DC, .hash = hash1 };
	struct answer		 a[8];
	struct world		 w;
	char			 node[8];

	start(&w);
	q.ticket.uses = 6;
	ck_make(&w, q, NULL);
	for (size_t i = 0; i < NELEM(a); i++) {
		(void)snprintf(node, sizeof(node), "n%zu", i);
		u.node = node;
		begin(&w, "Ticket.Use", &ticket_use_schema, &u, &a[i]);
	}
	for (size_t i = 0; i < NELEM(a); i++) {
		await(&a[i]);
		if (i < q.ticket.uses) {
			ck_assert_pstr_eq(a[i].error, NULL);
			ck_assert_mem_eq(a[i].body.p, "\xc3", 1);	/* true */
		} else
			ck_assert_ptr_nonnull(strstr(str_or(a[i].error, ""),
			    "has been used"));
		answer_clear(&a[i]);
	}
	world_clear(&w);
}
END_TEST

static const char *
use_with_claim(struct world *w, char *hash, const char *node, char *claim)
{
	struct ticket_use	 q = {
		.datacenter = DC, .hash = hash, .node = S(node), .claim = claim
	};

	return error_of(w, "Ticket.Use", &ticket_use_schema, &q);
}

START_TEST(a_host_that_repeats_its_join_is_counted_once)
{
	struct ticket_set	 q = new_ticket(hash1);
	struct world		 w;

	start(&w);
	q.ticket.uses = 2;
	ck_make(&w, q, NULL);
	ck_assert_ptr_null(use_with_claim(&w, hash1, "n1", hash1));
	ck_assert_ptr_null(use_with_claim(&w, hash1, "n1", hash1));
	ck_assert_ptr_null(use_with_claim(&w, hash1, "n2", NULL));
	ck_assert_ptr_null(use_with_claim(&w, hash1, "n1", hash1));
	/* Only that host can repeat it, and only under that name. */
	ck_assert_ptr_nonnull(use_with_claim(&w, hash1, "n1", hash2));
	ck_assert_ptr_nonnull(use_with_claim(&w, hash1, "n3", hash1));
	ck_assert_ptr_nonnull(use_with_claim(&w, hash1, "n2", NULL));
	/* A host that has been replaced cannot come back this way. */
	q = new_ticket(hash2);
	ck_make(&w, q, NULL);
	ck_assert_ptr_null(use_with_claim(&w, hash2, "n1", hash2));
	ck_assert_ptr_nonnull(use_with_claim(&w, hash1, "n1", hash1));
	world_clear(&w);
}
END_TEST

START_TEST(a_name_that_no_token_can_have_costs_no_ticket)
{
	struct ticket_set	 q = new_ticket(hash1);
	struct world		 w;

	start(&w);
	ck_make(&w, q, NULL);
	ck_assert_ptr_nonnull(strstr(use(&w, hash1, "web 1", "", false),
	    "must consist of letters"));
	ck_assert_ptr_null(use(&w, hash1, "Web1.example.com", "", false));
	world_clear(&w);
}
END_TEST

START_TEST(is_for_whom_it_says)
{
	struct ticket_set	 q = new_ticket(hash1);
	struct world		 w;

	start(&w);
	q.ticket.role = S("server");
	q.ticket.node = S("n1");
	q.ticket.network = S("10.1.0.0/16");
	ck_make(&w, q, NULL);
	ck_assert_str_eq(use(&w, hash1, "n1", "10.1.0.9:1", false),
	    "the ticket is for a server; start discod with -server");
	ck_assert_str_eq(use(&w, hash1, "n2", "10.1.0.9:1", true),
	    "the ticket is valid only for the node n1");
	ck_assert_str_eq(use(&w, hash1, "n1", "10.2.0.9:1", true),
	    "the ticket is valid only for hosts in 10.1.0.0/16");
	ck_assert_ptr_null(use(&w, hash1, "N1", "10.1.0.9:1", true));
	world_clear(&w);
}
END_TEST

START_TEST(takes_an_external_node_only_by_name)
{
	struct ticket_set	 q = new_ticket(hash1);
	struct world		 w;

	start(&w);
	put_node(&w, "db", "10.0.0.50");
	put_node(&w, "web", "10.0.0.51");
	put_check(&w, "web", "serfHealth", NULL, "critical");
	ck_make(&w, q, NULL);
	ck_assert_ptr_nonnull(strstr(use(&w, hash1, "DB", "", false),
	    "an external node named DB"));
	ck_assert_ptr_null(use(&w, hash1, "web", "", false));
	q.ticket.hash = hash2;
	q.ticket.node = S("db");
	ck_make(&w, q, NULL);
	ck_assert_ptr_null(use(&w, hash2, "db", "", false));
	world_clear(&w);
}
END_TEST

static void
put_agent(struct world *w, const char *node, const char *id)
{
	struct register_request	 r = node_request(node, "10.0.0.51");

	r.id = S(id);
	ck_error(w, "Catalog.Register", &register_request_schema, &r, NULL);
	put_check(w, node, "serfHealth", NULL, "critical");
}

START_TEST(takes_a_registered_node_only_by_name)
{
	struct ticket_set	 q = new_ticket(hash1);
	struct world		 w;

	start(&w);
	put_agent(&w, "web", "22222222-2222-4222-8222-222222222222");
	ck_make(&w, q, NULL);
	ck_assert_ptr_nonnull(strstr(use(&w, hash1, "WEB", "", false),
	    "discoctl ticket -node=WEB"));
	q.ticket.hash = hash2;
	q.ticket.node = S("web");
	ck_make(&w, q, NULL);
	ck_assert_ptr_null(use(&w, hash2, "web", "", false));
	/* The refusal did not use up the first ticket. */
	drop_node(&w, "web");
	ck_assert_ptr_null(use(&w, hash1, "web", "", false));
	world_clear(&w);
}
END_TEST

START_TEST(a_client_never_takes_the_name_of_a_server)
{
	struct ticket_set	 q = new_ticket(hash1);
	struct world		 w;

	start(&w);
	put_agent(&w, "node1", w.agent.node_id);
	q.ticket.node = S("node1");
	ck_make(&w, q, NULL);
	ck_assert_ptr_nonnull(strstr(use(&w, hash1, "node1", "", false),
	    "is in the Raft configuration"));
	q.ticket.hash = hash2;
	q.ticket.role = S("server");
	ck_make(&w, q, NULL);
	ck_assert_ptr_null(use(&w, hash2, "node1", "", true));
	world_clear(&w);
}
END_TEST

START_TEST(ends_by_the_clock_or_when_it_is_revoked)
{
	struct ticket_set	 q = new_ticket(hash1), gone = {
		.datacenter = DC, .remove = S("1") };
	struct world		 w;

	start(&w);
	q.ticket.lasts = 1;
	ck_make(&w, q, NULL);
	ck_assert_str_eq(use(&w, hash1, "n1", "", false),
	    "the ticket has expired; create a new one with \"discoctl "
	    "ticket\"");
	q.ticket.hash = hash2;
	q.ticket.lasts = 0;
	ck_make(&w, q, NULL);
	ck_make(&w, gone, "ambiguous ticket prefix");
	gone.remove = S("12");
	ck_make(&w, gone, NULL);
	ck_make(&w, gone, "there is no such ticket");
	ck_assert_ptr_nonnull(strstr(use(&w, hash2, "n1", "", false),
	    "it was revoked"));
	world_clear(&w);
}
END_TEST

START_TEST(what_makes_no_sense_is_refused)
{
	struct ticket_set	 q = new_ticket(S("abc"));
	struct world		 w;

	start(&w);
	ck_make(&w, q, "a ticket requires the SHA-256 hash of its secret");
	q.ticket.hash = hash1;
	q.ticket.role = S("king");
	ck_make(&w, q, "a ticket's role must be client or server");
	q.ticket.role = NULL;
	q.ticket.network = S("10.0.0.0/99");
	ck_make(&w, q,
	    "a ticket's network must be in CIDR notation, such as 10.0.0.0/8");
	q.ticket.network = NULL;
	q.ticket.lasts = 31 * 24 * 3600 * NS_PER_S;
	ck_make(&w, q, "a ticket can be valid for at most 30 days");
	world_clear(&w);
	world_setup(&w);
	ck_make(&w, q,
	    "tickets require a secure cluster; run \"discoctl secure\" first");
	world_clear(&w);
}
END_TEST

START_TEST(nobody_sees_or_writes_it_as_a_key)
{
	struct key_request		 all = { .datacenter = DC };
	struct kvs_request		 set = { .datacenter = DC,
					    .op = S("set") };
	struct dc_request		 dc = { .datacenter = DC };
	struct ticket_set		 q = new_ticket(hash1);
	struct indexed_dir_entries	 keys;
	struct ticket_list		 l;
	struct world			 w;

	start(&w);
	ck_make(&w, q, NULL);
	set.entry.key = S("a");
	ck_error(&w, "KVS.Apply", &kvs_request_schema, &set, NULL);
	set.entry.key = S("\001disco/ticket/x");
	ck_error(&w, "KVS.Apply", &kvs_request_schema, &set,
	    "the key is reserved for disco's internal use");
	ask(&w, "KVS.List", &key_request_schema, &all,
	    &indexed_dir_entries_schema, &keys);
	ck_assert_uint_eq(keys.entries.n, 1);
	ck_assert_str_eq(keys.entries.item[0].key, "a");
	schema_clear(&indexed_dir_entries_schema, &keys);
	ask(&w, "Ticket.List", &dc_request_schema, &dc, &ticket_list_schema,
	    &l);
	ck_assert_uint_eq(l.tickets.n, 1);
	ck_assert_str_eq(l.tickets.item[0].hash, hash1);
	ck_assert_str_eq(l.tickets.item[0].role, "client");
	schema_clear(&ticket_list_schema, &l);
	world_clear(&w);
}
END_TEST

UNIT_MAIN("catalogd_ticket", is_good_once_unless_it_says_more,
    creates_only_the_datacenter_that_it_names,
    hosts_that_come_together_get_all_its_uses_and_no_more,
    a_host_that_repeats_its_join_is_counted_once,
    a_name_that_no_token_can_have_costs_no_ticket,
    is_for_whom_it_says, takes_an_external_node_only_by_name,
    takes_a_registered_node_only_by_name,
    a_client_never_takes_the_name_of_a_server,
    ends_by_the_clock_or_when_it_is_revoked,
    what_makes_no_sense_is_refused, nobody_sees_or_writes_it_as_a_key)
