/*
 * The table of all agents' current hints (common/types/hint.h).  Pure.
 *
 * Hints are no part of a view, so they reach neither the saved cache nor a
 * zone.  selection.h applies them to answers.
 */
#ifndef DNSD_HINTS_H
#define DNSD_HINTS_H

#include "common/types/hint.h"

/* If it is all zeros, it is empty. */
struct hint_table {
	uint64_t	*word;		/* sorted */
	size_t		 n;
};

/* Replaces the table's content with a list.  An empty list frees its memory. */
void hint_table_set(struct hint_table *, const uint8_t *list, size_t len);
/* The key 0 has no hint. */
enum hint hint_table_find(const struct hint_table *, uint64_t key);

#endif
