/*
 * Endpoints about the gossip pools: members, keys, user events, coordinates.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "apid/http/body.h"
#include "apid/http/reply.h"
#include "apid/rpc/authz.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/base/util.h"
#include "common/filter/filter.h"
#include "common/response/consul_version.h"
#include "common/types/acl.h"
#include "common/types/agent.h"
#include "common/types/departure.h"
#include "common/types/rpc.h"

#define RELAY_FACTOR_MAX 5
/*
 * The member list is fetched, authorized and converted in pages, so that each
 * step fits into a message between daemons whatever the size of the pool.
 */
#define MEMBERS_PAGE	16384

/* ---- members ---- */

/* As in Consul, this flag needs a value. */
static bool
asks_wan(const struct request *r)
{
	return !str_empty(params_get(&r->params, "wan")) &&
	    params_flag(&r->params, "wan");
}

static void	members_list(struct request *, const uint8_t *, size_t);

static void
ask_members(struct request *r, char *after)
{
	struct gossip_members_request	 q = {
		.wan = asks_wan(r), .page_size = MEMBERS_PAGE, .after = after
	};

	ask_gossipd(r, "Gossip.Members", &gossip_members_request_schema, &q,
	    members_list);
}

static void
members_json_free(void *jw)
{
	if (jw != NULL)
		jw_free(jw);
}

/* disco's servers always gossip ft_si, which Consul has only from 1.9 on. */
static void
hide_later_tags(struct strmap *tags)
{
	struct strmap	shown = { 0 };

	if (strmap_get(tags, "disco") == NULL)
		return;
	for (size_t i = 0; i < tags->n; i++)
		if (!str_equal(tags->item[i].key, "ft_si"))
			strmap_put(&shown, tags->item[i].key, tags->item[i].val);
	strmap_clear(tags);
	*tags = shown;
}

/* Adds a page to the JSON in r->state, and clears the page. */
static void
write_members(struct request *r, struct gossip_members *g)
{
	struct filter_cuts	 cuts;
	struct jw		*jw = r->state;
	size_t			 i;

	if (!consul_version_at_least(r->apid->agent.version, "1.9"))
		for (i = 0; i < g->members.n; i++)
			hide_later_tags(&g->members.item[i].tags);
	if (filtered_rows(r, &member_schema, &gossip_members_schema, g,
	    &cuts) == -1)
		return;
	if (jw == NULL) {
		r->state = jw = json_of(r);
		r->state_free = members_json_free;
		jw_arr(jw);
	}
	for (i = 0; i < g->members.n; i++)
		schema_json_encode(&member_schema, &g->members.item[i], jw);
	filter_restore(&cuts);
	if (!str_empty(g->next))
		ask_members(r, g->next);
	else {
		r->state = NULL;
		jw_end_arr(jw);
		reply_json(r, jw);
	}
	schema_clear(&gossip_members_schema, g);
}

/* Leaves out the members that the client may not read. */
static void
members_judged(struct request *r, const struct acl_authorized *a, void *arg)
{
	struct gossip_members	*g = arg;
	size_t			 i, n = 0;

	for (i = 0; i < g->members.n; i++)
		if (i < a->decided.n && a->decided.item[i].allow)
			g->members.item[n++] = g->members.item[i];
		else
			schema_clear(&member_schema, &g->members.item[i]);
	g->members.n = n;
	write_members(r, g);
}

static void
members_free(void *arg)
{
	schema_clear(&gossip_members_schema, arg);
	free(arg);
}

static void
members_list(struct request *r, const uint8_t *body, size_t len)
{
	struct gossip_members	*g = xcalloc(1, sizeof(*g));

	if (decoded(r, &gossip_members_schema, body, len, g) == -1)
		free(g);
	else if (r->apid->http.acl)
		rights_read_nodes(r, g, members_judged, g, members_free);
	else {
		write_members(r, g);
		free(g);
	}
}

void
ep_agent_members(struct request *r)
{
	const char	*segment;
	struct jw	*jw;

	segment = params_get(&r->params, "segment");
	if (!str_empty(segment) && strcmp(segment, "_all") != 0) {
		reply_text(r, 500, "Network segments are not supported in this "
		    "version of Consul");
		return;
	}
	if (asks_wan(r) && !r->apid->agent.server && !r->apid->agent.follower) {
		jw = json_of(r);
		jw_null(jw);
		reply_json(r, jw);
		return;
	}
	if (consul_version_at_least(r->apid->agent.version, "1.9"))
		add_header(r, "X-Disco-Version", "%s", r->apid->agent.version);
	ask_members(r, NULL);
}

void
ep_agent_join(struct request *r)
{
	struct gossip_join	q = { 0 };

	strs_add(&q.addrs, r->tail);
	q.wan = asks_wan(r);
	ask_gossipd(r, "Gossip.Join", &gossip_join_schema, &q, done_empty);
	schema_clear(&gossip_join_schema, &q);
}

/* Gossip may have forgotten a stopped node that the servers have removed. */
static void
force_leave(struct request *r, const uint8_t *body, size_t len)
{
	const bool			removed = len == 1 && *body == 0xc3;
	struct gossip_force_leave	q = { 0 };

	str_set(&q.node, r->tail);
	q.prune = params_flag(&r->params, "prune");
	q.wan = params_flag(&r->params, "wan");
	(removed ? try_gossipd : ask_gossipd)(r, "Gossip.ForceLeave",
	    &gossip_force_leave_schema, &q, done_empty);
	schema_clear(&gossip_force_leave_schema, &q);
}

/* The servers hear of it first, but it must also work without them. */
void
ep_agent_force_leave(struct request *r)
{
	struct departure	q = { 0 };

	if (params_flag(&r->params, "wan")) {
		force_leave(r, NULL, 0);
		return;
	}
	FILL_WRITE(&q, r);
	str_set(&q.datacenter, r->apid->agent.datacenter);
	str_set(&q.node, r->tail);
	str_set(&q.kind, DEPARTURE_FORCE_LEAVE);
	str_set(&q.by, r->asker.user);
	offer_catalogd(r, "Disco.Departure", &departure_schema, &q,
	    force_leave);
	schema_clear(&departure_schema, &q);
}

/* ---- keys ---- */

#define KEYRING_ARGS(F, T)						\
	F(T, STR, , key, "Key", S_SECRET, NULL)
SCHEMA_DECLARE(keyring_args, KEYRING_ARGS)
SCHEMA_DEFINE(keyring_args, KEYRING_ARGS)

static const struct {
	enum http_method	 method;
	const char		*operation;
} keyring[] = {
	{ M_GET, "list" }, { M_POST, "install" }, { M_PUT, "use" },
	{ M_DELETE, "remove" },
};

/* Writes a pool's error and those of its nodes; returns how many. */
static size_t
keyring_errors(const struct keyring_response *k, struct wbuf *out)
{
	size_t	 i;

	if (str_empty(k->error))
		return 0;
	if (k->wan)
		wb_printf(out, "\t* WAN error: %s\n", k->error);
	else
		wb_printf(out, "\t* %s (LAN) error: %s\n",
		    str_or(k->datacenter, ""), k->error);
	for (i = 0; i < k->messages.n; i++)
		wb_printf(out, "\t* %s: %s\n", k->messages.item[i].key,
		    k->messages.item[i].val);
	return 1 + k->messages.n;
}

static void
keyring_list(struct request *r, const struct keyring_responses *a)
{
	struct jw	*jw = json_of(r);
	size_t		 i;

	jw_arr(jw);
	for (i = 0; i < a->responses.n; i++)
		schema_json_encode(&keyring_response_schema,
		    &a->responses.item[i], jw);
	jw_end_arr(jw);
	reply_json(r, jw);
}

static void
keyring_reply(struct request *r, const struct keyring_responses *a)
{
	struct wbuf	 text;
	char		*lines;
	size_t		 n = 0, i;

	wb_init(&text, 0);
	for (i = 0; i < a->responses.n; i++)
		n += keyring_errors(&a->responses.item[i], &text);
	lines = wb_detach_str(&text);
	if (n > 0)
		reply_text(r, 500, "%zu error%s occurred:\n%s\n", n,
		    n == 1 ? "" : "s", lines);
	else if (r->method == M_GET)
		keyring_list(r, a);
	else
		reply_empty(r, 200);
	free(lines);
}

static void
keyring_done(struct request *r, const uint8_t *body, size_t len)
{
	struct keyring_responses	 a;

	if (decoded(r, &keyring_responses_schema, body, len, &a) == -1)
		return;
	keyring_reply(r, &a);
	schema_clear(&keyring_responses_schema, &a);
}

static void
keyring_listed(struct request *r, const uint8_t *body, size_t len)
{
	struct keyring_response		 lan;
	const struct keyring_responses	 a = {
		.responses = { .item = &lan, .n = 1 }
	};

	if (decoded(r, &keyring_response_schema, body, len, &lan) == -1)
		return;
	keyring_reply(r, &a);
	schema_clear(&keyring_response_schema, &lan);
}

static void
keyring_rotated(struct request *r, const uint8_t *body, size_t len)
{
	struct keyring_responses	 a;

	if (decoded(r, &keyring_responses_schema, body, len, &a) == -1)
		return;
	keyring_list(r, &a);
	schema_clear(&keyring_responses_schema, &a);
}

/* 0, or -1: replied 400. */
static int
relay_factor(struct request *r, uint64_t *out)
{
	const char	*s = params_get(&r->params, "relay-factor");
	char		*end;
	long		 n;

	*out = 0;
	if (str_empty(s))
		return 0;
	n = strtol(s, &end, 10);
	if (*end != '\0' || strchr("0123456789+-", *s) == NULL) {
		reply_text(r, 400, "Bad request: Error parsing relay factor: "
		    "strconv.Atoi: parsing \"%s\": invalid syntax", s);
		return -1;
	}
	if (n < 0 || n > RELAY_FACTOR_MAX) {
		reply_text(r, 400, "Bad request: Invalid relay-factor: Relay "
		    "factor must be in range: [0, %d]", RELAY_FACTOR_MAX);
		return -1;
	}
	*out = (uint64_t)n;
	return 0;
}

/* 0, or -1: replied 400. */
static int
local_only(struct request *r, bool *out)
{
	const char	*s = params_get(&r->params, "local-only");

	*out = false;
	if (str_empty(s))
		return 0;
	if (bool_parse(s, out) == -1) {
		reply_text(r, 400, "Bad request: Error parsing local-only: "
		    "strconv.ParseBool: parsing \"%s\": invalid syntax", s);
		return -1;
	}
	if (*out && r->method != M_GET) {
		reply_text(r, 400, "Bad request: Invalid use of local-only: "
		    "local-only can only be set for list requests");
		return -1;
	}
	return 0;
}

/* A client lists the keys itself only if the servers do not protect them. */
static void
keyring_probed(struct request *r, const uint8_t *body, size_t len)
{
	struct gossip_keyring	 q = { 0 };

	if (body != NULL)
		keyring_done(r, body, len);
	else if (relay_factor(r, &q.relay_factor) == 0)
		ask_gossipd(r, "Gossip.ListKeys", &gossip_keyring_schema, &q,
		    keyring_listed);
}

void
ep_operator_keyring(struct request *r)
{
	struct keyring_request	 q = { 0 };
	struct keyring_args	 args = { 0 };
	const struct apid	*a = r->apid;
	size_t			 i;
	bool			 on_client = consul_version_has(
				    a->agent.version, CONSUL_CLIENT_KEYRING);

	r->blame = "Bad request: Request decode failed: ";
	if (r->method != M_GET &&
	    body_json(r, &keyring_args_schema, SJ_FOLD | SJ_STRICT, &args)
	    == -1)
		return;
	if (relay_factor(r, &q.relay_factor) == -1 ||
	    local_only(r, &q.local_only) == -1) {
		schema_clear(&keyring_args_schema, &args);
		return;
	}
	for (i = 0; keyring[i].method != r->method; i++)
		;
	str_set(&q.operation, keyring[i].operation);
	str_set(&q.key, args.key);
	str_set(&q.token, token_of(r));
	str_set(&q.by, r->asker.user);
	/* Servers accept these requests from a client only if ACLs deny. */
	if (a->agent.server || a->agent.follower ||
	    (on_client && a->http.acl && !a->http.acl_default_allow))
		ask_catalogd(r, "Internal.KeyringOperation",
		    &keyring_request_schema, &q, keyring_done);
	else if (on_client && r->method == M_GET)
		probe_keyring(r, &q, keyring_probed);
	else
		reply_text(r, 500,
		    "keyring operations must run against a server node");
	schema_clear(&keyring_request_schema, &q);
	schema_clear(&keyring_args_schema, &args);
}

void
ep_disco_keyring_rotate(struct request *r)
{
	struct keyring_request	 q = { 0 };

	if (r->apid->agent.follower) {
		reply_text(r, 500, "Consul's servers cannot rotate the gossip "
		    "key; use keyring -install, -use and -remove");
		return;
	}
	if (!r->apid->agent.server) {
		reply_text(r, 500,
		    "keyring operations must run against a server node");
		return;
	}
	str_set(&q.operation, "rotate");
	str_set(&q.token, token_of(r));
	str_set(&q.by, r->asker.user);
	ask_catalogd_long(r, "Internal.KeyringRotate", &keyring_request_schema,
	    &q, keyring_rotated);
	schema_clear(&keyring_request_schema, &q);
}

/* ---- user events ---- */

static void
fired(struct request *r, const uint8_t *body, size_t len)
{
	reply_struct(r, &user_event_schema, body, len);
}

void
ep_event_fire(struct request *r)
{
	struct agent_event_fire	 q = { 0 };
	const struct params	*p = &r->params;
	const char		*dc = params_get(p, "dc");

	if (*r->tail == '\0') {
		reply_text(r, 400, "Missing name");
		return;
	}
	str_set(&q.datacenter, str_empty(dc) ? r->apid->agent.datacenter : dc);
	str_set(&q.token, token_of(r));
	str_set(&q.event.name, r->tail);
	str_set(&q.event.node_filter, params_get(p, "node"));
	str_set(&q.event.service_filter, params_get(p, "service"));
	str_set(&q.event.tag_filter, params_get(p, "tag"));
	if (r->body.len > 0)
		bytes_set(&q.event.payload, r->body.p, r->body.len);
	ask_catalogd(r, "Agent.EventFire", &agent_event_fire_schema, &q, fired);
	schema_clear(&agent_event_fire_schema, &q);
}

static void
events(struct request *r, const uint8_t *body, size_t len)
{
	struct agent_events	 a;
	struct jw		*jw;
	size_t			 i;

	if (decoded(r, &agent_events_schema, body, len, &a) == -1)
		return;
	add_header(r, "X-Consul-Index", "%" PRIu64, a.index);
	jw = json_of(r);
	jw_arr(jw);
	for (i = 0; i < a.events.n; i++)
		schema_json_encode(&user_event_schema, &a.events.item[i], jw);
	jw_end_arr(jw);
	schema_clear(&agent_events_schema, &a);
	reply_json(r, jw);
}

void
ep_event_list(struct request *r)
{
	struct agent_event_list	 q = { 0 };
	struct read_options	 o;

	if (read_options_local(r, &o) == -1)
		return;
	str_set(&q.name, params_get(&r->params, "name"));
	q.index = o.index;
	q.wait = o.wait_ns;
	ask_catalogd(r, "Agent.EventList", &agent_event_list_schema, &q,
	    events);
	schema_clear(&agent_event_list_schema, &q);
	read_options_clear(&o);
}

/* ---- coordinates ---- */

static bool
refuse_coordinates(struct request *r)
{
	if (r->apid->http.disable_coordinates)
		reply_text(r, 401, "Coordinate support disabled");
	return r->apid->http.disable_coordinates;
}

/* Writes the coordinates, of ?segment alone if given; returns how many. */
static size_t
write_coordinates(struct request *r, const struct indexed_coordinates *a,
    struct jw *jw)
{
	const struct node_coordinate	*c;
	const char			*segment;
	size_t				 i, n = 0;

	segment = params_get(&r->params, "segment");
	jw_arr(jw);
	for (i = 0; i < a->coordinates.n; i++) {
		c = &a->coordinates.item[i];
		if (segment != NULL &&
		    strcmp(segment, str_or(c->segment, "")) != 0)
			continue;
		schema_json_encode(&node_coordinate_schema, c, jw);
		n++;
	}
	jw_end_arr(jw);
	return n;
}

/* Replies with a list; when one node was asked for and has none, with 404. */
static void
coordinates(struct request *r, const uint8_t *body, size_t len)
{
	struct indexed_coordinates	 a;
	struct jw			*jw;

	if (decoded(r, &indexed_coordinates_schema, body, len, &a) == -1)
		return;
	meta_headers(r, body, len, false);
	jw = json_of(r);
	if (write_coordinates(r, &a, jw) == 0 && r->route->fn ==
	    ep_coordinate_node) {
		jw_free(jw);
		reply_empty(r, 404);
	} else
		reply_json(r, jw);
	schema_clear(&indexed_coordinates_schema, &a);
}

void
ep_coordinate_nodes(struct request *r)
{
	struct dc_request	q = { 0 };
	struct read_options	o;

	if (refuse_coordinates(r) || read_options(r, &o) == -1)
		return;
	FILL_OPTIONS(&q, &o);
	ask_catalogd(r, "Coordinate.ListNodes", &dc_request_schema, &q,
	    coordinates);
	schema_clear(&dc_request_schema, &q);
	read_options_clear(&o);
}

void
ep_coordinate_node(struct request *r)
{
	struct node_request	q = { 0 };
	struct read_options	o;

	if (refuse_coordinates(r) || read_options(r, &o) == -1)
		return;
	FILL_OPTIONS(&q, &o);
	str_set(&q.node, r->tail);
	ask_catalogd(r, "Coordinate.Node", &node_request_schema, &q,
	    coordinates);
	schema_clear(&node_request_schema, &q);
	read_options_clear(&o);
}

static void
datacenters(struct request *r, const uint8_t *body, size_t len)
{
	reply_array(r, &datacenter_map_schema, body, len);
}

void
ep_coordinate_datacenters(struct request *r)
{
	struct empty	none = { 0 };

	if (!refuse_coordinates(r))
		ask_catalogd(r, "Coordinate.ListDatacenters", &empty_schema,
		    &none, datacenters);
}

void
ep_coordinate_update(struct request *r)
{
	struct coordinate_update	 q;
	const char			*dc = params_get(&r->params, "dc");

	if (refuse_coordinates(r) || body_json(r, &coordinate_update_schema,
	    SJ_FOLD | SJ_STRICT, &q) == -1)
		return;
	str_set(&q.datacenter, str_empty(dc) ? r->apid->agent.datacenter : dc);
	str_set(&q.token, token_of(r));
	ask_catalogd(r, "Coordinate.Update", &coordinate_update_schema, &q,
	    done_empty);
	schema_clear(&coordinate_update_schema, &q);
}
