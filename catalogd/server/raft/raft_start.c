/*
 * How a server begins: with the log on its disk, with a new log of its own or
 * of several servers, or with none until the leader adds it.  And how it ends.
 */
#include "catalogd/server/raft/raft_i.h"

#include <bsd/string.h>

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/raft/raft_recover.h"
#include "catalogd/server/raft/raft_salvage.h"
#include "common/base/log.h"
#include "common/base/progress.h"
#include "common/base/rng.h"

static uint64_t
cluster_of(const uint8_t *p, size_t n)
{
	return hash_bytes(p, n, 0) | 1;
}

/* The first entry of a log names its servers. */
static struct log_entry *
first_entry(uint64_t index, const struct replica_server *s, size_t n)
{
	struct log_entry *le = xcalloc(1, sizeof(*le));

	le->index = index;
	le->term = 1;
	le->type = 3;		/* RAFT_CHANGE */
	le->p = replica_encode(s, n, &le->len);
	if (le->p == NULL) {
		free(le);
		return NULL;
	}
	return le;
}

uint64_t
replica_first_cluster(const struct replica_server *s, size_t n)
{
	uint64_t cluster = 0;
	size_t len;
	uint8_t *p;

	if ((p = replica_encode(s, n, &len)) != NULL)
		cluster = cluster_of(p, len);
	free(p);
	return cluster;
}

static void
describe_self(const struct replica *r, struct replica_server *s)
{
	memset(s, 0, sizeof(*s));
	s->id = r->meta.id;
	s->voter = s->self = true;
	(void)strlcpy(s->node_id, r->node_id, sizeof(s->node_id));
	(void)strlcpy(s->address, r->address, sizeof(s->address));
}

/*
 * Writes the metadata, then the entry, then the metadata that says there is
 * one: after a crash in between the server starts over.  A state that the log
 * begins with is written first, and the entry after a crash then.
 */
static int
bootstrap_alone(struct replica *r, struct disk_found *f, char *err,
    size_t errlen)
{
	struct replica_server self;

	describe_self(r, &self);
	if ((f->entry = first_entry(f->snapshot.index + 1, &self, 1)) == NULL)
		fatalx("raft: cannot create the first log entry for %s",
		    r->node_id);
	f->n = 1;
	r->meta.term = 1;
	r->meta.cluster = cluster_of(f->entry->p, f->entry->len);
	disk_meta_write(r->disk, &r->meta);
	if (!disk_in_memory(r->disk))
		disk_append(r->disk, f->entry, f->n);
	if (disk_sync(r->disk, err, errlen) == -1)
		return -1;
	log_info("raft: bootstrapped a single-server cluster");
	return 0;
}

static void
start_core(struct replica *r, const struct log_snapshot *snap,
    struct log_entry *e, size_t n)
{
	uint64_t now = ev_now(r->ev);

	/* rcore_start() applies what is on disk already. */
	r->running = true;
	if (rcore_start(r->core, now, r->meta.term, r->meta.vote, snap, e,
	    n) == -1)
		fatalx("raft: cannot decode the Raft configuration on disk");
	replica_settle(r);
}

/* The first entry is durable: the consensus begins with it. */
static void
finish_bootstrap(struct replica *r)
{
	r->booting = false;
	r->meta.flags |= META_HAS_LOG;
	disk_meta_write(r->disk, &r->meta);
	start_core(r, NULL, r->boot, 1);
	free(r->boot);
	r->boot = NULL;
}

void
replica_store_id(struct replica *r)
{
	disk_meta_write(r->disk, &r->meta);
}

int
replica_bootstrap(struct replica *r, const struct replica_server *s, size_t n)
{
	if (r->booting || !r->running || rcore_last_index(r->core) > 0 ||
	    rcore_nservers(r->core) > 0 || disk_in_memory(r->disk) ||
	    (r->boot = first_entry(1, s, n)) == NULL)
		return -1;
	r->running = false;
	r->booting = true;
	if (r->meta.term == 0)
		r->meta.term = 1;
	replica_save_cluster(r, cluster_of(r->boot->p, r->boot->len));
	disk_append(r->disk, r->boot, 1);
	log_info("raft: bootstrapping a cluster of %zu servers", n);
	return 0;
}

static void
on_meta_stored(void *arg)
{
	struct replica *r = arg;

	r->marking = false;
	rcore_meta_stored(r->core, ev_now(r->ev));
	replica_settle(r);
}

static void
on_persisted(uint64_t index, void *arg)
{
	struct replica *r = arg;

	if (r->booting) {
		if (index >= 1)
			finish_bootstrap(r);
		return;
	}
	if ((r->meta.flags & (META_HAS_LOG | META_RESCUED)) != META_HAS_LOG) {
		r->meta.flags &= ~(uint32_t)META_RESCUED;
		r->meta.flags |= META_HAS_LOG;
		disk_meta_write(r->disk, &r->meta);
	}
	replica_metrics_stored(&r->metrics, index);
	rcore_persisted(r->core, ev_now(r->ev), index);
	replica_settle(r);
}

static int
restore_snapshot(struct replica *r, const struct disk_found *f,
    const char *shown, char *err, size_t errlen)
{
	const char *why = "no Raft configuration";

	if (peer_conf_valid(f->snapshot.conf, f->snapshot.conf_len) &&
	    r->ops.restore(f->snapshot.index, f->snapshot.data,
	    f->snapshot.data_len, &why, r->ops.arg) == 0) {
		replica_note_snapshot(r, f->snapshot.index, f->snapshot.term,
		    log_snapshot_size(&f->snapshot), 0);
		return 0;
	}
	snprintf(err, errlen, "%s: snapshot at index %llu: %s", shown,
	    (unsigned long long)f->snapshot.index, why);
	return -1;
}

static void
choose_id(struct replica *r, const struct disk_found *f)
{
	struct rng rng;

	if (f->has_meta) {
		r->meta = f->meta;
		/* A crash before the first entry leaves no cluster behind. */
		if ((r->meta.flags & META_HAS_LOG) == 0 && f->n == 0 &&
		    !f->has_snapshot)
			r->meta.cluster = 0;
		if (r->meta.last != 0) {
			r->meta.last = 0;
			disk_meta_write(r->disk, &r->meta);
		}
		return;
	}
	/* The id is made with the data: one whose log is lost never returns. */
	rng_seed_os(&rng);
	while ((r->meta.id = rng_next(&rng) >> 2) == 0)
		;
}

/* Makes a state into the snapshot behind which the log is to begin. */
static int
begin_with(struct replica *r, const struct replica_conf *c,
    struct disk_found *f, char *err, size_t errlen)
{
	const struct replica_state *s = c->state;
	struct log_snapshot *snap = &f->snapshot;
	struct replica_server self;
	size_t len;

	describe_self(r, &self);
	if ((r->first_conf = replica_encode(&self, 1, &len)) == NULL)
		fatalx("raft: cannot create a Raft configuration for %s",
		    r->node_id);
	snap->index = snap->conf_index = s->index;
	snap->term = 1;
	snap->conf = r->first_conf;
	snap->conf_len = len;
	snap->data = s->p;
	snap->data_len = s->len;
	f->has_snapshot = true;
	r->meta.term = 1;
	/* First, so that nothing is written that could not be read again. */
	if (restore_snapshot(r, f, c->shown, err, errlen) == -1)
		return -1;
	disk_meta_write(r->disk, &r->meta);
	return disk_in_memory(r->disk) ? 0 :
	    disk_snapshot_sync(r->disk, snap, err, errlen);
}

/*
 * Takes the log that is there, or begins a new one if so configured.  A state
 * without an entry behind it, in which this server is alone, is one that a log
 * was about to begin with.
 */
static int
prepare_log(struct replica *r, const struct replica_conf *c,
    struct disk_found *f, char *err, size_t errlen)
{
	bool begun = f->has_snapshot && f->n == 0 &&
	    (r->meta.flags & META_HAS_LOG) == 0 && rcore_votes_alone(
	    f->snapshot.conf, f->snapshot.conf_len, r->meta.id);
	bool had_log = f->n > 0 || f->has_snapshot;

	if (begun || (!had_log && c->bootstrap)) {
		if (bootstrap_alone(r, f, err, errlen) == -1)
			return -1;
		had_log = true;
	}
	if (!had_log || ((r->meta.flags & META_HAS_LOG) != 0 &&
	    r->meta.cluster != 0))
		return 0;
	/* The log is from a version that knew one server alone. */
	if (r->meta.cluster == 0)
		r->meta.cluster = cluster_of((uint8_t *)&r->meta.id,
		    sizeof(r->meta.id));
	r->meta.flags |= META_HAS_LOG;
	disk_meta_write(r->disk, &r->meta);
	return 0;
}

/* The snapshot that is there, or the state that a new log begins with. */
static int
load_state(struct replica *r, const struct replica_conf *c,
    struct disk_found *f, char *err, size_t errlen)
{
	choose_id(r, f);
	if (f->has_snapshot) {
		f->damaged = restore_snapshot(r, f, c->shown, err,
		    errlen) == -1;
		return f->damaged ? -1 : 0;
	}
	return f->n > 0 || c->state == NULL ? 0 :
	    begin_with(r, c, f, err, errlen);
}

/*
 * Makes what was loaded durable.  A full disk does not prevent the start,
 * because the server can still serve reads.
 */
static int
sync_log(struct replica *r, const struct replica_conf *c, struct disk_found *f,
    char *err, size_t errlen)
{
	if (f->cut > 0)
		log_warnx("%s: discarded %llu bytes of an incomplete write at "
		    "the end of the log", c->shown, (unsigned long long)f->cut);
	replica_level_start(r, f);
	if (prepare_log(r, c, f, err, errlen) == -1)
		return -1;
	if (!disk_in_memory(r->disk) && recover_at_start(r->disk, f, &r->meta,
	    c->dir, c->shown, r->node_id, err, errlen) == -1)
		return -1;
	if (disk_sync(r->disk, err, errlen) == 0) {
		r->marking = false;
		return 0;
	}
	if (errno != ENOSPC && errno != EDQUOT)
		return -1;
	log_errorx("raft: %s", err);
	replica_on_disk_error(r);
	return 0;
}

struct replica *
replica_start(struct ev *ev, const struct replica_conf *c,
    const struct replica_ops *ops, char *err, size_t errlen)
{
	struct disk_ops dops = { on_meta_stored, on_persisted,
	    replica_on_staged, replica_on_snapshotted, replica_on_disk_error,
	    NULL };
	struct disk_found found;
	struct replica *r;

	r = xcalloc(1, sizeof(*r));
	r->ev = ev;
	r->ops = *ops;
	r->node_id = xstrdup(str_or(c->node_id, ""));
	r->address = xstrdup(str_or(c->address, ""));
	r->dir = xstrdup(c->dir);
	wb_init(&r->taking_conf, 0);
	r->disk = disk_open(c->dir, c->shown, &found, err, errlen);
	if (r->disk == NULL || load_state(r, c, &found, err, errlen) == -1 ||
	    sync_log(r, c, &found, err, errlen) == -1) {
		if (found.damaged)
			salvage_advise(c, err, errlen);
		disk_found_clear(&found);
		replica_free(r);
		return NULL;
	}
	if (recover_last_entry(&found) != NULL)
		r->recovery_term = recover_last_entry(&found)->term;
	dops.arg = r;
	disk_enable_repair(r->disk);
	disk_start(r->disk, ev, &dops);
	replica_make_core(r, c);
	start_core(r, found.has_snapshot ? &found.snapshot : NULL,
	    found.entry, found.n);
	/* The log is not known to be durable before a write has succeeded. */
	if (disk_error(r->disk) != 0)
		rcore_meta_write(r->core);
	disk_found_clear(&found);
	return r;
}

void
replica_free(struct replica *r)
{
	if (r == NULL)
		return;
	if (r->core != NULL)
		replica_flush(r);
	if (r->disk != NULL)
		disk_stop(r->disk, &r->meta);
	progress_watch(NULL, NULL);
	conns_free(r->peers);
	replica_snap_drop(r->received);
	disk_close(r->disk);
	ev_timer_free(r->timeout);
	ev_timer_free(r->pause);
	ev_job_free(r->turn);
	rcore_free(r->core);
	if (r->boot != NULL)
		free((void *)(uintptr_t)r->boot->p);
	free(r->boot);
	free(r->first_conf);
	wb_free(&r->taking_conf);
	free(r->node_id);
	free(r->address);
	free(r->dir);
	free(r);
}
