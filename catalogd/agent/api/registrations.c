/*
 * The methods that read and change this agent's services, checks and tokens.
 * common/types/agent.h has their bodies.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/acl/authorize.h"
#include "catalogd/agent/registry/agent_judge.h"
#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/registry/agent_ports.h"
#include "catalogd/agent/registry/agent_register.h"
#include "catalogd/agent/api/change.h"
#include "catalogd/agent/api/defaults_query.h"
#include "catalogd/agent/api/footprint.h"
#include "catalogd/agent/api/request.h"
#include "catalogd/agent/api/shared_copies.h"
#include "catalogd/agent/api/write_order.h"
#include "catalogd/agent/registry/exposed.h"
#include "catalogd/agent/registry/gateway.h"
#include "catalogd/agent/ports/ports.h"
#include "catalogd/agent/registry/lifecycle.h"
#include "catalogd/agent/registry/maintenance.h"
#include "catalogd/agent/registry/second_id.h"
#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/rng.h"
#include "common/filter/filter.h"
#include "common/model/sidecar_def.h"
#include "common/net/ev.h"
#include "common/proxy/describe.h"
#include "common/proxy/envoy_settings.h"
#include "common/proxy/gateway.h"
#include "common/types/errors.h"
#include "common/types/limits.h"
#include "common/types/shared.h"
#include "common/types/virtual.h"

#define NOT_ADMITTED	"This check has no effect until its token is known " \
			"to have write permission."
#define FILTER_NS	(10 * NS_PER_MS)

/* ---- reading ---- */

/* Other kinds are only words here, and have no Proxy to show. */
static bool
is_proxy(const char *kind)
{
	static const char *const kinds[] = {
		"connect-proxy", "mesh-gateway", "terminating-gateway",
		"ingress-gateway"
	};

	for (size_t i = 0; i < NELEM(kinds); i++)
		if (strcmp(kind, kinds[i]) == 0)
			return true;
	return false;
}

/* Returns the service in the form of the API.  It borrows every field. */
static struct agent_service
borrow_service(const struct node_service *s)
{
	static struct service_connect	 native = { .native = true };
	struct agent_service		 out = {
		.kind = s->kind, .id = s->id, .service = s->service,
		.tags = s->tags, .meta = s->meta, .port = s->port,
		.ports = s->ports, .address = s->address,
		.socket_path = s->socket_path, .locality = s->locality,
		.tagged_addresses = s->tagged_addresses,
		.enable_tag_override = s->enable_tag_override,
		.connect = s->connect.native ? &native : NULL
	};

	if (s->weights != NULL)
		out.weights = *s->weights;
	if (!str_empty(s->kind) && is_proxy(s->kind))
		out.proxy = (struct proxy_config *)(uintptr_t)&s->proxy;
	return out;
}

void
agent_service_of(const struct node_service *s, struct agent_service *out)
{
	struct agent_service	borrowed = borrow_service(s);

	schema_copy(&agent_service_schema, out, &borrowed);
}

/* Nomad's proxies and transparent ones have a network of their own. */
static bool
is_proxy_on_host(const struct node_service *s)
{
	return !str_empty(s->kind) && !service_is_from_nomad(s) &&
	    !service_is_transparent(s);
}

static void
note_metrics_refusal(const struct agent *a, const struct node_service *s,
    const char *default_address, struct strmap *meta)
{
	const char	*why = NULL;
	char		*address;

	address = envoy_settings_metrics_address(&s->proxy, default_address);
	if (address != NULL)
		why = ports_metrics_fault(a->ports, agent_owner_of(s), address);
	if (why != NULL)
		strmap_put(meta, SIDECAR_METRICS_REFUSAL, why);
	free(address);
}

/* With exposed, the result has the paths and listeners that are in effect. */
static void
show_service(struct agent *a, const struct local_service *s, bool exposed,
    const char *default_metrics, struct agent_service *out)
{
	struct node_service	 view;
	void			*listeners;

	agent_exposed_view(s, &view);
	listeners = agent_gateway_view(s, a->ports, &view);
	agent_service_of(exposed ? &view : &s->svc, out);
	if (exposed && is_proxy_on_host(&s->svc))
		note_metrics_refusal(a, &s->svc, default_metrics, &out->meta);
	free(listeners);
	free(view.proxy.expose.paths.p);
}

static char *
hash_text(const struct agent *a, const struct agent_service *s)
{
	char	*text;

	xasprintf(&text, "%llx",
	    (unsigned long long)content_hash(s, a->conf.version));
	return text;
}

char *
agent_service_hash(const struct agent *a, const struct node_service *svc)
{
	struct agent_service	borrowed = borrow_service(svc);

	return hash_text(a, &borrowed);
}

/* Returns the shared instances that belong in the response.  Never NULL. */
static const struct shared_response *
shared_rows(const struct api_request *r)
{
	static const struct shared_response	none;

	return r->caller != NULL && r->caller->shared != NULL ?
	    r->caller->shared : &none;
}

static bool
add_service(const struct agent *a, const struct node_service *svc,
    const struct filter *f, struct agent_service_map *out)
{
	struct agent_service_pair	*p;
	struct agent_service		 row = borrow_service(svc);

	row.datacenter = a->conf.datacenter;
	if (f != NULL && !filter_match(f, &row))
		return false;
	p = VEC_ADD(out);
	p->key = xstrdup(str_or(svc->id, ""));
	schema_copy(&agent_service_schema, &p->val, &row);
	return true;
}

static void
add_check(const struct health_check *row, const struct filter *f,
    struct health_check_map *out)
{
	struct health_check_pair	*p;

	if (f != NULL && !filter_match(f, row))
		return;
	p = VEC_ADD(out);
	p->key = xstrdup(str_or(row->check_id, ""));
	schema_copy(&health_check_schema, &p->val, row);
}

/*
 * These two add a copy, unless it is deleted, the caller may not read it, or it
 * does not match the filter.  The filter may be NULL.
 */
static bool
list_service(const struct api_request *r, const struct local_service *s,
    const struct filter *f, struct agent_service_map *out)
{
	return !s->deleted && may_read_service(r->acl, s) &&
	    add_service(r->api->agent, &s->svc, f, out);
}

static void
list_check(const struct api_request *r, const struct local_check *c,
    const struct filter *f, struct health_check_map *out)
{
	struct health_check	row = c->chk;

	if (c->deleted || !may_read_check(r->api->agent, r->acl, c))
		return;
	row.interval = row.timeout = NULL;
	agent_check_timing(c, &row);
	if (agent_check_withheld(c))
		row.output = (char *)(uintptr_t)NOT_ADMITTED;
	add_check(&row, f, out);
	free(row.interval);
	free(row.timeout);
}

static bool
sees_local_service(const struct api_request *r, const char *id)
{
	const struct local_service *s = agent_service_find(r->api->agent, id);

	return s != NULL && may_read_service(r->acl, s);
}

/* These two add the shared rows, except where a local one has the same ID. */
static void
list_shared_services(const struct api_request *r, const struct filter *f,
    struct agent_service_map *out)
{
	const struct node_service_vec	*rows = &shared_rows(r)->services;

	for (size_t i = 0; i < rows->n; i++)
		if (!sees_local_service(r, rows->item[i].id))
			(void)add_service(r->api->agent, &rows->item[i], f, out);
}

static void
list_shared_checks(const struct api_request *r, const struct filter *f,
    struct health_check_map *out)
{
	const struct health_check_vec	*rows = &shared_rows(r)->checks;
	const struct local_check	*c;

	for (size_t i = 0; i < rows->n; i++) {
		c = agent_check_find(r->api->agent, rows->item[i].check_id);
		if (c == NULL || !may_read_check(r->api->agent, r->acl, c))
			add_check(&rows->item[i], f, out);
	}
}

/* These two respond, unless the filter has taken too long. */
static bool
answer_services(struct api_request *r, const struct filter *f)
{
	struct agent_services	 out = { 0 };
	struct local_service	*s;
	bool			 done;

	RB_FOREACH(s, local_services, &r->api->agent->services)
		(void)list_service(r, s, f, &out.services);
	list_shared_services(r, f, &out.services);
	if ((done = f == NULL || !filter_ran_out(f)))
		api_answer(r, &agent_services_schema, &out);
	schema_clear(&agent_services_schema, &out);
	return done;
}

static bool
answer_checks(struct api_request *r, const struct filter *f)
{
	struct agent_checks	 out = { 0 };
	struct local_check	*c;
	bool			 done;

	RB_FOREACH(c, local_checks, &r->api->agent->checks)
		list_check(r, c, f, &out.checks);
	list_shared_checks(r, f, &out.checks);
	if ((done = f == NULL || !filter_ran_out(f)))
		api_answer(r, &agent_checks_schema, &out);
	schema_clear(&agent_checks_schema, &out);
	return done;
}

/*
 * Filtering here saves copying and encoding the other rows.  An invalid or slow
 * filter is left to apid, because this loop may also run Raft.
 */
static int
answer_filtered(struct api_request *r, struct schema *row,
    bool (*answer)(struct api_request *, const struct filter *))
{
	const struct agent_list_request	*q = r->body;
	struct filter			*f = NULL;
	char				*why = NULL;

	if (!str_empty(q->filter) &&
	    (f = filter_new(row, q->filter, &why)) != NULL) {
		filter_set_deadline(f, ev_hrtime, ev_hrtime() + FILTER_NS);
		(void)filter_begin(f, 0, 0);
	}
	if (!answer(r, f))
		(void)answer(r, NULL);
	filter_free(f);
	free(why);
	return 0;
}

int
on_agent_services(struct api_request *r)
{
	return answer_filtered(r, &agent_service_schema, answer_services);
}

int
on_agent_checks(struct api_request *r)
{
	return answer_filtered(r, &health_check_schema, answer_checks);
}

/*
 * A service's health must not depend on the caller, so a check that the caller
 * may not read is listed too, with only its ID and status.
 */
static void
list_checks_of(const struct api_request *r, const char *service_id,
    struct agent_health *out)
{
	struct local_check	*c = NULL;

	while ((c = agent_check_of(r->api->agent, service_id, c)) != NULL) {
		if (c->deleted || agent_check_withheld(c))
			continue;
		if (may_read_check(r->api->agent, r->acl, c))
			list_check(r, c, NULL, &out->checks);
		else if (out->services.n > 0)
			add_check(&(struct health_check){
			    .check_id = c->chk.check_id,
			    .service_id = c->chk.service_id,
			    .status = c->chk.status }, NULL, &out->checks);
	}
}

static void
list_health(const struct api_request *r, const struct local_service *s,
    struct agent_health *out)
{
	if (!agent_service_withheld(s) &&
	    list_service(r, s, NULL, &out->services))
		list_checks_of(r, s->svc.id, out);
}

int
on_agent_health(struct api_request *r)
{
	const struct agent_health_request	*q = r->body;
	struct agent				*a = r->api->agent;
	const struct health_check_vec	*shared = &shared_rows(r)->checks;
	struct agent_health			 out = { 0 };
	struct local_service			*s = NULL;

	if (!str_empty(q->name)) {
		while ((s = agent_service_named(a, q->name, s)) != NULL)
			list_health(r, s, &out);
	} else if ((s = agent_service_find(a, q->id)) != NULL)
		list_health(r, s, &out);
	/* This node's checks do not affect a shared instance. */
	if (shared_rows(r)->services.n == 0 || out.services.n > 0)
		list_checks_of(r, "", &out);
	list_shared_services(r, NULL, &out.services);
	for (size_t i = 0; i < shared->n; i++)
		if (!sees_local_service(r, shared->item[i].service_id))
			add_check(&shared->item[i], NULL, &out.checks);
	api_answer(r, &agent_health_schema, &out);
	schema_clear(&agent_health_schema, &out);
	return 0;
}

/* A call of Agent.Service that waits for the service's hash to change. */
struct hash_wait {
	struct agent_wait	 base;
	char			*id, *hash, *default_metrics;
	uint64_t		 gen;	/* the version that had this hash */
	bool			 exposed;
};

static bool	 hash_over(void *, uint64_t);
static void	 hash_answer(void *, uint64_t);

static void
hash_clear(void *arg)
{
	struct hash_wait	*w = arg;

	free(w->id);
	free(w->hash);
	free(w->default_metrics);
}

static const struct wait_kind hash_kind = {
	sizeof(struct hash_wait), hash_over, hash_answer, hash_clear
};

static void
wait_for_hash(struct api_request *r, const struct agent_id *id)
{
	struct hash_wait	*w;
	int64_t			 ns = id->wait;
	uint64_t		 ms;

	if (ns <= 0)
		ns = AGENT_WAIT_NS;
	if (ns > API_WAIT_MAX_NS)
		ns = API_WAIT_MAX_NS;
	/* Up to a sixteenth longer, so that not all come back at once. */
	ms = (uint64_t)(ns / NS_PER_MS) + 1;
	ms += rng_below(&r->api->agent->rng, (uint32_t)(ms / 16) + 1);
	w = api_wait(r, &hash_kind, r->now + ms);
	api_judge_again(&w->base, r);
	w->id = xstrdup(id->id);
	w->hash = xstrdup(id->hash);
	w->exposed = id->exposed;
	wait_set_topic(&w->base, w->exposed ? WAIT_EXPOSED : WAIT_SERVICE, w->id);
	str_set(&w->default_metrics, id->default_metrics);
}

/* 0: answered, or (hash given and still the same) waits; -1: the error. */
static int
service_answer(struct api_request *r, const struct agent_id *id)
{
	struct local_service	*s;
	struct agent_service	 out;
	char			*hash;

	if ((s = agent_service_find(r->api->agent, id->id)) == NULL)
		return def_error(&r->err, CALL_NOT_FOUND,
		    "unknown service ID: %s", str_or(id->id, ""));
	if (!may_read_service(r->acl, s))
		return def_error(&r->err, CALL_DENIED, ERR_PERMISSION_DENIED);
	/* A gateway keeps its listeners while a restarted agent lacks them. */
	if (id->exposed && agent_gateway_is_pending(s))
		return def_error(&r->err, CALL_ERROR, "the listeners of the "
		    "gateway are not known: %s",
		    agent_defaults_error(r->api, s->svc.id));
	show_service(r->api->agent, s, id->exposed, id->default_metrics, &out);
	hash = hash_text(r->api->agent, &out);
	if (!str_empty(id->hash) && strcmp(id->hash, hash) == 0) {
		free(hash);
		wait_for_hash(r, id);
	} else {
		out.content_hash = hash;
		str_set(&out.datacenter, r->api->agent->conf.datacenter);
		api_answer(r, &agent_service_schema, &out);
	}
	schema_clear(&agent_service_schema, &out);
	return 0;
}

/* A gateway's listeners and a proxy's metrics yield to other services' ports. */
static uint64_t
version_of(const struct hash_wait *w, const struct local_service *s)
{
	const bool yields = w->exposed &&
	    (service_is_gateway(&s->svc) || is_proxy_on_host(&s->svc));

	return s->version +
	    (yields ? ports_changes(w->base.api->agent->ports) : 0);
}

/* Its service changed or went, or time is up. */
static bool
hash_over(void *arg, uint64_t now)
{
	struct hash_wait	*w = arg;
	struct local_service	*s;
	struct agent_service	 out;
	char			*hash;
	bool			 same;

	if (now >= w->base.until ||
	    (s = agent_service_find(w->base.api->agent, w->id)) == NULL)
		return true;
	if (version_of(w, s) == w->gen)
		return false;
	show_service(w->base.api->agent, s, w->exposed, w->default_metrics,
	    &out);
	hash = hash_text(w->base.api->agent, &out);
	same = strcmp(hash, w->hash) == 0;
	free(hash);
	schema_clear(&agent_service_schema, &out);
	if (same)
		w->gen = version_of(w, s);
	return !same;
}

static void
hash_answer(void *arg, uint64_t now)
{
	struct hash_wait	*w = arg;
	struct agent_id		 id = {
		.id = xstrdup(w->id), .exposed = w->exposed
	};
	struct api_request	 r;

	str_set(&id.default_metrics, w->default_metrics);
	api_resume(&w->base, now, &r);
	if (service_answer(&r, &id) == -1)
		api_error(&r);
	schema_clear(&agent_id_schema, &id);
}

int
on_agent_service(struct api_request *r)
{
	struct agent_service	out;

	if (shared_rows(r)->services.n == 0)
		return service_answer(r, r->body);
	out = borrow_service(shared_rows(r)->services.item);
	out.content_hash = hash_text(r->api->agent, &out);
	out.datacenter = r->api->agent->conf.datacenter;
	api_answer(r, &agent_service_schema, &out);
	free(out.content_hash);
	return 0;
}

static void
put_count(struct strmap *m, const char *key, size_t n)
{
	char	 text[24];

	snprintf(text, sizeof(text), "%zu", n);
	strmap_put(m, key, text);
}

/* Leaves the services that the caller may read, in one spelling each. */
static void
may_read_names(const struct acl *acl, struct strs *names)
{
	size_t	i, n = 0;

	for (i = 0; i < names->n; i++)
		if (acl_allows(acl, ACL_SERVICE, MAY_READ, names->item[i]) &&
		    (n == 0 ||
		    strcasecmp(names->item[n - 1], names->item[i]) != 0))
			names->item[n++] = names->item[i];
		else
			free(names->item[i]);
	names->n = n;
}

int
on_agent_stats(struct api_request *r)
{
	const struct agent_stats_request	*q = r->body;
	struct agent_stats	 out;
	struct agent_counts	 n;

	memset(&out, 0, sizeof(out));
	agent_count(r->api->agent, &n);
	put_count(&out.stats, "agent.check_monitors", n.monitors);
	put_count(&out.stats, "agent.check_ttls", n.ttls);
	put_count(&out.stats, "agent.checks", n.checks);
	put_count(&out.stats, "agent.services", n.services);
	put_count(&out.numbers, "agent.refused", n.refused);
	put_count(&out.numbers, "agent.endless_maintenance", n.endless);
	r->api->ops.stats(&out, q->numbers, r->api->ops.arg);
	may_read_names(r->acl, &out.down);
	api_answer(r, &agent_stats_schema, &out);
	schema_clear(&agent_stats_schema, &out);
	return 0;
}

/* ---- writing ---- */

/*
 * The servers are told of it on behalf of whoever registered it.  A token that
 * the definition names counts for those who need none themselves.
 */
static void
keep_token(const struct api_request *r, char **token)
{
	if (r->api->agent->cat.acl.enabled && !r->caller->admin)
		str_set(token, r->caller->secret);
}

/* The servers can have ACLs although this agent has none. */
static int
run_registration(struct api_request *r, const struct write_target *t,
    int (*apply)(struct api_request *))
{
	struct agent	*a = r->api->agent;
	const char	*secret = r->caller->secret;
	int		 rc;

	if (!a->cat.acl.enabled && !str_empty(secret) &&
	    strlen(secret) <= LIMITS_NAME_MAX)
		a->spare_token = (char *)(uintptr_t)secret;
	rc = write_order_run(r, t, apply);
	a->spare_token = NULL;
	return rc;
}

static void
own_by_service(struct api_request *r, const char *id)
{
	str_set(&r->owner, agent_owner_of_id(r->api->agent, id));
}

static void
own_by_check(struct api_request *r, const char *id)
{
	struct local_check	*c = agent_check_find(r->api->agent, id);

	str_set(&r->owner, c == NULL ? NULL : c->owner);
}

static void
report_repeated(const struct api_request *r)
{
	if (!r->api->agent->staging && r->api->ops.repeated != NULL)
		r->api->ops.repeated(r->api->ops.arg);
}

/* Returns true if the caller could be any host that reaches the API. */
static bool
is_any_host(const struct api_request *r)
{
	const struct conf_catalog	*cat = &r->api->agent->cat;
	struct sockaddr_storage		 ss;
	char				 ip[ADDR_TEXT_MAX];

	if (!r->caller->other_host || r->caller->vetted ||
	    (cat->acl.enabled && !cat->acl.default_allow))
		return false;
	return addr_parse(r->caller->address, 0, &ss) == -1 ||
	    !strs_has(&cat->host_addresses, addr_ip(&ss, ip, sizeof(ip)));
}

static int
register_service(struct api_request *r)
{
	struct agent_register	*q = r->body;
	bool			 known;
	int			 rc;

	known = agent_service_find(r->api->agent,
	    str_or(q->service.id, q->service.name)) != NULL;
	keep_token(r, &q->service.token);
	r->api->agent->bars_scripts = is_any_host(r);
	rc = agent_register_service(r->api->agent, q, r->acl, r->now, &r->err);
	r->api->agent->bars_scripts = false;
	own_by_service(r, str_or(q->service.id, q->service.name));
	if (rc == 0)
		shared_copy_registered(r, str_or(q->service.id, q->service.name));
	if (rc == 0 && known)
		report_repeated(r);
	return rc;
}

static int
register_check(struct api_request *r)
{
	struct check_def	*q = r->body;
	const bool		 known = agent_check_find(r->api->agent,
				    str_or(q->id, q->name)) != NULL;
	int			 rc;

	keep_token(r, &q->token);
	own_by_service(r, q->service_id);
	r->api->agent->bars_scripts = is_any_host(r);
	rc = agent_register_check(r->api->agent, q, r->acl, r->now, &r->err);
	r->api->agent->bars_scripts = false;
	if (rc == 0 && known)
		report_repeated(r);
	return rc;
}

/* The service can be gone already, because its reservations outlast it. */
static int
release_ports(struct api_request *r, const char *id)
{
	struct agent	*a = r->api->agent;
	char		*sidecar;

	if (!acl_writes_all(r->acl, ACL_SERVICE))
		return def_error(&r->err, CALL_DENIED, ERR_PERMISSION_DENIED
		    ": releasing ports needs service:write on every service");
	own_by_service(r, id);
	agent_deregister_service(a, id, r->now);
	if (a->staging)
		return 0;
	sidecar = sidecar_id(id);
	ports_release(a->ports, id);
	ports_release(a->ports, sidecar);
	free(sidecar);
	a->ops.changed(a->ops.arg);
	return 0;
}

static int
deregister_service(struct api_request *r)
{
	const struct agent_id	*q = r->body;

	if (q->release_ports)
		return release_ports(r, str_or(q->id, ""));
	if (judge_service_change(r->api->agent, r->acl, q->id, &r->err) == -1)
		return -1;
	own_by_service(r, q->id);
	agent_deregister_service(r->api->agent, str_or(q->id, ""), r->now);
	return 0;
}

static int
deregister_check(struct api_request *r)
{
	const struct agent_id	*q = r->body;

	if (judge_check_change(r->api->agent, r->acl, q->id, &r->err) == -1)
		return -1;
	own_by_check(r, q->id);
	agent_deregister_check(r->api->agent, str_or(q->id, ""), r->now);
	return 0;
}

static int
update_one_check(struct api_request *r, const struct agent_update *q)
{
	/* What is no status is an error whoever says it. */
	if (check_status_valid(q->status) && judge_check_change(r->api->agent,
	    r->acl, q->id, &r->err) == -1)
		return -1;
	own_by_check(r, q->id);
	if (agent_update_check(r->api->agent, q, r->now, &r->err) == -1)
		return -1;
	shared_copy_renewed(r, q->id);
	return 0;
}

/* A heartbeat reaches each check that was given the ID, if the caller may. */
static int
update_check(struct api_request *r)
{
	const struct agent_update	*q = r->body;
	struct agent_update		 second = *q;
	struct local_check		*c = NULL;
	bool				 updated = false;

	while ((c = second_id_next_ttl(r->api->agent, q->id, c)) != NULL) {
		second.id = c->chk.check_id;
		updated |= update_one_check(r, &second) == 0;
	}
	return update_one_check(r, q) == 0 || updated ? 0 : -1;
}

static int
set_maintenance(struct api_request *r)
{
	const struct agent_maintenance	*q = r->body;
	struct agent			*a = r->api->agent;
	const char			*token = a->cat.acl.enabled ?
					    r->caller->secret : "";

	if (str_empty(q->service_id) && !acl_allows(r->acl, ACL_NODE,
	    MAY_WRITE, a->conf.node_name))
		return def_error(&r->err, CALL_DENIED, ERR_PERMISSION_DENIED);
	if (!str_empty(q->service_id) && judge_service_change(a, r->acl,
	    q->service_id, &r->err) == -1)
		return -1;
	if (agent_admit_maintenance(a, r->acl, q, &r->err) == -1)
		return -1;
	own_by_service(r, q->service_id);
	return agent_maintenance(a, q, token, r->now, &r->err);
}

int
on_agent_authorize(struct api_request *r)
{
	const struct acl_authorize	*q = r->body;
	struct acl_authorized		 out;
	char				*why;

	why = authorize(r->acl, &q->asked, &out.decided);
	if (why == NULL) {
		out.accessor = (char *)(uintptr_t)acl_accessor(r->acl);
		out.expires_ns = acl_expiry_ns(r->acl);
		api_answer(r, &acl_authorized_schema, &out);
		free(out.decided.item);		/* the strings are q's */
		return 0;
	}
	(void)def_error(&r->err, CALL_INVALID, "Bad request: %s", why);
	free(why);
	return -1;
}

static int
set_token(struct api_request *r)
{
	const struct agent_token	*q = r->body;
	struct agent			*a = r->api->agent;
	const char			*name = str_or(q->name, "");
	char				*text;
	int				 which = tokens_find(name);

	if (!a->cat.acl.enabled || a->tokens == NULL)
		return def_error(&r->err, CALL_NO_ACLS, ERR_ACL_DISABLED);
	if (which == -1)
		return def_error(&r->err, CALL_NOT_FOUND,
		    "Token \"%s\" is unknown", name);
	if (a->staging) {
		text = tokens_file_with(a->tokens, (enum own_token)which,
		    q->token);
		if (text != NULL)
			a->ops.stage_tokens(text, a->ops.arg);
		free(text);
		return 0;
	}
	if (which == TOKEN_FILES)
		agent_replace_files_token(a, q->token);
	tokens_set(a->tokens, (enum own_token)which, q->token);
	log_info("acl: the agent's \"%s\" token was set through the API", name);
	if (r->api->ops.token_set != NULL)
		r->api->ops.token_set(r->api->ops.arg);
	if (which != TOKEN_AGENT_MASTER && which != TOKEN_REPLICATION)
		r->api->ops.new_token(r->api->ops.arg);
	return 0;
}

/* ---- the object of each write, for write_order.h ---- */

static const char *
service_of_check(const struct api_request *r, const char *id)
{
	struct local_check	*c = agent_check_find(r->api->agent, id);

	return c == NULL ? NULL : c->chk.service_id;
}

static int
put_service(struct api_request *r)
{
	const struct agent_register	*q = r->body;
	const struct write_target	 t = { .kind = WRITE_SERVICE,
	    .id = str_or(q->service.id, q->service.name) };

	return run_registration(r, &t, register_service);
}

static int
delete_service(struct api_request *r)
{
	const struct agent_id		*q = r->body;
	const struct write_target	 t = { .kind = WRITE_SERVICE,
	    .id = q->id, .removes = true };

	return write_order_run(r, &t, deregister_service);
}

static int
put_check(struct api_request *r)
{
	const struct check_def		*q = r->body;
	const struct write_target	 t = { .kind = WRITE_CHECK,
	    .id = str_or(q->id, q->name), .service_id = q->service_id };

	return run_registration(r, &t, register_check);
}

static int
delete_check(struct api_request *r)
{
	const struct agent_id		*q = r->body;
	const struct write_target	 t = { .kind = WRITE_CHECK, .id = q->id,
	    .service_id = service_of_check(r, q->id), .removes = true };

	return write_order_run(r, &t, deregister_check);
}

static int
put_maintenance(struct api_request *r)
{
	const struct agent_maintenance	*q = r->body;
	const struct write_target	 t = { .kind = WRITE_MAINTENANCE,
	    .id = q->service_id, .service_id = q->service_id };

	return run_registration(r, &t, set_maintenance);
}

int
on_agent_update_check(struct api_request *r)
{
	const struct agent_update	*q = r->body;
	const struct write_target	 t = { .kind = WRITE_STATUS,
	    .id = q->id, .service_id = service_of_check(r, q->id) };

	stray_heartbeats_note(r, q->id);
	return api_answer_when_synced(r, write_order_run(r, &t, update_check));
}

#define DURABLE(id, run, describe, failure)				\
int									\
on_##id(struct api_request *r)						\
{									\
	static const struct api_change	 kind = { run, failure, describe }; \
									\
	return api_change(r, &kind);					\
}

DURABLE(agent_register_service, put_service, footprint_of_service,
    "failed persisting service: ")
DURABLE(agent_register_check, put_check, footprint_of_check,
    "failed persisting check: ")
DURABLE(agent_deregister_service, delete_service, footprint_of_service_removal,
    "cannot remove the stored service: ")
DURABLE(agent_deregister_check, delete_check, footprint_of_check_removal,
    "cannot remove the stored check: ")
DURABLE(agent_maintenance, put_maintenance, footprint_of_maintenance,
    "failed persisting check: ")
DURABLE(agent_token, set_token, NULL, "Failed to persist tokens - ")
