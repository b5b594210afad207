/*
 * AutoConfig.Authorize: may a host become this node, as its web token says?
 * With access control the answer is the node's own token.
 *
 *	a node's name that is one -> a token that the keys of the configuration
 *	    signed -> the assertions about its claims hold for that name
 *
 * Who comes without being known gets nothing else from it but the reason.
 */
#include <sys/param.h>

#include <stdlib.h>
#include <string.h>

#include "catalogd/server/signer/ca.h"
#include "catalogd/server/acl/auth_method.h"
#include "catalogd/server/acl/subject.h"
#include "catalogd/server/acl/validate.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/auto_config.h"
#include "common/acl/template.h"
#include "common/base/log.h"
#include "common/privsep/condition.h"
#include "common/types/errors.h"

#define NODE_MAX	256
#define NAME_DOT	'\001'		/* marks a dot of the node's name */
#define BLANKS		" \t\r\n"	/* as in common/filter/parse.c */

static bool
offer_read(const struct conf_catalog *conf, struct auto_config_offer *o)
{
	return conf->auto_config.n > 0 &&
	    schema_decode_all(&auto_config_offer_schema, conf->auto_config.p,
	    conf->auto_config.n, o, NULL) == 0;
}

/* ---- assertions ---- */

/* Returns the length of the string, word or blank that begins an expression. */
static size_t
word_length(const char *s)
{
	const char *end;

	if (*s != '"' && *s != '`')
		return MAX(1, strcspn(s, BLANKS "\"`"));
	end = strchr(s + 1, *s);
	return end != NULL ? (size_t)(end + 1 - s) : strlen(s);
}

/*
 * Returns a new expression in which each NAME_DOT stands for a dot and for
 * nothing else.  In the operand of "matches", a plain dot would let a token for
 * "web1" enroll as "w.b1".
 */
static char *
restore_dots(const char *s)
{
	static const char operator[] = "matches";
	bool is_pattern = false;
	struct wbuf w;
	size_t n;

	wb_init(&w, 0);
	for (; *s != '\0'; s += n) {
		n = word_length(s);
		for (size_t i = 0; i < n; i++)
			if (s[i] == NAME_DOT)
				wb_printf(&w, "%s", is_pattern ? "[.]" : ".");
			else
				wb_u8(&w, (uint8_t)s[i]);
		if (strchr(BLANKS, *s) == NULL)
			is_pattern = n == strlen(operator) &&
			    strncmp(s, operator, n) == 0;
	}
	return wb_detach_str(&w);
}

/* With the names of the request in it; NULL: why not. */
static char *
fill(const char *text, const char *node, char **why)
{
	struct strmap names = { 0 };
	char *name = xstrdup(node), *dot, *marked, *filled;

	while ((dot = strchr(name, '.')) != NULL)
		*dot = NAME_DOT;
	strmap_put(&names, "node", name);
	strmap_put(&names, "segment", "");
	marked = binding_fill(str_or(text, ""), &names, why);
	filled = marked != NULL ? restore_dots(marked) : NULL;
	strmap_clear(&names);
	free(marked);
	free(name);
	return filled;
}

/* NULL, or why it could never hold. */
static char *
assertion_fault(const char *text)
{
	char *why = NULL, *filled = fill(text, "fake", &why);

	if (filled != NULL)
		filter_free(filter_new(&jwt_says_schema, filled, &why));
	free(filled);
	return why;
}

char *
server_auto_config_fault(const struct conf_catalog *conf)
{
	struct auto_config_offer o;
	char *why, *fault = NULL;

	if (!offer_read(conf, &o))
		return NULL;
	if ((why = jwt_config_check(&o.jwt)) != NULL)
		xasprintf(&fault, "auto_config.authorization.static has "
		    "invalid configuration: %s", why);
	for (size_t i = 0; i < o.assertions.n && why == NULL; i++)
		if ((why = assertion_fault(o.assertions.item[i])) != NULL)
			xasprintf(&fault, "auto_config.authorization.static."
			    "claim_assertions: '%s' is invalid: %s",
			    o.assertions.item[i], why);
	free(why);
	schema_clear(&auto_config_offer_schema, &o);
	return fault;
}

void
server_auto_config_report(const struct conf_catalog *conf)
{
	struct auto_config_offer o;

	if (!offer_read(conf, &o))
		return;
	if (jwt_takes_any_audience(&o.jwt)) {
		condition_set(CONDITION_AUTH_ANY_AUDIENCE, "auto_config",
		    "It has oidc_discovery_url, but no bound_audiences.");
		condition_advise(CONDITION_AUTH_ANY_AUDIENCE, "auto_config",
		    "Set auto_config.authorization.static.bound_audiences on "
		    "each server, and restart it.", "", "");
	}
	schema_clear(&auto_config_offer_schema, &o);
}

static bool
asserted(const struct strs *assertions, const char *node,
    const struct jwt_says *says, struct reply *r)
{
	char *filled, *why;
	bool holds;

	for (size_t i = 0; i < assertions->n; i++) {
		filled = fill(assertions->item[i], node, &why);
		if (filled == NULL)
			free(why);
		holds = filled != NULL &&
		    binding_selects(filled, &jwt_says_schema, says);
		free(filled);
		if (holds)
			continue;
		reply_error(r, ERR_PERMISSION_DENIED
		    ": Failed JWT claim assertion: "
		    "the token is not for node \"%s\": %s", node,
		    assertions->item[i]);
		return false;
	}
	return true;
}

/* ---- a request ---- */

/* The name becomes a part of assertions, so it may have nothing that ends a
 * text there. */
static bool
names_fit(const struct auto_config_request *q, struct reply *r)
{
	const char *node = str_or(q->node, "");
	struct ca_request c;
	char err[512];

	if (!acl_name_fits(node, NODE_MAX) && !acl_node_identity_fits(node))
		reply_error(r, "invalid node name \"%.*s\": only letters, "
		    "digits, '-' and '_' are allowed, and dots within the name",
		    NODE_MAX, node);
	else if (!str_empty(q->segment))
		reply_error(r, "network segments are not supported: \"%.*s\"",
		    NODE_MAX, q->segment);
	if (r->error != NULL || str_empty(q->csr))
		return r->error == NULL;
	if (ca_request_read(q->csr, &c, err, sizeof(err)) == -1)
		reply_error(r, "%s", err);
	else if (c.id.role != IDENTITY_CLIENT || strcmp(c.id.name, node) != 0)
		reply_error(r, "the certificate signing request is not for "
		    "node \"%s\"", node);
	ca_request_clear(&c);
	return r->error == NULL;
}

static bool
known(struct server *srv, const struct auto_config_offer *o,
    const struct auto_config_request *q, struct reply *r)
{
	struct jwt_says says = { 0 };
	char *why;
	bool good;

	good = jwt_login(srv, &o->jwt, q->jwt, &says, r);
	if (r->error != NULL) {
		why = r->error;
		r->error = NULL;
		reply_error(r, ERR_PERMISSION_DENIED
		    ": Failed JWT authorization: "
		    "%s", why);
		free(why);
	}
	good = good && asserted(&o->assertions, q->node, &says, r);
	schema_clear(&jwt_says_schema, &says);
	return good;
}

static void
make_token(struct server *srv, const char *node, struct wbuf *entry,
    struct reply *r)
{
	struct acl_token t = { .local = true };
	struct acl_node_identity *n = VEC_ADD(&t.node_identities);

	n->node = xstrdup(node);
	n->datacenter = xstrdup(srv->agent.datacenter);
	t.node_identities.set = true;
	xasprintf(&t.description, "Auto Config Token for Node \"%s\"", node);
	xasprintf(&r->author, "auto_config for node %s", node);
	if (subject_admit(srv, "auto config", node, &t, r))
		token_write(srv, &t, TOKEN_CREATE, entry, r);
	schema_clear(&acl_token_schema, &t);
}

static void
auto_config_authorize_write(struct server *srv, void *arg, struct wbuf *entry,
    struct reply *r)
{
	const struct auto_config_request *q = arg;
	struct auto_config_offer o;

	if (!offer_read(&srv->conf, &o)) {
		reply_error(r, "Auto Config is disabled");
		return;
	}
	if (names_fit(q, r) && known(srv, &o, q, r) && srv->conf.acl.enabled)
		make_token(srv, q->node, entry, r);
	schema_clear(&auto_config_offer_schema, &o);
	if (r->error != NULL)
		log_debug("auto_config: request rejected: %s", r->error);
}

WRITE_METHOD(auto_config_authorize)
