/*
 * The hints (common/types/hint.h) of this node's instances, which follow from
 * those of their checks.  Pure.
 */
#ifndef CATALOGD_AGENT_HINTS_H
#define CATALOGD_AGENT_HINTS_H

#include "catalogd/agent/registry/agent.h"
#include "common/types/hint.h"

/* A hint outlasts the run that confirms it, until all have the status. */
#define HINT_HOLD_MS	3000

/* The instances that have a hint, or a check with one.  All zeros is empty. */
struct own_hints {
	struct own_hint {
		char		*service_id;
		enum hint	 hint;
		uint64_t	 until_ms;	/* 0 unless it is confirmed */
	}	item[HINTS_OWN_MAX];
	size_t	n;
};

/* Call this after each result.  A hint beyond HINTS_OWN_MAX is dropped. */
void own_hints_add(struct own_hints *, const struct local_check *);
/* Appends the list.  Returns when it changes by itself, or AGENT_NEVER. */
uint64_t own_hints_write(struct own_hints *, struct agent *, uint64_t now,
    struct wbuf *);
/*
 * Ends the hints of all checks, because only the checkd that gave them would
 * withdraw them.  The next checkd runs those checks at once.
 */
void own_hints_checkd_lost(struct agent *);
void own_hints_clear(struct own_hints *);

#endif
