/*
 * kv import: validates all entries, and then writes them in as few transactions
 * as possible, so that one rollback can undo them.
 */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/charset.h"
#include "common/base/duration.h"
#include "common/base/shell_word.h"
#include "common/base/util.h"
#include "common/model/lease.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/cmd/signals.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/installation.h"
#include "discoctl/lib/key_txn.h"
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

/* Returns the first member that neither an export nor the API has, or NULL. */
static const struct json *
unknown_member(const struct json *e)
{
	static const char *const	 known[] = {
		"key", "value", "flags", "ttl", "namespace", "CreateIndex",
		"ModifyIndex", "LockIndex", "Session"
	};

	for (const struct json *m = e->child; m != NULL; m = m->next) {
		bool	found = strcasecmp(m->key, "partition") == 0 &&
		    str_equal(str_or(m->str, "default"), "default");

		for (size_t i = 0; i < NELEM(known); i++)
			found |= strcasecmp(m->key, known[i]) == 0;
		if (!found)
			return m;
	}
	return NULL;
}

/* Names the first such member.  The entries are valid. */
static void
warn_of_unknown(const struct json *list)
{
	const struct json	*first = NULL, *m;
	size_t			 count = 0;

	for (const struct json *e = list->child; e != NULL; e = e->next)
		if ((m = unknown_member(e)) != NULL && count++ == 0)
			first = m;
	if (first != NULL)
		fprintf(stderr, "Warning: skipping the unknown fields of %zu "
		    "entr%s, such as \"%s\" in line %u\n", count,
		    count == 1 ? "y" : "ies", first->key, first->line);
}

/* A misspelled "value" would empty the key.  The API's empty value is null. */
static bool
has_lost_value(const struct json *e)
{
	for (const struct json *m = e->child; m != NULL; m = m->next)
		if (strcasecmp(m->key, "value") == 0)
			return false;
	return unknown_member(e) != NULL;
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
	else if (has_lost_value(e))
		fprintf(stderr, "Error! Nothing was imported: line %u: key %s "
		    "has no value, but the unknown field \"%s\"\n", e->line,
		    key, unknown_member(e)->key);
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

static int
by_key_and_place(const void *a, const void *b)
{
	const struct key_op	*x = *(const struct key_op *const *)a;
	const struct key_op	*y = *(const struct key_op *const *)b;
	int			 order = strcmp(x->key, y->key);

	return order != 0 ? order : (x > y) - (x < y);
}

/*
 * Moves the keys with a TTL to the end, because each needs its own request and
 * would split the others.  Of a repeated key, only the last entry stays.
 */
static void
arrange(struct key_op *ops, struct key_txn *t)
{
	struct key_op	**sorted = xcalloc(t->n + 1, sizeof(struct key_op *));
	struct key_op	 *last = xcalloc(t->n + 1, sizeof(*last));
	size_t		  n = 0, expiring = 0;

	for (size_t i = 0; i < t->n; i++)
		sorted[i] = &ops[i];
	qsort(sorted, t->n, sizeof(struct key_op *), by_key_and_place);
	for (size_t i = 1; i < t->n; i++)
		if (strcmp(sorted[i - 1]->key, sorted[i]->key) == 0)
			sorted[i - 1]->key = NULL;
	for (size_t i = 0; i < t->n; i++)
		if (ops[i].key != NULL && ops[i].ttl != NULL)
			last[expiring++] = ops[i];
		else if (ops[i].key != NULL)
			ops[n++] = ops[i];
	memcpy(ops + n, last, expiring * sizeof(*last));
	t->n = n + expiring;
	free(last);
	free(sorted);
}

/* Returns the index of the latest change of any key, or 0 if it is unknown. */
static unsigned long long
rollback_index(struct ctl *c)
{
	struct answer		 a;
	unsigned long long	 index = 0;
	char			*path = xstrdup("/v1/kv/?keys&separator=/");

	if (!str_empty(c->target.datacenter))
		add_param(&path, "dc", c->target.datacenter);
	add_param(&path, "consistent", "");
	if (request(c, "GET", path, NULL, NULL, &a) == 0)
		index = a.index;
	answer_free(&a);
	free(path);
	return index;
}

/* Returns false if the agent reports that a rollback would restore nothing. */
static bool
may_roll_back(struct ctl *c, const char *folder, unsigned long long index)
{
	const struct json	*keys;
	struct answer		 plan;
	struct wbuf		 w;
	char			*path;
	bool			 may;

	wb_init(&w, 0);
	wb_str(&w, "/v1/disco/kv/rollback/");
	wb_escaped(&w, folder, ":/");
	wb_printf(&w, "?recurse&consistent&index=%llu", index);
	path = wb_detach_str(&w);
	if (!str_empty(c->target.datacenter))
		add_param(&path, "dc", c->target.datacenter);
	may = request_any(c, "GET", path, NULL, NULL, &plan) == -1 ||
	    plan.status >= 500;
	keys = json_get(plan.json, "Keys");
	for (const struct json *j = keys != NULL ? keys->child : NULL;
	    j != NULL && !may; j = j->next)
		may = !str_equal(text_of(j, "Action"), "skip");
	answer_free(&plan);
	free(path);
	return may;
}

/* Returns false if no rollback can undo the import. */
static bool
print_undo(struct ctl *c, const struct key_txn *t, unsigned long long index)
{
	const char	*first = t->ops[0].key, *dc = c->target.datacenter;
	size_t		 len = strlen(first);
	char		*folder;
	bool		 may;

	for (size_t i = 0; i < t->done; i++)
		while (len > 0 && (first[len - 1] != '/' ||
		    strncmp(first, t->ops[i].key, len) != 0))
			len--;
	folder = xstrndup(first, len);
	if ((may = may_roll_back(c, folder, index)))
		fprintf(stderr, installation_format("The import was split. If "
		    "the keys have history, restore their previous values with "
		    "\"discoctl kv rollback -recurse -index=%llu%s%s %s\".\n"),
		    index, str_empty(dc) ? "" : " -datacenter=",
		    str_empty(dc) ? "" : shell_word(dc).text,
		    shell_operands(str_or(folder, "/"), NULL).text);
	free(folder);
	return may;
}

static void
print_stop(struct ctl *c, const struct key_txn *t, unsigned long long index)
{
	fprintf(stderr, "Stopped after %zu of %zu keys. To finish the import, "
	    "repeat the command.\n", t->done, t->n);
	if (index == 0 || !print_undo(c, t, index))
		fprintf(stderr, "No history was found for these keys. To undo "
		    "the import, restore their values from a backup or an "
		    "earlier export.\n");
}

static volatile sig_atomic_t	stop_signal;

/* The running request ends first, so its result is known.  A repeat kills. */
static void
on_stop(int sig)
{
	stop_signal = sig;
	if (sig != SIGPIPE)
		(void)signal(sig, SIG_DFL);
}

static void
catch_stop_signals(void)
{
	static const int	signals[] = { SIGHUP, SIGINT, SIGPIPE, SIGTERM };

	for (size_t i = 0; i < NELEM(signals); i++)
		signals_catch(signals[i], on_stop);
}

static bool
write_keys(struct ctl *c, struct key_txn *t)
{
	unsigned long long	index = 0;
	size_t			shown = 0;
	bool			good = true;

	/* Consul's transactions would ignore a namespace, and not refuse it. */
	if (strcmp(str_or(c->target.ns, "default"), "default") != 0)
		t->ops_max = 1;
	if (t->n > 1 && (advice_wanted(c) || key_txn_count(t) > 1))
		index = rollback_index(c);
	catch_stop_signals();
	progress_begin("Importing keys");
	while (good && stop_signal == 0 && t->done < t->n) {
		progress_count(t->done, t->n);
		good = key_txn_step(c, t);
		while (shown < t->done)
			printf("Imported: %s\n", t->ops[shown++].key);
	}
	progress_end();
	fflush(stdout);
	if (t->done > 0 && t->done < t->n)
		print_stop(c, t, index);
	else if (index != 0 && t->requests > 1 && advice_wanted(c))
		(void)print_undo(c, t, index);
	signals_restore();
	if (stop_signal != 0)
		(void)raise(stop_signal);
	return t->done == t->n;
}

static bool
import_entries(struct ctl *c, const char *prefix, const struct json *list,
    size_t n)
{
	struct key_op	*ops = xcalloc(n + 1, sizeof(*ops));
	struct key_txn	 t = { .ops = ops, .ops_max = KEY_TXN_OPS };
	char		**keys = xcalloc(n + 1, sizeof(*keys));
	bool		 good;

	for (const struct json *e = list->child; e != NULL;
	    e = e->next, t.n++) {
		keys[t.n] = prefixed(prefix, member_text(e, "key"));
		ops[t.n] = (struct key_op){
			.verb = KEY_SET, .key = keys[t.n],
			.value = member_text(e, "value"),
			.ttl = str_or(member_text(e, "ttl"), NULL),
			.flags = strtoull(member_text(e, "flags"), NULL, 10)
		};
	}
	arrange(ops, &t);
	good = write_keys(c, &t);
	for (size_t i = 0; i < n; i++)
		free(keys[i]);
	free(keys);
	free(ops);
	return good;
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
	size_t			 total = 0;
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
	if (rc == 0)
		warn_of_unknown(tree);
	if (rc == 0 && !import_entries(c, prefix, tree, total))
		rc = -1;
	json_free(tree);
	return rc != 0;
}
