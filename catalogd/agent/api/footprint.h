/*
 * The footprint of a request is the part of the agent that it reads or changes.
 *
 * Requests that share a commit are all validated before the first is applied.
 * Their footprints must therefore not overlap.  Otherwise one of them could be
 * refused although its files were written, or could write the wrong ones.
 */
#ifndef CATALOGD_AGENT_API_FOOTPRINT_H
#define CATALOGD_AGENT_API_FOOTPRINT_H

#include "catalogd/agent/registry/agent.h"

/* A zeroed footprint is empty. */
struct footprint {
	/* Of services and checks.  A service's ID covers its present checks. */
	struct strs	 ids;
	size_t		 services, checks;	/* the most that quotas gain */
};

/*
 * These fill in an empty footprint for the body of a request, which need not be
 * valid.  They return false if the request can reach further, for example to a
 * sidecar's ports or to another service's check.
 */
bool footprint_of_service(struct agent *, const void *, struct footprint *);
bool footprint_of_check(struct agent *, const void *, struct footprint *);
bool footprint_of_service_removal(struct agent *, const void *,
    struct footprint *);
bool footprint_of_check_removal(struct agent *, const void *,
    struct footprint *);
bool footprint_of_maintenance(struct agent *, const void *, struct footprint *);

/*
 * Returns true if a request of that caller has the same result before and after
 * the earlier ones, whose footprints have been added up.
 */
bool footprint_is_independent(const struct agent *, const struct acl *,
    const struct footprint *, const struct footprint *earlier);
void footprint_add(struct footprint *sum, const struct footprint *);
void footprint_clear(struct footprint *);

#endif
