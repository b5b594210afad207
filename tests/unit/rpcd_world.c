/*
 * See rpcd_world.h.
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/log.h"
#include "tests/unit/common_unit.h"
#include "tests/unit/rpcd_world.h"

/* ---- the stand-in ---- */

static void
catalogd_call(struct world *w, struct ipc *ipc, const struct imsg *m)
{
	struct msg_call	 c;
	const uint8_t	*body;
	size_t		 len;

	ck_assert_int_eq(call_read(m, &c, &body, &len), 0);
	ck_assert_uint_eq(c.target, CALL_HERE);
	w->flags = (unsigned)c.flags;
	w->witness = c.witness;
	w->nasked++;
	w->asked = m->id;
	if (strcmp(c.method, ECHO) == 0 || strcmp(c.method, ECHO_WRITE) == 0)
		call_answer(ipc, m->id, body, len);
	else if (w->leaderless && strcmp(c.method, "Status.Leader") == 0)
		call_answer(ipc, m->id, (const uint8_t *)"\xa0", 1);
	else if (strcmp(c.method, SILENT) == 0 ||
	    strcmp(c.method, SILENT_WRITE) == 0)
		;
	else if (strcmp(c.method, FAIL) == 0)
		call_error(ipc, m->id, "it failed");
	else
		call_error(ipc, m->id, "rpc: can't find method %s", c.method);
	schema_clear(&msg_call_schema, &c);
}

static void
on_catalogd(struct ipc *ipc, const struct imsg *m, void *arg)
{
	struct world	*w = arg;

	if (m == NULL)
		return;
	if (m->type == IMSG_CALL)
		catalogd_call(w, ipc, m);
	else if (m->type == IMSG_CANCEL) {
		w->ncancelled++;
		ev_stop(w->ev);
	}
}

static void
on_rpcd(struct ipc *ipc, const struct imsg *m, void *arg)
{
	struct world	*w = arg;

	(void)ipc;
	if (m != NULL && m->type == IMSG_ANSWER)
		(void)calls_answer(w->calls, m);
}

/* ---- the world ---- */

static void
on_answer(uint32_t id, enum call_status status, const char *error,
    const uint8_t *body, size_t len, void *arg)
{
	struct world	*w = arg;
	struct answer	*a = &w->answers[id];

	ck_assert(!a->there);
	a->there = true;
	a->status = status;
	a->error = xstrdup(error);
	a->body = xmalloc(len + 1);
	if (len > 0)
		memcpy(a->body, body, len);
	a->len = len;
	if (++w->nanswers == w->want)
		ev_stop(w->ev);
}

void
world_server(struct world *w, const char *dc, const char *name,
    uint16_t port)
{
	struct member	 m;
	char		 text[16];

	memset(&m, 0, sizeof(m));
	str_set(&m.name, name);
	str_set(&m.addr, "127.0.0.1");
	m.status = MEMBER_ALIVE;
	(void)snprintf(text, sizeof(text), "%u", port);
	strmap_put(&m.tags, "role", "consul");
	strmap_put(&m.tags, "dc", str_or(dc, "dc1"));
	m.wan = dc != NULL;
	m.suspect = w->suspect;
	strmap_put(&m.tags, "port", text);
	strmap_put(&m.tags, "vsn", "2");
	strmap_put(&m.tags, "build", "1.8.7:x");
	if (!w->consul)
		strmap_put(&m.tags, "disco", "0.1.0");
	servers_member(w->servers, &m);
	schema_clear(&member_schema, &m);
}

struct sockaddr_in
world_addr(const struct world *w)
{
	return (struct sockaddr_in){
		.sin_family = AF_INET, .sin_port = htons(w->port),
		.sin_addr = { htonl(INADDR_LOOPBACK) }
	};
}

static int
listen_any(struct world *w)
{
	struct sockaddr_in	 addr = world_addr(w);
	socklen_t		 len = sizeof(addr);
	int			 fd;

	fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	ck_assert_int_eq(bind(fd, (struct sockaddr *)&addr, len), 0);
	ck_assert_int_eq(listen(fd, 128), 0);
	ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&addr, &len), 0);
	w->port = ntohs(addr.sin_port);
	return fd;
}

struct world *
world_new(void)
{
	struct world	*w = xcalloc(1, sizeof(*w));
	int		 sv[2];

	log_init("test");
	log_set_level(LOG_L_ERR);
	unit_clock_start();
	w->ev = ev_new();
	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC |
	    SOCK_NONBLOCK, 0, sv), 0);
	w->rpcd_end = ipc_new(w->ev, sv[0], PROC_RPCD, PROC_CATALOGD, on_rpcd,
	    w);
	w->catalogd_end = ipc_new(w->ev, sv[1], PROC_CATALOGD, PROC_RPCD,
	    on_catalogd, w);
	w->calls = calls_new(w->ev);
	calls_link(w->calls, w->rpcd_end);
	w->serve = serve_new(w->ev, w->calls, &w->tls);
	serve_catalog_up(w->serve, true);
	serve_listen(w->serve, listen_any(w));
	w->servers = servers_new("dc1");
	world_server(w, NULL, "s1", w->port);
	w->pool = pool_new(w->ev, NULL, &w->tls);
	w->forward = forward_new(w->ev, w->pool, w->servers, on_answer, w);
	return w;
}

void
world_free(struct world *w)
{
	size_t	 i;

	forward_free(w->forward);
	pool_free(w->pool);
	servers_free(w->servers);
	serve_free(w->serve);
	calls_free(w->calls);
	ipc_free(w->rpcd_end);
	ipc_free(w->catalogd_end);
	ev_free(w->ev);
	for (i = 0; i < ANSWERS_MAX; i++) {
		free(w->answers[i].error);
		free(w->answers[i].body);
	}
	free(w);
}

void
world_call(struct world *w, uint32_t id, const char *method, enum call_target t,
    unsigned flags, const void *body, size_t len)
{
	struct msg_call	 m;
	char		 name[64], server[] = "s1", dc[] = "dc2";

	memset(&m, 0, sizeof(m));
	(void)snprintf(name, sizeof(name), "%s", method);
	m.method = name;
	m.target = t;
	m.flags = flags;
	m.witness = w->to_send;
	m.server = server;
	m.datacenter = dc;
	forward_call(w->forward, id, &m, body, len);
}

void
world_run(struct world *w, size_t want)
{
	w->want = want;
	unit_loop(w->ev, UNIT_HANG_MS);
	ck_assert_uint_eq(w->nanswers, want);
}

void
world_await_call(struct world *w)
{
	while (w->nasked == 0)
		unit_loop(w->ev, 10);
	ck_assert_uint_eq(w->nasked, 1);
}

int
world_connect(const struct world *w)
{
	struct sockaddr_in	 addr = world_addr(w);
	int			 fd;

	fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	ck_assert_int_eq(connect(fd, (struct sockaddr *)&addr, sizeof(addr)),
	    0);
	return fd;
}
