/*
 * Sample values for any field of a schema, for the tests that follow each field
 * of a service through the programs.
 */
#ifndef TESTS_UNIT_SERVICE_FIELDS_H
#define TESTS_UNIT_SERVICE_FIELDS_H

#include "common/base/util.h"
#include "common/schema/walk.h"
#include "tests/unit/common_unit.h"

/* Gives a zero value a sample.  A struct gets one in its first field. */
static inline void
sample_set(enum schema_kind kind, struct schema *sub, void *p)
{
	if (kinds[kind].shape != SHAPE_VALUE) {
		p = vec_add(p, item_size(kind, sub));
		if (kinds[kind].shape == SHAPE_MAP) {
			*pair_key(p) = xstrdup("key");
			p = pair_value(p);
		}
		sample_set(kinds[kind].elem, sub, p);
	} else if (kind == K_PTR) {
		*(void **)p = xcalloc(1, sub->size);
		sample_set(K_STRUCT, sub, *(void **)p);
	} else if (kind == K_STRUCT)
		sample_set(sub->fields[0].kind, sub->fields[0].sub,
		    (char *)p + sub->fields[0].off);
	else if (kind == K_STR)
		*(char **)p = xstrdup("sample");
	else if (kind == K_BOOL)
		*(bool *)p = true;
	else {
		ck_assert_msg(kind == K_INT || kind == K_UINT || kind == K_DUR,
		    "there is no sample for the kind %d", kind);
		*(int64_t *)p = 7;
	}
}

/* Replaces the field's value in the struct by a sample. */
static inline void
sample_field(const struct schema_field *f, void *obj)
{
	value_clear(f->kind, f->sub, (char *)obj + f->off);
	sample_set(f->kind, f->sub, (char *)obj + f->off);
}

#endif
