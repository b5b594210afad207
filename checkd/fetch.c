/*
 * The HTTP client for catalogd.  Each request has a connection of its own, and
 * the whole response is buffered.  Nothing here is logged, and no error quotes
 * a header or a body, because they carry credentials.
 *
 * The end is always told by the deadline's timer, so nothing is freed while a
 * connection is in use.
 */
#include <bsd/sys/queue.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "checkd/fetch.h"
#include "common/codec/h1.h"
#include "checkd/target.h"
#include "common/base/util.h"
#include "common/base/buf.h"

#define REDIRECTS_MAX	3
#define FETCHES_MAX	128	/* at once; catalogd has a limit for each use */

/* The CA and client certificate of some requests, parsed once for all. */
struct tls_settings {
	struct trust		*trust;
	struct conf_tls		 pem;
	size_t			 refs;
};

struct fetch {
	LIST_ENTRY(fetch)	 entry;
	struct fetches		*all;
	uint32_t		 id;
	struct net		 net;
	struct msg_fetch	 request;
	struct tls_settings	*tls;		/* or NULL for the system's */
	char			*url;
	struct target		 target;
	unsigned		 redirects;
	bool			 responding;	/* the server has sent data */
	char			*preferred_error; /* of the first attempt */
	struct conn		*conn;
	struct h1		 answer;
	struct wbuf		 body;
	struct ev_timer		*deadline;
	char			*error;
	bool			 over;
};

struct fetches {
	struct net		 net;
	fetch_fn		*fn;
	void			*arg;
	struct tls_settings	*last_tls;	/* a reference, or NULL */
	size_t			 n;
	LIST_HEAD(, fetch)	 list;
};

static void	 ask(struct fetch *, const char *url);

static void
tls_unref(struct tls_settings *tls)
{
	if (tls == NULL || --tls->refs > 0)
		return;
	trust_free(tls->trust);
	schema_clear(&conf_tls_schema, &tls->pem);
	free(tls);
}

/* Parsing a large bundle for each request would delay the health checks. */
static struct tls_settings *
tls_ref(struct fetches *all, const struct msg_fetch *m)
{
	const struct fetch_tls	*first = &m->preferred;
	struct conf_tls		 pem = {
		.ca = str_empty(first->ca) ? m->ca : first->ca,
		.cert = str_empty(first->cert) ? m->cert : first->cert,
		.key = str_empty(first->cert) ? m->key : first->key
	};
	struct tls_settings	*tls = all->last_tls;

	if (str_empty(pem.ca) && str_empty(pem.cert))
		return NULL;
	if (tls == NULL || !schema_equal(&conf_tls_schema, &tls->pem, &pem)) {
		tls_unref(tls);
		tls = all->last_tls = xcalloc(1, sizeof(*tls));
		tls->refs = 1;
		schema_copy(&conf_tls_schema, &tls->pem, &pem);
		tls->trust = trust_new_like(all->net.trust);
		trust_configure(tls->trust, &pem);
	}
	tls->refs++;
	return tls;
}

static void
select_tls(struct fetch *f)
{
	tls_unref(f->tls);
	f->tls = tls_ref(f->all, &f->request);
	f->net.trust = f->tls != NULL ? f->tls->trust : f->all->net.trust;
}

static void
fetch_free(struct fetch *f)
{
	LIST_REMOVE(f, entry);
	f->all->n--;
	conn_free(f->conn);
	ev_timer_free(f->deadline);
	tls_unref(f->tls);
	target_clear(&f->target);
	h1_clear(&f->answer);
	wb_free(&f->body);
	schema_clear(&msg_fetch_schema, &f->request);
	free(f->url);
	free(f->error);
	free(f->preferred_error);
	free(f);
}

static void
on_deadline(void *arg)
{
	struct fetch		*f = arg;
	struct msg_fetched	 m = { 0 };

	if (!f->over)
		f->error = xstrdup("timed out waiting for a response");
	if ((m.error = f->error) == NULL) {
		m.status = (uint64_t)f->answer.response.code;
		m.status_line = f->answer.response.status;
		m.body = (struct bytes){ f->body.p, f->body.len, true };
	}
	f->all->fn(f->id, &m, f->all->arg);
	fetch_free(f);
}

/* The end, with an error that is taken, or without one. */
static void
over(struct fetch *f, char *error)
{
	if (f->over) {
		free(error);
		return;
	}
	f->over = true;
	f->error = error;
	conn_free(f->conn);
	f->conn = NULL;
	ev_timer_set(f->deadline, 0);
}

/* ---- the answer ---- */

static void
redirect(struct fetch *f)
{
	char	*next = target_join(f->url, f->answer.response.location);
	bool	 tls = f->target.tls;

	conn_free(f->conn);
	f->conn = NULL;
	if (next == NULL)
		over(f, xstrdup("redirected to an invalid URL"));
	else if (++f->redirects > (f->request.follow_307 ? 1 : REDIRECTS_MAX))
		over(f, xstrdup("too many redirects"));
	else
		ask(f, next);
	/* Whoever asked for a secure way relies on it. */
	if (tls && !f->target.tls)
		over(f, xstrdup("refusing a redirect from https to http"));
	free(next);
}

static bool
may_redirect(const struct msg_fetch *m, int code)
{
	if (m->follow_307)
		return code == 307;
	return str_empty(m->method) && m->headers.n == 0 &&
	    str_empty(m->body) && str_empty(m->cert);
}

static void
answered(struct fetch *f)
{
	if (f->answer.response.code >= 301 && f->answer.response.code <= 308 &&
	    !str_empty(f->answer.response.location) &&
	    may_redirect(&f->request, f->answer.response.code))
		redirect(f);
	else if (f->body.err)
		over(f, xstrdup("the document is too long"));
	else
		over(f, NULL);
}

static void
on_body(const uint8_t *p, size_t n, void *arg)
{
	struct fetch	*f = arg;

	wb_bytes(&f->body, p, n);
}

static void
on_data(const uint8_t *p, size_t n, void *arg)
{
	struct fetch	*f = arg;

	f->responding = true;
	h1_feed(&f->answer, p, n, on_body, f);
	if (f->answer.state == H1_BAD)
		over(f, xstrdup(f->answer.error));
	else if (f->answer.state == H1_DONE || f->body.err)
		answered(f);
}

/* In TLS 1.3, a server rejects a client's certificate after the handshake. */
static bool
may_fall_back(const struct fetch *f)
{
	const struct fetch_tls	*first = &f->request.preferred;

	return f->target.tls && !f->responding &&
	    (!str_empty(first->ca) || !str_empty(first->cert) ||
	    !str_empty(first->server_name));
}

static void
fail(struct fetch *f, const char *error)
{
	if (!may_fall_back(f)) {
		over(f, xstrdup(f->responding ? error :
		    str_or(f->preferred_error, error)));
		return;
	}
	f->preferred_error = xstrdup(error);
	conn_free(f->conn);
	f->conn = NULL;
	schema_clear(&fetch_tls_schema, &f->request.preferred);
	select_tls(f);
	ask(f, f->request.url);
}

static void
on_down(const char *error, void *arg)
{
	struct fetch	*f = arg;

	if (error == NULL)
		h1_eof(&f->answer);
	if (error == NULL && f->answer.state == H1_DONE)
		answered(f);
	else
		fail(f, error != NULL ? error : f->answer.error);
}

static void
on_up(void *arg)
{
	struct fetch		*f = arg;
	const struct msg_fetch	*m = &f->request;
	struct field		*fields;
	char			 length[24];
	struct request		 r = {
		.method = str_or(m->method, "GET"), .path = f->target.path,
		.authority = f->target.hostport, .body = m->body,
		.body_len = strlen(str_or(m->body, ""))
	};

	r.fields = fields = xcalloc(m->headers.n + 4, sizeof(*fields));
	fields[r.nfields++] = (struct field){ "User-Agent", "disco" };
	/* Kubernetes serves its keys only as application/jwk-set+json. */
	fields[r.nfields++] =
	    (struct field){ "Accept", "application/json, */*;q=0.5" };
	if (f->target.auth != NULL)
		fields[r.nfields++] =
		    (struct field){ "Authorization", f->target.auth };
	(void)snprintf(length, sizeof(length), "%zu", r.body_len);
	if (r.body_len > 0 || strcmp(r.method, "GET") != 0)
		fields[r.nfields++] =
		    (struct field){ "Content-Length", length };
	for (size_t i = 0; i < m->headers.n; i++)
		fields[r.nfields++] = (struct field){ m->headers.item[i].key,
		    str_or(m->headers.item[i].val, "") };
	h1_request(&r, conn_output(f->conn));
	free(fields);
}

static const struct conn_ops fetch_ops = { on_up, on_data, on_down };

/* ---- the start ---- */

static void
ask(struct fetch *f, const char *url)
{
	const struct msg_fetch	*m = &f->request;
	struct secure_options	 tls = { .skip_verify = m->skip_verify };
	char			*err;

	if (f->redirects == 0 || m->follow_307)
		tls.server_name = str_or(m->preferred.server_name,
		    m->server_name);
	target_clear(&f->target);
	if (target_url(url, str_or(f->request.method, "GET"), &f->target,
	    &err) == -1) {
		over(f, err);
		return;
	}
	str_set(&f->url, url);
	h1_clear(&f->answer);
	h1_init(&f->answer, false);
	wb_reset(&f->body);
	f->conn = conn_start(&f->net, NULL, &f->target, &tls, &fetch_ops, f);
}

static bool
is_well_formed(const struct msg_fetch *m)
{
	for (size_t i = 0; i < m->headers.n; i++)
		if (!http_is_token(str_or(m->headers.item[i].key, "")) ||
		    !http_is_field_value(str_or(m->headers.item[i].val, "")))
			return false;
	return http_is_token(str_or(m->method, "GET"));
}

void
fetch_start(struct fetches *all, uint32_t id, const struct msg_fetch *m)
{
	uint64_t	 ms = m->timeout_ms > 0 ? m->timeout_ms : FETCH_MS;
	struct fetch	*f = xcalloc(1, sizeof(*f));

	f->all = all;
	f->id = id;
	f->net = all->net;
	schema_copy(&msg_fetch_schema, &f->request, m);
	wb_init(&f->body, FETCH_BYTES_MAX);
	f->deadline = ev_timer_new(all->net.ev, on_deadline, f);
	ev_timer_set(f->deadline, ms < FETCH_MS_MAX ? ms : FETCH_MS_MAX);
	LIST_INSERT_HEAD(&all->list, f, entry);
	select_tls(f);
	if (++all->n > FETCHES_MAX)
		over(f, xstrdup("too many requests are in progress"));
	else if (!is_well_formed(m))
		over(f, xstrdup("the method or a header of the request has "
		    "an invalid character"));
	else
		ask(f, str_or(m->url, ""));
}

struct fetches *
fetches_new(const struct net *net, struct trust *sys, fetch_fn *fn, void *arg)
{
	struct fetches	*all = xcalloc(1, sizeof(*all));

	all->net = *net;
	all->net.trust = sys;
	all->net.slots = NULL;
	/* Checks may be held to some networks; who sets an auth method may do
	 * anything. */
	memset(&all->net.allow, 0, sizeof(all->net.allow));
	all->fn = fn;
	all->arg = arg;
	LIST_INIT(&all->list);
	return all;
}

void
fetches_forget(struct fetches *all)
{
	struct fetch	*f;

	while ((f = LIST_FIRST(&all->list)) != NULL)
		fetch_free(f);
}

void
fetches_free(struct fetches *all)
{
	if (all == NULL)
		return;
	fetches_forget(all);
	tls_unref(all->last_tls);
	trust_free(all->net.trust);
	free(all);
}
