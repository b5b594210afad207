/*
 * The table of metrics.  See table.h.
 */
#include <string.h>

#include "apid/metrics/table.h"
#include "common/base/util.h"
#include "common/response/consul_version.h"

#define FIRST_MINOR	8	/* every agent has what Consul 1.8 has */

static const struct metric_row events[METRICS] = {
#define COUNTER(id, name, label, since, where)				\
	{ name, TYPE_COUNTER, LABEL_##label, since, WHERE_##where },
#define SUMMARY(id, name, label, since, where)				\
	{ name, TYPE_SUMMARY, LABEL_##label, since, WHERE_##where },
#define GAUGE(...)
#define TOTAL(...)
#include "common/privsep/metric.def"
};

static const struct metric_row polled[] = {
#define COUNTER(...)
#define SUMMARY(...)
#define GAUGE(name, label, since)					\
	{ name, TYPE_GAUGE, LABEL_##label, since, WHERE_AGENTS },
#define TOTAL(name, label, since)					\
	{ name, TYPE_TOTAL, LABEL_##label, since, WHERE_AGENTS },
#include "common/privsep/metric.def"
};

static const struct {
	const char	*key;
	unsigned	 since;
} labels[] = {
	[LABEL_DAEMON] = { "daemon", FIRST_MINOR },
	[LABEL_DATACENTER] = { "datacenter", 9 },
	[LABEL_DATACENTER_KIND] = { "datacenter", 9 },
	[LABEL_KIND] = { "kind", FIRST_MINOR },
	[LABEL_LIMIT] = { "limit", FIRST_MINOR },
	[LABEL_NETWORK] = { "network", 13 },
	[LABEL_NODE] = { "node", FIRST_MINOR },
	[LABEL_SERVER_TYPE] = { "server_type", 14 },
	[LABEL_SERVICE] = { "service", FIRST_MINOR },
	[LABEL_STATUS] = { "status", FIRST_MINOR },
	[LABEL_VERSION] = { "version", 9 },
	[LABEL_ROUTE] = { "method", FIRST_MINOR }
};

static bool
follows(const struct conf_agent *agent, unsigned minor)
{
	return minor <= FIRST_MINOR ||
	    consul_version_minor(agent->version) >= minor;
}

const struct metric_row *
metric_row_of(enum metric id)
{
	return &events[id];
}

const struct metric_row *
metric_row_find(const char *name)
{
	for (size_t i = 0; i < NELEM(polled); i++)
		if (strcmp(polled[i].name, name) == 0)
			return &polled[i];
	return NULL;
}

bool
metric_row_shown(const struct metric_row *row, const struct conf_agent *agent)
{
	return (agent->server || row->where != WHERE_SERVERS) &&
	    follows(agent, row->since);
}

bool
metric_row_labeled(const struct metric_row *row, const struct conf_agent *agent)
{
	return row->label != LABEL_NONE &&
	    follows(agent, labels[row->label].since);
}

bool
metric_row_is_process(const struct metric_row *row)
{
	return strncmp(row->name, "process_", strlen("process_")) == 0;
}

static void
add_label(struct series_name *id, const char *key, const char *value)
{
	id->label[id->nlabels].key = key;
	id->label[id->nlabels++].value = value;
}

struct series_name
metric_row_series(const struct metric_row *row, const struct conf_agent *agent,
    const char *value)
{
	struct series_name	id = {
		.row = row, .name = row->name,
		.nlabels = metric_row_labeled(row, agent) ? 1 : 0,
		.label = { { labels[row->label].key, value } }
	};

	if (row->label == LABEL_DATACENTER ||
	    row->label == LABEL_DATACENTER_KIND)
		id.label[0].value = str_or(agent->datacenter, "");
	if (row->label == LABEL_DATACENTER_KIND)
		add_label(&id, "kind", value);
	if (row->label == LABEL_VERSION)
		add_label(&id, "pre_release", "");
	return id;
}
