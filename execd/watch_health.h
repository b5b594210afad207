/*
 * The health of one watch.  This module turns the lines from the watch's
 * process into conditions, and keeps the end of the handler's output for them.
 */
#ifndef EXECD_WATCH_HEALTH_H
#define EXECD_WATCH_HEALTH_H

#include <stdbool.h>

struct watch_health;

/* The URL is that of the webhook, or NULL.  Both strings are copied. */
struct watch_health *watch_health_new(const char *title, const char *url);
/* Clears the watch's conditions.  These functions do nothing for NULL. */
void watch_health_free(struct watch_health *);
/* Takes a line without its newline.  Returns true if it was a report. */
bool watch_health_line(struct watch_health *, const char *line);
/* Records that the process has ended or did not start. */
void watch_health_down(struct watch_health *);

#endif
