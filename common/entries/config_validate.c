/*
 * Validation of configuration entries and intentions; see config_validate.h.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/entries/config_entry.h"
#include "common/entries/config_validate.h"
#include "common/entries/intention.h"
#include "common/schema/walk.h"
#include "common/types/limits.h"

#define ERRORS_MAX	16
#define META_PAIRS_MAX	64
#define META_KEY_MAX	128
#define META_VALUE_MAX	512
#define LABEL_MAX	63
#define HOST_MAX	255	/* bytes of a DNS name or a datacenter */
#define FILTER_MAX	16384	/* a longer filter cannot be parsed */
#define LIST_MAX	1024	/* items that are compared with each other */

#define PARTIAL_WILDCARD \
	"wildcard character '*' cannot be used with partial values"
#define BAD_ACTION	"Action must be set to 'allow' or 'deny'"

/* ---- errors ---- */

char *
error_format(const char *fmt, ...)
{
	va_list	 ap;
	char	*text;

	va_start(ap, fmt);
	xvasprintf(&text, fmt, ap);
	va_end(ap);
	return text;
}

void
errors_add(struct strs *errors, const char *fmt, ...)
{
	va_list	 ap;
	char	*text;

	if (errors->n == ERRORS_MAX)
		return;
	va_start(ap, fmt);
	xvasprintf(&text, fmt, ap);
	va_end(ap);
	strs_add(errors, text);
	free(text);
}

char *
errors_join(struct strs *errors)
{
	struct wbuf w;

	if (errors->n == 0)
		return NULL;
	wb_init(&w, 0);
	wb_printf(&w, "%zu error%s occurred:\n", errors->n,
	    errors->n == 1 ? "" : "s");
	for (size_t i = 0; i < errors->n; i++)
		wb_printf(&w, "\t* %s\n", errors->item[i]);
	wb_str(&w, "\n");
	strs_clear(errors);
	return wb_detach_str(&w);
}

/* Puts "LIST[i]" and the separator in front of an error, which it frees. */
static char *
in_item(const char *list, size_t i, const char *separator, char *error)
{
	char *whole = error_format("%s[%zu]%s%s", list, i, separator, error);

	free(error);
	return whole;
}

/* ---- what several kinds have ---- */

static bool
same(const char *a, const char *b)
{
	return strcmp(str_or(a, ""), str_or(b, "")) == 0;
}

/* The words are separated by spaces. */
static bool
one_of(const char *s, const char *words)
{
	size_t len = strlen(str_or(s, "")), n;

	for (; *words != '\0'; words += n + (words[n] == ' '))
		if ((n = strcspn(words, " ")) == len &&
		    strncmp(words, s, n) == 0)
			return true;
	return false;
}

static void
convert_case(char *s, int (*convert)(int))
{
	for (; s != NULL && *s != '\0'; s++)
		*s = (char)convert((unsigned char)*s);
}

static bool
is_partial_wildcard(const char *name)
{
	return strchr(str_or(name, ""), '*') != NULL && !same(name, "*");
}

/* For the strings that responses about other services repeat. */
static char *
check_length(const char *field, const char *text, size_t max)
{
	if (strlen(str_or(text, "")) <= max)
		return NULL;
	return error_format("%s is longer than %zu bytes", field, max);
}

static void
check_meta(const struct strmap *meta, struct strs *errors)
{
	if (meta->n > META_PAIRS_MAX)
		errors_add(errors, "Meta exceeds maximum element count %d",
		    META_PAIRS_MAX);
	for (size_t i = 0; i < meta->n; i++) {
		const struct str_pair *p = &meta->item[i];

		if (strlen(p->key) > META_KEY_MAX)
			errors_add(errors, "Meta key \"%s\" exceeds maximum "
			    "length %d", p->key, META_KEY_MAX);
		if (strlen(p->val) > META_VALUE_MAX)
			errors_add(errors, "Meta value for key \"%s\" exceeds "
			    "maximum length %d", p->key, META_VALUE_MAX);
	}
}

static char *
check_values(const struct value_match_vec *list, const char *what,
    const char *choices)
{
	for (size_t i = 0; i < list->n; i++) {
		const struct value_match *m = &list->item[i];

		if (str_empty(m->name))
			return error_format("%s[%zu] missing required Name "
			    "field", what, i);
		if (m->present + !str_empty(m->exact) + !str_empty(m->prefix) +
		    !str_empty(m->suffix) + !str_empty(m->regex) +
		    !str_empty(m->contains) != 1)
			return error_format("%s[%zu] should only contain one "
			    "of %s", what, i, choices);
	}
	return NULL;
}

static char *
check_methods(struct strs *methods)
{
	for (size_t i = 0; i < methods->n; i++) {
		char *method = methods->item[i];

		convert_case(method, toupper);
		if (!one_of(method, "GET HEAD POST PUT PATCH DELETE CONNECT "
		    "OPTIONS TRACE"))
			return error_format("Methods contains an invalid "
			    "method \"%s\"", method);
		for (size_t k = 0; k < i; k++)
			if (same(methods->item[k], method))
				return error_format("Methods contains \"%s\" "
				    "more than once", method);
	}
	return NULL;
}

static int
count_paths(const struct request_match *m)
{
	return !str_empty(m->path_exact) + !str_empty(m->path_prefix) +
	    !str_empty(m->path_regex);
}

static char *
check_match(struct request_match *m)
{
	char *error;

	if (*str_or(m->path_exact, "/") != '/')
		return error_format("PathExact doesn't start with '/': \"%s\"",
		    m->path_exact);
	if (*str_or(m->path_prefix, "/") != '/')
		return error_format("PathPrefix doesn't start with '/': \"%s\"",
		    m->path_prefix);
	if (count_paths(m) > 1)
		return xstrdup("should only contain at most one of PathExact, "
		    "PathPrefix, or PathRegex");
	if ((error = check_values(&m->headers, "Header",
	    "Present, Exact, Prefix, Suffix, or Regex")) != NULL ||
	    (error = check_values(&m->params, "QueryParam",
	    "Present, Exact, or Regex")) != NULL)
		return error;
	return check_methods(&m->methods);
}

/* ---- intentions ---- */

char *
intention_check_by_id(const struct intention *x)
{
	struct strs errors = { 0 };

	if (str_empty(x->source_name))
		errors_add(&errors, "SourceName must be set");
	if (str_empty(x->destination_name))
		errors_add(&errors, "DestinationName must be set");
	if (is_partial_wildcard(x->source_name))
		errors_add(&errors, "SourceName: " PARTIAL_WILDCARD);
	if (is_partial_wildcard(x->destination_name))
		errors_add(&errors, "DestinationName: " PARTIAL_WILDCARD);
	if (strlen(str_or(x->description, "")) > META_VALUE_MAX)
		errors_add(&errors, "Description exceeds maximum length %d",
		    META_VALUE_MAX);
	check_meta(&x->meta, &errors);
	if (!one_of(x->action, "allow deny"))
		errors_add(&errors, BAD_ACTION);
	if (x->permissions.n > 0)
		errors_add(&errors, "Permissions must not be set when using "
		    "the legacy APIs");
	if (!same(str_or(x->source_type, "consul"), "consul"))
		errors_add(&errors, "SourceType must be set to 'consul'");
	return errors_join(&errors);
}

static char *
check_permission(struct http_permission *p)
{
	char *error, *whole;

	if (!one_of(p->action, "allow deny"))
		return xstrdup(BAD_ACTION);
	if (p->http == NULL)
		return p->jwt.n > 0 ? NULL : xstrdup("HTTP is required");
	if (count_paths(p->http) == 0 && p->http->headers.n == 0 &&
	    p->http->methods.n == 0)
		return xstrdup("HTTP should not be empty");
	if ((error = check_match(p->http)) == NULL)
		return NULL;
	whole = error_format("HTTP%s%s", islower((unsigned char)*error) ?
	    " " : ".", error);
	free(error);
	return whole;
}

static char *
check_source(const struct config_entry *e, struct entry_source *s, bool by_id)
{
	char *error;

	if (str_empty(s->name))
		return xstrdup("Name is required");
	if (is_partial_wildcard(s->name))
		return xstrdup("Name: " PARTIAL_WILDCARD);
	if (strlen(str_or(s->description, "")) > META_VALUE_MAX)
		return error_format("Description exceeds maximum length %d",
		    META_VALUE_MAX);
	if (!by_id && s->meta.n > 0)
		return xstrdup("LegacyMeta must be omitted");
	if (s->permissions.n == 0 && !one_of(s->action, "allow deny"))
		return xstrdup(BAD_ACTION);
	if (s->permissions.n > 0 && !str_empty(s->action))
		return xstrdup("Action must be omitted if Permissions are "
		    "specified");
	if (s->permissions.n > 0 && same(e->name, INTENTION_WILDCARD))
		return xstrdup("Permissions cannot be specified on intentions "
		    "with wildcarded destinations");
	if (!same(s->type, "consul"))
		return xstrdup("Type must be set to 'consul'");
	for (size_t i = 0; i < s->permissions.n; i++)
		if ((error = check_permission(&s->permissions.item[i])) != NULL)
			return in_item("Permissions", i, ".", error);
	return NULL;
}

static void
normalize_source(const struct config_entry *e, struct entry_source *s,
    bool by_id)
{
	if (str_empty(s->type))
		str_set(&s->type, "consul");
	s->precedence = intention_precedence(s->name, e->name);
	s->create_index = s->modify_index = 0;
	value_clear(K_BYTES, NULL, &s->hash);
	if (s->meta.n == 0)
		strmap_clear(&s->meta);
	if (by_id)
		return;
	str_set(&s->id, NULL);
	s->created = s->updated = (struct gotime){ 0 };
}

static int
source_cmp(const struct entry_source *a, const struct entry_source *b)
{
	int c;

	if ((c = strcmp(str_or(a->name, ""), str_or(b->name, ""))) != 0 ||
	    (c = strcmp(str_or(a->peer, ""), str_or(b->peer, ""))) != 0)
		return c;
	return strcmp(str_or(a->group, ""), str_or(b->group, ""));
}

/* Equal sources stay in the order of their list. */
static int
source_pointer_cmp(const void *pa, const void *pb)
{
	const void	*a = *(const void *const *)pa;
	const void	*b = *(const void *const *)pb;
	int		 c = source_cmp(a, b);

	return c != 0 ? c : (a > b) - (a < b);
}

/* Returns the first source that repeats an earlier one, or NULL. */
static const struct entry_source *
first_duplicate(const struct entry_source_vec *sources)
{
	const void	**sorted = xcalloc(sources->n, sizeof(*sorted));
	const void	 *first = NULL;

	for (size_t i = 0; i < sources->n; i++)
		sorted[i] = &sources->item[i];
	qsort(sorted, sources->n, sizeof(*sorted), source_pointer_cmp);
	for (size_t i = 1; i < sources->n; i++)
		if ((first == NULL || sorted[i] < first) &&
		    source_cmp(sorted[i - 1], sorted[i]) == 0)
			first = sorted[i];
	free(sorted);
	return first;
}

char *
config_sources_check(struct config_entry *e, bool by_id)
{
	struct entry_source		*list = e->sources.item;
	const struct entry_source	*duplicate;
	char				*error;

	e->hash = 0;
	if (str_empty(e->name))
		return xstrdup("Name is required");
	if (is_partial_wildcard(e->name))
		return xstrdup("Name: " PARTIAL_WILDCARD);
	if (by_id && e->meta.n > 0)
		return xstrdup("Meta must be omitted for legacy intention "
		    "writes");
	if (e->sources.n == 0)
		return xstrdup("At least one source is required");
	for (size_t i = 0; i < e->sources.n; i++) {
		normalize_source(e, &list[i], by_id);
		intention_source_settle(list, i);
	}
	duplicate = first_duplicate(&e->sources);
	for (size_t i = 0; i < e->sources.n; i++) {
		if ((error = check_source(e, &list[i], by_id)) != NULL)
			return in_item("Sources", i, ".", error);
		if (&list[i] == duplicate)
			return error_format("Sources[%zu] defines \"%s\" more "
			    "than once", i, list[i].name);
	}
	return NULL;
}

static char *
check_intentions(struct config_entry *e)
{
	if (e->sources.n > INTENTION_SOURCES_MAX)
		return error_format("Sources has more than %d elements",
		    INTENTION_SOURCES_MAX);
	if (e->jwt.n > 0) {
		struct rbuf r;

		rb_init(&r, e->jwt.p, e->jwt.n);
		if (mp_peek(&r) != MP_MAP)
			return xstrdup("JWT must be an object");
	}
	return config_sources_check(e, false);
}

/* ---- defaults ---- */

static void
check_upstream(struct entry_upstream *u, bool named, struct strs *errors)
{
	const char *problem = NULL;

	convert_case(u->protocol, tolower);
	if (u->timeout_ms < 0)
		u->timeout_ms = 0;
	if (named && str_empty(u->name))
		problem = "Name is required";
	else if (named && same(u->name, "*"))
		problem = "Wildcard name is not supported";
	else if (!named && !str_empty(u->name))
		problem = "Name must be empty";
	else if (u->passive != NULL && u->passive->interval < 0)
		problem = "passive health check interval cannot be negative";
	else if (u->passive != NULL && u->passive->max_failures > UINT32_MAX)
		problem = "MaxFailures is too large";
	if (problem != NULL && named)
		errors_add(errors, "error in upstream override for %s: %s",
		    str_or(u->name, ""), problem);
	else if (problem != NULL)
		errors_add(errors, "error in upstream defaults: %s", problem);
}

static char *
check_service(struct config_entry *e)
{
	struct entry_upstreams	*u = e->upstreams;
	struct strs		 errors = { 0 };
	char			*error;

	if (same(e->name, "*"))
		return xstrdup("service-defaults name must be the name of a "
		    "service, and not a wildcard");
	if ((error = check_length("Protocol", e->protocol,
	    CONFIG_WORD_MAX)) != NULL ||
	    (error = check_length("MeshGateway.Mode", e->gateway.mode,
	    CONFIG_WORD_MAX)) != NULL ||
	    (error = check_length("ExternalSNI", e->external_sni,
	    HOST_MAX)) != NULL)
		return error;
	convert_case(e->protocol, tolower);
	if (u == NULL)
		return NULL;
	if (u->overrides.n > LIST_MAX)
		return error_format("Overrides has more than %d elements",
		    LIST_MAX);
	for (size_t i = 0; i < u->overrides.n; i++)
		check_upstream(&u->overrides.item[i], true, &errors);
	if (u->defaults != NULL)
		check_upstream(u->defaults, false, &errors);
	return errors_join(&errors);
}

static char *
check_global(struct config_entry *e)
{
	struct rbuf r;

	rb_init(&r, e->config.p, e->config.n);
	return e->config.n == 0 || mp_peek(&r) == MP_MAP ? NULL :
	    xstrdup("Config must be an object");
}

/* ---- routers, splitters and resolvers ---- */

static bool
is_code_list(const struct bytes *codes)
{
	struct rbuf r;

	rb_init(&r, codes->p, codes->n);
	for (size_t n = mp_get_array(&r); n > 0; n--)
		if (mp_get_uint(&r) > UINT32_MAX)
			return false;
	return rb_ok(&r);
}

static char *
check_route(struct entry_route *route)
{
	struct request_match	*m = route->match ? route->match->http : NULL;
	char			*error;

	if (m != NULL && (error = check_match(m)) != NULL)
		return error;
	if (route->to == NULL)
		return NULL;
	if (!str_empty(route->to->prefix_rewrite) && (m == NULL ||
	    (str_empty(m->path_exact) && str_empty(m->path_prefix))))
		return xstrdup("cannot make use of PrefixRewrite without "
		    "configuring either PathExact or PathPrefix");
	if (route->to->retries > UINT32_MAX)
		return xstrdup("NumRetries is too large");
	if (route->to->retry_codes.n > 0 &&
	    !is_code_list(&route->to->retry_codes))
		return xstrdup("RetryOnStatusCodes must be a list of numbers");
	return NULL;
}

static char *
check_router(struct config_entry *e)
{
	char *error;

	for (size_t i = 0; i < e->routes.n; i++)
		if ((error = check_route(&e->routes.item[i])) != NULL)
			return in_item("Route", i, " ", error);
	return NULL;
}

static char *
check_splitter(struct config_entry *e)
{
	const struct entry_split	*list = e->splits.item;
	double				 sum = 0;

	if (e->splits.n == 0)
		return xstrdup("no splits configured");
	for (size_t i = 0; i < e->splits.n; i++) {
		const char *service = str_or(list[i].service, e->name);

		if (!(list[i].weight >= 0))
			return xstrdup("a split weight must not be negative");
		for (size_t k = 0; k < i; k++)
			if (same(str_or(list[k].service, e->name), service) &&
			    same(list[k].subset, list[i].subset))
				return error_format("split destination occurs "
				    "more than once: service=\"%s\", subset="
				    "\"%s\", namespace=\"%s\"", service,
				    str_or(list[i].subset, ""),
				    str_or(list[i].ns, ""));
		sum += list[i].weight;
	}
	if (sum < 99.995 || sum > 100.005)
		return error_format("the sum of all split weights must be 100, "
		    "not %f", sum);
	return NULL;
}

static bool
is_label(const char *s)
{
	size_t n = strlen(s);

	return n > 0 && n <= LABEL_MAX && s[0] != '-' && s[n - 1] != '-' &&
	    strspn(s, "abcdefghijklmnopqrstuvwxyz0123456789-") == n;
}

static char *
check_failover(const struct config_entry *e, const char *subset,
    const struct entry_failover *f)
{
	if (!same(subset, "*") && !config_has_subset(e, subset))
		return error_format("Bad Failover[\"%s\"]: not a valid subset",
		    subset);
	if (str_empty(f->service) && str_empty(f->subset) && str_empty(f->ns) &&
	    f->datacenters.n == 0 && f->targets.n == 0 && str_empty(f->group))
		return error_format("Bad Failover[\"%s\"] one of Service, "
		    "ServiceSubset, Namespace, or Datacenters is required",
		    subset);
	if (strs_has(&f->datacenters, ""))
		return error_format("Bad Failover[\"%s\"].Datacenters: found "
		    "empty datacenter", subset);
	return NULL;
}

static char *
check_resolver_lengths(const struct config_entry *e)
{
	char *error = NULL;

	for (size_t i = 0; i < e->subsets.n && error == NULL; i++)
		error = check_length("Filter", e->subsets.item[i].val.filter,
		    FILTER_MAX);
	if (error != NULL || e->redirect == NULL)
		return error;
	error = check_length("Redirect.Service", e->redirect->service,
	    LIMITS_NAME_MAX);
	return error != NULL ? error : check_length("Redirect.Datacenter",
	    e->redirect->datacenter, HOST_MAX);
}

static char *
check_resolver(struct config_entry *e)
{
	char	*error, text[64];

	if ((error = check_resolver_lengths(e)) != NULL)
		return error;
	for (size_t i = 0; i < e->subsets.n; i++)
		if (!is_label(e->subsets.item[i].key))
			return error_format("Subset \"%s\" is invalid: must be "
			    "63 characters or fewer, begin or end with lower "
			    "case alphanumeric characters, and contain lower "
			    "case alphanumeric characters or '-' in between",
			    e->subsets.item[i].key);
	if (!str_empty(e->default_subset) &&
	    !config_has_subset(e, e->default_subset))
		return error_format("DefaultSubset \"%s\" is not a valid "
		    "subset", e->default_subset);
	if (e->redirect != NULL && e->failover.n > 0)
		return xstrdup("Redirect and Failover cannot both be set");
	if (e->redirect != NULL &&
	    is_zeroed(&entry_redirect_schema, e->redirect))
		return xstrdup("Redirect is empty");
	for (size_t i = 0; i < e->failover.n; i++)
		if ((error = check_failover(e, e->failover.item[i].key,
		    &e->failover.item[i].val)) != NULL)
			return error;
	if (e->connect_timeout < 0)
		return error_format("Bad ConnectTimeout '%s', must be >= 0",
		    dur_format(e->connect_timeout, text, sizeof(text)));
	if (e->balancer != NULL && !one_of(str_or(e->balancer->policy,
	    "random"), "random round_robin least_request ring_hash maglev"))
		return error_format("Bad LoadBalancer policy: \"%s\" is not "
		    "supported", e->balancer->policy);
	return NULL;
}

/* ---- gateways ---- */

/* hosts collects those of the listener. */
static char *
check_ingress_service(const struct entry_listener *l,
    const struct entry_ingress *s, struct strs *hosts)
{
	const char *problem = NULL;

	if (str_empty(s->name))
		problem = "Service name cannot be blank";
	else if (same(l->protocol, "tcp") && same(s->name, "*"))
		problem = "Wildcard service name is only valid for protocol = "
		    "'http'";
	else if (same(l->protocol, "tcp") && s->hosts.n > 0)
		problem = "Associating hosts to a service is not supported for "
		    "the tcp protocol";
	for (size_t i = 0; i < s->hosts.n && problem == NULL; i++) {
		const char *host = s->hosts.item[i], *star = strrchr(host, '*');

		if (star != NULL && (star != host || host[1] != '.') &&
		    !same(host, "*"))
			return error_format("Host \"%s\" is not valid, a "
			    "wildcard specifier is only allowed as the "
			    "leftmost label", host);
		if (hosts->n == LIST_MAX)
			problem = "There are too many hosts";
		else if (strs_has(hosts, host))
			problem = "Hosts must be unique within a specific "
			    "listener";
		strs_add(hosts, host);
	}
	return problem == NULL ? NULL : error_format("%s (listener on port "
	    "%lld)", problem, (long long)l->port);
}

static char *
check_listener(struct entry_listener *l)
{
	struct strs	 hosts = { 0 };
	char		*error = NULL;

	if (str_empty(l->protocol))
		str_set(&l->protocol, "tcp");
	convert_case(l->protocol, tolower);
	if (!one_of(l->protocol, "tcp http http2 grpc"))
		return error_format("protocol must be 'tcp', 'http', 'http2', "
		    "or 'grpc'. '%s' is an unsupported protocol", l->protocol);
	if (l->services.n == 0)
		return error_format("No service declared for listener with "
		    "port %lld", (long long)l->port);
	if (same(l->protocol, "tcp") && l->services.n > 1)
		return error_format("Multiple services per listener are only "
		    "supported for protocol = 'http' (listener on port %lld)",
		    (long long)l->port);
	for (size_t i = 0; i < l->services.n && error == NULL; i++)
		error = check_ingress_service(l, &l->services.item[i], &hosts);
	strs_clear(&hosts);
	return error;
}

static char *
check_ingress(struct config_entry *e)
{
	struct entry_listener	*list = e->listeners.item;
	char			*error;

	for (size_t i = 0; i < e->listeners.n; i++) {
		for (size_t k = 0; k < i; k++)
			if (list[k].port == list[i].port)
				return error_format("port %lld declared on two "
				    "listeners", (long long)list[i].port);
		if ((error = check_listener(&list[i])) != NULL)
			return error;
	}
	return NULL;
}

static char *
check_terminating(struct config_entry *e)
{
	for (size_t i = 0; i < e->linked.n; i++) {
		const struct entry_linked *s = &e->linked.item[i];

		if (str_empty(s->name))
			return xstrdup("Service name cannot be blank.");
		for (size_t k = 0; k < i; k++)
			if (same(e->linked.item[k].name, s->name))
				return error_format("Service \"%s\" was "
				    "specified more than once within a "
				    "namespace", s->name);
		if ((!str_empty(s->cert_file) || !str_empty(s->key_file)) &&
		    (str_empty(s->ca_file) || str_empty(s->cert_file) ||
		    str_empty(s->key_file)))
			return error_format("Service \"%s\" must have a "
			    "CertFile, CAFile, and KeyFile specified for TLS "
			    "origination", s->name);
	}
	return NULL;
}

char *
config_entry_check(struct config_entry *e)
{
	static const struct {
		const char	*kind;
		char		*(*check)(struct config_entry *);
	} checks[] = {
		{ KIND_SERVICE_DEFAULTS, check_service },
		{ KIND_PROXY_DEFAULTS, check_global },
		{ KIND_ROUTER, check_router },
		{ KIND_SPLITTER, check_splitter },
		{ KIND_RESOLVER, check_resolver },
		{ KIND_INGRESS, check_ingress },
		{ KIND_TERMINATING, check_terminating },
		{ KIND_INTENTIONS, check_intentions }
	};
	struct strs errors = { 0 };

	e->hash = 0;
	if (str_empty(e->name))
		return xstrdup("Name is required");
	if (strlen(e->name) > LIMITS_NAME_MAX)
		return error_format("Name is longer than %d bytes",
		    LIMITS_NAME_MAX);
	if (e->routes.n + e->splits.n + e->subsets.n + e->failover.n +
	    e->listeners.n + e->linked.n > LIST_MAX)
		return error_format("the entry has more than %d routes, "
		    "splits, subsets, listeners or services", LIST_MAX);
	check_meta(&e->meta, &errors);
	for (size_t i = 0; i < NELEM(checks) && errors.n == 0; i++)
		if (config_is(e, checks[i].kind))
			return checks[i].check(e);
	return errors_join(&errors);
}
