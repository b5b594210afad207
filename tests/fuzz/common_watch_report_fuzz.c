/*
 * Any bytes as a line from a watch.  A report has a known event and a small
 * number, and a position is no longer than a UUID.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/model/watch_report.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char			*line = xmemdup_str(data, size);
	enum watch_event	 event;
	int			 number;

	if (watch_report_parse(line, &event, &number) &&
	    (event < WATCH_QUERY_WORKED || event > WATCH_WEBHOOK_FAILED ||
	    number < 0 || number > 999))
		abort();
	if (strlen(str_or(watch_report_position(line), "")) > 36)
		abort();
	free(line);
	return 0;
}
