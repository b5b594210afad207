/*
 * Reads of the service mesh's data over HTTP; see mesh.h.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discoctl/lib/installation.h"
#include "discoctl/lib/mesh.h"

#define MALFORMED	"the agent's response is malformed"
/* The agent checks the token again only when a wait for a certificate ends. */
#define LEAF_WAIT	"10s"

char *
mesh_request(struct ctl *c, const char *method, const char *path,
    const char *body, struct answer *answer)
{
	char *error;

	if (request_any(c, method, path, body, NULL, answer) == -1)
		return xstrdup("cannot reach the agent");
	if (answer->status == 200)
		return NULL;
	error = xstrndup(answer->body, strcspn(answer->body, "\n"));
	installation_translate(&error);
	return error;
}

char *
mesh_decode(struct schema *schema, const struct json *json, void *obj)
{
	char reason[256], *error = NULL;

	if (json == NULL)
		return xstrdup(MALFORMED);
	if (schema_json_decode(schema, json, SJ_DURNUM, obj, reason,
	    sizeof(reason), NULL) == -1)
		xasprintf(&error, MALFORMED ": %s", reason);
	return error;
}

/* Appends the elements of a JSON array, or of null, to a list of that schema. */
static char *
decode_list(struct schema *schema, const struct json *array, void *list)
{
	const struct json	*item;
	char			*error = NULL;

	if (array == NULL ||
	    (array->type != JSON_ARRAY && array->type != JSON_NULL))
		return xstrdup(MALFORMED);
	for (item = array->child; item != NULL && error == NULL;
	    item = item->next)
		error = mesh_decode(schema, item, vec_add(list, schema->size));
	return error;
}

/* Returns the path of the request, which the caller frees. */
static char *
path_of(const struct feed_request *request)
{
	static const struct { const char *before, *after; } paths[] = {
		[FEED_ROOTS] = { "/v1/agent/connect/ca/roots", "" },
		[FEED_LEAF] = { "/v1/agent/connect/ca/leaf/", "" },
		[FEED_INTENTIONS] = {
		    "/v1/connect/intentions/match?by=destination&name=", "" },
		[FEED_CHAIN] = { "/v1/discovery-chain/", "?catch-all" },
		[FEED_SERVICE] = { "/v1/health/connect/", "" },
		[FEED_PROTOCOL] = { "/v1/discovery-chain/", "?catch-all" },
		[FEED_QUERY] = { "/v1/query/", "/execute?connect=true" },
		[FEED_POLICY] = { VIRTUAL_PATH "?source=", "" },
		[FEED_ADDRESS] = { VIRTUAL_PATH "?address=", "" }
	};
	char	*name, *path, index[24];

	name = escape(request->kind == FEED_ROOTS ? "" : request->name);
	xasprintf(&path, "%s%s%s", paths[request->kind].before, name,
	    paths[request->kind].after);
	free(name);
	if (!str_empty(request->datacenter))
		add_param(&path, request->kind == FEED_CHAIN ? "compile-dc" :
		    "dc", request->datacenter);
	if (request->target != NULL && !str_empty(request->target->filter))
		add_param(&path, "filter", request->target->filter);
	if (request->kind == FEED_ADDRESS && !str_empty(request->caller))
		add_param(&path, "caller", request->caller);
	if (request->allow_stale && request->kind != FEED_LEAF)
		add_param(&path, "stale", "");
	if (request->consistent)
		add_param(&path, "consistent", "");
	if (request->index > 0) {
		snprintf(index, sizeof(index), "%" PRIu64, request->index);
		add_param(&path, "index", index);
		if (request->kind == FEED_LEAF)
			add_param(&path, "wait", LEAF_WAIT);
	}
	return path;
}

static char *
decode(const struct feed_request *request, const struct json *json,
    struct mesh_result *result)
{
	switch (request->kind) {
	case FEED_ROOTS:
		return mesh_decode(&ca_roots_schema, json, &result->roots);
	case FEED_LEAF:
		return mesh_decode(&issued_cert_schema, json, &result->leaf);
	case FEED_INTENTIONS:
		return decode_list(&intention_schema,
		    json_get(json, request->name),
		    &result->intentions.intentions);
	case FEED_CHAIN:
	case FEED_PROTOCOL:
		return mesh_decode(&chain_response_schema, json,
		    &result->chain);
	case FEED_SERVICE:
		return decode_list(&check_service_node_schema, json,
		    &result->instances.nodes);
	case FEED_POLICY:
	case FEED_ADDRESS:
		return mesh_decode(&virtual_response_schema, json,
		    &result->virtuals);
	case FEED_QUERY:
		break;
	}
	return mesh_decode(&query_execute_response_schema, json,
	    &result->instances);
}

static void
read_once(struct ctl *c, const struct feed_request *request,
    struct mesh_result *result)
{
	struct answer	 answer;
	char		*path = path_of(request);

	memset(result, 0, sizeof(*result));
	result->error = mesh_request(c, "GET", path, NULL, &answer);
	if (result->error == NULL)
		result->error = decode(request, answer.json, result);
	result->index = answer.index;
	answer_free(&answer);
	free(path);
}

/*
 * The API has no route for the default policy, so this checks a source that no
 * intention names.  A wildcard can decide instead, but then it also decides for
 * every caller that the default would apply to.
 */
static void
read_default(struct ctl *c, const struct feed_request *request,
    struct mesh_result *result)
{
	struct intention_allowed	 check = { 0 };
	struct answer			 answer;
	char				*path, nobody[37];

	uuid_make(nobody);
	path = xstrdup("/v1/connect/intentions/check");
	add_param(&path, "source", nobody);
	add_param(&path, "destination", request->name);
	if (!str_empty(request->datacenter))
		add_param(&path, "dc", request->datacenter);
	result->error = mesh_request(c, "GET", path, NULL, &answer);
	if (result->error == NULL)
		result->error = mesh_decode(&intention_allowed_schema,
		    answer.json, &check);
	result->default_allow = check.allowed;
	answer_free(&answer);
	free(path);
}

void
mesh_read(struct ctl *c, const struct feed_request *request,
    struct mesh_result *result)
{
	struct feed_request	 again = *request;
	struct mesh_result	 later;

	read_once(c, request, result);
	if (result->error != NULL || request->kind != FEED_INTENTIONS)
		return;
	read_default(c, request, result);
	if (result->error != NULL || !result->default_allow)
		return;
	/* A wildcard that is newer than the list is not the default. */
	again.index = 0;
	read_once(c, &again, &later);
	if (later.error != NULL)
		str_set(&result->error, later.error);
	else if (later.index != result->index)
		str_set(&result->error, "the intentions changed meanwhile");
	mesh_result_clear(&later);
}

void
mesh_result_clear(struct mesh_result *result)
{
	free(result->error);
	schema_clear(&ca_roots_schema, &result->roots);
	schema_clear(&issued_cert_schema, &result->leaf);
	schema_clear(&indexed_intentions_schema, &result->intentions);
	schema_clear(&chain_response_schema, &result->chain);
	schema_clear(&query_execute_response_schema, &result->instances);
	schema_clear(&virtual_response_schema, &result->virtuals);
	memset(result, 0, sizeof(*result));
}
