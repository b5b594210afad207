/*
 * Answers as the HTTP library takes them.  A request has an answer of its own,
 * one that it shares with others (struct response), or one that streams.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "apid/http/conn_int.h"
#include "apid/http/header_check.h"
#include "apid/http/peer.h"
#include "apid/http/reply.h"
#include "apid/http/request.h"
#include "apid/http/response.h"
#include "common/base/limit.h"
#include "common/base/log.h"
#include "common/base/refbuf.h"
#include "common/base/util.h"
#include "common/net/capacity.h"
#include "common/privsep/loop_report.h"
#include "common/response/consul_version.h"

#define GIVE_BYTES	32768	/* of a streamed answer at once */
#define BRIEF_MAX	16
#define TEXT_MIN	16384	/* smaller texts are not counted */
#define TEXTS_MAX	(256u << 20)	/* bytes that clients have not read */
#define SMALL_SHARE	16	/* a token with 1/16 of them need not wait */
#define FIELDS_ROOM	1024	/* of HEAD_MEMORY, for a handler's fields */
#define HEADER_SLACK	4096	/* that Consul adds to max_header_bytes */
#define LONG_HEAD	"The URL and headers are too long; see apid(8)"

/* The last short answer to a write. */
struct brief {
	struct response		*answer;	/* or NULL */
	const char		*type;
	struct wbuf		 headers;
	bool			 routed;
};

struct responses {
	size_t			 texts;		/* see response_unread() */
	TAILQ_HEAD(, request)	 giving;	/* unread ones, oldest first */
	struct limit		*limit;		/* the bytes of those */
	LIST_HEAD(, response)	 sources;
	struct brief		 brief;
};

struct responses *
responses_new(void)
{
	struct responses	*s = xcalloc(1, sizeof(*s));

	TAILQ_INIT(&s->giving);
	s->limit = limit_new(LIMIT_http_response_memory, TEXTS_MAX);
	LIST_INIT(&s->sources);
	return s;
}

void
responses_free(struct responses *s)
{
	limit_free(s->limit);
	free(s);
}

size_t
response_unread(const struct apid *a)
{
	return a->responses->texts;
}

size_t
response_unread_for(const struct apid *a, const struct asker *asker)
{
	const struct responses	*s = a->responses;
	char			 buf[ASKER_NAME_MAX];

	if (a->http.acl && limit_used_by(s->limit, asker->address,
	    asker_member(asker, buf)) <= s->texts / SMALL_SHARE)
		return 0;
	return s->texts;
}

void
response_unref(struct apid *a, struct response *s)
{
	if (s == NULL || --s->refs > 0)
		return;
	if (s->len >= RESPONSE_LARGE)
		child_give_back(a->child);
	a->responses->texts -= s->len;
	if (s->resp != NULL)
		MHD_destroy_response(s->resp);
	else {
		LIST_REMOVE(s, entry);
		shared_drop(s->holder);
		free(s);
	}
	a->hooks->drained(a);
}

struct response *
response_source(struct apid *a, struct shared *holder, const uint8_t *p,
    size_t len)
{
	struct response	*s;
	struct wbuf	 copy;

	/* The watchers of one list wake together, each with its own call. */
	LIST_FOREACH(s, &a->responses->sources, entry)
		if (s->len == len && memcmp(s->text, p, len) == 0) {
			s->refs++;
			return s;
		}
	s = xcalloc(1, sizeof(*s));
	LIST_INSERT_HEAD(&a->responses->sources, s, entry);
	s->apid = a;
	if (holder != NULL)
		s->holder = shared_hold(holder);
	else {
		wb_init(&copy, 0);
		wb_bytes(&copy, p, len);
		s->holder = shared_new(&copy);
		p = s->holder->p;
	}
	s->text = (uint8_t *)(uintptr_t)p;
	s->len = s->cap = len;
	s->refs = 1;
	a->responses->texts += len;
	return s;
}

/* The library has sent it to all, and nobody has a reference. */
static void
on_sent(void *arg)
{
	struct response	*s = arg;

	s->apid->hooks->recycle(s->apid, s->text, s->cap);
	free(s);
}

#if MHD_VERSION >= 0x00097302
static struct MHD_Response *
wrap_text(struct response *s)
{
	return MHD_create_response_from_buffer_with_free_callback_cls(s->len,
	    s->text, on_sent, s);
}
#else
/* RHEL 9's library passes an argument to on_sent() only if it may copy. */
static ssize_t
on_copy(void *arg, uint64_t at, char *buf, size_t max)
{
	const struct response	*s = arg;
	size_t			 n = s->len - at < max ? s->len - at : max;

	memcpy(buf, s->text + at, n);
	return (ssize_t)n;
}

static struct MHD_Response *
wrap_text(struct response *s)
{
	return MHD_create_response_from_callback(s->len,
	    s->len < GIVE_BYTES ? s->len + 1 : GIVE_BYTES, on_copy, s, on_sent);
}
#endif

/* The library wants more of an answer that streams. */
static ssize_t
on_give(void *arg, uint64_t at, char *buf, size_t max)
{
	struct request	*r = arg;
	ssize_t		 n = r->give(r, buf, max);

	(void)at;
	if (n == 0)
		request_hold(r);
	return n == -1 ? (ssize_t)MHD_CONTENT_READER_END_OF_STREAM :
	    n == -2 ? (ssize_t)MHD_CONTENT_READER_END_WITH_ERROR : n;
}

bool
response_has_configured(const struct request *r)
{
	return r->route != NULL || consul_version_has(r->apid->agent.version,
	    CONSUL_ALL_RESPONSE_HEADERS);
}

static void
put_headers(const struct request *r, struct MHD_Response *resp)
{
	const struct strmap	*extra = &r->apid->http.response_headers;
	const char		*name, *value;
	size_t			 i, at = 0;
	bool			 with_extra = response_has_configured(r);

	if (r->type != NULL)
		MHD_add_response_header(resp, "Content-Type", r->type);
	while (next_header(&r->headers, &at, &name, &value))
		MHD_add_response_header(resp, name, value);
	for (i = 0; with_extra && i < extra->n; i++)
		MHD_add_response_header(resp, extra->item[i].key,
		    extra->item[i].val);
	if (r->route != NULL && r->apid->http.acl)
		MHD_add_response_header(resp, "X-Consul-Default-ACL-Policy",
		    r->apid->http.acl_default_allow && !r->apid->follows_deny ?
		    "allow" : "deny");
	else if (r->route != NULL && r->method == M_GET &&
	    client_shows_errors(r))
		MHD_add_response_header(resp, "X-Disco-ACLs",
		    r->apid->server_acls ? "servers" : "none");
	if (r->route != NULL && r->apid->agent.translate_wan)
		MHD_add_response_header(resp, "X-Consul-Translate-Addresses",
		    "true");
}

/* The text is not copied: r owns it, and outlives the answer. */
static struct MHD_Response *
response_of(struct request *r)
{
	struct MHD_Response	*resp;

	resp = r->give != NULL ? MHD_create_response_from_callback(
	    MHD_SIZE_UNKNOWN, GIVE_BYTES, on_give, r, NULL) :
	    MHD_create_response_from_buffer(r->answer.len, r->answer.p,
	    MHD_RESPMEM_PERSISTENT);
	if (resp != NULL)
		put_headers(r, resp);
	return resp;
}

struct response *
response_share(struct request *r)
{
	struct response	*s = xcalloc(1, sizeof(*s));

	s->apid = r->apid;
	s->len = r->answer.len;
	s->cap = r->answer.cap;
	s->text = r->answer.p;
	s->resp = wrap_text(s);
	if (s->resp == NULL) {
		free(s);
		return NULL;
	}
	wb_init(&r->answer, 0);
	put_headers(r, s->resp);
	r->apid->responses->texts += s->len;
	s->refs = 1;
	r->response = s;
	return s;
}

static bool
is_brief(const struct request *r, const struct brief *b)
{
	return b->answer != NULL && b->type == r->type &&
	    b->routed == (r->route != NULL) &&
	    b->answer->len == r->answer.len &&
	    memcmp(b->answer->text, r->answer.p, r->answer.len) == 0 &&
	    b->headers.len == r->headers.len &&
	    (r->headers.len == 0 ||
	    memcmp(b->headers.p, r->headers.p, r->headers.len) == 0);
}

/*
 * Most writes have the same answer, "true".  It is made once and given again
 * until one has another.
 */
static void
share_brief(struct request *r)
{
	struct brief	*b = &r->apid->responses->brief;

	if (is_brief(r, b)) {
		r->response = b->answer;
		b->answer->refs++;
		return;
	}
	response_forget_brief(r->apid);
	if (response_share(r) == NULL)
		return;
	b->answer = r->response;
	b->answer->refs++;
	b->type = r->type;
	b->routed = r->route != NULL;
	wb_bytes(&b->headers, r->headers.p, r->headers.len);
}

void
response_forget_brief(struct apid *a)
{
	response_unref(a, a->responses->brief.answer);
	wb_free(&a->responses->brief.headers);
	a->responses->brief.answer = NULL;
}

/* Returns the shared memory that the request keeps in use, or NULL. */
static struct response *
shared_of(const struct request *r)
{
	return r->source != NULL ? r->source : r->response;
}

static size_t
unread_of(const struct request *r)
{
	return shared_of(r) != NULL ? shared_of(r)->len : r->answer.len;
}

/* Returns the bytes that the request does not share. */
static size_t
own_of(const struct request *r)
{
	return shared_of(r) != NULL ? r->give_bytes : r->answer.len;
}

/* Returns the limit for unread bytes, which the largest response can raise. */
static size_t
unread_max(const struct apid *a)
{
	const struct request	*r;
	size_t			 largest = 0;

	TAILQ_FOREACH(r, &a->responses->giving, giving_entry)
		if (unread_of(r) > largest)
			largest = unread_of(r);
	return capacity_buffers(TEXTS_MAX, largest);
}

void
response_report(const struct apid *a, struct loop_report *report)
{
	loop_report_limit(report, "http_response_memory", a->responses->texts,
	    unread_max(a), limit_refusals(a->responses->limit));
}

/* Notes that the request is about to end, and returns the bytes that frees. */
static size_t
leave(const struct request *r)
{
	struct response	*s = shared_of(r);

	return own_of(r) + (s != NULL && ++s->leaving == s->refs ? s->len : 0);
}

/* Returns the request's part of the unread bytes, which is never 0. */
static size_t
share_of(const struct request *r)
{
	const struct response	*s = shared_of(r);

	return 1 + own_of(r) + (s == NULL ? 0 : s->len / s->refs);
}

/*
 * Too much memory is in answers that clients do not read.  The library completes
 * the requests of those that are cut off, which frees the texts.
 */
static void
make_room(struct apid *a, const struct request *r)
{
	struct responses	*s = a->responses;
	struct request		*o;
	const struct conn	*c;
	size_t			 freed = 0, max = unread_max(a);

	TAILQ_FOREACH(o, &s->giving, giving_entry)
		if (shared_of(o) != NULL)
			shared_of(o)->leaving = 0;
	TAILQ_FOREACH(o, &s->giving, giving_entry)
		if ((c = conn_of(o->conn)) != NULL && c->gone) {
			freed += leave(o);
			limit_release(&o->unread);
		} else if (limit_is_held(&o->unread)) {
			o->unread.pinned = o == r || c == NULL;
			limit_adjust(&o->unread, share_of(o));
		}
	limit_resize(s->limit, max);
	while (s->texts - freed > max && (o = limit_victim(s->limit)) != NULL) {
		limit_release(&o->unread);
		freed += leave(o);
		client_log(o, "%.256s: closed the connection because unread "
		    "responses use too much memory", o->path);
		conn_cut(conn_of(o->conn));
	}
}

/* Counts the text of r's answer until response_given(). */
static void
response_giving(struct request *r)
{
	struct apid	*a = r->apid;
	char		 buf[ASKER_NAME_MAX];

	if ((r->give != NULL && r->source == NULL) || unread_of(r) < TEXT_MIN)
		return;
	r->is_giving = true;
	TAILQ_INSERT_TAIL(&a->responses->giving, r, giving_entry);
	r->unread.arg = r;
	limit_hold(a->responses->limit, &r->unread, r->asker.address,
	    asker_member(&r->asker, buf), unread_of(r));
	a->responses->texts += own_of(r);
	if (a->responses->texts > TEXTS_MAX)
		make_room(a, r);
}

void
response_grown(struct request *r, size_t bytes)
{
	r->give_bytes += bytes;
	if (r->is_giving && (r->apid->responses->texts += bytes) > TEXTS_MAX)
		make_room(r->apid, r);
}

void
response_given(struct request *r)
{
	if (!r->is_giving)
		return;
	r->is_giving = false;
	limit_release(&r->unread);
	TAILQ_REMOVE(&r->apid->responses->giving, r, giving_entry);
	r->apid->responses->texts -= own_of(r);
	r->apid->hooks->drained(r->apid);
}

/* Returns the bytes that http_config.response_headers adds to a response. */
static size_t
configured_size(const struct apid *a)
{
	const struct strmap	*extra = &a->http.response_headers;
	size_t			 size = 0;

	for (size_t i = 0; i < extra->n; i++)
		size += strlen(extra->item[i].key) + strlen(": \r\n") +
		    strlen(extra->item[i].val);
	return size;
}

bool
response_has_room(struct request *r)
{
	const struct conn	*c = conn_of(r->conn);
	uint64_t		 max = r->apid->http.max_header_bytes;

	if (c == NULL)
		return true;
	r->head_bytes = strlen(r->method_text) + 1 +
	    head_size(r->conn, c->uri, c->uri_len);
	if (max > 0 && r->head_bytes > max + HEADER_SLACK)
		return false;
	return r->head_bytes + ((r->method & M_WRITES) == 0 ? 0 :
	    configured_size(r->apid)) <= REQUEST_HEAD_MAX;
}

/*
 * Returns true if the response's head may not fit, as when it repeats a long
 * path.  A write that has reached its handler can no longer be refused.
 */
static bool
is_too_long(const struct request *r)
{
	if ((r->method & M_WRITES) != 0 && r->route != NULL)
		return false;
	return r->head_bytes + r->headers.len +
	    (response_has_configured(r) ? configured_size(r->apid) : 0) >
	    REQUEST_HEAD_MAX + FIELDS_ROOM;
}

void
response_send_last(struct MHD_Connection *conn, unsigned status,
    const char *body)
{
	char	*text;

	xasprintf(&text, "HTTP/1.1 %u %s\r\nConnection: close\r\n"
	    "Content-Type: text/plain; charset=utf-8\r\n"
	    "Content-Length: %zu\r\n\r\n%s", status,
	    MHD_get_reason_phrase_for(status), strlen(body), body);
	conn_send_last(conn, text);
	free(text);
}

void
response_send_long_head(struct MHD_Connection *conn, unsigned status)
{
	response_send_last(conn, status, LONG_HEAD);
}

enum MHD_Result
response_refuse_long_head(struct request *r)
{
	r->status = 2 * conn_of(r->conn)->uri_len > r->head_bytes ? 414 : 431;
	if (!r->answered)
		reply_text(r, r->status, LONG_HEAD);
	response_send_long_head(r->conn, r->status);
	return MHD_NO;
}

enum MHD_Result
response_queue(struct request *r)
{
	struct MHD_Response	*resp;
	enum MHD_Result		 rc;

	r->queued = true;
	conn_enter(conn_of(r->conn), PHASE_RESPONSE);
	if (is_too_long(r))
		return response_refuse_long_head(r);
	if (r->method != M_GET && r->response == NULL && r->give == NULL &&
	    r->answer.len > 0 && r->answer.len <= BRIEF_MAX)
		share_brief(r);
	response_giving(r);
	if (r->response != NULL)
		return MHD_queue_response(r->conn, r->status, r->response->resp);
	if ((resp = response_of(r)) == NULL)
		return MHD_NO;
	rc = MHD_queue_response(r->conn, r->status, resp);
	MHD_destroy_response(resp);
	return rc;
}
