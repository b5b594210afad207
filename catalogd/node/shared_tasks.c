/*
 * The tasks for the checks of shared instances; see shared_tasks.h.
 *
 * A task's row is made for it.  It has the check's definition, and its secret in
 * place of the notes.  The node is the same for all, because a check's ID is
 * unique and is all that is known after its removal.
 */
#include <ctype.h>
#include <stdlib.h>

#include "catalogd/agent/external/rendezvous.h"
#include "catalogd/agent/external/row.h"
#include "catalogd/node/shared_tasks.h"
#include "common/base/util.h"
#include "common/types/lease.h"
#include "common/types/names.h"

/* Returns the live server that has written the last result, or NULL. */
static const char *
last_writer(const struct shared_tasks *s, const struct health_check *row)
{
	for (size_t i = 0; i < s->servers->n; i++)
		if (external_row_is_from(row, s->servers->item[i]))
			return s->servers->item[i];
	return NULL;
}

/*
 * An application that reports its own failure gets no second opinion.  If it
 * failed only some probes, one of the servers would usually see it pass.
 */
static enum task_role
role_of(const struct shared_tasks *s, const char *id,
    const struct health_check *row)
{
	const char *writer = last_writer(s, row);

	if (str_equal(writer != NULL ? writer : rendezvous_owner(s->servers, id),
	    s->node))
		return TASK_OWNER;
	if (writer == NULL)
		return TASK_NONE;
	if (!str_equal(row->status, HEALTH_CRITICAL))
		return tasks_is_failing(s->tasks, id) ? TASK_OVERRULED : TASK_NONE;
	return external_output_is_verdict(row->output) ? TASK_NONE : TASK_SECOND;
}

void
shared_tasks_update(struct shared_tasks *s, const char *check_id)
{
	const struct shared_check *c = store_shared_check(s->store, check_id);
	struct health_check	 row = { 0 };	/* borrows its fields */
	char			 node[] = LEASE_NODE_PREFIX, *id;

	if (c != NULL) {
		row = *c->row;
		row.service_tags = (struct strs){ 0 };
		row.definition = c->definition;
		row.notes = c->secret;
	}
	row.node = node;
	row.check_id = xstrdup(check_id);
	for (char *p = row.check_id; *p != '\0'; p++)
		*p = (char)tolower((unsigned char)*p);
	id = external_row_id(&row);
	if (external_row_has_target(&row) && shared_check_is_probed(c) &&
	    external_row_unsupported(&row) == NULL)
		tasks_set_role(s->tasks, id, &row, role_of(s, id, &row));
	else
		tasks_remove(s->tasks, id);
	free(id);
	free(row.check_id);
}

static bool
update_check(const struct shared_check *c, void *arg)
{
	if (shared_check_is_probed(c))
		shared_tasks_update(arg, c->row->check_id);
	return true;
}

void
shared_tasks_update_all(struct shared_tasks *s)
{
	store_each_shared_check(s->store, update_check, s);
}

void
shared_tasks_report(const struct txn_request *txn, struct shared_report *report)
{
	const struct health_check	*row;
	struct shared_result		*result;

	*report = (struct shared_report){ 0 };
	str_set(&report->datacenter, txn->datacenter);
	str_set(&report->cause.by, txn->cause.by);
	for (size_t i = 0; i < txn->ops.n; i++) {
		if (txn->ops.item[i].check == NULL)
			continue;
		row = &txn->ops.item[i].check->check;
		result = VEC_ADD(&report->results);
		str_set(&result->check_id, row->check_id);
		str_set(&result->secret, row->notes);
		str_set(&result->status, row->status);
		str_set(&result->output, row->output);
		result->index = row->modify_index;
		/* A deregistration directly follows its check. */
		result->deregister = i + 1 < txn->ops.n &&
		    txn->ops.item[i + 1].service != NULL;
	}
}
