/*
 * The conditions of stored tokens; see credentials.h.
 */
#include <stdio.h>
#include <string.h>

#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/api/origins.h"
#include "catalogd/node/context.h"
#include "catalogd/node/credentials.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"

#define MINUTE_NS	((int64_t)60 * NS_PER_S)
#define WARN_NS		(MINUTE_NS * 60 * 24 * 7)
/* A program that registers itself usually replaces its token in time. */
#define WARN_API_NS	(MINUTE_NS * 10)
/*
 * A client looks each token up again after AGE_MS for each member and service,
 * within these bounds.  That spreads the load of a large cluster.
 */
#define AGE_MS		100
#define AGE_MIN_MS	30000
#define AGE_MAX_MS	600000
#define TIME_TEXT_MAX	32

/* A token that is stored with a registration. */
struct credential {
	const char		*secret;	/* "" for the default token */
	const char		*kind, *id;	/* name the registration */
	const char		*service;	/* empty for a node's check */
	const char		*owner;		/* service or its destination */
	enum agent_source	 source;
	const char		*file;		/* NULL if it is not known */
};

/* Returns true, and writes the time that is left, if it is below within_ns. */
static bool
expires_soon(int64_t expires_ns, int64_t within_ns, char left[TIME_TEXT_MAX])
{
	int64_t left_ns = expires_ns - ev_wall_ns();

	if (expires_ns == 0 || left_ns >= within_ns)
		return false;
	(void)dur_format((left_ns / MINUTE_NS + 1) * MINUTE_NS, left,
	    TIME_TEXT_MAX);
	return true;
}

static void
check_own(struct catalogd *c, enum own_token which, uint64_t age_ms)
{
	const char		*secret = tokens_get(c->tokens, which);
	const char		*name = tokens_name(which);
	enum own_token		 fallback = which == TOKEN_EXTERNAL ?
				    TOKEN_AGENT : TOKEN_DEFAULT;
	const struct acl	*acl;
	int64_t			 expires_ns;
	char			 text[2 * TIME_TEXT_MAX];

	/* An unset token stands for its fallback, which is reported itself. */
	if (str_empty(secret) || (which != fallback &&
	    strcmp(secret, tokens_get(c->tokens, fallback)) == 0))
		return;
	if (rights_peek(c->rights, secret, age_ms, &acl, &expires_ns) ==
	    RIGHTS_REFUSED)
		condition_set(CONDITION_TOKEN_INVALID, name, "A lookup of "
		    "acl.tokens.%s found no such token.", name);
	else if (expires_soon(expires_ns, WARN_NS, text))
		condition_set(CONDITION_TOKEN_EXPIRING, name,
		    "acl.tokens.%s expires in less than %s.", name, text);
	if (!tokens_is_volatile(c->tokens, which))
		return;
	(void)snprintf(text, sizeof(text), "acl.tokens.%s", name);
	condition_set(CONDITION_START_WOULD_DIFFER, text, "The token was set "
	    "through the API, and %s.", c->cat.acl.persist_unset ?
	    "the one in the configuration will replace it" :
	    "acl.enable_token_persistence is off");
}

static void
advise(enum condition_kind kind, const struct credential *t)
{
	const char *text = "Register the service again with the output of "
	    "this command, which you run on a server: discoctl acl "
	    "service-token {}";

	if (str_empty(t->service))
		return;
	if (t->source == AGENT_FILE && t->file == NULL)
		text = "Run \"discoctl acl service-token {}\" on a server, put "
		    "its output into the definition of {2}, and run here: "
		    "discoctl reload";
	else if (t->source == AGENT_FILE)
		text = "Run \"discoctl acl service-token {}\" on a server, put "
		    "its output into the definition in {2}, and run here: "
		    "discoctl reload";
	else if (t->source == AGENT_CONTAINER)
		text = "Set containers.token to a token that may write {} and "
		    "the other containers' services, and run: discoctl reload";
	condition_advise(kind, t->owner, text, t->owner, str_or(t->file, t->id));
}

static void
check_stored(struct catalogd *c, const struct credential *t, uint64_t age_ms)
{
	enum condition_kind	 kind = CONDITION_SERVICE_TOKEN_INVALID;
	enum acl_resource	 resource = str_empty(t->service) ? ACL_NODE :
				    ACL_SERVICE;
	const char		*name = str_or(t->service, c->conf.node_name);
	const char		*secret = agent_token_of(c->agent, t->secret);
	const struct acl	*acl;
	enum rights_found	 found;
	int64_t			 expires_ns;
	char			 left[TIME_TEXT_MAX];

	if (str_empty(secret))
		return;
	found = rights_peek(c->rights, secret, age_ms, &acl, &expires_ns);
	/* check_own() reports the expiry of the default token. */
	if (found == RIGHTS_ASKING ||
	    (found == RIGHTS_REFUSED && str_empty(t->secret)))
		return;
	if (found == RIGHTS_REFUSED ||
	    !acl_allows(acl, resource, MAY_WRITE, name))
		condition_set(kind, t->owner, "The %s %s needs %s:write on "
		    "\"%s\", but its token %s.", t->kind, t->id,
		    acl_resource_names[resource], name, found == RIGHTS_REFUSED ?
		    "has expired or been deleted" : "lacks that permission");
	else if (!str_empty(t->secret) && expires_soon(expires_ns,
	    t->source == AGENT_REMOTE ? WARN_API_NS : WARN_NS, left)) {
		kind = CONDITION_SERVICE_TOKEN_EXPIRING;
		condition_set(kind, t->owner, "The token of the %s %s expires "
		    "in less than %s.", t->kind, t->id, left);
	} else
		return;
	advise(kind, t);
}

/* A registration that the servers have rejected has a condition of its own. */
static void
check_services(struct catalogd *c, uint64_t age_ms)
{
	struct local_service *s;

	/* In reverse order, a service's evidence replaces its sidecar's. */
	RB_FOREACH_REVERSE(s, local_services, &c->agent->services)
		if (!s->deleted && s->refused == 0)
			check_stored(c, &(struct credential){ s->token,
			    "service", s->svc.id, s->svc.service,
			    agent_owner_of(&s->svc), s->source,
			    origins_file(c->agent, &s->svc) }, age_ms);
}

static void
check_checks(struct catalogd *c, uint64_t age_ms)
{
	const struct local_service	*s;
	struct local_check		*k;

	RB_FOREACH(k, local_checks, &c->agent->checks) {
		if (k->deleted || k->refused != 0 || str_empty(k->token))
			continue;
		s = agent_service_find(c->agent, str_or(k->chk.service_id, ""));
		if (s != NULL && str_equal(s->token, k->token))
			continue;
		check_stored(c, &(struct credential){ k->token, "check",
		    k->chk.check_id, k->chk.service_name, s != NULL ?
		    agent_owner_of(&s->svc) : c->conf.node_name, k->source,
		    NULL }, age_ms);
	}
}

static uint64_t
lookup_age_ms(const struct catalogd *c)
{
	struct local_service	*s;
	uint64_t		 ms = 0;

	RB_FOREACH(s, local_services, &c->agent->services)
		if ((ms += AGE_MS * c->lan.npeers) >= AGE_MAX_MS)
			return AGE_MAX_MS;
	return ms > AGE_MIN_MS ? ms : AGE_MIN_MS;
}

void
credentials_check(struct catalogd *c)
{
	uint64_t age_ms;

	/* The tables of a server that is catching up may lack a valid token. */
	if (!rights_enabled(c->rights) ||
	    (c->server != NULL && !server_names_known(c->server)))
		return;
	for (int which = 0; which < OWN_TOKENS; which++)
		if (which != TOKEN_AGENT_MASTER)
			check_own(c, (enum own_token)which, AGE_MAX_MS);
	age_ms = lookup_age_ms(c);
	check_checks(c, age_ms);
	check_services(c, age_ms);
}
