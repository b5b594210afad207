/*
 * Lookups of checks by their second IDs; see second_id.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/registry/second_id.h"
#include "common/model/check_id.h"

/* Frees the ID, which may be NULL. */
static struct local_check *
find_own(struct agent *a, char *id, const char *service_id)
{
	struct local_check	*c = id == NULL ? NULL : agent_check_find(a, id);

	free(id);
	return c != NULL && str_equal(c->chk.service_id, service_id) ? c : NULL;
}

struct local_check *
second_id_find(struct agent *a, const struct health_check *chk)
{
	return find_own(a, check_id_second(chk->check_id, chk->service_id),
	    chk->service_id);
}

struct local_check *
second_id_find_first(struct agent *a, const struct health_check *chk)
{
	return find_own(a, check_id_first(chk), chk->service_id);
}

static bool
has_prefix(const struct local_check *c, const char *prefix)
{
	char	*first, *own;
	bool	 found;

	if (c->deleted || (first = check_id_first(&c->chk)) == NULL)
		return false;
	own = check_id_second_prefix(first);
	found = strcmp(own, prefix) == 0;
	free(own);
	free(first);
	return found;
}

static struct local_check *
next_wanted(struct agent *a, const char *id, struct local_check *c,
    bool (*wanted)(const struct local_check *))
{
	char			*prefix = check_id_second_prefix(id);
	struct local_check	 key = { .chk.check_id = prefix };

	c = c != NULL ? RB_NEXT(local_checks, &a->checks, c) :
	    RB_NFIND(local_checks, &a->checks, &key);
	while (c != NULL && !(wanted(c) && has_prefix(c, prefix)))
		c = strncasecmp(c->chk.check_id, prefix, strlen(prefix)) != 0 ?
		    NULL : RB_NEXT(local_checks, &a->checks, c);
	free(prefix);
	return c;
}

static bool
is_ttl(const struct local_check *c)
{
	return c->kind == CHECK_TTL;
}

struct local_check *
second_id_next_ttl(struct agent *a, const char *id, struct local_check *c)
{
	return next_wanted(a, id, c, is_ttl);
}

static bool
is_unsynced(const struct local_check *c)
{
	return !c->in_sync;
}

struct local_check *
second_id_next_unsynced(struct agent *a, const char *id, struct local_check *c)
{
	return next_wanted(a, id, c, is_unsynced);
}
