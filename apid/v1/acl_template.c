/*
 * /v1/acl/templated-policies and /v1/acl/templated-policy/.  The templates are
 * built in, so no server is called.
 */
#include <stdlib.h>

#include "apid/http/body.h"
#include "apid/http/reply.h"
#include "apid/v1/handlers.h"
#include "common/acl/template.h"
#include "common/base/util.h"
#include "common/types/acl.h"

#define PLACEHOLDER	"{{.Name}}"
#define JSON_SCHEMA(required)						\
	"{\"type\": \"object\", \"properties\": {\"name\": {\"type\": "	\
	"\"string\", \"minLength\": 1}}, \"required\": [" required "]}"

static const char *
schema_of(const struct acl_template *t)
{
	if (t->variable == ACL_VARIABLE_NONE)
		return "";
	return acl_template_needs_variable(t) ? JSON_SCHEMA("\"name\"") :
	    JSON_SCHEMA("");
}

static void
put_template(struct jw *jw, const struct acl_template *t)
{
	char	*text = acl_template_text(t, PLACEHOLDER);

	jw_obj(jw);
	jw_key(jw, "TemplateName");
	jw_str(jw, t->name);
	jw_key(jw, "Schema");
	jw_str(jw, schema_of(t));
	jw_key(jw, "Template");
	jw_str(jw, text);
	jw_key(jw, "Description");
	jw_str(jw, t->description);
	jw_end_obj(jw);
	free(text);
}

/* Returns the template that the path names, or NULL after replying. */
static const struct acl_template *
template_of(struct request *r)
{
	const struct acl_template	*t;

	if (refuse_without_acls(r))
		return NULL;
	if ((t = acl_template_find(r->tail)) == NULL)
		reply_text(r, 400, "Invalid templated policy Name: %s",
		    r->tail);
	return t;
}

void
ep_acl_templates(struct request *r)
{
	struct jw	*jw;

	if (refuse_without_acls(r))
		return;
	jw = json_of(r);
	jw_obj(jw);
	for (size_t i = 0; i < acl_ntemplates; i++) {
		jw_key(jw, acl_templates[i].name);
		put_template(jw, &acl_templates[i]);
	}
	jw_end_obj(jw);
	reply_json(r, jw);
}

void
ep_acl_template(struct request *r)
{
	const struct acl_template	*t = template_of(r);
	struct jw			*jw;

	if (t == NULL)
		return;
	jw = json_of(r);
	put_template(jw, t);
	reply_json(r, jw);
}

static void
reply_preview(struct request *r, const struct acl_template *t,
    const char *variable)
{
	struct acl_policy	 p = {
		.id = xstrdup(t->id), .name = xstrdup(t->name),
		.description = xstrdup(t->description),
		.rules = acl_template_text(t, variable)
	};
	struct jw		*jw = json_of(r);

	schema_json_encode(&acl_policy_schema, &p, jw);
	schema_clear(&acl_policy_schema, &p);
	reply_json(r, jw);
}

void
ep_acl_template_preview(struct request *r)
{
	const struct acl_template	*t = template_of(r);
	struct acl_variables		 v = { 0 };
	const char			*why;

	if (t == NULL || (r->body.len > 0 && body_json(r, &acl_variables_schema,
	    SJ_STRICT | SJ_FOLD, &v) == -1))
		return;
	if ((why = acl_template_check(t, v.name)) != NULL)
		reply_text(r, 400, "invalid templated policy \"%s\": %s",
		    t->name, why);
	else
		reply_preview(r, t, v.name);
	schema_clear(&acl_variables_schema, &v);
}
