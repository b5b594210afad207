/*
 * Views on disk: see keep.h.
 *
 *	"disco views 1\n", u64 ms since 1970, u32 number of views
 *	each: u64 ms that nobody had confirmed it, u32 length, the view's
 *	    messages (view_message.h)
 *	u64 hash of all that
 *
 * The file is synced only when dnsd stops.  The hash reveals a file that a power
 * failure has cut.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "dnsd/keep.h"
#include "dnsd/view_message.h"

#define MAGIC "disco views 1\n"
#define MAGIC_LEN (sizeof(MAGIC) - 1)
#define COUNT_OFF (MAGIC_LEN + 8)
#define HASH_LEN 8
#define LOOK_MS 5000		/* how often it looks for changes */
#define BYTES_MS 1000		/* so many a millisecond, over time */
#define FRESH 16		/* parts of the time that a view serves */

struct keep {
	struct ev	*ev;
	struct names	*names;
	struct ev_timer	*timer;
	struct writer	*writer;
	char		*path;
	uint64_t	 stale_ms;
	uint64_t	 next;		/* it is not written before */
	uint64_t	 collected;	/* when what it has was so; 0: never */
	bool		 warned;
	bool		 writes;	/* it is not another process's file */
};

/* ---- the bytes ---- */

void
keep_begin(struct wbuf *w, uint64_t wall_ms)
{
	wb_bytes(w, MAGIC, MAGIC_LEN);
	wb_u64(w, wall_ms);
	wb_u32(w, 0);
}

void
keep_put(struct wbuf *w, const uint8_t *raw, size_t len, uint64_t age_ms)
{
	uint8_t	*n;

	if (w->len + 12 + len + HASH_LEN > KEEP_FILE_MAX)
		return;
	wb_u64(w, age_ms);
	wb_u32(w, (uint32_t)len);
	wb_bytes(w, raw, len);
	/* one more, big-endian */
	for (n = w->p + COUNT_OFF + 3; ++*n == 0; n--)
		;
}

void
keep_end(struct wbuf *w)
{
	wb_u64(w, hash_bytes(w->p, w->len, 0));
}

static bool
hash_fits(const uint8_t *p, size_t len)
{
	struct rbuf	 r;

	rb_init(&r, p + len - HASH_LEN, HASH_LEN);
	return rb_u64(&r) == hash_bytes(p, len - HASH_LEN, 0);
}

int
keep_read(const uint8_t *p, size_t len, uint64_t *wall_ms, keep_fn *fn,
    void *arg, const char **why)
{
	struct rbuf	 r;
	const uint8_t	*raw;
	uint64_t	 age;
	uint32_t	 count, i, n;

	*why = "not a DNS cache file";
	if (len < COUNT_OFF + 4 + HASH_LEN || memcmp(p, MAGIC, MAGIC_LEN) != 0)
		return -1;
	*why = "damaged";
	if (!hash_fits(p, len))
		return -1;
	rb_init(&r, p + MAGIC_LEN, len - MAGIC_LEN - HASH_LEN);
	*wall_ms = rb_u64(&r);
	count = rb_u32(&r);
	for (i = 0; i < count && rb_ok(&r); i++) {
		age = rb_u64(&r);
		n = rb_u32(&r);
		if ((raw = rb_bytes(&r, n)) != NULL && fn != NULL)
			fn(raw, n, age, arg);
	}
	return rb_ok(&r) && r.n == 0 && count <= INT32_MAX ? (int)count : -1;
}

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

/* Logs a failure once, and has the file written again. */
static void
on_written(void *arg, int error)
{
	struct keep	*k = arg;

	if (error != 0 && !k->warned)
		log_warnx("dns: cannot save the cache to %s: %s", k->path,
		    writer_strerror(error));
	k->warned = error != 0;
	if (error != 0) {
		names_changed(k->names);
		keep_wake(k);
	}
}

static void
change(struct keep *k, enum writer_op op, const void *data, size_t len)
{
	struct writer_file	 file = { op, k->path, data, len, 0600 };
	int			 error;

	if ((error = writer_change(k->writer, &file, on_written, k)) != 0)
		on_written(k, error);
}

/* Writes all views, unless nothing has changed since the last file. */
static void
save(struct keep *k, enum writer_op op)
{
	uint64_t	 now = ev_now(k->ev);
	struct wbuf	 out;

	wb_init(&out, 0);
	keep_begin(&out, wall_ms());
	if (names_each_kept(k->names, now, put_one, &out)) {
		keep_end(&out);
		k->collected = now;
		k->next = now + LOOK_MS + out.len / BYTES_MS;
		change(k, op, out.p, out.len);
	}
	wb_free(&out);
}

static void
begin(struct keep *k)
{
	uint64_t	now = ev_now(k->ev);

	if (now < k->next)
		return;
	/* Views count as unconfirmed since the file was written: renew it. */
	if (k->collected != 0 && now - k->collected >= k->stale_ms / FRESH)
		names_changed(k->names);
	save(k, WRITER_REPLACE_LAZY);
}

static void
on_timer(void *arg)
{
	struct keep	*k = arg;

	if (k->stale_ms == 0)
		return;
	begin(k);
	if (names_due(k->names) != 0 || ev_now(k->ev) < k->next)
		ev_timer_set(k->timer, LOOK_MS);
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
	if (k->writes && k->stale_ms > 0)
		save(k, WRITER_REPLACE);
}

void
keep_soon(struct keep *k)
{
	k->next = 0;
	if (k->writes && k->stale_ms > 0)
		ev_timer_set(k->timer, 0);
}

/* ---- reading ---- */

struct loading {
	struct keep	*k;
	struct view	*(*view)(const struct msg_view *, void *);
	void		*arg;
	uint64_t	 more_ms;	/* age of the file */
};

static void
load_one(const uint8_t *raw, size_t len, uint64_t age_ms, void *arg)
{
	struct loading	*l = arg;
	struct msg_view	 mv;
	struct view	*v;
	char		*name;

	if (view_message_decode(raw, len, &mv) == -1)
		return;
	if (!str_empty(mv.name) && str_empty(mv.error) &&
	    (mv.exists || mv.kind == VIEW_SERVICE) &&
	    mv.kind >= VIEW_SERVICE && mv.kind <= VIEW_VIRTUAL) {
		name = view_name(&mv);
		v = l->view(&mv, l->arg);
		view_keep(v, raw, len);
		names_keep(l->k->names, (enum view_kind)mv.kind, name, v,
		    age_ms + l->more_ms, ev_now(l->k->ev));
		free(name);
	}
	schema_clear(&msg_view_schema, &mv);
}

void
keep_load(struct keep *k, struct view *(*view)(const struct msg_view *,
    void *), void *arg)
{
	struct loading	 l = { k, view, arg, 0 };
	const char	*why;
	uint64_t	 then;
	size_t		 len;
	char		*p;
	int		 n;

	if (k->stale_ms == 0)
		return;
	if ((p = file_read(k->path, KEEP_FILE_MAX, &len)) == NULL) {
		if (errno != ENOENT)
			log_warn("dns: cannot read the saved cache %s",
			    k->path);
		return;
	}
	/* Check all of the file before any view is taken from it. */
	n = keep_read((uint8_t *)p, len, &then, NULL, NULL, &why);
	if (n == -1)
		log_warnx("dns: ignoring the saved cache %s: %s", k->path, why);
	else {
		l.more_ms = wall_ms() > then ? wall_ms() - then : 0;
		(void)keep_read((uint8_t *)p, len, &then, load_one, &l, &why);
		log_info("dns: loaded %d cached names that were saved %llu s "
		    "ago", n, (unsigned long long)(l.more_ms / 1000));
	}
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
		change(k, WRITER_REMOVE_LAZY, NULL, 0);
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
