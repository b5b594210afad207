/*
 * The end of discod's log, as doctor reads it.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discoctl/doctor/agent_log.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	char			*text = xmemdup_str(p, n);
	struct agent_log	 log = agent_log_parse(text);

	if (strchr(log.line, '\n') != NULL || strstr(text, log.line) == NULL)
		abort();
	free(log.line);
	free(text);
	return 0;
}
