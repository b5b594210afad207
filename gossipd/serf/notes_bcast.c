/*
 * Notes of agents (notes.h) on their way.
 *
 *	ours are news	-> a query without an answer, gossiped to all
 *	a query of them	-> taken; Consul's agents pass it on unseen, for its
 *			   filter names what only disco's have in a tag
 *	a push/pull	-> has all that is known: who joins or missed
 *			   something gets it there, and Consul's skip it
 *
 * All agents together may send about NOTES_PER_S queries a second.  What
 * changes again before its turn is said once, as it is then.
 */
#include <string.h>

#include "common/base/duration.h"
#include "gossipd/serf/serf_int.h"

#define NOTES_QUERY	"_disco_notes"
#define BUILD_TAG	"build"
#define BUILD_MARK	"disco"
#define SAY_MAX		(NOTE_MAX + 100)	/* of a query's 1,024 bytes */
#define GAP_NS		(200 * NS_PER_MS)	/* between two of ours */
#define NOTES_PER_S	50

void
serf_notes_start(struct serf *s, uint64_t life)
{
	s->notes = notes_new();
	notes_self(s->notes, ident_name_span(swim_self(s->swim)), life);
}

size_t
serf_notes_set(struct serf *s, uint64_t now, const struct note *list, size_t n)
{
	s->now = now;
	return notes_set(s->notes, list, n);
}

const struct notes *
serf_notes(const struct serf *s)
{
	return s->notes;
}

/* ---- ours ---- */

void
serf_notes_tick(struct serf *s)
{
	const struct serf_tag_filter	 ours = {
		span_str(BUILD_TAG), span_str(BUILD_MARK)
	};
	struct serf_question		 ask = {
		.name = span_str(NOTES_QUERY), .tags = &ours, .ntags = 1,
		.timeout_ns = NS_PER_S
	};
	struct wbuf			 w;

	if (s->notes == NULL || s->now < s->notes_at || !notes_news(s->notes))
		return;
	s->notes_at = s->now + GAP_NS +
	    swim_count_alive(s->swim) * (NS_PER_S / NOTES_PER_S);
	wb_init(&w, 0);
	notes_say(s->notes, &w, SAY_MAX);
	ask.payload = span_of(w.p, w.len);
	serf_tell(s, &ask);
	wb_free(&w);
}

uint64_t
serf_notes_next(const struct serf *s)
{
	return s->notes != NULL && notes_news(s->notes) ? s->notes_at :
	    SWIM_NEVER;
}

/* ---- others' ---- */

bool
serf_notes_unsupported(const struct serf_member *m)
{
	struct span	build;

	return tag_get(ident_meta(m->id), BUILD_TAG, &build) && (build.n == 0 ||
	    memmem(build.p, build.n, BUILD_MARK, strlen(BUILD_MARK)) == NULL);
}

void
serf_notes_forget(struct serf *s, const struct serf_member *m)
{
	struct span	author = ident_name_span(m->id);

	if (s->notes != NULL && notes_forget(s->notes, author))
		s->ops.notes(s->arg, author);
}

/* Without the pool's key nobody says anything in the name of a member. */
static bool
is_heard(const struct serf *s, struct span author)
{
	const struct serf_member	*m = serf_member_find(s, author);

	return s->notes != NULL && serf_is_sealed(s) && m != NULL &&
	    !serf_notes_unsupported(m);
}

bool
serf_notes_query(struct serf *s, const struct sf_query *q)
{
	if (!span_is(q->name, NOTES_QUERY))
		return false;
	if (is_heard(s, q->src_node) &&
	    notes_heard(s->notes, q->src_node, q->payload))
		s->ops.notes(s->arg, q->src_node);
	return true;
}

static void
on_changed(struct span author, void *arg)
{
	struct serf	*s = arg;

	s->ops.notes(s->arg, author);
}

static bool
on_author(struct span author, void *arg)
{
	return is_heard(arg, author);
}

void
serf_notes_merge(struct serf *s, struct span all)
{
	if (s->notes != NULL && all.n > 0)
		notes_read(s->notes, all, on_author, on_changed, s);
}
