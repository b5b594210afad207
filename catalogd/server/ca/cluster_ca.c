/*
 * The CA of a secure cluster (discod -secure) is the one in the catalog.  Each
 * server has it in files, too, to begin with when nobody else is there yet; they
 * follow the catalog (node/roots.c).
 *
 *	none in the catalog	the leader puts that of its files there
 *	another one		from a backup, or from before there was but one.
 *				Hosts believe the root of the files: so that
 *				signs the other, and stays beside it
 *
 * Hosts get certificates of the active root, and leader.c removes the old one.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/acl/validate.h"
#include "catalogd/server/ca/ca_int.h"
#include "catalogd/server/ca/cluster_ca.h"
#include "catalogd/server/ca/node_cert.h"
#include "catalogd/server/cluster/autopilot_int.h"
#include "catalogd/server/core/clock.h"
#include "catalogd/server/core/history.h"
#include "catalogd/server/core/members.h"
#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/state.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/pki/secure_phase.h"
#include "common/pki/x509.h"
#include "common/privsep/condition.h"

#define CERT_BEGIN	"-----BEGIN CERTIFICATE-----"

/* ---- this server's files ---- */

bool
ca_own(const struct server *srv, struct ca *own)
{
	const struct secure_certs	*c = &srv->conf.certs;
	const char			*at = c->ca, *behind;

	memset(own, 0, sizeof(*own));
	if (str_empty(c->ca_key) || str_empty(c->ca) ||
	    (own->cert = ca_next_cert(&at)) == NULL)
		return false;
	behind = strstr(c->ca_key, CERT_BEGIN);
	own->key = behind == NULL ? xstrdup(c->ca_key) :
	    xstrndup(c->ca_key, (size_t)(behind - c->ca_key));
	return true;
}

/* Like ca_own(), but with the intermediate if the key belongs to one. */
static bool
own_signer(const struct server *srv, struct ca *own, bool *intermediate)
{
	const char	*at = srv->conf.certs.ca_key;
	char		 err[64];

	if (!ca_own(srv, own))
		return false;
	*intermediate = ca_check(own, err, sizeof(err)) == -1;
	if (*intermediate) {
		free(own->cert);
		own->cert = ca_next_cert(&at);
	}
	return true;
}

bool
ca_own_is_delegated(const struct server *srv)
{
	struct ca	 own;
	bool		 intermediate = false;

	(void)own_signer(srv, &own, &intermediate);
	ca_clear(&own);
	return intermediate && !acl_primary(srv);
}

bool
ca_is_strange(const struct server *srv, const struct ca_now *ca)
{
	struct ca_facts	 f;
	struct ca	 own;
	char		 err[64];
	size_t		 i;
	bool		 strange;

	strange = ca_own(srv, &own) && ca_look(own.cert, &f, err,
	    sizeof(err)) == 0;
	for (i = 0; strange && i < ca->t.roots.n; i++)
		strange = strcmp(str_or(ca->t.roots.item[i].id, ""), f.id) !=
		    0;
	strange = strange && !ca_leads_to(own.cert, ca->root);
	ca_clear(&own);
	return strange;
}

/* A root of the files that the catalog does not have becomes an old one of it. */
static void
add_old(const struct server *srv, const struct ca_now *ca, const char *cert,
    struct ca_change *e)
{
	struct ca_root	 x;
	char		 err[64];
	size_t		 i;

	if (ca_describe(cert, ca->t.config->cluster, &x, err, sizeof(err)) ==
	    -1)
		return;
	for (i = 0; i < ca->t.roots.n; i++)
		if (strcmp(str_or(ca->t.roots.item[i].id, ""), x.id) == 0) {
			schema_clear(&ca_root_schema, &x);
			return;
		}
	x.active = false;
	x.rotated = gotime_of(server_clock(srv).latest);
	*(struct ca_root *)VEC_ADD(&e->roots) = x;
}

/* The catalog's roots, the active one signed by that of the files, and behind them
 * those of the files, with what leads from the first to the others. */
static int
add_own(const struct server *srv, const struct ca_now *ca,
    const struct ca *own, struct ca_change *e, char *err, size_t errlen)
{
	struct ca_terms	 t = {
		.serial = grant_serial(), .now_s = ev_wall_ns() / NS_PER_S,
		.life_s = GRANT_LIFE_S
	};
	const char	*at;
	struct ca_root	*x;
	char		*cert;
	size_t		 i, n = ca->t.roots.n;

	if (ca_cross_sign(own, ca->root->cert, &t, &cert, err, errlen) == -1)
		return -1;
	for (i = 0; i < n; i++) {
		x = VEC_ADD(&e->roots);
		schema_copy(&ca_root_schema, x, &ca->t.roots.item[i]);
		if (x->active)
			strs_add(&x->intermediates, cert);
	}
	free(cert);
	for (at = srv->conf.certs.ca; (cert = ca_next_cert(&at)) != NULL;
	    free(cert))
		add_old(srv, ca, cert, e);
	for (at = srv->conf.certs.ca_key; e->roots.n > n &&
	    (cert = ca_next_cert(&at)) != NULL; free(cert))
		strs_add(&e->roots.item[n].intermediates, cert);
	return 0;
}

void
ca_adopt(struct server *srv, const struct ca_now *ca)
{
	struct ca_change	 e = { .index = ca->t.index };
	struct ca		 own;
	char			 err[512] = "this server's files contain no CA";
	bool			 intermediate;

	e.op = xstrdup("set-roots");
	if (!own_signer(srv, &own, &intermediate) ||
	    add_own(srv, ca, &own, &e, err, sizeof(err)) == -1)
		log_warnx("connect: cannot cross-sign root %s, so nodes will "
		    "not trust it: %s", ca->root->id, err);
	else {
		history_stamp(srv, &e.cause, NULL);
		ca_propose(srv, &e);
		log_info("connect: cross-signed root %s with the previous "
		    "root; nodes will switch to it", ca->root->id);
	}
	ca_clear(&own);
	schema_clear(&ca_change_schema, &e);
}

/* ---- the hosts ---- */

/* One that gossip has forgotten, for it was away too long. */
static bool
misses_server(const struct server *srv)
{
	struct replica_server	 s[REPLICA_SERVERS_MAX];
	size_t			 i, n = replica_servers(srv->replica, s,
				    NELEM(s));

	for (i = 0; i < n; i++)
		if (!s[i].self && membership_find_member(srv, &s[i]) == NULL)
			return true;
	return false;
}

/* Returns a host whose certificate is not from the active root, or NULL. */
static const struct member *
find_outdated(const struct server *srv, const struct ca_now *ca, bool alive)
{
	struct member_row	*row;
	char			*mark = crt_marks(ca->root->cert);

	RB_FOREACH(row, member_tree,
	    (struct member_tree *)(uintptr_t)&srv->members)
		if (row->m.status != MEMBER_LEFT &&
		    (row->m.status == MEMBER_ALIVE || !alive) &&
		    *membership_tag(&row->m, TAG_SECURE) != '\0' &&
		    strncmp(membership_tag(&row->m, TAG_ROOTS), mark,
		    strlen(mark)) != 0)
			break;
	free(mark);
	return row == NULL ? NULL : &row->m;
}

bool
ca_is_awaited(const struct server *srv, const struct ca_now *ca)
{
	return !str_empty(srv->conf.certs.ca_key) && (!srv->members_known ||
	    find_outdated(srv, ca, false) != NULL || misses_server(srv));
}

bool
ca_hosts_are_current(const struct server *srv)
{
	struct reply	 none = { 0 };
	struct ca_now	 ca;
	bool		 current;

	current = ca_open(srv, &ca, &none) && !ca_is_awaited(srv, &ca);
	free(none.error);
	ca_close(&ca);
	return current;
}

char *
ca_generated_root(const struct server *srv)
{
	struct reply	 none = { 0 };
	struct ca_now	 ca;
	struct ca_facts	 facts;
	struct ca	 own = { 0 };
	char		 err[64], *id = NULL;

	if (ca_open_or_first(srv, &ca, &none) && srv->conf.ca.enabled &&
	    !ca.provider->external && !ca_is_intermediate(&ca) &&
	    str_empty(ca.options.key) && str_empty(ca.options.cert)) {
		if (ca.root != NULL)
			id = xstrdup(ca.root->id);
		else if (ca_own(srv, &own) &&
		    ca_look(own.cert, &facts, err, sizeof(err)) == 0)
			id = xstrdup(facts.id);
	}
	ca_clear(&own);
	free(none.error);
	ca_close(&ca);
	return id;
}

void
ca_report_outdated(const struct server *srv, const struct ca_now *ca)
{
	const struct member *m = NULL;

	if (!str_empty(srv->conf.certs.ca_key) && ca->root != NULL &&
	    ca->t.roots.n > 1)
		m = find_outdated(srv, ca, true);
	if (m == NULL)
		condition_clear(CONDITION_CA_ROOT_OUTDATED, "");
	else
		condition_set(CONDITION_CA_ROOT_OUTDATED, "", "The node %s is "
		    "alive, but has no certificate from the active root.",
		    m->name);
}

/* ---- for the files ---- */

static void
put_chain(const struct ca_root *root, struct wbuf *w)
{
	size_t	 i;

	for (i = 0; i < root->intermediates.n; i++)
		ca_put_pem(w, root->intermediates.item[i]);
}

/* With what leads to each old root, for whoever missed several. */
static void
put_all(const struct ca_now *ca, struct secure_certs *c)
{
	struct wbuf	 w;
	size_t		 i;

	wb_init(&w, 0);
	ca_put_pem(&w, ca->root->cert);
	for (i = 0; i < ca->t.roots.n; i++)
		if (&ca->t.roots.item[i] != ca->root)
			ca_put_pem(&w, ca->t.roots.item[i].cert);
	/* This changes the hosts' tag when the intermediate is renewed. */
	if (ca_is_intermediate(ca))
		ca_put_pem(&w, ca->signer.cert);
	c->ca = wb_detach_str(&w);
	wb_init(&w, 0);
	ca_put_pem(&w, ca->signer.key);
	ca_put_chain(&w, ca);
	for (i = 0; i < ca->t.roots.n; i++)
		if (&ca->t.roots.item[i] != ca->root)
			put_chain(&ca->t.roots.item[i], &w);
	c->ca_key = wb_detach_str(&w);
}

/* Hosts do not use an intermediate that was only imported from Consul. */
static bool
is_for_hosts(const struct ca_now *ca)
{
	return !ca->provider->external &&
	    (!ca_is_intermediate(ca) || ca_hosts_use_intermediate(ca));
}

/*
 * The hosts of a secondary give up their intermediate only for a root that it
 * has cross-signed.  Any other comes from a backup, and secondary.c replaces it.
 */
static bool
keeps_intermediate(const struct server *srv, const struct ca_now *ca)
{
	struct ca	 own;
	bool		 keeps;

	if (ca_is_intermediate(ca) || !ca_own_is_delegated(srv))
		return false;
	(void)own_signer(srv, &own, &keeps);
	keeps = !ca_leads_to(own.cert, ca->root);
	ca_clear(&own);
	return keeps;
}

bool
server_ca_certs(const struct server *srv, struct secure_certs *c)
{
	struct reply	 none = { 0 };
	struct ca_now	 ca;
	bool		 there;

	if (str_empty(srv->conf.certs.ca_key) || srv->replica == NULL ||
	    !replica_current(srv->replica))
		return false;
	/* The leader first has hosts know it. */
	there = ca_open(srv, &ca, &none) && is_for_hosts(&ca) &&
	    !ca_is_strange(srv, &ca) && !keeps_intermediate(srv, &ca);
	if (there)
		put_all(&ca, c);
	free(none.error);
	ca_close(&ca);
	return there;
}

void
ca_from_backup(const struct store *store, struct secure_state *s,
    struct secure_certs *c)
{
	struct reply	 none = { 0 };
	struct ca_now	 ca;

	if (ca_open_store(store, &ca, &none) && is_for_hosts(&ca)) {
		put_all(&ca, c);
		if (str_empty(s->cluster))
			str_set(&s->cluster, ca.t.config->cluster);
	}
	free(none.error);
	ca_close(&ca);
}
