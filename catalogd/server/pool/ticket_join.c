/*
 * Ticket.Join: gives a host its keys, its certificate and its token.
 *
 * join_policy.c decides what the caller's credential is good for.  The call
 * then takes those of these steps that the grant requires:
 *
 *	the leader confirms the credential -> the gossip key -> a new token
 *	    -> the certificate -> the response
 *
 * The first server of a new datacenter gets the key of the WAN pool, a token for
 * replication as well, and an intermediate CA instead of the root's key.
 *
 * A host that is already a member takes only the first step, and gets nothing.
 *
 * Any error ends the call.  After a failure in a later step, the host can
 * repeat the call with the same ticket (catalogd/server/rpc/ticket_receipt.h).
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/acl/node_token.h"
#include "catalogd/server/pool/join_policy.h"
#include "catalogd/server/pool/pool_int.h"
#include "catalogd/server/ca/node_cert.h"
#include "common/base/shell_word.h"
#include "common/pki/x509.h"
#include "common/types/acl.h"
#include "common/types/errors.h"
#include "common/pki/secure_phase.h"
#include "common/pki/ticket.h"
#include "common/base/util.h"

#define STEP_MS	10000

struct guest {
	struct ticket_join	 q;
	struct ticket_joined	 a;
	struct join_grant	 grant;
};

static const struct conf_catalog *
conf_of(const struct gossip_call *c)
{
	return c->g->conf;
}

static unsigned
step_now(const struct gossip_call *c)
{
	return order_step(order_of(conf_of(c)->secure.order));
}

/* Returns the datacenter that the host will be in. */
static char *
datacenter_of(const struct gossip_call *c)
{
	return str_empty(c->guest->q.founds) ? conf_of(c)->secure.datacenter :
	    c->guest->q.founds;
}

/* ---- steps, the last first ---- */

/*
 * A new server can become the leader, so it must replicate as this one does.
 * These are the values in use, which a file or the API may have set.
 */
static void
add_replication(const struct gossip *g, struct secure_state *state)
{
	const char	*own = datacenters_own(g->dcs);

	str_set(&state->primary, str_or(g->primary, own));
	if (strcmp(state->primary, own) == 0)
		return;
	str_set(&state->replication,
	    g->remote.replication_token(g->remote.arg));
	state->replicate_tokens = g->conf->acl.replicate_tokens;
	strs_copy(&state->join_wan, &g->conf->secure.join_wan);
}

/* Fills in the cluster that the host joins. Returns 0, or -1 with err set. */
static int
add_cluster(struct gossip_call *c, char *err, size_t errlen)
{
	const struct secure_state	*own = &conf_of(c)->secure;
	struct guest			*x = c->guest;
	struct secure_state		*state = &x->a.state;

	str_set(&state->datacenter, datacenter_of(c));
	str_set(&state->primary, own->primary);
	str_set(&state->domain, own->domain);
	str_set(&state->cluster, own->cluster);
	if (!str_empty(x->q.founds)) {
		str_set(&state->primary, datacenters_own(c->g->dcs));
		state->replicate_tokens = true;
		datacenters_own_addresses(c->g->dcs, &state->join_wan);
		return grant_intermediate(state, &x->a.certs, err, errlen);
	}
	if (x->q.server)
		add_replication(c->g, state);
	c->g->remote.servers(&state->join, &state->servers, c->g->remote.arg);
	return 0;
}

static void
give(struct gossip_call *c)
{
	const struct conf_catalog	*conf = conf_of(c);
	struct guest			*x = c->guest;
	char				 err[512];

	schema_copy(&secure_certs_schema, &x->a.certs, &conf->certs);
	if (add_cluster(c, err, sizeof(err)) == -1 ||
	    grant_sign(&x->a.state, &x->a.certs, x->q.node, x->q.server,
	    x->q.csr, err, sizeof(err)) == -1) {
		c->error = xstrdup(err);
		return;
	}
	if (!x->q.server) {
		crt_key_free(x->a.certs.ca_key);
		x->a.certs.ca_key = NULL;
	}
	x->a.state.server = x->q.server;
	x->a.state.order = conf->secure.order;
	if (x->q.server && str_empty(x->a.state.agent)) {
		/* For the step in which tokens begin to count. */
		str_set(&x->a.state.agent, conf->secure.agent);
		str_set(&x->a.state.master, conf->secure.master);
	}
	schema_encode(&ticket_joined_schema, &x->a, &c->reply);
}

/* Returns where the secret of the next token belongs, or NULL if none is due. */
static char **
missing_token(struct guest *x)
{
	if (x->grant.new_token && x->a.state.agent == NULL)
		return &x->a.state.agent;
	if (!str_empty(x->q.founds) && x->a.state.replication == NULL)
		return &x->a.state.replication;
	return NULL;
}

static void
on_token(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct gossip_call	*c = arg;
	struct acl_token	 t;

	if (gossip_answered(c, status, error)) {
		if (schema_decode_all(&acl_token_schema, body, len, &t,
		    &error) == -1)
			c->error = xstrdup(error);
		else {
			str_set(missing_token(c->guest), str_or(t.secret, ""));
			schema_clear(&acl_token_schema, &t);
		}
	}
	gossip_run(c);
}

static void
make_token(struct gossip_call *c)
{
	struct acl_token_set	 q = {
		.datacenter = (char *)(uintptr_t)datacenters_own(c->g->dcs),
		.create = true, .token = gossip_admin_token(c)
	};

	if (c->guest->a.state.agent == NULL)
		node_token_init(&q.acl, c->guest->q.node,
		    str_empty(c->guest->q.founds) ? q.datacenter :
		    c->guest->q.founds);
	else
		node_token_init_replication(&q.acl, c->guest->q.founds);
	gossip_ask_servers(c, "ACL.TokenSet", &acl_token_set_schema, &q,
	    on_token);
	schema_clear(&acl_token_schema, &q.acl);
}

/*
 * Continues after the credential has been confirmed.  Only a ticket makes it
 * query all members for their key: thousands of members can enroll at once, and
 * in the phase "keys" not all would respond.
 */
static void
proceed(struct gossip_call *c)
{
	const struct join_grant	*grant = &c->guest->grant;
	bool			 all = grant->check == JOIN_CHECK_TICKET &&
				    step_now(c) != STEP_KEYS;
	char			 list[] = "list", own[] = "own";
	struct gossip_keyring	 k = { .operation = all ? list : own,
				    .wan = !str_empty(c->guest->q.founds) };

	if (grant->secrets)
		gossip_step(c, "Gossip.Keyring", &gossip_keyring_schema, &k,
		    STEP_MS);
	else
		ev_timer_set(c->soon, 0);
}

/* An error makes the member enroll again, and a failure leaves it running. */
static void
respond_to_holder(struct gossip_call *c)
{
	if (err_is_unconfirmed(c->error))
		return;
	c->guest->a.failure = c->error;
	c->error = NULL;
	schema_encode(&ticket_joined_schema, &c->guest->a, &c->reply);
}

static void
on_used(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct gossip_call	*c = arg;

	if (gossip_answered(c, status, error) && len == 1 && *body == 0xc2)
		c->error = xstrdup(c->guest->grant.check == JOIN_CHECK_ROSTER ?
		    "another member enrolled at the same moment; try again" :
		    "another host has just used this ticket; try again");
	if (c->guest->q.holder != NULL)
		respond_to_holder(c);
	if (c->error != NULL || c->guest->q.holder != NULL) {
		gossip_run(c);
		return;
	}
	c->guest->a.state.own_ticket = len == 1 && *body == 1;
	proceed(c);
}

/* Was it made for this node?  What else a token may do does not matter. */
static bool
is_of_node(const struct acl_token *t, const char *node, const char *dc)
{
	size_t	 i;

	for (i = 0; t != NULL && i < t->node_identities.n; i++)
		if (strcasecmp(str_or(t->node_identities.item[i].node, ""),
		    node) == 0 && strcasecmp(str_or(
		    t->node_identities.item[i].datacenter, ""), dc) == 0)
			return true;
	return false;
}

static void
on_shown(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct gossip_call	*c = arg;
	struct acl_token_answer	 a;

	if (gossip_answered(c, status, error) &&
	    schema_decode_all(&acl_token_answer_schema, body, len, &a,
	    &error) == -1)
		c->error = xstrdup(error);
	if (c->error != NULL) {
		gossip_run(c);
		return;
	}
	if (!is_of_node(a.acl, c->guest->q.node, datacenters_own(c->g->dcs)))
		c->error = xstrdup("the token does not belong to this node");
	else if (c->guest->grant.secrets)
		str_set(&c->guest->a.state.agent, c->guest->q.token);
	schema_clear(&acl_token_answer_schema, &a);
	if (c->error != NULL)
		gossip_run(c);
	else
		proceed(c);
}

/* Deleting a node's token is what stops it from renewing. */
static void
check_token(struct gossip_call *c)
{
	char			 by[] = "secret";
	struct acl_token_get	 q = {
		.datacenter = (char *)(uintptr_t)datacenters_own(c->g->dcs),
		.id = c->guest->q.token, .id_type = by,
		.token = c->guest->q.token
	};

	gossip_ask_servers(c, "ACL.TokenRead", &acl_token_get_schema, &q,
	    on_shown);
}

static void
use(struct gossip_call *c)
{
	struct guest		*x = c->guest;
	struct ticket_use	 q = {
		.datacenter = (char *)(uintptr_t)datacenters_own(c->g->dcs),
		.node = x->q.node, .server = x->q.server, .from = c->from,
		.member = x->grant.check == JOIN_CHECK_ROSTER,
		.founds = x->q.founds, .former_token = x->q.token,
		.wants_uses = !x->q.server,
		.token = gossip_admin_token(c)
	};
	char			 ticket[TICKET_HASH_TEXT] = "";
	char			 claim[TICKET_HASH_TEXT] = "";

	if (x->q.secret.n == TICKET_SECRET_LEN)
		ticket_hash(x->q.secret.p, ticket);
	if (x->q.claim.n == TICKET_SECRET_LEN)
		ticket_hash(x->q.claim.p, claim);
	if ((q.holder = x->q.holder) != NULL)
		q.held = ticket;
	else
		q.hash = q.member ? claim : ticket;
	q.claim = claim;
	gossip_ask_servers(c, "Ticket.Use", &ticket_use_schema, &q, on_used);
}

/* ---- the call ---- */

/* The key that most members encrypt with. */
static void
join_got(struct gossip_call *c, const char *error, const uint8_t *body,
    size_t len)
{
	struct keyring_response	 k = { 0 };
	const struct int_pair	*best = NULL;
	size_t			 i;

	if (error == NULL)
		(void)schema_decode_all(&keyring_response_schema, body, len,
		    &k, &error);
	for (i = 0; error == NULL && i < k.primary_keys.n; i++)
		if (best == NULL || k.primary_keys.item[i].val > best->val)
			best = &k.primary_keys.item[i];
	if (best != NULL)
		str_set(&c->guest->a.state.encrypt, best->key);
	else
		c->error = xstrdup(str_or(error,
		    "the cluster has no gossip encryption key"));
	if (error == NULL)
		schema_clear(&keyring_response_schema, &k);
}

/* Returns why the host cannot create its datacenter, or NULL.  Free it. */
static char *
check_new_datacenter(const struct gossip_call *c, bool acl)
{
	const struct ticket_join	*q = &c->guest->q;
	char				*error = NULL;

	if (!q->server || q->secret.n != TICKET_SECRET_LEN ||
	    !ticket_datacenter_fits(q->founds))
		return xstrdup("a new datacenter needs a server and a ticket");
	if (!acl || step_now(c) != STEP_CLOSED)
		return xstrdup("the primary datacenter is still being secured; "
		    "finish that with \"discoctl secure\"");
	if (!c->g->wan)
		return xstrdup("the primary's server is not in the WAN pool; "
		    "set ports.serf_wan there");
	if (!datacenters_listed(c->g->dcs))
		return xstrdup("the primary's server has just started, and does "
		    "not know the other datacenters yet; try the same ticket "
		    "again in a few seconds");
	if (datacenters_known(c->g->dcs, q->founds))
		xasprintf(&error, "the datacenter %s already exists; add a "
		    "server with a ticket from there, or remove its lost "
		    "servers with \"discoctl force-leave NODE.%s\"", q->founds,
		    shell_word(q->founds).text);
	return error;
}

/* Returns true if the call waits for a step, or false if it is over. */
static bool
start(struct gossip_call *c)
{
	struct guest		*x = c->guest;
	struct gossip_remote	*r = &c->g->remote;
	struct join_facts	 facts = {
		.conf = conf_of(c), .from = c->from, .phase = step_now(c),
		.member = r->member(str_or(x->q.node, ""), r->arg),
		.acl = c->g->rights != NULL && rights_enabled(c->g->rights)
	};

	if (!str_empty(x->q.founds) &&
	    (c->error = check_new_datacenter(c, facts.acl)) != NULL)
		return false;
	if ((c->error = join_decide(&x->q, &facts, &x->grant)) != NULL)
		return false;
	if (!x->grant.certificate) {
		x->a.state.order = order_of(conf_of(c)->secure.order);
		schema_encode(&ticket_joined_schema, &x->a, &c->reply);
		return false;
	}
	if (x->grant.check == JOIN_CHECK_NONE)
		proceed(c);
	else if (x->grant.check == JOIN_CHECK_TOKEN)
		check_token(c);
	else
		use(c);
	return true;
}

static bool
join_run(struct gossip_call *c)
{
	if (c->step == STEP_START) {
		c->step = STEP_LAN;
		return start(c);
	}
	if (c->error != NULL || c->guest->q.holder != NULL)
		return false;
	if (missing_token(c->guest) != NULL) {
		make_token(c);
		return true;
	}
	give(c);
	return false;
}

/* Before anything else, for a request that is no good is to cost no ticket. */
static void
join_take(struct gossip_call *c, const uint8_t *body, size_t len)
{
	struct guest	*x = c->guest = xcalloc(1, sizeof(*x));
	const char	*why;
	char		 err[512];

	if (schema_decode_all(&ticket_join_schema, body, len, &x->q, &why) ==
	    -1)
		xasprintf(&c->error, "codec.decoder: %s", why);
	else if (str_empty(conf_of(c)->certs.ca_key))
		c->error = xstrdup("this server does not accept tickets "
		    "because its cluster is not secure; run \"discoctl "
		    "secure\" first");
	else if (x->q.holder != NULL) {
		if (x->q.secret.n != TICKET_SECRET_LEN)
			c->error = xstrdup("a confirmation needs a ticket");
	} else {
		str_set(&x->a.state.datacenter, datacenter_of(c));
		if (!grant_fits(&x->a.state, str_or(x->q.node, ""),
		    str_or(x->q.csr, ""), err, sizeof(err)))
			c->error = xstrdup(err);
	}
}

void
ticket_join_drop(struct gossip_call *c)
{
	if (c->guest == NULL)
		return;
	schema_clear(&ticket_join_schema, &c->guest->q);
	schema_clear(&ticket_joined_schema, &c->guest->a);
	free(c->guest);
}

const struct gossip_method ticket_join_method = {
	.run = join_run, .got = join_got, .take = join_take
};
