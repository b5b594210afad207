/*
 * Calls: each is answered exactly once, whatever happens, and never from
 * within call_start().
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "common/privsep/call.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

struct t {
	struct ev	*ev;
	struct ipc	*caller, *callee;
	struct calls	*calls;
	int		 answers, cancels, received;
	uint32_t	 last_id, responded;
	enum call_status status;
	char		 error[64], body[64], method[64];
	size_t		 len;		/* of the last answer's */
	uint64_t	 number, before;	/* the same */
	uint64_t	 timeout_ms;
	bool		 mute;		/* the callee keeps silent */
	bool		 handles;	/* call_handle() does it */
	struct call	*open;
};

static void
on_caller(struct ipc *l, const struct imsg *m, void *arg)
{
	struct t	*t = arg;

	(void)l;
	if (m == NULL) {
		calls_link(t->calls, NULL);
		ipc_free(t->caller);
		t->caller = NULL;
	} else if (m->type == IMSG_ANSWER)
		(void)calls_answer(t->calls, m);
}

/* A body of this length is refused before any of it is read. */
#define TOO_LONG	((size_t)1 << 31)

static void
big_answer(struct ipc *l, uint32_t id)
{
	call_answer(l, id, "", TOO_LONG);
}

static void
shared_answer(struct ipc *l, uint32_t id, size_t n, uint64_t known)
{
	struct shared	*s;
	struct wbuf	 w;
	size_t		 have = n == TOO_LONG ? 7 : n;

	wb_init(&w, 0);
	memset(wb_reserve(&w, have), 'x', have);
	memcpy(w.p, "shared", 7);
	s = shared_new(&w);
	s->len = n;
	s->number = 7;
	s->before = 6;
	wb_str(&s->delta, "difference");
	call_answer_shared(l, id, s, known);
	shared_drop(s);
}

static void
on_dns_log(void *arg, struct ipc *l, uint32_t id, void *body)
{
	const struct dns_log_request	*q = body;
	struct t			*t = arg;

	ck_assert_uint_eq(q->every, 7);
	t->received++;
	call_answer(l, id, "done", 4);
}

static const struct call_handler handlers[METHODS] = {
	[METHOD_parent_dns_log] = { &dns_log_request_schema, on_dns_log },
};

static void
on_callee(struct ipc *l, const struct imsg *m, void *arg)
{
	struct t	*t = arg;
	struct msg_call	 c;
	const uint8_t	*body;
	size_t		 len;

	if (m == NULL)
		return;
	if (m->type == IMSG_CANCEL) {
		ck_assert_uint_eq(m->id, t->last_id);
		t->cancels++;
		ev_stop(t->ev);
		return;
	}
	if (t->handles) {
		call_handle(handlers, l, m, t);
		return;
	}
	ck_assert_int_eq(call_read(m, &c, &body, &len), 0);
	t->received++;
	t->last_id = m->id;
	t->timeout_ms = c.timeout_ms;
	strcpy(t->method, c.method);
	if (!t->mute && strcmp(c.method, "Fail") == 0)
		call_error(l, m->id, "no such %s", "thing");
	else if (!t->mute && strcmp(c.method, "Big") == 0)
		big_answer(l, m->id);
	else if (!t->mute && strncmp(c.method, "Shared ", 7) == 0)
		shared_answer(l, m->id, strtoul(c.method + 7, NULL, 10),
		    c.known);
	else if (!t->mute)
		call_answer(l, m->id, body, len);
	schema_clear(&msg_call_schema, &c);
}

static void
on_answer(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct t	*t = arg;

	t->answers++;
	t->status = status;
	strcpy(t->error, str_or(error, ""));
	memset(t->body, 0, sizeof(t->body));
	if (len > 0)
		memcpy(t->body, body, len < sizeof(t->body) ? len :
		    sizeof(t->body));
	t->len = len;
	t->number = calls_number(t->calls);
	t->before = calls_before(t->calls);
	ev_stop(t->ev);
}

static void
setup(struct t *t)
{
	int	sv[2];

	memset(t, 0, sizeof(*t));
	unit_clock_start();
	t->ev = ev_new();
	t->calls = calls_new(t->ev);
	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, sv), 0);
	t->caller = ipc_new(t->ev, sv[0], PROC_APID, PROC_CATALOGD, on_caller,
	    t);
	t->callee = ipc_new(t->ev, sv[1], PROC_CATALOGD, PROC_APID, on_callee,
	    t);
	calls_link(t->calls, t->caller);
}

static void
teardown(struct t *t)
{
	calls_free(t->calls);
	ipc_free(t->caller);
	ipc_free(t->callee);
	ev_free(t->ev);
}

static void
start(struct t *t, const char *method, uint64_t timeout_ms)
{
	struct msg_call	m = { .method = (char *)(uintptr_t)method };

	t->open = call_start(t->calls, &m, "body", 4, timeout_ms, on_answer,
	    t);
	ck_assert_int_eq(t->answers, 0);
}

START_TEST(answer_brings_the_body)
{
	struct t	t;

	setup(&t);
	start(&t, "Echo", 70000);
	ev_run(t.ev);
	ck_assert_int_eq(t.answers, 1);
	ck_assert_int_eq(t.status, CALL_OK);
	ck_assert_str_eq(t.body, "body");
	ck_assert_str_eq(t.method, "Echo");
	ck_assert_uint_eq(t.timeout_ms, 70000);
	teardown(&t);
}
END_TEST

START_TEST(error_brings_its_text)
{
	struct t	t;

	setup(&t);
	start(&t, "Fail", 0);
	ev_run(t.ev);
	ck_assert_int_eq(t.status, CALL_ERROR);
	ck_assert_str_eq(t.error, "no such thing");
	teardown(&t);
}
END_TEST

START_TEST(an_answer_that_fits_no_message_is_an_error)
{
	struct t	t;

	setup(&t);
	start(&t, "Big", 0);
	ev_run(t.ev);
	ck_assert_int_eq(t.status, CALL_ERROR);
	ck_assert(strncmp(t.error, "response too large", 18) == 0);
	teardown(&t);
}
END_TEST

START_TEST(a_shared_answer_is_one_like_any_other)
{
	static const size_t	len[] = { 7, 8191, 8192, 1 << 20, 65 << 20 };
	struct t		t;
	char			method[32];
	size_t			i;

	setup(&t);
	for (i = 0; i < NELEM(len); i++) {
		snprintf(method, sizeof(method), "Shared %zu", len[i]);
		t.answers = 0;
		start(&t, method, 0);
		ev_run(t.ev);
		ck_assert_int_eq(t.status, CALL_OK);
		ck_assert_uint_eq(t.len, len[i]);
		ck_assert_str_eq(t.body, "shared");
	}
	t.answers = 0;
	start(&t, "Shared 2147483648", 0);
	ev_run(t.ev);
	ck_assert_int_eq(t.status, CALL_ERROR);
	ck_assert(strncmp(t.error, "response too large", 18) == 0);
	teardown(&t);
}
END_TEST

START_TEST(an_answer_that_the_caller_has_is_not_sent_again)
{
	static const struct {
		uint64_t known, number, before;
		size_t len, comes;
	} x[] = {
		{ 0, 7, 0, 8192, 8192 }, { 7, 7, 0, 8192, 0 },
		{ 8, 7, 0, 8192, 8192 }, { 6, 7, 6, 8192, 10 },
		{ 7, 0, 0, 100, 100 },	/* a short one has no number */
		{ 6, 0, 0, 100, 100 },
	};
	char		method[32];
	struct msg_call	m = { .method = method };
	struct t	t;
	size_t		i;

	setup(&t);
	for (i = 0; i < NELEM(x); i++) {
		snprintf(method, sizeof(method), "Shared %zu", x[i].len);
		m.known = x[i].known;
		(void)call_start(t.calls, &m, "", 0, 0, on_answer, &t);
		ev_run(t.ev);
		ck_assert_int_eq(t.status, CALL_OK);
		ck_assert_uint_eq(t.number, x[i].number);
		ck_assert_uint_eq(t.before, x[i].before);
		ck_assert_uint_eq(t.len, x[i].comes);
		ck_assert_uint_eq(calls_number(t.calls), 0);
		ck_assert_uint_eq(calls_before(t.calls), 0);
	}
	teardown(&t);
}
END_TEST

START_TEST(a_request_that_fits_no_message_is_an_error)
{
	struct msg_call	m = { .method = (char[]){ "Echo" } };
	struct t	t;

	setup(&t);
	call_start(t.calls, &m, "", 64u << 20, 0, on_answer, &t);
	ck_assert_int_eq(t.answers, 0);
	ev_run(t.ev);
	ck_assert_int_eq(t.status, CALL_ERROR);
	ck_assert_str_eq(t.error, "request too large");
	ck_assert_int_eq(t.received, 0);
	teardown(&t);
}
END_TEST

/* Body and head are each below the limit, and both together are not. */
START_TEST(a_name_that_makes_a_request_too_large_is_an_error)
{
	struct msg_call	m = { .method = (char[]){ "Echo" } };
	size_t		len = 34u << 20;
	struct t	t;
	char		*body;

	setup(&t);
	m.datacenter = malloc(len + 1);
	ck_assert_ptr_nonnull(m.datacenter);
	memset(m.datacenter, 'x', len);
	m.datacenter[len] = '\0';
	body = m.datacenter;
	call_start(t.calls, &m, body, len, 0, on_answer, &t);
	ev_run(t.ev);
	ck_assert_int_eq(t.status, CALL_ERROR);
	ck_assert_str_eq(t.error, "request too large");
	ck_assert_int_eq(t.received, 0);
	free(m.datacenter);
	teardown(&t);
}
END_TEST

static void
ask(struct t *t, const char *method, const void *body, size_t len)
{
	struct msg_call	m = { .method = (char *)(uintptr_t)method };

	call_start(t->calls, &m, body, len, 0, on_answer, t);
	ev_run(t->ev);
}

START_TEST(a_handler_gets_its_request_and_nobody_elses)
{
	struct t	t;

	setup(&t);
	t.handles = true;
	ask(&t, "Parent.DNSLog", "\x81\xa5""Every\x07", 8);
	ck_assert_int_eq(t.status, CALL_OK);
	ck_assert_str_eq(t.body, "done");
	ask(&t, "Parent.DNSLog", "\xc1", 1);
	ck_assert_int_eq(t.status, CALL_ERROR);
	ck_assert(strncmp(t.error, "Parent.DNSLog: ", 15) == 0);
	ask(&t, "Parent.Status", "\x80", 1);
	ck_assert_str_eq(t.error, "catalogd has no method Parent.Status");
	ask(&t, "Parent.Nope", "\x80", 1);
	ck_assert_str_eq(t.error, "rpc: can't find method Parent.Nope");
	ck_assert_int_eq(t.received, 1);
	teardown(&t);
}
END_TEST

START_TEST(without_a_link_it_is_lost)
{
	struct t	t;

	setup(&t);
	calls_link(t.calls, NULL);
	start(&t, "Echo", 0);
	ev_run(t.ev);
	ck_assert_int_eq(t.status, CALL_LOST);
	ck_assert_int_eq(t.received, 0);
	teardown(&t);
}
END_TEST

START_TEST(link_that_breaks_ends_open_calls)
{
	struct t	t;

	setup(&t);
	t.mute = true;
	start(&t, "Echo", 0);
	ipc_flush(t.caller, 100);
	ipc_free(t.callee);
	t.callee = NULL;
	ev_run(t.ev);
	ck_assert_int_eq(t.answers, 1);
	ck_assert_int_eq(t.status, CALL_LOST);
	teardown(&t);
}
END_TEST

START_TEST(deadline_ends_it_and_tells_the_callee)
{
	struct t	t, other;

	setup(&t);
	t.mute = true;
	start(&t, "Echo", 20);
	ev_run(t.ev);
	ck_assert_int_eq(t.answers, 1);
	ck_assert_int_eq(t.status, CALL_TIMEOUT);
	if (t.cancels == 0)
		ev_run(t.ev);
	ck_assert_int_eq(t.cancels, 1);
	/* The answer that comes too late is nobody's. */
	call_answer(t.callee, t.last_id, "late", 4);
	memset(&other, 0, sizeof(other));
	other.ev = t.ev;
	other.calls = t.calls;
	start(&other, "Echo", 20);
	ev_run(t.ev);
	ck_assert_int_eq(t.answers, 1);
	teardown(&t);
}
END_TEST

START_TEST(cancelled_call_is_silent)
{
	struct t	t;

	setup(&t);
	t.mute = true;
	start(&t, "Echo", 50);
	call_cancel(t.open);
	ev_run(t.ev);
	ck_assert_int_eq(t.cancels, 1);
	ck_assert_int_eq(t.answers, 0);
	teardown(&t);
}
END_TEST

START_TEST(open_calls_do_not_keep_another_from_being_sent)
{
	struct t	t, last;
	struct msg_call	m = { .method = (char *)(uintptr_t)"Wait" };
	int		i;

	setup(&t);
	t.mute = true;
	for (i = 0; i < 20000; i++)
		(void)call_start(t.calls, &m, NULL, 0, 0, on_answer, &t);
	while (t.received < 20000)
		unit_loop(t.ev, 10);
	t.mute = false;
	memset(&last, 0, sizeof(last));
	last.ev = t.ev;
	last.calls = t.calls;
	start(&last, "Echo", 0);
	ev_run(t.ev);
	ck_assert_int_eq(last.answers, 1);
	ck_assert_int_eq(last.status, CALL_OK);
	ck_assert_int_eq(t.answers, 0);
	teardown(&t);
}
END_TEST

/* ---- the order of responses ---- */

#define RESPONSES	200

struct response {
	struct t	*t;
	size_t		 len;
	int		 arrived;	/* as which one, from 1 */
};

static void
on_response(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct response	*r = arg;

	ck_assert_msg(status == CALL_OK, "%s", error);
	ck_assert_uint_eq(len, r->len);
	ck_assert_uint_eq(body[0], (uint8_t)len);
	ck_assert(memcmp(body, body + 1, len - 1) == 0);
	r->arrived = ++r->t->answers;
}

static void
respond(struct t *t, struct response *r, size_t len, bool shared)
{
	struct msg_call	 m = { .method = (char *)(uintptr_t)"Wait" };
	struct shared	*s;
	struct wbuf	 w;

	*r = (struct response){ .t = t, .len = len };
	(void)call_start(t->calls, &m, NULL, 0, 0, on_response, r);
	wb_init(&w, 0);
	memset(wb_reserve(&w, len), (uint8_t)len, len);
	s = shared_new(&w);
	/* Calls are numbered from 1. */
	if (shared)
		call_answer_shared(t->callee, ++t->responded, s, 0);
	else
		call_answer(t->callee, ++t->responded, s->p, len);
	shared_drop(s);
}

START_TEST(short_response_overtakes_long_ones)
{
	struct response	r[21];
	struct t	t;
	int		i;

	setup(&t);
	t.mute = true;
	for (i = 0; i < 20; i++)
		respond(&t, &r[i], 300000, i % 2 == 0);
	respond(&t, &r[20], 100, false);
	while (t.answers < 21)
		unit_loop(t.ev, 10);
	ck_assert_int_eq(r[20].arrived, 2);
	for (i = 1; i < 20; i++)
		ck_assert_int_eq(r[i].arrived, i + 2);
	teardown(&t);
}
END_TEST

START_TEST(responses_of_random_sizes_arrive_whole)
{
	static const uint32_t	sizes[] = { 100, 4000, 20000, 400000 };
	struct response		r[RESPONSES];
	struct rng		rng;
	struct t		t;
	int			i, last_short = 0;

	rng_seed(&rng, 1);
	setup(&t);
	t.mute = true;
	for (i = 0; i < RESPONSES; i++) {
		respond(&t, &r[i], 1 + rng_below(&rng, sizes[rng_below(&rng,
		    NELEM(sizes))]), rng_below(&rng, 2) == 0);
		if (rng_below(&rng, 40) == 0)
			unit_loop(t.ev, 0);
	}
	while (t.answers < RESPONSES)
		unit_loop(t.ev, 10);
	for (i = 0; i < RESPONSES; i++) {
		if (r[i].len > 1000)
			continue;
		ck_assert_int_gt(r[i].arrived, last_short);
		last_short = r[i].arrived;
	}
	ck_assert_uint_eq(ipc_queued(t.callee), 0);
	ck_assert_uint_eq(ipc_held(t.callee), 0);
	teardown(&t);
}
END_TEST

UNIT_MAIN("common_call",
    answer_brings_the_body,
    error_brings_its_text,
    an_answer_that_fits_no_message_is_an_error,
    a_shared_answer_is_one_like_any_other,
    an_answer_that_the_caller_has_is_not_sent_again,
    a_request_that_fits_no_message_is_an_error,
    a_name_that_makes_a_request_too_large_is_an_error,
    a_handler_gets_its_request_and_nobody_elses,
    without_a_link_it_is_lost,
    link_that_breaks_ends_open_calls,
    deadline_ends_it_and_tells_the_callee,
    cancelled_call_is_silent,
    open_calls_do_not_keep_another_from_being_sent,
    short_response_overtakes_long_ones,
    responses_of_random_sizes_arrive_whole)
