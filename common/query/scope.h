/*
 * Finds the fields with which a request, a log entry or a snapshot record of
 * Consul refers to something outside the local, default scope.  To ignore one
 * would mix foreign rows with local ones.
 */
#ifndef COMMON_QUERY_SCOPE_H
#define COMMON_QUERY_SCOPE_H

#include <stddef.h>
#include <stdint.h>

enum scope {
	SCOPE_PEER = 1,		/* rows that are imported from a peer */
	SCOPE_NAMESPACE = 2,
	SCOPE_PARTITION = 4,
	SCOPE_LOOKUP = 8,	/* a query that is answered elsewhere */
	SCOPE_FAILOVER = 16,	/* a query that fails over to targets */
	SCOPE_TENANT = SCOPE_NAMESPACE | SCOPE_PARTITION,
	SCOPE_ANY = SCOPE_PEER | SCOPE_TENANT | SCOPE_LOOKUP | SCOPE_FAILOVER
};

/*
 * Searches a msgpack map, and the rows in it, for a field of one of these
 * scopes.  Returns a static error message about the first, or NULL.  A
 * malformed map is searched as far as it can be read.
 */
const char *scope_find(const uint8_t *, size_t, unsigned scopes);

#endif
