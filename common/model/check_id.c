/*
 * Second IDs of checks; see check_id.h.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/model/check_id.h"
#include "common/model/check_kind.h"
#include "common/model/definition.h"

#define SEPARATOR	":for:"
#define NO_SERVICE	"_node"
#define PART_MAX	480	/* Two parts and a position fit DEF_ID_MAX. */
#define HASH_LEN	17

static char *
shorten(const char *id)
{
	const size_t	 len = strlen(id);
	char		*part;

	if (len <= PART_MAX)
		return xstrdup(id);
	xasprintf(&part, "%.*s-%016" PRIx64, PART_MAX - HASH_LEN, id,
	    hash_bytes(id, len, 0));
	return part;
}

char *
check_id_second_prefix(const char *id)
{
	char	*part = shorten(str_or(id, "")), *prefix;

	xasprintf(&prefix, "%s" SEPARATOR, part);
	free(part);
	return prefix;
}

char *
check_id_second(const char *id, const char *service_id)
{
	char	*prefix = check_id_second_prefix(id);
	char	*service = shorten(str_or(service_id, NO_SERVICE)), *second;

	xasprintf(&second, "%s%s", prefix, service);
	free(prefix);
	free(service);
	return second;
}

/* Returns the part of the first len bytes that precedes the suffix, or NULL. */
static char *
strip_suffix(const char *id, size_t len, const char *suffix)
{
	const size_t	n = strlen(suffix);

	return len > n && memcmp(id + len - n, suffix, n) == 0 ?
	    xstrndup(id, len - n) : NULL;
}

char *
check_id_first(const struct health_check *chk)
{
	const char	*id = str_or(chk->check_id, "");
	const char	*tilde = strrchr(id, '~');
	char		*suffix, *first;

	if (strstr(id, SEPARATOR) == NULL)
		return NULL;
	suffix = check_id_second("", chk->service_id);
	first = strip_suffix(id, strlen(id), suffix);
	if (first == NULL && tilde != NULL &&
	    strspn(tilde + 1, "0123456789") == strlen(tilde + 1))
		first = strip_suffix(id, (size_t)(tilde - id), suffix);
	free(suffix);
	return first;
}

/* ---- definitions ---- */

/* The result borrows its fields. */
static struct check_def
test_of(const struct check_def *d)
{
	struct check_def	test = *d;

	test.id = test.name = test.notes = test.status = NULL;
	test.service_id = test.token = NULL;
	check_def_raise(&test);
	return test;
}

bool
check_def_same_test(const struct check_def *x, const struct check_def *y)
{
	const struct check_def	a = test_of(x), b = test_of(y);

	return schema_equal(&check_def_schema, &a, &b);
}

struct use {
	char			*id;
	struct check_def	*def;
	size_t			 position;	/* from 1, across all services */
};

struct uses {
	struct use	*item;
	size_t		 n;
};

/* Appends the checks of a service, with the IDs that they would get. */
static void
uses_add(struct uses *all, const struct service_def *d)
{
	const struct check_def	**defs;
	const size_t		  n = service_def_checks(d, &defs);
	struct node_service	  svc = { .id = xstrdup(str_or(d->id,
				      str_or(d->name, ""))) };
	struct health_check	  chk;

	svc.service = svc.id;
	all->item = xreallocarray(all->item, all->n + n + 1, sizeof(*all->item));
	for (size_t i = 0; i < n; i++) {
		service_check_resolve(&svc, defs[i], i, n, &chk);
		all->item[all->n] = (struct use){ xstrdup(chk.check_id),
		    (struct check_def *)(uintptr_t)defs[i], all->n + 1 };
		all->n++;
		schema_clear(&health_check_schema, &chk);
	}
	free(svc.id);
	free(defs);
}

static void
uses_clear(struct uses *all)
{
	for (size_t i = 0; i < all->n; i++)
		free(all->item[i].id);
	free(all->item);
}

void
service_def_name_checks(struct service_def *d)
{
	struct uses	all = { 0 };

	uses_add(&all, d);
	for (size_t i = 0; i < all.n; i++)
		str_set(&all.item[i].def->id, all.item[i].id);
	uses_clear(&all);
}

/* Of the uses of one ID, the last sorts first. */
static int
use_cmp(const void *a, const void *b)
{
	const struct use	*x = a, *y = b;
	const int		 order = strcasecmp(x->id, y->id);

	if (order != 0)
		return order;
	return (x->position < y->position) - (x->position > y->position);
}

void
service_def_separate_checks(struct service_def *d,
    const struct service_def *other)
{
	struct uses		 all = { 0 };
	const struct use	*last = NULL;
	size_t			 own;
	char			*second;

	uses_add(&all, d);
	own = all.n;
	if (other != NULL)
		uses_add(&all, other);
	qsort(all.item, all.n, sizeof(*all.item), use_cmp);
	for (const struct use *u = all.item; u < all.item + all.n; u++) {
		if (last == NULL || strcasecmp(u->id, last->id) != 0)
			last = u;
		if (u->position > own || (last->position <= own &&
		    (u == last || check_def_same_test(u->def, last->def))))
			continue;
		second = check_id_second(u->id, str_or(d->id, d->name));
		free(u->def->id);
		xasprintf(&u->def->id, "%s~%zu", second, u->position);
		free(second);
	}
	uses_clear(&all);
}

static bool
is_form_of(const struct check_def *d, const char *first)
{
	const size_t	n = strlen(first);

	return d != NULL && d->id != NULL && strncmp(d->id, first, n) == 0 &&
	    (d->id[n] == '\0' ||
	    strncmp(d->id + n, SEPARATOR, strlen(SEPARATOR)) == 0);
}

bool
service_def_replaces(const struct service_def *d, const struct health_check *chk)
{
	char	*first = check_id_first(chk);
	bool	 found = first != NULL && is_form_of(d->check, first);

	for (size_t i = 0; first != NULL && !found && i < d->checks.n; i++)
		found = is_form_of(&d->checks.item[i], first);
	free(first);
	return found;
}
