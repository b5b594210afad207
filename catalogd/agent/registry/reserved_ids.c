/*
 * The table of reserved IDs; see reserved_ids.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/registry/agent.h"
#include "catalogd/agent/registry/reserved_ids.h"
#include "common/base/limit.h"

#define ENTRY_BYTES	64	/* charged in addition to the two strings */

struct reservation {
	RB_ENTRY(reservation)	 by_id;
	TAILQ_ENTRY(reservation) by_age;
	struct limit_share	 share;
	enum id_kind		 kind;
	char			*id, *service;
	uint64_t		 until;		/* 0: it has not started */
};

struct reserved_ids {
	RB_HEAD(reservation_tree, reservation)	 by_id;
	TAILQ_HEAD(reservation_list, reservation) by_age;
	struct limit				*limit;
	uint64_t				 changes;
};

static int
compare(const struct reservation *a, const struct reservation *b)
{
	if (a->kind != b->kind)
		return a->kind < b->kind ? -1 : 1;
	return strcasecmp(a->id, b->id);
}

RB_GENERATE_INTERNAL(reservation_tree, reservation, by_id, compare,
    __attribute__((unused)) static)

static struct reservation *
find(struct reserved_ids *all, enum id_kind kind, const char *id)
{
	struct reservation key = { .kind = kind, .id = (char *)(uintptr_t)id };

	return RB_FIND(reservation_tree, &all->by_id, &key);
}

static void
release(struct reserved_ids *all, struct reservation *r)
{
	RB_REMOVE(reservation_tree, &all->by_id, r);
	TAILQ_REMOVE(&all->by_age, r, by_age);
	limit_release(&r->share);
	all->changes++;
	free(r->id);
	free(r->service);
	free(r);
}

struct reserved_ids *
reserved_ids_new(void)
{
	struct reserved_ids *all = xcalloc(1, sizeof(*all));

	TAILQ_INIT(&all->by_age);
	all->limit = limit_new(LIMIT_reserved_ids, RESERVED_IDS_BYTES);
	return all;
}

void
reserved_ids_free(struct reserved_ids *all)
{
	struct reservation *r, *next;

	TAILQ_FOREACH_SAFE(r, &all->by_age, by_age, next)
		release(all, r);
	limit_free(all->limit);
	free(all);
}

void
reserved_ids_add(struct reserved_ids *all, enum id_kind kind, const char *id,
    const char *service)
{
	struct reservation *r = find(all, kind, id);

	if (r != NULL)
		release(all, r);
	r = xcalloc(1, sizeof(*r));
	r->kind = kind;
	r->id = xstrdup(id);
	r->service = xstrdup(str_or(service, ""));
	RB_INSERT(reservation_tree, &all->by_id, r);
	TAILQ_INSERT_TAIL(&all->by_age, r, by_age);
	r->share.arg = r;
	limit_hold(all->limit, &r->share, r->service, NULL,
	    ENTRY_BYTES + strlen(r->id) + strlen(r->service));
	all->changes++;
	while (limit_used(all->limit) > RESERVED_IDS_BYTES)
		release(all, limit_victim(all->limit));
}

const char *
reserved_ids_find(struct reserved_ids *all, enum id_kind kind, const char *id)
{
	const struct reservation *r = find(all, kind, id);

	return r != NULL ? r->service : NULL;
}

uint64_t
reserved_ids_run(struct reserved_ids *all, uint64_t now)
{
	struct reservation *r, *next;

	TAILQ_FOREACH_REVERSE(r, &all->by_age, reservation_list, by_age) {
		if (r->until != 0)
			break;
		r->until = now + RESERVED_ID_MS;
	}
	TAILQ_FOREACH_SAFE(r, &all->by_age, by_age, next) {
		if (r->until > now)
			return r->until;
		release(all, r);
	}
	return AGENT_NEVER;
}

uint64_t
reserved_ids_changes(const struct reserved_ids *all)
{
	return all->changes;
}

void
reserved_ids_record(const struct reserved_ids *all, struct persisted_claims *p)
{
	const struct reservation	*r;
	struct persisted_id		*saved;

	TAILQ_FOREACH(r, &all->by_age, by_age) {
		saved = VEC_ADD(&p->ids);
		saved->of_check = r->kind == ID_OF_CHECK;
		saved->id = xstrdup(r->id);
		saved->service = xstrdup(r->service);
	}
}

void
reserved_ids_recall(struct reserved_ids *all, const struct persisted_claims *p)
{
	const struct persisted_id *saved;

	for (size_t i = 0; i < p->ids.n; i++) {
		saved = &p->ids.item[i];
		reserved_ids_add(all, saved->of_check ? ID_OF_CHECK :
		    ID_OF_SERVICE, str_or(saved->id, ""), saved->service);
	}
}
