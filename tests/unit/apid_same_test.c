/*
 * Who may be answered with the text that somebody else was.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "apid/http/reply.h"
#include "apid/http/response.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/long_list.h"
#include "apid/rpc/response_cache.h"
#include "apid/rpc/response_cache_int.h"
#include "apid/rpc/response_rows.h"
#include "common/base/util.h"
#include "common/types/rpc.h"
#include "tests/unit/common_unit.h"

#define BODY (const uint8_t *)"what catalogd said"
#define LEN 18

static unsigned	nmade;	/* answers */

static void
handler(struct request *r, const uint8_t *body, size_t len)
{
	(void)body;
	(void)len;
	nmade++;
	add_header(r, "B", "2");
	add_header(r, "A", "1");
	wb_str(&r->answer, "[text]");
	r->type = "application/json";
	reply_empty(r, 200);
}

static void
another(struct request *r, const uint8_t *body, size_t len)
{
	handler(r, body, len);
}

static void
asks(struct request *r, struct apid *a, const char *path, const char *key,
    const char *val)
{
	memset(r, 0, sizeof(*r));
	r->apid = a;
	r->method = M_GET;
	r->path = xstrdup(path);
	params_add(&r->params, "index", "17");
	if (key != NULL)
		params_add(&r->params, key, val);
}

static void
done(struct request *r)
{
	response_unref(r->apid, r->response);
	params_clear(&r->params);
	wb_free(&r->answer);
	wb_free(&r->headers);
	wb_free(&r->plain);
	free(r->rows.item);
	free(r->path);
}

static void
ignore_answered(struct request *r)
{
	(void)r;
}

static void
ignore_drained(struct apid *a)
{
	(void)a;
}

static const struct http_hooks hooks = {
	.answered = ignore_answered,
	.drained = ignore_drained,
	.recycle = same_take_text
};

static void
begin(struct apid *a)
{
	memset(a, 0, sizeof(*a));
	a->ev = ev_new();
	a->hooks = &hooks;
	a->responses = responses_new();
	a->same = same_new();
	nmade = 0;
}

static void
done_all(struct apid *a)
{
	same_forget(a);
	ck_assert_uint_eq(a->same->bytes, 0);
	wb_free(&a->same->asked);
	ev_free(a->ev);
	free(a->same);
	responses_free(a->responses);
}

/* The first one's answer is kept. */
static void
first(struct apid *a)
{
	struct request r;

	begin(a);
	asks(&r, a, "/v1/health/service/web", "passing", "");
	same_answer(&r, handler, BODY, LEN);
	ck_assert_uint_eq(nmade, 1);
	done(&r);
}

START_TEST(same_question_and_message_get_the_same_answer)
{
	static const char *const sent[][2] = {
		{ "Content-Type", "application/json" }, { "A", "1" },
		{ "B", "2" }
	};
	struct request r;
	struct apid a;
	size_t i;

	first(&a);
	asks(&r, &a, "/v1/health/service/web", "passing", "");
	params_add(&r.params, "wait", "1m");
	same_answer(&r, handler, BODY, LEN);
	ck_assert_uint_eq(nmade, 1);
	ck_assert(r.answered);
	ck_assert_uint_eq(r.status, 200);
	ck_assert_uint_eq(r.response->len, strlen("[text]"));
	for (i = 0; i < NELEM(sent); i++)
		ck_assert_str_eq(MHD_get_response_header(r.response->resp,
		    sent[i][0]), sent[i][1]);
	/* Who has it keeps it. */
	same_forget(&a);
	ck_assert_uint_eq(r.response->refs, 1);
	done(&r);
	done_all(&a);
}
END_TEST

START_TEST(any_difference_that_may_show_is_another_answer)
{
	struct request r;
	struct apid a;
	size_t i;
	static const struct {
		const char	*path, *key, *val, *body;
		size_t		 len;
		answered_fn	*fn;
		enum http_method	 method;
	} t[] = {
		{ "/v1/health/service/wee", "passing", "", "", 0, handler,
		    M_GET },
		{ "/v1/health/service/web", "pretty", "", "", 0, handler,
		    M_GET },
		{ "/v1/health/service/web", "passing", "0", "", 0, handler,
		    M_GET },
		{ "/v1/health/service/web", NULL, NULL, "", 0, handler,
		    M_GET },
		{ "/v1/health/service/web", "passing", "", "what catalogd SAID",
		    LEN, handler, M_GET },
		{ "/v1/health/service/web", "passing", "", "what", 4, handler,
		    M_GET },
		{ "/v1/health/service/web", "passing", "", "", 0, another,
		    M_GET },
		{ "/v1/health/service/web", "passing", "", "", 0, handler,
		    M_PUT },
	};

	for (i = 0; i < NELEM(t); i++) {
		first(&a);
		asks(&r, &a, t[i].path, t[i].key, t[i].val);
		r.method = t[i].method;
		same_answer(&r, t[i].fn, t[i].len > 0 ?
		    (const uint8_t *)t[i].body : BODY, t[i].len > 0 ?
		    t[i].len : LEN);
		ck_assert_msg(nmade == 2, "%zu", i);
		done(&r);
		done_all(&a);
	}
}
END_TEST

/* As ?cached says how old its answer is. */
START_TEST(header_from_before_is_part_of_the_question)
{
	struct request r;
	struct apid a;

	first(&a);
	asks(&r, &a, "/v1/health/service/web", "passing", "");
	add_header(&r, "Age", "3");
	same_answer(&r, handler, BODY, LEN);
	ck_assert_uint_eq(nmade, 2);
	ck_assert_str_eq(MHD_get_response_header(r.response->resp, "Age"), "3");
	done(&r);
	done_all(&a);
}
END_TEST

START_TEST(another_token_gets_an_answer_of_its_own)
{
	struct request	 r, s;
	struct apid	 a;
	char		 x[] = "x";

	first(&a);
	asks(&r, &a, "/v1/health/service/web", "passing", "");
	asks(&s, &a, "/v1/health/service/web", "passing", "");
	ck_assert(same_asked(&r, &s));
	r.asker.token = x;
	ck_assert(!same_asked(&r, &s));
	same_answer(&r, handler, BODY, LEN);
	ck_assert_uint_eq(nmade, 2);
	done(&r);
	asks(&r, &a, "/v1/health/service/web", "passing", "");
	r.asker = (struct asker){ .admin = true };
	ck_assert(!same_asked(&r, &s));
	same_answer(&r, handler, BODY, LEN);
	ck_assert_uint_eq(nmade, 3);
	done(&r);
	same_answer(&s, handler, BODY, LEN);
	ck_assert_uint_eq(nmade, 3);	/* the first has kept his */
	done(&s);
	done_all(&a);
}
END_TEST

START_TEST(questions_are_compared_but_for_their_timing)
{
	struct request	 r, s;
	struct apid	 a;

	begin(&a);
	asks(&r, &a, "/v1/kv/key", "raw", "");
	asks(&s, &a, "/v1/kv/key", "raw", "");
	params_add(&s.params, "wait", "9s");
	ck_assert(same_asked(&r, &s));
	params_add(&s.params, "pretty", "");
	ck_assert(!same_asked(&r, &s));
	ck_assert(!same_asked(&s, &r));
	params_add(&r.params, "pretty", "1");
	ck_assert(!same_asked(&r, &s));
	done(&r);
	done(&s);
	done_all(&a);
}
END_TEST

/* Catalogd sends the message to a call's question, and says its number. */
static void
say(struct apid *a, const char *path, uint64_t question, uint64_t number)
{
	struct request	 r;

	asks(&r, a, path, NULL, NULL);
	same_set_origin(a, &(struct same_origin){ .body = BODY,
	    .question = question, .number = number });
	same_answer(&r, handler, BODY, LEN);
	same_set_origin(a, NULL);
	done(&r);
}

static void
ck_number(const struct apid *a, uint64_t question, uint64_t number)
{
	struct shared	*s = same_message(a, question);

	ck_assert_uint_eq(s == NULL ? 0 : s->number, number);
	if (s != NULL)
		ck_assert_mem_eq(s->p, BODY, LEN);
	shared_drop(s);
}

START_TEST(message_with_a_number_is_found_by_the_question_of_its_call)
{
	struct apid	 a;

	begin(&a);
	say(&a, "/v1/kv/a", 3, 0);
	ck_number(&a, 3, 0);
	say(&a, "/v1/kv/a", 3, 11);
	ck_number(&a, 3, 11);
	ck_number(&a, 3 + SAME_SLOTS, 0);
	say(&a, "/v1/kv/a", 3, 12);	/* the same bytes, encoded again */
	ck_number(&a, 3, 12);
	ck_assert_uint_eq(nmade, 1);
	say(&a, "/v1/kv/b", 3 + SAME_SLOTS, 13);
	ck_number(&a, 3, 0);
	ck_number(&a, 3 + SAME_SLOTS, 13);
	same_forget(&a);
	ck_number(&a, 3 + SAME_SLOTS, 0);
	done_all(&a);
}
END_TEST

static void
read_key(struct apid *a, unsigned i)
{
	char	path[32];

	snprintf(path, sizeof(path), "/v1/kv/%u", i);
	say(a, path, 0, 0);
}

START_TEST(answer_that_was_used_longest_ago_makes_room)
{
	struct apid	 a;
	unsigned	 i;

	begin(&a);
	for (i = 0; i <= 2 * SAME_SLOTS; i++)
		read_key(&a, i % SAME_SLOTS);
	ck_assert_uint_eq(nmade, SAME_SLOTS);
	read_key(&a, SAME_SLOTS);
	read_key(&a, 0);
	ck_assert_uint_eq(nmade, SAME_SLOTS + 1);
	read_key(&a, 1);
	ck_assert_uint_eq(nmade, SAME_SLOTS + 2);
	done_all(&a);
}
END_TEST

static void
fails(struct request *r, const uint8_t *body, size_t len)
{
	(void)body;
	(void)len;
	nmade++;
	reply_empty(r, 404);
}

static void
asks_on(struct request *r, const uint8_t *body, size_t len)
{
	(void)r;
	(void)body;
	(void)len;
	nmade++;
}

START_TEST(failures_and_what_is_not_answered_yet_are_not_kept)
{
	answered_fn	*fn[] = { fails, asks_on };
	struct request	 r;
	struct apid	 a;
	size_t		 i, k;

	for (i = 0; i < NELEM(fn); i++) {
		begin(&a);
		for (k = 0; k < 2; k++) {
			asks(&r, &a, "/v1/kv/none", NULL, NULL);
			same_answer(&r, fn[i], BODY, LEN);
			done(&r);
		}
		ck_assert_uint_eq(nmade, 2);
		done_all(&a);
	}
}
END_TEST

/* ---- lists ---- */

#define ROWS 12

static size_t	nshown;

static bool
show(const struct request *r, void *row)
{
	const struct node	*n = row;

	(void)r;
	nshown++;
	return strcmp(n->node, "hidden") != 0;
}

static void
list(struct request *r, const uint8_t *body, size_t len)
{
	reply_list(r, &indexed_nodes_schema, body, len, show);
}

/* What the answer is to a list of these names, made anew; pretty: with spaces. */
static void
ck_list(struct apid *a, const char *const *names, size_t n, bool pretty,
    size_t made)
{
	struct indexed_nodes	 nodes = { .index = ++nmade };
	struct request		 r;
	struct wbuf		 w;
	struct jw		*jw = jw_new(pretty);
	const char		*text;
	size_t			 i, len;

	jw_arr(jw);
	for (i = 0; i < n; i++) {
		struct node	*node = VEC_ADD(&nodes.nodes);

		str_set(&node->node, names[i]);
		str_set(&node->address, "10.0.0.1");
		if (strcmp(names[i], "hidden") != 0)
			schema_json_encode(&node_schema, node, jw);
	}
	jw_end_arr(jw);
	wb_init(&w, 0);
	schema_encode_lean(&indexed_nodes_schema, &nodes, &w);
	asks(&r, a, "/v1/catalog/nodes", pretty ? "pretty" : NULL, "");
	nshown = 0;
	same_answer(&r, list, w.p, w.len);
	ck_assert_uint_eq(nshown, made);
	text = jw_text(jw, &len);
	ck_assert_uint_eq(r.response->len, len);
	ck_assert_mem_eq(r.response->text, text, len);
	ck_assert_int_eq(atoi(MHD_get_response_header(r.response->resp,
	    "X-Consul-Index")), (int)nodes.index);
	done(&r);
	wb_free(&w);
	jw_free(jw);
	schema_clear(&indexed_nodes_schema, &nodes);
}

START_TEST(rows_that_did_not_change_are_not_made_again)
{
	const char	*names[ROWS] = { "a", "b", "hidden", "d", "e", "f", "g",
			    "h", "i", "j", "k" };
	struct apid	 a;
	int		 pretty;

	for (pretty = 0; pretty < 2; pretty++) {
		begin(&a);
		names[0] = "a", names[4] = "e", names[5] = "f", names[6] = "g";
		ck_list(&a, names, 0, pretty, 0);
		ck_list(&a, names, 11, pretty, 11);
		ck_list(&a, names, 11, pretty, 0);
		names[4] = "other";		/* changed, three in a row */
		names[5] = "another";
		names[6] = "longer than before";
		ck_list(&a, names, 11, pretty, 3);
		names[0] = "first";
		ck_list(&a, names, 11, pretty, 1);
		ck_list(&a, names + 2, 9, pretty, 0);	/* two are gone */
		ck_list(&a, names, 11, pretty, 2);	/* and there again */
		ck_list(&a, names, 1, pretty, 0);
		done_all(&a);
	}
}
END_TEST

START_TEST(row_that_is_too_large_for_the_stack_is_made_too)
{
	static char	 large[100000];
	const char	*names[] = { "a", large, "c" };
	struct apid	 a;

	memset(large, 'x', sizeof(large) - 1);
	begin(&a);
	ck_list(&a, names, 3, false, 3);
	done_all(&a);
}
END_TEST

START_TEST(list_that_does_not_decode_is_an_error)
{
	static const uint8_t	 bad[] = "\x81\xa5Nodes\x92\x80";
	struct request		 r;
	struct apid		 a;

	begin(&a);
	asks(&r, &a, "/v1/catalog/nodes", NULL, NULL);
	same_answer(&r, list, bad, sizeof(bad) - 1);
	ck_assert_uint_eq(r.status, 500);
	done(&r);
	done_all(&a);
}
END_TEST

START_TEST(equal_long_lists_are_held_once)
{
	struct apid	 a;
	struct response	*one, *same, *other;

	begin(&a);
	one = response_source(&a, NULL, BODY, LEN);
	same = response_source(&a, NULL, BODY, LEN);
	ck_assert_uint_eq(response_unread(&a), LEN);
	other = response_source(&a, NULL,
	    (const uint8_t *)"what catalogd sent", LEN);
	ck_assert_ptr_ne(other, one);
	response_unref(&a, other);
	response_unref(&a, one);
	ck_assert_mem_eq(same->text, BODY, LEN);
	response_unref(&a, same);
	ck_assert_uint_eq(response_unread(&a), 0);
	done_all(&a);
}
END_TEST

START_TEST(a_long_list_is_charged_for_its_largest_row)
{
	const size_t		 large = 1 << 18;
	struct indexed_nodes	 list = { 0 };
	struct request		 r;
	struct apid		 a;
	struct wbuf		 body;
	char			 out[100];

	begin(&a);
	for (size_t i = 0; i < 1000; i++)
		(void)VEC_ADD(&list.nodes);
	list.nodes.item[0].address = memset(xcalloc(1, large + 1), 'x', large);
	wb_init(&body, 0);
	schema_encode(&indexed_nodes_schema, &list, &body);
	asks(&r, &a, "/v1/catalog/nodes", NULL, NULL);
	reply_long_list(&r, jw_new(false), &indexed_nodes_schema, body.p,
	    body.len, NULL, LIST_HEADERS_NONE);
	(void)response_queue(&r);	/* it has no connection */
	for (size_t i = 0; i < 2; i++)	/* the first piece is "[" */
		ck_assert_int_gt(r.give(&r, out, sizeof(out)), 0);
	ck_assert_uint_gt(response_unread(&a), body.len + large);
	response_given(&r);
	response_unref(&a, r.source);
	ck_assert_uint_eq(response_unread(&a), 0);
	r.give_free(r.give_state);
	done(&r);
	wb_free(&body);
	schema_clear(&indexed_nodes_schema, &list);
	done_all(&a);
}
END_TEST

static void
leave_unread(struct request *r, struct apid *a, const char *token, size_t len)
{
	asks(r, a, "/v1/kv/", NULL, NULL);
	str_set(&r->asker.token, token);
	while (r->answer.len < len)
		wb_u8(&r->answer, 'x');
	(void)response_queue(r);	/* it has no connection */
}

START_TEST(only_tokens_with_a_large_share_wait_for_unread_bytes)
{
	const size_t	 len = 1 << 16;
	struct request	 r[3];
	struct apid	 a;

	begin(&a);
	leave_unread(&r[0], &a, "ads", 9 * len);
	leave_unread(&r[1], &a, "", 8 * len);
	leave_unread(&r[2], &a, "web", len);
	ck_assert_uint_eq(response_unread_for(&a, &r[2].asker), 18 * len);
	a.http.acl = true;
	ck_assert_uint_eq(response_unread_for(&a, &r[0].asker), 18 * len);
	ck_assert_uint_eq(response_unread_for(&a, &r[1].asker), 18 * len);
	ck_assert_uint_eq(response_unread_for(&a, &r[2].asker), 0);
	response_given(&r[0]);
	ck_assert_uint_eq(response_unread_for(&a, &r[0].asker), 0);
	ck_assert_uint_eq(response_unread_for(&a, &r[2].asker), 9 * len);
	for (size_t i = 0; i < NELEM(r); i++) {
		response_given(&r[i]);
		asker_clear(&r[i].asker);
		done(&r[i]);
	}
	done_all(&a);
}
END_TEST

UNIT_MAIN("apid_same",
    only_tokens_with_a_large_share_wait_for_unread_bytes,
    a_long_list_is_charged_for_its_largest_row,
    equal_long_lists_are_held_once,
    same_question_and_message_get_the_same_answer,
    any_difference_that_may_show_is_another_answer,
    header_from_before_is_part_of_the_question,
    another_token_gets_an_answer_of_its_own,
    questions_are_compared_but_for_their_timing,
    message_with_a_number_is_found_by_the_question_of_its_call,
    answer_that_was_used_longest_ago_makes_room,
    failures_and_what_is_not_answered_yet_are_not_kept,
    rows_that_did_not_change_are_not_made_again,
    row_that_is_too_large_for_the_stack_is_made_too,
    list_that_does_not_decode_is_an_error)
