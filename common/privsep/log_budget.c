/*
 * The budgets of log lines.  Like the log, they belong to the process.
 */
#include <stdio.h>
#include <string.h>

#include "common/base/budget.h"
#include "common/privsep/condition.h"
#include "common/privsep/log_budget.h"

#define HEAD_BYTES	48	/* the time, the level and the daemon */

static struct account {
	const char	*name;
	uint64_t	 bytes;
	struct budget	*budget;	/* of the current period, or NULL */
	uint64_t	 began_ms;
	bool		 dropping;	/* and the log says so */
} accounts[LOG_ACCOUNTS] = {
	[LOG_ACCEPTED] = { .name = "log_lines", .bytes = LOG_ACCEPTED_BYTES },
	[LOG_UNVERIFIED] = { .name = "log_denials",
	    .bytes = LOG_UNVERIFIED_BYTES }
};

static struct account *
current_account(enum log_account which, uint64_t now_ms)
{
	struct account	*a = &accounts[which];

	if (a->budget == NULL || now_ms >= a->began_ms + LOG_PERIOD_MS) {
		budget_free(a->budget);
		a->budget = budget_new(budget_limit_for(a->bytes));
		a->began_ms = now_ms;
		a->dropping = false;
	}
	return a;
}

bool
log_has_room(enum log_account which, const char *owner, uint64_t now_ms)
{
	return budget_admits(current_account(which, now_ms)->budget, owner,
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
	if (budget_admits(a->budget, owner, bytes)) {
		budget_charge(a->budget, owner, bytes);
		log_unlimited(level, text);
	} else if (!a->dropping) {
		a->dropping = true;
		log_warnx("log: dropping lines about %.128s for up to %d "
		    "seconds, because there are too many", owner,
		    LOG_PERIOD_MS / 1000);
		condition_set_budget(a->name, a->budget);
	}
}
