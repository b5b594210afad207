/*
 * The condition heartbeat-misdirected; see stray_heartbeats.h.
 */
#include <inttypes.h>

#include "catalogd/agent/api/request.h"
#include "catalogd/agent/api/stray_heartbeats.h"
#include "catalogd/agent/registry/second_id.h"
#include "common/privsep/condition.h"

/* An application may send one or two after it has deregistered. */
#define SERIES_MIN	3
#define SERIES_MS	10000
#define PAUSE_MS	120000

void
stray_heartbeats_note(const struct api_request *r, const char *check_id)
{
	struct stray_heartbeats	*s = &r->api->strays;
	struct agent		*a = r->api->agent;

	if (!r->caller->other_host || a->cat.shared_registrations ||
	    agent_check_find(a, check_id) != NULL ||
	    second_id_next_ttl(a, check_id, NULL) != NULL)
		return;
	if (s->count == 0 || r->now - s->last_ms > PAUSE_MS)
		*s = (struct stray_heartbeats){ .first_ms = r->now };
	s->last_ms = r->now;
	if (++s->count >= SERIES_MIN && r->now - s->first_ms >= SERIES_MS)
		condition_set(CONDITION_HEARTBEAT_MISDIRECTED, "",
		    "%" PRIu64 " have arrived, the last one for \"%.200s\".",
		    s->count, str_or(check_id, ""));
}
