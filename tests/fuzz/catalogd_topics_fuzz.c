/*
 * Fuzzes the row topics.  Each three bytes are a write to the store, or make a
 * client disconnect or resume.  A connected client must always have the rows
 * of a new snapshot.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/stream/topic.h"
#include "common/base/util.h"
#include "common/model/external.h"

#define STEPS_MAX	200
#define PICK(list, n)	((char *)(uintptr_t)(list)[(n) % NELEM(list)])

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static const char *const nodes[] = { "a", "A", "b" };
static const char *const services[] = { "web", "WEB", "db" };
static const char *const states[] = { "passing", "critical", "any" };
static const char *const keys[] = { "", "a", "a/", "a/b", "a/b/c", "ab", "B" };
static const char *const verbs[] = { "set", "set", "delete", "delete-tree" };

static const struct {
	const char		*key;
	enum subscribe_topic	 topic;
} lists[] = {
	{ "web", TOPIC_ROWS }, { "web", TOPIC_MESH }, { "", TOPIC_KEYS },
	{ "a", TOPIC_KEYS }, { "a/b", TOPIC_KEYS }, { "any", TOPIC_CHECKS },
	{ "critical", TOPIC_CHECKS }, { "external", TOPIC_CHECKS },
	{ "", TOPIC_NODES }, { "external", TOPIC_NODES }
};

/* The names above differ in their length or last letter, which pick a slot. */
#define SLOTS 256

struct client {
	struct subscriber	 subscriber;
	struct subscribe_request req;
	uint64_t		 row[SLOTS];
	uint64_t		 summary;	/* the server's digest */
	bool			 connected;
};

static void
no_wake(void *arg)
{
	(void)arg;
}

static size_t
slot_of(int64_t topic, const struct row_update *u)
{
	union {
		struct check_service_node	instance;
		struct dir_entry		entry;
		struct health_check		check;
		struct node			node;
	}		 row;
	struct schema	*schema = topic == TOPIC_KEYS ? &dir_entry_schema :
			    topic == TOPIC_CHECKS ? &health_check_schema :
			    topic == TOPIC_NODES ? &node_schema :
			    &check_service_node_schema;
	const char	*node, *id = "";
	size_t		 slot;

	if (schema_decode_all(schema, u->row, u->row_len, &row, NULL) == -1)
		abort();
	if (topic == TOPIC_KEYS) {
		node = row.entry.key;
	} else if (topic == TOPIC_CHECKS) {
		node = row.check.node;
		id = row.check.check_id;
	} else if (topic == TOPIC_NODES) {
		node = row.node.node;
	} else {
		node = row.instance.node.node;
		id = row.instance.service.id;
	}
	slot = strlen(node) << 5 | (size_t)(node[strlen(node) - 1] & 3) << 3 |
	    (size_t)(id[0] & 7);
	schema_clear(schema, &row);
	return slot % SLOTS;
}

static bool
on_update(const struct row_update *u, void *arg)
{
	struct client	*c = arg;
	uint64_t	*row;

	if (u->row == NULL) {
		c->summary = u->summary.digest;
		return true;
	}
	row = &c->row[slot_of(c->req.topic, u)];
	c->req.digest -= *row;
	*row = u->op == UPDATE_REGISTER ? u->digest : 0;
	c->req.digest += *row;
	return true;
}

static void
client_read(struct client *c)
{
	size_t			 len = c->subscriber.queue.bytes;
	uint8_t			*buf = xmalloc(len + 1);
	struct subscribe_event	 e;
	struct rbuf		 r;
	uint32_t		 n;

	rb_init(&r, buf, subscriber_read(&c->subscriber, buf, len));
	while (r.n > 0) {
		(void)rb_u8(&r);
		n = rb_u32(&r);
		if (subscribe_event_decode(rb_bytes(&r, n), n, &e, on_update,
		    c) == -1)
			abort();
		c->req.index = e.index;
		if (e.new_snapshot) {
			memset(c->row, 0, sizeof(c->row));
			c->req.digest = 0;
		}
	}
	free(buf);
}

static void
client_init(struct client *c, size_t list)
{
	memset(c, 0, sizeof(*c));
	c->req.topic = lists[list].topic;
	c->req.key = (char *)(uintptr_t)lists[list].key;
	c->req.resume = true;
}

static void
client_toggle(struct client *c, struct topics *all, const struct store *store)
{
	if (!(c->connected = !c->connected)) {
		subscriber_clear(&c->subscriber);
		return;
	}
	subscriber_init(&c->subscriber, all, no_wake, NULL);
	subscriber_start(&c->subscriber, &c->req,
	    &(struct start_context){ .store = store });
	client_read(c);
	if (c->summary != c->req.digest)
		abort();
}

static void
put_registration(struct wbuf *entry, unsigned op, unsigned a, unsigned b)
{
	struct str_pair		meta = { PICK(states, 0), PICK(states, 0) };
	struct node_service	service = { .id = PICK(nodes, b),
				    .service = PICK(services, b >> 2),
				    .connect.native = b >> 4 & 1 };
	struct health_check	check = { .node = PICK(nodes, a),
				    .check_id = PICK(nodes, b),
				    .status = PICK(states, b >> 2),
				    .service_id = PICK(keys, b >> 4 & 1) };
	struct register_request	req = { .node = check.node,
				    .address = PICK(states, a >> 2),
				    .node_meta = { &meta, 1, true } };

	if (a >> 4 & 1)
		meta = (struct str_pair){ (char *)(uintptr_t)EXTERNAL_NODE_META,
		    (char *)(uintptr_t)"true" };
	if (op == 0)
		req.service = &service;
	else
		req.checks = (struct health_check_vec){ &check, 1, true };
	store_entry_register(entry, &req);
}

static void
apply(struct topics *all, struct store *store, const uint8_t *p)
{
	struct kvs_request	kv = { .op = PICK(verbs, p[1]),
				    .entry = { .key = PICK(keys, p[2]),
				    .flags = p[1] } };
	struct deregister_request gone = { .node = PICK(nodes, p[1]),
				    .service_id = PICK(keys, p[2] & 1),
				    .check_id = PICK(keys, p[2] >> 1 & 1) };
	uint64_t		index = store_applied(store) + 2;
	struct changes		ch = { 0 };
	struct store_answer	a;
	struct wbuf		entry;

	wb_init(&entry, 0);
	if (p[0] % 5 < 2)
		put_registration(&entry, p[0] % 5, p[1], p[2]);
	else if (p[0] % 5 == 2)
		store_entry_deregister(&entry, &gone);
	else
		store_entry_kv(&entry, &kv);
	journal_watch(&all->journal, store, &ch);
	store_apply(store, index, entry.p, entry.len, &a, &ch);
	topics_publish(all, store, index);
	store_answer_clear(&a);
	changes_clear(&ch);
	wb_free(&entry);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	static struct client	 client[NELEM(lists)], fresh;
	static struct topics	 all;
	struct store		*store = store_new();
	size_t			 i;

	topics_init(&all);
	for (i = 0; i < NELEM(lists); i++)
		client_init(&client[i], i);
	for (n = n / 3 < STEPS_MAX ? n / 3 : STEPS_MAX; n > 0; n--, p += 3) {
		if (p[0] % 5 == 4)
			client_toggle(&client[p[1] % NELEM(lists)], &all,
			    store);
		else
			apply(&all, store, p);
		for (i = 0; i < NELEM(lists); i++)
			if (client[i].connected)
				client_read(&client[i]);
	}
	for (i = 0; i < NELEM(lists); i++) {
		if (!client[i].connected)
			client_toggle(&client[i], &all, store);
		/* Without a subscriber, the topic is read from the store. */
		client_toggle(&client[i], &all, store);
		client_init(&fresh, i);
		client_toggle(&fresh, &all, store);
		client_toggle(&fresh, &all, store);
		if (fresh.req.digest != client[i].req.digest)
			abort();
	}
	if (all.memory != 0)
		abort();
	journal_clear(&all.journal);
	store_free(store);
	return 0;
}
