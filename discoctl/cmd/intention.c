/*
 * intention create | check | get | list | match | delete.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "common/base/duration.h"
#include "common/base/stamp.h"
#include "common/base/util.h"
#include "common/response/consul_version.h"
#include "common/schema/walk.h"
#include "common/types/intention.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/lib/ctl.h"

#define ROUTE		"/v1/connect/intentions"
#define STATUS_ERROR	2	/* of "check", where 1 means denied */

static const struct opt no_options[] = { { 0 } };

/* tail follows the route, and is escaped here.  The caller frees the path. */
static char *
path_of(const struct ctl *ctl, const char *tail)
{
	char *query = query_of(ctl), *escaped = escape(tail), *path;

	xasprintf(&path, ROUTE "%s%s%s", *tail != '\0' ? "/" : "", escaped,
	    query);
	free(escaped);
	free(query);
	return path;
}

static char *
path_of_pair(const struct ctl *ctl, const char *tail, const char *source,
    const char *destination)
{
	char *path = path_of(ctl, tail);

	add_param(&path, "source", source);
	add_param(&path, "destination", destination);
	return path;
}

/* Like request(), but frees the path. */
static int
ask(struct ctl *ctl, const char *method, char *path, const char *body,
    const char *what, struct answer *a)
{
	int rc = request(ctl, method, path, body, what, a);

	free(path);
	return rc;
}

static const struct json *
first_item(const struct json *list)
{
	return list != NULL ? list->child : NULL;
}

/* Drops the only namespace from "default/web". */
static const char *
plain_name(const char *name)
{
	static const char prefix[] = "default/";

	return strncmp(name, prefix, strlen(prefix)) == 0 ?
	    name + strlen(prefix) : name;
}

/*
 * Fetches the list into a, and points *found at the intention between the
 * services, or at NULL.  Servers of every version have this route.
 */
static int
find_pair(struct ctl *ctl, const char *source, const char *destination,
    struct answer *a, const struct json **found)
{
	const struct json *x;

	if (ask(ctl, "GET", path_of(ctl, ""), NULL, "listing intentions",
	    a) == -1)
		return -1;
	for (x = first_item(a->json); x != NULL; x = x->next)
		if (strcmp(text_of(x, "SourceName"), plain_name(source)) == 0 &&
		    strcasecmp(text_of(x, "DestinationName"),
		    plain_name(destination)) == 0 &&
		    *text_of(x, "SourcePeer") == '\0' &&
		    *text_of(x, "SourceSamenessGroup") == '\0')
			break;
	*found = x;
	return 0;
}

/* Finds the intention that an ID or two names give, or says why it cannot. */
static const struct json *
find_argument(struct ctl *ctl, int argc, char **argv, struct answer *a)
{
	const struct json *x;

	if (argc == 1)
		return ask(ctl, "GET", path_of(ctl, argv[0]), NULL,
		    "reading the intention", a) == -1 ? NULL : a->json;
	if (argc != 2) {
		fprintf(stderr, "Error: command requires exactly 1 or 2 "
		    "arguments\n");
		return NULL;
	}
	if (find_pair(ctl, argv[0], argv[1], a, &x) == -1)
		return NULL;
	if (x == NULL) {
		fprintf(stderr, "Intention not found with source \"%s\" and "
		    "destination \"%s\"\n", argv[0], argv[1]);
		answer_free(a);
	}
	return x;
}

/* The path by which an intention can be changed: its ID, or its names. */
static char *
path_of_stored(const struct ctl *ctl, const struct json *x)
{
	return *text_of(x, "ID") != '\0' ? path_of(ctl, text_of(x, "ID")) :
	    path_of_pair(ctl, "exact", text_of(x, "SourceName"),
	    text_of(x, "DestinationName"));
}

/* ---- create ---- */

/* Returns true if the destination's intentions are managed by their names. */
static bool
is_by_name(const struct json *list, const char *destination)
{
	for (const struct json *x = first_item(list); x != NULL; x = x->next)
		if (*text_of(x, "ID") == '\0' &&
		    strcasecmp(text_of(x, "DestinationName"), destination) == 0)
			return true;
	return false;
}

static int
create(struct ctl *ctl, const struct intention *x, bool replace)
{
	const char		*source = str_or(x->source_name, "");
	const char		*destination = str_or(x->destination_name, "");
	const struct json	*old;
	struct answer		 list, a;
	struct jw		*jw;
	char			*path, *name, *what;
	bool			 put, exists;
	int			 rc;

	if (find_pair(ctl, source, destination, &list, &old) == -1)
		return 1;
	exists = old != NULL;
	replace = replace && exists;
	put = replace || (!exists && is_by_name(list.json, destination));
	path = replace ? path_of_stored(ctl, old) : put ?
	    path_of_pair(ctl, "exact", source, destination) : path_of(ctl, "");
	answer_free(&list);
	xasprintf(&name, "%s => %s (%s)", source, destination,
	    str_or(x->action, ""));
	xasprintf(&what, "%s intention \"%s\"", replace ? "replacing" :
	    "creating", name);
	jw = jw_new(false);
	schema_json_encode(&intention_schema, x, jw);
	rc = ask(ctl, put ? "PUT" : "POST", path, jw_text(jw, NULL), what, &a);
	if (rc == 0 && !replace)
		printf("Created: %s\n", name);
	if (rc == 0)
		answer_free(&a);
	else if (exists && !replace)
		print_hint(ctl, "an intention from %s to %s already exists. "
		    "Use -replace to change it.", source, destination);
	jw_free(jw);
	free(what);
	free(name);
	return rc == 0 ? 0 : 1;
}

static int
create_from_file(struct ctl *ctl, const char *file, bool replace)
{
	struct intention	 x;
	struct json		*tree;
	char			*source, *text, why[512];
	size_t			 len;
	int			 status = 1;

	xasprintf(&source, "@%s", file);
	text = text_of_argument(source, &len, "Error:");
	free(source);
	if (text == NULL)
		return 1;
	if ((tree = json_parse(text, len, why, sizeof(why))) == NULL ||
	    schema_json_decode(&intention_schema, tree, SJ_FOLD | SJ_STRICT, &x,
	    why, sizeof(why), NULL) == -1)
		fprintf(stderr, "Error: cannot read %s: %s\n", file, why);
	else {
		status = create(ctl, &x, replace);
		schema_clear(&intention_schema, &x);
	}
	json_free(tree);
	free(text);
	return status;
}

static int
create_from_names(struct ctl *ctl, char **names, bool deny,
    const struct strs *meta, bool replace)
{
	struct intention	x = { 0 };
	int			status;

	str_set(&x.source_name, plain_name(names[0]));
	str_set(&x.destination_name, plain_name(names[1]));
	str_set(&x.source_type, "consul");
	str_set(&x.action, deny ? "deny" : "allow");
	for (size_t i = 0; i < meta->n; i++) {
		size_t	 n = strcspn(meta->item[i], "=");
		char	*key = xstrndup(meta->item[i], n);

		strmap_put(&x.meta, key,
		    meta->item[i] + n + (meta->item[i][n] != '\0'));
		free(key);
	}
	status = create(ctl, &x, replace);
	schema_clear(&intention_schema, &x);
	return status;
}

int
cmd_intention_create(struct ctl *ctl, int argc, char **argv)
{
	bool			allow = false, deny = false, files = false;
	bool			replace = false;
	struct strs		meta = { 0 };
	const struct opt	opts[] = {
		{ "allow", OPT_FLAG, &allow, NULL,
		    "Allow the connections. This is the default.", NULL },
		{ "deny", OPT_FLAG, &deny, NULL,
		    "Deny the connections.", NULL },
		{ "file", OPT_FLAG, &files, NULL, "Read each argument as a "
		    "JSON file with one intention.", NULL },
		{ "meta", OPT_PAIRS, &meta, "<key=value>", "Store this "
		    "metadata with the intention.", NULL },
		{ "replace", OPT_FLAG, &replace, NULL, "Replace an existing "
		    "intention between these services.", NULL },
		{ 0 }
	};
	int			first, status;

	if ((first = options_data(ctl, opts, 2, argc, argv, &status)) == -1) {
		strs_clear(&meta);
		return status;
	}
	status = 1;
	if (allow && deny)
		fprintf(stderr, "Only one of -allow or -deny may be "
		    "specified.\n");
	else if (files && first < argc)
		for (status = 0; first < argc && status == 0; first++)
			status = create_from_file(ctl, argv[first], replace);
	else if (argc - first != 2)
		fprintf(stderr, "Error: Must specify two arguments: source and "
		    "destination\n");
	else
		status = create_from_names(ctl, argv + first, deny, &meta,
		    replace);
	strs_clear(&meta);
	return status;
}

/* ---- the other commands ---- */

int
cmd_intention_check(struct ctl *ctl, int argc, char **argv)
{
	const struct json	*allowed;
	struct answer		 a;
	int			 first, status;

	if ((first = options_data(ctl, no_options, 2, argc, argv,
	    &status)) == -1)
		return status == 0 ? 0 : STATUS_ERROR;
	if (argc - first != 2) {
		fprintf(stderr, "Error: command requires exactly two "
		    "arguments: src and dst\n");
		return STATUS_ERROR;
	}
	if (ask(ctl, "GET", path_of_pair(ctl, "check", argv[first],
	    argv[first + 1]), NULL, "checking the connection", &a) == -1)
		return STATUS_ERROR;
	allowed = a.json != NULL ? json_get(a.json, "Allowed") : NULL;
	status = allowed != NULL && allowed->truth ? 0 : 1;
	puts(status == 0 ? "Allowed" : "Denied");
	answer_free(&a);
	return status;
}

static void
add_time(struct table *t, const char *label, const char *text)
{
	struct gotime	when;
	struct tm	tm;
	time_t		seconds;
	char		day[32], hour[32];

	if (time_parse(text, &when) == -1 || gotime_ns(&when) == 0)
		return;
	seconds = (time_t)(gotime_ns(&when) / NS_PER_S);
	if (localtime_r(&seconds, &tm) != NULL &&
	    strftime(day, sizeof(day), "%A, %d-%b", &tm) > 0 &&
	    strftime(hour, sizeof(hour), "%T %Z", &tm) > 0)
		table_row(t, "%s:\t%s-%02d %s", label, day, tm.tm_year % 100,
		    hour);
}

int
cmd_intention_get(struct ctl *ctl, int argc, char **argv)
{
	static const char *const	 optional[] = {
		"Action", "ID", "Description"
	};
	const struct json		*x, *meta;
	struct answer			 a;
	struct table			*t;
	int				 first, status;

	if ((first = options_names(ctl, no_options, argc, argv, &status)) == -1)
		return status;
	if ((x = find_argument(ctl, argc - first, argv + first, &a)) == NULL)
		return 1;
	t = table_new(TABLE_GAP);
	table_row(t, "Source:\t%s", text_of(x, "SourceName"));
	table_row(t, "Destination:\t%s", text_of(x, "DestinationName"));
	for (size_t i = 0; i < NELEM(optional); i++)
		if (*text_of(x, optional[i]) != '\0')
			table_row(t, "%s:\t%s", optional[i],
			    text_of(x, optional[i]));
	for (meta = first_item(json_get(x, "Meta")); meta != NULL;
	    meta = meta->next)
		table_row(t, "Meta[%s]:\t%s", str_or(meta->key, ""),
		    str_or(meta->str, ""));
	add_time(t, "Created At", text_of(x, "CreatedAt"));
	table_print(t, stdout);
	table_free(t);
	answer_free(&a);
	return 0;
}

static void
show_list(const struct ctl *ctl, const struct json *list)
{
	struct table	*t = table_new(TABLE_GAP);

	table_row(t, "ID\tSource\tAction\tDestination\tPrecedence");
	for (const struct json *x = first_item(list); x != NULL; x = x->next)
		table_row(t, "%s\t%s\t%s\t%s\t%lld", text_of(x, "ID"),
		    text_of(x, "SourceName"), text_of(x, "Action"),
		    text_of(x, "DestinationName"), number_of(x, "Precedence"));
	table_show(t, ctl, NULL);
	table_free(t);
}

int
cmd_intention_list(struct ctl *ctl, int argc, char **argv)
{
	struct answer	a;
	int		status;

	if (!options_only(ctl, no_options, argc, argv, &status))
		return status;
	if (ask(ctl, "GET", path_of(ctl, ""), NULL, "listing intentions",
	    &a) == -1)
		return 1;
	show_list(ctl, a.json);
	answer_free(&a);
	return 0;
}

int
cmd_intention_match(struct ctl *ctl, int argc, char **argv)
{
	bool			 source = false, destination = false;
	const struct opt	 opts[] = {
		{ "destination", OPT_FLAG, &destination, NULL, "Match the "
		    "service as a destination. This is the default.", NULL },
		{ "source", OPT_FLAG, &source, NULL,
		    "Match the service as a source.", NULL },
		{ 0 }
	};
	const struct json	*x;
	struct answer		 a;
	char			*path;
	int			 first, status;

	if ((first = options(ctl, opts, argc, argv, &status)) == -1)
		return status;
	if (argc - first != 1 || (source && destination)) {
		fprintf(stderr, "Error: %s\n", argc - first != 1 ? "command "
		    "requires exactly one argument: src or dst" : "only one of "
		    "-source or -destination may be specified");
		return 1;
	}
	path = path_of(ctl, "match");
	add_param(&path, "by", source ? "source" : "destination");
	add_param(&path, "name", argv[first]);
	if (ask(ctl, "GET", path, NULL, "matching intentions", &a) == -1)
		return 1;
	if (json_wanted(ctl))
		show_list(ctl, first_item(a.json));
	else
		for (x = first_item(first_item(a.json)); x != NULL; x = x->next)
			printf("%s => %s (%s)\n", text_of(x, "SourceName"),
			    text_of(x, "DestinationName"),
			    str_or(text_of(x, "Action"), "HTTP permissions"));
	answer_free(&a);
	return 0;
}

/* Returns the path to delete, or NULL after an error.  The caller frees it. */
static char *
path_to_delete(struct ctl *ctl, int argc, char **argv)
{
	const struct json	*x;
	struct answer		 found;
	char			*path;

	if (argc == 2 &&
	    consul_version_has(stamp_version(), CONSUL_DELETE_IF_PRESENT)) {
		if (find_pair(ctl, argv[0], argv[1], &found, &x) == -1)
			return NULL;
	} else if ((x = find_argument(ctl, argc, argv, &found)) == NULL)
		return NULL;
	/* An ACL may hide the intention, so the servers must decide. */
	path = x != NULL ? path_of_stored(ctl, x) :
	    path_of_pair(ctl, "exact", argv[0], argv[1]);
	answer_free(&found);
	return path;
}

int
cmd_intention_delete(struct ctl *ctl, int argc, char **argv)
{
	struct answer		 a;
	char			*path;
	int			 first, status;

	if ((first = options_names(ctl, no_options, argc, argv, &status)) == -1)
		return status;
	if ((path = path_to_delete(ctl, argc - first, argv + first)) == NULL ||
	    ask(ctl, "DELETE", path, NULL, "deleting the intention", &a) == -1)
		return 1;
	answer_free(&a);
	puts("Intention deleted.");
	return 0;
}
