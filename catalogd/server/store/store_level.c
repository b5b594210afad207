/*
 * The feature level in the store.
 */
#include "catalogd/server/store/store_level.h"

#include <stdlib.h>

#include "catalogd/server/store/store_snapshot.h"
#include "catalogd/server/store/store_virtual_i.h"
#include "common/base/progress.h"
#include "common/base/util.h"

#define LEVEL_UNRECORDED 4	/* the level of a log that records none */

SCHEMA_DEFINE(level_state, LEVEL_STATE)
SCHEMA_DEFINE(log_note, LOG_NOTE)

/* ---- the state ---- */

const struct level_state *
store_level(const struct store *s)
{
	return &s->level;
}

static void
put_note(struct wbuf *w, uint8_t type, const struct level_state *level)
{
	struct log_note	note = { .level = *level };

	wb_u8(w, type);
	schema_encode_lean(&log_note_schema, &note, w);
}

void
store_entry_level(struct wbuf *w, const struct level_state *level)
{
	put_note(w, ENTRY_NOTE, level);
}

bool
store_entry_is_level(const uint8_t *p, size_t len, struct level_state *level)
{
	struct log_note	note;

	if (len == 0 || p[0] != ENTRY_NOTE || schema_decode_all(
	    &log_note_schema, p + 1, len - 1, &note, NULL) == -1)
		return false;
	*level = note.level;
	schema_clear(&log_note_schema, &note);
	return level->level != 0;
}

void
level_use(struct store *s, uint64_t index, unsigned minimum)
{
	struct level_state	*l = &s->level;

	if (minimum > LEVEL_UNRECORDED)
		l->used = index;
	if (l->newest < minimum)
		l->newest = minimum;
	if (l->minimum < minimum)
		l->minimum = minimum;
	if (l->level != 0 && l->level < l->minimum)
		l->level = l->minimum;
}

static void
level_set(struct store *s, uint64_t index, const struct level_state *to,
    struct changes *ch)
{
	struct level_state	*l = &s->level;
	bool			 downgrade = to->checked != 0;

	if (downgrade && l->newest > to->level && l->used > to->checked)
		return;
	/* An estimate gives way: version 0.4 can hold data that it ignores. */
	if ((downgrade || l->level == 0) && l->minimum > to->level)
		l->minimum = to->level;
	if (l->minimum < to->minimum)
		l->minimum = to->minimum;
	l->level = to->level > l->minimum ? to->level : l->minimum;
	l->held = to->held;
	if (downgrade)
		l->downgraded = index;
	if (downgrade && l->level < LEVEL_VIRTUAL)
		virtual_disable(s, index, ch);
}

void
apply_note(struct store *s, uint64_t index, const struct log_note *note,
    struct store_answer *a, struct changes *ch)
{
	struct history_note	history = { note->keep, note->rows };

	(void)a;
	apply_history(s, index, &history, ch);
	if (note->level.level != 0)
		level_set(s, index, &note->level, ch);
}

/* ---- snapshots ---- */

void
store_dump_level(const struct store *s, struct wbuf *w)
{
	if (s->level.level != 0)
		put_note(w, REC_NOTE, &s->level);
}

/* Merges shallow copies by their indexes.  The caller frees the array. */
static struct history_row_vec
merge_rows(const struct history_row_vec *a, const struct history_row_vec *b)
{
	struct history_row_vec	all = { 0 };

	for (size_t i = 0, k = 0; i < a->n || k < b->n;) {
		progress();
		*(struct history_row *)VEC_ADD(&all) = k == b->n ||
		    (i < a->n && a->item[i].index <= b->item[k].index) ?
		    a->item[i++] : b->item[k++];
	}
	return all;
}

void
note_restore(struct store *s, const struct log_note *note)
{
	struct history_note	history = { .keep = note->keep };
	struct history_row_vec	rest;

	rest = merge_rows(&note->rows, &note->rule_rows);
	history.rows = merge_rows(&note->route_rows, &rest);
	history_restore(s, &history);
	free(rest.item);
	free(history.rows.item);
	if (note->level.level != 0)
		s->level = note->level;
}

void
store_level_carry_over(struct store *restored, const struct store *running)
{
	restored->level = running->level;
}
