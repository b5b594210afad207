/*
 * The probe for a client's home cluster; see home_probe.h.
 */
#include <stdio.h>
#include <stdlib.h>

#include "common/codec/msgpack.h"
#include "common/types/cluster_id.h"
#include "rpcd/home_probe.h"

/* The part of the response of Status.DiscoServer that matters here. */
#define SERVER_CLUSTER(F, T) F(T, UINT, , cluster, "Cluster", 0, NULL)
SCHEMA_DECLARE(server_cluster, SERVER_CLUSTER)
SCHEMA_DEFINE(server_cluster, SERVER_CLUSTER)

struct home_probe {
	struct pool		*pool;
	const struct servers	*servers;
	struct ev_timer		*timer;		/* of the next round */
	struct rng		 rng;
	char			*server;	/* of this round */
	struct pool_call	*call;		/* NULL: none is under way */
	home_found_fn		*found;
	void			*arg;
};

static void
cancel(struct home_probe *p)
{
	if (p->call != NULL)
		pool_cancel(p->call);
	p->call = NULL;
}

static void
ask(struct home_probe *p, const char *method, pool_fn *fn)
{
	static const uint8_t	 empty_map = 0x80;
	const struct server_id	*id = servers_find(p->servers, p->server);

	if (id != NULL)
		p->call = pool_call(p->pool, id, method, NULL, &empty_map, 1,
		    fn, p);
}

static void
on_cluster(enum pool_result res, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct home_probe	*p = arg;
	struct server_cluster	 is;
	char			 text[CLUSTER_ID_SIZE];

	p->call = NULL;
	if (res != POOL_OK || schema_decode_all(&server_cluster_schema, body,
	    len, &is, &error) == -1)
		return;
	(void)snprintf(text, sizeof(text), CLUSTER_ID_FORMAT,
	    (unsigned long long)is.cluster);
	p->found(text, p->arg);
}

static void
on_leader(enum pool_result res, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct home_probe	*p = arg;
	struct rbuf		 r;
	size_t			 address_len = 0;

	(void)error;
	p->call = NULL;
	rb_init(&r, body, res == POOL_OK ? len : 0);
	(void)mp_get_raw(&r, &address_len);
	if (rb_ok(&r) && address_len > 0)
		ask(p, "Status.DiscoServer", on_cluster);
}

/* A slow call continues for as long as its server is the one in use. */
static void
on_round(void *arg)
{
	struct home_probe	*p = arg;
	const struct server_id	*id = servers_in_doubt(p->servers);

	if (id == NULL || !str_equal(id->name, p->server))
		cancel(p);
	if (id == NULL)
		return;
	ev_timer_set(p->timer, servers_probe_ms(p->servers, &p->rng));
	if (p->call == NULL) {
		str_set(&p->server, id->name);
		ask(p, "Status.Leader", on_leader);
	}
}

void
home_probe_review(struct home_probe *p)
{
	const struct server_id *id;

	if (p == NULL)
		return;
	if ((id = servers_in_doubt(p->servers)) == NULL) {
		ev_timer_stop(p->timer);
		cancel(p);
		return;
	}
	/* A response that settles nothing must not cause the next probe. */
	if (!ev_timer_pending(p->timer) || !str_equal(id->name, p->server))
		ev_timer_set(p->timer, 0);
}

struct home_probe *
home_probe_new(struct ev *ev, struct pool *pool, const struct servers *servers,
    home_found_fn *found, void *arg)
{
	struct home_probe *p = xcalloc(1, sizeof(*p));

	p->pool = pool;
	p->servers = servers;
	p->timer = ev_timer_new(ev, on_round, p);
	p->found = found;
	p->arg = arg;
	rng_seed_os(&p->rng);
	return p;
}

void
home_probe_free(struct home_probe *p)
{
	if (p == NULL)
		return;
	cancel(p);
	ev_timer_free(p->timer);
	free(p->server);
	free(p);
}
