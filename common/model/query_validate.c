/*
 * The validation of prepared queries.  See query_validate.h.
 */
#include <stdlib.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/model/definition.h"
#include "common/model/query_template.h"
#include "common/model/query_validate.h"

#define INVALID	"Invalid prepared query: "

static char *
check_dns_ttl(const char *ttl)
{
	int64_t	 ns;
	char	 why[512], *error = NULL;

	if (str_empty(ttl))
		return NULL;
	if (dur_parse(ttl, &ns) == -1) {
		dur_fault(ttl, why, sizeof(why));
		xasprintf(&error, INVALID "Bad DNS TTL '%s': %s", ttl, why);
	} else if (ns < 0)
		xasprintf(&error, INVALID "DNS TTL '%lld', must be >=0",
		    (long long)ns);
	return error;
}

static char *
check_template(const struct prepared_query *q)
{
	char		*why = NULL, *error = NULL;
	struct template	*t = template_new(q, &why);

	if (t == NULL)
		xasprintf(&error, "failed compiling template: %s", why);
	template_free(t);
	free(why);
	return error;
}

char *
query_validate(const struct prepared_query *q)
{
	char	*error, meta[META_FAULT_MAX];

	if (str_empty(q->name) && !template_is(q) && str_empty(q->session))
		error = xstrdup(INVALID "Must be bound to a session");
	else if (str_equal(q->token, QUERY_HIDDEN_TOKEN))
		xasprintf(&error, INVALID "Bad Token '%s', it looks like a "
		    "query definition with a redacted token was submitted",
		    q->token);
	else if (str_empty(q->service.service))
		error = xstrdup(INVALID "Must provide a Service name to query");
	else if (q->service.failover.nearest_n < 0)
		xasprintf(&error, INVALID "Bad NearestN '%lld', must be >= 0",
		    (long long)q->service.failover.nearest_n);
	else if (meta_fault(&q->service.node_meta, true, meta, sizeof(meta)))
		xasprintf(&error, INVALID "%s", meta);
	else
		error = check_dns_ttl(q->dns.ttl);
	return error == NULL && template_is(q) ? check_template(q) : error;
}
