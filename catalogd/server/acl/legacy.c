/*
 * The ACLs of before Consul 1.4: a token with rules of its own.  They are rows
 * of the table of tokens, without an accessor at first, which the leader gives
 * them (leader.c).
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/acl/acl_int.h"
#include "catalogd/server/acl/leader.h"
#include "catalogd/server/acl/validate.h"
#include "catalogd/server/core/blocking.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/store/blake2b.h"
#include "common/base/log.h"
#include "common/codec/msgpack.h"
#include "common/types/errors.h"

/* ---- reading ---- */

/* Strings are lent.  False: it has never been one of those. */
static bool
old_of_token(const struct acl_token *t, struct old_acl *o)
{
	*o = (struct old_acl){ .id = t->secret, .name = t->description,
	    .type = t->type, .rules = t->rules,
	    .create_index = t->create_index, .modify_index = t->modify_index };
	return !str_empty(t->type);
}

static void
tokens_depends(struct server *srv, const void *req, struct depends *d)
{
	(void)req;
	d->index = store_index(srv->store)->acl_tokens;
	depends_on(d, WATCH_ACL_TOKENS, "");
}

static void
answer(struct old_acls_answer *a, const struct query_meta *meta,
    struct reply *r)
{
	META_PUT(a, meta);
	reply_schema(r, &old_acls_answer_schema, a);
	free(a->acls.item);
}

static void
acl_get_depends(struct server *srv, const void *arg, struct depends *d)
{
	const struct old_acl_get *req = arg;

	acl_depends_on_secret(srv, req->id, d);
}

static void
acl_get_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct old_acl_get *req = arg;
	const struct acl_token *t = store_acl_token(srv->store, req->id);
	struct old_acls_answer a = { 0 };
	struct old_acl old;

	if (t != NULL && old_of_token(t, &old))
		*(struct old_acl *)VEC_ADD(&a.acls) = old;
	answer(&a, meta, r);
}

static bool
add_old(const struct acl_token *t, void *arg)
{
	struct old_acls_answer *a = arg;
	struct old_acl old;

	if (!t->local && !acl_expired(t) && old_of_token(t, &old))
		*(struct old_acl *)VEC_ADD(&a->acls) = old;
	return true;
}

/* The answer has secrets, so reading is not enough. */
static void
acl_list_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct old_acls_answer a = { 0 };

	(void)req;
	if (r->acl != NULL && !acl_allows(r->acl, ACL_ACL, MAY_WRITE, NULL)) {
		reply_error(r, ERR_PERMISSION_DENIED);
		return;
	}
	store_each_acl_token(srv->store, add_old, &a);
	answer(&a, meta, r);
}

/* ---- writing ---- */

static bool
secret_free(const struct server *srv, const char *secret)
{
	return store_acl_token(srv->store, secret) == NULL;
}

static void
make_id(struct server *srv, struct old_acl *acl)
{
	char id[37];

	acl_id_make(srv, id, secret_free);
	str_set(&acl->id, id);
}

static bool
is_one_of(const char *s, const char *const *words)
{
	for (; *words != NULL; words++)
		if (strcmp(s, *words) == 0)
			return true;
	return false;
}

static void
check_set(const struct server *srv, const struct old_acl *acl, struct reply *r)
{
	static const char *const types[] = { "client", "management", NULL };
	static const char *const roots[] = { "allow", "deny", "manage", NULL };
	const struct acl_token *was = store_acl_token(srv->store, acl->id);
	struct acl_rules *rules;
	char *why;

	if (!is_one_of(str_or(acl->type, ""), types))
		reply_error(r, "Invalid ACL Type");
	else if (was != NULL && acl_token_is_new(was))
		reply_error(r, "Cannot use legacy endpoint to modify a "
		    "non-legacy token");
	else if (is_one_of(acl->id, roots))
		reply_error(r, ERR_PERMISSION_DENIED
		    ": Cannot modify root ACL");
	else if ((rules = acl_rules_parse(str_or(acl->rules, ""),
	    ACL_SYNTAX_OLD, &why)) == NULL) {
		reply_error(r, "ACL rule compilation failed: %s", why);
		free(why);
	} else {
		acl_rules_drop(rules);
		if (!acl_denials_fit(acl->rules,
		    was != NULL ? was->rules : NULL, ACL_SYNTAX_OLD, r))
			return;
		why = acl_rules_warning(str_or(acl->rules, ""), ACL_SYNTAX_OLD);
		if (why != NULL)
			log_warnx("acl: legacy token: %s", why);
		free(why);
	}
}

static void
acl_apply_write(struct server *srv, void *arg, struct wbuf *entry,
    struct reply *r)
{
	struct old_acl_set *req = arg;
	const char *op = str_or(req->op, "");

	if (strcmp(op, "set") == 0 && str_empty(req->acl.id))
		make_id(srv, &req->acl);
	if (str_empty(req->acl.id))
		reply_error(r, "Missing ACL ID");
	else if (strcmp(op, "set") == 0)
		check_set(srv, &req->acl, r);
	else if (strcmp(op, "delete") != 0)
		reply_error(r, "Invalid ACL Operation");
	else if (strcmp(req->acl.id, ACL_SECRET_ANONYMOUS) == 0)
		reply_error(r, ERR_PERMISSION_DENIED
		    ": Cannot delete anonymous "
		    "token");
	if (r->error != NULL)
		return;
	str_set(&req->token, NULL);
	store_entry_acl(entry, ENTRY_ACL_OLD, &old_acl_set_schema, req);
}

static void
acl_bootstrap_write(struct server *srv, void *req, struct wbuf *entry,
    struct reply *r)
{
	struct old_acl_set e = { .op = (char *)(uintptr_t)"bootstrap-now",
	    .acl = { .name = (char *)(uintptr_t)"Bootstrap Token",
	    .type = (char *)(uintptr_t)"management" } };

	(void)req;
	if (!acl_primary(srv)) {
		reply_error(r, ERR_ACL_DISABLED);
		return;
	}
	if (store_acl_reset_index(srv->store) != 0) {
		reply_error(r, ERR_ACL_BOOTSTRAPPED);
		return;
	}
	make_id(srv, &e.acl);
	r->author = xstrdup("the legacy bootstrap");
	store_entry_acl(entry, ENTRY_ACL_OLD, &old_acl_set_schema, &e);
	free(e.acl.id);
}

/* ---- a token's rules ---- */

/*
 * Agents ask for them while they do not know yet whether all servers have the
 * new ACLs.  Rules for a prefix and for a whole name are one there.
 */
struct rule {
	enum acl_resource	 what;
	bool			 prefix;
	const char		*name, *level;
};
struct rule_list {
	struct rule	*item;
	size_t		 n;
	bool		 set;
};

/* The fields of a policy, in the order of the wire. */
static const struct {
	const char		*key;
	enum { UNSET, WORD, RULES, ID, REVISION } how;
	enum acl_resource	 what;
	const char		*name;		/* of a rule's name */
} fields[] = {
	{ "ACL", WORD, ACL_ACL, NULL },
	{ "AgentPrefixes", UNSET, 0, NULL },
	{ "Agents", RULES, ACL_AGENT, "Node" },
	{ "EventPrefixes", UNSET, 0, NULL },
	{ "Events", RULES, ACL_EVENT, "Event" },
	{ "ID", ID, 0, NULL },
	{ "KeyPrefixes", UNSET, 0, NULL },
	{ "Keyring", WORD, ACL_KEYRING, NULL },
	{ "Keys", RULES, ACL_KEY, "Prefix" },
	{ "NodePrefixes", UNSET, 0, NULL },
	{ "Nodes", RULES, ACL_NODE, "Name" },
	{ "Operator", WORD, ACL_OPERATOR, NULL },
	{ "PreparedQueries", RULES, ACL_QUERY, "Prefix" },
	{ "PreparedQueryPrefixes", UNSET, 0, NULL },
	{ "Revision", REVISION, 0, NULL },
	{ "ServicePrefixes", UNSET, 0, NULL },
	{ "Services", RULES, ACL_SERVICE, "Name" },
	{ "SessionPrefixes", UNSET, 0, NULL },
	{ "Sessions", RULES, ACL_SESSION, "Node" },
};

static void
add_rule(enum acl_resource what, bool prefix, const char *name,
    const char *level, void *arg)
{
	*(struct rule *)VEC_ADD((struct rule_list *)arg) =
	    (struct rule){ what, prefix, name, level };
}

static const char *
level_of(const struct rule_list *l, enum acl_resource what, bool prefix,
    const char *name)
{
	for (size_t i = 0; i < l->n; i++)
		if (l->item[i].what == what && l->item[i].prefix == prefix &&
		    strcmp(l->item[i].name, name) == 0)
			return l->item[i].level;
	return "";
}

static void
put_pair(struct wbuf *w, const char *key, const char *value)
{
	mp_str(w, key);
	mp_str(w, value);
}

static void
put_rule(struct wbuf *w, const struct rule_list *l, const struct rule *r,
    const char *name)
{
	bool first = strcmp(name, "Policy") < 0;

	mp_map(w, r->what == ACL_SERVICE ? 3 : 2);
	if (r->what == ACL_SERVICE)
		put_pair(w, "Intentions", level_of(l, ACL_INTENTION, r->prefix,
		    r->name));
	if (first)
		put_pair(w, name, r->name);
	put_pair(w, "Policy", r->level);
	if (!first)
		put_pair(w, name, r->name);
}

static void
put_rules(struct wbuf *w, const struct rule_list *l, enum acl_resource what,
    const char *name)
{
	size_t n = 0;

	for (size_t i = 0; i < l->n; i++)
		n += l->item[i].what == what;
	if (n == 0)
		mp_nil(w);
	else
		mp_array(w, n);
	for (size_t i = 0; i < l->n; i++)
		if (l->item[i].what == what)
			put_rule(w, l, &l->item[i], name);
}

static void
put_policy(struct wbuf *w, const struct rule_list *l, const char *id)
{
	mp_map(w, NELEM(fields));
	for (size_t i = 0; i < NELEM(fields); i++) {
		mp_str(w, fields[i].key);
		switch (fields[i].how) {
		case UNSET:
			mp_nil(w);
			break;
		case WORD:
			mp_str(w, level_of(l, fields[i].what, true, ""));
			break;
		case RULES:
			put_rules(w, l, fields[i].what, fields[i].name);
			break;
		case ID:
			mp_str(w, id);
			break;
		case REVISION:
			mp_uint(w, 0);
			break;
		}
	}
}

/* A policy with its tag, by which an agent says that it has it already. */
struct old_policy {
	struct wbuf	 body;
	char		 etag[80];
	const char	*parent;
};

static void
make_policy(const struct acl *acl, const char *parent, struct old_policy *p)
{
	uint8_t digest[BLAKE2B_LEN];
	char id[2 * BLAKE2B_LEN + 1];
	struct rule_list l = { 0 };

	acl_each_rule(acl, add_rule, &l);
	wb_init(&p->body, 0);
	put_policy(&p->body, &l, "");
	blake2b(p->body.p, p->body.len, digest);
	hex_encode(digest, sizeof(digest), id);
	p->body.len = 0;
	put_policy(&p->body, &l, id);
	free(l.item);
	p->parent = parent;
	(void)snprintf(p->etag, sizeof(p->etag), "%s:%s", parent, id);
}

/* Of a token that may do anything only the rules are known that say so. */
static void
make_management(struct old_policy *p)
{
	struct acl_part all = { .name = "global-management" };
	struct acl *acl;
	char *why;

	all.rules = acl_rules_parse(acl_management_rules, ACL_SYNTAX_CURRENT,
	    &why);
	acl = acl_new("", &all, 1, ACL_DEFAULT_DENY);
	make_policy(acl, "manage", p);
	acl_drop(acl);
	acl_rules_drop(all.rules);
}

static bool
acl_get_policy_judge(struct server *srv, const struct acl *acl,
    const void *arg, struct reply *r)
{
	const struct old_acl_get *req = arg;
	const struct acl_token *t = store_acl_token(srv->store, req->id);

	(void)acl;
	if (t != NULL && (!str_empty(t->type) || t->policies.n > 0 ||
	    t->roles.n > 0 || t->service_identities.n > 0 ||
	    t->node_identities.n > 0 || t->templated.n > 0))
		return true;
	reply_error(r, ERR_ACL_NOT_FOUND);
	return false;
}

/* They are those of another than the caller. */
static char *
acl_get_policy_secret(struct server *srv, const void *arg)
{
	const struct old_acl_get *req = arg;

	(void)srv;
	return xstrdup(req->id);
}

static void
acl_get_policy_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct old_acl_get *req = arg;
	struct wbuf *w = &r->body;
	struct old_policy p;
	bool known;

	if (r->acl == NULL || acl_is_manager(r->acl))
		make_management(&p);
	else
		make_policy(r->acl, srv->conf.acl.default_allow ? "allow" :
		    "deny", &p);
	known = strcmp(str_or(req->etag, ""), p.etag) == 0;
	mp_map(w, 8);
	put_pair(w, "ConsistencyLevel", str_or(meta->consistency_level, ""));
	put_pair(w, "ETag", p.etag);
	mp_str(w, "Index");
	mp_uint(w, meta->index);
	mp_str(w, "KnownLeader");
	mp_bool(w, meta->known_leader);
	mp_str(w, "LastContact");
	mp_int(w, meta->last_contact);
	put_pair(w, "Parent", known ? "" : p.parent);
	mp_str(w, "Policy");
	if (known)
		mp_nil(w);
	else
		wb_bytes(w, p.body.p, p.body.len);
	mp_str(w, "TTL");
	mp_int(w, srv->conf.acl.token_ttl);
	wb_free(&p.body);
}

READ_METHOD(acl_get, .enter = acl_enter)
TABLE_METHOD(acl_list, tokens, .enter = acl_enter)
WRITE_METHOD(acl_apply, .enter = acl_enter_primary)
WRITE_METHOD(acl_bootstrap, .enter = acl_enter)
ANSWER_METHOD(acl_get_policy, .enter = acl_enter,
    .judge = acl_get_policy_judge, .secret = acl_get_policy_secret)
