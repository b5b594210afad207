/*
 * Makes a store from the records of a snapshot, ours or Consul's (snapshot.md
 * 3.2, 4).  A row comes after those that it needs; of two records for one key
 * the later counts.  Indexes are those of the records.  Records that do not fit
 * together are refused, in Consul's words where it has some.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_acl_hash.h"
#include "catalogd/server/store/store_config_i.h"
#include "catalogd/server/store/store_lock_delay.h"
#include "catalogd/server/store/store_snapshot.h"
#include "catalogd/server/store/store_virtual_i.h"
#include "common/base/progress.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/query/scope.h"
#include "common/types/names.h"

/* From Consul 1.13, the catalog's indexes are named "peer.NAME:INDEX". */
#define PEER_INDEX	"peer."
#define LOCAL_INDEX	PEER_INDEX "~:"

struct restore {
	struct store	*s;
	struct rbuf	 rb;
	uint64_t	 last;		/* the header's LastIndex */
	unsigned	 seen;		/* tables that had an index record */
	bool		 known;		/* a known record has been read */
	struct changes	 ch;
};

static void __attribute__((format(printf, 2, 3)))
refuse(struct restore *r, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(r->s->why, sizeof(r->s->why), fmt, ap);
	va_end(ap);
	rb_fail(&r->rb, r->s->why);
}

/* ---- the catalog ---- */

static struct node_row *
restore_node(struct restore *r, const struct register_request *q)
{
	struct node_row *n, *same_id;
	struct node node;

	n = node_find(r->s, q->node);
	if (n != NULL && (q->service != NULL || q->check != NULL))
		return n;
	if ((same_id = node_find_id(r->s, q->id)) != NULL && same_id != n)
		node_remove(r->s, r->last, same_id, &r->ch);
	memset(&node, 0, sizeof(node));
	node.id = xstrdup(q->id);
	node.node = xstrdup(q->node);
	node.address = xstrdup(q->address);
	node.datacenter = xstrdup(q->datacenter);
	strmap_copy(&node.tagged_addresses, &q->tagged_addresses);
	strmap_copy(&node.meta, &q->node_meta);
	node.locality = locality_dup(q->locality);
	if (q->unknown.n > 0)
		bytes_set(&node.unknown, q->unknown.p, q->unknown.n);
	/* Archives of older versions have no indexes for nodes. */
	node.create_index = q->create_index != 0 ? q->create_index : r->last;
	return node_put(r->s, q->create_index != 0 ? q->modify_index : r->last,
	    &node, &r->ch);
}

static void
restore_service(struct restore *r, struct node_row *n, struct node_service *s)
{
	if (str_empty(s->service)) {
		refuse(r, "failed inserting service: "
		    "object missing primary index");
		return;
	}
	service_put(r->s, s->modify_index, n, s, &r->ch);
}

static void
restore_check(struct restore *r, struct node_row *n, struct health_check *c)
{
	struct service_row *svc = NULL;

	if (strcasecmp(str_or(c->node, ""), str_or(n->n.node, "")) != 0) {
		refuse(r, "check node \"%.64s\" does not match node \"%.64s\"",
		    str_or(c->node, ""), str_or(n->n.node, ""));
		return;
	}
	if (!str_empty(c->service_id) &&
	    (svc = service_find(n, c->service_id)) == NULL) {
		refuse(r, "failed inserting check: Missing service "
		    "registration on node \"%.64s\"", str_or(n->n.node, ""));
		return;
	}
	if (str_empty(c->status))
		str_set(&c->status, HEALTH_CRITICAL);
	if (svc != NULL && str_empty(c->service_name)) {
		str_set(&c->service_name, svc->s.service);
		strs_clear(&c->service_tags);
		strs_copy(&c->service_tags, &svc->s.tags);
	}
	check_put(r->s, c->modify_index, n, svc, c, &r->ch);
}

static void
restore_register(struct restore *r)
{
	struct register_request q;
	struct node_row *n;

	if (schema_decode(&register_request_schema, &r->rb, &q) == -1)
		return;
	if (str_empty(q.node)) {
		refuse(r, "failed inserting node: "
		    "object missing primary index");
	} else {
		n = restore_node(r, &q);
		if (q.service != NULL)
			restore_service(r, n, q.service);
		if (q.check != NULL && rb_ok(&r->rb))
			restore_check(r, n, q.check);
	}
	schema_clear(&register_request_schema, &q);
}

static void
restore_coordinates(struct restore *r)
{
	struct node_coordinate c;
	size_t n;

	for (n = mp_get_array(&r->rb); n > 0 && rb_ok(&r->rb); n--) {
		if (schema_decode(&node_coordinate_schema, &r->rb, &c) == -1)
			return;
		if (str_empty(c.node))
			refuse(r, "failed restoring coordinates: "
			    "object missing primary index");
		else
			coordinate_put(r->s, r->last, c.node, c.segment,
			    &c.coord, &r->ch);
		schema_clear(&node_coordinate_schema, &c);
	}
}

/* ---- sessions, keys, queries ---- */

static void
restore_session(struct restore *r)
{
	struct session x;
	struct id_error why;
	const char *bad;

	if (schema_decode(&session_schema, &r->rb, &x) == -1)
		return;
	if ((bad = store_id_error(x.id, &why)) != NULL) {
		refuse(r, "failed inserting session: failed to build primary "
		    "index: %s", bad);
		schema_clear(&session_schema, &x);
		return;
	}
	session_restore(r->s, &x);
}

static void
restore_key(struct restore *r, bool tomb)
{
	struct dir_entry e;

	if (schema_decode(&dir_entry_schema, &r->rb, &e) == -1)
		return;
	if (str_empty(e.key))
		refuse(r, "failed inserting kvs entry: "
		    "object missing primary index");
	else if (tomb)
		tomb_restore(r->s, e.key, e.modify_index);
	else
		kv_restore(r->s, &e);
	schema_clear(&dir_entry_schema, &e);
}

static void
restore_query(struct restore *r)
{
	struct prepared_query q;
	struct id_error why;
	const char *bad;

	if (schema_decode(&prepared_query_schema, &r->rb, &q) == -1)
		return;
	if ((bad = store_id_error(q.id, &why)) != NULL) {
		refuse(r, "failed restoring prepared query: failed to build "
		    "primary index: %s", bad);
		schema_clear(&prepared_query_schema, &q);
		return;
	}
	query_restore(r->s, &q);
}

static void
restore_autopilot(struct restore *r)
{
	struct store *s = r->s;

	schema_clear(&autopilot_config_schema, &s->autopilot);
	s->autopilot_set = schema_decode(&autopilot_config_schema, &r->rb,
	    &s->autopilot) == 0;
}

/* ---- what is kept ---- */

void
store_keep(struct kept_list *list, uint8_t type, const uint8_t *p, size_t n)
{
	struct kept_record *k;

	k = xcalloc(1, sizeof(*k) + n);
	k->type = type;
	k->len = n;
	memcpy(k->body, p, n);
	TAILQ_INSERT_TAIL(list, k, entry);
}

static void
restore_kept(struct restore *r, struct kept_list *list, uint8_t type)
{
	const uint8_t *from = r->rb.p;

	mp_skip(&r->rb);
	if (rb_ok(&r->rb))
		store_keep(list, type, from, (size_t)(r->rb.p - from));
}

/* ---- access control ---- */

/* A row without the id of its table, or with one that Consul cannot store. */
static void
check_acl_id(struct restore *r, const char *what, const char *id, bool uuid)
{
	struct id_error why;
	const char *bad;

	if (str_empty(id))
		refuse(r, "failed inserting acl %s: "
		    "object missing primary index", what);
	else if (uuid && (bad = store_id_error(id, &why)) != NULL)
		refuse(r, "failed inserting acl %s: failed to build primary "
		    "index: %s", what, bad);
}

static void
restore_token(struct restore *r, struct acl_token *t)
{
	check_acl_id(r, "token", t->secret, false);
	if (t->hash.n == 0)
		acl_token_hash(t);
	if (rb_ok(&r->rb))
		acl_restore(r->s, ACL_TOKENS, t, t->modify_index);
	schema_clear(&acl_token_schema, t);
}

/* Any of the others.  Their errors are Consul's, which names them alike. */
static void
restore_acl(struct restore *r, enum acl_kind kind)
{
	union {
		struct acl_policy	policy;
		struct acl_role		role;
		struct acl_binding_rule	rule;
		struct acl_auth_method	method;
	} x;
	struct schema *s = kind == ACL_POLICIES ? &acl_policy_schema :
	    kind == ACL_ROLES ? &acl_role_schema :
	    kind == ACL_BINDING_RULES ? &acl_binding_rule_schema :
	    &acl_auth_method_schema;
	uint64_t index;

	if (schema_decode(s, &r->rb, &x) == -1)
		return;
	index = kind == ACL_POLICIES ? x.policy.modify_index :
	    kind == ACL_ROLES ? x.role.modify_index :
	    kind == ACL_BINDING_RULES ? x.rule.modify_index :
	    x.method.modify_index;
	check_acl_id(r, kind == ACL_POLICIES ? "policy" : "role",
	    kind == ACL_POLICIES ? x.policy.id : kind == ACL_ROLES ?
	    x.role.id : kind == ACL_BINDING_RULES ? x.rule.id : x.method.name,
	    kind != ACL_AUTH_METHODS);
	if (rb_ok(&r->rb))
		acl_restore(r->s, kind, &x, index);
	schema_clear(s, &x);
}

static void
restore_old_acl(struct restore *r)
{
	struct acl_token t;
	struct old_acl a;

	if (schema_decode(&old_acl_schema, &r->rb, &a) == -1)
		return;
	t = acl_token_of_old(&a);
	restore_token(r, &t);
}

#define OLD_BOOTSTRAP(F, T)						\
	F(T, BOOL, , allow, "AllowBootstrap", 0, NULL)			\
	RAFT_INDEX(F, T)
SCHEMA_DECLARE(old_bootstrap, OLD_BOOTSTRAP)
SCHEMA_DEFINE(old_bootstrap, OLD_BOOTSTRAP)

static void
restore_old_bootstrap(struct restore *r)
{
	struct old_bootstrap b;

	if (schema_decode(&old_bootstrap_schema, &r->rb, &b) == 0)
		r->s->index.acl_bootstrap = b.modify_index;
}

/* Consul needs some records before the nodes. */
static void
restore_unknown(struct restore *r, uint8_t type)
{
	restore_kept(r, r->known ? &r->s->trailing : &r->s->leading, type);
	r->s->unused.kept++;
}

static void
restore_config(struct restore *r)
{
	struct rbuf end = r->rb;

	mp_skip(&end);
	if (rb_ok(&end) && config_restore(r->s, r->rb.p, r->rb.n - end.n))
		r->rb = end;
	else
		restore_unknown(r, REC_CONFIG_ENTRY);
}

/*
 * Handles a row that is not local.  Those of peers are left out: Consul imports
 * them again.  Returns false for any other record.
 */
static bool
restore_foreign(struct restore *r, uint8_t type)
{
	if (scope_find(r->rb.p, r->rb.n, SCOPE_PEER | SCOPE_TENANT) == NULL)
		return false;
	if (type == REC_REGISTER &&
	    scope_find(r->rb.p, r->rb.n, SCOPE_PEER) != NULL) {
		mp_skip(&r->rb);
		r->s->unused.peer_rows++;
	} else
		restore_unknown(r, type);
	return true;
}

static void
restore_note(struct restore *r)
{
	struct log_note n;

	if (schema_decode(&log_note_schema, &r->rb, &n) == -1)
		return;
	note_restore(r->s, &n);
	schema_clear(&log_note_schema, &n);
}

/* ---- indexes ---- */

static bool
has_prefix(const char *s, const char *prefix)
{
	return strncmp(s, prefix, strlen(prefix)) == 0;
}

/* Returns the table whose row is in the name of an index record, or NULL. */
static const struct store_table *
table_of(const char *name)
{
	for (size_t i = 0; i < store_ntables; i++)
		if (store_tables[i].prefix != NULL &&
		    has_prefix(name, store_tables[i].prefix))
			return &store_tables[i];
	return NULL;
}

static void
restore_index(struct restore *r)
{
	const struct store_table *t;
	struct service_set *set;
	struct snap_index x;
	const char *key;
	size_t i;
	bool local;

	if (schema_decode(&snap_index_schema, &r->rb, &x) == -1)
		return;
	key = str_or(x.key, "");
	if ((local = has_prefix(key, LOCAL_INDEX)))
		key += strlen(LOCAL_INDEX);
	for (i = 0; i < SNAP_TABLES; i++)
		if (strcmp(key, snap_tables[i].key) == 0)
			break;
	/* An index of 0 is the same as none, and would not be written again. */
	if (x.value == 0 || has_prefix(key, PEER_INDEX)) {
		schema_clear(&snap_index_schema, &x);
		return;
	}
	if (i < SNAP_TABLES) {
		/* disco 0.4 wrote such a name back with its outdated value. */
		if (!local || (r->seen & 1u << i) == 0 ||
		    x.value > *snap_table_index(r->s, i))
			*snap_table_index(r->s, i) = x.value;
		r->seen |= 1u << i;
	} else if (strcmp(key, RESTORE_MARK) == 0) {
		r->s->restore_mark = x.value;
	} else if ((t = table_of(key)) != NULL) {
		if (!t->restore(r->s, key + strlen(t->prefix), x.value))
			refuse(r, "a record with the prefix \"%s\" is damaged",
			    t->prefix);
	} else if (strncmp(key, "service.", 8) != 0) {
		named_get(r->s, key)->value = x.value;
	} else if ((set = set_find(r->s, key + 8)) != NULL) {
		set->index = x.value;
		/*
		 * The name is spelled as in this record.  The rows may spell it
		 * in several ways, and did not come in the order of
		 * registration; the trees ignore case.
		 */
		str_set(&set->name, key + 8);
	}
	schema_clear(&snap_index_schema, &x);
}

static bool
has_coordinates(struct store *s)
{
	struct node_row *n;

	RB_FOREACH(n, node_tree, &s->nodes)
		if (!SLIST_EMPTY(&n->coords))
			return true;
	return false;
}

/* Has a table of the catalog rows?  Counted as in snap_tables. */
static bool
has_rows(struct restore *r, size_t table)
{
	return table == 0 ? store_count_nodes(r->s) > 0 :
	    table == 1 ? store_count_services(r->s) > 0 :
	    table == 2 ? store_count_checks(r->s) > 0 : has_coordinates(r->s);
}

static void
raise_to(uint64_t *index, uint64_t least)
{
	if (*index < least)
		*index = least;
}

/*
 * The indexes of a service's name and kind are at least those of its instances
 * and their checks.
 */
static void
raise_service(struct service_row *svc, uint64_t least)
{
	raise_to(&svc->set->index, least);
	raise_to(&svc->kind->value, least);
}

/*
 * Raises all indexes to those of the rows, in whatever order rows and records
 * came: an index of 0 is not written, so the next restore will have the rows
 * alone.  Returns the highest index of a row.
 */
static uint64_t
raise_by_rows(struct store *s)
{
	struct service_row *svc;
	struct check_row *c;
	struct node_row *n;
	uint64_t own, max = 0;

	RB_FOREACH(n, node_tree, &s->nodes) {
		progress();
		raise_to(&max, n->n.modify_index);
		own = 0;
		RB_FOREACH(c, check_group, &n->own_checks)
			raise_to(&own, c->c.modify_index);
		raise_to(&max, own);
		RB_FOREACH(svc, service_tree, &n->services) {
			progress();
			raise_service(svc, own);
			raise_service(svc, svc->s.modify_index);
			RB_FOREACH(c, check_group, &svc->checks)
				raise_service(svc, c->c.modify_index);
			raise_to(&max, svc->kind->value);
		}
	}
	return max;
}

/*
 * A table of the catalog with rows and without an index record gets the
 * header's index, or the highest of records and rows if that is higher.  So do
 * the nodes of archives from before nodes had indexes.
 */
static void
default_indexes(struct restore *r)
{
	uint64_t last = raise_by_rows(r->s);
	struct node_row *n;
	size_t i;

	raise_to(&last, store_last_index(r->s));
	raise_to(&last, r->last);
	r->s->restored = last;
	for (i = 0; i < 4; i++)
		if ((r->seen & 1u << i) == 0 && has_rows(r, i))
			*snap_table_index(r->s, i) = last;
	RB_FOREACH(n, node_tree, &r->s->nodes)
		if (n->n.create_index == 0)
			n->n.create_index = n->n.modify_index = last;
}

/* ---- the stream ---- */

static void
restore_record(struct restore *r)
{
	uint8_t type = rb_u8(&r->rb);
	struct acl_token token;

	progress();
	r->ch.unwatched = true;
	if (restore_foreign(r, type))
		return;
	switch ((enum record)type) {
	case REC_REGISTER:
		restore_register(r);
		break;
	case REC_KEY:
	case REC_TOMBSTONE:
		restore_key(r, type == REC_TOMBSTONE);
		break;
	case REC_SESSION:
		restore_session(r);
		break;
	case REC_COORDINATES:
		restore_coordinates(r);
		break;
	case REC_QUERY:
		restore_query(r);
		break;
	case REC_AUTOPILOT:
		restore_autopilot(r);
		break;
	case REC_INDEX:
		restore_index(r);
		break;
	case REC_OLD_ACL:
		restore_old_acl(r);
		break;
	case REC_OLD_BOOTSTRAP:
		restore_old_bootstrap(r);
		break;
	case REC_CHUNKING:
		mp_skip(&r->rb);
		break;
	case REC_TOKEN:
		if (schema_decode(&acl_token_schema, &r->rb, &token) == 0)
			restore_token(r, &token);
		break;
	case REC_POLICY:
		restore_acl(r, ACL_POLICIES);
		break;
	case REC_ROLE:
		restore_acl(r, ACL_ROLES);
		break;
	case REC_BINDING_RULE:
		restore_acl(r, ACL_BINDING_RULES);
		break;
	case REC_AUTH_METHOD:
		restore_acl(r, ACL_AUTH_METHODS);
		break;
	case REC_INTENTION:
		intention_restore(r->s, &r->rb);
		break;
	case REC_CONFIG_ENTRY:
		restore_config(r);
		break;
	case REC_CA_ROOT:
	case REC_CA_STATE:
	case REC_CA_CONFIG:
	case REC_FEDERATION:
	case REC_METADATA:
		restore_kept(r, &r->s->kept, type);
		break;
	case REC_NOTE:
		restore_note(r);
		break;
	case REC_VIRTUAL:
	case REC_VIRTUAL_FREE:
		if (!virtual_restore(r->s, type, &r->rb))
			restore_unknown(r, type);
		return;
	default:
		restore_unknown(r, type);
		return;
	}
	r->known = true;
}

/*
 * Bytes that the trees and the allocator take for a row and for an index.  The
 * values in a record are not counted: the decoder limits their memory, as it
 * does for the write that stored them.
 */
#define ROW_COST 300
#define INDEX_COST 100

struct store_load {
	struct restore	 r;
	size_t		 off;		/* where the next record begins */
	bool		 begun;		/* the header was read */
	uint64_t	 cost;
};

struct store_load *
store_load_new(struct store *s)
{
	struct store_load *l = xcalloc(1, sizeof(*l));

	l->r.s = s;
	return l;
}

void
store_load_free(struct store_load *l)
{
	free(l);
}

uint64_t
store_load_cost(const struct store_load *l, uint64_t *bytes)
{
	*bytes = l->off;
	return l->cost;
}

static void
load_header(struct store_load *l)
{
	struct snap_header h;

	if (schema_decode(&snap_header_schema, &l->r.rb, &h) == -1)
		return;
	l->r.last = h.last_index;
	l->begun = true;
	schema_clear(&snap_header_schema, &h);
}

void
store_each_dumped_delay(const uint8_t *p, size_t len, store_delay_fn *fn,
    void *arg)
{
	struct snap_header h;
	struct rbuf r;

	rb_init(&r, p, len);
	if (schema_decode(&snap_header_schema, &r, &h) == -1)
		return;
	for (size_t i = 0; i < h.lock_delays.n; i++)
		fn(str_or(h.lock_delays.item[i].key, ""),
		    h.lock_delays.item[i].val, arg);
	schema_clear(&snap_header_schema, &h);
}

/* Returns true if all bytes of the next record are there. */
static bool
record_is_complete(const struct store_load *l, const uint8_t *p, size_t len)
{
	struct rbuf r;

	rb_init(&r, p + l->off, len - l->off);
	if (l->begun)
		(void)rb_u8(&r);	/* its type */
	mp_skip(&r);
	return rb_ok(&r);
}

/* What is left may be part of a record: that is found out at the end. */
int
store_load_some(struct store_load *l, const uint8_t *p, size_t len,
    size_t most, const char **why)
{
	struct restore *r = &l->r;
	size_t from = l->off;

	while (l->off < len && l->off - from < most) {
		if (!record_is_complete(l, p, len))
			return 0;
		rb_init(&r->rb, p + l->off, len - l->off);
		if (l->begun)
			restore_record(r);
		else
			load_header(l);
		changes_clear(&r->ch);
		if (!rb_ok(&r->rb)) {
			*why = r->rb.err;
			return -1;
		}
		l->cost += p[l->off] == REC_INDEX ? INDEX_COST : ROW_COST;
		l->cost += (len - r->rb.n) - l->off;
		l->off = len - r->rb.n;
	}
	return l->off < len;
}

static int
finish(struct restore *r, uint64_t index, const char **why)
{
	while (rb_ok(&r->rb) && r->rb.n > 0) {
		restore_record(r);
		changes_clear(&r->ch);
	}
	if (!rb_ok(&r->rb)) {
		*why = r->rb.err;
		return -1;
	}
	for (size_t i = 0; i < store_ntables; i++)
		if (store_tables[i].restored != NULL)
			store_tables[i].restored(r->s);
	default_indexes(r);
	r->s->applied = index;
	return 0;
}

int
store_load_end(struct store_load *l, uint64_t index, const uint8_t *p,
    size_t len, const char **why)
{
	/* An empty state has no buffer. */
	rb_init(&l->r.rb, len == 0 ? p : p + l->off, len - l->off);
	if (!l->begun)
		load_header(l);
	return finish(&l->r, index, why);
}

int
store_restore(struct store *s, uint64_t index, const uint8_t *p, size_t len,
    const char **why)
{
	struct store_load l;

	memset(&l, 0, sizeof(l));
	l.r.s = s;
	return store_load_end(&l, index, p, len, why);
}

uint64_t
store_restored_index(const struct store *s)
{
	return s->restored;
}

uint64_t
store_restore_mark(const struct store *s)
{
	return s->restore_mark;
}

const struct store_unused *
store_unused_records(const struct store *s)
{
	return &s->unused;
}
