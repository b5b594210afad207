/*
 * dockd's lists of services; see containers.h.
 */
#include <stdlib.h>

#include "catalogd/agent/registry/agent_containers.h"
#include "catalogd/agent/registry/container_wait.h"
#include "catalogd/node/containers.h"
#include "catalogd/node/context.h"

/* After this long, containers that may be gone are removed from the catalog. */
#define FIRST_LIST_MS	60000

struct containers {
	struct catalogd	*catalogd;
	struct ev_timer	*deadline;
};

static void
end_wait(void *arg)
{
	struct catalogd	*c = arg;

	if (agent_containers_end_wait(c->agent))
		sync_full(c->sync, ev_now(c->ev));
	catalogd_wake(c);
}

struct containers *
containers_new(struct catalogd *c)
{
	struct containers	*all = xcalloc(1, sizeof(*all));

	all->catalogd = c;
	all->deadline = ev_timer_new(c->ev, end_wait, c);
	ev_timer_set(all->deadline, FIRST_LIST_MS);
	agent_containers_expect(c->agent);
	return all;
}

void
containers_free(struct containers *all)
{
	if (all != NULL)
		ev_timer_free(all->deadline);
	free(all);
}

void
containers_listed(struct containers *all, const struct imsg *m)
{
	struct container_list	 list;
	uint64_t		 now;

	if (all == NULL) {
		imsg_fault(m, "containers are not enabled");
		return;
	}
	if (!imsg_read(m, &container_list_schema, &list))
		return;
	now = ev_now(all->catalogd->ev);
	if (list.known &&
	    agent_containers_set(all->catalogd->agent, &list, now))
		sync_full(all->catalogd->sync, now);
	schema_clear(&container_list_schema, &list);
	end_wait(all->catalogd);
}
