/*
 * The limit on the spellings of an upstream's name; see spellings.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/sidecar/spellings.h"
#include "common/base/limit.h"
#include "common/base/util.h"
#include "common/model/owner.h"

static void
count(struct limit *all, const struct sidecar *sidecar, bool add)
{
	for (size_t i = 0; i < sidecar->upstreams.n; i++) {
		const char *name = str_or(sidecar->upstreams.item[i].name, "");
		char *pair = owner_of_pair(sidecar->service, name);

		(add ? limit_add : limit_subtract)(all, pair, name, 1);
		free(pair);
	}
}

void
spellings_add(struct limit *all, const struct sidecar *sidecar)
{
	count(all, sidecar, true);
}

void
spellings_remove(struct limit *all, const struct sidecar *sidecar)
{
	count(all, sidecar, false);
}

/* Counts an upstream, or returns false if its spelling is one too many. */
static bool
admit(struct limit *all, const char *caller, const char *name)
{
	char	*pair = owner_of_pair(caller, name);
	bool	 fits = limit_admits(all, pair, name, 1);

	if (fits)
		limit_add(all, pair, name, 1);
	free(pair);
	return fits;
}

bool
spellings_restrict(struct limit *all, struct sidecar *sidecar,
    struct strs *problems)
{
	struct sidecar_upstream_vec	*list = &sidecar->upstreams;
	const size_t			 wanted = list->n;
	size_t				 n = 0;

	for (size_t i = 0; i < list->n; i++) {
		if (admit(all, sidecar->service,
		    str_or(list->item[i].name, ""))) {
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
	return n == wanted;
}
