/*
 * Connect's CA itself: the leader makes it, and takes what is too old away.
 *
 *	no serial number yet -> one is drawn -> root, key and configuration are
 *	made and written in one entry -> certificates are signed
 *
 * In a secure cluster it is that of the hosts: cluster_ca.c.  A secondary
 * datacenter gets its root from the primary: secondary.c.
 */
#include <bsd/string.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/acl/validate.h"
#include "catalogd/server/ca/ca_int.h"
#include "catalogd/server/ca/leader.h"
#include "catalogd/server/ca/secondary.h"
#include "catalogd/server/core/call.h"
#include "catalogd/server/core/clock.h"
#include "catalogd/server/core/history.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/core/version_gate.h"
#include "common/base/duration.h"
#include "common/base/limit.h"
#include "common/base/log.h"
#include "common/model/owner.h"
#include "common/privsep/condition.h"

#define LOOK_MS		1000	/* until it is there */
#define SOON_MS		100	/* when there will be a serial number */
#define TIDY_MS		60000	/* from then on */
#define SKEW_MAX_NS	(24 * 3600 * NS_PER_S)	/* between leaders' clocks */
#define HOSTS_MS	5000	/* while hosts have to move */
/* Hosts that have not moved keep an old root for at most this long. */
#define HOSTS_MAX_NS	(6 * 24 * 3600 * NS_PER_S)
#define APPLY_MS	10000	/* an entry that has not come by then is lost */
#define RATE_MAX	1e9	/* per second; a higher rate is no limit */

struct ca_lead {
	struct server	*srv;
	struct ev_timer	*timer;
	uint64_t	 wait_ms;	/* an entry is on its way, until then */
	struct limit	*signing;
	bool		 told, told_provider;
};

static struct ca_lead *
lead_of(struct server *srv)
{
	if (srv->ca_lead == NULL) {
		srv->ca_lead = xcalloc(1, sizeof(*srv->ca_lead));
		srv->ca_lead->srv = srv;
		srv->ca_lead->signing = limit_new(LIMIT_csr_max_per_second, 0);
	}
	return srv->ca_lead;
}

bool
ca_admits(struct server *srv, const struct ca_options *o, struct reply *r)
{
	struct ca_lead		*l = lead_of(srv);
	uint64_t		 now = ev_now(srv->ev);
	double			 rate = o->per_second < 1 ? 1 : o->per_second;
	struct owner_name	 owner;

	if (o->per_second == 0 || rate > RATE_MAX)
		return true;
	limit_set_rate(l->signing, rate, (uint64_t)rate, now);
	limit_mute(l->signing, r->acl == NULL);
	if (limit_take_call(l->signing, owner_of_token(&owner,
	    r->acl == NULL ? NULL : acl_accessor(r->acl)), now))
		return true;
	reply_error(r, "Rate limit reached, try again later");
	return false;
}

/* ---- entries ---- */

void
ca_propose(struct server *srv, const struct ca_change *e)
{
	struct wbuf	 w;

	wb_init(&w, 0);
	store_entry_ca(&w, e);
	server_propose(srv, &w);
	explicit_bzero(w.p, w.len);
	wb_free(&w);
}

static void
draw_serial(struct server *srv)
{
	struct ca_change	 e = {
		.op = (char *)(uintptr_t)"increment-provider-serial"
	};

	ca_propose(srv, &e);
}

/* Those that others drew before, and that are not applied yet, are counted. */
uint64_t
ca_draw_serials(struct server *srv, uint64_t last, unsigned n)
{
	const struct server_call	*c;
	unsigned			 i;

	TAILQ_FOREACH(c, &srv->list[CALL_PROPOSED], entry)
		if (c->method->id == METHOD_connect_sign ||
		    c->method->id == METHOD_connect_sign_intermediate ||
		    c->method->id == METHOD_auto_encrypt_sign)
			last++;
		else if (c->method->id == METHOD_connect_set ||
		    c->method->id == METHOD_connect_rotate)
			last += 2;
	for (i = 0; i < n; i++)
		draw_serial(srv);
	return last + 1;
}

/* ---- a root ---- */

int
ca_describe(const char *cert, const char *cluster, struct ca_root *root,
    char *err, size_t errlen)
{
	struct ca_facts	 f;

	memset(root, 0, sizeof(*root));
	if (ca_look(cert, &f, err, errlen) == -1)
		return -1;
	root->id = xstrdup(f.id);
	root->name = xstrdup("Consul CA Root Cert");
	root->serial = f.serial;
	root->key_id = xstrdup(f.key_id);
	root->cluster = xstrdup(cluster);
	root->from = gotime_of(f.from_s * NS_PER_S);
	root->to = gotime_of(f.to_s * NS_PER_S);
	root->cert = xstrdup(cert);
	root->active = true;
	root->key_type = xstrdup(f.key_type);
	root->key_bits = f.key_bits;
	return 0;
}

/* The root that the options ask for: theirs, or a new one. */
static int
make_root(const struct ca_options *o, const char *cluster, uint64_t serial,
    struct ca *ca, char *err, size_t errlen)
{
	int64_t	 now_s = ev_wall_ns() / NS_PER_S;

	if (o->cert == NULL && o->root_ns <= 0)
		return ca_make(cluster, serial, now_s, o->key, ca, err, errlen);
	if (o->cert == NULL && o->root_ns < o->intermediate_ns) {
		(void)strlcpy(err, "RootCertTTL must be at least "
		    "IntermediateCertTTL", errlen);
		return -1;
	}
	if (o->cert == NULL)
		return ca_make_until(cluster, serial, now_s,
		    now_s + o->root_ns / NS_PER_S, o->key, ca, err, errlen);
	ca->cert = ca_certs_only(o->cert);
	ca->key = ca_key_only(o->key);
	if (ca_check(ca, err, errlen) == 0)
		return 0;
	ca_clear(ca);
	return -1;
}

int
ca_add_root(const struct ca_options *o, const char *cluster, uint64_t serial,
    struct ca_change *e, char *err, size_t errlen)
{
	char		 id[CA_KEY_ID_MAX];
	struct ca_root	 root;
	struct ca	 ca = { 0 };

	if (make_root(o, cluster, serial, &ca, err, errlen) == -1)
		return -1;
	if (ca_describe(ca.cert, cluster, &root, err, errlen) == -1) {
		ca_clear(&ca);
		return -1;
	}
	*(struct ca_root *)VEC_ADD(&e->roots) = root;
	ca_options_id(o, id);
	e->state = xcalloc(1, sizeof(*e->state));
	e->state->id = xstrdup(id);
	e->state->cert = ca.cert;
	e->state->key = ca.key;
	return 0;
}

/* ---- the leader ---- */

/* The first configuration: the file's, unless one came from Consul. */
struct ca_config *
ca_copy_config(const struct server *srv, const struct ca_tables *t)
{
	struct ca_config	*c = xcalloc(1, sizeof(*c));
	char			 cluster[37];

	if (t->config != NULL) {
		schema_copy(&ca_config_schema, c, t->config);
		return c;
	}
	uuid_make(cluster);
	c->cluster = xstrdup(str_or(srv->conf.secure.cluster,
	    str_or(srv->conf.ca.cluster, cluster)));
	c->provider = xstrdup("consul");
	if (srv->conf.ca.config.n > 0)
		bytes_set(&c->config, srv->conf.ca.config.p,
		    srv->conf.ca.config.n);
	return c;
}

/* The root that hosts know, or where there is none, or another one is wanted, one
 * by the options. */
static int
add_first(const struct server *srv, const struct ca_options *o,
    uint64_t serial, struct ca_change *e, char *err, size_t errlen)
{
	const char		*cluster = e->config->cluster;
	struct ca_options	 of = *o;
	struct ca		 own = { 0 };
	char			 id[CA_KEY_ID_MAX];
	int			 rc;

	if (o->key == NULL && ca_own(srv, &own)) {
		of.key = own.key;
		of.cert = own.cert;
	}
	rc = ca_add_root(&of, cluster, serial, e, err, errlen);
	ca_clear(&own);
	if (rc == 0) {
		ca_options_id(o, id);
		str_set(&e->state->id, id);
	}
	return rc;
}

static void
make_ca(struct server *srv, const struct ca_tables *t)
{
	struct ca_options	 o = { 0 };
	struct ca_change	 e = { .index = t->index };
	char			 err[512];

	e.op = xstrdup("set-roots-config");
	e.config = ca_copy_config(srv, t);
	if (ca_options_read(&e.config->config, &o, err, sizeof(err)) == -1 ||
	    add_first(srv, &o, t->serial, &e, err, sizeof(err)) == -1)
		log_warnx("connect: cannot create the CA: %s", err);
	else {
		history_stamp(srv, &e.cause, NULL);
		ca_propose(srv, &e);
		log_info("connect: created the CA of cluster %s with root %s",
		    e.config->cluster, e.roots.item[0].id);
	}
	ca_options_clear(&o);
	schema_clear(&ca_change_schema, &e);
}

/* Removes the old roots that are due.  Returns the ms until the next check. */
static uint64_t
drop_roots(struct server *srv, const struct ca_now *ca)
{
	struct ca_change	 e = { .index = ca->t.index,
				    .op = (char *)(uintptr_t)"set-roots" };
	const struct ca_root	*x;
	struct ca_root		*kept;
	struct clock_range	 now = server_clock(srv);
	bool			 redated = false;
	bool			 awaited = ca->t.roots.n > 1 &&
				    ca_is_awaited(srv, ca);
	int64_t			 left, next = (awaited ? HOSTS_MS : TIDY_MS) *
				    NS_PER_MS;
	int64_t			 keep_ns = 2 * ca->options.leaf_ns;
	size_t			 i;

	if (awaited && keep_ns < HOSTS_MAX_NS)
		keep_ns = HOSTS_MAX_NS;
	for (i = 0; i < ca->t.roots.n; i++) {
		x = &ca->t.roots.item[i];
		left = gotime_ns(&x->rotated) + keep_ns - now.earliest;
		if (!x->active && x->rotated.sec != 0 && left <= 0) {
			log_info("connect: removing the old root %s", x->id);
			continue;
		}
		if (!x->active && left > 0 && left < next)
			next = left;
		kept = VEC_ADD(&e.roots);
		*kept = *x;	/* lent */
		/* A rotation by a clock that was ahead counts from now. */
		if (x->rotated.sec != 0 &&
		    gotime_ns(&x->rotated) > now.latest + SKEW_MAX_NS) {
			kept->rotated = gotime_of(now.latest);
			redated = true;
		}
	}
	if (e.roots.n < ca->t.roots.n || redated)
		ca_propose(srv, &e);
	free(e.roots.item);
	return (uint64_t)(next / NS_PER_MS) + 1;
}

/* Keys that sign nothing any more. */
static void
drop_keys(struct server *srv, const struct ca_now *ca)
{
	struct ca_change	 e = {
		.op = (char *)(uintptr_t)"delete-provider-state"
	};
	struct ca_state		 gone = { 0 };
	size_t			 i;

	for (i = 0; i < ca->t.states.n; i++)
		if (&ca->t.states.item[i] != ca->state) {
			gone.id = ca->t.states.item[i].id;
			e.state = &gone;
			ca_propose(srv, &e);
		}
}

/* Is there no CA yet, of whatever provider? */
static bool
is_new(const struct ca_tables *t)
{
	return t->roots.n == 0 && (t->config == NULL ||
	    strcmp(str_or(t->config->provider, ""), "consul") == 0);
}

/* A secondary that was made the primary cannot renew its intermediate. */
static void
report_missing_root(const struct server *srv, const struct ca_now *ca)
{
	struct ca_facts	 facts;
	char		 err[64];
	int64_t		 days;

	if (!acl_primary(srv) || !ca_is_intermediate(ca) ||
	    ca_look(ca->signer.cert, &facts, err, sizeof(err)) == -1) {
		condition_clear(CONDITION_CA_NO_ROOT, "");
		return;
	}
	days = (facts.to_s - ev_wall_ns() / NS_PER_S) / (24 * 3600);
	condition_set(CONDITION_CA_NO_ROOT, "", "It signs with an intermediate "
	    "certificate from another datacenter, which has %lld days left.",
	    days > 0 ? (long long)days : 0);
}

/* What has to be there, and what has to go. */
static void
look(void *arg)
{
	struct ca_lead	*l = arg;
	struct server	*srv = l->srv;
	struct reply	 r = { 0 };
	struct ca_now	 ca;
	uint64_t	 now = ev_now(srv->ev);

	ev_timer_set(l->timer, LOOK_MS);
	if (!level_allows_duty(srv, CA_MINOR, "connect", &l->told))
		return;
	if (ca_open(srv, &ca, &r) && ca_is_strange(srv, &ca)) {
		/* Otherwise secondary.c brings the files' root back. */
		if (now >= l->wait_ms && !ca_own_is_delegated(srv)) {
			ca_adopt(srv, &ca);
			l->wait_ms = now + APPLY_MS;
		}
	} else if (r.error == NULL) {
		ev_timer_set(l->timer, drop_roots(srv, &ca));
		drop_keys(srv, &ca);
	} else if (ca.t.serial == 0) {
		draw_serial(srv);
		ev_timer_set(l->timer, SOON_MS);
	} else if (is_new(&ca.t)) {
		if (now >= l->wait_ms && !secondary_awaits_root(srv)) {
			make_ca(srv, &ca.t);
			l->wait_ms = now + APPLY_MS;
		}
	} else if (!l->told_provider) {
		log_warnx("connect: cannot sign certificates: %s", r.error);
		l->told_provider = true;
	}
	report_missing_root(srv, &ca);
	ca_report_outdated(srv, &ca);
	free(r.error);
	ca_close(&ca);
}

static struct ca_lead *
lead_begin(struct server *srv)
{
	struct ca_lead	*l = lead_of(srv);

	if (l->timer == NULL)
		l->timer = ev_timer_new(srv->ev, look, l);
	return l;
}

void
ca_set_established(struct server *srv, bool established)
{
	struct ca_lead	*l;

	if (!srv->conf.ca.enabled)
		return;
	l = lead_begin(srv);
	l->wait_ms = 0;
	secondary_set_established(srv, established);
	if (established) {
		look(l);
		return;
	}
	ev_timer_stop(l->timer);
	condition_clear(CONDITION_CA_NO_ROOT, "");
	condition_clear(CONDITION_CA_ROOT_OUTDATED, "");
}

void
ca_changed(struct server *srv)
{
	struct ca_lead	*l;

	if (!srv->started)
		return;
	if (server_established(srv) && srv->conf.ca.enabled) {
		l = lead_begin(srv);
		l->wait_ms = 0;
		ev_timer_set(l->timer, 0);
		secondary_changed(srv);
	}
	if (srv->env.roots != NULL)
		srv->env.roots(srv->env.arg);
}

void
ca_lead_free(struct server *srv)
{
	secondary_set_established(srv, false);
	if (srv->ca_lead != NULL) {
		ev_timer_free(srv->ca_lead->timer);
		limit_free(srv->ca_lead->signing);
	}
	free(srv->ca_lead);
	srv->ca_lead = NULL;
}

static void
put_expiry(struct strmap *m, const char *name, const char *cert)
{
	struct ca_facts	facts;
	char		text[64];

	if (cert == NULL || ca_look(cert, &facts, text, sizeof(text)) == -1)
		return;
	(void)snprintf(text, sizeof(text), "%lld",
	    (long long)(facts.to_s - ev_wall_ns() / NS_PER_S));
	strmap_put(m, name, text);
}

void
ca_metrics(const struct server *srv, struct strmap *m)
{
	struct ca_now	ca;
	struct reply	r = { 0 };

	if (!server_established(srv))
		return;
	if (ca_open(srv, &ca, &r)) {
		put_expiry(m, "mesh.active-root-ca.expiry", ca.root->cert);
		put_expiry(m, "mesh.active-signing-ca.expiry", ca.signer.cert);
	}
	ca_close(&ca);
	reply_clear(&r);
}
