/*
 * The encoding of Consul's log entries and configurations.  See record.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/takeover/record.h"

/* These bound the work of reading a message again while more of it arrives. */
#define FIELDS_MAX		32
#define SKIPPED_MAX		256	/* bytes of a skipped list or map */
#define CONFIGURATION_MAX	65536	/* bytes */

/* A Suffrage of 0 is a vote. */
#define CONSUL_PEER(F, T)						\
	F(T, UINT, , suffrage, "Suffrage", 0, NULL)			\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , address, "Address", 0, NULL)
SCHEMA_DECLARE(consul_peer, CONSUL_PEER)
SCHEMA_DEFINE(consul_peer, CONSUL_PEER)
#define CONSUL_PEERS(F, T)						\
	F(T, LIST, consul_peer, servers, "Servers", 0, NULL)
SCHEMA_DECLARE(consul_peers, CONSUL_PEERS)
SCHEMA_DEFINE(consul_peers, CONSUL_PEERS)

size_t
consul_get_fields(struct rbuf *r)
{
	size_t	n = mp_get_map(r);

	if (n <= FIELDS_MAX)
		return n;
	rb_fail(r, "too many fields");
	return 0;
}

void
consul_skip_field(struct rbuf *r)
{
	enum mp_type	type = mp_peek(r);
	size_t		before = r->n, seen = r->n;
	struct rbuf	part;

	if (type != MP_ARRAY && type != MP_MAP) {
		mp_skip(r);
		return;
	}
	if (seen > SKIPPED_MAX)
		seen = SKIPPED_MAX;
	rb_init(&part, r->p, seen);
	mp_skip(&part);
	if (rb_ok(&part))
		(void)rb_bytes(r, seen - part.n);
	else if (part.more && seen == before)
		(void)rb_short(r);
	else
		rb_fail(r, "an unknown field is invalid or too large");
}

void
consul_record_get(struct rbuf *r, struct consul_record *x)
{
	const uint8_t	*key;
	size_t		 keylen;

	memset(x, 0, sizeof(*x));
	for (size_t n = consul_get_fields(r); n > 0 && rb_ok(r); n--) {
		key = mp_get_raw(r, &keylen);
		if (mp_raw_is(key, keylen, "Index"))
			x->index = mp_get_uint(r);
		else if (mp_raw_is(key, keylen, "Term"))
			x->term = mp_get_uint(r);
		else if (mp_raw_is(key, keylen, "Type"))
			x->type = mp_get_uint(r);
		else if (mp_raw_is(key, keylen, "Data"))
			x->data = mp_get_raw(r, &x->len);
		else if (mp_raw_is(key, keylen, "Extensions"))
			x->ext = mp_get_raw(r, &x->extlen);
		else
			consul_skip_field(r);
	}
}

/* Consul takes an entry for part of a large command unless Extensions is nil. */
static void
put_bytes(struct wbuf *w, const char *key, const uint8_t *p, size_t len)
{
	mp_str(w, key);
	if (len == 0)
		mp_nil(w);
	else
		mp_raw(w, p, len);
}

void
consul_record_put(struct wbuf *w, const struct consul_record *x)
{
	mp_map(w, 5);
	put_bytes(w, "Data", x->data, x->len);
	put_bytes(w, "Extensions", x->ext, x->extlen);
	mp_str(w, "Index");
	mp_uint(w, x->index);
	mp_str(w, "Term");
	mp_uint(w, x->term);
	mp_str(w, "Type");
	mp_uint(w, x->type);
}

bool
consul_servers_add(struct raft_server_vec *servers, const char *id,
    const char *address, bool voter)
{
	struct raft_server	*s;

	if (servers->n == TAKEOVER_SERVERS_MAX)
		return false;
	s = VEC_ADD(servers);
	s->id = xstrndup(str_or(id, ""), CONSUL_NAME_MAX);
	s->address = xstrndup(str_or(address, ""), CONSUL_NAME_MAX);
	s->voter = voter;
	return true;
}

void
consul_servers_clear(struct raft_server_vec *servers)
{
	for (size_t i = 0; i < servers->n; i++)
		schema_clear(&raft_server_schema, &servers->item[i]);
	free(servers->item);
	memset(servers, 0, sizeof(*servers));
}

const char *
consul_servers_decode(const uint8_t *p, size_t len,
    struct raft_server_vec *servers)
{
	const struct consul_peer	*peer;
	struct consul_peers		 conf;
	const char			*why = NULL;
	struct rbuf			 r;

	memset(servers, 0, sizeof(*servers));
	if (len > CONFIGURATION_MAX)
		return "the configuration is too large";
	rb_init(&r, p, len);
	if (schema_decode(&consul_peers_schema, &r, &conf) == -1)
		return r.err;
	for (size_t i = 0; i < conf.servers.n && why == NULL; i++) {
		peer = &conf.servers.item[i];
		if (!consul_servers_add(servers, peer->id, peer->address,
		    peer->suffrage == 0))
			why = "the configuration has too many servers";
	}
	schema_clear(&consul_peers_schema, &conf);
	if (why != NULL)
		consul_servers_clear(servers);
	return why;
}

void
consul_servers_encode(const struct raft_server_vec *servers, struct wbuf *w)
{
	struct consul_peer	peer[TAKEOVER_SERVERS_MAX];
	struct consul_peers	conf = { { peer, 0, true } };

	for (size_t i = 0; i < servers->n && i < NELEM(peer); i++)
		peer[conf.servers.n++] = (struct consul_peer){
			.suffrage = !servers->item[i].voter,
			.id = servers->item[i].id,
			.address = servers->item[i].address
		};
	schema_encode(&consul_peers_schema, &conf, w);
}
