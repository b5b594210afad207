/*
 * Happy path: ask for the roots, and again with the index of the answer, which
 * comes when they have changed.
 *
 * Failures: there is no leader or no CA yet, catalogd is away: ask again a
 * little later.  The roots that there were stay.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/query/query_loop.h"
#include "common/types/connect.h"
#include "rpcd/cert.h"
#include "rpcd/forward.h"
#include "rpcd/roots.h"
#include "rpcd/tls.h"

#define BLOCK_NS	(300 * NS_PER_S)

static const struct query_pace pace = { 0, 2000, 2000, true };

struct roots {
	struct calls	*calls;
	struct forward	*relay;		/* NULL unless this is a follower */
	char		*datacenter;
	void		(*fn)(void *);
	void		*arg;
	struct ev_timer	*timer;
	struct call	*call;		/* under way */
	struct link_call *relayed;	/* the same on a follower */
	struct query_loop loop;
	struct rng	 rng;
	char		*certs;		/* NULL: none yet */
};

static void
take(struct roots *r, const struct ca_roots *a)
{
	char	*certs = cert_roots(&a->roots);

	if (strcmp(certs, str_or(r->certs, "")) == 0) {
		free(certs);
		return;
	}
	free(r->certs);
	r->certs = certs;
	log_info("TLS: accepting certificates from the Connect CA (%zu roots)",
	    a->roots.n);
	r->fn(r->arg);
}

static void
on_roots(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct roots	*r = arg;
	struct ca_roots	 a;

	r->call = NULL;
	r->relayed = NULL;
	if (status != CALL_OK || schema_decode_all(&ca_roots_schema, body, len,
	    &a, NULL) == -1) {
		log_debug("cannot fetch the roots of the Connect CA: %s",
		    str_or(error, "no response"));
		query_loop_failed(&r->loop);
	} else {
		if (QUERY_LOOP_ACCEPT(&r->loop, &a) >= QUERY_USE) {
			take(r, &a);
			/* Without any there is nothing to wait for yet. */
			if (a.roots.n == 0)
				query_loop_failed(&r->loop);
		}
		schema_clear(&ca_roots_schema, &a);
	}
	ev_timer_set(r->timer, query_loop_delay_ms(&r->loop, &r->rng));
}

static void
ask(void *arg)
{
	struct roots		*r = arg;
	struct msg_call		 m = {
		.method = (char *)(uintptr_t)"ConnectCA.Roots",
		.target = CALL_HERE, .flags = CALL_LEAN
	};
	struct dc_request	 q = {
		.datacenter = r->datacenter, .max_query_time = BLOCK_NS
	};
	struct wbuf		 w;

	if (r->call != NULL || r->relayed != NULL)
		return;
	QUERY_LOOP_FILL(&r->loop, &q);
	wb_init(&w, 0);
	schema_encode(&dc_request_schema, &q, &w);
	if (r->relay != NULL)
		r->relayed = forward_relay(r->relay, m.method, true, w.p, w.len,
		    on_roots, r);
	else
		r->call = call_start(r->calls, &m, w.p, w.len, 0, on_roots, r);
	wb_free(&w);
}

void
roots_up(struct roots *r)
{
	if (r != NULL)
		ev_timer_set(r->timer, 0);
}

void
roots_apply(const struct roots *r, struct conf_tls *t)
{
	if (r != NULL && r->certs != NULL)
		rpc_tls_add_ca(t, r->certs);
}

struct roots *
roots_new(struct ev *ev, struct calls *calls, struct forward *relay,
    const char *datacenter, void (*fn)(void *), void *arg)
{
	struct roots	*r = xcalloc(1, sizeof(*r));

	r->calls = calls;
	r->relay = relay;
	r->datacenter = xstrdup(datacenter);
	r->fn = fn;
	r->arg = arg;
	query_loop_init(&r->loop, &pace);
	rng_seed_os(&r->rng);
	r->timer = ev_timer_new(ev, ask, r);
	ev_timer_set(r->timer, 0);
	return r;
}

void
roots_free(struct roots *r)
{
	if (r == NULL)
		return;
	if (r->call != NULL)
		call_cancel(r->call);
	if (r->relayed != NULL)
		forward_relay_cancel(r->relayed);
	ev_timer_free(r->timer);
	free(r->certs);
	free(r->datacenter);
	free(r);
}
