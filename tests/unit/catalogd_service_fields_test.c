/*
 * Each field of a service must reach every form that a service has.  A failure
 * names the field and the place that lacks it.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/api/request.h"
#include "catalogd/server/rpc/catalog.h"
#include "common/model/definition.h"
#include "common/subscribe/subscribe.h"
#include "tests/unit/service_fields.h"

static void
put_json(struct wbuf *w, struct schema *schema, const void *obj)
{
	struct jw	*jw = jw_new(false);

	schema_json_encode(schema, obj, jw);
	wb_str(w, jw_text(jw, NULL));
	jw_free(jw);
}

static void
through_definition(const struct node_service *s, struct wbuf *w)
{
	struct service_def	def;
	struct node_service	resolved;

	schema_convert(&service_def_schema, &def, &node_service_schema, s);
	str_set(&def.name, s->service);
	service_def_resolve(&def, &resolved);
	put_json(w, &node_service_schema, &resolved);
	schema_clear(&node_service_schema, &resolved);
	schema_clear(&service_def_schema, &def);
}

static void
through_agent(const struct node_service *s, struct wbuf *w)
{
	struct agent_service	shown;

	agent_service_of(s, &shown);
	put_json(w, &agent_service_schema, &shown);
	schema_clear(&agent_service_schema, &shown);
}

static void
through_hash(const struct node_service *s, struct wbuf *w)
{
	struct agent_service	shown;

	agent_service_of(s, &shown);
	wb_u64(w, content_hash(&shown, "1.8.7"));
	schema_clear(&agent_service_schema, &shown);
}

static void
through_catalog(const struct node_service *s, struct wbuf *w)
{
	struct node		node = { 0 };
	struct service_node	row;

	service_node_of(&row, &node, s);
	put_json(w, &service_node_schema, &row);
}

static void
through_stream(const struct node_service *s, struct wbuf *w)
{
	struct check_service_node	row = { .service = *s };

	subscribe_put_instance(w, UPDATE_REGISTER, &row);
}

#define NOTE	" LocallyRegisteredAsSidecar "
#define INDEXES	" CreateIndex ModifyIndex "

static const struct place {
	const char	 *name;
	void		(*write)(const struct node_service *, struct wbuf *);
	const char	 *exceptions;	/* between spaces */
} places[] = {
	{ "SERVICE_DEF", through_definition, NOTE INDEXES },
	{ "AGENT_SERVICE", through_agent, NOTE INDEXES },
	{ "content_hash()", through_hash, NOTE INDEXES },
	{ "service_node_of()", through_catalog, NOTE },
	{ "the stream", through_stream, "" }
};

static bool
reaches(const struct place *place, const struct schema_field *f)
{
	struct node_service	s = { .kind = xstrdup("connect-proxy") };
	struct wbuf		before, after;
	bool			changed;

	wb_init(&before, 0);
	wb_init(&after, 0);
	place->write(&s, &before);
	sample_field(f, &s);
	place->write(&s, &after);
	changed = before.len != after.len ||
	    memcmp(before.p, after.p, after.len) != 0;
	wb_free(&before);
	wb_free(&after);
	schema_clear(&node_service_schema, &s);
	return changed;
}

static void
check_field(const struct place *place, const struct schema_field *f)
{
	char	*word;
	bool	 expected;

	xasprintf(&word, " %s ", f->name);
	expected = strstr(place->exceptions, word) == NULL;
	free(word);
	ck_assert_msg(reaches(place, f) == expected, "%s %s the field %s",
	    place->name, expected ? "lacks" : "needs no exception for",
	    f->name);
}

START_TEST(each_field_reaches_each_place)
{
	const struct schema	*s = &node_service_schema;

	for (size_t i = 0; i < s->nfields; i++)
		for (size_t k = 0; k < NELEM(places); k++)
			if ((s->fields[i].flags & S_UNKNOWN) == 0)
				check_field(&places[k], &s->fields[i]);
}
END_TEST

UNIT_MAIN("catalogd_service_fields",
    each_field_reaches_each_place)
