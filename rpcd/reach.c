/*
 * Servers that cannot be reached by RPC.  See reach.h.
 */
#include <bsd/sys/queue.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "rpcd/reach.h"

/* Plus 1 ms per node, so that a server gets at most 1,000 pings per second. */
#define PING_MS		3000
#define REPORT_MS	8000	/* gossip suspects a dead server sooner */
#define OUTAGES_MAX	32

/* A server to which the last connection has failed. */
struct outage {
	LIST_ENTRY(outage)	 entry;
	struct reach		*reach;
	char			*name, *dc, *why;
	struct ev_timer		*timer;		/* until the next ping */
	struct pool_call	*ping;		/* NULL: none is under way */
	uint64_t		 first_ms, last_ms;	/* of the failures */
	enum condition_kind	 kind;
};

struct reach {
	LIST_HEAD(, outage)	 outages;
	size_t			 n;
	struct ev		*ev;
	struct pool		*pool;
	const struct servers	*servers;
};

static void
outage_free(struct outage *o)
{
	LIST_REMOVE(o, entry);
	o->reach->n--;
	if (o->ping != NULL)
		pool_cancel(o->ping);
	ev_timer_free(o->timer);
	free(o->name);
	free(o->dc);
	free(o->why);
	free(o);
}

/* Returns the server, or NULL if gossip has doubts about it. */
static const struct server_id *
live_server(const struct reach *r, const char *dc, const char *name)
{
	const struct server_id	*id = servers_find_in(r->servers, dc, name);

	return id != NULL && !id->suspect ? id : NULL;
}

static void
ping_later(struct outage *o)
{
	ev_timer_set(o->timer, PING_MS + servers_nodes(o->reach->servers));
}

static void
on_pong(enum pool_result res, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct outage	*o = arg;

	(void)error;
	(void)body;
	(void)len;
	o->ping = NULL;
	if (res == POOL_OK || res == POOL_ERROR)
		outage_free(o);
	else
		ping_later(o);
}

static void
on_timer(void *arg)
{
	static const uint8_t	 empty = 0x80;
	struct outage		*o = arg;
	const struct server_id	*id = live_server(o->reach, o->dc, o->name);

	if (id == NULL)
		outage_free(o);
	else
		o->ping = pool_call(o->reach->pool, id, "Status.Ping", NULL,
		    &empty, 1, on_pong, o);
}

static struct outage *
outage_get(struct reach *r, const struct server_id *id)
{
	struct outage	*o;

	LIST_FOREACH(o, &r->outages, entry)
		if (strcmp(o->name, id->name) == 0)
			return o;
	if (r->n == OUTAGES_MAX)
		return NULL;
	o = xcalloc(1, sizeof(*o));
	o->reach = r;
	o->name = xstrdup(id->name);
	o->dc = xstrdup(id->dc);
	o->first_ms = ev_now(r->ev);
	o->timer = ev_timer_new(r->ev, on_timer, o);
	ping_later(o);
	LIST_INSERT_HEAD(&r->outages, o, entry);
	r->n++;
	return o;
}

static void
on_failed(const struct server_id *id, enum condition_kind kind, const char *why,
    void *arg)
{
	struct reach	*r = arg;
	struct outage	*o;

	if (id->name == NULL || live_server(r, id->dc, id->name) == NULL ||
	    (o = outage_get(r, id)) == NULL)
		return;
	o->kind = kind;
	o->last_ms = ev_now(r->ev);
	str_set(&o->why, why);
}

static bool
has_outage(const struct server_id *id, void *arg)
{
	const struct reach	*r = arg;
	const struct outage	*o;

	LIST_FOREACH(o, &r->outages, entry)
		if (strcmp(o->name, id->name) == 0)
			return true;
	return false;
}

static void
report_datacenter(const char *dc, size_t servers, void *arg)
{
	(void)arg;
	condition_set(CONDITION_DATACENTER_UNREACHABLE, dc, "The WAN pool "
	    "lists %zu server%s there, and none responds to both gossip and "
	    "RPC.", servers, servers == 1 ? "" : "s");
}

/* In a large cluster, other calls find the server long before a ping does. */
void
reach_report(struct reach *r)
{
	struct outage		*o, *next;
	const struct server_id	*id;

	LIST_FOREACH_SAFE(o, &r->outages, entry, next) {
		if ((id = live_server(r, o->dc, o->name)) == NULL)
			continue;
		if (pool_is_connected(r->pool, id))
			outage_free(o);
		else if (o->last_ms >= o->first_ms + REPORT_MS)
			condition_set(o->kind, o->name, "Gossip lists the "
			    "server as alive, but RPC connections to it keep "
			    "failing: %s.", o->why);
	}
	servers_each_cut_off(r->servers, has_outage, report_datacenter, r);
}

struct reach *
reach_new(struct ev *ev, struct pool *pool, const struct servers *servers)
{
	struct reach	*r = xcalloc(1, sizeof(*r));

	LIST_INIT(&r->outages);
	r->ev = ev;
	r->pool = pool;
	r->servers = servers;
	pool_set_failed(pool, on_failed, r);
	return r;
}

void
reach_free(struct reach *r)
{
	struct outage	*o, *next;

	if (r == NULL)
		return;
	pool_set_failed(r->pool, NULL, NULL);
	LIST_FOREACH_SAFE(o, &r->outages, entry, next)
		outage_free(o);
	free(r);
}
