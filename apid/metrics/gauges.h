/*
 * Numbers that stand for themselves, as the other daemons tell them, and how all
 * of apid's numbers are called.
 */
#ifndef APID_METRICS_GAUGES_H
#define APID_METRICS_GAUGES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "apid/metrics/table.h"
#include "common/types/agent.h"
#include "common/types/conf.h"
#include "common/types/msg.h"

struct gauge { struct series_name id; double value; };

struct gauges {
	const struct conf_agent	*conf;		/* selects the rows */
	struct gauge		*gauge;
	size_t			 n;
	struct parent_status	 status;	/* has the daemons' names */
	struct agent_stats	 agent;		/* and services' */
};

void gauges_free(struct gauges *);
/* Those of a list that are numbers and have a row in metric.def. */
void gauges_stats(struct gauges *, const char *section, const struct strmap *);
/* The local health in the LAN and the WAN pool. */
void gauges_health(struct gauges *, const struct strmap *numbers);
/* What `status` has: of each daemon, the disk, the certificates. */
void gauges_status(struct gauges *, int64_t now_s);
/*
 * A gauge for each service that is down.  It goes when the service is back, so it
 * is nothing for programs that keep the last value that they heard.
 */
void gauges_down(struct gauges *);
void gauges_sort(struct gauges *);

/*
 * With the prefix, and for a gauge that is sent the host's name.  NULL: the
 * filters of the configuration leave it out.
 */
char *metrics_name(const struct conf_metrics *, const char *host,
    const char *name);

#endif
