/*
 * The set of overridden definitions; see overrides.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/overrides.h"

static int
override_cmp(const struct override *a, const struct override *b)
{
	return a->kind != b->kind ? (int)a->kind - (int)b->kind :
	    strcmp(a->id, b->id);
}
RB_GENERATE_INTERNAL(overrides, override, entry, override_cmp,
    static __attribute__((unused)))

struct override *
overrides_find(struct agent *a, enum id_kind kind, const char *id)
{
	struct override	key = { .kind = kind,
			    .id = (char *)(uintptr_t)str_or(id, "") };

	return RB_FIND(overrides, &a->overrides, &key);
}

void
overrides_add(struct agent *a, enum id_kind kind, const char *id,
    const char *reaped)
{
	struct override	*o = overrides_find(a, kind, id);

	if (a->files_pass != FILES_IDLE || (o != NULL && reaped == NULL))
		return;
	if (o == NULL) {
		o = xcalloc(1, sizeof(*o));
		o->kind = kind;
		o->id = xstrdup(id);
		RB_INSERT(overrides, &a->overrides, o);
	}
	str_set(&o->reaped, reaped);
	if (a->ops.overridden != NULL)
		a->ops.overridden(o, a->ops.arg);
}

struct override *
overrides_next(struct agent *a, struct override *o)
{
	return o == NULL ? RB_MIN(overrides, &a->overrides) :
	    RB_NEXT(overrides, &a->overrides, o);
}

void
overrides_clear(struct agent *a)
{
	struct override	*o;

	while ((o = RB_MIN(overrides, &a->overrides)) != NULL) {
		RB_REMOVE(overrides, &a->overrides, o);
		free(o->id);
		free(o->reaped);
		free(o);
	}
}
