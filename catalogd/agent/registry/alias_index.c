/*
 * The index of alias checks; see alias_index.h.
 */
#include <string.h>
#include <strings.h>

#include "catalogd/agent/registry/alias_index.h"

bool
alias_is_remote(const struct agent *a, const struct local_check *c)
{
	return c->kind == CHECK_ALIAS && !str_empty(c->def.alias_node) &&
	    strcasecmp(c->def.alias_node, a->conf.node_name) != 0;
}

const char *
alias_target(const struct local_check *c)
{
	return str_or(c->def.alias_service, "");
}

static int
target_cmp(const struct local_check *a, const struct local_check *b)
{
	int	c = strcmp(alias_target(a), alias_target(b));

	return c != 0 ? c : local_check_cmp(a, b);
}
RB_GENERATE(alias_targets, local_check, by_target, target_cmp)

void
alias_set_stale(struct agent *a, struct local_check *c, bool stale)
{
	if (stale && !c->alias_stale)
		TAILQ_INSERT_TAIL(&a->aliases->stale, c, stale_entry);
	else if (!stale && c->alias_stale)
		TAILQ_REMOVE(&a->aliases->stale, c, stale_entry);
	c->alias_stale = stale;
	if (!stale)
		c->alias_visits = 0;
}

void
alias_set_indexed(struct agent *a, struct local_check *c, bool indexed)
{
	fair_queue_remove(&c->alias_turn);
	if (indexed && !c->alias_indexed)
		RB_INSERT(alias_targets, &a->aliases->targets, c);
	else if (!indexed && c->alias_indexed)
		RB_REMOVE(alias_targets, &a->aliases->targets, c);
	c->alias_indexed = indexed;
	alias_set_stale(a, c, indexed);
}

void
alias_start(struct agent *a, struct local_check *c)
{
	if (alias_is_remote(a, c))
		strs_add(&a->aliases->remote_changes, c->chk.check_id);
	else if (c->kind == CHECK_ALIAS)
		alias_set_indexed(a, c, true);
}

void
alias_stop(struct agent *a, struct local_check *c)
{
	if (alias_is_remote(a, c))
		strs_add(&a->aliases->remote_changes, c->chk.check_id);
	alias_set_indexed(a, c, false);
	acl_drop(c->alias_acl);
	c->alias_acl = NULL;
}

struct local_check *
alias_next(struct local_check *c)
{
	struct local_check	*next = RB_NEXT(alias_targets, NULL, c);

	return next != NULL && strcmp(alias_target(next), alias_target(c)) == 0 ?
	    next : NULL;
}

struct local_check *
alias_to_visit(struct agent *a, const char *service_id, int level)
{
	char			 first[] = "";
	struct local_check	*c, key = {
		.chk.check_id = first,
		.def.alias_service = (char *)(uintptr_t)service_id
	};

	c = RB_NFIND(alias_targets, &a->aliases->targets, &key);
	if (c == NULL || strcmp(alias_target(c), service_id) != 0 ||
	    c->alias_visits >= level)
		return NULL;
	c->alias_visits = level;
	return c;
}

void
alias_service_changed(struct agent *a, const char *service_id)
{
	struct local_check	*c;

	if (a->aliases->all_stale)
		return;
	/* Every alias shows the checks of the node. */
	if (str_empty(service_id)) {
		a->aliases->all_stale = true;
		RB_FOREACH(c, alias_targets, &a->aliases->targets)
			alias_set_stale(a, c, true);
		return;
	}
	for (c = alias_to_visit(a, service_id, 1); c != NULL; c = alias_next(c))
		alias_set_stale(a, c, true);
}

void
alias_check_changed(struct agent *a, struct local_check *c)
{
	if (c->alias_indexed)
		alias_set_stale(a, c, true);
	alias_service_changed(a, c->chk.service_id);
}
