/*
 * The predicates of common/types/errors.h, on errors as servers send them.
 */
#include <stdio.h>

#include "common/base/util.h"
#include "common/types/errors.h"
#include "tests/unit/common_unit.h"

START_TEST(write_is_retried_only_if_it_was_not_executed)
{
	ck_assert(err_is_not_executed("No cluster leader"));
	ck_assert(err_is_not_executed("rpc error making call: "
	    "No cluster leader"));
	ck_assert(err_is_not_executed("No known Consul servers"));
	ck_assert(err_is_not_executed("rpc error getting client: failed to "
	    "get conn: dial tcp <nil>->10.0.0.2:8300: i/o timeout"));

	ck_assert(!err_is_not_executed("EOF"));
	ck_assert(!err_is_not_executed("rpc error making call: EOF"));
	ck_assert(!err_is_not_executed("leadership lost while committing log"));
	ck_assert(!err_is_not_executed("rpc error making call: i/o deadline "
	    "reached"));
}
END_TEST

START_TEST(lost_connection_differs_from_one_further_on)
{
	ck_assert(err_is_connection_lost("EOF"));
	ck_assert(err_is_path_lost("EOF"));
	ck_assert(!err_is_connection_lost("rpc error making call: EOF"));
	ck_assert(err_is_path_lost("rpc error making call: EOF"));
}
END_TEST

START_TEST(denial_is_not_an_outage)
{
	ck_assert(err_is_denial("rpc error making call: Permission denied"));
	ck_assert(err_is_denial("rpc error making call: ACL not found"));
	ck_assert(!err_is_denial("No cluster leader"));
	ck_assert(!err_is_denial("ACL support disabled"));
	ck_assert(!err_is_denial(NULL));
	ck_assert(!err_is_not_executed("Permission denied"));
}
END_TEST

START_TEST(denial_of_the_agent_names_the_missing_permission)
{
	ck_assert_str_eq(err_agent_denial("Permission denied: Missing "
	    "node:write on n1"), "Missing node:write on n1");
	ck_assert_str_eq(err_agent_denial("Permission denied"),
	    "Permission denied");
	ck_assert_ptr_null(err_agent_denial("Missing service name"));
}
END_TEST

START_TEST(unknown_field_is_matched_by_its_whole_key)
{
	static const char	error[] = "json: unknown field \"ports\"";

	ck_assert(err_is_unknown_field(error, "Ports"));
	ck_assert(!err_is_unknown_field(error, "Port"));
	ck_assert(!err_is_unknown_field(error, "PortsAndMore"));
	ck_assert(!err_is_unknown_field("json: unknown", "Ports"));
}
END_TEST

START_TEST(reason_of_a_registration_is_found_without_its_context)
{
	const char	*reason;
	size_t		 len;

	reason = err_registration_reason("failed inserting check: Missing "
	    "service registration on node \"n1\"", &len);
	ck_assert_uint_eq(len, strlen("Missing service registration"));
	ck_assert_mem_eq(reason, "Missing service registration", len);
	reason = err_registration_reason("check: no node", &len);
	ck_assert_str_eq(reason, "check: no node");
	ck_assert_uint_eq(len, strlen(reason));
}
END_TEST

#define HOP	"rpc error making call: "

static const struct {
	bool		(*matches)(const char *);
	const char	*error;
} real[] = {
	{ err_is_permission_denied, "Permission denied" },
	{ err_is_permission_denied, "Permission denied: Failed JWT claim" },
	{ err_is_acl_not_found, "ACL not found" },
	{ err_is_acl_disabled, "ACL support disabled" },
	{ err_is_acl_bootstrapped,
	    "ACL bootstrap no longer allowed (reset index: 7)" },
	{ err_is_not_executed, "No cluster leader" },
	{ err_is_no_leader, "Error communicating with the ACL Datacenter: "
	    HOP "No cluster leader" },
	{ err_is_no_dc_path, "No path to datacenter" },
	{ err_is_rate_limited, "RPC rate limit exceeded" },
	{ err_is_rate_limited, ERR_RETRY_ELSEWHERE },
	{ err_is_overloaded, "rate limit exceeded, try again later or against "
	    "a different server" },
	{ err_is_overloaded, "RPC rate limit exceeded, try again later or "
	    "against a different server" },
	{ err_is_retry_later, "rate limit exceeded for operation that can only "
	    "be performed by the leader, try again later" },
	{ err_is_connection_lost, "stream closed" },
	{ err_is_connection_lost, "rpc error getting client: failed to start "
	    "stream: session shutdown" },
	{ err_is_path_lost, "EOF" },
	{ err_is_path_lost, "unexpected EOF" },
	{ err_is_path_lost,
	    "rpc error getting client: failed to get conn: EOF" },
	{ err_is_unimplemented, "rpc: can't find service A.B" },
	{ err_is_unknown_method, "rpc: can't find method Catalog.B" },
	{ err_is_query_not_found, "Query not found" },
	{ err_is_not_registered, "Unknown service 'web'" },
	{ err_is_not_registered, "Unknown check 'up'" },
	{ err_is_node_still_alive, "the node named a is still alive; stop" },
	{ err_is_node_conflict,
	    "Node ID 1-2 is that of node a, which is alive" },
	{ err_is_node_conflict, "failed inserting node: Error while renaming "
	    "Node ID: \"1\": Node name a is reserved by node 2 with name a" }
};

static bool
matches_after(size_t i, const char *prefix)
{
	char	error[512];

	(void)snprintf(error, sizeof(error), "%s%s", prefix, real[i].error);
	return real[i].matches(error);
}

START_TEST(error_is_recognized_after_any_number_of_hops)
{
	for (size_t i = 0; i < NELEM(real); i++)
		ck_assert_msg(matches_after(i, "") && matches_after(i, HOP) &&
		    matches_after(i, HOP HOP HOP), "%s", real[i].error);
	ck_assert(err_is_acl_bootstrapped("Permission denied: " HOP
	    "ACL bootstrap no longer allowed (reset index: 7)"));
}
END_TEST

START_TEST(text_that_an_error_quotes_is_not_recognized)
{
	static const char *const quoting[] = {
		"Failed to create boolean expression evaluator: \"",
		HOP "Unknown session \"", HOP "invalid session \"" HOP,
		"400 ", "Node ID x: "
	};

	for (size_t i = 0; i < NELEM(real); i++) {
		ck_assert(!real[i].matches(NULL));
		for (size_t j = 0; j < NELEM(quoting); j++)
			ck_assert_msg(!matches_after(i, quoting[j]), "%s%s",
			    quoting[j], real[i].error);
	}
	ck_assert(!err_is_acl_not_found("Permission denied: Missing "
	    "service:write on ACL not found"));
	ck_assert(!err_is_denial("Unknown service 'Permission denied'"));
	ck_assert(!err_is_unknown_method("rpc: can't find service "
	    "rpc: can't find method"));
}
END_TEST

UNIT_MAIN("common_errors",
    error_is_recognized_after_any_number_of_hops,
    text_that_an_error_quotes_is_not_recognized,
    write_is_retried_only_if_it_was_not_executed,
    lost_connection_differs_from_one_further_on,
    denial_is_not_an_outage,
    denial_of_the_agent_names_the_missing_permission,
    unknown_field_is_matched_by_its_whole_key,
    reason_of_a_registration_is_found_without_its_context)
