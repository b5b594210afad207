/*
 * kv import: all entries are looked at before the first is written, so that a
 * file with a fault in it leaves nothing behind.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/charset.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/model/lease.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/cmd/kv_write.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/progress.h"

/* In any spelling: the API's answers can be imported, too. */
static const struct json *
member(const struct json *e, const char *name)
{
	const struct json	*m;

	for (m = e->child; m != NULL; m = m->next)
		if (strcasecmp(m->key, name) == 0 && m->type != JSON_NULL)
			return m;
	return NULL;
}

static const char *
member_text(const struct json *e, const char *name)
{
	const struct json	*m = member(e, name);

	return m != NULL ? str_or(m->str, "") : "";
}

/* ---- looking ---- */

static int
bad_type(const struct json *at, const char *name, const char *wants)
{
	fprintf(stderr, "Cannot unmarshal data: line %u, column %u: %s%s"
	    "expected %s, got %s%s\n", at->line, at->col, name,
	    *name != '\0' ? ": " : "", wants, at->type == JSON_NUMBER ? "" :
	    "a value of type ", at->type == JSON_NUMBER ? at->str :
	    json_type_name(at->type));
	return -1;
}

static bool
is_uint(const struct json *m)
{
	if (m->type != JSON_NUMBER ||
	    m->str[strspn(m->str, "0123456789")] != '\0')
		return false;
	errno = 0;
	(void)strtoull(m->str, NULL, 10);
	return errno == 0;
}

static int
check_types(const struct json *e)
{
	static const char *const	 texts[] = {
		"key", "value", "namespace", "ttl"
	};
	const struct json		*m;
	size_t				 i;

	if (e->type != JSON_OBJECT)
		return bad_type(e, "",
		    "an object such as {\"key\": \"a\", \"value\": \"eA==\"}");
	for (i = 0; i < NELEM(texts); i++)
		if ((m = member(e, texts[i])) != NULL &&
		    m->type != JSON_STRING)
			return bad_type(m, texts[i], "a string");
	if ((m = member(e, "flags")) != NULL && !is_uint(m))
		return bad_type(m, "flags", "a non-negative integer");
	return 0;
}

/* The value of an entry, for the caller to free; NULL: it is no base64. */
static uint8_t *
value_of(const struct json *e, size_t *len)
{
	const char	*text = member_text(e, "value");
	size_t		 max = strlen(text) / 4 * 3 + 1;
	uint8_t		*value = xmalloc(max);
	int		 n = base64_decode(text, value, max);

	if (n == -1) {
		free(value);
		return NULL;
	}
	*len = (size_t)n;
	return value;
}

/* Returns what is wrong with the entry's TTL, or NULL. */
static const char *
entry_ttl_fault(const struct json *e)
{
	int64_t	ns;

	if (member(e, "ttl") == NULL)
		return NULL;
	return ttl_fault(dur_parse(member_text(e, "ttl"), &ns) == 0 ? ns : 0);
}

/* 0, or -1: said why not. */
static int
check_one(const struct json *e)
{
	const char	*key, *ns, *fault;
	uint8_t		*value;
	size_t		 len;

	if (check_types(e) == -1)
		return -1;
	key = member_text(e, "key");
	ns = member_text(e, "namespace");
	value = value_of(e, &len);
	free(value);
	if (*key == '\0')
		fprintf(stderr, "Error! Nothing was imported: line %u: the "
		    "entry has no key\n", e->line);
	else if (*ns != '\0' && strcmp(ns, "default") != 0)
		fprintf(stderr, "Error! Nothing was imported: line %u: key %s "
		    "is in namespace %s, but disco has no namespaces; remove "
		    "\"namespace\" and give the key a unique name\n", e->line,
		    key, ns);
	else if ((fault = entry_ttl_fault(e)) != NULL)
		fprintf(stderr, "Error! Nothing was imported: line %u: key %s: "
		    "%s\n", e->line, key, fault);
	else if (value == NULL)
		fprintf(stderr, "Error base 64 decoding value for key %s: "
		    "illegal base64 data at input byte %zu\n", key,
		    base64_bad_at(member_text(e, "value")));
	else
		return 0;
	return -1;
}

/* ---- writing ---- */

/* Joins them with one slash, unless the prefix is empty.  The caller frees. */
static char *
prefixed(const char *prefix, const char *key)
{
	size_t	 n;
	char	*joined;

	prefix += strspn(prefix, "/");
	for (n = strlen(prefix); n > 0 && prefix[n - 1] == '/'; n--)
		continue;
	if (n == 0)
		return xstrdup(key);
	xasprintf(&joined, "%.*s/%s", (int)n, prefix, key + strspn(key, "/"));
	return joined;
}

/* 0, or -1: said why not. */
static int
import_one(struct ctl *c, const char *prefix, const struct json *e)
{
	char		*key = prefixed(prefix, member_text(e, "key"));
	const char	*flags = member_text(e, "flags");
	size_t		 len = 0;
	uint8_t		*value = value_of(e, &len);
	struct answer	 a;
	struct key_write w = { .key = key, .value = value, .len = len };
	char		*params, *what;
	int		 rc = -1;

	if (*flags == '\0' || strcmp(flags, "0") == 0)
		params = xstrdup("");
	else
		xasprintf(&params, "flags=%s", flags);
	xasprintf(&what, "Error! Failed writing data for key %s", key);
	w.params = params;
	w.ttl = str_or(member_text(e, "ttl"), NULL);
	if (send_key_write(c, &w, what, &a) == 0) {
		printf("Imported: %s\n", key);
		answer_free(&a);
		rc = 0;
	}
	free(what);
	free(params);
	free(key);
	free(value);
	return rc;
}

static const char *
kind_of(const struct json *j)
{
	switch (j->type) {
	case JSON_OBJECT:
		return "object";
	case JSON_STRING:
		return "string";
	case JSON_NUMBER:
		return "number";
	default:
		return "bool";
	}
}

/* NULL: said why there is none. */
static struct json *
read_entries(const char *arg)
{
	struct json	*tree;
	char		*data, err[256];
	size_t		 len;
	unsigned	 odd;

	if ((data = list_of_argument(arg, &len, "Error!")) == NULL)
		return NULL;
	data = text_take(data, &len, &odd);
	if (odd > 0) {
		fprintf(stderr, "Error! Nothing was imported: line %u: "
		    TEXT_ODD "\n", odd);
		free(data);
		return NULL;
	}
	tree = json_parse(data, len, err, sizeof(err));
	free(data);
	if (tree == NULL)
		fprintf(stderr, "Cannot unmarshal data: %s\n", err);
	else if (tree->type != JSON_ARRAY && tree->type != JSON_NULL) {
		fprintf(stderr, "Cannot unmarshal data: json: cannot "
		    "unmarshal %s into Go value of type []*impexp.Entry\n",
		    kind_of(tree));
		json_free(tree);
		tree = NULL;
	}
	return tree;
}

int
cmd_kv_import(struct ctl *c, int argc, char **argv)
{
	const struct json	*e;
	struct json		*tree;
	const char		*prefix = "";
	const struct opt	 opts[] = {
		{ "prefix", OPT_STR, &prefix, "<string>",
		  "Write each key below this folder.", NULL },
		{ 0 }
	};
	uint64_t		 done = 0, total = 0;
	int			 a, rc;

	if ((a = options(c, opts, argc, argv, &rc)) == -1)
		return rc;
	if (a == argc) {
		fprintf(stderr, "Error! Missing DATA argument\n");
		return 1;
	}
	if (argc - a > 1) {
		fprintf(stderr, "Too many arguments (expected 1, got %d)\n",
		    argc - a);
		return 1;
	}
	if ((tree = read_entries(argv[a])) == NULL)
		return 1;
	rc = 0;
	for (e = tree->child; e != NULL && rc == 0; e = e->next, total++)
		rc = check_one(e);
	progress_begin("Importing keys");
	for (e = tree->child; e != NULL && rc == 0; e = e->next, done++) {
		progress_count(done, total);
		rc = import_one(c, prefix, e);
	}
	json_free(tree);
	return rc != 0;
}
