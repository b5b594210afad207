/*
 * Admission control.  See admission.h.
 */
#include <stdio.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/model/owner.h"
#include "rpcd/admission.h"

/* Bytes that rpcd and catalogd keep for a call, besides its request. */
#define CALL_BYTES	2304
/* The last 1/32 of a budget is only for the addresses that it admits. */
#define LAST_PART	32
#define OWNER_MAX	(ADDR_TEXT_MAX + 17)

static struct admission_pool
pool_new(void)
{
	return (struct admission_pool){ budget_new(0), budget_new(0) };
}

static void
pool_clear(struct admission_pool *p)
{
	budget_free(p->by_address);
	budget_free(p->by_token);
}

void
admission_init(struct admission *a, uint64_t salt)
{
	for (size_t i = 0; i < METHOD_CLASSES; i++)
		a->budget[i] = (struct admission_budget){
			.common = pool_new(), .for_servers = pool_new()
		};
	a->salt = salt;
}

void
admission_clear(struct admission *a)
{
	for (size_t i = 0; i < METHOD_CLASSES; i++) {
		pool_clear(&a->budget[i].common);
		pool_clear(&a->budget[i].for_servers);
	}
}

static void
set_limit(struct admission_budget *b, size_t bytes)
{
	budget_set_limit(b->common.by_address, bytes);
	budget_set_limit(b->common.by_token, bytes);
	budget_set_limit(b->for_servers.by_address, bytes / 2);
	budget_set_limit(b->for_servers.by_token, bytes / 2);
}

void
admission_set_memory(struct admission *a, size_t bytes)
{
	set_limit(&a->budget[METHOD_CLASS_WATCH], bytes);
	set_limit(&a->budget[METHOD_CLASS_WRITE], bytes / 4);
	set_limit(&a->budget[METHOD_CLASS_READ], bytes / 8);
}

uint64_t
admission_used(const struct admission *a, enum method_class class)
{
	return budget_used(a->budget[class].common.by_address) +
	    budget_used(a->budget[class].for_servers.by_address);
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

static void
name_owner(const struct admission_call *c, char owner[OWNER_MAX])
{
	(void)snprintf(owner, OWNER_MAX, "%llx %s",
	    (unsigned long long)c->token, c->address);
}

static bool
pool_admits(const struct admission_pool *p, const struct admission_call *c,
    const char *owner)
{
	uint64_t	 limit = budget_limit(p->by_address);
	uint64_t	 amount = c->cost > limit / 2 ? limit / 2 + 1 : c->cost;

	return budget_admits(p->by_address, c->address, amount) ||
	    (budget_admits(p->by_token, owner, amount) &&
	    budget_used(p->by_token) + amount <= limit - limit / LAST_PART);
}

bool
admission_begin(struct admission *a, struct admission_call *c)
{
	struct admission_budget	*b = &a->budget[c->class];
	char			 owner[OWNER_MAX];

	name_owner(c, owner);
	if (pool_admits(&b->common, c, owner))
		c->pool = &b->common;
	else if (c->from_server && pool_admits(&b->for_servers, c, owner))
		c->pool = &b->for_servers;
	else {
		b->refused++;
		return false;
	}
	budget_charge(c->pool->by_address, c->address, c->cost);
	budget_charge(c->pool->by_token, owner, c->cost);
	return true;
}

void
admission_end(struct admission_call *c)
{
	char	 owner[OWNER_MAX];

	name_owner(c, owner);
	budget_release(c->pool->by_address, c->address, c->cost);
	budget_release(c->pool->by_token, owner, c->cost);
	c->pool = NULL;
}
