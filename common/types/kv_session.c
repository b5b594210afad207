/*
 * The tables of what servers keep beside the catalog.
 */
#include <stddef.h>

#include <string.h>

#include "common/base/util.h"
#include "common/types/kv_session.h"

SCHEMA_DEFINE(dir_entry, DIR_ENTRY)
SCHEMA_DEFINE(kvs_request, KVS_REQUEST)
SCHEMA_DEFINE(key_request, KEY_REQUEST)
SCHEMA_DEFINE(key_list_request, KEY_LIST_REQUEST)
SCHEMA_DEFINE(indexed_dir_entries, INDEXED_DIR_ENTRIES)
SCHEMA_DEFINE(indexed_keys, INDEXED_KEYS)
SCHEMA_DEFINE(tombstone_request, TOMBSTONE_REQUEST)
SCHEMA_DEFINE(service_check_ref, SERVICE_CHECK_REF)
SCHEMA_DEFINE(session, SESSION)
SCHEMA_DEFINE(session_request, SESSION_REQUEST)
SCHEMA_DEFINE(session_id_request, SESSION_ID_REQUEST)
SCHEMA_DEFINE(indexed_sessions, INDEXED_SESSIONS)
SCHEMA_DEFINE(txn_kv, TXN_KV)
SCHEMA_DEFINE(txn_node, TXN_NODE)
SCHEMA_DEFINE(txn_service, TXN_SERVICE)
SCHEMA_DEFINE(txn_check, TXN_CHECK)
SCHEMA_DEFINE(txn_session, TXN_SESSION)
SCHEMA_DEFINE(txn_op, TXN_OP)
SCHEMA_DEFINE(txn_request, TXN_REQUEST)
SCHEMA_DEFINE(txn_read_request, TXN_READ_REQUEST)
SCHEMA_DEFINE(txn_result, TXN_RESULT)
SCHEMA_DEFINE(txn_error, TXN_ERROR)
SCHEMA_DEFINE(txn_response, TXN_RESPONSE)
SCHEMA_DEFINE(txn_read_response, TXN_READ_RESPONSE)
SCHEMA_DEFINE(query_template, QUERY_TEMPLATE)
SCHEMA_DEFINE(query_failover, QUERY_FAILOVER)
SCHEMA_DEFINE(query_service, QUERY_SERVICE)
SCHEMA_DEFINE(query_dns, QUERY_DNS)
SCHEMA_DEFINE(prepared_query, PREPARED_QUERY)
SCHEMA_DEFINE(query_request, QUERY_REQUEST)
SCHEMA_DEFINE(query_id_request, QUERY_ID_REQUEST)
SCHEMA_DEFINE(indexed_queries, INDEXED_QUERIES)
SCHEMA_DEFINE(query_execute_request, QUERY_EXECUTE_REQUEST)
SCHEMA_DEFINE(query_remote_request, QUERY_REMOTE_REQUEST)
SCHEMA_DEFINE(query_execute_response, QUERY_EXECUTE_RESPONSE)
SCHEMA_DEFINE(query_explain_response, QUERY_EXPLAIN_RESPONSE)
SCHEMA_DEFINE(autopilot_config, AUTOPILOT_CONFIG)
SCHEMA_DEFINE(autopilot_request, AUTOPILOT_REQUEST)
SCHEMA_DEFINE(healthy_server, HEALTHY_SERVER)
SCHEMA_DEFINE(server_health, SERVER_HEALTH)
SCHEMA_DEFINE(raft_server_request, RAFT_SERVER_REQUEST)
SCHEMA_DEFINE(transfer_answer, TRANSFER_ANSWER)
SCHEMA_DEFINE(raft_recover_request, RAFT_RECOVER_REQUEST)
SCHEMA_DEFINE(raft_recover_answer, RAFT_RECOVER_ANSWER)

enum query_order
query_order(const char *near)
{
	if (str_empty(near))
		return QUERY_ORDER_RANDOM;
	return strcmp(near, "_ip") == 0 ? QUERY_ORDER_CLIENT :
	    QUERY_ORDER_GIVEN;
}
