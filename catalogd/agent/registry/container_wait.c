/*
 * The wait for containers; see container_wait.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/container_wait.h"
#include "catalogd/agent/registry/remembered.h"
#include "common/types/names.h"

const char *
container_in_id(const char *id)
{
	static const char *const prefixes[] = {
		CONTAINER_ID_PREFIX, "service:" CONTAINER_ID_PREFIX,
		SERVICE_MAINTENANCE CONTAINER_ID_PREFIX
	};

	for (size_t i = 0; i < NELEM(prefixes); i++)
		if (strncmp(str_or(id, ""), prefixes[i],
		    strlen(prefixes[i])) == 0)
			return id + strlen(prefixes[i]);
	return NULL;
}

bool
container_is_pending(const struct container_list *list, const char *id)
{
	const char	*name = container_in_id(id);
	size_t		 len = name != NULL ? strcspn(name, ":") : 0;

	for (size_t i = 0; name != NULL && i < list->pending.n; i++)
		if (strncmp(list->pending.item[i], name, len) == 0 &&
		    list->pending.item[i][len] == '\0')
			return true;
	return false;
}

void
agent_containers_expect(struct agent *a)
{
	a->containers = xcalloc(1, sizeof(*a->containers));
	a->containers->waiting = true;
}

bool
agent_containers_awaits(const struct agent *a, const char *id)
{
	return a->containers != NULL && container_in_id(id) != NULL &&
	    (a->containers->waiting || container_is_pending(&a->containers->list, id));
}

bool
agent_containers_end_wait(struct agent *a)
{
	if (!a->containers->waiting)
		return false;
	a->containers->waiting = false;
	agent_remember_end(a);
	return true;
}

void
agent_containers_free(struct agent *a)
{
	if (a->containers == NULL)
		return;
	schema_clear(&container_list_schema, &a->containers->list);
	strs_clear(&a->containers->refusals);
	free(a->containers);
}
