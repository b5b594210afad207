/*
 * The search for external checks that need an agent; see external_demand.h.
 */
#include "catalogd/agent/external/row.h"
#include "catalogd/node/external_demand.h"
#include "catalogd/server/store/store_term.h"
#include "common/base/util.h"

#define ESM_SERVICE	"consul-esm"	/* its default name */

struct search {
	const struct store		*store;
	const struct health_check	*found;
	size_t				 rows;
	bool				 foreign;
};

static bool
search_continues(struct search *s)
{
	return !s->foreign && ++s->rows < EXTERNAL_DEMAND_ROWS;
}

static bool
visit_esm(const struct node *node, const struct node_service *esm, void *arg)
{
	struct search *s = arg;

	(void)node;
	(void)esm;
	s->foreign = true;
	return false;
}

static bool
visit_check(const struct node *node, const struct health_check *row, void *arg)
{
	struct search	*s = arg;
	bool		 has_target = external_row_has_target(row);

	(void)node;
	if (external_row_is_from_agent(row) ||
	    (has_target && str_empty(row->output)))
		s->found = row;
	else if (has_target)
		s->foreign = true;
	return search_continues(s);
}

static bool
visit_node(const struct node *node, void *arg)
{
	struct search *s = arg;

	store_each_check(s->store, node->node, visit_check, s);
	return search_continues(s);
}

const struct health_check *
external_demand(const struct store *store)
{
	const struct term	external = {
		TERM_NODE_META, EXTERNAL_NODE_META, "true"
	};
	struct search		s = { .store = store };

	store_each_service(store, NULL, ESM_SERVICE, visit_esm, &s);
	store_each_node_with(store, &external, visit_node, &s);
	return s.foreign ? NULL : s.found;
}
