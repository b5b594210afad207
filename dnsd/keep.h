/*
 * Views on disk, so that names are answered after a start without a server:
 * data/dns/views, written while dnsd runs whenever views have changed, and at
 * its end.  A file that is damaged in any way is not used.
 */
#ifndef DNSD_KEEP_H
#define DNSD_KEEP_H

#include "common/net/ev.h"
#include "common/base/buf.h"
#include "common/net/writer.h"
#include "dnsd/names.h"

#define KEEP_FILE_MAX (128u << 20)

typedef void keep_fn(const uint8_t *raw, size_t len, uint64_t age_ms,
    void *arg);
/* Pure: the file's bytes. */
void keep_begin(struct wbuf *, uint64_t wall_ms);
void keep_put(struct wbuf *, const uint8_t *raw, size_t len, uint64_t age_ms);
void keep_end(struct wbuf *);
/*
 * The number of views, or -1 with the reason.  fn, unless NULL, gets each view,
 * not checked yet, with its age when the file was written.
 */
int keep_read(const uint8_t *, size_t, uint64_t *wall_ms, keep_fn *fn,
    void *arg, const char **why);

struct keep;
/* The file is in dir; writes: this process also writes it. */
struct keep *keep_new(struct ev *, struct writer *, const char *dir,
    struct names *, bool writes);
/* Waits for the writer first. */
void keep_free(struct keep *);
/* stale_ms 0: nothing is kept, and what was is removed. */
void keep_conf(struct keep *, uint64_t stale_ms);
/* There are names: from now on it looks for changes, as long as there are. */
void keep_wake(struct keep *);
/* Views were revoked: rewrites the file without the usual delay. */
void keep_soon(struct keep *);
/* Adds the file's views to names, as old ones; view() makes each. */
void keep_load(struct keep *, struct view *(*view)(const struct msg_view *,
    void *), void *arg);
/* Writes the file at once, and returns when it is on disk. */
void keep_write(struct keep *);

#endif
