/*
 * What a Consul server starts from, in its data directory:
 *
 *	node-id				who it is; that has to be there
 *	raft/snapshots/1-INDEX-MS/
 *		meta.json		index, the servers that vote, a checksum
 *		state.bin		the state, as in a backup
 *
 * Without a log behind the snapshot the server takes the voters from it.  The one
 * that is to lead finds itself alone there, and leads at once; others join by
 * gossip.  One that is to follow finds those that it knew, and not itself: it has
 * answers from its first moment on, and waits to be added.
 *
 * Terms begin with 1 again, and so must the snapshot's, or a follower that has
 * nothing but the snapshot would seem to be ahead of those that have the log
 * after it.
 *
 * All of it is made under another name, and becomes raft/ when it is complete;
 * what was there before stays, as raft.1 and so on.
 *
 * The log of a stopped disco server is renamed too, or the next switch would
 * continue with that outdated state.  The fence against Consul is removed last.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/crc64.h"
#include "common/codec/json.h"
#include "common/codec/msgpack.h"
#include "common/types/rpc.h"
#include "common/base/duration.h"
#include "common/base/charset.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "common/takeover/fence.h"
#include "common/takeover/unused_virtual.h"
#include "discoctl/cmd/snapshot_consul.h"

#define TERM	1
#define REGISTRATION 0		/* the type of such a record */
#define KEEP_MAX 1000		/* of raft.1, raft.2, ... */

/* One data directory being filled. */
struct work {
	const char		*dir;
	char			*raft, *made;	/* DIR/raft, and before it is */
	char			 id[37];	/* the server's */
	char			*fence;		/* NULL if there is none */
	int			 lock;		/* the lock on DIR, or -1 */
	bool			 retire;	/* disco's log is renamed. */
	const char		*address;
	bool			 follow;
	struct strmap		 servers;	/* ID: "10.0.0.2:8300" */
	struct stat		 owner;		/* of DIR: all is theirs */
};

static int
failed(const char *path)
{
	fprintf(stderr, "%s: %s\n", path, strerror(errno));
	return -1;
}

/* ---- who the server is ---- */

static int
find_id(struct work *w)
{
	char	*path, *text;

	xasprintf(&path, "%s/node-id", w->dir);
	text = text_read(path, 256, NULL, NULL);
	if (text == NULL) {
		(void)failed(path);
		fprintf(stderr, "Copy the node-id file from the server's "
		    "previous data directory.\n");
	} else {
		text[strcspn(text, " \r\n")] = '\0';
		if (uuid_valid(text))
			memcpy(w->id, text, sizeof(w->id));
		else
			fprintf(stderr,
			    "%s: the file does not contain a valid node ID\n",
			    path);
	}
	free(text);
	free(path);
	return w->id[0] != '\0' ? 0 : -1;
}

/* The catalog has each of them as a service.  Other records can precede it. */
static void
find_servers(struct work *w, const uint8_t *state, size_t len)
{
	struct register_request	q;
	const char		*host;
	struct rbuf		r;
	struct str_pair		*p;

	rb_init(&r, state, len);
	mp_skip(&r);			/* the header */
	while (rb_ok(&r) && r.n > 0) {
		if (rb_u8(&r) != REGISTRATION) {
			mp_skip(&r);
			continue;
		}
		if (schema_decode(&register_request_schema, &r, &q) == -1)
			return;
		if (q.service != NULL && !str_empty(q.id) &&
		    strcmp(str_or(q.service->service, ""), "consul") == 0) {
			host = str_or(q.service->address, str_or(q.address,
			    ""));
			p = VEC_ADD(&w->servers);
			p->key = xstrdup(q.id);
			xasprintf(&p->val, strchr(host, ':') != NULL ?
			    "[%s]:%lld" : "%s:%lld", host,
			    (long long)q.service->port);
		}
		schema_clear(&register_request_schema, &q);
	}
}

static int
find_address(struct work *w)
{
	struct sockaddr_storage	ss;
	size_t			i;

	for (i = 0; w->address == NULL && i < w->servers.n; i++)
		if (strcmp(w->servers.item[i].key, w->id) == 0)
			w->address = w->servers.item[i].val;
	if (w->address == NULL) {
		fprintf(stderr, "Server %s is not in the snapshot; specify its "
		    "address with -address\n", w->id);
		return -1;
	}
	if (addr_parse(w->address, 0, &ss) == -1 || addr_port(&ss) == 0) {
		fprintf(stderr, "Invalid address \"%s\": expected an IP "
		    "address and a port, such as 10.0.0.2:8300\n", w->address);
		return -1;
	}
	return 0;
}

/* A Consul that runs has its log locked. */
static int
in_use(const struct work *w)
{
	char	*path;
	int	 fd, rc = 0;

	xasprintf(&path, "%s/raft.db", w->raft);
	if (access(path, F_OK) == -1) {
		free(path);
		xasprintf(&path, "%s/wal/wal-meta.db", w->raft);
	}
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd != -1 && flock(fd, LOCK_SH | LOCK_NB) == -1 &&
	    errno == EWOULDBLOCK) {
		fprintf(stderr,
		    "%s: the directory is in use; stop Consul first\n", w->dir);
		rc = -1;
	}
	if (fd != -1)
		close(fd);
	free(path);
	return rc;
}

/* Decides whether disco's log is renamed, and then keeps disco from running. */
static int
lock_disco_out(struct work *w)
{
	w->fence = fence_path(w->dir);
	if (access(w->fence, F_OK) == -1)
		str_set(&w->fence, NULL);
	if ((w->lock = open(w->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) == -1)
		return failed(w->dir);
	w->retire = flock(w->lock, LOCK_EX | LOCK_NB) == 0 ||
	    errno != EWOULDBLOCK;
	if (w->retire || w->fence == NULL)
		return 0;
	fprintf(stderr, "%s: the directory is in use; stop disco first\n",
	    w->dir);
	return -1;
}

/* ---- the files ---- */

static void
put_voter(struct jw *jw, const char *id, const char *address)
{
	jw_obj(jw);
	jw_key(jw, "Suffrage");
	jw_int(jw, 0);
	jw_key(jw, "ID");
	jw_str(jw, id);
	jw_key(jw, "Address");
	jw_str(jw, address);
	jw_end_obj(jw);
}

static void
put_voters(struct jw *jw, const struct work *w)
{
	size_t	i;

	if (!w->follow)
		put_voter(jw, w->id, w->address);
	for (i = 0; w->follow && i < w->servers.n; i++)
		if (strcmp(w->servers.item[i].key, w->id) != 0)
			put_voter(jw, w->servers.item[i].key,
			    w->servers.item[i].val);
}

static char *
meta_text(const struct work *w, const struct archive_meta *m, const char *name,
    const uint8_t *state, size_t len)
{
	struct jw	*jw = jw_new(false);
	uint64_t	 crc = crc64_ecma(state, len);
	uint8_t		 sum[8];
	size_t		 i, n;
	char		*text;

	for (i = 0; i < sizeof(sum); i++)
		sum[i] = (uint8_t)(crc >> (56 - 8 * i));
	text = base64_text(sum, sizeof(sum));
	jw_obj(jw);
	jw_key(jw, "Version");
	jw_int(jw, 1);
	jw_key(jw, "ID");
	jw_str(jw, name);
	jw_key(jw, "Index");
	jw_uint(jw, m->index);
	jw_key(jw, "Term");
	jw_uint(jw, TERM);
	jw_key(jw, "Configuration");
	jw_obj(jw);
	jw_key(jw, "Servers");
	jw_arr(jw);
	put_voters(jw, w);
	jw_end_arr(jw);
	jw_end_obj(jw);
	jw_key(jw, "ConfigurationIndex");
	jw_uint(jw, m->index);
	jw_key(jw, "Size");
	jw_uint(jw, len);
	jw_key(jw, "CRC");
	jw_str(jw, text);
	jw_end_obj(jw);
	free(text);
	text = xstrdup(jw_text(jw, &n));
	jw_free(jw);
	return text;
}

/* Makes a directory, or with bytes a file, and gives it to DIR's owner. */
static int
make(const struct work *w, const char *path, const void *bytes, size_t len)
{
	int	rc;

	rc = bytes == NULL ? mkdir(path, 0755) :
	    file_write_atomic(path, bytes, len, 0600);
	if (rc == -1 || (geteuid() == 0 &&
	    lchown(path, w->owner.st_uid, w->owner.st_gid) == -1))
		return failed(path);
	return 0;
}

static int
make_files(const struct work *w, const struct archive_meta *m,
    const uint8_t *state, size_t len)
{
	struct timespec	now;
	char		name[64], *dirs, *dir, *file[2], *meta;
	int		rc;

	clock_gettime(CLOCK_REALTIME, &now);
	(void)snprintf(name, sizeof(name), "%d-%llu-%lld", TERM,
	    (unsigned long long)m->index, (long long)now.tv_sec * 1000 +
	    now.tv_nsec / NS_PER_MS);
	meta = meta_text(w, m, name, state, len);
	xasprintf(&dirs, "%s/snapshots", w->made);
	xasprintf(&dir, "%s/%s", dirs, name);
	xasprintf(&file[0], "%s/state.bin", dir);
	xasprintf(&file[1], "%s/meta.json", dir);
	rc = make(w, w->made, NULL, 0) == -1 || make(w, dirs, NULL, 0) == -1 ||
	    make(w, dir, NULL, 0) == -1 ||
	    make(w, file[0], state, len) == -1 ||
	    make(w, file[1], meta, strlen(meta)) == -1 ? -1 : 0;
	if (rc == -1) {		/* as far as it came */
		(void)unlink(file[0]);
		(void)unlink(file[1]);
		(void)rmdir(dir);
		(void)rmdir(dirs);
		(void)rmdir(w->made);
	}
	free(file[1]);
	free(file[0]);
	free(dir);
	free(dirs);
	free(meta);
	return rc;
}

/* Its new name in *kept, or NULL: there was none. */
static int
keep_old(const char *path, char **kept)
{
	struct stat	st;
	unsigned	i;

	*kept = NULL;
	if (lstat(path, &st) == -1)
		return errno == ENOENT ? 0 : failed(path);
	for (i = 1; i < KEEP_MAX; i++) {
		xasprintf(kept, "%s.%u", path, i);
		if (lstat(*kept, &st) == -1 && errno == ENOENT &&
		    rename(path, *kept) == 0)
			return 0;
		free(*kept);
	}
	*kept = NULL;
	errno = EEXIST;
	return failed(path);
}

static int
put_in_place(const struct work *w)
{
	char	*kept;
	int	 rc;

	if (keep_old(w->raft, &kept) == -1)
		return -1;
	if ((rc = rename(w->made, w->raft)) == -1) {
		(void)failed(w->raft);
		if (kept != NULL)
			(void)!rename(kept, w->raft);
	} else if (kept != NULL)
		printf("Moved %s to %s.\n", w->raft, kept);
	free(kept);
	return rc;
}

static int
retire_log(const struct work *w, const char *name)
{
	char	*log, *kept = NULL;
	int	 rc;

	xasprintf(&log, "%s/%s", w->dir, name);
	if ((rc = keep_old(log, &kept)) == 0 && kept != NULL) {
		printf("Moved %s to %s.\n", log, kept);
		if (file_sync_dir_of(kept) == -1)
			rc = failed(kept);
	}
	free(kept);
	free(log);
	return rc;
}

static int
retire_disco(const struct work *w)
{
	if (!w->retire)
		return 0;
	if (retire_log(w, "catalog/raft") == -1 ||
	    retire_log(w, FOLLOWER_PATH) == -1)
		return -1;
	if (w->fence != NULL &&
	    (file_sync_dir_of(w->raft) == -1 || file_remove(w->fence) == -1))
		return failed(w->fence);
	return 0;
}

int
consul_dir_make(const char *dir, const struct archive_meta *m,
    const char *address, bool follow, const uint8_t *state, size_t len)
{
	struct work	 w = { .dir = dir, .address = address,
			     .follow = follow, .lock = -1 };
	struct wbuf	 reduced;
	char		 why[256];
	const char	*refusal;
	int		 rc = -1;

	if ((refusal = archive_meta_refusal(m, len, why, sizeof(why))) !=
	    NULL) {
		fprintf(stderr, "%s\n", refusal);
		return -1;
	}
	if (stat(dir, &w.owner) == -1)
		return failed(dir);
	xasprintf(&w.raft, "%s/raft", dir);
	xasprintf(&w.made, "%s/raft.new.%ld", dir, (long)getpid());
	wb_init(&reduced, 0);
	if (drop_unused_virtual(state, len, &reduced)) {
		state = reduced.p;
		len = reduced.len;
		puts("Left out the virtual addresses, which no sidecar uses.");
	}
	find_servers(&w, state, len);
	if (find_id(&w) == 0 && find_address(&w) == 0 && in_use(&w) == 0 &&
	    lock_disco_out(&w) == 0 && make_files(&w, m, state, len) == 0 &&
	    put_in_place(&w) == 0 && retire_disco(&w) == 0) {
		printf("Prepared %s at index %llu for server %s (%s).\n", dir,
		    (unsigned long long)m->index, w.id, w.address);
		rc = 0;
	}
	wb_free(&reduced);
	strmap_clear(&w.servers);
	if (w.lock != -1)
		close(w.lock);
	free(w.fence);
	free(w.made);
	free(w.raft);
	return rc;
}
