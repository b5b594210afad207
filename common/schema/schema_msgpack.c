/*
 * Structs as msgpack, on the network and between our own processes (rpc.md
 * 2.1, 2.2): one map, keys in byte order, every field, nil apart from empty.
 * Lean is for our own readers: unset fields are those that are not there.
 *
 * What is decoded comes from other hosts.  Counts are bounded by the bytes
 * left (msgpack.c), memory by a multiple of the input, for an element of one byte
 * may ask for a struct of hundreds.
 */
#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include "common/codec/msgpack.h"
#include "common/schema/schema.h"
#include "common/schema/walk.h"
#include "common/base/duration.h"
#include "common/base/util.h"

#define DECODE_MEM_BASE (1u << 20)
#define DECODE_MEM_EACH 32	/* bytes of struct per byte of input */

/* ---- keys in order ---- */

static int
key_order(const void *a, const void *b, void *arg)
{
	const struct schema	*s = arg;

	return strcmp(s->fields[((const struct schema_key *)a)->field].name,
	    s->fields[((const struct schema_key *)b)->field].name);
}

/* The first bytes of a key as a number, which tells most keys apart. */
static uint64_t
key_front(const uint8_t *key, size_t n)
{
	uint64_t	 v = 0;
	size_t		 i;

	if (n >= sizeof(v)) {
		memcpy(&v, key, sizeof(v));
		return be64toh(v);
	}
	for (i = 0; i < n; i++)
		v |= (uint64_t)key[i] << (56 - 8 * i);
	return v;
}

static void
make_keys(struct schema *s)
{
	struct schema_key	*k;
	const char		*name;
	size_t			 i;

	s->keys = xcalloc(s->nfields, sizeof(*s->keys));
	for (i = 0; i < s->nfields; i++) {
		k = &s->keys[i];
		name = s->fields[i].name;
		k->field = (uint16_t)i;
		k->len = s->fields[i].len;
		k->front = key_front((const uint8_t *)name, k->len);
	}
	qsort_r(s->keys, s->nfields, sizeof(*s->keys), key_order, s);
}

static inline const struct schema_key *
schema_keys(struct schema *s)
{
	if (s->keys == NULL)
		make_keys(s);
	return s->keys;
}

/* ---- unknown fields ---- */

#define UNKNOWN_MAX	256	/* in one struct */

/* Returns the offset of the struct's UNKNOWN_FIELDS, or SIZE_MAX. */
static inline size_t
unknown_offset(const struct schema *s)
{
	return s->nfields > 0 && (s->fields[s->nfields - 1].flags & S_UNKNOWN) ?
	    s->fields[s->nfields - 1].off : SIZE_MAX;
}

/* Points pairs at the object's unknown fields, and returns their number. */
static size_t
unknown_pairs(const struct schema *s, const void *obj, struct rbuf *pairs)
{
	const struct bytes	*b;

	if (unknown_offset(s) == SIZE_MAX)
		return 0;
	b = (const void *)((const char *)obj + unknown_offset(s));
	if (b->n == 0)
		return 0;
	rb_init(pairs, b->p, b->n);
	return mp_get_map(pairs);
}

/*
 * Reads a value whose depth is known to be bounded, as far as it is Go's zero
 * value.  A map of zero values counts as a zero struct.
 */
static bool
reads_as_zero(struct rbuf *r)
{
	size_t	n;

	switch (mp_peek(r)) {
	case MP_NIL:
		return mp_get_nil(r);
	case MP_BOOL:
		return !mp_get_bool(r);
	case MP_INT:
	case MP_UINT:
	case MP_FLOAT:
		return mp_get_double(r) == 0;
	case MP_RAW:
		(void)mp_get_raw(r, &n);
		return n == 0;
	case MP_MAP:
		for (n = mp_get_map(r); n > 0; n--) {
			mp_skip(r);
			if (!reads_as_zero(r))
				return false;
		}
		return true;
	case MP_ARRAY:
	case MP_EXT:
	case MP_NONE:
		break;
	}
	return false;
}

/* The unknown fields of the struct that is being decoded. */
struct unknown {
	struct wbuf	 map;		/* initialised if n > 0 */
	size_t		 head;
	uint16_t	 n;
};

/* Reads the value of an unknown key, and keeps both unless it is zero. */
static void
unknown_add(struct unknown *u, const uint8_t *key, size_t len, struct rbuf *r)
{
	struct rbuf	value = *r, probe = *r;

	(void)mp_skip_within(r, ANY_DEPTH_MAX);
	if (!rb_ok(r) || reads_as_zero(&probe))
		return;
	if (u->n == UNKNOWN_MAX) {
		rb_fail(r, "too many unknown fields");
		return;
	}
	if (u->n++ == 0) {
		wb_init(&u->map, 0);
		u->head = mp_map_open(&u->map, UNKNOWN_MAX);
	}
	mp_raw(&u->map, key, len);
	wb_bytes(&u->map, value.p, value.n - r->n);
}

/* ---- encoding ---- */

/* How much of a struct is written. */
enum extent { EXTENT_WHOLE, EXTENT_LEAN };

static void value_encode(enum schema_kind, struct schema *, const void *,
    enum extent, struct wbuf *);
static void struct_encode(struct schema *, const void *, enum extent,
    struct wbuf *);

static void
vec_encode(enum schema_kind kind, struct schema *sub, const struct any_vec *v,
    enum extent extent, struct wbuf *w)
{
	size_t	 i, size = item_size(kind, sub);
	bool	 map = kinds[kind].shape == SHAPE_MAP;
	void	*item;

	if (v->n == 0 && !v->set) {
		mp_nil(w);
		return;
	}
	if (map)
		mp_map(w, v->n);
	else
		mp_array(w, v->n);
	for (i = 0; i < v->n; i++) {
		item = item_at(v, i, size);
		if (map) {
			mp_str(w, *pair_key(item));
			item = pair_value(item);
		}
		value_encode(kinds[kind].elem, sub, item, extent, w);
	}
}

static void
bytes_encode(enum schema_kind kind, const struct bytes *b, struct wbuf *w)
{
	if (b->n == 0 && (!b->set || kind == K_ANY))
		mp_nil(w);
	else if (kind == K_ANY)
		wb_bytes(w, b->p, b->n);
	else
		mp_raw(w, b->p, b->n);
}

static void
time_encode(const struct gotime *t, struct wbuf *w)
{
	uint8_t		 room[16];
	struct wbuf	 raw;
	bool		 zero = t->sec == 0 && t->nsec == 0;

	wb_init_in(&raw, room, sizeof(room));
	wb_u8(&raw, 1);
	wb_u64(&raw, (uint64_t)t->sec);
	wb_u32(&raw, (uint32_t)t->nsec);
	wb_u16(&raw, zero ? 0xffff : (uint16_t)t->zone_min);
	mp_raw(w, raw.p, raw.len);
	wb_free(&raw);
}

static void
value_encode(enum schema_kind kind, struct schema *sub, const void *p,
    enum extent extent, struct wbuf *w)
{
	switch (kind) {
	case K_STR:
		mp_str(w, *(char *const *)p);
		break;
	case K_BOOL:
		mp_bool(w, *(const bool *)p);
		break;
	case K_INT:
	case K_DUR:
		mp_int(w, *(const int64_t *)p);
		break;
	case K_UINT:
		mp_uint(w, *(const uint64_t *)p);
		break;
	case K_DOUBLE:
		mp_double(w, *(const double *)p);
		break;
	case K_BYTES:
	case K_ANY:
		bytes_encode(kind, p, w);
		break;
	case K_TIME:
		time_encode(p, w);
		break;
	case K_STRUCT:
		struct_encode(sub, p, extent, w);
		break;
	case K_PTR:
		if (*(void *const *)p == NULL)
			mp_nil(w);
		else
			struct_encode(sub, *(void *const *)p, extent, w);
		break;
	case K_STRS:
	case K_DOUBLES:
	case K_STRMAP:
	case K_STRSMAP:
	case K_INTMAP:
	case K_LIST:
	case K_MAP:
		vec_encode(kind, sub, p, extent, w);
		break;
	}
}

static bool
on_wire(const struct schema_field *f, const void *obj)
{
	if (f->flags & S_NOWIRE)
		return false;
	return !(f->flags & S_OPT) ||
	    !value_unset(f->kind, f->sub, (const char *)obj + f->off);
}

static void
whole_encode(struct schema *s, const void *obj, struct wbuf *w)
{
	const struct schema_key		*keys = schema_keys(s);
	const struct schema_field	*f;
	struct rbuf			 pairs = { 0 };
	size_t				 i, n = 0;
	size_t				 more = unknown_pairs(s, obj, &pairs);

	for (i = 0; i < s->nfields; i++)
		n += on_wire(&s->fields[i], obj);
	mp_map(w, n + more);
	for (i = 0; i < s->nfields; i++) {
		f = &s->fields[keys[i].field];
		if (!on_wire(f, obj))
			continue;
		mp_raw(w, f->name, keys[i].len);
		if (f->flags & S_NIL && value_unset(f->kind, f->sub,
		    (const char *)obj + f->off))
			mp_nil(w);
		else
			value_encode(f->kind, f->sub, (const char *)obj +
			    f->off, EXTENT_WHOLE, w);
	}
	if (more > 0)
		wb_bytes(w, pairs.p, pairs.n);
}

/* A zero of a double has a sign, and stays. */
static inline bool
is_left_out(const struct schema_field *f, const void *p)
{
	if (f->flags & S_NOWIRE)
		return true;
	if (f->kind == K_STR)		/* most are */
		return *(char *const *)p == NULL || **(char *const *)p == '\0';
	if (f->kind == K_STRUCT)
		return is_zeroed(f->sub, p);
	return f->kind != K_DOUBLE && value_unset(f->kind, f->sub, p);
}

/* Without the fields that are unset: how many are left. */
static size_t
lean_encode(struct schema *s, const void *obj, struct wbuf *w)
{
	const struct schema_key		*k, *keys = schema_keys(s);
	const struct schema_field	*f;
	const void			*p;
	struct rbuf			 pairs = { 0 };
	size_t				 more = unknown_pairs(s, obj, &pairs);
	uint16_t			 most = (uint16_t)(s->nfields + more);
	uint16_t			 n = (uint16_t)more;
	size_t				 head = mp_map_open(w, most), start;

	for (k = keys; k < keys + s->nfields; k++) {
		f = &s->fields[k->field];
		p = (const char *)obj + f->off;
		if (is_left_out(f, p))
			continue;
		start = w->len;
		mp_raw(w, f->name, k->len);
		if (f->kind == K_STR)
			mp_str(w, *(char *const *)p);
		else if (f->kind != K_STRUCT)
			value_encode(f->kind, f->sub, p, EXTENT_LEAN, w);
		else if (lean_encode(f->sub, p, w) == 0) {
			w->len = start;
			continue;
		}
		n++;
	}
	if (more > 0)
		wb_bytes(w, pairs.p, pairs.n);
	mp_map_close(w, head, most, n);
	return n;
}

static void
struct_encode(struct schema *s, const void *obj, enum extent extent,
    struct wbuf *w)
{
	if (extent == EXTENT_LEAN)
		(void)lean_encode(s, obj, w);
	else
		whole_encode(s, obj, w);
}

void
schema_encode(struct schema *s, const void *obj, struct wbuf *w)
{
	whole_encode(s, obj, w);
}

void
schema_encode_lean(struct schema *s, const void *obj, struct wbuf *w)
{
	(void)lean_encode(s, obj, w);
}

static size_t
encoded_size(void (*encode)(struct schema *, const void *, struct wbuf *),
    struct schema *s, const void *obj)
{
	uint8_t		usual[1024];
	struct wbuf	w;
	size_t		len;

	wb_init_in(&w, usual, sizeof(usual));
	encode(s, obj, &w);
	len = w.len;
	wb_free(&w);
	return len;
}

size_t
schema_size(struct schema *s, const void *obj)
{
	return encoded_size(schema_encode, s, obj);
}

size_t
schema_size_lean(struct schema *s, const void *obj)
{
	return encoded_size(schema_encode_lean, s, obj);
}

/* ---- decoding ---- */

struct decode {
	struct rbuf	*r;
	size_t		 budget;	/* bytes of memory still allowed */
	uint64_t	*room;		/* where they are; NULL: on the heap */
};

static void value_decode(struct decode *, enum schema_kind, struct schema *,
    void *);
static void struct_decode(struct decode *, struct schema *, void *);

/* Bytes that are not initialised.  NULL: the cursor has failed. */
static inline void *
decode_take(struct decode *d, size_t n)
{
	size_t	 words = n / sizeof(*d->room) + 1;

	if (d->room == NULL)
		return xmalloc(n);
	if (words > d->budget / sizeof(*d->room)) {
		rb_fail(d->r, "size limit exceeded");
		return NULL;
	}
	d->budget -= words * sizeof(*d->room);
	d->room += words;
	return d->room - words;
}

static void *
decode_alloc(struct decode *d, size_t n, size_t size)
{
	void	*p;

	if (n > d->budget / size) {
		rb_fail(d->r, "the element count exceeds the remaining bytes");
		return NULL;
	}
	if (d->room == NULL) {
		d->budget -= n * size;
		return xcalloc(n, size);
	}
	p = decode_take(d, n * size);
	return p == NULL ? NULL : memset(p, 0, n * size);
}

/* NULL: the cursor has failed, or it is "" and that need not be kept. */
static char *
text_decode(struct decode *d, bool keep_empty)
{
	size_t		 n;
	const uint8_t	*p = mp_get_raw(d->r, &n);
	char		*s;

	if (!rb_ok(d->r) || (n == 0 && !keep_empty) ||
	    (s = decode_take(d, n + 1)) == NULL)
		return NULL;
	return text_copy(s, p, n);
}

static void
vec_decode(struct decode *d, enum schema_kind kind, struct schema *sub,
    struct any_vec *v)
{
	size_t	 i, n, size = item_size(kind, sub);
	bool	 map = kinds[kind].shape == SHAPE_MAP;
	void	*item;

	if (mp_get_nil(d->r))
		return;
	n = map ? mp_get_map(d->r) : mp_get_array(d->r);
	if (!rb_ok(d->r))
		return;
	v->set = true;
	if (n == 0 || (v->item = decode_alloc(d, n, size)) == NULL)
		return;
	for (i = 0; i < n && rb_ok(d->r); i++) {
		v->n = i + 1;
		item = item_at(v, i, size);
		if (map) {
			*pair_key(item) = text_decode(d, true);
			item = pair_value(item);
		}
		if (kinds[kind].elem == K_STR)
			*(char **)item = text_decode(d, true);
		else
			value_decode(d, kinds[kind].elem, sub, item);
	}
	if (map && rb_ok(d->r))
		map_unique(kind, sub, v, d->room == NULL);
}

static void
bytes_decode(struct decode *d, enum schema_kind kind, struct bytes *b)
{
	struct rbuf	*r = d->r;
	const uint8_t	*p = r->p;
	size_t		 n;

	if (mp_get_nil(r))
		return;
	if (kind == K_ANY) {
		mp_skip_within(r, ANY_DEPTH_MAX);
		n = (size_t)(r->p - p);
	} else
		p = mp_get_raw(r, &n);
	if (!rb_ok(r) || (b->p = decode_take(d, n + 1)) == NULL)
		return;
	copy_short(b->p, p, n);
	b->p[n] = '\0';		/* as bytes_set() has it */
	b->n = n;
	b->set = true;
}

static void
time_decode(struct rbuf *r, struct gotime *t)
{
	struct rbuf	 raw;
	const uint8_t	*p;
	size_t		 n;

	if (mp_get_nil(r) || (p = mp_get_raw(r, &n)) == NULL)
		return;
	rb_init(&raw, p, n);
	if (rb_u8(&raw) != 1)
		rb_fail(&raw, "version");
	t->sec = (int64_t)rb_u64(&raw);
	t->nsec = (int32_t)rb_u32(&raw);
	t->zone_min = (int16_t)rb_u16(&raw);
	if (!rb_done(&raw) || t->nsec < 0 || t->nsec >= NS_PER_S)
		rb_fail(r, "invalid time");
	if (t->sec == 0 && t->nsec == 0)
		t->zone_min = 0;
}

static void
value_decode(struct decode *d, enum schema_kind kind, struct schema *sub,
    void *p)
{
	switch (kind) {
	case K_STR:
		*(char **)p = text_decode(d, false);
		break;
	case K_BOOL:
		*(bool *)p = mp_get_bool(d->r);
		break;
	case K_INT:
	case K_DUR:
		*(int64_t *)p = mp_get_int(d->r);
		break;
	case K_UINT:
		*(uint64_t *)p = mp_get_uint(d->r);
		break;
	case K_DOUBLE:
		*(double *)p = mp_get_double(d->r);
		break;
	case K_BYTES:
	case K_ANY:
		bytes_decode(d, kind, p);
		break;
	case K_TIME:
		time_decode(d->r, p);
		break;
	case K_STRUCT:
		struct_decode(d, sub, p);
		break;
	case K_PTR:
		if (!mp_get_nil(d->r) && (*(void **)p =
		    decode_alloc(d, 1, sub->size)) != NULL)
			struct_decode(d, sub, *(void **)p);
		break;
	case K_STRS:
	case K_DOUBLES:
	case K_STRMAP:
	case K_STRSMAP:
	case K_INTMAP:
	case K_LIST:
	case K_MAP:
		vec_decode(d, kind, sub, p);
		break;
	}
}

/*
 * The field of that name.  Peers write keys in order, so it is looked for from
 * *next on, the place after the last one found.
 */
static const struct schema_field *
field_find(struct schema *s, const uint8_t *key, size_t n, size_t *next)
{
	const struct schema_key		*k = schema_keys(s);
	const struct schema_field	*f;
	uint64_t			 front = key_front(key, n);
	size_t				 i = *next, left;

	for (left = s->nfields; left > 0; left--, i++) {
		if (i == s->nfields)
			i = 0;
		if (k[i].front != front || k[i].len != n)
			continue;
		f = &s->fields[k[i].field];
		if (n <= sizeof(front) || memcmp(f->name, key, n) == 0) {
			*next = i + 1;
			return f;
		}
	}
	return NULL;
}

static void
unknown_store(struct decode *d, struct unknown *u, struct bytes *to)
{
	mp_map_close(&u->map, u->head, UNKNOWN_MAX, u->n);
	if ((to->p = decode_take(d, u->map.len)) != NULL) {
		memcpy(to->p, u->map.p, u->map.len);
		to->n = u->map.len;
		to->set = true;
	}
	wb_free(&u->map);
}

/* Returns the memory that the rest of the input may decode to. */
static size_t
budget_of(const struct rbuf *r)
{
	size_t	bytes;

	if (__builtin_mul_overflow(r->n, (size_t)DECODE_MEM_EACH, &bytes))
		bytes = SIZE_MAX / 2;
	return bytes + DECODE_MEM_BASE;
}

/* Returns true if the next value decodes as the field, which is a list. */
static bool
value_is_valid(const struct schema_field *f, struct rbuf r)
{
	struct decode	d = { &r, budget_of(&r), NULL };
	union { struct any_vec list; char *text; } value = { 0 };

	value_decode(&d, f->kind, f->sub, &value);
	value_clear(f->kind, f->sub, &value);
	return rb_ok(&r);
}

/* Into a zeroed struct; nil leaves it so. */
static void
struct_decode(struct decode *d, struct schema *s, void *obj)
{
	const struct schema_field	*f;
	const uint8_t			*key;
	void				*p;
	struct unknown			 u;
	size_t				 i, n, len, last = 0, next = 0;

	u.n = 0;
	n = mp_get_map(d->r);
	for (i = 0; i < n && rb_ok(d->r); i++) {
		key = mp_get_raw(d->r, &len);
		f = field_find(s, key, len, &next);
		if (f == NULL || (f->flags & S_NOWIRE) ||
		    ((f->flags & S_LENIENT) && !value_is_valid(f, *d->r))) {
			if (unknown_offset(s) != SIZE_MAX)
				unknown_add(&u, key, len, d->r);
			else
				mp_skip(d->r);
			continue;
		}
		p = (char *)obj + f->off;
		/* A key may come twice, which is possible only out of order. */
		if (next > last)
			last = next;
		else if (d->room == NULL)
			value_clear(f->kind, f->sub, p);
		else
			memset(p, 0, kind_size(f->kind, f->sub));
		if (f->kind == K_STR)	/* most are */
			*(char **)p = text_decode(d, false);
		else
			value_decode(d, f->kind, f->sub, p);
	}
	if (u.n > 0)
		unknown_store(d, &u, (void *)((char *)obj + unknown_offset(s)));
}

void
strs_decode(const void *p, size_t n, struct strs *out)
{
	struct rbuf	r;
	struct decode	d = { .r = &r };

	rb_init(&r, p, n);
	d.budget = budget_of(&r);
	memset(out, 0, sizeof(*out));
	value_decode(&d, K_STRS, NULL, out);
	if (!rb_ok(&r))
		strs_clear(out);
}

int
schema_decode_in(struct schema *s, struct rbuf *r, void *obj, uint64_t *room,
    size_t bytes)
{
	struct decode	 d = { r, bytes, room };

	memset(obj, 0, s->size);
	struct_decode(&d, s, obj);
	return rb_ok(r) ? 0 : -1;
}

int
schema_decode(struct schema *s, struct rbuf *r, void *obj)
{
	struct decode	 d = { r, budget_of(r), NULL };

	memset(obj, 0, s->size);
	struct_decode(&d, s, obj);
	if (rb_ok(r))
		return 0;
	schema_clear(s, obj);
	return -1;
}

int
schema_decode_all(struct schema *s, const void *p, size_t n, void *obj,
    const char **err)
{
	struct rbuf	 r;

	rb_init(&r, p, n);
	if (schema_decode(s, &r, obj) == 0) {
		if (rb_done(&r))
			return 0;
		rb_fail(&r, "trailing bytes");
		schema_clear(s, obj);
	}
	if (err != NULL)
		*err = r.err;
	return -1;
}
