/*
 * Cursors over bytes, for reading what came from outside and for writing what
 * goes there.  Knows big-endian integers and nothing of any format.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/base/buf.h"

void
rb_init(struct rbuf *r, const void *p, size_t n)
{
	r->p = p;
	r->n = n;
	r->err = NULL;
	r->more = false;
}

static void
rb_stop(struct rbuf *r, const char *why, bool more)
{
	if (r->err == NULL) {
		r->err = why;
		r->more = more;
	}
	r->n = 0;
}

void
rb_fail(struct rbuf *r, const char *why)
{
	rb_stop(r, why, false);
}

const uint8_t *
rb_short(struct rbuf *r)
{
	if (r->err == NULL)
		rb_stop(r, "short", true);
	return NULL;
}

static uint64_t
rb_be(struct rbuf *r, size_t n)
{
	const uint8_t	*p = rb_bytes(r, n);
	uint64_t	 v = 0;
	size_t		 i;

	if (p == NULL)
		return 0;
	for (i = 0; i < n; i++)
		v = v << 8 | p[i];
	return v;
}

uint16_t
rb_u16(struct rbuf *r)
{
	return (uint16_t)rb_be(r, 2);
}

uint32_t
rb_u32(struct rbuf *r)
{
	return (uint32_t)rb_be(r, 4);
}

uint64_t
rb_u64(struct rbuf *r)
{
	return rb_be(r, 8);
}

bool
rb_done(const struct rbuf *r)
{
	return r->err == NULL && r->n == 0;
}

void
wb_init(struct wbuf *w, size_t max)
{
	memset(w, 0, sizeof(*w));
	w->max = max;
}

void
wb_init_in(struct wbuf *w, void *memory, size_t n)
{
	wb_init(w, 0);
	w->p = memory;
	w->cap = n;
	w->lent = true;
}

void
wb_free(struct wbuf *w)
{
	if (!w->lent)
		free(w->p);
	wb_init(w, w->max);
}

void
wb_wipe(struct wbuf *w)
{
	if (w->p != NULL)
		explicit_bzero(w->p, w->len);
	wb_free(w);
}

void
wb_reset(struct wbuf *w)
{
	w->len = 0;
	w->err = false;
}

/* Most calls and answers fit. */
#define WB_FIRST	128

/* Into memory of its own. */
static void
leave_lent(struct wbuf *w, size_t cap)
{
	uint8_t	*p = xmalloc(cap);

	memcpy(p, w->p, w->len);
	w->p = p;
	w->lent = false;
}

bool
wb_grow(struct wbuf *w, size_t n)
{
	size_t	 cap, limit = w->max != 0 ? w->max : SIZE_MAX / 2;

	if (w->err)
		return false;
	if (w->len > limit || n > limit - w->len) {
		w->err = true;
		return false;
	}
	cap = w->cap < WB_FIRST ? WB_FIRST : w->cap + w->cap / 2;
	if (cap < w->len + n)
		cap = w->len + n;
	if (cap > limit)
		cap = limit;
	if (w->lent)
		leave_lent(w, cap);
	else
		w->p = xrealloc(w->p, cap);
	w->cap = cap;
	return true;
}

static void
wb_be(struct wbuf *w, uint64_t v, size_t n)
{
	uint8_t	*p = wb_reserve(w, n);

	if (p == NULL)
		return;
	while (n-- > 0) {
		p[n] = (uint8_t)v;
		v >>= 8;
	}
}

void
wb_u8(struct wbuf *w, uint8_t v)
{
	wb_be(w, v, 1);
}

void
wb_u16(struct wbuf *w, uint16_t v)
{
	wb_be(w, v, 2);
}

void
wb_u32(struct wbuf *w, uint32_t v)
{
	wb_be(w, v, 4);
}

void
wb_u64(struct wbuf *w, uint64_t v)
{
	wb_be(w, v, 8);
}

void
wb_bytes(struct wbuf *w, const void *p, size_t n)
{
	uint8_t	*to = wb_reserve(w, n);

	if (to != NULL)
		copy_short(to, p, n);
}

void
wb_str(struct wbuf *w, const char *s)
{
	wb_bytes(w, s, strlen(s));
}

void
wb_vprintf(struct wbuf *w, const char *fmt, va_list ap)
{
	char	 small[128], *s = small;
	va_list	 again;
	int	 n;

	va_copy(again, ap);
	n = vsnprintf(small, sizeof(small), fmt, ap);
	if (n >= (int)sizeof(small))
		n = vasprintf(&s, fmt, again);
	va_end(again);
	if (n < 0) {
		w->err = true;
		return;
	}
	wb_bytes(w, s, (size_t)n);
	if (s != small)
		free(s);
}

void
wb_escaped(struct wbuf *w, const char *s, const char *keep)
{
	for (; *s != '\0'; s++)
		if (strchr("ABCDEFGHIJKLMNOPQRSTUVWXYZ"
		    "abcdefghijklmnopqrstuvwxyz0123456789-._~", *s) != NULL ||
		    strchr(keep, *s) != NULL)
			wb_u8(w, (uint8_t)*s);
		else
			wb_printf(w, "%%%02X", (unsigned char)*s);
}

void
wb_printf(struct wbuf *w, const char *fmt, ...)
{
	va_list	ap;

	va_start(ap, fmt);
	wb_vprintf(w, fmt, ap);
	va_end(ap);
}

char *
wb_detach_str(struct wbuf *w)
{
	char	*s;

	if (w->lent)
		leave_lent(w, w->len + 1);
	s = xrealloc(w->p, w->len + 1);
	s[w->len] = '\0';
	w->p = NULL;
	w->len = w->cap = 0;
	w->err = false;
	return s;
}
