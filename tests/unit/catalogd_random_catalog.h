/*
 * Random changes to the catalog and the policies of a server with ACLs, for the
 * tests of change streams.
 */
#ifndef TESTS_UNIT_CATALOGD_RANDOM_CATALOG_H
#define TESTS_UNIT_CATALOGD_RANDOM_CATALOG_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/state.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "tests/unit/catalogd_acl_stage.h"

/* Formats JSON that is written with single quotes.  The result is static. */
static inline __attribute__((format(printf, 1, 2))) const char *
json_of(const char *fmt, ...)
{
	static char	text[4096];
	va_list		ap;

	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	for (char *p = text; (p = strchr(p, '\'')) != NULL;)
		*p = '"';
	return text;
}

static inline void
from_json(struct schema *s, const char *text, void *obj)
{
	char		 err[256];
	struct json	*j = json_parse(text, strlen(text), err, sizeof(err));

	ck_assert_msg(j != NULL, "%s: %s", text, err);
	ck_assert_msg(schema_json_decode(s, j, SJ_STRICT, obj, err, sizeof(err),
	    NULL) == 0, "%s: %s", text, err);
	json_free(j);
}

static const struct how REGISTER = {
	"Catalog.Register", &register_request_schema, NULL
};
static const struct how DEREGISTER = {
	"Catalog.Deregister", &deregister_request_schema, NULL
};
static const struct how TXN = { "Txn.Apply", &txn_request_schema, NULL };

/* Returns true if the server accepted the request. */
static inline bool
write_json(struct stage *t, const struct how *how, const char *fields)
{
	void	*req = xcalloc(1, how->request->size);
	char	*text;
	bool	 ok;

	xasprintf(&text, "{\"Datacenter\":\"dc1\",\"Token\":\"%s\",%s}",
	    t->secret, fields);
	from_json(how->request, text, req);
	ok = error_of(&t->w, how->method, how->request, req) == NULL;
	schema_clear(how->request, req);
	free(req);
	free(text);
	return ok;
}

#define POLICIES 3
#define PICK(rng, list) (list)[rng_below(rng, NELEM(list))]

static const char *const nodes[] = { "a1", "a1", "A1", "a2", "b1", "b2" };
static const char *const ids[] = { "x", "x", "X", "y", "z" };
static const char *const names[] = { "web", "web", "WEB", "db" };
static const char *const states[] = { "passing", "warning", "critical" };
static const char *const extras[] = { "", "'Tags':[],'Meta':{},",
    "'Tags':['v1'],", "'Tags':['V1','v2'],'Meta':{'k':'v'}," };

/* The result is static. */
static inline const char *
random_service(struct rng *rng)
{
	static char	 text[256];
	const char	*id = PICK(rng, ids), *name = PICK(rng, names);
	const char	*more = PICK(rng, extras);
	int		 n;

	n = snprintf(text, sizeof(text), "{'ID':'%s','Service':'%s','Port':%u,"
	    "%s", id, name, 1 + rng_below(rng, 2), more);
	if (rng_below(rng, 3) == 0)
		(void)snprintf(text + n, sizeof(text) - (size_t)n,
		    "'Kind':'connect-proxy','Proxy':{'DestinationServiceName':"
		    "'%s','Config':{'n':1}}}", PICK(rng, names));
	else
		(void)snprintf(text + n, sizeof(text) - (size_t)n,
		    "'Connect':{'Native':%s}}",
		    rng_below(rng, 2) == 0 ? "true" : "false");
	return text;
}

/* Returns true if the result of random_service() gives its ID another name. */
static inline bool
renames_instance(struct stage *t, const char *node, const char *service)
{
	const struct node_service	*old;
	char				 id[16], name[16];

	ck_assert_int_eq(sscanf(service, "{'ID':'%15[^']','Service':'%15[^']'",
	    id, name), 2);
	old = store_service(t->w.srv->store, node, id);
	return old != NULL && strcmp(old->service, name) != 0;
}

/*
 * The server rejects some of these, which must then cause no event.  Each is at
 * most one log entry, so that a test can read every state.  An instance is
 * therefore renamed by a transaction: a registration would deregister it first.
 */
static inline void
random_write(struct stage *t, struct rng *rng)
{
	const char	*node = PICK(rng, nodes), *id = PICK(rng, ids);
	const char	*state = PICK(rng, states);
	unsigned	 n = rng_below(rng, 3);
	const char	*service = random_service(rng);

	switch (rng_below(rng, 12)) {
	case 0:		/* With a known ID, this renames a node. */
		write_json(t, &REGISTER, json_of("'Node':'%s','Address':'a%u',"
		    "'ID':'11111111-2222-4222-8222-00000000000%u'", node, n,
		    n));
		break;
	case 1:
	case 2:
	case 3:
		write_json(t, &REGISTER, json_of("'Node':'%s','Address':'a',"
		    "'SkipNodeUpdate':true,'Check':{'CheckID':'c%u','Name':'c',"
		    "'Status':'%s','ServiceID':'%s'}", node, n, state,
		    rng_below(rng, 2) == 0 ? id : ""));
		break;
	case 4:
		write_json(t, &DEREGISTER, json_of("'Node':'%s',"
		    "'CheckID':'c%u'", node, n));
		break;
	case 5:
		write_json(t, &DEREGISTER, json_of("'Node':'%s',"
		    "'ServiceID':'%s'", node, n == 0 ? "" : id));
		break;
	case 6:
		write_json(t, &TXN, json_of("'Ops':[{'Service':{"
		    "'Verb':'delete','Node':'%s','Service':{'ID':'%s'}}},"
		    "{'Service':{'Verb':'set','Node':'%s','Service':%s}}]",
		    node, id, PICK(rng, nodes), service));
		break;
	default:
		if (renames_instance(t, node, service)) {
			write_json(t, &TXN, json_of("'Ops':[{'Service':{'Verb':"
			    "'set','Node':'%s','Service':%s}}]", node, service));
			break;
		}
		write_json(t, &REGISTER, json_of("'Node':'%s','Address':'a%u',"
		    "'NodeMeta':{'rack':'r%u'},'Service':%s", node, n / 2,
		    n % 2, service));
		break;
	}
}

/* Creates a policy if id is "".  The response is in t->said. */
static inline void
random_policy(struct stage *t, struct rng *rng, const char *id, size_t number)
{
	static const char *const of_nodes[] = { "", "", "a", "b" };
	static const char *const of_services[] = { "", "", "web", "db" };
	const char	*node = PICK(rng, of_nodes);

	say(t, &POLICY_SET, json_of("{'Policy':{'ID':'%s','Name':'p%zu',"
	    "'Rules':'node_prefix \\'%s\\' { policy = \\'read\\' } "
	    "service_prefix \\'%s\\' { policy = \\'read\\' }'}}", id, number,
	    node, PICK(rng, of_services)));
	ck_has(t, "Hash");
}

/* The first tokens have one policy each, and the second has it by a role. */
static inline void
make_tokens(struct stage *t, struct rng *rng, char **policy, char **secret)
{
	for (size_t i = 0; i < POLICIES; i++) {
		random_policy(t, rng, "", i);
		policy[i] = member_of(t, "ID");
		if (i == 1) {
			say(t, &ROLE_SET, json_of("{'Role':{'Name':'r',"
			    "'Policies':[{'ID':'%s'}]}}", policy[i]));
			say(t, &TOKEN_SET, json_of("{'ACLToken':{'Roles':"
			    "[{'Name':'r'}]}}"));
		} else
			say(t, &TOKEN_SET, json_of("{'ACLToken':{'Policies':"
			    "[{'ID':'%s'}]}}", policy[i]));
		secret[i] = member_of(t, "SecretID");
	}
	secret[POLICIES] = xstrdup(t->secret);
	secret[POLICIES + 1] = xstrdup("");
}

#endif
