/*
 * The TCP ports on which this host listens only at its loopback address.
 */
#ifndef DISCOCTL_DOCTOR_LISTENERS_H
#define DISCOCTL_DOCTOR_LISTENERS_H

#include <stdbool.h>

/* Returns the kernel's rows for listening sockets.  The caller frees them. */
char *listeners_read(void);
bool listeners_only_loopback(const char *rows, unsigned port);

#endif
