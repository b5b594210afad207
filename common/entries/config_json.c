/*
 * Reads a configuration entry as users write it, in JSON or HCL.  The tree is
 * first brought into the one form that the schema's decoder takes.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/codec/hcl.h"
#include "common/codec/lookalike.h"
#include "common/codec/loose.h"
#include "common/entries/config_entry.h"
#include "common/entries/config_json.h"
#include "common/entries/config_names.h"
#include "common/entries/config_validate.h"
#include "common/model/definition_file.h"
#include "common/schema/walk.h"

#define PATH_LEN	256
#define DECODE_ERROR	"1 error(s) decoding:\n\n* "
#define NEEDS_KIND	"an entry needs a Kind, such as \"service-defaults\""

struct reader {
	const char	*kind;
	struct strs	 unknown;	/* an error for each unknown key */
	char		*error;		/* the first value that does not fit */
	bool		 plain;		/* Errors are ours, and not Consul's. */
};

static void conform_struct(struct reader *, const struct schema *,
    struct json *, const char *path);

static const struct schema_field *
field_for(const struct schema *s, const char *key)
{
	for (size_t i = 0; i < s->nfields; i++)
		if (s->fields[i].len > 0 && !(s->fields[i].flags & S_NOJSON) &&
		    config_key_is(key, s->fields[i].name))
			return &s->fields[i];
	return NULL;
}

/* HCL gives one block as an object, where a list of them may be meant. */
static void
object_to_list(struct json *j)
{
	struct json *item = json_new(JSON_OBJECT, NULL, 0, NULL, 0);

	item->child = j->child;
	item->last = j->last;
	j->type = JSON_ARRAY;
	j->child = j->last = item;
}

/* HCL gives several blocks as a list, where one object may be meant. */
static void
list_to_object(struct json *j)
{
	struct json *item, *next, **end = &j->child;

	for (item = j->child; item != NULL; item = item->next)
		if (item->type != JSON_OBJECT)
			return;
	item = j->child;
	j->type = JSON_OBJECT;
	j->child = j->last = NULL;
	for (; item != NULL; item = next) {
		next = item->next;
		for (*end = item->child; *end != NULL; end = &(*end)->next)
			j->last = *end;
		item->child = item->last = item->next = NULL;
		json_free(item);
	}
}

static void
convert_list(struct json *j, enum json_type item)
{
	loose_convert(j, JSON_ARRAY);
	if (j->type == JSON_ARRAY)
		for (j = j->child; j != NULL; j = j->next)
			loose_convert(j, item);
}

/* Corrects the name and the shape of a value that no schema describes. */
static void
conform_any(const char *kind, struct json *j)
{
	enum config_shape	 shape = CONFIG_SINGLE;
	const char		*name;

	if (j->key != NULL) {
		if ((name = config_name_find(kind, j->key, &shape)) == NULL)
			return;
		json_set_key(j, name);
	}
	if (shape == CONFIG_BOOL || shape == CONFIG_NUMBER)
		loose_convert(j, shape == CONFIG_BOOL ? JSON_BOOL : JSON_NUMBER);
	else if (shape == CONFIG_STRINGS)
		convert_list(j, JSON_STRING);
	else if (shape == CONFIG_NUMBERS)
		convert_list(j, JSON_NUMBER);
	else if (shape == CONFIG_OBJECTS && j->type == JSON_OBJECT)
		object_to_list(j);
	else if (shape != CONFIG_OBJECTS && j->type == JSON_ARRAY &&
	    (j->child != NULL || shape == CONFIG_USER_MAP))
		list_to_object(j);
	if (shape != CONFIG_USER_MAP)
		for (j = j->child; j != NULL; j = j->next)
			conform_any(kind, j);
}

/* Reports a value that still has the wrong type after its conversion. */
static void
check_type(struct reader *rd, enum schema_kind kind, const struct json *j,
    const char *path)
{
	const char	*wants;
	enum json_type	 type = def_kind_json(kind, &wants);
	int64_t		 ns;
	bool		 fits = j->type == type;

	if (!rd->plain || rd->error != NULL || wants == NULL ||
	    j->type == JSON_NULL)
		return;
	if (kind == K_DUR)
		fits = fits ? dur_parse(j->str, &ns) == 0 :
		    j->type == JSON_NUMBER;
	else if ((kind == K_INT || kind == K_UINT) && j->type == JSON_STRING)
		fits = j->str[strspn(j->str, " +-0123456789")] == '\0';
	if (!fits)
		xasprintf(&rd->error, "line %u: %s is %s, but must be %s",
		    j->line, path, j->type == JSON_ARRAY ? "a list" :
		    j->type == JSON_OBJECT ? "an object" :
		    j->type == JSON_BOOL ? "a boolean" :
		    j->type == JSON_NUMBER ? "a number" :
		    kind == K_DUR ? "no duration" : "a string", wants);
}

static void
conform_scalar(struct reader *rd, enum schema_kind kind, struct json *j,
    const char *path)
{
	char	why[PATH_LEN];
	int64_t	ns;

	if (rd->error != NULL)
		return;
	if (kind == K_STR)
		loose_convert(j, JSON_STRING);
	else if (kind == K_BOOL)
		loose_convert(j, JSON_BOOL);
	else if (kind == K_INT || kind == K_UINT || kind == K_DOUBLE)
		loose_convert(j, JSON_NUMBER);
	else if (kind == K_DUR)		/* text with a unit, or nanoseconds */
		loose_value(j, JSON_NUMBER);
	check_type(rd, kind, j, path);
	if (rd->error != NULL)
		return;
	if (kind == K_STR && j->type == JSON_OBJECT)
		xasprintf(&rd->error, DECODE_ERROR "'%s' expected type "
		    "'string', got unconvertible type 'map[string]interface "
		    "{}', value: 'map[%s]'", path, j->child ? "..." : "");
	else if ((kind == K_INT || kind == K_UINT) && j->type == JSON_STRING)
		j->type = JSON_NUMBER;	/* the decoder also takes "" and " 1" */
	else if (kind == K_DUR && j->type == JSON_STRING &&
	    dur_parse(j->str, &ns) == -1) {
		dur_fault(j->str, why, sizeof(why));
		xasprintf(&rd->error, DECODE_ERROR "error decoding '%s': %s",
		    path, why);
	}
}

static void
conform_value(struct reader *rd, enum schema_kind kind,
    const struct schema *sub, struct json *j, const char *path)
{
	bool	is_struct = kind == K_STRUCT || kind == K_PTR;
	char	here[PATH_LEN];
	size_t	i = 0;

	if (kind == K_LIST && j->type == JSON_OBJECT)
		object_to_list(j);
	else if (kind == K_STRS)
		loose_convert(j, JSON_ARRAY);
	else if ((is_struct || kinds[kind].shape == SHAPE_MAP) &&
	    j->type == JSON_ARRAY)
		list_to_object(j);
	if (!is_struct && kinds[kind].shape == SHAPE_VALUE) {
		conform_scalar(rd, kind, j, path);
		return;
	}
	check_type(rd, kind, j, path);
	if (is_struct) {
		conform_struct(rd, sub, j, path);
		return;
	}
	for (struct json *c = j->child; c != NULL; c = c->next) {
		if (c->key != NULL)
			(void)snprintf(here, sizeof(here), "%.200s[%.40s]",
			    path, c->key);
		else
			(void)snprintf(here, sizeof(here), "%.200s[%zu]", path,
			    i++);
		conform_value(rd, kinds[kind].elem, sub, c, here);
	}
}

/* Another partition is refused, because its objects are not the local ones. */
static void
check_partition(struct reader *rd, const struct json *j, const char *path)
{
	if (j->type != JSON_NULL && (j->type != JSON_STRING ||
	    strcmp(str_or(j->str, "default"), "default") != 0))
		errors_add(&rd->unknown, "invalid config key \"%s\", "
		    "partitions are a consul enterprise feature", path);
}

static void
conform_struct(struct reader *rd, const struct schema *s, struct json *j,
    const char *path)
{
	const struct schema_field	*f;
	char				 here[PATH_LEN];

	if (j->type != JSON_OBJECT)
		return;
	for (struct json *c = j->child; c != NULL; c = c->next) {
		f = field_for(s, c->key);
		(void)snprintf(here, sizeof(here), "%.180s%s%.64s", path,
		    *path != '\0' ? "." : "", f != NULL ? f->name : c->key);
		if (config_key_is(c->key, "Partition"))
			check_partition(rd, c, here);
		else if (f == NULL)
			errors_add(&rd->unknown, "invalid config key \"%s\"%s",
			    here, config_key_is(c->key, "Namespace") ?
			    ", namespaces are a consul enterprise feature" :
			    lookalike_suffix(c->key));
		if (rd->plain && rd->error == NULL && rd->unknown.n > 0)
			xasprintf(&rd->error, "line %u: %s", c->line,
			    rd->unknown.item[0]);
		if (f == NULL)
			continue;
		json_set_key(c, f->name);
		/* The decoder would keep the last value, and lose a rule. */
		if (rd->error == NULL && str_equal(rd->kind, KIND_INTENTIONS) &&
		    (*path != '\0' || f->kind == K_LIST) &&
		    json_get(j, f->name) != c)
			xasprintf(&rd->error, "%s'%s' is given more than once; "
			    "write all rules in one flat list",
			    rd->plain ? "" : DECODE_ERROR, here);
		if (f->kind == K_ANY)
			conform_any(rd->kind, c);
		else
			conform_value(rd, f->kind, f->sub, c, here);
	}
}

static char *
read_struct(struct reader rd, struct schema *s, struct json *tree, void *obj)
{
	char	why[512];

	conform_struct(&rd, s, tree, "");
	if (rd.error == NULL)
		rd.error = errors_join(&rd.unknown);
	strs_clear(&rd.unknown);
	if (rd.error == NULL && schema_json_decode(s, tree, SJ_DURNUM |
	    (rd.plain ? 0 : SJ_FOLD), obj, why, sizeof(why), NULL) == -1)
		rd.error = xstrdup(why);
	return rd.error;
}

char *
config_struct_from_json(struct schema *s, struct json *tree, void *obj)
{
	return read_struct((struct reader){ .kind = "", .plain = true }, s,
	    tree, obj);
}

/* ---- kinds whose fields are not known ---- */

static bool
ends_with(const char *s, const char *suffix)
{
	size_t n = strlen(s), m = strlen(suffix);

	return n >= m && strcmp(s + n - m, suffix) == 0;
}

/* Durations are stored as numbers, or Consul could not decode the entry. */
static void
convert_durations(struct json *j)
{
	char	text[32];
	int64_t	ns;

	for (j = j->child; j != NULL; j = j->next) {
		convert_durations(j);
		if (j->type != JSON_STRING || j->key == NULL ||
		    !(ends_with(j->key, "Duration") ||
		    ends_with(j->key, "Timeout") ||
		    ends_with(j->key, "Interval")) ||
		    dur_parse(j->str, &ns) == -1)
			continue;
		(void)snprintf(text, sizeof(text), "%lld", (long long)ns);
		json_set_str(j, text);
		j->type = JSON_NUMBER;
	}
}

static char *
read_opaque(const char *kind, struct json *tree, struct config_entry *e)
{
	const struct schema_field	*f;
	struct wbuf			 w;
	struct rbuf			 r;
	char				*error = NULL;

	for (struct json *c = tree->child; c != NULL; c = c->next) {
		if ((f = field_for(config_kind(kind)->schema, c->key)) != NULL)
			json_set_key(c, f->name);
		conform_any(kind, c);
	}
	convert_durations(tree);
	wb_init(&w, 0);
	any_from_json(tree, &w);
	rb_init(&r, w.p, w.len);
	if (config_entry_decode(kind, &r, e) == -1)
		error = xstrdup(r.err);
	wb_free(&w);
	return error;
}

static char *
read_entry(struct json *tree, struct config_entry *e, bool plain)
{
	const struct config_kind	*k;
	const struct json		*kind;
	char				*error;

	memset(e, 0, sizeof(*e));
	if (tree->type != JSON_OBJECT && tree->type != JSON_NULL) {
		xasprintf(&error, "'' expected a map, got '%s'",
		    tree->type == JSON_ARRAY ? "slice" :
		    json_type_name(tree->type));
		return error;
	}
	if ((kind = json_get(tree, "Kind")) == NULL &&
	    (kind = json_get(tree, "kind")) == NULL)
		return xstrdup(plain ? NEEDS_KIND : "Payload does not contain "
		    "a kind/Kind key at the top level");
	if (kind->type != JSON_STRING)
		return xstrdup(plain ? NEEDS_KIND :
		    "Kind value in payload is not a string");
	if ((k = config_kind(kind->str))->name == NULL) {
		xasprintf(&error, ERR_CONFIG_KIND "%s", kind->str);
		return error;
	}
	if (config_kind_opaque(k))
		return read_opaque(k->name, tree, e);
	if ((error = read_struct((struct reader){ .kind = k->name,
	    .plain = plain }, k->schema, tree, e)) != NULL)
		return error;
	str_set(&e->kind, k->name);
	if (config_is(e, KIND_MESH))
		str_set(&e->name, KIND_MESH);
	else if (config_is(e, KIND_PROXY_DEFAULTS))
		str_set(&e->name, PROXY_DEFAULTS_NAME);
	return NULL;
}

char *
config_entry_from_json(struct json *tree, struct config_entry *e)
{
	return read_entry(tree, e, false);
}

char *
config_entry_from_file(struct json *tree, struct config_entry *e)
{
	return read_entry(tree, e, true);
}

char *
config_entry_from_text(const char *text, struct config_entry *e)
{
	char		 why[512], *error;
	struct json	*tree = hcl_parse(text, strlen(text), why, sizeof(why));

	memset(e, 0, sizeof(*e));
	if (tree == NULL)
		return xstrdup(why);
	error = config_entry_from_json(tree, e);
	json_free(tree);
	return error;
}
