/*
 * The reports that the process of a watch sends to execd.
 *
 * A report is a line in the pipe that also carries the handler's output, so the
 * two stay in order.  A handler could imitate a report.  It therefore has only
 * numbers or a UUID, and cannot show a text to callers that may not see the
 * output.
 */
#ifndef COMMON_MODEL_WATCH_REPORT_H
#define COMMON_MODEL_WATCH_REPORT_H

#include <stdbool.h>

/* Takes the event and its number.  The output before it may lack a newline. */
#define WATCH_REPORT_MARK	"\177watch "
#define WATCH_REPORT_FORMAT	"\n" WATCH_REPORT_MARK "%c%d\n"

/* During an upgrade, the two programs can be of different versions. */
enum watch_event {
	WATCH_QUERY_WORKED = 'a',
	WATCH_QUERY_FAILED,
	WATCH_HANDLER_BEGAN,
	WATCH_HANDLER_WORKED,
	WATCH_HANDLER_EXITED,	/* with the exit status */
	WATCH_HANDLER_KILLED,	/* with the signal */
	WATCH_HANDLER_NOT_RUN,	/* with the errno value */
	WATCH_WEBHOOK_FAILED	/* with the HTTP status, or 0 */
};

/* Returns true if the line, without its newline, is a report. */
bool watch_report_parse(const char *line, enum watch_event *, int *number);

/*
 * Before an event watch calls its handler, it reports its position: the ID of
 * the last event, or an empty string if there has been none.  execd passes it
 * to the watch's next process in this environment variable.
 */
#define WATCH_POSITION_MARK	"\177position "
#define WATCH_POSITION_VARIABLE	"DISCO_WATCH_POSITION"
/* Returns the position within the line, or NULL if it reports none. */
const char *watch_report_position(const char *line);

#endif
