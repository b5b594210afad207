/*
 * The store's frame: its life, looking up rows, noting changes, and the
 * encoding of log entries.
 *
 *	store_apply.c		applying the entries of entry.def
 *	store_tables.c		the list of all tables
 *	store_rows.c		nodes, services, checks, coordinates
 *	store_register.c	the rules of registration
 *	store_query.c		reading the catalog
 *	store_term.c		its secondary indexes
 *	store_kv.c		keys and tombstones
 *	store_key_history.c	previous versions of keys
 *	store_session.c		sessions
 *	store_lease.c		leases
 *	store_prepared.c	prepared queries
 *	store_acl.c		access control: entries, reading; policies, roles
 *	store_acl_rows.c	its rows, store_acl_token.c: tokens
 *	store_txn.c		transactions, store_part.c: trying them
 *	store_snapshot.c	writing snapshots, store_restore.c: reading them
 *	store_keep.c		Connect's CA, and what Consul has beyond that
 *	store_config.c		configuration entries
 *	store_config_graph.c	the rules between them
 *	store_intention.c	intentions, store_intention_old.c: of Consul 1.8
 *	store_security.c	the security phase, tickets and enrollment
 *	store_level.c		the feature level
 *	store_history.c		what happened to the catalog
 */
#include "catalogd/server/store/store.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_snapshot.h"
#include "common/base/progress.h"
#include "common/codec/msgpack.h"
#include "common/base/util.h"

/* More in one batch would be our own bug. */
#define COORDINATES_MAX 4096

#define FNV_OFFSET	UINT64_C(0xcbf29ce484222325)
#define FNV_PRIME	UINT64_C(0x100000001b3)

/* ---- keys: names and ids compare without regard to case ---- */

static int
node_cmp(struct node_row *a, struct node_row *b)
{
	return strcasecmp(str_or(a->n.node, ""), str_or(b->n.node, ""));
}

static int
node_id_cmp(struct node_row *a, struct node_row *b)
{
	return strcasecmp(str_or(a->n.id, ""), str_or(b->n.id, ""));
}

static int
service_cmp(struct service_row *a, struct service_row *b)
{
	return strcasecmp(str_or(a->s.id, ""), str_or(b->s.id, ""));
}

static int
instance_cmp(struct service_row *a, struct service_row *b)
{
	int c;

	c = node_cmp(a->node, b->node);
	return c != 0 ? c : service_cmp(a, b);
}

static int
check_cmp(struct check_row *a, struct check_row *b)
{
	return strcasecmp(str_or(a->c.check_id, ""), str_or(b->c.check_id, ""));
}

static int
set_cmp(struct service_set *a, struct service_set *b)
{
	return strcasecmp(a->name, b->name);
}

static int
named_cmp(struct named_index *a, struct named_index *b)
{
	return strcmp(a->name, b->name);
}

RB_GENERATE(node_tree, node_row, entry, node_cmp)
RB_GENERATE(node_id_tree, node_row, id_entry, node_id_cmp)
RB_GENERATE(service_tree, service_row, entry, service_cmp)
RB_GENERATE(instance_tree, service_row, set_entry, instance_cmp)
RB_GENERATE(check_tree, check_row, entry, check_cmp)
RB_GENERATE(check_group, check_row, group_entry, check_cmp)
RB_GENERATE(set_tree, service_set, entry, set_cmp)
RB_GENERATE(named_tree, named_index, entry, named_cmp)

/* For a struct that is only a key to look for, and not written to. */
static char *
key(const char *s)
{
	return (char *)(uintptr_t)str_or(s, "");
}

struct node_row *
node_find(const struct store *s, const char *name)
{
	struct node_row want;

	want.n.node = key(name);
	return RB_FIND(node_tree, (struct node_tree *)(uintptr_t)&s->nodes,
	    &want);
}

struct node_row *
node_find_id(const struct store *s, const char *id)
{
	struct node_row want;

	if (str_empty(id))
		return NULL;
	want.n.id = key(id);
	return RB_FIND(node_id_tree,
	    (struct node_id_tree *)(uintptr_t)&s->node_ids, &want);
}

struct service_row *
service_find(const struct node_row *n, const char *id)
{
	struct service_row want;

	want.s.id = key(id);
	return RB_FIND(service_tree,
	    (struct service_tree *)(uintptr_t)&n->services, &want);
}

struct check_row *
check_find(const struct node_row *n, const char *id)
{
	struct check_row want;

	want.c.check_id = key(id);
	return RB_FIND(check_tree, (struct check_tree *)(uintptr_t)&n->checks,
	    &want);
}

struct service_set *
set_find(const struct store *s, const char *name)
{
	struct service_set want;

	want.name = key(name);
	return RB_FIND(set_tree, (struct set_tree *)(uintptr_t)&s->sets,
	    &want);
}

struct named_index *
named_get(struct store *s, const char *name)
{
	struct named_index want, *x;

	want.name = key(name);
	if ((x = RB_FIND(named_tree, &s->named, &want)) != NULL)
		return x;
	x = xcalloc(1, sizeof(*x));
	x->name = xstrdup(name);
	RB_INSERT(named_tree, &s->named, x);
	return x;
}

/* ---- what changed ---- */

uint64_t
store_hash_name(uint64_t seed, const char *name)
{
	uint64_t hash = (FNV_OFFSET ^ seed) * FNV_PRIME;

	for (const unsigned char *p = (const void *)name; *p != '\0'; p++)
		hash = (hash ^ (uint64_t)tolower(*p)) * FNV_PRIME;
	return hash;
}

static bool
same_change(const struct change *c, enum watch_kind kind, const char *name)
{
	if (c->kind != kind)
		return false;
	return kind >= WATCH_KEY ? strcmp(c->name, name) == 0 :
	    strcasecmp(c->name, name) == 0;
}

void
changes_add(struct changes *c, enum watch_kind kind, const char *name)
{
	struct change *x;
	size_t i, back;

	progress();
	/*
	 * Repetitions mostly come close together, so only the last few are
	 * compared.
	 */
	back = c->n < 8 ? c->n : 8;
	for (i = c->n - back; i < c->n; i++)
		if (same_change(&c->item[i], kind, name))
			return;
	if (c->n == c->cap) {
		c->cap = c->cap == 0 ? 16 : c->cap * 2;
		c->item = xreallocarray(c->item, c->cap, sizeof(*c->item));
	}
	x = &c->item[c->n++];
	x->kind = kind;
	x->name = xstrdup(name);
}

void
changes_name(struct changes *c, enum view_kind kind, const char *name,
    bool exists)
{
	struct name_change *x;

	if (c->nnames == c->names_cap) {
		c->names_cap = c->names_cap == 0 ? 4 : c->names_cap * 2;
		c->name = xreallocarray(c->name, c->names_cap,
		    sizeof(*c->name));
	}
	x = &c->name[c->nnames++];
	x->kind = kind;
	x->name = xstrdup(name);
	x->exists = exists;
}

void
changes_clear(struct changes *c)
{
	size_t i;

	for (i = 0; i < c->n; i++) {
		progress();
		free(c->item[i].name);
	}
	for (i = 0; i < c->nnames; i++) {
		progress();
		free(c->name[i].name);
	}
	for (i = 0; i < c->ndelays; i++) {
		progress();
		free(c->delay[i].key);
	}
	for (i = 0; i < c->ended.n; i++) {
		progress();
		schema_clear(&session_schema, &c->ended.item[i]);
	}
	for (i = 0; i < c->acl.n; i++) {
		progress();
		free(c->acl.item[i]);
	}
	free(c->ended.item);
	free(c->item);
	free(c->name);
	free(c->delay);
	free(c->acl.item);
	strs_clear(&c->unsettled);
	memset(c, 0, sizeof(*c));
}

void
store_answer_clear(struct store_answer *a)
{
	free(a->error);
	wb_free(&a->body);
	memset(a, 0, sizeof(*a));
}

void
changes_row(struct changes *c, struct row_ref row)
{
	progress();
	if (c->touched != NULL)
		c->touched(&row, c->touched_arg);
}

void
changes_instance(struct changes *c, const struct service_row *svc)
{
	changes_row(c, (struct row_ref){ .node = &svc->node->n,
	    .service = &svc->s });
}

/* An instance has changed: raises the index of its service, and of its kind. */
void
service_touch(struct service_row *svc, uint64_t index, struct changes *ch)
{
	changes_instance(ch, svc);
	svc->touched = svc->set->index = index;
	svc->kind->value = index;
	changes_add(ch, WATCH_SERVICE, svc->set->name);
	/* Report an instance's tags once, and not for each of its checks. */
	if (!ch->unwatched && ch->last_instance != svc)
		terms_touch(&svc->terms, WATCH_TERM_HEALTH, ch);
	ch->last_instance = svc;
}

/*
 * A node or a check of its own has changed: raises the index of all its
 * services, since their health includes it.  One entry of the log may have
 * thousands of checks for a node with thousands of services: it does this once,
 * and services that it adds are raised as such.
 */
void
node_touch_services(struct store *s, struct node_row *n, uint64_t index,
    struct changes *ch)
{
	struct service_row *svc;

	if (index == s->applied && n->touched == index)
		return;
	n->touched = index;
	RB_FOREACH(svc, service_tree, &n->services)
		service_touch(svc, index, ch);
}

/* ---- life ---- */

struct store *
store_new(void)
{
	struct store *s;

	s = xcalloc(1, sizeof(*s));
	RB_INIT(&s->nodes);
	RB_INIT(&s->node_ids);
	RB_INIT(&s->sets);
	RB_INIT(&s->terms);
	trie_init(&s->keys);
	trie_init(&s->tombs);
	TAILQ_INIT(&s->tombs_by_index);
	STAILQ_INIT(&s->trash);
	RB_INIT(&s->sessions);
	RB_INIT(&s->node_sessions);
	RB_INIT(&s->queries);
	RB_INIT(&s->query_names);
	RB_INIT(&s->security);
	RB_INIT(&s->config);
	RB_INIT(&s->config_refs);
	TAILQ_INIT(&s->kept);
	TAILQ_INIT(&s->leading);
	TAILQ_INIT(&s->trailing);
	RB_INIT(&s->named);
	history_init(&s->history);
	return s;
}

void
store_free(struct store *s)
{
	struct named_index *i;

	if (s == NULL)
		return;
	for (size_t k = store_ntables; k-- > 0;)
		if (store_tables[k].clear != NULL)
			store_tables[k].clear(s);
	/* Removing a row can still write to these two. */
	history_clear(&s->history);
	while ((i = RB_MIN(named_tree, &s->named)) != NULL) {
		RB_REMOVE(named_tree, &s->named, i);
		free(i->name);
		free(i);
	}
	free(s);
}

uint64_t
store_applied(const struct store *s)
{
	return s->applied;
}

/* ---- entries ---- */

void
store_entry_register(struct wbuf *w, const struct register_request *r)
{
	wb_u8(w, ENTRY_REGISTER);
	schema_encode_lean(&register_request_schema, r, w);
}

void
store_entry_deregister(struct wbuf *w, const struct deregister_request *r)
{
	wb_u8(w, ENTRY_DEREGISTER);
	schema_encode_lean(&deregister_request_schema, r, w);
}

void
store_entry_coordinates(struct wbuf *w, const struct coordinate_update *u,
    size_t n)
{
	size_t i;

	wb_u8(w, ENTRY_COORDINATES);
	mp_array(w, n);
	for (i = 0; i < n; i++)
		schema_encode_lean(&coordinate_update_schema, &u[i], w);
}

void
store_entry_kv(struct wbuf *w, const struct kvs_request *r)
{
	wb_u8(w, ENTRY_KV);
	schema_encode_lean(&kvs_request_schema, r, w);
}

void
store_entry_session(struct wbuf *w, const struct session_request *r)
{
	wb_u8(w, ENTRY_SESSION);
	schema_encode_lean(&session_request_schema, r, w);
}

void
store_entry_tombstone(struct wbuf *w, const struct tombstone_request *r)
{
	wb_u8(w, ENTRY_TOMBSTONE);
	schema_encode_lean(&tombstone_request_schema, r, w);
}

void
store_entry_query(struct wbuf *w, const struct query_request *r)
{
	wb_u8(w, ENTRY_QUERY);
	schema_encode_lean(&query_request_schema, r, w);
}

void
store_entry_txn(struct wbuf *w, const struct txn_request *r)
{
	wb_u8(w, ENTRY_TXN);
	schema_encode_lean(&txn_request_schema, r, w);
}

void
store_entry_autopilot(struct wbuf *w, const struct autopilot_request *r)
{
	wb_u8(w, ENTRY_AUTOPILOT);
	schema_encode_lean(&autopilot_request_schema, r, w);
}

bool
apply_coordinates(struct store *s, uint64_t index, const uint8_t *p, size_t len,
    struct store_answer *a, struct changes *ch)
{
	struct coordinate_update *u;
	struct rbuf r;
	size_t i, n, got;

	(void)a;
	rb_init(&r, p, len);
	n = mp_get_array(&r);
	if (n > COORDINATES_MAX || !rb_ok(&r))
		return false;
	u = xcalloc(n + 1, sizeof(*u));
	for (got = 0; got < n; got++)
		if (schema_decode(&coordinate_update_schema, &r, &u[got]) == -1)
			break;
	for (i = 0; rb_done(&r) && i < n; i++)
		coordinate_put(s, index, u[i].node, u[i].segment, &u[i].coord,
		    ch);
	for (i = 0; i < got; i++)
		schema_clear(&coordinate_update_schema, &u[i]);
	free(u);
	return rb_done(&r);
}

/*
 * With CAS only if it was not changed since that index.  If it was never set
 * that index is 1, as readers are shown.
 */
void
apply_autopilot(struct store *s, uint64_t index,
    struct autopilot_request *req, struct store_answer *a, struct changes *ch)
{
	struct autopilot_config *c = &req->config;
	bool done;

	(void)ch;
	done = !req->cas || c->modify_index == (s->autopilot_set ?
	    s->autopilot.modify_index : 1);
	if (done) {
		c->create_index = s->autopilot_set ?
		    s->autopilot.create_index : index;
		c->modify_index = index;
		schema_clear(&autopilot_config_schema, &s->autopilot);
		s->autopilot = *c;
		s->autopilot_set = true;
		memset(c, 0, sizeof(*c));
	}
	mp_bool(&a->body, done);
}

const struct autopilot_config *
store_autopilot(const struct store *s)
{
	return s->autopilot_set ? &s->autopilot : NULL;
}
