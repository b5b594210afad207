/*
 * The figures that each process reports to discod's watchdog.
 */
#ifndef COMMON_PRIVSEP_LOOP_REPORT_H
#define COMMON_PRIVSEP_LOOP_REPORT_H

#include "common/net/ev.h"
#include "common/types/msg.h"

struct limit;

/*
 * Returns the figures of this process, and resets the longest turn and the
 * longest write.  It also logs the number of newly dropped log lines, which an
 * idle daemon would otherwise never report.
 */
struct loop_report loop_report_take(struct ev *);
/* Adds the use of a limit to a report.  The name is copied. */
void loop_report_limit(struct loop_report *, const char *name, uint64_t used,
    uint64_t max, uint64_t exceeded);
/* Does the same for a shared limit. */
void loop_report_shared(struct loop_report *, const struct limit *);

/*
 * The use of a limit that applies to single things, such as the size of a
 * response.  It is the largest value of about the last hour.  Zero it first.
 */
struct limit_peak {
	uint64_t	 value, at_ms;
	uint64_t	 exceeded;	/* the owner counts refusals here */
};
void limit_peak_note(struct limit_peak *, uint64_t value, uint64_t now_ms);
void loop_report_peak(struct loop_report *, const char *name,
    const struct limit_peak *, uint64_t max, uint64_t now_ms);

#endif
