/*
 * The leader's part in the checks of shared instances: the timers of TTL checks
 * and of maintenance, and Shared.Report for the results of network checks.
 */
#include <openssl/crypto.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/history.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/expiry.h"
#include "catalogd/server/rpc/shared_checks.h"
#include "catalogd/server/store/store_shared.h"
#include "common/model/check_id.h"
#include "common/model/definition.h"
#include "common/privsep/condition.h"
#include "common/types/names.h"

/* ---- timers ---- */

static bool
awaits_removal(const struct shared_check *c)
{
	return !shared_check_is_maintenance(c) &&
	    str_equal(c->row->status, HEALTH_CRITICAL);
}

/* Only the server that runs a network check knows how long it has failed. */
static uint64_t
check_ttl_ms(const struct store *store, const char *id)
{
	const struct shared_check	*c = store_shared_check(store, id);

	if (c == NULL || shared_check_is_probed(c))
		return 0;
	return expiry_ms(awaits_removal(c) ?
	    c->definition.deregister_critical_service_after : c->definition.ttl);
}

static void
check_expire(struct server *srv, const char *id, struct wbuf *entry)
{
	const struct shared_check	*c = store_shared_check(srv->store, id);
	struct shared_change		 change = { 0 };
	struct shared_result		*result = VEC_ADD(&change.results);

	str_set(&result->check_id, id);
	str_set(&result->secret, c->secret);
	result->index = c->row->modify_index;
	if (awaits_removal(c)) {
		result->deregister = true;
		str_set(&change.cause.by, AUTHOR_CRITICAL);
	} else if (!shared_check_is_maintenance(c)) {
		str_set(&result->status, HEALTH_CRITICAL);
		result->output = check_expired_output(c->row->output);
	}
	history_stamp(srv, &change.cause, NULL);
	store_entry_shared(entry, &change);
	schema_clear(&shared_change_schema, &change);
}

static bool
start_timer(const struct shared_check *c, void *srv)
{
	(void)expiry_restart(srv, &shared_expiry, c->row->check_id);
	return true;
}

static void
start_timers(struct server *srv)
{
	store_each_shared_check(srv->store, start_timer, srv);
}

const struct expiry_kind shared_expiry = {
	check_ttl_ms, check_expire, start_timers, WATCH_SHARED
};

/* ---- network checks ---- */

static bool
is_acceptable(const struct store *store, const struct shared_result *result)
{
	const struct shared_check	*c;
	size_t				 len = strlen(str_or(result->secret, ""));

	c = store_shared_check(store, result->check_id);
	return c != NULL && shared_check_is_probed(c) && len > 0 &&
	    len == strlen(str_or(c->secret, "")) &&
	    CRYPTO_memcmp(c->secret, result->secret, len) == 0 &&
	    check_status_valid(result->status);
}

/* An outdated result is no error, because its sender will see the new row. */
static void
shared_report_write(struct server *srv, void *arg, struct wbuf *entry,
    struct reply *r)
{
	const struct shared_report	*q = arg;
	struct shared_change		 change = { 0 };

	for (size_t i = 0; i < q->results.n; i++)
		if (is_acceptable(srv->store, &q->results.item[i]))
			schema_copy(&shared_result_schema,
			    VEC_ADD(&change.results), &q->results.item[i]);
	if (change.results.n == 0) {
		reply_empty(r);
		return;
	}
	str_set(&change.cause.by, q->cause.by);
	history_stamp(srv, &change.cause, NULL);
	store_entry_shared(entry, &change);
	schema_clear(&shared_change_schema, &change);
}
WRITE_METHOD(shared_report)

bool
shared_checks_have_server(const struct server *srv)
{
	struct member_row	*row;

	SERVER_MEMBERS_FOREACH(row, srv)
		if (row->m.status == MEMBER_ALIVE &&
		    strmap_get(&row->m.tags, TAG_SHARED_CHECKS) != NULL)
			return true;
	return false;
}

static bool
report_if_probed(const struct shared_check *c, void *arg)
{
	(void)arg;
	if (!shared_check_is_probed(c))
		return true;
	condition_set(CONDITION_SHARED_CHECKS_NO_SERVER, "", "Checks such as "
	    "\"%.200s\" of %.200s keep their last status, because no live server "
	    "has the tag " TAG_SHARED_CHECKS ".", c->row->check_id,
	    str_or(c->row->service_name, ""));
	return false;
}

static bool
report_if_namesake(const struct shared_check *c, void *store)
{
	const struct shared_check	*other;
	char				*id;

	if (shared_check_is_probed(c) || (id = check_id_first(c->row)) == NULL)
		return true;
	other = store_shared_check(store, id);
	if (other == NULL || shared_check_is_probed(other))
		other = store_shared_next_namesake(store, id, c);
	if (other != NULL && !str_equal(other->row->service_id, c->row->service_id))
		condition_set(CONDITION_TTL_CHECK_SHARED, id, "It belongs to the "
		    "shared instances %s and %s.", other->row->service_id,
		    c->row->service_id);
	free(id);
	return true;
}

void
shared_checks_report(const struct server *srv)
{
	if (!server_established(srv))
		return;
	if (!shared_checks_have_server(srv))
		store_each_shared_check(srv->store, report_if_probed, NULL);
	store_each_shared_check(srv->store, report_if_namesake, srv->store);
}
