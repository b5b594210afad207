/*
 * The order and the pace of ordinary reads under overload; see read_order.h.
 */
#include "common/privsep/method.h"
#include "common/privsep/read_order.h"

#define LEAST_WAIT_MS	200	/* an earlier hang-up is no sign of overload */
#define MEMORY_MS	5000	/* how long a hang-up counts */
#define MARGIN_MS	1000	/* for the news of a hang-up to arrive */
/* Reads keep this rate, even if other responses keep a link congested. */
#define BYTES_PER_MS	4096
/* Other responses pass a longer one on the link, and apid limits those. */
#define PACED_MAX	((size_t)1 << 20)

bool
read_order_exempts(const struct method *m)
{
	switch (m->id) {
	case METHOD_acl_get_policy:
	case METHOD_acl_policy_resolve:
	case METHOD_acl_role_resolve:
	case METHOD_acl_token_read:
	case METHOD_list_index:
	case METHOD_status_disco_server:
	case METHOD_status_leader:
	case METHOD_status_peers:
	case METHOD_status_ping:
	case METHOD_status_raft_stats:
		return true;
	default:
		return false;
	}
}

void
read_order_cancelled(struct read_order *o, uint64_t waited_ms, uint64_t now_ms)
{
	if (waited_ms < LEAST_WAIT_MS)
		return;
	o->overload_end_ms = now_ms + MEMORY_MS;
	if (waited_ms >= o->patience_ms || now_ms >= o->patience_end_ms) {
		o->patience_ms = waited_ms;
		o->patience_end_ms = o->overload_end_ms;
	}
}

bool
read_order_may_pass(const struct read_order *o, uint64_t waited_ms,
    uint64_t now_ms)
{
	return now_ms < o->overload_end_ms &&
	    waited_ms < o->patience_ms + MARGIN_MS;
}

/* The link must send twice what the read has added, so its backlog shrinks. */
void
read_order_served(struct read_order *o, size_t before, size_t after,
    uint64_t now_ms)
{
	size_t	added = after > before ? after - before : 0;

	o->rest_backlog = before > added ? before - added : 0;
	o->rest_end_ms = added > PACED_MAX ? 0 : now_ms + added / BYTES_PER_MS;
}

bool
read_order_is_resting(const struct read_order *o, size_t backlog,
    uint64_t now_ms)
{
	return now_ms < o->rest_end_ms && backlog > o->rest_backlog;
}
