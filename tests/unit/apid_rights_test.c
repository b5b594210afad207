/*
 * Nobody gets what another token's owner was told: neither from the cache nor
 * by waiting beside him.
 */
#include "apid/rpc/coalesce.h"
#include "common/base/duration.h"
#include "common/types/acl.h"
#include "common/types/errors.h"
#include "tests/unit/apid_cache_unit.h"

#define LARGE (1u << 20)

static struct asker	one = { .token = (char []){ "one" } };
static struct asker	two = { .token = (char []){ "two" } };
static struct asker	root = { .admin = true };

static void
ask_as(struct request *r, const struct asker *who, const char *name,
    uint64_t index)
{
	struct service_request	q = { 0 };

	str_set(&q.service_name, name);
	q.min_query_index = index;
	memset(r, 0, sizeof(*r));
	r->apid = &apid;
	r->asker = *who;
	wb_init(&r->answer, 0);
	cache_ask(r, "Health.ServiceNodes", &service_request_schema, &q,
	    CACHE_FOLLOW, handler);
	schema_clear(&service_request_schema, &q);
}

static const struct call *
newest(void)
{
	return TAILQ_LAST(&open_calls, call_list);
}

START_TEST(each_token_has_cached_answers_of_its_own)
{
	struct request	r;

	setup();
	ask_as(&r, &one, "web", 0);
	ck_assert_str_eq(newest()->token, "one");
	answer(7, "for one");
	ck_said(&r, "for one", "MISS", "none");
	ask_as(&r, &two, "web", 0);
	ck_assert(!r.answered);
	ck_assert_str_eq(newest()->token, "two");
	done(&r);
	ask_as(&r, &root, "web", 0);
	ck_assert(!r.answered);
	ck_assert_str_eq(newest()->token, "");
	ck_assert((newest()->flags & CALL_ADMIN) != 0);
	done(&r);
	ask_as(&r, &one, "web", 0);
	ck_said(&r, "for one", "HIT", "0");
	while (nopen() > 0)
		fail_call();
	teardown();
}
END_TEST

/* As when it was deleted: the servers say so when they are asked for news. */
START_TEST(cached_answer_is_gone_when_its_token_is_refused)
{
	static const char *const	 errors[] = {
		"Permission denied", "rpc error making call: ACL not found"
	};
	struct request			 r, waits;
	size_t				 i;

	for (i = 0; i < NELEM(errors); i++) {
		setup();
		ask_as(&r, &one, "web", 0);
		answer(7, "secret");
		ck_said(&r, "secret", "MISS", "none");
		ask_as(&waits, &one, "web", 7);
		ck_assert(!waits.answered);
		end_call_as(CALL_ERROR, errors[i], NULL, 0);
		ck_assert(waits.answered);
		ck_assert_ptr_null(memmem(waits.answer.p, waits.answer.len,
		    "secret", 6));
		done(&waits);
		ask_as(&r, &one, "web", 0);
		ck_assert(!r.answered);
		end_call_as(CALL_ERROR, errors[i], NULL, 0);
		ck_assert_uint_eq(r.status, 500);
		done(&r);
		teardown();
	}
}
END_TEST

START_TEST(cached_answers_are_judged_anew_each_half_minute)
{
	struct request	r;

	setup();
	apid.http.acl = true;
	ask_as(&r, &one, "web", 0);
	answer(7, "text");
	ck_said(&r, "text", "MISS", "none");
	ck_assert_int_le(newest()->q.max_query_time, 30 * NS_PER_S);
	while (nopen() > 0)
		fail_call();
	teardown();
}
END_TEST

/* Caches "secret" for a token that expires in 20 seconds. */
static void
cache_with_brief_token(void)
{
	struct acl_authorized	a = { .accessor = (char []){ "a" } };
	struct request		r;
	struct wbuf		w = { 0 };

	setup();
	apid.http.acl = true;
	ask_as(&r, &one, "web", 0);
	answer(7, "secret");
	ck_said(&r, "secret", "MISS", "none");
	a.expires_ns = ev_wall_ns() + 20 * NS_PER_S;
	schema_encode(&acl_authorized_schema, &a, &w);
	end_call(CALL_OK, w.p, w.len);
	wb_free(&w);
}

START_TEST(cached_answer_ends_with_its_token_while_no_server_responds)
{
	struct request	r;

	cache_with_brief_token();
	pass(19000);
	ask_as(&r, &one, "web", 0);
	ck_said(&r, "secret", "HIT", "0");
	loop.now += 1000;
	ask_as(&r, &one, "web", 0);
	ck_assert(!r.answered);
	fail_call();
	ck_assert_uint_eq(r.status, 500);
	done(&r);
	teardown();

	cache_with_brief_token();
	ask_as(&r, &one, "web", 7);
	pass(30000);
	ck_assert_ptr_nonnull(memmem(r.answer.p, r.answer.len,
	    ERR_ACL_NOT_FOUND, strlen(ERR_ACL_NOT_FOUND)));
	done(&r);
	teardown();
}
END_TEST

/* ---- who waits for his turn ---- */

static unsigned	nended;

static void
on_end(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	(void)status;
	(void)error;
	(void)body;
	(void)len;
	(void)arg;
	nended++;
}

static bool
alike(const void *a, const void *b)
{
	return a == b;
}

static bool	each_turn;	/* has one question */

static struct rpc_call *
start(const struct asker *who, const char *name)
{
	struct service_request	q = { 0 };
	struct rpc_call		*c;

	str_set(&q.service_name, name);
	c = rpc_call_start(&apid, who, PROC_CATALOGD,
	    "Health.ServiceNodes", &service_request_schema, &q, 60000, on_end,
	    NULL, alike);
	schema_clear(&service_request_schema, &q);
	if (each_turn)
		coalescer_flush(apid.coalescer);
	return c;
}

START_TEST(large_answer_is_shared_by_those_with_the_same_token)
{
	static const char *const	names[] = { "a", "b", "c" };
	size_t				i;

	setup();
	each_turn = true;
	for (i = 0; i < NELEM(names); i++) {	/* now known as large */
		start(&one, names[i]);
		answer_long(1, "text", LARGE);
	}
	nended = 0;
	start(&one, "a");
	start(&one, "b");
	start(&one, "c");
	start(&two, "c");
	start(&root, "c");
	start(&one, "c");
	ck_assert_uint_eq(nopen(), 2);
	answer_long(1, "text", LARGE);		/* to a */
	answer_long(1, "text", LARGE);		/* to b */
	ck_assert_uint_eq(nended, 2);
	ck_assert_uint_eq(nopen(), 2);
	ck_assert_str_eq(newest()->token, "two");
	answer_long(1, "text", LARGE);		/* to both who are one */
	ck_assert_uint_eq(nended, 4);
	answer_long(1, "text", LARGE);
	ck_assert((newest()->flags & CALL_ADMIN) != 0);
	answer_long(1, "text", LARGE);
	ck_assert_uint_eq(nended, 6);
}
END_TEST

START_TEST(who_asks_in_the_same_turn_shares_with_the_same_token)
{
	setup();
	start(&one, "a");
	start(&two, "a");
	start(&one, "a");
	start(&one, "b");
	start(&root, "a");
	ck_assert_uint_eq(nopen(), 0);
	coalescer_flush(apid.coalescer);
	ck_assert_uint_eq(nopen(), 4);
	/* Who comes later is not told what was true before he asked. */
	start(&one, "a");
	coalescer_flush(apid.coalescer);
	ck_assert_uint_eq(nopen(), 5);
	answer(1, "text");
	ck_assert_uint_eq(nended, 2);
	while (nopen() > 0)
		answer(1, "text");
	ck_assert_uint_eq(nended, 6);
}
END_TEST

START_TEST(shared_call_lasts_until_its_last_caller_cancels)
{
	struct rpc_call	*leader, *follower;

	setup();
	leader = start(&one, "a");
	(void)start(&one, "a");
	coalescer_flush(apid.coalescer);
	rpc_call_cancel(leader);
	answer(1, "text");
	ck_assert_uint_eq(nended, 1);

	leader = start(&one, "a");
	follower = start(&one, "a");
	coalescer_flush(apid.coalescer);
	rpc_call_cancel(leader);
	ck_assert_uint_eq(nopen(), 1);
	rpc_call_cancel(follower);
	ck_assert_uint_eq(nopen(), 0);
	ck_assert_uint_eq(nended, 1);
	teardown();
}
END_TEST

START_TEST(only_catalogd_is_told_the_token)
{
	struct service_request	 q = { 0 };

	setup();
	(void)rpc_call_start(&apid, &one, PROC_GOSSIPD, "Health.ServiceNodes",
	    &service_request_schema, &q, 60000, on_end, NULL, NULL);
	ck_assert_str_eq(newest()->token, "");
	answer(1, "text");
}
END_TEST

UNIT_MAIN("apid_rights",
    each_token_has_cached_answers_of_its_own,
    cached_answer_is_gone_when_its_token_is_refused,
    cached_answers_are_judged_anew_each_half_minute,
    cached_answer_ends_with_its_token_while_no_server_responds,
    large_answer_is_shared_by_those_with_the_same_token,
    who_asks_in_the_same_turn_shares_with_the_same_token,
    shared_call_lasts_until_its_last_caller_cancels,
    only_catalogd_is_told_the_token)
