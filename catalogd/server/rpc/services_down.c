/*
 * The search for services without a healthy instance; see services_down.h.
 */
#include <stdlib.h>
#include <strings.h>

#include "catalogd/server/rpc/services_down.h"
#include "catalogd/server/store/store_spelling.h"
#include "catalogd/server/store/store_term.h"
#include "common/base/util.h"
#include "common/types/names.h"

/* Finding a service by its check costs as much as examining this many. */
#define SUSPECT_COST	4

struct search {
	const struct store	*store;
	/* The service of each critical instance.  The names are borrowed. */
	struct { const char **item; size_t n; bool set; } suspects;
	const struct node	*node;		/* whose instances are all added */
	struct strs		*names;
	size_t			 ndown;
	bool			 healthy;	/* the last instance was */
};

/* ---- one service ---- */

static bool
see_check(const struct node *, const struct health_check *c, void *arg)
{
	struct search	*s = arg;

	s->healthy = !str_equal(c->status, HEALTH_CRITICAL);
	return s->healthy;
}

/* The first healthy instance ends the walk. */
static bool
see_instance(const struct node *, const struct node_service *svc, void *arg)
{
	struct search	*s = arg;

	s->healthy = true;
	store_each_instance_check(svc, see_check, s);
	return !s->healthy;
}

/* The agent keeps the first spelling that its caller may read. */
static bool
add_spelling(const char *name, void *names)
{
	strs_add(names, name);
	return true;
}

static bool
see_service(const char *name, void *arg)
{
	struct search	*s = arg;

	s->healthy = false;
	store_each_service(s->store, NULL, name, see_instance, s);
	if (!s->healthy && s->ndown++ < SERVICES_DOWN_NAMED)
		store_each_spelling(s->store, name, add_spelling, s->names);
	return true;
}

/* ---- the services that have a critical instance ---- */

static bool
has_few_suspects(const struct search *s)
{
	return s->suspects.n <= store_count_names(s->store) / SUSPECT_COST;
}

static bool
add_suspect(const struct node *, const struct node_service *svc, void *arg)
{
	struct search	*s = arg;

	*(const char **)VEC_ADD(&s->suspects) = store_instance_name(svc);
	return has_few_suspects(s);
}

static bool
see_critical(const struct node *n, const struct health_check *c, void *arg)
{
	struct search			*s = arg;
	const struct node_service	*svc;

	if (n == s->node)
		return true;
	if (!str_empty(c->service_id) &&
	    (svc = store_service(s->store, n->node, c->service_id)) != NULL)
		(void)add_suspect(n, svc, s);
	else {
		s->node = n;
		store_each_service(s->store, n->node, NULL, add_suspect, s);
	}
	return has_few_suspects(s);
}

static int
name_cmp(const void *a, const void *b)
{
	return strcasecmp(*(const char *const *)a, *(const char *const *)b);
}

/* Examines each service once, in the order of store_each_name(). */
static void
see_suspects(struct search *s)
{
	const char	**name = s->suspects.item;

	qsort((void *)name, s->suspects.n, sizeof(*name), name_cmp);
	for (size_t i = 0; i < s->suspects.n; i++)
		if (i == 0 || name[i] != name[i - 1])
			(void)see_service(name[i], s);
}

size_t
services_down(const struct store *store, struct strs *names)
{
	const struct term	critical = { TERM_STATUS, NULL, HEALTH_CRITICAL };
	struct search		s = { .store = store, .names = names };

	store_each_check_with(store, &critical, see_critical, &s);
	if (!has_few_suspects(&s))
		store_each_name(store, see_service, &s);
	else if (s.suspects.n > 0)
		see_suspects(&s);
	free((void *)s.suspects.item);
	return s.ndown;
}
