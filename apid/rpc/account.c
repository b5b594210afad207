/*
 * The accounts of the tokens that have calls in the throttle.
 */
#include <bsd/sys/tree.h>
#include <stdlib.h>

#include "apid/rpc/account.h"
#include "apid/rpc/retry.h"
#include "common/base/util.h"
#include "common/model/owner.h"
#include "common/types/acl.h"

#define LOOKUP_MS	30000
#define UNCONFIRMED	"callers without a known token"
#define ADMINISTRATORS	"administrators"

struct account {
	RB_ENTRY(account)	 by_id;
	struct accounts		*all;
	uint64_t		 id;		/* from asker_id() */
	char			*owner;		/* NULL: not confirmed */
	TAILQ_HEAD(, account_ref) refs;		/* oldest first */
	struct retry_call	*lookup;	/* or NULL */
	struct rpc_message	 msg;		/* of the lookup */
};
RB_HEAD(account_tree, account);

struct accounts {
	struct apid			*apid;
	const struct accounts_ops	*ops;
	struct account_tree		 by_id;
};

static int
account_cmp(const struct account *a, const struct account *b)
{
	return a->id < b->id ? -1 : a->id > b->id;
}

RB_GENERATE_INTERNAL(account_tree, account, by_id, account_cmp,
    static __attribute__((unused)))

struct accounts *
accounts_new(struct apid *apid, const struct accounts_ops *ops)
{
	struct accounts	*all = xcalloc(1, sizeof(*all));

	all->apid = apid;
	all->ops = ops;
	RB_INIT(&all->by_id);
	return all;
}

void
accounts_free(struct accounts *all)
{
	free(all);
}

void
account_hold(struct accounts *all, struct account_ref *ref,
    const struct asker *asker, void *arg)
{
	struct account	 key, *a;

	key.id = all->apid->http.acl ? asker_id(asker) : 0;
	if ((a = RB_FIND(account_tree, &all->by_id, &key)) == NULL) {
		a = xcalloc(1, sizeof(*a));
		a->all = all;
		a->id = key.id;
		a->owner = asker->admin ? xstrdup(ADMINISTRATORS) : NULL;
		TAILQ_INIT(&a->refs);
		RB_INSERT(account_tree, &all->by_id, a);
	}
	ref->account = a;
	ref->arg = arg;
	TAILQ_INSERT_TAIL(&a->refs, ref, entry);
}

void
account_drop(struct account_ref *ref)
{
	struct account	*a = ref->account;

	if (a == NULL)
		return;
	ref->account = NULL;
	TAILQ_REMOVE(&a->refs, ref, entry);
	if (!TAILQ_EMPTY(&a->refs))
		return;
	if (a->lookup != NULL) {
		retry_cancel(a->lookup);
		rpc_message_clear(&a->msg);
	}
	RB_REMOVE(account_tree, &a->all->by_id, a);
	free(a->owner);
	free(a);
}

const char *
account_owner(const struct account_ref *ref)
{
	return str_or(ref->account->owner, UNCONFIRMED);
}

static void
confirm(struct account *a, const char *accessor)
{
	struct accounts		*all = a->all;
	struct account_ref	*ref;
	struct owner_name	 name;

	a->owner = xstrdup(owner_of_token(&name, accessor));
	TAILQ_FOREACH(ref, &a->refs, entry)
		all->ops->moved(all->apid, ref->arg, UNCONFIRMED);
	all->ops->done(all->apid);
}

static void
on_lookup(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct account		*a = arg;
	struct acl_authorized	 result;

	(void)error;
	a->lookup = NULL;
	rpc_message_clear(&a->msg);
	if (status != CALL_OK || schema_decode_all(&acl_authorized_schema, body,
	    len, &result, NULL) == -1)
		return;
	if (!str_empty(result.accessor))
		confirm(a, result.accessor);
	schema_clear(&acl_authorized_schema, &result);
}

void
account_verify(const struct account_ref *ref, const struct asker *asker)
{
	struct account		*a = ref->account;
	struct apid		*apid = a->all->apid;
	struct acl_authorize	 q = { .datacenter = apid->agent.datacenter };

	if (!apid->http.acl || a->owner != NULL || a->lookup != NULL)
		return;
	rpc_message_init(&a->msg, asker, PROC_CATALOGD, "Agent.Authorize",
	    &acl_authorize_schema, &q);
	a->lookup = retry_start(apid->retry, &a->msg, LOOKUP_MS, on_lookup, a);
}
