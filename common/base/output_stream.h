/*
 * Output names that stand for a stream instead of a file: "-", pipes, devices,
 * and links to an open descriptor, such as /dev/stdout.  A command writes to
 * these, whereas it replaces a file by renaming a new one.
 */
#ifndef COMMON_BASE_OUTPUT_STREAM_H
#define COMMON_BASE_OUTPUT_STREAM_H

#include <stdbool.h>

bool output_is_stream(const char *name);

/*
 * Returns a new descriptor for such a name, or -1 and a static text in *why.  It
 * waits for the reader of a FIFO.  It refuses a link or FIFO of another user,
 * who could otherwise redirect secrets by creating the name first.
 */
int output_open(const char *name, const char **why);
/* The same, but it also refuses a terminal. */
int output_open_binary(const char *name, const char **why);

/* Returns true if the descriptor refers to the same file as standard output. */
bool output_is_stdout(int fd);

/* Copies a whole file to the stream.  Returns 0, or -1 with errno set. */
int output_copy(int file, int stream);

#endif
