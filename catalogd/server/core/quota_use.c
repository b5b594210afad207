/*
 * Scaling and metrics of quotas.  See quota_use.h.
 */
#include "catalogd/server/core/quota_use.h"
#include "catalogd/server/core/state.h"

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

void
quota_report(const struct server *srv, struct loop_report *report)
{
	if (!srv->conf.acl.enabled)
		return;
	for (enum quota_id id = 0; id < QUOTA_IDS; id++)
		loop_report_peak(report, quotas[id].label, &srv->quota_use[id],
		    quota_max(srv, id), ev_now(srv->ev));
}
