/*
 * The response of Operator.AutopilotState; see autopilot_state.h.
 */
#include "catalogd/server/rpc/autopilot_state.h"

#include "common/base/util.h"
#include "common/types/kv_session.h"
#include "common/types/msg.h"

#define RAFT_VERSION	3

#define STATE_SERVER(F, T)						\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STR, , address, "Address", 0, NULL)			\
	F(T, STR, , status, "NodeStatus", 0, NULL)			\
	F(T, STR, , version, "Version", 0, NULL)			\
	F(T, STRMAP, , meta, "Meta", 0, NULL)				\
	F(T, INT, , raft_version, "RaftVersion", 0, NULL)		\
	F(T, BOOL, , leader, "IsLeader", 0, NULL)			\
	F(T, STR, , type, "NodeType", 0, NULL)
SCHEMA_DECLARE(state_server, STATE_SERVER)
SCHEMA_DEFINE(state_server, STATE_SERVER)

#define STATE_STATS(F, T)						\
	F(T, DUR, , last_contact, "LastContact", 0, NULL)		\
	F(T, UINT, , last_term, "LastTerm", 0, NULL)			\
	F(T, UINT, , last_index, "LastIndex", 0, NULL)
SCHEMA_DECLARE(state_stats, STATE_STATS)
SCHEMA_DEFINE(state_stats, STATE_STATS)

#define STATE_HEALTH(F, T)						\
	F(T, BOOL, , healthy, "Healthy", 0, NULL)			\
	F(T, TIME, , stable_since, "StableSince", 0, NULL)
SCHEMA_DECLARE(state_health, STATE_HEALTH)
SCHEMA_DEFINE(state_health, STATE_HEALTH)

#define STATE_ROW(F, T)							\
	F(T, STRUCT, state_server, server, "Server", 0, NULL)		\
	F(T, STR, , role, "State", 0, NULL)				\
	F(T, STRUCT, state_stats, stats, "Stats", 0, NULL)		\
	F(T, STRUCT, state_health, health, "Health", 0, NULL)
SCHEMA_DECLARE(state_row, STATE_ROW)
SCHEMA_DEFINE(state_row, STATE_ROW)

#define AUTOPILOT_STATE(F, T)						\
	F(T, BOOL, , healthy, "Healthy", 0, NULL)			\
	F(T, INT, , tolerance, "FailureTolerance", 0, NULL)		\
	F(T, MAP, state_row, servers, "Servers", 0, NULL)		\
	F(T, STR, , leader, "Leader", 0, NULL)				\
	F(T, STRS, , voters, "Voters", 0, NULL)
SCHEMA_DECLARE(autopilot_state, AUTOPILOT_STATE)
SCHEMA_DEFINE(autopilot_state, AUTOPILOT_STATE)

static const char *
node_status(uint64_t serf_status)
{
	switch (serf_status) {
	case MEMBER_ALIVE:
	case MEMBER_LEAVING:
		return "alive";
	case MEMBER_LEFT:
		return "left";
	case MEMBER_FAILED:
		return "failed";
	default:
		return "unknown";
	}
}

static void
fill_row(struct state_row *row, const struct healthy_server *s)
{
	str_set(&row->server.id, s->id);
	str_set(&row->server.name, s->name);
	str_set(&row->server.address, s->address);
	str_set(&row->server.status, node_status(s->serf_status));
	str_set(&row->server.version, s->version);
	str_set(&row->server.type, s->read_replica ? "read-replica" : "voter");
	row->server.meta.set = true;
	row->server.raft_version = RAFT_VERSION;
	row->server.leader = s->leader;
	str_set(&row->role, s->leader ? "leader" :
	    s->voter ? "voter" : "non-voter");
	row->stats.last_contact = s->last_contact;
	row->stats.last_term = s->last_term;
	row->stats.last_index = s->last_index;
	row->health.healthy = s->healthy;
	row->health.stable_since = s->stable_since;
}

void
autopilot_state_encode(const struct server_health *h, struct wbuf *w)
{
	struct autopilot_state	state = {
		.healthy = h->healthy, .tolerance = h->tolerance
	};

	for (size_t i = 0; i < h->servers.n; i++) {
		const struct healthy_server	*s = &h->servers.item[i];
		struct state_row_pair		*p = VEC_ADD(&state.servers);

		p->key = xstrdup(str_or(s->id, ""));
		fill_row(&p->val, s);
		if (s->leader)
			str_set(&state.leader, p->key);
		if (s->voter)
			strs_add(&state.voters, p->key);
	}
	schema_encode(&autopilot_state_schema, &state, w);
	schema_clear(&autopilot_state_schema, &state);
}
