/*
 * The budgets of log lines.  Like the log, they belong to the process.
 */
#include <stdio.h>
#include <string.h>

#include "common/base/limit.h"
#include "common/privsep/log_budget.h"

#define HEAD_BYTES	48	/* the time, the level and the daemon */

static struct account {
	enum limit_id	 id;
	uint64_t	 bytes;
	struct limit	*limit;		/* of the current period, or NULL */
	uint64_t	 began_ms;
	bool		 dropping;	/* and the log says so */
} accounts[LOG_ACCOUNTS] = {
	[LOG_ACCEPTED] = { .id = LIMIT_log_lines, .bytes = LOG_ACCEPTED_BYTES },
	[LOG_UNVERIFIED] = { .id = LIMIT_log_denials,
	    .bytes = LOG_UNVERIFIED_BYTES }
};

static struct account *
current_account(enum log_account which, uint64_t now_ms)
{
	struct account	*a = &accounts[which];

	if (a->limit == NULL || now_ms >= a->began_ms + LOG_PERIOD_MS) {
		limit_free(a->limit);
		a->limit = limit_new(a->id, a->bytes);
		a->began_ms = now_ms;
		a->dropping = false;
	}
	return a;
}

bool
log_has_room(enum log_account which, const char *owner, uint64_t now_ms)
{
	return limit_allows(current_account(which, now_ms)->limit, owner, NULL,
	    HEAD_BYTES + LOG_OWNED_MAX);
}

void
log_owned(enum log_account which, const char *owner, uint64_t now_ms,
    enum log_level level, const char *fmt, ...)
{
	struct account	*a;
	char		 text[LOG_OWNED_MAX];
	va_list		 ap;
	size_t		 bytes;

	if (!log_enabled(level))
		return;
	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	bytes = HEAD_BYTES + strlen(text);
	a = current_account(which, now_ms);
	if (limit_allows(a->limit, owner, NULL, bytes)) {
		limit_add(a->limit, owner, NULL, bytes);
		log_unlimited(level, text);
	} else if (!a->dropping) {
		a->dropping = true;
		log_warnx("log: dropping lines about %.128s for up to %d "
		    "seconds, because there are too many", owner,
		    LOG_PERIOD_MS / 1000);
		limit_refuse(a->limit);
	}
}
