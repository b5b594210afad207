/*
 * From a token to what it may: its policies, those of its roles, and the
 * policies that stand for its identities and templates.  A policy that names
 * datacenters counts in these alone.
 *
 * A policy that cannot be parsed may contain deny rules, so a token with such a
 * policy has no permissions.  Management tokens are exempt, because one is
 * needed to repair the policy.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/acl/rights_i.h"
#include "common/acl/template.h"
#include "common/codec/json.h"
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
}

static void
add_text(struct make *m, const char *name, const char *text,
    enum acl_syntax syntax)
{
	struct acl_rules	*rules;
	char			*why = NULL;

	/* It was checked when it was written, maybe by another version. */
	if ((rules = acl_rules_parse(str_or(text, ""), syntax, &why)) != NULL)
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
			add_rules(m, "(service identity)",
			    acl_rules_of_service(services->item[i].service));
	for (i = 0; i < nodes->n; i++)
		if (strcmp(str_or(nodes->item[i].datacenter, ""),
		    m->rights->dc) == 0)
			add_rules(m, "(node identity)",
			    acl_rules_of_node(nodes->item[i].node));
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
			add_rules(m, t->name, acl_template_rules(t,
			    acl_templated_variable(&v->item[i])));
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

static uint64_t
stamp_policies(uint64_t h, const struct acl_link_vec *links,
    const struct sources *src)
{
	const struct acl_policy	*p;
	size_t			 i;

	for (i = 0; i < links->n; i++) {
		p = src->policy(str_or(links->item[i].id, ""), src->arg);
		if (p != NULL)
			h = hash_bytes(&p->modify_index,
			    sizeof(p->modify_index), h);
	}
	return h;
}

uint64_t
rights_stamp(const struct acl_token *t, const struct sources *src)
{
	const struct acl_role	*r;
	uint64_t		 h;
	size_t			 i;

	h = hash_bytes(&t->modify_index, sizeof(t->modify_index), 1);
	h = stamp_policies(h, &t->policies, src);
	for (i = 0; i < t->roles.n; i++) {
		r = src->role(str_or(t->roles.item[i].id, ""), src->arg);
		if (r == NULL)
			continue;
		h = hash_bytes(&r->modify_index, sizeof(r->modify_index), h);
		h = stamp_policies(h, &r->policies, src);
	}
	return h;
}

enum acl_default
rights_default(const struct rights *r)
{
	return r->conf.default_allow ? ACL_DEFAULT_ALLOW : ACL_DEFAULT_DENY;
}

const struct acl *
rights_make(const struct rights *r, const struct acl_token *t,
    const struct sources *src)
{
	struct make		 m = { .rights = r, .src = src };
	const struct acl	*acl;
	size_t			 i;

	add_policies(&m, &t->policies);
	add_roles(&m, &t->roles);
	add_identities(&m, &t->service_identities, &t->node_identities);
	add_templated(&m, &t->templated);
	/* A legacy token has its rights in itself. */
	if (t->policies.n == 0 && !str_empty(t->rules))
		add_text(&m, "(legacy rules)", t->rules, ACL_SYNTAX_OLD);
	if ((m.management && m.parts.n == 1) || (m.parts.n == 0 &&
	    strcmp(str_or(t->type, ""), "management") == 0))
		acl = acl_new_manager(t->accessor);
	else if (m.invalid && !m.management)
		acl = acl_new(t->accessor, NULL, 0, ACL_DEFAULT_DENY);
	else
		acl = acl_new(t->accessor, m.parts.item, m.parts.n,
		    rights_default(r));
	for (i = 0; i < m.parts.n; i++)
		acl_rules_drop(m.parts.item[i].rules);
	free(m.parts.item);
	strs_clear(&m.seen);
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
	if (m.parts.n > 0)
		acl_rules_drop(m.parts.item[0].rules);
	free(m.parts.item);
	return acl;
}
