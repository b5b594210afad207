/*
 * The rule by which intentions decide a connection; see intention.h.
 */
#include <string.h>

#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/model/intention.h"

#define MSGPACK_NIL		0xc0
#define MSGPACK_EMPTY_ARRAY	0x90

int
intention_match_decode(const uint8_t *body, size_t len,
    struct indexed_intentions *list)
{
	struct intention_matches	 matches;
	struct rbuf			 r;
	bool				 ok;

	memset(list, 0, sizeof(*list));
	rb_init(&r, body, len);
	if (schema_decode(&intention_matches_schema, &r, &matches) == -1)
		return -1;
	list->index = matches.index;
	rb_init(&r, matches.matches.p, matches.matches.n);
	ok = mp_get_array(&r) == 1;
	for (size_t n = mp_get_array(&r); ok && n > 0; n--)
		ok = schema_decode(&intention_schema, &r,
		    VEC_ADD(&list->intentions)) == 0;
	schema_clear(&intention_matches_schema, &matches);
	if (ok && r.err == NULL)
		return 0;
	schema_clear(&indexed_intentions_schema, list);
	return -1;
}

static bool
has_rules(const struct bytes *value)
{
	return value->n > 0 && value->p[0] != MSGPACK_NIL &&
	    value->p[0] != MSGPACK_EMPTY_ARRAY;
}

static bool
matches_source(const struct intention *intention, const char *source)
{
	const char *name = str_or(intention->source_name, "");

	/* A service of a peer is not the local service of that name. */
	if (!str_empty(intention->source_peer) ||
	    !str_empty(intention->source_group))
		return false;
	return strcmp(name, INTENTION_WILDCARD) == 0 ||
	    strcmp(name, source) == 0;
}

const struct intention *
intention_for_source(const struct intention_vec *list, const char *source)
{
	size_t i;

	for (i = 0; i < list->n; i++)
		if (matches_source(&list->item[i], source))
			return &list->item[i];
	return NULL;
}

bool
intention_allows(const struct intention *intention)
{
	return strcmp(str_or(intention->action, ""), "allow") == 0 &&
	    !has_rules(&intention->permissions) && !has_rules(&intention->jwt);
}

bool
intention_default_allows(const struct conf_acl *acl)
{
	if (!str_empty(acl->intention_policy))
		return strcmp(acl->intention_policy, "allow") == 0;
	return !acl->enabled || acl->default_allow;
}
