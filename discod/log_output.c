/*
 * Log outputs.  See log_output.h.
 *
 * Syslog is written without syslog(3).  That function takes the lock of the
 * time functions, and a process that discod forks meanwhile would inherit it.
 */
#include <bsd/string.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <syslog.h>
#include <time.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/util.h"
#include "common/codec/log_json.h"
#include "common/privsep/condition.h"
#include "discod/log_output.h"
#include "discod/log_rotate.h"

/* Some two thousand ordinary lines, or four seconds at the rate limit. */
#define QUEUE_BYTES	(256u << 10)
#define SYSLOG_HEAD_MAX	48

struct log_output {
	struct writer	*writer;
	char		*syslog_path;	/* NULL: not syslog */
	char		*path;		/* NULL: not a named file */
	struct log_rotation rotation;	/* without seconds: none */
	size_t		 queued;	/* bytes */
	uint64_t	 unreported;	/* dropped lines */
	bool		 json;
	bool		 rotation_failed; /* and the log says so */

	/* Only the writer's thread uses these. */
	int		 fd;		/* -1: syslog is not connected */
	bool		 stream;	/* syslog has a stream socket */
	bool		 outdated;	/* The last reopening failed. */
};

struct line {
	struct log_output *output;
	uint64_t	*dropped;	/* NULL in a report of dropped lines */
	uint64_t	 count;		/* lines that are lost with this one */
	size_t		 len;
	int		 rotation_error;
	char		 text[];	/* followed by a NUL */
};

struct reopening {
	struct log_output *output;
	char		*path;
	writer_done_fn	*done;
	void		*arg;
};

static void	report_dropped(struct log_output *);

int
log_open_file(const char *path, int flags)
{
	return open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | flags,
	    0640);
}

int
log_reopen_file(const char *path, int *fd)
{
	int	opened = log_open_file(path, 0);

	if (opened == -1)
		return errno;
	close(*fd);
	*fd = opened;
	return 0;
}

int
log_open_syslog(const char *path, int type)
{
	struct sockaddr_un	sa = { .sun_family = AF_UNIX };
	int			fd, saved;

	(void)strlcpy(sa.sun_path, path, sizeof(sa.sun_path));
	fd = socket(AF_UNIX, type | SOCK_CLOEXEC, 0);
	if (fd == -1 || connect(fd, (struct sockaddr *)&sa, sizeof(sa)) == 0)
		return fd;
	saved = errno;
	close(fd);
	errno = saved;
	return -1;
}

/* ---- the writer's thread ---- */

static int
send_syslog(struct log_output *o, const struct line *l)
{
	int	error;

	if (o->fd == -1) {
		o->fd = log_open_syslog(o->syslog_path, SOCK_DGRAM);
		o->stream = o->fd == -1 && errno == EPROTOTYPE;
		if (o->stream)
			o->fd = log_open_syslog(o->syslog_path, SOCK_STREAM);
		if (o->fd == -1)
			return errno;
	}
	/* On a stream, the NUL ends the message. */
	if (send(o->fd, l->text, l->len + o->stream, MSG_NOSIGNAL) != -1)
		return 0;
	error = errno;
	close(o->fd);
	o->fd = -1;
	return error;
}

/* Rotates the file, or replaces a deleted one.  Returns 0 or an errno value. */
static int
prepare_file(struct log_output *o, size_t len)
{
	struct stat	st;
	int		error;

	if (o->rotation.seconds > 0)
		return log_rotate(&o->rotation, o->path, &o->fd, len);
	if (!o->outdated && (fstat(o->fd, &st) == -1 || st.st_nlink > 0 ||
	    !S_ISREG(st.st_mode)))
		return 0;
	error = log_reopen_file(o->path, &o->fd);
	o->outdated = error != 0;
	return error;
}

static int
write_line(void *arg)
{
	struct line		*l = arg;
	struct log_output	*o = l->output;

	if (o->path != NULL)
		l->rotation_error = prepare_file(o, l->len);
	if (o->syslog_path == NULL)
		return fd_write_all(o->fd, l->text, l->len) == 0 ? 0 : errno;
	/* The first attempt fails if the syslog daemon has been restarted. */
	if (o->fd != -1 && send_syslog(o, l) == 0)
		return 0;
	return send_syslog(o, l);
}

static int
reopen_file(void *arg)
{
	const struct reopening	*r = arg;
	int			 error;

	error = log_reopen_file(r->path, &r->output->fd);
	r->output->outdated = error != 0;
	return error;
}

/* ---- the loop ---- */

void
log_note_open(const char *path, int error)
{
	if (error != 0)
		condition_fail(CONDITION_LOG_FAILING, path, "Opening or "
		    "rotating it failed with: %s", writer_strerror(error));
	else
		condition_clear(CONDITION_LOG_FAILING, path);
}

/* Replaces the time and level of a log line with the header of RFC 3164. */
static void
format_syslog(struct line *l, enum log_level level, const char *text,
    size_t len)
{
	static const int priorities[] = {
		[LOG_L_TRACE] = LOG_DEBUG, [LOG_L_DEBUG] = LOG_DEBUG,
		[LOG_L_INFO] = LOG_INFO, [LOG_L_WARN] = LOG_WARNING,
		[LOG_L_ERR] = LOG_ERR
	};
	const char	*end = text + len - 1, *bracket;
	char		 stamp[24] = "";
	time_t		 now = time(NULL);
	struct tm	 tm;

	if (!l->output->json && (bracket = memchr(text, ']', len - 1)) != NULL)
		text = bracket + 1;
	while (text < end && *text == ' ')
		text++;
	if (localtime_r(&now, &tm) != NULL)
		(void)strftime(stamp, sizeof(stamp), "%b %e %T", &tm);
	l->len = (size_t)snprintf(l->text, SYSLOG_HEAD_MAX + len,
	    "<%d>%s disco: %.*s", LOG_DAEMON | priorities[level], stamp,
	    (int)(end - text), text);
}

static struct line *
line_new(struct log_output *o, enum log_level level, const char *text,
    size_t len)
{
	struct line	*l;
	struct wbuf	 json;

	wb_init(&json, 0);
	if (o->json) {
		log_json_encode(&json, text, len - 1, level);
		wb_u8(&json, '\n');
		text = (const char *)json.p;
		len = json.len;
	}
	l = xcalloc(1, sizeof(*l) + SYSLOG_HEAD_MAX + len);
	l->output = o;
	l->len = len;
	if (o->syslog_path != NULL)
		format_syslog(l, level, text, len);
	else
		memcpy(l->text, text, len);
	wb_free(&json);
	return l;
}

static void
drop_line(struct line *l)
{
	l->output->unreported += l->count;
	if (l->dropped != NULL)
		(*l->dropped)++;
	free(l);
}

static void
on_written(void *arg, int error)
{
	struct line		*l = arg;
	struct log_output	*o = l->output;

	o->queued -= l->len;
	if (l->rotation_error != 0 && !o->rotation_failed)
		log_warnx("log: cannot rotate %s: %s", o->path,
		    strerror(l->rotation_error));
	o->rotation_failed = l->rotation_error != 0;
	if (o->path != NULL)
		log_note_open(o->path, l->rotation_error);
	if (error != 0) {
		drop_line(l);
		return;
	}
	free(l);
	if (o->unreported > 0 && o->queued < QUEUE_BYTES / 2)
		report_dropped(o);
}

static void
queue_line(struct line *l)
{
	struct log_output	*o = l->output;

	if (o->queued + l->len > QUEUE_BYTES ||
	    writer_run(o->writer, write_line, on_written, l, l->len) != 0)
		drop_line(l);
	else
		o->queued += l->len;
}

static void
report_dropped(struct log_output *o)
{
	char		 text[128], buf[256];
	struct line	*l;

	(void)snprintf(text, sizeof(text), "log: dropped %llu lines because "
	    "this output was too slow or failed",
	    (unsigned long long)o->unreported);
	l = line_new(o, LOG_L_WARN, buf, log_line(buf, sizeof(buf), LOG_L_WARN,
	    "discod", text));
	l->count = o->unreported;
	o->unreported = 0;
	queue_line(l);
}

void
log_output_put(struct log_output *o, enum log_level level, const char *text,
    size_t len, uint64_t *dropped)
{
	struct line	*l = line_new(o, level, text, len);

	l->dropped = dropped;
	l->count = 1;
	queue_line(l);
}

static void
on_reopened(void *arg, int error)
{
	struct reopening	*r = arg;

	r->done(r->arg, error);
	free(r->path);
	free(r);
}

int
log_output_reopen(struct log_output *o, const char *path, writer_done_fn *done,
    void *arg)
{
	struct reopening	*r = xcalloc(1, sizeof(*r));
	int			 error;

	r->output = o;
	r->path = xstrdup(path);
	r->done = done;
	r->arg = arg;
	error = writer_run(o->writer, reopen_file, on_reopened, r,
	    strlen(path));
	if (error != 0) {
		free(r->path);
		free(r);
	}
	return error;
}

struct log_output *
log_output_file(struct writer *w, int fd)
{
	struct log_output	*o = xcalloc(1, sizeof(*o));

	o->writer = w;
	o->fd = fd;
	return o;
}

struct log_output *
log_output_syslog(struct writer *w, const char *path)
{
	struct log_output	*o = log_output_file(w, -1);

	o->syslog_path = xstrdup(path);
	return o;
}

void
log_output_use_json(struct log_output *o)
{
	o->json = true;
}

void
log_output_set_path(struct log_output *o, const char *path,
    const struct log_rotation *rotation)
{
	o->path = xstrdup(path);
	o->rotation = *rotation;
}

const int *
log_output_fd(const struct log_output *o)
{
	return o == NULL ? NULL : &o->fd;
}

void
log_output_free(struct log_output *o)
{
	if (o == NULL)
		return;
	if (o->fd != -1 && o->fd != STDERR_FILENO)
		close(o->fd);
	free(o->syslog_path);
	free(o->path);
	free(o);
}
