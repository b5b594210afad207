/*
 * The spellings of a service's name, each with its number of instances.  See
 * store_spelling.h.
 */
#include "catalogd/server/store/store_spelling.h"

#include <stdlib.h>
#include <string.h>

#include "catalogd/server/store/store_i.h"
#include "common/base/util.h"

struct spelling {
	RB_ENTRY(spelling)	 entry;
	const char		*name;
	size_t			 count;
	char			 text[];	/* the bytes of name */
};

static int
spelling_cmp(const struct spelling *a, const struct spelling *b)
{
	return strcmp(a->name, b->name);
}

RB_GENERATE_INTERNAL(spelling_tree, spelling, entry, spelling_cmp,
    __attribute__((unused)) static)

static void
report(const struct spelling *x, struct changes *ch)
{
	changes_name(ch, VIEW_SERVICE, x->name, x->count > 0);
	changes_add(ch, WATCH_SERVICE_NAMES, "");
}

void
spelling_add(struct service_set *set, const char *name, struct changes *ch)
{
	struct spelling key = { .name = str_or(name, "") }, *x;
	size_t size = strlen(key.name) + 1;

	if ((x = RB_FIND(spelling_tree, &set->spellings, &key)) == NULL) {
		x = xcalloc(1, sizeof(*x) + size);
		x->name = memcpy(x->text, key.name, size);
		RB_INSERT(spelling_tree, &set->spellings, x);
	}
	if (++x->count == 1)
		report(x, ch);
}

void
spelling_remove(struct service_set *set, const char *name, struct changes *ch)
{
	struct spelling key = { .name = str_or(name, "") };
	struct spelling *x = RB_FIND(spelling_tree, &set->spellings, &key);

	if (--x->count > 0)
		return;
	report(x, ch);
	RB_REMOVE(spelling_tree, &set->spellings, x);
	free(x);
}

static struct spelling *
first_spelling(const struct store *s, const char *service)
{
	struct service_set *set = set_find(s, service);

	return set != NULL ? RB_MIN(spelling_tree, &set->spellings) : NULL;
}

void
store_each_spelling(const struct store *s, const char *service,
    store_name_fn *fn, void *arg)
{
	struct spelling *x = first_spelling(s, service);

	while (x != NULL && fn(x->name, arg) && store_visit(s))
		x = RB_NEXT(spelling_tree, NULL, x);
}

const char *
store_only_spelling(const struct store *s, const char *service)
{
	struct spelling *x = first_spelling(s, service);

	return x != NULL && RB_NEXT(spelling_tree, NULL, x) == NULL ?
	    x->name : NULL;
}
