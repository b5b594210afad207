/*
 * Counting of a datacenter's services and instances; see usage.h.
 */
#include "common/response/usage.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"

SCHEMA_DEFINE(mesh_usage, MESH_USAGE)
SCHEMA_DEFINE(service_usage, SERVICE_USAGE)
SCHEMA_DEFINE(indexed_usage, INDEXED_USAGE)

void
usage_count_add(struct usage_count *c, const struct node_service *s)
{
	const char	*name = str_or(s->service, "");
	size_t		 at = schema_offset(&mesh_usage_schema,
			    s->connect.native ? "connect-native" :
			    str_or(s->kind, ""));

	*(const char **)VEC_ADD(&c->names) = name;
	c->usage.billable += str_empty(s->kind) && strcmp(name, "consul") != 0;
	if (at != SIZE_MAX)
		++*(uint64_t *)(void *)((char *)&c->usage.mesh + at);
}

static int
name_cmp(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

void
usage_count_finish(struct usage_count *c, size_t nodes,
    struct service_usage *usage)
{
	const char	**names = c->names.item;

	*usage = c->usage;
	usage->nodes = nodes;
	usage->instances = c->names.n;
	if (c->names.n > 0)
		qsort((void *)names, c->names.n, sizeof(*names), name_cmp);
	for (size_t i = 0; i < c->names.n; i++)
		usage->services += i == 0 || strcmp(names[i - 1], names[i]) != 0;
	free((void *)names);
}
