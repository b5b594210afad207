/*
 * The rule by which intentions decide a connection; see intention.h.
 */
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/entries/intention.h"
#include "common/model/sidecar_def.h"
#include "common/types/config_entry.h"

#define MSGPACK_NIL		0xc0
#define MSGPACK_EMPTY_ARRAY	0x90

#define PRECEDENCE_MAX		9
#define PRECEDENCE_STEP		3	/* between kinds of destinations */

static bool
is_wildcard(const char *name)
{
	return strcmp(str_or(name, ""), INTENTION_WILDCARD) == 0;
}

int64_t
intention_precedence(const char *source, const char *destination)
{
	return PRECEDENCE_MAX - (is_wildcard(source) ? 1 : 0) -
	    (is_wildcard(destination) ? PRECEDENCE_STEP : 0);
}

const char *
intention_source_ns(int64_t precedence)
{
	return precedence % PRECEDENCE_STEP == 1 ? "*" : "default";
}

const char *
intention_destination_ns(int64_t precedence)
{
	return precedence > 0 && precedence <= PRECEDENCE_STEP ? "*" :
	    "default";
}

bool
intention_ns_local(const char *ns)
{
	return strcmp(str_or(ns, "default"), "default") == 0 || is_wildcard(ns);
}

void
intention_source_settle(struct entry_source *list, size_t i)
{
	struct entry_source moved = list[i];

	for (; i > 0 && list[i - 1].precedence < moved.precedence; i--)
		list[i] = list[i - 1];
	list[i] = moved;
}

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
	list->history_id = matches.history_id;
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

bool
intention_is_sidecar(const char *name)
{
	size_t n = strlen(name), suffix = strlen(SIDECAR_SUFFIX);

	return n > suffix && strcasecmp(name + n - suffix, SIDECAR_SUFFIX) == 0;
}

bool
intention_deny_covers(const char *denied, const char *caller)
{
	size_t n = strlen(denied);

	return strncasecmp(denied, caller, n) == 0 && (caller[n] == '\0' ||
	    strcasecmp(caller + n, SIDECAR_SUFFIX) == 0);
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
	    strcmp(name, source) == 0 || (!intention_allows(intention) &&
	    intention_deny_covers(name, source));
}

const struct intention *
intention_for_source(const struct intention_vec *list, const char *source)
{
	const struct intention *allow = NULL, *x;

	for (size_t i = 0; i < list->n; i++) {
		x = &list->item[i];
		if (allow != NULL && x->precedence < allow->precedence)
			break;
		if (!matches_source(x, source))
			continue;
		if (!intention_allows(x))
			return x;
		if (allow == NULL)
			allow = x;
	}
	return allow;
}

bool
intention_allows(const struct intention *intention)
{
	return strcmp(str_or(intention->action, ""), "allow") == 0 &&
	    intention->permissions.n == 0 && !has_rules(&intention->jwt);
}

bool
intention_default_allows(const struct conf_acl *acl)
{
	if (!str_empty(acl->intention_policy))
		return strcmp(acl->intention_policy, "allow") == 0;
	return !acl->enabled || acl->default_allow;
}
