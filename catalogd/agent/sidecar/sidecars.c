/*
 * The sidecars that proxyd serves; see sidecars.h.
 */
#include <bsd/sys/queue.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/registry/agent_ports.h"
#include "catalogd/agent/registry/exposed.h"
#include "catalogd/agent/sidecar/fetch.h"
#include "catalogd/agent/sidecar/reports.h"
#include "catalogd/agent/sidecar/sidecars.h"
#include "catalogd/agent/sidecar/spellings.h"
#include "catalogd/agent/sidecar/upstreams.h"
#include "common/base/limit.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/pki/x509.h"
#include "common/privsep/log_budget.h"
#include "common/proxy/describe.h"
#include "common/proxy/envoy_settings.h"
#include "common/types/acl.h"

/* A burst of registrations causes one pass over the services in this time. */
#define REVIEW_MS	50
/* How often the tokens are looked up in the agent's cache. */
#define TOKENS_MS	2000
/* How often the servers are asked about a token that looks too weak. */
#define ASK_MS		10000
/* The default time for the connections of a deregistered sidecar to finish. */
#define DRAIN_MS	30000
/* The rules for ports no longer count these sidecars and their upstreams. */
#define DRAINING_MAX	4096

struct entry {
	TAILQ_ENTRY(entry)	 entry;
	struct sidecars		*all;
	struct sidecar		 settings;
	struct strs		 problems;	/* of the registration */
	struct strmap		 upstreams;	/* also the unserved ones */
	char			*metrics;	/* even if it is not served */
	const char		*metrics_fault;	/* why it is not, or NULL */
	char			*token;		/* its own or the default */
	uint64_t		 gen;		/* of its registration */
	uint64_t		 claims;	/* their version */
	struct follower		*follower;
	void			*call;		/* see ask_servers() */
	uint64_t		 ask_ms;	/* the earliest next one */
	uint64_t		 drain_end_ms;	/* 0: it is registered */
	bool			 approved;	/* by the last of them */
	bool			 confirmed;	/* checkd knew the claims */
	bool			 lacks_spelling; /* see spellings.h */
};
TAILQ_HEAD(entries, entry);

struct sidecars {
	struct sidecar_env	 env;
	struct followers	*followers;
	struct upstreams	*upstreams;
	struct limit		*spellings;
	struct entries		 entries;	/* in the order of their IDs */
	uint64_t		 gen;		/* the agent's, last reviewed */
	uint64_t		 confirmed;	/* see sidecars_confirm() */
	struct ev_timer		*timer, *tokens_timer;
	size_t			 draining;	/* see DRAINING_MAX */
};

static void *
on_fetch(struct feed *feed, const struct feed_request *request, void *arg)
{
	struct sidecars *all = arg;

	return sidecar_fetch(&all->env, feed, request);
}

static void *
on_subscribe(struct feed *feed, const struct feed_request *request, void *arg)
{
	struct sidecars *all = arg;

	return upstreams_subscribe(all->upstreams, feed, request);
}

static void
send_state(const struct sidecar *state, void *arg)
{
	struct sidecars *all = arg;

	all->env.send(IMSG_SIDECAR, &sidecar_schema, state, all->env.arg);
}

static void
send_intentions(const struct sidecar_rows *change, void *arg)
{
	struct sidecars *all = arg;

	all->env.send(IMSG_SIDECAR_ROWS, &sidecar_rows_schema, change,
	    all->env.arg);
}

static bool
is_congested(void *arg)
{
	struct sidecars *all = arg;

	return all->env.congested(all->env.arg);
}

/* Returns true if a response to ACL.Authorize allows its only request. */
static bool
is_approval(const uint8_t *body, size_t len)
{
	struct acl_decided	 decided;
	struct rbuf		 r;
	bool			 allow;

	rb_init(&r, body, len);
	if (mp_get_array(&r) != 1 ||
	    schema_decode(&acl_decided_schema, &r, &decided) == -1)
		return false;
	allow = decided.allow;
	schema_clear(&acl_decided_schema, &decided);
	return allow;
}

/* After an error, the last response stays in force. */
static void
on_authorized(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct entry *e = arg;

	(void)error;
	e->call = NULL;
	if (status == CALL_OK)
		e->approved = is_approval(body, len);
	follower_set_allowed(e->follower, e->approved);
}

/* The servers decide, because their default policy may not be this agent's. */
static void
ask_servers(struct entry *e)
{
	const struct sidecar_env	*env = &e->all->env;
	char				 resource[] = "service";
	char				 access[] = "write";
	struct acl_asked		 asked = {
		.resource = resource, .segment = e->settings.service,
		.access = access
	};
	struct acl_authorize		 request = {
		.datacenter = env->conf->datacenter, .token = e->token,
		.asked = { &asked, 1, true }
	};

	if (e->call != NULL || ev_now(env->ev) < e->ask_ms)
		return;
	e->ask_ms = ev_now(env->ev) + ASK_MS;
	e->call = env->call("ACL.Authorize", &acl_authorize_schema, &request,
	    ASK_MS, on_authorized, e, env->route);
}

static void
stop_asking(struct entry *e)
{
	if (e->call != NULL)
		e->all->env.cancel(e->call, e->all->env.route);
	e->call = NULL;
	e->ask_ms = 0;
	e->approved = false;
}

/*
 * A certificate is valid for days, so no request would notice in time that its
 * token can no longer obtain one.
 */
static void
check_token(struct entry *e)
{
	const struct sidecar_env	*env = &e->all->env;
	const struct acl		*acl;
	enum rights_found		 found;

	found = env->token(e->token, &acl, env->arg);
	if (found == RIGHTS_ASKING)
		return;
	if (found == RIGHTS_KNOWN &&
	    !acl_allows(acl, ACL_SERVICE, MAY_WRITE, e->settings.service)) {
		ask_servers(e);
		return;
	}
	stop_asking(e);
	follower_set_allowed(e->follower, found == RIGHTS_KNOWN);
}

static void
on_tokens_timer(void *arg)
{
	struct sidecars	*all = arg;
	struct entry	*e;

	if (all->env.acl->enabled)
		TAILQ_FOREACH(e, &all->entries, entry)
			check_token(e);
	if (all->draining > 0)
		ev_timer_set(all->timer, 0);
	ev_timer_set(all->tokens_timer, TOKENS_MS);
}

static const char *
token_of(const struct sidecars *all, const struct local_service *s)
{
	return str_or(agent_token_of(all->env.agent, s->token), "");
}

static void
entry_clear(struct entry *e)
{
	stop_asking(e);
	follower_free(e->follower);
	spellings_remove(e->all->spellings, &e->settings);
	schema_clear(&sidecar_schema, &e->settings);
	crt_key_free(e->token);
}

static bool
has_upstream(const struct sidecar *settings, const char *address)
{
	for (size_t i = 0; i < settings->upstreams.n; i++)
		if (str_equal(settings->upstreams.item[i].listen, address))
			return true;
	return false;
}

static bool
is_exposed(const struct sidecar *settings, const char *address)
{
	for (size_t i = 0; i < settings->exposed.n; i++)
		if (str_equal(settings->exposed.item[i].listen, address))
			return true;
	return false;
}

/* Any change of the exposed paths counts, because they need no server. */
static bool
has_lost_address(const struct sidecar *old, const struct sidecar *settings)
{
	if (!schema_equal(&sidecar_schema,
	    &(struct sidecar){ .exposed = old->exposed },
	    &(struct sidecar){ .exposed = settings->exposed }))
		return true;
	for (size_t i = 0; i < old->upstreams.n; i++)
		if (!has_upstream(settings, old->upstreams.item[i].listen))
			return true;
	return !str_equal(old->service, settings->service) ||
	    (old->metrics != NULL &&
	    !str_equal(old->metrics, settings->metrics)) ||
	    (old->target != NULL && !str_equal(old->target, settings->target)) ||
	    (old->listen != NULL && !str_equal(old->listen, settings->listen));
}

static void
remove_new_listeners(const struct sidecar *old, struct sidecar *settings)
{
	struct sidecar_upstream_vec	*list = &settings->upstreams;
	size_t				 n = 0;
	bool				 same_owner;

	same_owner = str_equal(old->service, settings->service);
	if (!same_owner || !str_equal(old->listen, settings->listen))
		str_set(&settings->listen, NULL);
	for (size_t i = 0; i < list->n; i++)
		if (same_owner && has_upstream(old, list->item[i].listen))
			list->item[n++] = list->item[i];
		else
			schema_clear(&sidecar_upstream_schema, &list->item[i]);
	list->n = n;
}

/* A follower needs a server before it reports, but this does not. */
static void
send_addresses(const struct entry *e)
{
	struct sidecar state = e->settings;	/* borrowed */

	state.interim = true;
	send_state(&state, e->all);
}

/* Replaces the follower.  It takes the settings. */
static void
entry_follow(struct entry *e, const struct sidecar *settings, const char *token)
{
	struct follower	*follower;

	follower = follower_replace(e->all->followers, e->follower, settings,
	    token);
	e->follower = NULL;
	entry_clear(e);
	e->settings = *settings;
	spellings_add(e->all->spellings, settings);
	e->token = xstrdup(token);
	e->follower = follower;
	if (e->all->env.acl->enabled)
		check_token(e);
}

static const char *
metrics_fault(const struct entry *e, const char *service)
{
	return ports_metrics_fault(e->all->env.agent->ports, service,
	    e->metrics);
}

static void
restrict_metrics(struct entry *e, struct sidecar *settings)
{
	str_set(&e->metrics, settings->metrics);
	e->metrics_fault = metrics_fault(e, settings->service);
	envoy_settings_refuse_metrics(settings, e->metrics_fault);
}

/*
 * Applies a change of the registration, its token or its claims.  A new listener
 * waits until checkd guards it.  A lost address waits for nothing, because
 * another service may have it now.
 */
static void
entry_update(struct entry *e, const struct local_service *s, bool confirmed)
{
	struct sidecars		*all = e->all;
	struct node_service	 view;
	struct sidecar		 settings;
	const char		*token = token_of(all, s);
	bool			 lost;

	e->gen = s->gen;
	e->drain_end_ms = 0;
	e->claims = ports_version(all->env.agent->ports, s->svc.id);
	e->confirmed = confirmed;
	strs_clear(&e->problems);
	agent_exposed_view(s, &view);
	sidecar_describe(&view,
	    sidecar_any_address(all->env.conf->advertise_addr), &settings,
	    &e->problems);
	free(view.proxy.expose.paths.p);
	strmap_clear(&e->upstreams);
	for (size_t i = 0; i < settings.upstreams.n; i++)
		strmap_put(&e->upstreams, settings.upstreams.item[i].listen,
		    settings.upstreams.item[i].name);
	ports_restrict(all->env.agent->ports, &settings, &e->problems);
	restrict_metrics(e, &settings);
	e->lacks_spelling = !spellings_restrict(all->spellings, &settings,
	    &e->problems);
	for (size_t i = 0; confirmed && i < e->problems.n; i++)
		log_owned(LOG_ACCEPTED, agent_owner_of(&s->svc),
		    ev_now(all->env.ev), LOG_L_WARN, "%s: %s", settings.id,
		    e->problems.item[i]);
	/* For a new entry, proxyd can have what an earlier catalogd has sent. */
	lost = e->follower == NULL || has_lost_address(&e->settings, &settings);
	if (!lost && (!confirmed || (strcmp(e->token, token) == 0 &&
	    schema_equal(&sidecar_schema, &e->settings, &settings)))) {
		schema_clear(&sidecar_schema, &settings);
		return;
	}
	if (!confirmed)
		remove_new_listeners(&e->settings, &settings);
	entry_follow(e, &settings, token);
	if (lost)
		send_addresses(e);
}

static void
send_ids(struct sidecars *all)
{
	struct sidecar_ids	 list = { 0 };
	struct entry		*e;

	TAILQ_FOREACH(e, &all->entries, entry)
		strs_add(&list.ids, e->settings.id);
	all->env.send(IMSG_SIDECARS, &sidecar_ids_schema, &list, all->env.arg);
	schema_clear(&sidecar_ids_schema, &list);
}

static void
entries_free(struct entries *list)
{
	struct entry *e;

	while ((e = TAILQ_FIRST(list)) != NULL) {
		TAILQ_REMOVE(list, e, entry);
		entry_clear(e);
		strs_clear(&e->problems);
		strmap_clear(&e->upstreams);
		free(e->metrics);
		free(e);
	}
}

/* Moves an entry out of the old ones.  It is usually the first. */
static struct entry *
entry_keep(struct sidecars *all, struct entries *old, const char *id)
{
	struct entry *e;

	TAILQ_FOREACH(e, old, entry)
		if (strcmp(e->settings.id, id) == 0) {
			TAILQ_REMOVE(old, e, entry);
			TAILQ_INSERT_TAIL(&all->entries, e, entry);
			break;
		}
	return e;
}

static struct entry *
entry_new(struct sidecars *all)
{
	struct entry *e = xcalloc(1, sizeof(*e));

	e->all = all;
	TAILQ_INSERT_TAIL(&all->entries, e, entry);
	return e;
}

/* Returns true if proxyd has a connection of the sidecar, or could get one. */
static bool
is_in_use(const struct entry *e)
{
	const struct sidecar_status *s;

	s = sidecar_reports_find(e->all->env.reports, e->settings.id);
	return s != NULL && (s->open > 0 || s->listening.n > 0);
}

/*
 * Keeps the old entries whose connections may still finish.  They lose their
 * listeners at once, but follow their intentions and their token to the end.
 */
static void
keep_draining(struct sidecars *all, struct entries *old)
{
	const uint64_t			 now = ev_now(all->env.ev);
	const struct local_service	*s;
	struct entry			*e, *next;
	size_t				 cost;

	all->draining = 0;
	TAILQ_FOREACH_SAFE(e, old, entry, next) {
		s = agent_service_find(all->env.agent, e->settings.id);
		cost = 1 + e->settings.upstreams.n;
		if (!is_in_use(e) || all->draining + cost > DRAINING_MAX ||
		    (s != NULL && agent_service_withheld(s)) ||
		    (e->drain_end_ms != 0 && now >= e->drain_end_ms))
			continue;
		if (e->drain_end_ms == 0) {
			e->drain_end_ms = now + (e->settings.drain_ms != 0 ?
			    e->settings.drain_ms : DRAIN_MS);
			e->settings.phase = SIDECAR_DRAINING;
			follower_set_phase(e->follower, SIDECAR_DRAINING);
		}
		all->draining += cost;
		TAILQ_REMOVE(old, e, entry);
		TAILQ_INSERT_TAIL(&all->entries, e, entry);
	}
}

/* A sidecar keeps its spellings until it has drained, and then frees them. */
static void
retry_spellings(struct sidecars *all)
{
	struct entry *e;

	TAILQ_FOREACH(e, &all->entries, entry)
		if (e->lacks_spelling && e->drain_end_ms == 0) {
			e->claims = 0;
			ev_timer_set(all->timer, 0);
		}
}

static void
on_review(void *arg)
{
	struct sidecars		*all = arg;
	struct agent		*agent = all->env.agent;
	struct entries		 old = TAILQ_HEAD_INITIALIZER(old);
	struct local_service	*s;
	struct entry		*e;
	uint64_t		 version;
	bool			 confirmed;

	ports_decide(agent->ports);
	all->gen = agent->gen;
	TAILQ_CONCAT(&old, &all->entries, entry);
	RB_FOREACH(s, local_services, &agent->services) {
		if (s->deleted || agent_service_withheld(s) ||
		    (version = ports_version(agent->ports, s->svc.id)) == 0)
			continue;
		e = entry_keep(all, &old, s->svc.id);
		confirmed = version <= all->confirmed;
		if (e != NULL && e->drain_end_ms != 0 && !confirmed)
			continue;
		if (e == NULL && confirmed)
			entry_update(entry_new(all), s, true);
		else if (e != NULL && (e->gen != s->gen ||
		    e->confirmed != confirmed ||
		    e->claims != version || e->drain_end_ms != 0 ||
		    e->metrics_fault != metrics_fault(e, e->settings.service) ||
		    strcmp(e->token, token_of(all, s)) != 0))
			entry_update(e, s, confirmed);
	}
	keep_draining(all, &old);
	if (TAILQ_EMPTY(&old))
		return;
	entries_free(&old);
	send_ids(all);
	retry_spellings(all);
}

struct sidecars *
sidecars_new(const struct sidecar_env *env)
{
	static const struct follower_ops ops = {
		.fetch = on_fetch, .cancel = sidecar_fetch_cancel,
		.subscribe = on_subscribe, .unsubscribe = upstreams_unsubscribe,
		.changed = send_state, .intentions = send_intentions,
		.congested = is_congested
	};
	struct sidecars			*all = xcalloc(1, sizeof(*all));

	all->env = *env;
	all->confirmed = ports_changes(env->agent->ports);
	all->upstreams = upstreams_new(&all->env);
	all->spellings = limit_new(LIMIT_upstream_spellings, SPELLINGS_MAX);
	all->followers = followers_new(env->ev, env->conf->node_name,
	    env->conf->datacenter, &ops, all);
	TAILQ_INIT(&all->entries);
	all->timer = ev_timer_new(env->ev, on_review, all);
	all->tokens_timer = ev_timer_new(env->ev, on_tokens_timer, all);
	on_tokens_timer(all);
	on_review(all);
	return all;
}

void
sidecars_free(struct sidecars *all)
{
	if (all == NULL)
		return;
	entries_free(&all->entries);
	followers_free(all->followers);
	upstreams_free(all->upstreams);
	limit_free(all->spellings);
	ev_timer_free(all->timer);
	ev_timer_free(all->tokens_timer);
	free(all);
}

void
sidecars_review(struct sidecars *all)
{
	if (all != NULL && all->gen != all->env.agent->gen &&
	    !ev_timer_pending(all->timer))
		ev_timer_set(all->timer, REVIEW_MS);
}

void
sidecars_confirm(struct sidecars *all, uint64_t changes)
{
	if (all == NULL || all->confirmed == changes)
		return;
	all->confirmed = changes;
	if (!ev_timer_pending(all->timer))
		ev_timer_set(all->timer, REVIEW_MS);
}

void
sidecars_refresh(struct sidecars *all)
{
	if (all == NULL)
		return;
	followers_refresh(all->followers);
	ev_timer_set(all->timer, 0);	/* for a new default token */
}

void
sidecars_set_servers_deny(struct sidecars *all, bool deny)
{
	if (all == NULL)
		return;
	all->env.servers_deny = deny;
	followers_refresh(all->followers);
}

void
sidecars_send_all(struct sidecars *all)
{
	struct entry *e;

	if (all == NULL)
		return;
	send_ids(all);
	upstreams_send_all(all->upstreams);
	followers_resend(all->followers);
	TAILQ_FOREACH(e, &all->entries, entry)
		if (follower_state(e->follower) != NULL)
			send_state(follower_state(e->follower), all);
		else
			send_addresses(e);
}

/* ---- status ---- */

static bool
is_closed(const struct sidecars *all, const struct mesh_port *port)
{
	const struct sidecar_status *found;

	found = sidecar_reports_find(all->env.reports, port->id);
	return sidecar_reports_have_proxyd(all->env.reports) &&
	    (found == NULL || !strs_has(&found->listening, port->address));
}

void
sidecars_add_listeners(const struct sidecars *all, struct mesh_ports *list)
{
	const struct sidecar_status	*found;
	const struct entry		*e;
	struct mesh_port		*port;
	const char			*address;
	size_t				 n = 0;

	if (all == NULL)
		return;
	for (size_t i = 0; i < list->ports.n; i++) {
		port = &list->ports.item[i];
		if (port->role != PORT_PUBLIC || is_closed(all, port))
			list->ports.item[n++] = *port;
		else
			schema_clear(&mesh_port_schema, port);
	}
	list->ports.n = n;
	TAILQ_FOREACH(e, &all->entries, entry) {
		found = sidecar_reports_find(all->env.reports, e->settings.id);
		for (n = 0; found != NULL && n < found->listening.n; n++) {
			address = found->listening.item[n];
			if (str_equal(address, e->settings.listen) ||
			    is_exposed(&e->settings, address) ||
			    sidecar_address_is_file(address))
				continue;
			port = VEC_ADD(&list->ports);
			port->role = PORT_UPSTREAM;
			port->proxyd = true;
			port->owner = xstrdup(e->settings.service);
			port->address = xstrdup(address);
		}
	}
}

static void
entry_status(const struct entry *e, struct sidecar_status *status)
{
	const struct sidecar_status	 key = { .id = e->settings.id };
	const struct sidecar_status	*found;
	size_t				 i;

	found = sidecar_reports_find(e->all->env.reports, key.id);
	schema_copy(&sidecar_status_schema, status, found != NULL ? found :
	    &key);
	str_set(&status->service, e->settings.service);
	strmap_copy(&status->upstreams, &e->upstreams);
	for (i = 0; i < e->problems.n; i++)
		strs_add(&status->problems, e->problems.item[i]);
	follower_status(e->follower, status);
}

void
sidecars_status(const struct sidecars *all, struct proxy_status *status)
{
	const struct entry *e;

	memset(status, 0, sizeof(*status));
	if (all == NULL)
		return;
	TAILQ_FOREACH(e, &all->entries, entry)
		if (e->drain_end_ms == 0)
			entry_status(e, VEC_ADD(&status->sidecars));
}
