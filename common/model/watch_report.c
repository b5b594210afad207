/*
 * The parser of a watch's reports; see watch_report.h.
 */
#include <bsd/stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/model/watch_report.h"

#define NUMBER_MAX	999

bool
watch_report_parse(const char *line, enum watch_event *event, int *number)
{
	const size_t	 n = strlen(WATCH_REPORT_MARK);
	const char	*error;

	if (strncmp(line, WATCH_REPORT_MARK, n) != 0 ||
	    line[n] < WATCH_QUERY_WORKED || line[n] > WATCH_WEBHOOK_FAILED)
		return false;
	*event = (enum watch_event)line[n];
	*number = (int)strtonum(line + n + 1, 0, NUMBER_MAX, &error);
	return error == NULL;
}

const char *
watch_report_position(const char *line)
{
	const size_t	n = strlen(WATCH_POSITION_MARK);

	if (strncmp(line, WATCH_POSITION_MARK, n) != 0)
		return NULL;
	return line[n] == '\0' || uuid_valid(line + n) ? line + n : NULL;
}
