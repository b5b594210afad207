/*
 * The checks that stand for maintenance and its requests; see maintenance.h.
 */
#include <string.h>

#include "common/base/util.h"
#include "common/codec/json.h"
#include "common/types/maintenance.h"
#include "common/types/names.h"

#define NODE_MAINTENANCE_NOTES						\
	"Maintenance mode is enabled for this node, but no reason was "	\
	"provided. This is a default message."

char *
maintenance_check_id(const char *service_id)
{
	char	*id;

	if (str_empty(service_id))
		return xstrdup(NODE_MAINTENANCE);
	xasprintf(&id, SERVICE_MAINTENANCE "%s", service_id);
	return id;
}

char *
maintenance_request_id(const char *service_id)
{
	char	*id;

	xasprintf(&id, MAINTENANCE_REQUEST "%s", str_or(service_id, ""));
	return id;
}

char *
maintenance_wait_id(const char *service_id)
{
	char	*id;

	xasprintf(&id, MAINTENANCE_WAIT "%s", str_or(service_id, ""));
	return id;
}

static const char *
after_prefix(const char *id, const char *prefix)
{
	return id != NULL && strncmp(id, prefix, strlen(prefix)) == 0 ?
	    id + strlen(prefix) : NULL;
}

const char *
maintenance_check_target(const char *check_id)
{
	return str_equal(check_id, NODE_MAINTENANCE) ? "" :
	    after_prefix(check_id, SERVICE_MAINTENANCE);
}

const char *
maintenance_request_target(const char *check_id)
{
	return after_prefix(check_id, MAINTENANCE_REQUEST);
}

const char *
maintenance_wait_target(const char *check_id)
{
	return after_prefix(check_id, MAINTENANCE_WAIT);
}

const char *
maintenance_wait_obstacle(const struct agent_check_run *c, int64_t max_age_ns)
{
	if (maintenance_check_target(c->id) != NULL)
		return NULL;
	if (str_equal(c->status, HEALTH_CRITICAL))
		return "is critical";
	if (str_equal(c->found, HEALTH_CRITICAL))
		return "failed in its last run";
	if (str_equal(c->type, "alias") || str_equal(c->type, "container"))
		return NULL;
	if (c->result_age < 0)
		return "runs on an agent that is too old for -wait";
	if (c->result_age == 0 || c->result_age > max_age_ns)
		return str_equal(c->type, "ttl") ? "has not been updated" :
		    "has not run; -wait must exceed its interval";
	return NULL;
}

bool
maintenance_notes_parse(const char *text, struct maintenance_notes *notes)
{
	char		 err[128];
	struct json	*tree;
	bool		 valid;

	*notes = (struct maintenance_notes){ 0 };
	text = str_or(text, "");
	tree = json_parse(text, strlen(text), err, sizeof(err));
	valid = tree != NULL && schema_json_decode(&maintenance_notes_schema,
	    tree, 0, notes, err, sizeof(err), NULL) == 0;
	json_free(tree);
	return valid;
}

void
maintenance_check_init(struct health_check *c, const char *service_id,
    const char *reason)
{
	const bool	node = str_empty(service_id);

	c->check_id = maintenance_check_id(service_id);
	str_set(&c->name, node ? "Node Maintenance Mode" :
	    SERVICE_MAINTENANCE_NAME);
	str_set(&c->status, HEALTH_CRITICAL);
	if (str_empty(reason))
		reason = node ? NODE_MAINTENANCE_NOTES :
		    SERVICE_MAINTENANCE_NOTES;
	str_set(&c->notes, reason);
	str_set(&c->type, MAINTENANCE_TYPE);
	if (!node)
		str_set(&c->service_id, service_id);
}
