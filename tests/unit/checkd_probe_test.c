/*
 * checkd's probes against a small server over loopback, and the set of checks
 * above them.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <net/if.h>
#include <netinet/in.h>
#include <sched.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/limit.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "checkd/checks.h"
#include "checkd/outcome.h"
#include "tests/unit/common_unit.h"

struct world {
	struct ev	*ev;
	struct hosts	*hosts;
	struct prober	 prober;
	uint16_t	 port, dead;
	pid_t		 server;
	char		*status, *output;
	size_t		 nresults, want;
	struct checks	*checks;
	struct ipc	*execd_end, *checkd_end;
	struct strs	 ran;		/* commands that execd was given */
};

/* ---- the server ---- */

static void
respond(int fd, const char *path, const char *head)
{
	char	 buf[21000];
	int	 n = 0, i;

	if (strcmp(path, "/ok") == 0)
		n = snprintf(buf, sizeof(buf),
		    "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok");
	else if (strcmp(path, "/429") == 0)
		n = snprintf(buf, sizeof(buf),
		    "HTTP/1.1 429 Too Many\r\nContent-Length: 0\r\n\r\n");
	else if (strcmp(path, "/loop") == 0)
		n = snprintf(buf, sizeof(buf), "HTTP/1.1 302 Found\r\n"
		    "Location: /loop\r\nContent-Length: 0\r\n\r\n");
	else if (strcmp(path, "/long") == 0)
		n = snprintf(buf, sizeof(buf), "HTTP/1.1 302 Found\r\n"
		    "Location: /%020000d\r\nContent-Length: 0\r\n\r\n", 0);
	else if (strcmp(path, "/login") == 0)
		n = snprintf(buf, sizeof(buf), "HTTP/1.1 302 Found\r\n"
		    "Location: /ok?%010000d\r\nContent-Length: 0\r\n\r\n", 0);
	else if (strncmp(path, "/ok?0", 5) == 0)
		n = snprintf(buf, sizeof(buf), "HTTP/1.1 200 OK\r\n"
		    "Content-Length: 7\r\n\r\nwelcome");
	else if (strcmp(path, "/wordy") == 0)
		n = snprintf(buf, sizeof(buf), "HTTP/1.1 302 Found\r\n"
		    "Location: http://127.0.0.1:1/%08000d\r\n"
		    "Content-Length: 0\r\n\r\n", 0);
	else if (strcmp(path, "/away") == 0)
		n = snprintf(buf, sizeof(buf), "HTTP/1.1 302 Found\r\n"
		    "Location: /head\r\nContent-Length: 0\r\n\r\n");
	else if (strcmp(path, "/far") == 0)
		n = snprintf(buf, sizeof(buf), "HTTP/1.1 302 Found\r\n"
		    "Location: http://127.0.0.2:1/\r\n"
		    "Content-Length: 0\r\n\r\n");
	else if (strncmp(path, "/to/", 4) == 0)
		n = snprintf(buf, sizeof(buf), "HTTP/1.1 302 Found\r\n"
		    "Location: http://%s\r\n\r\n", path + 4);
	else if (strcmp(path, "/nowhere") == 0)
		n = snprintf(buf, sizeof(buf), "HTTP/1.1 302 Found\r\n"
		    "Content-Length: 0\r\n\r\n");
	else if (strcmp(path, "/part") == 0)
		n = snprintf(buf, sizeof(buf), "HTTP/1.1 200 OK\r\n"
		    "Content-Length: 100\r\n\r\npart");
	else if (strcmp(path, "/head") == 0)
		n = snprintf(buf, sizeof(buf), "HTTP/1.1 200 OK\r\n"
		    "Content-Length: %zu\r\n\r\n%s", strlen(head), head);
	else if (strcmp(path, "/big") == 0) {
		n = snprintf(buf, sizeof(buf),
		    "HTTP/1.1 200 OK\r\nContent-Length: 8000\r\n\r\n");
		for (i = 0; i < 800; i++)
			n += snprintf(buf + n, sizeof(buf) - (size_t)n,
			    "%09d\n", i);
	} else if (strcmp(path, "/hang") == 0)
		(void)!read(fd, buf, 1);	/* until the client closes */
	if (n > 0)
		(void)!write(fd, buf, (size_t)n);
}

static void __attribute__((noreturn))
serve(int fd)
{
	char	 head[16384], path[256];
	ssize_t	 n;
	int	 c;

	signal(SIGCHLD, SIG_IGN);
	for (;;) {
		if ((c = accept(fd, NULL, NULL)) == -1)
			_exit(1);
		if (fork() != 0) {
			close(c);
			continue;
		}
		n = read(c, head, sizeof(head) - 1);
		head[n > 0 ? n : 0] = '\0';
		if (sscanf(head, "%*s %255s", path) == 1)
			respond(c, path, head);
		_exit(0);
	}
}

static int
listen_any(uint16_t *port)
{
	struct sockaddr_in	 a;
	socklen_t		 len = sizeof(a);
	int			 fd = socket(AF_INET, SOCK_STREAM |
				    SOCK_CLOEXEC, 0);

	memset(&a, 0, sizeof(a));
	a.sin_family = AF_INET;
	a.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	ck_assert_int_eq(bind(fd, (struct sockaddr *)&a, len), 0);
	ck_assert_int_eq(listen(fd, 64), 0);
	ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&a, &len), 0);
	*port = ntohs(a.sin_port);
	return fd;
}

/* ---- the world ---- */

static void
on_checkd(struct ipc *ipc, const struct imsg *m, void *arg)
{
	struct world	*w = arg;

	(void)ipc;
	if (m != NULL && m->type == IMSG_EXITED)
		scripts_exited(w->prober.scripts, m);
}

/* A stand-in for execd: every command says "ran" and exits with 1. */
static void
on_execd(struct ipc *ipc, const struct imsg *m, void *arg)
{
	struct world		*w = arg;
	struct msg_run		 run;
	struct msg_exited	 e;
	const char		*err;

	if (m == NULL)
		return;
	ck_assert_int_eq(schema_decode_all(&msg_run_schema, m->body, m->len,
	    &run, &err), 0);
	strs_add(&w->ran, run.args.item[0]);
	memset(&e, 0, sizeof(e));
	e.end = RUN_EXIT;
	e.code = 1;
	e.total = 3;
	bytes_set(&e.output, "ran", 3);
	ipc_send_schema(ipc, IMSG_EXITED, m->id, &msg_exited_schema, &e);
	schema_clear(&msg_exited_schema, &e);
	schema_clear(&msg_run_schema, &run);
}

static void
on_checks_result(const struct msg_result *r, void *arg)
{
	struct world	*w = arg;

	str_set(&w->status, r->status);
	str_set(&w->output, r->output);
	if (++w->nresults == w->want)
		ev_stop(w->ev);
}

static bool congested;

static bool
is_congested(void *arg)
{
	(void)arg;
	return congested;
}

static void
world_init(struct world *w)
{
	int	 fd, sv[2];

	log_init("test");
	log_set_level(LOG_L_ERR);
	memset(w, 0, sizeof(*w));
	fd = listen_any(&w->dead);
	close(fd);
	fd = listen_any(&w->port);
	if ((w->server = fork()) == 0)
		serve(fd);
	close(fd);
	w->ev = ev_new();
	w->hosts = hosts_load(NULL);
	w->prober.net.ev = w->ev;
	w->prober.net.resolver = resolver_new(w->hosts);
	w->prober.net.trust = trust_new(-1);
	w->prober.net.guard = mesh_guard_new();
	w->prober.net.poller = poller_new(w->ev);
	w->prober.outbox = outbox_new(w->ev, is_congested, NULL);
	w->prober.scripts = scripts_new();
	w->checks = checks_new(w->ev, &w->prober, 1, on_checks_result, w);
	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC |
	    SOCK_NONBLOCK, 0, sv), 0);
	w->checkd_end = ipc_new(w->ev, sv[0], PROC_CHECKD, PROC_EXECD,
	    on_checkd, w);
	w->execd_end = ipc_new(w->ev, sv[1], PROC_EXECD, PROC_CHECKD,
	    on_execd, w);
	scripts_link(w->prober.scripts, w->checkd_end);
}

static void
world_clear(struct world *w)
{
	kill(w->server, SIGKILL);
	waitpid(w->server, NULL, 0);
	checks_free(w->checks);
	scripts_free(w->prober.scripts);
	resolver_free(w->prober.net.resolver);
	trust_free(w->prober.net.trust);
	mesh_guard_free(w->prober.net.guard);
	outbox_free(w->prober.outbox);
	poller_free(w->prober.net.poller);
	nets_clear(&w->prober.net.allow);
	hosts_free(w->hosts);
	ipc_free(w->checkd_end);
	ipc_free(w->execd_end);
	ev_free(w->ev);
	strs_clear(&w->ran);
	free(w->status);
	free(w->output);
}

static void
spin(struct world *w, size_t want, uint64_t ms)
{
	w->want = want;
	unit_loop(w->ev, ms);
}

static void
on_probe(const char *status, const char *output, void *arg)
{
	struct world	*w = arg;

	str_set(&w->status, str_or(status, "none"));
	str_set(&w->output, output);
	ev_stop(w->ev);
}

static void
probe(struct world *w, const struct msg_check *c)
{
	(void)probe_start(&w->prober, c, on_probe, w);
	ck_assert_ptr_null(w->output);
	spin(w, 0, UNIT_HANG_MS);
}

/* It is to look at that. */
static void
aim(struct msg_check *c, enum check_kind kind, const char *target)
{
	c->kind = kind;
	str_set(&c->target, target);
	if (c->timeout == 0)
		c->timeout = 60 * NS_PER_S;
}

static void
http(struct world *w, struct msg_check *c, const char *path)
{
	char	 url[128];

	(void)snprintf(url, sizeof(url), "http://127.0.0.1:%u%s", w->port,
	    path);
	aim(c, CHECK_HTTP, url);
	free(w->output);
	w->output = NULL;
	probe(w, c);
}

static bool
ends_with(const char *s, const char *end)
{
	size_t	 a = strlen(s), b = strlen(end);

	return a >= b && strcmp(s + a - b, end) == 0;
}

/* ---- probes ---- */

START_TEST(http_status_decides)
{
	struct world	 w;
	struct msg_check c;
	char		 want[160];

	world_init(&w);
	memset(&c, 0, sizeof(c));
	http(&w, &c, "/ok");
	ck_assert_str_eq(w.status, "passing");
	(void)snprintf(want, sizeof(want),
	    "HTTP GET http://127.0.0.1:%u/ok: 200 OK Output: ok", w.port);
	ck_assert_str_eq(w.output, want);
	http(&w, &c, "/429");
	ck_assert_str_eq(w.status, "warning");
	http(&w, &c, "/away");
	ck_assert_str_eq(w.status, "critical");
	ck_assert_ptr_nonnull(strstr(w.output, "/away: 302 Found Output: "));
	c.follow_redirects = true;
	http(&w, &c, "/away");
	ck_assert_str_eq(w.status, "passing");
	http(&w, &c, "/nowhere");
	ck_assert_str_eq(w.status, "critical");
	ck_assert(ends_with(w.output, "302 response missing Location header"));
	http(&w, &c, "/loop");
	ck_assert_str_eq(w.output, "Get \"/loop\": stopped after 10 redirects");
	http(&w, &c, "/empty");
	ck_assert(ends_with(w.output, "/empty\": EOF"));
	schema_clear(&msg_check_schema, &c);
	world_clear(&w);
}
END_TEST

START_TEST(redirect_leads_only_to_allowed_targets)
{
	struct world	 w;
	struct msg_check c;

	world_init(&w);
	memset(&c, 0, sizeof(c));
	c.follow_redirects = true;
	ck_assert_int_eq(nets_add(&w.prober.net.allow, "127.0.0.1/32"), 0);
	http(&w, &c, "/away");
	ck_assert_str_eq(w.status, "passing");
	http(&w, &c, "/far");
	ck_assert_str_eq(w.status, "critical");
	ck_assert_str_eq(w.output, "Get \"http://127.0.0.2:1/\": dial tcp "
	    "127.0.0.2: not in check_allow_targets");
	schema_clear(&msg_check_schema, &c);
	world_clear(&w);
}
END_TEST

START_TEST(no_form_of_url_escapes_the_allowed_targets)
{
	static const char *const	 hosts[] = {
		"[::1%25lo]:1", "[::ffff:127.0.0.2]:1", "0.0.0.0:1",
		"127.0.0.1@a@127.0.0.2:1", "me:127.0.0.1:1@127.0.0.2:1"
	};
	struct world			 w;
	struct msg_check		 c;
	char				 text[64];
	size_t				 i;

	world_init(&w);
	memset(&c, 0, sizeof(c));
	c.follow_redirects = true;
	ck_assert_int_eq(nets_add(&w.prober.net.allow, "127.0.0.1/32"), 0);
	for (i = 0; i < NELEM(hosts); i++) {
		(void)snprintf(text, sizeof(text), "/to/%s", hosts[i]);
		http(&w, &c, text);
		ck_assert_msg(ends_with(w.output, "not in check_allow_targets"),
		    "%s", w.output);
		(void)snprintf(text, sizeof(text), "https://%s", hosts[i]);
		aim(&c, CHECK_HTTP, text);
		str_set(&w.output, NULL);
		probe(&w, &c);
		ck_assert_msg(ends_with(w.output, "not in check_allow_targets"),
		    "%s", w.output);
	}
	schema_clear(&msg_check_schema, &c);
	world_clear(&w);
}
END_TEST

static void
add_port(struct mesh_ports *list, const char *service, const char *address,
    enum port_role role)
{
	struct mesh_port	*port = VEC_ADD(&list->ports);

	port->owner = xstrdup(service);
	port->address = xstrdup(address);
	port->role = role;
	port->proxyd = true;
}

static bool
is_refused(const struct mesh_guard *guard, const char *service,
    const char *host, uint16_t port)
{
	struct msg_check	 c = { .kind = CHECK_HTTP };
	struct sockaddr_storage	 to;
	bool			 refused;

	c.owner = xstrdup(service);
	c.service_id = xstrdup(service);
	ck_assert_int_eq(addr_parse(host, port, &to), 0);
	refused = mesh_guard_refusal(guard, &c, &to) != NULL;
	schema_clear(&msg_check_schema, &c);
	return refused;
}

START_TEST(claim_on_another_loopback_address_opens_no_port)
{
	static const char *const	 hosts[] = {
		"127.0.0.1", "::1", "::ffff:127.0.0.1", "0.0.0.0", "::",
		"::ffff:0.0.0.0"
	};
	struct mesh_guard		*guard = mesh_guard_new();
	struct mesh_ports		 list = { 0 };

	add_port(&list, "web", "127.0.0.1:8080", PORT_TARGET);
	add_port(&list, "ads", "127.0.0.2:8080", PORT_TARGET);
	add_port(&list, "web", "[::1]:8081", PORT_UPSTREAM);
	add_port(&list, "ads", "127.0.0.2:8081", PORT_UPSTREAM);
	add_port(&list, "web", "127.0.0.1:8082", PORT_UPSTREAM);
	add_port(&list, "ads", "127.0.0.2:8082", PORT_UPSTREAM);
	mesh_guard_set(guard, &list);
	for (uint16_t port = 8080; port <= 8082; port++) {
		for (size_t i = 0; i < NELEM(hosts); i++) {
			ck_assert_msg(is_refused(guard, "ads", hosts[i], port),
			    "ads reaches port %u of %s", port, hosts[i]);
			ck_assert(!is_refused(guard, "web", hosts[i], port));
		}
		ck_assert(!is_refused(guard, "ads", "127.0.0.2", port));
	}
	mesh_guard_free(guard);
}
END_TEST

START_TEST(http_request_is_as_configured)
{
	struct world	 w;
	struct msg_check c;
	struct strs_pair pair = { 0 };

	world_init(&w);
	memset(&c, 0, sizeof(c));
	str_set(&c.method, "PUT");
	str_set(&c.body, "the body");
	pair.key = xstrdup("X-Key");
	strs_add(&pair.val, "one");
	strs_add(&pair.val, "two");
	c.header.item = xmalloc(sizeof(pair));
	c.header.item[0] = pair;
	c.header.n = 1;
	c.header.set = true;
	http(&w, &c, "/head");
	ck_assert_ptr_nonnull(strstr(w.output, "PUT /head HTTP/1.1\r\n"));
	ck_assert_ptr_nonnull(strstr(w.output, "\r\nX-Key: one\r\n"));
	ck_assert_ptr_nonnull(strstr(w.output, "\r\nX-Key: two\r\n"));
	ck_assert_ptr_nonnull(strstr(w.output,
	    "\r\nUser-Agent: Consul Health Check\r\n"));
	ck_assert_ptr_nonnull(strstr(w.output, "\r\nContent-Length: 8\r\n"));
	ck_assert_ptr_null(strstr(w.output, "Content-Type"));
	ck_assert_ptr_null(strstr(w.output, "Expect"));
	ck_assert(ends_with(w.output, "\r\n\r\nthe body"));
	/* After a redirect it is a plain GET. */
	c.follow_redirects = true;
	http(&w, &c, "/away");
	ck_assert_ptr_nonnull(strstr(w.output, "GET /head HTTP/1.1\r\n"));
	ck_assert_ptr_nonnull(strstr(w.output, "\r\nX-Key: two\r\n"));
	ck_assert_ptr_null(strstr(w.output, "the body"));
	/* The name counts for each value. */
	for (int i = 0; i < 8000; i++)
		strs_add(&c.header.item[0].val, "");
	http(&w, &c, "/head");
	ck_assert(ends_with(w.output, "headers exceed 64 KiB"));
	/* A header cannot smuggle another. */
	free(c.header.item[0].val.item[0]);
	c.header.item[0].val.item[0] = xstrdup("one\r\nEvil: yes");
	http(&w, &c, "/head");
	ck_assert(ends_with(w.output, "invalid header field value"));
	schema_clear(&msg_check_schema, &c);
	world_clear(&w);
}
END_TEST

START_TEST(http_keeps_the_end_of_a_long_body)
{
	struct world	 w;
	struct msg_check c;

	world_init(&w);
	memset(&c, 0, sizeof(c));
	c.output_max = 20;
	http(&w, &c, "/big");
	ck_assert(ends_with(w.output,
	    "200 OK Output: 000000798\n000000799\n"));
	/* A server cannot enlarge the output with a redirect either. */
	c.follow_redirects = true;
	http(&w, &c, "/long");
	ck_assert(ends_with(w.output, "URL exceeds 15 KiB"));
	http(&w, &c, "/login");
	ck_assert(ends_with(w.output, "200 OK Output: welcome"));
	http(&w, &c, "/wordy");
	ck_assert_uint_eq(strlen(w.output), 20 + 4096 + strlen(" ..."));
	schema_clear(&msg_check_schema, &c);
	world_clear(&w);
}
END_TEST

START_TEST(http_runs_out_of_time)
{
	struct world	 w;
	struct msg_check c;

	world_init(&w);
	memset(&c, 0, sizeof(c));
	c.timeout = 200 * NS_PER_MS;
	http(&w, &c, "/hang");
	ck_assert_str_eq(w.status, "critical");
	ck_assert(ends_with(w.output, "/hang\": context deadline exceeded "
	    "(Client.Timeout exceeded while awaiting headers)"));
	/* The head was there, so its status counts.  It may need more time. */
	do {
		c.timeout *= 2;
		http(&w, &c, "/part");
	} while (strcmp(w.status, "passing") != 0 &&
	    c.timeout < UNIT_HANG_MS * NS_PER_MS);
	ck_assert_str_eq(w.status, "passing");
	ck_assert(ends_with(w.output, "200 OK Output: part"));
	schema_clear(&msg_check_schema, &c);
	world_clear(&w);
}
END_TEST

START_TEST(nobody_listens)
{
	struct world	 w;
	struct msg_check c;
	char		 text[64], want[160];

	world_init(&w);
	memset(&c, 0, sizeof(c));
	(void)snprintf(text, sizeof(text), "127.0.0.1:%u", w.dead);
	aim(&c, CHECK_TCP, text);
	probe(&w, &c);
	ck_assert_str_eq(w.status, "critical");
	(void)snprintf(want, sizeof(want),
	    "dial tcp %s: connect: connection refused", text);
	ck_assert_str_eq(w.output, want);
	(void)snprintf(text, sizeof(text), "http://127.0.0.1:%u/", w.dead);
	aim(&c, CHECK_HTTP, text);
	free(w.output);
	w.output = NULL;
	probe(&w, &c);
	ck_assert_int_eq(strncmp(w.output, "Get \"http://127.0.0.1:", 22), 0);
	ck_assert(ends_with(w.output, want));
	schema_clear(&msg_check_schema, &c);
	world_clear(&w);
}
END_TEST

/*
 * A network of our own, where loopback is all there is.  A container may make one
 * and have no right to use it.
 */
static bool
own_network(void)
{
	struct ifreq	 r;
	int		 fd;
	bool		 up;

	if (unshare(CLONE_NEWNET) == -1)
		return false;
	memset(&r, 0, sizeof(r));
	memcpy(r.ifr_name, "lo", 3);
	r.ifr_flags = IFF_UP | IFF_RUNNING;
	fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	up = ioctl(fd, SIOCSIFFLAGS, &r) == 0;
	ck_assert(up || errno == EPERM);
	close(fd);
	return up;
}

START_TEST(a_connection_to_itself_is_none)
{
	struct world	 w;
	struct msg_check c;
	char		 text[64];
	FILE		*f;

	if (unit_skip_if(!own_network(), "needs root for a network namespace"))
		return;
	world_init(&w);
	memset(&c, 0, sizeof(c));
	/* A client gets the port that it connects to. */
	f = fopen("/proc/sys/net/ipv4/ip_local_port_range", "w");
	if (f == NULL || fprintf(f, "%u %u", w.dead, w.dead) < 0 ||
	    fclose(f) != 0) {
		world_clear(&w);
		return;
	}
	(void)snprintf(text, sizeof(text), "127.0.0.1:%u", w.dead);
	aim(&c, CHECK_TCP, text);
	probe(&w, &c);
	ck_assert_str_eq(w.status, "critical");
	ck_assert(ends_with(w.output, "connect: connection refused"));
	schema_clear(&msg_check_schema, &c);
	world_clear(&w);
}
END_TEST

START_TEST(tcp_connects_by_name_on_any_address)
{
	struct world	 w;
	struct msg_check c;
	char		 text[64], want[128];

	world_init(&w);
	memset(&c, 0, sizeof(c));
	/* The server is on 127.0.0.1 alone; ::1 refuses. */
	(void)snprintf(text, sizeof(text), "localhost:%u", w.port);
	aim(&c, CHECK_TCP, text);
	probe(&w, &c);
	ck_assert_str_eq(w.status, "passing");
	(void)snprintf(want, sizeof(want), "TCP connect %s: Success", text);
	ck_assert_str_eq(w.output, want);
	schema_clear(&msg_check_schema, &c);
	world_clear(&w);
}
END_TEST

START_TEST(unknown_name_without_dnsd_fails)
{
	struct world	 w;
	struct msg_check c;

	world_init(&w);
	memset(&c, 0, sizeof(c));
	aim(&c, CHECK_TCP, "nosuch.invalid:80");
	probe(&w, &c);
	ck_assert_str_eq(w.output, "dial tcp: lookup nosuch.invalid: "
	    "dnsd is being restarted");
	schema_clear(&msg_check_schema, &c);
	world_clear(&w);
}
END_TEST

START_TEST(script_goes_to_execd)
{
	struct world	 w;
	struct msg_check c;

	world_init(&w);
	memset(&c, 0, sizeof(c));
	aim(&c, CHECK_SCRIPT, NULL);
	strs_add(&c.args, "/bin/thing");
	probe(&w, &c);
	ck_assert_str_eq(w.status, "warning");
	ck_assert_str_eq(w.output, "ran");
	ck_assert(strs_has(&w.ran, "/bin/thing"));
	/* Without execd there is no result at all. */
	scripts_link(w.prober.scripts, NULL);
	free(w.output);
	w.output = NULL;
	probe(&w, &c);
	ck_assert_str_eq(w.status, "none");
	schema_clear(&msg_check_schema, &c);
	world_clear(&w);
}
END_TEST

START_TEST(cancelled_probe_says_nothing)
{
	struct world	 w;
	struct msg_check c;
	struct probe	*p;
	char		 url[64];

	world_init(&w);
	memset(&c, 0, sizeof(c));
	(void)snprintf(url, sizeof(url), "http://127.0.0.1:%u/hang", w.port);
	aim(&c, CHECK_HTTP, url);
	p = probe_start(&w.prober, &c, on_probe, &w);
	spin(&w, 0, 100);
	probe_cancel(p);
	p = probe_start(&w.prober, &c, on_probe, &w);
	probe_cancel(p);
	spin(&w, 0, 100);
	ck_assert_ptr_null(w.status);
	schema_clear(&msg_check_schema, &c);
	world_clear(&w);
}
END_TEST

/* ---- the set ---- */

static void
set(struct world *w, const char *id, uint16_t port, int64_t interval_ms)
{
	struct msg_check	 c;
	char			 text[64];

	memset(&c, 0, sizeof(c));
	str_set(&c.id, id);
	(void)snprintf(text, sizeof(text), "127.0.0.1:%u", port);
	aim(&c, CHECK_TCP, text);
	c.interval = interval_ms * NS_PER_MS;
	checks_set(w->checks, &c);
	schema_clear(&msg_check_schema, &c);
}

START_TEST(result_is_told_once_while_it_stays)
{
	struct world	 w;

	world_init(&w);
	set(&w, "a", w.port, 20);
	spin(&w, 1, UNIT_HANG_MS);
	spin(&w, 99, 500);
	ck_assert_uint_eq(w.nresults, 1);
	ck_assert_str_eq(w.status, "passing");
	world_clear(&w);
}
END_TEST

/* Returns the number of connections that a listener has queued. */
static unsigned
count_connections(int fd)
{
	struct pollfd	 p = { fd, POLLIN, 0 };
	unsigned	 n;

	for (n = 0; poll(&p, 1, 0) == 1; n++)
		ck_assert_int_eq(close(accept(fd, NULL, NULL)), 0);
	return n;
}

START_TEST(only_the_second_timeout_of_a_restored_check_counts)
{
	struct world	 w;
	struct msg_check c;
	uint16_t	 port;
	int		 fd;

	for (unsigned restored = 0; restored <= 1; restored++) {
		world_init(&w);
		fd = listen_any(&port);
		c = (struct msg_check){ .id = xstrdup("a"), .kind = CHECK_HTTP,
		    .status = xstrdup("passing"), .unconfirmed = restored,
		    .interval = NS_PER_S, .timeout = 500 * NS_PER_MS };
		xasprintf(&c.target, "http://127.0.0.1:%u/", port);
		checks_set(w.checks, &c);
		spin(&w, 1, UNIT_HANG_MS);
		ck_assert_pstr_eq(w.status, "critical");
		ck_assert_uint_eq(count_connections(fd), 1 + restored);
		close(fd);
		world_clear(&w);
	}
}
END_TEST

START_TEST(check_told_again_keeps_its_place_and_repeats_its_result)
{
	struct world	 w;

	world_init(&w);
	set(&w, "a", w.port, 3600000);
	ck_assert_uint_eq(checks_count(w.checks), 1);
	set(&w, "b", w.port, 20);
	spin(&w, 1, UNIT_HANG_MS);
	ck_assert_uint_eq(w.nresults, 1);
	/* catalogd came back: it tells all, and hears what is known. */
	checks_begin(w.checks);
	set(&w, "a", w.port, 3600000);
	set(&w, "b", w.port, 20);
	checks_end(w.checks);
	ck_assert_uint_eq(w.nresults, 2);
	ck_assert_uint_eq(checks_count(w.checks), 2);
	world_clear(&w);
}
END_TEST

START_TEST(whole_set_replaces_what_was_there)
{
	struct world	 w;

	world_init(&w);
	set(&w, "a", w.port, 20);
	set(&w, "b", w.port, 20);
	checks_begin(w.checks);
	set(&w, "b", w.dead, 20);
	checks_end(w.checks);
	ck_assert_uint_eq(checks_count(w.checks), 1);
	spin(&w, 1, UNIT_HANG_MS);
	ck_assert_str_eq(w.status, "critical");
	checks_remove(w.checks, "b");
	ck_assert_uint_eq(checks_count(w.checks), 0);
	spin(&w, 99, 100);
	ck_assert_uint_eq(w.nresults, 1);
	world_clear(&w);
}
END_TEST

START_TEST(stopped_checks_run_no_more)
{
	struct world	 w;

	world_init(&w);
	set(&w, "a", w.port, 20);
	checks_stop(w.checks);
	spin(&w, 1, 200);
	ck_assert_uint_eq(w.nresults, 0);
	world_clear(&w);
}
END_TEST

/* Makes a listener whose queue is full, so that the kernel drops each SYN. */
static void
listen_silently(const char *host, uint16_t port, int fds[2])
{
	struct sockaddr_storage	 ss;
	struct sockaddr		*sa = (struct sockaddr *)&ss;

	ck_assert_int_eq(addr_parse(host, port, &ss), 0);
	fds[0] = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	fds[1] = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	ck_assert_int_eq(bind(fds[0], sa, addr_len(&ss)), 0);
	ck_assert_int_eq(listen(fds[0], 0), 0);
	ck_assert_int_eq(connect(fds[1], sa, addr_len(&ss)), 0);
}

static void
restore(struct world *w, const char *host, uint16_t port)
{
	struct msg_check c = { .id = xstrdup(host), .kind = CHECK_TCP,
	    .status = xstrdup("passing"), .unconfirmed = true,
	    .interval = NS_PER_S, .timeout = 500 * NS_PER_MS };

	xasprintf(&c.target, "%s:%u", host, port);
	checks_set(w->checks, &c);
}

/* Returns true if the first timeout of a restored check was its result. */
static bool
first_timeout_counts(struct world *w, uint16_t port)
{
	size_t	 want = w->nresults + 1;
	int	 fds[2];

	listen_silently("127.0.0.2", port, fds);
	restore(w, "127.0.0.2", port);
	/* A repeat of the run could not time out within this second. */
	spin(w, want, 1000);
	checks_remove(w->checks, "127.0.0.2");
	close(fds[0]);
	close(fds[1]);
	return w->nresults == want && strcmp(w->status, "critical") == 0;
}

START_TEST(an_early_timeout_counts_unless_a_check_has_reached_that_port)
{
	struct world	 w;

	unit_clock_start();
	world_init(&w);
	ck_assert(first_timeout_counts(&w, w.port));
	/* This check is not a restored one, and has another address. */
	set(&w, "a", w.port, 20);
	spin(&w, 2, UNIT_HANG_MS);
	ck_assert_str_eq(w.status, "passing");
	checks_remove(w.checks, "a");
	ck_assert(!first_timeout_counts(&w, w.port));
	ck_assert(first_timeout_counts(&w, w.dead));
	world_clear(&w);
}
END_TEST

static void
aim_at_name(struct world *w, struct msg_check *c, const char *owner,
    const char *name)
{
	memset(c, 0, sizeof(*c));
	c->kind = CHECK_TCP;
	c->owner = xstrdup(owner);
	xasprintf(&c->target, "%s:%u", name, w->port);
	c->interval = 20 * NS_PER_MS;
	c->timeout = 3600 * NS_PER_S;
}

START_TEST(silent_addresses_leave_descriptors_for_other_services)
{
	char		 names[] = "127.9.0.1 silent late\n"
			    "127.9.0.2 silent late\n127.0.0.1 late\n";
	struct rlimit	 old, files;
	struct world	 w;
	struct msg_check c;
	int		 fds[4];

	ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &old), 0);
	files = old;
	files.rlim_cur = 512;	/* 256 slots */
	ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &files), 0);
	world_init(&w);
	resolver_free(w.prober.net.resolver);
	hosts_free(w.hosts);
	w.hosts = hosts_parse(names);
	w.prober.net.resolver = resolver_new(w.hosts);
	listen_silently("127.9.0.1", w.port, fds);
	listen_silently("127.9.0.2", w.port, fds + 2);
	for (int i = 0; i < 300; i++) {
		aim_at_name(&w, &c, "ads", "silent");
		xasprintf(&c.id, "ads%d", i);
		checks_set(w.checks, &c);
		schema_clear(&msg_check_schema, &c);
	}

	/* The largest owner still reaches its last address. */
	spin(&w, 0, 100);
	aim_at_name(&w, &c, "ads", "late");
	probe(&w, &c);
	ck_assert_pstr_eq(w.status, "passing");
	schema_clear(&msg_check_schema, &c);

	aim_at_name(&w, &c, "web", "late");
	c.id = xstrdup("web");
	checks_set(w.checks, &c);
	schema_clear(&msg_check_schema, &c);
	spin(&w, 1, UNIT_HANG_MS);
	ck_assert_uint_eq(w.nresults, 1);
	ck_assert_str_eq(w.status, "passing");

	checks_stop(w.checks);
	ck_assert_uint_eq(limit_used(w.prober.net.slots), 0);
	world_clear(&w);
	for (size_t i = 0; i < NELEM(fds); i++)
		close(fds[i]);
	ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &old), 0);
}
END_TEST

START_TEST(a_congested_link_gets_one_result_of_a_check)
{
	struct world	 w;
	struct msg_check c;

	world_init(&w);
	for (int i = 0; i < 5; i++) {
		aim_at_name(&w, &c, "ads", "127.0.0.1");
		c.id = xstrdup("ads");
		checks_set(w.checks, &c);
		schema_clear(&msg_check_schema, &c);
		if (i == 0)
			spin(&w, 1, UNIT_HANG_MS);
		congested = true;
	}
	ck_assert_uint_eq(w.nresults, 1);
	congested = false;
	spin(&w, 2, UNIT_HANG_MS);
	ck_assert_uint_eq(w.nresults, 2);
	world_clear(&w);
}
END_TEST

UNIT_MAIN("checkd_probe",
    a_congested_link_gets_one_result_of_a_check,
    only_the_second_timeout_of_a_restored_check_counts,
    an_early_timeout_counts_unless_a_check_has_reached_that_port,
    http_status_decides,
    redirect_leads_only_to_allowed_targets,
    no_form_of_url_escapes_the_allowed_targets,
    claim_on_another_loopback_address_opens_no_port,
    http_request_is_as_configured,
    http_keeps_the_end_of_a_long_body,
    http_runs_out_of_time,
    nobody_listens,
    a_connection_to_itself_is_none,
    tcp_connects_by_name_on_any_address,
    unknown_name_without_dnsd_fails,
    script_goes_to_execd,
    cancelled_probe_says_nothing,
    result_is_told_once_while_it_stays,
    check_told_again_keeps_its_place_and_repeats_its_result,
    whole_set_replaces_what_was_there,
    stopped_checks_run_no_more,
    silent_addresses_leave_descriptors_for_other_services)
