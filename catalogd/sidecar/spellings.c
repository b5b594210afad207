/*
 * The limit on the spellings of an upstream's name; see spellings.h.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/sidecar/spellings.h"
#include "common/base/budget.h"
#include "common/base/util.h"

/* The budgets have no limit, and only count. */
struct spellings {
	struct budget	*upstreams;	/* by exact key */
	struct budget	*variants;	/* exact keys, by folded key */
};

/* Both identify a calling service and the name of its upstream. */
struct keys {
	char	*exact, *folded;
};

char *
spellings_key(const char *caller, const char *name, bool fold)
{
	char *key, *p;

	caller = str_or(caller, "");
	name = str_or(name, "");
	xasprintf(&key, "%zu %s %s", strlen(caller), caller, name);
	for (p = strchr(key, '\0') - strlen(name); fold && *p != '\0'; p++)
		*p = (char)tolower((unsigned char)*p);
	return key;
}

static struct keys
keys_of(const struct sidecar *sidecar, size_t i)
{
	const char *name = sidecar->upstreams.item[i].name;

	return (struct keys){
		.exact = spellings_key(sidecar->service, name, false),
		.folded = spellings_key(sidecar->service, name, true)
	};
}

/* Counts an upstream, or returns false if its spelling is one too many. */
static bool
add_upstream(struct spellings *all, const struct sidecar *sidecar, size_t i,
    uint64_t max)
{
	struct keys	keys = keys_of(sidecar, i);
	bool		known, fits;

	known = budget_used_by(all->upstreams, keys.exact) > 0;
	fits = known || budget_used_by(all->variants, keys.folded) < max;
	if (fits)
		budget_charge(all->upstreams, keys.exact, 1);
	if (fits && !known)
		budget_charge(all->variants, keys.folded, 1);
	free(keys.exact);
	free(keys.folded);
	return fits;
}

void
spellings_add(struct spellings *all, const struct sidecar *sidecar)
{
	for (size_t i = 0; i < sidecar->upstreams.n; i++)
		(void)add_upstream(all, sidecar, i, UINT64_MAX);
}

void
spellings_remove(struct spellings *all, const struct sidecar *sidecar)
{
	struct keys keys;

	for (size_t i = 0; i < sidecar->upstreams.n; i++) {
		keys = keys_of(sidecar, i);
		budget_release(all->upstreams, keys.exact, 1);
		if (budget_used_by(all->upstreams, keys.exact) == 0)
			budget_release(all->variants, keys.folded, 1);
		free(keys.exact);
		free(keys.folded);
	}
}

void
spellings_restrict(struct spellings *all, struct sidecar *sidecar,
    struct strs *problems)
{
	struct sidecar_upstream_vec	*list = &sidecar->upstreams;
	size_t				 n = 0;

	for (size_t i = 0; i < list->n; i++) {
		if (add_upstream(all, sidecar, i, SPELLINGS_MAX)) {
			list->item[n++] = list->item[i];
			continue;
		}
		if (n == i)
			xasprintf(VEC_ADD(problems), "the upstream \"%.200s\" "
			    "is not served, because this service has spelled "
			    "that name in %d other ways; use the same letter "
			    "case in all upstreams",
			    str_or(list->item[i].name, ""), SPELLINGS_MAX);
		schema_clear(&sidecar_upstream_schema, &list->item[i]);
	}
	list->n = n;
	spellings_remove(all, sidecar);
}

struct spellings *
spellings_new(void)
{
	struct spellings *all = xcalloc(1, sizeof(*all));

	all->upstreams = budget_new(0);
	all->variants = budget_new(0);
	return all;
}

void
spellings_free(struct spellings *all)
{
	budget_free(all->upstreams);
	budget_free(all->variants);
	free(all);
}
