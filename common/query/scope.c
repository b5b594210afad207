/*
 * Fields that refer to peers, namespaces and partitions.  See scope.h.
 */
#include <string.h>

#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/query/scope.h"

#define NAME(s)		s, sizeof(s) - 1
#define FIELD(name, scope, feature) \
	{ NAME(name), scope, \
	    name " is set, but disco does not support " feature }
/* A field that holds rows.  Elsewhere, users choose the keys of maps. */
#define ROWS(name)	{ NAME(name), 0, NULL }

static const struct scope_field {
	const char	*name;
	size_t		 len;
	unsigned	 scope;
	const char	*error;
} fields[] = {
	FIELD("PeerName", SCOPE_PEER, "cluster peering"),
	FIELD("Namespace", SCOPE_NAMESPACE, "namespaces"),
	FIELD("Partition", SCOPE_PARTITION, "admin partitions"),
	FIELD("Peer", SCOPE_LOOKUP, "cluster peering"),
	FIELD("SamenessGroup", SCOPE_LOOKUP, "sameness groups"),
	FIELD("Targets", SCOPE_FAILOVER, "failover targets; use Datacenters"),
	ROWS("ACLToken"), ROWS("AuthMethod"), ROWS("AuthMethods"),
	ROWS("BindingRule"), ROWS("BindingRules"), ROWS("Check"),
	ROWS("Checks"), ROWS("DirEnt"), ROWS("Failover"), ROWS("KV"),
	ROWS("Node"), ROWS("Ops"), ROWS("Policies"), ROWS("Policy"),
	ROWS("Query"), ROWS("Role"), ROWS("Roles"), ROWS("Service"),
	ROWS("Session"), ROWS("Tokens")
};

static const struct scope_field *
field_named(const uint8_t *key, size_t len)
{
	for (size_t i = 0; i < NELEM(fields); i++)
		if (fields[i].len == len &&
		    memcmp(key, fields[i].name, len) == 0)
			return &fields[i];
	return NULL;
}

/* Is the next value neither empty nor a name that includes the default? */
static bool
is_foreign(const struct scope_field *f, struct rbuf r)
{
	const uint8_t	*p;
	size_t		 n;

	if (mp_peek(&r) == MP_ARRAY)
		return mp_get_array(&r) > 0;
	if (mp_peek(&r) != MP_RAW)
		return false;
	p = mp_get_raw(&r, &n);
	return n > 0 && ((f->scope & SCOPE_TENANT) == 0 ||
	    !(mp_raw_is(p, n, "default") || mp_raw_is(p, n, "*")));
}

static const char *
search(struct rbuf *r, unsigned scopes, unsigned depth)
{
	const struct scope_field	*f;
	const uint8_t			*key;
	const char			*found = NULL;
	enum mp_type			 type = mp_peek(r);
	size_t				 n, len;

	if (depth == MP_DEPTH_MAX || (type != MP_MAP && type != MP_ARRAY)) {
		mp_skip(r);
		return NULL;
	}
	n = type == MP_MAP ? mp_get_map(r) : mp_get_array(r);
	for (; n > 0 && found == NULL && rb_ok(r); n--) {
		if (type == MP_ARRAY) {
			found = search(r, scopes, depth + 1);
			continue;
		}
		key = mp_get_raw(r, &len);
		f = rb_ok(r) ? field_named(key, len) : NULL;
		if (f != NULL && f->error == NULL)
			found = search(r, scopes, depth + 1);
		else if (f != NULL && (f->scope & scopes) && is_foreign(f, *r))
			found = f->error;
		else
			mp_skip(r);
	}
	return found;
}

const char *
scope_find(const uint8_t *p, size_t len, unsigned scopes)
{
	struct rbuf	r;

	rb_init(&r, p, len);
	return search(&r, scopes, 0);
}
