/*
 * Views on disk, so that names are answered after a start without a server:
 * data/dns/views, to which dnsd appends the changes of its views.  keep_file.h
 * has the format.
 */
#ifndef DNSD_KEEP_H
#define DNSD_KEEP_H

#include "common/net/ev.h"
#include "common/net/writer.h"
#include "dnsd/names.h"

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
/* Starts to write what is due, as its timer does every few seconds. */
void keep_save(struct keep *);
/*
 * Permissions have changed: replaces the file at once and durably, so that it
 * has nothing but the current views.  If that fails, the file is removed.
 */
void keep_purge(struct keep *);
/* Adds the file's views to names, as old ones; view() makes each. */
void keep_load(struct keep *, struct view *(*view)(const struct msg_view *,
    void *), void *arg);
/* Writes the file at once, and returns when it is on disk. */
void keep_write(struct keep *);

#endif
