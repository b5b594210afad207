/*
 * The sinks.  See logfile.h.
 *
 *	process -> pipe -> discod's loop -> writer -> file or terminal
 *	                                 -> writer -> standard output, as "consul"
 *	                                 -> writer -> syslog
 *	                                 -> apid, for "discoctl monitor"
 *
 * No step waits for the next one.  A child's pipe is its standard error, so it
 * also carries what a library prints, and the last lines survive a crash.
 * discod logs into a pipe too, because its forked workers have no writer.
 *
 * history_log is not the log of a process.  catalogd gets a descriptor for it.
 */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#include "common/base/advice.h"
#include "common/base/crash.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/net/writer.h"
#include "common/privsep/agent_log.h"
#include "common/privsep/condition.h"
#include "discod/log_monitor.h"
#include "discod/log_output.h"
#include "discod/logfile.h"
#include "discod/start.h"

#define SINK_LINE 8704		/* a log line at its longest */
#define PIPE_BYTES	(256 << 10)	/* for a burst while discod is busy */
#define READS_PER_TURN	32	/* a full pipe, so that a flood cannot starve
				   the others */
#define WRITER_BYTES	(32u << 20)	/* each output has a lower limit */
#define HISTORY_BYTES	1024	/* a few requests to open history_log */
#define FLUSH_MS	1000	/* for each writer */

struct log_file {
	struct logs		*logs;
	char			*path;		/* NULL: standard error */
	struct log_output	*output;	/* NULL: the file is not used */
};

/* Each kind of output has its own writer, because each can stall alone. */
struct logs {
	struct writer		*file_writer;
	struct writer		*stdout_writer;		/* or NULL */
	struct writer		*syslog_writer;		/* or NULL */
	struct writer		*history_writer;	/* or NULL */
	struct log_output	*console;	/* standard error */
	struct log_output	*stream;	/* standard output, or NULL */
	struct log_output	*syslog;	/* or NULL */
	struct log_file		 all;		/* has every daemon's lines */
	unsigned		 reopening;	/* files */
	bool			 reopen_failed;
	char			*history_path;
	bool			 history_lost;	/* a failure was logged */
};

struct sink {
	struct parent	*parent;
	enum proc	 proc;		/* several have one file */
	struct log_file	 file;
	uint64_t	 dropped;	/* lines */
	int		 rd, wr;	/* the pipe */
	struct ev_io	*io;
	char		*part;		/* of a line whose end has not come */
	size_t		 len;		/* of part */
	char		 last[512];
};

struct history_open {
	struct parent	*parent;
	const char	*path;		/* a file, or "syslog" */
	int		 fd;
};

/* For flush_at_exit(), which a forked process inherits. */
static struct parent	*exit_parent;
static pid_t		 exit_pid;

/* "2026-11-22T10:20:19.758Z [INFO]  gossipd: text": where the level stands,
 * or NULL when it is no log line. */
static const char *
level_of(const char *line)
{
	if (strlen(line) < 33 || !isdigit((unsigned char)line[0]) ||
	    line[10] != 'T' || line[23] != 'Z' || line[25] != '[')
		return NULL;
	return line + 26;
}

static void
remember(struct sink *s, const char *line)
{
	const char	*text;

	if (level_of(line) != NULL && (text = strstr(line, ": ")) != NULL)
		line = text + 2;
	(void)snprintf(s->last, sizeof(s->last), "%s", line);
}

static enum log_level
rank_of(const char *level)
{
	switch (level[0]) {
	case 'T':
		return LOG_L_TRACE;
	case 'D':
		return LOG_L_DEBUG;
	case 'W':
		return LOG_L_WARN;
	case 'E':
		return LOG_L_ERR;
	default:
		return LOG_L_INFO;
	}
}

/* A line with its newline. */
static void
out(struct sink *s, const char *line, size_t len)
{
	struct parent	*p = s->parent;
	const char	*tag = level_of(line);
	enum log_level	 level = tag != NULL ? rank_of(tag) : LOG_L_WARN;
	struct log_output *outputs[] = { s->file.output, p->logs->all.output,
			    p->logs->stream, p->logs->syslog };

	monitor_line(p, level, line, len - 1);
	if (level < p->cfg.log_level)
		return;		/* only a monitor wants it */
	for (size_t i = 0; i < NELEM(outputs); i++)
		if (outputs[i] != NULL)
			log_output_put(outputs[i], level, line, len,
			    &s->dropped);
}

/* Returns true for a line from agent_log_as_consul(). */
static bool
is_consuls(const char *line)
{
	const char	*level = level_of(line);

	return level != NULL && strncmp(level, "INFO]  " LOG_CONSUL_MODULE,
	    strlen("INFO]  " LOG_CONSUL_MODULE)) == 0;
}

/* One line that came through the pipe, without its newline. */
static void
on_line(struct sink *s, const char *line)
{
	char	 buf[SINK_LINE + 128], *advice = NULL;
	size_t	 n;

	if (*line == '\0' || (is_consuls(line) && !s->parent->cfg.as_consul))
		return;
	if (s->parent->cfg.as_consul && strstr(line, "discoctl ") != NULL)
		line = advice = advice_for_command(line);
	remember(s, line);
	if (level_of(line) != NULL)
		n = (size_t)snprintf(buf, sizeof(buf), "%s\n", line);
	else
		n = log_line(buf, sizeof(buf), LOG_L_WARN, proc_name(s->proc),
		    line);
	out(s, buf, n);
	free(advice);
}

/* Takes lines from a buffer of SINK_LINE bytes.  Returns how much is left. */
static size_t
take_lines(struct sink *s, char *buf, size_t len)
{
	char	*start = buf, *nl;
	size_t	 left = len;

	while ((nl = memchr(start, '\n', left)) != NULL) {
		*nl = '\0';
		on_line(s, start);
		left -= (size_t)(nl + 1 - start);
		start = nl + 1;
	}
	if (left == SINK_LINE - 1) {
		start[left] = '\0';
		on_line(s, start);
		left = 0;
	}
	memmove(buf, start, left);
	return left;
}

/* Lines come whole, as a rule, so that one buffer does for all sinks. */
void
sink_drain(struct sink *s)
{
	static char	 buf[SINK_LINE];
	size_t		 len = s->len;
	ssize_t		 n;
	int		 i;

	if (len > 0)
		memcpy(buf, s->part, len);
	for (i = 0; i < READS_PER_TURN; i++) {
		n = read(s->rd, buf + len, sizeof(buf) - 1 - len);
		if (n <= 0)
			break;
		len = take_lines(s, buf, len + (size_t)n);
	}
	free(s->part);
	s->part = len > 0 ? xmemdup_str(buf, len) : NULL;
	s->len = len;
}

static void
on_pipe(struct ev_io *io, int fd, int events, void *arg)
{
	(void)io;
	(void)fd;
	(void)events;
	sink_drain(arg);
}

const char *
sink_last(const struct sink *s)
{
	return s->last;
}

int
sink_stderr(const struct sink *s)
{
	return s->wr;
}

uint64_t
sink_dropped(const struct sink *s)
{
	return s->dropped;
}

void
sinks_print(struct parent *p, const char *line)
{
	log_output_put(p->logs->console, LOG_L_ERR, line, strlen(line),
	    &p->kids[PROC_DISCOD].sink->dropped);
}

void
sinks_announce_ready(struct parent *p)
{
	static const char	line[] = "==> Consul agent running!\n";

	if (p->logs->stream != NULL && !p->cfg.log_json)
		log_output_put(p->logs->stream, LOG_L_INFO, line, strlen(line),
		    &p->kids[PROC_DISCOD].sink->dropped);
}

bool
sinks_avoid_stderr(const struct parent *p)
{
	return p->cfg.log_dir != NULL || (p->cfg.as_consul && !p->cfg.log_json);
}

/* ---- opening and closing ---- */

static int
copy_fd(struct parent *p, int fd)
{
	if ((fd = fcntl(fd, F_DUPFD_CLOEXEC, 0)) == -1)
		start_fail(p, "cannot duplicate a log descriptor: %s",
		    strerror(errno));
	return fd;
}

/* Takes over the descriptor. */
static void
file_start(struct parent *p, struct log_file *f, int fd)
{
	f->logs = p->logs;
	f->output = log_output_file(p->logs->file_writer, fd);
	if (p->cfg.log_json)
		log_output_use_json(f->output);
	if (f->path != NULL)
		log_output_set_path(f->output, f->path, &p->cfg.log_rotation);
}

static void
file_clear(struct log_file *f)
{
	log_output_free(f->output);
	free(f->path);
}

static void
open_own_file(struct parent *p, struct sink *s)
{
	struct log_file	*f = &s->file;
	int		 fd;

	if (p->cfg.log_dir == NULL) {
		if (!p->cfg.as_consul)
			file_start(p, f, copy_fd(p, STDERR_FILENO));
		return;
	}
	xasprintf(&f->path, "%s/%s.log", p->cfg.log_dir, proc_name(s->proc));
	if (strcmp(f->path, str_or(p->cfg.log_all, "")) == 0)
		return;
	if ((fd = log_open_file(f->path, 0)) == -1)
		start_fail(p, "cannot open the log file %s: %s", f->path,
		    strerror(errno));
	file_start(p, f, fd);
}

static bool
is_stdout(const char *path)
{
	struct stat	named, out;

	return stat(path, &named) == 0 && fstat(STDOUT_FILENO, &out) == 0 &&
	    named.st_dev == out.st_dev && named.st_ino == out.st_ino;
}

/*
 * Opens the outputs that Consul has.  The agent starts even if it cannot open
 * the file, because the daemons' own files have the same lines.
 */
static void
open_consul_outputs(struct parent *p)
{
	struct logs	*l = p->logs;
	const char	*path = p->cfg.log_all;
	int		 fd, error;

	l->stdout_writer = writer_new(p->ev, WRITER_BYTES);
	writer_not_disk(l->stdout_writer);
	l->stream = log_output_file(l->stdout_writer, copy_fd(p, STDOUT_FILENO));
	if (p->cfg.log_json)
		log_output_use_json(l->stream);
	if (path == NULL || is_stdout(path))
		return;
	if ((fd = log_open_file(path, O_NONBLOCK)) == -1) {
		error = errno;
		log_warn("log_file: cannot open %s", path);
		log_note_open(path, error);
		condition_advise(CONDITION_LOG_FAILING, path, "Correct the "
		    "error, and run: systemctl restart disco", NULL, NULL);
		return;
	}
	l->all.path = xstrdup(path);
	file_start(p, &l->all, fd);
}

static struct sink *
sink_new(struct parent *p, enum proc proc)
{
	struct sink	*s = xcalloc(1, sizeof(*s));
	int		 fds[2];

	s->parent = p;
	s->proc = proc;
	open_own_file(p, s);
	if (pipe2(fds, O_CLOEXEC | O_NONBLOCK) == -1)
		start_fail(p, "cannot create a pipe for logging: %s",
		    strerror(errno));
	s->rd = fds[0];
	s->wr = fds[1];
	(void)fcntl(s->wr, F_SETPIPE_SZ, PIPE_BYTES);
	s->io = ev_io_new(p->ev, s->rd, on_pipe, s);
	ev_io_set(s->io, EV_READ);
	return s;
}

static void
sink_free(struct sink *s)
{
	ev_io_free(s->io);
	close(s->rd);
	close(s->wr);
	file_clear(&s->file);
	free(s->part);
	free(s);
}

/* Returns true if the writers have nothing left to do. */
static bool
flush(struct parent *p)
{
	struct logs	*l = p->logs;
	struct writer	*writers[] = { l->file_writer, l->stdout_writer,
			    l->syslog_writer, l->history_writer };
	bool		 idle = true;
	size_t		 i;

	log_report_dropped();
	for (i = 0; i < p->nkids; i++)
		sink_drain(p->kids[i].sink);
	for (i = 0; i < NELEM(writers); i++)
		if (writers[i] != NULL && !writer_wait(writers[i], FLUSH_MS))
			idle = false;
	return idle;
}

void
sinks_flush(struct parent *p)
{
	(void)flush(p);
}

static void
flush_at_exit(void)
{
	struct parent	*p = exit_parent;

	exit_parent = NULL;
	if (p != NULL && getpid() == exit_pid)
		(void)flush(p);
}

static void
history_init(struct parent *p)
{
	const char	*path = str_or(p->cfg.catalog.history_log, "");
	int		 fd = -1;

	if (*path == '\0')
		return;
	if (*path == '/' && (fd = log_open_file(path, O_NONBLOCK)) == -1)
		start_fail(p, "history_log: cannot open %s: %s", path,
		    strerror(errno));
	if (fd != -1)
		close(fd);
	p->logs->history_path = xstrdup(path);
	p->logs->history_writer = writer_new(p->ev, HISTORY_BYTES);
}

void
sinks_open(struct parent *p)
{
	struct logs	*l = xcalloc(1, sizeof(*l));
	size_t		 i;

	p->logs = l;
	l->file_writer = writer_new(p->ev, WRITER_BYTES);
	if (p->cfg.log_dir == NULL)
		writer_not_disk(l->file_writer);
	l->console = log_output_file(l->file_writer, STDERR_FILENO);
	if (p->cfg.syslog) {
		l->syslog_writer = writer_new(p->ev, WRITER_BYTES);
		writer_not_disk(l->syslog_writer);
		l->syslog = log_output_syslog(l->syslog_writer, _PATH_LOG);
		if (p->cfg.log_json)
			log_output_use_json(l->syslog);
	}
	for (i = 0; i < p->nkids; i++)
		p->kids[i].sink = sink_new(p, p->kids[i].proc);
	log_to(copy_fd(p, p->kids[PROC_DISCOD].sink->wr));
	crash_bypass_log(p->kids[PROC_DISCOD].sink->file.path == NULL ? NULL :
	    log_output_fd(p->kids[PROC_DISCOD].sink->file.output));
	exit_parent = p;
	exit_pid = getpid();
	(void)atexit(flush_at_exit);
	if (p->cfg.as_consul)
		open_consul_outputs(p);
	history_init(p);
}

void
sinks_close(struct parent *p)
{
	struct logs	*l = p->logs;
	size_t		 i;

	exit_parent = NULL;
	/* A stalled thread still uses its outputs until the process ends. */
	if (!flush(p))
		return;
	crash_bypass_log(NULL);
	for (i = 0; i < p->nkids; i++) {
		sink_free(p->kids[i].sink);
		p->kids[i].sink = NULL;
	}
	log_output_free(l->console);
	log_output_free(l->stream);
	log_output_free(l->syslog);
	file_clear(&l->all);
	writer_free(l->file_writer);
	writer_free(l->stdout_writer);
	writer_free(l->syslog_writer);
	writer_free(l->history_writer);
	free(l->history_path);
	free(l);
	p->logs = NULL;
}

/* ---- rotation ---- */

static void
reopen_step_done(struct logs *l)
{
	if (--l->reopening > 0)
		return;
	if (!l->reopen_failed)
		log_info("reopened the log files");
	l->reopen_failed = false;
}

static void
on_reopened(void *arg, int error)
{
	struct log_file	*f = arg;

	log_note_open(f->path, error);
	if (error != 0) {
		log_warnx("still writing to the old log file: cannot reopen "
		    "%s: %s", f->path, writer_strerror(error));
		f->logs->reopen_failed = true;
	}
	reopen_step_done(f->logs);
}

static void
file_reopen(struct log_file *f)
{
	int	error;

	if (f->path == NULL || f->output == NULL)
		return;
	f->logs->reopening++;
	if ((error = log_output_reopen(f->output, f->path, on_reopened, f)) != 0)
		on_reopened(f, error);
}

void
sinks_reopen(struct parent *p)
{
	p->logs->reopening++;
	for (size_t i = 0; i < p->nkids; i++)
		file_reopen(&p->kids[i].sink->file);
	file_reopen(&p->logs->all);
	reopen_step_done(p->logs);
	sink_history(p);
}

/* ---- history_log ---- */

/* O_NONBLOCK keeps a FIFO without a reader from blocking the open. */
static int
open_history(void *arg)
{
	struct history_open	*h = arg;

	h->fd = *h->path == '/' ? log_open_file(h->path, O_NONBLOCK) :
	    log_open_syslog(_PATH_LOG, SOCK_DGRAM);
	return h->fd == -1 ? errno : 0;
}

static void
on_history_opened(void *arg, int error)
{
	struct history_open	*h = arg;
	struct parent		*p = h->parent;
	uint8_t			 to_syslog = *h->path != '/';

	if (error == 0)
		ipc_send(p->kids[PROC_CATALOGD].ipc, IMSG_HISTORY_LOG, 0,
		    &to_syslog, 1, h->fd);
	else if (!p->logs->history_lost)
		log_warnx("history_log: cannot open %s (will retry): %s",
		    h->path, strerror(error));
	p->logs->history_lost = error != 0;
	log_note_open(h->path, error);
	free(h);
}

void
sink_history(struct parent *p)
{
	struct history_open	*h;

	if (p->logs->history_writer == NULL)
		return;
	h = xcalloc(1, sizeof(*h));
	h->parent = p;
	h->path = p->logs->history_path;
	/* If the queue is full, one of the waiting requests has that effect. */
	if (writer_run(p->logs->history_writer, open_history, on_history_opened,
	    h, sizeof(*h)) != 0)
		free(h);
}
