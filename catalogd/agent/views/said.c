/* See said.h.  Each note is in two trees: by its author, and by its service. */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/views/said.h"
#include "catalogd/agent/views/views_build.h"
#include "common/base/util.h"

#define ENDED_MARK	0xc0	/* is the whole value */
#define HEALTH_MARK	0xc3	/* stands before the instance */

struct said {
	RB_HEAD(node_notes, said_note)		 by_node;
	RB_HEAD(service_notes, said_note)	 by_service;
};

static int
node_cmp(const struct said_note *a, const struct said_note *b)
{
	return view_entry_cmp(&a->e, &b->e);
}

static int
service_cmp(const struct said_note *a, const struct said_note *b)
{
	int	c = strcasecmp(a->e.service, b->e.service);

	return c != 0 ? c : node_cmp(a, b);
}

/* RB_GENERATE_STATIC needs an __unused that glibc has not. */
RB_GENERATE_INTERNAL(node_notes, said_note, by_node, node_cmp,
    static __attribute__((unused)))
RB_GENERATE_INTERNAL(service_notes, said_note, by_service, service_cmp,
    static __attribute__((unused)))

static void
note_free(struct said *s, struct said_note *n)
{
	RB_REMOVE(node_notes, &s->by_node, n);
	RB_REMOVE(service_notes, &s->by_service, n);
	schema_clear(&view_entry_schema, &n->e);
	free(n);
}

struct said *
said_new(void)
{
	struct said	*s = xcalloc(1, sizeof(*s));

	RB_INIT(&s->by_node);
	RB_INIT(&s->by_service);
	return s;
}

void
said_free(struct said *s)
{
	while (s != NULL && !RB_EMPTY(&s->by_node))
		note_free(s, RB_ROOT(&s->by_node));
	free(s);
}

/* ---- finding ---- */

static struct said_note *
note_find(struct said *s, const char *node, const char *service_id)
{
	struct said_note	key;

	key.e.node = (char *)(uintptr_t)node;
	key.e.service_id = (char *)(uintptr_t)service_id;
	return RB_FIND(node_notes, &s->by_node, &key);
}

const struct said_note *
said_find(struct said *s, const char *node, const char *service_id)
{
	return note_find(s, node, service_id);
}

/* The notes of a node, one after the other; begin with NULL. */
static struct said_note *
next_of_node(struct said *s, const char *node, struct said_note *n)
{
	struct said_note	key = { .e.node = (char *)(uintptr_t)node };

	n = n != NULL ? RB_NEXT(node_notes, &s->by_node, n) :
	    RB_NFIND(node_notes, &s->by_node, &key);
	return n != NULL && strcmp(n->e.node, node) == 0 ? n : NULL;
}

struct said_note *
said_next(struct said *s, const char *service, struct said_note *n)
{
	struct said_note	key = {
		.e.service = (char *)(uintptr_t)str_or(service, "")
	};

	n = n != NULL ? RB_NEXT(service_notes, &s->by_service, n) :
	    RB_NFIND(service_notes, &s->by_service, &key);
	return n != NULL && strcasecmp(n->e.service, key.e.service) == 0 ? n :
	    NULL;
}

void
said_names(struct said *s, said_name_fn *fn, void *arg)
{
	struct said_note	*n;
	const char		*last = "";

	RB_FOREACH(n, service_notes, &s->by_service) {
		if (n->kind != SAID_WHOLE || strcasecmp(n->e.service, last) == 0)
			continue;
		last = n->e.service;
		fn(last, arg);
	}
}

/* ---- values ---- */

void
said_write(const struct view_entry *e, struct wbuf *w)
{
	struct view_entry	brief = {
		.service = e->service, .health = e->health, .weight = e->weight,
		.resort_weight = e->resort_weight
	};

	wb_reset(w);
	schema_encode_lean(&view_entry_schema, e, w);
	if (strlen(str_or(e->service_id, "")) + w->len <= NOTE_MAX)
		return;
	wb_reset(w);
	wb_u8(w, HEALTH_MARK);
	schema_encode_lean(&view_entry_schema, &brief, w);
}

void
said_write_end(const char *service, struct wbuf *w)
{
	struct view_entry	e = { .ended = (char *)(uintptr_t)service };

	wb_reset(w);
	schema_encode_lean(&view_entry_schema, &e, w);
}

/* NULL: it makes no sense.  The node is who says it, whatever it says. */
static struct said_note *
note_read(const char *node, const struct msg_note *m)
{
	struct said_note	*n = xcalloc(1, sizeof(*n));
	const struct bytes	*v = &m->value;
	size_t			 mark = v->n > 0 && v->p[0] == HEALTH_MARK;

	if (v->n == 0 || ((v->n > 1 || v->p[0] != ENDED_MARK) &&
	    schema_decode_all(&view_entry_schema, v->p + mark, v->n - mark,
	    &n->e, NULL) == -1)) {
		free(n);
		return NULL;
	}
	n->kind = mark > 0 ? SAID_HEALTH : SAID_WHOLE;
	if (str_empty(n->e.service)) {
		n->kind = SAID_ENDED;
		str_set(&n->e.service, str_or(n->e.ended, ""));
	}
	if (n->e.health > VIEW_CRITICAL)
		n->e.health = VIEW_CRITICAL;
	n->e.own_health = 0;
	n->e.node_failed = false;
	n->e.member = true;
	str_set(&n->e.ended, NULL);
	str_set(&n->e.node, node);
	str_set(&n->e.service_id, str_or(m->key, ""));
	return n;
}

/* ---- hearing ---- */

/* Returns the note if it is new. */
static struct said_note *
hear(struct said *s, const char *node, const struct msg_note *m)
{
	struct said_note	*n, *old = note_find(s, node, m->key);
	uint64_t		 hash = hash_bytes(m->value.p, m->value.n, 0);

	if (old != NULL && old->hash == hash) {
		old->heard = true;
		return NULL;
	}
	if ((n = note_read(node, m)) == NULL)
		return NULL;
	if (old != NULL)
		note_free(s, old);
	n->hash = hash;
	n->heard = true;
	RB_INSERT(node_notes, &s->by_node, n);
	RB_INSERT(service_notes, &s->by_service, n);
	return n;
}

bool
said_set(struct said *s, const struct msg_notes *m, said_name_fn *fn, void *arg)
{
	const char		*node = str_or(m->node, "");
	struct said_note	*n, *next;
	bool			 changed = false;
	size_t			 i;

	for (n = NULL; (n = next_of_node(s, node, n)) != NULL;)
		n->heard = false;
	for (i = 0; i < m->notes.n; i++) {
		if ((n = hear(s, node, &m->notes.item[i])) == NULL)
			continue;
		changed = true;
		if (fn != NULL)
			fn(n->e.service, arg);
	}
	for (n = next_of_node(s, node, NULL); n != NULL; n = next) {
		next = next_of_node(s, node, n);
		if (!n->heard) {
			note_free(s, n);
			changed = true;
		}
	}
	return changed;
}

void
said_begin(struct said *s, const char *self)
{
	struct said_note	*n;

	RB_FOREACH(n, node_notes, &s->by_node)
		n->heard = strcmp(n->e.node, self) == 0;
}

void
said_end(struct said *s)
{
	struct said_note	*n, *next;

	RB_FOREACH_SAFE(n, node_notes, &s->by_node, next)
		if (!n->heard)
			note_free(s, n);
}
