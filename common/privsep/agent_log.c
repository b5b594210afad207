/*
 * Log lines in Consul's words.  See agent_log.h.
 */
#include <unistd.h>

#include "common/base/log.h"
#include "common/privsep/agent_log.h"

void
agent_log_as_consul(const char *module, const char *text)
{
	char	line[256];

	if (log_enabled(LOG_L_INFO))
		(void)!write(log_fileno(), line, log_line(line, sizeof(line),
		    LOG_L_INFO, module, text));
}
