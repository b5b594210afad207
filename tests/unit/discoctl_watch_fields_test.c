/*
 * A watch must pass on each field that the HTTP API has for an instance.
 */
#include <stdlib.h>
#include <string.h>

#include "common/types/rpc.h"
#include "discoctl/lib/api_json.h"
#include "tests/unit/service_fields.h"

/* Returns what a watch prints for the instance.  The caller frees it. */
static char *
watched(const struct check_service_node *row)
{
	struct jw	*jw = jw_new(false);
	struct json	*tree;
	const char	*body;
	char		*text, err[128];
	size_t		 len;

	jw_arr(jw);
	schema_json_encode(&check_service_node_schema, row, jw);
	jw_end_arr(jw);
	body = jw_text(jw, &len);
	tree = json_parse(body, len, err, sizeof(err));
	ck_assert_ptr_nonnull(tree);
	text = shape_text(WATCH_SERVICE, tree, NULL, false);
	json_free(tree);
	jw_free(jw);
	return text;
}

/* The part is a struct with that schema inside the row. */
static void
check_fields(struct check_service_node *row, struct schema *s, void *part)
{
	char	*before = watched(row), *after;

	for (size_t i = 0; i < s->nfields; i++) {
		if (s->fields[i].flags & S_NOJSON)
			continue;
		sample_field(&s->fields[i], part);
		after = watched(row);
		ck_assert_msg(strcmp(before, after) != 0,
		    "a watch lacks the field %s", s->fields[i].name);
		free(after);
		schema_clear(s, part);
	}
	free(before);
}

START_TEST(a_watch_has_each_field_of_the_service_and_its_node)
{
	struct check_service_node	row = { 0 };

	check_fields(&row, &node_service_schema, &row.service);
	check_fields(&row, &node_schema, &row.node);
}
END_TEST

UNIT_MAIN("discoctl_watch_fields",
    a_watch_has_each_field_of_the_service_and_its_node)
