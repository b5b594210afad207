/*
 * The rows of common/privsep/metric.def, and the names and labels of series.
 */
#ifndef APID_METRICS_TABLE_H
#define APID_METRICS_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/privsep/metric.h"
#include "common/types/conf.h"

enum metric_type { TYPE_COUNTER, TYPE_SUMMARY, TYPE_GAUGE, TYPE_TOTAL };

enum metric_label {
	LABEL_NONE, LABEL_DAEMON, LABEL_KIND, LABEL_LIMIT, LABEL_NETWORK,
	LABEL_NODE, LABEL_SERVER_TYPE, LABEL_SERVICE, LABEL_STATUS,
	LABEL_DATACENTER,
	LABEL_DATACENTER_KIND,	/* two labels: datacenter and kind */
	LABEL_VERSION,		/* two labels: version and pre_release */
	LABEL_ROUTE		/* two labels: method and path */
};

enum metric_where { WHERE_AGENTS, WHERE_SERVERS, WHERE_USED };

struct metric_row {
	const char		*name;
	enum metric_type	 type : 8;
	enum metric_label	 label : 8;
	uint8_t			 since;
	enum metric_where	 where : 8;
};

/* Identifies a series.  The strings are borrowed. */
struct series_name {
	const struct metric_row	*row;
	const char		*name;		/* without the prefix */
	size_t			 nlabels;
	struct { const char *key, *value; } label[2];
};

const struct metric_row *metric_row_of(enum metric);
/* Returns the row of a gauge or a total, or NULL. */
const struct metric_row *metric_row_find(const char *name);
/* Returns true if an agent with this role and "version" key has the metric. */
bool metric_row_shown(const struct metric_row *, const struct conf_agent *);
/* Returns true if it has the row's label too, which a later Consul may add. */
bool metric_row_labeled(const struct metric_row *, const struct conf_agent *);
/* Returns true for the "process_" metrics, which only Prometheus gets. */
bool metric_row_is_process(const struct metric_row *);
/* Returns the name of the row's series with that value of its label. */
struct series_name metric_row_series(const struct metric_row *,
    const struct conf_agent *, const char *value);

#endif
