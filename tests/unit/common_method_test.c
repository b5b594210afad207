/*
 * The table of methods: each row is whole, and a name has one.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/privsep/ipc.h"
#include "common/privsep/method.h"
#include "common/codec/msgpack.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

START_TEST(every_method_is_found_by_its_name)
{
	size_t	i;

	for (i = 0; i < METHODS; i++) {
		const struct method	*m = &method_list[i];

		ck_assert_uint_eq(m->id, i);
		/* One that fills the array has no end. */
		ck_assert(memchr(m->name, '\0', sizeof(m->name)) != NULL);
		ck_assert_ptr_eq(method_find(m->name), m);
	}
	ck_assert_ptr_null(method_find("Catalog.Nothing"));
	ck_assert_ptr_null(method_find(""));
}
END_TEST

START_TEST(every_method_may_be_called_by_somebody)
{
	const char	*why;
	size_t		 i;

	for (i = 0; i < METHODS; i++) {
		const struct method		*m = &method_list[i];
		const struct method_limits	*max = method_limits(m);

		ck_assert_msg(m->door != 0, "%s", m->name);
		ck_assert_msg(max->bytes > 0 && max->parts > 0,
		    "%s", m->name);
		ck_assert_msg(imsg_check(IMSG_CALL, PROC_APID, PROC_CATALOGD,
		    max->bytes, 0, &why) == 0, "%s: no message has room "
		    "for it", m->name);
		/* The network is told of what nobody has here. */
		ck_assert_msg(m->by != METHOD_BY_NOBODY || !method_private(m),
		    "%s", m->name);
	}
}
END_TEST

START_TEST(what_concerns_one_node_is_closed_to_the_network)
{
	size_t	i;

	for (i = 0; i < METHODS; i++) {
		const struct method	*m = &method_list[i];
		bool			 inner;

		inner = strncmp(m->name, "Agent.", 6) == 0 ||
		    strncmp(m->name, "Gossip.", 7) == 0 ||
		    strncmp(m->name, "Parent.", 7) == 0;
		ck_assert_msg(method_private(m) == inner, "%s", m->name);
		if (m->by == METHOD_BY_DISCOD || m->by == METHOD_BY_GOSSIPD ||
		    m->by == METHOD_BY_AGENT)
			ck_assert_msg(method_private(m), "%s", m->name);
	}
}
END_TEST

START_TEST(what_changes_something_is_not_repeated)
{
	static const char *const	 writes[] = {
		"KVS.Apply", "Catalog.Register", "Catalog.Deregister",
		"Coordinate.Update", "Internal.EventFire",
		"Internal.KeyringOperation", "ACL.TokenSet",
		"Operator.AutopilotSetConfiguration",
		"Operator.RaftRemovePeerByID", "Gossip.Join", "Parent.Leave"
	};
	static const char *const	 reads[] = {
		"Catalog.ListNodes", "Health.ServiceNodes", "Session.Renew",
		"PreparedQuery.Execute", "Txn.Read", "Agent.Services"
	};
	size_t				 i;

	for (i = 0; i < NELEM(writes); i++)
		ck_assert_msg(!method_find(writes[i])->read, "%s", writes[i]);
	for (i = 0; i < NELEM(reads); i++)
		ck_assert_msg(method_find(reads[i])->read, "%s", reads[i]);
}
END_TEST

START_TEST(only_servers_rotate_the_gossip_key)
{
	const struct method	*keys = method_find("Internal.KeyringRotate");

	ck_assert_uint_eq(keys->door & METHOD_FROM_WIRE, 0);
	ck_assert_uint_ne(keys->door & METHOD_FROM_SERVER, 0);
	ck_assert_uint_eq(method_find("Gossip.Keyring")->door,
	    METHOD_FROM_OWN);
}
END_TEST

START_TEST(who_has_no_certificate_may_get_one)
{
	size_t	i;

	for (i = 0; i < METHODS; i++)
		ck_assert_msg((method_list[i].door & METHOD_FROM_STRANGER) == 0 ||
		    strcmp(method_list[i].name, "Ticket.Join") == 0 ||
		    strcmp(method_list[i].name, "AutoEncrypt.Sign") == 0 ||
		    strcmp(method_list[i].name,
		    "AutoConfig.InitialConfiguration") == 0, "%s",
		    method_list[i].name);
	ck_assert_uint_ne(method_find("Ticket.Join")->door & METHOD_FROM_STRANGER,
	    0);
}
END_TEST

/* Processes that call nothing find every door closed. */
START_TEST(a_process_has_the_doors_that_its_work_needs)
{
	ck_assert_uint_eq(method_callers(PROC_APID), METHOD_FROM_HTTP);
	ck_assert_uint_eq(method_callers(PROC_CATALOGD), METHOD_FROM_OWN);
	ck_assert_uint_eq(method_callers(PROC_DNSD), 0);
	ck_assert_uint_eq(method_callers(PROC_CHECKD), 0);
	ck_assert_uint_eq(method_callers(PROC_EXECD), 0);
	ck_assert_uint_eq(method_callers(PROC_GOSSIPD), 0);
}
END_TEST

/* What is said of a request of that many zero bytes; "": it is let in. */
static const char *
refusal(const char *name, size_t len, unsigned callers)
{
	static char	 err[256];
	uint8_t		*body = xcalloc(len, 1);
	bool		 in;

	in = method_admit(name, body, len, callers, err, sizeof(err)) != NULL;
	free(body);
	return in ? "" : err;
}

START_TEST(what_may_not_be_called_is_refused_in_the_words_of_peers)
{
	static const struct {
		const char	*name;
		unsigned	 callers;
		const char	*refusal;
	} rows[] = {
		{ "Status.Ping", METHOD_FROM_WIRE, "" },
		/* Without a certificate there is one to be had, and no more. */
		{ "AutoEncrypt.Sign", METHOD_FROM_STRANGER, "" },
		{ "Status.Ping", METHOD_FROM_STRANGER,
		    "rpc: can't find service Status.Ping" },
		{ "ConnectCA.Sign", METHOD_FROM_STRANGER,
		    "rpc: can't find service ConnectCA.Sign" },
		{ "Ping", METHOD_FROM_WIRE,
		    "rpc: service/method request ill-formed: Ping" },
		{ "Catalog.Nope", METHOD_FROM_WIRE,
		    "rpc: can't find method Catalog.Nope" },
		{ "Nope.Ping", METHOD_FROM_WIRE,
		    "rpc: can't find service Nope.Ping" },
		/* The network has no such services. */
		{ "Agent.Services", METHOD_FROM_WIRE,
		    "rpc: can't find service Agent.Services" },
		{ "Parent.Status", METHOD_FROM_WIRE | METHOD_FROM_SERVER,
		    "rpc: can't find service Parent.Status" },
		{ "Gossip.Nope", METHOD_FROM_WIRE,
		    "rpc: can't find service Gossip.Nope" },
		{ "Internal.KeyringRotate", METHOD_FROM_WIRE,
		    "rpc: can't find method Internal.KeyringRotate" },
		{ "Internal.KeyringRotate",
		    METHOD_FROM_WIRE | METHOD_FROM_SERVER, "" },
		{ "Agent.Services", METHOD_FROM_HTTP, "" },
		{ "Agent.Nope", METHOD_FROM_HTTP,
		    "rpc: can't find method Agent.Nope" },
		{ "KVS.Apply", 0, "rpc: can't find service KVS.Apply" },
	};
	size_t	i;

	for (i = 0; i < NELEM(rows); i++)
		ck_assert_str_eq(refusal(rows[i].name, 1, rows[i].callers),
		    rows[i].refusal);
}
END_TEST

START_TEST(a_request_has_the_length_that_its_method_takes)
{
	const struct method	*m = method_find("Catalog.ListNodes");
	size_t			 max = method_limits(m)->bytes;
	char			 want[128];

	ck_assert_str_eq(refusal(m->name, max, METHOD_FROM_WIRE), "");
	(void)snprintf(want, sizeof(want), "request too large: %zu bytes, but "
	    "Catalog.ListNodes accepts at most %zu", max + 1, max);
	ck_assert_str_eq(refusal(m->name, max + 1, METHOD_FROM_WIRE), want);
	ck_assert_str_eq(refusal(m->name, max + 1, METHOD_FROM_HTTP), want);
	/* A value may be as long as the log takes it. */
	ck_assert_str_eq(refusal("KVS.Apply", 9u << 20, METHOD_FROM_WIRE), "");
}
END_TEST

/* A list of so many empty strings: a byte each here, and a pointer decoded. */
static const char *
refusal_of_list(const char *name, size_t n)
{
	static char	 err[256];
	struct wbuf	 w;
	size_t		 i;
	bool		 in;

	wb_init(&w, 0);
	mp_array(&w, n);
	for (i = 0; i < n; i++)
		mp_str(&w, "");
	in = method_admit(name, w.p, w.len, METHOD_FROM_WIRE, err,
	    sizeof(err)) != NULL;
	wb_free(&w);
	return in ? "" : err;
}

START_TEST(a_request_has_the_values_that_its_method_takes)
{
	size_t	asked = method_limits(method_find("Catalog.ListNodes"))->parts;
	size_t	put = method_limits(method_find("Catalog.Register"))->parts;
	char	want[128];

	/* The list itself is one. */
	ck_assert_str_eq(refusal_of_list("Catalog.ListNodes", asked - 1), "");
	(void)snprintf(want, sizeof(want),
	    "request too large: Catalog.ListNodes accepts at most %zu values",
	    asked);
	ck_assert_str_eq(refusal_of_list("Catalog.ListNodes", asked), want);
	ck_assert_str_eq(refusal_of_list("Catalog.Register", put - 1), "");
	ck_assert_str_ne(refusal_of_list("Catalog.Register", put), "");
}
END_TEST

UNIT_MAIN("common_method", every_method_is_found_by_its_name,
    every_method_may_be_called_by_somebody,
    what_concerns_one_node_is_closed_to_the_network,
    what_changes_something_is_not_repeated,
    only_servers_rotate_the_gossip_key, who_has_no_certificate_may_get_one,
    a_process_has_the_doors_that_its_work_needs,
    what_may_not_be_called_is_refused_in_the_words_of_peers,
    a_request_has_the_length_that_its_method_takes,
    a_request_has_the_values_that_its_method_takes)
