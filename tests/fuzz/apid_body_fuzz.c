/*
 * Any text as the body of a registration over HTTP: there is a reason why it is no
 * JSON, or keys of newer clients are taken away, spellings are looked at, the rest
 * is read as the endpoints read it.  Twice the same is asked of what is left:
 * nothing may go the second time.
 */
#include <stdlib.h>

#include "apid/v1/agent_register_keys.h"
#include "apid/http/json_errors.h"
#include "common/model/sidecar_def.h"
#include "common/types/acl.h"
#include "common/types/agent.h"
#include "common/types/rpc.h"
#include "common/types/sidecar.h"
#include "common/base/util.h"
#include "common/model/shared.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static struct schema *const schemas[] = {
	&service_def_schema, &check_def_schema, &register_request_schema,
	&acl_token_schema, &acl_policy_schema, &acl_role_schema,
	&acl_binding_rule_schema, &acl_auth_method_schema,
	&acl_login_params_schema, &acl_asked_schema, &old_acl_schema,
	&sidecar_status_schema
};

static size_t
count(const struct json *j)
{
	size_t	n = 0;

	for (; j != NULL; j = j->next)
		n += 1 + count(j->child);
	return n;
}

static void
decode(const struct json *tree, struct schema *s)
{
	const struct json	*at;
	char			 err[512];
	void			*obj = xcalloc(1, s->size);

	if (schema_json_decode(s, tree, SJ_STRICT | SJ_FOLD | SJ_DURNUM, obj,
	    err, sizeof(err), &at) == 0)
		schema_clear(s, obj);
	free(obj);
}

static void
expand_sidecar(const struct json *tree)
{
	struct service_def	 service, sidecar;
	char			 why[SIDECAR_FAULT_MAX];

	if (schema_json_decode(&service_def_schema, tree, SJ_FOLD | SJ_DURNUM,
	    &service, why, sizeof(why), NULL) == -1)
		return;
	if (shared_service_obstacle(&service) == NULL &&
	    sidecar_def_exists(&service))
		abort();
	if (sidecar_def_expand(&service, &sidecar, why) == 1 &&
	    (str_empty(sidecar.id) || str_empty(sidecar.name)))
		abort();
	schema_clear(&service_def_schema, &sidecar);
	schema_clear(&service_def_schema, &service);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct json	*tree;
	char		 err[512];
	size_t		 i, left;

	*err = '\0';
	if ((tree = syntax_parse((const char *)data, n, err, sizeof(err)))
	    == NULL) {
		if (*err == '\0')
			abort();
		return 0;
	}
	spelling_intention(tree);
	spelling_txn(tree);
	left = count(tree);
	spelling_newer(tree);
	if (count(tree) != left || (tree->child != NULL) !=
	    (tree->last != NULL))
		abort();
	(void)spelling_service(tree);
	(void)spelling_check(tree);
	for (i = 0; i < NELEM(schemas); i++)
		decode(tree, schemas[i]);
	expand_sidecar(tree);
	json_free(tree);
	return 0;
}
