/*
 * The parser of resolv.conf(5), and the search rules that the file sets.  Both
 * follow the GNU C library.  Pure.
 */
#ifndef DNSD_RESOLVER_RESOLV_CONF_H
#define DNSD_RESOLVER_RESOLV_CONF_H

#include <stdbool.h>

#include "common/schema/schema.h"

#define RESOLV_SERVERS_MAX	3
#define RESOLV_SEARCH_MAX	32

struct resolv_conf {
	struct strs	servers;	/* IP addresses; IPv6 may have %zone */
	struct strs	search;		/* no final dot; "" is the root */
	unsigned	ndots, timeout_s, attempts;
	bool		rotate, use_vc, no_aaaa, no_tld_query;
};

/*
 * Parses the text and writes to it.  NULL is an empty file.  The domain of
 * hostname is the default search list.  Invalid lines are ignored.
 */
void resolv_conf_parse(struct resolv_conf *, char *text, const char *hostname);
void resolv_conf_clear(struct resolv_conf *);
bool resolv_conf_equal(const struct resolv_conf *, const struct resolv_conf *);

/* Appends the names to query for a host name, in the order to try them. */
void resolv_conf_names(const struct resolv_conf *, const char *host,
    struct strs *names);

#endif
