/*
 * peers.json: see raft_recover.h.
 *
 * The new entry's term is a fixed step above that of the last entry, so the
 * survivor with the most recent log stays ahead of the others.  The step is
 * large, because a later leader may have used the next terms.
 *
 * An attempt that never had a leader is the last entry of the log.  The next
 * attempt replaces it, and derives its term and cluster ID from the state before.
 */
#include "catalogd/server/raft/raft_recover.h"

#include <raft.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/raft/raft_core.h"
#include "catalogd/server/raft/raft_core_i.h"
#include "common/codec/json.h"
#include "common/base/charset.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"

#define FILE_MAX 65536
#define PEERS_MAX 64
/* The product of these two is 1, modulo 2^64. */
#define ID_FACTOR 3
#define ID_INVERSE UINT64_C(0xaaaaaaaaaaaaaaab)

struct peer {
	char		 address[192];	/* "NODE-ID 10.0.0.1:8300" */
	uint64_t	 id;
	bool		 voter;
};

/*
 * The cluster ID depends on the previous ID and the list of servers, and the
 * change can be undone.  Versions up to 0.9 derive another ID.  That is required,
 * because their smaller step would let a lagging survivor of this version win.
 */
static uint64_t
list_hash(const struct log_entry *e)
{
	return hash_bytes(e->p, e->len, 0) << 1;
}

static uint64_t
cluster_after(uint64_t cluster, const struct log_entry *e)
{
	return cluster * ID_FACTOR + list_hash(e);
}

static uint64_t
cluster_before(uint64_t cluster, const struct log_entry *e)
{
	return (cluster - list_hash(e)) * ID_INVERSE;
}

/* Returns the last term of a log that has only the first n entries. */
static uint64_t
term_after(const struct disk_found *f, size_t n)
{
	return n > 0 ? f->entry[n - 1].term : f->snapshot.term;
}

const struct log_entry *
recover_last_entry(const struct disk_found *f)
{
	if (f->n == 0 || f->entry[f->n - 1].type != RAFT_CHANGE ||
	    term_after(f, f->n) != term_after(f, f->n - 1) + RECOVER_TERM_STEP)
		return NULL;
	return &f->entry[f->n - 1];
}

/* Returns the number of entries, without an attempt that never had a leader. */
static size_t
entries_to_keep(const struct disk_found *f, const struct log_meta *m)
{
	const struct log_entry *e = recover_last_entry(f);

	/* The only voter becomes the leader without writing an entry. */
	if (e == NULL || ((m->flags & META_RECOVERING) == 0 &&
	    rcore_votes_alone(e->p, e->len, m->id)))
		return f->n;
	return f->n - 1;
}

/* Decodes the newest membership in the snapshot and the first n entries. */
static int
found_membership(const struct disk_found *f, size_t n,
    struct raft_configuration *conf)
{
	size_t i;

	for (i = n; i > 0; i--)
		if (f->entry[i - 1].type == RAFT_CHANGE)
			return rcore_conf_decode(f->entry[i - 1].p,
			    f->entry[i - 1].len, conf);
	return f->has_snapshot ? rcore_conf_decode(f->snapshot.conf,
	    f->snapshot.conf_len, conf) : -1;
}

/* The id in the membership of the server with that node id; 0: none. */
static uint64_t
known_id(const struct raft_configuration *conf, const char *node_id)
{
	size_t n = strlen(node_id);
	unsigned i;

	for (i = 0; i < conf->n; i++)
		if (strncmp(conf->servers[i].address, node_id, n) == 0 &&
		    (conf->servers[i].address[n] == ' ' ||
		    conf->servers[i].address[n] == '\0'))
			return conf->servers[i].id;
	return 0;
}

static const char *
text_of(const struct json *j, const char *key)
{
	const struct json *v = json_get(j, key);

	return v != NULL && v->type == JSON_STRING ? v->str : NULL;
}

static const char *
read_peer(const struct json *j, const struct raft_configuration *conf,
    struct peer *p)
{
	const struct json *v;
	const char *id, *address;

	if (j->type != JSON_OBJECT || (id = text_of(j, "id")) == NULL ||
	    (address = text_of(j, "address")) == NULL)
		return "each server needs \"id\" and \"address\"";
	if (strlen(id) + strlen(address) + 2 > sizeof(p->address))
		return "an ID or address is too long";
	if ((p->id = known_id(conf, id)) == 0)
		return "the file lists a server that was not in the Raft "
		    "configuration";
	snprintf(p->address, sizeof(p->address), "%s %s", id, address);
	v = json_get(j, "non_voter");
	p->voter = v == NULL || !v->truth;
	return NULL;
}

static const char *
read_peers(const struct json *tree, const struct raft_configuration *conf,
    const char *node_id, struct peer *p, size_t *n)
{
	const struct json *j;
	const char *why;
	bool self = false;

	if (tree->type != JSON_ARRAY || tree->child == NULL)
		return "the file is not a JSON array of servers";
	*n = 0;
	for (j = tree->child; j != NULL; j = j->next) {
		if (*n == PEERS_MAX)
			return "the file lists too many servers";
		if ((why = read_peer(j, conf, &p[*n])) != NULL)
			return why;
		self = self || (p[*n].voter &&
		    strcmp(text_of(j, "id"), node_id) == 0);
		(*n)++;
	}
	return self ? NULL : "the file does not list this server as a voter";
}

static int
by_address(const void *a, const void *b)
{
	const struct rcore_member *x = a, *y = b;

	return strcmp(x->address, y->address);
}

static uint8_t *
encode(const struct peer *p, size_t n, size_t *len)
{
	struct rcore_member m[PEERS_MAX];
	size_t i;

	for (i = 0; i < n; i++) {
		m[i].id = p[i].id;
		m[i].address = p[i].address;
		m[i].voter = p[i].voter;
	}
	qsort(m, n, sizeof(*m), by_address);
	return rcore_conf_encode(m, n, len);
}

/*
 * Queues the metadata, and then the entry.  The caller renames the file, and only
 * then does the cluster get its new ID.  So this can be repeated after a crash at
 * any point, even with another file.
 */
static void
take_effect(struct disk *d, struct disk_found *f, struct log_meta *m,
    const uint8_t *conf, size_t len)
{
	size_t keep = entries_to_keep(f, m);
	struct log_entry e = {
		.index = f->snapshot.index + keep + 1,
		.term = term_after(f, keep) + RECOVER_TERM_STEP,
		.type = RAFT_CHANGE, .p = conf, .len = len
	};

	if (keep < f->n && (m->flags & META_RECOVERING) == 0)
		m->cluster = cluster_before(m->cluster, &f->entry[keep]);
	if (m->term < e.term) {
		m->term = e.term;
		m->vote = 0;
	}
	m->flags |= META_HAS_LOG | META_RECOVERING;
	disk_meta_write(d, m);
	disk_append(d, &e, 1);
	disk_found_add(f, &e);
}

/* Completes a recovery once its file is gone. */
static void
recovery_over(struct disk *d, const struct disk_found *f, struct log_meta *m)
{
	const struct log_entry *e = recover_last_entry(f);

	if ((m->flags & META_RECOVERING) == 0)
		return;
	if (e != NULL)
		m->cluster = cluster_after(m->cluster, e);
	m->flags &= ~(uint32_t)META_RECOVERING;
	disk_meta_write(d, m);
}

static const char *
recover(struct disk *d, struct disk_found *f, struct log_meta *m,
    const char *text, size_t textlen, const char *node_id)
{
	static char err[256];
	struct raft_configuration conf;
	struct peer p[PEERS_MAX];
	struct json *tree;
	const char *why;
	uint8_t *bytes = NULL;
	size_t n, len;

	if ((tree = json_parse(text, textlen, err, sizeof(err))) == NULL)
		return err;
	if (found_membership(f, entries_to_keep(f, m), &conf) == -1) {
		json_free(tree);
		return "there is no Raft log to recover from";
	}
	why = read_peers(tree, &conf, node_id, p, &n);
	if (why == NULL && (bytes = encode(p, n, &len)) == NULL)
		why = "the file lists a server twice";
	raft_configuration_close(&conf);
	json_free(tree);
	if (why == NULL)
		take_effect(d, f, m, bytes, len);
	free(bytes);
	return why;
}

int
recover_at_start(struct disk *d, struct disk_found *f, struct log_meta *m,
    const char *dir, const char *shown, const char *node_id, char *err,
    size_t errlen)
{
	char *path, *done, *text;
	const char *why;
	size_t len;
	int rc = 1;

	xasprintf(&path, "%s/peers.json", dir);
	xasprintf(&done, "%s.used", path);
	if ((text = text_read(path, FILE_MAX, &len, NULL)) == NULL) {
		rc = errno == ENOENT ? 0 : -1;
		if (rc == -1)
			snprintf(err, errlen, "%s/peers.json: %s", shown,
			    text_strerror(errno));
		else
			recovery_over(d, f, m);
	} else if ((why = recover(d, f, m, text, len, node_id)) != NULL) {
		snprintf(err, errlen, "%s/peers.json: %s", shown, why);
		rc = -1;
	} else if (disk_sync(d, err, errlen) == -1) {
		rc = -1;
	} else if (rename(path, done) == -1) {
		snprintf(err, errlen, "cannot rename %s/peers.json: %s", shown,
		    strerror(errno));
		rc = -1;
	} else {
		recovery_over(d, f, m);
		log_warnx("raft: recovered from %s/peers.json and renamed it "
		    "to peers.json.used; servers that it does not list can "
		    "rejoin only with an empty Raft directory", shown);
	}
	free(text);
	free(path);
	free(done);
	return rc;
}

struct recovery_job {
	char		*record_path, *record, *peers_path, *peers;
	writer_done_fn	*done;
	void		*arg;
};

static int
recovery_work(void *arg)
{
	const struct recovery_job *j = arg;

	if (file_write_atomic(j->record_path, j->record, strlen(j->record),
	    0600) == -1 || file_write_atomic(j->peers_path, j->peers,
	    strlen(j->peers), 0600) == -1)
		return errno;
	return 0;
}

static void
recovery_done(void *arg, int error)
{
	struct recovery_job *j = arg;

	j->done(j->arg, error);
	free(j->record_path);
	free(j->record);
	free(j->peers_path);
	free(j->peers);
	free(j);
}

void
recover_alone(struct writer *w, const char *dir, const char *node_id,
    const char *address, const char *record, writer_done_fn *done, void *arg)
{
	struct recovery_job *j = xcalloc(1, sizeof(*j));

	xasprintf(&j->record_path, "%s/recovery.log", dir);
	j->record = xstrdup(record);
	xasprintf(&j->peers_path, "%s/peers.json", dir);
	xasprintf(&j->peers,
	    "[\n  { \"id\": \"%s\", \"address\": \"%s\" }\n]\n", node_id,
	    address);
	j->done = done;
	j->arg = arg;
	(void)writer_run(w, recovery_work, recovery_done, j, 0);
}
