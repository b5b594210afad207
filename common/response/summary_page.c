/*
 * The selection of a page of totals.  See summary_page.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/response/summary_page.h"
#include "common/types/names.h"

#define SEARCH_MAX	1024
#define NO_ROW		SIZE_MAX

static const char sidecar_suffix[] = "-sidecar-proxy";

/* These are in the order of their sort keys. */
static const char *const healths[] = {
	HEALTH_CRITICAL, HEALTH_WARNING, HEALTH_PASSING
};

/* A row that matches. */
struct match {
	int64_t	key;		/* the smallest comes first */
	size_t	row, sidecar;	/* positions in the list */
};

struct pager {
	const struct summary_page	*page;
	struct summary_totals		*totals;
	struct wbuf			 text;	/* the row's searchable text */
	struct {
		struct match	*item;
		size_t		 n;
		bool		 set;
	}				 matches;
};

static bool
sorts_by(const struct summary_page *page, const char *name)
{
	const char	*sort = str_or(page->sort, "");

	return strcmp(sort + (sort[0] == '-'), name) == 0;
}

const char *
summary_page_error(const struct summary_page *page)
{
	bool	known = str_empty(page->health);

	for (size_t i = 0; i < NELEM(healths) && !known; i++)
		known = strcmp(page->health, healths[i]) == 0;
	if (!known)
		return "health must be passing, warning or critical";
	if (!str_empty(page->sort) && !sorts_by(page, "name") &&
	    !sorts_by(page, "health") && !sorts_by(page, "instances"))
		return "sort must be name, health or instances, with a minus "
		    "sign in front for the reverse order";
	if (strlen(str_or(page->search, "")) > SEARCH_MAX)
		return "search is too long (limit: 1024 bytes)";
	return NULL;
}

/* Returns a position in healths. */
static size_t
health_of(uint64_t critical, uint64_t warning)
{
	return critical > 0 ? 0 : warning > 0 ? 1 : 2;
}

/* Counts a row whose searchable text is in p->text, and notes if it matches. */
static void
consider(struct pager *p, struct match m, size_t health, uint64_t instances)
{
	const struct summary_page	*page = p->page;

	p->totals->rows++;
	p->totals->instances += instances;
	wb_u8(&p->text, '\0');
	if ((str_empty(page->health) ||
	    strcmp(page->health, healths[health]) == 0) &&
	    strcasestr((char *)p->text.p, str_or(page->search, "")) != NULL) {
		m.key = (int64_t)(sorts_by(page, "health") ? health :
		    sorts_by(page, "instances") ? instances : m.row);
		if (str_or(page->sort, "")[0] == '-')
			m.key = -m.key;
		*(struct match *)VEC_ADD(&p->matches) = m;
	}
	wb_reset(&p->text);
}

static int
by_key(const void *left, const void *right)
{
	const struct match	*a = left, *b = right;

	if (a->key != b->key)
		return a->key < b->key ? -1 : 1;
	return a->row < b->row ? -1 : a->row > b->row;
}

/* Removes the other rows from a list of *n structs, and clears the pager. */
static void
keep_page(struct pager *p, struct schema *schema, void *rows, size_t *n)
{
	bool	*keep = xcalloc(*n + 1, sizeof(*keep));
	char	*row = rows, *to = rows;
	size_t	 i, kept = 0;

	p->totals->matches = p->matches.n;
	if (p->matches.n > 0)
		qsort(p->matches.item, p->matches.n, sizeof(struct match),
		    by_key);
	for (i = 0; i < p->matches.n && i < p->page->limit; i++) {
		keep[p->matches.item[i].row] = true;
		if (p->matches.item[i].sidecar != NO_ROW)
			keep[p->matches.item[i].sidecar] = true;
	}
	for (i = 0; i < *n; i++, row += schema->size)
		if (keep[i])
			memmove(to + schema->size * kept++, row, schema->size);
		else
			schema_clear(schema, row);
	*n = kept;
	free(keep);
	free(p->matches.item);
	wb_free(&p->text);
}

/* ---- services ---- */

static bool
is_proxy(const struct service_summary *s)
{
	return strcmp(str_or(s->kind, ""), "connect-proxy") == 0;
}

static int
by_name(const void *name, const void *row)
{
	return strcmp(name, ((const struct service_summary *)row)->name);
}

/* Returns the row of the ordinary service that s is the sidecar of, or NULL. */
static const struct service_summary *
owner_of(const struct service_summary_vec *all, const struct service_summary *s)
{
	const struct service_summary	*owner;
	size_t				 len = strlen(s->name);
	size_t				 suffix = sizeof(sidecar_suffix) - 1;
	char				*name;

	if (!is_proxy(s) || len < suffix ||
	    strcmp(s->name + len - suffix, sidecar_suffix) != 0)
		return NULL;
	name = xmemdup_str(s->name, len - suffix);
	owner = bsearch(name, all->item, all->n, sizeof(*s), by_name);
	free(name);
	return owner != NULL && str_empty(owner->kind) ? owner : NULL;
}

static void
consider_service(struct pager *p, const struct service_summary *all,
    struct match m)
{
	const struct service_summary	*s = &all[m.row];
	uint64_t			 critical = s->critical;
	uint64_t			 warning = s->warning;

	if (m.sidecar != NO_ROW) {
		critical += all[m.sidecar].critical;
		warning += all[m.sidecar].warning;
	}
	wb_printf(&p->text, "%s %s", s->name, m.sidecar != NO_ROW ?
	    "with sidecar" : is_proxy(s) ? "proxy" : "");
	for (size_t i = 0; i < s->tags.n; i++)
		wb_printf(&p->text, " %s", s->tags.item[i]);
	p->totals->checks += s->passing + s->warning + s->critical;
	consider(p, m, health_of(critical, warning), s->instances);
}

void
summary_page_services(const struct summary_page *page,
    struct indexed_service_summaries *a)
{
	struct service_summary_vec	*all = &a->rows;
	const struct service_summary	*owner;
	struct pager			 p = { .page = page };
	struct match			*row;
	size_t				 i;

	if (page == NULL)
		return;
	p.totals = a->totals = xcalloc(1, sizeof(*a->totals));
	row = xcalloc(all->n + 1, sizeof(*row));
	/* A sidecar has a longer name than its service, so it comes later. */
	for (i = 0; i < all->n; i++) {
		row[i] = (struct match){ .row = i, .sidecar = NO_ROW };
		if ((owner = owner_of(all, &all->item[i])) != NULL) {
			row[owner - all->item].sidecar = i;
			row[i].row = NO_ROW;
		}
	}
	for (i = 0; i < all->n; i++)
		if (row[i].row != NO_ROW)
			consider_service(&p, all->item, row[i]);
	free(row);
	keep_page(&p, &service_summary_schema, all->item, &all->n);
}

/* ---- nodes ---- */

void
summary_page_nodes(const struct summary_page *page,
    struct indexed_node_summaries *a)
{
	const struct node_summary	*n;
	struct pager			 p = { .page = page };

	if (page == NULL)
		return;
	p.totals = a->totals = xcalloc(1, sizeof(*a->totals));
	for (size_t i = 0; i < a->rows.n; i++) {
		n = &a->rows.item[i];
		wb_printf(&p.text, "%s %s", n->node, str_or(n->address, ""));
		p.totals->checks += n->passing + n->warning + n->critical;
		consider(&p, (struct match){ .row = i, .sidecar = NO_ROW },
		    health_of(n->critical, n->warning), n->services.n);
	}
	keep_page(&p, &node_summary_schema, a->rows.item, &a->rows.n);
}
