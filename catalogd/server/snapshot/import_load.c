/*
 * Reads the state that a new log is to begin with, in a process that can do
 * nothing else: see import.h.
 */
#include "catalogd/server/snapshot/import_int.h"

#include <sys/mman.h>
#include <sys/stat.h>

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catalogd/server/follower/wire.h"
#include "catalogd/server/snapshot/verify.h"
#include "common/snapshot/archive.h"
#include "common/base/crc64.h"
#include "common/codec/json.h"
#include "common/codec/msgpack.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"

#define CHUNK		65536
#define META_MAX	(1u << 20)

/* 0, with the reason in place of the state. */
static uint64_t __attribute__((format(printf, 3, 4)))
none(char *err, size_t errlen, const char *fmt, ...)
{
	va_list	ap;

	va_start(ap, fmt);
	(void)vsnprintf(err, errlen, fmt, ap);
	va_end(ap);
	return 0;
}

/* Reads records; returns an index that is later than all in them. */
static uint64_t
load_state(struct store *s, uint64_t at, const uint8_t *p, size_t len,
    char *err, size_t errlen)
{
	struct state_check	*c = state_check_new(s, at, p, len);
	uint64_t		 index = 0;
	int			 rc;

	while ((rc = state_check_some(c, &index, err, errlen)) == 1)
		;
	state_check_free(c);
	return rc == -1 ? 0 : index;
}

/* ---- a backup ---- */

static uint64_t
load_archive(int fd, struct store *s, char *err, size_t errlen)
{
	struct archive_in	*in = archive_in_new(ARCHIVE_STATE_MAX);
	struct archive_meta	 m;
	const uint8_t		*state;
	uint8_t			 buf[CHUNK];
	uint64_t		 index = 0;
	size_t			 len;
	ssize_t			 n;

	while ((n = read(fd, buf, sizeof(buf))) > 0)
		if (archive_in_feed(in, buf, (size_t)n) == -1)
			break;
	if (n == -1)
		(void)none(err, errlen, "%s", strerror(errno));
	else if (archive_in_end(in, &m, &state, &len) == -1)
		(void)none(err, errlen, "%s", archive_in_error(in));
	else {
		if (archive_meta_refusal(&m, len, err, errlen) == NULL)
			index = load_state(s, m.index, state, len, err,
			    errlen);
		archive_meta_clear(&m);
	}
	archive_in_free(in);
	return index;
}

/* ---- a Consul server's directory ---- */

static uint64_t
number_of(const struct json *j, const char *key)
{
	const struct json	*v = json_get(j, key);

	return v != NULL && v->type == JSON_NUMBER ?
	    strtoull(v->str, NULL, 10) : 0;
}

/* Returns false if the snapshot has too many servers. */
static bool
read_tail(const struct json *meta, struct consul_summary *sum)
{
	const struct json	*j = json_get(meta, "Configuration");

	schema_clear(&consul_summary_schema, sum);
	sum->tail.term = number_of(meta, "Term");
	sum->tail.conf_index = number_of(meta, "ConfigurationIndex");
	if (j == NULL || (j = json_get(j, "Servers")) == NULL)
		return true;
	for (j = j->child; j != NULL; j = j->next)
		if (!consul_servers_add(&sum->tail.servers, json_text(j, "ID"),
		    json_text(j, "Address"), number_of(j, "Suffrage") == 0))
			return false;
	return true;
}

/* Are these the bytes that the description is of? */
static bool
sum_is(const struct json *meta, const uint8_t *p, size_t len)
{
	const struct json	*sum = json_get(meta, "CRC");
	uint8_t			 want[8];
	struct rbuf		 r;

	if (number_of(meta, "Size") != len || sum == NULL ||
	    sum->str == NULL ||
	    base64_decode(sum->str, want, sizeof(want)) != sizeof(want))
		return false;
	rb_init(&r, want, sizeof(want));
	return rb_u64(&r) == crc64_ecma(p, len);
}

/* The records of a snapshot, to be freed; *index: up to where. */
static uint8_t *
load_snapshot(const struct origin_snapshot *f, struct store *s,
    uint64_t *index, size_t *len, struct consul_summary *sum, char *err,
    size_t errlen)
{
	size_t		 n;
	char		*text = fd_read(f->meta, META_MAX, &n);
	uint8_t		*p = (uint8_t *)fd_read(f->state, ARCHIVE_STATE_MAX,
			    len);
	struct json	*meta = text != NULL ? json_parse(text, n, err,
			    errlen) : NULL;

	*index = 0;
	if (p == NULL || text == NULL)
		(void)none(err, errlen, "%s", strerror(errno));
	else if (meta != NULL && !sum_is(meta, p, *len))
		(void)none(err, errlen, "checksum mismatch");
	else if (meta != NULL) {
		*index = number_of(meta, "Index");
		if (!read_tail(meta, sum))
			*index = none(err, errlen, "it has too many servers");
		else if (*index == 0)
			(void)none(err, errlen, "the snapshot has no index");
		else if (load_state(s, *index, p, *len, err, errlen) == 0)
			*index = 0;
	}
	if (meta != NULL)
		json_free(meta);
	free(text);
	if (*index == 0) {
		free(p);
		p = NULL;
	}
	return p;
}

/* The newest snapshot that is good, as Consul starts with it. */
static uint8_t *
newest(const struct origin_files *f, struct store **s, uint64_t *index,
    size_t *len, struct consul_summary *sum)
{
	const struct origin_snapshot	*x;
	uint8_t				*p;
	char				 why[512];
	size_t				 i;

	for (i = 0; i < f->nsnapshots; i++) {
		x = &f->snapshot[i];
		p = load_snapshot(x, *s, index, len, sum, why, sizeof(why));
		if (p != NULL) {
			log_info("restore: using snapshot %s", x->name);
			return p;
		}
		log_warnx("restore: skipping snapshot %s: %s", x->name,
		    why);
		store_free(*s);
		*s = store_new();
		schema_clear(&consul_summary_schema, sum);
	}
	*index = *len = 0;
	return NULL;
}

/* Maps a file until the process ends.  Returns NULL and sets errno if not. */
static const uint8_t *
map_file(int fd, size_t *len)
{
	struct stat	 st;
	void		*p;

	if (fstat(fd, &st) == -1)
		return NULL;
	if ((*len = (size_t)st.st_size) == 0)
		return (const uint8_t *)"";
	p = mmap(NULL, *len, PROT_READ, MAP_PRIVATE, fd, 0);
	return p == MAP_FAILED ? NULL : p;
}

static void
export_snapshot(struct wbuf *w, uint64_t index, const struct consul_tail *tail,
    const uint8_t *state, size_t len)
{
	struct wbuf	conf;

	wb_init(&conf, 0);
	consul_servers_encode(&tail->servers, &conf);
	wb_u64(w, index);
	wb_u64(w, tail->term);
	wb_u64(w, tail->conf_index);
	mp_raw(w, conf.p, conf.len);
	mp_raw(w, state != NULL ? state : conf.p, len);
	wb_free(&conf);
}

int
origin_parse_export(const uint8_t *p, size_t len, struct consul_copy *copy)
{
	struct log_snapshot	s;
	struct consul_record	x;
	struct rbuf		r;

	rb_init(&r, p, len);
	s.index = rb_u64(&r);
	s.term = rb_u64(&r);
	s.conf_index = rb_u64(&r);
	s.conf = mp_get_raw(&r, &s.conf_len);
	s.data = mp_get_raw(&r, &s.data_len);
	if (rb_ok(&r) && s.index != 0 && s.term != 0)
		(void)copy_set_snapshot(copy, &s);
	while (r.n > 0) {
		consul_record_get(&r, &x);
		if (!rb_ok(&r) || x.index != copy->tail.index + 1 ||
		    x.len + x.extlen > CONSUL_ENTRY_MAX)
			return -1;
		copy_append(copy, &x);
	}
	return rb_ok(&r) ? 0 : -1;
}

static uint64_t
load_consul(const struct origin_files *f, struct store **s,
    struct consul_summary *sum, char *err, size_t errlen)
{
	struct wal_segment	 segment[WAL_SEGMENTS_MAX], *x = segment;
	struct consul_log	 log = { .wal = f->wal, .segment = segment,
				    .nsegments = f->nsegments,
				    .records = f->export };
	const char		*name = f->wal ? "raft/wal/wal-meta.db" :
				    "raft.db";
	uint64_t		 begin, index;
	uint8_t			*state;
	size_t			 len;

	if ((log.db = map_file(f->log, &log.dblen)) == NULL)
		return none(err, errlen, "%s: %s", name, strerror(errno));
	if (log.dblen == 0)
		return none(err, errlen, "%s is empty", name);
	for (size_t i = 0; i < f->nsegments; i++, x++) {
		x->name = f->segment[i].name;
		if ((x->p = map_file(f->segment[i].fd, &x->len)) == NULL)
			return none(err, errlen, "raft/wal/%s: %s", x->name,
			    strerror(errno));
	}
	state = newest(f, s, &begin, &len, sum);
	if (f->export != NULL)
		export_snapshot(f->export, begin, &sum->tail, state, len);
	index = consul_log_replay(*s, begin, state, len, &log, sum, err,
	    errlen);
	if (f->nsnapshots > 0)
		sum->unused = false;
	/* A server may have acknowledged entries that only this snapshot has. */
	if (index != 0 && f->nsnapshots > 0 && (index < f->snapshot[0].index ||
	    sum->tail.term < f->snapshot[0].term))
		index = none(err, errlen, "raft/snapshots/%s is damaged, and "
		    "the log ends before it", f->snapshot[0].name);
	if (index != 0)
		log_info("restore: replayed Consul's log up to index %llu",
		    (unsigned long long)index);
	free(state);
	return index;
}

/* ---- a follower's copy ---- */

static uint64_t
load_copy(const struct consul_copy *c, struct store *s,
    struct consul_summary *sum, char *err, size_t errlen)
{
	const struct log_snapshot	*snap = &c->snapshot;
	const struct consul_log		 log = { .entry = c->entry,
					    .nentries = c->n };

	sum->tail.term = snap->term;
	sum->tail.conf_index = snap->conf_index;
	(void)consul_servers_decode(snap->conf, snap->conf_len,
	    &sum->tail.servers);
	if (snap->index != 0 && load_state(s, snap->index, snap->data,
	    snap->data_len, err, errlen) == 0)
		return 0;
	return consul_log_replay(s, snap->index, snap->data, snap->data_len,
	    &log, sum, err, errlen);
}

uint64_t
origin_load(const struct origin_files *f, struct store **s,
    struct consul_summary *sum, char *err, size_t errlen)
{
	uint64_t	index;

	memset(sum, 0, sizeof(*sum));
	*s = store_new();
	if (f->log == -1 && f->copy == NULL)
		return load_archive(f->archive, *s, err, errlen);
	if (f->log != -1) {
		index = load_consul(f, s, sum, err, errlen);
		/* The copy is the later log, unless Consul has run since. */
		if (f->copy == NULL || (!sum->unused && (index == 0 ||
		    f->copy->origin != copy_origin(sum))))
			return index;
		store_free(*s);
		*s = store_new();
		schema_clear(&consul_summary_schema, sum);
	}
	return load_copy(f->copy, *s, sum, err, errlen);
}
