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
#include "catalogd/server/store/store_import.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/query/scope.h"
#include "common/takeover/loss.h"

#define MAY_SKIP	0x80	/* of a command's type: who does not know it may */
#define TYPES		128
#define IDS_MAX		1024	/* the most server IDs in a summary */

/* Servers that verify their log write this type, with these Extensions. */
#define CHECKPOINT	41
#define CHECKPOINT_MAGIC "\x03\xa5\x92\x03\xd6\xf9\xd1\xaf"

struct replay {
	struct store	*store;
	uint64_t	 first, last;	/* first is the snapshot's index */
	struct consul_parts *parts;
	struct consul_summary *summary;
	struct wbuf	*records;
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

/* ---- memberships ---- */

static void
note_ids(struct consul_summary *sum)
{
	const char	*id;

	for (size_t i = 0; i < sum->tail.servers.n; i++) {
		id = sum->tail.servers.item[i].id;
		if (sum->ids.n < IDS_MAX && !strs_has(&sum->ids, id))
			strs_add(&sum->ids, id);
	}
}

static int
membership(struct replay *r, const struct consul_record *x)
{
	struct consul_tail	*tail = &r->summary->tail;
	const char		*why;

	consul_servers_clear(&tail->servers);
	tail->conf_index = x->index;
	if ((why = consul_servers_decode(x->data, x->len,
	    &tail->servers)) != NULL)
		return refuse(r, "log record %llu: %s",
		    (unsigned long long)x->index, why);
	note_ids(r->summary);
	return 0;
}

/* ---- commands ---- */

static int
own_command(struct replay *r, uint64_t index, const uint8_t *p, size_t len)
{
	char	*error = store_import_apply(r->store, index, p, len);
	int	 rc = 0;

	if (error != NULL)
		rc = refuse(r, "log record %llu: %s",
		    (unsigned long long)index, error);
	free(error);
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
	if (r->records != NULL)
		consul_record_put(r->records, x);
	if (x->type == CONSUL_CONFIGURATION)
		return membership(r, x);
	if (x->type != CONSUL_COMMAND)
		return 0;
	return is_part(x) ? part(r, x) : command(r, x->index, x->data, x->len);
}

static int
apply_encoded(struct replay *r, uint64_t index, const uint8_t *p, size_t len)
{
	struct consul_record	x;
	struct rbuf		b;

	rb_init(&b, p, len);
	consul_record_get(&b, &x);
	if (!rb_ok(&b) || index == 0 || x.index != index)
		return refuse(r, "the log record after %llu is damaged",
		    (unsigned long long)r->last);
	return apply_record(&x, r);
}

static int
on_record(const uint8_t *key, size_t keylen, const uint8_t *value, size_t len,
    void *arg)
{
	struct rbuf	k;
	uint64_t	index;

	rb_init(&k, key, keylen);
	index = rb_u64(&k);
	return apply_encoded(arg, rb_done(&k) ? index : 0, value, len);
}

/* The term is big-endian in raft.db, and little-endian in wal-meta.db. */
struct term_reader {
	bool		little_endian;
	bool		has_voted;
	uint64_t	term;
};

static int
on_setting(const uint8_t *key, size_t keylen, const uint8_t *value, size_t len,
    void *arg)
{
	struct term_reader	*t = arg;

	t->has_voted |= mp_raw_is(key, keylen, "LastVoteTerm");
	if (len != sizeof(t->term) || !mp_raw_is(key, keylen, "CurrentTerm"))
		return 0;
	for (size_t i = 0; i < len; i++)
		t->term = t->term << 8 |
		    value[t->little_endian ? len - 1 - i : i];
	return 0;
}

static int
replay_files(struct replay *r, const struct consul_log *log)
{
	struct wal_reader	 wal = { log->segment, log->nsegments, r->first,
				    apply_record, r, r->err, r->errlen };
	struct term_reader	 t = { .little_endian = log->wal };
	struct bolt		 b;
	const char		*why = NULL;
	int			 rc;

	if ((rc = bolt_open(&b, log->db, log->dblen, &why)) == 0)
		rc = log->wal ? wal_each(&b, &wal) :
		    bolt_each(&b, "logs", on_record, r, &why);
	if (rc == 0)
		rc = bolt_each(&b, log->wal ? "stable" : "conf", on_setting, &t,
		    &why);
	if (rc == 0 && t.term >= LOG_NUMBER_MAX)
		why = "the current term is invalid";
	r->summary->current_term = t.term;
	if (why != NULL)
		rc = refuse(r, "%s: %s", log->wal ? "raft/wal/wal-meta.db" :
		    "raft.db", why);
	r->summary->unused = rc == 0 && r->last == 0 && !t.has_voted;
	return rc;
}

static int
replay_entries(struct replay *r, const struct consul_log *log)
{
	const struct log_entry	*e;
	int			 rc = 0;

	for (size_t i = 0; i < log->nentries && rc == 0; i++) {
		e = &log->entry[i];
		rc = apply_encoded(r, e->index, e->p, e->len);
	}
	return rc;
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

static void
note_doubts(struct consul_summary *sum, struct import_report report)
{
	sum->doubts = report.doubts;
	if (report.restricted > 0)
		loss_add(sum, LOSS_INTENTIONS, "Intentions with a doubtful "
		    "write (%zu): They may deny more callers, unless you write "
		    "their entries again with a change.", report.restricted);
}

uint64_t
consul_log_replay(struct store *s, uint64_t index, const uint8_t *state,
    size_t statelen, const struct consul_log *log,
    struct consul_summary *summary, char *err, size_t errlen)
{
	struct replay	 r = { .store = s, .first = index, .last = index,
			    .summary = summary, .records = log->records,
			    .err = err, .errlen = errlen };
	int		 rc;

	note_ids(summary);
	r.parts = consul_parts_new(state, statelen);
	store_import_begin(s);
	rc = log->db != NULL ? replay_files(&r, log) : replay_entries(&r, log);
	note_doubts(summary, store_import_end(s));
	consul_parts_free(r.parts);
	if (rc != 0)
		return 0;
	tell_left_out(&r);
	summary->tail.index = r.last;
	if (r.foreign > 0)
		loss_add(summary, LOSS_SKIPPED, "Peers, namespaces or "
		    "partitions in the log: Their entries are skipped.");
	if (r.last == 0)
		(void)snprintf(err, errlen, "the log is empty");
	return r.last;
}
