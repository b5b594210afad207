/*
 * Secondary indexes of the catalog.  See store_term.h.
 *
 * One tree holds a bucket for each term that is in use.  A posting links a row
 * to a bucket: it is in the bucket's tree and on the row's list.
 */
#include "catalogd/server/store/store_term.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_i.h"
#include "common/base/addr.h"
#include "common/base/progress.h"
#include "common/base/util.h"

#define TERM_WATCHES	(WATCH_TERM_HEALTH - WATCH_TERM_ROWS + 1)

struct posting {
	RB_ENTRY(posting)	 entry;
	SLIST_ENTRY(posting)	 row_entry;
	struct bucket		*bucket;
	void			*row;	/* of a node, service or check */
};
RB_HEAD(posting_tree, posting);

struct bucket {
	RB_ENTRY(bucket)	 entry;
	struct term		 term;
	struct posting_tree	 postings;
	uint32_t		 count;
	/* Where in a struct changes each WATCH_TERM_* was last added. */
	uint32_t		 reported[TERM_WATCHES];
	bool			 any_case;	/* a search key: sorts before
						   each spelling of its value */
	char			 name[TERM_NAME_SIZE];
	char			 text[];	/* the strings of term */
};

/* ---- order ---- */

static int
scope_cmp(const struct term *a, const struct term *b)
{
	if (a->kind != b->kind)
		return a->kind < b->kind ? -1 : 1;
	return strcasecmp(a->scope, b->scope);
}

static int
bucket_cmp(struct bucket *a, struct bucket *b)
{
	int order = scope_cmp(&a->term, &b->term);

	if (order == 0)
		order = strcasecmp(a->term.value, b->term.value);
	if (order != 0)
		return order;
	return a->any_case ? -1 : strcmp(a->term.value, b->term.value);
}

/* Returns the node of a posting's row, and sets the row's ID on that node. */
static const struct node_row *
posting_key(const struct posting *p, const char **id)
{
	const struct service_row *svc = p->row;
	const struct check_row *check = p->row;

	switch (p->bucket->term.kind) {
	case TERM_NODE_ADDRESS:
	case TERM_NODE_META:
		*id = "";
		return p->row;
	case TERM_STATUS:
		*id = str_or(check->c.check_id, "");
		return check->node;
	default:
		*id = str_or(svc->s.id, "");
		return svc->node;
	}
}

static int
posting_cmp(const struct posting *a, const struct posting *b)
{
	const char *a_id, *b_id;
	const struct node_row *a_node = posting_key(a, &a_id);
	const struct node_row *b_node = posting_key(b, &b_id);

	if (a_node == b_node)
		return strcasecmp(a_id, b_id);
	return strcasecmp(str_or(a_node->n.node, ""),
	    str_or(b_node->n.node, ""));
}

RB_GENERATE_INTERNAL(bucket_tree, bucket, entry, bucket_cmp,
    __attribute__((unused)) static)
RB_GENERATE_INTERNAL(posting_tree, posting, entry, posting_cmp,
    __attribute__((unused)) static)

/* ---- terms ---- */

/* Returns the term as it is stored.  The result may point into text. */
static struct term
term_normalize(const struct term *term, char text[ADDR_TEXT_MAX])
{
	struct term t = {
		term->kind, str_or(term->scope, ""), str_or(term->value, "")
	};
	struct sockaddr_storage address;
	uint8_t bytes[16];

	/* The detour through bytes turns a mapped address into IPv4. */
	if (t.kind == TERM_NODE_ADDRESS &&
	    addr_parse(t.value, 0, &address) == 0 &&
	    addr_from_bytes(bytes, addr_to_bytes(&address, bytes), 0,
	    &address) == 0)
		t.value = addr_ip(&address, text, ADDR_TEXT_MAX);
	return t;
}

void
store_term_name(const struct term *term, char name[TERM_NAME_SIZE])
{
	char text[ADDR_TEXT_MAX];
	struct term t = term_normalize(term, text);
	uint64_t hash = store_hash_name(t.kind, t.scope);

	hash = store_hash_name(hash, t.value);
	hex_encode(&hash, sizeof(hash), name);
}

/* ---- reporting changes ---- */

/* Returns false for the changes that no query waits for. */
static bool
is_watched(const struct bucket *b, enum watch_kind watch)
{
	switch (b->term.kind) {
	case TERM_NODE_ADDRESS:
		return watch == WATCH_TERM_ROWS;
	case TERM_ADDRESS:
		return watch == WATCH_TERM_ROWS ||
		    (watch == WATCH_TERM_HEALTH && b->count > 1);
	case TERM_KIND:
		return watch == WATCH_TERM_HEALTH;
	case TERM_STATUS:
		return false;	/* WATCH_STATE covers it */
	default:
		return true;
	}
}

/* One entry can touch a term through thousands of rows, but reports it once. */
void
terms_touch(const struct postings *list, enum watch_kind watch,
    struct changes *ch)
{
	const struct posting *p;
	uint32_t *at;

	SLIST_FOREACH(p, list, row_entry) {
		progress();
		at = &p->bucket->reported[watch - WATCH_TERM_ROWS];
		if (!is_watched(p->bucket, watch) ||
		    (*at < ch->n && ch->item[*at].kind == watch &&
		    strcmp(ch->item[*at].name, p->bucket->name) == 0))
			continue;
		*at = (uint32_t)ch->n;
		changes_add(ch, watch, p->bucket->name);
	}
}

/* ---- writing ---- */

static struct bucket *
bucket_get(struct store *s, const struct term *term)
{
	char text[ADDR_TEXT_MAX];
	struct bucket key = { .term = term_normalize(term, text) }, *b;
	size_t scope_size, value_size;

	if ((b = RB_FIND(bucket_tree, &s->terms, &key)) != NULL)
		return b;
	scope_size = strlen(key.term.scope) + 1;
	value_size = strlen(key.term.value) + 1;
	b = xcalloc(1, sizeof(*b) + scope_size + value_size);
	b->term.kind = term->kind;
	b->term.scope = memcpy(b->text, key.term.scope, scope_size);
	b->term.value = memcpy(b->text + scope_size, key.term.value,
	    value_size);
	store_term_name(term, b->name);
	RB_INSERT(bucket_tree, &s->terms, b);
	return b;
}

static void
post(struct store *s, struct postings *list, void *row, struct term term)
{
	struct posting *p = xcalloc(1, sizeof(*p));

	p->row = row;
	p->bucket = bucket_get(s, &term);
	/* An instance can have the same tag twice. */
	if (RB_INSERT(posting_tree, &p->bucket->postings, p) != NULL) {
		free(p);
		return;
	}
	p->bucket->count++;
	SLIST_INSERT_HEAD(list, p, row_entry);
}

/*
 * Takes a row out of its buckets, and returns its postings for release().  The
 * buckets stay until then, so that the caller can still read their names.
 */
static struct postings
withdraw(struct postings *list)
{
	struct postings old = *list;
	struct posting *p;

	SLIST_FOREACH(p, list, row_entry) {
		RB_REMOVE(posting_tree, &p->bucket->postings, p);
		p->bucket->count--;
	}
	SLIST_INIT(list);
	return old;
}

static void
release(struct store *s, struct postings *old)
{
	struct posting *p;

	while ((p = SLIST_FIRST(old)) != NULL) {
		SLIST_REMOVE_HEAD(old, row_entry);
		if (p->bucket->count == 0) {
			RB_REMOVE(bucket_tree, &s->terms, p->bucket);
			free(p->bucket);
		}
		free(p);
	}
}

void
terms_drop(struct store *s, struct postings *list, struct changes *ch)
{
	struct postings old = withdraw(list);

	terms_touch(&old, WATCH_TERM_ROWS, ch);
	release(s, &old);
}

void
terms_set_node(struct store *s, struct node_row *n, struct changes *ch)
{
	struct postings *list = &n->terms, old = withdraw(list);
	const struct strmap *meta = &n->n.meta;

	if (s->no_terms)
		return;
	post(s, list, n,
	    (struct term){ TERM_NODE_ADDRESS, NULL, n->n.address });
	for (size_t i = 0; i < meta->n; i++)
		post(s, list, n, (struct term){ TERM_NODE_META,
		    meta->item[i].key, meta->item[i].val });
	terms_touch(&old, WATCH_TERM_ROWS, ch);
	terms_touch(list, WATCH_TERM_ROWS, ch);
	release(s, &old);
}

/* The address is posted last, so that it is the first on the row's list. */
static void
post_address(struct store *s, struct service_row *svc)
{
	post(s, &svc->terms, svc, (struct term){ TERM_ADDRESS, NULL,
	    str_empty(svc->s.address) ? svc->node->n.address :
	    svc->s.address });
}

void
terms_set_address(struct store *s, struct service_row *svc, struct changes *ch)
{
	struct postings old = SLIST_HEAD_INITIALIZER(old);
	struct posting *p = SLIST_FIRST(&svc->terms);

	if (s->no_terms || !str_empty(svc->s.address))
		return;
	SLIST_REMOVE_HEAD(&svc->terms, row_entry);
	SLIST_INSERT_HEAD(&old, p, row_entry);
	terms_drop(s, &old, ch);
	post_address(s, svc);
	changes_add(ch, WATCH_TERM_ROWS, SLIST_FIRST(&svc->terms)->bucket->name);
}

void
terms_set_service(struct store *s, struct service_row *svc, struct changes *ch)
{
	struct postings *list = &svc->terms, old = withdraw(list);
	const struct node_service *x = &svc->s;

	if (s->no_terms)
		return;
	for (size_t i = 0; i < x->tags.n; i++)
		post(s, list, svc, (struct term){ TERM_TAG, x->service,
		    x->tags.item[i] });
	if (strcmp(str_or(x->kind, ""), "connect-proxy") == 0)
		post(s, list, svc, (struct term){ TERM_CONNECT,
		    x->proxy.destination_service_name, NULL });
	else if (x->connect.native)
		post(s, list, svc, (struct term){ TERM_CONNECT, x->service,
		    NULL });
	if (!str_empty(x->kind))
		post(s, list, svc, (struct term){ TERM_KIND, NULL, x->kind });
	post_address(s, svc);
	terms_touch(&old, WATCH_TERM_ROWS, ch);
	terms_touch(&old, WATCH_TERM_HEALTH, ch);
	terms_touch(list, WATCH_TERM_ROWS, ch);
	terms_touch(list, WATCH_TERM_HEALTH, ch);
	release(s, &old);
}

void
terms_set_check(struct store *s, struct check_row *c)
{
	struct postings old = withdraw(&c->terms);

	if (s->no_terms)
		return;
	post(s, &c->terms, c, (struct term){ TERM_STATUS, NULL, c->c.status });
	release(s, &old);
}

/* ---- reading ---- */

static struct bucket_tree *
buckets(const struct store *s)
{
	return (struct bucket_tree *)(uintptr_t)&s->terms;
}

static bool
is_spelling(const struct bucket *b, const struct term *term)
{
	return b != NULL && scope_cmp(&b->term, term) == 0 &&
	    strcasecmp(b->term.value, term->value) == 0;
}

/*
 * Returns the term's bucket, or NULL.  A tag that instances spell in several
 * ways has no single bucket: that sets *mixed.
 */
static struct bucket *
bucket_find(const struct store *s, const struct term *term, bool *mixed)
{
	char text[ADDR_TEXT_MAX];
	struct bucket key = { .term = term_normalize(term, text) }, *b;

	*mixed = false;
	if (term->kind != TERM_TAG)
		return RB_FIND(bucket_tree, buckets(s), &key);
	key.any_case = true;
	b = RB_NFIND(bucket_tree, buckets(s), &key);
	if (!is_spelling(b, &key.term))
		return NULL;
	*mixed = is_spelling(RB_NEXT(bucket_tree, NULL, b), &key.term);
	return b;
}

size_t
store_count_with(const struct store *s, const struct term *term)
{
	bool mixed;
	const struct bucket *b = bucket_find(s, term, &mixed);

	if (b == NULL)
		return 0;
	return mixed ? set_find(s, term->scope)->count : b->count;
}

#define EACH_POSTING(p, s, b)						\
	for ((p) = (b) == NULL ? NULL : RB_MIN(posting_tree, &(b)->postings); \
	    (p) != NULL && store_visit(s);				\
	    (p) = RB_NEXT(posting_tree, NULL, (p)))

void
store_each_node_with(const struct store *s, const struct term *term,
    store_node_fn *fn, void *arg)
{
	bool mixed;
	struct bucket *b = bucket_find(s, term, &mixed);
	struct posting *p;

	EACH_POSTING(p, s, b)
		if (!fn(&((struct node_row *)p->row)->n, arg))
			return;
}

void
store_each_service_with(const struct store *s, const struct term *term,
    store_service_fn *fn, void *arg)
{
	bool mixed;
	struct bucket *b = bucket_find(s, term, &mixed);
	struct service_row *svc;
	struct posting *p;

	if (mixed) {
		store_each_service(s, NULL, b->term.scope, fn, arg);
		return;
	}
	EACH_POSTING(p, s, b) {
		svc = p->row;
		if (!fn(&svc->node->n, &svc->s, arg))
			return;
	}
}

void
store_each_check_with(const struct store *s, const struct term *term,
    store_check_fn *fn, void *arg)
{
	bool mixed;
	struct bucket *b = bucket_find(s, term, &mixed);
	struct check_row *c;
	struct posting *p;

	EACH_POSTING(p, s, b) {
		c = p->row;
		if (!fn(&c->node->n, &c->c, arg))
			return;
	}
}

static int
posting_sort_cmp(const void *a, const void *b)
{
	return posting_cmp(a, b);
}

void
store_each_first_tagged(const struct store *s, const char *service,
    store_service_fn *fn, void *arg)
{
	struct bucket key = { .term = { TERM_TAG, service, "" } }, *b;
	struct { struct posting *item; size_t n; bool set; } first = { 0 };
	struct service_row *svc = NULL;

	for (b = RB_NFIND(bucket_tree, buckets(s), &key);
	    b != NULL && scope_cmp(&b->term, &key.term) == 0 && store_visit(s);
	    b = RB_NEXT(bucket_tree, NULL, b))
		*(struct posting *)VEC_ADD(&first) =
		    *RB_MIN(posting_tree, &b->postings);
	if (first.n > 1)
		qsort(first.item, first.n, sizeof(*first.item),
		    posting_sort_cmp);
	for (size_t i = 0; i < first.n; i++) {
		if (first.item[i].row == svc)
			continue;
		svc = first.item[i].row;
		if (!fn(&svc->node->n, &svc->s, arg))
			break;
	}
	free(first.item);
}
