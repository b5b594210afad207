/*
 * A standby that has replaced or joined Consul's servers.  See takeover.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/follower/voter.h"
#include "catalogd/server/core/members.h"
#include "catalogd/takeover/canvass.h"
#include "catalogd/takeover/overflow.h"
#include "catalogd/takeover/takeover.h"
#include "catalogd/takeover/takeover_text.h"
#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"
#include "common/takeover/fence.h"
#include "common/takeover/loss.h"
#include "common/types/errors.h"

#define REVIEW_MS	200
#define REPEAT_MS	5000	/* discod has logged why a step failed. */
#define HEARTBEAT_MS	1000	/* times performance.raft_multiplier */
/* Autopilot finds this last contact unhealthy.  Some versions accept "never". */
#define UNFIT_CONTACT	"24h"

struct takeover {
	struct takeover_env	 env;
	struct canvass		*canvass;
	struct overflow		*overflow;
	/* Both are NULL for a vote that has no log, or the log of version 0.7. */
	struct voter		*voter;
	struct trial		*trial;
	struct ev_timer		*timer;
	struct takeover_state	 state;		/* The ID is NULL at first. */
	bool			 ready;		/* as in struct takeover_vote */
	uint64_t		 repeat_ms;	/* A step is under way until then. */
	uint64_t		 release_ms;	/* A stop waits until then. */
	char			*waiting;	/* It was logged last, or is NULL. */
	char			*outlook;	/* Set under a Consul leader. */
};

/* The other servers' responses, and the logs that they have reported. */
struct survey {
	struct takeover_peer		peer[TAKEOVER_PEERS_MAX];
	struct follower_position	position[TAKEOVER_PEERS_MAX];
	size_t				npeers, npositions;
};

/* Returns true if the last trial import rules out a takeover. */
static bool
is_blocked(const struct takeover *t)
{
	const struct trial_findings	*f = &trial_result(t->trial)->found;

	for (size_t i = 0; i < f->losses.n; i++)
		if (!loss_is_accepted(&t->state, f->losses.item[i].key))
			return true;
	return f->error != NULL;
}

/* Returns true if this index covers what Consul had when this process began. */
static bool
is_caught_up(const struct takeover *t, uint64_t index)
{
	uint64_t	goal = voter_state(t->voter)->first_commit;

	return goal != 0 && index >= goal;
}

/* Returns true if a rollout may count on this follower to take over. */
static bool
is_fit(const struct takeover *t)
{
	return is_caught_up(t, trial_result(t->trial)->index) &&
	    !is_blocked(t) && voter_disk_error(t->voter) == 0;
}

/* While the takeover is blocked, even a server that has just left is welcome. */
static void
take_survey(const struct takeover *t, struct survey *s)
{
	const struct takeover_peer	*p;

	s->npeers = canvass_list(t->canvass, s->peer);
	s->npositions = 0;
	for (p = s->peer; p < s->peer + s->npeers; p++) {
		if (!p->examined)
			continue;
		s->position[s->npositions++] = (struct follower_position){
			p->id, p->address, p->leader, p->term, p->index,
			p->kind == TAKEOVER_CONSUL,
			p->newcomer || (t->trial != NULL && is_blocked(t))
		};
	}
}

static const struct consul_tail *
own_tail(const struct takeover *t)
{
	return t->voter != NULL ? voter_tail(t->voter) :
	    &t->state.vote.tail;
}

/* The result borrows everything. */
static struct takeover_vote
own_vote(const struct takeover *t)
{
	struct takeover_vote	vote = t->state.vote;

	vote.tail = *own_tail(t);
	vote.follower = t->voter != NULL;
	vote.ready = t->ready;
	/* A restarted catalogd may still be writing its last entries. */
	vote.fenced &= t->voter == NULL || voter_is_idle(t->voter);
	return vote;
}

static void
request_step(struct takeover *t, enum takeover_action action,
    const char *successor)
{
	struct wbuf	w;

	t->repeat_ms = ev_now(t->env.ev) + REPEAT_MS;
	wb_init(&w, 0);
	wb_u8(&w, (uint8_t)action);
	wb_str(&w, str_or(successor, ""));
	ipc_send(child_parent(t->env.child), IMSG_TAKEOVER, 0, w.p, w.len,
	    -1);
	wb_free(&w);
}

/* ---- the decision ---- */

static void
note_wait(struct takeover *t, const struct takeover_decision *d)
{
	char	*text = takeover_describe_wait(d,
		    str_or(t->env.conf->data_dir, ""));

	if (text == NULL && d->consul_gone && is_blocked(t))
		text = takeover_describe_loss(trial_result(t->trial),
		    &t->state);
	if (text == NULL)
		return;
	if (t->waiting == NULL || strcmp(text, t->waiting) != 0)
		log_info("standby: waiting to take over from Consul. %s", text);
	free(t->waiting);
	t->waiting = text;
	str_set(&t->outlook, NULL);
	if (d->wait == WAIT_CONSUL_LEADS)
		t->outlook = t->trial == NULL ? xstrdup("") :
		    takeover_describe_outlook(d, trial_result(t->trial));
}

/* A Consul server that has left would hold its clients' calls until it exits. */
static void
retire(struct takeover *t, const struct survey *s)
{
	const struct follower_position	*p;

	for (p = s->position; p < s->position + s->npositions; p++)
		if (p->consul && follower_find_server(voter_state(t->voter),
		    p->id, p->address) == NULL)
			voter_redirect(t->voter, p->address);
	voter_retire(t->voter);
}

static void
act(struct takeover *t, const struct takeover_decision *d)
{
	if (ev_now(t->env.ev) < t->repeat_ms)
		return;
	if (d->action == TAKEOVER_JOIN)
		log_info("standby: the disco server at %s reports a leader",
		    d->subject);
	else if (d->action != TAKEOVER_DELEGATE && d->voters > 0)
		log_info("standby: disco's servers have %s%zu of Consul's %zu "
		    "votes", d->action == TAKEOVER_FOUND ? "confirmed " : "",
		    d->votes, d->voters);
	request_step(t, d->action,
	    d->action == TAKEOVER_DELEGATE ? d->subject : NULL);
}

static struct takeover_decision
decide(const struct takeover *t, const struct survey *s)
{
	const struct takeover_vote	vote = own_vote(t);

	return takeover_decide(&vote, s->peer, s->npeers);
}

/* Returns the next step of a follower that still answers Consul's Raft. */
static struct takeover_decision
follow(struct takeover *t, const struct survey *s)
{
	const struct follower_core	*core = voter_state(t->voter);
	struct takeover_decision	 d = decide(t, s);
	uint64_t			 now = ev_now(t->env.ev);
	bool				 quiet, tried, first;

	quiet = !follower_hears_leader(core, now, FOLLOWER_QUIET_MS);
	canvass_set_urgent(t->canvass, core->log.tail.index != 0 &&
	    !follower_hears_leader(core, now, FOLLOWER_QUIET_MS / 2));
	first = is_caught_up(t, core->log.tail.index) &&
	    !is_caught_up(t, trial_result(t->trial)->index);
	/* With half of the votes, one leave can cause the takeover. */
	tried = trial_review(t->trial, &core->log,
	    first || (d.consul_gone && quiet),
	    is_blocked(t) || 2 * d.votes >= d.voters);
	t->ready = d.consul_gone && quiet && tried && !is_blocked(t);
	voter_review(t->voter, s->position, s->npositions);
	d = decide(t, s);
	if (d.action == TAKEOVER_FENCE)
		retire(t, s);
	else if (!quiet) {
		d.action = TAKEOVER_WAIT;
		d.wait = WAIT_CONSUL_LEADS;
		d.subject = core->leader;
	}
	return d;
}

/* Returns the next step of a follower whose vote is not fenced yet. */
static struct takeover_decision
prepare(struct takeover *t, const struct survey *s)
{
	struct takeover_decision	d = { .action = TAKEOVER_FENCE };

	if (!t->state.vote.follower)
		d.action = TAKEOVER_FOLLOW;
	else if (voter_state(t->voter)->role != FOLLOWER_RETIRED)
		d = follow(t, s);
	/* The vote must describe the log as it is on disk. */
	if (d.action == TAKEOVER_FENCE && !voter_is_idle(t->voter))
		d = (struct takeover_decision){ .action = TAKEOVER_WAIT };
	return d;
}

/* At a clean stop, lets Consul start again if this server's promises are void. */
static void
review_release(struct takeover *t, const struct survey *s)
{
	const char	*why = follower_release_obstacle(
			    voter_state(t->voter), &t->state.vote.tail,
			    s->position, s->npositions);
	char		*fence;

	if (why != NULL && ev_now(t->env.ev) < t->release_ms)
		return;
	t->release_ms = 0;
	request_step(t, why == NULL ? TAKEOVER_RELEASE : TAKEOVER_WAIT, NULL);
	if (why == NULL)
		return;
	fence = fence_path(str_or(t->env.conf->data_dir, ""));
	log_warnx("follower: keeping %s, because %s; Consul cannot start on "
	    "this data directory", fence, why);
	free(fence);
}

static void
review(void *arg)
{
	struct takeover			*t = arg;
	const struct takeover_vote	*vote = &t->state.vote;
	struct takeover_decision	 d;
	struct survey			 s;

	if (vote->id == NULL)
		return;
	ev_timer_set(t->timer, REVIEW_MS);
	take_survey(t, &s);
	if (t->state.stopping) {
		if (t->release_ms != 0)
			review_release(t, &s);
		return;
	}
	if (*t->env.leaving)
		return;
	d = t->voter == NULL || vote->fenced ? decide(t, &s) : prepare(t, &s);
	if (d.action == TAKEOVER_WAIT)
		note_wait(t, &d);
	else
		act(t, &d);
}

void
takeover_on_vote(struct takeover *t, const struct imsg *m)
{
	const struct takeover_vote	*vote;
	struct takeover_state		 state;

	if (t == NULL || !imsg_read(m, &takeover_state_schema, &state))
		return;
	schema_clear(&takeover_state_schema, &t->state);
	t->state = state;
	t->repeat_ms = 0;
	vote = &t->state.vote;
	if (t->voter != NULL && (vote->fenced || state.stopping))
		voter_retire(t->voter);
	else if (t->voter != NULL && vote->follower)
		voter_begin(t->voter);
	if (t->voter != NULL && state.stopping)
		t->release_ms = ev_now(t->env.ev) + TAKEOVER_RELEASE_MS;
	canvass_set_urgent(t->canvass, true);
	canvass_refresh(t->canvass);
	review(t);
}

/* ---- the lifecycle ---- */

static void
report_findings(const struct takeover *t)
{
	const struct trial_findings	*f = &trial_result(t->trial)->found;

	if (f->doubts != NULL)
		condition_set(CONDITION_IMPORT_DOUBTS, "", "%s", f->doubts);
	else
		condition_clear(CONDITION_IMPORT_DOUBTS, NULL);
	for (size_t i = 0; i < f->losses.n; i++)
		if (loss_is_accepted(&t->state, f->losses.item[i].key))
			condition_set(CONDITION_ACCEPTED_LOSS,
			    f->losses.item[i].key, "%s", f->losses.item[i].val);
	for (size_t i = 0; i < f->variables.n; i++)
		condition_set(CONDITION_VARIABLE_IGNORED,
		    f->variables.item[i].key, "%s", f->variables.item[i].val);
}

static void
on_trial_ended(void *arg)
{
	condition_clear(CONDITION_ACCEPTED_LOSS, NULL);
	condition_clear(CONDITION_VARIABLE_IGNORED, NULL);
	report_findings(arg);
	review(arg);
}

static void
on_dial(uint32_t id, const char *address, void *arg)
{
	struct takeover	*t = arg;

	t->env.dial(id, address, t->env.arg);
}

static void
on_poll(void *arg)
{
	struct takeover	*t = arg;

	canvass_refresh(t->canvass);
}

static const char *
on_identify(const char *address, void *arg)
{
	const struct takeover	*t = arg;

	return canvass_identify(t->canvass, address);
}

static uint64_t
heartbeat_timeout(const struct conf_catalog *conf)
{
	return HEARTBEAT_MS * (conf->raft_multiplier > 0 ?
	    conf->raft_multiplier : 1);
}

static struct voter *
open_follower(struct takeover *t, struct origin **origin, char *err,
    size_t errlen)
{
	const struct conf_agent	*conf = t->env.conf;
	struct consul_copy	 copy = { 0 };
	struct voter		*f = NULL;
	char			 address[ADDR_TEXT_MAX], *dir, *shown;
	struct voter_env	 env = {
		.ev = t->env.ev, .id = conf->node_id, .address = address,
		.timeout_ms = heartbeat_timeout(t->env.catalog),
		.dial = on_dial, .poll = on_poll, .identify = on_identify,
		.arg = t
	};

	rpc_addr_text(str_or(conf->advertise_addr, ""),
	    (unsigned)conf->port_rpc, address, sizeof(address));
	xasprintf(&dir, "%s/" FOLLOWER_DIR, child_dir(t->env.child));
	xasprintf(&shown, "%s/" FOLLOWER_PATH, conf->data_dir);
	env.dir = dir;
	env.shown = shown;
	if (*origin == NULL ||
	    origin_copy(*origin, &copy, err, errlen) == 0)
		f = voter_open(&env, &copy, err, errlen);
	copy_clear(&copy);
	origin_free(*origin);
	*origin = NULL;
	child_give_back(t->env.child);
	free(dir);
	free(shown);
	return f;
}

struct takeover *
takeover_new(const struct takeover_env *env, struct origin **origin, char *err,
    size_t errlen)
{
	struct takeover		*t = xcalloc(1, sizeof(*t));
	struct canvass_env	 canvass = {
		.ev = env->ev, .route = env->route, .conf = env->conf,
		.timeout_ms = heartbeat_timeout(env->catalog), .polled = review,
		.arg = t
	};

	t->env = *env;
	if (env->conf->follower) {
		if ((t->voter = open_follower(t, origin, err, errlen)) == NULL) {
			free(t);
			return NULL;
		}
		t->trial = trial_new(env->ev, env->catalog, on_trial_ended, t);
	}
	canvass.tail = own_tail(t);
	t->canvass = canvass_new(&canvass);
	t->overflow = overflow_new(env->ev, env->lan);
	t->timer = ev_timer_new(env->ev, review, t);
	return t;
}

void
takeover_free(struct takeover *t)
{
	if (t == NULL)
		return;
	canvass_free(t->canvass);
	overflow_free(t->overflow);
	trial_free(t->trial);
	voter_free(t->voter);
	ev_timer_free(t->timer);
	schema_clear(&takeover_state_schema, &t->state);
	free(t->waiting);
	free(t->outlook);
	free(t);
}

void
takeover_on_member(struct takeover *t, const struct member *m)
{
	if (t != NULL)
		canvass_member(t->canvass, m);
}

void
takeover_on_overflow(struct takeover *t, int fd, const char *from)
{
	overflow_accept(t->overflow, fd, from);
}

struct voter *
takeover_voter(const struct takeover *t)
{
	return t != NULL ? t->voter : NULL;
}

/* ---- reports and calls ---- */

void
takeover_report(const struct takeover *t)
{
	char	*loss;
	int	 error;

	if (t == NULL || t->waiting == NULL)
		return;
	if (t->outlook != NULL)
		condition_set(CONDITION_STANDBY_WAITING, "", "%s %s",
		    t->waiting, t->outlook);
	else
		condition_set(CONDITION_TAKEOVER_BLOCKED, "", "%s", t->waiting);
	if (t->voter == NULL)
		return;
	report_findings(t);
	if ((error = voter_disk_error(t->voter)) != 0)
		condition_set(CONDITION_TAKEOVER_BLOCKED, "", "This server "
		    "cannot write its copy of Consul's log: %s.",
		    strerror(error));
	loss = takeover_describe_loss(trial_result(t->trial), &t->state);
	if (loss != NULL) {
		condition_set(CONDITION_TAKEOVER_LOSS, "", "%s This server "
		    "reports itself as unhealthy to autopilot.", loss);
		free(loss);
	}
}

/* A server that takes this node for a server too must not get a response. */
static bool
asks_for_vote(const uint8_t *body, size_t len)
{
	struct takeover_exchange	x;
	bool				asks;

	if (schema_decode_all(&takeover_exchange_schema, body, len, &x,
	    NULL) == -1)
		return false;
	asks = x.vote != NULL;
	schema_clear(&takeover_exchange_schema, &x);
	return asks;
}

static void
answer_stats(const struct takeover *t, struct ipc *link, uint32_t id)
{
	char			contact[32] = UNFIT_CONTACT;
	struct raft_stats	stats = {
		.last_contact = contact, .last_index = own_tail(t)->index,
		.last_term = own_tail(t)->term
	};

	if (is_fit(t))
		voter_last_contact(t->voter, contact, sizeof(contact));
	call_answer_schema(link, id, &raft_stats_schema, &stats);
}

static bool
asks_for_own_leader(const struct takeover *t, const struct imsg *m)
{
	struct dc_request	 q;
	struct msg_call		 head;
	const uint8_t		*body;
	size_t			 len;
	bool			 asks = false;

	if (call_read(m, &head, &body, &len) == -1)
		return false;
	if (strcmp(str_or(head.method, ""), "Status.Leader") == 0 &&
	    schema_decode_all(&dc_request_schema, body, len, &q, NULL) == 0) {
		asks = str_empty(q.datacenter) ||
		    strcmp(q.datacenter, t->env.conf->datacenter) == 0;
		schema_clear(&dc_request_schema, &q);
	}
	schema_clear(&msg_call_schema, &head);
	return asks;
}

bool
takeover_deny_leader(const struct takeover *t, struct ipc *link,
    const struct imsg *m)
{
	static const uint8_t	empty_string = 0xa0;

	if (takeover_voter(t) == NULL || voter_knows_leader(t->voter) ||
	    !asks_for_own_leader(t, m))
		return false;
	call_answer(link, m->id, &empty_string, sizeof(empty_string));
	return true;
}

/* A follower that stops must not let another one rely on its log. */
void
takeover_on_call(struct takeover *t, struct ipc *link, const struct imsg *m)
{
	struct takeover_vote		 vote = own_vote(t);
	struct takeover_exchange	 x = { &vote };
	const struct method		*what;
	struct msg_call			 head;
	const uint8_t			*body;
	size_t				 len;
	int				 id = -1;

	if (call_read(m, &head, &body, &len) == -1)
		return;
	if ((what = method_find(str_or(head.method, ""))) != NULL &&
	    !t->state.stopping)
		id = (int)what->id;
	if (id == METHOD_status_disco_server && vote.id != NULL &&
	    asks_for_vote(body, len))
		call_answer_schema(link, m->id, &takeover_exchange_schema, &x);
	else if (id == METHOD_status_raft_stats && t->voter != NULL)
		answer_stats(t, link, m->id);
	else if (id == METHOD_status_ping && t->voter != NULL)
		call_answer(link, m->id, NULL, 0);
	else
		/* With this error, an agent repeats its call elsewhere. */
		call_error(link, m->id, ERR_NO_LEADER);
	schema_clear(&msg_call_schema, &head);
}
