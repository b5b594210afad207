/*
 * The table of configuration entries, and the log entries that change it.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_config_i.h"
#include "catalogd/server/store/store_rule_history.h"
#include "catalogd/server/store/store_virtual_i.h"
#include "common/base/progress.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/query/scope.h"

#define INDEX_NAME	"config-entries"

static int
config_cmp(const struct config_row *a, const struct config_row *b)
{
	return config_entry_cmp(&a->e, &b->e);
}

RB_GENERATE_INTERNAL(config_tree, config_row, entry, config_cmp,
    __attribute__((unused)) static)

/* Returns the first row that is not below the key. */
static struct config_row *
find_from(const struct store *s, const char *kind, const char *name)
{
	struct config_row want;

	want.e.kind = (char *)str_or(kind, "");
	want.e.name = (char *)name;
	return RB_NFIND(config_tree, (struct config_tree *)&s->config, &want);
}

struct config_row *
config_find(const struct store *s, const char *kind, const char *name)
{
	struct config_row *row = find_from(s, kind, name);

	progress();
	return row != NULL && config_is(&row->e, str_or(kind, "")) &&
	    strcasecmp(str_or(row->e.name, ""), str_or(name, "")) == 0 ?
	    row : NULL;
}

const struct config_entry *
store_config(const struct store *s, const char *kind, const char *name)
{
	return (const struct config_entry *)config_find(s, kind, name);
}

const struct config_entry *
store_config_next(const struct store *s, const char *kind,
    const struct config_entry *prev)
{
	struct config_row *row = prev == NULL ? find_from(s, kind, "") :
	    RB_NEXT(config_tree, NULL, (struct config_row *)prev);

	progress();
	return row != NULL && (kind == NULL || config_is(&row->e, kind)) ?
	    &row->e : NULL;
}

size_t
store_count_config(const struct store *s, const struct config_kind *kind)
{
	return s->nconfig[kind - config_kinds];
}

uint64_t
store_config_index(const struct store *s)
{
	uint64_t entries = named_value(s, INDEX_NAME);
	uint64_t old = named_value(s, OLD_INTENTIONS_INDEX);

	return entries > old ? entries : old;
}

/* ---- rows ---- */

static void
row_free(struct config_row *row)
{
	if (row != NULL)
		schema_clear(&config_entry_schema, &row->e);
	free(row);
}

/* Either row may be NULL. */
static void
row_swap(struct store *s, struct config_row *out, struct config_row *in)
{
	if (out != NULL) {
		RB_REMOVE(config_tree, &s->config, out);
		config_index_remove(s, out);
		s->nconfig[config_kind(out->e.kind) - config_kinds]--;
	}
	if (in != NULL) {
		RB_INSERT(config_tree, &s->config, in);
		config_index_add(s, in);
		s->nconfig[config_kind(in->e.kind) - config_kinds]++;
	}
	s->config_valid = false;
}

static struct config_row *
row_new(struct config_entry *e)
{
	struct config_row *row = xcalloc(1, sizeof(*row));

	row->e = *e;
	memset(e, 0, sizeof(*e));
	return row;
}

/* Raises the table's index, and reports the change unless ch is NULL. */
static void
config_touch(struct store *s, uint64_t index, const struct config_entry *e,
    struct changes *ch)
{
	struct named_index *table = named_get(s, INDEX_NAME);

	if (table->value < index)
		table->value = index;
	if (ch == NULL)
		return;
	changes_add(ch, WATCH_CONFIG_KIND, "");
	changes_add(ch, WATCH_CONFIG_KIND, e->kind);
	changes_add(ch, config_is(e, KIND_INTENTIONS) ? WATCH_INTENTIONS_TO :
	    WATCH_CONFIG_NAME, str_or(e->name, ""));
	for (size_t i = 0; i < e->sources.n; i++)
		changes_add(ch, WATCH_INTENTIONS_FROM,
		    str_or(e->sources.item[i].name, ""));
}

struct config_row *
config_insert(struct store *s, struct config_entry *e)
{
	struct config_row *old = config_find(s, e->kind, e->name);
	struct config_row *row = row_new(e);

	row_swap(s, old, row);
	row_free(old);
	return row;
}

void
config_remove(struct store *s, struct config_row *row)
{
	progress();
	row_swap(s, row, NULL);
	row_free(row);
}

void
config_clear(struct store *s)
{
	while (!RB_EMPTY(&s->config))
		config_remove(s, RB_ROOT(&s->config));
}

/*
 * Replaces old by row, unless that breaks the rules between entries.  If they
 * were broken before, any change is allowed, so that they can be repaired.
 *
 * An entry that the change cannot affect is as valid as it was, so it matters
 * only if the change causes an error.  config_valid usually saves that search
 * too, and never changes the result.
 */
static char *
swap_checked(struct store *s, struct config_row *old, struct config_row *row)
{
	const struct config_entry	*e = row != NULL ? &row->e : &old->e;
	char				*error, *before;
	bool				 valid = s->config_valid;

	row_swap(s, old, row);
	if ((error = config_graph_error(s, e)) == NULL) {
		s->config_valid = valid;
		return NULL;
	}
	row_swap(s, row, old);
	s->config_valid = valid;
	if (valid || config_is(e, KIND_INTENTIONS))
		return error;
	if ((before = config_graph_error(s, NULL)) == NULL) {
		s->config_valid = true;
		return error;
	}
	row_swap(s, old, row);
	free(before);
	free(error);
	return NULL;
}

/* The same by Consul's rules, which make no exception for repairs. */
static char *
swap_imported(struct store *s, struct config_row *old, struct config_row *row)
{
	row_swap(s, old, row);
	if (import_accepts(s, old != NULL ? &old->e : NULL,
	    row != NULL ? &row->e : NULL))
		return NULL;
	row_swap(s, row, old);
	return xstrdup("the entry conflicts with other entries");
}

char *
config_change(struct store *s, uint64_t index, enum config_verb verb,
    bool checked, struct config_entry *e, struct changes *ch)
{
	struct config_row	*old = config_find(s, e->kind, e->name);
	struct config_row	*row = NULL;
	char			*error = NULL;

	if (verb == CONFIG_DELETE && old == NULL)
		return NULL;
	if (verb == CONFIG_PUT) {
		e->create_index = old != NULL ? old->e.create_index : index;
		e->modify_index = index;
		row = row_new(e);
	}
	if (!checked)
		row_swap(s, old, row);
	else if (s->import != NULL)
		error = swap_imported(s, old, row);
	else
		error = swap_checked(s, old, row);
	if (error != NULL) {
		row_free(row);
		return error;
	}
	if (old != NULL)
		config_touch(s, index, &old->e, ch);
	if (row != NULL)
		config_touch(s, index, &row->e, ch);
	if (row != NULL && config_is(&row->e, KIND_RESOLVER))
		(void)virtual_assign(s, index, row->e.name, ch);
	rule_history_config(s, index, old != NULL ? &old->e : NULL,
	    row != NULL ? &row->e : NULL, ch);
	row_free(old);
	return NULL;
}

/* ---- the log and snapshots ---- */

void
store_entry_config(struct wbuf *w, const char *op, const struct config_entry *e)
{
	wb_u8(w, ENTRY_CONFIG);
	config_write_encode(op, e, w);
}

/* Returns an error if the entry is of another namespace or partition. */
static const char *
foreign_scope(const struct config_entry *e)
{
	return scope_find(e->unknown.p, e->unknown.n, SCOPE_TENANT);
}

bool
apply_config(struct store *s, uint64_t index, const uint8_t *p, size_t len,
    struct store_answer *a, struct changes *ch)
{
	const struct config_entry	*old;
	struct config_entry		 e;
	char				*op;
	bool				 done;

	if ((op = config_write_decode(p, len, &e)) == NULL)
		return false;
	a->error = xstrdup(foreign_scope(&e));
	old = store_config(s, e.kind, e.name);
	done = strstr(op, "-cas") == NULL ||
	    e.modify_index == (old != NULL ? old->modify_index : 0);
	if (done && a->error == NULL)
		a->error = config_change(s, index,
		    strstr(op, "delete") != NULL ? CONFIG_DELETE : CONFIG_PUT,
		    strstr(op, CONFIG_OP_COPY) == NULL, &e, ch);
	if (a->error == NULL)
		mp_bool(&a->body, done);
	schema_clear(&config_entry_schema, &e);
	free(op);
	return true;
}

bool
config_restore(struct store *s, const uint8_t *p, size_t len)
{
	struct config_entry	 e;
	char			*op = config_write_decode(p, len, &e);
	bool			 local;

	if (op == NULL)
		return false;
	if ((local = foreign_scope(&e) == NULL)) {
		config_touch(s, e.modify_index, &e, NULL);
		(void)config_insert(s, &e);
	}
	schema_clear(&config_entry_schema, &e);
	free(op);
	return local;
}

void
config_dump(const struct store *s, struct wbuf *w)
{
	const struct config_entry	*e = NULL;
	bool				 dumped = intentions_dump(s, w);

	while ((e = store_config_next(s, NULL, e)) != NULL)
		if (!dumped || !config_is(e, KIND_INTENTIONS))
			store_entry_config(w, "", e);
}
