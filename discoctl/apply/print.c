/*
 * The output of "apply".  See print.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/utf8.h"
#include "common/base/util.h"
#include "discoctl/apply/canonical.h"
#include "discoctl/apply/print.h"

static const struct {
	char		 sign;
	const char	*word;
} actions[] = {
	[ACTION_CREATE] = { '+', "create" },
	[ACTION_UPDATE] = { '~', "update" },
	[ACTION_DELETE] = { '-', "delete" },
	[ACTION_KEEP] = { '=', "keep" }
};

static void
print_line(const char *text, size_t len)
{
	char		*line = xstrndup(text, len);
	struct wbuf	 w;

	wb_init(&w, 0);
	terminal_line(&w, line);
	free(line);
	line = wb_detach_str(&w);
	fputs(line, stdout);
	free(line);
}

/* With mark, it says so if the last line has no newline. */
static void
print_lines(char sign, const char *text, const char *end, bool mark)
{
	size_t	len;

	for (; text < end; text += len + (text[len] == '\n')) {
		len = strcspn(text, "\n");
		printf("    %c ", sign);
		print_line(text, len);
		puts(mark && text[len] == '\0' ? " (no final newline)" : "");
	}
}

static bool
starts_line(const char *text, const char *at)
{
	return at == text || at[-1] == '\n';
}

/* Prints the lines from the first difference to the last one. */
static void
print_difference(const char *old, const char *new)
{
	const char	*old_end = old + strlen(old);
	const char	*new_end = new + strlen(new);
	size_t		 same = 0, tail = 0;
	bool		 mark = *old != '\0' && *new != '\0' &&
	    (old_end[-1] == '\n') != (new_end[-1] == '\n');

	if (strcmp(old, new) == 0)
		return;
	for (size_t i = 0; old[i] == new[i]; i++)
		if (old[i] == '\n')
			same = i + 1;
	old += same;
	new += same;
	for (size_t i = 1; i <= (size_t)(old_end - old) &&
	    i <= (size_t)(new_end - new) &&
	    *(old_end - i) == *(new_end - i); i++)
		if (starts_line(old, old_end - i) &&
		    starts_line(new, new_end - i))
			tail = i;
	print_lines('-', old, old_end - tail, mark);
	print_lines('+', new, new_end - tail, mark);
}

/* Returns the text to show, which the caller frees.  The item can be NULL. */
static char *
shown_text(enum item_kind kind, const struct item *item)
{
	const char	*text = item != NULL ? str_or(item->text, "") : "";
	size_t		 max = strlen(text), len;
	char		*value;
	int		 n;

	if (kind != ITEM_KEY)
		return xstrdup(strcmp(text, "{}") == 0 ? "" : text);
	value = xcalloc(max + 1, 1);
	n = base64_decode(text, (uint8_t *)value, max);
	len = n > 0 ? (size_t)n : 0;
	value[len] = '\0';
	if (strlen(value) == len && utf8_good(value, len) == len)
		return value;
	free(value);
	xasprintf(&value, "(%zu bytes of binary data, %s)", len,
	    item != NULL && item->file != NULL ? "in the file" : "stored");
	return value;
}

static void
print_values(const struct change *c)
{
	char	*old = shown_text(c->kind, c->stored);
	char	*new = shown_text(c->kind, c->wanted);

	print_difference(old, new);
	print_difference(c->stored != NULL ? str_or(c->stored->rules, "") : "",
	    c->wanted != NULL ? str_or(c->wanted->rules, "") : "");
	free(new);
	free(old);
}

static const char *
reason_of(const struct change *c)
{
	if (c->action == ACTION_KEEP)
		return c->stored->keep;
	return c->action == ACTION_UPDATE && c->stored->expires ?
	    "it loses its TTL" : NULL;
}

void
print_plan(const struct plan *p, bool diff)
{
	const struct change	*c;

	for (size_t i = 0; i < p->changes.n; i++) {
		c = &p->changes.item[i];
		printf("%c %-7s ", actions[c->action].sign,
		    item_names[c->kind].noun);
		print_line(c->name, strlen(c->name));
		if (reason_of(c) != NULL)
			printf(" (%s%s)", c->action == ACTION_KEEP ?
			    "kept, because " : "", reason_of(c));
		putchar('\n');
		if (diff && c->action != ACTION_KEEP)
			print_values(c);
	}
	if (p->transactions > 1)
		printf("The keys do not fit in one transaction, and need %zu. "
		    "If a run is interrupted, repeat it.\n", p->transactions);
}

static void
put_value(struct jw *jw, const char *key, enum item_kind kind,
    const struct item *item)
{
	struct json	*tree;

	jw_key(jw, key);
	if (item == NULL)
		jw_null(jw);
	else if (kind == ITEM_KEY)
		jw_str(jw, item->text);
	else {
		tree = canonical_tree(item->text);
		jw_obj(jw);
		for (const struct json *m = tree->child; m != NULL;
		    m = m->next) {
			jw_key(jw, m->key);
			jw_tree(jw, m);
		}
		if (kind == ITEM_POLICY) {
			jw_key(jw, "Rules");
			jw_str(jw, item->rules);
		}
		jw_end_obj(jw);
		json_free(tree);
	}
}

static void
put_change(struct jw *jw, const struct change *c, bool diff)
{
	jw_obj(jw);
	jw_key(jw, "Action");
	jw_str(jw, actions[c->action].word);
	jw_key(jw, "Kind");
	jw_str(jw, item_names[c->kind].noun);
	jw_key(jw, "Name");
	jw_str(jw, c->name);
	jw_key(jw, "Reason");
	jw_str(jw, reason_of(c));
	jw_key(jw, "Done");
	jw_bool(jw, c->done);
	if (diff && c->action != ACTION_KEEP) {
		put_value(jw, "Old", c->kind, c->stored);
		put_value(jw, "New", c->kind, c->wanted);
	}
	jw_end_obj(jw);
}

static void
put_changes(struct jw *jw, const char *key, const struct plan *p, bool kept,
    bool diff)
{
	jw_key(jw, key);
	jw_arr(jw);
	for (size_t i = 0; i < p->changes.n; i++)
		if ((p->changes.item[i].action == ACTION_KEEP) == kept)
			put_change(jw, &p->changes.item[i], diff);
	jw_end_arr(jw);
}

void
print_plan_json(const struct plan *p, bool diff)
{
	struct jw	*jw = jw_new(false);
	struct json	*tree;

	jw_obj(jw);
	put_changes(jw, "Changes", p, false, diff);
	put_changes(jw, "Kept", p, true, diff);
	jw_key(jw, "Unchanged");
	jw_uint(jw, p->unchanged);
	jw_key(jw, "Transactions");
	jw_uint(jw, p->transactions);
	jw_end_obj(jw);
	tree = canonical_tree(jw_text(jw, NULL));
	print_json(tree);
	json_free(tree);
	jw_free(jw);
}
