/*
 * The Intention methods.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/acl_filter.h"
#include "catalogd/server/core/authz.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/authz_request.h"
#include "catalogd/server/rpc/config_entry.h"
#include "catalogd/server/store/store_config.h"
#include "common/codec/msgpack.h"
#include "common/entries/config_validate.h"
#include "common/entries/intention.h"
#include "common/types/errors.h"
#include "common/types/limits.h"

#define MATCHES_MAX	4096	/* names in one request */
#define ID_LEN		36
#define BAD_ID \
	"failed config entry lookup: index error: UUID must be 36 characters"

static bool
same(const char *a, const char *b)
{
	return strcmp(str_or(a, ""), b) == 0;
}

static bool
namespace_is_default(const char *ns, struct reply *r)
{
	if (same(str_or(ns, "default"), "default"))
		return true;
	reply_error(r, "namespace \"%s\" is set, but disco does not support "
	    "namespaces", ns);
	return false;
}

static void
all_depends(struct server *srv, const void *req, struct depends *d)
{
	(void)req;
	d->index = store_config_index(srv->store);
	depends_on(d, WATCH_CONFIG_KIND, KIND_INTENTIONS);
}

/* ---- lists ---- */

static void
reply_list(struct indexed_intentions *a, const struct query_meta *meta,
    struct reply *r)
{
	a->intentions.set = true;
	str_set(&a->origin, INTENTIONS_ARE_ENTRIES);
	META_PUT(a, meta);
	reply_schema(r, &indexed_intentions_schema, a);
	a->consistency_level = NULL;	/* borrowed */
}

/*
 * A secondary of Consul 1.9 or later ignores service-intentions entries until
 * the primary's table of legacy intentions is empty.
 */
static bool
asks_for_legacy(const struct dc_request *q)
{
	struct rbuf r;

	rb_init(&r, q->legacy.p, q->legacy.n);
	return q->legacy.n > 0 && mp_get_bool(&r);
}

static void
intention_list_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	const struct dc_request		*q = req;
	const struct intention_select	 all = { 0 };
	struct indexed_intentions	 a = { 0 };

	if (!asks_for_legacy(q))
		store_intentions(srv->store, &all, &a.intentions);
	if (q->legacy.n == 0)
		intentions_for_1_8(&a.intentions);
	reply_list(&a, meta, r);
	schema_clear(&indexed_intentions_schema, &a);
}

static void
find_one(const struct server *srv, const struct intention_request *q,
    struct intention_vec *found)
{
	struct intention_select sel = { .id = q->id };

	if (str_empty(q->id) && q->exact == NULL)
		return;
	if (str_empty(q->id)) {
		sel.source = str_or(q->exact->source_name, "");
		sel.destination = str_or(q->exact->destination_name, "");
	}
	store_intentions(srv->store, &sel, found);
}

/* By names, the result does not reveal whether the intention exists. */
static bool
judge_get(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct intention_request	*q = req;
	struct indexed_intentions	 a = { 0 };
	struct intention		 named = { 0 };
	bool				 allowed;

	if (str_empty(q->id) && q->exact != NULL) {
		named.source_name = q->exact->source_name;
		named.destination_name = q->exact->destination_name;
		if (!rows_may_see(acl, &intention_schema, &named))
			return lacks(ACL_INTENTION, MAY_READ,
			    str_or(named.destination_name, ""), r);
	}
	/* The stored destination can differ in case, and is not revealed. */
	find_one(srv, q, &a.intentions);
	allowed = a.intentions.n == 0 ||
	    rows_may_see(acl, &intention_schema, a.intentions.item) ||
	    lacks(ACL_INTENTION, MAY_READ, "", r);
	schema_clear(&indexed_intentions_schema, &a);
	return allowed;
}

static void
intention_get_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	const struct intention_request	*q = req;
	struct indexed_intentions	 a = { 0 };

	if (q->exact != NULL &&
	    (!namespace_is_default(q->exact->source_ns, r) ||
	    !namespace_is_default(q->exact->destination_ns, r)))
		return;
	find_one(srv, q, &a.intentions);
	if (!str_empty(q->id) && strlen(q->id) != ID_LEN)
		reply_error(r, BAD_ID);
	else if (a.intentions.n == 0)
		reply_error(r, ERR_INTENTION_NOT_FOUND);
	else
		reply_list(&a, meta, r);
	schema_clear(&indexed_intentions_schema, &a);
}

/* ---- matching ---- */

static void
intention_match_depends(struct server *srv, const void *req, struct depends *d)
{
	const struct intention_match	*m =
	    ((const struct intention_request *)req)->match;
	enum watch_kind			 kind;

	if (m == NULL || m->entries.n > CONFIG_WATCH_MAX) {
		all_depends(srv, req, d);
		return;
	}
	kind = same(m->type, "source") ? WATCH_INTENTIONS_FROM :
	    WATCH_INTENTIONS_TO;
	d->index = store_config_index(srv->store);
	depends_on(d, kind, INTENTION_WILDCARD);
	for (size_t i = 0; i < m->entries.n; i++) {
		const char *name = str_or(m->entries.item[i].name, "");

		/* The denies of its service apply to a sidecar, too. */
		if (kind == WATCH_INTENTIONS_FROM && intention_is_sidecar(name))
			depends_on(d, WATCH_CONFIG_KIND, KIND_INTENTIONS);
		else
			depends_on(d, kind, name);
	}
}

static void
put_matches(const struct server *srv, bool by_source, const char *name,
    struct wbuf *w)
{
	struct intention_select		sel = { .wildcards = true };
	struct indexed_intentions	a = { 0 };

	*(by_source ? &sel.source : &sel.destination) = name;
	store_intentions(srv->store, &sel, &a.intentions);
	if (a.intentions.n == 0)
		mp_nil(w);
	else
		mp_array(w, a.intentions.n);
	for (size_t i = 0; i < a.intentions.n; i++)
		schema_encode(&intention_schema, &a.intentions.item[i], w);
	schema_clear(&indexed_intentions_schema, &a);
}

static void
intention_match_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	const struct intention_match	*m =
	    ((const struct intention_request *)req)->match;
	size_t				 n = m != NULL ? m->entries.n : 0;
	struct intention_matches	 a;
	struct wbuf			 w;

	if (n > MATCHES_MAX) {
		reply_error(r, "too many names to match (limit: %d)",
		    MATCHES_MAX);
		return;
	}
	wb_init(&w, r->body.max);
	mp_array(&w, n);
	for (size_t i = 0; i < n && !w.err &&
	    namespace_is_default(m->entries.item[i].ns, r); i++)
		put_matches(srv, same(m->type, "source"),
		    str_or(m->entries.item[i].name, ""), &w);
	META_PUT(&a, meta);
	a.matches = (struct bytes){ w.p, w.len, true };
	if (w.err)
		r->body.err = true;
	else
		reply_schema(r, &intention_matches_schema, &a);
	wb_free(&w);
}

static void
intention_check_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	const struct intention_check	*c =
	    ((const struct intention_request *)req)->check;
	struct intention_select		 sel = { .wildcards = true };
	struct indexed_intentions	 matches = { 0 };
	struct intention_allowed	 a;
	const struct intention		*x;

	(void)meta;
	if (c == NULL)
		reply_error(r, "Check must be specified on args");
	else if (!same(c->source_type, "consul"))
		reply_error(r, "unsupported SourceType: \"%s\"",
		    str_or(c->source_type, ""));
	if (c == NULL || r->error != NULL ||
	    !namespace_is_default(c->source_ns, r) ||
	    !namespace_is_default(c->destination_ns, r))
		return;
	sel.source = str_or(c->source_name, "");
	sel.destination = str_or(c->destination_name, "");
	store_intentions(srv->store, &sel, &matches.intentions);
	x = intention_for_source(&matches.intentions, sel.source);
	a.allowed = x != NULL ? intention_allows(x) :
	    intention_default_allows(&srv->conf.acl);
	reply_schema(r, &intention_allowed_schema, &a);
	schema_clear(&indexed_intentions_schema, &matches);
}

/* ---- writes ---- */

/* Returns true if the request names a stored intention by its ID. */
static bool
names_id(const struct intention_apply *q)
{
	return same(q->op, "update") ||
	    (same(q->op, "delete") && !str_empty(q->intention.id));
}

/* An ID keeps its destination, so a pending write cannot change the result. */
static bool
judge_apply(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct intention_apply	*q = req;
	const struct config_entry	*e;

	if (!names_id(q))
		return config_may(srv, acl, ACL_INTENTION, MAY_WRITE,
		    KIND_INTENTIONS, q->intention.destination_name, r);
	e = store_intention_entry(srv->store, q->intention.id);
	return e == NULL || acl_allows(acl, ACL_INTENTION, MAY_WRITE,
	    str_or(e->name, "")) || lacks(ACL_INTENTION, MAY_WRITE, "", r);
}

static char *
check_stored_id(const struct server *srv, const struct intention_apply *q)
{
	const struct intention		*x = &q->intention;
	const struct config_entry	*e;

	if (strlen(str_or(x->id, "")) != ID_LEN)
		return xstrdup("Intention lookup failed: " BAD_ID);
	if ((e = store_intention_entry(srv->store, x->id)) == NULL)
		return error_format("Cannot %s non-existent intention: '%s'",
		    same(q->op, "delete") ? "delete" : "modify", x->id);
	if (same(q->op, "delete"))
		return NULL;
	if (!same(x->destination_name, str_or(e->name, "")))
		return xstrdup("Cannot modify DestinationNS or DestinationName "
		    "for an intention once it exists.");
	return intention_check_by_id(x);
}

static char *
check_apply(const struct server *srv, const struct intention_apply *q)
{
	const struct intention		*x = &q->intention;
	const struct config_entry	*e;

	if (names_id(q))
		return check_stored_id(srv, q);
	if (same(q->op, "delete"))
		return NULL;
	e = store_config(srv->store, KIND_INTENTIONS, x->destination_name);
	if (strlen(str_or(x->destination_name, "")) > LIMITS_NAME_MAX)
		return error_format("DestinationName is longer than %d bytes",
		    LIMITS_NAME_MAX);
	if (e != NULL && e->sources.n >= INTENTION_SOURCES_MAX)
		return error_format("service \"%s\" has %d intentions, which "
		    "is the limit", e->name, INTENTION_SOURCES_MAX);
	if (same(q->op, "create"))
		return !str_empty(x->id) ? xstrdup("ID must be empty when "
		    "creating a new intention") : intention_check_by_id(x);
	if (!same(q->op, "upsert"))
		return error_format("Invalid Intention operation: %s",
		    str_or(q->op, ""));
	if (!str_empty(x->id))
		return xstrdup("ID must not be specified");
	if (x->meta.n > 0 && e == NULL)
		return xstrdup("Meta must not be specified");
	if (x->meta.n > 0 && !strmap_equal(&x->meta, &e->meta))
		return xstrdup("Meta must not be specified, or should be "
		    "unchanged during an update.");
	return NULL;
}

static void
intention_apply_write(struct server *srv, void *req, struct wbuf *entry,
    struct reply *r)
{
	const struct intention_apply	*q = req;
	const struct intention		*x = &q->intention;
	char				 id[ID_LEN + 1];
	struct source_mutation		 m = {
		.id = x->id, .destination.name = x->destination_name,
		.source.name = x->source_name, .value = {
			.name = x->source_name, .action = x->action,
			.permissions = x->permissions, .id = x->id,
			.type = x->source_type, .description = x->description
		}
	};

	if (!namespace_is_default(x->source_ns, r) ||
	    !namespace_is_default(x->destination_ns, r) ||
	    config_refuse(r, check_apply(srv, q)))
		return;
	/* To ignore these would allow more than the caller means. */
	if (x->jwt.n > 0 || !str_empty(x->source_peer) ||
	    !str_empty(x->source_group)) {
		reply_error(r, "JWT, SourcePeer and SourceSamenessGroup can be "
		    "set only in a service-intentions entry");
		return;
	}
	if (same(q->op, "create")) {
		uuid_make(id);
		m.value.id = id;
	}
	if (!str_empty(m.value.id)) {
		m.value.meta = x->meta;
		m.value.created = m.value.updated = gotime_of(ev_wall_ns());
		m.value.created.zone_min = m.value.updated.zone_min = -1;
	}
	store_entry_intention(entry, q->op, &m);
}

ANSWER_METHOD(intention_list, .depends = all_depends, .rows = &intention_schema)
ANSWER_METHOD(intention_get, .depends = all_depends, .judge = judge_get)
READ_METHOD(intention_match, .judge = judge_intentions)
ANSWER_METHOD(intention_check, .judge = judge_intention)
WRITE_METHOD(intention_apply, .enter = config_enter_primary,
    .judge = judge_apply)
