/*
 * Tokens, policies, roles, and what else belongs to access control: the bodies
 * of ACL.*, which are also the entries of the log and the records of snapshots.
 */
#ifndef COMMON_TYPES_ACL_H
#define COMMON_TYPES_ACL_H

#include "common/types/rpc.h"

/* ---- things ---- */

/* A policy or role that a token has; either part is enough when it is set. */
#define ACL_LINK(F, T)							\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , name, "Name", 0, NULL)
SCHEMA_DECLARE(acl_link, ACL_LINK)

/* Stand for a policy that follows from a service's or node's name. */
#define ACL_SERVICE_IDENTITY(F, T)					\
	F(T, STR, , service, "ServiceName", 0, NULL)			\
	F(T, STRS, , datacenters, "Datacenters", S_OMIT, NULL)
SCHEMA_DECLARE(acl_service_identity, ACL_SERVICE_IDENTITY)
#define ACL_NODE_IDENTITY(F, T)						\
	F(T, STR, , node, "NodeName", 0, NULL)				\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)
SCHEMA_DECLARE(acl_node_identity, ACL_NODE_IDENTITY)

/* A use of one of the templates in common/acl/template.h. */
#define ACL_VARIABLES(F, T)						\
	F(T, STR, , name, "Name", S_OMIT|S_RENAMED|S_SINCE(17), "name")
SCHEMA_DECLARE(acl_variables, ACL_VARIABLES)
#define ACL_TEMPLATED(F, T)						\
	F(T, STR, , id, "TemplateID", S_OMIT, NULL)			\
	F(T, STR, , name, "TemplateName", 0, NULL)			\
	F(T, PTR, acl_variables, variables, "TemplateVariables",	\
	    S_OMIT, NULL)						\
	F(T, STRS, , datacenters, "Datacenters", S_OMIT, NULL)
SCHEMA_DECLARE(acl_templated, ACL_TEMPLATED)
/* Returns the value of its variable, or NULL. */
const char *acl_templated_variable(const struct acl_templated *);

/* Version 0.5 stores a token's name, and its format, as unknown fields. */
#define S_TOKEN_NAME (S_OPT|S_OMIT|S_LENIENT)

/*
 * Type and Rules are those of a legacy token, which has no accessor.  The
 * bootstrap token's Type is "management", too.
 */
#define ACL_TOKEN_SHOWN(F, T)						\
	F(T, STR, , name, "Name", S_TOKEN_NAME, NULL)			\
	F(T, STR, , description, "Description", 0, NULL)		\
	F(T, LIST, acl_link, policies, "Policies", S_OMIT, NULL)	\
	F(T, LIST, acl_link, roles, "Roles", S_OMIT, NULL)		\
	F(T, LIST, acl_service_identity, service_identities,		\
	    "ServiceIdentities", S_OMIT, NULL)				\
	F(T, LIST, acl_node_identity, node_identities,			\
	    "NodeIdentities", S_OMIT, NULL)				\
	F(T, LIST, acl_templated, templated, "TemplatedPolicies",	\
	    S_OMIT|S_OPT, NULL)
#define ACL_TOKEN_TIMES(F, T)						\
	F(T, BOOL, , local, "Local", 0, NULL)				\
	F(T, STR, , auth_method, "AuthMethod", S_OMIT, NULL)		\
	F(T, TIME, , expires, "ExpirationTime", S_OMIT|S_NIL, NULL)
#define ACL_TOKEN(F, T)							\
	F(T, STR, , accessor, "AccessorID", 0, NULL)			\
	F(T, STR, , secret, "SecretID", S_SECRET, NULL)			\
	ACL_TOKEN_SHOWN(F, T)						\
	F(T, STR, , type, "Type", S_NOJSON, NULL)			\
	F(T, STR, , rules, "Rules", S_OMIT, NULL)			\
	ACL_TOKEN_TIMES(F, T)						\
	F(T, DUR, , lasts, "ExpirationTTL", S_OMIT|S_DURTEXT, NULL)	\
	F(T, TIME, , created, "CreateTime", 0, NULL)			\
	F(T, BYTES, , hash, "Hash", 0, NULL)				\
	RAFT_INDEX(F, T)						\
	UNKNOWN_FIELDS(F, T)
SCHEMA_DECLARE(acl_token, ACL_TOKEN)
/* A token as lists show it.  Only callers with acl:write get the secret. */
#define ACL_TOKEN_STUB(F, T)						\
	F(T, STR, , accessor, "AccessorID", 0, NULL)			\
	F(T, STR, , secret, "SecretID", S_SECRET|S_OMIT|S_OPT, NULL)	\
	ACL_TOKEN_SHOWN(F, T)						\
	ACL_TOKEN_TIMES(F, T)						\
	F(T, TIME, , created, "CreateTime", 0, NULL)			\
	F(T, BYTES, , hash, "Hash", 0, NULL)				\
	RAFT_INDEX(F, T)						\
	F(T, BOOL, , legacy, "Legacy", S_OMIT, NULL)
SCHEMA_DECLARE(acl_token_stub, ACL_TOKEN_STUB)

/* Syntax is 1 for rules in the old form. */
#define ACL_POLICY(F, T)						\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STR, , description, "Description", 0, NULL)		\
	F(T, STR, , rules, "Rules", 0, NULL)				\
	F(T, INT, , syntax, "Syntax", S_NOJSON, NULL)			\
	F(T, STRS, , datacenters, "Datacenters", S_OMIT, NULL)		\
	F(T, BYTES, , hash, "Hash", 0, NULL)				\
	RAFT_INDEX(F, T)						\
	UNKNOWN_FIELDS(F, T)
SCHEMA_DECLARE(acl_policy, ACL_POLICY)
#define ACL_POLICY_STUB(F, T)						\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STR, , description, "Description", 0, NULL)		\
	F(T, STRS, , datacenters, "Datacenters", 0, NULL)		\
	F(T, BYTES, , hash, "Hash", 0, NULL)				\
	RAFT_INDEX(F, T)
SCHEMA_DECLARE(acl_policy_stub, ACL_POLICY_STUB)

#define ACL_ROLE_SHOWN(F, T)					\
	F(T, STR, , description, "Description", 0, NULL)		\
	F(T, LIST, acl_link, policies, "Policies", S_OMIT, NULL)	\
	F(T, LIST, acl_service_identity, service_identities,		\
	    "ServiceIdentities", S_OMIT, NULL)				\
	F(T, LIST, acl_node_identity, node_identities,			\
	    "NodeIdentities", S_OMIT, NULL)				\
	F(T, LIST, acl_templated, templated, "TemplatedPolicies",	\
	    S_OMIT|S_OPT, NULL)
#define ACL_ROLE(F, T)							\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , name, "Name", 0, NULL)				\
	ACL_ROLE_SHOWN(F, T)					\
	F(T, BYTES, , hash, "Hash", 0, NULL)				\
	RAFT_INDEX(F, T)						\
	UNKNOWN_FIELDS(F, T)
SCHEMA_DECLARE(acl_role, ACL_ROLE)

#define ACL_BINDING_RULE(F, T)						\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , description, "Description", 0, NULL)		\
	F(T, STR, , auth_method, "AuthMethod", 0, NULL)			\
	F(T, STR, , selector, "Selector", 0, NULL)			\
	F(T, STR, , bind_type, "BindType", 0, NULL)			\
	F(T, STR, , bind_name, "BindName", 0, NULL)			\
	F(T, PTR, acl_variables, bind_vars, "BindVars", S_OMIT|S_OPT,	\
	    NULL)							\
	RAFT_INDEX(F, T)						\
	UNKNOWN_FIELDS(F, T)
SCHEMA_DECLARE(acl_binding_rule, ACL_BINDING_RULE)

#define ACL_AUTH_METHOD(F, T)						\
	F(T, DUR, , max_token_ttl, "MaxTokenTTL", S_OMIT|S_DURTEXT,	\
	    NULL)							\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STR, , type, "Type", 0, NULL)				\
	F(T, STR, , display_name, "DisplayName", S_OMIT, NULL)		\
	F(T, STR, , description, "Description", S_OMIT, NULL)		\
	F(T, STR, , token_locality, "TokenLocality", S_OMIT, NULL)	\
	F(T, STR, , name_format, "TokenNameFormat", S_TOKEN_NAME, NULL)	\
	F(T, ANY, , config, "Config", 0, NULL)				\
	RAFT_INDEX(F, T)						\
	UNKNOWN_FIELDS(F, T)
SCHEMA_DECLARE(acl_auth_method, ACL_AUTH_METHOD)
#define ACL_AUTH_METHOD_STUB(F, T)					\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STR, , type, "Type", 0, NULL)				\
	F(T, STR, , display_name, "DisplayName", S_OMIT, NULL)		\
	F(T, STR, , description, "Description", S_OMIT, NULL)		\
	F(T, DUR, , max_token_ttl, "MaxTokenTTL",			\
	    S_OPT|S_OMIT|S_DURTEXT|S_NOJSON|S_SINCE(10), NULL)		\
	F(T, STR, , token_locality, "TokenLocality",			\
	    S_OPT|S_OMIT|S_NOJSON|S_SINCE(10), NULL)			\
	RAFT_INDEX(F, T)
SCHEMA_DECLARE(acl_auth_method_stub, ACL_AUTH_METHOD_STUB)

/* ---- entries of the log: many at once ---- */

#define ACL_TOKENS_SET(F, T)						\
	F(T, LIST, acl_token, tokens, "Tokens", 0, NULL)		\
	F(T, BOOL, , cas, "CAS", 0, NULL)				\
	F(T, BOOL, , missing_links, "AllowMissingLinks", 0, NULL)	\
	F(T, BOOL, , no_empty, "ProhibitUnprivileged", 0, NULL)		\
	F(T, BOOL, , replicated, "FromReplication", 0, NULL)
SCHEMA_DECLARE(acl_tokens_set, ACL_TOKENS_SET)
#define ACL_TOKENS_DELETE(F, T)						\
	F(T, STRS, , ids, "TokenIDs", 0, NULL)
SCHEMA_DECLARE(acl_tokens_delete, ACL_TOKENS_DELETE)
/* ResetIndex: that of a bootstrap that may be repeated. */
#define ACL_BOOTSTRAP(F, T)						\
	F(T, STRUCT, acl_token, token, "Token", 0, NULL)		\
	F(T, UINT, , reset_index, "ResetIndex", 0, NULL)
SCHEMA_DECLARE(acl_bootstrap, ACL_BOOTSTRAP)
#define ACL_POLICIES_SET(F, T)						\
	F(T, LIST, acl_policy, policies, "Policies", 0, NULL)
SCHEMA_DECLARE(acl_policies_set, ACL_POLICIES_SET)
#define ACL_POLICIES_DELETE(F, T)					\
	F(T, STRS, , ids, "PolicyIDs", 0, NULL)
SCHEMA_DECLARE(acl_policies_delete, ACL_POLICIES_DELETE)
#define ACL_ROLES_SET(F, T)						\
	F(T, LIST, acl_role, roles, "Roles", 0, NULL)			\
	F(T, BOOL, , missing_links, "AllowMissingLinks", 0, NULL)
SCHEMA_DECLARE(acl_roles_set, ACL_ROLES_SET)
#define ACL_ROLES_DELETE(F, T)						\
	F(T, STRS, , ids, "RoleIDs", 0, NULL)
SCHEMA_DECLARE(acl_roles_delete, ACL_ROLES_DELETE)
#define ACL_BINDING_RULES_SET(F, T)					\
	F(T, LIST, acl_binding_rule, rules, "BindingRules", 0, NULL)
SCHEMA_DECLARE(acl_binding_rules_set, ACL_BINDING_RULES_SET)
#define ACL_BINDING_RULES_DELETE(F, T)					\
	F(T, STRS, , ids, "BindingRuleIDs", 0, NULL)
SCHEMA_DECLARE(acl_binding_rules_delete, ACL_BINDING_RULES_DELETE)
#define ACL_AUTH_METHODS_SET(F, T)					\
	F(T, LIST, acl_auth_method, methods, "AuthMethods", 0, NULL)
SCHEMA_DECLARE(acl_auth_methods_set, ACL_AUTH_METHODS_SET)
#define ACL_AUTH_METHODS_DELETE(F, T)					\
	F(T, STRS, , names, "AuthMethodNames", 0, NULL)
SCHEMA_DECLARE(acl_auth_methods_delete, ACL_AUTH_METHODS_DELETE)

/* ---- requests and answers ---- */

#define ACL_BOOTSTRAP_REQUEST(F, T)					\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , secret, "BootstrapSecret", S_SECRET|S_OPT|S_OMIT,	\
	    NULL)							\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(acl_bootstrap_request, ACL_BOOTSTRAP_REQUEST)

/* A token as an agent has cached it; see rights_fingerprint(). */
#define ACL_CHECK_MAX	128	/* in one request */
#define ACL_TOKEN_CHECK(F, T)						\
	F(T, STR, , accessor, "AccessorID", 0, NULL)			\
	F(T, UINT, , fingerprint, "Fingerprint", 0, NULL)
SCHEMA_DECLARE(acl_token_check, ACL_TOKEN_CHECK)

/*
 * TokenIDType is "secret" or "accessor".  DiscoAsStored omits the links to
 * synthetic policies; see catalogd/server/acl/templated.h.  With DiscoCheck,
 * the index also covers policies and roles, and DiscoChanged has a byte for
 * each of DiscoCached, which is 0 if that token is unchanged.
 */
#define ACL_TOKEN_GET(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , id, "TokenID", S_SECRET, NULL)			\
	F(T, STR, , id_type, "TokenIDType", 0, NULL)			\
	F(T, BOOL, , expanded, "Expanded", S_OPT|S_OMIT, NULL)		\
	F(T, BOOL, , as_stored, "DiscoAsStored", S_OPT|S_OMIT, NULL)	\
	F(T, BOOL, , check, "DiscoCheck", S_OPT|S_OMIT, NULL)		\
	F(T, LIST, acl_token_check, cached, "DiscoCached",		\
	    S_OPT|S_OMIT, NULL)						\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(acl_token_get, ACL_TOKEN_GET)
/* What a request with Expanded gets in addition to the token. */
#define ACL_EXPANSION(F, T)						\
	F(T, LIST, acl_policy, all_policies, "ExpandedPolicies",	\
	    S_OPT|S_OMIT, NULL)						\
	F(T, LIST, acl_role, all_roles, "ExpandedRoles", S_OPT|S_OMIT,	\
	    NULL)							\
	F(T, STR, , default_policy, "AgentACLDefaultPolicy",		\
	    S_OPT|S_OMIT, NULL)						\
	F(T, STR, , down_policy, "AgentACLDownPolicy", S_OPT|S_OMIT,	\
	    NULL)							\
	F(T, STR, , resolved_by, "ResolvedByAgent", S_OPT|S_OMIT, NULL)
#define ACL_TOKEN_ANSWER(F, T)						\
	F(T, PTR, acl_token, acl, "Token", 0, NULL)			\
	F(T, BOOL, , redacted, "Redacted", 0, NULL)			\
	F(T, STR, , source_dc, "SourceDatacenter", 0, NULL)		\
	F(T, BYTES, , changed, "DiscoChanged", S_OPT|S_NOJSON, NULL)	\
	ACL_EXPANSION(F, T)						\
	QUERY_META(F, T)
SCHEMA_DECLARE(acl_token_answer, ACL_TOKEN_ANSWER)
#define ACL_TOKEN_SET(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STRUCT, acl_token, acl, "ACLToken", 0, NULL)		\
	F(T, BOOL, , create, "Create", 0, NULL)				\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(acl_token_set, ACL_TOKEN_SET)
#define ACL_TOKEN_DELETE(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , id, "TokenID", 0, NULL)				\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(acl_token_delete, ACL_TOKEN_DELETE)
#define ACL_TOKEN_LIST(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, BOOL, , local, "IncludeLocal", 0, NULL)			\
	F(T, BOOL, , global, "IncludeGlobal", 0, NULL)			\
	F(T, STR, , service, "ServiceName", S_OPT|S_OMIT, NULL)		\
	F(T, STR, , policy, "Policy", 0, NULL)				\
	F(T, STR, , role, "Role", 0, NULL)				\
	F(T, STR, , auth_method, "AuthMethod", 0, NULL)			\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(acl_token_list, ACL_TOKEN_LIST)
#define ACL_TOKENS_ANSWER(F, T)						\
	F(T, LIST, acl_token_stub, tokens, "Tokens", 0, NULL)		\
	QUERY_META(F, T)
SCHEMA_DECLARE(acl_tokens_answer, ACL_TOKENS_ANSWER)
#define ACL_TOKEN_BATCH(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STRS, , accessors, "AccessorIDs", 0, NULL)			\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(acl_token_batch, ACL_TOKEN_BATCH)
#define ACL_TOKEN_BATCH_ANSWER(F, T)					\
	F(T, LIST, acl_token, tokens, "Tokens", 0, NULL)		\
	F(T, BOOL, , redacted, "Redacted", 0, NULL)			\
	F(T, BOOL, , removed, "Removed", 0, NULL)			\
	QUERY_META(F, T)
SCHEMA_DECLARE(acl_token_batch_answer, ACL_TOKEN_BATCH_ANSWER)

#define ACL_POLICY_GET(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , id, "PolicyID", 0, NULL)				\
	F(T, STR, , name, "PolicyName", 0, NULL)			\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(acl_policy_get, ACL_POLICY_GET)
#define ACL_POLICY_ANSWER(F, T)						\
	F(T, PTR, acl_policy, policy, "Policy", 0, NULL)		\
	QUERY_META(F, T)
SCHEMA_DECLARE(acl_policy_answer, ACL_POLICY_ANSWER)
#define ACL_POLICY_SET(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STRUCT, acl_policy, policy, "Policy", 0, NULL)		\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(acl_policy_set, ACL_POLICY_SET)
#define ACL_POLICY_DELETE(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , id, "PolicyID", 0, NULL)				\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(acl_policy_delete, ACL_POLICY_DELETE)
#define ACL_POLICY_LIST_ANSWER(F, T)					\
	F(T, LIST, acl_policy_stub, policies, "Policies", 0, NULL)	\
	QUERY_META(F, T)
SCHEMA_DECLARE(acl_policy_list_answer, ACL_POLICY_LIST_ANSWER)
#define ACL_POLICY_BATCH(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STRS, , ids, "PolicyIDs", 0, NULL)				\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(acl_policy_batch, ACL_POLICY_BATCH)
#define ACL_POLICIES_ANSWER(F, T)					\
	F(T, LIST, acl_policy, policies, "Policies", 0, NULL)		\
	QUERY_META(F, T)
SCHEMA_DECLARE(acl_policies_answer, ACL_POLICIES_ANSWER)

#define ACL_ROLE_GET(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , id, "RoleID", 0, NULL)				\
	F(T, STR, , name, "RoleName", 0, NULL)				\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(acl_role_get, ACL_ROLE_GET)
#define ACL_ROLE_ANSWER(F, T)						\
	F(T, PTR, acl_role, role, "Role", 0, NULL)			\
	QUERY_META(F, T)
SCHEMA_DECLARE(acl_role_answer, ACL_ROLE_ANSWER)
#define ACL_ROLE_SET(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STRUCT, acl_role, role, "Role", 0, NULL)			\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(acl_role_set, ACL_ROLE_SET)
#define ACL_ROLE_DELETE(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , id, "RoleID", 0, NULL)				\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(acl_role_delete, ACL_ROLE_DELETE)
#define ACL_ROLE_LIST(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , policy, "Policy", 0, NULL)				\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(acl_role_list, ACL_ROLE_LIST)
#define ACL_ROLE_BATCH(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STRS, , ids, "RoleIDs", 0, NULL)				\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(acl_role_batch, ACL_ROLE_BATCH)
#define ACL_ROLES_ANSWER(F, T)						\
	F(T, LIST, acl_role, roles, "Roles", 0, NULL)			\
	QUERY_META(F, T)
SCHEMA_DECLARE(acl_roles_answer, ACL_ROLES_ANSWER)

#define ACL_BINDING_RULE_GET(F, T)					\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , id, "BindingRuleID", 0, NULL)			\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(acl_binding_rule_get, ACL_BINDING_RULE_GET)
#define ACL_BINDING_RULE_ANSWER(F, T)					\
	F(T, PTR, acl_binding_rule, rule, "BindingRule", 0, NULL)	\
	QUERY_META(F, T)
SCHEMA_DECLARE(acl_binding_rule_answer, ACL_BINDING_RULE_ANSWER)
#define ACL_BINDING_RULE_SET(F, T)					\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STRUCT, acl_binding_rule, rule, "BindingRule", 0, NULL)	\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(acl_binding_rule_set, ACL_BINDING_RULE_SET)
#define ACL_BINDING_RULE_DELETE(F, T)					\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , id, "BindingRuleID", 0, NULL)			\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(acl_binding_rule_delete, ACL_BINDING_RULE_DELETE)
#define ACL_BINDING_RULE_LIST(F, T)					\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , auth_method, "AuthMethod", 0, NULL)			\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(acl_binding_rule_list, ACL_BINDING_RULE_LIST)
#define ACL_BINDING_RULES_ANSWER(F, T)					\
	F(T, LIST, acl_binding_rule, rules, "BindingRules", 0, NULL)	\
	QUERY_META(F, T)
SCHEMA_DECLARE(acl_binding_rules_answer, ACL_BINDING_RULES_ANSWER)

#define ACL_AUTH_METHOD_GET(F, T)					\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , name, "AuthMethodName", 0, NULL)			\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(acl_auth_method_get, ACL_AUTH_METHOD_GET)
#define ACL_AUTH_METHOD_ANSWER(F, T)					\
	F(T, PTR, acl_auth_method, method, "AuthMethod", 0, NULL)	\
	QUERY_META(F, T)
SCHEMA_DECLARE(acl_auth_method_answer, ACL_AUTH_METHOD_ANSWER)
#define ACL_AUTH_METHOD_SET(F, T)					\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STRUCT, acl_auth_method, method, "AuthMethod", 0, NULL)	\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(acl_auth_method_set, ACL_AUTH_METHOD_SET)
#define ACL_AUTH_METHOD_DELETE(F, T)					\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , name, "AuthMethodName", 0, NULL)			\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(acl_auth_method_delete, ACL_AUTH_METHOD_DELETE)
#define ACL_AUTH_METHODS_ANSWER(F, T)					\
	F(T, LIST, acl_auth_method_stub, methods, "AuthMethods", 0,	\
	    NULL)							\
	QUERY_META(F, T)
SCHEMA_DECLARE(acl_auth_methods_answer, ACL_AUTH_METHODS_ANSWER)

#define ACL_LOGIN_PARAMS(F, T)						\
	F(T, STR, , auth_method, "AuthMethod", 0, NULL)			\
	F(T, STR, , bearer, "BearerToken", S_SECRET, NULL)		\
	F(T, STRMAP, , meta, "Meta", S_OMIT, NULL)
SCHEMA_DECLARE(acl_login_params, ACL_LOGIN_PARAMS)
#define ACL_LOGIN(F, T)							\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, PTR, acl_login_params, auth, "Auth", 0, NULL)		\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(acl_login, ACL_LOGIN)
#define ACL_LOGOUT(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(acl_logout, ACL_LOGOUT)

#define ACL_REPLICATION_STATUS(F, T)					\
	F(T, BOOL, , enabled, "Enabled", 0, NULL)			\
	F(T, BOOL, , running, "Running", 0, NULL)			\
	F(T, STR, , source_dc, "SourceDatacenter", 0, NULL)		\
	F(T, STR, , type, "ReplicationType", 0, NULL)			\
	F(T, UINT, , index, "ReplicatedIndex", 0, NULL)			\
	F(T, UINT, , role_index, "ReplicatedRoleIndex", 0, NULL)	\
	F(T, UINT, , token_index, "ReplicatedTokenIndex", 0, NULL)	\
	F(T, TIME, , last_success, "LastSuccess", 0, NULL)		\
	F(T, TIME, , last_error, "LastError", 0, NULL)			\
	F(T, STR, , last_error_message, "LastErrorMessage",		\
	    S_OPT|S_NOJSON|S_SINCE(11), NULL)
SCHEMA_DECLARE(acl_replication_status, ACL_REPLICATION_STATUS)

/*
 * May the token do these things?  Also Agent.Authorize, inside a node, where
 * DiscoAsDNS asks about the token of DNS instead.
 */
#define ACL_ASKED(F, T)							\
	F(T, STR, , resource, "Resource", 0, NULL)	/* "service" */	\
	F(T, STR, , segment, "Segment", S_OMIT, NULL)	/* its name */	\
	F(T, STR, , access, "Access", 0, NULL)	/* "read" */
SCHEMA_DECLARE(acl_asked, ACL_ASKED)
#define ACL_AUTHORIZE(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, LIST, acl_asked, asked, "Requests", 0, NULL)		\
	F(T, BOOL, , as_dns, "DiscoAsDNS", S_OPT|S_OMIT, NULL)		\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(acl_authorize, ACL_AUTHORIZE)
#define ACL_DECIDED(F, T)						\
	ACL_ASKED(F, T)							\
	F(T, BOOL, , allow, "Allow", 0, NULL)
SCHEMA_DECLARE(acl_decided, ACL_DECIDED)
/* What Agent.Authorize answers; ACL.Authorize answers the list alone. */
#define ACL_AUTHORIZED(F, T)						\
	F(T, LIST, acl_decided, decided, "Responses", 0, NULL)		\
	F(T, STR, , accessor, "AccessorID", S_OPT|S_NOJSON, NULL)	\
	F(T, INT, , expires_ns, "Expires", S_OPT|S_NOJSON, NULL)
SCHEMA_DECLARE(acl_authorized, ACL_AUTHORIZED)

/* ---- legacy ---- */

#define OLD_ACL(F, T)							\
	F(T, STR, , id, "ID", S_SECRET, NULL)				\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STR, , type, "Type", 0, NULL)	/* client, management */ \
	F(T, STR, , rules, "Rules", 0, NULL)				\
	RAFT_INDEX(F, T)
SCHEMA_DECLARE(old_acl, OLD_ACL)
#define OLD_ACL_SET(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , op, "Op", 0, NULL)		/* set, delete */	\
	F(T, STRUCT, old_acl, acl, "ACL", 0, NULL)			\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(old_acl_set, OLD_ACL_SET)
#define OLD_ACL_GET(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , id, "ACL", S_SECRET, NULL)				\
	F(T, STR, , etag, "ETag", S_OPT, NULL)				\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(old_acl_get, OLD_ACL_GET)
#define OLD_ACLS_ANSWER(F, T)						\
	F(T, LIST, old_acl, acls, "ACLs", 0, NULL)			\
	QUERY_META(F, T)
SCHEMA_DECLARE(old_acls_answer, OLD_ACLS_ANSWER)

#endif
