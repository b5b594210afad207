/*
 * See import.h.  The process that reads sends the state, or why there is none,
 * down a pipe:
 *
 *	index u64, a consul_summary, and then the store's records or an export
 */
#include "catalogd/server/snapshot/import.h"

#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "catalogd/server/follower/copy_disk.h"
#include "catalogd/server/ca/ca_trial.h"
#include "catalogd/server/snapshot/import_int.h"
#include "catalogd/server/raft/fork_worker.h"
#include "common/schema/walk.h"
#include "common/snapshot/archive.h"
#include "common/base/log.h"
#include "common/privsep/sandbox.h"
#include "common/base/util.h"
#include "common/takeover/adopt_features.h"
#include "common/takeover/fence.h"
#include "common/takeover/loss.h"

#define CHUNK		65536
#define FILES		(3 + 2 * ORIGIN_SNAPSHOTS + WAL_SEGMENTS_MAX)
#define HEAD_MAX	(1u << 20)	/* the index and the summary */

struct origin {
	char			*path;
	bool			 found;
	struct origin_files	 files;
	char			 error[1024];
	struct wbuf		 bytes;		/* as they came */
	int			 copy_dir;	/* of a follower, or -1 */
	bool			 summary_only, export;
	struct consul_summary	 summary;
	struct replica_state	 state;
};

static const struct sandbox_role reader_role = { .name = "catalogd reader" };

/* ---- opening ---- */

static void __attribute__((format(printf, 2, 3)))
fail(struct origin *o, const char *fmt, ...)
{
	va_list	ap;

	if (o->error[0] != '\0')
		return;
	va_start(ap, fmt);
	(void)vsnprintf(o->error, sizeof(o->error), fmt, ap);
	va_end(ap);
}

static int
open_in(int dir, const char *name)
{
	return openat(dir, name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
}

static int
cmp_snapshot(const void *a, const void *b)
{
	const struct origin_snapshot	*x = a, *y = b;

	if (x->term != y->term)
		return x->term > y->term ? -1 : 1;
	if (x->index != y->index)
		return x->index > y->index ? -1 : 1;
	return x->ms > y->ms ? -1 : x->ms < y->ms;
}

/* Notes a snapshot by its name; one that was not finished has another. */
static void
note_snapshot(struct origin_files *f, const char *name)
{
	unsigned long long	 term, index, ms;
	struct origin_snapshot	 x = { .meta = -1, .state = -1 };
	int			 n = 0;

	if (sscanf(name, "%llu-%llu-%llu%n", &term, &index, &ms, &n) != 3 ||
	    name[n] != '\0' || (size_t)n >= sizeof(x.name))
		return;
	memcpy(x.name, name, (size_t)n);
	x.term = term;
	x.index = index;
	x.ms = ms;
	if (f->nsnapshots == ORIGIN_SNAPSHOTS) {
		if (cmp_snapshot(&x, &f->snapshot[f->nsnapshots - 1]) > 0)
			return;
		f->nsnapshots--;
	}
	f->snapshot[f->nsnapshots++] = x;
	qsort(f->snapshot, f->nsnapshots, sizeof(x), cmp_snapshot);
}

static void
open_snapshots(struct origin *o, int raft)
{
	struct origin_snapshot	*x;
	struct dirent		*e;
	int			 fd, sub;
	size_t			 i;
	DIR			*d;

	if ((fd = open_in(raft, "snapshots")) == -1 ||
	    (d = fdopendir(fd)) == NULL) {
		if (fd != -1)
			close(fd);
		return;
	}
	while ((e = readdir(d)) != NULL)
		note_snapshot(&o->files, e->d_name);
	for (i = 0; i < o->files.nsnapshots; i++) {
		x = &o->files.snapshot[i];
		if ((sub = open_in(fd, x->name)) == -1 ||
		    (x->meta = open_in(sub, "meta.json")) == -1 ||
		    (x->state = open_in(sub, "state.bin")) == -1)
			fail(o, "raft/snapshots/%s: %s", x->name,
			    strerror(errno));
		if (sub != -1)
			close(sub);
	}
	closedir(d);
}

static void
open_segments(struct origin *o, int raft)
{
	struct origin_files	*f = &o->files;
	struct origin_segment	*x;
	struct dirent		*e;
	int			 fd;
	DIR			*d;

	if ((fd = open_in(raft, "wal")) == -1 || (d = fdopendir(fd)) == NULL) {
		fail(o, "raft/wal: %s", strerror(errno));
		if (fd != -1)
			close(fd);
		return;
	}
	while ((e = readdir(d)) != NULL) {
		if (strlen(e->d_name) != WAL_NAME_SIZE - 1)
			continue;
		x = &f->segment[f->nsegments];
		if (f->nsegments == WAL_SEGMENTS_MAX)
			fail(o, "raft/wal has more than %d segments; restore a "
			    "snapshot of Consul instead", WAL_SEGMENTS_MAX);
		else if ((x->fd = open_in(fd, e->d_name)) == -1)
			fail(o, "raft/wal/%s: %s", e->d_name, strerror(errno));
		else {
			memcpy(x->name, e->d_name, WAL_NAME_SIZE);
			f->nsegments++;
		}
	}
	closedir(d);
}

/*
 * Consul locks its log while it runs.  The lock is held until it is read, so
 * that it does not start meanwhile.  Like Consul, this prefers raft.db.
 */
static void
open_consul(struct origin *o, int dir)
{
	int	raft = open_in(dir, "raft");

	if (raft != -1)
		o->files.log = open_in(raft, "raft.db");
	if (raft != -1 && o->files.log == -1 && errno == ENOENT &&
	    faccessat(raft, "wal", F_OK, 0) == 0) {
		o->files.wal = true;
		o->files.log = open_in(raft, "wal/wal-meta.db");
	}
	if (o->files.log == -1)
		fail(o, "not the data directory of a Consul server: "
		    "raft/%s: %s", o->files.wal ? "wal/wal-meta.db" : "raft.db",
		    strerror(errno));
	else if (flock(o->files.log, LOCK_SH | LOCK_NB) == -1 &&
	    errno == EWOULDBLOCK)
		fail(o, "Consul is still using this directory; stop it first");
	else {
		open_snapshots(o, raft);
		if (o->files.wal)
			open_segments(o, raft);
	}
	if (raft != -1)
		close(raft);
}

/* The directory may be a follower's copy, or have one beside Consul's files. */
static void
open_directory(struct origin *o, int dir)
{
	bool	is_copy = faccessat(dir, "meta", F_OK, 0) == 0;

	if (!o->found)
		o->copy_dir = open_in(dir, is_copy ? "." : FOLLOWER_PATH);
	if (o->copy_dir == -1 || faccessat(dir, "raft", F_OK, 0) == 0)
		open_consul(o, dir);
}

struct origin *
origin_open(const char *path, bool found)
{
	struct origin	*o = xcalloc(1, sizeof(*o));
	struct stat	 st;
	int		 fd;

	o->path = xstrdup(path);
	o->found = found;
	wb_init(&o->bytes, 0);
	o->files.archive = o->files.log = o->copy_dir = -1;
	fd = open_in(AT_FDCWD, path);
	if (fd == -1 || fstat(fd, &st) == -1)
		fail(o, "%s", strerror(errno));
	else if (S_ISDIR(st.st_mode)) {
		open_directory(o, fd);
		close(fd);
	} else
		o->files.archive = fd;
	return o;
}

struct origin *
origin_open_to_copy(const char *path)
{
	struct origin	*o = origin_open(path, true);

	o->export = true;
	return o;
}

/* Its open files, and the number of them. */
static size_t
list_files(const struct origin *o, int *fd)
{
	const struct origin_files	*f = &o->files;
	size_t				 i, n = 0;

	if (o->copy_dir != -1)
		fd[n++] = o->copy_dir;
	if (f->archive != -1)
		fd[n++] = f->archive;
	if (f->log != -1)
		fd[n++] = f->log;
	for (i = 0; i < f->nsegments; i++)
		fd[n++] = f->segment[i].fd;
	for (i = 0; i < f->nsnapshots; i++) {
		if (f->snapshot[i].meta != -1)
			fd[n++] = f->snapshot[i].meta;
		if (f->snapshot[i].state != -1)
			fd[n++] = f->snapshot[i].state;
	}
	return n;
}

void
origin_free(struct origin *o)
{
	int	fd[FILES];
	size_t	n;

	if (o == NULL)
		return;
	for (n = list_files(o, fd); n > 0; n--)
		close(fd[n - 1]);
	wb_free(&o->bytes);
	schema_clear(&consul_summary_schema, &o->summary);
	free(o->path);
	free(o);
}

/* ---- in the process that reads ---- */

static void
send_all(int fd, const void *bytes, size_t n)
{
	const uint8_t	*p = bytes;
	ssize_t		 k;

	for (; n > 0; p += k, n -= (size_t)k)
		if ((k = write(fd, p, n)) <= 0)
			_exit(1);
}

static bool
note_provider(const struct acl_auth_method *method, void *arg)
{
	struct strs	*urls = arg;
	struct json	*config = any_to_tree(&method->config);

	for (const struct json *j = config != NULL ? config->child : NULL;
	    j != NULL && j->key != NULL; j = j->next)
		if (j->type == JSON_STRING && !str_empty(j->str) &&
		    (strcasecmp(j->key, "OIDCDiscoveryURL") == 0 ||
		    strcasecmp(j->key, "JWKSURL") == 0 ||
		    strcasecmp(j->key, "Host") == 0))
			strs_add(urls, j->str);
	json_free(config);
	return true;
}

/* The state is a dump of the store. */
static void
note_features(struct consul_summary *sum, const struct store *store,
    const struct wbuf *state)
{
	size_t	count[ADOPT_FEATURES];

	ca_trial(store, sum);
	store_each_acl_auth_method(store, note_provider, &sum->providers);
	if (adopt_count_features(state->p, state->len, NULL, count) == -1) {
		loss_add(sum, LOSS_UNCHECKED, "A record could not be checked.");
		return;
	}
	for (size_t i = 0; i < ADOPT_FEATURES; i++)
		if (count[i] > 0)
			loss_add(sum, adopt_features[i].kind, "%s (%zu): %s",
			    adopt_features[i].name, count[i],
			    adopt_features[i].effect);
}

void
origin_try(const struct consul_copy *copy, struct consul_summary *sum)
{
	const struct origin_files	 files = { .log = -1, .copy = copy };
	struct store			*store;
	struct wbuf			 w;
	char				 err[512];

	if (origin_load(&files, &store, sum, err, sizeof(err)) == 0) {
		str_set(&sum->error, err);
		return;
	}
	wb_init(&w, 0);
	store_dump(store, &w);
	note_features(sum, store, &w);
	wb_free(&w);
}

/* Returns 0, or -1 with a message in err. */
static int
read_copy(struct origin *o, struct consul_copy *copy, char *err, size_t errlen)
{
	if (o->copy_dir == -1)
		return 0;
	o->files.copy = copy;
	if (fchdir(o->copy_dir) == 0)
		return copy_disk_look(".", FOLLOWER_PATH, copy, err, errlen);
	(void)snprintf(err, errlen, FOLLOWER_PATH ": %s", strerror(errno));
	return -1;
}

static _Noreturn void
reader(struct origin *o, int out, bool sandbox)
{
	struct consul_summary	 sum = { 0 };
	struct consul_copy	 copy;
	struct store		*store;
	uint64_t		 index = 0;
	struct wbuf		 head, w;
	char			 err[512];

	wb_init(&head, 0);
	wb_init(&w, 0);
	o->files.export = o->export ? &w : NULL;
	if (read_copy(o, &copy, err, sizeof(err)) == 0 &&
	    (sandbox_syscalls(&reader_role, err, sizeof(err)) == 0 || !sandbox))
		index = origin_load(&o->files, &store, &sum, err, sizeof(err));
	if (index == 0)
		str_set(&sum.error, err);
	else if (!o->export)
		store_dump(store, &w);
	if (index != 0 && o->summary_only) {
		note_features(&sum, store, &w);
		wb_reset(&w);
	}
	wb_u64(&head, index);
	schema_encode(&consul_summary_schema, &sum, &head);
	send_all(out, head.p, head.len);
	send_all(out, w.p, w.len);
	_exit(0);
}

/* ---- in catalogd ---- */

static int
receive(struct origin *o, int fd)
{
	uint8_t	buf[CHUNK];
	ssize_t	n;

	while ((n = read(fd, buf, sizeof(buf))) != 0) {
		if (n == -1 && errno == EINTR)
			continue;
		if (n == -1)
			return -1;
		wb_bytes(&o->bytes, buf, (size_t)n);
		if (o->bytes.len > HEAD_MAX + (size_t)ARCHIVE_STATE_MAX) {
			errno = EFBIG;
			return -1;
		}
	}
	return 0;
}

static void
understand(struct origin *o, int status)
{
	struct rbuf	 r;
	size_t		 head;

	rb_init(&r, o->bytes.p, o->bytes.len);
	o->state.index = rb_u64(&r);
	if (schema_decode(&consul_summary_schema, &r, &o->summary) == -1 ||
	    status != 0)
		fail(o, "the reader process ended with %s %d",
		    WIFSIGNALED(status) ? "signal" : "status",
		    WIFSIGNALED(status) ? WTERMSIG(status) :
		    WEXITSTATUS(status));
	else if (o->state.index == 0)
		fail(o, "%s", str_or(o->summary.error, "there is no state"));
	else {
		head = o->bytes.len - r.n;
		if (!o->export)
			store_dump_restore_mark(RESTORE_MARK_IMPORT, &o->bytes);
		o->state.p = o->bytes.p + head;
		o->state.len = o->bytes.len - head;
	}
}

static int
cmp_int(const void *a, const void *b)
{
	return *(const int *)a - *(const int *)b;
}

void
origin_read(struct origin *o, bool sandbox)
{
	int	fds[2], keep[FILES + 2], status = 0;
	size_t	n;
	pid_t	pid;

	if (o->error[0] != '\0')
		return;
	if (pipe2(fds, O_CLOEXEC) == -1) {
		fail(o, "cannot create a pipe: %s", strerror(errno));
		return;
	}
	n = list_files(o, keep);
	keep[n++] = fds[1];
	keep[n++] = log_fileno();
	qsort(keep, n, sizeof(keep[0]), cmp_int);
	if ((pid = fork_alone(keep, n)) == 0)
		reader(o, fds[1], sandbox);
	close(fds[1]);
	if (pid == -1 || receive(o, fds[0]) == -1)
		fail(o, "cannot read the data: %s", strerror(errno));
	close(fds[0]);
	if (pid != -1)
		status = wait_alone(pid);
	if (o->error[0] == '\0')
		understand(o, status);
}

void
origin_summarize(struct origin *o, struct consul_summary *sum)
{
	o->summary_only = true;
	origin_read(o, false);
	schema_copy(&consul_summary_schema, sum, &o->summary);
	str_set(&sum->error, o->error);
}

const struct replica_state *
origin_state(const struct origin *o, const char *node_id, char *err,
    size_t errlen)
{
	if (o->error[0] != '\0')
		(void)snprintf(err, errlen, "%s: %s: %s", o->found ?
		    "data_dir" : "restore", o->path, o->error);
	else if (o->found && !tail_votes_alone(&o->summary.tail, node_id))
		(void)snprintf(err, errlen, "data_dir: %s belonged to one of "
		    "several Consul servers; use -standby to wait while other "
		    "servers still run Consul, and on the last server use "
		    "-restore %s to import its data", o->path, o->path);
	else
		return &o->state;
	return NULL;
}

const char *
origin_doubts(const struct origin *o)
{
	return o->summary.doubts;
}

int
origin_copy(const struct origin *o, struct consul_copy *copy, char *err,
    size_t errlen)
{
	const struct consul_summary	*sum = &o->summary;

	if (o->error[0] != '\0' ||
	    origin_parse_export(o->state.p, o->state.len, copy) == -1 ||
	    copy->tail.index != sum->tail.index) {
		(void)snprintf(err, errlen, "data_dir: %s: %s", o->path,
		    str_or(o->error, "Consul's log has an entry that is too "
		    "large or invalid"));
		return -1;
	}
	copy->term = sum->current_term > sum->tail.term ? sum->current_term :
	    sum->tail.term;
	copy->vote = COPY_VOTE_UNKNOWN;
	copy->origin = copy_origin(sum);
	return 0;
}
