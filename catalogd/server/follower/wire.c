/*
 * The encoding of Consul's Raft messages.  See wire.h.
 */
#include <string.h>

#include "catalogd/server/follower/wire.h"
#include "common/codec/msgpack.h"

#define PROTOCOL_VERSION	3
#define SNAPSHOT_VERSION	1
#define FIELDS_MOST		15
#define REFUSAL			"this server cannot lead"

/* The fields of a request that struct consul_request does not keep. */
struct versions {
	uint64_t	protocol, snapshot, size;
};

static uint64_t
get_number(struct rbuf *r)
{
	uint64_t	n = mp_get_uint(r);

	if (n >= LOG_NUMBER_MAX)
		rb_fail(r, "a number is too large");
	return n;
}

/* An empty value keeps the name, which two fields can carry. */
static void
get_name(struct rbuf *r, char name[CONSUL_NAME_MAX + 1])
{
	size_t		 n;
	const uint8_t	*p = mp_get_raw(r, &n);

	if (n > CONSUL_NAME_MAX)
		rb_fail(r, "the sender's name is too long");
	else if (n > 0) {
		memcpy(name, p, n);
		name[n] = '\0';
	}
}

static void
get_entries(struct rbuf *r, struct consul_request *q)
{
	struct consul_record	x;

	if ((q->nentries = mp_get_array(r)) > CONSUL_ENTRIES_MAX)
		rb_fail(r, "too many entries");
	q->data = r->p;
	q->len = r->n;
	for (size_t i = 0; i < q->nentries && rb_ok(r); i++)
		consul_record_get(r, &x);
	q->len -= r->n;
}

static void
get_field(struct rbuf *r, struct consul_request *q, struct versions *v)
{
	size_t		 n;
	const uint8_t	*key = mp_get_raw(r, &n);

	if (mp_raw_is(key, n, "ProtocolVersion"))
		v->protocol = get_number(r);
	else if (mp_raw_is(key, n, "Term"))
		q->term = get_number(r);
	else if (mp_raw_is(key, n, "ID"))
		get_name(r, q->id);
	else if (mp_raw_is(key, n, "Addr") || mp_raw_is(key, n, "Leader") ||
	    mp_raw_is(key, n, "Candidate"))
		get_name(r, q->address);
	else if (mp_raw_is(key, n, "PrevLogEntry") ||
	    mp_raw_is(key, n, "LastLogIndex"))
		q->index = get_number(r);
	else if (mp_raw_is(key, n, "PrevLogTerm") ||
	    mp_raw_is(key, n, "LastLogTerm"))
		q->log_term = get_number(r);
	else if (mp_raw_is(key, n, "LeaderCommitIndex"))
		q->commit = get_number(r);
	else if (mp_raw_is(key, n, "LeadershipTransfer"))
		q->transfer = mp_get_bool(r);
	else if (mp_raw_is(key, n, "Entries") && q->type == CONSUL_APPEND)
		get_entries(r, q);
	else if (mp_raw_is(key, n, "SnapshotVersion"))
		v->snapshot = get_number(r);
	else if (mp_raw_is(key, n, "Configuration"))
		q->conf = mp_get_raw(r, &q->conf_len);
	else if (mp_raw_is(key, n, "ConfigurationIndex"))
		q->conf_index = get_number(r);
	else if (mp_raw_is(key, n, "Size"))
		v->size = get_number(r);
	else
		consul_skip_field(r);
}

static const char *
check_configuration(const uint8_t *p, size_t len)
{
	struct raft_server_vec	 servers;
	const char		*why = consul_servers_decode(p, len, &servers);

	consul_servers_clear(&servers);
	return why;
}

static const char *
check_entries(const struct consul_request *q)
{
	struct consul_record	 x;
	struct rbuf		 r;
	const char		*why = NULL;
	uint64_t		 term = q->log_term;

	rb_init(&r, q->data, q->len);
	for (size_t i = 0; i < q->nentries && why == NULL; i++) {
		consul_record_get(&r, &x);
		if (x.index != q->index + 1 + i || x.index >= LOG_NUMBER_MAX ||
		    x.term == 0 || x.term < term || x.term > q->term)
			why = "the entries are out of order";
		else if (x.type > UINT8_MAX)
			why = "an entry has an invalid type";
		else if (x.len + x.extlen > CONSUL_ENTRY_MAX)
			why = "an entry is too large";
		else if (x.type == CONSUL_CONFIGURATION)
			why = check_configuration(x.data, x.len);
		term = x.term;
	}
	return why;
}

static const char *
check_request(const struct consul_request *q, const struct versions *v)
{
	if (v->protocol != PROTOCOL_VERSION)
		return "it does not use version 3 of the Raft protocol";
	if (q->type == CONSUL_TIMEOUT_NOW)
		return NULL;
	if (q->address[0] == '\0')
		return "it does not name its sender";
	if (q->type != CONSUL_SNAPSHOT)
		return check_entries(q);
	if (v->snapshot != SNAPSHOT_VERSION)
		return "the snapshot has an unknown version";
	if (v->size > CONSUL_SNAPSHOT_MAX)
		return "the snapshot is too large";
	if (q->index == 0 || q->log_term == 0 || q->log_term > q->term)
		return "the snapshot has an invalid position";
	return check_configuration(q->conf, q->conf_len);
}

void
consul_request_get(struct rbuf *r, struct consul_request *q)
{
	struct versions	 v = { 0 };
	size_t		 available = r->n;
	uint8_t		 type = rb_u8(r);
	const char	*why;

	memset(q, 0, sizeof(*q));
	if (type > CONSUL_PRE_VOTE) {
		rb_fail(r, "unknown command");
		return;
	}
	q->type = (enum consul_rpc)type;
	for (size_t n = consul_get_fields(r); n > 0 && rb_ok(r); n--)
		get_field(r, q, &v);
	if (r->more && available > CONSUL_MESSAGE_MAX) {
		r->more = false;
		r->err = "the message is too long";
	}
	if (!rb_ok(r))
		return;
	if ((why = check_request(q, &v)) != NULL)
		rb_fail(r, why);
	else if (q->type == CONSUL_SNAPSHOT) {
		q->len = (size_t)v.size;
		q->data = rb_bytes(r, q->len);
	}
}

void
consul_response_get(struct rbuf *r, struct consul_response *a)
{
	const uint8_t	*key;
	size_t		 len;

	memset(a, 0, sizeof(*a));
	(void)mp_get_raw(r, &len);
	a->failed = len > 0;
	for (size_t n = consul_get_fields(r); n > 0 && rb_ok(r); n--) {
		key = mp_get_raw(r, &len);
		if (mp_raw_is(key, len, "Term"))
			a->term = get_number(r);
		else if (mp_raw_is(key, len, "LastLog"))
			a->last_index = get_number(r);
		else if (mp_raw_is(key, len, "Success") ||
		    mp_raw_is(key, len, "Granted"))
			a->ok = mp_get_bool(r);
		else if (mp_raw_is(key, len, "NoRetryBackoff"))
			a->no_backoff = mp_get_bool(r);
		else
			consul_skip_field(r);
	}
}

/* ---- writing ---- */

/* A map that counts its fields. */
struct fields {
	struct wbuf	*w;
	size_t		 at;
	uint16_t	 n;
};

/* Writes a key, and returns the buffer for its value. */
static struct wbuf *
field(struct fields *f, const char *key)
{
	f->n++;
	mp_str(f->w, key);
	return f->w;
}

static struct fields
open_fields(struct wbuf *w)
{
	struct fields	f = { w, mp_map_open(w, FIELDS_MOST), 0 };

	mp_uint(field(&f, "ProtocolVersion"), PROTOCOL_VERSION);
	return f;
}

static void
put_position(struct fields *f, const struct consul_request *q)
{
	bool	append = q->type == CONSUL_APPEND;
	bool	leads = append || q->type == CONSUL_SNAPSHOT;

	mp_uint(field(f, "Term"), q->term);
	mp_str(field(f, leads ? "Leader" : "Candidate"), q->address);
	mp_uint(field(f, append ? "PrevLogEntry" : "LastLogIndex"), q->index);
	mp_uint(field(f, append ? "PrevLogTerm" : "LastLogTerm"), q->log_term);
}

void
consul_request_put(struct wbuf *w, const struct consul_request *q)
{
	struct fields	f;

	wb_u8(w, (uint8_t)q->type);
	f = open_fields(w);
	mp_str(field(&f, "ID"), q->id);
	mp_str(field(&f, "Addr"), q->address);
	if (q->type != CONSUL_TIMEOUT_NOW)
		put_position(&f, q);
	if (q->type == CONSUL_APPEND) {
		mp_uint(field(&f, "LeaderCommitIndex"), q->commit);
		mp_array(field(&f, "Entries"), q->nentries);
		if (q->len > 0)
			wb_bytes(w, q->data, q->len);
	} else if (q->type == CONSUL_VOTE)
		mp_bool(field(&f, "LeadershipTransfer"), q->transfer);
	else if (q->type == CONSUL_SNAPSHOT) {
		mp_uint(field(&f, "SnapshotVersion"), SNAPSHOT_VERSION);
		mp_raw(field(&f, "Configuration"), q->conf, q->conf_len);
		mp_uint(field(&f, "ConfigurationIndex"), q->conf_index);
		mp_uint(field(&f, "Size"), q->len);
	}
	mp_map_close(w, f.at, FIELDS_MOST, f.n);
}

void
consul_response_put(struct wbuf *w, enum consul_rpc type,
    const struct consul_response *a)
{
	bool		vote = type == CONSUL_VOTE || type == CONSUL_PRE_VOTE;
	struct fields	f;

	mp_str(w, a->failed ? REFUSAL : "");
	f = open_fields(w);
	if (type != CONSUL_TIMEOUT_NOW) {
		mp_uint(field(&f, "Term"), a->term);
		mp_bool(field(&f, vote ? "Granted" : "Success"), a->ok);
	}
	if (type == CONSUL_APPEND) {
		mp_uint(field(&f, "LastLog"), a->last_index);
		mp_bool(field(&f, "NoRetryBackoff"), a->no_backoff);
	}
	mp_map_close(w, f.at, FIELDS_MOST, f.n);
}
