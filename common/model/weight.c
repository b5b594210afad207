/*
 * The weights of services and checks.  See weight.h.
 */
#include <string.h>

#include "common/base/util.h"
#include "common/model/weight.h"
#include "common/schema/walk.h"
#include "common/types/agent.h"
#include "common/types/names.h"
#include "common/types/rpc.h"

#define STRING_HEADER	3	/* bytes that msgpack puts before a name or tag */
#define INDEXES		16	/* bytes by which the two Raft indexes can grow */

#define STRING_MEMORY	32	/* the smallest allocation */
#define TAG_INDEX_MEMORY 176	/* a posting and a bucket, without their text */

/* The bytes of memory that count as one encoded byte. */
#define DECODED_RATIO	2
#define INDEX_RATIO	4

static size_t
units(size_t bytes, size_t unit)
{
	return (bytes + unit - 1) / unit;
}

static size_t
larger(size_t a, size_t b)
{
	return a > b ? a : b;
}

/* Returns the memory that a decoded value points to, apart from long text. */
static size_t
memory_of(enum schema_kind kind, const struct schema *sub, const void *p)
{
	const struct any_vec		*v = p;
	const struct schema_field	*f;
	size_t				 n = 0, size;
	bool				 map = kinds[kind].shape == SHAPE_MAP;
	void				*item;

	if (!value_points(kind, sub, p))
		return 0;
	if (kind == K_PTR)
		return sub->size + memory_of(K_STRUCT, sub, *(void *const *)p);
	if (kind == K_STRUCT) {
		for (f = sub->fields; f < sub->fields + sub->nfields; f++)
			n += memory_of(f->kind, f->sub,
			    (const char *)p + f->off);
		return n;
	}
	if (kinds[kind].shape == SHAPE_VALUE)
		return STRING_MEMORY;
	size = item_size(kind, sub);
	for (size_t i = 0; i < v->n; i++) {
		item = item_at(v, i, size);
		n += size + (map ? STRING_MEMORY : 0) +
		    memory_of(kinds[kind].elem, sub,
		    map ? pair_value(item) : item);
	}
	return n;
}

static size_t
tags_memory(const struct strs *tags)
{
	return tags->n * (sizeof(*tags->item) + STRING_MEMORY);
}

/* The index of tags has a copy of the service's name for each of them. */
static size_t
index_memory(const struct node_service *svc)
{
	size_t	n = svc->tags.n *
		    (TAG_INDEX_MEMORY + strlen(str_or(svc->service, "")));

	for (size_t i = 0; i < svc->tags.n; i++)
		n += strlen(str_or(svc->tags.item[i], ""));
	return n;
}

static size_t
copied_bytes(const char *name, const struct strs *tags)
{
	size_t	n = STRING_HEADER + strlen(str_or(name, ""));

	for (size_t i = 0; i < tags->n; i++)
		n += STRING_HEADER + strlen(str_or(tags->item[i], ""));
	return n;
}

size_t
weight_of_service(const struct node_service *svc)
{
	struct node_service	bare = *svc;	/* borrowed */
	size_t			encoded, memory;

	bare.create_index = bare.modify_index = 0;
	encoded = INDEXES + schema_size(&node_service_schema, &bare);
	memory = larger(index_memory(svc) / INDEX_RATIO,
	    memory_of(K_STRUCT, &node_service_schema, svc) / DECODED_RATIO);
	return units(larger(encoded, memory), WEIGHT_SERVICE_BYTES);
}

size_t
weight_of_check(const struct health_check *c, const struct node_service *svc,
    const struct check_def *def)
{
	struct health_check	 bare = *c;	/* borrowed */
	const struct strs	*tags = svc != NULL ? &svc->tags :
				    &c->service_tags;
	size_t			 n = INDEXES, memory;

	n += copied_bytes(svc != NULL ? svc->service : c->service_name, tags);
	bare.service_name = NULL;
	bare.service_tags = (struct strs){ 0 };
	bare.create_index = bare.modify_index = 0;
	/* All valid states weigh the same, so that a failure needs no room. */
	if (strlen(str_or(c->status, "")) < strlen(HEALTH_CRITICAL))
		bare.status = (char *)(uintptr_t)HEALTH_CRITICAL;
	n += schema_size(&health_check_schema, &bare);
	/* The other fields of a check have no lists or maps. */
	memory = tags_memory(tags) +
	    memory_of(K_STRUCT, &check_definition_schema, &c->definition);
	if (def != NULL) {
		n += schema_size_lean(&check_def_schema, def);
		memory += memory_of(K_STRUCT, &check_def_schema, def);
	}
	return units(larger(n, units(memory, DECODED_RATIO)),
	    WEIGHT_CHECK_BYTES);
}

size_t
weight_check_gain(const struct node_service *before,
    const struct node_service *after)
{
	size_t	encoded, memory;

	encoded = weight_gain(copied_bytes(before->service, &before->tags),
	    copied_bytes(after->service, &after->tags));
	memory = weight_gain(tags_memory(&before->tags),
	    tags_memory(&after->tags));
	return units(larger(encoded, units(memory, DECODED_RATIO)),
	    WEIGHT_CHECK_BYTES);
}
