/*
 * The largest readers of the last ten minutes.  Each server counts the reads
 * that callers send to it, also those that it forwards to the leader, which does
 * not know their hosts.  The counts are only in memory.
 */
#ifndef CATALOGD_SERVER_CORE_READERS_H
#define CATALOGD_SERVER_CORE_READERS_H

#include <netinet/in.h>

#include <stdbool.h>
#include <stddef.h>

#include "common/acl/acl.h"

struct reader_list;
struct server;
struct server_call;

/* What a call keeps until its end, when it may have no decoded request. */
struct read_note {
	char			*name;		/* owned by the call, or NULL */
	enum acl_resource	 resource;	/* that guards the name */
	bool			 is_prefix;
	char			 address[INET6_ADDRSTRLEN];	/* "": local */
};

/* Takes the name from the decoded request of a read. */
void readers_note_name(struct server_call *);
/* Counts a call that ends with a response of that size, if it is a read. */
void readers_count(const struct server_call *, size_t bytes);
/*
 * Fills in an empty list, without the names that acl may not read.  acl is NULL
 * if nothing is hidden.  The caller clears the list.
 */
void readers_largest(struct server *, const struct acl *, struct reader_list *);
void readers_free(struct server *);

#endif
