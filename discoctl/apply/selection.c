/*
 * Counts the instances of queries before and after a plan.  See selection.h.
 */
#include <stdlib.h>

#include "common/base/util.h"
#include "discoctl/apply/object.h"
#include "discoctl/apply/selection.h"
#include "discoctl/lib/prepared.h"

/* A query before or after its update. */
struct side {
	struct prepared_query	 query;
	struct healthy_count	 count;
	const char		*doubt;		/* why it can have more, or NULL */
};

static bool
has_failover(const struct prepared_query *q)
{
	return q->service.failover.nearest_n > 0 ||
	    q->service.failover.datacenters.n > 0;
}

static bool
count_side(struct ctl *c, struct side *s)
{
	if (!prepared_has_variables(&s->query) &&
	    prepared_count(c, &s->query.service, &s->count) == -1)
		return false;
	if (!str_empty(s->query.template.type))
		s->doubt = "a template's instances can depend on the name";
	else if (has_failover(&s->query))
		s->doubt = "those of other datacenters are not counted";
	else if ((s->count.doubts & HEALTHY_SHORTENED) != 0)
		s->doubt = "the token may not read all of them";
	return true;
}

/* Returns false if the update is refused. */
static bool
report(const struct plan *p, const struct change *c, const struct side *old,
    const struct side *new)
{
	char	*from = prepared_selection(&old->query.service);
	char	*to = prepared_selection(&new->query.service);
	bool	 certain = new->doubt == NULL &&
	    str_empty(old->query.template.type) &&
	    old->count.healthy > new->count.healthy;

	if (certain)
		plan_fail(p, c->wanted->file, "the query would go from %zu "
		    "healthy instance%s (%s) to %zu (%s), so nothing was "
		    "changed; update the file, or add -min=0",
		    old->count.healthy, old->count.healthy == 1 ? "" : "s",
		    from, new->count.healthy, to);
	else
		fprintf(stderr, "Warning: %s/%s: the query may lose its healthy "
		    "instances. It will select %s, and %s.\n", p->dir,
		    c->wanted->file, to, str_or(new->doubt, old->doubt));
	free(to);
	free(from);
	return !certain;
}

static bool
compare_sides(const struct plan *p, const struct change *c, struct side *old,
    struct side *new, uint64_t min)
{
	if (schema_equal(&query_service_schema, &old->query.service,
	    &new->query.service) && schema_equal(&query_template_schema,
	    &old->query.template, &new->query.template))
		return true;
	if (!count_side(p->ctl, new))
		return false;
	if (new->count.healthy >= min)
		return true;
	if (!count_side(p->ctl, old))
		return false;
	return (old->doubt == NULL && old->count.healthy <=
	    new->count.healthy) || report(p, c, old, new);
}

bool
selection_check(const struct plan *p, uint64_t min)
{
	bool	good = true;

	for (size_t i = 0; i < p->changes.n && min > 0; i++) {
		const struct change	*c = &p->changes.item[i];
		struct side		 old = { 0 }, new = { 0 };

		if (c->kind != ITEM_QUERY || c->action != ACTION_UPDATE)
			continue;
		object_query(c->stored, &old.query);
		object_query(c->wanted, &new.query);
		if (!compare_sides(p, c, &old, &new, min))
			good = false;
		schema_clear(&prepared_query_schema, &old.query);
		schema_clear(&prepared_query_schema, &new.query);
	}
	return good;
}
