/*
 * The tables of configuration.
 */
#include <stddef.h>

#include "common/base/util.h"
#include "common/types/conf.h"

SCHEMA_DEFINE(conf_agent, CONF_AGENT_)
SCHEMA_DEFINE(conf_pool, CONF_POOL)
SCHEMA_DEFINE(conf_gossip, CONF_GOSSIP_)
SCHEMA_DEFINE(conf_tls, CONF_TLS)
SCHEMA_DEFINE(conf_enroll, CONF_ENROLL)
SCHEMA_DEFINE(conf_rpc, CONF_RPC_)
SCHEMA_DEFINE(conf_acl, CONF_ACL_)
SCHEMA_DEFINE(conf_ca, CONF_CA)
SCHEMA_DEFINE(conf_ignored, CONF_IGNORED)
SCHEMA_DEFINE(conf_rates, CONF_RATES)
SCHEMA_DEFINE(conf_catalog, CONF_CATALOG_)
SCHEMA_DEFINE(conf_checkd, CONF_CHECKD_)
SCHEMA_DEFINE(dns_ttl, DUR_PAIR_)
SCHEMA_DEFINE(conf_dns, CONF_DNS_)
SCHEMA_DEFINE(conf_metrics, CONF_METRICS)
SCHEMA_DEFINE(conf_http, CONF_HTTP_)
SCHEMA_DEFINE(exec_command, EXEC_COMMAND)
SCHEMA_DEFINE(conf_exec, CONF_EXEC_)
SCHEMA_DEFINE(container_command, CONTAINER_COMMAND)
SCHEMA_DEFINE(conf_dock, CONF_DOCK_)
SCHEMA_DEFINE(check_def, CHECK_DEF_FIELDS)
SCHEMA_DEFINE(service_def, SERVICE_DEF)

const char *
conf_collector(const struct conf_metrics *m, enum collector which)
{
	const char	*address[COLLECTORS] = {
		[COLLECTOR_STATSD] = m->statsd,
		[COLLECTOR_STATSITE] = m->statsite,
		[COLLECTOR_DOGSTATSD] = m->dogstatsd
	};

	return str_empty(address[which]) ? NULL : address[which];
}
