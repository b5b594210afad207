/*
 * The busiest writers of the last ten minutes.  The leader counts the entries
 * that it proposes for callers.  The counts are only in its memory.
 */
#ifndef CATALOGD_SERVER_CORE_WRITERS_H
#define CATALOGD_SERVER_CORE_WRITERS_H

#include "common/types/activity.h"

struct acl;
struct server;
struct server_call;

/* Counts a proposed entry.  acl is NULL for a caller without a token. */
void writers_count(const struct server_call *, const struct acl *, size_t len);
/* Fills in an empty list, whatever the permissions.  The caller clears it. */
void writers_busiest(struct server *, struct writer_list *);
void writers_free(struct server *);

#endif
