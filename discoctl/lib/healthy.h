/*
 * The count of a service's healthy instances, and how far a list from the
 * catalog can be trusted.
 *
 * An instance is healthy if DNS would return it: no check of it or of its node
 * is critical, and with dns_config.only_passing none has a warning.  Last
 * resorts do not count.
 */
#ifndef DISCOCTL_LIB_HEALTHY_H
#define DISCOCTL_LIB_HEALTHY_H

#include <stdint.h>

#include "discoctl/lib/ctl.h"

/* The exit statuses of a command that answers a question. */
enum healthy_verdict { HEALTHY_YES, HEALTHY_UNKNOWN, HEALTHY_NO };

/* A later state overrides an earlier one. */
enum healthy_state {
	HEALTHY_PASSING, HEALTHY_WARNING, HEALTHY_CRITICAL, HEALTHY_MAINTENANCE
};

/* These filters select the instances that have such a check. */
#define HEALTHY_FILTER_CRITICAL	"Checks.Status == critical"
#define HEALTHY_FILTER_FAILING	HEALTHY_FILTER_CRITICAL \
				" or Checks.Status == warning"

enum healthy_state healthy_check_state(const struct json *check);
/* Returns true for the checks of a host's membership and of its maintenance. */
bool healthy_covers_host(const struct json *check);
/* Returns the reason for a critical serfHealth. */
const char *healthy_node_failure(const struct json *check);
/* Returns false for a sidecar, and for the servers' own service. */
bool healthy_stands_alone(const struct json *service);
/* Returns the state of a row of /v1/health/service. */
enum healthy_state healthy_instance_state(const struct json *row);

/* Whether an instance with a warning is healthy. */
enum healthy_rule {
	HEALTHY_AS_DNS,		/* as in the agent's DNS, or else by default */
	HEALTHY_WITH_WARNINGS,
	HEALTHY_ONLY_PASSING
};

/* Applies a rule.  It queries the agent to replace HEALTHY_AS_DNS if needed. */
bool healthy_accepts(struct ctl *, enum healthy_rule *, enum healthy_state);

/* The reasons to distrust a list.  They are bits. */
enum {
	HEALTHY_STALE = 1,	/* No leader has confirmed it. */
	HEALTHY_SHORTENED = 2,	/* ACLs may have removed rows. */
	HEALTHY_DENIED = 4,	/* They hide the whole service. */
	HEALTHY_UNPROVEN = 8	/* The agent cannot say whether they have. */
};

/*
 * Appends the target's datacenter to a path, and makes the read consistent
 * unless the user gave -stale.
 */
void healthy_add_target(const struct ctl *, char **path);
/*
 * Returns the doubts about a response with the instances or checks of a
 * service, or with NULL of all services.  It may send requests, but prints
 * nothing.  The last two bits come only with HEALTHY_SHORTENED.
 */
unsigned healthy_doubts(struct ctl *, const struct answer *,
    const char *service);
/* Prints a warning for each doubt on standard error. */
void healthy_warn(struct ctl *, unsigned doubts, const char *service);

/*
 * Reads the instances of a service, or with NULL of all, whose agents give the
 * hint "down".  A failure leaves the list empty, because older servers and Consul
 * have none.  The caller frees the response.
 */
void healthy_fetch_hints(struct ctl *, const char *service, struct answer *);
/* Returns true if that list has the row of /v1/health/service. */
bool healthy_is_hinted(const struct answer *hints, const struct json *row);

struct healthy_query {
	const char		*service;
	const struct strs	*tags;		/* all are needed; or NULL */
	enum healthy_rule	 rule;
};

struct healthy_count {
	size_t		 healthy, total;
	unsigned	 doubts;
};

/* Returns the path that lists the instances.  The caller frees it. */
char *healthy_path(const struct ctl *, const struct healthy_query *);
/* Counts the instances in the response to that path. */
struct healthy_count healthy_count_rows(struct ctl *,
    const struct healthy_query *, const struct answer *);
/* Does both.  It returns -1 after an error, which it prints as request(). */
int healthy_fetch(struct ctl *, const struct healthy_query *, const char *what,
    struct healthy_count *);
/*
 * Returns a service's number of instances in /v1/internal/ui/services, which is
 * sorted by name, and advances the list to that service.
 */
int64_t healthy_seek_count(const struct json **row, const char *name);
/*
 * Decides whether at least min instances are healthy.  A stale list never gives
 * a yes.  A shortened list never gives a no, and it gives a yes only if the
 * visible instances are enough, because hidden ones cannot lower the count.
 */
enum healthy_verdict healthy_at_least(const struct healthy_count *,
    uint64_t min);

#endif
