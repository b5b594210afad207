/*
 * The standard input of a program of ours that needs a secret.
 *
 * Scripts run as the same user, and can read the arguments, environment and
 * pipes of a new process.  So the input is a socket, which cannot be opened
 * through /proc, and it stays empty until the process has made itself
 * untraceable and has sent one byte to say so.
 */
#ifndef EXECD_INPUT_H
#define EXECD_INPUT_H

#include <stddef.h>

#include "common/net/ev.h"

struct input;

/*
 * Copies the data, and stores the process's end of the socket in *fd, which the
 * caller closes.  Unless it is -1, the descriptor `passed` is sent with the
 * data, and must stay open until then.  Returns NULL with errno set if there is
 * no socket.
 */
struct input *input_new(struct ev *, const void *, size_t, int passed, int *fd);
/* Wipes the data.  NULL is allowed. */
void input_free(struct input *);

#endif
