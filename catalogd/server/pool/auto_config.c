/*
 * AutoConfig.InitialConfiguration: a client of Consul that has a web token gets
 * all that it needs.
 *
 *	its request -> the leader finds the token good, and makes one of ours
 *	    for the node -> the gossip key -> its certificate -> the roots
 *	    -> answer
 *
 * Failures: whatever is refused ends it, in words for whoever started the
 * client.  Without Connect's CA there is no certificate in the answer, as with
 * Consul.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/pool/pool_int.h"
#include "common/codec/msgpack.h"
#include "common/schema/schema_protobuf.h"
#include "common/types/acl.h"
#include "common/types/auto_config.h"
#include "common/base/util.h"

#define KEY_MS	10000

struct newcomer {
	struct auto_config_request	 q;
	struct auto_config_offer	 offer;	/* has the settings */
	char				*secret, *key;
	struct issued_cert		 cert;
	struct ca_roots			 roots;
};

/* ---- steps, the last first ---- */

/* Indexes are of another form there. */
static void
drop_indexes(struct newcomer *x)
{
	size_t	 i;

	x->cert.create_index = x->cert.modify_index = 0;
	x->roots.index = 0;
	x->roots.known_leader = false;
	for (i = 0; i < x->roots.roots.n; i++)
		x->roots.roots.item[i].create_index =
		    x->roots.roots.item[i].modify_index = 0;
}

static void
give(struct gossip_call *c)
{
	const struct conf_ca		*ca = &c->g->conf->ca;
	struct newcomer			*x = c->newcomer;
	struct auto_config_answer	 a = { .settings = x->offer.settings };
	struct strs			 rpc = { 0 };
	struct wbuf			 w;

	a.settings.node = x->q.node;
	a.settings.acl.tokens.agent = x->secret;
	a.settings.gossip.encryption.key = x->key;
	c->g->remote.servers(&a.settings.gossip.join, &rpc, c->g->remote.arg);
	drop_indexes(x);
	if (ca->enabled)
		a.roots = &x->roots;
	if (x->cert.cert != NULL)
		a.cert = &x->cert;
	if (ca->enabled && !str_empty(ca->manual_roots))
		strs_add(&a.manual_roots, ca->manual_roots);
	wb_init(&w, 0);
	pb_encode(&auto_config_answer_schema, &a, &w);
	mp_raw(&c->reply, w.p, w.len);
	explicit_bzero(w.p, w.len);
	wb_free(&w);
	strs_clear(&a.manual_roots);
	strs_clear(&a.settings.gossip.join);
	strs_clear(&rpc);
}

/* Reads the answer of a step; false: the call has an error. */
static bool
take(struct gossip_call *c, struct schema *s, const uint8_t *body, size_t len,
    void *obj)
{
	const char	*why;

	if (schema_decode_all(s, body, len, obj, &why) == 0)
		return true;
	c->error = xstrdup(why);
	return false;
}

static void
on_roots(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct gossip_call	*c = arg;

	if (gossip_answered(c, status, error) && take(c, &ca_roots_schema, body,
	    len, &c->newcomer->roots))
		give(c);
	gossip_run(c);
}

static void
ask_roots(struct gossip_call *c)
{
	struct dc_request	 q = {
		.datacenter = (char *)(uintptr_t)datacenters_own(c->g->dcs)
	};

	gossip_ask_servers(c, "ConnectCA.Roots", &dc_request_schema, &q,
	    on_roots);
}

static void
on_cert(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct gossip_call	*c = arg;

	if (gossip_answered(c, status, error) && take(c, &issued_cert_schema,
	    body, len, &c->newcomer->cert))
		ask_roots(c);
	else
		gossip_run(c);
}

static void
ask_cert(struct gossip_call *c)
{
	struct sign_request	 q = {
		.datacenter = (char *)(uintptr_t)datacenters_own(c->g->dcs),
		.csr = c->newcomer->q.csr, .token = gossip_admin_token(c)
	};

	gossip_ask_servers(c, "ConnectCA.Sign", &sign_request_schema, &q,
	    on_cert);
}

/* Without access control the answer is empty. */
static void
on_authorized(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct gossip_call	*c = arg;
	struct gossip_keyring	 k = { .operation = (char *)(uintptr_t)"own" };
	struct acl_token	 t = { 0 };

	if (!gossip_answered(c, status, error) || (len > 0 &&
	    !take(c, &acl_token_schema, body, len, &t))) {
		gossip_run(c);
		return;
	}
	str_set(&c->newcomer->secret, t.secret);
	schema_clear(&acl_token_schema, &t);
	gossip_step(c, "Gossip.Keyring", &gossip_keyring_schema, &k, KEY_MS);
}

/* ---- the call ---- */

/* No key: gossip is not encrypted. */
static void
auto_config_got(struct gossip_call *c, const char *error, const uint8_t *body,
    size_t len)
{
	struct keyring_response	 k;

	if (error != NULL)
		c->error = xstrdup(error);
	else if (take(c, &keyring_response_schema, body, len, &k)) {
		if (k.primary_keys.n > 0)
			str_set(&c->newcomer->key, k.primary_keys.item[0].key);
		schema_clear(&keyring_response_schema, &k);
	}
}

static bool
auto_config_run(struct gossip_call *c)
{
	struct newcomer	*x = c->newcomer;

	if (c->step == STEP_START) {
		c->step = STEP_LAN;
		gossip_ask_servers(c, "AutoConfig.Authorize",
		    &auto_config_request_schema, &x->q, on_authorized);
		return true;
	}
	if (c->step == STEP_END)
		return false;
	c->step = STEP_END;
	if (!c->g->conf->ca.enabled) {
		give(c);
		return false;
	}
	if (str_empty(x->q.csr))
		ask_roots(c);
	else
		ask_cert(c);
	return true;
}

static void
auto_config_take(struct gossip_call *c, const uint8_t *body, size_t len)
{
	struct newcomer		*x = c->newcomer = xcalloc(1, sizeof(*x));
	const struct bytes	*offer = &c->g->conf->auto_config;
	const char		*own = datacenters_own(c->g->dcs);
	const uint8_t		*p;
	struct rbuf		 r;
	size_t			 n;

	rb_init(&r, body, len);
	p = mp_get_raw(&r, &n);
	if (!rb_done(&r) || pb_decode(&auto_config_request_schema, p, n,
	    &x->q) == -1)
		c->error = xstrdup("codec.decoder: malformed body");
	else if (offer->n == 0 || schema_decode_all(&auto_config_offer_schema,
	    offer->p, offer->n, &x->offer, NULL) == -1)
		c->error = xstrdup("Auto Config is disabled");
	else if (!str_empty(x->q.datacenter) &&
	    strcmp(x->q.datacenter, own) != 0)
		xasprintf(&c->error,
		    "invalid datacenter \"%.255s\": this server is in \"%s\"",
		    x->q.datacenter, own);
	else
		str_set(&x->q.datacenter, own);
}

void
auto_config_drop(struct gossip_call *c)
{
	struct newcomer	*x = c->newcomer;

	if (x == NULL)
		return;
	schema_clear(&auto_config_request_schema, &x->q);
	schema_clear(&auto_config_offer_schema, &x->offer);
	schema_clear(&issued_cert_schema, &x->cert);
	schema_clear(&ca_roots_schema, &x->roots);
	free(x->secret);
	free(x->key);
	free(x);
}

const struct gossip_method auto_config_method = {
	.run = auto_config_run, .got = auto_config_got, .take = auto_config_take
};
