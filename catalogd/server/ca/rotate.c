/*
 * ConnectCA.ConfigurationSet, ConnectCA.Rotate: another configuration of the CA,
 * or another root.
 *
 * The new root comes with a certificate of itself by the old one, which leaves
 * are shown with.  So who trusts the old one alone believes them, and old leaves
 * are good until they end.  The old root stays on the list for twice the life of a
 * leaf, or up to six days for the hosts of a secure cluster; its key goes at once.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/acl/validate.h"
#include "catalogd/server/ca/ca_int.h"
#include "catalogd/server/ca/node_cert.h"
#include "catalogd/server/core/authz.h"
#include "catalogd/server/core/clock.h"
#include "catalogd/server/core/history.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/types/errors.h"

/* Another root.  The old ones are copied, and the last is signed by them. */
static void
rotate(struct server *srv, struct ca_now *ca, const struct ca_options *o,
    struct ca_change *e, struct reply *r)
{
	const char	*cluster = str_or(e->config->cluster, "");
	struct ca_terms	 t = { .now_s = ev_wall_ns() / NS_PER_S,
			    .life_s = o->leaf_ns / NS_PER_S };
	struct ca_root	*new, *old;
	char		 err[512], *cross = NULL;
	size_t		 i;

	/* A secure secondary that is locked out needs the primary's root. */
	if (ca_is_intermediate(ca) && !acl_primary(srv) &&
	    (o->cert == NULL || !ca_hosts_use_intermediate(ca))) {
		reply_error(r, "this datacenter uses the root of the primary "
		    "datacenter %s; rotate it there",
		    srv->agent.primary_datacenter);
		return;
	}
	if (t.life_s < CA_CROSS_S)
		t.life_s = CA_CROSS_S;
	/* A host may have been away as long as its certificate lasts. */
	if (!str_empty(srv->conf.certs.ca_key))
		t.life_s = GRANT_LIFE_S;
	if (!str_empty(srv->conf.certs.ca_key) &&
	    ca->t.roots.n >= CA_ROOTS_MAX) {
		reply_error(r, "the CA already has %zu roots; wait until the "
		    "old ones are removed (see \"discoctl tls list\")",
		    ca->t.roots.n);
		return;
	}
	t.serial = ca_draw_serials(srv, ca->t.serial, 2) + 1;
	if (ca_add_root(o, cluster, t.serial - 1, e, err, sizeof(err)) == -1) {
		reply_error(r, "error generating CA root certificate: %s",
		    err);
		return;
	}
	new = &e->roots.item[0];
	if (ca->signer.key != NULL && ca_cross_sign(&ca->signer, new->cert,
	    &t, &cross, err, sizeof(err)) == -1) {
		reply_error(r, "%s", err);
		return;
	}
	if (cross != NULL)
		strs_add(&new->intermediates, cross);
	if (ca_is_intermediate(ca))
		strs_add(&new->intermediates, ca->signer.cert);
	free(cross);
	for (i = 0; i < ca->t.roots.n; i++) {
		old = &ca->t.roots.item[i];
		if (strcmp(str_or(old->id, ""), e->roots.item[0].id) == 0)
			continue;
		if (old->active)
			old->rotated = gotime_of(server_clock(srv).latest);
		old->active = false;
		*(struct ca_root *)VEC_ADD(&e->roots) = *old;
		memset(old, 0, sizeof(*old));
	}
}

/* Who writes back what he was shown means the key that there is. */
static void
unhide_key(struct ca_config *c, const struct ca_now *ca)
{
	struct ca_options	 o;
	struct bytes		 with;
	char			 err[512];

	if (ca_options_read(&c->config, &o, err, sizeof(err)) == -1)
		return;
	if (ca->options.key != NULL && strcmp(str_or(o.key, ""),
	    SECRET_HIDDEN) == 0) {
		with = ca_options_rekey(&c->config, ca->options.key);
		free(c->config.p);
		c->config = with;
	}
	ca_options_clear(&o);
}

static bool
provider_fits(const char *name, struct reply *r)
{
	if (strcmp(name, "consul") == 0)
		return true;
	if (strcmp(name, "vault") == 0 || strcmp(name, "aws-pca") == 0)
		reply_error(r, "could not initialize provider: disco does not "
		    "support the CA provider \"%s\"; use \"consul\"", name);
	else
		reply_error(r, "could not initialize provider: unknown CA "
		    "provider \"%s\"", name);
	return false;
}

/*
 * The holder of the CA's key can pose as a server, so a root from the caller's
 * key or certificate requires acl:write in addition to operator:write.
 */
static bool
may_set_root(const struct ca_options *o, struct reply *r)
{
	return r->acl == NULL || (str_empty(o->key) && str_empty(o->cert)) ||
	    may(r->acl, ACL_ACL, MAY_WRITE, "", r);
}

/* The entry for a configuration that was found good. */
static void
write_config(struct server *srv, struct ca_now *ca, const struct ca_options *o,
    struct ca_change *e, struct wbuf *entry, struct reply *r)
{
	char	 was[CA_KEY_ID_MAX], id[CA_KEY_ID_MAX];

	ca_options_id(&ca->options, was);
	ca_options_id(o, id);
	if (ca->signer.key != NULL && strcmp(was, id) == 0)
		e->op = xstrdup("set-config");
	else if (!may_set_root(o, r))
		return;
	else if (ca->signer.key == NULL && ca->t.roots.n > 0 &&
	    !e->config->force) {
		reply_error(r, "The current CA Provider does not support "
		    "cross-signing. You can try again with "
		    "ForceWithoutCrossSigningSet but this may cause disruption "
		    "- see documentation for more.");
		return;
	} else {
		e->op = xstrdup("set-roots-config");
		e->index = ca->t.index;
		rotate(srv, ca, o, e, r);
	}
	if (r->error != NULL)
		return;
	store_entry_ca(entry, e);
	log_info("connect: updating the CA configuration%s%s",
	    e->roots.n > 0 ? " with the new root " : "", e->roots.n > 0 ?
	    e->roots.item[0].id : "");
}

static void
connect_set_write(struct server *srv, void *arg, struct wbuf *entry,
    struct reply *r)
{
	struct ca_change	*req = arg, e = { 0 };
	struct ca_config	*c = req->config;
	struct ca_options	 o = { 0 };
	struct reply		 none = { 0 };
	struct ca_now		 ca;
	char			 err[512];

	(void)ca_open(srv, &ca, &none);
	free(none.error);
	if (c == NULL || ca.t.config == NULL)
		reply_error(r, c == NULL ? "the request has no Config" :
		    "the CA is not initialized yet");
	else if (c->state.n > 0 && !strmap_equal(&c->state,
	    &ca.t.config->state))
		reply_error(r, ERR_CA_STATE_READ_ONLY);
	else if (provider_fits(str_or(c->provider, ""), r)) {
		unhide_key(c, &ca);
		if (ca_options_read(&c->config, &o, err, sizeof(err)) == -1)
			reply_error(r, "error configuring provider: %s", err);
		else if (ca.signer.key != NULL && ca_options_same(&c->config,
		    &ca.t.config->config))
			reply_empty(r);
		else {
			str_set(&c->cluster, ca.t.config->cluster);
			history_stamp(srv, &req->cause, r->acl);
			e.cause = req->cause;
			e.config = c;
			write_config(srv, &ca, &o, &e, entry, r);
			e.config = NULL;
			memset(&e.cause, 0, sizeof(e.cause));
		}
	}
	ca_options_clear(&o);
	schema_clear(&ca_change_schema, &e);
	ca_close(&ca);
}

static void
connect_set_done(struct server *srv, const void *req, uint64_t index,
    struct reply *r)
{
	bool	 done = r->body.len == 1 && r->body.p[0] == 0xc3;

	(void)srv;
	(void)req;
	(void)index;
	wb_reset(&r->body);
	if (!done) {
		reply_error(r, "could not atomically update roots and config");
		return;
	}
	reply_empty(r);
}

/* ---- ConnectCA.Rotate ---- */

/* The configuration stays, but for the key that somebody gave to the old root. */
static void
connect_rotate_write(struct server *srv, void *arg, struct wbuf *entry,
    struct reply *r)
{
	struct ca_change	*req = arg, e = { 0 };
	struct ca_options	 o = { 0 };
	struct ca_now		 ca;
	char			 err[512];

	if (ca_open(srv, &ca, r)) {
		e.op = xstrdup("set-roots-config");
		e.index = ca.t.index;
		e.config = xcalloc(1, sizeof(*e.config));
		schema_copy(&ca_config_schema, e.config, ca.t.config);
		free(e.config->config.p);
		e.config->config = ca_options_rekey(&ca.t.config->config,
		    NULL);
		if (ca_options_read(&e.config->config, &o, err, sizeof(err)) ==
		    -1)
			reply_error(r, "invalid CA configuration: %s", err);
		else
			rotate(srv, &ca, &o, &e, r);
	}
	if (r->error == NULL) {
		history_stamp(srv, &req->cause, r->acl);
		e.cause = req->cause;
		store_entry_ca(entry, &e);
		memset(&e.cause, 0, sizeof(e.cause));
		log_info("connect: rotating to the new root %s",
		    e.roots.item[0].id);
	}
	ca_options_clear(&o);
	schema_clear(&ca_change_schema, &e);
	ca_close(&ca);
}

#define connect_rotate_done	connect_set_done

WRITE_METHOD(connect_set, .enter = ca_enter, .done = connect_set_done)
WRITE_METHOD(connect_rotate, .enter = ca_enter, .done = connect_rotate_done)
