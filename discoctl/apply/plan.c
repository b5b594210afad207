/*
 * Compares the items of a folder with the stored ones.  See plan.h.
 */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "discoctl/apply/plan.h"

const struct item_names item_names[ITEM_KINDS] = {
	[ITEM_KEY] = { "keys", "key" },
	[ITEM_POLICY] = { "policies", "policy" },
	[ITEM_ROLE] = { "roles", "role" },
	[ITEM_QUERY] = { "queries", "query" },
	[ITEM_ENTRY] = { "entries", "entry" }
};

static void
clear_items(struct item_vec *list)
{
	for (size_t i = 0; i < list->n; i++) {
		free(list->item[i].name);
		free(list->item[i].file);
		free(list->item[i].text);
		free(list->item[i].rules);
		free(list->item[i].id);
		free(list->item[i].token);
	}
	free(list->item);
}

static void
clear_section(struct section *s)
{
	clear_items(&s->wanted);
	clear_items(&s->stored);
	strs_clear(&s->prune);
	strs_clear(&s->skipped);
	*s = (struct section){ 0 };
}

void
plan_clear(struct plan *p)
{
	for (enum item_kind kind = 0; kind < ITEM_KINDS; kind++)
		clear_section(&p->section[kind]);
	free(p->changes.item);
}

static int
by_key(const void *a, const void *b)
{
	return strcmp(((const struct item *)a)->name,
	    ((const struct item *)b)->name);
}

static int
by_name(const void *a, const void *b)
{
	return strcasecmp(((const struct item *)a)->name,
	    ((const struct item *)b)->name);
}

void
plan_sort(enum item_kind kind, struct item_vec *list)
{
	if (list->n > 0)
		qsort(list->item, list->n, sizeof(*list->item),
		    kind == ITEM_KEY ? by_key : by_name);
}

struct item *
plan_find(enum item_kind kind, const struct item_vec *list, const char *name)
{
	struct item	sought = { .name = (char *)(uintptr_t)name };

	return list->n == 0 ? NULL : bsearch(&sought, list->item, list->n,
	    sizeof(sought), kind == ITEM_KEY ? by_key : by_name);
}

bool
plan_covers(const struct plan *p, enum item_kind kind)
{
	return p->section[kind].wanted.n > 0;	/* a pruned path has files */
}

/* Returns true for a stored item that has no file, below a path to prune. */
static bool
is_surplus(const struct plan *p, enum item_kind kind, const struct item *stored)
{
	const struct section	*s = &p->section[kind];

	for (size_t i = 0; i < s->prune.n; i++)
		if (strncmp(stored->name, s->prune.item[i],
		    strlen(s->prune.item[i])) == 0)
			return plan_find(kind, &s->wanted,
			    stored->name) == NULL;
	return false;
}

bool
plan_deletes(const struct plan *p, enum item_kind kind,
    const struct item *stored)
{
	return stored->keep == NULL && is_surplus(p, kind, stored);
}

static void
add_change(struct plan *p, enum item_kind kind, enum action action,
    const struct item *wanted, const struct item *stored)
{
	*(struct change *)VEC_ADD(&p->changes) = (struct change){
		.kind = kind, .action = action, .wanted = wanted,
		.stored = stored,
		.name = wanted != NULL ? wanted->name : stored->name
	};
}

static void
compare_section(struct plan *p, enum item_kind kind)
{
	const struct section	*s = &p->section[kind];
	const struct item	*wanted, *stored;

	for (size_t i = 0; i < s->wanted.n; i++) {
		wanted = &s->wanted.item[i];
		stored = plan_find(kind, &s->stored, wanted->name);
		if (stored == NULL)
			add_change(p, kind, ACTION_CREATE, wanted, NULL);
		else if (stored->expires ||
		    !str_equal(wanted->text, stored->text) ||
		    !str_equal(wanted->rules, stored->rules))
			add_change(p, kind, ACTION_UPDATE, wanted, stored);
		else
			p->unchanged++;
	}
	for (size_t i = 0; i < s->stored.n; i++) {
		stored = &s->stored.item[i];
		if (is_surplus(p, kind, stored))
			add_change(p, kind, stored->keep != NULL ? ACTION_KEEP :
			    ACTION_DELETE, NULL, stored);
	}
}

void
plan_compare(struct plan *p)
{
	for (enum item_kind kind = 0; kind < ITEM_KINDS; kind++)
		compare_section(p, kind);
}

void
plan_skip(struct plan *p, const char *file, const char *reason)
{
	fprintf(stderr, "Warning: skipped %s/%s: %s\n", p->dir, file, reason);
	p->unused = true;
}

void
plan_skip_section(struct plan *p, enum item_kind kind, const char *reason)
{
	if (plan_covers(p, kind))
		plan_skip(p, item_names[kind].folder, reason);
	clear_section(&p->section[kind]);
}

bool
plan_fail(const struct plan *p, const char *file, const char *fmt, ...)
{
	va_list	 ap;
	char	*text;
	size_t	 len;

	va_start(ap, fmt);
	xvasprintf(&text, fmt, ap);
	va_end(ap);
	for (len = strlen(text); len > 0 && text[len - 1] == '\n'; len--)
		continue;
	fprintf(stderr, "Error! %s/%s: %.*s\n", p->dir, file, (int)len, text);
	free(text);
	return false;
}
