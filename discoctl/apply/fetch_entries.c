/*
 * Reads the stored configuration entries for "apply".  See fetch.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/entries/config_entry.h"
#include "common/entries/config_validate.h"
#include "discoctl/apply/fetch.h"

static bool
is_of_kind(const char *name, const struct config_kind *k)
{
	size_t	len = strlen(k->name);

	return strncmp(name, k->name, len) == 0 && name[len] == '/';
}

static bool
is_pruned(const struct section *s, const struct config_kind *k)
{
	for (size_t i = 0; i < s->prune.n; i++)
		if (*s->prune.item[i] == '\0' ||
		    is_of_kind(s->prune.item[i], k))
			return true;
	return false;
}

static bool
has_file(const struct section *s, const struct config_kind *k)
{
	for (size_t i = 0; i < s->wanted.n; i++)
		if (is_of_kind(s->wanted.item[i].name, k))
			return true;
	return false;
}

static bool
may_prune(struct plan *p, const struct config_kind *k)
{
	static const char *const resources[] = {
		[GUARD_SERVICE] = "service", [GUARD_GATEWAY] = "service",
		[GUARD_INTENTIONS] = "intention", [GUARD_GLOBAL] = NULL,
		[GUARD_MESH] = "mesh", [GUARD_OPERATOR] = "operator"
	};

	return resources[k->guard] == NULL ||
	    fetch_may_prune(p, resources[k->guard], "");
}

/* Unlike a list, the read of one entry fails if the token lacks permission. */
static bool
may_read(struct plan *p, const struct item *entry)
{
	struct answer	 a;
	struct wbuf	 path;
	char		*what;
	bool		 good;

	wb_init(&path, 0);
	wb_str(&path, "/v1/config/");
	wb_escaped(&path, entry->name, ":/");
	xasprintf(&what, "reading the entry %s", entry->name);
	good = fetch_get(p, wb_detach_str(&path), NULL,
	    "Config entry not found", what, &a);
	answer_free(&a);
	free(what);
	return good;
}

bool
fetch_entries(struct plan *p)
{
	const struct section	*s = &p->section[ITEM_ENTRY];
	char			*path;

	for (const struct config_kind *k = config_kinds; k->name != NULL; k++) {
		if (!has_file(s, k) && !is_pruned(s, k))
			continue;
		/* An older agent has no entries of a kind that it lacks. */
		xasprintf(&path, "/v1/config/%s", k->name);
		if (!fetch_list(p, ITEM_ENTRY, path, has_file(s, k) ? NULL :
		    ERR_CONFIG_KIND, "listing the entries") ||
		    (is_pruned(s, k) && !may_prune(p, k)))
			return false;
	}
	for (size_t i = 0; i < s->wanted.n; i++)
		if (plan_find(ITEM_ENTRY, &s->stored, s->wanted.item[i].name) ==
		    NULL && !may_read(p, &s->wanted.item[i]))
			return false;
	return true;
}
