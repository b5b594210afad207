/*
 * The encoder for long lists.  See long_list.h.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/http/reply.h"
#include "apid/http/response.h"
#include "apid/rpc/long_list.h"
#include "apid/rpc/query_options.h"
#include "apid/rpc/response_cache.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"

/*
 * The response cache cannot hold a much longer result together with its JSON.
 * Coalesced requests have a higher limit, because they share one conversion.
 */
#define LONG_BYTES	(4u << 20)
#define COALESCED_BYTES	(32u << 20)
#define SCAN_BYTES	(512u << 10)	/* bytes scanned per loop iteration */
#define NEXT_TURN_MS	1		/* lets I/O run first */
#define PIECE_BYTES	65536		/* of JSON, plus the rest of a row */
#define GZIP_BYTES	(256u << 10)	/* of zlib's state */

/* A scan that skips the rows to reach the fields that the headers need. */
struct scan {
	struct rbuf	 rb;
	size_t		 rows;		/* the number of rows left to skip */
	struct wbuf	 fields;	/* the result without its rows */
	enum list_headers headers;
	struct ev_timer	*timer;
};

struct long_list {
	struct scan	 scan;
	struct rbuf	 rb;		/* in the request's source */
	size_t		 left;		/* rows */
	struct schema	*schema;	/* of a row; NULL for strings */
	void		*row;
	show_fn		*show;
	struct jw	*jw;		/* holds the current piece */
	size_t		 sent;		/* bytes of that piece */
	size_t		 counted;	/* of a piece, in give_bytes */
	bool		 last;		/* it ends the list */
	bool		 gzip, gzip_ended;
	z_stream	 z;
};

bool
is_long_list(const struct request *r, size_t len)
{
	uint64_t	 max = r->apid->http.response_max;

	if (max > 0 && len > max / 4)
		return true;
	return len > (same_is_coalesced(r->apid) ? COALESCED_BYTES : LONG_BYTES);
}

static void
long_list_free(void *arg)
{
	struct long_list	*l = arg;

	if (l->gzip)
		deflateEnd(&l->z);
	ev_timer_free(l->scan.timer);
	wb_free(&l->scan.fields);
	jw_free(l->jw);
	free(l->row);
	free(l);
}

static void
write_string(struct long_list *l)
{
	size_t		 n;
	const uint8_t	*p = mp_get_raw(&l->rb, &n);

	jw_strn(l->jw, p == NULL ? "" : (const char *)p, p == NULL ? 0 : n);
}

/* Adds rows to the current piece until it is full. */
static void
fill_piece(const struct request *r, struct long_list *l)
{
	for (; l->left > 0 && jw_len(l->jw) < PIECE_BYTES && rb_ok(&l->rb);
	    l->left--)
		if (l->schema != NULL)
			write_row(r, l->jw, l->schema, &l->rb, l->row, l->show);
		else
			write_string(l);
	l->last = l->left == 0;
	if (l->last)
		jw_end_arr(l->jw);
}

/* Moves up to max bytes of the piece to out.  Returns their number. */
static size_t
take_piece(struct long_list *l, void *out, size_t max)
{
	size_t		 len;
	const char	*text = jw_text(l->jw, &len);

	len -= l->sent;
	text += l->sent;
	if (!l->gzip) {
		len = len < max ? len : max;
		memcpy(out, text, len);
		l->sent += len;
		return len;
	}
	l->z.next_in = (uint8_t *)(uintptr_t)text;
	l->z.avail_in = (unsigned)len;
	l->z.next_out = out;
	l->z.avail_out = (unsigned)max;
	l->gzip_ended = deflate(&l->z, l->last ? Z_FINISH : Z_NO_FLUSH) ==
	    Z_STREAM_END;
	l->sent += len - l->z.avail_in;
	return max - l->z.avail_out;
}

static ssize_t
give(struct request *r, void *out, size_t max)
{
	struct long_list	*l = r->give_state;
	size_t			 n = 0;

	/* zlib may take several pieces before it has any output. */
	while (n == 0) {
		if (l->sent == jw_len(l->jw) && !l->last) {
			jw_drain(l->jw);
			l->sent = 0;
			fill_piece(r, l);
		}
		/* A row can be far larger than the average. */
		if (jw_len(l->jw) > l->counted) {
			response_grown(r, jw_len(l->jw) - l->counted);
			l->counted = jw_len(l->jw);
		}
		if (!rb_ok(&l->rb))
			return -2;
		if (l->gzip ? l->gzip_ended : l->sent == jw_len(l->jw))
			return -1;
		n = take_piece(l, out, max);
	}
	return (ssize_t)n;
}

static void
start_response(struct request *r, struct long_list *l)
{
	struct scan	*scan = &l->scan;

	if (scan->headers != LIST_HEADERS_NONE)
		meta_headers(r, scan->fields.p, scan->fields.len,
		    scan->headers == LIST_HEADERS_EFFECTIVE);
	l->gzip = takes_gzip(r) && gzip_begin(&l->z);
	if (l->gzip)
		add_header(r, "Content-Encoding", "gzip");
	r->give = give;
	l->counted = PIECE_BYTES + r->source->len / (l->left + 1);
	r->give_bytes = l->counted + (l->gzip ? GZIP_BYTES : 0);
	r->type = "application/json";
	reply_done(r, 200);
}

static void
on_cancel(void *timer)
{
	ev_timer_stop(timer);
}

static void
scan_rows(void *arg)
{
	struct request		*r = arg;
	struct long_list	*l = r->give_state;
	struct scan		*scan = &l->scan;
	size_t			 before = scan->rb.n;

	for (; scan->rows > 0 && rb_ok(&scan->rb); scan->rows--) {
		if (before - scan->rb.n >= SCAN_BYTES) {
			ev_timer_set(scan->timer, NEXT_TURN_MS);
			return;
		}
		mp_skip(&scan->rb);
	}
	request_on_cancel(r, NULL, NULL);
	wb_bytes(&scan->fields, scan->rb.p, scan->rb.n);
	start_response(r, l);
}

void
reply_long_list(struct request *r, struct jw *jw, struct schema *s,
    const uint8_t *body, size_t len, show_fn *show, enum list_headers headers)
{
	struct long_list	*l = xcalloc(1, sizeof(*l));
	struct scan		*scan = &l->scan;
	bool			 found;

	r->source = same_source(r->apid, body, len);
	r->give_state = l;
	r->give_free = long_list_free;
	rb_init(&l->rb, r->source->text, len);
	found = find_field(&l->rb, s->fields[0].name);
	wb_bytes(&scan->fields, r->source->text, len - l->rb.n);
	if (found) {
		mp_nil(&scan->fields);
		l->left = mp_get_array(&l->rb);
	}
	l->schema = s->fields[0].sub;
	if (l->schema != NULL)
		l->row = xcalloc(1, l->schema->size);
	l->show = show;
	l->jw = jw;
	jw_limit(jw, 0);
	jw_arr(jw);
	if ((scan->headers = headers) == LIST_HEADERS_NONE) {
		start_response(r, l);
		return;
	}
	scan->rb = l->rb;
	scan->rows = l->left;
	scan->timer = ev_timer_new(r->apid->ev, scan_rows, r);
	request_on_cancel(r, on_cancel, scan->timer);
	scan_rows(r);
}
