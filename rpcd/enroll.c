/*
 * Happy path: once a server is known, make a key and a request, call the server
 * over TLS without a certificate of ours, and have the answer's from then on.
 * After half of its life, more or less, the same again with a new key;
 * CAs that were exchanged meanwhile come with it.
 *
 * Failures: no connection, a certificate that ca_file does not vouch for, a
 * refusal, an answer that is no good.  Each server is asked once, then there is
 * a pause, which grows.  A certificate that is there stays in use.
 *
 * A server that does not take the certificate any more has another CA, since a
 * backup was restored, or another time.  A new certificate is good in the first
 * case, and calls wait for it; in the second the log says what to do.
 */
#include <stdlib.h>
#include <string.h>

#include "common/pki/x509.h"
#include "common/base/log.h"
#include "common/privsep/condition.h"
#include "common/types/connect.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "rpcd/cert.h"
#include "rpcd/enroll.h"
#include "rpcd/incoming.h"
#include "rpcd/rpc_stream.h"

#define METHOD		"AutoEncrypt.Sign"
#define ANSWER_MS	10000
#define ANSWER_MAX	(1u << 20)	/* some CAs of 2 kB each */
#define PAUSE_MIN_MS	1000
#define PAUSE_MAX_MS	60000
/* Percent of a certificate's life; hosts that start together renew apart. */
#define RENEW_FROM	45
#define RENEW_SPREAD	15
/* A host that slept finds out by its clock, and timers have not moved. */
#define LOOK_MS		300000
/* A certificate that is so young is not refused for its age or CA. */
#define YOUNG_MS	30000

struct enroll {
	const struct dialler		*dialler;
	struct servers			*servers;
	const struct conf_agent		*agent;
	const struct conf_enroll	*conf;
	enroll_fn			*fn;
	void				*arg;
	struct rng			 rng;
	struct ev_timer			*timer;		/* to ask, to renew */
	bool				 idle;		/* no server is known */
	uint64_t			 pause_ms;
	size_t				 nasked;	/* since the pause */
	int64_t				 renew_s;	/* by the clock, which may
							   be set meanwhile, */
	uint64_t			 renew_ms;	/* and by ev_now() */
	uint64_t			 young_ms;	/* until then */
	bool				 awaited;	/* calls wait for another */
	bool				 doubted;	/* refused young, and said so */
	char				*why;		/* last failure */

	/* The request under way. */
	struct outgoing			*dial;
	struct stream			*stream;
	struct rpc_reader		 reader;
	char				*server;
	char				*new_key;

	struct cert			 cert;
	char				*key;		/* NULL: none yet */
};

static void
request_clear(struct enroll *e)
{
	outgoing_free(e->dial);
	e->dial = NULL;
	stream_free(e->stream);
	e->stream = NULL;
	rpc_reader_clear(&e->reader);
	crt_key_free(e->new_key);
	e->new_key = NULL;
}

/* ---- results ---- */

/* The same reason is said once. */
static void
say_failure(struct enroll *e, const char *text)
{
	if (e->why != NULL && strcmp(e->why, text) == 0) {
		log_debug("%s", text);
		return;
	}
	str_set(&e->why, text);
	log_warnx("%s%s", text, e->key != NULL ?
	    "; keeping the current certificate" : "");
}

static void
request_failed(struct enroll *e, const char *why)
{
	char	*text;
	bool	 ended = false;

	xasprintf(&text, "cannot get a certificate from server %s: %.300s",
	    e->server, why);
	request_clear(e);
	servers_failed(e->servers, e->server);
	if (++e->nasked < servers_count(e->servers))
		ev_timer_set(e->timer, 0);
	else {
		/* The old one is better than none: some servers may take it. */
		ended = e->awaited && e->key != NULL;
		e->awaited = false;
		e->nasked = 0;
		ev_timer_set(e->timer, e->pause_ms / 2 + rng_below(&e->rng,
		    (uint32_t)e->pause_ms));
		e->pause_ms = e->pause_ms * 2 < PAUSE_MAX_MS ?
		    e->pause_ms * 2 : PAUSE_MAX_MS;
	}
	say_failure(e, text);
	free(text);
	if (e->key == NULL || ended)
		e->fn(e->key == NULL ? e->why : NULL, e->arg);
}

static int64_t
now_s(void)
{
	return ev_wall_ns() / 1000000000;
}

/* Until it is time for another certificate, by whichever clock says so first. */
static int64_t
left_s(const struct enroll *e)
{
	int64_t	 wall = e->renew_s - now_s();
	int64_t	 run = (int64_t)(e->renew_ms - ev_now(e->dialler->ev)) / 1000;

	return wall < run ? wall : run;
}

/* Who is so much off may find servers' certificates invalid, too. */
static void
judge_clock(const struct cert *c, int64_t now)
{
	if (now < c->from_s)
		log_warnx("this host's clock is at least %lld min behind the "
		    "servers' clocks; correct it",
		    (long long)(c->from_s - now) / 60);
	else if (now >= c->to_s)
		log_warnx("this host's clock is at least %lld min ahead of the "
		    "servers' clocks; correct it",
		    (long long)(now - c->to_s) / 60);
}

/* When it is renewed depends on its life alone: this host's clock may be off. */
static void
request_done(struct enroll *e, struct cert *c)
{
	int64_t	 now = now_s(), life = c->to_s - c->from_s;

	cert_clear(&e->cert);
	e->cert = *c;
	crt_key_free(e->key);
	e->key = e->new_key;
	e->new_key = NULL;
	request_clear(e);
	str_set(&e->why, NULL);
	e->pause_ms = PAUSE_MIN_MS;
	e->nasked = 0;
	life = life * (RENEW_FROM + rng_below(&e->rng, RENEW_SPREAD)) / 100;
	e->renew_s = now + life;
	e->renew_ms = ev_now(e->dialler->ev) + (uint64_t)life * 1000;
	e->young_ms = ev_now(e->dialler->ev) + YOUNG_MS;
	e->awaited = e->doubted = false;
	ev_timer_set(e->timer, PAUSE_MIN_MS);
	log_info("certificate from server %s, valid for %lld min", e->server,
	    now < c->to_s ? (long long)(c->to_s - now) / 60 : 0);
	judge_clock(c, now);
	e->fn(NULL, e->arg);
}

/* ---- the request ---- */

static void
on_answer(struct enroll *e)
{
	struct rpc_header	 h;
	struct cert		 c;
	const uint8_t		*body;
	char			 err[256];
	size_t			 len;

	if (rpc_reader_header(&e->reader, &h) == -1) {
		request_failed(e, "malformed response");
		return;
	}
	body = rpc_reader_body(&e->reader, &len);
	if (*h.error != '\0')
		request_failed(e, h.error);
	else if (cert_answer(body, len, e->new_key, &c, err, sizeof(err)) ==
	    -1)
		request_failed(e, err);
	else
		request_done(e, &c);
	rpc_header_clear(&h);
}

static size_t
on_data(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	struct enroll	*e = arg;
	enum rpc_result	 res;
	size_t		 used;

	(void)s;
	res = rpc_reader_feed(&e->reader, p, n, &used);
	if (res == RPC_BAD || e->reader.buf.len > ANSWER_MAX)
		request_failed(e, "malformed response");
	else if (res == RPC_MESSAGE)
		on_answer(e);
	return n;
}

static void
on_closed(struct stream *s, const char *why, void *arg)
{
	(void)s;
	request_failed(arg, str_or(why,
	    "the connection closed without a response"));
}

static const struct stream_ops stream_ops = {
	.data = on_data, .closed = on_closed
};

static int
send_request(struct enroll *e, char *err, size_t errlen)
{
	struct cert_who		 who = { str_or(e->agent->datacenter, ""),
				    str_or(e->agent->node_name, ""),
				    &e->conf->dns_san, &e->conf->ip_san };
	struct sign_request	 req = { 0 };
	struct wbuf		 w;

	if (cert_request(&who, &e->new_key, &req.csr, err, errlen) == -1)
		return -1;
	req.datacenter = xstrdup(e->agent->datacenter);
	req.token = xstrdup(e->conf->token);
	wb_init(&w, 0);
	rpc_put_request(&w, 1, METHOD, NULL);
	schema_encode(&sign_request_schema, &req, &w);
	stream_write(e->stream, w.p, w.len);
	explicit_bzero(w.p, w.len);
	wb_free(&w);
	schema_clear(&sign_request_schema, &req);
	return 0;
}

static void
on_dialled(struct stream *s, const char *why, void *arg)
{
	struct enroll	*e = arg;
	char		 err[256];

	e->dial = NULL;
	if (s == NULL) {
		request_failed(e, why);
		return;
	}
	e->stream = s;
	stream_set_ops(s, &stream_ops, e);
	stream_deadline(s, ANSWER_MS);
	if (send_request(e, err, sizeof(err)) == -1)
		request_failed(e, err);
}

static void
on_timer(void *arg)
{
	struct enroll		*e = arg;
	const struct server_id	*id;
	int64_t			 left = left_s(e);

	if (e->key != NULL && left > 0) {
		ev_timer_set(e->timer, left < LOOK_MS / 1000 ?
		    (uint64_t)left * 1000 : LOOK_MS);
		return;
	}
	if ((id = servers_after(e->servers, e->nasked)) == NULL) {
		e->idle = true;
		return;
	}
	str_set(&e->server, id->name);
	e->dial = outgoing_new(e->dialler, id, RPC_TYPE_ANYBODY, on_dialled,
	    e);
}

/* ---- for others ---- */

void
enroll_servers(struct enroll *e)
{
	if (e == NULL || !e->idle || servers_count(e->servers) == 0)
		return;
	e->idle = false;
	ev_timer_set(e->timer, 0);
}

void
enroll_again(struct enroll *e)
{
	if (e == NULL)
		return;
	request_clear(e);
	e->idle = false;
	e->renew_s = 0;
	e->pause_ms = PAUSE_MIN_MS;
	e->nasked = 0;
	ev_timer_set(e->timer, 0);
}

bool
enroll_refused(struct enroll *e, const char *server, enum tls_refusal why)
{
	uint64_t	 now;

	if (e == NULL || e->key == NULL || e->awaited)
		return e != NULL && e->awaited;
	now = ev_now(e->dialler->ev);
	if (now < e->young_ms) {
		/* A server that has just begun does not know the CA yet. */
		if (why == TLS_UNKNOWN_CA)
			return false;
		if (!e->doubted)
			log_warnx("server %s rejects a certificate that was "
			    "just issued; check that its clock agrees with the "
			    "other servers", server);
		e->doubted = true;
		return false;
	}
	log_info("server %s no longer accepts the certificate; requesting a "
	    "new one", server);
	enroll_again(e);
	e->young_ms = now + YOUNG_MS;
	e->awaited = true;
	return true;
}

/* Renewal begins before 60% of the lifetime, so by 67% it has kept failing. */
void
enroll_report(const struct enroll *e)
{
	int64_t			left;
	enum condition_kind	kind;

	if (e == NULL || e->key == NULL || e->why == NULL)
		return;
	left = e->cert.to_s - now_s();
	if (left > (e->cert.to_s - e->cert.from_s) / 3)
		return;
	kind = left > 0 ? CONDITION_CERTIFICATE_EXPIRING :
	    CONDITION_CERTIFICATE_EXPIRED;
	condition_set(kind, "auto_encrypt", "The renewal of the certificate "
	    "from auto_encrypt is overdue.");
	condition_advise(kind, "auto_encrypt", "Correct the error that rpcd "
	    "logs for the certificate. The agent keeps retrying.", NULL, NULL);
}

void
enroll_apply(const struct enroll *e, struct conf_tls *t)
{
	if (e == NULL || e->key == NULL)
		return;
	str_set(&t->cert, e->cert.cert);
	str_set(&t->key, e->key);
	rpc_tls_add_ca(t, e->cert.roots);
	t->verify_name = t->verify_name || e->cert.verify_name;
}

struct enroll *
enroll_new(const struct dialler *d, struct servers *servers,
    const struct conf_agent *agent, const struct conf_enroll *conf,
    enroll_fn *fn, void *arg)
{
	struct enroll	*e = xcalloc(1, sizeof(*e));

	e->dialler = d;
	e->servers = servers;
	e->agent = agent;
	e->conf = conf;
	e->fn = fn;
	e->arg = arg;
	e->pause_ms = PAUSE_MIN_MS;
	rng_seed_os(&e->rng);
	rpc_reader_init(&e->reader);
	e->timer = ev_timer_new(d->ev, on_timer, e);
	ev_timer_set(e->timer, 0);
	return e;
}

void
enroll_free(struct enroll *e)
{
	if (e == NULL)
		return;
	request_clear(e);
	ev_timer_free(e->timer);
	cert_clear(&e->cert);
	crt_key_free(e->key);
	free(e->server);
	free(e->why);
	free(e);
}
