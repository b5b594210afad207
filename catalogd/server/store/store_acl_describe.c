/*
 * Descriptions of changes to the ACL tables, for the audit log.  They never
 * contain a secret.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/store/store_i.h"
#include "common/base/progress.h"
#include "common/base/util.h"
#include "common/codec/go_string.h"

#define LEGACY_NAME_MAX	128	/* bytes that are shown */

/* A new legacy token has no accessor yet, so its name has to identify it. */
static void
describe_token(struct wbuf *w, const struct acl_token *t)
{
	char	*name;

	if (!str_empty(t->accessor) && str_empty(t->type)) {
		wb_printf(w, "token %s", t->accessor);
		return;
	}
	wb_printf(w, "%s token ", str_or(t->type, "legacy"));
	if (!str_empty(t->accessor))
		wb_printf(w, "%s ", t->accessor);
	name = xstrndup(str_or(t->description, ""),
	    strnlen(str_or(t->description, ""), LEGACY_NAME_MAX));
	go_quote(w, name);
	free(name);
}

static void
describe_row(struct wbuf *w, const struct acl_row *row)
{
	const struct acl_binding_rule	*rule = row->obj;

	switch (row->kind) {
	case ACL_TOKENS:
		describe_token(w, row->obj);
		break;
	case ACL_POLICIES:
		wb_printf(w, "policy %s (%s)", row->name, row->id);
		break;
	case ACL_ROLES:
		wb_printf(w, "role %s (%s)", row->name, row->id);
		break;
	case ACL_BINDING_RULES:
		wb_printf(w, "binding rule %s of auth method %s", row->id,
		    str_or(rule->auth_method, ""));
		break;
	case ACL_AUTH_METHODS:
		wb_printf(w, "auth method %s", row->id);
		break;
	case ACL_KINDS:
		break;
	}
}

void
acl_describe_steps(const struct store *s, struct changes *ch)
{
	const struct acl_step	*x;
	struct wbuf		 w;

	for (size_t i = 0; i < s->acl.steps.n; i++) {
		progress();
		x = &s->acl.steps.item[i];
		wb_init(&w, 0);
		describe_row(&w, x->came != NULL ? x->came : x->gone);
		wb_str(&w, x->came == NULL ? ": deleted" :
		    x->gone == NULL ? ": created" : ": updated");
		*(char **)VEC_ADD(&ch->acl) = wb_detach_str(&w);
	}
}
