/*
 * A log output: a file, standard error or syslog.  Lines wait in a bounded
 * queue, and a writer's thread delivers them, so no function here blocks.
 *
 * A line that does not fit into the queue or cannot be written is dropped.  The
 * output reports the number of such lines when it works again.
 */
#ifndef DISCOD_LOG_OUTPUT_H
#define DISCOD_LOG_OUTPUT_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/log.h"
#include "common/net/writer.h"
#include "discod/config/config.h"

struct log_output;

/* Takes over fd, unless it is standard error. */
struct log_output *log_output_file(struct writer *, int fd);
/* Connects to the syslog socket at the first line, and again after an error. */
struct log_output *log_output_syslog(struct writer *, const char *path);
/* Makes the output write each line as a JSON object. */
void log_output_use_json(struct log_output *);
/*
 * Makes a file output replace its file if that is deleted, and rotate it if the
 * rotation has a period.  Call it before the first line.
 */
void log_output_set_path(struct log_output *, const char *path,
    const struct log_rotation *);
/* Returns where the output keeps its current descriptor, or NULL for NULL. */
const int *log_output_fd(const struct log_output *);
/* The writer must have finished the output's lines.  NULL is allowed. */
void log_output_free(struct log_output *);

/*
 * Queues a copy of a line that ends in a newline.  If the line is dropped, now
 * or later, *dropped is incremented; it must live as long as the output.
 */
void log_output_put(struct log_output *, enum log_level, const char *line,
    size_t len, uint64_t *dropped);

/*
 * Switches a file output to a newly opened path after the lines that are
 * queued, and then calls done(arg, error).  After an error the output keeps its
 * old file.  Returns like writer_run().
 */
int log_output_reopen(struct log_output *, const char *path, writer_done_fn *,
    void *arg);

/* Sets the condition log-failing for an errno value, and clears it for 0. */
void log_note_open(const char *path, int error);

/*
 * These can block, so they are for start-up and for a writer's thread.  The
 * first two return a descriptor, or -1 with errno set.  type is for socket(2).
 */
int log_open_file(const char *path, int flags);
int log_open_syslog(const char *path, int type);
/* Replaces *fd.  Returns 0, or an errno value and leaves *fd as it is. */
int log_reopen_file(const char *path, int *fd);

#endif
