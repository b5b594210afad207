/*
 * The copy of Consul's log on disk.  See copy_disk.h.
 */
#include <bsd/string.h>

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catalogd/server/follower/copy_disk.h"
#include "catalogd/server/raft/raft_disk.h"
#include "common/base/log.h"
#include "common/base/util.h"

#define RETRY_MS	1000	/* after a snapshot could not be written */

struct copy_disk {
	struct disk			*disk;
	const struct consul_copy	*copy;		/* NULL until started */
	bool				 term, entries, snapshot; /* unfinished */
	uint64_t			 rewound;	/* until it is queued */
	struct ev_timer			*retry;
	void				 (*durable)(void *);
	void				*arg;
};

/* The field "cluster" has the origin. */
static struct log_meta
meta_of(const struct consul_copy *c)
{
	return (struct log_meta){
		.id = 1, .term = c->term, .vote = c->vote, .cluster = c->origin
	};
}

/* ---- at startup ---- */

static int
take_found(const struct disk_found *found, const char *shown,
    struct consul_copy *c, char *err, size_t errlen)
{
	struct consul_record	x;
	struct rbuf		r;

	*c = (struct consul_copy){
		.term = found->meta.term, .vote = found->meta.vote,
		.origin = found->meta.cluster
	};
	if (found->has_snapshot)
		(void)copy_set_snapshot(c, &found->snapshot);
	for (size_t i = 0; i < found->n; i++) {
		rb_init(&r, found->entry[i].p, found->entry[i].len);
		consul_record_get(&r, &x);
		if (!rb_done(&r) || x.index != c->tail.index + 1) {
			(void)snprintf(err, errlen, "%s: entry %llu is damaged",
			    shown, (unsigned long long)c->tail.index + 1);
			return -1;
		}
		copy_append(c, &x);
	}
	return 0;
}

/* Returns NULL with a message in err. */
static struct disk *
load(bool look, const char *dir, const char *shown, struct consul_copy *c,
    char *err, size_t errlen)
{
	struct disk_found	 found;
	struct disk		*d = (look ? disk_look : disk_open)(dir, shown,
				    &found, err, errlen);

	memset(c, 0, sizeof(*c));
	if (d != NULL && take_found(&found, shown, c, err, errlen) == -1) {
		disk_close(d);
		d = NULL;
		found.damaged = true;
	}
	if (found.damaged)
		(void)strlcat(err, "; if the other servers have a leader, move "
		    "the data directory aside, so that this host joins as a "
		    "new server", errlen);
	disk_found_clear(&found);
	return d;
}

int
copy_disk_look(const char *dir, const char *shown, struct consul_copy *c,
    char *err, size_t errlen)
{
	struct disk	*d = load(true, dir, shown, c, err, errlen);
	int		 rc = d == NULL ? -1 : 0;

	disk_close(d);
	return rc;
}

/* A file that stays is noticed when the directory is loaded. */
static void
remove_files(const char *dir)
{
	struct dirent	*e;
	DIR		*d = opendir(dir);
	int		 fd;

	if (d == NULL)
		return;
	while ((e = readdir(d)) != NULL && (fd = dirfd(d)) != -1)
		(void)unlinkat(fd, e->d_name, 0);
	closedir(d);
}

/* The files get their origin last, so an interrupted copy is made again. */
static struct disk *
replace(const char *dir, const char *shown, const struct consul_copy *c,
    char *err, size_t errlen)
{
	const struct log_meta	 unfinished = { .id = 1 };
	struct consul_copy	 rest;
	struct disk		*d;
	int			 rc = 0;

	remove_files(dir);
	if ((d = load(false, dir, shown, &rest, err, errlen)) == NULL)
		rc = -1;
	else if (rest.tail.index != 0) {
		(void)snprintf(err, errlen, "%s: cannot remove the outdated "
		    "copy of Consul's log", shown);
		rc = -1;
	} else
		disk_meta_write(d, &unfinished);
	copy_clear(&rest);
	if (rc == 0 && c->snapshot.index != 0)
		rc = disk_snapshot_sync(d, &c->snapshot, err, errlen);
	if (rc == 0) {
		disk_append(d, c->entry, c->n);
		rc = disk_sync(d, err, errlen);
	}
	if (rc == -1) {
		disk_close(d);
		return NULL;
	}
	log_info("follower: copied Consul's log up to index %llu",
	    (unsigned long long)c->tail.index);
	return d;
}

struct copy_disk *
copy_disk_open(const char *dir, const char *shown, struct consul_copy *c,
    char *err, size_t errlen)
{
	struct consul_copy	 own;
	struct copy_disk	*cd;
	struct log_meta		 meta;
	struct disk		*d = load(false, dir, shown, &own, err, errlen);

	if (c->origin != 0 && (d == NULL || own.origin != c->origin)) {
		disk_close(d);
		copy_clear(&own);
		d = replace(dir, shown, c, err, errlen);
	} else {
		copy_clear(c);
		*c = own;
	}
	if (d == NULL)
		return NULL;
	meta = meta_of(c);
	disk_meta_write(d, &meta);
	if (disk_sync(d, err, errlen) == -1) {
		disk_close(d);
		return NULL;
	}
	cd = xcalloc(1, sizeof(*cd));
	cd->disk = d;
	return cd;
}

/* ---- while the follower runs ---- */

bool
copy_disk_is_busy(const struct copy_disk *cd)
{
	return cd->term || cd->entries || cd->snapshot;
}

bool
copy_disk_has_term(const struct copy_disk *cd)
{
	return !cd->term;
}

int
copy_disk_error(const struct copy_disk *cd)
{
	return disk_error(cd->disk);
}

static void
finish(struct copy_disk *cd, bool *part)
{
	*part = false;
	if (!copy_disk_is_busy(cd))
		cd->durable(cd->arg);
}

static void
on_meta_stored(void *arg)
{
	struct copy_disk	*cd = arg;

	finish(cd, &cd->term);
}

static void
on_persisted(uint64_t index, void *arg)
{
	struct copy_disk	*cd = arg;

	if (index == cd->copy->tail.index)
		finish(cd, &cd->entries);
}

static void
stage_snapshot(void *arg)
{
	struct copy_disk		*cd = arg;
	const struct consul_copy	*c = cd->copy;

	disk_snapshot_stage(cd->disk, &c->snapshot, c->file.p, c->file.len);
}

static void
append_from(struct copy_disk *cd, uint64_t first)
{
	disk_append(cd->disk, copy_entry(cd->copy, first),
	    (size_t)(cd->copy->tail.index + 1 - first));
}

static void
rewind_files(struct copy_disk *cd)
{
	const struct consul_copy	*c = cd->copy;

	log_warnx("follower: discarding the snapshot of a restore that Consul "
	    "did not commit; the leader's log replaces it");
	disk_rewind(cd->disk, c->entry,
	    (size_t)(cd->rewound - c->snapshot.index));
	append_from(cd, cd->rewound + 1);
	cd->rewound = 0;
}

static void
on_staged(bool ok, void *arg)
{
	struct copy_disk	*cd = arg;

	if (ok && cd->rewound != 0)
		rewind_files(cd);
	else if (ok)
		disk_snapshot_install(cd->disk);
	else
		ev_timer_set(cd->retry, RETRY_MS);
}

/* If a snapshot that only shortens the log fails, the entries are still there. */
static void
on_snapshotted(uint64_t index, uint64_t size, void *arg)
{
	struct copy_disk	*cd = arg;

	(void)size;
	if (index != 0)
		log_info("follower: stored the leader's snapshot at index %llu",
		    (unsigned long long)index);
	finish(cd, &cd->snapshot);
}

static void
on_error_changed(void *arg)
{
	(void)arg;
}

void
copy_disk_start(struct copy_disk *cd, struct ev *ev,
    const struct consul_copy *c, void (*durable)(void *), void *arg)
{
	const struct disk_ops	ops = {
		.meta_stored = on_meta_stored, .persisted = on_persisted,
		.staged = on_staged, .snapshotted = on_snapshotted,
		.error_changed = on_error_changed, .arg = cd
	};

	cd->copy = c;
	cd->durable = durable;
	cd->arg = arg;
	cd->retry = ev_timer_new(ev, stage_snapshot, cd);
	disk_start(cd->disk, ev, &ops);
}

void
copy_disk_write(struct copy_disk *cd, struct follower_writes *w)
{
	const struct consul_copy	*c = cd->copy;
	const struct log_meta		 meta = meta_of(c);
	struct wbuf			 borrowed = { 0 };

	cd->term |= w->term;
	cd->snapshot |= w->compacted || w->replaced || w->rewound != 0;
	cd->entries |= w->first != 0;
	if (w->term)
		disk_meta_write(cd->disk, &meta);
	if (w->compacted)
		disk_snapshot_write(cd->disk, &c->snapshot, &borrowed);
	if (w->replaced)
		stage_snapshot(cd);
	if (w->rewound != 0) {
		cd->rewound = w->rewound;
		if (c->snapshot.index != 0)
			stage_snapshot(cd);
		else
			rewind_files(cd);
	} else if (w->first != 0)
		append_from(cd, w->first);
	memset(w, 0, sizeof(*w));
}

void
copy_disk_close(struct copy_disk *cd)
{
	struct log_meta	meta;

	if (cd == NULL)
		return;
	if (cd->copy != NULL) {
		meta = meta_of(cd->copy);
		disk_stop(cd->disk, &meta);
	}
	disk_close(cd->disk);
	ev_timer_free(cd->retry);
	free(cd);
}
