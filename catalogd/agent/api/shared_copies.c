/*
 * The search for local copies of shared instances; see shared_copies.h.
 *
 * It asks the leader about one service at a time, with that service's token.  A
 * server asks only about the IDs that its own store has.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/registry/agent_register.h"
#include "catalogd/agent/registry/agent_sidecar.h"
#include "catalogd/agent/api/shared_copies.h"
#include "common/base/addr.h"
#include "common/model/shared.h"
#include "common/types/errors.h"
#include "common/types/shared.h"

#define PASS_MS		1000	/* the pause after the last service */
#define CLIENT_STEP_MS	200	/* the pause after each call of a client */
#define OLD_SERVERS_MS	60000	/* the same if the servers lack the method */
#define CALL_MS		10000

struct shared_copies {
	char		*id;		/* the last one asked about, or NULL */
	uint64_t	 gen;		/* of that service at the time */
	void		*call;
	uint64_t	 next_ms;
};

const char *
shared_copy_obstacle(struct agent *a, const struct local_service *s)
{
	struct local_check	*c = NULL;
	const char		*obstacle;

	if (s->source != AGENT_REMOTE)
		return "a file or a container of this agent has its ID";
	if (!str_empty(s->svc.kind) || agent_sidecar_of(a, s->svc.id) != NULL)
		return "it is a proxy or has a sidecar";
	while ((c = agent_check_of(a, s->svc.id, c)) != NULL) {
		if (c->deleted)
			continue;
		if (c->source != AGENT_REMOTE || c->kind == CHECK_NONE)
			return "it is in maintenance on this agent, or has a "
			    "check from a file";
		if ((obstacle = shared_check_obstacle(&c->def)) != NULL)
			return obstacle;
	}
	return NULL;
}

void
shared_copy_drop(struct agent *a, struct local_service *s, uint64_t now)
{
	if (shared_copy_obstacle(a, s) != NULL)
		return;
	agent_log(a, s->owner, false, "service %s: deregistered: a shared "
	    "instance has replaced it", s->svc.id);
	agent_deregister_service(a, s->svc.id, now);
}

/* ---- copies with another address ---- */

/* A host name is this host's if its first label is that of the node's name. */
static bool
belongs_to_host(const struct agent *a, const char *address)
{
	struct sockaddr_storage	ss;
	char			ip[ADDR_TEXT_MAX];
	size_t			label = strcspn(address, ".");

	if (addr_parse(address, 0, &ss) == -1)
		return label == strcspn(a->conf.node_name, ".") &&
		    strncasecmp(address, a->conf.node_name, label) == 0;
	(void)addr_ip(&ss, ip, sizeof(ip));
	return str_equal(ip, a->conf.advertise_addr) ||
	    strs_has(&a->cat.host_addresses, ip);
}

static bool
is_from_host(const struct api_request *r)
{
	return !r->caller->other_host ||
	    belongs_to_host(r->api->agent, r->caller->address);
}

void
shared_copy_registered(const struct api_request *r, const char *service_id)
{
	struct local_service	*s = agent_service_find(r->api->agent, service_id);

	if (s == NULL || r->api->agent->staging)
		return;
	s->called_from_host = is_from_host(r);
	s->called_from_afar = !s->called_from_host;
}

/*
 * A heartbeat from the service's own address shows that it is alive.  After a
 * restart of the agent, a caller on this host also gets one TTL to appear.
 */
void
shared_copy_renewed(const struct api_request *r, const char *check_id)
{
	struct agent			*a = r->api->agent;
	const struct local_check	*c = agent_check_find(a, check_id);
	struct local_service		*s;

	if (c == NULL ||
	    (s = agent_service_find(a, str_or(c->chk.service_id, ""))) == NULL)
		return;
	if (is_from_host(r)) {
		s->called_from_host = true;
		return;
	}
	if (!s->called_from_afar || str_equal(r->caller->address, s->svc.address))
		s->copy_keep_ms = r->now + (uint64_t)(c->def.ttl / NS_PER_MS);
	s->called_from_afar = true;
}

static bool
has_only_ttl_checks(struct agent *a, const struct local_service *s)
{
	struct local_check	*c = NULL;
	bool			 found = false;

	while ((c = agent_check_of(a, s->svc.id, c)) != NULL) {
		if (!c->deleted && c->kind != CHECK_TTL)
			return false;
		found |= !c->deleted;
	}
	return found;
}

static bool
is_replaced(struct agent *a, const struct local_service *s,
    const struct shared_response *rows, uint64_t now)
{
	const struct node_service	*shared = rows->services.item;

	if (rows->services.n == 0 || !str_equal(shared->id, s->svc.id) ||
	    !str_equal(shared->service, s->svc.service))
		return false;
	if (str_equal(shared->address, s->svc.address))
		return true;
	return rows->newer && s->called_from_afar && !s->called_from_host &&
	    now >= s->copy_keep_ms && !belongs_to_host(a, s->svc.address) &&
	    has_only_ttl_checks(a, s);
}

/* ---- the search ---- */

static void
on_response(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct agent_api	*api = arg;
	struct shared_copies	*x = api->copies;
	struct local_service	*s = agent_service_find(api->agent, x->id);
	struct shared_response	 rows;
	uint64_t		 now = api->ops.now(api->ops.arg);

	x->call = NULL;
	if (err_is_unimplemented(error))
		x->next_ms = now + OLD_SERVERS_MS;
	else if (api->ops.is_shared == NULL)
		x->next_ms = now + CLIENT_STEP_MS;
	api->ops.wake(api->ops.arg);
	if (status != CALL_OK || s == NULL || s->gen != x->gen ||
	    schema_decode_all(&shared_response_schema, body, len, &rows,
	    NULL) == -1)
		return;
	if (is_replaced(api->agent, s, &rows, now))
		shared_copy_drop(api->agent, s, now);
	schema_clear(&shared_response_schema, &rows);
}

static bool
may_be_copy(const struct agent_api *api, const struct local_service *s)
{
	return !s->deleted && shared_id_is_possible(s->svc.id) &&
	    (api->ops.is_shared == NULL ||
	    api->ops.is_shared(s->svc.id, false, api->ops.arg)) &&
	    shared_address_is_possible(s->svc.address) &&
	    shared_copy_obstacle(api->agent, s) == NULL;
}

static struct local_service *
next_candidate(const struct agent_api *api, char *after)
{
	struct local_services	*all = &api->agent->services;
	struct local_service	 key = { .svc.id = after }, *s;

	s = after == NULL ? RB_MIN(local_services, all) :
	    RB_NFIND(local_services, all, &key);
	while (s != NULL &&
	    (str_equal(s->svc.id, after) || !may_be_copy(api, s)))
		s = RB_NEXT(local_services, all, s);
	return s;
}

uint64_t
shared_copies_run(struct agent_api *api, uint64_t now)
{
	struct shared_copies	*x = api->copies;
	struct local_service	*s;

	if (!api->agent->cat.shared_registrations || x->call != NULL)
		return AGENT_NEVER;
	if (now < x->next_ms)
		return x->next_ms;
	if ((s = next_candidate(api, x->id)) == NULL) {
		str_set(&x->id, NULL);
		return x->next_ms = now + PASS_MS;
	}
	str_set(&x->id, s->svc.id);
	x->gen = s->gen;
	/* The catalog shows a copy's age only if it has the current row. */
	x->call = api->ops.call("Shared.List", &shared_query_schema,
	    &(struct shared_query){ .datacenter = api->agent->conf.datacenter,
	    .node = s->in_sync ? api->agent->conf.node_name : NULL,
	    .id = x->id, .services = true, .token = s->token }, CALL_MS,
	    on_response, api, api->ops.route);
	return AGENT_NEVER;
}

void
shared_copies_init(struct agent_api *api)
{
	api->copies = xcalloc(1, sizeof(*api->copies));
}

void
shared_copies_free(struct agent_api *api)
{
	if (api->copies->call != NULL)
		api->ops.cancel(api->copies->call, api->ops.route);
	free(api->copies->id);
	free(api->copies);
}
