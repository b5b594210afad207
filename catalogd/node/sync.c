/*
 * The calls of anti-entropy, and those that tell the servers this node's
 * coordinate.
 */
#include <stdlib.h>

#include "catalogd/node/leader.h"
#include "catalogd/node/notes.h"
#include "catalogd/node/sync.h"
#include "catalogd/node/handlers.h"
#include "common/privsep/agent_log.h"
#include "common/types/errors.h"

#define SYNC_MS		60000	/* a server that does not answer is no server */
#define COORD_ASK_MS	5000
#define COORD_SEND_MS	30000

struct sync_slot {
	struct catalogd		*catalogd;
	struct route_call	*call;		/* NULL: the slot is free */
	uint64_t		 began_ms;
};

struct sync_calls {
	struct sync_slot	 slots[SYNC_SLOTS];
	struct call		*ask;	/* asks gossipd for the coordinate */
	struct route_call	*coord;
	bool			 announced;	/* the first sync */
};

/* The error does not say which token was unknown, so a lookup decides. */
static void
doubt_agent_token(struct catalogd *c, enum call_status status,
    const char *error)
{
	if (status != CALL_OK && err_is_acl_not_found(error))
		rights_doubt(c->rights, tokens_get(c->tokens, TOKEN_AGENT));
}

/* ---- anti-entropy ---- */

/* Test harnesses wait for this line before they use the catalog. */
static void
announce_first_sync(struct catalogd *c)
{
	if (c->sync_calls->announced || !c->agent->node_in_sync ||
	    c->agent->node_refused != 0 || sync_busy(c->sync))
		return;
	c->sync_calls->announced = true;
	agent_log_as_consul(LOG_CONSUL_MODULE, "Synced node info");
}

/* The oldest call shows whether the servers are slow. */
static void
report_oldest_call(struct catalogd *c)
{
	const struct sync_slot	*slot = c->sync_calls->slots;
	uint64_t		 oldest = 0;

	for (size_t i = 0; i < SYNC_SLOTS; i++)
		if (slot[i].call != NULL &&
		    (oldest == 0 || slot[i].began_ms < oldest))
			oldest = slot[i].began_ms;
	notes_sync_began(c, oldest);
}

static void
on_sync_answer(enum call_status status, const char *error, const uint8_t *p,
    size_t len, void *arg)
{
	struct sync_slot	*slot = arg;
	struct catalogd		*c = slot->catalogd;

	slot->call = NULL;
	if (status != CALL_OK && error == NULL)
		error = "no response";
	doubt_agent_token(c, status, error);
	sync_answer(c->sync, (size_t)(slot - c->sync_calls->slots),
	    status == CALL_OK ? NULL : error, p, len, ev_now(c->ev));
	if (sync_heard(c->sync) == SYNC_ALONE)
		leader_doubt(c);
	announce_first_sync(c);
	report_oldest_call(c);
	catalogd_wake(c);
}

static void
sync_call(size_t n, const char *method, struct schema *s, const void *body,
    void *arg)
{
	struct catalogd		*c = arg;
	struct sync_slot	*slot = &c->sync_calls->slots[n];

	slot->catalogd = c;
	slot->began_ms = ev_now(c->ev);
	slot->call = route_call(method, s, body, SYNC_MS, on_sync_answer, slot,
	    c->route);
	report_oldest_call(c);
}

/*
 * A comparison writes every row again that the agent's token cannot read.  With
 * such a token, repeated registrations would fill the Raft log.
 */
void
catalogd_sync_repeated(void *arg)
{
	struct catalogd		*c = arg;
	const struct acl	*acl;

	if (rights_follow(c->rights, tokens_get(c->tokens, TOKEN_AGENT), &acl,
	    NULL) == RIGHTS_KNOWN && (!acl_reads_prefix(acl, ACL_SERVICE, "") ||
	    !acl_allows(acl, ACL_NODE, MAY_READ, c->agent->conf.node_name)))
		return;
	sync_repair(c->sync);
	catalogd_wake(c);
}

/* ---- this node's coordinate ---- */

static void
on_coord(enum call_status status, const char *error, const uint8_t *p,
    size_t len, void *arg)
{
	struct catalogd			*c = arg;
	struct gossip_coordinates	 a;
	bool				 good;

	(void)error;
	c->sync_calls->ask = NULL;
	good = status == CALL_OK && schema_decode_all(
	    &gossip_coordinates_schema, p, len, &a, &error) == 0;
	/* Without a vector they are turned off. */
	coord_send_got(c->coord, good && a.own.vec.n > 0 ? &a.own : NULL,
	    ev_now(c->ev));
	if (good)
		schema_clear(&gossip_coordinates_schema, &a);
	catalogd_wake(c);
}

static void
coord_ask(void *arg)
{
	struct catalogd				*c = arg;
	struct gossip_coordinates_request	 q = { 0 };

	c->sync_calls->ask = gossip_ask(c->gossip, "Gossip.Coordinates",
	    &gossip_coordinates_request_schema, &q, COORD_ASK_MS, on_coord, c);
}

static void
on_coord_sent(enum call_status status, const char *error, const uint8_t *p,
    size_t len, void *arg)
{
	struct catalogd	*c = arg;

	(void)p;
	(void)len;
	c->sync_calls->coord = NULL;
	if (status != CALL_OK && error == NULL)
		error = "no response";
	doubt_agent_token(c, status, error);
	coord_send_done(c->coord, status == CALL_OK ? NULL : error,
	    ev_now(c->ev));
	catalogd_wake(c);
}

static void
coord_send(const struct coordinate_update *u, void *arg)
{
	struct catalogd	*c = arg;

	c->sync_calls->coord = route_call("Coordinate.Update",
	    &coordinate_update_schema, u, COORD_SEND_MS, on_coord_sent, c,
	    c->route);
}

static void
coord_log(bool warning, const char *text, void *arg)
{
	catalogd_log(warning, NULL, text, arg);
}

void
catalogd_sync_start(struct catalogd *c, uint64_t seed)
{
	const struct sync_ops		ops = {
		.call = sync_call, .log = catalogd_log, .arg = c
	};
	const struct coord_send_ops	coord = {
		.ask = coord_ask, .send = coord_send, .log = coord_log, .arg = c
	};

	c->sync_calls = xcalloc(1, sizeof(*c->sync_calls));
	c->sync = sync_new(c->agent, &ops, seed);
	c->coord = coord_send_new(c->agent, &coord, ev_now(c->ev), ~seed);
}

void
catalogd_sync_stop(struct catalogd *c)
{
	struct sync_calls	*calls = c->sync_calls;

	if (calls == NULL)
		return;
	for (size_t i = 0; i < SYNC_SLOTS; i++)
		if (calls->slots[i].call != NULL)
			route_cancel(calls->slots[i].call, c->route);
	if (calls->coord != NULL)
		route_cancel(calls->coord, c->route);
	if (calls->ask != NULL)
		call_cancel(calls->ask);
	free(calls);
}
