/*
 * What all reads share: the options in the query, and the headers of the answer.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "apid/http/reply.h"
#include "apid/rpc/query_options.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/response/consul_version.h"
#include "common/types/rpc.h"

/* ---- options ---- */

/* The "key:value" pairs of all ?node-meta. */
static void
node_meta(struct request *r, struct strmap *out)
{
	struct strs	 pairs = { 0 };
	size_t		 i, n;
	char		*key;

	params_all(&r->params, "node-meta", &pairs);
	for (i = 0; i < pairs.n; i++) {
		n = strcspn(pairs.item[i], ":");
		key = xstrndup(pairs.item[i], n);
		strmap_put(out, key, pairs.item[i][n] == ':' ?
		    pairs.item[i] + n + 1 : "");
		free(key);
	}
	strs_clear(&pairs);
}

static int
parse_index(const char *s, uint64_t *out)
{
	char			*end;
	unsigned long long	 v;

	if (*s < '0' || *s > '9')
		return -1;
	errno = 0;
	v = strtoull(s, &end, 10);
	*out = v;
	return *end == '\0' && errno == 0 ? 0 : -1;
}

const char *
token_of(const struct request *r)
{
	return r->asker.token;
}

/*
 * The cache follows its answers, so Cache-Control changes nothing; but its times
 * must be numbers, as in Consul.
 */
static bool
cache_control_fine(const struct request *r)
{
	static const char *const timed[] = { "max-age=", "stale-if-error=" };
	const char	*s;
	char		*end;
	size_t		 i, n;

	s = MHD_lookup_connection_value(r->conn, MHD_HEADER_KIND,
	    "Cache-Control");
	for (; s != NULL && *s != '\0'; s += n + (s[n] == ',')) {
		s += strspn(s, " \t");
		n = strcspn(s, ",");
		for (i = 0; i < NELEM(timed); i++) {
			if (strncasecmp(s, timed[i], strlen(timed[i])) != 0)
				continue;
			errno = 0;
			(void)strtoll(s + strlen(timed[i]), &end, 10);
			if (end == s + strlen(timed[i]) || errno != 0 ||
			    strspn(end, " \t") < (size_t)(s + n - end))
				return false;
		}
	}
	return true;
}

/* ?stale, ?consistent, ?max_stale, ?cached, Cache-Control.  -1: replied. */
static int
read_consistency(struct request *r, struct read_options *o)
{
	const struct params	*p = &r->params;
	const char		*s, *clash = NULL;

	o->stale = params_flag(p, "stale");
	o->consistent = params_flag(p, "consistent");
	o->cached = params_flag(p, "cached");
	if ((s = params_get(p, "max_stale")) != NULL && *s != '\0' &&
	    dur_parse(s, &o->max_stale_ns) == -1) {
		reply_text(r, 400, "Invalid max_stale value \"%s\"", s);
		return -1;
	}
	if (o->max_stale_ns > 0)
		o->stale = true;
	if (o->consistent)
		clash = o->stale ? "stale" : o->cached ? "cached" : NULL;
	if (clash != NULL) {
		reply_text(r, 400, "Cannot specify ?%s with ?consistent, "
		    "conflicting semantics.", clash);
		return -1;
	}
	if (!cache_control_fine(r)) {
		reply_text(r, 400, "Invalid Cache-Control header.");
		return -1;
	}
	return 0;
}

const char *
consistency_of(const struct request *r)
{
	const char	*s = params_get(&r->params, "max_stale");
	int64_t		 ns;

	if (params_flag(&r->params, "consistent"))
		return "consistent";
	if (params_flag(&r->params, "stale") ||
	    (!str_empty(s) && dur_parse(s, &ns) == 0 && ns > 0))
		return "stale";
	return "leader";
}

/* ?wait and ?index.  -1: replied. */
static int
read_wait(struct request *r, struct read_options *o)
{
	const char	*s;

	if ((s = params_get(&r->params, "wait")) != NULL && *s != '\0' &&
	    dur_parse(s, &o->wait_ns) == -1) {
		reply_text(r, 400, "Invalid wait time");
		return -1;
	}
	if ((s = params_get(&r->params, "index")) != NULL && *s != '\0' &&
	    parse_index(s, &o->index) == -1) {
		reply_text(r, 400, "Invalid index");
		return -1;
	}
	if (o->wait_ns < 0)
		o->wait_ns = 0;		/* the default, not for ever */
	return 0;
}

static void
read_rest(struct request *r, struct read_options *o)
{
	const struct params	*p = &r->params;

	o->dc = params_get(p, "dc");
	if (str_empty(o->dc))
		o->dc = r->apid->agent.datacenter;
	o->token = token_of(r);
	o->filter = params_get(p, "filter");
	o->near = params_get(p, "near");
	if (o->near != NULL && strcmp(o->near, "_agent") == 0)
		o->near = r->apid->agent.node_name;
	node_meta(r, &o->node_meta);
}

int
read_options(struct request *r, struct read_options *o)
{
	memset(o, 0, sizeof(*o));
	if (read_consistency(r, o) == -1 || read_wait(r, o) == -1)
		return -1;
	read_rest(r, o);
	return 0;
}

int
read_options_local(struct request *r, struct read_options *o)
{
	memset(o, 0, sizeof(*o));
	if (read_wait(r, o) == -1)
		return -1;
	read_rest(r, o);
	return 0;
}

int
read_options_at_once(struct request *r, struct read_options *o)
{
	memset(o, 0, sizeof(*o));
	if (read_consistency(r, o) == -1)
		return -1;
	read_rest(r, o);
	return 0;
}

void
read_options_clear(struct read_options *o)
{
	strmap_clear(&o->node_meta);
}

/* ---- headers ---- */

void
meta_headers(struct request *r, const uint8_t *body, size_t len, bool effective)
{
	struct query_meta	m;
	struct rbuf		rb;

	rb_init(&rb, body, len);
	if (schema_decode(&query_meta_schema, &rb, &m) == -1)
		return;
	/* A client that waits for an index above 0 would never wait. */
	if (m.index == 0)
		m.index = 1;
	add_header(r, "X-Consul-Index", "%" PRIu64, m.index);
	add_header(r, "X-Consul-Knownleader", "%s",
	    m.known_leader ? "true" : "false");
	add_header(r, "X-Consul-Lastcontact", "%lld",
	    (long long)(m.last_contact / NS_PER_MS));
	if (effective)
		add_header(r, "X-Consul-Effective-Consistency", "%s",
		    consistency_of(r));
	if (consul_version_has(r->apid->agent.version, CONSUL_QUERY_BACKEND))
		add_header(r, "X-Consul-Query-Backend", "blocking-query");
	if (m.filtered)
		add_header(r, "X-Consul-Results-Filtered-By-ACLs", "true");
	if (strcmp(str_or(m.consistency_level, ""), CONSISTENCY_AGENTS) == 0)
		add_header(r, "X-Disco-Source", "agents");
	schema_clear(&query_meta_schema, &m);
}

void
failed_read_headers(struct request *r)
{
	if (r->method != M_GET || (r->route->flags & R_READ) == 0)
		return;
	add_header(r, "X-Consul-Index", "1");
	add_header(r, "X-Consul-Knownleader", "false");
	add_header(r, "X-Consul-Lastcontact", "0");
}
