/*
 * What changed here goes to the servers, one item at a time, and what they say
 * to it.  See sync_int.h.
 */
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/admission.h"
#include "catalogd/agent/namesake.h"
#include "catalogd/agent/remove.h"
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
remember_check(struct sync *s, const struct local_check *c)
{
	s->sent = xreallocarray(s->sent, s->nsent + 1, sizeof(*s->sent));
	s->sent[s->nsent].id = xstrdup(c->chk.check_id);
	s->sent[s->nsent++].gen = c->gen;
}

static void
push_begin(struct sync *s, enum push what, const char *id, uint64_t gen,
    bool deregister)
{
	sync_sent_clear(s);
	s->phase = PUSH;
	s->push = what;
	s->id = xstrdup(id);
	s->gen = gen;
	s->deregister = deregister;
	s->retried = s->switched = false;
}

/* Maintenance without a token uses that of its service. */
static struct spare_token *
spare_of_check(struct agent *a, struct local_check *c)
{
	struct local_service	*l;

	return c->spare.secret == NULL && c->kind == CHECK_NONE &&
	    (l = agent_service_find(a, c->chk.service_id)) != NULL ? &l->spare :
	    &c->spare;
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
affects_namesake(const struct sync *s)
{
	struct agent		*a = s->agent;
	struct local_check	*c = NULL;

	if (s->push == PUSH_NODE)
		return false;
	if (s->push != PUSH_SERVICE)
		return agent_check_has_namesake(a, s->id) || (!s->deregister &&
		    (c = agent_check_any(a, s->id)) != NULL &&
		    agent_service_has_namesake(a, str_or(c->chk.service_id, "")));
	while ((c = agent_check_of(a, s->id, c)) != NULL)
		if (!c->deleted && agent_check_has_namesake(a, c->chk.check_id))
			return true;
	return agent_service_has_namesake(a, s->id);
}

/*
 * Another service's token can have taken an ID through the catalog's API.  With
 * the agent's token beside the item's own, the leader replaces that row.
 */
static void
send_register(struct sync *s, struct register_request *r)
{
	char	*token = agent_token(s->agent, TOKEN_AGENT);

	if (r->service != NULL || r->check != NULL)
		r->cause.node_token = str_empty(token) || affects_namesake(s) ?
		    NULL : token;
	s->ops.call("Catalog.Register", &register_request_schema, r,
	    s->ops.arg);
}

static void
push_node(struct sync *s)
{
	struct register_request	 r;

	push_begin(s, PUSH_NODE, "", s->agent->node_gen, false);
	request_node(s, &r);
	r.skip_node_update = false;
	r.token = agent_token(s->agent, TOKEN_AGENT);
	send_register(s, &r);
}

static void
push_deregister(struct sync *s, enum push what, const char *id, char *token,
    uint64_t gen, char *by)
{
	struct deregister_request	 r;

	push_begin(s, what, id, gen, true);
	memset(&r, 0, sizeof(r));
	r.datacenter = s->agent->conf.datacenter;
	r.node = s->agent->conf.node_name;
	if (what == PUSH_SERVICE)
		r.service_id = s->id;
	else
		r.check_id = s->id;
	r.token = token;
	r.cause.by = by;
	s->ops.call("Catalog.Deregister", &deregister_request_schema, &r,
	    s->ops.arg);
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
push_service(struct sync *s, struct local_service *l)
{
	struct agent		*a = s->agent;
	struct register_request	 r;
	struct health_check_vec	 v;
	struct health_check	*slot;
	struct local_check	*c;
	size_t			 bytes = 0, values = 0;

	push_begin(s, PUSH_SERVICE, l->svc.id, l->gen, false);
	request_node(s, &r);
	r.service = &l->svc;
	r.token = token_in_use(&l->spare, agent_token_of(a, l->token));
	r.cause.by = l->by;
	memset(&v, 0, sizeof(v));
	for (c = NULL; (c = agent_check_of(a, l->svc.id, c)) != NULL;) {
		if (c->deleted || c->in_sync ||
		    strcmp(agent_token_of(a, c->token),
		    agent_token_of(a, l->token)) != 0 ||
		    !str_equal(spare_of_check(a, c)->secret, l->spare.secret))
			continue;
		bytes += check_bytes(&c->chk);
		values += CHECK_VALUES + c->chk.service_tags.n;
		if (bytes > BATCH_BYTES || values > BATCH_VALUES)
			break;
		slot = VEC_ADD(&v);
		*slot = row_of(s, c);
		remember_check(s, c);
	}
	if (v.n == 1)
		r.check = &v.item[0];
	else
		r.checks = v;
	send_register(s, &r);
	for (size_t i = 0; i < v.n; i++)
		row_done(&v.item[i]);
	free(v.item);
}

static void
push_check(struct sync *s, struct local_check *c, char *token)
{
	struct register_request	 r;
	struct local_service	*l = NULL;
	struct health_check	 row = row_of(s, c);

	push_begin(s, PUSH_CHECK, c->chk.check_id, c->gen, false);
	request_node(s, &r);
	r.check = &row;
	r.token = token;
	r.cause.by = c->by;
	if (!str_empty(c->chk.service_id) &&
	    (l = agent_service_find(s->agent, c->chk.service_id)) != NULL)
		r.service = &l->svc;
	remember_check(s, c);
	send_register(s, &r);
	row_done(&row);
}

/* A check is sent with its service, which may be what the servers reject. */
static unsigned
failures_of(struct agent *a, const struct unsynced *u)
{
	const struct local_service	*l;

	if (u->service != NULL)
		return u->service->failures;
	l = agent_service_find(a, u->check->chk.service_id);
	return l != NULL && l->failures > u->check->failures ? l->failures :
	    u->check->failures;
}

static const char *
owner_of(const struct unsynced *u)
{
	return u->service != NULL ? u->service->owner : u->check->owner;
}

/*
 * Returns the item to push next, or NULL.  Owners take turns, each with the item
 * that has failed least often.  With fresh_first, an item that has not failed
 * goes before all that have.
 */
static struct unsynced *
next_item(struct agent *a, bool fresh_first, unsigned *least)
{
	struct unsynced		*next = NULL;
	struct local_service	*l;
	struct fair_item	*i;
	unsigned		 n;

	*least = UINT_MAX;
	for (i = fair_queue_first(a->unsynced); i != NULL && *least > 0;
	    i = fair_queue_next(i))
		if ((n = failures_of(a, i->arg)) < *least &&
		    (next == NULL || (fresh_first && n == 0) ||
		    strcmp(owner_of(i->arg), owner_of(next)) == 0)) {
			next = i->arg;
			*least = n;
		}
	if (next == NULL || next->check == NULL)
		return next;
	/* A service goes before its checks, and can take them along. */
	l = agent_service_any(a, next->check->chk.service_id);
	return l != NULL && !l->in_sync && l->failures <= *least ? &l->out :
	    next;
}

static void
push_item(struct sync *s, const struct unsynced *u)
{
	struct agent		*a = s->agent;
	struct local_service	*l = u->service;
	struct local_check	*c = u->check;
	char			*token = c != NULL ?
	    token_in_use(spare_of_check(a, c), agent_check_token(a, c)) :
	    token_in_use(&l->spare, agent_token_of(a, l->token));

	if (c != NULL && c->deleted)
		push_deregister(s, PUSH_CHECK, c->chk.check_id, token, c->gen,
		    c->by);
	else if (c != NULL)
		push_check(s, c, token);
	else if (l->deleted)
		push_deregister(s, PUSH_SERVICE, l->svc.id, token, l->gen, l->by);
	else
		push_service(s, l);
}

/* Ends the run when there is nothing. */
void
sync_next(struct sync *s, uint64_t now)
{
	struct unsynced	*u;
	unsigned	 failures;

	str_set(&s->owner, NULL);
	if (!s->stopped && !s->agent->node_in_sync) {
		push_node(s);
		return;
	}
	/* Full runs keep to the turns, so new items cannot starve a retry. */
	if (s->stopped ||
	    (u = next_item(s->agent, !s->full, &failures)) == NULL) {
		sync_done(s, now);
		return;
	}
	if (now > s->began_ms + RUN_MAX_MS) {
		sync_done(s, now);
		s->changed = true;
		return;
	}
	str_set(&s->owner, owner_of(u));
	fair_queue_end_turn(&u->item);
	push_item(s, u);
}

/* ---- what became of it ---- */

/* What was pushed; NULL: it changed in the meantime. */
static struct local_service *
pushed_service(struct sync *s)
{
	struct local_service	*l, key;

	memset(&key, 0, sizeof(key));
	key.svc.id = s->id;
	l = s->push != PUSH_SERVICE ? NULL :
	    RB_FIND(local_services, &s->agent->services, &key);
	return l != NULL && l->gen == s->gen ? l : NULL;
}

static struct local_check *
pushed_check(struct sync *s)
{
	struct local_check	*c, key;

	memset(&key, 0, sizeof(key));
	key.chk.check_id = s->id;
	c = s->push == PUSH_NODE || s->push == PUSH_SERVICE ? NULL :
	    RB_FIND(local_checks, &s->agent->checks, &key);
	return c != NULL && c->gen == s->gen ? c : NULL;
}

/* Checks of a service that is gone went with it. */
static void
forget_checks_of(struct sync *s, const char *service_id)
{
	struct local_check	*c, *next;

	for (c = agent_check_of(s->agent, service_id, NULL); c != NULL;
	    c = next) {
		next = agent_check_of(s->agent, service_id, c);
		if (c->deleted)
			agent_check_forget(s->agent, c);
	}
}

static void
deregistered(struct sync *s)
{
	struct local_service	*l = pushed_service(s);
	struct local_check	*c = pushed_check(s);

	sync_say(s, false, "%s %s: deregistered", s->push == PUSH_SERVICE ?
	    "service" : "check", s->id);
	if (s->push == PUSH_SERVICE)
		forget_checks_of(s, s->id);
	if (l != NULL)
		agent_service_forget(s->agent, l);
	if (c != NULL)
		agent_check_forget(s->agent, c);
}

/* What the servers said instead of taking it. */
static void
keep_why(struct sync *s, const char *why, uint64_t now)
{
	struct local_service	*l = pushed_service(s);
	struct local_check	*c = pushed_check(s);

	if (s->push == PUSH_NODE)
		agent_untold_set(&s->agent->node_untold, why, now);
	if (l != NULL)
		agent_untold_set(&l->untold, why, now);
	if (c != NULL)
		agent_untold_set(&c->untold, why, now);
}

/* What was sent is in sync, unless it changed in the meantime. */
static void
registered(struct sync *s, bool refused)
{
	struct agent		*a = s->agent;
	struct local_service	*l;
	struct local_check	*c;
	size_t			 i;

	if (s->push == PUSH_NODE) {
		if (!refused) {
			sync_say(s, false, "node %s: synced",
			    a->conf.node_name);
			a->node_refused = 0;
			agent_untold_set(&a->node_untold, NULL, 0);
		}
		a->node_in_sync = a->node_gen == s->gen;
		return;
	}
	/* A registration carries the node along. */
	if (s->push == PUSH_SERVICE) {
		if ((l = pushed_service(s)) != NULL) {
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
			sync_say(s, false, "service %s: synced", s->id);
	} else if (!refused)
		sync_say(s, false, "check %s: synced", s->id);
	for (i = 0; i < s->nsent; i++) {
		c = agent_check_find(a, s->sent[i].id);
		if (c == NULL || c->gen != s->sent[i].gen)
			continue;
		/* It is sent again separately: see report_failure(). */
		if (refused && s->push == PUSH_SERVICE && agent_check_failing(c))
			continue;
		agent_check_synced(a, c, true);
		c->failures = 0;
		str_set(&c->by, NULL);
		c->refused = refused ? c->refused : 0;
		if (!refused) {
			agent_untold_set(&c->untold, NULL, 0);
			admission_check_accepted(a, c);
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
end_as_agent(struct sync *s)
{
	struct local_service	*l = pushed_service(s);
	struct local_check	*c = pushed_check(s);
	char			*token = agent_token(s->agent, TOKEN_AGENT);
	const char		*own;
	char			*id;

	if (!s->deregister || s->retried || (l == NULL && c == NULL))
		return false;
	own = l != NULL ? agent_token_of(s->agent, l->token) :
	    agent_check_token(s->agent, c);
	if (strcmp(own, token) == 0)
		return false;
	id = xstrdup(s->id);
	push_deregister(s, s->push, id, token, s->gen, l != NULL ? l->by :
	    c->by);
	s->retried = true;
	free(id);
	return true;
}

/* A node check from a file also works if only the default token may write it. */
static bool
retry_as_default(struct sync *s)
{
	struct local_check	*c = pushed_check(s);
	char			*token = agent_token(s->agent, TOKEN_DEFAULT);

	if (s->retried || c == NULL || c->source != AGENT_FILE ||
	    !str_empty(c->token) ||
	    strcmp(token, agent_check_token(s->agent, c)) == 0)
		return false;
	if (c->deleted)
		push_deregister(s, PUSH_CHECK, c->chk.check_id, token, c->gen,
		    c->by);
	else
		push_check(s, c, token);
	s->retried = true;
	return true;
}

/*
 * Switches between the usual and the spare token after a denial.  If both are
 * denied, the spare one is tried last, because the log reports its error.
 */
static bool
switch_token(struct sync *s)
{
	struct local_service	*l = NULL;
	struct local_check	*c = NULL;
	struct spare_token	*spare;

	if (s->push == PUSH_SERVICE)
		l = agent_service_any(s->agent, s->id);
	else if (s->push == PUSH_CHECK)
		c = agent_check_any(s->agent, s->id);
	if (s->retried || (l == NULL && c == NULL))
		return false;
	spare = l != NULL ? &l->spare : spare_of_check(s->agent, c);
	if (spare->secret == NULL)
		return false;
	spare->in_use = !spare->in_use;
	if (s->switched && !spare->in_use)
		return false;
	push_item(s, l != NULL ? &l->out : &c->out);
	s->switched = true;
	return true;
}

/* Says it if it is new, with the token that lacks the right. */
static void
say_refused(struct sync *s, const struct refusal *r, const char *why,
    const char *kind, const char *id, uint64_t *last)
{
	if (!refusal_new(s->agent, r, last))
		return;
	sync_say(s, true, "%s %s: the servers rejected its %s: %s", kind, id,
	    s->deregister ? "deregistration" : "registration", why);
}

/*
 * A refused item is not asked for again before the next full run, which finds
 * strays anew.
 */
static void
refused(struct sync *s, const char *error, uint64_t now)
{
	struct local_service	*l = pushed_service(s);
	struct local_check	*c = pushed_check(s);
	struct agent		*a = s->agent;
	struct refusal		 r = { .error = error };
	char			 why[LOG_LINE_MAX];

	if (s->push == PUSH_NODE || s->retried) {
		r.or_else = TOKEN_AGENT;
		r.resource = ACL_NODE;
		r.name = a->conf.node_name;
	} else if (l != NULL) {
		r.own = str_or(l->spare.secret, l->token);
		r.container = l->source == AGENT_CONTAINER;
		r.resource = ACL_SERVICE;
		r.name = str_or(l->svc.service, s->id);
	} else if (c != NULL) {
		r.own = str_or(spare_of_check(a, c)->secret, c->token);
		r.or_else = agent_check_fallback(c);
		r.container = c->source == AGENT_CONTAINER;
		r.resource = str_empty(c->chk.service_name) ? ACL_NODE :
		    ACL_SERVICE;
		r.name = r.resource == ACL_NODE ? a->conf.node_name :
		    c->chk.service_name;
	}
	refusal_text(&r, why, sizeof(why));
	keep_why(s, why, now);
	if (s->push == PUSH_NODE)
		say_refused(s, &r, why, "node", a->conf.node_name,
		    &a->node_refused);
	else if (l != NULL)
		say_refused(s, &r, why, "service", s->id, &l->refused);
	else if (c != NULL)
		say_refused(s, &r, why, "check", s->id, &c->refused);
	if (!s->deregister) {
		registered(s, true);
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

/* The failure ends the run.  Items that were not tried yet start another. */
static void
push_failed(struct sync *s, const char *error)
{
	struct local_service	*l = pushed_service(s);
	struct local_check	*c = pushed_check(s);
	unsigned		 failures;

	if (s->push == PUSH_NODE || is_outage(error))
		return;
	if (l != NULL)
		l->failures++;
	if (c != NULL)
		c->failures++;
	if (next_item(s->agent, true, &failures) != NULL && failures == 0)
		s->changed = true;
}

/* ---- failures of services whose token has ended ---- */

/*
 * An instance that has failed must leave DNS even if its own token is denied.
 * The agent's token may set the check to critical, but never back to passing.
 */
static bool
report_failure(struct sync *s)
{
	struct local_check	*c = pushed_check(s);
	struct register_request	 r;
	struct health_check	 row;

	if (s->deregister || c == NULL ||
	    str_empty(c->chk.service_id) || !agent_check_failing(c))
		return false;
	push_begin(s, PUSH_FAILURE, c->chk.check_id, c->gen, false);
	request_node(s, &r);
	row = row_of(s, c);
	r.check = &row;
	r.token = agent_token(s->agent, TOKEN_AGENT);
	send_register(s, &r);
	row_done(&row);
	return true;
}

/*
 * Consul's servers deny that report, but let the agent's token deregister the
 * instance.  A service with another token than its check is left alone, because
 * the next full sync could register it again.
 */
static bool
withdraw_instance(struct sync *s, struct local_check *c)
{
	struct agent			*a = s->agent;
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
	s->push = PUSH_WITHDRAWAL;
	s->ops.call("Catalog.Deregister", &deregister_request_schema, &r,
	    s->ops.arg);
	return true;
}

/* Handles the response to report_failure() or withdraw_instance(). */
static void
failure_told(struct sync *s, const char *error, uint64_t now)
{
	struct local_check	*c = pushed_check(s);

	if (error == NULL)
		sync_say(s, false, "check %s: %s with the agent's token", s->id,
		    s->push == PUSH_FAILURE ? "reported as critical" :
		    "deregistered its failing instance");
	else if (err_is_denial(error)) {
		if (s->push == PUSH_FAILURE && c != NULL &&
		    withdraw_instance(s, c))
			return;
	} else if (!err_is_not_registered(error)) {
		if (c != NULL)
			agent_check_synced(s->agent, c, false);
		push_failed(s, error);
		sync_failed(s, error, now);
		return;
	}
	sync_next(s, now);
}

void
sync_told(struct sync *s, const char *error, uint64_t now)
{
	if (s->push == PUSH_FAILURE || s->push == PUSH_WITHDRAWAL) {
		failure_told(s, error, now);
		return;
	}
	if (error != NULL && err_is_denial(error) && switch_token(s))
		return;
	if (error == NULL) {
		s->held = 0;
		if (s->deregister)
			deregistered(s);
		else
			registered(s, false);
	} else if (err_is_denial(error) && affects_namesake(s)) {
		if (s->deregister)
			deregistered(s);
		else
			refused(s, error, now);
	} else if (err_is_denial(error)) {
		if (end_as_agent(s) || retry_as_default(s))
			return;
		refused(s, error, now);
		if (report_failure(s))
			return;
	} else if (s->deregister && err_is_not_registered(error))
		deregistered(s);
	else {
		push_failed(s, error);
		keep_why(s, error, now);
		/* For a recreated or renamed host, this ends in seconds. */
		if (err_is_node_conflict(error) && s->held++ < HELD_TRIES)
			s->up_at = now + sync_stagger(s, SERVER_UP_MS);
		sync_failed(s, error, now);
		return;
	}
	sync_next(s, now);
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
		sync_say(s, true,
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
