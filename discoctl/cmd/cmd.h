/*
 * Entry points of the commands other than "acl", "login", "logout" and "why".
 * See struct command for the calling convention.
 */
#ifndef DISCOCTL_CMD_CMD_H
#define DISCOCTL_CMD_CMD_H

#include "discoctl/lib/ctl.h"

#define AUTOPILOT_STATE_PATH	"/v1/operator/autopilot/state"

int cmd_adopt(struct ctl *, int, char **);
int cmd_agent(struct ctl *, int, char **);
int cmd_autopilot_get(struct ctl *, int, char **);
int cmd_autopilot_set(struct ctl *, int, char **);
int cmd_autopilot_state(struct ctl *, int, char **);
int cmd_ca_get(struct ctl *, int, char **);
int cmd_ca_set(struct ctl *, int, char **);
int cmd_catalog_datacenters(struct ctl *, int, char **);
int cmd_catalog_nodes(struct ctl *, int, char **);
int cmd_catalog_services(struct ctl *, int, char **);
int cmd_checks(struct ctl *, int, char **);
int cmd_dns_log(struct ctl *, int, char **);
int cmd_config_delete(struct ctl *, int, char **);
int cmd_config_list(struct ctl *, int, char **);
int cmd_config_read(struct ctl *, int, char **);
int cmd_config_write(struct ctl *, int, char **);
int cmd_event(struct ctl *, int, char **);
int cmd_exec(struct ctl *, int, char **);
int cmd_force_leave(struct ctl *, int, char **);
int cmd_health(struct ctl *, int, char **);
int cmd_history(struct ctl *, int, char **);
int cmd_info(struct ctl *, int, char **);
int cmd_join(struct ctl *, int, char **);
int cmd_keygen(struct ctl *, int, char **);
int cmd_keyring(struct ctl *, int, char **);
int cmd_kv_delete(struct ctl *, int, char **);
int cmd_kv_export(struct ctl *, int, char **);
int cmd_kv_get(struct ctl *, int, char **);
int cmd_kv_history(struct ctl *, int, char **);
int cmd_kv_import(struct ctl *, int, char **);
int cmd_kv_purge_history(struct ctl *, int, char **);
int cmd_kv_put(struct ctl *, int, char **);
int cmd_kv_retention_delete(struct ctl *, int, char **);
int cmd_kv_retention_list(struct ctl *, int, char **);
int cmd_kv_retention_set(struct ctl *, int, char **);
int cmd_kv_rollback(struct ctl *, int, char **);
int cmd_intention_check(struct ctl *, int, char **);
int cmd_intention_create(struct ctl *, int, char **);
int cmd_intention_delete(struct ctl *, int, char **);
int cmd_intention_get(struct ctl *, int, char **);
int cmd_intention_list(struct ctl *, int, char **);
int cmd_intention_match(struct ctl *, int, char **);
int cmd_leave(struct ctl *, int, char **);
int cmd_list_peers(struct ctl *, int, char **);
int cmd_raft_leader(struct ctl *, int, char **);
int cmd_lock(struct ctl *, int, char **);
int cmd_maint(struct ctl *, int, char **);
int cmd_downgrade(struct ctl *, int, char **);
int cmd_manual(struct ctl *, int, char **);
int cmd_members(struct ctl *, int, char **);
int cmd_monitor(struct ctl *, int, char **);
int cmd_query_delete(struct ctl *, int, char **);
int cmd_query_list(struct ctl *, int, char **);
int cmd_query_set(struct ctl *, int, char **);
int cmd_recover(struct ctl *, int, char **);
int cmd_reload(struct ctl *, int, char **);
int cmd_remove_peer(struct ctl *, int, char **);
int cmd_rtt(struct ctl *, int, char **);
int cmd_secure(struct ctl *, int, char **);
int cmd_services_deregister(struct ctl *, int, char **);
int cmd_services_register(struct ctl *, int, char **);
int cmd_snapshot_consul(struct ctl *, int, char **);
int cmd_snapshot_inspect(struct ctl *, int, char **);
int cmd_snapshot_restore(struct ctl *, int, char **);
int cmd_snapshot_save(struct ctl *, int, char **);
int cmd_status(struct ctl *, int, char **);
int cmd_ticket(struct ctl *, int, char **);
int cmd_tls_ca_create(struct ctl *, int, char **);
int cmd_tls_cert_create(struct ctl *, int, char **);
int cmd_tls_list(struct ctl *, int, char **);
int cmd_tls_join(struct ctl *, int, char **);
int cmd_tls_rotate(struct ctl *, int, char **);
int cmd_top(struct ctl *, int, char **);
int cmd_transfer_leader(struct ctl *, int, char **);
int cmd_usage_instances(struct ctl *, int, char **);
int cmd_validate(struct ctl *, int, char **);
int cmd_version(struct ctl *, int, char **);
int cmd_watch(struct ctl *, int, char **);

/*
 * Validates the -node, -service and -tag expressions of "event" and "exec".
 * Prints an error and returns false if one is invalid.
 */
bool event_filters_good(const char *node, const char *service,
    const char *tag);

#endif
