/*
 * Change streams: the bytes that Consul 1.10.4 sent, the limits, tokens, and a
 * random test against Health.ServiceNodes.  SEED selects another sequence.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "catalogd/server/acl/leader.h"
#include "catalogd/server/core/authz.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/stream/listener.h"
#include "catalogd/server/stream/subscription.h"
#include "common/base/duration.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/privsep/loop_report.h"
#include "common/schema/schema_protobuf.h"
#include "common/types/errors.h"
#include "tests/unit/catalogd_random_catalog.h"

#define VECTORS "tests/vectors/subscribe/"

static void
no_wake(void *arg)
{
	(void)arg;
}

/* Returns the line of a file that contains the text.  The caller frees it. */
static char *
line_with(const char *path, const char *text)
{
	FILE	*f = fopen(path, "r");
	char	*line = NULL;
	size_t	 cap = 0;

	ck_assert_ptr_nonnull(f);
	do
		ck_assert_int_gt(getline(&line, &cap, f), 0);
	while (strstr(line, text) == NULL);
	(void)fclose(f);
	return line;
}

static void
put_hex(struct wbuf *w, const char *hex)
{
	size_t	n = strspn(hex, "0123456789abcdef");

	ck_assert_int_ne(hex_decode(hex, n, wb_reserve(w, n / 2)), -1);
}

/* Appends up to most bytes, which it reads in small pieces. */
static void
read_some(struct subscriber *s, struct wbuf *w, size_t most)
{
	uint8_t	buf[7];
	size_t	n;

	while ((n = subscriber_read(s, buf,
	    most < sizeof(buf) ? most : sizeof(buf))) > 0) {
		wb_bytes(w, buf, n);
		most -= n;
	}
}

/* ---- topics on a bare store ---- */

struct bare {
	struct store	*store;
	struct topics	 topics;
};

static void
bare_init(struct bare *b)
{
	b->store = store_new();
	topics_init(&b->topics);
}

static void
bare_clear(struct bare *b)
{
	ck_assert_uint_eq(b->topics.memory, 0);
	ck_assert(RB_EMPTY(&b->topics.tree));
	journal_clear(&b->topics.journal);
	store_free(b->store);
}

static void
bare_apply(struct bare *b, uint64_t index, struct wbuf *entry)
{
	struct changes		ch = { 0 };
	struct store_answer	a;

	journal_watch(&b->topics.journal, b->store, &ch);
	store_apply(b->store, index, entry->p, entry->len, &a, &ch);
	ck_assert_pstr_eq(a.error, NULL);
	topics_publish(&b->topics, b->store, index);
	store_answer_clear(&a);
	changes_clear(&ch);
	wb_free(entry);
}

static void
bare_register(struct bare *b, uint64_t index, const char *json)
{
	struct register_request	req;
	struct wbuf		entry;

	from_json(&register_request_schema, json, &req);
	wb_init(&entry, 0);
	store_entry_register(&entry, &req);
	bare_apply(b, index, &entry);
	schema_clear(&register_request_schema, &req);
}

/* Registers the instance that the recording has on host hN. */
static void
bare_web(struct bare *b, uint64_t index, int host, const char *status)
{
	bare_register(b, index, json_of("{'Node':'h%d','Address':'10.1.0.%d',"
	    "'Datacenter':'dc1','NodeMeta':{'rack':'r1'},'Service':{"
	    "'ID':'web1','Service':'web','Tags':['a'],'Meta':{'v':'1'},"
	    "'Port':80},'Check':{'Node':'h%d','CheckID':'c','Name':'c',"
	    "'Status':'%s','ServiceID':'web1'}}", host, host, host, status));
}

static void
bare_start(struct bare *b, struct subscriber *s)
{
	struct subscribe_request req = { .topic = TOPIC_HEALTH,
	    .key = S("web") };

	subscriber_init(s, &b->topics, no_wake, NULL);
	subscriber_start(s, &req, &(struct start_context){ .store = b->store });
}

/* Starts the subscription of the recording that has this name. */
static void
start_recorded(struct bare *b, struct subscriber *s, const char *name)
{
	static const char	 key[] = "\"request_hex\": \"";
	char			*line;
	struct subscribe_request req;
	struct wbuf		 w;

	line = line_with(VECTORS "subscribe-1.10.4.jsonl", name);
	wb_init(&w, 0);
	put_hex(&w, strstr(line, key) + strlen(key));
	ck_assert_int_eq(subscribe_request_decode(w.p, w.len, &req), 0);
	subscriber_init(s, &b->topics, no_wake, NULL);
	subscriber_start(s, &req, &(struct start_context){ .store = b->store });
	schema_clear(&subscribe_request_schema, &req);
	wb_free(&w);
	free(line);
}

/* Checks that the queue has exactly the first n events of a recording. */
static void
expect_recorded(struct subscriber *s, const char *name, size_t n)
{
	static const char	 key[] = "\"event_hex\": \"";
	char			*line, *p;
	struct wbuf		 want, got;

	p = line = line_with(VECTORS "subscribe-1.10.4.jsonl", name);
	wb_init(&want, 0);
	wb_init(&got, 0);
	while (n-- > 0) {
		p = strstr(p, key) + strlen(key);
		wb_u8(&want, 0);
		wb_u32(&want, (uint32_t)strcspn(p, "\"") / 2);
		put_hex(&want, p);
	}
	read_some(s, &got, SIZE_MAX);
	ck_assert_msg(got.len == want.len &&
	    memcmp(got.p, want.p, got.len) == 0, "%s: the bytes differ", name);
	wb_free(&want);
	wb_free(&got);
	free(line);
}

START_TEST(sends_the_bytes_that_consul_sent)
{
	struct deregister_request gone = { .node = S("h2") };
	struct subscriber	first, resumed, other;
	struct wbuf		entry;
	struct bare		b;

	bare_init(&b);
	bare_web(&b, 13, 1, "passing");
	bare_web(&b, 14, 2, "passing");
	start_recorded(&b, &first, "two instances");
	start_recorded(&b, &resumed, "at an old index");
	bare_web(&b, 15, 1, "critical");
	bare_register(&b, 18, json_of("{'Node':'h2','SkipNodeUpdate':true,"
	    "'Check':{'Node':'h2','CheckID':'n','Name':'n',"
	    "'Status':'warning'}}"));
	expect_recorded(&first, "two instances", 5);
	expect_recorded(&resumed, "at an old index", 6);
	subscriber_clear(&resumed);

	wb_init(&entry, 0);
	store_entry_deregister(&entry, &gone);
	bare_apply(&b, 19, &entry);
	start_recorded(&b, &other, "upper case");
	expect_recorded(&other, "upper case", 2);
	subscriber_clear(&other);

	bare_register(&b, 20, json_of("{'Node':'h1','SkipNodeUpdate':true,"
	    "'Service':{'Kind':'connect-proxy','ID':'web-sidecar-proxy',"
	    "'Service':'web-sidecar-proxy','Port':21000,'Proxy':{"
	    "'DestinationServiceName':'web','Config':{'n':1,'s':'x'},"
	    "'Upstreams':[{'DestinationName':'db','LocalBindPort':9191}]}}}"));
	start_recorded(&b, &other, "ServiceHealthConnect");
	expect_recorded(&other, "ServiceHealthConnect", 2);
	subscriber_clear(&other);
	subscriber_clear(&first);
	bare_clear(&b);
}
END_TEST

START_TEST(subscribers_share_one_encoding)
{
	struct subscriber	s[50];
	struct bare		b;
	size_t			before, len;

	bare_init(&b);
	bare_web(&b, 1, 1, "passing");
	for (size_t i = 0; i < NELEM(s); i++)
		bare_start(&b, &s[i]);
	before = b.topics.memory;
	len = s[0].queue.bytes;
	bare_web(&b, 2, 1, "critical");
	len = s[0].queue.bytes - len;
	ck_assert_uint_gt(len, 100);
	ck_assert_uint_lt(b.topics.memory - before, 2 * len);
	for (size_t i = 0; i < NELEM(s); i++)
		subscriber_clear(&s[i]);
	bare_clear(&b);
}
END_TEST

START_TEST(slow_subscriber_is_reset_after_a_whole_message)
{
	struct subscriber	slow, fast;
	struct wbuf		got, rest;
	struct rbuf		r;
	struct bare		b;

	bare_init(&b);
	wb_init(&got, 0);
	wb_init(&rest, 0);
	/* The snapshot is larger than the limit, and does not count. */
	b.topics.backlog_max = 1000;
	for (int i = 1; i <= 20; i++)
		bare_web(&b, (uint64_t)i, i, "passing");
	bare_start(&b, &slow);
	bare_start(&b, &fast);
	read_some(&slow, &got, 10);
	for (int i = 1; i <= 20; i++) {
		bare_web(&b, 20 + (uint64_t)i, i, "critical");
		read_some(&fast, &rest, SIZE_MAX);
		if (i == 3)
			ck_assert_int_eq(slow.status, GRPC_OK);
	}
	ck_assert_int_eq(fast.status, GRPC_OK);
	ck_assert_int_eq(slow.status, GRPC_ABORTED);
	ck_assert_uint_eq(b.topics.overflows, 1);
	read_some(&slow, &got, SIZE_MAX);
	rb_init(&r, got.p + 1, got.len - 1);
	ck_assert_uint_eq(rb_u32(&r), got.len - GRPC_PREFIX_LEN);
	wb_free(&got);
	wb_free(&rest);
	subscriber_clear(&slow);
	subscriber_clear(&fast);
	bare_clear(&b);
}
END_TEST

START_TEST(memory_limit_ends_the_longest_queue_first)
{
	struct subscriber	slow, fast;
	struct wbuf		got;
	struct bare		b;

	bare_init(&b);
	wb_init(&got, 0);
	b.topics.memory_max = 32768;
	bare_start(&b, &slow);
	bare_start(&b, &fast);
	for (uint64_t i = 1; i <= 300; i++) {
		bare_web(&b, i, 1, i % 2 == 0 ? "passing" : "critical");
		read_some(&fast, &got, SIZE_MAX);
		ck_assert_uint_le(b.topics.memory, b.topics.memory_max);
	}
	ck_assert_int_eq(slow.status, GRPC_RESOURCE_EXHAUSTED);
	ck_assert_int_eq(fast.status, GRPC_OK);
	subscriber_clear(&slow);

	/* A service that does not fit is never sent in part. */
	for (int i = 1; i <= 250; i++) {
		bare_web(&b, 300 + (uint64_t)i, i, "passing");
		read_some(&fast, &got, SIZE_MAX);
	}
	ck_assert_int_eq(fast.status, GRPC_RESOURCE_EXHAUSTED);
	bare_start(&b, &slow);
	ck_assert_int_eq(slow.status, GRPC_RESOURCE_EXHAUSTED);
	ck_assert_uint_eq(slow.queue.bytes, 0);
	wb_free(&got);
	subscriber_clear(&slow);
	subscriber_clear(&fast);
	bare_clear(&b);
}
END_TEST

/* Gives a field, which is zero, another value.  Returns false for a struct. */
static bool
fill_field(const struct schema_field *f, void *p)
{
	static const uint8_t	map[] = { 0x81, 0xa1, 'k', 1 };
	static const uint8_t	list[] = { 0x91, 0x80 };

	if (f->kind == K_STR)
		str_set(p, "x");
	else if (f->kind == K_BOOL)
		*(bool *)p = true;
	else if (f->kind == K_INT || f->kind == K_UINT || f->kind == K_DUR)
		*(uint64_t *)p = 1;
	else if (f->kind == K_STRS)
		strs_add(p, "x");
	else if (f->kind == K_STRMAP)
		strmap_put(p, "k", "x");
	else if (f->kind == K_STRSMAP)
		(void)vec_add(p, sizeof(struct strs_pair));
	else if (f->kind == K_ANY && (strcmp(f->name, "Config") == 0 ||
	    strcmp(f->name, "Arguments") == 0))
		bytes_set(p, map, sizeof(map));
	else if (f->kind == K_ANY)
		bytes_set(p, list, sizeof(list));
	else
		return false;
	return true;
}

/* Returns the struct in a field, after adding one if there is none. */
static void *
enter_field(const struct schema_field *f, void *p)
{
	ck_assert_msg(f->sub != NULL, "%s has an unexpected kind", f->name);
	if (f->kind == K_PTR)
		return *(void **)p = xcalloc(1, f->sub->size);
	if (f->kind == K_LIST)
		return vec_add(p, f->sub->size);
	if (f->kind == K_MAP)
		return (char *)vec_add(p, PAIR_VALUE + f->sub->size) +
		    PAIR_VALUE;
	return p;
}

static size_t
encoded_len(const struct check_service_node *row)
{
	struct wbuf	w;
	size_t		len;

	wb_init(&w, 0);
	subscribe_put_instance(&w, UPDATE_REGISTER, row);
	len = w.len;
	wb_free(&w);
	return len;
}

/* Fills the fields of obj, a part of the row, and lists those not encoded. */
static void
find_unencoded(struct check_service_node *row, const struct schema *s,
    void *obj, struct wbuf *missing)
{
	for (const struct schema_field *f = s->fields;
	    f < s->fields + s->nfields; f++) {
		void	*p = (char *)obj + f->off;
		size_t	 before = encoded_len(row);

		if (f->flags & S_NOWIRE)
			continue;
		if (!fill_field(f, p))
			find_unencoded(row, f->sub, enter_field(f, p), missing);
		else if (encoded_len(row) == before)
			wb_printf(missing, "%s.%s ", s->name, f->name);
	}
}

/* A new field needs a row in a table of common/subscribe/instance.c. */
START_TEST(every_field_of_an_instance_is_encoded)
{
	struct check_service_node	 row = { 0 };
	struct wbuf			 missing;
	char				*text;

	wb_init(&missing, 0);
	find_unencoded(&row, &check_service_node_schema, &row, &missing);
	text = wb_detach_str(&missing);
	/* Agents turn this into a service of its own before they register. */
	ck_assert_str_eq(text, "service_connect.SidecarService ");
	free(text);
	schema_clear(&check_service_node_schema, &row);
}
END_TEST

START_TEST(invalid_utf8_is_replaced)
{
	struct check_service_node	row = { .node.node = S("a\xff") };
	struct wbuf			w;

	wb_init(&w, 0);
	subscribe_put_instance(&w, UPDATE_REGISTER, &row);
	ck_assert_ptr_nonnull(memmem(w.p, w.len, "\4a\xef\xbf\xbd", 5));
	wb_free(&w);
}
END_TEST

/* ---- subscriptions on a server ---- */

static struct subscriber *
subscribe(struct world *w, const struct subscribe_request *req)
{
	struct subscriber	*s;
	struct wbuf		 bytes;

	wb_init(&bytes, 0);
	subscribe_request_encode(req, &bytes);
	s = subscription_new(w->srv, bytes.p, bytes.len, no_wake, NULL);
	wb_free(&bytes);
	return s;
}

static void
await_start(struct world *w, const struct subscriber *s)
{
	while (s->topic == NULL && s->status == GRPC_OK)
		world_run(w, 1);
}

static void
await_end(struct world *w, const struct subscriber *s)
{
	while (s->status == GRPC_OK)
		world_run(w, 1);
}

/*
 * Sends a recorded connection, and reads the response until it has the text.
 * Then it closes the connection.
 */
static void
replay(struct world *w, const char *path, const char *text, struct wbuf *got)
{
	char		*hex = line_with(path, "08");
	struct wbuf	 sent;
	uint8_t		 buf[512];
	int		 fd[2];

	wb_init(&sent, 0);
	wb_init(got, 0);
	put_hex(&sent, hex);
	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0,
	    fd), 0);
	listener_accept(w->srv, fd[0], "10.0.0.1:1");
	/* rpcd reads the type byte. */
	ck_assert_int_eq(write(fd[1], sent.p + 1, sent.len - 1), sent.len - 1);
	/* The client's PING must be acknowledged too. */
	while (got->len == 0 ||
	    memmem(got->p, got->len, "\6\1\0\0\0\0\2\4\x10\x10", 10) == NULL ||
	    memmem(got->p, got->len, text, strlen(text)) == NULL) {
		ssize_t	n = unit_recv(w->ev, fd[1], buf, sizeof(buf));

		ck_assert_int_gt(n, 0);
		wb_bytes(got, buf, (size_t)n);
	}
	close(fd[1]);
	while (subscriptions_topics(w->srv)->nsubscribers > 0)
		world_run(w, 1);
	ck_assert_uint_eq(subscriptions_topics(w->srv)->memory, 0);
	wb_free(&sent);
	free(hex);
}

START_TEST(serves_the_recorded_client)
{
	struct wbuf	got;
	struct world	w;

	world_setup(&w);
	put_service(&w, "h1", "first-instance", "web", NULL);
	replay(&w, VECTORS "client-1.10.4.hex", "first-instance", &got);
	wb_free(&got);
	world_clear(&w);
}
END_TEST

/* The hidden instance would come first in the snapshot. */
START_TEST(applies_the_token_of_the_recorded_client)
{
	struct wbuf	got;
	struct stage	t;

	stage_setup(&t, "");
	say(&t, &POLICY_SET, json_of("{'Policy':{'Name':'p','Rules':"
	    "'node \\'h2\\' { policy = \\'read\\' } "
	    "service \\'web\\' { policy = \\'read\\' }'}}"));
	say(&t, &TOKEN_SET, json_of("{'Create':true,'ACLToken':{'SecretID':"
	    "'33333333-aaaa-4bbb-8ccc-444444444444',"
	    "'Policies':[{'Name':'p'}]}}"));
	ck_assert(write_json(&t, &REGISTER, json_of("'Node':'h1','Address':'a',"
	    "'Service':{'ID':'hidden','Service':'web'}")));
	ck_assert(write_json(&t, &REGISTER, json_of("'Node':'h2','Address':'a',"
	    "'Service':{'ID':'visible','Service':'web'}")));
	replay(&t.w, VECTORS "client-1.10.4-token.hex", "visible", &got);
	ck_assert_ptr_null(memmem(got.p, got.len, "hidden", 6));
	wb_free(&got);
	stage_clear(&t);
}
END_TEST

START_TEST(revoked_token_gets_no_later_event)
{
	struct subscribe_request req = { .topic = TOPIC_HEALTH,
	    .key = S("web") };
	struct subscriber	*revoked, *other;
	struct stage		 t;
	char			*id;

	stage_setup(&t, "");
	req.token = t.secret;
	other = subscribe(&t.w, &req);
	say(&t, &TOKEN_SET, json_of("{'ACLToken':{'ServiceIdentities':"
	    "[{'ServiceName':'web'}]}}"));
	req.token = member_of(&t, "SecretID");
	id = member_of(&t, "AccessorID");
	revoked = subscribe(&t.w, &req);
	await_start(&t.w, revoked);
	ck_assert_int_eq(revoked->status, GRPC_OK);

	say(&t, &TOKEN_DELETE, json_of("{'TokenID':'%s'}", id));
	ck_assert(write_json(&t, &REGISTER, json_of("'Node':'h1',"
	    "'Address':'10.0.0.1','Service':{'Service':'web'}")));
	ck_assert_int_eq(revoked->status, GRPC_ABORTED);
	ck_assert_uint_eq(revoked->queue.bytes, 0);
	ck_assert_int_eq(other->status, GRPC_OK);
	subscription_free(revoked);

	revoked = subscribe(&t.w, &req);
	await_start(&t.w, revoked);
	ck_assert_int_eq(revoked->status, GRPC_UNKNOWN);
	ck_assert_str_eq(revoked->message, ERR_ACL_NOT_FOUND);
	subscription_free(revoked);
	subscription_free(other);
	free(req.token);
	free(id);
	stage_clear(&t);
}
END_TEST

/* The entry bypasses the API, which accepts no lifetime this short. */
START_TEST(stream_ends_when_its_token_expires)
{
	struct subscribe_request req = { .topic = TOPIC_HEALTH,
	    .key = S("web"), .token = S("brief") };
	struct acl_token	 token = { .secret = req.token,
	    .accessor = S("11111111-2222-4222-8222-000000000000") };
	struct acl_tokens_set	 set = { .tokens = { &token, 1, true } };
	struct subscriber	*s;
	struct wbuf		 entry;
	struct stage		 t;
	bool			 started;

	stage_setup(&t, "");
	/* Otherwise the leader deletes the token, which resets it too. */
	acl_set_established(t.w.srv, false);
	token.expires = gotime_of(ev_wall_ns() + 300 * NS_PER_MS);
	wb_init(&entry, 0);
	store_entry_acl(&entry, ENTRY_ACL_TOKENS, &acl_tokens_set_schema, &set);
	server_propose(t.w.srv, &entry);
	wb_free(&entry);
	/* This write is applied after the token. */
	ck_assert(write_json(&t, &REGISTER,
	    json_of("'Node':'h','Address':'a'")));
	s = subscribe(&t.w, &req);
	await_start(&t.w, s);
	/* On a busy machine, the token may have expired already. */
	started = s->status != GRPC_UNKNOWN;
	await_end(&t.w, s);
	ck_assert_int_ge(ev_wall_ns(), gotime_ns(&token.expires));
	ck_assert_int_eq(s->status, started ? GRPC_ABORTED : GRPC_UNKNOWN);
	subscription_free(s);
	stage_clear(&t);
}
END_TEST

START_TEST(stream_is_reset_when_a_reload_restricts_its_token)
{
	struct subscribe_request req = { .topic = TOPIC_HEALTH,
	    .key = S("web") };
	struct subscriber	*s;
	struct stage		 t;

	stage_init(&t, "");
	t.w.conf.acl.enabled = false;
	t.w.conf.acl.default_allow = true;
	stage_start(&t);
	/* The first round enables ACLs, and the second denies by default. */
	for (int round = 0; round < 2; round++) {
		put_service(&t.w, "h1", "web1", "web", NULL);
		await_start(&t.w, s = subscribe(&t.w, &req));
		stage_reload(&t);
		put_service(&t.w, "h1", round == 0 ? "a" : "b", "web", NULL);
		ck_assert_int_eq(s->status, GRPC_OK);
		t.w.conf.acl.enabled = true;
		t.w.conf.acl.default_allow = round == 0;
		stage_reload(&t);
		if (round == 0)
			put_service(&t.w, "h1", "c", "web", NULL);
		else
			await_end(&t.w, s);
		ck_assert_int_eq(s->status, GRPC_ABORTED);
		ck_assert_uint_eq(s->queue.bytes, 0);
		subscription_free(s);
	}
	stage_clear(&t);
}
END_TEST

static char *
name_of_length(size_t n)
{
	return memset(xcalloc(1, n + 1), 'x', n);
}

START_TEST(idle_stream_is_charged_only_for_what_it_keeps)
{
	struct subscribe_request req = { .topic = TOPIC_HEALTH,
	    .key = name_of_length(1024) };
	struct subscriber	*s;
	struct world		 w;

	world_setup(&w);
	put_node(&w, "h1", "10.0.0.1");
	await_start(&w, s = subscribe(&w, &req));
	ck_assert_int_eq(s->status, GRPC_OK);
	ck_assert_uint_lt(subscriptions_topics(w.srv)->memory, 2 * 1024);
	subscription_free(s);
	ck_assert_uint_eq(subscriptions_topics(w.srv)->memory, 0);
	free(req.key);
	world_clear(&w);
}
END_TEST

START_TEST(memory_limit_is_reported)
{
	struct subscribe_request req = { .topic = TOPIC_HEALTH,
	    .key = S("web") };
	struct loop_report	 report = { 0 };
	struct world		 w;

	world_setup(&w);
	subscriptions_topics(w.srv)->memory_max = 1;
	subscription_free(subscribe(&w, &req));
	listener_report(w.srv, &report);
	ck_assert_uint_eq(report.limits.n, 2);
	ck_assert_str_eq(report.limits.item[1].name, "streams");
	ck_assert_str_eq(report.limits.item[0].name, "stream_memory");
	ck_assert_uint_eq(report.limits.item[0].max, 1);
	ck_assert_uint_eq(report.limits.item[0].exceeded, 1);
	schema_clear(&loop_report_schema, &report);
	world_clear(&w);
}
END_TEST

START_TEST(key_longer_than_a_service_name_is_refused)
{
	struct subscribe_request req = { .topic = TOPIC_HEALTH,
	    .key = name_of_length(1025) };
	struct subscriber	*s;
	struct world		 w;

	world_setup(&w);
	s = subscribe(&w, &req);
	ck_assert_int_eq(s->status, GRPC_INVALID_ARGUMENT);
	subscription_free(s);
	free(req.key);
	world_clear(&w);
}
END_TEST

/* ---- a token that the primary datacenter resolves ---- */

struct primary {
	call_fn	*fn;		/* of the call in progress, or NULL */
	void	*arg;
	size_t	 calls;
};

static void *
primary_call(const char *method, struct schema *s, const void *body,
    uint64_t timeout_ms, call_fn *fn, void *fn_arg, void *route)
{
	struct primary	*p = route;

	(void)s;
	(void)body;
	(void)timeout_ms;
	ck_assert_str_eq(method, "ACL.TokenRead");
	p->fn = fn;
	p->arg = fn_arg;
	p->calls++;
	return p;
}

static void
primary_cancel(void *call, void *route)
{
	(void)route;
	((struct primary *)call)->fn = NULL;
}

static int64_t
wall_ns(void *arg)
{
	(void)arg;
	return ev_wall_ns();
}

/* Responds to the next request with a token for that service. */
static void
primary_respond(struct world *w, struct primary *p, const char *service)
{
	struct acl_token_answer	 a;
	struct wbuf		 body;
	call_fn			*fn;

	while ((fn = p->fn) == NULL)
		world_run(w, 1);
	p->fn = NULL;
	from_json(&acl_token_answer_schema, json_of("{'Token':{'AccessorID':"
	    "'a','SecretID':'s','ServiceIdentities':[{'ServiceName':'%s'}]}}",
	    service), &a);
	wb_init(&body, 0);
	schema_encode(&acl_token_answer_schema, &a, &body);
	fn(CALL_OK, NULL, body.p, body.len, p->arg);
	schema_clear(&acl_token_answer_schema, &a);
	wb_free(&body);
}

static void
secondary_configure(struct stage *t, bool acls)
{
	struct conf_acl		conf = { .enabled = acls };
	struct conf_agent	agent = { .datacenter = DC, .server = true,
				    .primary_datacenter = S("dc0") };

	rights_configure(t->rights, &agent, &conf);
	subscriptions_review(t->w.srv);
}

static void
secondary_setup(struct stage *t, struct primary *p, bool acls)
{
	struct rights_ops	ops = { .call = primary_call, .route = p,
				    .cancel = primary_cancel,
				    .wall_ns = wall_ns };

	memset(t, 0, sizeof(*t));
	world_setup(&t->w);
	put_node(&t->w, "h1", "10.0.0.1");
	server_rights_ops(t->w.srv, &ops);
	t->tokens = tokens_new("");
	t->rights = rights_new(t->w.ev, &ops, t->tokens);
	secondary_configure(t, acls);
	server_set_rights(t->w.srv, t->rights);
}

START_TEST(remote_token_resets_only_when_it_changes)
{
	struct subscribe_request req = { .topic = TOPIC_HEALTH,
	    .key = S("web"), .token = S("s") };
	struct primary		 p = { 0 };
	struct subscriber	*s;
	struct stage		 t;

	secondary_setup(&t, &p, true);
	s = subscribe(&t.w, &req);
	/* A busy machine can let a response expire before it is used. */
	while (s->topic == NULL && s->status == GRPC_OK) {
		if (p.fn != NULL)
			primary_respond(&t.w, &p, "web");
		world_run(&t.w, 1);
	}
	primary_respond(&t.w, &p, "web");
	world_run(&t.w, 1);
	ck_assert_int_eq(s->status, GRPC_OK);
	while (s->status == GRPC_OK) {
		primary_respond(&t.w, &p, "db");
		world_run(&t.w, 1);
	}
	ck_assert_int_eq(s->status, GRPC_ABORTED);
	subscription_free(s);
	stage_clear(&t);
}
END_TEST

START_TEST(enabling_acls_resets_a_stream_before_the_primary_responds)
{
	struct subscribe_request req = { .topic = TOPIC_HEALTH,
	    .key = S("web"), .token = S("s") };
	struct primary		 p = { 0 };
	struct subscriber	*s;
	struct stage		 t;

	secondary_setup(&t, &p, false);
	await_start(&t.w, s = subscribe(&t.w, &req));
	ck_assert_int_eq(s->status, GRPC_OK);
	secondary_configure(&t, true);
	while (p.calls == 0 && s->status == GRPC_OK)
		world_run(&t.w, 1);
	ck_assert_int_eq(s->status, GRPC_ABORTED);
	subscription_free(s);
	stage_clear(&t);
}
END_TEST

START_TEST(abandoned_subscriptions_cause_a_limited_number_of_lookups)
{
	static struct subscriber *s[1025];
	char			 token[16];
	struct subscribe_request req = { .topic = TOPIC_HEALTH,
	    .key = S("web"), .token = token };
	struct subscriber	*last = NULL;
	struct primary		 p = { 0 };
	struct stage		 t;

	secondary_setup(&t, &p, true);
	for (size_t i = 0; i < NELEM(s); i++) {
		(void)snprintf(token, sizeof(token), "t%zu", i);
		last = s[i] = subscribe(&t.w, &req);
	}
	while (p.calls < NELEM(s) && last->status == GRPC_OK)
		world_run(&t.w, 1);
	ck_assert_int_eq(last->status, GRPC_RESOURCE_EXHAUSTED);
	for (size_t i = 0; i < NELEM(s); i++)
		subscription_free(s[i]);
	await_start(&t.w, last = subscribe(&t.w, &req));
	ck_assert_int_eq(last->status, GRPC_RESOURCE_EXHAUSTED);
	ck_assert_uint_eq(p.calls, NELEM(s) - 1);
	subscription_free(last);

	/* A lookup that ends makes room for another. */
	primary_respond(&t.w, &p, "web");
	last = subscribe(&t.w, &req);
	while (p.calls < NELEM(s) && last->status == GRPC_OK)
		world_run(&t.w, 1);
	ck_assert_int_eq(last->status, GRPC_OK);
	subscription_free(last);
	stage_clear(&t);
}
END_TEST

/* ---- the random test ---- */

#define STEPS		300
#define ROWS_MAX	32

/* A client's copy of a topic: the last update for each node and service ID. */
struct view {
	struct subscribe_request req;
	struct subscriber	*sub;
	struct wbuf		 input;
	struct {
		char		*key;
		struct bytes	 update;
	}			 row[ROWS_MAX];
	size_t			 n;
	uint64_t		 index;		/* 0 during the snapshot */
	bool			 fresh;		/* it has a new snapshot */
	bool			 resuming;	/* with its first event */
};

struct seen {
	size_t	rows, batches, deregistrations, resets, resumed;
};

/* Returns the content of a message's field.  It is empty if there is none. */
static struct rbuf
field_of(struct rbuf r, unsigned number)
{
	struct rbuf	found;
	uint64_t	key, n;

	rb_init(&found, "", 0);
	while (r.n > 0) {
		if ((key = pb_get(&r)) != (number << 3 | PB_BYTES)) {
			pb_skip(&r, key);
			continue;
		}
		n = pb_get(&r);
		rb_init(&found, rb_bytes(&r, n), n);
	}
	ck_assert(rb_done(&r));
	return found;
}

static void
view_remove(struct view *v, size_t i)
{
	free(v->row[i].key);
	free(v->row[i].update.p);
	v->row[i] = v->row[--v->n];
	memset(&v->row[v->n], 0, sizeof(v->row[0]));
}

static void
view_update(struct view *v, struct rbuf update, struct seen *seen)
{
	struct rbuf	 row = field_of(update, 2);
	struct rbuf	 node = field_of(field_of(row, 1), 2);
	struct rbuf	 id = field_of(field_of(row, 2), 2);
	bool		 known = false;
	char		*key;

	xasprintf(&key, "%.*s/%.*s", (int)node.n, (const char *)node.p,
	    (int)id.n, (const char *)id.p);
	for (size_t i = 0; i < v->n && !known; i++)
		if ((known = strcmp(v->row[i].key, key) == 0))
			view_remove(v, i);
	if (update.p[0] == (1 << 3 | PB_VARINT)) {
		ck_assert_msg(known || v->resuming, "%s was never registered",
		    key);
		seen->deregistrations++;
		free(key);
		return;
	}
	ck_assert_uint_lt(v->n, ROWS_MAX);
	v->row[v->n].key = key;
	bytes_set(&v->row[v->n++].update, update.p, update.n);
}

static void
view_event(struct view *v, struct rbuf event, struct seen *seen)
{
	struct rbuf	batch = field_of(event, 4), inner, head = event;
	uint64_t	index, n;

	if (event.p[0] == (3 << 3 | PB_VARINT)) {
		ck_assert(v->resuming);
		while (v->n > 0)
			view_remove(v, 0);
		v->index = 0;
		v->fresh = true;
		v->resuming = false;
		return;
	}
	seen->resumed += v->resuming;
	ck_assert_uint_eq(pb_get(&head), 1 << 3 | PB_VARINT);
	index = pb_get(&head);
	ck_assert_uint_gt(index, v->index);
	/* Consul's clients accept EndOfSnapshot only after a snapshot. */
	if (pb_get(&head) == (2 << 3 | PB_VARINT)) {
		ck_assert_uint_eq(v->index, 0);
		v->index = index;
	} else if (v->index != 0)
		v->index = index;
	if (field_of(event, 10).n > 0)
		view_update(v, field_of(event, 10), seen);
	seen->batches += batch.n > 0;
	while (batch.n > 0) {
		ck_assert_uint_eq(pb_get(&batch), 1 << 3 | PB_BYTES);
		n = pb_get(&batch);
		rb_init(&inner, rb_bytes(&batch, n), n);
		view_update(v, field_of(inner, 10), seen);
	}
	v->resuming = false;
}

static void
view_disconnect(struct view *v)
{
	if (v->sub != NULL)
		subscription_free(v->sub);
	v->sub = NULL;
}

static void
view_clear(struct view *v)
{
	while (v->n > 0)
		view_remove(v, 0);
	v->index = 0;
	wb_free(&v->input);
	wb_init(&v->input, 0);
	view_disconnect(v);
}

/* Applies all events, and subscribes again after a reset, as a client does. */
static void
view_sync(struct view *v, struct world *w, struct seen *seen)
{
	struct rbuf	r, event;
	uint32_t	n;

	if (v->sub != NULL && v->sub->status != GRPC_OK) {
		ck_assert_int_eq(v->sub->status, GRPC_ABORTED);
		seen->resets++;
		view_clear(v);
	}
	v->fresh = v->index == 0;
	v->resuming = v->sub == NULL && v->index != 0;
	v->req.index = v->index;
	if (v->sub == NULL)
		await_start(w, v->sub = subscribe(w, &v->req));
	read_some(v->sub, &v->input, SIZE_MAX);
	rb_init(&r, v->input.p, v->input.len);
	while (r.n > 0) {
		ck_assert_uint_eq(rb_u8(&r), 0);
		n = rb_u32(&r);
		rb_init(&event, rb_bytes(&r, n), n);
		ck_assert(rb_ok(&r));
		view_event(v, event, seen);
	}
	wb_reset(&v->input);
}

static void
view_compare(const struct view *v, struct world *w, struct seen *seen)
{
	struct service_request	req = { .datacenter = DC,
	    .service_name = v->req.key, .token = v->req.token,
	    .connect = v->req.topic == TOPIC_CONNECT };
	struct indexed_check_service_nodes a;
	struct wbuf		want;
	size_t			k;

	ask(w, "Health.ServiceNodes", &service_request_schema, &req,
	    &indexed_check_service_nodes_schema, &a);
	ck_assert_uint_eq(v->n, a.nodes.n);
	ck_assert_uint_ge(v->index, v->fresh ? a.index : 1);
	for (size_t i = 0; i < a.nodes.n; i++) {
		wb_init(&want, 0);
		subscribe_put_instance(&want, UPDATE_REGISTER,
		    &a.nodes.item[i]);
		for (k = 0; k < v->n; k++)
			if (v->row[k].update.n == want.len &&
			    memcmp(v->row[k].update.p, want.p, want.len) == 0)
				break;
		ck_assert_uint_lt(k, v->n);
		wb_free(&want);
	}
	seen->rows += v->n;
	schema_clear(&indexed_check_service_nodes_schema, &a);
}

START_TEST(snapshot_and_events_equal_a_read_for_every_token)
{
	char		*policy[POLICIES], *secret[POLICIES + 2];
	struct view	 view[NELEM(secret) * 4] = { 0 };
	struct seen	 seen = { 0 };
	struct stage	 t;
	struct rng	 rng;
	size_t		 i;

	rng_seed(&rng, strtoull(str_or(getenv("SEED"), "1"), NULL, 10));
	stage_setup(&t, "");
	make_tokens(&t, &rng, policy, secret);
	for (i = 0; i < NELEM(view); i++) {
		view[i].req.token = secret[i / 4];
		view[i].req.topic = i % 2 == 0 ? TOPIC_HEALTH : TOPIC_CONNECT;
		view[i].req.key = S(i % 4 < 2 ? "web" : "db");
	}
	for (int step = 0; step < STEPS; step++) {
		if (rng_below(&rng, 20) == 0) {
			i = rng_below(&rng, POLICIES);
			random_policy(&t, &rng, policy[i], i);
			world_run(&t.w, 2);
		} else
			random_write(&t, &rng);
		if (rng_below(&rng, 10) == 0)
			view_clear(&view[rng_below(&rng, NELEM(view))]);
		for (i = 0; i < NELEM(view); i++) {
			if (view[i].sub == NULL && rng_below(&rng, 6) != 0)
				continue;
			view_sync(&view[i], &t.w, &seen);
			view_compare(&view[i], &t.w, &seen);
			if (rng_below(&rng, 10) == 0)
				view_disconnect(&view[i]);
		}
	}
	ck_assert(seen.rows > STEPS && seen.batches > 0 &&
	    seen.deregistrations > 0 && seen.resets > 0 && seen.resumed > 0);
	for (i = 0; i < NELEM(view); i++)
		view_clear(&view[i]);
	ck_assert_uint_eq(subscriptions_topics(t.w.srv)->memory, 0);
	for (i = 0; i < NELEM(secret); i++)
		free(secret[i]);
	for (i = 0; i < POLICIES; i++)
		free(policy[i]);
	stage_clear(&t);
}
END_TEST

/* ---- resuming ---- */

/* Returns true if the view resumes without a snapshot.  It must be right. */
static bool
resumes(struct view *v, struct world *w)
{
	struct seen	seen = { 0 };

	view_sync(v, w, &seen);
	view_compare(v, w, &seen);
	view_disconnect(v);
	return !v->fresh;
}

static void
put_native(struct stage *t, const char *node, int port)
{
	ck_assert(write_json(t, &REGISTER, json_of("'Node':'%s','Address':'a',"
	    "'Service':{'Service':'web','Port':%d,'Connect':{'Native':true}}",
	    node, port)));
}

START_TEST(consul_client_resumes_only_if_its_rows_stay_right)
{
	static const enum subscribe_topic topic[] = {
		TOPIC_HEALTH, TOPIC_CONNECT
	};
	struct topics	*topics;
	struct stage	 t;
	char		*accessor;

	for (size_t i = 0; i < NELEM(topic); i++) {
		struct view	v = { .req.topic = topic[i] };

		v.req.key = S("web");
		stage_setup(&t, "");
		topics = subscriptions_topics(t.w.srv);
		say(&t, &TOKEN_SET, json_of("{'ACLToken':{'ServiceIdentities':"
		    "[{'ServiceName':'app'}]}}"));
		v.req.token = member_of(&t, "SecretID");
		accessor = member_of(&t, "AccessorID");
		put_native(&t, "h1", 1);
		put_native(&t, "h2", 1);
		ck_assert(!resumes(&v, &t.w));
		ck_assert(resumes(&v, &t.w));
		put_native(&t, "h1", 2);
		write_json(&t, &DEREGISTER, json_of("'Node':'h2'"));
		ck_assert(resumes(&v, &t.w));

		/* The list never had this index, so it is another cluster's. */
		write_json(&t, &REGISTER, json_of("'Node':'x','Address':'a'"));
		v.index = store_applied(t.w.srv->store);
		put_native(&t, "h2", 1);
		ck_assert(!resumes(&v, &t.w));

		say(&t, &TOKEN_SET, json_of("{'ACLToken':{'AccessorID':'%s',"
		    "'ServiceIdentities':[{'ServiceName':'db'}]}}", accessor));
		put_native(&t, "h2", 2);
		ck_assert(!resumes(&v, &t.w));

		subscriptions_reset(t.w.srv);
		put_native(&t, "h2", 3);
		ck_assert(!resumes(&v, &t.w));

		t.w.conf.acl.default_allow = !t.w.conf.acl.default_allow;
		stage_reload(&t);
		put_native(&t, "h2", 4);
		ck_assert(!resumes(&v, &t.w));
		put_native(&t, "h2", 5);
		ck_assert(resumes(&v, &t.w));

		/* This leaves the journal no room for the removal. */
		topics->memory_max = 8192;
		write_json(&t, &DEREGISTER, json_of("'Node':'h2'"));
		ck_assert(!resumes(&v, &t.w));
		view_clear(&v);
		free(v.req.token);
		free(accessor);
		stage_clear(&t);
	}
}
END_TEST

UNIT_MAIN("catalogd_stream",
    sends_the_bytes_that_consul_sent,
    subscribers_share_one_encoding,
    slow_subscriber_is_reset_after_a_whole_message,
    memory_limit_ends_the_longest_queue_first,
    every_field_of_an_instance_is_encoded,
    invalid_utf8_is_replaced,
    serves_the_recorded_client,
    applies_the_token_of_the_recorded_client,
    revoked_token_gets_no_later_event,
    stream_ends_when_its_token_expires,
    stream_is_reset_when_a_reload_restricts_its_token,
    idle_stream_is_charged_only_for_what_it_keeps,
    memory_limit_is_reported,
    key_longer_than_a_service_name_is_refused,
    remote_token_resets_only_when_it_changes,
    enabling_acls_resets_a_stream_before_the_primary_responds,
    abandoned_subscriptions_cause_a_limited_number_of_lookups,
    snapshot_and_events_equal_a_read_for_every_token,
    consul_client_resumes_only_if_its_rows_stay_right)
