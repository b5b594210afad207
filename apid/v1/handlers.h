/*
 * The handlers of the HTTP endpoints.
 *
 * H(name) below declares ep_name(), which apid/routes.c maps to a path.  When a
 * handler runs, the method and the route's own permission have been checked.
 * A typical handler has two halves:
 *
 *  1. ep_name() parses the query (rpc/query_options.h) or the body
 *     (http/body.h), and starts a call with ask_catalogd() (rpc/call.h).
 *  2. The call's callback decodes the result (rpc/decode.h) and replies
 *     (http/reply.h).  It does not run if the call fails.
 *
 * ep_catalog_nodes() in catalog.c is a short example.
 */
#ifndef APID_V1_HANDLERS_H
#define APID_V1_HANDLERS_H

#include <stdbool.h>

#include "apid/http/request.h"

/* Replies 401 and returns true if ACLs are disabled. */
bool refuse_without_acls(struct request *);
/* Replies 400 and returns true if the text of ACL rules has a NUL byte. */
bool refuse_nul_in_rules(struct request *, const void *rules, size_t len);
/*
 * Parses the body of a request that writes an ACL object.  The caller frees the
 * tree.  Replies 400 and returns NULL if the body or its Rules are malformed.
 */
struct json *acl_body_tree(struct request *);

#define HANDLERS(H)							\
	H(agent_self) H(agent_members) H(agent_services)		\
	H(agent_service) H(agent_checks) H(agent_register_service)	\
	H(agent_deregister_service) H(agent_register_check)		\
	H(agent_deregister_check) H(agent_check_status)			\
	H(agent_check_update) H(agent_maintenance)			\
	H(agent_service_maintenance) H(agent_join)			\
	H(agent_force_leave) H(agent_leave) H(agent_reload)		\
	H(disco_status) H(disco_dns_log) H(disco_checks) H(disco_recover) \
	H(disco_keyring_rotate) H(disco_ticket) H(disco_secure)		\
	H(disco_services) H(disco_sidecars) H(disco_dns_explain)	\
	H(disco_sidecar_report) H(disco_hints)				\
	H(disco_untold) H(disco_alone) H(disco_history) H(disco_ca_rotate) \
	H(disco_ca_join) H(disco_caller)				\
	H(catalog_register) H(catalog_deregister)			\
	H(catalog_datacenters) H(catalog_nodes) H(catalog_services)	\
	H(catalog_service) H(catalog_node) H(catalog_node_services)	\
	H(health_service) H(health_checks) H(health_node) H(health_state) \
	H(disco_conditions) H(disco_refused)				\
	H(status_leader) H(status_peers)				\
	H(operator_raft_configuration) H(operator_keyring)		\
	H(operator_raft_peer) H(operator_autopilot) H(operator_health)	\
	H(disco_downgrade) H(disco_maintenance)				\
	H(operator_transfer) H(operator_state) H(operator_usage)	\
	H(coordinate_datacenters) H(coordinate_nodes)			\
	H(coordinate_node) H(coordinate_update)				\
	H(event_fire) H(event_list)					\
	H(kv) H(session_create) H(session_destroy) H(session_renew)	\
	H(session_info) H(session_node) H(session_list) H(txn)		\
	H(kv_ttl) H(lease_register) H(lease_renew) H(lease_deregister)	\
	H(query) H(query_one)						\
	H(key_history) H(key_rollback) H(key_retention)			\
	H(disco_readers)						\
	H(disco_virtual) H(disco_calls) H(disco_writers) H(key_age)	\
	H(ui_nodes) H(ui_node) H(ui_services) H(ui_gateway_services)	\
	H(agent_metrics) H(agent_host) H(agent_monitor) H(agent_version) \
	H(agent_metrics_stream)						\
	H(agent_health) H(gateway_services) H(federation_states)	\
	H(federation_gateways) H(federation_state) H(discovery_chain)	\
	H(intentions) H(intention) H(intention_match) H(intention_check) \
	H(intention_exact) H(config_entry) H(config_write)		\
	H(acl_list) H(acl_create) H(acl_one) H(acl_by_name) H(acl_token) \
	H(acl_token_self) H(acl_bootstrap) H(acl_login) H(acl_logout)	\
	H(acl_replication) H(acl_authorize) H(agent_token)		\
	H(acl_templates) H(acl_template) H(acl_template_preview)	\
	H(acl_translate) H(acl_translate_token) H(old_acl_set)		\
	H(old_acl_destroy) H(old_acl_info) H(old_acl_clone) H(old_acl_list) \
	H(snapshot) H(none) H(profiles) H(connect_authorize)	\
	H(connect_roots) H(connect_config) H(connect_leaf)
#define HANDLER_PROTO(name) void ep_##name(struct request *);
HANDLERS(HANDLER_PROTO)
#undef HANDLER_PROTO

#endif
