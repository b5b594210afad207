/*
 * The memory budget for results that are still being sent.  While it is used
 * up, only short results are built, and calls with longer ones wait in
 * CALL_CROWDED.
 */
#ifndef CATALOGD_SERVER_CORE_BACKPRESSURE_H
#define CATALOGD_SERVER_CORE_BACKPRESSURE_H

#include <stdbool.h>
#include <stddef.h>

struct loop_report;
struct server;
struct server_call;
struct shared;

void room_init(struct server *);
void room_free(struct server *);
/* Counts a result against the budget until no caller refers to it. */
void room_lend(struct server *, struct shared *);
/* Returns limits.response_max_size in bytes. */
size_t room_result_max(const struct server *);
/* Returns the largest size in bytes that a new result may have now. */
size_t room_left(struct server *);
/*
 * Makes a call wait whose result exceeded had, a value from room_left().
 * Returns false if that was already the maximum, so that waiting cannot help.
 */
bool room_wait(struct server_call *, size_t had);
/* Adds the size of the largest recent result to the report. */
void room_report(const struct server *, struct loop_report *);

#endif
