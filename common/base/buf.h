/*
 * Cursors over bytes.  The error is sticky: read or write on, check once.
 *
 * Some functions are called for each field of each message.  They are defined here,
 * so that they are compiled into their callers.
 */
#ifndef COMMON_BASE_BUF_H
#define COMMON_BASE_BUF_H

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* Reading.  `err` is NULL, or the first reason that made it stop. */
struct rbuf {
	const uint8_t	*p;
	size_t		 n;		/* left */
	const char	*err;
	bool		 more;		/* err is "short": more bytes may help */
};

void rb_init(struct rbuf *, const void *, size_t);
/* Sets the error, unless one is set; nothing is left afterwards. */
void rb_fail(struct rbuf *, const char *why);
/* After an error: 0, NULL. */
static inline uint8_t rb_u8(struct rbuf *);
uint16_t rb_u16(struct rbuf *);		/* big-endian */
uint32_t rb_u32(struct rbuf *);
uint64_t rb_u64(struct rbuf *);
static inline const uint8_t *rb_bytes(struct rbuf *, size_t); /* into the buffer */
static inline bool rb_ok(const struct rbuf *);
/* No error and nothing left over. */
bool rb_done(const struct rbuf *);

/* Writing, into memory that grows up to `max` (0: no bound but memory). */
struct wbuf {
	uint8_t		*p;
	size_t		 len, cap, max;
	bool		 err;		/* would not fit in max */
	bool		 lent;		/* p is the caller's memory */
};

void wb_init(struct wbuf *, size_t max);
/*
 * Without a bound, and with the caller's memory for as long as that suffices: for
 * what is short as a rule, and freed before the caller returns.
 */
void wb_init_in(struct wbuf *, void *memory, size_t n);
void wb_free(struct wbuf *);
void wb_wipe(struct wbuf *);		/* overwrites secrets, then frees */
void wb_reset(struct wbuf *);		/* empty, memory kept */
void wb_u8(struct wbuf *, uint8_t);
void wb_u16(struct wbuf *, uint16_t);	/* big-endian */
void wb_u32(struct wbuf *, uint32_t);
void wb_u64(struct wbuf *, uint64_t);
void wb_bytes(struct wbuf *, const void *, size_t);
void wb_str(struct wbuf *, const char *);	/* without the NUL */
void wb_printf(struct wbuf *, const char *, ...)
    __attribute__((format(printf, 2, 3)));
void wb_vprintf(struct wbuf *, const char *, va_list)
    __attribute__((format(printf, 2, 0)));
/* For a path or a query (RFC 3986, 2.3): all but letters, digits, -._~ and what
 * is in keep becomes %XX. */
void wb_escaped(struct wbuf *, const char *, const char *keep);
/* Room for n bytes at the end, counted in; NULL when it would not fit. */
static inline uint8_t *wb_reserve(struct wbuf *, size_t n);
/* The bytes as NUL-terminated text that the caller frees; empties it. */
char *wb_detach_str(struct wbuf *);

/* The slow ways: there are not so many bytes left; there is no room for them. */
const uint8_t *rb_short(struct rbuf *);
bool wb_grow(struct wbuf *, size_t n);

/*
 * memcpy() for names and the like, where its call would be most of the work: two
 * moves that may overlap.  With n == 0, from may be NULL.
 */
static inline void
copy_short(void *to, const void *from, size_t n)
{
	uint8_t		*t = to;
	const uint8_t	*f = from;

	if (n > 16)
		memcpy(t, f, n);
	else if (n >= 8) {
		memcpy(t, f, 8);
		memcpy(t + n - 8, f + n - 8, 8);
	} else if (n >= 4) {
		memcpy(t, f, 4);
		memcpy(t + n - 4, f + n - 4, 4);
	} else if (n > 0) {
		t[0] = f[0];
		t[n / 2] = f[n / 2];
		t[n - 1] = f[n - 1];
	}
}

static inline bool
rb_ok(const struct rbuf *r)
{
	return r->err == NULL;
}

static inline const uint8_t *
rb_bytes(struct rbuf *r, size_t n)
{
	const uint8_t	*p = r->p;

	if (r->err != NULL || n > r->n)
		return rb_short(r);
	r->p += n;
	r->n -= n;
	return p;
}

static inline uint8_t
rb_u8(struct rbuf *r)
{
	const uint8_t	*p = rb_bytes(r, 1);

	return p == NULL ? 0 : *p;
}

/* cap never exceeds max, so that room is all there is to ask for. */
static inline uint8_t *
wb_reserve(struct wbuf *w, size_t n)
{
	if ((w->err || w->p == NULL || n > w->cap - w->len) && !wb_grow(w, n))
		return NULL;
	w->len += n;
	return w->p + w->len - n;
}

#endif
