/*
 * The keys of the whole pool, changed and listed by queries (gossip.md 10.5.3).
 *
 *	answering: the changed ring is written to disk; only then is it used,
 *	    and the answer is success.  Changes wait for their turns in order.
 *	    While a pool is being encrypted messages in clear are heard, too:
 *	    one about keys may be anybody's, and is dropped
 *	asking: all members, this node included, until each that is alive has
 *	    answered or time is up.  If one refuses or is silent the whole is
 *	    an error, though others have made the change
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gossipd/serf/serf_int.h"

#define KEYS_MAX	256	/* different keys in answers */
#define KEY_TEXT_MAX	44	/* base64 of 32 bytes */
#define MESSAGE_MAX	512	/* bytes of a member's message that are kept */
#define CHANGES_MAX	16	/* changes that wait for the disk */

/* In the order of enum serf_key_op. */
static const char *const query_name[] = {
	"_serf_install-key", "_serf_use-key", "_serf_remove-key",
	"_serf_list-keys"
};

/* ---- answering ---- */

struct key_change {
	TAILQ_ENTRY(key_change)	 entry;
	enum serf_key_op	 op;
	struct wbuf		 raw;
	struct sf_query		 query;		/* points into raw */
	struct keyring		*ring;		/* NULL until its turn */
};

/* Returns NULL, or why the ring has not been changed. */
static const char *
change(struct keyring *ring, enum serf_key_op op, struct span payload)
{
	struct sf_key	req;
	struct rbuf	r;

	rb_init(&r, payload.p, payload.n);
	if (rb_u8(&r) != SF_KEY)
		rb_fail(&r, "not a key request");
	body_decode(&sf_key_body, &r, &req);
	if (!rb_ok(&r))
		return r.err;
	if (op == KEY_INSTALL)
		return keyring_add(ring, req.key.p, req.key.n);
	return op == KEY_USE ? keyring_use(ring, req.key.p, req.key.n) :
	    keyring_remove(ring, req.key.p, req.key.n);
}

static char *
key_text(const struct keyring *ring, size_t i)
{
	const uint8_t	*key;
	size_t		 len;

	key = keyring_key(ring, i, &len);
	return base64_text(key, len);
}

/* Writes the first n keys, and how many there are if that is not all. */
static void
write_list(const struct keyring *ring, size_t n, struct wbuf *w)
{
	struct sf_key_response	 a = { .result = true };
	struct wbuf		 keys;
	char			*text, message[96] = "";
	size_t			 i, all = keyring_count(ring);

	wb_init(&keys, 0);
	mp_array(&keys, n);
	for (i = 0; i < n; i++) {
		text = key_text(ring, i);
		mp_str(&keys, text);
		free(text);
	}
	if (n < all)
		(void)snprintf(message, sizeof(message), "truncated key list "
		    "response, showing first %zu of %zu keys", n, all);
	text = key_text(ring, 0);
	a.keys = span_of(keys.p, keys.len);
	a.message = span_str(message);
	a.primary = span_str(text);
	wb_reset(w);
	wb_u8(w, SF_KEY_RESPONSE);
	body_encode(&sf_key_response_body, &a, w);
	free(text);
	wb_free(&keys);
}

static void
answer_list(struct serf *s, const struct sf_query *q)
{
	size_t		n = keyring_count(s->conf.ring);
	struct wbuf	w;

	wb_init(&w, 0);
	do
		write_list(s->conf.ring, n, &w);
	while (serf_response(s, q, 0, span_of(w.p, w.len))->len - 1 >
	    SERF_QUERY_MAX && n-- > 0);
	serf_respond(s, q, 0, span_of(w.p, w.len));
	wb_free(&w);
}

static void
answer(struct serf *s, const struct sf_query *q, const char *why)
{
	struct sf_key_response	a = {
		.result = why == NULL, .message = span_str(why),
	};
	struct wbuf		w;

	wb_init(&w, 0);
	wb_u8(&w, SF_KEY_RESPONSE);
	body_encode(&sf_key_response_body, &a, &w);
	serf_respond(s, q, 0, span_of(w.p, w.len));
	wb_free(&w);
}

static void
answer_change(struct serf *s, const struct sf_query *q, enum serf_key_op op,
    const char *why)
{
	swim_note(s->swim, why == NULL ? SWIM_INFO : SWIM_WARN,
	    "keys: %s requested by %.*s: %s", query_name[op] + 6,
	    (int)q->src_node.n, (const char *)q->src_node.p,
	    why == NULL ? "done" : why);
	answer(s, q, why);
}

static void
change_free(struct key_change *c)
{
	explicit_bzero(c->raw.p, c->raw.len);
	wb_free(&c->raw);
	keyring_free(c->ring);
	free(c);
}

static void
end_first_change(struct serf *s, const char *why)
{
	struct key_change	*c = TAILQ_FIRST(&s->key_changes);

	TAILQ_REMOVE(&s->key_changes, c, entry);
	s->nkey_changes--;
	if (why == NULL)
		keyring_restore(s->conf.ring, c->ring);
	answer_change(s, &c->query, c->op, why);
	change_free(c);
}

/* Runs the waiting changes until one has to wait for the disk. */
static void
run_changes(struct serf *s)
{
	struct key_change	*c;
	const char		*why;

	while ((c = TAILQ_FIRST(&s->key_changes)) != NULL && c->ring == NULL) {
		c->ring = keyring_dup(s->conf.ring);
		why = change(c->ring, c->op, c->query.payload);
		if (why == NULL && s->ops.save_keys != NULL)
			s->ops.save_keys(s->arg, c->ring);
		else
			end_first_change(s, why);
	}
}

void
serf_keys_saved(struct serf *s, const char *why)
{
	end_first_change(s, why);
	run_changes(s);
}

static void
queue_change(struct serf *s, const struct sf_query *q, enum serf_key_op op)
{
	struct key_change	*c;
	struct rbuf		 r;

	if (s->nkey_changes == CHANGES_MAX) {
		answer_change(s, q, op, "too many key changes are waiting for "
		    "the disk");
		return;
	}
	c = xcalloc(1, sizeof(*c));
	c->op = op;
	wb_init(&c->raw, 0);
	body_encode(&sf_query_body, q, &c->raw);
	rb_init(&r, c->raw.p, c->raw.len);
	body_decode(&sf_query_body, &r, &c->query);
	TAILQ_INSERT_TAIL(&s->key_changes, c, entry);
	s->nkey_changes++;
	run_changes(s);
}

/* NELEM(query_name): it is not about keys. */
static size_t
op_of(const struct sf_query *q)
{
	size_t	op;

	for (op = 0; op < NELEM(query_name); op++)
		if (span_is(q->name, query_name[op]))
			break;
	return op;
}

bool
serf_is_sealed(const struct serf *s)
{
	return keyring_count(s->conf.ring) == 0 ||
	    (s->ops.sealed != NULL && s->ops.sealed(s->arg));
}

bool
serf_keys_unsafe(struct serf *s, const struct sf_query *q)
{
	size_t	op = op_of(q);

	if (op == NELEM(query_name) || serf_is_sealed(s))
		return false;
	swim_note(s->swim, SWIM_WARN, "keys: %s in the name of %.*s: ignored "
	    "because the request was not encrypted", query_name[op] + 6,
	    (int)q->src_node.n, (const char *)q->src_node.p);
	return true;
}

bool
serf_keys_answer(struct serf *s, const struct sf_query *q)
{
	size_t	op = op_of(q);

	if (op == NELEM(query_name))
		return false;
	if (keyring_count(s->conf.ring) == 0)
		answer(s, q, op == KEY_LIST ?
		    "Keyring is empty (encryption not enabled)" :
		    "No keyring to modify (encryption not enabled)");
	else if (op == KEY_LIST)
		answer_list(s, q);
	else
		queue_change(s, q, (enum serf_key_op)op);
	return true;
}

/* ---- asking ---- */

struct key_ask {
	LIST_ENTRY(key_ask)	 link;
	struct serf		*serf;
	struct serf_query	*query;
	enum serf_key_op	 op;
	serf_keys_fn		*fn;
	void			*arg;
	struct serf_keys	 r;
	char			**from;		/* who has answered */
	size_t			 nfrom;
	char			 error[64];
};

static void
messages_free(struct serf_key_message *m, size_t n)
{
	size_t	i;

	for (i = 0; i < n; i++) {
		free(m[i].node);
		free(m[i].text);
	}
	free(m);
}

static void
ask_free(struct key_ask *k)
{
	size_t	i;

	LIST_REMOVE(k, link);
	messages_free(k->r.message, k->r.nmessages);
	messages_free(k->r.missing, k->r.nmissing);
	for (i = 0; i < k->nfrom; i++)
		free(k->from[i]);
	for (i = 0; i < k->r.nkeys; i++)
		free(k->r.key[i].key);
	for (i = 0; i < k->r.nprimary; i++)
		free(k->r.primary[i].key);
	free(k->from);
	free(k->r.key);
	free(k->r.primary);
	free(k);
}

void
serf_keys_clear(struct serf *s)
{
	struct key_change	*c;

	while ((c = TAILQ_FIRST(&s->key_changes)) != NULL) {
		TAILQ_REMOVE(&s->key_changes, c, entry);
		change_free(c);
	}
	while (!LIST_EMPTY(&s->key_asks))
		ask_free(LIST_FIRST(&s->key_asks));
}

static int
name_cmp(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static void
add_missing(struct key_ask *k, const char *node, const char *text)
{
	struct serf_keys	*r = &k->r;
	struct serf_key_message	*m;

	r->missing = xreallocarray(r->missing, r->nmissing + 1,
	    sizeof(*r->missing));
	m = &r->missing[r->nmissing++];
	m->node = xstrdup(node);
	m->text = xstrdup(text);
}

static void
find_missing(struct key_ask *k)
{
	const struct serf_member	*m;
	const char			*name;
	uint32_t			 i = 0;

	if (k->nfrom > 0)
		qsort(k->from, k->nfrom, sizeof(*k->from), name_cmp);
	while ((m = serf_member_next(k->serf, &i)) != NULL) {
		name = ident_name(m->id);
		if (m->status == MEMBER_FAILED)
			add_missing(k, name, "it has failed");
		else if (m->status == MEMBER_ALIVE && (k->nfrom == 0 ||
		    bsearch(&name, k->from, k->nfrom, sizeof(*k->from),
		    name_cmp) == NULL))
			add_missing(k, name, "it does not respond");
	}
}

static void
ask_finish(struct key_ask *k)
{
	struct serf_keys	*r = &k->r;

	find_missing(k);
	if (r->errors > 0)
		(void)snprintf(k->error, sizeof(k->error),
		    "%u/%u nodes reported failure", r->errors, r->nodes);
	else if (r->answers != r->nodes)
		(void)snprintf(k->error, sizeof(k->error),
		    "%u/%u nodes reported success", r->answers, r->nodes);
	if (k->error[0] != '\0')
		r->error = k->error;
	k->fn(k->arg, r);
	ask_free(k);
}

static void
add_message(struct key_ask *k, struct span from, struct span text)
{
	struct serf_keys	*r = &k->r;
	struct serf_key_message	*m;
	size_t			 n = text.n < MESSAGE_MAX ? text.n :
				     MESSAGE_MAX;

	r->message = xreallocarray(r->message, r->nmessages + 1,
	    sizeof(*r->message));
	m = &r->message[r->nmessages++];
	m->node = xmemdup_str(from.p, from.n);
	m->text = xmemdup_str(text.p, n);
}

static void
count_key(struct serf_key_count **list, size_t *n, struct span key)
{
	size_t	i;

	if (key.n == 0 || key.n > KEY_TEXT_MAX ||
	    memchr(key.p, '\0', key.n) != NULL)
		return;
	for (i = 0; i < *n; i++)
		if (span_is(key, (*list)[i].key)) {
			(*list)[i].nodes++;
			return;
		}
	if (*n == KEYS_MAX)
		return;
	*list = xreallocarray(*list, *n + 1, sizeof(**list));
	(*list)[*n].key = xmemdup_str(key.p, key.n);
	(*list)[(*n)++].nodes = 1;
}

static void
count_keys(struct key_ask *k, const struct sf_key_response *a)
{
	struct rbuf	r;
	struct span	key;
	size_t		i, n;

	rb_init(&r, a->keys.p, a->keys.n);
	n = a->keys.n == 0 ? 0 : mp_get_array(&r);
	for (i = 0; i < n; i++) {
		key.p = mp_get_raw(&r, &key.n);
		if (!rb_ok(&r))
			return;
		count_key(&k->r.key, &k->r.nkeys, key);
	}
	count_key(&k->r.primary, &k->r.nprimary, a->primary);
}

static void
on_answer(void *arg, struct span from, struct span payload)
{
	struct key_ask		*k = arg;
	struct sf_key_response	 a;
	struct rbuf		 r;
	bool			 typed;

	k->r.answers++;
	k->from = xreallocarray(k->from, k->nfrom + 1, sizeof(*k->from));
	k->from[k->nfrom++] = xmemdup_str(from.p, from.n);
	rb_init(&r, payload.p, payload.n);
	typed = rb_u8(&r) == SF_KEY_RESPONSE && rb_ok(&r);
	body_decode(&sf_key_response_body, &r, &a);
	if (!typed || !rb_ok(&r)) {
		k->r.errors++;
		add_message(k, from, span_str(typed ?
		    "Failed to decode key query response" :
		    "Invalid key query response type"));
	} else {
		k->r.errors += !a.result;
		if (!a.result || a.message.n > 0)
			add_message(k, from, a.message);
		if (k->op == KEY_LIST)
			count_keys(k, &a);
	}
	if (k->r.answers == k->r.nodes) {
		serf_ask_end(k->serf, k->query);
		ask_finish(k);
	}
}

static void
on_over(void *arg)
{
	ask_finish(arg);
}

static const struct serf_hear key_hear = {
	.answer = on_answer, .over = on_over
};

const char *
serf_keys(struct serf *s, uint64_t now, enum serf_key_op op,
    const uint8_t *key, size_t len, unsigned relay, serf_keys_fn *fn, void *arg)
{
	struct sf_key		 req = { .key = span_of(key, len) };
	struct serf_question	 ask = {
		.name = span_str(query_name[op]), .relay = relay
	};
	struct key_ask		*k;
	struct wbuf		 w;
	const char		*why = NULL;

	if (len == 0)
		req.key = span_str("");
	k = xcalloc(1, sizeof(*k));
	k->serf = s;
	k->op = op;
	k->fn = fn;
	k->arg = arg;
	k->r.nodes = (unsigned)swim_count_up(s->swim);
	wb_init(&w, 0);
	wb_u8(&w, SF_KEY);
	body_encode(&sf_key_body, &req, &w);
	ask.payload = span_of(w.p, w.len);
	k->query = serf_ask(s, now, &ask, &key_hear, k, &why);
	wb_free(&w);
	LIST_INSERT_HEAD(&s->key_asks, k, link);
	if (k->query == NULL)
		ask_free(k);
	return why;
}
