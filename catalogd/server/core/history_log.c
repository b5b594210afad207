/*
 * The history_log option.  See history_log.h.
 *
 *	new rows -> one batch -> the writer's thread -> the file or syslog
 *
 * One job runs at a time, and further rows wait in the store.  The writer is
 * separate from catalogd's, so a stalled output delays nothing else.
 *
 * A start replays the Raft log since its last snapshot.  The file raft/told
 * therefore holds the index of the last entry whose rows were written.  It is
 * removed with the Raft log, because the indexes of a new log begin at 1.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "catalogd/server/core/history_log.h"
#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/state.h"
#include "common/base/log.h"
#include "common/codec/json.h"
#include "common/net/writer.h"
#include "common/privsep/condition.h"

#define INDEX_TEXT	24	/* in digits, always as many */
#define AGAIN_MS	1000
#define BATCH_BYTES	(64u << 10)	/* or more, to finish an entry */
#define STOP_MS		1000	/* the rest is written after the next start */
#define NO_OUTPUT	ESTALE	/* there is none, or its file was removed */

struct batch_row {
	uint64_t	 index;
	size_t		 end;		/* offset in the batch's text */
};

struct told {
	struct server	*srv;		/* NULL after told_free() */
	struct writer	*writer;
	struct ev_timer	*again;		/* pending: it was tried just now */
	bool		 busy;		/* a job is queued or running */
	bool		 loaded;	/* index was read from raft/told */
	bool		 stuck;		/* a failure was logged */
	int		 new_fd;	/* for the next batch, or -1 */
	bool		 syslog;	/* of the newest descriptor */

	/* These belong to the writer's thread while busy is set. */
	char		*index_path;	/* NULL: no data directory */
	int		 index_fd;	/* or -1 */
	uint64_t	 index;		/* all rows up to it are written */
	int		 fd;		/* the output, or -1 */
	int		 old_fd;	/* to be closed, or -1 */
	struct wbuf	 text;
	struct batch_row *rows;
	size_t		 nrows;
	uint64_t	 batch_index;	/* index after a complete batch */
};

static void
close_fd(int *fd)
{
	if (*fd != -1)
		close(*fd);
	*fd = -1;
}

/* ---- the writer's thread ---- */

static int
load_index(void *arg)
{
	struct told	*t = arg;
	char		 text[INDEX_TEXT] = "";

	if (t->index_path == NULL)
		return 0;
	t->index_fd = open(t->index_path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (t->index_fd == -1)
		return errno;
	if (pread(t->index_fd, text, sizeof(text) - 1, 0) > 0)
		t->index = strtoull(text, NULL, 10);
	return 0;
}

static void
save_index(const struct told *t)
{
	char	text[INDEX_TEXT];
	int	n = snprintf(text, sizeof(text), "%020llu\n",
		    (unsigned long long)t->index);

	if (t->index_fd != -1)
		(void)!pwrite(t->index_fd, text, (size_t)n, 0);
}

/* Writes the whole line or nothing of it.  Returns 0 or an errno value. */
static int
write_line(int fd, const uint8_t *line, size_t len)
{
	ssize_t	n = write(fd, line, len);

	/* A row that is too long for syslog must not hold up the others. */
	if (n == (ssize_t)len || (n == -1 && errno == EMSGSIZE))
		return 0;
	if (n == -1)
		return errno;
	(void)!ftruncate(fd, lseek(fd, 0, SEEK_CUR) - n);
	return ENOSPC;
}

static int
write_batch(void *arg)
{
	struct told	*t = arg;
	struct stat	 st;
	size_t		 i, at = 0;
	int		 error = 0;

	close_fd(&t->old_fd);
	if (fstat(t->fd, &st) == -1 || st.st_nlink == 0)
		error = NO_OUTPUT;
	for (i = 0; i < t->nrows && error == 0; i++) {
		/* An entry counts as written when all of its rows are. */
		if (i > 0 && t->rows[i].index > t->rows[i - 1].index)
			t->index = t->rows[i - 1].index;
		error = write_line(t->fd, t->text.p + at, t->rows[i].end - at);
		at = t->rows[i].end;
	}
	if (error == 0)
		t->index = t->batch_index;
	else
		close_fd(&t->fd);
	save_index(t);
	return error;
}

/* ---- the loop ---- */

static void
on_again(void *arg)
{
	history_tell(arg);
}

static void
start_job(struct told *t, writer_work_fn *work, writer_done_fn *done)
{
	t->busy = true;
	if (writer_run(t->writer, work, done, t, 0) != 0)
		fatalx("history_log: the empty queue refused a job");
}

static void
end_job(struct told *t)
{
	t->busy = false;
	if (t->srv != NULL)
		history_tell(t->srv);
}

static void
on_loaded(void *arg, int error)
{
	struct told	*t = arg;

	if (error != 0)
		log_warnx("history_log: entries will be repeated after a "
		    "restart: cannot open raft/told: %s", strerror(error));
	t->loaded = true;
	end_job(t);
}

static void
on_written(void *arg, int error)
{
	struct told	*t = arg;

	wb_free(&t->text);
	free(t->rows);
	t->rows = NULL;
	t->nrows = 0;
	if (error == 0) {
		t->stuck = false;
		condition_clear(CONDITION_LOG_FAILING, "history_log");
	} else if (error != NO_OUTPUT && t->srv != NULL) {
		/* The reader of a FIFO may just be slow. */
		if (error != EAGAIN)
			condition_fail(CONDITION_LOG_FAILING, "history_log",
			    "Writing it failed with: %s", strerror(error));
		if (error != EAGAIN && !t->stuck) {
			log_warnx("history_log: cannot write: %s; will retry",
			    strerror(error));
			t->stuck = true;
		}
		ev_timer_set(t->again, AGAIN_MS);
	}
	end_job(t);
}

static bool
add_row(const struct history_row *r, void *arg)
{
	struct told	*t = arg;
	struct jw	*jw;
	const char	*text;
	size_t		 len;

	if (t->text.len >= BATCH_BYTES &&
	    r->index > t->rows[t->nrows - 1].index) {
		t->batch_index = t->rows[t->nrows - 1].index;
		return false;
	}
	jw = jw_new(false);
	schema_json_encode(&history_row_schema, r, jw);
	text = jw_text(jw, &len);
	if (t->syslog)
		wb_str(&t->text, "<30>disco: ");	/* daemon.info */
	wb_bytes(&t->text, text, len);
	if (!t->syslog)
		wb_u8(&t->text, '\n');
	jw_free(jw);
	t->rows = xreallocarray(t->rows, t->nrows + 1, sizeof(*t->rows));
	t->rows[t->nrows++] = (struct batch_row){ r->index, t->text.len };
	return true;
}

static void
start_batch(struct told *t)
{
	const struct store	*store = t->srv->store;

	if (t->new_fd != -1) {
		t->old_fd = t->fd;
		t->fd = t->new_fd;
		t->new_fd = -1;
	}
	wb_init(&t->text, 0);
	t->batch_index = store_history_index(store);
	store_each_history_after(store, t->index, add_row, t);
	start_job(t, write_batch, on_written);
}

void
history_tell(struct server *srv)
{
	struct told	*t = srv->told;

	if (t == NULL || t->busy || store_history_index(srv->store) <= t->index)
		return;
	if (!t->loaded)
		start_job(t, load_index, on_loaded);
	else if (t->fd != -1 || t->new_fd != -1)
		start_batch(t);
	else if (!ev_timer_pending(t->again)) {
		ev_timer_set(t->again, AGAIN_MS);
		srv->env.open_log(srv->env.arg);
	}
}

void
server_history_log(struct server *srv, int fd, bool syslog)
{
	struct told	*t = srv->told;

	if (t == NULL) {
		close(fd);
		return;
	}
	close_fd(&t->new_fd);
	t->new_fd = fd;
	t->syslog = syslog;
	history_tell(srv);
}

void
told_init(struct server *srv)
{
	struct told	*t;

	if (srv->env.open_log == NULL || str_empty(srv->conf.history_log))
		return;
	t = srv->told = xcalloc(1, sizeof(*t));
	t->srv = srv;
	t->writer = writer_new(srv->ev, 0);
	if (srv->conf.history_log[0] != '/')
		writer_not_disk(t->writer);
	t->again = ev_timer_new(srv->ev, on_again, srv);
	t->fd = t->new_fd = t->old_fd = t->index_fd = -1;
	if (!str_empty(srv->dir))
		xasprintf(&t->index_path, "%s/raft/told", srv->dir);
}

void
told_free(struct server *srv)
{
	struct told	*t = srv->told;
	bool		 idle;

	if (t == NULL)
		return;
	idle = writer_wait(t->writer, STOP_MS);
	srv->told = NULL;
	t->srv = NULL;
	ev_timer_free(t->again);
	/* A stalled thread still uses t until the process ends. */
	if (!idle)
		return;
	writer_free(t->writer);
	close_fd(&t->fd);
	close_fd(&t->new_fd);
	close_fd(&t->index_fd);
	free(t->index_path);
	free(t);
}
