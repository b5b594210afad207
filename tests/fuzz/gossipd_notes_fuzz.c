/*
 * Notes of other agents: queries, states, and what is said of both.
 *
 * Records of a byte, whose they are, a byte, how long, and as many bytes.
 */
#include <stdlib.h>

#include "gossipd/serf/notes.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
on_note(const struct note *n, void *arg)
{
	(void)arg;
	if (n->value.n == 0 || n->key.n + n->value.n > NOTE_MAX)
		abort();
}

static bool
on_author(struct span author, void *arg)
{
	(void)arg;
	return author.n > 0;
}

static void
on_changed(struct span author, void *arg)
{
	notes_of(arg, author, on_note, NULL);
}

/* Who reads all that another knows has nothing to learn from him again. */
static void
compare(const struct notes *ns)
{
	struct notes	*copy = notes_new();
	struct wbuf	 w, again;

	wb_init(&w, 0);
	wb_init(&again, 0);
	notes_write(ns, &w);
	notes_read(copy, span_of(w.p, w.len), on_author, on_changed, copy);
	notes_write(copy, &again);
	if (w.len != again.len)
		abort();
	wb_free(&w);
	wb_free(&again);
	notes_free(copy);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t size)
{
	static const char *const	 who[] = { "self", "alpha", "beta" };
	struct notes			*ns = notes_new();
	struct note			 own;
	struct wbuf			 w;
	size_t				 n;

	notes_self(ns, span_str(who[0]), 5);
	for (; size >= 2; p += n, size -= n) {
		uint8_t	op = p[0];

		n = p[1];
		p += 2;
		size -= 2;
		n = n < size ? n : size;
		own.key = span_str("web");
		own.value = span_of(p, n);
		if (op % 5 < 3)
			(void)notes_heard(ns, span_str(who[op % 5]),
			    span_of(p, n));
		else if (op % 5 == 3)
			notes_read(ns, span_of(p, n), on_author, on_changed,
			    ns);
		else
			(void)notes_set(ns, &own, n % 2);
		wb_init(&w, 0);
		if (notes_news(ns))
			notes_say(ns, &w, NOTE_MAX + 100);
		if (w.len > NOTE_MAX + 100)
			abort();
		wb_free(&w);
	}
	compare(ns);
	notes_free(ns);
	return 0;
}
