/*
 * Leases and keys with a TTL, through the server half.  The TTLs are an hour,
 * and the tests make the timers due.
 */
#include <sys/resource.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catalogd/server/raft/raft_disk_int.h"
#include "catalogd/server/raft/raft_i.h"
#include "catalogd/server/cluster/reconcile.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/expiry.h"
#include "catalogd/server/store/store_lease.h"
#include "common/base/duration.h"
#include "common/base/progress.h"
#include "common/base/util.h"
#include "common/types/lease.h"
#include "tests/unit/catalogd_world.h"

#define HOUR	(3600 * NS_PER_S)
#define NODE_WEB "_lease.web"
#define MANY	1000

static struct kvs_request
key_request(const char *op, const char *key, int64_t ttl)
{
	return (struct kvs_request){ .datacenter = DC, .op = S(op),
	    .entry = { .key = S(key), .ttl = ttl } };
}

static const char *
write_key(struct world *w, const char *op, const char *key, int64_t ttl)
{
	struct kvs_request	r = key_request(op, key, ttl);

	return error_of(w, ttl != 0 ? "KVS.ApplyTTL" : "KVS.Apply",
	    &kvs_request_schema, &r);
}

static void
set_key(struct world *w, const char *key, int64_t ttl)
{
	ck_assert_pstr_eq(write_key(w, "set", key, ttl), NULL);
}

/* Waits until all that the timers have proposed has been applied. */
static void
settle(struct world *w)
{
	world_run(w, 1);
	ck_assert_pstr_eq(write_key(w, "delete", "none", 0), NULL);
}

static void
expire(struct world *w, size_t timers)
{
	ck_assert_uint_eq(expiry_hasten(w->srv), timers);
	settle(w);
}

static struct lease_request
lease_request(const char *op, const char *name, const char *id)
{
	return (struct lease_request){ .datacenter = DC, .op = S(op),
	    .lease = { .name = S(name), .id = S(id), .address = S("10.0.0.9"),
	    .ttl = HOUR, .deregister_after = HOUR } };
}

/* A NULL op is a renewal. */
static struct lease_status
lease_call(struct world *w, const char *op, const char *name, const char *id)
{
	struct lease_request	r = lease_request(op, name, id);
	struct lease_status	status;

	ask(w, op != NULL ? "Lease.Apply" : "Lease.Renew",
	    &lease_request_schema, &r, &lease_status_schema, &status);
	return status;
}

static const char *
status_of(struct world *w, const char *id)
{
	const struct health_check *c = store_lease(w->srv->store, NODE_WEB, id);

	return c != NULL ? c->status : "gone";
}

static void
ck_reserved(const char *error)
{
	ck_assert_ptr_nonnull(strstr(str_or(error, ""), "reserved for leases"));
}

/* ---- keys ---- */

START_TEST(only_keys_with_a_ttl_expire)
{
	struct world	w;

	world_setup(&w);
	set_key(&w, "a", HOUR);
	set_key(&w, "A", HOUR);
	set_key(&w, "kept", HOUR);
	set_key(&w, "kept", 0);
	expire(&w, 2);
	ck_assert_uint_eq(store_count_keys(w.srv->store), 1);
	ck_assert_int_eq(store_key(w.srv->store, "kept")->ttl, 0);
	ck_assert_uint_ne(store_index(w.srv->store)->tombstones, 0);
	expire(&w, 0);
	world_clear(&w);
}
END_TEST

START_TEST(key_expires_no_earlier_than_its_ttl)
{
	struct world	w;
	uint64_t	since;

	world_setup(&w);
	since = ev_now(w.ev);
	set_key(&w, "a", NS_PER_S);
	while (store_key(w.srv->store, "a") != NULL)
		world_run(&w, 10);
	ck_assert_uint_ge(ev_now(w.ev) - since, 1000);
	world_clear(&w);
}
END_TEST

/* The write has the same value, and reaches the log before the expiry. */
START_TEST(late_expiry_spares_a_key_that_was_written_since)
{
	static const int64_t	ttls[] = { HOUR, 0 };
	struct world		w;
	struct wbuf		entry;

	world_setup(&w);
	for (size_t i = 0; i < NELEM(ttls); i++) {
		set_key(&w, "a", HOUR);
		wb_init(&entry, 0);
		key_expiry.expire(w.srv, "a", &entry);
		set_key(&w, "a", ttls[i]);
		server_propose(w.srv, &entry);
		wb_free(&entry);
		settle(&w);
		ck_assert_ptr_nonnull(store_key(w.srv->store, "a"));
	}
	world_clear(&w);
}
END_TEST

START_TEST(deleting_a_tree_frees_only_its_timers)
{
	struct world	w;

	world_setup(&w);
	set_key(&w, "a", HOUR);
	set_key(&w, "b/1", HOUR);
	set_key(&w, "b/2", HOUR);
	set_key(&w, "c", HOUR);
	ck_assert_pstr_eq(write_key(&w, "delete-tree", "b/", 0), NULL);
	expire(&w, 2);
	ck_assert_uint_eq(store_count_keys(w.srv->store), 0);
	world_clear(&w);
}
END_TEST

START_TEST(keys_that_are_due_together_all_expire)
{
	struct world	w;
	char		key[16];

	world_setup(&w);
	for (int i = 0; i < MANY; i++) {
		(void)snprintf(key, sizeof(key), "%d", i);
		set_key(&w, key, HOUR);
	}
	expire(&w, MANY);
	while (store_count_keys(w.srv->store) > 0)
		world_run(&w, 1);
	expire(&w, 0);
	world_clear(&w);
}
END_TEST

START_TEST(invalid_ttl_is_refused)
{
	struct world	w;

	world_setup(&w);
	ck_assert_ptr_nonnull(write_key(&w, "set", "a", -1));
	ck_assert_ptr_nonnull(write_key(&w, "set", "a", 25 * HOUR));
	ck_assert_pstr_eq(write_key(&w, "lock", "a", HOUR),
	    "only the operations set and cas take a TTL");
	ck_assert_uint_eq(store_count_keys(w.srv->store), 0);
	world_clear(&w);
}
END_TEST

/* ---- leases ---- */

START_TEST(lease_lapses_revives_and_goes_with_its_node)
{
	struct world	w;

	world_setup(&w);
	ck_assert(lease_call(&w, LEASE_REGISTER, "Web", "1").found);
	ck_assert_str_eq(status_of(&w, "1"), "passing");
	expire(&w, 1);
	ck_assert_str_eq(status_of(&w, "1"), "critical");
	ck_assert(lease_call(&w, NULL, "web", "1").lapsed);
	ck_assert(lease_call(&w, LEASE_REVIVE, "web", "1").found);
	ck_assert_str_eq(status_of(&w, "1"), "passing");
	ck_assert(!lease_call(&w, NULL, "web", "1").lapsed);

	expire(&w, 1);
	(void)lease_call(&w, LEASE_REGISTER, "web", "2");
	expire(&w, 2);
	ck_assert_str_eq(status_of(&w, "1"), "gone");
	ck_assert_str_eq(status_of(&w, "2"), "critical");
	expire(&w, 1);
	ck_assert_ptr_null(store_node(w.srv->store, NODE_WEB));
	ck_assert(!lease_call(&w, NULL, "web", "2").found);
	ck_assert(!lease_call(&w, LEASE_REVIVE, "web", "2").found);
	expire(&w, 0);
	world_clear(&w);
}
END_TEST

START_TEST(renewal_restarts_the_time_and_writes_nothing)
{
	struct lease_request	r = lease_request(LEASE_REGISTER, "web", "1");
	struct world		w;
	uint64_t		since, index;

	world_setup(&w);
	(void)lease_call(&w, LEASE_REGISTER, "web", "1");
	index = store_applied(w.srv->store);
	for (int i = 0; i < MANY; i++)
		ck_assert(lease_call(&w, NULL, "web", "1").found);
	/* A new leader makes a few writes of its own meanwhile. */
	ck_assert_uint_lt(store_applied(w.srv->store), index + 5);

	r.lease.ttl = NS_PER_S;
	ck_error(&w, "Lease.Apply", &lease_request_schema, &r, NULL);
	world_run(&w, 300);
	since = ev_now(w.ev);
	if (lease_call(&w, NULL, "web", "1").lapsed)
		(void)lease_call(&w, LEASE_REVIVE, "web", "1");
	while (strcmp(status_of(&w, "1"), "passing") == 0)
		world_run(&w, 10);
	ck_assert_uint_ge(ev_now(w.ev) - since, 1000);
	world_clear(&w);
}
END_TEST

START_TEST(late_removal_spares_a_lease_that_was_revived)
{
	struct world	w;
	struct wbuf	entry;

	world_setup(&w);
	(void)lease_call(&w, LEASE_REGISTER, "web", "1");
	expire(&w, 1);
	wb_init(&entry, 0);
	lease_expiry.expire(w.srv, NODE_WEB "/1", &entry);
	(void)lease_call(&w, LEASE_REVIVE, "web", "1");
	server_propose(w.srv, &entry);
	wb_free(&entry);
	settle(&w);
	ck_assert_str_eq(status_of(&w, "1"), "passing");
	world_clear(&w);
}
END_TEST

/* The check still passes, but the leader cannot know that it will stay so. */
START_TEST(renewal_reports_an_expiry_that_was_not_applied)
{
	struct world	w;

	world_setup(&w);
	(void)lease_call(&w, LEASE_REGISTER, "web", "1");
	w.srv->replica->disk->error = ENOSPC;
	(void)expiry_hasten(w.srv);
	world_run(&w, 1);
	ck_assert(lease_call(&w, NULL, "web", "1").lapsed);
	ck_assert_str_eq(status_of(&w, "1"), "passing");
	w.srv->replica->disk->error = 0;
	(void)lease_call(&w, LEASE_REVIVE, "web", "1");
	ck_assert(!lease_call(&w, NULL, "web", "1").lapsed);
	world_clear(&w);
}
END_TEST

START_TEST(services_do_not_share_ids)
{
	struct world	w;

	world_setup(&w);
	(void)lease_call(&w, LEASE_REGISTER, "web", "1");
	(void)lease_call(&w, LEASE_REGISTER, "db", "1");
	ck_assert(lease_call(&w, LEASE_DEREGISTER, "db", "1").found);
	ck_assert_ptr_null(store_node(w.srv->store, "_lease.db"));
	ck_assert_str_eq(status_of(&w, "1"), "passing");
	world_clear(&w);
}
END_TEST

START_TEST(agents_and_the_catalog_cannot_touch_a_lease)
{
	struct register_request	 reg = node_request("_LEASE.web", "10.0.0.1");
	struct deregister_request dereg = { .datacenter = DC,
				    .node = S(NODE_WEB), .service_id = S("1") };
	struct txn_check	 check = { .verb = S("delete"), .check = {
				    .node = S(NODE_WEB),
				    .check_id = S("lease:1") } };
	struct txn_op		 op = { .check = &check };
	struct txn_request	 txn = { .datacenter = DC,
				    .ops = { &op, 1, true } };
	struct member		 m = member(NODE_WEB, "10.0.0.1", MEMBER_ALIVE,
				    "node");
	struct txn_response	 out;
	struct world		 w;

	world_setup(&w);
	ck_reserved(error_of(&w, "Catalog.Register", &register_request_schema,
	    &reg));
	(void)lease_call(&w, LEASE_REGISTER, "web", "1");
	ck_reserved(error_of(&w, "Catalog.Register", &register_request_schema,
	    &reg));
	ck_reserved(error_of(&w, "Catalog.Deregister",
	    &deregister_request_schema, &dereg));
	ask(&w, "Txn.Apply", &txn_request_schema, &txn, &txn_response_schema,
	    &out);
	ck_assert_uint_eq(out.errors.n, 1);
	ck_reserved(out.errors.item[0].what);
	schema_clear(&txn_response_schema, &out);

	server_member(w.srv, &m);
	m.status = MEMBER_LEFT;
	server_member(w.srv, &m);
	schema_clear(&member_schema, &m);
	settle(&w);
	ck_assert_uint_eq(store_count_checks(w.srv->store), 1);
	ck_assert_str_eq(status_of(&w, "1"), "passing");

	drop_node(&w, NODE_WEB);
	ck_assert(!lease_call(&w, NULL, "web", "1").found);
	world_clear(&w);
}
END_TEST

/* An earlier version accepted any node name. */
START_TEST(ordinary_node_keeps_a_reserved_name)
{
	struct register_request	reg = node_request(NODE_WEB, "10.0.0.1");
	struct lease_request	r = lease_request(LEASE_REGISTER, "web", "1");
	struct world		w;
	struct wbuf		entry;

	world_setup(&w);
	wb_init(&entry, 0);
	store_entry_register(&entry, &reg);
	server_propose(w.srv, &entry);
	wb_free(&entry);
	settle(&w);
	put_service(&w, NODE_WEB, "1", "web", NULL);
	put_check(&w, NODE_WEB, "lease:1", "1", "passing");
	ck_assert_ptr_nonnull(error_of(&w, "Lease.Apply",
	    &lease_request_schema, &r));
	ck_assert(!lease_call(&w, LEASE_DEREGISTER, "web", "1").found);
	ck_assert_uint_eq(store_count_services(w.srv->store), 1);
	world_clear(&w);
}
END_TEST

/* ---- both ---- */

START_TEST(snapshot_and_new_leader_start_the_time_again)
{
	struct world	 w;
	struct store	*copy = store_new();
	struct wbuf	 dump;
	const char	*why;

	world_setup(&w);
	set_key(&w, "a", HOUR);
	(void)lease_call(&w, LEASE_REGISTER, "web", "1");
	wb_init(&dump, 0);
	store_dump(w.srv->store, &dump);
	ck_assert_int_eq(store_restore(copy, store_applied(w.srv->store),
	    dump.p, dump.len, &why), 0);
	wb_free(&dump);
	store_free(w.srv->store);
	w.srv->store = copy;

	(void)expiry_hasten(w.srv);
	expiry_set_established(w.srv, false);
	expire(&w, 0);
	expiry_set_established(w.srv, true);
	settle(&w);
	ck_assert_int_eq(store_key(copy, "a")->ttl, HOUR);
	ck_assert_str_eq(status_of(&w, "1"), "passing");
	expire(&w, 2);
	ck_assert_ptr_null(store_key(copy, "a"));
	ck_assert_str_eq(status_of(&w, "1"), "critical");
	world_clear(&w);
}
END_TEST

/* ---- long work ---- */

static void
work(unsigned ms)
{
	for (unsigned i = 0; i < ms * PROGRESS_STEPS; i++) {
		if (i % PROGRESS_STEPS == 0)
			usleep(1000);
		progress();
	}
}

START_TEST(time_of_long_work_does_not_count_against_a_lease)
{
	struct lease_request	r = lease_request(LEASE_REGISTER, "web", "1");
	struct world		w;
	uint64_t		since;

	world_setup(&w);
	r.lease.ttl = NS_PER_S;
	since = ev_now(w.ev);
	ck_error(&w, "Lease.Apply", &lease_request_schema, &r, NULL);
	work(600);
	while (strcmp(status_of(&w, "1"), "passing") == 0)
		world_run(&w, 10);
	ck_assert_uint_ge(ev_now(w.ev) - since, 1400);
	world_clear(&w);
}
END_TEST

/* A busy server has many such turns, which must not use up the credit. */
START_TEST(first_interval_of_long_work_counts_against_a_lease)
{
	struct world	w;
	uint64_t	since, before;

	world_setup(&w);
	world_run(&w, 10);
	since = ev_now(w.ev);
	before = replica_stalled_ms(w.srv->replica);
	while (replica_stalled_ms(w.srv->replica) == before)
		work(1);
	ck_assert_uint_le(replica_stalled_ms(w.srv->replica) - before,
	    ev_now(w.ev) - since - w.srv->replica->heartbeat_ms / 2);
	world_clear(&w);
}
END_TEST

START_TEST(follower_that_always_stalls_only_slows_the_timers)
{
	struct world	 w;
	struct stall	*stall;
	uint64_t	 before;

	world_setup(&w);
	stall = &w.srv->replica->stall;
	before = replica_stalled_ms(w.srv->replica);
	/* These are the heartbeats of several minutes, at one moment. */
	for (int i = 0; i < 10000; i++) {
		stall->counted_ms = 0;
		replica_count_stall(w.srv->replica, 100);
	}
	ck_assert_uint_gt(replica_stalled_ms(w.srv->replica), before);
	ck_assert_uint_le(replica_stalled_ms(w.srv->replica), before + 30000);
	world_clear(&w);
}
END_TEST

/* The signs of life for the watchdog end together with the counted time. */
START_TEST(endless_loop_is_no_progress)
{
	struct rusage	self;
	struct world	w;
	uint64_t	stalled;

	world_setup(&w);
	work(200);
	ck_assert_int_eq(getrusage(RUSAGE_SELF, &self), 0);
	for (uint64_t i = 0; i < (uint64_t)self.ru_maxrss * 1200; i++)
		progress();
	stalled = replica_stalled_ms(w.srv->replica);
	work(200);
	ck_assert_uint_eq(replica_stalled_ms(w.srv->replica), stalled);
	world_run(&w, 10);
	work(200);
	ck_assert_uint_gt(replica_stalled_ms(w.srv->replica), stalled);
	world_clear(&w);
}
END_TEST

UNIT_MAIN("catalogd_expiry",
    only_keys_with_a_ttl_expire,
    key_expires_no_earlier_than_its_ttl,
    late_expiry_spares_a_key_that_was_written_since,
    deleting_a_tree_frees_only_its_timers,
    keys_that_are_due_together_all_expire,
    invalid_ttl_is_refused,
    lease_lapses_revives_and_goes_with_its_node,
    renewal_restarts_the_time_and_writes_nothing,
    late_removal_spares_a_lease_that_was_revived,
    renewal_reports_an_expiry_that_was_not_applied,
    services_do_not_share_ids,
    agents_and_the_catalog_cannot_touch_a_lease,
    ordinary_node_keeps_a_reserved_name,
    snapshot_and_new_leader_start_the_time_again,
    time_of_long_work_does_not_count_against_a_lease,
    first_interval_of_long_work_counts_against_a_lease,
    follower_that_always_stalls_only_slows_the_timers,
    endless_loop_is_no_progress)
