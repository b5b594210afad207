/*
 * One query to the agent's DNS port.
 */
#ifndef DISCOCTL_LIB_DNS_QUERY_H
#define DISCOCTL_LIB_DNS_QUERY_H

#include "common/codec/json.h"
#include "common/schema/schema.h"

#define DNS_QUERY_SERVERS_MAX	3	/* The C library ignores further ones. */

/* The results of a query that are not an RCODE. */
enum { WHY_DNS_EMPTY = -3, WHY_DNS_UNASKED, WHY_DNS_SILENT };

/* Returns the first UDP address in a response of /v1/agent/self, or NULL. */
const char *dns_query_address(const struct json *self);
/*
 * Asks a DNS server, such as "127.0.0.1:8600", for the address of a name.  It
 * takes a few seconds at most.
 */
int dns_query(const char *server, const char *name);
/* The same for ns_t_a or ns_t_aaaa.  It adds the answer's addresses, if any. */
int dns_query_addresses(const char *server, const char *name, int type,
    struct strs *);
/* The same as dns_query(), for the first of several servers to respond. */
int dns_query_any(const struct strs *servers, const char *name);
/* Returns the DNS_RESULT_* for what that has returned, or NULL. */
const char *dns_query_result(int code);

#endif
