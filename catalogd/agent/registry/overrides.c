/*
 * The set of overridden definitions; see overrides.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/overrides.h"
#include "catalogd/agent/registry/second_id.h"
#include "common/model/check_id.h"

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

/* The caller frees the key. */
static char *
key_of_check(const struct health_check *chk)
{
	char	*first = check_id_first(chk);
	char	*key = first != NULL ? xstrdup(chk->check_id) :
		    check_id_second(chk->check_id, chk->service_id);

	free(first);
	return key;
}

void
overrides_add_check(struct agent *a, const struct health_check *chk)
{
	const struct local_check	*copy = second_id_find(a, chk);
	char				*key;

	if (copy != NULL && copy->source == AGENT_FILE) {
		overrides_add(a, ID_OF_CHECK, chk->check_id, NULL);
		return;
	}
	key = key_of_check(chk);
	overrides_add(a, ID_OF_CHECK, key, NULL);
	free(key);
}

bool
overrides_has_check(struct agent *a, const struct health_check *chk)
{
	char		*key = key_of_check(chk);
	const bool	 found = overrides_find(a, ID_OF_CHECK, key) != NULL;

	free(key);
	return found;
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
