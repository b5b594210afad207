/*
 * See schema_protobuf.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/schema/schema_protobuf.h"
#include "common/base/duration.h"
#include "common/base/util.h"

/* ---- numbers ---- */

void
pb_put(struct wbuf *w, uint64_t n)
{
	for (; n >= 0x80; n >>= 7)
		wb_u8(w, (uint8_t)(n | 0x80));
	wb_u8(w, (uint8_t)n);
}

uint64_t
pb_get(struct rbuf *r)
{
	uint64_t	 n = 0;
	unsigned	 shift;
	uint8_t		 b;

	for (shift = 0; shift < 64; shift += 7) {
		b = rb_u8(r);
		n |= (uint64_t)(b & 0x7f) << shift;
		if (b < 0x80)
			return n;
	}
	rb_fail(r, "varint");
	return 0;
}

static const uint8_t *
get_bytes(struct rbuf *r, size_t *n)
{
	uint64_t	 len = pb_get(r);

	if (len > r->n)
		rb_fail(r, "length");
	*n = rb_ok(r) ? (size_t)len : 0;
	return rb_bytes(r, *n);
}

void
pb_skip(struct rbuf *r, uint64_t key)
{
	size_t	 n;

	switch (key & 7) {
	case PB_VARINT:
		(void)pb_get(r);
		break;
	case PB_64:
		(void)rb_bytes(r, 8);
		break;
	case PB_BYTES:
		(void)get_bytes(r, &n);
		break;
	case PB_32:
		(void)rb_bytes(r, 4);
		break;
	default:
		rb_fail(r, "unexpected wire type");
		break;
	}
}

/* ---- writing ---- */

static void
put_number(struct wbuf *w, uint64_t field, uint64_t n)
{
	if (n == 0)
		return;
	pb_put(w, field << 3 | PB_VARINT);
	pb_put(w, n);
}

static void
put_bytes(struct wbuf *w, uint64_t field, const void *p, size_t n)
{
	pb_put(w, field << 3 | PB_BYTES);
	pb_put(w, n);
	wb_bytes(w, p, n);
}

static void
put_message(struct wbuf *w, uint64_t field, const struct schema *s,
    const void *obj)
{
	struct wbuf	 m;

	wb_init(&m, 0);
	pb_encode(s, obj, &m);
	put_bytes(w, field, m.p, m.len);
	if (m.len > 0)
		explicit_bzero(m.p, m.len);
	wb_free(&m);
}

/* google.protobuf.Timestamp */
static void
put_time(struct wbuf *w, uint64_t field, const struct gotime *t)
{
	int64_t		 ns = gotime_ns(t);
	struct wbuf	 m;

	if (ns <= 0)
		return;
	wb_init(&m, 0);
	put_number(&m, 1, (uint64_t)(ns / NS_PER_S));
	put_number(&m, 2, (uint64_t)(ns % NS_PER_S));
	put_bytes(w, field, m.p, m.len);
	wb_free(&m);
}

static void
put_field(struct wbuf *w, uint64_t field, const struct schema_field *f,
    const void *p)
{
	const struct strs	*list = p;	/* any list begins so */
	const char		*text;
	size_t			 i;

	switch (f->kind) {
	case K_STR:
		text = str_or(*(char *const *)p, "");
		if (*text != '\0')
			put_bytes(w, field, text, strlen(text));
		break;
	case K_BOOL:
		put_number(w, field, *(const bool *)p);
		break;
	case K_INT:
	case K_UINT:
		put_number(w, field, *(const uint64_t *)p);
		break;
	case K_TIME:
		put_time(w, field, p);
		break;
	case K_STRS:
		for (i = 0; i < list->n; i++)
			put_bytes(w, field, str_or(list->item[i], ""),
			    strlen(str_or(list->item[i], "")));
		break;
	case K_STRUCT:
		put_message(w, field, f->sub, p);
		break;
	case K_PTR:
		if (*(void *const *)p != NULL)
			put_message(w, field, f->sub, *(void *const *)p);
		break;
	case K_LIST:
		for (i = 0; i < list->n; i++)
			put_message(w, field, f->sub, (const char *)list->item +
			    i * f->sub->size);
		break;
	case K_DOUBLE:
	case K_DUR:
	case K_BYTES:
	case K_ANY:
	case K_DOUBLES:
	case K_STRMAP:
	case K_STRSMAP:
	case K_INTMAP:
	case K_MAP:
		break;
	}
}

void
pb_encode(const struct schema *s, const void *obj, struct wbuf *w)
{
	size_t	 i;

	for (i = 0; i < s->nfields; i++)
		put_field(w, i + 1, &s->fields[i], (const char *)obj +
		    s->fields[i].off);
}

/* ---- reading ---- */

/* One takes two bytes there, and some hundred here. */
#define ITEMS_MAX	256

static void get_fields(struct rbuf *, const struct schema *, void *);

/* Of a field that comes twice the last one counts. */
static void
get_text(struct rbuf *r, char **text)
{
	size_t		 n;
	const uint8_t	*p = get_bytes(r, &n);

	if (n > 0 && memchr(p, '\0', n) != NULL)
		rb_fail(r, "NUL byte in a string");
	if (!rb_ok(r))
		return;
	free(*text);
	*text = xmemdup_str(p, n);
}

/* google.protobuf.Timestamp; what is before 1970 is the zero time. */
static void
get_time(struct rbuf *r, struct gotime *t)
{
	uint64_t	 s = 0, ns = 0, key;

	while (rb_ok(r) && r->n > 0) {
		key = pb_get(r);
		if (key == (1 << 3 | PB_VARINT))
			s = pb_get(r);
		else if (key == (2 << 3 | PB_VARINT))
			ns = pb_get(r);
		else
			pb_skip(r, key);
	}
	if ((int64_t)s < 0)
		s = ns = 0;
	if (s > INT64_MAX / NS_PER_S - 1 || ns >= NS_PER_S)
		rb_fail(r, "time");
	else
		*t = gotime_of((int64_t)(s * NS_PER_S + ns));
}

/* Room for one more of a list, or NULL. */
static void *
get_item(struct rbuf *r, void *list, size_t size)
{
	if (((const struct strs *)list)->n < ITEMS_MAX)
		return vec_add(list, size);
	rb_fail(r, "too many items");
	return NULL;
}

/* What has a length: a text, a message, one more of a list. */
static void
get_sized(struct rbuf *r, const struct schema_field *f, void *p)
{
	struct rbuf	 m;
	size_t		 n;
	const uint8_t	*bytes;

	if (f->kind == K_STRS)
		p = get_item(r, p, sizeof(char *));
	else if (f->kind == K_LIST)
		p = get_item(r, p, f->sub->size);
	else if (f->kind == K_PTR && *(void **)p == NULL)
		*(void **)p = xcalloc(1, f->sub->size);
	if (p == NULL || f->kind == K_STR || f->kind == K_STRS) {
		if (p != NULL)
			get_text(r, p);
		return;
	}
	bytes = get_bytes(r, &n);
	rb_init(&m, bytes, n);
	if (f->kind == K_TIME)
		get_time(&m, p);
	else
		get_fields(&m, f->sub, f->kind == K_PTR ? *(void **)p : p);
	if (!rb_done(&m))
		rb_fail(r, m.err);
}

/* A field that has another type here, as indexes have, is passed over. */
static void
get_field(struct rbuf *r, uint64_t key, const struct schema_field *f, void *p)
{
	enum pb_wire	 wire = PB_64;

	switch (f->kind) {
	case K_BOOL:
	case K_INT:
	case K_UINT:
		wire = PB_VARINT;
		break;
	case K_STR:
	case K_STRS:
	case K_TIME:
	case K_STRUCT:
	case K_PTR:
	case K_LIST:
		wire = PB_BYTES;
		break;
	case K_DOUBLE:
	case K_DUR:
	case K_BYTES:
	case K_ANY:
	case K_DOUBLES:
	case K_STRMAP:
	case K_STRSMAP:
	case K_INTMAP:
	case K_MAP:
		break;
	}
	if (wire == PB_64 || (key & 7) != wire || (f->flags & S_NOWIRE))
		pb_skip(r, key);
	else if (wire == PB_BYTES)
		get_sized(r, f, p);
	else if (f->kind == K_BOOL)
		*(bool *)p = pb_get(r) != 0;
	else
		*(uint64_t *)p = pb_get(r);
}

static void
get_fields(struct rbuf *r, const struct schema *s, void *obj)
{
	const struct schema_field	*f;
	uint64_t			 key, i;

	while (rb_ok(r) && r->n > 0) {
		key = pb_get(r);
		i = (key >> 3) - 1;
		f = i < s->nfields ? &s->fields[i] : NULL;
		if (f != NULL)
			get_field(r, key, f, (char *)obj + f->off);
		else
			pb_skip(r, key);
	}
}

int
pb_decode(struct schema *s, const void *p, size_t n, void *obj)
{
	struct rbuf	 r;

	memset(obj, 0, s->size);
	rb_init(&r, p, n);
	get_fields(&r, s, obj);
	if (rb_done(&r))
		return 0;
	schema_clear(s, obj);
	return -1;
}
