/*
 * Test connections, which send no data.  At the local port of an upstream, the
 * proxies pass on the application's response or its EOF, and turn any failure on
 * the way into a reset.
 */
#ifndef DISCOCTL_WHY_ATTEMPT_H
#define DISCOCTL_WHY_ATTEMPT_H

#include "discoctl/why/diagnose.h"

enum attempt_result {
	ATTEMPT_PENDING,
	ATTEMPT_ARRIVED,
	ATTEMPT_REFUSED,	/* nothing listens on the local port */
	ATTEMPT_RESET
};

/* Returns a socket that the caller closes, or -1 with errno set. */
int attempt_begin(const char *address);
/* May be called again after ATTEMPT_PENDING. */
enum attempt_result attempt_wait(int fd, int timeout_ms);

/*
 * Connects to the first few included instances that have a port and an IP
 * address other than loopback.  Adds a sentence for each failure.
 */
void attempt_instances(const struct why *, struct strs *failures);

#endif
