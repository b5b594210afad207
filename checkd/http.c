/*
 * HTTP checks: one request on a connection of its own, as Consul makes them.
 * conn.c has the bytes and TLS, h1.c and h2.c the protocols, url.c the URL.
 *
 * Happy path: dial, ask, read the head, keep the end of the body; where the
 * check says so, up to ten requests while the answer is a redirect.  Failures:
 * the URL makes no sense, no connection, no answer.  An answer whose body
 * breaks off, is too long or runs out of time still counts by its status, as
 * with Consul.
 *
 * With TLS the server chooses between HTTP/2 and HTTP/1.1.  If it refuses the
 * offer, or HTTP/2 fails before there is a response, the request is repeated
 * with HTTP/1.1 and without an offer, unless it might then take effect twice.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "checkd/conn.h"
#include "common/codec/h1.h"
#include "checkd/h2.h"
#include "checkd/outcome.h"
#include "checkd/probe.h"
#include "checkd/target.h"
#include "common/base/url_redact.h"
#include "common/base/util.h"

#define REQUESTS_MAX	10
#define READ_BODY_MAX	(4u << 20)	/* read of one answer */

struct http_probe {
	struct prober		*prober;
	const struct msg_check	*check;
	char			*method;
	bool			 with_body;	/* of the request */
	struct target		 target;
	char			*url;		/* as it is, for redirects */
	unsigned		 nrequests;
	char			*first_host;
	struct conn		*conn;
	struct ev_timer		*deadline;
	char			*bad;		/* told at once */
	struct h1		 h1;
	struct h2		 h2;
	const struct response	*response;	/* that of h1 or of h2 */
	char			*h2_error;	/* why HTTP/1.1 is tried */
	struct tail		 body;
	probe_fn		*fn;
	void			*arg;
};

static void	 request(struct http_probe *, const char *url);
static void	 open_connection(struct http_probe *, enum alpn);

/* ---- the end ---- */

static void
request_clear(struct http_probe *p)
{
	conn_free(p->conn);
	p->conn = NULL;
	h1_clear(&p->h1);
	h2_clear(&p->h2);
	p->response = &p->h1.response;
	tail_clear(&p->body);
}

static void
http_cancel(void *arg)
{
	struct http_probe	*p = arg;

	request_clear(p);
	target_clear(&p->target);
	ev_timer_free(p->deadline);
	free(p->method);
	free(p->url);
	free(p->first_host);
	free(p->h2_error);
	free(p->bad);
	free(p);
}

static void
http_end(struct http_probe *p, const char *status, char *output)
{
	probe_fn	*fn = p->fn;
	void		*arg = p->arg;

	http_cancel(p);
	fn(status, output, arg);
	free(output);
}

/* An external check does not show the URL that a redirect has named. */
static char *
failure_text(const struct http_probe *p, const char *url, const char *reason)
{
	char	*first, *text;

	if (!p->prober->net.external)
		return http_failure(p->method, url, reason);
	first = url_shown(p->check->target);
	text = http_failure(p->method, first, reason);
	free(first);
	return text;
}

static void
http_fail(struct http_probe *p, const char *url, const char *reason)
{
	http_end(p, critical, failure_text(p, url, reason));
}

static void
http_answered(struct http_probe *p)
{
	const char	*method = str_or(p->check->method, "GET");
	char		*url = url_shown(p->check->target), *output;

	if (p->prober->net.external)
		xasprintf(&output, "HTTP %s %s: %ld %s", method, url,
		    p->response->code, http_reason(p->response->code));
	else
		output = http_output(method, url, p->response->status,
		    &p->body);
	free(url);
	http_end(p, http_status(p->response->code), output);
}

static void
on_deadline(void *arg)
{
	struct http_probe	*p = arg;
	char			*bad;

	if (p->bad != NULL) {
		bad = p->bad;
		p->bad = NULL;
		http_end(p, critical, bad);
	} else if (p->response->complete)
		http_answered(p);
	else
		http_fail(p, p->target.url, "context deadline exceeded "
		    "(Client.Timeout exceeded while awaiting headers)");
}

/* The end, but not from within the caller; takes text. */
static void
fail_later(struct http_probe *p, char *text)
{
	p->bad = text;
	ev_timer_set(p->deadline, 0);
}

/* ---- the request ---- */

/* After a redirect to another host what was meant for the first stays here. */
static bool
for_first_host_only(const char *name)
{
	static const char *const	 names[] = {
		"authorization", "www-authenticate", "cookie", "cookie2"
	};
	size_t				 i;

	for (i = 0; i < NELEM(names); i++)
		if (strcasecmp(names[i], name) == 0)
			return true;
	return false;
}

/* Headers of a definition that are not passed on as they are. */
static bool
is_reserved(const char *name, bool h2)
{
	static const struct { const char *name; bool h2_only; } names[] = {
		{ "host", false }, { "content-length", false },
		{ "transfer-encoding", false }, { "connection", false },
		/* RFC 9113, section 8.2.2 */
		{ "keep-alive", true }, { "proxy-connection", true },
		{ "te", true }, { "upgrade", true }
	};
	size_t	 i;

	for (i = 0; i < NELEM(names); i++)
		if (strcasecmp(names[i].name, name) == 0)
			return h2 || !names[i].h2_only;
	return false;
}

static bool
same_site(const char *first, const char *host)
{
	size_t	 a = strlen(first), b = strlen(host);

	return b >= a && strcasecmp(host + b - a, first) == 0 &&
	    (b == a || host[b - a - 1] == '.');
}

/* Returns the values of a header in the definition, or NULL. */
static const struct strs *
own_header(const struct http_probe *p, const char *name)
{
	const struct strsmap	*h = &p->check->header;
	size_t			 i;

	for (i = 0; i < h->n; i++)
		if (strcasecmp(h->item[i].key, name) == 0)
			return &h->item[i].val;
	return NULL;
}

/* A request repeats a header's name for each value. */
#define REQUEST_HEADERS_MAX	(64 * 1024)
#define FIELD_OVERHEAD		32

/* Returns what is wrong with the headers of the definition, or NULL. */
static const char *
header_error(const struct strsmap *h)
{
	size_t	 i, k, size = 0;

	for (i = 0; i < h->n; i++) {
		if (!http_is_token(h->item[i].key))
			return "net/http: invalid header field name";
		for (k = 0; k < h->item[i].val.n; k++) {
			if (!http_is_field_value(h->item[i].val.item[k]))
				return "net/http: invalid header field value";
			size += FIELD_OVERHEAD + strlen(h->item[i].key) +
			    strlen(str_or(h->item[i].val.item[k], ""));
			if (size > REQUEST_HEADERS_MAX)
				return "the request's headers exceed 64 KiB";
		}
	}
	return NULL;
}

struct fields {
	struct field	*item;
	size_t		 n;
};

static void
add_field(struct fields *f, const char *name, const char *value)
{
	f->item = xreallocarray(f->item, f->n + 1, sizeof(*f->item));
	f->item[f->n++] = (struct field){ name, value };
}

/* away: a redirect has led to another site. */
static void
add_headers(const struct http_probe *p, bool away, struct fields *f)
{
	const struct strsmap	*h = &p->check->header;
	size_t			 i, k;

	if (own_header(p, "User-Agent") == NULL)
		add_field(f, "User-Agent", "Consul Health Check");
	if (own_header(p, "Accept") == NULL)
		add_field(f, "Accept", "text/plain, text/*, */*");
	for (i = 0; i < h->n; i++) {
		if ((away && for_first_host_only(h->item[i].key)) ||
		    is_reserved(h->item[i].key, conn_is_h2(p->conn)))
			continue;
		for (k = 0; k < h->item[i].val.n; k++)
			add_field(f, h->item[i].key, h->item[i].val.item[k]);
	}
	if (p->target.auth != NULL &&
	    (away || own_header(p, "Authorization") == NULL))
		add_field(f, "Authorization", p->target.auth);
}

static bool
expects_body(const char *method)
{
	return strcmp(method, "POST") == 0 || strcmp(method, "PUT") == 0 ||
	    strcmp(method, "PATCH") == 0;
}

static void
on_body(const uint8_t *data, size_t n, void *arg)
{
	struct http_probe	*p = arg;

	tail_add(&p->body, data, n);
}

static void
send_request(struct http_probe *p)
{
	static const struct h2_ops	 h2_ops = { .body = on_body };
	const struct strs		*host = own_header(p, "Host");
	struct fields			 fields = { 0 };
	char				 length[24];
	bool				 away;
	struct request			 r = {
		.method = p->method, .tls = p->target.tls,
		.authority = p->target.hostport, .path = p->target.path,
		.body = p->with_body ? str_or(p->check->body, "") : ""
	};

	away = !same_site(p->first_host, p->target.host);
	if (!away && host != NULL && host->n > 0)
		r.authority = str_or(host->item[0], r.authority);
	add_headers(p, away, &fields);
	r.body_len = strlen(r.body);
	(void)snprintf(length, sizeof(length), "%zu", r.body_len);
	if (r.body_len > 0 || expects_body(p->method))
		add_field(&fields, "Content-Length", length);
	r.fields = fields.item;
	r.nfields = fields.n;
	if (conn_is_h2(p->conn)) {
		p->response = &p->h2.response;
		h2_request(&p->h2, &r, &h2_ops, p, conn_output(p->conn));
	} else
		h1_request(&r, conn_output(p->conn));
	free(fields.item);
}

/* ---- the answer ---- */

/*
 * Each relative redirect can add to the URL.  The limit is below
 * RESPONSE_FIELD_MAX, so that a Location that was cut is never followed.
 */
#define REDIRECT_MAX	(15u << 10)

static void
on_redirect(struct http_probe *p)
{
	char	*next, *location, reason[64];

	if (str_empty(p->response->location)) {
		(void)snprintf(reason, sizeof(reason),
		    "%ld response missing Location header", p->response->code);
		http_fail(p, p->target.url, reason);
		return;
	}
	if (p->response->code <= 303) {
		p->with_body = false;
		if (strcmp(p->method, "HEAD") != 0)
			str_set(&p->method, "GET");
	}
	location = xstrdup(p->response->location);
	next = target_join(p->url, location);
	if (p->nrequests >= REQUESTS_MAX)
		http_fail(p, location, "stopped after 10 redirects");
	else if (next == NULL)
		http_fail(p, p->target.url, "failed to parse Location header");
	else if (strlen(location) > REDIRECT_MAX || strlen(next) > REDIRECT_MAX)
		http_fail(p, p->target.url, "the redirect's URL exceeds 15 KiB");
	else {
		request_clear(p);
		request(p, next);
	}
	free(location);
	free(next);
}

static bool
is_redirect(const struct http_probe *p)
{
	if (!p->check->follow_redirects)
		return false;
	switch (p->response->code) {
	case 301: case 302: case 303:
		return true;
	case 307: case 308:
		return !str_empty(p->response->location);
	default:
		return false;
	}
}

static void
answer_over(struct http_probe *p)
{
	if (is_redirect(p))
		on_redirect(p);
	else
		http_answered(p);
}

/* RFC 9110, section 9.2.2 */
static bool
is_idempotent(const char *method)
{
	static const char *const	 names[] = {
		"GET", "HEAD", "OPTIONS", "TRACE", "PUT", "DELETE"
	};
	size_t				 i;

	for (i = 0; i < NELEM(names); i++)
		if (strcmp(names[i], method) == 0)
			return true;
	return false;
}

static bool
may_repeat_with_h1(const struct http_probe *p)
{
	if (p->response == &p->h2.response)
		return p->h2.unprocessed || is_idempotent(p->method);
	return conn_alpn_refused(p->conn);
}

/* The connection has ended or is unusable. */
static void
broken(struct http_probe *p, const char *reason)
{
	char	*both;

	if (p->response->complete)
		answer_over(p);
	else if (p->h2_error != NULL) {
		xasprintf(&both, "%s; with HTTP/1.1: %s", p->h2_error, reason);
		http_fail(p, p->target.url, both);
		free(both);
	} else if (may_repeat_with_h1(p)) {
		p->h2_error = xstrdup(reason);
		request_clear(p);
		open_connection(p, ALPN_NONE);
	} else
		http_fail(p, p->target.url, reason);
}

static void
on_data(const uint8_t *data, size_t n, void *arg)
{
	struct http_probe	*p = arg;
	char			 reason[160];

	if (p->response == &p->h2.response)
		h2_feed(&p->h2, data, n, conn_output(p->conn));
	else
		h1_feed(&p->h1, data, n, on_body, p);
	if (p->h2.state == H2_FAILED)
		broken(p, p->h2.error);
	else if (p->h1.state == H1_BAD) {
		(void)snprintf(reason, sizeof(reason), "net/http: HTTP/1.x "
		    "transport connection broken: %s", p->h1.error);
		broken(p, reason);
	} else if (p->response->complete && (p->h1.state == H1_DONE ||
	    p->h2.state == H2_DONE || p->body.total > READ_BODY_MAX ||
	    is_redirect(p)))
		answer_over(p);
}

static void
on_down(const char *error, void *arg)
{
	struct http_probe	*p = arg;

	h1_eof(&p->h1);
	broken(p, error != NULL ? error : p->h1.error);
}

static void
on_up(void *arg)
{
	struct http_probe	*p = arg;
	const char		*why = header_error(&p->check->header);

	if (why != NULL) {
		http_fail(p, p->target.url, why);
		return;
	}
	send_request(p);
	/* nghttp2 refuses headers that are too long. */
	if (p->h2.state == H2_FAILED)
		broken(p, p->h2.error);
}

static const struct conn_ops http_conn_ops = { on_up, on_data, on_down };

/* ---- the start ---- */

static void
open_connection(struct http_probe *p, enum alpn alpn)
{
	struct secure_options	 tls = probe_tls(p->prober, p->check, alpn);

	p->target.owner = p->check->owner;
	/* Another host is asked for by its own name. */
	if (strcasecmp(p->first_host, p->target.host) != 0)
		tls.server_name = NULL;
	h1_init(&p->h1, strcmp(p->method, "HEAD") == 0);
	p->conn = conn_start(&p->prober->net, p->check, &p->target, &tls,
	    &http_conn_ops, p);
}

static void
request(struct http_probe *p, const char *url)
{
	char	*err;

	target_clear(&p->target);
	if (target_url(url, p->method, &p->target, &err) == -1) {
		if (p->prober->net.external && p->nrequests > 0) {
			free(err);
			err = failure_text(p, url, "invalid redirect");
		}
		fail_later(p, err);
		return;
	}
	str_set(&p->url, url);
	if (p->first_host == NULL)
		p->first_host = xstrdup(p->target.host);
	p->nrequests++;
	free(p->h2_error);
	p->h2_error = NULL;
	open_connection(p, ALPN_H2_OR_HTTP1);
}

static void *
http_start(struct prober *pr, const struct msg_check *c, size_t output_max,
    probe_fn *fn, void *arg)
{
	struct http_probe	*p = xcalloc(1, sizeof(*p));
	char			*text;

	p->prober = pr;
	p->check = c;
	p->fn = fn;
	p->arg = arg;
	p->with_body = true;
	p->response = &p->h1.response;
	p->method = xstrdup(str_empty(c->method) ? "GET" : c->method);
	tail_init(&p->body, output_max);
	p->deadline = ev_timer_new(pr->net.ev, on_deadline, p);
	ev_timer_set(p->deadline, probe_timeout_ms(c));
	if (http_is_token(p->method))
		request(p, c->target);
	else {
		xasprintf(&text, "net/http: invalid method \"%s\"", p->method);
		fail_later(p, text);
	}
	return p;
}

const struct probe_kind http_kind = { http_start, http_cancel };
