/*
 * The commands for key history: kv history, rollback, purge-history and
 * retention.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/utf8.h"
#include "common/base/util.h"
#include "common/types/key_history.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/lib/unchanged.h"

#define VALUE_SHOWN	40	/* bytes of a value in the table */
#define TIME_TEXT	32
#define EXIT_INCOMPLETE	2	/* a rollback may have missed keys */

/*
 * Parses the options and returns the only argument, without a leading slash.
 * Only a prefix can be empty.  Returns NULL with *rc set if the command ends.
 */
static const char *
key_argument(struct ctl *c, const struct opt *own, const bool *is_prefix,
    int argc, char **argv, int *rc)
{
	const char	*key;
	int		 a;

	if ((a = options(c, own, argc, argv, rc)) == -1)
		return NULL;
	*rc = 1;
	if (argc - a > 1) {
		fprintf(stderr, "Too many arguments (expected 1, got %d)\n",
		    argc - a);
		return NULL;
	}
	key = a < argc ? argv[a] + strspn(argv[a], "/") : NULL;
	if (is_prefix != NULL && *is_prefix) {
		if (key == NULL)
			fprintf(stderr, "Error! Missing PREFIX argument; use / "
			    "for all keys\n");
	} else if (str_empty(key)) {
		fprintf(stderr, "Error! Missing KEY argument\n");
		return NULL;
	}
	return key;
}

/* Returns the path and the target's query, which the caller frees. */
static char *
path_of(const struct ctl *c, const char *endpoint, const char *key)
{
	char		*query = query_of(c);
	struct wbuf	 b;

	wb_init(&b, 0);
	wb_printf(&b, "/v1/disco/kv/%s", endpoint);
	wb_escaped(&b, key, ":/");
	wb_str(&b, query);
	free(query);
	return wb_detach_str(&b);
}

static void
add_number(char **path, const char *name, uint64_t n)
{
	char	text[24];

	snprintf(text, sizeof(text), "%llu", (unsigned long long)n);
	add_param(path, name, text);
}

/* Sends a write and frees the path.  Returns 1 (true), 0 (false) or -1. */
static int
send_write(struct ctl *c, const char *method, char *path, const char *what)
{
	struct answer	ans;
	int		rc;

	if ((rc = request(c, method, path, NULL, what, &ans)) == 0) {
		rc = strncmp(ans.body, "true", 4) == 0;
		answer_free(&ans);
	}
	free(path);
	return rc;
}

static int
read_versions(struct ctl *c, const char *key, struct answer *ans)
{
	char	*path = path_of(c, "history/", key);
	int	 rc;

	rc = request(c, "GET", path, NULL, "reading the key's history", ans);
	free(path);
	return rc;
}

/* Lists the keys with history.  If what is NULL, it prints no error. */
static int
read_keys(struct ctl *c, const char *prefix, const char *what,
    struct answer *ans)
{
	char	*path = path_of(c, "history/", prefix);
	int	 rc;

	add_param(&path, "recurse", "");
	rc = request(c, "GET", path, NULL, what, ans);
	free(path);
	return rc;
}

static const char *
prefix_text(const char *prefix)
{
	return *prefix != '\0' ? prefix : "/";
}

static const struct json *
first_row(const struct answer *ans)
{
	return ans->json != NULL ? ans->json->child : NULL;
}

static bool
is_set(const struct json *version, const char *field)
{
	const struct json	*j = json_get(version, field);

	return j != NULL && j->type == JSON_BOOL && j->truth;
}

/* ---- history ---- */

/* Appends the start of a value's first line, in quotes. */
static void
put_value(struct wbuf *b, const struct json *version)
{
	size_t	 len, n = 0;
	char	*value = key_value(version, &len);

	while (n < len && n < VALUE_SHOWN && (unsigned char)value[n] >= ' ')
		n++;
	n = utf8_good(value, n);
	wb_u8(b, '"');
	terminal_text(b, value, n);
	wb_u8(b, '"');
	if (n < len)
		wb_printf(b, "... (%zu bytes)", len);
	free(value);
}

static const char *
time_text(const struct json *row, char when[TIME_TEXT])
{
	const char	*at = text_of(row, "Time");

	if (strlen(at) < 19 || strncmp(at, "0001", 4) == 0)
		return "-";
	snprintf(when, TIME_TEXT, "%.10s %.8s UTC", at, at + 11);
	return when;
}

static const char *
author_text(const struct json *row)
{
	return *text_of(row, "Author") != '\0' ? text_of(row, "Author") : "-";
}

static void
add_version(struct table *t, const struct json *version)
{
	char		 when[TIME_TEXT], *value;
	struct wbuf	 b;

	wb_init(&b, 0);
	if (is_set(version, "Deleted"))
		wb_str(&b, "deleted");
	else
		put_value(&b, version);
	if (is_set(version, "Current"))
		wb_str(&b, " (current)");
	value = wb_detach_str(&b);
	table_row(t, "%s\t%s\t%s\t%s", text_of(version, "ModifyIndex"),
	    time_text(version, when), author_text(version), value);
	free(value);
}

static void
print_versions(const struct answer *ans)
{
	struct table	*t = table_new(TABLE_GAP);

	table_row(t, "Index\tTime\tAuthor\tValue");
	for (const struct json *v = first_row(ans); v != NULL; v = v->next)
		add_version(t, v);
	table_print(t, stdout);
	table_free(t);
}

static uint64_t
index_of(const struct json *version)
{
	return strtoull(text_of(version, "ModifyIndex"), NULL, 10);
}

/* Prints the whole value of one version, and returns the exit status. */
static int
print_version(const struct ctl *c, const struct answer *ans, uint64_t index)
{
	const struct json	*v = first_row(ans);
	char			*value;
	size_t			 len;

	while (v != NULL && index_of(v) != index)
		v = v->next;
	if (v == NULL || is_set(v, "Deleted")) {
		fprintf(stderr, "Error! The key's history has no value with "
		    "index %llu\n", (unsigned long long)index);
		return 1;
	}
	if (json_wanted(c)) {
		print_json(v);
		return 0;
	}
	value = key_value(v, &len);
	print_bytes(value, len);
	printf("\n");
	free(value);
	return 0;
}

/* Prints the keys that have history, and returns the exit status. */
static int
list_keys(struct ctl *c, const char *prefix)
{
	struct answer	 ans;
	struct table	*t;

	if (read_keys(c, prefix, "listing the keys with history", &ans) == -1)
		return 1;
	if (json_wanted(c))
		print_json(ans.json);
	else {
		t = table_new(TABLE_GAP);
		table_row(t, "Key\tState");
		for (const struct json *k = first_row(&ans); k != NULL;
		    k = k->next)
			table_row(t, "%s\t%s", text_of(k, "Key"),
			    is_set(k, "Deleted") ? "deleted" : "exists");
		table_print(t, stdout);
		table_free(t);
	}
	answer_free(&ans);
	return 0;
}

int
cmd_kv_history(struct ctl *c, int argc, char **argv)
{
	uint64_t		 index = 0;
	bool			 recurse = false;
	const struct opt	 own[] = {
		{ "index", OPT_UINT, &index, "<uint>",
		  "Print the whole value of the version with this index.",
		  NULL },
		{ "recurse", OPT_FLAG, &recurse, NULL,
		  "List the keys with this prefix that have history, including "
		  "deleted ones.", NULL },
		{ 0 }
	};
	struct answer		 ans;
	const char		*key;
	int			 rc;

	if ((key = key_argument(c, own, &recurse, argc, argv, &rc)) == NULL)
		return rc;
	if (recurse && index != 0) {
		fprintf(stderr, "Error! Specify -index or -recurse, not "
		    "both\n");
		return 1;
	}
	if (recurse)
		return list_keys(c, key);
	if (read_versions(c, key, &ans) == -1)
		return 1;
	rc = 0;
	if (index != 0)
		rc = print_version(c, &ans, index);
	else if (json_wanted(c))
		print_json(ans.json);
	else
		print_versions(&ans);
	answer_free(&ans);
	return rc;
}

/* ---- rollback ---- */

/* Prints the keys of a plan, and returns how many of them it writes. */
static size_t
print_steps(const struct json *plan)
{
	struct table	*t = table_new(TABLE_GAP);
	const char	*reason;
	size_t		 writes = 0;

	table_row(t, "Key\tAction");
	for (const struct json *k = first_of(json_get(plan, "Keys")); k != NULL;
	    k = k->next) {
		reason = text_of(k, "Reason");
		table_row(t, "%s\t%s%s%s", text_of(k, "Key"),
		    text_of(k, "Action"), *reason != '\0' ? ": " : "", reason);
		writes += strcmp(text_of(k, "Action"), STEP_SKIP) != 0;
	}
	if (first_of(json_get(plan, "Keys")) != NULL)
		table_print(t, stdout);
	table_free(t);
	return writes;
}

static void
print_changes(const struct json *plan)
{
	struct table	*t = table_new(TABLE_GAP);
	char		 when[TIME_TEXT];

	table_row(t, "Time\tAuthor\tDeleted\tReplaced\tUndo with");
	for (const struct json *x = first_of(json_get(plan, "Changes"));
	    x != NULL; x = x->next)
		table_row(t, "%s\t%s\t%s\t%s\t-index=%lld", time_text(x, when),
		    author_text(x), text_of(x, "Deleted"),
		    text_of(x, "Replaced"), number_of(x, "Index") - 1);
	if (first_of(json_get(plan, "Changes")) != NULL) {
		printf("%sThe latest and the largest changes:\n",
		    first_of(json_get(plan, "Keys")) != NULL ? "\n" : "");
		table_print(t, stdout);
		printf("\n");
	}
	table_free(t);
}

/* Returns the exit status. */
static int
carry_out(struct ctl *c, const char *prefix, const struct json *plan,
    size_t writes)
{
	char	*path = path_of(c, "rollback/", prefix);
	bool	 incomplete = is_set(plan, "Incomplete");
	int	 rc;

	add_param(&path, "recurse", "");
	add_param(&path, "index", text_of(plan, "Version"));
	add_param(&path, "cas", text_of(plan, "ID"));
	if ((rc = send_write(c, "PUT", path, "rolling back the keys")) == 0)
		fprintf(stderr, "Error! Nothing was rolled back: the keys have "
		    "just changed; check the new plan and try again\n");
	if (rc != 1)
		return 1;
	printf("%sRolled back %zu key%s to index %s%s\n",
	    incomplete ? "" : "Success! ", writes, writes == 1 ? "" : "s",
	    text_of(plan, "Version"),
	    incomplete ? ", but others may be missing or newer" : "");
	return incomplete ? EXIT_INCOMPLETE : 0;
}

/* Shows the plan, carries it out if yes is set, and returns the exit status. */
static int
roll_back_tree(struct ctl *c, const char *prefix, uint64_t index, bool yes)
{
	char		*path = path_of(c, "rollback/", prefix);
	const char	*version;
	struct answer	 ans;
	size_t		 writes;
	int		 rc;

	add_param(&path, "recurse", "");
	if (index != 0)
		add_number(&path, "index", index);
	rc = request(c, "GET", path, NULL, "planning the rollback", &ans);
	free(path);
	if (rc == -1)
		return 1;
	version = text_of(ans.json, "Version");
	writes = print_steps(ans.json);
	if (!yes)
		print_changes(ans.json);
	fflush(stdout);
	for (const struct json *w = first_of(json_get(ans.json, "Warnings"));
	    w != NULL; w = w->next)
		fprintf(stderr, "Warning: %s\n", str_or(w->str, ""));
	if (*text_of(ans.json, "Refusal") != '\0') {
		fprintf(stderr, "Error! Cannot roll back %s: %s\n",
		    prefix_text(prefix), text_of(ans.json, "Refusal"));
		rc = 1;
	} else if (writes == 0) {
		printf("There is nothing to write for index %s.\n", version);
		rc = yes && is_set(ans.json, "Incomplete") ? EXIT_INCOMPLETE : 0;
	} else if (yes)
		rc = carry_out(c, prefix, ans.json, writes);
	else
		printf("Nothing was changed. To roll back %zu key%s, repeat "
		    "the command with -index=%s -yes.\n", writes,
		    writes == 1 ? "" : "s", version);
	answer_free(&ans);
	return rc;
}

/* Finds the newest previous value.  Prints an error if there is none. */
static bool
find_previous(struct ctl *c, const char *key, uint64_t *index,
    uint64_t *current)
{
	const struct json	*v;
	struct answer		 ans;

	if (read_versions(c, key, &ans) == -1)
		return false;
	for (v = first_row(&ans); v != NULL && *index == 0; v = v->next)
		if (is_set(v, "Current"))
			*current = index_of(v);
		else if (!is_set(v, "Deleted"))
			*index = index_of(v);
	answer_free(&ans);
	if (*index == 0)
		fprintf(stderr, "Error! The history of %s has no previous "
		    "value\n", key);
	return *index != 0;
}

int
cmd_kv_rollback(struct ctl *c, int argc, char **argv)
{
	uint64_t		 index = 0, current = 0;
	bool			 recurse = false, yes = false;
	const struct opt	 own[] = {
		{ "index", OPT_UINT, &index, "<uint>",
		  "Restore the version with this index, or with -recurse the "
		  "values that the keys had at this index. Default: undo the "
		  "latest change.", NULL },
		{ "recurse", OPT_FLAG, &recurse, NULL,
		  "Roll back all keys with this prefix in one transaction.",
		  NULL },
		{ "yes", OPT_FLAG, &yes, NULL,
		  "Apply a rollback with -recurse. Without this option, "
		  "only its plan is shown.", NULL },
		{ 0 }
	};
	const char		*key;
	char			*path;
	bool			 cas;
	int			 rc;

	if ((key = key_argument(c, own, &recurse, argc, argv, &rc)) == NULL)
		return rc;
	if (recurse)
		return roll_back_tree(c, key, index, yes);
	/* Another write would change which value is the previous one. */
	cas = index == 0;
	if (cas && !find_previous(c, key, &index, &current))
		return 1;
	path = path_of(c, "rollback/", key);
	add_number(&path, "index", index);
	if (cas)
		add_number(&path, "cas", current);
	rc = send_write(c, "PUT", path, "rolling back the key");
	if (rc == 1)
		printf("Success! Rolled back %s to index %llu\n", key,
		    (unsigned long long)index);
	else if (rc == 0)
		fprintf(stderr, "Error! Did not roll back %s: it has just "
		    "changed; check its history and try again\n", key);
	return rc != 1;
}

/* ---- purge-history ---- */

static void
report_not_purged(struct ctl *c, const char *key, bool recurse)
{
	struct answer	ans = { 0 };

	fprintf(stderr, "Error! Nothing was purged: there is no history for "
	    "%s: %s\n", recurse ? "keys with prefix" : "key", prefix_text(key));
	if (!recurse && read_keys(c, key, NULL, &ans) == 0 &&
	    first_row(&ans) != NULL)
		print_hint(c, "keys with that prefix have history. To purge "
		    "all of them, add -recurse.");
	else
		print_hint(c, "list the keys that have history with \"discoctl "
		    "kv history -recurse /\".");
	answer_free(&ans);
}

int
cmd_kv_purge_history(struct ctl *c, int argc, char **argv)
{
	bool			 recurse = false;
	const struct opt	 own[] = {
		{ "recurse", OPT_FLAG, &recurse, NULL,
		  "Purge the history of all keys with this prefix.", NULL },
		{ 0 }
	};
	const char		*key;
	char			*path;
	int			 rc;

	if ((key = key_argument(c, own, &recurse, argc, argv, &rc)) == NULL)
		return rc;
	path = path_of(c, "history/", key);
	if (recurse)
		add_param(&path, "recurse", "");
	rc = send_write(c, "DELETE", path, "purging the history");
	if (rc == 1)
		printf("Success! Purged the history of %s: %s\n",
		    recurse ? "keys with prefix" : "key", prefix_text(key));
	else if (rc == 0)
		report_not_purged(c, key, recurse);
	return rc != 1;
}

/* ---- retention ---- */

/* Names a rule that keeps history for some or all keys with the prefix. */
static void
hint_remaining_rule(struct ctl *c, const char *prefix)
{
	const char	*other, *found = NULL;
	struct answer	 ans;

	if (request_target(c, "GET", "/v1/disco/kv/retention", NULL, NULL,
	    &ans) == -1)
		return;
	for (const struct json *r = first_row(&ans); r != NULL; r = r->next) {
		other = text_of(r, "Prefix");
		if (strncmp(other, prefix, strlen(other)) == 0 ||
		    strncmp(other, prefix, strlen(prefix)) == 0)
			found = other;
	}
	if (found != NULL)
		print_hint(c, "the rule for \"%s\" still keeps history under "
		    "that prefix; see \"discoctl kv retention list\".",
		    prefix_text(found));
	answer_free(&ans);
}

static bool
has_rule(struct ctl *c, const char *prefix, const struct key_retention *limits)
{
	struct answer	ans;
	int64_t		age;
	bool		found = false;

	if (request_target(c, "GET", "/v1/disco/kv/retention", NULL, NULL,
	    &ans) == -1)
		return false;
	for (const struct json *r = first_row(&ans); r != NULL; r = r->next)
		found |= strcmp(text_of(r, "Prefix"), prefix) == 0 &&
		    (uint64_t)number_of(r, "Versions") == limits->versions &&
		    (uint64_t)number_of(r, "MaxBytes") == limits->max_bytes &&
		    dur_parse(text_of(r, "MaxAge"), &age) == 0 &&
		    age == limits->max_age;
	answer_free(&ans);
	return found;
}

/* Sets a rule, or deletes it if limits is NULL.  Returns the exit status. */
static int
change_rule(struct ctl *c, const struct opt *own,
    const struct key_retention *limits, int argc, char **argv)
{
	static const bool	 is_prefix = true;
	const char		*prefix;
	char			*path, age[32];
	int			 rc;
	bool			 existed;

	if ((prefix = key_argument(c, own, &is_prefix, argc, argv, &rc)) ==
	    NULL)
		return rc;
	existed = limits != NULL && has_rule(c, prefix, limits);
	path = path_of(c, "retention", "");
	add_param(&path, "prefix", prefix);
	if (limits != NULL) {
		add_number(&path, "versions", limits->versions);
		add_number(&path, "max-bytes", limits->max_bytes);
		add_param(&path, "max-age",
		    dur_format(limits->max_age, age, sizeof(age)));
	}
	rc = send_write(c, limits != NULL ? "PUT" : "DELETE", path,
	    "changing the retention rule");
	if (rc == -1)
		return 1;
	if (rc == 1)
		printf("Success! %s the retention rule for prefix: %s\n",
		    limits != NULL ? "Set" : "Deleted", prefix_text(prefix));
	else
		fprintf(stderr, "Error! Nothing was deleted: there is no "
		    "retention rule for prefix: %s\n", prefix_text(prefix));
	if (rc == 1 && existed)
		puts(NOTHING_CHANGED);
	fflush(stdout);
	if (limits == NULL)
		hint_remaining_rule(c, prefix);
	return rc != 1;
}

int
cmd_kv_retention_set(struct ctl *c, int argc, char **argv)
{
	struct key_retention	limits = {
		.versions = RETENTION_VERSIONS, .max_age = RETENTION_AGE,
		.max_bytes = RETENTION_BYTES
	};
	const struct opt	own[] = {
		{ "max-age", OPT_DUR, &limits.max_age, "<duration>",
		  "Keep a version for this long after it was replaced. "
		  "Default: 720h (30 days).", NULL },
		{ "max-bytes", OPT_UINT, &limits.max_bytes, "<uint>",
		  "Limit the history of all keys with the prefix to this many "
		  "bytes. Default: 8388608 (8 MiB).", NULL },
		{ "versions", OPT_UINT, &limits.versions, "<uint>",
		  "Keep this many previous versions of each key. Default: 10.",
		  NULL },
		{ 0 }
	};

	return change_rule(c, own, &limits, argc, argv);
}

int
cmd_kv_retention_delete(struct ctl *c, int argc, char **argv)
{
	return change_rule(c, NULL, NULL, argc, argv);
}

static void
print_rules(const struct answer *ans)
{
	struct table	*t = table_new(TABLE_GAP);

	table_row(t, "Prefix\tVersions\tMaxAge\tMaxBytes\tUsedBytes");
	for (const struct json *r = first_row(ans); r != NULL; r = r->next)
		table_row(t, "%s\t%s\t%s\t%s\t%s",
		    prefix_text(text_of(r, "Prefix")), text_of(r, "Versions"),
		    text_of(r, "MaxAge"), text_of(r, "MaxBytes"),
		    text_of(r, "UsedBytes"));
	table_print(t, stdout);
	table_free(t);
}

int
cmd_kv_retention_list(struct ctl *c, int argc, char **argv)
{
	struct answer	ans;
	int		rc;

	if (!options_only(c, NULL, argc, argv, &rc))
		return rc;
	if (request_target(c, "GET", "/v1/disco/kv/retention", NULL,
	    "listing the retention rules", &ans) == -1)
		return 1;
	if (json_wanted(c))
		print_json(ans.json);
	else
		print_rules(&ans);
	answer_free(&ans);
	return 0;
}
