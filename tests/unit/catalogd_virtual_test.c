/*
 * The table of virtual addresses: its promises under random operations, and
 * Consul's snapshot records.
 */
#include <stdio.h>

#include "catalogd/server/store/store_level.h"
#include "catalogd/server/store/store_virtual.h"
#include "common/base/rng.h"
#include "common/types/virtual.h"
#include "tests/unit/catalogd_store_unit.h"

#define SERVICES	12
#define ROUNDS		3000

static void
enable(struct fixture *f)
{
	struct wbuf w;

	wb_init(&w, 0);
	store_entry_level(&w, &(struct level_state){ .level = LEVEL_VIRTUAL });
	apply(f, &w);
	wb_init(&w, 0);
	store_entry_virtual(&w);
	apply(f, &w);
}

static void
put_proxy(struct fixture *f, const char *id, const char *service)
{
	struct register_request	 r = node_request("", "n", "10.0.0.1");
	struct node_service	*proxy = with_service(&r, id, "proxy");

	proxy->kind = xstrdup("connect-proxy");
	proxy->proxy.destination_service_name = xstrdup(service);
	put(f, &r);
}

/* Returns "" if there is none.  The next call overwrites the result. */
static const char *
address_of(const struct fixture *f, const char *service)
{
	static struct virtual_assignment found;

	return store_virtual_by_service(f->s, service, &found) ?
	    found.address : "";
}

static struct store *
load(const struct wbuf *w, uint64_t index)
{
	struct store	*s = store_new();
	const char	*why;

	ck_assert_int_eq(store_restore(s, index, w->p, w->len, &why), 0);
	return s;
}

static void
restart(struct fixture *f)
{
	struct wbuf w;

	wb_init(&w, 0);
	store_dump(f->s, &w);
	store_dump_level(f->s, &w);
	store_free(f->s);
	f->s = load(&w, f->index);
	wb_free(&w);
}

static void
restore(struct fixture *f, const struct wbuf *backup)
{
	struct store *restored = load(backup, ++f->index);

	store_level_carry_over(restored, f->s);
	store_virtual_carry_over(restored, f->s);
	store_free(f->s);
	f->s = restored;
}

/* The argument has the first address that each service was seen with. */
static bool
check_instance(const struct node *n, const struct node_service *s, void *arg)
{
	struct strmap	*seen = arg;
	const char	*service = s->proxy.destination_service_name;
	const char	*address;

	(void)n;
	ck_assert_uint_eq(s->tagged_addresses.n, 1);
	ck_assert_str_eq(s->tagged_addresses.item[0].key, VIRTUAL_TAG);
	address = s->tagged_addresses.item[0].val.address;
	for (size_t i = 0; i < seen->n; i++)
		ck_assert((strcmp(seen->item[i].key, service) == 0) ==
		    (strcmp(seen->item[i].val, address) == 0));
	strmap_put(seen, service, address);
	return true;
}

START_TEST(a_service_keeps_its_address_and_no_other_gets_it)
{
	struct strmap	seen = { 0 };
	struct fixture	f;
	struct wbuf	backup;
	struct rng	rng;
	char		id[16], service[16];

	setup(&f);
	rng_seed(&rng, 1);
	put_proxy(&f, "0", "first");
	wb_init(&backup, 0);
	store_dump(f.s, &backup);
	enable(&f);
	for (unsigned i = 0; i < ROUNDS; i++) {
		uint64_t step = rng_below(&rng, 100);

		snprintf(id, sizeof(id), "%u", (unsigned)rng_below(&rng, 8));
		snprintf(service, sizeof(service), "s%u",
		    i / 20 + (unsigned)rng_below(&rng, SERVICES));
		if (step < 50)
			put_proxy(&f, id, service);
		else if (step < 90)
			drop(&f, "n", id, "");
		else if (step < 94)
			restart(&f);
		else if (step < 98)
			restore(&f, &backup);
		else {
			backup.len = 0;
			store_dump(f.s, &backup);
		}
		store_each_service(f.s, NULL, NULL, check_instance, &seen);
		ck_assert_uint_eq(store_count_mesh(f.s),
		    store_count_services(f.s));
	}
	ck_assert_uint_gt(seen.n, 100);
	strmap_clear(&seen);
	wb_free(&backup);
	teardown(&f);
}
END_TEST

START_TEST(the_rows_of_services_that_left_are_bounded)
{
	struct fixture	f;
	char		service[16];

	setup(&f);
	enable(&f);
	put_proxy(&f, "stays", "db");
	for (unsigned i = 0; i < 2 * VIRTUAL_UNUSED_MAX; i++) {
		snprintf(service, sizeof(service), "job%u", i);
		put_proxy(&f, "job", service);
	}
	ck_assert_str_eq(address_of(&f, "db"), "240.0.0.1");
	ck_assert_str_eq(address_of(&f, "job0"), "");
	ck_assert_str_eq(address_of(&f, "job8000"), "240.0.31.66");
	put_proxy(&f, "job", "job0");
	ck_assert_str_eq(address_of(&f, "job0"), "240.0.32.2");
	teardown(&f);
}
END_TEST

START_TEST(a_new_cluster_skips_what_was_assigned_after_the_backup)
{
	struct fixture	lost, f;
	struct wbuf	backup;

	setup(&lost);
	enable(&lost);
	put_proxy(&lost, "1", "web");
	put_proxy(&lost, "2", "db");
	wb_init(&backup, 0);
	store_dump(lost.s, &backup);
	put_proxy(&lost, "3", "cache");
	ck_assert_str_eq(address_of(&lost, "cache"), "240.0.0.3");
	setup(&f);
	f.index = lost.index;
	enable(&f);
	restore(&f, &backup);
	put_proxy(&f, "3", "queue");
	ck_assert_str_eq(address_of(&f, "db"), "240.0.0.2");
	ck_assert_str_eq(address_of(&f, "queue"), "240.0.16.3");
	wb_free(&backup);
	teardown(&lost);
	teardown(&f);
}
END_TEST

/* ---- Consul's records ---- */

static void
put_ip(struct wbuf *w, uint8_t offset)
{
	const uint8_t ip[16] = { [10] = 0xff, [11] = 0xff, [15] = offset };

	mp_str(w, "IP");
	mp_raw(w, ip, sizeof(ip));
}

/* Without a peer, this is the form of Consul 1.11. */
static void
put_record(struct wbuf *w, const char *service, const char *peer,
    uint8_t offset)
{
	wb_u8(w, 32);
	mp_map(w, 3);
	put_ip(w, offset);
	mp_str(w, "ManualIPs");
	mp_array(w, 1);
	mp_str(w, "10.96.0.7");
	mp_str(w, "Service");
	if (peer != NULL) {
		mp_map(w, 2);
		mp_str(w, "Peer");
		mp_str(w, peer);
		mp_str(w, "ServiceName");
	}
	mp_map(w, 1);
	mp_str(w, "Name");
	mp_str(w, service);
}

static void
put_free(struct wbuf *w, uint8_t offset, bool is_counter)
{
	wb_u8(w, 33);
	mp_map(w, 2);
	put_ip(w, offset);
	mp_str(w, "IsCounter");
	mp_bool(w, is_counter);
}

static bool
contains(const struct wbuf *w, const void *p, size_t len)
{
	return memmem(w->p, w->len, p, len) != NULL;
}

START_TEST(the_addresses_come_from_consul_and_go_back)
{
	struct fixture	f = { .index = 10 };
	struct wbuf	w, counter;

	wb_init(&w, 0);
	mp_map(&w, 0);
	put_record(&w, "old", NULL, 3);
	put_record(&w, "db", "", 5);
	put_record(&w, "remote", "peer1", 6);
	put_free(&w, 4, false);
	put_free(&w, 9, true);
	f.s = load(&w, f.index);
	put_proxy(&f, "1", "db");
	ck_assert_uint_eq(store_service(f.s, "n", "1")->tagged_addresses.n, 0);
	enable(&f);
	put_proxy(&f, "2", "web");
	ck_assert_str_eq(address_of(&f, "old"), "240.0.0.3");
	ck_assert_str_eq(address_of(&f, "DB"), "240.0.0.5");
	ck_assert_str_eq(address_of(&f, "remote"), "");
	ck_assert_str_eq(address_of(&f, "web"), "240.0.16.10");
	w.len = 0;
	store_dump(f.s, &w);
	wb_init(&counter, 0);
	put_free(&counter, 10, true);
	((uint8_t *)memchr(counter.p, 10, counter.len))[-1] = 16;
	ck_assert(contains(&w, counter.p, counter.len));
	ck_assert(contains(&w, "10.96.0.7", 9));
	ck_assert(contains(&w, "\xabServiceName\x81\xa4Name\xa3web", 22));
	wb_free(&counter);
	wb_free(&w);
	teardown(&f);
}
END_TEST

UNIT_MAIN("catalogd_virtual",
    a_service_keeps_its_address_and_no_other_gets_it,
    the_rows_of_services_that_left_are_bounded,
    a_new_cluster_skips_what_was_assigned_after_the_backup,
    the_addresses_come_from_consul_and_go_back)
