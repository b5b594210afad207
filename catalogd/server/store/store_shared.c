/*
 * The table of shared instances, and their log entry; see store_shared.h.
 */
#include "catalogd/server/store/store_shared.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_lease.h"
#include "catalogd/server/store/store_snapshot.h"
#include "common/base/util.h"
#include "common/model/check_id.h"
#include "common/types/names.h"

/* A snapshot's record of a check, or without CheckID of an instance. */
#define SHARED_SAVED(F, T)						\
	F(T, STR, , node, "Node", 0, NULL)				\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , check_id, "CheckID", 0, NULL)			\
	F(T, STR, , secret, "Secret", S_SECRET, NULL)			\
	F(T, STRUCT, check_definition, definition, "Definition", 0, NULL)
SCHEMA_DECLARE(shared_saved, SHARED_SAVED)
SCHEMA_DEFINE(shared_saved, SHARED_SAVED)
SCHEMA_DEFINE(shared_change, SHARED_CHANGE)

/* ---- the indexes ---- */

static int
id_cmp(const struct shared_id *a, const struct shared_id *b)
{
	return strcasecmp(a->id, b->id);
}
RB_GENERATE_INTERNAL(shared_ids, shared_id, entry, id_cmp,
    __attribute__((unused)) static)

static struct shared_id *
id_find(struct shared_ids tree, const char *id)
{
	struct shared_id	key = { .id = str_or(id, "") };

	return RB_FIND(shared_ids, &tree, &key);
}

/* The ID must be unused. */
static struct shared_id *
id_add(struct shared_ids *tree, const char *id, struct service_row *svc)
{
	size_t			 size = strlen(id) + 1;
	struct shared_id	*x = xcalloc(1, sizeof(*x) + size);

	x->id = memcpy(x + 1, id, size);
	x->service = svc;
	RB_INSERT(shared_ids, tree, x);
	return x;
}

static void
id_remove(struct shared_ids *tree, const char *id)
{
	struct shared_id	*x = id_find(*tree, id);

	RB_REMOVE(shared_ids, tree, x);
	free(x);
}

static struct service_row *
find_service(const struct store *s, const char *id)
{
	struct shared_id	*x = id_find(s->shared_services, id);

	return x != NULL ? x->service : NULL;
}

static struct check_row *
find_check(const struct store *s, const char *id)
{
	struct shared_id	*x = id_find(s->shared_checks, id);

	return x != NULL ? x->check : NULL;
}

static void
link_service(struct store *s, struct service_row *svc)
{
	if (!svc->shared)
		(void)id_add(&s->shared_services, svc->s.id, svc);
	svc->shared = true;
}

/* Takes over the definition, and leaves it empty. */
static void
link_check(struct store *s, struct check_row *c,
    struct check_definition *definition, const char *secret)
{
	use_check(s, c, USE_RELEASE);
	if (c->shared == NULL) {
		id_add(&s->shared_checks, c->c.check_id, c->service)->check = c;
		c->shared = xcalloc(1, sizeof(*c->shared));
		c->shared->row = &c->c;
	}
	schema_clear(&check_definition_schema, &c->shared->definition);
	c->shared->definition = *definition;
	memset(definition, 0, sizeof(*definition));
	str_set(&c->shared->secret, secret);
	use_check(s, c, USE_CHARGE);
}

void
shared_unlink_service(struct store *s, struct service_row *svc)
{
	if (svc->shared)
		id_remove(&s->shared_services, svc->s.id);
	svc->shared = false;
}

void
shared_unlink_check(struct store *s, struct check_row *c, struct changes *ch)
{
	if (c->shared == NULL)
		return;
	changes_add(ch, WATCH_SHARED, c->c.check_id);
	id_remove(&s->shared_checks, c->c.check_id);
	schema_clear(&check_definition_schema, &c->shared->definition);
	free(c->shared->secret);
	free(c->shared);
	c->shared = NULL;
}

/* ---- reading ---- */

const struct node_service *
store_shared_service(const struct store *s, const char *id)
{
	const struct service_row	*svc = find_service(s, id);

	return svc != NULL ? &svc->s : NULL;
}

const struct shared_check *
store_shared_check(const struct store *s, const char *id)
{
	const struct check_row	*c = find_check(s, id);

	return c != NULL ? c->shared : NULL;
}

static bool
is_namesake(const struct shared_check *c, const char *prefix)
{
	char	*first, *own;
	bool	 same;

	if (shared_check_is_probed(c) || shared_check_is_maintenance(c) ||
	    (first = check_id_first(c->row)) == NULL)
		return false;
	own = check_id_second_prefix(first);
	same = strcasecmp(own, prefix) == 0;
	free(own);
	free(first);
	return same;
}

const struct shared_check *
store_shared_next_namesake(const struct store *s, const char *id,
    const struct shared_check *last)
{
	struct shared_ids	 tree = s->shared_checks;
	char			*prefix = check_id_second_prefix(id);
	const struct shared_check *found = NULL;
	struct shared_id	 key = {
		.id = last != NULL ? last->row->check_id : prefix
	};

	for (struct shared_id *x = RB_NFIND(shared_ids, &tree, &key);
	    found == NULL && x != NULL &&
	    strncasecmp(x->id, prefix, strlen(prefix)) == 0;
	    x = RB_NEXT(shared_ids, &tree, x))
		if (x->check->shared != last &&
		    is_namesake(x->check->shared, prefix))
			found = x->check->shared;
	free(prefix);
	return found;
}

void
store_each_shared_service(const struct store *s, store_service_fn *fn,
    void *arg)
{
	struct shared_ids	 tree = s->shared_services;
	struct shared_id	*x;

	RB_FOREACH(x, shared_ids, &tree)
		if (!store_visit(s) ||
		    !fn(&x->service->node->n, &x->service->s, arg))
			return;
}

void
store_each_shared_check(const struct store *s, store_shared_check_fn *fn,
    void *arg)
{
	struct shared_ids	 tree = s->shared_checks;
	struct shared_id	*x;

	RB_FOREACH(x, shared_ids, &tree)
		if (!store_visit(s) || !fn(x->check->shared, arg))
			return;
}

bool
shared_check_is_probed(const struct shared_check *c)
{
	return c->definition.interval > 0;
}

bool
shared_check_is_maintenance(const struct shared_check *c)
{
	return str_equal(c->row->type, MAINTENANCE_TYPE);
}

/* ---- owners ---- */

static void
add_owner(struct strs *owners, const struct node_service *svc)
{
	if (svc != NULL && !strs_has(owners, svc->service))
		strs_add(owners, svc->service);
}

static void
add_check_owner(const struct store *s, struct strs *owners, const char *id)
{
	const struct check_row	*c = find_check(s, id);

	if (c != NULL)
		add_owner(owners, &c->service->s);
}

void
store_shared_owners(const struct store *s, const struct shared_change *change,
    struct strs *owners)
{
	const struct register_request	*reg = change->registration;

	add_owner(owners, store_shared_service(s, change->id));
	for (size_t i = 0; i < change->results.n; i++)
		add_check_owner(s, owners, change->results.item[i].check_id);
	if (reg == NULL)
		return;
	/* This can be a lease, whose service's name has another case. */
	add_owner(owners, store_service(s, reg->node, change->id));
	for (size_t i = 0; i < reg->checks.n; i++)
		add_check_owner(s, owners, reg->checks.item[i].check_id);
}

static bool
is_authorized(const struct store *s, const struct shared_change *change)
{
	struct strs	present = { 0 };
	bool		authorized = true;

	if (change->owners.n > 0)
		store_shared_owners(s, change, &present);
	for (size_t i = 0; i < present.n; i++)
		authorized &= strs_has(&change->owners, present.item[i]);
	strs_clear(&present);
	return authorized;
}

/* ---- writing ---- */

void
store_entry_shared(struct wbuf *w, const struct shared_change *change)
{
	wb_u8(w, ENTRY_SHARED);
	schema_encode_lean(&shared_change_schema, change, w);
}

/* Nothing of a lease or of another service passes to the new instance. */
static struct service_row *
put_service(struct store *s, uint64_t index, struct shared_change *change,
    struct store_answer *a, struct changes *ch)
{
	struct register_request	*reg = change->registration;
	struct health_check_vec	 checks = reg->checks;
	struct service_row	*svc = find_service(s, change->id);
	struct node_row		*n;

	/* apply_register() must not fail after a row has been removed. */
	if (reg->check != NULL || !str_empty(reg->id) ||
	    str_empty(reg->service->service) || str_empty(change->id) ||
	    !str_equal(reg->service->id, change->id) ||
	    !lease_node_is_usable(s, reg->node, a))
		return NULL;
	if (svc != NULL && (svc->node != node_find(s, reg->node) ||
	    !str_equal(svc->s.service, reg->service->service)))
		lease_remove_instance(s, index, svc, ch);
	if ((n = node_find(s, reg->node)) != NULL &&
	    (svc = service_find(n, change->id)) != NULL && !svc->shared)
		lease_remove_instance(s, index, svc, ch);
	reg->checks = (struct health_check_vec){ 0 };
	apply_register(s, index, reg, a, ch);
	reg->checks = checks;
	svc = service_find(node_find(s, reg->node), change->id);
	link_service(s, svc);
	return svc;
}

/* A check that is registered again keeps its status and its output. */
static void
put_check(struct store *s, uint64_t index, struct service_row *svc,
    struct health_check *src, const char *secret, struct changes *ch)
{
	struct check_definition	 definition = src->definition;
	struct check_row	*c = find_check(s, src->check_id);
	char			*id = xstrdup(src->check_id);

	memset(&src->definition, 0, sizeof(src->definition));
	if (c != NULL && c->service == svc) {
		str_set(&src->status, c->c.status);
		str_set(&src->output, c->c.output);
	}
	/* check_put() would not notice a new type. */
	if (c != NULL && (c->service != svc || !str_equal(c->c.type, src->type)))
		check_remove(s, index, c, ch);
	src->create_index = 0;
	str_set(&src->node, svc->node->n.node);
	str_set(&src->service_id, svc->s.id);
	str_set(&src->service_name, svc->s.service);
	strs_clear(&src->service_tags);
	strs_copy(&src->service_tags, &svc->s.tags);
	check_put(s, index, svc->node, svc, src, ch);
	link_check(s, check_find(svc->node, id), &definition, secret);
	changes_add(ch, WATCH_SHARED, id);
	free(id);
}

static bool
put_registration(struct store *s, uint64_t index, struct shared_change *change,
    struct store_answer *a, struct changes *ch)
{
	struct register_request	*reg = change->registration;
	struct check_row	*c, *next;
	struct service_row	*svc;

	svc = reg->service != NULL ? put_service(s, index, change, a, ch) :
	    find_service(s, change->id);
	if (svc == NULL)
		return false;
	for (size_t i = 0; i < reg->checks.n; i++)
		if (!str_empty(reg->checks.item[i].check_id) &&
		    !str_empty(reg->checks.item[i].status))
			put_check(s, index, svc, &reg->checks.item[i],
			    change->secret, ch);
	if (!change->replace)
		return true;
	RB_FOREACH_SAFE(c, check_group, &svc->checks, next)
		if (c->shared == NULL ||
		    (!str_equal(c->shared->secret, change->secret) &&
		    !shared_check_is_maintenance(c->shared)))
			check_remove(s, index, c, ch);
	return true;
}

static bool
put_result(struct store *s, uint64_t index, const struct shared_result *result,
    int64_t at_ns, struct changes *ch)
{
	struct check_row	*c = find_check(s, result->check_id);

	if (c == NULL || (!str_empty(result->secret) &&
	    (!str_equal(result->secret, c->shared->secret) ||
	    result->index != c->c.modify_index)))
		return false;
	if (result->deregister)
		lease_remove_instance(s, index, c->service, ch);
	else if (str_empty(result->status))
		check_remove(s, index, c, ch);
	else {
		/* Another failure must not restart the timer of the removal. */
		if (shared_check_is_probed(c->shared) ||
		    !str_equal(c->c.status, HEALTH_CRITICAL) ||
		    !str_equal(result->status, HEALTH_CRITICAL))
			changes_add(ch, WATCH_SHARED, c->c.check_id);
		lease_set_status(s, index, c, result->status, result->output,
		    ch);
		c->shared->result_ns = at_ns;
	}
	return true;
}

void
apply_shared(struct store *s, uint64_t index, struct shared_change *change,
    struct store_answer *a, struct changes *ch)
{
	struct shared_response	 response = { 0 };
	struct service_row	*svc;

	if (!is_authorized(s, change))
		a->error = xstrdup("another service has just taken this ID; "
		    "choose another ID");
	else if (change->registration != NULL)
		response.found = put_registration(s, index, change, a, ch);
	else if ((svc = find_service(s, change->id)) != NULL) {
		lease_remove_instance(s, index, svc, ch);
		response.found = true;
	} else
		for (size_t i = 0; i < change->results.n; i++)
			response.found |= put_result(s, index,
			    &change->results.item[i], change->at_ns, ch);
	if (a->error == NULL)
		schema_encode(&shared_response_schema, &response, &a->body);
}

/* ---- snapshots ---- */

static void
dump_ids(struct shared_ids tree, struct wbuf *w)
{
	struct shared_id	*x;

	RB_FOREACH(x, shared_ids, &tree) {
		struct shared_saved	saved = {
			.node = x->service->node->n.node, .id = x->service->s.id
		};

		if (x->check != NULL) {
			saved.check_id = x->check->c.check_id;
			saved.secret = x->check->shared->secret;
			saved.definition = x->check->shared->definition;
		}
		snap_put_row(w, SHARED_RECORD, &shared_saved_schema, &saved, 1);
	}
}

void
shared_dump(const struct store *s, struct wbuf *w)
{
	dump_ids(s->shared_services, w);
	dump_ids(s->shared_checks, w);
}

/* Consul reorders these records, and keeps them after their rows are gone. */
static void
restore_saved(struct store *s, struct shared_saved *saved)
{
	struct node_row		*n = node_find(s, saved->node);
	struct service_row	*svc;
	struct check_row	*c;

	if (n == NULL || str_empty(saved->id) ||
	    (svc = service_find(n, saved->id)) == NULL ||
	    (!svc->shared && find_service(s, saved->id) != NULL))
		return;
	link_service(s, svc);
	if (!str_empty(saved->check_id) &&
	    (c = check_find(n, saved->check_id)) != NULL && c->service == svc &&
	    find_check(s, saved->check_id) == NULL)
		link_check(s, c, &saved->definition, saved->secret);
}

bool
shared_restore(struct store *s, const char *hex, uint64_t index)
{
	struct shared_saved	saved;

	(void)index;
	if (!snap_get_row(hex, &shared_saved_schema, &saved))
		return false;
	restore_saved(s, &saved);
	schema_clear(&shared_saved_schema, &saved);
	return true;
}
