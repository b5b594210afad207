/*
 * Keeps this node in the security phase of its cluster
 * (common/pki/secure_phase.h), by telling discod when it has to move.
 *
 * A server takes the phase from its own log.  A gossip tag with a later phase
 * is only a reason to ask a server, because any member can set one:
 *
 *	a node with keys	discod asks that server over TLS, and accepts the
 *				response only from a server of its own CA
 *	a node without keys	cannot verify a server, so it first has the
 *				leader confirm the phase and that server's address
 *
 * That confirmation is not authenticated either, so discod takes its first keys
 * in this way only if the node has no security settings (secure_obstacle()).
 *
 * The leader also keeps the gossip key in the log, for backups, and replaces
 * the keys of a cluster that has been closed (catalogd/server/ca/rekey.h).
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/node/phase.h"
#include "catalogd/server/ca/rekey.h"
#include "catalogd/server/ca/secure_phase.h"
#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/base/rng.h"
#include "common/pki/secure_phase.h"
#include "common/query/query_loop.h"
#include "common/types/connect.h"
#include "common/types/errors.h"
#include "common/types/phase.h"

#define CALL_MS		10000
/* Any member can change the gossip key without telling the leader. */
#define RECORD_MS	5000
#define REKEY_MS	500	/* the same while a key is to be replaced */
#define REKEY_BY	"discoctl secure"
/* A firewall may keep the servers of one datacenter out of the WAN pool. */
#define WAN_WAIT_MS	20000

/* discod logs why an attempt failed. */
static const struct query_pace pace = { 0, 1000, 300000, false };

struct phases {
	struct ev_timer		*follow;
	unsigned		 attempts;
	uint64_t		 due;		/* phase_due() when last seen */
	struct route_call	*phase_call;	/* Disco.Phase */
	struct ev_timer		*record;
	struct call		*key_call;	/* Gossip.Keyring */
	struct route_call	*root_call;	/* ConnectCA.Rotate */
	struct route_call	*gossip_call;	/* Internal.KeyringRotate */
	uint64_t		 rekeyed;	/* the order at its success */
	uint64_t		 ready_ms;	/* since when it is due, or 0 */
	uint64_t		 retry_ms;	/* the end of the backoff */
	unsigned		 failures;
};

/* Returns this node's order, or 0 if it has no keys. */
static uint64_t
own_order(const struct catalogd *c)
{
	return strtoull(str_or(c->conf.secure, ""), NULL, 10);
}

/* ---- following ---- */

/*
 * Chooses a server whose tag is ahead of this node, among the allowed addresses
 * unless that is NULL.  The choice is random, so that a false tag cannot hide a
 * true one.  Returns false if there is none.
 */
static bool
choose_ahead(struct catalogd *c, const struct strs *allowed,
    char chosen[ADDR_TEXT_MAX])
{
	struct peer	*p;
	struct rng	 rng;
	char		 addr[ADDR_TEXT_MAX];
	uint64_t	 own = own_order(c);
	uint32_t	 n = 0;

	RB_FOREACH(p, server_peers, &c->lan.server_peers) {
		if (!p->server || p->order <= own || !peer_address(p, addr) ||
		    (allowed != NULL && !strs_has(allowed, addr)))
			continue;
		if (n == 0)
			rng_seed_os(&rng);
		if (rng_below(&rng, ++n) == 0)
			memcpy(chosen, addr, sizeof(addr));
	}
	return n > 0;
}

static void
follow_server(struct catalogd *c, const struct strs *allowed)
{
	char	addr[ADDR_TEXT_MAX];

	if (choose_ahead(c, allowed, addr))
		ipc_send(child_parent(c->child), IMSG_AHEAD, 0, addr,
		    strlen(addr), -1);
}

static void
on_phase(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct catalogd		*c = arg;
	struct phase_status	 a;

	c->phases->phase_call = NULL;
	(void)error;
	if (status != CALL_OK ||
	    schema_decode_all(&phase_status_schema, body, len, &a, NULL) == -1)
		return;
	if (a.order != 0)
		follow_server(c, &a.servers);
	schema_clear(&phase_status_schema, &a);
}

static void
on_follow(void *arg)
{
	struct catalogd		*c = arg;
	struct phases		*s = c->phases;
	struct dc_request	 q = { .datacenter = c->conf.datacenter };
	struct secure_request	 due = { 0 };
	char			 addr[ADDR_TEXT_MAX];

	if (c->server != NULL && (due.order = phase_due(c->server)) != 0)
		ipc_send_schema(child_parent(c->child), IMSG_PHASE, 0,
		    &secure_request_schema, &due);
	else if (!choose_ahead(c, NULL, addr)) {
		s->attempts = 0;
		return;
	} else if (own_order(c) != 0)
		follow_server(c, NULL);
	else if (s->phase_call == NULL)
		s->phase_call = route_call("Disco.Phase", &dc_request_schema,
		    &q, CALL_MS, on_phase, c, c->route);
	ev_timer_set(s->follow, query_backoff_ms(&pace, ++s->attempts, NULL));
}

/* A false tag must not delay a real change by having raised the backoff. */
static void
reset_backoff(struct phases *s)
{
	if (s->attempts > 1)
		ev_timer_set(s->follow, pace.retry_min_ms);
	s->attempts = 0;
}

void
phases_look(struct catalogd *c, struct peer *p, const struct member *m)
{
	uint64_t	before = p->order;

	p->order = strtoull(str_or(strmap_get(&m->tags, TAG_SECURE), ""),
	    NULL, 10);
	p->port = (uint16_t)strtoul(str_or(strmap_get(&m->tags, "port"), ""),
	    NULL, 10);
	if (c->phases != NULL && p->server && p->order != before)
		reset_backoff(c->phases);
}

void
phases_review(struct catalogd *c)
{
	if (c->phases != NULL && !ev_timer_pending(c->phases->follow))
		ev_timer_set(c->phases->follow, 0);
}

/* ---- replacing the keys ---- */

static void
end_rotation(struct catalogd *c, enum call_status status, const char *error,
    const char *what)
{
	struct phases	*s = c->phases;

	ev_timer_set(s->record, 0);
	if (status == CALL_OK)
		return;
	log_warnx("secure: cannot replace the %s: %s; will retry", what,
	    str_or(error, "no response"));
	s->retry_ms = ev_now(c->ev) +
	    query_backoff_ms(&pace, ++s->failures, NULL);
}

static void
on_root_rotated(enum call_status status, const char *error,
    const uint8_t *body, size_t len, void *arg)
{
	struct catalogd	*c = arg;

	(void)body;
	(void)len;
	c->phases->root_call = NULL;
	end_rotation(c, status, error, "CA's root");
}

static void
on_gossip_rotated(enum call_status status, const char *error,
    const uint8_t *body, size_t len, void *arg)
{
	struct catalogd	*c = arg;

	(void)body;
	(void)len;
	c->phases->gossip_call = NULL;
	if (status == CALL_OK)
		c->phases->rekeyed = own_order(c);
	end_rotation(c, status, error, "gossip key");
}

static struct route_call *
call_as_root(struct catalogd *c, const char *method, struct schema *schema,
    const void *q, call_fn *fn)
{
	struct msg_call		 m = {
		.method = (char *)(uintptr_t)method, .target = CALL_HERE,
		.flags = CALL_ADMIN
	};
	struct route_call	*call;
	struct wbuf		 w;

	wb_init(&w, 0);
	schema_encode(schema, q, &w);
	call = route_call_server(c->route, &m, w.p, w.len, CALL_MS, fn, c);
	explicit_bzero(w.p, w.len);
	wb_free(&w);
	return call;
}

/*
 * Each phase restarts gossipd.  A server that has not rejoined the WAN pool yet
 * would keep the old key there.
 */
static bool
wan_has_all_servers(struct catalogd *c)
{
	struct strs	 in_wan = { 0 };
	struct peer	*p;
	size_t		 n = 0, joined;

	RB_FOREACH(p, server_peers, &c->lan.server_peers)
		n += p->server && p->status == MEMBER_ALIVE;
	datacenters_own_addresses(gossip_datacenters(c->gossip), &in_wan);
	joined = in_wan.n;
	strs_clear(&in_wan);
	return c->conf.port_wan <= 0 || joined >= n;
}

/* Starts the rotations that are due.  Returns true while one is pending. */
static bool
rekey(struct catalogd *c)
{
	struct phases		*s = c->phases;
	struct rekey_work	 work = rekey_due(c->server, own_order(c));
	uint64_t		 now = ev_now(c->ev);
	char			 by[] = REKEY_BY, resume[] = KEYRING_RESUME;
	struct ca_change	 root = { .cause.by = by };
	struct keyring_request	 gossip = { .operation = resume, .by = by };

	if (!work.gossip)
		s->ready_ms = 0;
	else if (s->ready_ms == 0)
		s->ready_ms = now;
	if (now < s->retry_ms)
		return work.pending;
	if (work.root && s->root_call == NULL)
		s->root_call = call_as_root(c, "ConnectCA.Rotate",
		    &ca_change_schema, &root, on_root_rotated);
	if (work.gossip && s->gossip_call == NULL &&
	    s->rekeyed != own_order(c) &&
	    (wan_has_all_servers(c) || now - s->ready_ms >= WAN_WAIT_MS)) {
		/* The rotation reports to the history with this token. */
		gossip.token = (char *)(uintptr_t)route_user_token(c->route,
		    true);
		s->gossip_call = call_as_root(c, "Internal.KeyringRotate",
		    &keyring_request_schema, &gossip, on_gossip_rotated);
	}
	return work.pending;
}

/* ---- recording ---- */

static void
on_key(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct catalogd		*c = arg;
	struct keyring_response	 k = { 0 };

	(void)error;
	c->phases->key_call = NULL;
	if (status == CALL_OK)
		(void)schema_decode_all(&keyring_response_schema, body, len, &k,
		    NULL);
	phase_record(c->server,
	    k.primary_keys.n > 0 ? k.primary_keys.item[0].key : NULL);
	/* This comes second, so that the next backup has the new key. */
	if (k.primary_keys.n > 0 && c->phases->rekeyed == own_order(c))
		rekey_record_gossip(c->server, own_order(c));
	schema_clear(&keyring_response_schema, &k);
}

static void
on_record(void *arg)
{
	struct catalogd		*c = arg;
	struct phases		*s = c->phases;
	char			 own[] = "own";
	struct gossip_keyring	 q = { .operation = own };

	if (own_order(c) == 0 || !server_is_leader(c->server))
		return;
	ev_timer_set(s->record, rekey(c) ? REKEY_MS : RECORD_MS);
	if (s->key_call == NULL)
		s->key_call = gossip_ask(c->gossip, "Gossip.Keyring",
		    &gossip_keyring_schema, &q, CALL_MS, on_key, c);
}

void
phases_changed(void *arg)
{
	struct catalogd	*c = arg;
	struct phases	*s = c->phases;
	uint64_t	 due;

	if (s == NULL || c->server == NULL)
		return;
	ev_timer_set(s->record, 0);
	if ((due = phase_due(c->server)) != 0 && due != s->due) {
		s->attempts = 0;
		ev_timer_set(s->follow, 0);
	}
	s->due = due;
}

/* ---- the module ---- */

void
phases_start(struct catalogd *c)
{
	c->phases = xcalloc(1, sizeof(*c->phases));
	c->phases->follow = ev_timer_new(c->ev, on_follow, c);
	c->phases->record = ev_timer_new(c->ev, on_record, c);
	phases_changed(c);
}

void
phases_stop(struct catalogd *c)
{
	struct phases	*s = c->phases;

	if (s == NULL)
		return;
	if (s->phase_call != NULL)
		route_cancel(s->phase_call, c->route);
	if (s->root_call != NULL)
		route_cancel(s->root_call, c->route);
	if (s->gossip_call != NULL)
		route_cancel(s->gossip_call, c->route);
	if (s->key_call != NULL)
		call_cancel(s->key_call);
	ev_timer_free(s->follow);
	ev_timer_free(s->record);
	free(s);
	c->phases = NULL;
}
