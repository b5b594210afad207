/*
 * See consul_chunks.h.
 */
#include "catalogd/server/snapshot/consul_chunks.h"

#include <bsd/sys/queue.h>

#include <stdlib.h>
#include <string.h>

#include "common/codec/msgpack.h"
#include "common/base/util.h"

#define PARTS_MAX	1024		/* of 512 kB */
#define COMMANDS_MAX	1024		/* under way */
#define REC_PARTS	29		/* of a snapshot */

struct part {
	const uint8_t	*p;		/* NULL: it has not come */
	size_t		 len;
};

struct whole {
	TAILQ_ENTRY(whole)	 entry;
	uint64_t		 number;
	size_t			 n, have;
	struct part		 part[];
};

struct consul_parts {
	TAILQ_HEAD(, whole)	 commands;
	size_t			 n;
	uint64_t		 term;
};

/* Which part of which command. */
struct which {
	uint64_t	 command, part, parts;
};

static void
forget(struct consul_parts *c, struct whole *w)
{
	TAILQ_REMOVE(&c->commands, w, entry);
	c->n--;
	free(w);
}

/* A new leader has them all sent again, under other numbers. */
static void
set_term(struct consul_parts *c, uint64_t term)
{
	struct whole	*w;

	if (term == c->term)
		return;
	while ((w = TAILQ_FIRST(&c->commands)) != NULL)
		forget(c, w);
	c->term = term;
}

static struct whole *
command_of(struct consul_parts *c, const struct which *x)
{
	struct whole	*w;

	TAILQ_FOREACH(w, &c->commands, entry)
		if (w->number == x->command)
			return w->n == x->parts ? w : NULL;
	if (c->n == COMMANDS_MAX)
		return NULL;
	w = xcalloc(1, sizeof(*w) + (size_t)x->parts * sizeof(w->part[0]));
	w->number = x->command;
	w->n = (size_t)x->parts;
	TAILQ_INSERT_TAIL(&c->commands, w, entry);
	c->n++;
	return w;
}

/* The command that is complete with this part, or NULL. */
static struct whole *
add(struct consul_parts *c, const struct which *x, const uint8_t *p,
    size_t len, const char **why)
{
	struct whole	*w;

	if (x->parts == 0 || x->parts > PARTS_MAX || x->part >= x->parts ||
	    (w = command_of(c, x)) == NULL) {
		*why = "a chunk does not fit any command";
		return NULL;
	}
	if (w->part[x->part].p == NULL)
		w->have++;
	w->part[x->part].p = p;
	w->part[x->part].len = len;
	return w->have == w->n ? w : NULL;
}

/* ---- as protobuf ---- */

static uint64_t
varint(struct rbuf *r)
{
	uint64_t	v = 0;
	unsigned	shift;
	uint8_t		b = 0x80;

	for (shift = 0; shift < 64 && (b & 0x80) != 0; shift += 7) {
		b = rb_u8(r);
		v |= (uint64_t)(b & 0x7f) << shift;
	}
	return v;
}

static int
decode(const uint8_t *ext, size_t len, struct which *x)
{
	struct rbuf	r;
	uint64_t	tag, v;

	memset(x, 0, sizeof(*x));
	rb_init(&r, ext, len);
	while (rb_ok(&r) && r.n > 0) {
		tag = varint(&r);
		if ((tag & 7) != 0 && (tag & 7) != 2)
			rb_fail(&r, "unknown");
		v = varint(&r);
		if ((tag & 7) == 2)
			(void)rb_bytes(&r, (size_t)v);
		else if (tag >> 3 == 1)
			x->command = v;
		else if (tag >> 3 == 2)
			x->part = v;
		else if (tag >> 3 == 3)
			x->parts = v;
	}
	return rb_ok(&r) ? 0 : -1;
}

int
consul_parts_add(struct consul_parts *c, uint64_t term, const uint8_t *ext,
    size_t extlen, const uint8_t *p, size_t len, struct wbuf *whole,
    const char **why)
{
	struct which	 x;
	struct whole	*w;
	size_t		 i;

	*why = NULL;
	set_term(c, term);
	if (decode(ext, extlen, &x) == -1) {
		*why = "cannot decode the header of a command chunk";
		return -1;
	}
	if ((w = add(c, &x, p, len, why)) == NULL)
		return *why == NULL ? 0 : -1;
	for (i = 0; i < w->n; i++)
		wb_bytes(whole, w->part[i].p, w->part[i].len);
	forget(c, w);
	return 1;
}

/* ---- from a snapshot ---- */

/* { Data, NumChunks, OpNum, SequenceNum, Term }, or nil. */
static void
saved_part(struct consul_parts *c, struct rbuf *r)
{
	struct which	 x = { 0 };
	const uint8_t	*key, *p = NULL;
	const char	*why;
	size_t		 n, keylen, len = 0;
	uint64_t	 term = 0;

	if (mp_get_nil(r))
		return;
	for (n = mp_get_map(r); n > 0 && rb_ok(r); n--) {
		key = mp_get_raw(r, &keylen);
		if (key == NULL || keylen == 0)
			mp_skip(r);
		else if (key[0] == 'D')
			p = mp_get_raw(r, &len);
		else if (key[0] == 'N')
			x.parts = mp_get_uint(r);
		else if (key[0] == 'O')
			x.command = mp_get_uint(r);
		else if (key[0] == 'S')
			x.part = mp_get_uint(r);
		else if (key[0] == 'T')
			term = mp_get_uint(r);
		else
			mp_skip(r);
	}
	if (!rb_ok(r) || p == NULL)
		return;
	set_term(c, term);
	(void)add(c, &x, p, len, &why);
}

/* { ChunkMap { number [part] } } */
static void
saved_parts(struct consul_parts *c, struct rbuf *r)
{
	size_t	fields, commands, parts;

	for (fields = mp_get_map(r); fields > 0 && rb_ok(r); fields--) {
		mp_skip(r);
		for (commands = mp_get_map(r); commands > 0 && rb_ok(r);
		    commands--) {
			mp_skip(r);
			for (parts = mp_get_array(r); parts > 0 && rb_ok(r);
			    parts--)
				saved_part(c, r);
		}
	}
}

struct consul_parts *
consul_parts_new(const uint8_t *state, size_t len)
{
	struct consul_parts	*c = xcalloc(1, sizeof(*c));
	struct rbuf		 r;

	TAILQ_INIT(&c->commands);
	rb_init(&r, state, len);
	mp_skip(&r);		/* its header */
	while (rb_ok(&r) && r.n > 0)
		if (rb_u8(&r) == REC_PARTS)
			saved_parts(c, &r);
		else
			mp_skip(&r);
	return c;
}

void
consul_parts_free(struct consul_parts *c)
{
	struct whole	*w;

	while ((w = TAILQ_FIRST(&c->commands)) != NULL)
		forget(c, w);
	free(c);
}
