/*
 * Shared instances during a restore; see carry_shared.h.
 *
 * An instance that the backup also has is updated in place.  Its removal would
 * end the backup's sessions on its checks, and could delete their keys.
 */
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/lease.h"
#include "catalogd/server/snapshot/carry_shared.h"
#include "catalogd/store/store_shared.h"
#include "common/base/util.h"

struct carry {
	const struct server	*srv;
	struct store		*backup;
	uint64_t		 index;		/* of the last change */
	struct shared_change	 change;	/* the next one */
};

/* Applies the change to the backup, and leaves it empty. */
static void
apply_change(struct carry *c)
{
	struct store_answer	answer;
	struct changes		ch = { 0 };
	struct wbuf		entry;

	if (c->change.registration == NULL && c->change.results.n == 0)
		return;
	wb_init(&entry, 0);
	store_entry_shared(&entry, &c->change);
	store_apply(c->backup, ++c->index, entry.p, entry.len, &answer, &ch);
	store_answer_clear(&answer);
	changes_clear(&ch);
	wb_free(&entry);
	schema_clear(&shared_change_schema, &c->change);
	c->change = (struct shared_change){ 0 };
}

/*
 * Removes a check that its running instance no longer has.  An instance that is
 * gone is removed if another has its check's ID, or it would pass without one.
 */
static bool
remove_outdated(const struct shared_check *old, void *arg)
{
	struct carry		*c = arg;
	const struct store	*running = c->srv->store;
	struct shared_result	*result;
	bool			 has_instance, has_check;

	has_instance = store_shared_service(running, old->row->service_id) != NULL;
	has_check = store_shared_check(running, old->row->check_id) != NULL;
	if (has_instance != has_check) {
		result = VEC_ADD(&c->change.results);
		str_set(&result->check_id, old->row->check_id);
		result->deregister = !has_instance;
	}
	return true;
}

static bool
add_check(const struct node *n, const struct health_check *row, void *arg)
{
	struct carry			*c = arg;
	const struct shared_check	*check;
	struct health_check		 whole = *row;	/* borrowed */

	(void)n;
	check = store_shared_check(c->srv->store, row->check_id);
	if (check == NULL || check->row != row)
		return true;
	whole.definition = check->definition;
	whole.create_index = whole.modify_index = 0;
	schema_copy(&health_check_schema,
	    VEC_ADD(&c->change.registration->checks), &whole);
	return true;
}

static bool
register_instance(const struct node *n, const struct node_service *svc,
    void *arg)
{
	struct carry		*c = arg;
	struct register_request	*reg = lease_registration(c->srv, svc->service);
	char			 secret[37];

	(void)n;
	reg->service = xmalloc(sizeof(*reg->service));
	schema_copy(&node_service_schema, reg->service, svc);
	reg->service->create_index = reg->service->modify_index = 0;
	c->change.registration = reg;
	str_set(&c->change.id, svc->id);
	uuid_make(secret);
	str_set(&c->change.secret, secret);
	store_each_instance_check(svc, add_check, c);
	apply_change(c);
	return true;
}

/* A registration leaves a check with the status that the backup has. */
static bool
copy_status(const struct shared_check *check, void *arg)
{
	struct carry		*c = arg;
	struct shared_result	*result = VEC_ADD(&c->change.results);

	str_set(&result->check_id, check->row->check_id);
	str_set(&result->status, check->row->status);
	str_set(&result->output, check->row->output);
	apply_change(c);
	return true;
}

void
backup_carry_shared(const struct server *srv, struct store *backup,
    uint64_t *index)
{
	struct carry	c = { .srv = srv, .backup = backup, .index = *index };

	store_each_shared_check(backup, remove_outdated, &c);
	apply_change(&c);
	store_each_shared_service(srv->store, register_instance, &c);
	store_each_shared_check(srv->store, copy_status, &c);
	*index = c.index;
}
