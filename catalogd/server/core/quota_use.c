/*
 * Scaling, reservations and metrics of quotas.  See quota_use.h.
 */
#include <stdlib.h>

#include "catalogd/server/core/quota_use.h"
#include "catalogd/server/core/state.h"

struct reservation {
	struct reservation	*next;
	struct store_use	*use;		/* a reference */
	struct limit_share	 share;
};

static const struct {
	const char	*label;
	size_t		 max;
} quotas[QUOTA_IDS] = {
#define X(id, label) { label, QUOTA_##id },
	QUOTAS(X)
#undef X
};

size_t
quota_max(const struct server *srv, enum quota_id id)
{
	return quota_scaled(quotas[id].max, srv->conf.quota_multiplier);
}

bool
quota_has_room(struct server *srv, enum quota_id id, size_t used)
{
	bool	 room = used < quota_max(srv, id);

	limit_peak_note(&srv->quota_use[id], used, ev_now(srv->ev));
	srv->quota_use[id].exceeded += !room;
	return room;
}

bool
quota_reserve(struct server *srv, enum quota_id id, enum store_use_kind kind,
    const char *node, const char *owner, size_t amount)
{
	struct store_use	*use = store_use_get(srv->store, kind, node);
	struct reservation	*r;
	struct limit		*b;

	if (use == NULL)
		return true;
	b = store_use_limit(use);
	limit_resize(b, quota_max(srv, id));
	limit_peak_note(&srv->quota_use[id], limit_used(b), ev_now(srv->ev));
	if (!limit_admits(b, owner, NULL, amount)) {
		srv->quota_use[id].exceeded++;
		store_use_drop(use);
		return false;
	}
	r = xmalloc(sizeof(*r));
	*r = (struct reservation){ .next = srv->reserved, .use = use };
	limit_hold(b, &r->share, owner, NULL, amount);
	srv->reserved = r;
	return true;
}

struct reservation *
quota_take_reservations(struct server *srv)
{
	struct reservation	*list = srv->reserved;

	srv->reserved = NULL;
	return list;
}

void
quota_release(struct reservation **list)
{
	struct reservation	*r;

	while ((r = *list) != NULL) {
		*list = r->next;
		limit_release(&r->share);
		store_use_drop(r->use);
		free(r);
	}
}

void
quota_report(const struct server *srv, struct loop_report *report)
{
	if (!srv->conf.acl.enabled)
		return;
	for (enum quota_id id = 0; id < QUOTA_IDS; id++)
		loop_report_peak(report, quotas[id].label, &srv->quota_use[id],
		    quota_max(srv, id), ev_now(srv->ev));
}
