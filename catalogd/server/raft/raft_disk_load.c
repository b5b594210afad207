/*
 * Reads and checks what is on disk when a server starts.  The first write
 * then cuts off what a crash tore.  See raft_disk.h.
 */
#include "catalogd/server/raft/raft_disk_int.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/util.h"
#include "common/base/version.h"

#define SEGMENT_READ_MAX (64u << 20)	/* a full segment and one frame more */
#define SNAPSHOT_READ_MAX (SIZE_MAX / 2)	/* whatever this server wrote */

void
disk_segment_name(char *buf, size_t len, uint64_t first)
{
	snprintf(buf, len, "log-%016llx", (unsigned long long)first);
}

void
disk_snapshot_name(char *buf, size_t len, uint64_t index, uint64_t term)
{
	snprintf(buf, len, "snap-%016llx-%llx", (unsigned long long)index,
	    (unsigned long long)term);
}

struct loader {
	struct disk		*d;
	struct disk_found	*found;
	uint64_t		*first;		/* segments */
	size_t			 nfirst;
	uint64_t		 snap_index, snap_term;
	uint64_t		 base;		/* of found->entry[0] */
	uint64_t		 next;
	bool			 damaged;
	char			*err;
	size_t			 errlen;
};

static int
damaged(struct loader *l, const char *file, size_t at, const char *why)
{
	snprintf(l->err, l->errlen, "%s/%s: %s (at byte %zu)", l->d->shown,
	    file, why, at);
	l->damaged = true;
	return -1;
}

static int
failed(const struct disk *d, const char *file, char *err, size_t errlen)
{
	snprintf(err, errlen, "%s/%s: %s", d->shown, file, strerror(errno));
	return -1;
}

static int
unreadable(struct loader *l, const char *file)
{
	l->damaged = errno == EIO || errno == EBADMSG || errno == EFBIG;
	return failed(l->d, file, l->err, l->errlen);
}

static char *
disk_read(const struct disk *d, const char *file, size_t max, size_t *len)
{
	char *path, *p;

	xasprintf(&path, "%s/%s", d->dir, file);
	p = file_read(path, max, len);
	free(path);
	return p;
}

static int
cmp_u64(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

static int
list_files(struct loader *l)
{
	unsigned long long a, b;
	struct dirent *de;
	DIR *dir;
	int fd, n, rc;

	fd = openat(l->d->files.dirfd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd == -1 || (dir = fdopendir(fd)) == NULL) {
		if (fd != -1)
			close(fd);
		return failed(l->d, ".", l->err, l->errlen);
	}
	while (errno = 0, (de = readdir(dir)) != NULL) {
		n = 0;
		if (!l->d->looks && strncmp(de->d_name, DISK_TEMP,
		    strlen(DISK_TEMP)) == 0)
			(void)unlinkat(l->d->files.dirfd, de->d_name, 0);
		if (sscanf(de->d_name, "log-%16llx%n", &a, &n) == 1 &&
		    de->d_name[n] == '\0') {
			l->first = xreallocarray(l->first, l->nfirst + 1,
			    sizeof(*l->first));
			l->first[l->nfirst++] = a;
		} else if (sscanf(de->d_name, "snap-%16llx-%llx%n", &a, &b,
		    &n) == 2 && de->d_name[n] == '\0' && (a > l->snap_index ||
		    (a == l->snap_index && b > l->snap_term))) {
			l->snap_index = a;
			l->snap_term = b;
		}
	}
	rc = errno == 0 ? 0 : failed(l->d, ".", l->err, l->errlen);
	closedir(dir);
	if (l->nfirst > 0)
		qsort(l->first, l->nfirst, sizeof(*l->first), cmp_u64);
	return rc;
}

static int
load_meta(struct loader *l)
{
	struct disk_found *f = l->found;
	size_t len;
	char *p;

	if ((p = disk_read(l->d, "meta", META_MARKED_LEN, &len)) == NULL) {
		if (errno != ENOENT)
			return unreadable(l, "meta");
		if (l->nfirst > 0 || l->snap_index > 0)
			return damaged(l, "meta", 0,
			    "the file is missing, but a log exists");
		return 0;
	}
	f->has_meta = l->d->files.has_meta = true;
	if (log_meta_decode((uint8_t *)p, len, &f->meta) == -1) {
		free(p);
		return damaged(l, "meta", 0, "the file is corrupt");
	}
	free(p);
	l->d->meta = f->meta;
	if (f->meta.minimum > DISCO_LEVEL) {
		snprintf(l->err, l->errlen, "%s: the data needs disco %s or "
		    "later, and this is " DISCO_VERSION "; start that version, "
		    "and run \"discoctl operator downgrade\"", l->d->shown,
		    version_of_level(f->meta.minimum).text);
		return -1;
	}
	if ((f->meta.flags & META_HAS_LOG) != 0 && l->nfirst == 0)
		return damaged(l, "meta", 0,
		    "the log that this file refers to is missing");
	return 0;
}

static int
load_snapshot(struct loader *l)
{
	struct disk_found *f = l->found;
	char *name = l->d->files.snapshot;
	size_t len;

	if (l->snap_index == 0)
		return 0;
	disk_snapshot_name(name, DISK_NAME_MAX, l->snap_index, l->snap_term);
	f->snapshot_file = disk_read(l->d, name, SNAPSHOT_READ_MAX, &len);
	if (f->snapshot_file == NULL)
		return unreadable(l, name);
	if (log_snapshot_decode((uint8_t *)f->snapshot_file, len,
	    &f->snapshot) == -1 || f->snapshot.index != l->snap_index)
		return damaged(l, name, 0, "the file is corrupt");
	f->has_snapshot = true;
	l->d->files.snapshot_size = len;
	return 0;
}

void
disk_found_add(struct disk_found *f, const struct log_entry *e)
{
	struct log_entry *x;

	/* A newer leader's entries replace what was there. */
	while (f->n > 0 && f->entry[f->n - 1].index >= e->index)
		free((void *)(uintptr_t)f->entry[--f->n].p);
	if ((f->n & (f->n - 1)) == 0)
		f->entry = xreallocarray(f->entry, f->n == 0 ? 1 : f->n * 2,
		    sizeof(*f->entry));
	x = &f->entry[f->n++];
	*x = *e;
	x->p = memcpy(xmalloc(e->len + 1), e->p, e->len);
}

static void
load_entry(const struct log_entry *e, void *arg)
{
	struct loader *l = arg;

	l->next = e->index + 1;
	if (e->index < l->base)
		return;
	l->d->log_bytes += e->len;
	disk_found_add(l->found, e);
}

/*
 * After a crash, the last record may exist only in the page cache, where a
 * failed sync leaves it marked clean.  Keeps a copy, to write it again.  Every
 * earlier record was synced before its successor was written.
 */
static void
keep_tail(struct log_files *f, const uint8_t *p, size_t good)
{
	size_t at = log_last_frame(p, good);

	f->tail_len = good - at;
	f->tail = memcpy(xmalloc(f->tail_len + 1), p + at, f->tail_len);
}

static int
load_segment(struct loader *l, size_t i)
{
	struct log_files *f = &l->d->files;
	bool last = i + 1 == l->nfirst;
	enum log_result res;
	const char *why;
	char name[64];
	size_t len, good;
	uint8_t *p;

	disk_segment_name(name, sizeof(name), l->first[i]);
	if ((p = (uint8_t *)disk_read(l->d, name, SEGMENT_READ_MAX,
	    &len)) == NULL)
		return unreadable(l, name);
	/* Records that the snapshot covers need not be there. */
	if (l->first[i] > l->next && l->first[i] > l->base) {
		free(p);
		return damaged(l, name, 0, "earlier records are missing");
	}
	l->next = l->first[i];
	res = log_scan(p, len, l->first[i], last, load_entry, l, &good, &why);
	if (last && f->suspect)
		keep_tail(f, p, good);
	free(p);
	/* After an orderly stop no write can be torn: it is damage. */
	if (res == LOG_DAMAGED ||
	    (res == LOG_TORN && l->found->meta.last != 0))
		return damaged(l, name, good, why);
	if (res == LOG_TORN && good > 0)
		l->found->cut = len - good;
	f->seg = xreallocarray(f->seg, f->nseg + 1, sizeof(*f->seg));
	f->seg[f->nseg++] = (struct segment){ l->first[i], good, false };
	return 0;
}

/*
 * Drops the entries behind a snapshot that another server sent, if a crash came
 * before the old log was removed: those are of an older term.
 */
static void
drop_stale(struct loader *l)
{
	struct disk_found *f = l->found;

	if (!f->has_snapshot || f->n == 0 ||
	    f->entry[0].term >= f->snapshot.term)
		return;
	while (f->n > 0)
		free((void *)(uintptr_t)f->entry[--f->n].p);
}

/* The log was cut where a record ends, or lacks its last file. */
static int
lost_end(struct loader *l)
{
	char name[64], why[128];

	disk_segment_name(name, sizeof(name),
	    l->nfirst > 0 ? l->first[l->nfirst - 1] : l->next);
	snprintf(why, sizeof(why), "records %llu to %llu existed when the "
	    "server stopped, but are now missing", (unsigned long long)l->next,
	    (unsigned long long)l->found->meta.last);
	return damaged(l, name, 0, why);
}

static int
load(struct loader *l)
{
	size_t i;

	if (list_files(l) == -1 || load_meta(l) == -1 ||
	    load_snapshot(l) == -1)
		return -1;
	l->d->files.suspect = l->found->meta.last == 0;
	l->base = l->snap_index + 1;
	l->next = l->base;
	for (i = 0; i < l->nfirst; i++)
		if (load_segment(l, i) == -1)
			return -1;
	if (l->next <= l->found->meta.last)
		return lost_end(l);
	drop_stale(l);
	l->d->files.next = l->next;
	l->d->queued = l->base + l->found->n;
	return 0;
}

static struct disk *
open_disk(const char *dir, const char *shown, bool looks,
    struct disk_found *found, char *err, size_t errlen)
{
	struct loader l;
	struct disk *d;
	int rc;

	memset(found, 0, sizeof(*found));
	d = xcalloc(1, sizeof(*d));
	d->files.dirfd = d->files.segfd = -1;
	d->files.reserve_due = true;
	xasprintf(&d->files.meta_path, "%s/meta", dir);
	d->dir = xstrdup(dir);
	d->shown = xstrdup(shown);
	d->looks = looks;
	TAILQ_INIT(&d->frames);
	wb_init(&d->step.meta, 0);
	if (str_empty(dir))
		return d;

	memset(&l, 0, sizeof(l));
	l.d = d;
	l.found = found;
	l.err = err;
	l.errlen = errlen;
	/* dir_make() syncs the parent, so a new directory survives a crash. */
	if (!looks && dir_make(dir, 0700) == -1)
		rc = failed(d, "", err, errlen);
	else if ((d->files.dirfd = open(dir, O_RDONLY | O_DIRECTORY |
	    O_CLOEXEC)) == -1)
		rc = failed(d, "", err, errlen);
	else
		rc = load(&l);
	free(l.first);
	if (rc == -1) {
		disk_found_clear(found);
		found->damaged = l.damaged;
		disk_close(d);
		return NULL;
	}
	return d;
}

struct disk *
disk_open(const char *dir, const char *shown, struct disk_found *found,
    char *err, size_t errlen)
{
	return open_disk(dir, shown, false, found, err, errlen);
}

struct disk *
disk_look(const char *dir, const char *shown, struct disk_found *found,
    char *err, size_t errlen)
{
	return open_disk(dir, shown, true, found, err, errlen);
}

void
disk_found_clear(struct disk_found *f)
{
	size_t i;

	for (i = 0; i < f->n; i++)
		free((void *)(uintptr_t)f->entry[i].p);
	free(f->entry);
	free(f->snapshot_file);
	memset(f, 0, sizeof(*f));
}
