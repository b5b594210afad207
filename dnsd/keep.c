/*
 * The saved cache: when it is written and read.  See keep.h.
 *
 * Changes are appended without a sync, so a crash can lose the last of them.
 * The file is replaced at the start, when it has doubled in size, and after a
 * failed write.  A purge and a clean stop replace it with a sync.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/privsep/condition.h"
#include "dnsd/keep.h"
#include "dnsd/keep_file.h"

#define LOOK_MS 5000		/* how often it looks for changes */
#define BYTES_MS 1000		/* so many a millisecond, over time */
#define FRESH 16		/* parts of the time that a view serves */
#define SPARE_BYTES (64u << 10)	/* a small file may grow by this much more */

struct keep {
	struct ev	*ev;
	struct names	*names;
	struct ev_timer	*timer;
	struct writer	*writer;
	char		*path;
	uint64_t	 stale_ms;
	uint64_t	 next;		/* it is not written before */
	uint64_t	 renewed;	/* when the saved ages were right */
	size_t		 room;		/* for appends; 0: replace the file */
	bool		 writing;	/* the writer has a section */
	bool		 exists;	/* there may be a file */
	bool		 purge_due;	/* keep_purge() */
	bool		 purging;	/* that section is the purge */
	bool		 warned;
	bool		 writes;	/* it is not another process's file */
};

/* ---- writing ---- */

static uint64_t
wall_ms(void)
{
	return (uint64_t)(ev_wall_ns() / NS_PER_MS);
}

static void
put_one(const uint8_t *raw, size_t len, uint64_t age_ms, void *arg)
{
	keep_put(arg, raw, len, age_ms);
}

static void
remove_file(struct keep *k)
{
	struct writer_file	 file = { .op = WRITER_REMOVE, .path = k->path };

	k->room = 0;
	(void)writer_change(k->writer, &file, NULL, NULL);
}

/* After a failure, the file can end in half a section, and must be replaced. */
static void
on_written(void *arg, int error)
{
	struct keep	*k = arg;

	k->writing = false;
	if (error != 0 && !k->warned)
		log_warnx("dns: cannot save the cache to %s: %s", k->path,
		    writer_strerror(error));
	k->warned = error != 0;
	if (error != 0) {
		k->room = 0;
		condition_fail(CONDITION_SAVE_FAILING, "dns", "Writing the DNS "
		    "cache failed with: %s", writer_strerror(error));
	} else
		condition_clear(CONDITION_SAVE_FAILING, "dns");
	/* A removal also works on a full disk. */
	if (error != 0 && k->purging) {
		remove_file(k);
		k->purge_due = true;
	}
	k->purging = false;
	if (k->purge_due)
		ev_timer_set(k->timer, error == 0 ? 0 : LOOK_MS);
	else if (error != 0)
		keep_wake(k);
}

static void
write_section(struct keep *k, enum writer_op op, const struct wbuf *w)
{
	struct writer_file	 file = { op, k->path, w->p, w->len, 0600 };
	int			 error;

	k->exists = true;
	k->next = ev_now(k->ev) + LOOK_MS + w->len / BYTES_MS;
	k->writing = true;
	if ((error = writer_change(k->writer, &file, on_written, k)) != 0)
		on_written(k, error);
}

/* Writes all views.  It creates no file without views. */
static void
replace(struct keep *k, enum writer_op op)
{
	struct wbuf	 out;

	k->renewed = ev_now(k->ev);
	wb_init(&out, 0);
	keep_begin(&out, wall_ms());
	names_each_kept(k->names, k->renewed, put_one, &out);
	if (k->exists || !keep_is_empty(&out)) {
		keep_end(&out);
		k->room = out.len + SPARE_BYTES;
		if (k->room > KEEP_FILE_MAX - out.len)
			k->room = KEEP_FILE_MAX - out.len;
		k->purging = k->purge_due;
		k->purge_due = false;
		write_section(k, op, &out);
	}
	wb_free(&out);
}

/* Appends the changes, if there are any.  Returns false if they do not fit. */
static bool
append(struct keep *k)
{
	uint64_t	 now = ev_now(k->ev), renew_ms = 0;
	struct wbuf	 out;
	bool		 fits = true;

	/* After a crash, a view counts as unconfirmed since its last record. */
	if (now - k->renewed >= k->stale_ms / FRESH) {
		renew_ms = now - k->renewed;
		k->renewed = now;
	}
	wb_init(&out, 0);
	keep_begin(&out, wall_ms());
	names_each_change(k->names, now, renew_ms, put_one, &out);
	if (!keep_is_empty(&out)) {
		keep_end(&out);
		if ((fits = out.len <= k->room)) {
			k->room -= out.len;
			write_section(k, WRITER_APPEND, &out);
		}
	}
	wb_free(&out);
	return fits;
}

/* One write at a time: the next one depends on the result of the last. */
void
keep_save(struct keep *k)
{
	if (k->writing)
		return;
	if (k->purge_due)
		replace(k, WRITER_REPLACE);
	else if (k->room == 0 || !append(k))
		replace(k, WRITER_REPLACE_LAZY);
}

static void
on_timer(void *arg)
{
	struct keep	*k = arg;

	if (k->stale_ms == 0)
		return;
	if (k->purge_due || ev_now(k->ev) >= k->next)
		keep_save(k);
	if (names_due(k->names) != 0 || ev_now(k->ev) < k->next || k->writing)
		keep_wake(k);
}

void
keep_wake(struct keep *k)
{
	if (k->writes && k->stale_ms > 0 && !ev_timer_pending(k->timer))
		ev_timer_set(k->timer, LOOK_MS);
}

void
keep_write(struct keep *k)
{
	if (!k->writes || k->stale_ms == 0)
		return;
	(void)writer_wait(k->writer, 0);
	replace(k, WRITER_REPLACE);
}

void
keep_purge(struct keep *k)
{
	if (!k->writes || !k->exists)
		return;
	k->purge_due = true;
	ev_timer_set(k->timer, 0);
}

/* ---- reading ---- */

struct loading {
	struct keep	*k;
	struct view	*(*view)(const struct msg_view *, void *);
	void		*arg;
};

static void
load_one(const struct msg_view *mv, const uint8_t *raw, size_t len,
    uint64_t age_ms, void *arg)
{
	struct loading	*l = arg;
	struct view	*v;
	char		*name;

	if (str_empty(mv->name) || !str_empty(mv->error) ||
	    (!mv->exists && mv->kind != VIEW_SERVICE) ||
	    mv->kind < VIEW_SERVICE || mv->kind > VIEW_INGRESS)
		return;
	name = view_name(mv);
	v = l->view(mv, l->arg);
	view_keep(v, raw, len);
	names_keep(l->k->names, (enum view_kind)mv->kind, name, v, age_ms,
	    ev_now(l->k->ev));
	free(name);
}

void
keep_load(struct keep *k, struct view *(*view)(const struct msg_view *,
    void *), void *arg)
{
	struct loading	 l = { k, view, arg };
	const char	*why;
	uint64_t	 age_ms;
	size_t		 len;
	char		*p;
	int		 n;

	if (k->stale_ms == 0)
		return;
	p = file_read(k->path, KEEP_FILE_MAX, &len);
	k->exists = p != NULL || errno != ENOENT;
	if (p == NULL) {
		if (k->exists)
			log_warn("dns: cannot read the saved cache %s",
			    k->path);
		return;
	}
	n = keep_read((uint8_t *)p, len, wall_ms(), load_one, &l, &age_ms, &why);
	if (n == -1)
		log_warnx("dns: ignoring the saved cache %s: %s", k->path, why);
	else
		log_info("dns: loaded %d cached names that were saved %llu s "
		    "ago", n, (unsigned long long)(age_ms / 1000));
	free(p);
}

/* ---- life ---- */

void
keep_conf(struct keep *k, uint64_t stale_ms)
{
	k->stale_ms = stale_ms;
	if (!k->writes)
		return;
	if (stale_ms == 0)
		remove_file(k);
	else
		keep_wake(k);
}

struct keep *
keep_new(struct ev *ev, struct writer *writer, const char *dir,
    struct names *names, bool writes)
{
	struct keep	*k = xcalloc(1, sizeof(*k));

	k->ev = ev;
	k->names = names;
	k->writes = writes;
	k->writer = writer;
	xasprintf(&k->path, "%s/views", strcmp(dir, "/") == 0 ? "" : dir);
	k->timer = ev_timer_new(ev, on_timer, k);
	return k;
}

void
keep_free(struct keep *k)
{
	if (k == NULL)
		return;
	(void)writer_wait(k->writer, 0);
	ev_timer_free(k->timer);
	free(k->path);
	free(k);
}
