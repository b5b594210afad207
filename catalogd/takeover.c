/*
 * A standby that has replaced a Consul server.  See takeover.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/canvass.h"
#include "catalogd/takeover.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"
#include "common/types/errors.h"

#define REPEAT_MS	5000	/* discod has logged why a step failed. */

struct takeover {
	struct catalogd		*catalogd;
	struct canvass		*canvass;
	struct takeover_state	 state;		/* The ID is NULL at first. */
	uint64_t		 repeat_ms;	/* A step is under way until then. */
	char			*waiting;	/* It was logged last, or is NULL. */
	bool			 consul_leads;
};

/* Returns the sentences that explain a wait.  The caller frees them. */
static char *
describe_wait(const struct takeover_decision *d)
{
	static const char *const half[] = {
		[WAIT_HALF_SILENT] = "does not respond as a Consul server",
		[WAIT_HALF_LEADER] = "still reports a leader",
		[WAIT_HALF_DIFFERS] = "has a log with another term or other "
		    "servers",
		[WAIT_HALF_UNKNOWN] = "has a longer log and does not report "
		    "its Raft configuration"
	};
	char	*text = NULL;

	switch (d->wait) {
	case WAIT_RESPONSES:
		break;
	case WAIT_CONSUL_LEADS:
		xasprintf(&text, "The Consul server at %s is the leader.",
		    d->subject);
		break;
	case WAIT_VOTES:
		xasprintf(&text, "The standbys that respond have %zu of "
		    "Consul's %zu votes.", d->votes, d->voters);
		break;
	case WAIT_HALF_SILENT:
	case WAIT_HALF_LEADER:
	case WAIT_HALF_DIFFERS:
	case WAIT_HALF_UNKNOWN:
		xasprintf(&text, "The standbys have only half of Consul's %zu "
		    "votes, and the server at %s %s.", d->voters,
		    str_or(d->subject, ""), half[d->wait]);
		break;
	case WAIT_CONFIRMATION:
		text = xstrdup("The standbys have enough votes, but some have "
		    "not confirmed theirs.");
		break;
	case WAIT_SUCCESSOR:
		xasprintf(&text, "This standby has given its vote to the one "
		    "with the node ID %s, which does not lead yet.",
		    d->subject);
		break;
	case WAIT_SPENT:
		text = xstrdup("This host has no current Raft log and no vote, "
		    "and no disco server reports a leader.");
		break;
	}
	return text;
}

static void
note_wait(struct takeover *t, const struct takeover_decision *d)
{
	char	*text = describe_wait(d);

	if (text == NULL)
		return;
	if (t->waiting == NULL || strcmp(text, t->waiting) != 0)
		log_info("standby: waiting to take over from Consul. %s", text);
	free(t->waiting);
	t->waiting = text;
	t->consul_leads = d->wait == WAIT_CONSUL_LEADS;
}

static void
request_step(struct takeover *t, const struct takeover_decision *d)
{
	uint64_t	now = ev_now(t->catalogd->ev);
	struct wbuf	w;

	if (now < t->repeat_ms)
		return;
	t->repeat_ms = now + REPEAT_MS;
	if (d->action == TAKEOVER_JOIN)
		log_info("standby: the disco server at %s reports a leader",
		    d->subject);
	else if (d->action != TAKEOVER_DELEGATE)
		log_info("standby: the standbys have %s%zu of Consul's %zu "
		    "votes, and Consul can no longer commit",
		    d->action == TAKEOVER_FOUND ? "confirmed " : "", d->votes,
		    d->voters);
	wb_init(&w, 0);
	wb_u8(&w, (uint8_t)d->action);
	if (d->action == TAKEOVER_DELEGATE)
		wb_str(&w, d->subject);
	ipc_send(child_parent(t->catalogd->child), IMSG_TAKEOVER, 0, w.p, w.len,
	    -1);
	wb_free(&w);
}

static void
decide(void *arg)
{
	struct takeover			*t = arg;
	struct takeover_peer		 peers[TAKEOVER_PEERS_MAX];
	struct takeover_decision	 d;

	if (t->state.vote.id == NULL || t->catalogd->leaving)
		return;
	d = takeover_decide(&t->state.vote, peers,
	    canvass_list(t->canvass, peers));
	canvass_set_examine(t->canvass, d.examine);
	if (d.action == TAKEOVER_WAIT)
		note_wait(t, &d);
	else
		request_step(t, &d);
}

/* The data of a secondary datacenter may have no management token. */
static const char *
choose_token(void *arg)
{
	const struct takeover	*t = arg;
	const char		*token = t->state.token;

	if (str_empty(token))
		token = tokens_get(t->catalogd->tokens, TOKEN_REPLICATION);
	return str_empty(token) ?
	    tokens_get(t->catalogd->tokens, TOKEN_AGENT) : token;
}

struct takeover *
takeover_new(struct catalogd *c)
{
	struct takeover		*t = xcalloc(1, sizeof(*t));
	const struct canvass_env env = {
		.ev = c->ev, .route = c->route, .conf = &c->conf,
		.tail = &t->state.vote.tail, .token = choose_token,
		.polled = decide, .arg = t
	};

	t->catalogd = c;
	t->canvass = canvass_new(&env);
	return t;
}

void
takeover_free(struct takeover *t)
{
	if (t == NULL)
		return;
	canvass_free(t->canvass);
	schema_clear(&takeover_state_schema, &t->state);
	free(t->waiting);
	free(t);
}

void
takeover_on_member(struct takeover *t, const struct member *m)
{
	if (t != NULL)
		canvass_member(t->canvass, m);
}

void
takeover_on_vote(struct takeover *t, const struct imsg *m)
{
	struct takeover_state	state;

	if (t == NULL || !imsg_read(m, &takeover_state_schema, &state))
		return;
	schema_clear(&takeover_state_schema, &t->state);
	t->state = state;
	t->repeat_ms = 0;
	canvass_vote_changed(t->canvass);
	decide(t);
}

void
takeover_report(const struct takeover *t)
{
	if (t != NULL && t->waiting != NULL)
		condition_set(t->consul_leads ? CONDITION_STANDBY_WAITING :
		    CONDITION_TAKEOVER_BLOCKED, "", "%s", t->waiting);
}

/* A server that takes this node for a server too must not get a response. */
static bool
asks_for_vote(const struct msg_call *head, const uint8_t *body, size_t len)
{
	const struct method		*m = method_find(str_or(head->method, ""));
	struct takeover_exchange	 x;
	bool				 asks;

	if (m == NULL || m->id != METHOD_status_disco_server ||
	    schema_decode_all(&takeover_exchange_schema, body, len, &x,
	    NULL) == -1)
		return false;
	asks = x.vote != NULL;
	schema_clear(&takeover_exchange_schema, &x);
	return asks;
}

void
takeover_on_call(struct takeover *t, struct ipc *link, const struct imsg *m)
{
	struct takeover_exchange	 x = { &t->state.vote };
	struct msg_call			 head;
	const uint8_t			*body;
	size_t				 len;

	if (call_read(m, &head, &body, &len) == -1)
		return;
	/* With this error, an agent repeats its call at another server. */
	if (t->state.vote.id == NULL || !asks_for_vote(&head, body, len))
		call_error(link, m->id, ERR_NO_LEADER);
	else
		call_answer_schema(link, m->id, &takeover_exchange_schema, &x);
	schema_clear(&msg_call_schema, &head);
}
