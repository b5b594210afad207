/*
 * The schemas of key history, and the validation of a retention rule.
 */
#include <stddef.h>
#include <string.h>

#include "common/base/util.h"
#include "common/types/key_history.h"

SCHEMA_DEFINE(key_retention, KEY_RETENTION)
SCHEMA_DEFINE(key_retention_request, KEY_RETENTION_REQUEST)
SCHEMA_DEFINE(key_retention_list, KEY_RETENTION_LIST)
SCHEMA_DEFINE(key_version, KEY_VERSION)
SCHEMA_DEFINE(key_version_list, KEY_VERSION_LIST)
SCHEMA_DEFINE(recorded_key, RECORDED_KEY)
SCHEMA_DEFINE(recorded_key_list, RECORDED_KEY_LIST)
SCHEMA_DEFINE(key_rollback_request, KEY_ROLLBACK_REQUEST)
SCHEMA_DEFINE(key_rollback_result, KEY_ROLLBACK_RESULT)
SCHEMA_DEFINE(tree_plan_request, TREE_PLAN_REQUEST)
SCHEMA_DEFINE(tree_rollback_request, TREE_ROLLBACK_REQUEST)
SCHEMA_DEFINE(tree_step, TREE_STEP)
SCHEMA_DEFINE(tree_change, TREE_CHANGE)
SCHEMA_DEFINE(tree_plan, TREE_PLAN)
SCHEMA_DEFINE(key_purge_request, KEY_PURGE_REQUEST)

const char *
key_retention_error(const struct key_retention *r)
{
	const char	*prefix = str_or(r->prefix, "");

	if (prefix[0] == '/' || strlen(prefix) > RETENTION_PREFIX_MAX)
		return "the prefix must have at most 1024 bytes, and must not "
		    "start with a slash";
	if (r->versions < 1 || r->versions > RETENTION_VERSIONS_MAX)
		return "versions must be between 1 and 100";
	if (r->max_age < RETENTION_AGE_MIN)
		return "max-age must be at least 1s";
	if (r->max_bytes < RETENTION_BYTES_MIN ||
	    r->max_bytes > RETENTION_TOTAL_BYTES)
		return "max-bytes must be between 4096 and 134217728";
	return NULL;
}
