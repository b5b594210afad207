/*
 * /v1/agent/self: who this agent is, with its configuration and figures.
 * gossipd is asked for members and coordinates, catalogd for its figures; then
 * all of it is written at once.
 */
#include <sys/utsname.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "apid/http/reply.h"
#include "apid/http/server.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/v1/handlers.h"
#include "common/base/util.h"
#include "common/base/version.h"
#include "common/response/consul_version.h"
#include "common/types/agent.h"

/* The programs contain no date, so that a build can be reproduced. */
#define BUILD_DATE	"1970-01-01T00:00:00Z"

static void
pair(struct jw *jw, const char *key, const char *val)
{
	jw_key(jw, key);
	jw_str(jw, val);
}

static int
stat_cmp(const void *a, const void *b)
{
	return strcmp(((const struct str_pair *)a)->key,
	    ((const struct str_pair *)b)->key);
}

/* Writes {"raft.term": "3"} as {"raft": {"term": "3"}}. */
static void
write_stats(struct jw *jw, struct strmap *stats)
{
	const char	*key, *dot, *open = NULL;
	size_t		 i, n, open_len = 0;

	if (stats->n > 0)
		qsort(stats->item, stats->n, sizeof(*stats->item), stat_cmp);
	jw_obj(jw);
	for (i = 0; i < stats->n; i++) {
		key = stats->item[i].key;
		if ((dot = strchr(key, '.')) == NULL)
			continue;
		n = (size_t)(dot - key);
		if (open == NULL || open_len != n ||
		    strncmp(open, key, n) != 0) {
			char	*section = xstrndup(key, n);

			if (open != NULL)
				jw_end_obj(jw);
			jw_key(jw, section);
			jw_obj(jw);
			free(section);
			open = key;
			open_len = n;
		}
		pair(jw, dot + 1, stats->item[i].val);
	}
	if (open != NULL)
		jw_end_obj(jw);
	jw_end_obj(jw);
}

/* The figures of Consul's section "runtime" that are not about Go. */
static void
runtime_stats(struct strmap *stats)
{
	static const struct { const char *machine, *arch; } archs[] = {
		{ "x86_64", "amd64" }, { "aarch64", "arm64" }, { "i686", "386" }
	};
	struct utsname	 u;
	char		 n[24];
	size_t		 i;

	strmap_put(stats, "runtime.os", "linux");
	snprintf(n, sizeof(n), "%ld", sysconf(_SC_NPROCESSORS_ONLN));
	strmap_put(stats, "runtime.cpu_count", n);
	if (uname(&u) == -1)
		return;
	for (i = 0; i < NELEM(archs); i++)
		if (strcmp(u.machine, archs[i].machine) == 0)
			break;
	strmap_put(stats, "runtime.arch", i < NELEM(archs) ? archs[i].arch :
	    u.machine);
}

/* What agent/self has gathered so far. */
struct self {
	struct gossip_members		lan, wan;
	struct gossip_coordinates	coord;
};

static void
self_free(void *p)
{
	struct self	*self = p;

	schema_clear(&gossip_members_schema, &self->lan);
	schema_clear(&gossip_members_schema, &self->wan);
	schema_clear(&gossip_coordinates_schema, &self->coord);
	free(self);
}

/* Copies {"members": "3"} as {"serf_lan.members": "3"}. */
static void
put_section(struct strmap *to, const char *section, const struct strmap *from)
{
	char	*key;
	size_t	 i;

	for (i = 0; i < from->n; i++) {
		xasprintf(&key, "%s.%s", section, from->item[i].key);
		strmap_put(to, key, from->item[i].val);
		free(key);
	}
}

/* discod has written the text without indentation, so it is usually copied. */
static void
write_debug_config(struct jw *jw, const struct request *r)
{
	const char	*text = r->apid->http.debug_config;
	struct json	*tree;
	char		 why[128];

	if (str_empty(text))
		return;
	if (!reply_is_pretty(r)) {
		jw_key(jw, "DebugConfig");
		jw_copy(jw, text, strlen(text));
		return;
	}
	if ((tree = json_parse(text, strlen(text), why, sizeof(why))) == NULL)
		return;
	jw_key(jw, "DebugConfig");
	jw_tree(jw, tree);
	json_free(tree);
}

/* Config has what clients look at, DebugConfig the whole configuration. */
static void
write_config(struct jw *jw, const struct request *r)
{
	const struct conf_agent	*a = &r->apid->agent;

	jw_key(jw, "Config");
	jw_obj(jw);
	pair(jw, "Datacenter", a->datacenter);
	pair(jw, "PrimaryDatacenter", str_or(a->primary_datacenter, ""));
	pair(jw, "NodeName", a->node_name);
	pair(jw, "NodeID", a->node_id);
	pair(jw, "Revision", "disco" DISCO_VERSION);
	jw_key(jw, "Server");
	jw_bool(jw, a->server || a->follower);
	if (a->standby) {
		jw_key(jw, "Standby");
		jw_bool(jw, true);
	}
	if (a->follower) {
		jw_key(jw, "Follower");
		jw_bool(jw, true);
	}
	pair(jw, "Version", a->version);
	if (consul_version_has(a->version, CONSUL_BUILD_DATE))
		pair(jw, "BuildDate", BUILD_DATE);
	jw_end_obj(jw);
	write_debug_config(jw, r);
}

static void
write_gossip(struct jw *jw, struct self *self)
{
	struct gossip_members	*g = &self->lan;
	size_t			 i;

	jw_key(jw, "Coord");
	if (self->coord.own.vec.n > 0)
		schema_json_encode(&coordinate_schema, &self->coord.own, jw);
	else
		jw_null(jw);		/* coordinates are off */
	for (i = 0; i < g->members.n; i++)
		if (g->members.item[i].self) {
			jw_key(jw, "Member");
			schema_json_encode(&member_schema, &g->members.item[i],
			    jw);
		}
}

static void
self_stats(struct request *r, const uint8_t *body, size_t len)
{
	struct conf_agent	*a = &r->apid->agent;
	struct self		*self = r->state;
	struct agent_stats	 st;
	struct jw		*jw = json_of(r);
	size_t			 i;

	decoded_or_zero(&agent_stats_schema, body, len, &st);
	put_section(&st.stats, "serf_lan", &self->lan.stats);
	put_section(&st.stats, "serf_wan", &self->wan.stats);
	strmap_put(&st.stats, "build.prerelease", "");
	strmap_put(&st.stats, "build.revision", "disco" DISCO_VERSION);
	strmap_put(&st.stats, "build.version", a->version);
	strmap_put(&st.stats, "consul.acl", r->apid->http.acl ? "enabled" :
	    "disabled");
	runtime_stats(&st.stats);

	jw_obj(jw);
	write_config(jw, r);
	write_gossip(jw, self);
	jw_key(jw, "Stats");
	write_stats(jw, &st.stats);
	jw_key(jw, "Meta");
	jw_obj(jw);
	for (i = 0; i < a->node_meta.n; i++)
		pair(jw, a->node_meta.item[i].key, a->node_meta.item[i].val);
	jw_end_obj(jw);
	jw_end_obj(jw);
	schema_clear(&agent_stats_schema, &st);
	reply_json(r, jw);
}

static void
self_coord(struct request *r, const uint8_t *body, size_t len)
{
	struct self	*self = r->state;
	struct agent_stats_request	 q = { 0 };

	decoded_or_zero(&gossip_coordinates_schema, body, len, &self->coord);
	try_catalogd(r, "Agent.Stats", &agent_stats_request_schema, &q,
	    self_stats);
}

static void
ask_coord(struct request *r)
{
	struct gossip_coordinates_request	q = { 0 };

	try_gossipd(r, "Gossip.Coordinates",
	    &gossip_coordinates_request_schema, &q, self_coord);
}

static void
self_wan(struct request *r, const uint8_t *body, size_t len)
{
	struct self	*self = r->state;

	decoded_or_zero(&gossip_members_schema, body, len, &self->wan);
	ask_coord(r);
}

static void
self_members(struct request *r, const uint8_t *body, size_t len)
{
	struct gossip_members_request	 q = { .wan = true };
	struct self			*self = xcalloc(1, sizeof(*self));

	if (decoded(r, &gossip_members_schema, body, len, &self->lan) == -1) {
		free(self);
		return;
	}
	r->state = self;
	r->state_free = self_free;
	if (r->apid->agent.server || r->apid->agent.follower)
		try_gossipd(r, "Gossip.Members",
		    &gossip_members_request_schema, &q, self_wan);
	else
		ask_coord(r);
}

/* A sidecar needs to know only where it runs. */
static void
reply_location(struct request *r)
{
	struct jw	*jw = json_of(r);

	jw_obj(jw);
	jw_key(jw, "Config");
	jw_obj(jw);
	pair(jw, "Datacenter", r->apid->agent.datacenter);
	pair(jw, "NodeName", r->apid->agent.node_name);
	jw_end_obj(jw);
	jw_end_obj(jw);
	reply_json(r, jw);
}

void
ep_agent_self(struct request *r)
{
	struct gossip_members_request	q = { 0 };

	if (r->listener->kind == SOCK_SIDECAR_TCP)
		reply_location(r);
	else
		ask_gossipd(r, "Gossip.Members", &gossip_members_request_schema,
		    &q, self_members);
}

void
ep_agent_version(struct request *r)
{
	struct jw	*jw = json_of(r);
	const char	*version = r->apid->agent.version;

	jw_obj(jw);
	pair(jw, "SHA", "");
	pair(jw, "BuildDate", BUILD_DATE);
	pair(jw, "HumanVersion",
	    consul_version_has(version, CONSUL_HUMAN_VERSION) ? version :
	    DISCO_BUILD);
	pair(jw, "FIPS", "");
	jw_end_obj(jw);
	reply_json(r, jw);
}
