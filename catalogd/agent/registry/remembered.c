/*
 * Remembered states; see remembered.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/remembered.h"

static int
remembered_cmp(const struct remembered *a, const struct remembered *b)
{
	return strcmp(a->id, b->id);
}
RB_GENERATE_INTERNAL(remembered_states, remembered, entry, remembered_cmp,
    static __attribute__((unused)))

void
agent_remember(struct agent *a, const char *id, const char *status,
    const char *output, uint64_t left_ms)
{
	struct remembered	*r;

	if (str_empty(id) || !check_status_valid(status) ||
	    agent_remembered(a, id) != NULL)
		return;
	r = xcalloc(1, sizeof(*r));
	r->id = xstrdup(id);
	r->status = xstrdup(status);
	r->output = xstrdup(str_or(output, ""));
	r->left_ms = left_ms;
	RB_INSERT(remembered_states, &a->remembered, r);
}

void
agent_remember_end(struct agent *a)
{
	struct remembered	*r, *next;

	RB_FOREACH_SAFE(r, remembered_states, &a->remembered, next) {
		RB_REMOVE(remembered_states, &a->remembered, r);
		free(r->id);
		free(r->status);
		free(r->output);
		free(r);
	}
}

const struct remembered *
agent_remembered(struct agent *a, const char *id)
{
	struct remembered	 key = { .id = (char *)(uintptr_t)id };

	return RB_FIND(remembered_states, &a->remembered, &key);
}

struct remembered *
agent_remembered_next(struct agent *a, struct remembered *r)
{
	return r == NULL ? RB_MIN(remembered_states, &a->remembered) :
	    RB_NEXT(remembered_states, &a->remembered, r);
}
