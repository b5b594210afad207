/*
 * The connections, one for each server.  Calls that come while it is being
 * dialled wait for it.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "rpcd/conn.h"

TAILQ_HEAD(conns, conn);

struct pool {
	struct conns		 conns;
	struct conn_owner	 owner;
	struct dialler		 dialler;
	struct limit_peak	 responses;
	struct shared		*lent;		/* see pool_shared() */
	uint64_t		 seq;
	size_t			 n;
};

static void
on_gone(struct conn *conn, void *arg)
{
	struct pool	*p = arg;

	TAILQ_REMOVE(&p->conns, conn, entry);
	p->n--;
}

struct pool *
pool_new(struct ev *ev, const struct sockaddr_storage *local,
    const struct rpc_tls *tls)
{
	struct pool	*p = xcalloc(1, sizeof(*p));

	p->dialler.ev = ev;
	p->dialler.tls = tls;
	TAILQ_INIT(&p->conns);
	p->owner.gone = on_gone;
	p->owner.arg = p;
	p->owner.response_max = RPC_MESSAGE_MAX;
	p->owner.responses = &p->responses;
	p->owner.lent = &p->lent;
	if (local != NULL) {
		p->dialler.local = *local;
		addr_set_port(&p->dialler.local, 0);
		p->dialler.has_local = true;
	}
	return p;
}

void
pool_set_response_max(struct pool *p, size_t bytes)
{
	p->owner.response_max = bytes;
}

struct shared *
pool_shared(const struct pool *p, const uint8_t *body, size_t len)
{
	return p->lent != NULL && len > 0 &&
	    body + len == p->lent->p + p->lent->len ? p->lent : NULL;
}

void
pool_report(const struct pool *p, struct loop_report *report)
{
	loop_report_peak(report, "rpc_response_size", &p->responses,
	    p->owner.response_max, ev_now(p->dialler.ev));
}

void
pool_free(struct pool *p)
{
	struct conn	*conn;

	if (p == NULL)
		return;
	while ((conn = TAILQ_FIRST(&p->conns)) != NULL) {
		on_gone(conn, p);
		conn_free(conn);
	}
	free(p);
}

/*
 * Once a server is to be called by TLS, a connection to it in clear takes no new
 * calls, and ends when it is idle.
 */
static bool
conn_suits(const struct pool *p, const struct conn *conn,
    const struct server_id *id)
{
	return conn_usable(conn) && (conn->stream == NULL ||
	    stream_is_secure(conn->stream) ||
	    !tls_set_dials(p->dialler.tls->set, id->use_tls));
}

static struct conn *
conn_find(const struct pool *p, const struct server_id *id)
{
	struct conn	*conn;

	TAILQ_FOREACH(conn, &p->conns, entry)
		if (strcmp(conn->id.name, id->name) == 0 &&
		    addr_equal_ip(&conn->id.addr, &id->addr) &&
		    addr_port(&conn->id.addr) == addr_port(&id->addr) &&
		    conn_suits(p, conn, id))
			break;
	return conn;
}

bool
pool_is_connected(const struct pool *p, const struct server_id *id)
{
	const struct conn	*conn = conn_find(p, id);

	return conn != NULL && conn->heard;
}

bool
pool_is_busy(const struct pool *p, const struct server_id *id)
{
	const struct conn	*conn;

	TAILQ_FOREACH(conn, &p->conns, entry)
		if ((id == NULL || strcmp(conn->id.name, id->name) == 0) &&
		    !(TAILQ_EMPTY(&conn->calls) && TAILQ_EMPTY(&conn->waiting)))
			return true;
	return false;
}

static struct conn *
conn_get(struct pool *p, const struct server_id *id)
{
	struct conn	*conn = conn_find(p, id);

	if (conn != NULL)
		return conn;
	conn = conn_dial(&p->dialler, id, &p->owner);
	TAILQ_INSERT_HEAD(&p->conns, conn, entry);
	p->n++;
	return conn;
}

struct pool_call *
pool_call(struct pool *p, const struct server_id *id, const char *method,
    const struct rpc_via *via, const void *body, size_t len, pool_fn *fn,
    void *arg)
{
	struct pool_call	*c = xcalloc(1, sizeof(*c));

	c->method = xstrdup(method);
	if (via != NULL && id->disco)
		c->via = *via;
	c->seq = ++p->seq;
	c->fn = fn;
	c->arg = arg;
	conn_call(conn_get(p, id), c, body, len);
	return c;
}

void
pool_cancel(struct pool_call *c)
{
	conn_cancel(c);
}

bool
pool_call_sent(const struct pool_call *c)
{
	return c->stream != NULL;
}

uint64_t
pool_call_heard_ms(const struct pool_call *c)
{
	return c->conn->heard_ms;
}

void
pool_drop(struct pool *p, const char *server, const char *why)
{
	struct conn	*conn, *next;

	TAILQ_FOREACH_SAFE(conn, &p->conns, entry, next)
		if (strcmp(conn->id.name, server) == 0)
			conn_drop(conn, why);
}

void
pool_set_home(struct pool *p, const struct sockaddr_storage *home)
{
	p->dialler.home = *home;
	addr_set_port(&p->dialler.home, 0);
}

void
pool_set_refused(struct pool *p, void (*fn)(const char *, enum tls_refusal,
    void *), void *arg)
{
	p->dialler.refused = fn;
	p->dialler.arg = arg;
}

void
pool_set_failed(struct pool *p, dial_failed_fn *fn, void *arg)
{
	p->dialler.failed = fn;
	p->dialler.failed_arg = arg;
}

void
pool_set_heard(struct pool *p, void (*fn)(void *), void *arg)
{
	p->owner.heard = fn;
	p->owner.heard_arg = arg;
}

const struct dialler *
pool_dialler(const struct pool *p)
{
	return &p->dialler;
}

size_t
pool_nconns(const struct pool *p)
{
	return p->n;
}
