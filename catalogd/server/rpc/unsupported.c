/*
 * Methods of features that disco does not have: gateways, federation, peering,
 * Envoy's lists of upstreams and the diagrams of Consul's web UI.
 * Reads get the empty result of a Consul server that does not use them, which
 * never changes.  Writes are refused.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/blocking.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/unsupported.h"
#include "common/codec/msgpack.h"
#include "common/types/errors.h"

#define QUIET_DUMP(F, T)						\
	F(T, ANY, , dump, "Dump", 0, NULL)				\
	QUERY_META(F, T)
SCHEMA_DECLARE(quiet_dump, QUIET_DUMP)
SCHEMA_DEFINE(quiet_dump, QUIET_DUMP)
#define QUIET_STATES(F, T)						\
	F(T, ANY, , states, "States", 0, NULL)				\
	QUERY_META(F, T)
SCHEMA_DECLARE(quiet_states, QUIET_STATES)
SCHEMA_DEFINE(quiet_states, QUIET_STATES)
#define QUIET_STATE(F, T)						\
	F(T, ANY, , state, "State", 0, NULL)				\
	QUERY_META(F, T)
SCHEMA_DECLARE(quiet_state, QUIET_STATE)
SCHEMA_DEFINE(quiet_state, QUIET_STATE)
#define QUIET_GATEWAYS(F, T)						\
	F(T, ANY, , nodes, "DatacenterNodes", 0, NULL)			\
	QUERY_META(F, T)
SCHEMA_DECLARE(quiet_gateways, QUIET_GATEWAYS)
SCHEMA_DEFINE(quiet_gateways, QUIET_GATEWAYS)
#define EMPTY_TOPOLOGY(F, T)						\
	F(T, ANY, , topology, "ServiceTopology", 0, NULL)		\
	QUERY_META(F, T)
SCHEMA_DECLARE(empty_topology, EMPTY_TOPOLOGY)
SCHEMA_DEFINE(empty_topology, EMPTY_TOPOLOGY)

static const uint8_t nothing[] = { 0xc0 };	/* nil */
static const uint8_t no_items[] = { 0x90 };	/* [] */
static const uint8_t no_keys[] = { 0x80 };	/* {} */

static struct bytes
any(const uint8_t *p, size_t n)
{
	struct bytes b = { (uint8_t *)(uintptr_t)p, n, true };

	return b;
}

static void
nothing_depends(struct server *srv, const void *req, struct depends *d)
{
	(void)srv;
	(void)req;
	d->index = 1;
	/* No service has this name: a call blocks until its time runs out. */
	depends_on(d, WATCH_SERVICE, "");
}

const char *
quiet_refusal(const char *method)
{
	static const struct { const char *service, *why; } t[] = {
		{ "ACL.", ERR_ACL_DISABLED },
		{ "ConnectCA.", ERR_CONNECT_DISABLED },
		{ "FederationState.",
		    "disco's servers do not support federation states" },
		{ "Internal.AssignManualServiceVIPs",
		    "disco's servers do not support manual virtual "
		    "addresses" },
	};
	size_t i;

	for (i = 0; i < NELEM(t); i++)
		if (strncmp(method, t[i].service, strlen(t[i].service)) == 0)
			return t[i].why;
	return "disco's servers do not support this method";
}

/* ---- gateways and federation ---- */

static void
internal_gateway_service_dump_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct quiet_dump a;

	(void)srv;
	(void)req;
	META_PUT(&a, meta);
	a.dump = any(nothing, sizeof(nothing));
	reply_schema(r, &quiet_dump_schema, &a);
}

static void
federation_list_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct quiet_states a;

	(void)srv;
	(void)req;
	META_PUT(&a, meta);
	a.states = any(no_items, sizeof(no_items));
	reply_schema(r, &quiet_states_schema, &a);
}

static void
federation_get_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct quiet_state a;

	(void)srv;
	(void)req;
	META_PUT(&a, meta);
	a.state = any(nothing, sizeof(nothing));
	reply_schema(r, &quiet_state_schema, &a);
}

static void
federation_gateways_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct quiet_gateways a;

	(void)srv;
	(void)req;
	META_PUT(&a, meta);
	a.nodes = any(no_keys, sizeof(no_keys));
	reply_schema(r, &quiet_gateways_schema, &a);
}

/* ---- methods of Consul 1.9 and later ---- */

/* A client takes the fields that are missing for empty lists. */
static void
read_no_rows(struct server *srv, const void *req, const struct query_meta *meta,
    struct reply *r)
{
	struct query_meta a = *meta;

	(void)srv;
	(void)req;
	reply_schema(r, &query_meta_schema, &a);
}

/* A client follows this pointer without checking it. */
static void
internal_service_topology_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct empty_topology a;

	(void)srv;
	(void)req;
	META_PUT(&a, meta);
	a.topology = any(no_keys, sizeof(no_keys));
	reply_schema(r, &empty_topology_schema, &a);
}

/* ---- how each is carried out ---- */

#define EMPTY_METHOD(id)						\
	const struct server_method id##_method = {			\
		.depends = nothing_depends, .read = read_no_rows	\
	};

EMPTY_METHOD(internal_gateway_intentions)
EMPTY_METHOD(internal_service_gateways)
EMPTY_METHOD(internal_intention_upstreams)
EMPTY_METHOD(internal_intention_destinations)
EMPTY_METHOD(internal_peered_upstreams)
EMPTY_METHOD(internal_exported_services)
EMPTY_METHOD(internal_exported_for_peer)
EMPTY_METHOD(internal_catalog_overview)
ANSWER_METHOD(internal_service_topology, .depends = nothing_depends)
ANSWER_METHOD(internal_gateway_service_dump, .depends = nothing_depends)
ANSWER_METHOD(federation_list, .depends = nothing_depends)
ANSWER_METHOD(federation_get, .depends = nothing_depends)
ANSWER_METHOD(federation_gateways, .depends = nothing_depends)
