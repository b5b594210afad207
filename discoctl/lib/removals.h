/*
 * The instances that DeregisterCriticalServiceAfter has removed, according to
 * the history.  This covers leases, shared and external instances too.
 */
#ifndef DISCOCTL_LIB_REMOVALS_H
#define DISCOCTL_LIB_REMOVALS_H

#include <stdbool.h>
#include <stddef.h>

#include "common/codec/json.h"

/* The strings are borrowed from the history. */
struct removal {
	const char	*service, *id, *node, *time;
	bool		 by_agent;	/* A file may define the instance. */
};

struct removals {
	struct removal	*item;
	size_t		 n;
	bool		 set;
};

/*
 * Lists each removal that is the last change of its service on its node, newest
 * first.  rows is a response of /v1/disco/history, or NULL.  The caller frees
 * out->item.
 */
void removals_find(const struct json *rows, struct removals *out);
/* Returns a sentence with the setting and the time.  The caller frees it. */
char *removal_text(const struct removal *);

#endif
