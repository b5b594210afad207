/*
 * One GET for each document, on a connection of its own.
 *
 * Happy path: dial, ask, follow a few redirects, keep the body, tell.  Failures:
 * a URL that makes no sense, no connection, a certificate that is not trusted,
 * another status than 200, a body that is too long or breaks off, no time left.
 *
 * The end is always told by the deadline's timer, so nothing is freed while a
 * connection is in use.
 */
#include <bsd/sys/queue.h>
#include <stdlib.h>
#include <string.h>

#include "checkd/fetch.h"
#include "common/codec/h1.h"
#include "checkd/target.h"
#include "common/base/util.h"
#include "common/base/buf.h"

#define REDIRECTS_MAX	3
#define FETCHES_MAX	16	/* at once */

struct fetch {
	LIST_ENTRY(fetch)	 entry;
	struct fetches		*all;
	uint32_t		 id;
	struct net		 net;
	struct trust		*own;		/* of the CA that was named */
	char			*url;
	struct target		 target;
	unsigned		 redirects;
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
	size_t			 n;
	LIST_HEAD(, fetch)	 list;
};

static void	 ask(struct fetch *, const char *url);

static void
fetch_free(struct fetch *f)
{
	LIST_REMOVE(f, entry);
	f->all->n--;
	conn_free(f->conn);
	ev_timer_free(f->deadline);
	trust_free(f->own);
	target_clear(&f->target);
	h1_clear(&f->answer);
	wb_free(&f->body);
	free(f->url);
	free(f->error);
	free(f);
}

static void
on_deadline(void *arg)
{
	struct fetch	*f = arg;
	struct fetches	*all = f->all;
	const char	*error = f->over ? f->error :
	    "timed out waiting for a response";

	all->fn(f->id, error, f->body.p, f->body.len, all->arg);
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
	else if (++f->redirects > REDIRECTS_MAX)
		over(f, xstrdup("too many redirects"));
	else
		ask(f, next);
	/* Whoever asked for a secure way relies on it. */
	if (tls && !f->target.tls)
		over(f, xstrdup("refusing a redirect from https to http"));
	free(next);
}

static void
answered(struct fetch *f)
{
	char	*why;

	if (f->answer.response.code >= 301 && f->answer.response.code <= 308 &&
	    !str_empty(f->answer.response.location))
		redirect(f);
	else if (f->answer.response.code != 200) {
		xasprintf(&why, "the server responded with %s",
		    f->answer.response.status);
		over(f, why);
	} else if (f->body.err)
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

	h1_feed(&f->answer, p, n, on_body, f);
	if (f->answer.state == H1_BAD)
		over(f, xstrdup(f->answer.error));
	else if (f->answer.state == H1_DONE || f->body.err)
		answered(f);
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
		over(f, xstrdup(error != NULL ? error : f->answer.error));
}

static void
on_up(void *arg)
{
	struct fetch		*f = arg;
	const struct field	 fields[] = {
		{ "User-Agent", "disco" },
		{ "Accept", "application/json" },
		{ "Authorization", f->target.auth }
	};
	struct request		 r = {
		.method = "GET", .authority = f->target.hostport,
		.path = f->target.path, .fields = fields,
		.nfields = NELEM(fields) - (f->target.auth == NULL)
	};

	h1_request(&r, conn_output(f->conn));
}

static const struct conn_ops fetch_ops = { on_up, on_data, on_down };

/* ---- the start ---- */

static void
ask(struct fetch *f, const char *url)
{
	struct secure_options	 tls = { 0 };
	char			*err;

	target_clear(&f->target);
	if (target_url(url, "GET", &f->target, &err) == -1) {
		over(f, err);
		return;
	}
	str_set(&f->url, url);
	h1_clear(&f->answer);
	h1_init(&f->answer, false);
	wb_reset(&f->body);
	f->conn = conn_start(&f->net, NULL, &f->target, &tls, &fetch_ops, f);
}

void
fetch_start(struct fetches *all, uint32_t id, const struct msg_fetch *m)
{
	struct conf_tls	 tls = { .ca = m->ca };
	struct fetch	*f = xcalloc(1, sizeof(*f));

	f->all = all;
	f->id = id;
	f->net = all->net;
	wb_init(&f->body, FETCH_BYTES_MAX);
	f->deadline = ev_timer_new(all->net.ev, on_deadline, f);
	ev_timer_set(f->deadline, FETCH_MS);
	LIST_INSERT_HEAD(&all->list, f, entry);
	if (!str_empty(m->ca)) {
		f->own = f->net.trust = trust_new(-1);
		trust_configure(f->own, &tls);
	}
	if (++all->n > FETCHES_MAX)
		over(f, xstrdup("too many downloads are in progress"));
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
	trust_free(all->net.trust);
	free(all);
}
