/*
 * Totals of nodes and services.  See summary.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/response/summary.h"
#include "common/types/names.h"

static uint32_t
count_checks(const struct health_check_vec *checks, const char *status)
{
	uint32_t	 n = 0;

	for (size_t i = 0; i < checks->n; i++)
		n += strcmp(str_or(checks->item[i].status, ""), status) == 0;
	return n;
}

void
summary_add(struct summary_instances *all, const char *node,
    const struct node_service *service, const struct health_check_vec *checks)
{
	struct summary_instance	*x = VEC_ADD(all);

	x->node = str_or(node, "");
	x->service = service;
	x->passing = count_checks(checks, HEALTH_PASSING);
	x->warning = count_checks(checks, HEALTH_WARNING);
	x->critical = count_checks(checks, HEALTH_CRITICAL);
}

static const char *
name_of(const struct summary_instance *x)
{
	return str_or(x->service->service, "");
}

static int
by_service(const void *a, const void *b)
{
	const struct summary_instance	*x = a, *y = b;
	int				 c = strcmp(name_of(x), name_of(y));

	return c != 0 ? c : strcmp(x->node, y->node);
}

static int
by_text(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

/* Sorts the strings, and frees those that are repeated. */
static void
make_set(struct strs *s)
{
	size_t	 n = 1;

	if (s->n == 0)
		return;
	qsort(s->item, s->n, sizeof(*s->item), by_text);
	for (size_t i = 1; i < s->n; i++)
		if (strcmp(s->item[i], s->item[n - 1]) == 0)
			free(s->item[i]);
		else
			s->item[n++] = s->item[i];
	s->n = n;
}

static void
add_instance(struct service_summary *s, const struct summary_instance *x)
{
	const struct strs	*tags = &x->service->tags;
	const char		*source;

	for (size_t i = 0; i < tags->n; i++)
		strs_add(&s->tags, str_or(tags->item[i], ""));
	source = strmap_get(&x->service->meta, "external-source");
	if (!str_empty(source))
		strs_add(&s->sources, source);
	strs_add(&s->nodes, x->node);
	str_set(&s->kind, x->service->kind);
	s->instances++;
	s->passing += x->passing;
	s->warning += x->warning;
	s->critical += x->critical;
}

void
summary_services(struct summary_instances *all, struct service_summary_vec *out)
{
	struct service_summary	*s;
	size_t			 i = 0;

	if (all->n > 0)
		qsort(all->item, all->n, sizeof(*all->item), by_service);
	while (i < all->n) {
		s = VEC_ADD(out);
		s->name = xstrdup(name_of(&all->item[i]));
		for (; i < all->n &&
		    strcmp(name_of(&all->item[i]), s->name) == 0; i++)
			add_instance(s, &all->item[i]);
		make_set(&s->tags);
		make_set(&s->sources);
	}
	free(all->item);
	memset(all, 0, sizeof(*all));
}

void
summary_nodes(const struct node_info_vec *nodes, struct node_summary_vec *out)
{
	for (size_t i = 0; i < nodes->n; i++) {
		const struct node_info	*n = &nodes->item[i];
		struct node_summary	*s = VEC_ADD(out);

		s->node = xstrdup(n->node);
		s->address = xstrdup(n->address);
		for (size_t k = 0; k < n->services.n; k++)
			strs_add(&s->services,
			    str_or(n->services.item[k].service, ""));
		s->passing = count_checks(&n->checks, HEALTH_PASSING);
		s->warning = count_checks(&n->checks, HEALTH_WARNING);
		s->critical = count_checks(&n->checks, HEALTH_CRITICAL);
	}
}
