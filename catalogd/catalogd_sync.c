/*
 * The calls of anti-entropy, and those that tell the servers this node's
 * coordinate.
 */
#include "catalogd/context.h"
#include "common/types/errors.h"

#define SYNC_MS		60000	/* a server that does not answer is no server */
#define COORD_ASK_MS	5000
#define COORD_SEND_MS	30000

/* The error does not say which token was unknown, so a lookup decides. */
static void
doubt_agent_token(struct catalogd *c, enum call_status status,
    const char *error)
{
	if (status != CALL_OK && err_is_acl_not_found(error))
		rights_doubt(c->rights, tokens_get(c->tokens, TOKEN_AGENT));
}

/* ---- anti-entropy ---- */

static void
on_sync_answer(enum call_status status, const char *error, const uint8_t *p,
    size_t len, void *arg)
{
	struct catalogd	*c = arg;

	c->sync_call = NULL;
	if (status != CALL_OK && error == NULL)
		error = "no response";
	doubt_agent_token(c, status, error);
	sync_answer(c->sync, status == CALL_OK ? NULL : error, p, len,
	    ev_now(c->ev));
	if (sync_heard(c->sync) == SYNC_ALONE)
		leader_doubt(c);
	notes_changed(c);
	catalogd_wake(c);
}

static void
sync_call(const char *method, struct schema *s, const void *body, void *arg)
{
	struct catalogd	*c = arg;

	c->sync_ms = ev_now(c->ev);
	notes_changed(c);
	c->sync_call = route_call(method, s, body, SYNC_MS, on_sync_answer, c,
	    c->route);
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
	c->coord_ask = NULL;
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

	c->coord_ask = gossip_ask(c->gossip, "Gossip.Coordinates",
	    &gossip_coordinates_request_schema, &q, COORD_ASK_MS, on_coord, c);
}

static void
on_coord_sent(enum call_status status, const char *error, const uint8_t *p,
    size_t len, void *arg)
{
	struct catalogd	*c = arg;

	(void)p;
	(void)len;
	c->coord_call = NULL;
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

	c->coord_call = route_call("Coordinate.Update",
	    &coordinate_update_schema, u, COORD_SEND_MS, on_coord_sent, c,
	    c->route);
}

static void
coord_log(bool warning, const char *text, void *arg)
{
	catalogd_log(warning, NULL, text, arg);
}

const struct sync_ops catalogd_sync_ops = {
	.call = sync_call, .log = catalogd_log
};
const struct coord_send_ops catalogd_coord_ops = {
	.ask = coord_ask, .send = coord_send, .log = coord_log
};
