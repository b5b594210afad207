/* csrf.h: requests that a page of somebody else makes a browser send. */
#ifndef APID_HTTP_CSRF_H
#define APID_HTTP_CSRF_H

#include <stdbool.h>

#include "common/schema/schema.h"

/* The fields of a request's head that tell who sent it; NULL: not there. */
struct browser_head {
	const char	*host, *origin, *site, *mode, *language, *connection,
			*via, *forwarded_host;
};

/* Where browsers may expect this agent. */
struct browser_names {
	const char	*domain, *alt_domain;	/* "consul." */
	const char	*node;
	const struct strs *own;		/* browser_own_names() */
	const struct strs *listed;		/* http_config.browser_hosts */
	const char	*open_to;	/* Access-Control-Allow-Origin, or NULL */
};

enum browser_fault {
	BROWSER_FINE,
	BROWSER_PAGE,	/* another site's page wants to change something */
	BROWSER_HOST	/* the name may be another site's, led to our address */
};

/* writes: the request is no GET, HEAD or OPTIONS.  Pure. */
enum browser_fault browser_judge(const struct browser_head *,
    const struct browser_names *, bool writes);

/* Is it a browser's, whoever's page asked for it? */
bool browser_sent(const struct browser_head *);

/* Before the sandbox closes: the names of this host, without the node's. */
void browser_own_names(struct strs *);

#endif
