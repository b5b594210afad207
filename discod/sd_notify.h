/*
 * Status notifications for systemd, in the protocol of sd_notify(3).
 */
#ifndef DISCOD_SD_NOTIFY_H
#define DISCOD_SD_NOTIFY_H

#include <stdint.h>

/*
 * Removes NOTIFY_SOCKET from the environment.  Returns its value, which the
 * caller frees, or NULL if it was not set.
 */
char *notify_init(void);

/*
 * Returns how often systemd's watchdog needs the state "WATCHDOG=1", or 0 if it
 * does not watch this process.
 */
uint64_t notify_keepalive_ms(void);

/*
 * Sends a state such as "READY=1" without blocking, and logs a failure.  Does
 * nothing if path is NULL.
 */
void notify(const char *path, const char *state);

#endif
