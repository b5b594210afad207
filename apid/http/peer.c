/*
 * Who sent a request: an address, the process behind the Unix socket, or the
 * page that a browser shows.
 */
#include <bsd/string.h>
#include <netinet/in.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <strings.h>
#include <sys/socket.h>

#include "apid/http/caller.h"
#include "apid/http/conn_int.h"
#include "apid/http/csrf.h"
#include "apid/http/peer.h"
#include "apid/http/reply.h"
#include "apid/http/server.h"
#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/join/cloud_query.h"
#include "common/model/owner.h"
#include "common/privsep/log_budget.h"
#include "common/response/consul_version.h"

#define LOGGED_PATH_MAX	256

bool
client_addr(const struct request *r, struct sockaddr_storage *ss)
{
	const union MHD_ConnectionInfo	*info;

	if (r->listener->kind == SOCK_HTTP_UNIX ||
	    r->listener->kind == SOCK_WATCHES)
		return false;
	info = MHD_get_connection_info(r->conn,
	    MHD_CONNECTION_INFO_CLIENT_ADDRESS);
	if (info == NULL || info->client_addr == NULL)
		return false;
	memset(ss, 0, sizeof(*ss));
	memcpy(ss, info->client_addr, info->client_addr->sa_family == AF_INET6
	    ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in));
	return true;
}

/* The process that has connected to the Unix socket.  False: nobody knows. */
static bool
client_process(const struct request *r, struct ucred *peer)
{
	const union MHD_ConnectionInfo	*info;
	socklen_t			 n = sizeof(*peer);

	info = MHD_get_connection_info(r->conn,
	    MHD_CONNECTION_INFO_CONNECTION_FD);
	return info != NULL && getsockopt(info->connect_fd, SOL_SOCKET,
	    SO_PEERCRED, peer, &n) == 0;
}

const char *
client_text(const struct request *r, char *buf, size_t len)
{
	struct sockaddr_storage	 ss;
	struct ucred		 peer;
	char			 text[ADDR_TEXT_MAX];

	if (client_addr(r, &ss)) {
		(void)snprintf(buf, len, "%s", addr_text(&ss, text,
		    sizeof(text)));
		return buf;
	}
	if (client_process(r, &peer))
		(void)snprintf(buf, len, "user %u, process %d",
		    (unsigned)peer.uid, (int)peer.pid);
	else
		strlcpy(buf, "an unknown client", len);
	return buf;
}

bool
client_is_near(const struct request *r)
{
	struct sockaddr_storage	 ss;
	uint8_t			 ip[16];

	return !client_addr(r, &ss) ||
	    ip_is_loopback(ip, addr_to_bytes(&ss, ip));
}

/* The salt is random, so the result does not help to guess the token. */
static unsigned
token_digest(uint64_t salt, const char *token)
{
	return (unsigned)(owner_hash_token(token, strlen(token), salt) >> 32);
}

const char *
client_owner(const struct request *r, const char *token,
    char buf[CLIENT_OWNER_MAX])
{
	struct sockaddr_storage	 ss;
	struct ucred		 peer;
	size_t			 n;

	if (!client_addr(r, &ss))
		(void)snprintf(buf, CLIENT_OWNER_MAX, "user %u",
		    client_process(r, &peer) ? (unsigned)peer.uid : UINT32_MAX);
	else if (client_is_near(r))	/* it can choose its address */
		strlcpy(buf, "local clients", CLIENT_OWNER_MAX);
	else
		(void)addr_ip(&ss, buf, CLIENT_OWNER_MAX);
	n = strlen(buf);
	if (token != NULL)
		(void)snprintf(buf + n, CLIENT_OWNER_MAX - n,
		    " with the token digest %08x",
		    token_digest(r->apid->server->salt, token));
	return buf;
}

/* A cloud query is refused as an address to join, but it can hold secrets. */
static bool
has_secret_path(const struct request *r)
{
	return (r->route->flags & R_SECRET_TAIL) != 0 ||
	    (strcmp(r->route->path, "/v1/agent/join/") == 0 &&
	    cloud_is_query(r->path));
}

static void
log_request(const struct request *r, enum log_account account,
    const char *token)
{
	char		 who[CLIENT_TEXT_MAX], owner[CLIENT_OWNER_MAX];
	char		 text[LOG_OWNED_MAX];
	const char	*path = has_secret_path(r) ? r->route->path : r->path;

	(void)snprintf(text, sizeof(text), "%.16s %.*s, requested by %s",
	    r->method_text, LOGGED_PATH_MAX, path,
	    client_text(r, who, sizeof(who)));
	if (r->asker.admin)
		log_audit("%s", text);
	else
		log_owned(account, client_owner(r, token, owner),
		    ev_now(r->apid->ev), LOG_L_INFO, "%s", text);
}

void
client_log_request(struct request *r)
{
	char	 owner[CLIENT_OWNER_MAX];

	r->log_later = !r->asker.admin && !log_has_room(LOG_UNVERIFIED,
	    client_owner(r, NULL, owner), ev_now(r->apid->ev));
	if (!r->log_later)
		log_request(r, LOG_UNVERIFIED, NULL);
}

/* Only success shows that the token is not made up. */
void
client_log_end(const struct request *r)
{
	if (!r->log_later)
		return;
	if (r->answered && r->status < 300)
		log_request(r, LOG_ACCEPTED, r->asker.token);
	else
		log_request(r, LOG_UNVERIFIED, NULL);
}

void
client_log(const struct request *r, const char *fmt, ...)
{
	char	 who[CLIENT_TEXT_MAX], owner[CLIENT_OWNER_MAX];
	char	 text[LOG_OWNED_MAX / 2];
	va_list	 ap;

	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	log_owned(LOG_UNVERIFIED, client_owner(r, NULL, owner),
	    ev_now(r->apid->ev), LOG_L_INFO, "%s, requested by %s", text,
	    client_text(r, who, sizeof(who)));
}

static const char *
field(const struct request *r, const char *name)
{
	return MHD_lookup_connection_value(r->conn, MHD_HEADER_KIND, name);
}

/* Whose pages the configuration lets in: Access-Control-Allow-Origin. */
static const char *
open_to(const struct conf_http *h)
{
	const struct strmap	*m = &h->response_headers;
	size_t			 i;

	for (i = 0; i < m->n; i++)
		if (strcasecmp(m->item[i].key, "Access-Control-Allow-Origin")
		    == 0)
			return m->item[i].val;
	return NULL;
}

static struct browser_head
head_of(const struct request *r)
{
	return (struct browser_head){
		.host = field(r, "Host"),
		.origin = field(r, "Origin"),
		.site = field(r, "Sec-Fetch-Site"),
		.mode = field(r, "Sec-Fetch-Mode"),
		.language = field(r, "Accept-Language"),
		.connection = field(r, "Connection"),
		.via = field(r, "Via"),
		.forwarded_host = field(r, "X-Forwarded-Host")
	};
}

/* Does the process that connected say that it passes on what others ask? */
static bool
is_passed_on(const struct request *r, const struct browser_head *head)
{
	return head->via != NULL || head->forwarded_host != NULL ||
	    field(r, "Forwarded") != NULL ||
	    field(r, "X-Forwarded-For") != NULL;
}

static bool
is_listed_user(const struct strs *users, uid_t uid)
{
	char	text[24];
	size_t	i;

	(void)snprintf(text, sizeof(text), "%u", (unsigned)uid);
	for (i = 0; i < users->n; i++)
		if (strcmp(users->item[i], text) == 0)
			return true;
	return false;
}

/*
 * Who can read this node's files has all its secrets, so a token would protect
 * nothing from him.  But a page in his browser is not himself, nor are the
 * clients of his proxy.
 */
static bool
local_user(const struct request *r, struct ucred *peer)
{
	const struct browser_head	 head = head_of(r);

	return r->listener->kind == SOCK_HTTP_UNIX && !browser_sent(&head) &&
	    !is_passed_on(r, &head) && client_process(r, peer);
}

bool
client_is_admin(const struct request *r)
{
	struct ucred	 peer;

	return local_user(r, &peer) &&
	    (peer.uid == 0 || is_listed_user(&r->apid->http.admins, peer.uid));
}

bool
client_is_own_user(const struct request *r)
{
	struct ucred	 peer;

	return local_user(r, &peer) && peer.uid == geteuid();
}

void
client_read_token(struct request *r)
{
	asker_read(&r->asker, params_get(&r->params, "token"),
	    field(r, "X-Consul-Token"), field(r, "Authorization"));
}

bool
client_shows_errors(const struct request *r)
{
	return field(r, "X-Disco-Explain") != NULL;
}

/* See CALL_VETTED.  server.c has already verified the certificate. */
static bool
is_vetted(const struct request *r)
{
	const struct conn	*c = conn_of(r->conn);
	struct sockaddr_storage	 from, to;
	socklen_t		 len = sizeof(to);

	if (r->listener->kind == SOCK_HTTPS_TCP &&
	    r->apid->http.tls.verify_incoming)
		return true;
	if (c == NULL || !client_addr(r, &from))
		return false;
	return nets_have_addr(&r->apid->may_write, &from) ||
	    (getsockname(c->fd, (struct sockaddr *)&to, &len) == 0 &&
	    addr_equal_ip(&from, &to));
}

void
client_identify(struct request *r)
{
	struct ucred	 peer;
	char		 owner[CLIENT_OWNER_MAX];

	client_read_token(r);
	strlcpy(r->asker.address, client_owner(r, NULL, owner), ASKER_NAME_MAX);
	r->asker.admin = r->apid->http.acl && r->asker.token == NULL &&
	    client_is_admin(r);
	r->asker.other_host = (r->route->flags & R_SHARED) != 0 &&
	    !client_is_near(r);
	r->asker.vetted = r->asker.other_host && r->method != M_GET &&
	    is_vetted(r);
	r->explain = (r->route->flags & R_EXPLAIN) != 0 ||
	    client_shows_errors(r) ||
	    consul_version_has(r->apid->agent.version, CONSUL_DENIAL_DETAIL);
	if (r->method != M_GET && r->listener->kind == SOCK_HTTP_UNIX &&
	    client_process(r, &peer))
		xasprintf(&r->asker.user, "user %u", (unsigned)peer.uid);
}

bool
refuse_foreign_page(struct request *r)
{
	const struct apid		*a = r->apid;
	const struct browser_head	 head = head_of(r);
	const struct browser_names	 names = {
		.domain = a->agent.domain,
		.alt_domain = a->agent.alt_domain,
		.node = a->agent.node_name,
		.own = &a->own_names,
		.listed = &a->http.browser_hosts,
		.open_to = open_to(&a->http)
	};
	bool	writes = r->method != M_GET &&
		    strcmp(r->method_text, "HEAD") != 0 &&
		    strcmp(r->method_text, "OPTIONS") != 0;

	switch (browser_judge(&head, &names, writes)) {
	case BROWSER_FINE:
		return false;
	case BROWSER_PAGE:
		reply_text(r, 403, "Refused: this request came from a page on "
		    "another site (%s). To allow that site, add its host name "
		    "to http_config.browser_hosts. If you use a proxy, "
		    "configure it to pass the Host header.",
		    str_or(head.origin, "unknown"));
		return true;
	case BROWSER_HOST:
		reply_text(r, 403, "Refused: this agent does not accept "
		    "browser requests for the host name \"%s\". Use its IP "
		    "address, or add the name to http_config.browser_hosts.",
		    head.host);
		return true;
	}
	return false;
}
