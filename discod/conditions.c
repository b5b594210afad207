/*
 * The node's list of conditions.  See conditions.h.
 */
#include "common/base/duration.h"
#include "common/privsep/condition.h"
#include "discod/conditions.h"

void
node_conditions_take(struct kid *k, const struct imsg *m)
{
	schema_clear(&condition_report_schema, &k->conditions);
	if (imsg_read(m, &condition_report_schema, &k->conditions))
		node_conditions_publish(k->parent);
}

void
node_conditions_forget(struct kid *k)
{
	schema_clear(&condition_report_schema, &k->conditions);
	if (k->proc == PROC_CATALOGD)
		schema_clear(&condition_report_schema, &k->parent->published);
}

/* Several workers of a daemon can report one condition of the cluster. */
static void
add_all(struct condition_report *r, const struct condition_report *from,
    const char *node)
{
	struct condition_report	full = { 0 };
	size_t			i;

	for (i = 0; i < from->conditions.n; i++)
		condition_report_add(&full, &from->conditions.item[i], node);
	condition_report_merge(r, &full);
	schema_clear(&condition_report_schema, &full);
}

void
node_conditions(struct parent *p, struct condition_report *r)
{
	const char		*node = p->cfg.agent.node_name;
	struct condition_report	 own = { 0 };
	const struct kid	*k;

	conditions_list(&own, ev_hrtime() / NS_PER_MS);
	add_all(r, &own, node);
	schema_clear(&condition_report_schema, &own);
	for (k = p->kids; k < p->kids + p->nkids; k++) {
		add_all(r, &k->conditions, node);
		if (k->state == KID_DOWN || k->state == KID_STARTING)
			condition_report_skip(r, k->name,
			    "The daemon is not running on %s.", node);
	}
	if (p->cfg.agent.server && p->cfg.catalog.snapshot_interval == 0)
		condition_report_skip(r, SKIPPED_BACKUPS, "Automatic backups "
		    "are off on %s, so the age of its last backup is unknown.",
		    node);
	condition_report_sort(r);
}

void
node_conditions_publish(struct parent *p)
{
	const struct kid	*k = &p->kids[PROC_CATALOGD];
	struct condition_report	 r = { 0 };

	if (!p->cfg.agent.server || k->state != KID_RUNNING || k->ipc == NULL)
		return;
	node_conditions(p, &r);
	if (!schema_equal(&condition_report_schema, &r, &p->published))
		ipc_send_schema(k->ipc, IMSG_NODE_REPORT, 0,
		    &condition_report_schema, &r);
	schema_clear(&condition_report_schema, &p->published);
	p->published = r;
}

void
node_conditions_free(struct parent *p)
{
	size_t	i;

	for (i = 0; i < p->nkids; i++)
		node_conditions_forget(&p->kids[i]);
}
