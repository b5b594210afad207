/*
 * The queue of the Raft log's writes.  See raft_disk.h.
 *
 * The writer has at most one step at a time.  Entries that arrive meanwhile are
 * collected in a frame, so that they share the next sync.
 */
#include "catalogd/server/raft/raft_disk_int.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/net/writer.h"

#define RETRY_MS	500	/* after a failed write */
#define VERIFY_MS	1000	/* after a successful one */
#define PROBE_MS	5000	/* after a successful probe */
#define IDLE_MS		30000	/* without a sync, before a probe writes */

void
disk_run(struct disk *d, int (*work)(void *), void (*done)(void *, int),
    void *arg)
{
	if (writer_run(d->writer, work, done, arg, 0) != 0)
		fatalx("raft: the writer refused a job");
}

void
disk_describe(const struct disk *d, const struct disk_fault *f, int error,
    char *buf, size_t len)
{
	(void)snprintf(buf, len, "cannot %s %s/%s: %s", f->verb, d->shown,
	    f->name, error == ESTALE ? "it was removed or replaced" :
	    strerror(error));
}

static void
frame_free(struct disk *d, struct frame_job *j)
{
	d->backlog -= j->bytes;
	wb_free(&j->w);
	free(j);
}

static void
drop_frames(struct disk *d)
{
	struct frame_job	*j, *next;

	TAILQ_FOREACH_SAFE(j, &d->frames, entry, next)
		frame_free(d, j);
	TAILQ_INIT(&d->frames);
}

/* ---- probes ---- */

static int
probe_work(void *arg)
{
	const struct disk	*d = arg;

	return log_files_probe(&d->files, d->probe_writes);
}

static void
on_probe(void *arg, int error)
{
	struct disk	*d = arg;

	if (error != 0 && error != d->probe_error)
		log_warnx("raft: %s cannot take new entries: %s", d->shown,
		    strerror(error));
	else if (error == 0 && d->probe_error != 0)
		log_info("raft: %s can take new entries again", d->shown);
	d->probing = false;
	d->probe_error = error;
	if (error == 0 && d->probe_writes)
		d->probe_write_ms = ev_now(d->ev) + IDLE_MS;
	d->probe_ms = ev_now(d->ev) + (error != 0 ? RETRY_MS : PROBE_MS);
}

/*
 * Call this after a step, which has verified that the files are in place.
 * Stored entries prove that the disk can sync, so only an idle log needs a test
 * write.
 */
static void
probe_if_due(struct disk *d, bool stored)
{
	uint64_t	now = ev_now(d->ev);

	if (stored)
		d->probe_write_ms = now + IDLE_MS;
	if (d->error != 0 || d->probing || now < d->probe_ms)
		return;
	d->probing = true;
	d->probe_writes = now >= d->probe_write_ms;
	disk_run(d, probe_work, on_probe, d);
}

/* ---- steps ---- */

static bool
has_work(const struct disk *d)
{
	return d->meta_due || d->install != NULL || !TAILQ_EMPTY(&d->frames) ||
	    d->error != 0 || d->step_due;
}

static void
step_begin(struct disk *d, bool thorough)
{
	struct log_step	*s = &d->step;

	wb_reset(&s->meta);
	if (d->meta_due)
		log_meta_encode(&s->meta, &d->meta);
	d->meta_due = d->step_due = s->meta_stored = false;
	s->displaced = d->displaced;
	s->thorough = thorough;
	s->install = d->install;
	d->install = NULL;
	if ((s->frame = TAILQ_FIRST(&d->frames)) == NULL)
		return;
	TAILQ_REMOVE(&d->frames, s->frame, entry);
	if (!s->frame->ended)
		log_frame_end(&s->frame->w, s->frame->count);
	s->frame->ended = true;
}

static int
step_work(void *arg)
{
	struct disk	*d = arg;
	int		 error;

	if (d->step.displaced) {
		d->step.fault = (struct disk_fault){ .verb = "find" };
		return ESTALE;
	}
	error = log_files_verify(&d->files, d->dir, d->step.thorough) ?
	    log_files_step(&d->files, &d->step) : ESTALE;
	if (error != 0)
		d->step.fault = d->files.fault;
	d->step.meta_damaged = d->files.meta_damaged;
	d->step.damage = log_files_damage(&d->files);
	return error;
}

/* Puts the unfinished parts of a failed step back into the queue. */
static void
step_requeue(struct disk *d)
{
	struct log_step	*s = &d->step;

	if (s->meta.len > 0 && !s->meta_stored)
		d->meta_due = true;
	if (s->frame != NULL && d->install != NULL)
		frame_free(d, s->frame);
	else if (s->frame != NULL)
		TAILQ_INSERT_HEAD(&d->frames, s->frame, entry);
	if (s->install != NULL)
		d->install = s->install;
	s->install = NULL;
}

static void
note_damage(struct disk *d)
{
	const struct log_step	*s = &d->step;

	if (s->meta_damaged) {
		log_warnx("raft: %s/meta is damaged; writing it again",
		    d->shown);
		d->meta_due = true;
	}
	if (s->damage.name[0] != '\0' && d->damage.name[0] == '\0')
		log_warnx("raft: %s/%s is damaged; replacing it with a new "
		    "snapshot from memory", d->shown, s->damage.name);
	d->damage = s->damage;
}

/* Returns the index up to which the log is now durable, or 0 for no news. */
static uint64_t
step_end(struct disk *d, int error)
{
	struct frame_job	*j = d->step.frame;
	uint64_t		 index = 0;

	d->error = error;
	if (error != 0) {
		d->fault = d->step.fault;
		step_requeue(d);
		return 0;
	}
	note_damage(d);
	if (j == NULL)
		return 0;
	/* If entries were replaced meanwhile, the new ones are still queued. */
	if (j->epoch == d->epoch)
		index = j->first + j->count - 1;
	d->log_bytes += j->w.len;
	frame_free(d, j);
	return index;
}

static void	 on_step(void *, int);

static void
step_start(void *arg)
{
	struct disk	*d = arg;

	if (d->writer == NULL || d->stepping || !has_work(d))
		return;
	step_begin(d, d->error != 0 || ev_now(d->ev) >= d->thorough_ms);
	if (d->step.thorough)
		d->thorough_ms = ev_now(d->ev) + VERIFY_MS;
	d->stepping = true;
	disk_run(d, step_work, on_step, d);
}

static void
on_timer(void *arg)
{
	struct disk	*d = arg;

	d->step_due = true;
	step_start(d);
}

static void
log_fault(const struct disk *d)
{
	char	text[512];

	disk_describe(d, &d->fault, d->error, text, sizeof(text));
	log_errorx("raft: %s", text);
}

static void
on_step(void *arg, int error)
{
	struct disk		*d = arg;
	struct snapshot_job	*installed;
	uint64_t		 index;
	bool			 changed = error != d->error, meta_stored;

	d->stepping = false;
	index = step_end(d, error);
	installed = d->step.install;
	meta_stored = d->step.meta_stored && !d->meta_due;
	if (error != 0 && changed)
		log_fault(d);
	/* The disk works on the next step while the callbacks run. */
	if (error == 0)
		step_start(d);
	if (!d->stopped) {
		ev_timer_set(d->timer, error != 0 ? RETRY_MS : VERIFY_MS);
		probe_if_due(d, index != 0);
		if (meta_stored)
			d->ops.meta_stored(d->ops.arg);
		if (changed)
			d->ops.error_changed(d->ops.arg);
		if (installed != NULL)
			d->ops.snapshotted(installed->index, installed->size,
			    d->ops.arg);
		if (index != 0)
			d->ops.persisted(index, d->ops.arg);
	}
	disk_snapshot_free(installed);
}

/* ---- the queue ---- */

void
disk_meta_write(struct disk *d, const struct log_meta *m)
{
	if (disk_in_memory(d))
		return;
	d->meta = *m;
	d->meta_due = true;
	step_start(d);
}

/* Returns the frame that the entry with this index goes into. */
static struct frame_job *
frame_for(struct disk *d, uint64_t index)
{
	struct frame_job	*j = TAILQ_LAST(&d->frames, frame_jobs);

	if (j != NULL && !j->ended && j->w.len < LOG_FRAME_FULL &&
	    j->epoch == d->epoch && index == j->first + j->count)
		return j;
	j = xcalloc(1, sizeof(*j));
	j->first = index;
	j->epoch = d->epoch;
	wb_init(&j->w, 0);
	log_frame_begin(&j->w, index);
	TAILQ_INSERT_TAIL(&d->frames, j, entry);
	return j;
}

void
disk_append(struct disk *d, const struct log_entry *e, size_t n)
{
	struct frame_job	*j;
	size_t			 i;

	if (n == 0)
		return;
	if (e[0].index < d->queued)
		d->epoch++;
	d->queued = e[n - 1].index + 1;
	for (i = 0; i < n; i++) {
		j = frame_for(d, e[i].index);
		log_frame_add(&j->w, &e[i]);
		j->count++;
		d->backlog += j->w.len - j->bytes;
		j->bytes = j->w.len;
	}
	if (d->error == 0)
		step_start(d);
}

void
disk_queue_install(struct disk *d, struct snapshot_job *j)
{
	drop_frames(d);
	d->epoch++;
	d->queued = j->index + j->n + 1;
	d->install = j;
	step_start(d);
}

void
disk_set_displaced(struct disk *d, bool displaced)
{
	if (displaced == d->displaced)
		return;
	d->displaced = displaced;
	on_timer(d);
}

/* ---- start and stop ---- */

int
disk_sync(struct disk *d, char *err, size_t errlen)
{
	if (disk_in_memory(d))
		return 0;
	do {
		step_begin(d, true);
		(void)step_end(d, step_work(d));
	} while (d->error == 0 && has_work(d));
	if (d->error == 0)
		return 0;
	disk_describe(d, &d->fault, d->error, err, errlen);
	errno = d->error;
	return -1;
}

void
disk_start(struct disk *d, struct ev *ev, const struct disk_ops *ops)
{
	d->ev = ev;
	d->ops = *ops;
	if (disk_in_memory(d))
		return;
	d->writer = writer_new(ev, SIZE_MAX);
	d->timer = ev_timer_new(ev, on_timer, d);
	ev_timer_set(d->timer, VERIFY_MS);
	step_start(d);
}

/* Makes one more attempt at what is queued, and waits until it has ended. */
static void
drain(struct disk *d)
{
	d->stopped = true;
	ev_timer_stop(d->timer);
	step_start(d);
	(void)writer_wait(d->writer, 0);
}

void
disk_stop(struct disk *d, const struct log_meta *meta)
{
	struct log_meta	m = *meta;

	if (d->writer == NULL)
		return;
	drain(d);
	/* The writer is idle, so the loop may read its state. */
	if (d->error != 0 || (m.last = d->files.next - 1) == 0)
		return;
	disk_meta_write(d, &m);
	drain(d);
}

static int
close_work(void *arg)
{
	log_files_close_segment(arg);
	return 0;
}

void
disk_close(struct disk *d)
{
	if (d == NULL)
		return;
	if (d->writer != NULL) {
		drain(d);
		disk_run(d, close_work, NULL, &d->files);
		writer_free(d->writer);
	}
	log_files_close_segment(&d->files);
	ev_timer_free(d->timer);
	drop_frames(d);
	disk_snapshot_free(d->snap);
	disk_snapshot_free(d->install);
	wb_free(&d->step.meta);
	if (d->files.dirfd != -1)
		close(d->files.dirfd);
	free(d->files.meta_path);
	free(d->files.seg);
	free(d->files.tail);
	free(d->dir);
	free(d->shown);
	free(d);
}

/* ---- damaged files ---- */

void
disk_enable_repair(struct disk *d)
{
	d->files.repairs = true;
}

const char *
disk_damaged(const struct disk *d, uint64_t *index)
{
	if (index != NULL)
		*index = d->damage.index;
	return d->damage.name[0] != '\0' ? d->damage.name : NULL;
}

/* ---- status ---- */

int
disk_error(const struct disk *d)
{
	return d->error;
}

int
disk_probe_error(const struct disk *d)
{
	return d->probe_error;
}

bool
disk_lost_file(const struct disk *d, char *buf, size_t len)
{
	if (d->error != ESTALE || d->displaced)
		return false;
	(void)snprintf(buf, len, "%s%s%s", d->shown,
	    d->fault.name[0] != '\0' ? "/" : "", d->fault.name);
	return true;
}

size_t
disk_backlog(const struct disk *d)
{
	return d->backlog;
}

uint64_t
disk_log_bytes(const struct disk *d)
{
	return d->log_bytes;
}

struct writer *
disk_writer(const struct disk *d)
{
	return d->writer;
}

bool
disk_in_memory(const struct disk *d)
{
	return d->files.dirfd == -1;
}
