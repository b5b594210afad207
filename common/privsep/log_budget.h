/*
 * Log lines that a caller or a service causes.  They share a budget of bytes
 * for each period, apart from the daemon's own lines, and only the lines of the
 * largest owner are dropped.
 */
#ifndef COMMON_PRIVSEP_LOG_BUDGET_H
#define COMMON_PRIVSEP_LOG_BUDGET_H

#include "common/base/log.h"

enum log_account {
	LOG_ACCEPTED,	/* registrations, checks and requests that succeeded */
	LOG_UNVERIFIED,	/* what any caller can cause, such as denials */
	LOG_ACCOUNTS
};

#define LOG_PERIOD_MS		10000
/* What one owner can write in a period, in bytes. */
#define LOG_ACCEPTED_BYTES	(256u << 10)
#define LOG_UNVERIFIED_BYTES	(16u << 10)
/* The size of the buffer for a message.  A longer message is cut. */
#define LOG_OWNED_MAX		1024

/* The time is monotonic.  Use these functions only on the loop's thread. */
void log_owned(enum log_account, const char *owner, uint64_t now_ms,
    enum log_level, const char *fmt, ...) LOG_FMT(5, 6);
/* Would log_owned() write this owner's next line, whatever its length? */
bool log_has_room(enum log_account, const char *owner, uint64_t now_ms);

#endif
