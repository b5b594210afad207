/*
 * POST /v1/agent/connect/authorize: may a service connect to another?
 *
 * The agent decides from the target's intentions in the agent cache, so the
 * decision needs no server once the first request for a target has succeeded.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/http/body.h"
#include "apid/http/reply.h"
#include "apid/rpc/agent_cache.h"
#include "apid/rpc/authz.h"
#include "apid/rpc/query_options.h"
#include "apid/v1/handlers.h"
#include "common/base/util.h"
#include "common/entries/intention.h"
#include "common/pki/identity.h"
#include "common/response/consul_version.h"

#define AUTHORIZE_BODY(F, T)						\
	F(T, STR, , target, "Target", 0, NULL)				\
	F(T, STR, , uri, "ClientCertURI", 0, NULL)
SCHEMA_DECLARE(authorize_body, AUTHORIZE_BODY)
SCHEMA_DEFINE(authorize_body, AUTHORIZE_BODY)

struct connection {
	char	*source, *target;	/* names of services */
};

static void
connection_clear(struct connection *c)
{
	free(c->source);
	free(c->target);
}

/*
 * Returns -1 after replying.  Each step reads the body again, because the agent
 * cache uses the request's state.
 */
static int
connection_read(struct request *r, struct connection *c)
{
	struct authorize_body	 body;
	struct identity		 id;
	const char		*uri;

	memset(c, 0, sizeof(*c));
	r->keep_body = true;
	r->blame = "Bad request: Request decode failed: ";
	if (body_json(r, &authorize_body_schema, SJ_FOLD, &body) == -1)
		return -1;
	uri = str_or(body.uri, "");
	(void)identity_from_uri(uri, &id);
	if (str_empty(body.target))
		reply_text(r, 400, "Bad request: Target service must be "
		    "specified");
	else if (id.role != IDENTITY_SERVICE)
		reply_text(r, 400, "Bad request: ClientCertURI not a valid %s "
		    "identifier", strncmp(uri, IDENTITY_SCHEME,
		    strlen(IDENTITY_SCHEME)) == 0 ? "Service" : "Connect");
	else {
		c->source = xstrdup(id.name);
		c->target = xstrdup(body.target);
	}
	identity_clear(&id);
	schema_clear(&authorize_body_schema, &body);
	return c->target != NULL ? 0 : -1;
}

/* Returns the reason for a decision by an intention; the caller frees it. */
static char *
match_reason(const struct intention *match)
{
	bool		 layer4 = !str_empty(match->action);
	struct wbuf	 w;

	wb_init(&w, 0);
	wb_printf(&w, "Matched L%d intention: %s/%s => %s/%s (", layer4 ? 4 : 7,
	    str_or(match->source_ns, "default"), str_or(match->source_name, ""),
	    str_or(match->destination_ns, "default"),
	    str_or(match->destination_name, ""));
	if (!str_empty(match->id))
		wb_printf(&w, "ID: %s, ", match->id);
	wb_printf(&w, "Precedence: %lld, Action: %s)",
	    (long long)match->precedence,
	    intention_allows(match) ? "ALLOW" : "DENY");
	return wb_detach_str(&w);
}

static const char *
default_reason(const struct apid *a, const struct conf_acl *acl)
{
	if (a->servers_deny)
		return "Default policy of the servers";
	if (!str_empty(acl->intention_policy))
		return "Default intention policy";
	if (acl->enabled ||
	    consul_version_has(a->agent.version, CONSUL_AUTHORIZE_REASON))
		return "Default behavior configured by ACLs";
	return "ACLs disabled, access is allowed by default";
}

static void
reply_decision(struct request *r, const struct intention *match)
{
	const struct conf_acl	 acl = {
		.enabled = r->apid->http.acl,
		.default_allow = r->apid->http.acl_default_allow,
		.intention_policy = r->apid->http.intention_policy
	};
	struct jw		*jw = json_of(r);
	char			*reason = match != NULL ? match_reason(match) :
				    xstrdup(default_reason(r->apid, &acl));

	jw_obj(jw);
	jw_key(jw, "Authorized");
	jw_bool(jw, match != NULL ? intention_allows(match) :
	    !r->apid->servers_deny && intention_default_allows(&acl));
	jw_key(jw, "Reason");
	jw_str(jw, reason);
	jw_end_obj(jw);
	free(reason);
	reply_json(r, jw);
}

static void
on_intentions(struct request *r, const uint8_t *body, size_t len)
{
	struct indexed_intentions	 list;
	struct connection		 c;

	if (connection_read(r, &c) == -1)
		return;
	if (intention_match_decode(body, len, &list) == -1)
		reply_text(r, 500, "malformed response to Intention.Match");
	else {
		reply_decision(r, intention_for_source(&list.intentions,
		    c.source));
		schema_clear(&indexed_intentions_schema, &list);
	}
	connection_clear(&c);
}

/* Only the leader is asked, because a lagging server could undo a deny. */
static void
on_permitted(struct request *r, const struct acl_authorized *unused, void *arg)
{
	char			 type[] = "destination", ns[] = "default";
	struct intention_name	 name = { .ns = ns, .name = arg };
	struct intention_match	 match = {
		.type = type, .entries = { &name, 1, true }
	};
	struct intention_request query = {
		.datacenter = r->apid->agent.datacenter, .match = &match,
		.token = (char *)(uintptr_t)token_of(r)
	};

	(void)unused;
	cache_ask(r, "Intention.Match", &intention_request_schema, &query,
	    CACHE_LASTING, on_intentions);
}

void
ep_connect_authorize(struct request *r)
{
	struct connection c;

	if (connection_read(r, &c) == -1)
		return;
	if (r->apid->http.acl)
		rights_write_service(r, c.target, on_permitted,
		    xstrdup(c.target), free);
	else
		on_permitted(r, NULL, c.target);
	connection_clear(&c);
}
