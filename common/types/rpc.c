/*
 * The tables of the server RPC.
 */
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "common/types/rpc.h"
#include "common/base/util.h"

SCHEMA_DEFINE(cause, CAUSE)
SCHEMA_DEFINE(history_row, HISTORY_ROW)
SCHEMA_DEFINE(history_note, HISTORY_NOTE)
SCHEMA_DEFINE(query_head, QUERY_HEAD)
SCHEMA_DEFINE(query_meta, QUERY_META_ALL)
SCHEMA_DEFINE(query_source, QUERY_SOURCE)
SCHEMA_DEFINE(rpc_request_header, RPC_REQUEST_HEADER)
SCHEMA_DEFINE(rpc_response_header, RPC_RESPONSE_HEADER)
SCHEMA_DEFINE(locality, LOCALITY)
SCHEMA_DEFINE(node, NODE)
SCHEMA_DEFINE(service_address, SERVICE_ADDRESS)
SCHEMA_DEFINE(service_port, SERVICE_PORT)
SCHEMA_DEFINE(service_weights, SERVICE_WEIGHTS)
SCHEMA_DEFINE(mesh_gateway, MESH_GATEWAY)
SCHEMA_DEFINE(expose, EXPOSE)
SCHEMA_DEFINE(transparent_proxy, TRANSPARENT_PROXY)
SCHEMA_DEFINE(access_logs, ACCESS_LOGS)
SCHEMA_DEFINE(envoy_extension, ENVOY_EXTENSION)
SCHEMA_DEFINE(proxy_config, PROXY_CONFIG)
SCHEMA_DEFINE(service_connect, SERVICE_CONNECT)
SCHEMA_DEFINE(node_service, NODE_SERVICE)
SCHEMA_DEFINE(service_node, SERVICE_NODE)
SCHEMA_DEFINE(check_definition, CHECK_DEFINITION)
SCHEMA_DEFINE(health_check, HEALTH_CHECK)
SCHEMA_DEFINE(check_service_node, CHECK_SERVICE_NODE)
SCHEMA_DEFINE(coordinate, COORDINATE)
SCHEMA_DEFINE(summary_page, SUMMARY_PAGE)
SCHEMA_DEFINE(dc_request, DC_REQUEST)
SCHEMA_DEFINE(usage_request, USAGE_REQUEST)
SCHEMA_DEFINE(service_request, SERVICE_REQUEST)
SCHEMA_DEFINE(node_request, NODE_REQUEST)
SCHEMA_DEFINE(checks_request, CHECKS_REQUEST)
SCHEMA_DEFINE(register_request, REGISTER_REQUEST)
SCHEMA_DEFINE(deregister_request, DEREGISTER_REQUEST)
SCHEMA_DEFINE(coordinate_update, COORDINATE_UPDATE)
SCHEMA_DEFINE(event_fire_request, EVENT_FIRE_REQUEST)
SCHEMA_DEFINE(service_dump_request, SERVICE_DUMP_REQUEST)
SCHEMA_DEFINE(indexed_nodes, INDEXED_NODES)
SCHEMA_DEFINE(indexed_services, INDEXED_SERVICES)
SCHEMA_DEFINE(service_name, SERVICE_NAME)
SCHEMA_DEFINE(indexed_service_list, INDEXED_SERVICE_LIST)
SCHEMA_DEFINE(gateway_service, GATEWAY_SERVICE)
SCHEMA_DEFINE(indexed_gateway_services, INDEXED_GATEWAY_SERVICES)
SCHEMA_DEFINE(indexed_service_nodes, INDEXED_SERVICE_NODES)
SCHEMA_DEFINE(node_services, NODE_SERVICES)
SCHEMA_DEFINE(indexed_node_services, INDEXED_NODE_SERVICES)
SCHEMA_DEFINE(node_service_list, NODE_SERVICE_LIST)
SCHEMA_DEFINE(indexed_node_service_list, INDEXED_NODE_SERVICE_LIST)
SCHEMA_DEFINE(history_request, HISTORY_REQUEST)
SCHEMA_DEFINE(history_report, HISTORY_REPORT)
SCHEMA_DEFINE(indexed_history, INDEXED_HISTORY)
SCHEMA_DEFINE(node_info, NODE_INFO)
SCHEMA_DEFINE(indexed_node_dump, INDEXED_NODE_DUMP)
SCHEMA_DEFINE(summary_totals, SUMMARY_TOTALS)
SCHEMA_DEFINE(node_summary, NODE_SUMMARY)
SCHEMA_DEFINE(indexed_node_summaries, INDEXED_NODE_SUMMARIES)
SCHEMA_DEFINE(service_summary, SERVICE_SUMMARY)
SCHEMA_DEFINE(indexed_service_summaries, INDEXED_SERVICE_SUMMARIES)
SCHEMA_DEFINE(indexed_health_checks, INDEXED_HEALTH_CHECKS)
SCHEMA_DEFINE(indexed_check_service_nodes, INDEXED_CHECK_SERVICE_NODES)
SCHEMA_DEFINE(list_index_request, LIST_INDEX_REQUEST)
SCHEMA_DEFINE(service_index, SERVICE_INDEX)
SCHEMA_DEFINE(node_coordinate, NODE_COORDINATE)
SCHEMA_DEFINE(indexed_coordinates, INDEXED_COORDINATES)
SCHEMA_DEFINE(datacenter_map, DATACENTER_MAP)
SCHEMA_DEFINE(keyring_request, KEYRING_REQUEST)
SCHEMA_DEFINE(keyring_response, KEYRING_RESPONSE)
SCHEMA_DEFINE(keyring_responses, KEYRING_RESPONSES)
SCHEMA_DEFINE(raft_server, RAFT_SERVER)
SCHEMA_DEFINE(snapshot_request, SNAPSHOT_REQUEST)
SCHEMA_DEFINE(snapshot_response, SNAPSHOT_RESPONSE)
SCHEMA_DEFINE(raft_stats, RAFT_STATS)
SCHEMA_DEFINE(raft_configuration, RAFT_CONFIGURATION)

/* Loops over the fields add to this pointer, so it must not be NULL. */
static const struct schema_field no_fields[1];
struct schema empty_schema = {
	.name = "empty", .fields = no_fields, .size = sizeof(struct empty)
};

struct locality *
locality_dup(const struct locality *l)
{
	struct locality	*copy;

	if (l == NULL)
		return NULL;
	copy = xmalloc(sizeof(*copy));
	schema_copy(&locality_schema, copy, l);
	return copy;
}

bool
query_encode(struct schema *s, const void *obj, struct wbuf *w)
{
	size_t	 index = schema_offset(s, "MinQueryIndex");
	size_t	 wait = schema_offset(s, "MaxQueryTime");
	char	*copy;

	if (index == SIZE_MAX || wait == SIZE_MAX)
		return false;
	copy = xmalloc(s->size);
	memcpy(copy, obj, s->size);
	memset(copy + index, 0, sizeof(uint64_t));
	memset(copy + wait, 0, sizeof(int64_t));
	schema_encode_lean(s, copy, w);
	free(copy);
	return true;
}
