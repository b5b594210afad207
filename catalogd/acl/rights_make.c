/*
 * From a token to what it may: its policies, those of its roles, and the
 * policies that stand for its identities and templates.  A policy that names
 * datacenters counts in these alone.
 *
 * A policy that cannot be parsed may contain deny rules, so a token with such a
 * policy has no permissions.  Management tokens are exempt, because one is
 * needed to repair the policy.
 *
 * Tokens share parsed policies.  Those are found by a digest of their text, and
 * not by IDs and indexes, which a restored backup can give to other rules.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/acl/rights_i.h"
#include "common/acl/mesh_rule.h"
#include "common/acl/template.h"
#include "common/codec/json.h"
#include "common/base/digest.h"
#include "common/base/log.h"
#include "common/base/util.h"

struct part_vec {
	struct acl_part	*item;
	size_t		 n;
	bool		 set;
};

struct make {
	const struct rights	*rights;
	const struct sources	*src;
	struct part_vec		 parts;
	struct strs		 seen;		/* ids of policies */
	const struct acl_template *template;	/* of the last part, or NULL */
	bool			 management;
	bool			 invalid;	/* a policy did not parse */
};

/* Takes the rules. */
static void
add_rules(struct make *m, const char *name, struct acl_rules *rules)
{
	struct acl_part	*p = VEC_ADD(&m->parts);

	p->name = name;
	p->rules = rules;
	m->template = NULL;
}

/* A run of identities is one part, because each part costs a search. */
static void
add_template(struct make *m, const char *name, const struct acl_template *t,
    const char *variable)
{
	if (m->template == t)
		acl_template_append(m->parts.item[m->parts.n - 1].rules, t,
		    variable);
	else
		add_rules(m, name, acl_template_rules(t, variable));
	m->template = t;
}

static void
add_text(struct make *m, const char *name, const char *text,
    enum acl_syntax syntax)
{
	struct acl_cache	*cache = m->rights->shared;
	struct acl_rules	*rules;
	char			*why = NULL;
	uint8_t			 key[ACL_KEY_LEN];

	text = str_or(text, "");
	digest_sha256(text, strlen(text), key);
	/* A text has other rules in the old syntax. */
	key[0] = (uint8_t)syntax;
	if ((rules = acl_cache_find(cache, key)) == NULL &&
	    (rules = acl_rules_parse(text, syntax, &why)) != NULL)
		acl_cache_add(cache, key, rules);
	/* It was checked when it was written, maybe by another version. */
	if (rules != NULL)
		add_rules(m, name, rules);
	else {
		log_warnx("acl: policy %s has invalid rules, so its tokens are "
		    "denied everything: %s", name, str_or(why, "?"));
		m->invalid = true;
	}
	free(why);
}

static bool
is_here(const struct make *m, const struct strs *datacenters)
{
	return datacenters->n == 0 || strs_has(datacenters, m->rights->dc);
}

static void
add_policies(struct make *m, const struct acl_link_vec *links)
{
	const struct acl_policy	*p;
	size_t			 i;

	for (i = 0; i < links->n; i++) {
		if (strs_has(&m->seen, str_or(links->item[i].id, "")) ||
		    (p = m->src->policy(str_or(links->item[i].id, ""),
		    m->src->arg)) == NULL || !is_here(m, &p->datacenters))
			continue;
		strs_add(&m->seen, p->id);
		m->management = m->management ||
		    strcmp(p->id, ACL_POLICY_MANAGEMENT) == 0;
		add_text(m, str_or(p->name, ""), p->rules, p->syntax == 1 ?
		    ACL_SYNTAX_OLD : ACL_SYNTAX_CURRENT);
	}
}

static void
add_identities(struct make *m, const struct acl_service_identity_vec *services,
    const struct acl_node_identity_vec *nodes)
{
	size_t	i;

	for (i = 0; i < services->n; i++)
		if (is_here(m, &services->item[i].datacenters))
			add_template(m, "(service identity)",
			    acl_template_find(ACL_TEMPLATE_SERVICE),
			    services->item[i].service);
	for (i = 0; i < nodes->n; i++)
		if (strcmp(str_or(nodes->item[i].datacenter, ""),
		    m->rights->dc) == 0)
			add_template(m, "(node identity)",
			    acl_template_find(ACL_TEMPLATE_NODE),
			    nodes->item[i].node);
}

/* A template of a later version of Consul grants nothing. */
static void
add_templated(struct make *m, const struct acl_templated_vec *v)
{
	const struct acl_template	*t;

	for (size_t i = 0; i < v->n; i++) {
		if ((t = acl_template_find(v->item[i].name)) == NULL)
			log_warnx("acl: the templated policy %s is unknown, "
			    "and grants nothing", str_or(v->item[i].name, ""));
		else if (is_here(m, &v->item[i].datacenters))
			add_template(m, t->name, t,
			    acl_templated_variable(&v->item[i]));
	}
}

static void
add_roles(struct make *m, const struct acl_link_vec *links)
{
	const struct acl_role	*r;
	size_t			 i;

	for (i = 0; i < links->n; i++) {
		r = m->src->role(str_or(links->item[i].id, ""), m->src->arg);
		if (r == NULL)
			continue;
		add_policies(m, &r->policies);
		add_identities(m, &r->service_identities, &r->node_identities);
		add_templated(m, &r->templated);
	}
}

/* The index alone can repeat in a backup from another history. */
static uint64_t
stamp_row(uint64_t h, uint64_t modify_index, const struct bytes *hash)
{
	h = hash_bytes(&modify_index, sizeof(modify_index), h);
	return hash->n > 0 ? hash_bytes(hash->p, hash->n, h) : h;
}

static uint64_t
stamp_policies(uint64_t h, const struct acl_link_vec *links,
    const struct sources *src)
{
	const struct acl_policy	*p;
	size_t			 i;

	for (i = 0; i < links->n; i++) {
		p = src->policy(str_or(links->item[i].id, ""), src->arg);
		if (p != NULL)
			h = stamp_row(h, p->modify_index, &p->hash);
	}
	return h;
}

uint64_t
rights_stamp(const struct acl_token *t, const struct sources *src)
{
	const struct acl_role	*r;
	uint64_t		 h;
	size_t			 i;

	h = stamp_row(1, t->modify_index, &t->hash);
	h = stamp_policies(h, &t->policies, src);
	for (i = 0; i < t->roles.n; i++) {
		r = src->role(str_or(t->roles.item[i].id, ""), src->arg);
		if (r == NULL)
			continue;
		h = stamp_row(h, r->modify_index, &r->hash);
		h = stamp_policies(h, &r->policies, src);
	}
	return h;
}

static void
put_policy_hashes(struct wbuf *w, const struct acl_link_vec *links,
    const struct sources *src)
{
	const struct acl_policy	*p;

	for (size_t i = 0; i < links->n; i++) {
		p = src->policy(str_or(links->item[i].id, ""), src->arg);
		if (p != NULL)
			wb_bytes(w, p->hash.p, p->hash.n);
	}
}

/* A replicated policy or role has the same hash, but another index. */
uint64_t
rights_fingerprint_of(const struct acl_token *t, const struct sources *src)
{
	const struct acl_role	*r;
	struct wbuf		 w;
	uint8_t			 digest[DIGEST_SHA256_LEN];
	uint64_t		 n = 0;

	wb_init(&w, 0);
	wb_printf(&w, "%s %llu ", str_or(t->secret, ""),
	    (unsigned long long)t->modify_index);
	wb_bytes(&w, t->hash.p, t->hash.n);
	put_policy_hashes(&w, &t->policies, src);
	for (size_t i = 0; i < t->roles.n; i++) {
		r = src->role(str_or(t->roles.item[i].id, ""), src->arg);
		if (r == NULL)
			continue;
		wb_bytes(&w, r->hash.p, r->hash.n);
		put_policy_hashes(&w, &r->policies, src);
	}
	digest_sha256(w.p, w.len, digest);
	explicit_bzero(w.p, w.len);
	wb_free(&w);
	for (size_t i = 0; i < sizeof(n); i++)
		n = n << 8 | digest[i];
	return n;
}

enum acl_default
rights_default(const struct rights *r)
{
	return r->conf.default_allow ? ACL_DEFAULT_ALLOW : ACL_DEFAULT_DENY;
}

static void
make_clear(struct make *m)
{
	for (size_t i = 0; i < m->parts.n; i++)
		acl_rules_drop(m->parts.item[i].rules);
	free(m->parts.item);
	strs_clear(&m->seen);
}

const struct acl *
rights_make(const struct rights *r, const struct acl_token *t,
    const struct sources *src)
{
	struct make		 m = { .rights = r, .src = src };
	struct acl		*acl;

	add_policies(&m, &t->policies);
	add_roles(&m, &t->roles);
	add_identities(&m, &t->service_identities, &t->node_identities);
	add_templated(&m, &t->templated);
	/* A legacy token has its rights in itself. */
	if (t->policies.n == 0 && !str_empty(t->rules))
		add_text(&m, "(legacy rules)", t->rules, ACL_SYNTAX_OLD);
	if (m.management && m.parts.n > 1)
		add_text(&m, "global-management", ACL_MANAGEMENT_MESH_RULE,
		    ACL_SYNTAX_CURRENT);
	if ((m.management && m.parts.n == 1) || (m.parts.n == 0 &&
	    strcmp(str_or(t->type, ""), "management") == 0))
		acl = acl_new_manager(t->accessor);
	else if (m.invalid && !m.management)
		acl = acl_new(t->accessor, NULL, 0, ACL_DEFAULT_DENY);
	else
		acl = acl_new(t->accessor, m.parts.item, m.parts.n,
		    rights_default(r));
	acl_set_expiry(acl, gotime_ns(&t->expires));
	if (r->uses_mesh_rule)
		acl_use_mesh_rule(acl);
	make_clear(&m);
	return acl;
}

const struct acl *
rights_make_master(const struct rights *r)
{
	struct make		 m = { .rights = r };
	struct jw		*jw = jw_new(false);
	const struct acl	*acl;

	/* A node may have any name, so its rules are no pasted text. */
	jw_obj(jw);
	jw_key(jw, "agent");
	jw_obj(jw);
	jw_key(jw, r->node);
	jw_obj(jw);
	jw_key(jw, "policy");
	jw_str(jw, "write");
	jw_end_obj(jw);
	jw_end_obj(jw);
	jw_key(jw, "node_prefix");
	jw_obj(jw);
	jw_key(jw, "");
	jw_obj(jw);
	jw_key(jw, "policy");
	jw_str(jw, "read");
	jw_end_obj(jw);
	jw_end_obj(jw);
	jw_end_obj(jw);
	add_text(&m, "(agent master)", jw_text(jw, NULL), ACL_SYNTAX_CURRENT);
	jw_free(jw);
	acl = acl_new("agent-master", m.parts.item, m.parts.n,
	    rights_default(r));
	make_clear(&m);
	return acl;
}
