/*
 * Admission control.  See admission.h.
 */
#include <stdio.h>

#include "common/base/util.h"
#include "common/model/owner.h"
#include "rpcd/admission.h"

/* Bytes that rpcd and catalogd keep for a call, besides its request. */
#define CALL_BYTES	2304
#define MEMBER_MAX	17

void
admission_init(struct admission *a, uint64_t salt)
{
	static const enum limit_id ids[METHOD_CLASSES] = {
		[METHOD_CLASS_WRITE] = LIMIT_rpc_write_memory,
		[METHOD_CLASS_READ] = LIMIT_rpc_read_memory,
		[METHOD_CLASS_WATCH] = LIMIT_rpc_watch_memory
	};

	for (size_t i = 0; i < METHOD_CLASSES; i++) {
		a->common[i] = limit_new(ids[i], 0);
		a->for_servers[i] = limit_new(ids[i], 0);
	}
	a->salt = salt;
}

void
admission_clear(struct admission *a)
{
	for (size_t i = 0; i < METHOD_CLASSES; i++) {
		limit_free(a->common[i]);
		limit_free(a->for_servers[i]);
	}
}

static void
set_limit(struct admission *a, enum method_class class, size_t bytes)
{
	limit_resize(a->common[class], bytes);
	limit_resize(a->for_servers[class], bytes / 2);
}

void
admission_set_memory(struct admission *a, size_t bytes)
{
	set_limit(a, METHOD_CLASS_WATCH, bytes);
	set_limit(a, METHOD_CLASS_WRITE, bytes / 4);
	set_limit(a, METHOD_CLASS_READ, bytes / 8);
}

uint64_t
admission_used(const struct admission *a, enum method_class class)
{
	return limit_used(a->common[class]) + limit_used(a->for_servers[class]);
}

/* While a call runs, catalogd holds its request both encoded and decoded. */
size_t
admission_cost(size_t len)
{
	return CALL_BYTES + 2 * len;
}

uint64_t
admission_token(const struct admission *a, const struct method *m,
    const uint8_t *request, size_t len)
{
	size_t		 n;
	const uint8_t	*token;

	if (m != NULL && m->right == METHOD_ANYBODY)
		return 0;
	token = owner_find_token(request, len, &n);
	return token == NULL ? 0 : owner_hash_token(token, n, a->salt);
}

static const char *
member_of(const struct admission_call *c, char buf[MEMBER_MAX])
{
	(void)snprintf(buf, MEMBER_MAX, "%llx", (unsigned long long)c->token);
	return buf;
}

static bool
enter(struct limit *pool, struct admission_call *c)
{
	uint64_t	half = limit_size(pool) / 2;
	char		member[MEMBER_MAX];

	if (!limit_allows(pool, c->address, member_of(c, member),
	    c->cost > half ? half + 1 : c->cost))
		return false;
	limit_add(pool, c->address, member, c->cost);
	c->pool = pool;
	return true;
}

bool
admission_begin(struct admission *a, struct admission_call *c)
{
	if (enter(a->common[c->class], c) ||
	    (c->from_server && enter(a->for_servers[c->class], c)))
		return true;
	limit_refuse(a->common[c->class]);
	return false;
}

void
admission_end(struct admission_call *c)
{
	char member[MEMBER_MAX];

	limit_subtract(c->pool, c->address, member_of(c, member), c->cost);
	c->pool = NULL;
}
