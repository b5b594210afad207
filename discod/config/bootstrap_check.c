/*
 * The check of a server that would create a cluster; see bootstrap_check.h.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "common/base/util.h"
#include "discod/config/bootstrap_check.h"
#include "discod/config/data_dir.h"
#include "discod/config/protections.h"
#include "discod/config/template.h"

/* Another user's "validate" cannot see the log, and must not fail for that. */
static bool
may_have_log(const char *data_dir)
{
	char	*own;
	bool	 hidden;

	xasprintf(&own, "%s/%s", data_dir, dirs_name(PROC_CATALOGD));
	hidden = access(own, X_OK) == -1 && errno == EACCES;
	free(own);
	return hidden || data_dir_has_log(data_dir);
}

static bool
would_create_cluster(const struct config *c)
{
	const struct conf_agent	*a = &c->agent;

	return a->server && !a->dev && !a->standby && c->restore == NULL &&
	    (a->bootstrap || a->bootstrap_expect > 0) &&
	    c->catalog.secure.servers.n == 0 && !may_have_log(c->data_dir);
}

/* The mistake can be in the kind, and no other kind has sources. */
static bool
is_intention(const char *text)
{
	char		 err[128];
	struct json	*tree = json_parse(text, strlen(text), err, sizeof(err));
	bool		 found = false;

	for (const struct json *m = tree != NULL ? tree->child : NULL;
	    m != NULL; m = m->next) {
		const char *key = str_or(m->key, "");

		found |= strcasecmp(key, "sources") == 0 ||
		    (strcasecmp(key, "kind") == 0 &&
		    strcasestr(str_or(m->str, ""), "intention") != NULL);
	}
	json_free(tree);
	return found;
}

static void
find_mistakes(const struct config *c, struct problems *p)
{
	const struct values	*v = c->values;
	const char		*primary = v_str(v, KEY_PRIMARY_DC);
	const struct strs	*entries = &v->v[KEY_CONFIG_ENTRIES].list;
	char			*fault;
	bool			 invalid;

	if (protections_deny_in_vain(v) && !v_bool(v, KEY_SECURE))
		problem(p, v_where(v, KEY_ACL_DEFAULT), "cannot create a "
		    "cluster, because acl.default_policy is deny, but "
		    "acl.enabled is not set; set that key to true for a "
		    "cluster that denies, or to false for an open one");
	/* Only the primary datacenter creates the token and the entries. */
	if (primary != NULL && strcasecmp(primary, c->agent.datacenter) != 0)
		return;
	if (template_is_placeholder(v, KEY_TOKEN_MASTER))
		problem(p, v_where(v, KEY_TOKEN_MASTER), "cannot create a "
		    "cluster, because acl.tokens.master is the text of a "
		    "placeholder; write the token, or use -config-env to "
		    "replace ${NAME}");
	for (size_t i = 0; i < entries->n; i++) {
		fault = config_entry_remark(entries->item[i], &invalid);
		if (invalid && is_intention(entries->item[i]))
			problem(p, v_where(v, KEY_CONFIG_ENTRIES), "cannot "
			    "create a cluster, because it would lack the "
			    "intentions of config_entries.bootstrap[%zu]: %s", i,
			    fault);
		free(fault);
	}
}

void
bootstrap_check(struct config *c, bool starting, struct problems *p)
{
	struct problems	found = { 0 };

	if (!would_create_cluster(c))
		return;
	if (starting && (c->agent.bootstrap || c->agent.bootstrap_expect == 1 ||
	    v_bool(c->values, KEY_SECURE))) {
		find_mistakes(c, p);
		return;
	}
	find_mistakes(c, &found);
	if (found.line.n > 0)
		c->bootstrap_error = xstrdup(found.line.item[0]);
	for (size_t i = 0; i < found.line.n; i++)
		warning(&c->warnings, NULL, "%s; this server can only join an "
		    "existing cluster", found.line.item[i]);
	strs_clear(&found.line);
}
