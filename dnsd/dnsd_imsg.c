/*
 * Messages from and to the other processes.
 *
 *	catalogd	NAMES_BEGIN, NAME, NAMES_END: the list of names
 *			WATCH, UNWATCH, VIEW, LAST_VIEW: one name
 *			VIEWS_TRIM, VIEWS_EVICTED: the table of views is full
 *			DNS_RULES: which views may stay in the cache
 *			DNS_EXPLAIN, DNS_VERDICT, DNS_OWN: explain.h
 *			SOURCE: whose word the answers are
 *			UNANSWERED: the recursors are silent
 *	gossipd, checkd	RESOLVE, RESOLVED: a host's addresses
 *	discod		DNS_LOG: which queries are to be logged
 *			HOST_FILE: /etc/hosts or /etc/resolv.conf has changed
 *	dnsd		workers.c, and dnsd_probes.c
 *
 * Names outside the domain are watched in the same way as those in it, but the
 * recursors are asked for them.
 *
 * When catalogd comes back dnsd watches every name again, and answers from the
 * old views until the new ones arrive.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/acl/catalog_rules.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/privsep/condition.h"
#include "common/types/errors.h"
#include "dnsd/dnsd.h"
#include "dnsd/outside.h"
#include "dnsd/refusals.h"
#include "dnsd/view_message.h"

#define FULL_WARN_MS	600000	/* between two warnings about evictions */

/* ---- to the recursors ---- */

struct outside {
	struct dnsd	*d;
	struct ev_timer	*now;		/* set if no recursor can be asked */
	char		 name[];
};

/* The recursors' answer, or none (n 0): then the name has no view. */
static void
on_outside(const struct origin *o, uint8_t *p, size_t n, void *arg)
{
	struct outside	*x = arg;
	struct view	*v = NULL;

	(void)o;
	if (n > 0)
		v = outside_view(p, n, (uint32_t)(ev_wall_ns() / NS_PER_S),
		    ev_now(x->d->ev));
	(void)names_view(serve_names(x->d->serve), VIEW_OUTSIDE, x->name, v,
	    ev_now(x->d->ev));
	free(x);
}

static void
on_not_asked(void *arg)
{
	struct outside	*x = arg;

	ev_timer_free(x->now);
	on_outside(NULL, NULL, 0, x);
}

static void
ask_outside(struct dnsd *d, const char *name)
{
	struct outside	*x = xmalloc(sizeof(*x) + strlen(name) + 1);
	struct origin	 nobody = { 0 };
	uint8_t		 q[DNS_HEADER + DNS_NAME_MAX + 4];
	size_t		 n = outside_query(name, q, sizeof(q));

	x->d = d;
	memcpy(x->name, name, strlen(name) + 1);
	if (n > 0 && resolve_forward(d->resolver, &nobody, q, n, on_outside,
	    x) == 0)
		return;
	/* Fail later, not from here: the query is not parked yet. */
	x->now = ev_timer_new(d->ev, on_not_asked, x);
	ev_timer_set(x->now, 0);
}

/* ---- to catalogd ---- */

/* Sends the name; a datacenter, as in "web dc2", follows after a NUL. */
static void
send_name(struct dnsd *d, enum imsg_type type, enum view_kind kind,
    const char *name)
{
	uint8_t	body[1 + DNS_NAME_MAX], *dc;
	size_t	n = strlen(name);

	if (n > DNS_NAME_MAX)
		fatalx("dns: watched name of %zu bytes", n);
	body[0] = (uint8_t)kind;
	memcpy(body + 1, name, n);
	if ((dc = memchr(body + 1, ' ', n)) != NULL)
		*dc = '\0';
	ipc_send(child_link(d->child, PROC_CATALOGD), type, 0, body, 1 + n,
	    -1);
}

void
dnsd_watch(enum view_kind kind, const char *name, void *arg)
{
	if (kind == VIEW_OUTSIDE)
		ask_outside(arg, name);
	else
		send_name(arg, IMSG_WATCH, kind, name);
	dnsd_arm(arg);
}

void
dnsd_unwatch(enum view_kind kind, const char *name, void *arg)
{
	if (kind != VIEW_OUTSIDE)
		send_name(arg, IMSG_UNWATCH, kind, name);
}

void
dnsd_unanswered(void *arg)
{
	struct dnsd	*d = arg;
	uint8_t		 n = resolver_unanswered(d->resolver);

	ipc_send(child_link(d->child, PROC_CATALOGD), IMSG_UNANSWERED, 0, &n, 1,
	    -1);
}

void
dnsd_verdict(uint32_t id, const struct dns_verdict *v, void *arg)
{
	struct dnsd	*d = arg;

	ipc_send_schema(child_link(d->child, PROC_CATALOGD), IMSG_DNS_VERDICT,
	    id, &dns_verdict_schema, v);
}

void
dnsd_evictions(struct dnsd *d)
{
	struct ipc		*l = child_link(d->child, PROC_CATALOGD);
	struct names_stats	 st;
	uint8_t			 body[4];

	names_stats(serve_names(d->serve), &st);
	if (st.evictions == d->evictions || l == NULL)
		return;
	dns_put32(body, (uint32_t)(st.evictions - d->evictions));
	ipc_send(l, IMSG_VIEWS_EVICTED, 0, body, sizeof(body), -1);
	d->evictions = st.evictions;
	if (ev_now(d->ev) < d->full_warn_ms)
		return;
	d->full_warn_ms = ev_now(d->ev) + FULL_WARN_MS;
	log_warnx("dns: more than %llu names are in use, so some queries wait "
	    "for a server; if this lasts, raise dns_config.max_views",
	    (unsigned long long)d->dns.max_views);
}

/* ---- from catalogd ---- */

static void
on_trim(struct dnsd *d, const struct imsg *m)
{
	struct rbuf	r;

	rb_init(&r, m->body, m->len);
	names_trim(serve_names(d->serve), rb_u32(&r), ev_now(d->ev));
}

static void
on_names_begin(struct dnsd *d, const struct imsg *m)
{
	names_begin(serve_names(d->serve), m->body[0] == 1);
}

static void
on_name(struct dnsd *d, const struct imsg *m)
{
	char	*name = xmemdup_str(m->body + 2, m->len - 2);

	names_set(serve_names(d->serve), (enum view_kind)m->body[0], name,
	    m->body[1] == 1);
	xfr_name(d->xfr, (enum view_kind)m->body[0], name, m->body[1] == 1);
	if (m->body[0] == VIEW_SERVICE)
		explain_listed(d->explainer, name);
	free(name);
}

static void
on_names_end(struct dnsd *d)
{
	struct names_stats	st;

	names_end(serve_names(d->serve));
	xfr_names(d->xfr);
	explain_review(d->explainer);
	names_stats(serve_names(d->serve), &st);
	log_debug("dns: list of names: %zu", st.listed);
}

/* Does the error say that this datacenter does not know the other one? */
static bool
no_path(const struct msg_view *mv)
{
	return !str_empty(mv->datacenter) && err_is_no_dc_path(mv->error);
}

/* SRV records point to nodes, which resolvers then ask for label by label. */
static void
note_nodes(struct dnsd *d, const struct msg_view *mv)
{
	size_t	i;

	for (i = 0; i < mv->entries.n; i++)
		names_node(serve_names(d->serve),
		    str_or(mv->entries.item[i].node, ""));
}

struct view *
dnsd_view(const struct msg_view *mv, void *arg)
{
	struct dnsd	*d = arg;
	struct view	*v = view_new(mv, &d->conf.zone);

	if (mv->kind == VIEW_COORDS)
		return v;
	v->absent = !mv->exists;
	limit_peak_note(&d->instances, mv->entries.n, ev_now(d->ev));
	d->instances.exceeded += mv->entries.n > VIEW_MAX;
	answer_conf_apply(&d->conf, v, str_or(mv->name, ""));
	note_nodes(d, mv);
	return v;
}

bool
dnsd_send_last(enum view_kind kind, const char *name, void *arg)
{
	struct dnsd	*d = arg;
	struct msg_view	 last;
	size_t		 len;
	const uint8_t	*raw = names_last(serve_names(d->serve), kind, name,
			    &len);

	if (raw == NULL || view_message_decode(raw, len, &last) == -1)
		return false;
	ipc_send_schema(child_link(d->child, PROC_CATALOGD), IMSG_LAST_VIEW, 0,
	    &msg_view_schema, &last);
	schema_clear(&msg_view_schema, &last);
	return true;
}

/*
 * catalogd has no answer: it gets the last one, to correct it.  Where there is
 * none, but agents have such a service, it gets an empty one.  In both cases, a
 * name that is waiting goes on waiting for the result.
 */
static void
no_answer(struct dnsd *d, const struct msg_view *mv, const char *name)
{
	struct names	*ns = serve_names(d->serve);
	struct ipc	*l = child_link(d->child, PROC_CATALOGD);
	enum view_kind	 kind = (enum view_kind)mv->kind;
	struct msg_view	 none = {
		.kind = mv->kind, .name = mv->name, .datacenter = mv->datacenter
	};

	if (dnsd_send_last(kind, name, d)) {
		if (names_waiting(ns, kind, name))
			return;
	} else if (mv->alone && d->dns.serve_stale > 0) {
		ipc_send_schema(l, IMSG_LAST_VIEW, 0, &msg_view_schema, &none);
		return;
	}
	names_failed(ns, kind, name, ev_now(d->ev));
}

static void
on_denial(struct dnsd *d, enum view_kind kind, const char *name,
    const char *error)
{
	struct names	*ns = serve_names(d->serve);

	if (d->keep != NULL && names_has_view(ns, kind, name))
		keep_purge(d->keep);
	/* An unknown token must not remove the name from the secondaries. */
	if (err_is_acl_not_found(error))
		xfr_view_lost(d->xfr, kind, name);
	else
		xfr_view(d->xfr, kind, name, NULL);
	names_denied(ns, kind, name, ev_now(d->ev));
}

/* Asks for the whole view if the changes do not apply, or cannot be kept. */
static void
take_rows(struct dnsd *d, const struct msg_view *mv, const char *name,
    const struct imsg *m)
{
	struct names	*ns = serve_names(d->serve);
	enum view_kind	 kind = (enum view_kind)mv->kind;
	struct view	*v = names_current(ns, kind, name);

	if (v == NULL || (v->raw == NULL && d->dns.serve_stale > 0) ||
	    xfr_apply_rows(d->xfr, name, v, mv) == -1) {
		if (v != NULL)
			v->incomplete = true;
		send_name(d, IMSG_WATCH, kind, name);
		return;
	}
	names_append(ns, kind, name, m->body, m->len);
	limit_peak_note(&d->instances, v->n, ev_now(d->ev));
	note_nodes(d, mv);
}

static void
take_view(struct dnsd *d, const struct msg_view *mv, const char *name,
    const struct imsg *m)
{
	struct names	*ns = serve_names(d->serve);
	enum view_kind	 kind = (enum view_kind)mv->kind;
	struct view	*v = NULL;

	if (!names_watched(ns, kind, name)) {
		log_debug("dns: view of %s: not watched", name);
		return;
	}
	if (mv->partial) {
		take_rows(d, mv, name, m);
		return;
	}
	if (mv->recall) {
		(void)dnsd_send_last(kind, name, d);
		return;
	}
	if (err_is_denial(mv->error)) {
		log_debug("dns: %s: %s", name, mv->error);
		on_denial(d, kind, name, mv->error);
		return;
	}
	if (err_is_response_too_large(mv->error) &&
	    !names_has_view(ns, kind, name))
		xfr_too_large(d->xfr, kind, name);
	if (!str_empty(mv->error) && (!no_path(mv) ||
	    names_has_view(ns, kind, name))) {
		log_debug("dns: %s: %s", name, mv->error);
		no_answer(d, mv, name);
		return;
	}
	if (str_empty(mv->error) &&
	    (mv->exists || names_absence_wanted(ns, kind, name))) {
		v = dnsd_view(mv, d);
		/* Coordinates change too often to be saved. */
		if (d->dns.serve_stale > 0 && !mv->alone && kind != VIEW_COORDS)
			view_keep(v, m->body, m->len);
	}
	xfr_view(d->xfr, kind, name, v);
	if (mv->alone && v != NULL)
		names_corrected(ns, kind, name, v, mv->index > 0,
		    ev_now(d->ev));
	else
		(void)names_view(ns, kind, name, v, ev_now(d->ev));
}

static void
on_view(struct dnsd *d, const struct imsg *m)
{
	struct msg_view	 mv;
	char		*name;

	if (!imsg_read(m, &msg_view_schema, &mv))
		return;
	name = view_name(&mv);
	take_view(d, &mv, name, m);
	free(name);
	schema_clear(&msg_view_schema, &mv);
}

static bool
may_read_service(const struct acl *acl, const char *name)
{
	return str_empty(name) || acl_allows(acl, ACL_SERVICE, MAY_READ, name);
}

/* Only a view that has its message can be checked.  Others are fetched again. */
static bool
may_read_view(const struct view *v, void *arg)
{
	const struct acl	*acl = arg;
	const struct view_entry	*e;
	struct msg_view		 mv;
	size_t			 i;
	bool			 ok;

	if (acl == NULL || v->raw == NULL ||
	    view_message_decode(v->raw, v->raw_len, &mv) == -1)
		return false;
	ok = may_read_service(acl, view_kind_has_instances(mv.kind) ?
	    mv.name : mv.service);
	for (i = 0; ok && mv.kind != VIEW_VIRTUAL && i < mv.entries.n; i++) {
		e = &mv.entries.item[i];
		ok = acl_allows(acl, ACL_NODE, MAY_READ, e->node) &&
		    may_read_service(acl, e->service);
	}
	schema_clear(&msg_view_schema, &mv);
	return ok;
}

/* Also covers the views that nobody watches, and those loaded from the disk. */
static void
on_rules(struct dnsd *d, const struct imsg *m)
{
	struct acl	*acl = acl_catalog_decode(m->body, m->len);
	size_t		 n;

	n = names_prune(serve_names(d->serve), may_read_view, acl);
	names_set_acl(serve_names(d->serve), acl);
	refusals_note_rules(acl);
	explain_review(d->explainer);
	/* The file also has replaced and removed views, which were not checked. */
	if (d->keep != NULL)
		keep_purge(d->keep);
	if (n == 0) {
		xfr_names(d->xfr);
		return;
	}
	log_info("dns: dropped %zu cached names after a check of the default "
	    "token's permissions", n);
	dnsd_reset_zone(d);
}

static void
on_explain(struct dnsd *d, const struct imsg *m)
{
	struct dns_name_request	q;

	if (!imsg_read(m, &dns_name_request_schema, &q))
		return;
	explain_name(d->explainer, m->id, &q);
	schema_clear(&dns_name_request_schema, &q);
}

static void
on_own_names(struct dnsd *d, const struct imsg *m)
{
	struct dns_own_names	own;

	if (!imsg_read(m, &dns_own_names_schema, &own))
		return;
	explain_own_names(d->explainer, &own.services);
	schema_clear(&dns_own_names_schema, &own);
}

static void
catalogd_msg(struct dnsd *d, const struct imsg *m)
{
	switch (m->type) {
	case IMSG_NAMES_BEGIN:
		on_names_begin(d, m);
		break;
	case IMSG_NAME:
		on_name(d, m);
		break;
	case IMSG_NAMES_END:
		on_names_end(d);
		break;
	case IMSG_VIEW:
		on_view(d, m);
		break;
	case IMSG_VIEWS_TRIM:
		on_trim(d, m);
		break;
	case IMSG_DNS_RULES:
		on_rules(d, m);
		break;
	case IMSG_DNS_EXPLAIN:
		on_explain(d, m);
		break;
	case IMSG_DNS_OWN:
		on_own_names(d, m);
		break;
	case IMSG_HINTS:
		hint_table_set(&d->hints, m->body, m->len);
		break;
	case IMSG_SOURCE:
		if (m->body[0] > SOURCE_LAST)
			imsg_fault(m, "no such source");
		else
			serve_source(d->serve, (enum view_source)m->body[0]);
		break;
	default:
		imsg_fault(m, NULL);
	}
}

/* ---- RESOLVE ---- */

struct resolving {
	struct dnsd	*d;
	enum proc	 peer;
	uint64_t	 generation;	/* of the link that asked */
	uint32_t	 id;
};

static void
on_resolved(const struct msg_resolved *r, void *arg)
{
	struct resolving	*x = arg;

	if (x->d->generation[x->peer] == x->generation)
		ipc_send_schema(x->peer == PROC_DISCOD ?
		    child_parent(x->d->child) :
		    child_link(x->d->child, x->peer),
		    IMSG_RESOLVED, x->id, &msg_resolved_schema, r);
	free(x);
}

static void
on_resolve(struct dnsd *d, enum proc peer, const struct imsg *m)
{
	struct resolving	*x = xcalloc(1, sizeof(*x));
	char			*name = xmemdup_str(m->body, m->len);

	x->d = d;
	x->peer = peer;
	x->generation = d->generation[peer];
	x->id = m->id;
	resolve_name(d->resolver, name, peer == PROC_GOSSIPD, on_resolved, x);
	free(name);
}

static void
on_log(struct dnsd *d, const struct imsg *m)
{
	uint32_t	every = (uint32_t)dns_get16(m->body) << 16 |
			    dns_get16(m->body + 2);

	if (every == 0)
		log_info("dns: query logging is off");
	else
		log_info("dns: logging 1 in %u queries", every);
	serve_log(d->serve, every);
}

static void
on_host_file(struct dnsd *d, const struct imsg *m)
{
	if (m->fd == -1)
		return;
	if (m->body[0] < HOST_FILES)
		resolver_file(d->resolver, (enum host_file)m->body[0], m->fd);
	close(m->fd);
}

/* ---- links ---- */

void
dnsd_msg(struct child *c, enum proc peer, struct ipc *ipc,
    const struct imsg *m, void *arg)
{
	struct dnsd	*d = arg;

	(void)c;
	(void)ipc;
	if (peer == PROC_DISCOD && m->type == IMSG_DNS_LOG)
		on_log(d, m);
	else if (peer == PROC_DISCOD && m->type == IMSG_HOST_FILE)
		on_host_file(d, m);
	else if (m->type == IMSG_DNS_PEERS || m->type == IMSG_DNS_PROBE ||
	    m->type == IMSG_DNS_LOST)
		dnsd_probes_msg(d, m);
	else if (peer == PROC_CATALOGD)
		catalogd_msg(d, m);
	else if (peer == PROC_DNSD)
		dnsd_worker_msg(d, m);
	else if (m->type == IMSG_RESOLVE)
		on_resolve(d, peer, m);
	else
		imsg_fault(m, NULL);
}

void
dnsd_link(struct child *c, enum proc peer, struct ipc *ipc, void *arg)
{
	struct dnsd	*d = arg;

	(void)c;
	d->generation[peer]++;
	dnsd_probes_link(d, peer, ipc);
	if (peer == PROC_DNSD)
		dnsd_worker_link(d, ipc);
	if (peer != PROC_CATALOGD)
		return;
	if (ipc == NULL) {
		explain_cancel_all(d->explainer);
		hint_table_set(&d->hints, NULL, 0);
		names_unlinked(serve_names(d->serve), ev_now(d->ev));
		if (!d->catalog_gone)
			log_warnx("dns: catalogd is down; answering from "
			    "cached data");
		d->catalog_gone = true;
		return;
	}
	if (d->catalog_gone)
		log_info("dns: catalogd is back");
	d->catalog_gone = false;
	names_resync(serve_names(d->serve));
	dnsd_unanswered(d);
}
