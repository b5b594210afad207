/*
 * See consul_raftdb.h.
 */
#include "catalogd/server/snapshot/consul_raftdb.h"

#include <bsd/string.h>

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/snapshot/boltdb.h"
#include "catalogd/server/snapshot/consul_chunks.h"
#include "catalogd/store/store_config.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/query/scope.h"

enum { LOG_COMMAND = 0, LOG_MEMBERSHIP = 5 };
#define MAY_SKIP	0x80	/* of a command's type: who does not know it may */
#define TYPES		128
#define TEXT_MAX	128	/* the length of a server's ID or address */
#define IDS_MAX		1024	/* the most server IDs in a summary */

/* Servers that verify their log write this type, with these Extensions. */
#define CHECKPOINT	41
#define CHECKPOINT_MAGIC "\x03\xa5\x92\x03\xd6\xf9\xd1\xaf"

struct replay {
	struct store	*store;
	uint64_t	 first, last;	/* first is the snapshot's index */
	struct consul_parts *parts;
	struct consul_summary *summary;
	unsigned	 left_out[TYPES];
	unsigned	 foreign;	/* entries outside the local scope */
	char		*err;
	size_t		 errlen;
};

static int __attribute__((format(printf, 2, 3)))
refuse(struct replay *r, const char *fmt, ...)
{
	va_list	ap;

	va_start(ap, fmt);
	(void)vsnprintf(r->err, r->errlen, fmt, ap);
	va_end(ap);
	return -1;
}

static int
decode(const uint8_t *p, size_t len, struct consul_record *x)
{
	const uint8_t	*key;
	struct rbuf	 r;
	size_t		 n, keylen;

	memset(x, 0, sizeof(*x));
	rb_init(&r, p, len);
	for (n = mp_get_map(&r); n > 0 && rb_ok(&r); n--) {
		key = mp_get_raw(&r, &keylen);
		if (mp_raw_is(key, keylen, "Index"))
			x->index = mp_get_uint(&r);
		else if (mp_raw_is(key, keylen, "Term"))
			x->term = mp_get_uint(&r);
		else if (mp_raw_is(key, keylen, "Type"))
			x->type = mp_get_uint(&r);
		else if (mp_raw_is(key, keylen, "Data"))
			x->data = mp_get_raw(&r, &x->len);
		else if (mp_raw_is(key, keylen, "Extensions"))
			x->ext = mp_get_raw(&r, &x->extlen);
		else
			mp_skip(&r);
	}
	return rb_ok(&r) ? 0 : -1;
}

/* ---- memberships ---- */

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

bool
consul_summary_add(struct consul_summary *sum, const char *id,
    const char *address, bool voter)
{
	struct raft_server	*s;

	if (sum->tail.servers.n == TAKEOVER_SERVERS_MAX)
		return false;
	s = VEC_ADD(&sum->tail.servers);
	s->id = xstrndup(str_or(id, ""), TEXT_MAX);
	s->address = xstrndup(str_or(address, ""), TEXT_MAX);
	s->voter = voter;
	if (sum->ids.n < IDS_MAX && !strs_has(&sum->ids, s->id))
		strs_add(&sum->ids, s->id);
	return true;
}

static int
membership(struct replay *r, const struct consul_record *x)
{
	struct consul_tail	*tail = &r->summary->tail;
	struct consul_peers	 conf;
	struct consul_peer	*p;
	struct rbuf		 b;
	int			 rc = 0;

	rb_init(&b, x->data, x->len);
	if (schema_decode(&consul_peers_schema, &b, &conf) == -1)
		return refuse(r, "log record %llu: %s",
		    (unsigned long long)x->index, b.err);
	schema_clear(&consul_tail_schema, tail);
	*tail = (struct consul_tail){ .term = x->term, .conf_index = x->index };
	for (size_t i = 0; i < conf.servers.n && rc == 0; i++) {
		p = &conf.servers.item[i];
		if (!consul_summary_add(r->summary, p->id, p->address,
		    p->suffrage == 0))
			rc = refuse(r, "log record %llu has too many servers",
			    (unsigned long long)x->index);
	}
	schema_clear(&consul_peers_schema, &conf);
	return rc;
}

/* ---- commands ---- */

static int
own_command(struct replay *r, uint64_t index, const uint8_t *p, size_t len)
{
	struct store_answer	a;
	struct changes		ch;
	int			rc = 0;

	memset(&ch, 0, sizeof(ch));
	store_apply(r->store, index, p, len, &a, &ch);
	/* Others are what the caller was told, as by Consul. */
	if (a.malformed)
		rc = refuse(r, "log record %llu: %s",
		    (unsigned long long)index, a.error);
	store_answer_clear(&a);
	changes_clear(&ch);
	while (store_tidy(r->store))
		;
	return rc;
}

static int
command(struct replay *r, uint64_t index, const uint8_t *p, size_t len)
{
	uint8_t		 type = len > 0 ? p[0] & (uint8_t)~MAY_SKIP : 0;
	uint8_t		*copy;
	int		 rc;

	if (len == 0)
		return refuse(r, "log record %llu is empty",
		    (unsigned long long)index);
	if (type == CHECKPOINT)
		return 0;
	if (scope_find(p + 1, len - 1, SCOPE_PEER | SCOPE_TENANT) != NULL) {
		r->foreign++;
		return 0;
	}
	if (type == ENTRY_TXN)
		store_import_intentions(r->store, index, p + 1, len - 1);
	if (store_has_entry(type)) {
		copy = memcpy(xmalloc(len), p, len);
		copy[0] = type;
		rc = own_command(r, index, copy, len);
		free(copy);
		return rc;
	}
	if (!store_keep_entry(r->store, index, type, p + 1, len - 1))
		r->left_out[type]++;
	return 0;
}

static int
part(struct replay *r, const struct consul_record *x)
{
	struct wbuf	 whole;
	const char	*why;
	int		 rc;

	wb_init(&whole, 0);
	rc = consul_parts_add(r->parts, x->term, x->ext, x->extlen, x->data,
	    x->len, &whole, &why);
	if (rc == -1)
		rc = refuse(r, "log record %llu: %s",
		    (unsigned long long)x->index, why);
	else if (rc == 1)
		rc = command(r, x->index, whole.p, whole.len);
	wb_free(&whole);
	return rc;
}

/* ---- the files ---- */

static bool
is_part(const struct consul_record *x)
{
	size_t	n = sizeof(CHECKPOINT_MAGIC) - 1;

	return x->extlen > 0 &&
	    (x->extlen < n || memcmp(x->ext, CHECKPOINT_MAGIC, n) != 0);
}

static int
apply_record(const struct consul_record *x, void *arg)
{
	struct replay	*r = arg;

	if (x->index <= r->last)
		return 0;	/* the snapshot has it */
	/* A snapshot from the leader can leave entries that it has replaced. */
	if (x->term < r->summary->tail.term && r->last == r->first)
		return 0;
	if (x->index != r->last + 1)
		return refuse(r, "log records %llu to %llu are missing",
		    (unsigned long long)r->last + 1,
		    (unsigned long long)x->index - 1);
	r->last = x->index;
	r->summary->tail.term = x->term;
	if (x->type == LOG_MEMBERSHIP)
		return membership(r, x);
	if (x->type != LOG_COMMAND)
		return 0;
	return is_part(x) ? part(r, x) : command(r, x->index, x->data, x->len);
}

static int
on_record(const uint8_t *key, size_t keylen, const uint8_t *value, size_t len,
    void *arg)
{
	struct replay		*r = arg;
	struct consul_record	 x;
	struct rbuf		 k;
	uint64_t		 index;

	rb_init(&k, key, keylen);
	index = rb_u64(&k);
	if (!rb_done(&k) || decode(value, len, &x) == -1 || x.index != index)
		return refuse(r, "the log record after %llu is damaged",
		    (unsigned long long)r->last);
	return apply_record(&x, r);
}

static void
tell_left_out(const struct replay *r)
{
	unsigned	i;

	for (i = 0; i < TYPES; i++)
		if (r->left_out[i] > 0)
			log_warnx("restore: skipping %u entries of unsupported "
			    "type %u in Consul's log", r->left_out[i], i);
	if (r->foreign > 0)
		log_warnx("restore: skipping %u entries in Consul's log that "
		    "belong to peers, namespaces or partitions", r->foreign);
}

uint64_t
consul_log_replay(struct store *s, uint64_t index, const uint8_t *state,
    size_t statelen, const struct consul_log *log,
    struct consul_summary *summary, char *err, size_t errlen)
{
	struct replay	 r = { .store = s, .first = index, .last = index,
			    .summary = summary, .err = err, .errlen = errlen };
	struct wal_reader wal = { log->segment, log->nsegments, index,
			    apply_record, &r, err, errlen };
	struct bolt	 b;
	const char	*why = NULL;
	int		 rc;

	r.parts = consul_parts_new(state, statelen);
	if ((rc = bolt_open(&b, log->db, log->dblen, &why)) == 0)
		rc = log->wal ? wal_each(&b, &wal) :
		    bolt_each(&b, "logs", on_record, &r, &why);
	consul_parts_free(r.parts);
	if (why != NULL)
		(void)snprintf(err, errlen, "%s: %s", log->wal ?
		    "raft/wal/wal-meta.db" : "raft.db", why);
	if (rc != 0)
		return 0;
	tell_left_out(&r);
	summary->tail.index = r.last;
	if (r.foreign > 0)
		strs_add(&summary->features, "Peers, namespaces or partitions "
		    "in the log: Their entries are skipped.");
	if (r.last == 0)
		(void)snprintf(err, errlen, "the log is empty");
	return r.last;
}
