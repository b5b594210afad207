/*
 * Shared instances during a restore; see carry_shared.h.
 *
 * An instance that the backup also has is updated in place.  Its removal would
 * end the backup's sessions on its checks, and could delete their keys.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/lease.h"
#include "catalogd/server/snapshot/carry_shared.h"
#include "catalogd/server/store/store_shared.h"
#include "common/base/util.h"

#define PER_TURN	128	/* instances; Raft's heartbeats must not wait long */

struct shared_carry {
	const struct server	*srv;
	struct store		*backup;
	uint64_t		*index;		/* of the last change */
	struct strs		 ids;		/* of the running instances */
	size_t			 done;
	struct shared_change	 change;	/* the next one */
};

/* Applies the change to the backup, and leaves it empty. */
static void
apply_change(struct shared_carry *c)
{
	struct store_answer	answer;
	struct changes		ch = { 0 };
	struct wbuf		entry;

	if (c->change.id == NULL && c->change.results.n == 0)
		return;
	wb_init(&entry, 0);
	store_entry_shared(&entry, &c->change);
	store_apply(c->backup, ++*c->index, entry.p, entry.len, &answer, &ch);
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
	struct shared_carry	*c = arg;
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
	struct shared_carry		*c = arg;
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

/* A registration leaves a check with the status that the backup has. */
static bool
add_status(const struct node *n, const struct health_check *row, void *arg)
{
	struct shared_carry		*c = arg;
	const struct shared_check	*old;
	struct shared_result		*result;

	(void)n;
	old = store_shared_check(c->backup, row->check_id);
	if (old == NULL || !str_equal(old->row->service_id, row->service_id) ||
	    (str_equal(old->row->status, row->status) &&
	    strcmp(str_or(old->row->output, ""), str_or(row->output, "")) == 0))
		return true;
	result = VEC_ADD(&c->change.results);
	str_set(&result->check_id, row->check_id);
	str_set(&result->status, row->status);
	str_set(&result->output, row->output);
	return true;
}

/* An instance that a failed check has removed meanwhile leaves the backup too. */
static void
copy_instance(struct shared_carry *c, const char *id)
{
	const struct node_service	*svc;
	struct register_request		*reg;
	char				 secret[37];

	str_set(&c->change.id, id);
	if ((svc = store_shared_service(c->srv->store, id)) == NULL) {
		apply_change(c);
		return;
	}
	c->change.registration = reg = lease_registration(c->srv, svc->service);
	reg->service = xmalloc(sizeof(*reg->service));
	schema_copy(&node_service_schema, reg->service, svc);
	reg->service->create_index = reg->service->modify_index = 0;
	uuid_make(secret);
	str_set(&c->change.secret, secret);
	store_each_instance_check(svc, add_check, c);
	apply_change(c);
	store_each_instance_check(svc, add_status, c);
	apply_change(c);
}

static bool
add_id(const struct node *n, const struct node_service *svc, void *ids)
{
	(void)n;
	strs_add(ids, svc->id);
	return true;
}

struct shared_carry *
shared_carry_new(const struct server *srv, struct store *backup, uint64_t *index)
{
	struct shared_carry	*c = xcalloc(1, sizeof(*c));

	c->srv = srv;
	c->backup = backup;
	c->index = index;
	store_each_shared_service(srv->store, add_id, &c->ids);
	store_each_shared_check(backup, remove_outdated, c);
	apply_change(c);
	return c;
}

bool
shared_carry_some(struct shared_carry *c)
{
	for (int i = 0; i < PER_TURN && c->done < c->ids.n; i++)
		copy_instance(c, c->ids.item[c->done++]);
	return c->done < c->ids.n;
}

void
shared_carry_free(struct shared_carry *c)
{
	if (c == NULL)
		return;
	strs_clear(&c->ids);
	free(c);
}
