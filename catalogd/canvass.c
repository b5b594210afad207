/*
 * A standby's polls of the other servers.  See canvass.h.
 *
 * Each address is polled on its own, so a dead host delays no other.  A poll is
 * a sequence of read-only calls:
 *
 *	Status.Leader			A standby refuses this with "no leader".
 *	Status.RaftStats		These two are sent only if the decision
 *	Operator.RaftGetConfiguration	needs the logs of Consul's servers.
 *	Status.DiscoServer		A standby returns its vote, and a Consul
 *					server does not know the method.
 *
 * Consul logs the last call as an error, so a plain poll of a known Consul
 * server omits it.  Because it is the last one, it also proves that a disco
 * server has not sent the log.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/canvass.h"
#include "catalogd/server/core/members.h"
#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/types/errors.h"
#include "common/types/names.h"

#define CALL_MS		2000
#define POLL_MS		250
#define EXAMINE_MS	1000	/* the pause after a log was fetched */

#define CONSUL_STATS(F, T)						\
	F(T, UINT, , index, "LastIndex", 0, NULL)			\
	F(T, UINT, , term, "LastTerm", 0, NULL)
SCHEMA_DECLARE(consul_stats, CONSUL_STATS)
SCHEMA_DEFINE(consul_stats, CONSUL_STATS)

struct contact {
	struct canvass		*canvass;
	struct takeover_peer	 last;
	struct takeover_peer	 next;	/* The current poll fills this in. */
	char			*member;	/* its gossip name, or NULL */
	bool			 disco;		/* It has the tag "disco". */
	uint64_t		 generation;	/* as of the poll's start */
	struct ev_timer		*timer;
	struct route_call	*call;
};

struct canvass {
	struct canvass_env	 env;
	struct contact		*contacts[TAKEOVER_PEERS_MAX];
	size_t			 n;
	char			 own_address[ADDR_TEXT_MAX];
	uint64_t		 generation;	/* counts changes of votes */
	bool			 examine;
};

static void	on_poll(void *);

/* ---- the list of addresses ---- */

static void
peer_clear(struct takeover_peer *p)
{
	schema_clear(&takeover_vote_schema, &p->vote);
	schema_clear(&consul_tail_schema, &p->tail);
	free(p->leader);
	*p = (struct takeover_peer){ .address = p->address };
}

static void
contact_free(struct contact *c)
{
	if (c->call != NULL)
		route_cancel(c->call, c->canvass->env.route);
	ev_timer_free(c->timer);
	peer_clear(&c->last);
	peer_clear(&c->next);
	free(c->last.address);
	free(c->member);
	free(c);
}

/* Returns NULL for this node, for an invalid address, or if the list is full. */
static struct contact *
contact_get(struct canvass *cv, const char *address)
{
	struct sockaddr_storage	 ss;
	struct contact		*c;

	for (size_t i = 0; i < cv->n; i++)
		if (strcmp(cv->contacts[i]->last.address, address) == 0)
			return cv->contacts[i];
	if (cv->n == NELEM(cv->contacts) || addr_parse(address, 0, &ss) == -1 ||
	    strcmp(address, cv->own_address) == 0)
		return NULL;
	c = cv->contacts[cv->n++] = xcalloc(1, sizeof(*c));
	c->canvass = cv;
	c->last.address = c->next.address = xstrdup(address);
	c->timer = ev_timer_new(cv->env.ev, on_poll, c);
	ev_timer_set(c->timer, 0);
	return c;
}

static void
add_servers(struct canvass *cv, const struct consul_tail *tail)
{
	for (size_t i = 0; i < tail->servers.n; i++)
		(void)contact_get(cv,
		    str_or(tail->servers.item[i].address, ""));
}

static bool
is_wanted(const struct canvass *cv, const struct contact *c)
{
	if (c->member != NULL || c->last.kind != TAKEOVER_SILENT ||
	    tail_has_address(cv->env.tail, c->last.address))
		return true;
	for (size_t i = 0; i < cv->n; i++)
		if (tail_has_address(&cv->contacts[i]->last.vote.tail,
		    c->last.address))
			return true;
	return false;
}

static void
drop_unwanted(struct canvass *cv)
{
	for (size_t i = cv->n; i-- > 0;) {
		if (is_wanted(cv, cv->contacts[i]))
			continue;
		contact_free(cv->contacts[i]);
		cv->contacts[i] = cv->contacts[--cv->n];
	}
}

static void
poll_now(struct canvass *cv)
{
	for (size_t i = 0; i < cv->n; i++)
		if (cv->contacts[i]->call == NULL)
			ev_timer_set(cv->contacts[i]->timer, 0);
}

/* A log that was fetched before a vote was fenced may be out of date. */
static void
next_generation(struct canvass *cv)
{
	cv->generation++;
	for (size_t i = 0; i < cv->n; i++)
		cv->contacts[i]->last.examined = false;
	if (cv->examine)
		poll_now(cv);
}

/* ---- one poll ---- */

static void
finish(struct contact *c, enum takeover_kind kind)
{
	struct canvass	*cv = c->canvass;
	bool		 changed = !schema_equal(&takeover_vote_schema,
			    &c->last.vote, &c->next.vote);

	peer_clear(&c->last);
	c->last = c->next;
	c->last.kind = kind;
	c->last.examined &= c->generation == cv->generation;
	c->next = (struct takeover_peer){ .address = c->last.address };
	ev_timer_set(c->timer, c->last.examined ? EXAMINE_MS : POLL_MS);
	add_servers(cv, &c->last.vote.tail);
	if (changed)
		next_generation(cv);
	drop_unwanted(cv);
	cv->env.polled(cv->env.arg);
}

static void
ask(struct contact *c, const char *method, struct schema *schema,
    const void *request, call_fn *fn)
{
	const struct canvass_env	*env = &c->canvass->env;
	struct msg_call			 m = {
		.method = (char *)(uintptr_t)method, .target = CALL_ADDRESS,
		.server = c->last.address,
		.flags = env->conf->use_tls ? CALL_TLS : 0
	};
	struct wbuf			 w;

	wb_init(&w, 0);
	if (schema != NULL)
		schema_encode_lean(schema, request, &w);
	else
		wb_u8(&w, 0x80);	/* This is an empty map. */
	c->call = route_call_server(env->route, &m, w.p, w.len, CALL_MS, fn, c);
	wb_free(&w);
}

/* Ends a call.  Returns true if it has succeeded and obj has its response. */
static bool
take_response(struct contact *c, enum call_status status, const uint8_t *body,
    size_t len, struct schema *schema, void *obj)
{
	c->call = NULL;
	return status == CALL_OK &&
	    schema_decode_all(schema, body, len, obj, NULL) == 0;
}

static void
on_identity(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct contact			*c = arg;
	struct takeover_exchange	 x;
	enum takeover_kind		 kind = TAKEOVER_SILENT;

	if (!take_response(c, status, body, len, &takeover_exchange_schema,
	    &x)) {
		finish(c, c->next.leader != NULL &&
		    err_is_unknown_method(error) ? TAKEOVER_CONSUL : kind);
		return;
	}
	if (x.vote == NULL)
		kind = TAKEOVER_DISCO;
	else if (x.vote->tail.servers.n <= TAKEOVER_SERVERS_MAX) {
		kind = TAKEOVER_STANDBY;
		schema_copy(&takeover_vote_schema, &c->next.vote, x.vote);
	}
	schema_clear(&takeover_exchange_schema, &x);
	finish(c, kind);
}

static void
ask_identity(struct contact *c)
{
	struct takeover_vote		none = { 0 };
	struct takeover_exchange	x = { &none };

	ask(c, "Status.DiscoServer", &takeover_exchange_schema, &x,
	    on_identity);
}

static void
on_configuration(enum call_status status, const char *error,
    const uint8_t *body, size_t len, void *arg)
{
	struct contact			*c = arg;
	struct raft_configuration	 conf;

	if (take_response(c, status, body, len, &raft_configuration_schema,
	    &conf))
		c->next.tail.servers = conf.servers;
	else
		log_debug("standby: %s does not report its Raft configuration: "
		    "%s", c->last.address, str_or(error, "invalid response"));
	ask_identity(c);
}

/* Only a server in this log's configuration is trusted with the token. */
static void
ask_configuration(struct contact *c)
{
	const struct canvass_env	*env = &c->canvass->env;
	struct dc_request		 q = {
		.datacenter = env->conf->datacenter, .allow_stale = true
	};

	if (tail_has_address(env->tail, c->last.address))
		q.token = (char *)(uintptr_t)env->token(env->arg);
	ask(c, "Operator.RaftGetConfiguration", &dc_request_schema, &q,
	    on_configuration);
}

static void
on_stats(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct contact		*c = arg;
	struct consul_stats	 stats;

	(void)error;
	if (!take_response(c, status, body, len, &consul_stats_schema,
	    &stats)) {
		finish(c, TAKEOVER_SILENT);
		return;
	}
	c->next.examined = true;
	c->next.tail.term = stats.term;
	c->next.tail.index = stats.index;
	if (stats.index > c->canvass->env.tail->index)
		ask_configuration(c);
	else
		ask_identity(c);
}

static void
on_leader(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct contact	*c = arg;
	const uint8_t	*leader;
	struct rbuf	 r;
	size_t		 n = 0;

	c->call = NULL;
	if (status != CALL_OK && err_is_no_leader(error)) {
		ask_identity(c);
		return;
	}
	rb_init(&r, body, status == CALL_OK ? len : 0);
	leader = mp_get_raw(&r, &n);
	if (!rb_ok(&r) || n >= ADDR_TEXT_MAX) {
		if (c->last.kind != TAKEOVER_SILENT)
			log_warnx("standby: the server at %s does not respond: "
			    "%s", c->last.address,
			    str_or(error, "invalid response"));
		finish(c, TAKEOVER_SILENT);
		return;
	}
	c->next.leader = n > 0 ? xmemdup_str(leader, n) : xstrdup("");
	if (c->last.kind != TAKEOVER_CONSUL || c->disco)
		ask_identity(c);
	else if (c->canvass->examine &&
	    strcmp(c->next.leader, c->last.address) != 0)
		ask(c, "Status.RaftStats", NULL, NULL, on_stats);
	else
		finish(c, TAKEOVER_CONSUL);
}

static void
on_poll(void *arg)
{
	struct contact	*c = arg;

	c->generation = c->canvass->generation;
	ask(c, "Status.Leader", NULL, NULL, on_leader);
}

/* ---- the interface ---- */

struct canvass *
canvass_new(const struct canvass_env *env)
{
	struct canvass	*cv = xcalloc(1, sizeof(*cv));

	cv->env = *env;
	rpc_addr_text(str_or(env->conf->advertise_addr, ""),
	    (unsigned)env->conf->port_rpc, cv->own_address,
	    sizeof(cv->own_address));
	return cv;
}

void
canvass_free(struct canvass *cv)
{
	while (cv->n > 0)
		contact_free(cv->contacts[--cv->n]);
	free(cv);
}

void
canvass_member(struct canvass *cv, const struct member *m)
{
	const char	*port = strmap_get(&m->tags, TAG_STANDBY);
	struct contact	*c;
	char		 address[ADDR_TEXT_MAX];

	for (size_t i = 0; i < cv->n; i++) {
		c = cv->contacts[i];
		if (c->member != NULL && strcmp(c->member, m->name) == 0) {
			str_set(&c->member, NULL);
			c->disco = false;
		}
	}
	if (strcmp(membership_tag(m, "role"), "consul") == 0)
		port = membership_tag(m, "port");
	if (port == NULL || m->self || m->status != MEMBER_ALIVE)
		return;
	rpc_addr_text(str_or(m->addr, ""), (unsigned)strtoul(port, NULL, 10),
	    address, sizeof(address));
	if ((c = contact_get(cv, address)) == NULL)
		return;
	str_set(&c->member, m->name);
	c->disco = strmap_get(&m->tags, "disco") != NULL;
}

void
canvass_vote_changed(struct canvass *cv)
{
	add_servers(cv, cv->env.tail);
	next_generation(cv);
}

void
canvass_set_examine(struct canvass *cv, bool examine)
{
	if (examine && !cv->examine)
		poll_now(cv);
	cv->examine = examine;
}

size_t
canvass_list(const struct canvass *cv,
    struct takeover_peer peers[TAKEOVER_PEERS_MAX])
{
	for (size_t i = 0; i < cv->n; i++)
		peers[i] = cv->contacts[i]->last;
	return cv->n;
}
