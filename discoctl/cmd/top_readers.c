/*
 * The table of readers in "discoctl top".  Any server lists its own readers and
 * names the other servers, which are then queried in turn.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/types/activity.h"
#include "discoctl/cmd/top_readers.h"
#include "discoctl/lib/mesh.h"

#define SERVERS_MAX	64	/* gossip can name any number */
#define HIDDEN		"(hidden)"

/* server is NULL for any.  The caller clears the list if this returns true. */
static bool
fetch(struct ctl *c, const char *server, struct reader_list *list)
{
	struct answer	 ans;
	char		*path = xstrdup("/v1/disco/readers"), *error;
	bool		 ok;

	if (server != NULL)
		add_param(&path, "server", server);
	if ((error = mesh_request(c, "GET", path, NULL, &ans)) == NULL)
		error = mesh_decode(&reader_list_schema, ans.json, list);
	ok = error == NULL;
	free(error);
	answer_free(&ans);
	free(path);
	return ok;
}

/* Rows with hidden names may be those of different readers. */
static bool
is_same_reader(const struct reader_row *a, const struct reader_row *b)
{
	return !a->name_hidden && !a->host_hidden && !b->name_hidden &&
	    !b->host_hidden && str_equal(a->method, b->method) &&
	    str_equal(a->name, b->name) && str_equal(a->host, b->host) &&
	    str_equal(a->by, b->by);
}

/* An agent changes its server every few minutes. */
static void
add_row(struct reader_row_vec *all, const struct reader_row *row)
{
	for (size_t i = 0; i < all->n; i++)
		if (is_same_reader(&all->item[i], row)) {
			all->item[i].reads += row->reads;
			all->item[i].bytes += row->bytes;
			return;
		}
	schema_copy(&reader_row_schema, VEC_ADD(all), row);
}

static int
larger_first(const void *pa, const void *pb)
{
	const struct reader_row	*a = pa, *b = pb;
	uint64_t		 x = a->bytes + a->reads * READ_COST_BYTES;
	uint64_t		 y = b->bytes + b->reads * READ_COST_BYTES;

	return (x < y) - (x > y);
}

/* Callers choose the names, so a tab or newline must not shape the table. */
static char *
cell_of(const char *text)
{
	struct wbuf	 b;
	char		*cell;

	wb_init(&b, 0);
	terminal_line(&b, str_or(text, "-"));
	cell = wb_detach_str(&b);
	for (char *tab = cell; (tab = strchr(tab, '\t')) != NULL;)
		*tab = ' ';
	return cell;
}

static void
put_row(struct table *tab, const struct reader_row *r)
{
	char	*name = cell_of(r->name_hidden ? HIDDEN : r->name);

	table_row(tab, "%llu\t%.1f MB\t%s\t%s\t%s\t%s",
	    (unsigned long long)r->reads, (double)r->bytes / 1e6,
	    str_or(r->method, ""), name,
	    r->host_hidden ? HIDDEN : str_or(r->host, "-"),
	    str_or(r->by_detail, str_or(r->by, "-")));
	free(name);
}

struct table *
top_readers(struct ctl *c, size_t most)
{
	struct reader_list	 all, one;
	struct strs		 silent = { 0 };
	struct table		*tab;
	char			*names;

	if (!fetch(c, NULL, &all))
		return NULL;
	for (size_t i = 0; i < all.servers.n && i < SERVERS_MAX; i++) {
		if (!fetch(c, all.servers.item[i], &one)) {
			strs_add(&silent, all.servers.item[i]);
			continue;
		}
		for (size_t k = 0; k < one.rows.n; k++)
			add_row(&all.rows, &one.rows.item[k]);
		schema_clear(&reader_list_schema, &one);
	}
	if (all.rows.n > 1)
		qsort(all.rows.item, all.rows.n, sizeof(*all.rows.item),
		    larger_first);
	tab = table_new(TABLE_GAP);
	table_row(tab, "Reads\tSize\tRequest\tName\tHost\tBy");
	for (size_t i = 0; i < all.rows.n && i < most; i++)
		put_row(tab, &all.rows.item[i]);
	if (silent.n > 0) {
		names = sorted_text(&silent);
		table_row(tab, "-\t-\t-\t-\t-\t(no list from %s)", names);
		free(names);
	}
	strs_clear(&silent);
	schema_clear(&reader_list_schema, &all);
	return tab;
}
