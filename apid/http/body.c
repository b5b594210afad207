/*
 * JSON bodies of requests, decoded by schema or refused in Consul's words.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "apid/http/body.h"
#include "apid/http/json_errors.h"
#include "apid/http/reply.h"
#include "common/base/util.h"
#include "common/model/service_ports.h"
#include "common/types/errors.h"

#define BODY_NAME_MAX	1024	/* This is more than any valid name has. */

static const char *
blame_of(const struct request *r)
{
	return str_or(r->blame, "Request decode failed: ");
}

static const struct json *
member(const struct json *object, const char *key)
{
	const struct json *j;

	if (object == NULL || object->type != JSON_OBJECT)
		return NULL;
	for (j = object->child; j != NULL; j = j->next)
		if (strcasecmp(j->key, key) == 0)
			break;
	return j;
}

/* A registration in the catalog has its service in an object of its own. */
static void
note_name(struct request *r, const struct json *tree)
{
	const struct json *name = member(member(tree, "Service"), "Service");

	if (name == NULL)
		name = member(tree, "Name");
	if (name != NULL && name->type == JSON_STRING && r->body_name == NULL)
		r->body_name = xstrndup(str_or(name->str, ""), BODY_NAME_MAX);
}

struct json *
body_tree(struct request *r)
{
	struct json	*tree;
	char		 err[512];

	tree = syntax_parse((const char *)r->body.p, r->body.len, err,
	    sizeof(err));
	if (tree == NULL)
		reply_text(r, 400, "%s%s", blame_of(r), err);
	note_name(r, tree);
	return tree;
}

/* Returns what Consul's catalog adds to such an error. */
static const char *
error_suffix(const struct request *r, const char *err)
{
	return (strncmp(r->path, "/v1/catalog/", 12) == 0 ||
	    strncmp(r->path, "/v1/acl/", 8) == 0) &&
	    err_is_unknown_field(err, "Namespace") ?
	    " - Namespaces are a Consul Enterprise feature" : "";
}

int
tree_json(struct request *r, struct json *tree, struct schema *schema,
    unsigned flags, void *obj)
{
	const struct json	*at;
	char			 err[1024];

	if (tree->type == JSON_NULL)
		memset(obj, 0, schema->size);
	else if (not_object(schema, tree, err, sizeof(err)) ||
	    schema_json_decode(schema, tree, flags, obj, err, sizeof(err),
	    &at) == -1) {
		reply_text(r, 400, "%s%s%s", blame_of(r), err,
		    error_suffix(r, err));
		json_free(tree);
		return -1;
	}
	json_free(tree);
	return 0;
}

int
body_json(struct request *r, struct schema *schema, unsigned flags, void *obj)
{
	struct json	*tree = body_tree(r);

	return tree == NULL ? -1 : tree_json(r, tree, schema, flags, obj);
}

bool
body_ports(struct request *r, struct node_service *s)
{
	const char	*fault = service_ports_fault(s->port, &s->ports);

	if (fault != NULL) {
		reply_text(r, 400, "Invalid Service: %s", fault);
		return false;
	}
	service_ports_normalize(&s->port, &s->ports);
	return true;
}
