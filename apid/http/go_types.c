/*
 * The error for a body that is no JSON object.  Consul's names the Go type that
 * the body should have filled, and tests of clients compare the text.
 */
#include <stdio.h>
#include <string.h>

#include "apid/http/body.h"
#include "common/base/util.h"

#define ALIAS "*structs.Alias }"

static const struct { const char *schema, *type; } types[] = {
	{ "service_def", "struct { EnableTagOverrideSnake bool "
	    "\"json:\\\"enable_tag_override\\\"\"; TaggedAddressesSnake "
	    "map[string]structs.ServiceAddress "
	    "\"json:\\\"tagged_addresses\\\"\"; " ALIAS },
	{ "check_def", "struct { Interval interface {}; Timeout interface {}; "
	    "TTL interface {}; DeregisterCriticalServiceAfter interface {}; "
	    "Args []string \"json:\\\"args\\\"\"; ScriptArgsSnake []string "
	    "\"json:\\\"script_args\\\"\"; "
	    "DeregisterCriticalServiceAfterSnake interface {} "
	    "\"json:\\\"deregister_critical_service_after\\\"\"; "
	    "DockerContainerIDSnake string "
	    "\"json:\\\"docker_container_id\\\"\"; TLSSkipVerifySnake bool "
	    "\"json:\\\"tls_skip_verify\\\"\"; ServiceIDSnake string "
	    "\"json:\\\"service_id\\\"\"; " ALIAS },
	{ "acl_token", "struct { ExpirationTTL interface {}; Hash string; "
	    ALIAS },
	{ "acl_policy", "struct { Hash string; " ALIAS },
	{ "acl_role", "struct { Hash string; " ALIAS },
	{ "acl_binding_rule", "structs.ACLBindingRule" },
	{ "acl_auth_method", "struct { MaxTokenTTL interface {}; " ALIAS },
	{ "acl_login_params", "structs.ACLLoginParams" },
	{ "acl_asked", "structs.ACLAuthorizationRequest" },
	{ "agent_token_said", "api.AgentToken" },
	{ "old_acl", "structs.ACL" },
	{ "agent_update", "agent.checkUpdate" },
	{ "register_request", "structs.RegisterRequest" },
	{ "deregister_request", "struct { Address string; " ALIAS },
	{ "session_body", "struct { LockDelay interface {}; " ALIAS },
	{ "prepared_query", "structs.PreparedQuery" },
	{ "coordinate_update", "structs.CoordinateUpdateRequest" },
	{ "keyring_args", "agent.keyringArgs" },
	{ "autopilot_config", "api.AutopilotConfiguration" },
	{ "intention", "struct { Hash string; CreatedAt string; UpdatedAt "
	    "string; " ALIAS },
};

bool
not_object(const struct schema *schema, const struct json *tree, char *err,
    size_t errlen)
{
	size_t	i;

	if (tree->type == JSON_OBJECT || tree->type == JSON_NULL)
		return false;
	for (i = 0; i < NELEM(types); i++)
		if (strcmp(types[i].schema, schema->name) == 0)
			break;
	if (i == NELEM(types))
		return false;
	snprintf(err, errlen, "json: cannot unmarshal %s into Go value of type "
	    "%s", json_type_name(tree->type), types[i].type);
	return true;
}
