/*
 * config write | read | list | delete: configuration entries.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/stamp.h"
#include "common/base/util.h"
#include "common/entries/config_entry.h"
#include "common/filter/filter.h"
#include "common/response/consul_version.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/object_text.h"

#define KIND_OPTION(to)	{ "kind", OPT_STR, to, "<kind>",		\
	"The kind of entry, such as service-defaults.", NULL }
#define NAME_OPTION(to)	{ "name", OPT_STR, to, "<name>",		\
	"The name of the entry.", NULL }
#define CAS_OPTIONS(to)							\
	{ "cas", OPT_FLAG, &(to)->wanted, NULL, "Change the entry only if " \
	    "its ModifyIndex equals -modify-index.", NULL },		\
	{ "modify-index", OPT_UINT, &(to)->index, "<index>", "The index " \
	    "for -cas. With 0, the entry must not exist yet.", NULL }

struct cas {
	bool		wanted;
	uint64_t	index;
};

static bool
is_given(const char *value, const char *option)
{
	if (str_empty(value))
		fprintf(stderr, "Must specify the -%s parameter\n", option);
	return !str_empty(value);
}

/* kind, name and cas may be NULL.  The caller frees the path. */
static char *
entry_path(const struct ctl *ctl, const char *kind, const char *name,
    const struct cas *cas)
{
	char *query = query_of(ctl), *path, number[24];
	char *k = escape(str_or(kind, "")), *n = escape(str_or(name, ""));

	xasprintf(&path, "/v1/config%s%s%s%s%s", kind != NULL ? "/" : "", k,
	    name != NULL ? "/" : "", n, query);
	if (cas != NULL && cas->wanted) {
		(void)snprintf(number, sizeof(number), "%llu",
		    (unsigned long long)cas->index);
		add_param(&path, "cas", number);
	}
	free(n);
	free(k);
	free(query);
	return path;
}

/* Like request(), but frees the path and what. */
static int
ask(struct ctl *ctl, const char *method, char *path, const char *body,
    char *what, struct answer *a)
{
	int rc = request(ctl, method, path, body, what, a);

	free(what);
	free(path);
	return rc;
}

/* Returns the exit status for the response to a write, and frees it. */
static int
report(struct answer *a, const char *done, const char *not_done,
    const char *kind, const char *name)
{
	bool failed = strncmp(a->body, "false", strlen("false")) == 0;

	fprintf(failed ? stderr : stdout, "Config entry %s: %s/%s\n",
	    failed ? not_done : done, kind, str_or(name, ""));
	answer_free(a);
	return failed;
}

/* Returns false after printing why the file is not an entry. */
static bool
load_entry(const char *file, struct config_entry *e)
{
	struct json	*tree;
	char		*source, *text, *error;
	size_t		 len;

	xasprintf(&source, "%s%s", strcmp(file, "-") == 0 ? "" : "@", file);
	text = text_of_argument(source, &len, "Failed to load data:");
	free(source);
	if (text == NULL)
		return false;
	if (strlen(text) != len)
		error = xstrdup("it contains a NUL byte");
	else if ((tree = object_text_parse(text, &error)) != NULL) {
		error = config_entry_from_json(tree, e);
		json_free(tree);
	}
	free(text);
	if (error == NULL)
		return true;
	fprintf(stderr, "Failed to decode config entry input: %s\n", error);
	free(error);
	return false;
}

static int
write_entry(struct ctl *ctl, const struct config_entry *e,
    const struct cas *cas)
{
	struct jw	*jw = jw_new(false);
	struct answer	 a;
	char		*text;
	int		 rc;

	jw_follow(jw, consul_version_minor(stamp_version()));
	config_entry_to_json(e, jw);
	xasprintf(&text, "writing config entry %s/%s", e->kind,
	    str_or(e->name, ""));
	rc = ask(ctl, "PUT", entry_path(ctl, NULL, NULL, cas),
	    jw_text(jw, NULL), text, &a);
	jw_free(jw);
	if (rc == -1 || report(&a, "written", "not updated", e->kind, e->name))
		return 1;
	if ((text = config_entry_warning(e)) != NULL && advice_wanted(ctl))
		fprintf(stderr, "Warning: %s\n", text);
	free(text);
	return 0;
}

int
cmd_config_write(struct ctl *ctl, int argc, char **argv)
{
	struct cas		cas = { 0 };
	const struct opt	opts[] = { CAS_OPTIONS(&cas), { 0 } };
	struct config_entry	e = { 0 };
	int			first, status;

	if ((first = options(ctl, opts, argc, argv, &status)) == -1)
		return status;
	if (argc - first != 1) {
		fprintf(stderr, "Must provide exactly one positional argument "
		    "to specify the config entry to write\n");
		return 1;
	}
	if (!load_entry(argv[first], &e))
		return 1;
	status = write_entry(ctl, &e, &cas);
	schema_clear(&config_entry_schema, &e);
	return status;
}

int
cmd_config_read(struct ctl *ctl, int argc, char **argv)
{
	const char		*kind = NULL, *name = NULL;
	const struct opt	 opts[] = {
		KIND_OPTION(&kind), NAME_OPTION(&name), { 0 }
	};
	struct answer		 a;
	char			*what;
	int			 status;

	if (!options_only(ctl, opts, argc, argv, &status))
		return status;
	if (!is_given(kind, "kind") || !is_given(name, "name"))
		return 1;
	xasprintf(&what, "reading config entry %s/%s", kind, name);
	if (ask(ctl, "GET", entry_path(ctl, kind, name, NULL), NULL, what,
	    &a) == -1)
		return 1;
	print_json(a.json);
	answer_free(&a);
	return 0;
}

/* Returns 1 if the entry matches, 0 if not, and -1 after printing an error. */
static int
match_entry(const struct filter *filter, struct json *tree)
{
	struct config_entry	 e = { 0 };
	char			*error = config_entry_from_json(tree, &e);
	int			 rc = error == NULL &&
	    filter_begin(filter, 1, 0) && filter_match(filter, &e);

	if (error != NULL || filter_ran_out(filter)) {
		fprintf(stderr, "Cannot apply -filter: %s\n",
		    str_or(error, FILTER_TOO_MUCH));
		rc = -1;
	}
	free(error);
	schema_clear(&config_entry_schema, &e);
	return rc;
}

/* The filter, which may be NULL, runs here because agents may ignore it. */
static int
list_entries(struct ctl *ctl, const char *kind, const struct filter *filter)
{
	struct answer	 a;
	struct table	*t;
	char		*what;
	int		 rc = 1;

	xasprintf(&what, "listing config entries for kind \"%s\"", kind);
	if (ask(ctl, "GET", entry_path(ctl, kind, NULL, NULL), NULL, what,
	    &a) == -1)
		return 1;
	t = table_new(TABLE_GAP);
	/* The mesh entry has no name but that of its kind. */
	for (struct json *e = a.json != NULL ? a.json->child : NULL;
	    e != NULL && rc != -1; e = e->next)
		if (filter == NULL || (rc = match_entry(filter, e)) == 1)
			table_row(t, "%s", str_or(text_of(e, "Name"), kind));
	if (rc != -1)
		table_show(t, ctl, "Name");
	table_free(t);
	answer_free(&a);
	return rc == -1;
}

int
cmd_config_list(struct ctl *ctl, int argc, char **argv)
{
	const char		*kind = NULL, *text = NULL;
	const struct opt	 opts[] = {
		KIND_OPTION(&kind),
		{ "filter", OPT_STR, &text, "<expression>",
		  "List only the entries that match this expression.", NULL },
		{ 0 }
	};
	struct filter		*filter = NULL;
	char			*why;
	int			 status;

	if (!options_only(ctl, opts, argc, argv, &status))
		return status;
	if (!is_given(kind, "kind"))
		return 1;
	if (!str_empty(text) &&
	    (filter = filter_new(&config_entry_schema, text, &why)) == NULL) {
		fprintf(stderr, "Invalid -filter: %s\n", why);
		free(why);
		return 1;
	}
	status = list_entries(ctl, kind, filter);
	filter_free(filter);
	return status;
}

static int
delete_entry(struct ctl *ctl, const char *kind, const char *name,
    const struct cas *cas)
{
	struct answer	 a;
	char		*what;

	if (!is_given(kind, "kind") || !is_given(name, "name"))
		return 1;
	xasprintf(&what, "deleting config entry %s/%s", kind, name);
	if (ask(ctl, "DELETE", entry_path(ctl, kind, name, cas), NULL, what,
	    &a) == -1)
		return 1;
	return report(&a, "deleted", "not deleted", kind, name);
}

/* A file need not name an entry that is the only one of its kind. */
static const char *
stored_name(const struct config_entry *e)
{
	if (config_is(e, KIND_PROXY_DEFAULTS))
		return PROXY_DEFAULTS_NAME;
	return config_is(e, KIND_MESH) ? KIND_MESH : e->name;
}

int
cmd_config_delete(struct ctl *ctl, int argc, char **argv)
{
	const char		*kind = NULL, *name = NULL, *file = NULL;
	struct cas		 cas = { 0 };
	const struct opt	 opts[] = {
		KIND_OPTION(&kind), NAME_OPTION(&name), CAS_OPTIONS(&cas),
		{ "filename", OPT_STR, &file, "<file>",
		  "Take the kind and the name from this file.", NULL },
		{ 0 }
	};
	struct config_entry	 e = { 0 };
	int			 status;

	if (!options_only(ctl, opts, argc, argv, &status))
		return status;
	if (str_empty(file))
		return delete_entry(ctl, kind, name, &cas);
	if (!str_empty(kind) || !str_empty(name)) {
		fprintf(stderr, "Specify either -filename, or -kind and -name\n");
		return 1;
	}
	if (!load_entry(file, &e))
		return 1;
	status = delete_entry(ctl, e.kind, stored_name(&e), &cas);
	schema_clear(&config_entry_schema, &e);
	return status;
}
