/*
 * Queries about the caller's own permissions: see permission.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/types/errors.h"
#include "common/types/msg.h"
#include "common/types/names.h"
#include "discoctl/lib/permission.h"

static char *
authorize_path(const struct ctl *c, enum permission_scope scope)
{
	static const char *const queries[] = {
		[SCOPE_AGENT] = "scope=agent",
		[SCOPE_SERVERS] = "scope=servers",
		[SCOPE_DEFAULT] = "default",
		[SCOPE_DNS] = "default&dns"
	};
	char	*path;

	xasprintf(&path, "/v1/internal/acl/authorize?%s", queries[scope]);
	if (scope == SCOPE_SERVERS && !str_empty(c->target.datacenter))
		add_param(&path, "dc", c->target.datacenter);
	return path;
}

static enum permission
permission_of(const struct answer *response)
{
	const struct json	*allow;

	if (response->status == 403 && err_is_acl_not_found(response->body))
		return PERMISSION_BAD_TOKEN;
	if (response->json == NULL || response->json->child == NULL ||
	    (allow = json_get(response->json->child, "Allow")) == NULL)
		return PERMISSION_UNKNOWN;
	return allow->truth ? PERMISSION_ALLOWED : PERMISSION_DENIED;
}

static enum permission
query(struct ctl *c, enum permission_scope scope, bool consistent,
    const char *resource, const char *access, const char *name)
{
	struct target	 caller = c->target;
	struct answer	 response;
	struct jw	*jw = jw_new(false);
	char		*path = authorize_path(c, scope);
	enum permission	 result;

	if (consistent)
		add_param(&path, "consistent", "1");
	jw_arr(jw);
	jw_obj(jw);
	jw_key(jw, "Resource");
	jw_str(jw, resource);
	jw_key(jw, "Access");
	jw_str(jw, access);
	jw_key(jw, "Segment");
	jw_str(jw, name);
	jw_end_obj(jw);
	jw_end_arr(jw);
	if (scope == SCOPE_DEFAULT || scope == SCOPE_DNS)
		c->target.token = c->target.token_file = NULL;
	(void)request_any(c, "POST", path, jw_text(jw, NULL), NULL, &response);
	c->target = caller;
	result = permission_of(&response);
	answer_free(&response);
	jw_free(jw);
	free(path);
	return result;
}

enum permission
permission_test(struct ctl *c, enum permission_scope scope,
    const char *resource, const char *access, const char *name)
{
	return query(c, scope, false, resource, access, name);
}

enum permission
permission_test_current(struct ctl *c, enum permission_scope scope,
    const char *resource, const char *access, const char *name)
{
	enum permission	result = PERMISSION_UNKNOWN;

	if (!c->target.stale)
		result = query(c, scope, true, resource, access, name);
	return result != PERMISSION_UNKNOWN ? result :
	    permission_test(c, scope, resource, access, name);
}

/* Returns true if the agent lists servers, and the test is true for each. */
static bool
all_servers(struct ctl *c, bool (*test)(const struct json *, const char *),
    const char *arg)
{
	struct answer	members;
	size_t		servers = 0, matches = 0;

	(void)request(c, "GET", "/v1/agent/members", NULL, NULL, &members);
	for (const struct json *j = members.json != NULL ? members.json->child :
	    NULL; j != NULL; j = j->next)
		if (str_equal(text_of(json_get(j, "Tags"), "role"), "consul")) {
			servers++;
			matches += test(j, arg);
		}
	answer_free(&members);
	return servers > 0 && matches == servers;
}

static bool
lacks_acls(const struct json *member, const char *datacenter)
{
	const struct json	*tags = json_get(member, "Tags");

	return str_equal(str_or(text_of(tags, "acls"), "0"), "0") &&
	    (str_empty(datacenter) || str_equal(text_of(tags, "dc"), datacenter));
}

bool
permission_servers_lack_acls(struct ctl *c, const char *datacenter)
{
	return all_servers(c, lacks_acls, datacenter);
}

static bool
denies_or_has_left(const struct json *member, const char *what)
{
	return number_of(member, "Status") == MEMBER_LEFT ||
	    strstr(text_of(json_get(member, "Tags"), TAG_DENY), what) != NULL;
}

bool
permission_servers_deny(struct ctl *c)
{
	return all_servers(c, denies_or_has_left, TAG_DENY_REQUESTS);
}

/* A client caches permissions, so it can miss a rule that has just changed. */
enum permission
permission_test_names(struct ctl *c, const struct list_names *n,
    const struct answer *empty, bool unchanged)
{
	const char	*access = n->prefix ? "read-any" : "read";
	enum permission	 result;

	if (empty->acls != ACLS_ON)
		return PERMISSION_UNKNOWN;
	if (empty->known_leader && !empty->from_agents &&
	    n->scope == SCOPE_SERVERS) {
		if (unchanged && query(c, n->scope, false, n->resource, access,
		    n->name) == PERMISSION_ALLOWED)
			return PERMISSION_ALLOWED;
		result = query(c, n->scope, true, n->resource, access, n->name);
		if (result != PERMISSION_UNKNOWN)
			return result;
	}
	return query(c, n->scope, false, n->resource, access, n->name);
}

void
permission_print_hidden(struct ctl *c, const struct list_names *n,
    const char *what)
{
	say_what(what);
	fprintf(stderr, ERR_PERMISSION_DENIED ": the request needs a token with "
	    "%s:read on ", n->resource);
	if (!n->prefix)
		fprintf(stderr, "\"%s\"\n", n->name);
	else if (*n->name == '\0')
		fprintf(stderr, "at least one %s\n", n->resource);
	else
		fprintf(stderr, "at least one %s that starts with \"%s\"\n",
		    n->resource, n->name);
	token_hint(c);
}

bool
permission_hides_all(struct ctl *c, const struct list_names *n,
    const struct answer *empty, const char *what)
{
	if (permission_test_names(c, n, empty, false) != PERMISSION_DENIED)
		return false;
	permission_print_hidden(c, n, what);
	return true;
}

static void
warn_of_denial(struct ctl *c, const char *resource)
{
	c->warned = true;
	fflush(stdout);
	fprintf(stderr, "Warning: the result may be incomplete, because %s "
	    "lacks %s:read for some or all %ss.%s\n", token_given(&c->target) ?
	    "the token" : "a request without a token", resource,
	    strcmp(resource, "query") == 0 ? "name" : resource,
	    token_given(&c->target) ? "" : " Use -token-file or "
	    "CONSUL_HTTP_TOKEN, or run the command as root on a server.");
	token_hint(c);
}

static void
warn_if_denied(struct ctl *c, enum permission_scope scope, const char *resource,
    const char *access, const char *name)
{
	if (!c->warned && advice_wanted(c) && permission_test(c, scope,
	    resource, access, name) == PERMISSION_DENIED)
		warn_of_denial(c, resource);
}

void
permission_warn(struct ctl *c, enum permission_scope scope,
    const char *resource, const char *prefix)
{
	warn_if_denied(c, scope, resource, "read-prefix", prefix);
}

void
permission_warn_backup(struct ctl *c, const char *resource, const char *prefix)
{
	if (permission_test_current(c, SCOPE_SERVERS, resource, "read-prefix",
	    prefix) == PERMISSION_DENIED)
		warn_of_denial(c, resource);
}

void
permission_warn_instances(struct ctl *c, enum permission_scope scope,
    const char *service)
{
	warn_if_denied(c, scope, "service",
	    str_empty(service) ? "read-prefix" : "read", str_or(service, ""));
	permission_warn(c, scope, "node", "");
}
