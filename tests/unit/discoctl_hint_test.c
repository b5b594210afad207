/*
 * Hints for failed requests.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discoctl/lib/hint.h"
#include "tests/unit/common_unit.h"

/* Frees the hint.  want is a part of it, or NULL if there must be no hint. */
static void
hint_has(char *hint, const char *want)
{
	if (want == NULL)
		ck_assert_msg(hint == NULL, "%s", hint);
	else
		ck_assert_msg(hint != NULL && strstr(hint, want) != NULL &&
		    strchr(hint, '\n') == NULL, "%s: %s", want,
		    str_or(hint, "no hint"));
	free(hint);
}

START_TEST(a_response_gets_its_cause_and_the_next_step)
{
	static const struct {
		struct hint_response	 response;
		const char		*want;
	} cases[] = {
		{ { "/v1/kv/a", 403, "Permission denied", false, false },
		  "no token was given" },
		{ { "/v1/kv/a", 403, "Permission denied", false, true },
		  "lacks a permission" },
		{ { "/v1/disco/conditions?cluster", 403, "Permission denied",
		    false, true }, "cannot reach the servers" },
		{ { "/v1/kv/a", 403, "ACL not found", false, true },
		  "do not recognize the token" },
		{ { "/v1/kv/a", 403, "ACL not found", false, false },
		  "acl.tokens.default" },
		{ { "/v1/acl/login", 403, "ACL not found", false, false },
		  "no auth method has this name" },
		{ { "/v1/acl/token/self", 403, "ACL not found", true, false },
		  "none to show" },
		{ { "/v1/acl/bootstrap", 403, "Permission denied: ACL "
		  "bootstrap no longer allowed", true, false },
		  "already been created" },
		{ { "/v1/acl/tokens", 401, "ACL support disabled", true, true },
		  "access control is off" },
		{ { "/v1/kv/a", 500, "rpc error making call: No cluster leader",
		  false, false }, "no leader" },
		{ { "/v1/disco/status", 404, "", true, false },
		  "does not support this command" },
		{ { "/v1/disco/downgrade", 500, "rpc error making call: rpc: "
		  "can't find method Disco.DowngradePlan", true, false },
		  "Upgrade all servers" },
		{ { "/v1/agent/service/deregister/a", 500,
		  "Unknown service {\"a\" {}}", true, true },
		  "remove a lease" },
		{ { "/v1/agent/service/deregister/a", 404,
		  "Unknown service ID \"a\"", true, true }, "remove a lease" },
		{ { "/v1/agent/self", 502, "", true, false }, "no reason" },
		{ { "/v1/kv/a", 500, "disk full\nmore", false, false },
		  "the agent reported: disk full" },
		{ { "/v1/kv/a", 500, "disk full", true, false }, NULL },
		{ { "/v1/kv/a", 403, "Access is restricted", true, false },
		  NULL },
	};
	size_t	i;

	for (i = 0; i < NELEM(cases); i++)
		hint_has(hint_for_response(&cases[i].response), cases[i].want);
}

START_TEST(a_connection_error_gets_its_cause_and_the_next_step)
{
	hint_has(hint_for_connection(NULL, CURLE_COULDNT_CONNECT, ECONNREFUSED),
	    "systemctl start disco");
	hint_has(hint_for_connection("unix:///s", CURLE_COULDNT_CONNECT,
	    ENOENT), "no agent is listening");
	hint_has(hint_for_connection("unix:///s", CURLE_COULDNT_CONNECT,
	    EACCES), "as root");
	hint_has(hint_for_connection("a:1", CURLE_COULDNT_CONNECT,
	    EHOSTUNREACH), "firewall");
	hint_has(hint_for_connection("a:1", CURLE_PEER_FAILED_VERIFICATION, 0),
	    "-ca-file");
	hint_has(hint_for_connection("a:1", CURLE_WRITE_ERROR, 0), NULL);
}

UNIT_MAIN("discoctl_hint",
    a_response_gets_its_cause_and_the_next_step,
    a_connection_error_gets_its_cause_and_the_next_step)
