/*
 * Reads the stored keys for "apply".  See fetch.h.
 *
 * Other programs may store much data, so it reads each top-level folder by
 * itself, from the longest prefix that has all of the plan's keys there.  Many
 * top-level keys are listed together, by prefixes that no stored folder has.
 */
#include <sys/param.h>
#include <sys/stat.h>

#include <stdlib.h>
#include <string.h>

#include "common/base/utf8.h"
#include "common/base/util.h"
#include "common/types/errors.h"
#include "discoctl/apply/fetch.h"
#include "discoctl/lib/key_txn.h"
#include "discoctl/lib/key_write.h"
#include "discoctl/lib/progress.h"

/* With more top-level keys than this, lists are faster. */
#define SINGLE_READS_MAX 64
/* In a listed name, U+FFFD stands for a byte that is not valid UTF-8. */
#define REPLACEMENT	"\xef\xbf\xbd"

static uint64_t
unsigned_of(const struct json *j, const char *key)
{
	return strtoull(text_of(j, key), NULL, 10);
}

static bool
is_skipped(const struct section *s, const char *key)
{
	size_t	len;

	for (size_t i = 0; i < s->skipped.n; i++) {
		len = strlen(s->skipped.item[i]);
		if (strncmp(key, s->skipped.item[i], len) == 0 &&
		    (key[len] == '\0' || key[len] == '/'))
			return true;
	}
	return false;
}

/* The web UI creates a key such as "shop/" for a folder. */
static bool
marks_folder(const struct plan *p, const char *key)
{
	struct stat	 st;
	char		*path;
	bool		 found;

	if (*key == '\0' || key[strlen(key) - 1] != '/')
		return false;
	xasprintf(&path, "%s/keys/%s", p->dir, key);
	found = stat(path, &st) == 0;
	free(path);
	return found;
}

static const char *
reason_to_keep(const struct plan *p, const struct json *entry)
{
	const char	*key = text_of(entry, "Key");
	const char	*flags = text_of(entry, "Flags");

	/* A released lock has only its LockIndex, which serves for fencing. */
	if (*text_of(entry, "Session") != '\0' ||
	    unsigned_of(entry, "LockIndex") > 0 ||
	    strcmp(flags, LOCK_FLAGS) == 0 || strcmp(flags, SEM_FLAGS) == 0)
		return "it belongs to a lock";
	if (strstr(key, "/.") != NULL)
		return "its file would be hidden";
	if (strstr(key, "//") != NULL || strstr(key, REPLACEMENT) != NULL ||
	    !utf8_printable(key))
		return "no file can have its name";
	if (is_skipped(&p->section[ITEM_KEY], key))
		return "its file was skipped";
	return marks_folder(p, key) ? "its folder exists" : NULL;
}

static bool
read_keys(struct plan *p, const char *name, bool recurse)
{
	struct answer	 a;
	struct wbuf	 path;
	char		*what;
	bool		 good;

	wb_init(&path, 0);
	wb_str(&path, "/v1/kv/");
	wb_escaped(&path, name, ":/");
	wb_str(&path, recurse ? "?recurse" : "");
	xasprintf(&what, "reading the key%s \"%s\"",
	    recurse ? "s that start with" : "", name);
	good = fetch_get(p, wb_detach_str(&path), NULL, NULL, what, &a);
	for (const struct json *j = fetch_first(&a); j != NULL; j = j->next)
		*(struct item *)VEC_ADD(&p->section[ITEM_KEY].stored) =
		    (struct item){
			.name = xstrdup(text_of(j, "Key")),
			.text = xstrdup(text_of(j, "Value")),
			.index = unsigned_of(j, "ModifyIndex"),
			.flags = unsigned_of(j, "Flags"),
			.expires = *text_of(j, "TTL") != '\0',
			.keep = reason_to_keep(p, j)
		};
	answer_free(&a);
	free(what);
	return good;
}

/* Returns how many of the n sorted keys are in the first one's top folder. */
static size_t
group_size(const struct item *keys, size_t n)
{
	size_t	len = strcspn(keys[0].name, "/") + 1, i = 1;

	while (i < n && strncmp(keys[0].name, keys[i].name, len) == 0)
		i++;
	return i;
}

static size_t
common_length(const char *a, const char *b, size_t max)
{
	size_t	len = 0;

	while (len < max && a[len] == b[len])
		len++;
	return len;
}

/*
 * Unlike a list, the read of one key fails if the token lacks permission.  So a
 * key that a partial list lacks is read again.
 */
static bool
confirm_absent(struct plan *p, const struct item *keys, size_t n, size_t from,
    const char *prefix)
{
	struct item_vec	*stored = &p->section[ITEM_KEY].stored;
	struct item_vec	 listed = { .n = stored->n - from };
	struct strs	 absent = { 0 };
	bool		 good = true;

	listed.item = listed.n > 0 ? stored->item + from : NULL;
	plan_sort(ITEM_KEY, &listed);
	for (size_t i = 0; i < n; i++)
		if (plan_find(ITEM_KEY, &listed, keys[i].name) == NULL)
			strs_add(&absent, keys[i].name);
	if (absent.n > 0 && !fetch_sees_all(p, "key", prefix))
		for (size_t i = 0; i < absent.n && good; i++)
			good = read_keys(p, absent.item[i], false);
	strs_clear(&absent);
	return good;
}

/* Reads n sorted keys, and every path to prune that has one of them. */
static bool
read_group(struct plan *p, const struct item *keys, size_t n)
{
	const struct section	*s = &p->section[ITEM_KEY];
	const char		*first = keys[0].name, *path;
	size_t			 whole = strlen(first), from = s->stored.n;
	size_t			 len;
	char			*prefix;
	bool			 good;

	len = common_length(first, keys[n - 1].name, whole);
	for (size_t i = 0; i < s->prune.n; i++) {
		path = s->prune.item[i];
		if (strlen(path) < len &&
		    strncmp(first, path, strlen(path)) == 0)
			len = strlen(path);
	}
	if (n == 1 && len == whole)
		return read_keys(p, first, false);
	while (len > 0 && first[len - 1] != '/')
		len--;
	prefix = xstrndup(first, len);
	good = read_keys(p, prefix, true) &&
	    confirm_absent(p, keys, n, from, prefix);
	free(prefix);
	return good;
}

static bool
has_many_top_keys(const struct item *keys, size_t n)
{
	size_t	top = 0;

	for (size_t i = 0; i < n; i++)
		top += strchr(keys[i].name, '/') == NULL;
	return top > SINGLE_READS_MAX;
}

/* Gets the stored top-level folders.  *known is false if that is denied. */
static bool
list_folders(struct plan *p, struct strs *folders, bool *known)
{
	struct answer	a;
	bool		good;

	good = fetch_get(p, xstrdup("/v1/kv/?keys&separator=/"), NULL,
	    ERR_PERMISSION_DENIED, "listing the top-level keys", &a);
	*known = good && (a.status == 200 || a.status == 404);
	for (const struct json *j = fetch_first(&a); j != NULL; j = j->next)
		if (j->type == JSON_STRING && strchr(j->str, '/') != NULL)
			strs_add(folders, j->str);
	answer_free(&a);
	return good;
}

/*
 * Returns how many of the n sorted keys one list can read, and the length of
 * its prefix.  That prefix begins no folder, nor the previous key, which can be
 * NULL.  Returns 0 if there is no such prefix.
 */
static size_t
list_size(const struct item *keys, size_t n, const char *previous,
    const struct strs *folders, size_t *len)
{
	const char	*first = keys[0].name;
	size_t		 whole = strlen(first), size = 1;

	*len = previous != NULL ? common_length(first, previous, whole) + 1 : 0;
	for (size_t i = 0; i < folders->n; i++)
		*len = MAX(*len,
		    common_length(first, folders->item[i], whole) + 1);
	while (*len < whole && utf8_good(first, *len) != *len)
		(*len)++;
	if (*len > strcspn(first, "/"))
		return 0;
	while (size < n && strncmp(first, keys[size].name, *len) == 0)
		size++;
	return size;
}

/* Reads the first of n sorted keys, and as many more as come with it. */
static bool
read_next(struct plan *p, const struct item *keys, size_t n,
    const struct strs *folders, size_t *size)
{
	const struct section	*s = &p->section[ITEM_KEY];
	size_t			 len, listed = 0, from = s->stored.n;
	char			*prefix;
	bool			 good;

	if (folders != NULL)
		listed = list_size(keys, n,
		    keys > s->wanted.item ? keys[-1].name : NULL, folders, &len);
	if (listed <= (*size = group_size(keys, n)))
		return read_group(p, keys, *size);
	*size = listed;
	prefix = xstrndup(keys[0].name, len);
	good = read_keys(p, prefix, true) &&
	    confirm_absent(p, keys, listed, from, prefix);
	free(prefix);
	return good;
}

/* Returns the agent's limit for a value, or 0 if the caller cannot read it. */
static size_t
value_max(struct ctl *c)
{
	struct answer	a;
	size_t		max = 0;

	if (request(c, "GET", "/v1/agent/self", NULL, NULL, &a) == 0 &&
	    a.json != NULL)
		max = (size_t)number_of(json_get(a.json, "DebugConfig"),
		    "KVMaxValueSize");
	answer_free(&a);
	return max;
}

static bool
values_fit(struct plan *p)
{
	const struct section	*s = &p->section[ITEM_KEY];
	const struct item	*key, *stored;
	size_t			 len, max;

	for (key = s->wanted.item; key < s->wanted.item + s->wanted.n; key++) {
		len = strcspn(key->text, "=") * 3 / 4;
		if (len > KEY_TXN_BYTES && ((stored = plan_find(ITEM_KEY,
		    &s->stored, key->name)) == NULL ||
		    !str_equal(stored->text, key->text)) &&
		    (max = value_max(p->ctl)) != 0 && len > max)
			return plan_fail(p, key->file, "it has %zu bytes, but "
			    "the agent's kv_max_value_size is %zu", len, max);
	}
	return true;
}

bool
fetch_keys(struct plan *p)
{
	struct section		*s = &p->section[ITEM_KEY];
	const struct item	*keys = s->wanted.item;
	size_t			 n = s->wanted.n, size;
	struct strs		 folders = { 0 };
	bool			 good = true, known = false;

	if (!plan_covers(p, ITEM_KEY))
		return true;
	if (has_many_top_keys(keys, n))
		good = list_folders(p, &folders, &known);
	progress_begin("Reading keys");
	for (size_t i = 0; i < n && good; i += size) {
		progress_count(i, n);
		good = read_next(p, keys + i, n - i, known ? &folders : NULL,
		    &size);
	}
	progress_end();
	strs_clear(&folders);
	if (!good)
		return false;
	plan_sort(ITEM_KEY, &s->stored);
	for (size_t i = 0; i < s->prune.n; i++)
		if (!fetch_may_prune(p, "key", s->prune.item[i]))
			return false;
	return values_fit(p);
}
