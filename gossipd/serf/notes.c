/* See notes.h. */
#include <stdlib.h>
#include <string.h>
#include <bsd/sys/tree.h>

#include "common/codec/msgpack.h"
#include "common/base/util.h"
#include "gossipd/serf/notes.h"

BODY_DEFINE(sf_notes, SF_NOTES_)
BODY_DEFINE(sf_note, SF_NOTE_)

#define HEAD_MAX	64	/* of a message beside its notes */
#define ITEM_COST	32	/* of a note in it beside its bytes */

struct item {
	uint64_t	 number;
	size_t		 key_len, len;	/* len: of both; key_len: withdrawn */
	bool		 said;
	uint8_t		 bytes[];
};

struct author {
	RB_ENTRY(author)	 entry;
	struct span		 name;
	uint64_t		 life, floor;
	bool			 spoken;	/* in this life */
	struct item		**item;
	size_t			 n;
};
RB_HEAD(authors, author);

struct notes {
	struct authors	 authors;
	struct author	*self;		/* NULL: notes_self() is to come */
	uint64_t	 number;	/* our last one */
	bool		 head;		/* our life and floor are news */
	size_t		 bytes;
};

static int
author_cmp(const struct author *a, const struct author *b)
{
	size_t	n = a->name.n < b->name.n ? a->name.n : b->name.n;
	int	c = n == 0 ? 0 : memcmp(a->name.p, b->name.p, n);

	return c != 0 ? c : (a->name.n > b->name.n) - (a->name.n < b->name.n);
}

/* RB_GENERATE_STATIC needs an __unused that glibc has not. */
RB_GENERATE_INTERNAL(authors, author, entry, author_cmp,
    static __attribute__((unused)))

static struct author *
author_find(const struct notes *ns, struct span name)
{
	struct author	key = { .name = name };

	return RB_FIND(authors, (struct authors *)(uintptr_t)&ns->authors,
	    &key);
}

static struct author *
author_get(struct notes *ns, struct span name)
{
	struct author	*a = author_find(ns, name);

	if (a != NULL)
		return a;
	a = xcalloc(1, sizeof(*a));
	a->name = span_of(xmemdup_str(name.p, name.n), name.n);
	RB_INSERT(authors, &ns->authors, a);
	return a;
}

/* ---- items ---- */

static struct span
item_key(const struct item *i)
{
	return span_of(i->bytes, i->key_len);
}

static struct span
item_value(const struct item *i)
{
	return span_of(i->bytes + i->key_len, i->len - i->key_len);
}

static void
item_drop(struct notes *ns, struct author *a, size_t i)
{
	ns->bytes -= a->item[i]->len;
	free(a->item[i]);
	a->item[i] = a->item[--a->n];
}

/* Drops what is no later than the number. */
static bool
drop_until(struct notes *ns, struct author *a, uint64_t number)
{
	size_t	i, n = a->n;

	for (i = a->n; i > 0; i--)
		if (a->item[i - 1]->number <= number)
			item_drop(ns, a, i - 1);
	return a->n < n;
}

static size_t
item_find(const struct author *a, struct span key)
{
	size_t	i;

	for (i = 0; i < a->n; i++)
		if (span_same(item_key(a->item[i]), key))
			break;
	return i;
}

static bool
fits(const struct note *n)
{
	return n->key.n <= NOTE_MAX && n->value.n <= NOTE_MAX - n->key.n;
}

/* False: there is no room for it. */
static bool
item_put(struct notes *ns, struct author *a, const struct note *n,
    uint64_t number)
{
	size_t		 i = item_find(a, n->key), len = n->key.n + n->value.n;
	struct item	*it;

	if (!fits(n) || (i == a->n && a->n == NOTES_MAX) ||
	    len > NOTES_BYTES_MAX - ns->bytes)
		return false;
	it = xcalloc(1, sizeof(*it) + len);
	it->number = number;
	it->key_len = n->key.n;
	it->len = len;
	if (n->key.n > 0)
		memcpy(it->bytes, n->key.p, n->key.n);
	if (n->value.n > 0)
		memcpy(it->bytes + n->key.n, n->value.p, n->value.n);
	if (i < a->n)
		item_drop(ns, a, i);
	a->item = xreallocarray(a->item, a->n + 1, sizeof(*a->item));
	a->item[a->n++] = it;
	ns->bytes += len;
	return true;
}

/* ---- ours ---- */

void
notes_self(struct notes *ns, struct span name, uint64_t life)
{
	ns->self = author_get(ns, name);
	ns->self->life = life;
}

/* Does the list have a note for that key, which can be said? */
static bool
is_in(const struct note *list, size_t n, struct span key)
{
	size_t	i;

	for (i = 0; i < n; i++)
		if (span_same(list[i].key, key))
			return fits(&list[i]);
	return false;
}

/* Nothing holds any more: one word says so of all. */
static void
clear_own(struct notes *ns)
{
	size_t	i;

	for (i = 0; i < ns->self->n; i++)
		if (item_value(ns->self->item[i]).n > 0)
			return;
	if (ns->self->n == 0)
		return;
	ns->self->floor = ++ns->number;
	(void)drop_until(ns, ns->self, ns->number);
	ns->head = true;
}

size_t
notes_set(struct notes *ns, const struct note *list, size_t n)
{
	struct author	*a = ns->self;
	struct note	 gone = { 0 };
	uint8_t		 key[NOTE_MAX];
	size_t		 i, at, left = 0;

	for (i = 0; i < n; i++) {
		at = item_find(a, list[i].key);
		if ((at == a->n || !span_same(item_value(a->item[at]),
		    list[i].value)) &&
		    !item_put(ns, a, &list[i], ++ns->number))
			left++;
	}
	for (i = a->n; i > 0; i--) {
		gone.key = item_key(a->item[i - 1]);
		if (item_value(a->item[i - 1]).n == 0 ||
		    is_in(list, n, gone.key))
			continue;
		/* The item, to which the key belongs, is replaced. */
		memcpy(key, gone.key.p, gone.key.n);
		gone.key.p = key;
		(void)item_put(ns, a, &gone, ++ns->number);
	}
	clear_own(ns);
	return left;
}

bool
notes_news(const struct notes *ns)
{
	size_t	i;

	for (i = 0; ns->self != NULL && i < ns->self->n; i++)
		if (!ns->self->item[i]->said)
			return true;
	return ns->head;
}

static void
write_item(const struct item *i, struct wbuf *w)
{
	struct sf_note	n = {
		.key = item_key(i), .number = i->number, .value = item_value(i)
	};

	body_encode(&sf_note_body, &n, w);
}

void
notes_say(struct notes *ns, struct wbuf *w, size_t max)
{
	struct author	*a = ns->self;
	struct sf_notes	 m = { .floor = a->floor, .life = a->life };
	struct wbuf	 list, items;
	size_t		 i, n = 0, len = HEAD_MAX;

	wb_init(&list, 0);
	wb_init(&items, 0);
	for (i = 0; i < a->n; i++) {
		if (a->item[i]->said ||
		    len + a->item[i]->len + ITEM_COST > max)
			continue;
		len += a->item[i]->len + ITEM_COST;
		write_item(a->item[i], &items);
		a->item[i]->said = true;
		n++;
	}
	mp_array(&list, n);
	wb_bytes(&list, items.p, items.len);
	m.notes = span_of(list.p, list.len);
	body_encode(&sf_notes_body, &m, w);
	a->spoken = true;
	ns->head = false;
	wb_free(&items);
	wb_free(&list);
}

/* Somebody repeats what we said: if that was in another life, say it anew. */
static void
heard_own(struct notes *ns, const struct sf_notes *m)
{
	size_t	i;

	if (m->life == ns->self->life)
		return;
	/* The clock went back. */
	if (m->life > ns->self->life && m->life < UINT64_MAX)
		ns->self->life = m->life + 1;
	for (i = 0; i < ns->self->n; i++)
		ns->self->item[i]->said = false;
	ns->head = true;
}

/* ---- others' ---- */

static bool
take_items(struct notes *ns, struct author *a, struct span list)
{
	struct sf_note	 in;
	struct note	 n;
	struct rbuf	 r;
	size_t		 i, at, count;
	bool		 changed = false;

	rb_init(&r, list.p, list.n);
	count = list.n == 0 ? 0 : mp_get_array(&r);
	for (i = 0; i < count; i++) {
		body_decode(&sf_note_body, &r, &in);
		if (!rb_ok(&r))
			break;
		at = item_find(a, in.key);
		if (in.number <= a->floor ||
		    (at < a->n && a->item[at]->number >= in.number))
			continue;
		n.key = in.key;
		n.value = in.value;
		changed |= item_put(ns, a, &n, in.number);
	}
	return changed;
}

static bool
take(struct notes *ns, struct span name, const struct sf_notes *m)
{
	struct author	*a;
	bool		 changed = false;

	if (ns->self != NULL && span_same(name, ns->self->name)) {
		heard_own(ns, m);
		return false;
	}
	a = author_get(ns, name);
	if (m->life < a->life)
		return false;
	a->spoken = true;
	if (m->life > a->life) {
		changed = drop_until(ns, a, UINT64_MAX);
		a->life = m->life;
		a->floor = 0;
	}
	if (m->floor > a->floor) {
		changed |= drop_until(ns, a, m->floor);
		a->floor = m->floor;
	}
	return take_items(ns, a, m->notes) || changed;
}

bool
notes_heard(struct notes *ns, struct span author, struct span message)
{
	struct sf_notes	m;
	struct rbuf	r;

	rb_init(&r, message.p, message.n);
	body_decode(&sf_notes_body, &r, &m);
	return rb_ok(&r) && take(ns, author, &m);
}

/* ---- all of it ---- */

static void
write_author(const struct author *a, struct wbuf *w)
{
	struct sf_notes	m = {
		.author = a->name, .floor = a->floor, .life = a->life
	};
	struct wbuf	list;
	size_t		i;

	wb_init(&list, 0);
	mp_array(&list, a->n);
	for (i = 0; i < a->n; i++)
		write_item(a->item[i], &list);
	m.notes = span_of(list.p, list.len);
	body_encode(&sf_notes_body, &m, w);
	wb_free(&list);
}

/*
 * Has the author said something?  That nothing holds any more counts, too: others
 * may have notes of an earlier life.
 */
static bool
has_spoken(const struct author *a)
{
	return a->n > 0 || a->spoken;
}

void
notes_write(const struct notes *ns, struct wbuf *w)
{
	struct authors	*all = (struct authors *)(uintptr_t)&ns->authors;
	struct author	*a;
	size_t		 n = 0;

	RB_FOREACH(a, authors, all)
		n += has_spoken(a);
	if (n == 0)
		return;
	mp_array(w, n);
	RB_FOREACH(a, authors, all)
		if (has_spoken(a))
			write_author(a, w);
}

void
notes_read(struct notes *ns, struct span all,
    bool (*accept)(struct span, void *), void (*changed)(struct span, void *),
    void *arg)
{
	struct sf_notes	m;
	struct rbuf	r;
	size_t		i, n;

	rb_init(&r, all.p, all.n);
	n = all.n == 0 ? 0 : mp_get_array(&r);
	for (i = 0; i < n; i++) {
		body_decode(&sf_notes_body, &r, &m);
		if (!rb_ok(&r))
			return;
		if (accept(m.author, arg) && take(ns, m.author, &m))
			changed(m.author, arg);
	}
}

void
notes_of(const struct notes *ns, struct span author, note_fn *fn, void *arg)
{
	const struct author	*a = author_find(ns, author);
	struct note		 n;
	size_t			 i;

	for (i = 0; a != NULL && i < a->n; i++) {
		n.key = item_key(a->item[i]);
		n.value = item_value(a->item[i]);
		if (n.value.n > 0)
			fn(&n, arg);
	}
}

void
notes_authors(const struct notes *ns, void (*fn)(struct span, void *),
    void *arg)
{
	struct author	*a;

	RB_FOREACH(a, authors, (struct authors *)(uintptr_t)&ns->authors)
		if (a != ns->self && a->n > 0)
			fn(a->name, arg);
}

static void
author_free(struct notes *ns, struct author *a)
{
	(void)drop_until(ns, a, UINT64_MAX);
	RB_REMOVE(authors, &ns->authors, a);
	free((void *)(uintptr_t)a->name.p);
	free(a->item);
	free(a);
}

bool
notes_forget(struct notes *ns, struct span name)
{
	struct author	*a = author_find(ns, name);
	bool		 had_notes;

	if (a == NULL || a == ns->self)
		return false;
	had_notes = a->n > 0;
	author_free(ns, a);
	return had_notes;
}

struct notes *
notes_new(void)
{
	struct notes	*ns = xcalloc(1, sizeof(*ns));

	RB_INIT(&ns->authors);
	return ns;
}

void
notes_free(struct notes *ns)
{
	struct author	*a;

	if (ns == NULL)
		return;
	while ((a = RB_ROOT(&ns->authors)) != NULL)
		author_free(ns, a);
	free(ns);
}
