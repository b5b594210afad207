/*
 * Tracks how the views in memory differ from the saved cache, and makes the
 * records that remove the difference.  See names.h and keep_file.h.
 */
#include <stdlib.h>
#include <string.h>

#include "dnsd/keep_file.h"
#include "dnsd/names_i.h"
#include "dnsd/view_message.h"

/* A saved view that is gone.  Its entry may have been freed. */
struct removal {
	SLIST_ENTRY(removal)	entry;
	enum view_kind		kind;
	char			name[];
};

struct record_sink {
	names_record_fn	*fn;
	void		*arg;
};

static bool
has_message(const struct view *v)
{
	return v != NULL && v->raw != NULL;
}

void
name_note_removal(struct names *ns, struct name *e)
{
	struct removal	*r;

	if (!e->saved)
		return;
	e->saved = false;
	e->saved_len = 0;
	r = xmalloc(sizeof(*r) + e->len + 1);
	r->kind = e->kind;
	memcpy(r->name, e->text, e->len + 1u);
	SLIST_INSERT_HEAD(&ns->removals, r, entry);
}

/* A name that is queried again after a pause mostly gets the same view. */
void
name_note_replacement(struct names *ns, struct name *e, const struct view *v)
{
	if (!has_message(v))
		name_note_removal(ns, e);
	else if (has_message(e->view) && e->saved_len == e->view->raw_len &&
	    view_message_equal(e->view, v))
		e->saved_len = v->raw_len;
	else
		e->saved_len = 0;
}

void
names_clear_removals(struct names *ns)
{
	struct removal	*r;

	while ((r = SLIST_FIRST(&ns->removals)) != NULL) {
		SLIST_REMOVE_HEAD(&ns->removals, entry);
		free(r);
	}
}

static void
put_age(const struct record_sink *sink, enum view_kind kind, const char *name,
    uint64_t age_ms)
{
	struct wbuf	w;

	wb_init(&w, 0);
	keep_encode_name(&w, kind, name);
	sink->fn(w.p, w.len, age_ms, sink->arg);
	wb_free(&w);
}

static void
put_view(const struct record_sink *sink, struct name *e, uint64_t age_ms,
    uint64_t renew_ms)
{
	const struct view	*v = e->view;

	if (e->saved_len < v->raw_len)
		sink->fn(v->raw + e->saved_len, v->raw_len - e->saved_len,
		    age_ms, sink->arg);
	else if (age_ms < renew_ms)
		put_age(sink, e->kind, e->text, age_ms);
	e->saved = true;
	e->saved_len = v->raw_len;
}

static void
put_views(struct names *ns, const struct record_sink *sink, bool all,
    uint64_t now, uint64_t renew_ms)
{
	struct name_list	*lists[] = {
		&ns->live, &ns->waiting, &ns->kept
	};
	struct name		*e;

	ns->changed = false;
	for (size_t i = 0; i < NELEM(lists); i++)
		TAILQ_FOREACH_REVERSE(e, lists[i], name_list, entry) {
			if (all)
				e->saved_len = 0;
			if (has_message(e->view))
				put_view(sink, e, name_age(e, now), renew_ms);
		}
}

void
names_each_kept(struct names *ns, uint64_t now, names_record_fn *fn, void *arg)
{
	const struct record_sink	sink = { fn, arg };

	names_clear_removals(ns);
	put_views(ns, &sink, true, now, 0);
}

void
names_each_change(struct names *ns, uint64_t now, uint64_t renew_ms,
    names_record_fn *fn, void *arg)
{
	const struct record_sink	 sink = { fn, arg };
	const struct removal		*r;

	/* Removals come first, because a name may have a new view. */
	SLIST_FOREACH(r, &ns->removals, entry)
		put_age(&sink, r->kind, r->name, KEEP_REMOVED);
	names_clear_removals(ns);
	if (ns->changed || renew_ms > 0)
		put_views(ns, &sink, false, now, renew_ms);
}
