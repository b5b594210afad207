/*
 * The writes of anti-entropy, and the handling of their responses.  See
 * sync_int.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/admission.h"
#include "catalogd/agent/registry/namesake.h"
#include "catalogd/agent/registry/remove.h"
#include "catalogd/agent/sync/refusal.h"
#include "catalogd/agent/sync/sync_int.h"
#include "common/response/consul_version.h"
#include "common/types/errors.h"
#include "common/types/limits.h"
#include "common/types/names.h"

#define HELD_TRIES	5	/* soon after each other, while another has our
				   name or id */

/*
 * What the checks in one registration can take of the servers' limits for a
 * request.  CHECK_VALUES also keeps their number within the limit of 1,024.
 */
#define BATCH_BYTES	(LIMITS_WRITE_MAX / 2)
#define BATCH_VALUES	(1u << 17)
#define CHECK_VALUES	128

static void
request_node(const struct sync *s, struct register_request *r)
{
	const struct conf_agent	*c = &s->agent->conf;

	memset(r, 0, sizeof(*r));
	r->datacenter = c->datacenter;
	r->id = c->node_id;
	r->node = c->node_name;
	r->address = c->advertise_addr;
	r->tagged_addresses = c->tagged_addresses;
	r->node_meta = c->node_meta;
	r->skip_node_update = s->agent->node_in_sync;
}

/* Returns the check as it is sent.  It borrows all but what row_done() frees. */
static struct health_check
row_of(const struct sync *s, const struct local_check *c)
{
	struct health_check	row = c->chk;

	row.interval = row.timeout = NULL;
	if (consul_version_has(s->agent->conf.version, CONSUL_CHECK_TIMING))
		agent_check_timing(c, &row);
	return row;
}

static void
row_done(struct health_check *row)
{
	free(row->interval);
	free(row->timeout);
}

static void
remember_check(struct write *w, const struct local_check *c)
{
	w->sent = xreallocarray(w->sent, w->nsent + 1, sizeof(*w->sent));
	w->sent[w->nsent].id = xstrdup(c->chk.check_id);
	w->sent[w->nsent++].gen = c->gen;
}

/* Prepares a slot for the first call of a write, or for a retry. */
static void
push_begin(struct write *w, enum push what, const char *id, uint64_t gen,
    bool deregister)
{
	char	*copy = xstrdup(id);

	while (w->nsent > 0)
		free(w->sent[--w->nsent].id);
	free(w->id);
	w->id = copy;
	w->push = what;
	w->gen = gen;
	w->deregister = deregister;
	w->retried = w->switched = false;
}

static void
send_call(struct write *w, const char *method, struct schema *schema,
    const void *request)
{
	struct sync	*s = w->sync;

	s->ops.call((size_t)(w - s->writes), method, schema, request,
	    s->ops.arg);
}

static char *
token_in_use(const struct spare_token *spare, char *usual)
{
	return spare->in_use ? spare->secret : usual;
}

/*
 * The catalog ignores the case of IDs.  Returns true if the push can therefore
 * affect another local item.  The agent's token must not be used for that.
 */
static bool
affects_namesake(const struct write *w)
{
	struct agent		*a = w->sync->agent;
	struct local_check	*c = NULL;

	if (w->push == PUSH_NODE)
		return false;
	if (w->push != PUSH_SERVICE)
		return agent_check_has_namesake(a, w->id) || (!w->deregister &&
		    (c = agent_check_any(a, w->id)) != NULL &&
		    agent_service_has_namesake(a, str_or(c->chk.service_id, "")));
	while ((c = agent_check_of(a, w->id, c)) != NULL)
		if (!c->deleted && agent_check_has_namesake(a, c->chk.check_id))
			return true;
	return agent_service_has_namesake(a, w->id);
}

/*
 * Another service's token can have taken an ID through the catalog's API.  With
 * the agent's token beside the item's own, the leader replaces that row.
 */
static void
send_register(struct write *w, struct register_request *r)
{
	char	*token = agent_token(w->sync->agent, TOKEN_AGENT);

	if (r->service != NULL || r->check != NULL)
		r->cause.node_token = str_empty(token) || affects_namesake(w) ?
		    NULL : token;
	w->bytes = schema_size_lean(&register_request_schema, r);
	send_call(w, "Catalog.Register", &register_request_schema, r);
}

static void
push_node(struct write *w)
{
	struct register_request	 r;

	push_begin(w, PUSH_NODE, "", w->sync->agent->node_gen, false);
	request_node(w->sync, &r);
	r.skip_node_update = false;
	r.token = agent_token(w->sync->agent, TOKEN_AGENT);
	send_register(w, &r);
}

static void
push_deregister(struct write *w, enum push what, const char *id, char *token,
    uint64_t gen, char *by)
{
	struct agent			*a = w->sync->agent;
	struct deregister_request	 r;
	struct local_check		*c = NULL;

	push_begin(w, what, id, gen, true);
	while (what == PUSH_SERVICE &&
	    (c = agent_check_of(a, w->id, c)) != NULL)
		remember_check(w, c);
	memset(&r, 0, sizeof(r));
	r.datacenter = a->conf.datacenter;
	r.node = a->conf.node_name;
	if (what == PUSH_SERVICE)
		r.service_id = w->id;
	else
		r.check_id = w->id;
	r.token = token;
	r.cause.by = by;
	send_call(w, "Catalog.Deregister", &deregister_request_schema, &r);
}

static size_t
check_bytes(const struct health_check *chk)
{
	size_t	n = strlen(str_or(chk->notes, "")) +
		    strlen(str_or(chk->output, ""));

	for (size_t i = 0; i < chk->service_tags.n; i++)
		n += strlen(str_or(chk->service_tags.item[i], ""));
	return n;
}

/*
 * One check goes in Check, several in Checks, as Consul sends them.  Those that
 * do not fit follow one by one.
 */
static void
push_service(struct write *w, struct local_service *l)
{
	struct agent		*a = w->sync->agent;
	struct register_request	 r;
	struct health_check_vec	 v;
	struct health_check	*slot;
	struct local_check	*c;
	size_t			 bytes = 0, values = 0;

	push_begin(w, PUSH_SERVICE, l->svc.id, l->gen, false);
	request_node(w->sync, &r);
	r.service = &l->svc;
	r.token = token_in_use(&l->spare, agent_token_of(a, l->token));
	r.cause.by = l->by;
	memset(&v, 0, sizeof(v));
	for (c = NULL; (c = agent_check_of(a, l->svc.id, c)) != NULL;) {
		if (c->deleted || c->in_sync || !sync_goes_with(a, l, c))
			continue;
		bytes += check_bytes(&c->chk);
		values += CHECK_VALUES + c->chk.service_tags.n;
		if (bytes > BATCH_BYTES || values > BATCH_VALUES)
			break;
		slot = VEC_ADD(&v);
		*slot = row_of(w->sync, c);
		remember_check(w, c);
	}
	if (v.n == 1)
		r.check = &v.item[0];
	else
		r.checks = v;
	send_register(w, &r);
	for (size_t i = 0; i < v.n; i++)
		row_done(&v.item[i]);
	free(v.item);
}

static void
push_check(struct write *w, struct local_check *c, char *token)
{
	struct register_request	 r;
	struct local_service	*l = NULL;
	struct health_check	 row = row_of(w->sync, c);

	push_begin(w, PUSH_CHECK, c->chk.check_id, c->gen, false);
	request_node(w->sync, &r);
	r.check = &row;
	r.token = token;
	r.cause.by = c->by;
	if (!str_empty(c->chk.service_id) &&
	    (l = agent_service_find(w->sync->agent, c->chk.service_id)) != NULL)
		r.service = &l->svc;
	remember_check(w, c);
	send_register(w, &r);
	row_done(&row);
}

static void
push_item(struct write *w, const struct unsynced *u)
{
	struct agent		*a = w->sync->agent;
	struct local_service	*l = u->service;
	struct local_check	*c = u->check;
	char			*token = c != NULL ?
	    token_in_use(sync_spare_of(a, c), agent_check_token(a, c)) :
	    token_in_use(&l->spare, agent_token_of(a, l->token));

	str_set(&w->owner, sync_owner_of(u));
	free(w->service_id);
	w->service_id = xstrdup(sync_service_of(u));
	if (c != NULL && c->deleted)
		push_deregister(w, PUSH_CHECK, c->chk.check_id, token, c->gen,
		    c->by);
	else if (c != NULL)
		push_check(w, c, token);
	else if (l->deleted)
		push_deregister(w, PUSH_SERVICE, l->svc.id, token, l->gen,
		    l->by);
	else
		push_service(w, l);
}

static struct write *
take_slot(struct sync *s)
{
	struct write	*w = s->writes;

	while (w->sync != NULL)
		w++;
	w->sync = s;
	s->nwrites++;
	s->phase = PUSH;
	return w;
}

/* Nothing else is under way while the node itself is written. */
static void
start_writes(struct sync *s)
{
	struct unsynced	*u;

	if (!s->agent->node_in_sync && s->nwrites == 0)
		push_node(take_slot(s));
	while (s->agent->node_in_sync && (u = sync_choose(s)) != NULL) {
		fair_queue_end_turn(&u->item);
		push_item(take_slot(s), u);
	}
}

void
sync_next(struct sync *s, uint64_t now)
{
	const bool	overdue = now > s->began_ms + RUN_MAX_MS;

	if (!s->stopped && !overdue && s->failure == FAILURE_NONE)
		start_writes(s);
	if (s->nwrites > 0)
		return;
	str_set(&s->sent_ahead, NULL);
	/* What failed in a burst may succeed alone, and is retried at once. */
	s->changed |= s->failed_in_burst;
	s->serial = s->limited_in_burst;
	s->failed_in_burst = s->limited_in_burst = false;
	if (s->failure == FAILURE_NONE) {
		sync_done(s, now);
		s->changed |= overdue;
		return;
	}
	/* Items that were not tried yet start another run. */
	s->changed |= s->failure == FAILURE_OF_ITEM && sync_has_untried(s);
	sync_failed(s, now);
}

static void
end_write(struct write *w, uint64_t now)
{
	struct sync	*s = w->sync;

	sync_write_clear(w);
	s->nwrites--;
	sync_next(s, now);
}

/* ---- what became of it ---- */

/* What was pushed; NULL: it changed in the meantime. */
static struct local_service *
pushed_service(struct write *w)
{
	struct local_service	*l, key;

	memset(&key, 0, sizeof(key));
	key.svc.id = w->id;
	l = w->push != PUSH_SERVICE ? NULL :
	    RB_FIND(local_services, &w->sync->agent->services, &key);
	return l != NULL && l->gen == w->gen ? l : NULL;
}

static struct local_check *
pushed_check(struct write *w)
{
	struct local_check	*c, key;

	memset(&key, 0, sizeof(key));
	key.chk.check_id = w->id;
	c = w->push == PUSH_NODE || w->push == PUSH_SERVICE ? NULL :
	    RB_FIND(local_checks, &w->sync->agent->checks, &key);
	return c != NULL && c->gen == w->gen ? c : NULL;
}

/* Checks of a service that is gone went with it. */
static void
forget_checks_of(struct sync *s, const char *service_id)
{
	struct local_check	*c, *next;

	for (c = agent_check_of(s->agent, service_id, NULL); c != NULL;
	    c = next) {
		next = agent_check_of(s->agent, service_id, c);
		if (c->deleted && !c->moved)
			agent_check_forget(s->agent, c);
	}
}

static void
deregistered(struct write *w)
{
	struct local_service	*l = pushed_service(w);
	struct local_check	*c = pushed_check(w);

	sync_say(w->sync, w->owner, false, "%s %s: deregistered",
	    w->push == PUSH_SERVICE ? "service" : "check", w->id);
	if (w->push == PUSH_SERVICE)
		forget_checks_of(w->sync, w->id);
	if (l != NULL)
		agent_service_forget(w->sync->agent, l);
	if (c != NULL)
		agent_check_forget(w->sync->agent, c);
}

/* What the servers said instead of taking it. */
static void
keep_why(struct write *w, const char *why, uint64_t now)
{
	struct local_service	*l = pushed_service(w);
	struct local_check	*c = pushed_check(w);

	if (w->push == PUSH_NODE)
		agent_untold_set(&w->sync->agent->node_untold, why, now);
	if (l != NULL)
		agent_untold_set(&l->untold, why, now);
	if (c != NULL)
		agent_untold_set(&c->untold, why, now);
}

/*
 * Returns true if a check that was denied with its service is sent again
 * separately, with its own token or by report_failure().
 */
static bool
has_other_way(struct agent *a, struct local_check *c)
{
	const struct local_service *l = agent_service_find(a, c->chk.service_id);

	return agent_check_failing(c) ||
	    (l != NULL && !sync_shares_tokens(a, l, c));
}

/* What was sent is in sync, unless it changed in the meantime. */
static void
registered(struct write *w, bool refused)
{
	struct agent		*a = w->sync->agent;
	struct local_service	*l;
	struct local_check	*c;
	size_t			 i;

	if (w->push == PUSH_NODE) {
		if (!refused) {
			sync_say(w->sync, w->owner, false, "node %s: synced",
			    a->conf.node_name);
			a->node_refused = 0;
			agent_untold_set(&a->node_untold, NULL, 0);
		}
		a->node_in_sync = a->node_gen == w->gen;
		return;
	}
	/* A registration carries the node along. */
	if (w->push == PUSH_SERVICE) {
		if ((l = pushed_service(w)) != NULL) {
			agent_service_synced(a, l, true);
			l->failures = 0;
			str_set(&l->by, NULL);
			l->refused = refused ? l->refused : 0;
			if (!refused) {
				agent_untold_set(&l->untold, NULL, 0);
				admission_service_accepted(a, l);
			}
		}
		if (!refused)
			sync_say(w->sync, w->owner, false, "service %s: synced",
			    w->id);
	} else if (!refused)
		sync_say(w->sync, w->owner, false, "check %s: synced", w->id);
	for (i = 0; i < w->nsent; i++) {
		c = agent_check_find(a, w->sent[i].id);
		if (c == NULL || c->gen != w->sent[i].gen)
			continue;
		if (refused && w->push == PUSH_SERVICE && has_other_way(a, c))
			continue;
		agent_check_synced(a, c, true);
		c->failures = 0;
		str_set(&c->by, NULL);
		c->refused = refused ? c->refused : 0;
		if (!refused) {
			agent_untold_set(&c->untold, NULL, 0);
			admission_check_accepted(a, c);
			c->moved = false;
		}
		c->defer_at = AGENT_NEVER;
		agent_check_schedule(a, c);
	}
}

/*
 * The token that a service was registered with may be gone, as one of a login is
 * after a while.  Who may write the node may end whatever is on it.
 */
static bool
end_as_agent(struct write *w)
{
	struct local_service	*l = pushed_service(w);
	struct local_check	*c = pushed_check(w);
	char			*token = agent_token(w->sync->agent,
				    TOKEN_AGENT);
	const char		*own;

	if (!w->deregister || w->retried || (l == NULL && c == NULL))
		return false;
	own = l != NULL ? agent_token_of(w->sync->agent, l->token) :
	    agent_check_token(w->sync->agent, c);
	if (strcmp(own, token) == 0)
		return false;
	push_deregister(w, w->push, w->id, token, w->gen, l != NULL ? l->by :
	    c->by);
	w->retried = true;
	return true;
}

/* Returns another token that may write a check after a denial, or NULL. */
static char *
second_token(struct agent *a, const struct local_check *c, const char *error)
{
	const struct local_service *l = agent_service_find(a, c->chk.service_id);

	/* Without its check, the instance would count as passing. */
	if (l != NULL && !c->deleted && !str_empty(c->token) &&
	    err_is_acl_not_found(error))
		return agent_token_of(a, l->token);
	/* A node check from a file also works with the default token. */
	if (c->source == AGENT_FILE && str_empty(c->token))
		return agent_token(a, TOKEN_DEFAULT);
	/* A maintenance outlasts the token of the operator. */
	if (c->kind == CHECK_NONE &&
	    strcmp(c->chk.check_id, NODE_MAINTENANCE) == 0)
		return agent_token(a, TOKEN_AGENT);
	return NULL;
}

static bool
retry_check(struct write *w, const char *error)
{
	struct local_check	*c = pushed_check(w);
	char			*token;

	if (w->retried || c == NULL ||
	    (token = second_token(w->sync->agent, c, error)) == NULL ||
	    strcmp(token, agent_check_token(w->sync->agent, c)) == 0)
		return false;
	if (c->deleted)
		push_deregister(w, PUSH_CHECK, c->chk.check_id, token, c->gen,
		    c->by);
	else
		push_check(w, c, token);
	w->retried = true;
	return true;
}

/*
 * Switches between the usual and the spare token after a denial.  If both are
 * denied, the spare one is tried last, because the log reports its error.
 */
static bool
switch_token(struct write *w, uint64_t now)
{
	struct local_service	*l = NULL;
	struct local_check	*c = NULL;
	struct spare_token	*spare;
	struct unsynced		*u;

	if (w->push == PUSH_SERVICE)
		l = agent_service_any(w->sync->agent, w->id);
	else if (w->push == PUSH_CHECK)
		c = agent_check_any(w->sync->agent, w->id);
	if (w->retried || (l == NULL && c == NULL))
		return false;
	spare = l != NULL ? &l->spare : sync_spare_of(w->sync->agent, c);
	if (spare->secret == NULL)
		return false;
	spare->in_use = !spare->in_use;
	if (w->switched && !spare->in_use)
		return false;
	/* The item may have changed, and is then sent in its turn. */
	u = l != NULL ? &l->out : &c->out;
	if (sync_conflicts(w->sync, u, w))
		end_write(w, now);
	else {
		push_item(w, u);
		w->switched = true;
	}
	return true;
}

/* Says it if it is new, with the token that lacks the right. */
static void
say_refused(struct write *w, const struct refusal *r, const char *why,
    const char *kind, const char *id, uint64_t *last)
{
	if (!refusal_new(w->sync->agent, r, last))
		return;
	sync_say(w->sync, w->owner, true,
	    "%s %s: the servers rejected its %s: %s", kind, id,
	    w->deregister ? "deregistration" : "registration", why);
}

/*
 * A refused item is not asked for again before the next full run, which finds
 * strays anew.
 */
static void
refused(struct write *w, const char *error, uint64_t now)
{
	struct local_service	*l = pushed_service(w);
	struct local_check	*c = pushed_check(w);
	struct agent		*a = w->sync->agent;
	struct refusal		 r = { .error = error };
	char			 why[LOG_LINE_MAX];

	if (w->push == PUSH_NODE || (w->retried &&
	    (w->deregister || *w->service_id == '\0'))) {
		r.or_else = TOKEN_AGENT;
		r.resource = ACL_NODE;
		r.name = a->conf.node_name;
	} else if (l != NULL) {
		r.own = str_or(l->spare.secret, l->token);
		r.container = l->source == AGENT_CONTAINER;
		r.resource = ACL_SERVICE;
		r.name = str_or(l->svc.service, w->id);
	} else if (c != NULL) {
		r.own = str_or(sync_spare_of(a, c)->secret, c->token);
		r.or_else = agent_check_fallback(c);
		r.container = c->source == AGENT_CONTAINER;
		r.resource = str_empty(c->chk.service_name) ? ACL_NODE :
		    ACL_SERVICE;
		r.name = r.resource == ACL_NODE ? a->conf.node_name :
		    c->chk.service_name;
	}
	refusal_text(&r, why, sizeof(why));
	keep_why(w, why, now);
	if (w->push == PUSH_NODE)
		say_refused(w, &r, why, "node", a->conf.node_name,
		    &a->node_refused);
	else if (l != NULL)
		say_refused(w, &r, why, "service", w->id, &l->refused);
	else if (c != NULL)
		say_refused(w, &r, why, "check", w->id, &c->refused);
	if (!w->deregister) {
		registered(w, true);
		return;
	}
	if (l != NULL)
		agent_service_synced(a, l, true);
	if (c != NULL)
		agent_check_synced(a, c, true);
}

/* Would the servers fail every other item in the same way? */
static bool
is_outage(const char *error)
{
	return err_is_no_servers(error) || err_is_no_leader(error) ||
	    err_is_rate_limited(error) || err_is_path_lost(error) ||
	    err_is_node_conflict(error);
}

/* The first failure of a run is logged.  No further write starts. */
static void
push_failed(struct write *w, const char *error)
{
	struct sync		*s = w->sync;
	struct local_service	*l = pushed_service(w);
	struct local_check	*c = pushed_check(w);

	if (s->failure == FAILURE_NONE) {
		sync_say_failure(s, w->owner, error);
		s->failure = FAILURE_OF_ITEM;
	}
	if (s->nwrites > 1) {
		s->failed_in_burst = true;
		s->limited_in_burst |= err_is_rate_limited(error) ||
		    err_is_retry_later(error);
	}
	if (w->push == PUSH_NODE || is_outage(error)) {
		s->failure = FAILURE_OUTAGE;
		return;
	}
	if (l != NULL)
		l->failures++;
	if (c != NULL)
		c->failures++;
}

/* ---- failures of services whose token has ended ---- */

/*
 * An instance that has failed must leave DNS even if its own token is denied.
 * The agent's token may set the check to critical, but never back to passing.
 */
static bool
report_failure(struct write *w)
{
	struct local_check	*c = pushed_check(w);
	struct register_request	 r;
	struct health_check	 row;

	if (w->deregister || c == NULL ||
	    str_empty(c->chk.service_id) || !agent_check_failing(c))
		return false;
	push_begin(w, PUSH_FAILURE, c->chk.check_id, c->gen, false);
	request_node(w->sync, &r);
	row = row_of(w->sync, c);
	r.check = &row;
	r.token = agent_token(w->sync->agent, TOKEN_AGENT);
	send_register(w, &r);
	row_done(&row);
	return true;
}

/*
 * Consul's servers deny that report, but let the agent's token deregister the
 * instance.  A service with another token than its check is left alone, because
 * the next full sync could register it again.
 */
static bool
withdraw_instance(struct write *w, struct local_check *c)
{
	struct agent			*a = w->sync->agent;
	struct local_service		*l;
	struct deregister_request	 r = {
		.datacenter = a->conf.datacenter, .node = a->conf.node_name,
		.service_id = c->chk.service_id,
		.token = agent_token(a, TOKEN_AGENT)
	};

	l = agent_service_find(a, c->chk.service_id);
	if (l == NULL ||
	    strcmp(agent_token_of(a, l->token), agent_check_token(a, c)) != 0)
		return false;
	w->push = PUSH_WITHDRAWAL;
	send_call(w, "Catalog.Deregister", &deregister_request_schema, &r);
	return true;
}

/* Handles the response to report_failure() or withdraw_instance(). */
static void
failure_told(struct write *w, const char *error, uint64_t now)
{
	struct local_check	*c = pushed_check(w);

	if (error == NULL)
		sync_say(w->sync, w->owner, false,
		    "check %s: %s with the agent's token", w->id,
		    w->push == PUSH_FAILURE ? "reported as critical" :
		    "deregistered its failing instance");
	else if (err_is_denial(error)) {
		if (w->push == PUSH_FAILURE && c != NULL &&
		    withdraw_instance(w, c))
			return;
	} else if (!err_is_not_registered(error)) {
		if (c != NULL)
			agent_check_synced(w->sync->agent, c, false);
		push_failed(w, error);
	}
	end_write(w, now);
}

void
sync_told(struct write *w, const char *error, uint64_t now)
{
	struct sync	*s = w->sync;

	if (w->push == PUSH_FAILURE || w->push == PUSH_WITHDRAWAL) {
		failure_told(w, error, now);
		return;
	}
	if (error != NULL && err_is_denial(error) && switch_token(w, now))
		return;
	if (error == NULL) {
		s->held = 0;
		if (w->deregister)
			deregistered(w);
		else
			registered(w, false);
	} else if (err_is_denial(error) && affects_namesake(w)) {
		if (w->deregister)
			deregistered(w);
		else
			refused(w, error, now);
	} else if (err_is_denial(error)) {
		if (end_as_agent(w) || retry_check(w, error))
			return;
		refused(w, error, now);
		if (report_failure(w))
			return;
	} else if (w->deregister && err_is_not_registered(error))
		deregistered(w);
	else {
		/* For a recreated or renamed host, this ends in seconds. */
		if (err_is_node_conflict(error) && s->failure == FAILURE_NONE &&
		    s->held++ < HELD_TRIES)
			s->up_at = now + sync_stagger(s, SERVER_UP_MS);
		push_failed(w, error);
		keep_why(w, error, now);
	}
	end_write(w, now);
}

/*
 * The servers respond, but do not show this node's rows.  The agent still pushes
 * what has changed and what was refused, because services have their own tokens.
 */
void
sync_unread(struct sync *s, const char *error, uint64_t now)
{
	struct refusal		 r = { .error = error, .or_else = TOKEN_AGENT,
				    .resource = ACL_NODE,
				    .name = s->agent->conf.node_name };
	struct local_service	*l;
	struct local_check	*c;
	char			 why[LOG_LINE_MAX];

	if (refusal_new(s->agent, &r, &s->unread)) {
		refusal_text(&r, why, sizeof(why));
		sync_say(s, NULL, true,
		    "anti-entropy: cannot read this node's catalog entries: %s",
		    err_is_denial(error) ? why : error);
	}
	RB_FOREACH(l, local_services, &s->agent->services)
		if (l->refused != 0)
			agent_service_synced(s->agent, l, false);
	RB_FOREACH(c, local_checks, &s->agent->checks)
		if (c->refused != 0)
			agent_check_synced(s->agent, c, false);
	s->agent->node_in_sync &= s->agent->node_refused == 0;
	s->changed = s->wanted = s->failed = false;
	s->began_ms = now;
	sync_next(s, now);
}
