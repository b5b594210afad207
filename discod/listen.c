/*
 * Every socket of the suite, bound before anything starts and kept open while
 * children come and go: clients wait in the backlog and are not refused.
 * Where there are several dnsd each has its own of each address, and the
 * kernel chooses one by the client's address and port.
 */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <netinet/in.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"
#include "discod/listen.h"
#include "discod/start.h"

/* Bursts of datagrams wait here while the process is busy; the kernel cuts it
 * down to net.core.rmem_max. */
#define UDP_BUFFER (2 << 20)
#define CANNOT_LISTEN "%s: cannot listen on %s: %s (%s)"

static const struct {
	enum proc	proc;
	int		type;
} kinds[] = {
	[SOCK_LAN_UDP] = { PROC_GOSSIPD, SOCK_DGRAM },
	[SOCK_LAN_TCP] = { PROC_GOSSIPD, SOCK_STREAM },
	[SOCK_WAN_UDP] = { PROC_GOSSIPD, SOCK_DGRAM },
	[SOCK_WAN_TCP] = { PROC_GOSSIPD, SOCK_STREAM },
	[SOCK_RPC_TCP] = { PROC_RPCD, SOCK_STREAM },
	[SOCK_DNS_UDP] = { PROC_DNSD, SOCK_DGRAM },
	[SOCK_DNS_TCP] = { PROC_DNSD, SOCK_STREAM },
	[SOCK_HTTP_TCP] = { PROC_APID, SOCK_STREAM },
	[SOCK_HTTPS_TCP] = { PROC_APID, SOCK_STREAM },
	[SOCK_HTTP_UNIX] = { PROC_APID, SOCK_STREAM },
	[SOCK_SIDECAR_TCP] = { PROC_APID, SOCK_STREAM },
	[SOCK_GRPC_TCP] = { PROC_APID, SOCK_STREAM },
	[SOCK_GRPC_TLS] = { PROC_APID, SOCK_STREAM },
};

/* Returns true if the agent runs on without such a socket. */
static bool
is_optional(enum socket_kind kind)
{
	return kind == SOCK_GRPC_TCP || kind == SOCK_GRPC_TLS;
}

static bool
host_lacks(const char *ip)
{
	struct sockaddr_storage	ss;
	int			fd;
	bool			lacks;

	if (addr_parse(ip, 0, &ss) == -1 ||
	    (fd = socket(ss.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0)) == -1)
		return false;
	lacks = bind(fd, (const struct sockaddr *)&ss, addr_len(&ss)) == -1 &&
	    errno == EADDRNOTAVAIL;
	close(fd);
	return lacks;
}

/* Returns true if the listener other lets the agent wait for a's address. */
static bool
allows_wait(const struct listen_addr *other, const struct listen_addr *a)
{
	/* gRPC waits only together with DNS or HTTP. */
	if (is_optional(a->kind))
		return !is_optional(other->kind) && str_equal(other->ip, a->ip);
	if (other->path != NULL)
		return a->kind == SOCK_HTTP_TCP &&
		    strcmp(other->key, "addresses.http") == 0;
	return other->kind == a->kind && !host_lacks(other->ip);
}

/*
 * Returns true if the host lacks the address, and the agent can start anyway.
 * Gossip and RPC have only one address each, so they never wait.
 */
static bool
is_late(const struct listen_vec *all, const struct listen_addr *a)
{
	if (a->ip == NULL || !host_lacks(a->ip))
		return false;
	for (size_t i = 0; i < all->n; i++)
		if (allows_wait(&all->item[i], a))
			return true;
	return false;
}

/* This option also applies to IPv6.  If it fails, bind() reports the error. */
static void
allow_late(int fd)
{
	int	one = 1;

	(void)setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &one, sizeof(one));
}

static const char *
remedy(int err, const struct listen_addr *a)
{
	switch (err) {
	case EADDRINUSE:
		return a->port == 0 ? "another agent is using it" :
		    "another agent or program is using it; find it with `ss "
		    "-lnptu`, or choose another port or address";
	case EADDRNOTAVAIL:
		return "no interface of this host has that address";
	case EACCES:
		return a->port != 0 && a->port < 1024 ?
		    "ports below 1024 need root, or the capability "
		    "CAP_NET_BIND_SERVICE" : "permission denied";
	case EAFNOSUPPORT:
		return a->path == NULL ? "check the address" : "in a systemd "
		    "unit, add the line RestrictAddressFamilies=AF_UNIX";
	default:
		return "check the address";
	}
}

__attribute__((noreturn)) static void
cannot(struct parent *p, const struct listen_addr *a, const char *text,
    int err)
{
	start_fail(p, CANNOT_LISTEN, a->key, text, strerror(err),
	    remedy(err, a));
}

/* A pool has one socket, which must serve the address that it advertises. */
static bool
gossips_over_ipv4(const struct conf_agent *agent, enum socket_kind kind)
{
	bool		 wan = kind == SOCK_WAN_UDP || kind == SOCK_WAN_TCP;
	const char	*ip = wan ? agent->advertise_addr_wan :
			    agent->advertise_addr;

	return kinds[kind].proc == PROC_GOSSIPD && ip != NULL &&
	    addr_is_ip(ip) && strchr(ip, ':') == NULL;
}

static void
options(int fd, const struct listen_addr *a, int family, bool dual_stack)
{
	int	one = 1, v6_only = !dual_stack, size = UDP_BUFFER;

	/*
	 * Failures cost comfort only; bind() says what matters.  For UDP
	 * SO_REUSEADDR would let a second agent have the same port.
	 */
	if (kinds[a->kind].type == SOCK_STREAM)
		(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one,
		    sizeof(one));
	if (family == AF_INET6)
		(void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &v6_only,
		    sizeof(v6_only));
	if (kinds[a->kind].type == SOCK_DGRAM)
		(void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &size,
		    sizeof(size));
}

static bool
is_shared(const struct parent *p, const struct listen_addr *a)
{
	return kinds[a->kind].proc == PROC_DNSD && p->cfg.dns_workers > 1;
}

static int
share(int fd)
{
	int	one = 1;

	return setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &one, sizeof(one));
}

/*
 * A standby has the ports of a server from the start, so that nobody else takes
 * them, and refuses connections until it is one.  A follower uses them all, and
 * the other standbys of a takeover exchange their votes on the RPC port.
 */
static bool
is_waiting(const struct parent *p, enum socket_kind kind)
{
	return p->standby && !p->follower &&
	    (kind == SOCK_WAN_TCP || kind == SOCK_WAN_UDP ||
	    (kind == SOCK_RPC_TCP && p->ballot == NULL));
}

/*
 * The first of several is bound before it is shared: so another program that
 * has the port is found, even one that would share it.  -1 with errno.
 */
static int
bind_ip(struct parent *p, const struct listen_addr *a, unsigned worker,
    const struct sockaddr_storage *ss)
{
	int	fd, err;

	fd = socket(ss->ss_family, kinds[a->kind].type | SOCK_NONBLOCK |
	    SOCK_CLOEXEC, 0);
	if (fd == -1)
		return -1;
	options(fd, a, ss->ss_family,
	    gossips_over_ipv4(&p->cfg.agent, a->kind));
	if (is_late(&p->cfg.listen, a))
		allow_late(fd);
	if ((worker == 0 || share(fd) == 0) &&
	    bind(fd, (const struct sockaddr *)ss, addr_len(ss)) == 0 &&
	    (worker > 0 || !is_shared(p, a) || share(fd) == 0) &&
	    (kinds[a->kind].type != SOCK_STREAM || is_waiting(p, a->kind) ||
	    listen(fd, SOMAXCONN) == 0))
		return fd;
	err = errno;
	close(fd);
	errno = err;
	return -1;
}

/* A socket file that nobody listens on is left from a crash. */
static bool
is_stale(const struct sockaddr_un *sun)
{
	struct stat	st;
	int		fd, rc;

	if (lstat(sun->sun_path, &st) == -1 || !S_ISSOCK(st.st_mode))
		return false;
	if ((fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)) == -1)
		return false;
	rc = connect(fd, (const struct sockaddr *)sun, sizeof(*sun));
	rc = rc == -1 && errno == ECONNREFUSED;
	close(fd);
	return rc;
}

/* The id of a user or a group, by name or number; -1: keep it. */
static long
owner_id(struct parent *p, const struct listen_addr *a, const char *name,
    bool group)
{
	const struct passwd	*pw;
	const struct group	*gr;
	char			*end;
	long			 id;

	if (name == NULL)
		return -1;
	errno = 0;
	id = strtol(name, &end, 10);
	if (errno == 0 && *end == '\0' && id >= 0 && *name != '\0')
		return id;
	if (group ? (gr = getgrnam(name)) != NULL :
	    (pw = getpwnam(name)) != NULL)
		return group ? (long)gr->gr_gid : (long)pw->pw_uid;
	start_fail(p,
	    "unix_sockets.%s: cannot find %s, the configured owner of %s",
	    group ? "group" : "user", name, a->path);
}

/* By a descriptor: what the name leads to may not be ours any more. */
static void
give_away(struct parent *p, const struct listen_addr *a)
{
	uid_t		uid = (uid_t)owner_id(p, a, a->user, false);
	gid_t		gid = (gid_t)owner_id(p, a, a->group, true);
	struct stat	st;
	int		fd;

	if (a->user == NULL && a->group == NULL)
		return;
	if ((fd = open(a->path, O_PATH | O_NOFOLLOW | O_CLOEXEC)) == -1 ||
	    fstat(fd, &st) == -1 || !S_ISSOCK(st.st_mode) ||
	    st.st_uid != geteuid() ||
	    fchownat(fd, "", uid, gid, AT_EMPTY_PATH) == -1)
		cannot(p, a, a->path, errno);
	close(fd);
}

static int
bind_unix(struct parent *p, const struct listen_addr *a)
{
	struct sockaddr_un	sun = { .sun_family = AF_UNIX };
	mode_t			old;
	int			fd, rc;

	if (strlen(a->path) >= sizeof(sun.sun_path))
		start_fail(p, "%s: the socket path %s is longer than %zu "
		    "characters; choose a shorter -run-dir", a->key, a->path,
		    sizeof(sun.sun_path) - 1);
	memcpy(sun.sun_path, a->path, strlen(a->path));
	if (is_stale(&sun))
		(void)unlink(a->path);
	if ((fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC,
	    0)) == -1)
		cannot(p, a, a->path, errno);
	/* Its mode from the first moment, and never by name. */
	old = umask(0777 & ~a->mode);
	rc = bind(fd, (struct sockaddr *)&sun, sizeof(sun));
	umask(old);
	if (rc == -1 || listen(fd, SOMAXCONN) == -1)
		cannot(p, a, a->path, errno);
	give_away(p, a);
	return fd;
}

const char *
bound_proto(const struct bound *b)
{
	if (b->ip == NULL)
		return "unix";
	return kinds[b->kind].type == SOCK_DGRAM ? "udp" : "tcp";
}

static void
add_bound(struct parent *p, const struct listen_addr *a, unsigned worker,
    int fd, const char *text)
{
	struct bound	*b = &p->bound[p->nbound++];

	b->kind = a->kind;
	b->worker = worker;
	b->key = xstrdup(a->key);
	b->fd = fd;
	b->waiting = is_waiting(p, a->kind);
	b->text = xstrdup(text);
	if (a->path == NULL) {
		b->ip = xstrdup(a->ip);
		b->port = a->port;
		b->late = host_lacks(a->ip);
	}
	if (b->late && worker == 0 && kinds[a->kind].type == SOCK_STREAM)
		xasprintf(VEC_ADD(&p->cfg.warnings), "%s: no interface of this "
		    "host has the address %s yet; the listener will work once "
		    "it appears", a->key, a->ip);
}

/* Consul needs no Unix socket, so its unit may forbid them. */
static bool
is_forbidden_extra(const struct parent *p, const struct listen_addr *a)
{
	int	fd;

	if (!p->cfg.run_temporary || strcmp(a->key, "disco.run_dir") != 0)
		return false;
	if ((fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)) == -1)
		return errno == EAFNOSUPPORT;
	close(fd);
	return false;
}

static void
listen_one(struct parent *p, const struct listen_addr *a, unsigned worker)
{
	struct sockaddr_storage	 ss;
	char			 ip[ADDR_TEXT_MAX + 16];
	const char		*text = a->path;
	int			 fd, err;

	if (is_forbidden_extra(p, a))
		return;
	if (a->path != NULL)
		fd = bind_unix(p, a);
	else if (addr_parse(a->ip, a->port, &ss) == -1)
		start_fail(p, "%s: %s is not an IP address", a->key, a->ip);
	else {
		addr_set_port(&ss, a->port);
		text = addr_text(&ss, ip, sizeof(ip));
		fd = bind_ip(p, a, worker, &ss);
	}
	err = errno;
	if (fd != -1)
		add_bound(p, a, worker, fd, text);
	else if (is_optional(a->kind))
		/* The log is not open yet. */
		xasprintf(VEC_ADD(&p->cfg.warnings), CANNOT_LISTEN
		    "; continuing without it", a->key, text, strerror(err),
		    remedy(err, a));
	else
		cannot(p, a, text, err);
}

/*
 * All addresses of the host are those of both families, as with Consul.  Where
 * the other family has its own configuration, or the host does not have it, this
 * fails, and nothing is missing.  For gossip, see gossips_over_ipv4().
 */
static void
listen_other_family(struct parent *p, const struct listen_addr *a,
    unsigned worker)
{
	struct listen_addr	other = *a;
	struct sockaddr_storage	ss;
	char			text[ADDR_TEXT_MAX + 16];
	int			fd;

	if (a->path != NULL || kinds[a->kind].proc == PROC_GOSSIPD ||
	    (strcmp(a->ip, "0.0.0.0") != 0 && strcmp(a->ip, "::") != 0))
		return;
	other.ip = strcmp(a->ip, "::") == 0 ? (char[]){ "0.0.0.0" } :
	    (char[]){ "::" };
	if (addr_parse(other.ip, a->port, &ss) == -1)
		return;
	addr_set_port(&ss, a->port);
	(void)addr_text(&ss, text, sizeof(text));
	fd = bind_ip(p, &other, worker, &ss);
	if (fd == -1)
		log_debug("%s: not listening on %s: %s", a->key, text,
		    strerror(errno));
	else
		add_bound(p, &other, worker, fd, text);
}

static void
listen_each(struct parent *p, void (*fn)(struct parent *,
    const struct listen_addr *, unsigned worker))
{
	const struct listen_addr	*a;
	unsigned			 w;
	size_t				 i;

	for (i = 0; i < p->cfg.listen.n; i++) {
		a = &p->cfg.listen.item[i];
		for (w = 0; w < (is_shared(p, a) ? p->cfg.dns_workers : 1); w++)
			fn(p, a, w);
	}
}

void
listen_all(struct parent *p)
{
	p->bound = xcalloc(2 * p->cfg.listen.n * p->cfg.dns_workers + 1,
	    sizeof(*p->bound));
	listen_each(p, listen_one);
	listen_each(p, listen_other_family);
	if (socketpair(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0,
	    p->watch_pair) == -1 || fd_nonblock(p->watch_pair[0]) == -1)
		start_fail(p, "cannot create the socket pair for watches: %s",
		    strerror(errno));
}

void
listen_report_late(struct parent *p)
{
	for (struct bound *b = p->bound; b < p->bound + p->nbound; b++) {
		b->late = b->late && host_lacks(b->ip);
		if (b->late)
			condition_set(CONDITION_LISTENER_WAITING, b->ip, "No "
			    "interface has had this address since the agent "
			    "started.");
	}
}

void
listen_report_deleted(const struct parent *p)
{
	for (const struct bound *b = p->bound; b < p->bound + p->nbound; b++)
		if (b->ip == NULL && access(b->text, F_OK) == -1 &&
		    errno == ENOENT)
			condition_set(CONDITION_SOCKET_DELETED, b->text, "The "
			    "agent still listens, but the file is gone.");
}

char *
listen_try(const struct listen_vec *running, const struct listen_vec *next,
    const struct listen_addr *a)
{
	struct sockaddr_storage	 ss;
	char			 text[ADDR_TEXT_MAX + 16], *error = NULL;
	int			 fd, err;

	if (a->path != NULL || is_optional(a->kind) ||
	    addr_parse(a->ip, a->port, &ss) == -1)
		return NULL;
	addr_set_port(&ss, a->port);
	(void)addr_text(&ss, text, sizeof(text));
	/* Port 0 tests only the address. */
	for (size_t i = 0; i < running->n; i++)
		if (running->item[i].port == a->port)
			addr_set_port(&ss, 0);
	fd = socket(ss.ss_family, kinds[a->kind].type | SOCK_CLOEXEC, 0);
	if (fd == -1)
		return NULL;
	options(fd, a, ss.ss_family, false);
	if (is_late(next, a))
		allow_late(fd);
	if (bind(fd, (const struct sockaddr *)&ss, addr_len(&ss)) == -1) {
		err = errno;
		xasprintf(&error, CANNOT_LISTEN, a->key, text, strerror(err),
		    remedy(err, a));
	}
	close(fd);
	return error;
}

int
listen_as_server(struct parent *p)
{
	struct bound	*b;
	size_t		 i;

	for (i = 0; i < p->nbound; i++) {
		b = &p->bound[i];
		if (!b->waiting)
			continue;
		if (kinds[b->kind].type == SOCK_STREAM &&
		    listen(b->fd, SOMAXCONN) == -1) {
			log_warn("%s: cannot listen on %s", b->key, b->text);
			return -1;
		}
		b->waiting = false;
		log_info("listening on %s %s (%s)", bound_proto(b), b->text,
		    b->key);
	}
	return 0;
}

/* Makes a socket like b at another address.  Returns 0, or -1 after logging. */
static int
bind_again(struct parent *p, const struct bound *b, const char *ip,
    struct bound *new)
{
	struct listen_addr	a = { .kind = b->kind };
	struct sockaddr_storage	ss;
	char			text[ADDR_TEXT_MAX + 16];

	if (addr_parse(ip, b->port, &ss) == -1)
		fatalx("%s: %s is not an IP address", b->key, ip);
	(void)addr_text(&ss, text, sizeof(text));
	if ((new->fd = bind_ip(p, &a, b->worker, &ss)) == -1) {
		log_warn("%s: cannot listen on the new address %s", b->key,
		    text);
		return -1;
	}
	new->text = xstrdup(text);
	return 0;
}

int
listen_move(struct parent *p, const struct listen_vec *fresh, const char *from,
    const char *to, bool moved[PROC_MAX])
{
	struct bound	*b, *new = xcalloc(p->nbound + 1, sizeof(*new));
	size_t		 i;
	int		 rc = 0;

	for (i = 0; i < p->nbound && rc == 0; i++) {
		b = &p->bound[i];
		if (b->ip != NULL && strcmp(b->ip, from) == 0 &&
		    config_listens_on(fresh, b->kind, to) &&
		    !config_listens_on(fresh, b->kind, from) &&
		    bind_again(p, b, to, &new[i]) == -1 &&
		    !is_optional(b->kind))
			rc = -1;
	}
	for (i = 0; i < p->nbound; i++) {
		b = &p->bound[i];
		if (new[i].text == NULL)
			continue;
		close(rc == 0 ? b->fd : new[i].fd);
		if (rc == 0) {
			b->fd = new[i].fd;
			str_set(&b->text, new[i].text);
			str_set(&b->ip, to);
			moved[kinds[b->kind].proc] = true;
		}
		free(new[i].text);
	}
	free(new);
	return rc;
}

static void
bound_close(struct bound *b)
{
	if (b->ip == NULL)
		(void)unlink(b->text);
	close(b->fd);
	free(b->key);
	free(b->text);
	free(b->ip);
}

void
listen_as_client(struct parent *p)
{
	size_t	kept = 0;

	for (struct bound *b = p->bound; b < p->bound + p->nbound; b++)
		if (b->kind == SOCK_RPC_TCP || b->kind == SOCK_WAN_TCP ||
		    b->kind == SOCK_WAN_UDP)
			bound_close(b);
		else
			p->bound[kept++] = *b;
	p->nbound = kept;
}

void
listen_close(struct parent *p)
{
	while (p->nbound > 0)
		bound_close(&p->bound[--p->nbound]);
	free(p->bound);
	p->bound = NULL;
}

static void
send_one(struct kid *k, const struct bound *b)
{
	struct msg_socket	m = { .kind = b->kind, .text = b->text,
				    .ip = b->ip, .port = b->port };
	struct wbuf		w;
	int			fd;

	if ((fd = fcntl(b->fd, F_DUPFD_CLOEXEC, 0)) == -1)
		fatal("%s: cannot pass the socket for %s", k->name, b->text);
	wb_init(&w, 0);
	schema_encode(&msg_socket_schema, &m, &w);
	ipc_send(k->ipc, IMSG_SOCKET, 0, w.p, w.len, fd);
	wb_free(&w);
}

void
listen_send(struct parent *p, struct kid *k)
{
	struct bound	watches = { .kind = SOCK_WATCHES,
			    .text = (char[]){ "watches" },
			    .fd = p->watch_pair[k->proc == PROC_EXECD] };
	size_t		i;

	if (k->proc == PROC_APID || k->proc == PROC_EXECD)
		send_one(k, &watches);
	for (i = 0; i < p->nbound; i++)
		if (kinds[p->bound[i].kind].proc == k->proc &&
		    !p->bound[i].waiting &&
		    p->bound[i].worker == k->worker)
			send_one(k, &p->bound[i]);
}
