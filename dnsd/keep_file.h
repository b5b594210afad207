/*
 * The file format of the saved cache.  These functions do no I/O.
 *
 * A file is a sequence of sections.  The first has all views, and each of the
 * others has the changes since the one before it:
 *
 *	"disco views 1\n", u64 ms since 1970, u32 number of records
 *	each record: u64 ms since the view was confirmed, u32 length, messages
 *	u64 hash of the section
 *
 * The first message of a record names the view, and says what the record is:
 *
 *	a whole VIEW	the view's messages (view_message.h)
 *	`partial`	further messages of the view
 *	`recall`	only a new age; KEEP_REMOVED removes the view
 *
 * A clean stop leaves one section.  Versions before 0.8 read such a file, and
 * ignore one with more sections as damaged.
 */
#ifndef DNSD_KEEP_FILE_H
#define DNSD_KEEP_FILE_H

#include "common/base/buf.h"
#include "common/types/msg.h"

#define KEEP_FILE_MAX	(128u << 20)
#define KEEP_REMOVED	UINT64_MAX

/* Begins a section in an empty buffer. */
void keep_begin(struct wbuf *, uint64_t wall_ms);
/* Adds a record, unless the section would exceed KEEP_FILE_MAX. */
void keep_put(struct wbuf *, const uint8_t *raw, size_t len, uint64_t age_ms);
/* Has no record been added since keep_begin()? */
bool keep_is_empty(const struct wbuf *);
void keep_end(struct wbuf *);
/* Encodes the message of a record that has only an age. */
void keep_encode_name(struct wbuf *, enum view_kind, const char *name);

/* Gets a view, both decoded and as messages.  Both are borrowed. */
typedef void keep_fn(const struct msg_view *, const uint8_t *raw, size_t len,
    uint64_t age_ms, void *arg);
/*
 * Calls the function with the last state of each view and its age at wall_ms.
 * The views of later sections come first.  A damaged section ends the file.
 * Returns the number of views and the age of the last section, or -1 and the
 * reason if the first section is unusable.
 */
int keep_read(const uint8_t *, size_t, uint64_t wall_ms, keep_fn *, void *arg,
    uint64_t *age_ms, const char **why);

#endif
