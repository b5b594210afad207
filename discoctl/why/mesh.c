/*
 * The diagnosis of a connection in the service mesh; see mesh.h.  It applies
 * the proxy's own rules to the resolver, the intentions and the instances, and
 * adds what this node's sidecars have reported.  If those show no obstacle, it
 * tries a connection.  The first obstacle becomes the verdict.
 */
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include <unistd.h>

#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/shell_word.h"
#include "common/base/util.h"
#include "common/entries/config_entry.h"
#include "common/entries/intention.h"
#include "common/entries/routing.h"
#include "common/proxy/describe.h"
#include "common/proxy/targets.h"
#include "common/types/errors.h"
#include "common/types/names.h"
#include "discoctl/lib/mesh.h"
#include "discoctl/lib/socket.h"
#include "discoctl/why/attempt.h"
#include "discoctl/why/mesh.h"

#define ATTEMPT_S	12	/* longer than the default connect timeout */
#define STATUS_S	3	/* for a status to follow a test */

struct diagnosis {
	const char	*source, *destination;
	char		*datacenter;	/* of the upstream; NULL: this one */
	struct why	*why;
	const struct upstream_target *target;	/* the chosen one */
	char		*listen;	/* its local address; NULL: none */
	char		*sidecar;	/* the ID of the one that has it */
	struct strs	 others;	/* the source's other upstreams */
	bool		 has_router;	/* the destination does */
	bool		 has_source;	/* a sidecar of it has reported */
	/* The source has a transparent sidecar on this node. */
	bool		 transparent;
	bool		 has_upstream;	/* to the destination */
	bool		 sees_none;	/* the token sees no instance */
	bool		 not_listening;	/* on the upstream's address */
	bool		 tried, arrived;	/* the test connection */
	size_t		 usable;	/* instances of the destination */
	size_t		 unreachable;	/* those whose application is down */
};

enum weight { REMARK, OBSTACLE };

static void note(struct diagnosis *, enum weight, const char *, ...)
    LOG_FMT(3, 4);

static void
note(struct diagnosis *d, enum weight weight, const char *fmt, ...)
{
	va_list	 ap;
	char	*text;

	va_start(ap, fmt);
	xvasprintf(&text, fmt, ap);
	va_end(ap);
	if (weight == OBSTACLE && d->why->verdict == NULL)
		xasprintf(&d->why->verdict, "%s cannot connect to %s. %s",
		    d->source, d->destination, text);
	else
		strs_add(&d->why->hints, text);
	free(text);
}

/* Sets *match to the intention that decides, or to NULL. */
static bool
is_allowed(const struct diagnosis *d, const struct mesh_result *result,
    const struct intention **match)
{
	*match = intention_for_source(&result->intentions.intentions,
	    d->source);
	return *match != NULL ? intention_allows(*match) :
	    result->default_allow;
}

static void
check_intentions(struct diagnosis *d, const struct mesh_result *result)
{
	const struct intention	*match;
	const bool		 allowed = is_allowed(d, result, &match);

	if (match == NULL)
		note(d, allowed ? REMARK : OBSTACLE, "No intention matches, "
		    "and the default policy is to %s.",
		    allowed ? "allow" : "deny");
	else
		note(d, allowed ? REMARK : OBSTACLE, "The intention %s => %s "
		    "%s.", match->source_name,
		    str_or(match->destination_name, ""), allowed ? "allows it" :
		    strcmp(str_or(match->action, ""), "deny") == 0 ?
		    "denies it" : "has HTTP or JWT rules, which count as deny");
	if (allowed)
		return;
	/* Under another name, such a deny outranks the new allow as well. */
	if (match != NULL && strcmp(match->source_name, d->source) != 0 &&
	    match->precedence >= intention_precedence(d->source,
	    d->target->service))
		note(d, REMARK, "A deny of %s also covers %s. To lift it, run: "
		    "discoctl intention delete %s", match->source_name,
		    d->source, shell_operands(match->source_name,
		    str_or(match->destination_name, "")).text);
	else
		note(d, REMARK, "To allow it, run: discoctl intention create "
		    "-replace -allow %s",
		    shell_operands(d->source, d->target->service).text);
}

static char *
describe_fault(const struct check_service_node *entry,
    const struct upstream_target *target)
{
	const struct health_check	*check;
	char				*text;
	size_t				 i;

	for (i = 0; i < entry->checks.n; i++) {
		check = &entry->checks.item[i];
		if (strcmp(str_or(check->status, ""), HEALTH_CRITICAL) != 0)
			continue;
		xasprintf(&text, "the check \"%s\" is critical%s%s",
		    str_or(check->name, ""), str_empty(check->output) ? "" :
		    ": ", str_or(check->output, ""));
		return text;
	}
	return xstrdup(str_or(sidecar_instance_fault(entry, target), ""));
}

static void
check_instances(struct diagnosis *d, const struct check_service_node_vec *list)
{
	const struct check_service_node	*entry;
	struct why_item			*item;
	size_t				 i;

	d->why->item = xcalloc(list->n + 1, sizeof(*item));
	for (i = 0; i < list->n; i++) {
		entry = &list->item[i];
		item = &d->why->item[d->why->n++];
		item->id = xstrdup(str_or(entry->service.id, ""));
		item->node = xstrdup(str_or(entry->node.node, ""));
		xasprintf(&item->address, "%s:%lld", str_or(
		    entry->service.address, str_or(entry->node.address, "")),
		    (long long)entry->service.port);
		item->answered =
		    sidecar_instance_fault(entry, d->target) == NULL;
		item->why = describe_fault(entry, d->target);
		d->usable += item->answered;
	}
	d->sees_none = list->n == 0;
	if (list->n == 0 && !str_empty(d->target->filter))
		note(d, OBSTACLE, "No sidecar of %s that your token can read "
		    "matches the filter of the subset: %s", d->target->service,
		    d->target->filter);
	else if (list->n == 0)
		note(d, OBSTACLE, "No instance of %s that your token can read "
		    "has a sidecar. Check the spelling, and run: discoctl why "
		    "%s", d->target->service,
		    shell_operands(d->target->service, NULL).text);
	if (list->n == 0 || d->usable > 0)
		return;
	note(d, OBSTACLE, "No instance of %s can take connections.",
	    d->target->service);
	if (service_is_from_nomad(&list->item->service))
		note(d, REMARK, "Nomad runs these sidecars, so read the log of "
		    "the task connect-proxy-%s. With ACLs, that task gets a "
		    "token only if the block consul in Nomad's configuration "
		    "has service_identity.", d->target->service);
	else
		note(d, REMARK, "A sidecar listens only if its agent was "
		    "started with connect.proxyd and its token is valid. Run "
		    "this command on its node to see its problems.");
}

static void
check_upstreams(struct diagnosis *d, const struct sidecar_status *s)
{
	const struct str_pair	*upstream;
	size_t			 i;

	d->has_source = true;
	for (i = 0; i < s->upstreams.n; i++) {
		upstream = &s->upstreams.item[i];
		if (strcasecmp(str_or(upstream->val, ""),
		    d->destination) != 0) {
			strs_add(&d->others, str_or(upstream->val, ""));
			continue;
		}
		d->has_upstream = true;
		if (strs_has(&s->listening, upstream->key)) {
			note(d, REMARK, "On this node, %s reaches %s at %s.",
			    d->source, d->destination, upstream->key);
			continue;
		}
		note(d, OBSTACLE, "The sidecar %s does not listen on %s.",
		    str_or(s->id, ""), upstream->key);
		if (strcmp(upstream->key, str_or(d->listen, "")) == 0)
			d->not_listening = true;
	}
}

struct when {
	char	text[sizeof("2000-01-01T00:00:00Z")];
};

static const char *
format_time(struct when *when, const struct gotime *t)
{
	const time_t at = (time_t)(gotime_ns(t) / NS_PER_S);

	return strftime(when->text, sizeof(when->text), "%FT%TZ",
	    gmtime(&at)) > 0 ? when->text : "?";
}

/* A test connection is more recent than what the source's sidecar has seen. */
static void
check_outbound(struct diagnosis *d, const struct sidecar_status *s)
{
	const struct sidecar_path	*path;
	struct when			 when;

	for (size_t i = 0; !d->tried && i < s->paths.n; i++) {
		path = &s->paths.item[i];
		if (strcasecmp(str_or(path->upstream, ""),
		    d->destination) != 0 || strcasecmp(str_or(path->datacenter,
		    ""), str_or(d->datacenter, "")) != 0)
			continue;
		if (path->broken)
			note(d, OBSTACLE, "The last connection of the sidecar "
			    "%s failed at %s: %s.", str_or(s->id, ""),
			    format_time(&when, &path->last_error_at),
			    str_or(path->last_error, ""));
		note(d, REMARK, "%s has made %llu attempts to reach %s, of "
		    "which %llu failed.", str_or(s->id, ""),
		    (unsigned long long)path->attempts, d->destination,
		    (unsigned long long)path->failures);
	}
}

static void
check_limits(struct diagnosis *d, const struct sidecar_status *s)
{
	const struct sidecar_path *path;

	for (size_t i = 0; i < s->paths.n; i++) {
		path = &s->paths.item[i];
		if (path->ignored_limit > 0)
			note(d, REMARK, "%s: the limit of %llu connections to "
			    "%s does not apply to HTTP", str_or(s->id, ""),
			    (unsigned long long)path->ignored_limit,
			    str_or(path->upstream, "its application"));
	}
}

static void
check_inbound(struct diagnosis *d, const struct sidecar_status *s)
{
	const struct sidecar_caller	*caller;
	const struct sidecar_path	*path;
	struct when			 when;

	for (size_t i = 0; !d->tried && i < s->paths.n; i++) {
		path = &s->paths.item[i];
		if (path->broken && str_empty(path->upstream) &&
		    ++d->unreachable == d->usable && d->datacenter == NULL)
			note(d, OBSTACLE, "The sidecar %s cannot reach its "
			    "application: %s.", str_or(s->id, ""),
			    str_or(path->last_error, ""));
	}
	for (size_t i = 0; !d->tried && i < s->callers.n; i++) {
		caller = &s->callers.item[i];
		if (!str_equal(caller->service, d->source))
			continue;
		note(d, REMARK, "Of the connections from %s to %s, %llu "
		    "arrived, %llu were denied and %llu failed.", d->source,
		    str_or(s->id, ""), (unsigned long long)caller->connections,
		    (unsigned long long)caller->denied,
		    (unsigned long long)caller->failures);
		if (!str_empty(caller->last_error))
			note(d, REMARK, "The last of them that did not arrive "
			    "was at %s: %s.", format_time(&when,
			    &caller->last_error_at), caller->last_error);
	}
}

/* A fault of one destination's sidecar is no obstacle: callers use the next. */
static void
check_sidecar(struct diagnosis *d, const struct sidecar_status *s)
{
	const char	*service = str_or(s->service, "");
	const char	*id = str_or(s->id, "");
	bool		 is_source = strcasecmp(service, d->source) == 0;
	int64_t		 expiry_ns = gotime_ns(&s->cert_to);
	struct when	 when;
	size_t		 i;

	if (!is_source && strcasecmp(service, d->target->service) != 0)
		return;
	if (expiry_ns <= ev_wall_ns())
		note(d, is_source ? OBSTACLE : REMARK, "The sidecar %s has %s.",
		    id, expiry_ns == 0 ? "no certificate" :
		    "an expired certificate");
	for (i = 0; i < s->problems.n; i++)
		note(d, REMARK, "%s: %s", id, s->problems.item[i]);
	for (i = 0; i < s->notices.n; i++)
		note(d, REMARK, "%s: %s", id, s->notices.item[i]);
	check_limits(d, s);
	if (is_source) {
		check_upstreams(d, s);
		check_outbound(d, s);
	}
	if (strcasecmp(service, d->target->service) == 0)
		check_inbound(d, s);
	if (str_empty(s->last_error) || (is_source && d->tried))
		return;
	note(d, REMARK, "The last error of %s was at %s: %s", id,
	    format_time(&when, &s->last_error_at), s->last_error);
}

static void
note_no_upstream(struct diagnosis *d)
{
	struct wbuf names;

	/* This is certain, whereas an instance may only be hidden. */
	if (d->sees_none)
		str_set(&d->why->verdict, NULL);
	note(d, OBSTACLE, "The sidecar of %s on this node has no upstream "
	    "named %s.", d->source, d->destination);
	wb_init(&names, 0);
	for (size_t i = 0; i < d->others.n; i++)
		wb_printf(&names, "%s%s", i > 0 ? ", " : "", d->others.item[i]);
	if (names.len > 0)
		note(d, REMARK, "Its upstreams are: %.*s", (int)names.len,
		    (const char *)names.p);
	wb_free(&names);
}

static void
check_this_node(struct ctl *c, struct diagnosis *d)
{
	struct sidecar_status	 status;
	struct answer		 answer;
	const struct json	*item = NULL;
	char			*error;

	error = mesh_request(c, "GET", SIDECARS_PATH, NULL, &answer);
	if (error == NULL && answer.json != NULL)
		item = answer.json->child;
	for (; item != NULL && error == NULL; item = item->next) {
		error = mesh_decode(&sidecar_status_schema, item, &status);
		if (error == NULL)
			check_sidecar(d, &status);
		schema_clear(&sidecar_status_schema, &status);
	}
	if (!d->has_source && !d->tried && !d->transparent)
		note(d, REMARK, "No sidecar of %s that your token can read "
		    "reports to this agent, so its certificate and upstreams "
		    "were not checked.", d->source);
	else if (d->has_source && !d->has_upstream && !d->transparent)
		note_no_upstream(d);
	answer_free(&answer);
	free(error);
}

/* ---- the test connection ---- */

/* What the sidecar reports about the upstream. */
struct observation {
	char	*error;		/* of a path that is failing, or NULL */
	int64_t	 error_ns;
	bool	 served;	/* the agent has the sidecar's status */
	bool	 external;	/* That status outlasts the sidecar. */
	bool	 has_instance;
};

/* The caller frees the error. */
static void
observe(struct ctl *c, const struct diagnosis *d, struct observation *o)
{
	struct sidecar_status	 s = { 0 };
	struct answer		 answer;
	const struct json	*row;

	free(mesh_request(c, "GET", SIDECARS_PATH, NULL, &answer));
	row = why_row(answer.json, "ID", d->sidecar);
	o->served = row != NULL;
	str_set(&o->error, NULL);
	if (row != NULL)
		free(mesh_decode(&sidecar_status_schema, row, &s));
	o->external = s.external;
	for (size_t i = 0; i < s.paths.n; i++) {
		const struct sidecar_path *path = &s.paths.item[i];

		if (strcmp(str_or(path->address, ""), d->listen) != 0)
			continue;
		o->has_instance = !path->empty;
		str_set(&o->error, path->failing ? path->last_error : NULL);
		o->error_ns = gotime_ns(&path->last_error_at);
	}
	schema_clear(&sidecar_status_schema, &s);
	answer_free(&answer);
}

/* The sidecar's token may see instances that the user's does not. */
static bool
sidecar_has_instance(struct ctl *c, const struct diagnosis *d)
{
	struct observation o = { 0 };

	if (d->listen != NULL)
		observe(c, d, &o);
	free(o.error);
	return o.has_instance;
}

static bool
has_failed_since(const struct observation *o, int64_t start_ns)
{
	return o->error != NULL && o->error_ns >= start_ns;
}

/* Returns true if the status may not include the test connection yet. */
static bool
is_outdated(const struct observation *o, enum attempt_result result,
    int64_t start_ns)
{
	if (!o->served || has_failed_since(o, start_ns))
		return false;
	return result == ATTEMPT_RESET ||
	    (result == ATTEMPT_ARRIVED && o->error != NULL);
}

static enum attempt_result
attempt(struct ctl *c, const struct diagnosis *d, int64_t start_ns,
    struct observation *o)
{
	enum attempt_result	 result = ATTEMPT_PENDING;
	int			 fd = attempt_begin(d->listen);

	if (fd == -1 && errno == ECONNREFUSED)
		result = ATTEMPT_REFUSED;
	for (int i = 0; fd != -1 && i < ATTEMPT_S &&
	    result == ATTEMPT_PENDING; i++)
		result = attempt_wait(fd, 1000);
	if (fd != -1)
		close(fd);
	observe(c, d, o);
	for (int i = 0; i < STATUS_S && is_outdated(o, result, start_ns); i++) {
		sleep(1);
		observe(c, d, o);
	}
	return result;
}

static void
note_failure(struct diagnosis *d, const char *error)
{
	note(d, OBSTACLE, "A test connection to %s failed: %s.", d->listen,
	    str_or(error, "it was reset without a response"));
	note(d, REMARK, "If the instance's sidecar cannot be reached, open its "
	    "port in the firewall. If it ends the connection, it denies %s or "
	    "cannot reach its application; run \"discoctl doctor\" on its "
	    "node.", d->source);
}

static void
try_path(struct ctl *c, struct diagnosis *d)
{
	struct observation	 o = { 0 };
	int64_t			 start_ns = ev_wall_ns();
	enum attempt_result	 result = attempt(c, d, start_ns, &o);

	/* proxyd's status explains a port on which it does not listen. */
	d->tried = result != ATTEMPT_REFUSED || !o.served || o.external;
	d->arrived = result == ATTEMPT_ARRIVED;
	if (d->arrived && o.error != NULL)
		note(d, REMARK, "%s: %s.", has_failed_since(&o, start_ns) ?
		    "Not all connections succeed" :
		    "An earlier connection failed", o.error);
	else if (result == ATTEMPT_REFUSED && d->tried)
		note(d, OBSTACLE, "Nothing listens on %s for the sidecar %s. "
		    "Start your own proxy for it, or set connect.proxyd and "
		    "restart this agent.", d->listen, d->sidecar);
	else if (result == ATTEMPT_RESET || (result == ATTEMPT_PENDING &&
	    has_failed_since(&o, start_ns)))
		note_failure(d, o.error);
	else if (result == ATTEMPT_PENDING)
		note(d, REMARK, "A test connection to %s got no response "
		    "within %d seconds.", d->listen, ATTEMPT_S);
	free(o.error);
}

/* ---- the verdict ---- */

/* What this node's sidecars have observed is still worth showing. */
static void
give_up(struct diagnosis *d, const char *error)
{
	char *text;

	xasprintf(&text, "Cannot read the intentions and instances of %s: %s",
	    d->destination, error);
	d->why->status = WHY_NOT_ANSWERED;
	if (d->why->verdict != NULL)
		note(d, REMARK, "%s", text);
	else {
		d->why->status = WHY_NOT_KNOWN;
		str_set(&d->why->verdict, text);
	}
	free(text);
	if (err_is_denial(error))
		note(d, REMARK, "Use -token with a token that can read both "
		    "services, such as that of %s.", d->source);
	else
		note(d, REMARK, "Sidecars that are running continue with the "
		    "last intentions and instances that they received.");
}

static void
conclude(struct diagnosis *d)
{
	if (d->why->verdict != NULL) {
		d->why->status = WHY_NOT_ANSWERED;
		return;
	}
	d->why->status = WHY_ANSWERED;
	xasprintf(&d->why->verdict, "%s is allowed to connect to %s, which has "
	    "an instance that passes its checks.", d->source, d->destination);
	if (!d->tried && !d->has_source && !d->transparent)
		note(d, REMARK, "No connection was tried. For that, run this "
		    "command on a node with a sidecar of %s.", d->source);
}

/* ---- the choice of a target ---- */

/* Returns the upstreams of a service if it is a proxy of the source. */
static const struct json *
upstreams_of(const struct diagnosis *d, const struct json *service)
{
	const struct json *proxy = json_get(service, "Proxy");
	const struct json *list = json_get(proxy, "Upstreams");

	return list != NULL && strcasecmp(json_text(proxy,
	    "DestinationServiceName"), d->source) == 0 ? list->child : NULL;
}

/* Adds the datacenters in which a proxy of the source seeks the destination. */
static void
add_datacenters(const struct diagnosis *d, const struct json *service,
    struct strs *datacenters)
{
	for (const struct json *u = upstreams_of(d, service); u != NULL;
	    u = u->next) {
		const char *dc = json_text(u, "Datacenter");

		if (strcasecmp(json_text(u, "DestinationName"),
		    d->destination) == 0 && !strs_has(datacenters, dc))
			strs_add(datacenters, dc);
	}
}

/* Unless the question names it, the source's upstream on this node does. */
static void
choose_datacenter(struct diagnosis *d, const struct json *services)
{
	struct strs found = { 0 };

	for (const struct json *s = services; s != NULL; s = s->next)
		add_datacenters(d, s, &found);
	if (found.n > 0 && !strs_has(&found, "")) {
		d->datacenter = xstrdup(found.item[0]);
		note(d, REMARK, "The upstream %s of %s is in datacenter %s.",
		    d->destination, d->source, d->datacenter);
	}
	if (found.n > 1)
		note(d, REMARK, "%s has upstreams named %s in several "
		    "datacenters. Use -datacenter to check another one.",
		    d->source, d->destination);
	strs_clear(&found);
}

/*
 * Takes the local address of the service's upstream, if it has one.  A port in
 * another network namespace, such as that of a Nomad task, cannot be tried.
 */
static void
find_listener(struct diagnosis *d, const struct json *service)
{
	struct node_service	 decoded;
	struct sidecar		 settings = { 0 };
	struct strs		 problems = { 0 };
	char			*error;

	if (d->listen != NULL || upstreams_of(d, service) == NULL)
		return;
	error = mesh_decode(&node_service_schema, service, &decoded);
	if (error == NULL && !str_empty(decoded.id) &&
	    sidecar_is_for_proxyd(&decoded))
		sidecar_describe(&decoded, "0.0.0.0", &settings, &problems);
	for (size_t i = 0; i < settings.upstreams.n; i++) {
		const struct sidecar_upstream *u = &settings.upstreams.item[i];

		if (strcasecmp(str_or(u->name, ""), d->destination) != 0 ||
		    strcasecmp(str_or(u->datacenter, ""),
		    str_or(d->datacenter, "")) != 0)
			continue;
		str_set(&d->listen, u->listen);
		str_set(&d->sidecar, settings.id);
	}
	schema_clear(&sidecar_schema, &settings);
	schema_clear(&node_service_schema, &decoded);
	strs_clear(&problems);
	free(error);
}

/* A transparent sidecar needs no upstream, unless proxyd runs it. */
static void
find_transparent(struct diagnosis *d, const struct json *service)
{
	struct node_service	 s = { 0 };
	char			*error;

	error = mesh_decode(&node_service_schema, service, &s);
	if (error == NULL && d->datacenter == NULL && !str_empty(s.id) &&
	    service_is_transparent(&s) && !sidecar_is_for_proxyd(&s) &&
	    strcasecmp(str_or(s.proxy.destination_service_name, ""),
	    d->source) == 0) {
		d->transparent = true;
		note(d, REMARK, "The sidecar %s is transparent, so %s reaches "
		    "%s at its virtual address. No connection was tried, "
		    "because the sidecar has a network of its own.", s.id,
		    d->source, d->destination);
	}
	schema_clear(&node_service_schema, &s);
	free(error);
}

static void
find_upstream(struct ctl *c, struct diagnosis *d)
{
	struct answer		 answer;
	const struct json	*services = NULL;
	char			*error;

	error = mesh_request(c, "GET", "/v1/agent/services", NULL, &answer);
	if (error == NULL && answer.json != NULL)
		services = answer.json->child;
	if (d->datacenter == NULL)
		choose_datacenter(d, services);
	for (const struct json *s = services; s != NULL; s = s->next) {
		find_listener(d, s);
		find_transparent(d, s);
	}
	answer_free(&answer);
	free(error);
}

/* The caller frees the text. */
static char *
name_of(const struct upstream_target *t)
{
	char *text;

	xasprintf(&text, "%s%s%s%s%s", t->service,
	    str_empty(t->subset) ? "" : ", subset ", str_or(t->subset, ""),
	    str_empty(t->datacenter) ? "" : ", in ", t->datacenter);
	return text;
}

/* Returns NULL, or an error that the caller frees.  A target is always set. */
static char *
read_targets(struct ctl *c, struct diagnosis *d,
    struct upstream_target_vec *targets)
{
	const struct sidecar_upstream	 upstream = {
		.name = (char *)d->destination, .datacenter = d->datacenter
	};
	const struct feed_request	 request = {
		.kind = FEED_CHAIN, .name = d->destination,
		.datacenter = d->datacenter
	};
	struct mesh_result		 result;
	char				*error = NULL;

	mesh_read(c, &request, &result);
	(void)sidecar_resolve(&upstream, result.error == NULL ?
	    &result.chain.chain : NULL, targets);
	if (err_is_no_chain(result.error))
		note(d, REMARK, "No resolver applies: %s", result.error);
	else if (!err_is_denial(result.error) &&
	    !err_is_unimplemented(result.error))
		str_set(&error, result.error);
	mesh_result_clear(&result);
	return error;
}

/* Returns true if an instance of the target can take connections. */
static bool
read_instances(struct ctl *c, const struct upstream_target *target,
    struct mesh_result *result)
{
	const struct feed_request request = {
		.kind = FEED_SERVICE, .name = target->service,
		.datacenter = target->datacenter, .target = target
	};

	mesh_read(c, &request, result);
	for (size_t i = 0; i < result->instances.nodes.n; i++)
		if (sidecar_instance_fault(&result->instances.nodes.item[i],
		    target) == NULL)
			return result->error == NULL;
	return false;
}

static void
read_intentions(struct ctl *c, const struct upstream_target *target,
    struct mesh_result *intentions)
{
	const struct feed_request request = {
		.kind = FEED_INTENTIONS, .name = target->service,
		.datacenter = target->datacenter
	};

	mesh_read(c, &request, intentions);
}

static bool
is_denied(struct ctl *c, const struct diagnosis *d,
    const struct upstream_target *target)
{
	const struct intention	*match;
	struct mesh_result	 intentions;
	bool			 denied;

	read_intentions(c, target, &intentions);
	denied = intentions.error == NULL &&
	    !is_allowed(d, &intentions, &match);
	mesh_result_clear(&intentions);
	return denied;
}

/* Returns the first usable target of the split that begins there, or NULL. */
static const struct upstream_target *
find_usable(struct ctl *c, struct diagnosis *d,
    const struct upstream_target_vec *targets, size_t first)
{
	struct mesh_result	 instances;
	char			*name;
	bool			 usable;

	for (size_t i = first; i < upstream_split_end(targets, first); i++) {
		usable = read_instances(c, &targets->item[i], &instances);
		name = name_of(&targets->item[i]);
		if (!usable)
			note(d, REMARK, "The target %s is skipped: %s.", name,
			    str_or(instances.error,
			    "it has no usable instance"));
		free(name);
		mesh_result_clear(&instances);
		if (usable)
			return &targets->item[i];
	}
	return NULL;
}

/* A denied split is the one to explain, because its connections fail. */
static void
choose_split(struct ctl *c, struct diagnosis *d,
    const struct upstream_target_vec *targets)
{
	const struct upstream_target	*usable[UPSTREAM_TARGETS_MAX] = { 0 };
	uint64_t			 total = 0;
	char				*name;

	for (size_t i = 0; i < targets->n; i = upstream_split_end(targets, i))
		if ((usable[i] = find_usable(c, d, targets, i)) != NULL)
			total += targets->item[i].share;
	for (size_t i = 0; i < targets->n; i++) {
		if (usable[i] == NULL)
			continue;
		name = name_of(usable[i]);
		note(d, REMARK, "A splitter sends %.4g%% of the connections to "
		    "the target %s.", 100.0 * (double)targets->item[i].share /
		    (double)total, name);
		free(name);
		if (d->target == NULL || is_denied(c, d, usable[i]))
			d->target = usable[i];
	}
}

/* Chooses a target that is usable, or else the first, and reads it. */
static void
choose_target(struct ctl *c, struct diagnosis *d,
    const struct upstream_target_vec *targets, struct mesh_result *instances)
{
	if (targets->item[0].share > 0)
		choose_split(c, d, targets);
	else if (targets->n > 1)
		d->target = find_usable(c, d, targets, 0);
	if (d->target == NULL)
		d->target = &targets->item[0];
	(void)read_instances(c, d->target, instances);
}

/* Returns true if the destination has an entry of that kind. */
static bool
report_entry(struct ctl *c, struct diagnosis *d, const char *kind)
{
	struct answer	 answer;
	char		*name = escape(d->destination), *path, *warning;
	bool		 found;

	xasprintf(&path, "/v1/config/%s/%s?stale", kind, name);
	free(mesh_request(c, "GET", path, NULL, &answer));
	found = answer.status == 200;
	if (found && (warning = why_mesh_routing(answer.json)) != NULL) {
		note(d, REMARK, "%s", warning);
		free(warning);
	}
	answer_free(&answer);
	free(path);
	free(name);
	return found;
}

static void
report_target(struct diagnosis *d, const struct upstream_target_vec *targets)
{
	char *name = name_of(d->target);

	if (targets->item[0].share == 0 && (targets->n > 1 ||
	    !str_empty(d->target->subset) ||
	    strcmp(d->target->service, d->destination) != 0 ||
	    strcmp(d->target->datacenter, str_or(d->datacenter, "")) != 0))
		note(d, REMARK, "The %s of %s %s the target %s.",
		    d->has_router ? "router" : "resolver", d->destination,
		    d->target == targets->item ? "chooses" : "fails over to",
		    name);
	free(name);
}

static void
check_destination(struct ctl *c, struct diagnosis *d,
    const struct mesh_result *intentions,
    const struct check_service_node_vec *instances)
{
	bool hidden = instances->n == 0 && sidecar_has_instance(c, d);

	if (instances->n > 0 || hidden)
		check_intentions(d, intentions);
	if (hidden)
		note(d, REMARK, "The sidecar has instances of %s that your "
		    "token does not see.", d->destination);
	else
		check_instances(d, instances);
}

char *
why_mesh_routing(struct json *entry)
{
	struct config_entry	 e = { 0 };
	char			*error, *warning = NULL, *text = NULL;

	if (entry == NULL)
		return NULL;
	if ((error = config_entry_from_json(entry, &e)) == NULL &&
	    (warning = routing_warning(&e)) != NULL)
		xasprintf(&text, "In the %s of %s, %s.", e.kind,
		    str_or(e.name, ""), warning);
	schema_clear(&config_entry_schema, &e);
	free(warning);
	free(error);
	return text;
}

char *
why_mesh_denial(struct ctl *c, const char *source, const char *destination,
    const char *datacenter, char **target)
{
	struct why			 why = { 0 };
	struct diagnosis		 d = {
		.source = source, .destination = destination, .why = &why
	};
	struct upstream_target_vec	 targets;
	struct mesh_result		 intentions, instances;
	char				*error, *denial = NULL;

	if (!str_empty(datacenter))
		d.datacenter = xstrdup(datacenter);
	error = read_targets(c, &d, &targets);
	choose_target(c, &d, &targets, &instances);
	read_intentions(c, d.target, &intentions);
	if (error == NULL && intentions.error == NULL)
		check_intentions(&d, &intentions);
	str_set(&denial, why.verdict);
	str_set(target, d.target->service);
	why_clear(&why);
	mesh_result_clear(&intentions);
	mesh_result_clear(&instances);
	upstream_targets_clear(&targets);
	free(error);
	free(d.datacenter);
	return denial;
}

void
why_mesh(struct ctl *c, const char *source, const char *destination,
    const char *datacenter, struct why *why)
{
	struct diagnosis		 d = {
		.source = source, .destination = destination, .why = why
	};
	struct upstream_target_vec	 targets;
	struct mesh_result		 intentions, instances;
	char				*chain_error;
	const char			*error;

	memset(why, 0, sizeof(*why));
	if (!str_empty(datacenter))
		d.datacenter = xstrdup(datacenter);
	find_upstream(c, &d);
	chain_error = read_targets(c, &d, &targets);
	if (chain_error == NULL) {
		d.has_router = report_entry(c, &d, KIND_ROUTER);
		(void)report_entry(c, &d, KIND_SPLITTER);
	}
	choose_target(c, &d, &targets, &instances);
	report_target(&d, &targets);
	read_intentions(c, d.target, &intentions);
	error = intentions.error != NULL ? intentions.error :
	    instances.error != NULL ? instances.error : chain_error;
	if (error == NULL)
		check_destination(c, &d, &intentions,
		    &instances.instances.nodes);
	if (why->verdict == NULL && d.listen != NULL &&
	    target_is_local(&c->target))
		try_path(c, &d);
	if (error != NULL)
		give_up(&d, error);
	check_this_node(c, &d);
	if (d.arrived)
		note(&d, REMARK, "A test connection reached %s.",
		    d.not_listening ? "another program on that port" :
		    "the application");
	if (error == NULL)
		conclude(&d);
	mesh_result_clear(&intentions);
	mesh_result_clear(&instances);
	upstream_targets_clear(&targets);
	free(chain_error);
	free(d.datacenter);
	free(d.listen);
	free(d.sidecar);
	strs_clear(&d.others);
}
