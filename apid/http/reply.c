/*
 * Replies of handlers: text, JSON, an empty body, or the error of a call.
 */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "apid/http/conn_int.h"
#include "apid/http/reply.h"
#include "apid/http/response.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/filter/filter.h"
#include "common/response/consul_version.h"
#include "common/types/errors.h"
#include "common/types/rpc.h"

#define JSON_MAX_LEAST (192u << 20)
#define ERROR_KEPT_MAX 512

void
add_header(struct request *r, const char *name, const char *fmt, ...)
{
	va_list	ap;

	wb_bytes(&r->headers, name, strlen(name) + 1);
	va_start(ap, fmt);
	wb_vprintf(&r->headers, fmt, ap);
	va_end(ap);
	wb_u8(&r->headers, '\0');
}

bool
next_header(const struct wbuf *headers, size_t *at, const char **name,
    const char **value)
{
	if (*at >= headers->len)
		return false;
	*name = (const char *)headers->p + *at;
	*at += strlen(*name) + 1;
	*value = (const char *)headers->p + *at;
	*at += strlen(*value) + 1;
	return true;
}

/* ---- compression ---- */

#define ZIP_BYTES_MIN 1400	/* Consul's: less fits into a packet anyway */
#define ZIP_LEVEL 1
#define ZIP_WINDOW (15 + 16)	/* 32 kB; 16 asks for gzip's header */

/* Does Accept-Encoding list gzip, and not with ";q=0"? */
bool
takes_gzip(const struct request *r)
{
	const char	*s, *q;
	size_t		 n;

	s = MHD_lookup_connection_value(r->conn, MHD_HEADER_KIND,
	    "Accept-Encoding");
	for (; s != NULL && *s != '\0'; s += n + (s[n] == ',')) {
		s += strspn(s, " \t");
		n = strcspn(s, ",");
		if (strncasecmp(s, "gzip", 4) != 0 ||
		    strchr(" \t;,", s[4]) == NULL)
			continue;
		q = memmem(s, n, "q=", 2);
		return q == NULL || strtod(q + 2, NULL) > 0;
	}
	return false;
}

bool
gzip_begin(z_stream *z)
{
	memset(z, 0, sizeof(*z));
	return deflateInit2(z, ZIP_LEVEL, Z_DEFLATED, ZIP_WINDOW, 8,
	    Z_DEFAULT_STRATEGY) == Z_OK;
}

static void
zip(struct request *r)
{
	z_stream	 z;
	struct wbuf	 out;
	uint8_t		*room;
	size_t		 max;

	if (!gzip_begin(&z))
		return;
	max = deflateBound(&z, r->answer.len);
	wb_init(&out, 0);
	room = wb_reserve(&out, max);
	z.next_in = r->answer.p;
	z.avail_in = (unsigned)r->answer.len;
	z.next_out = room;
	z.avail_out = (unsigned)max;
	if (deflate(&z, Z_FINISH) == Z_STREAM_END) {
		out.len = z.total_out;
		wb_free(&r->plain);
		r->plain = r->answer;
		r->answer = out;
		if (r->rows.n == 0)	/* else it is of use later: rpc/response_rows.c */
			wb_free(&r->plain);
		add_header(r, "Content-Encoding", "gzip");
	} else
		wb_free(&out);
	deflateEnd(&z);
}

/* Has the handler encoded the answer already? */
static bool
encoded(const struct request *r)
{
	const char	*name, *value;
	size_t		 at = 0;

	while (next_header(&r->headers, &at, &name, &value))
		if (strcmp(name, "Content-Encoding") == 0)
			return true;
	return false;
}

/* ---- answers ---- */

void
reply_done(struct request *r, unsigned status)
{
	if (r->answer.len >= ZIP_BYTES_MIN && r->give == NULL &&
	    takes_gzip(r) && !encoded(r))
		zip(r);
	request_answered(r, status);
}

void
reply_empty(struct request *r, unsigned status)
{
	reply_done(r, status);
}

/* Saves the first error message of a write, for the list of refused writes. */
static void
keep_error(struct request *r, const void *text, size_t len)
{
	if ((r->method & M_WRITES) != 0 && r->error == NULL)
		r->error = xmemdup_str(text, len < ERROR_KEPT_MAX ? len :
		    ERROR_KEPT_MAX);
}

void
reply_text(struct request *r, unsigned status, const char *fmt, ...)
{
	va_list	ap;

	va_start(ap, fmt);
	wb_vprintf(&r->answer, fmt, ap);
	va_end(ap);
	if (status >= 400 && r->answer.len > 0)
		keep_error(r, r->answer.p, r->answer.len);
	r->type = "text/plain; charset=utf-8";
	reply_done(r, status);
}

void
reply_moved(struct request *r, const char *path)
{
	add_header(r, "Location", "%s", path);
	if (r->method == M_GET || strcmp(r->method_text, "HEAD") == 0) {
		wb_str(&r->answer, "<a href=\"");
		for (; *path != '\0'; path++)
			if (*path == '&')
				wb_str(&r->answer, "&amp;");
			else
				wb_u8(&r->answer, (uint8_t)*path);
		wb_str(&r->answer, "\">Moved Permanently</a>.\n\n");
		r->type = "text/html; charset=utf-8";
	}
	reply_empty(r, 301);
}

bool
reply_is_pretty(const struct request *r)
{
	return r->apid->http.pretty || params_flag(&r->params, "pretty");
}

/* Returns the limit in bytes for JSON that is built in one piece. */
static size_t
json_max(const struct request *r)
{
	uint64_t	max = r->apid->http.response_max;

	return max > JSON_MAX_LEAST ? (size_t)max : JSON_MAX_LEAST;
}

struct jw *
json_of(const struct request *r)
{
	struct jw	*jw = jw_new(reply_is_pretty(r));

	jw_limit(jw, json_max(r));
	jw_follow(jw, consul_version_minor(r->apid->agent.version));
	return jw;
}

void
reply_json(struct request *r, struct jw *jw)
{
	reply_json_status(r, 200, jw);
}

void
reply_json_status(struct request *r, unsigned status, struct jw *jw)
{
	struct wbuf	*w = &r->answer;
	int		 rc;

	wb_free(w);
	rc = jw_take(jw, w);
	jw_free(jw);
	if (rc == -1) {
		reply_text(r, 500, "response too large (limit: %zu bytes of "
		    "JSON); request less data, or raise "
		    "limits.response_max_size on this agent", json_max(r));
		return;
	}
	if (reply_is_pretty(r) && (w->len == 0 || w->p[w->len - 1] != '\n'))
		wb_u8(w, '\n');
	if (w->cap - w->len >= RESPONSE_LARGE) {	/* room to grow */
		w->cap = w->len;
		w->p = xrealloc(w->p, w->cap);
	}
	r->type = "application/json";
	reply_done(r, status);
}

void
reply_bool(struct request *r, bool yes)
{
	wb_reset(&r->answer);
	wb_str(&r->answer, yes ? "true" : "false");
	if (reply_is_pretty(r))
		wb_u8(&r->answer, '\n');
	r->type = "application/json";
	reply_done(r, 200);
}

/* The status that Consul's HTTP layer gives an error by its text. */
static unsigned
status_of(const char *error)
{
	if (err_is_acl_disabled(error))
		return 401;
	if (err_is_denial(error))
		return 403;
	if (err_is_query_not_found(error) || err_is_intention_not_found(error))
		return 404;
	if (err_is_retry_later(error))
		return 503;
	return err_is_rate_limited(error) ? 429 : 500;
}

/* Some client libraries take a longer denial for another error. */
static int
shown(const struct request *r, const char *error)
{
	return (int)(r->explain ? strlen(error) : err_brief_length(error));
}

/* Returns true if a write that fails in this way may have been applied. */
static bool
may_have_applied(enum call_status status, const char *error)
{
	if (status == CALL_TIMEOUT || status == CALL_LOST)
		return true;
	/* A server that forwards a call passes its own timeout on as text. */
	return err_is_path_lost(error) || err_is_leadership_lost(error) ||
	    err_is_timeout(error) || err_is_deadline(error);
}

void
reply_failure(struct request *r, enum call_status status, const char *error)
{
	error = str_or(error, "");
	keep_error(r, error, status == CALL_TIMEOUT || status == CALL_LOST ||
	    status == CALL_BUSY ? 0 : strlen(error));
	/* With a new connection, the caller may reach another server. */
	if (r->asker.other_host && err_is_no_leader(error))
		add_header(r, "Connection", "close");
	if (r->explain && may_have_applied(status, error))
		add_header(r, "X-Disco-Result", "unknown");
	switch (status) {
	case CALL_OK:
	case CALL_ERROR:
		if (err_is_acl_bootstrapped(error))
			reply_text(r, 403, ERR_PERMISSION_DENIED ": %s", error);
		else if (err_is_ca_state_read_only(error))
			reply_text(r, 400, "Bad request: Provider State is "
			    "read-only. It must be omitted or identical to "
			    "the current value");
		else if (err_is_unimplemented(error) && r->route != NULL &&
		    (r->route->flags & R_UPGRADE) != 0)
			reply_text(r, 500, "this operation requires disco on "
			    "all servers (%s)", error);
		else
			reply_text(r, status_of(error), "%.*s",
			    shown(r, error), error);
		return;
	case CALL_TIMEOUT:
		reply_text(r, 500, ERR_DEADLINE);
		return;
	case CALL_LOST:
		/* What Consul says of a server that went in the middle. */
		reply_text(r, 500, ERR_CALL_PREFIX "EOF");
		return;
	case CALL_BUSY:
		reply_text(r, 500, ERR_CALL_PREFIX "too many calls at "
		    "once");
		return;
	default:
		reply_text(r, call_status_http(status), "%.*s%s",
		    shown(r, error), error,
		    status == CALL_DENIED ? str_or(r->advice, "") : "");
	}
}

/* ---- ?filter= ---- */

#define FILTER_NS (250 * NS_PER_MS)	/* other requests wait meanwhile */

int
filtered_rows(struct request *r, struct schema *row, struct schema *s, void *obj,
    struct filter_cuts *cuts)
{
	const char	*text = params_get(&r->params, "filter");
	struct filter	*f;
	char		*why;

	memset(cuts, 0, sizeof(*cuts));
	if (str_empty(text))
		return 0;
	if ((f = filter_new(row, text, &why)) == NULL) {
		/*
		 * For checks Consul does not say that the filter is to blame,
		 * unless the error is one of grammar, which begins with its
		 * place in the text.
		 */
		reply_text(r, 500, "%s%s", row == &health_check_schema &&
		    (*why < '0' || *why > '9') ? "" : FILTER_BLAME, why);
		free(why);
		schema_clear(s, obj);
		return -1;
	}
	filter_set_deadline(f, ev_hrtime, ev_hrtime() + FILTER_NS);
	cuts->most = FILTER_WORK_MAX;
	filter_rows(f, s, obj, cuts);
	filter_free(f);
	if (!cuts->too_many)
		return 0;
	reply_text(r, 500, FILTER_TOO_MUCH);
	filter_restore(cuts);
	schema_clear(s, obj);
	return -1;
}
