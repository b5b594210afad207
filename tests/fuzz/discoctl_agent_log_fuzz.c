/*
 * The end of discod's log, as doctor reads it, and any line as log_json writes it.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/codec/json.h"
#include "common/codec/log_json.h"
#include "discoctl/doctor/agent_log.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	char			*text = xmemdup_str(p, n);
	struct agent_log	 log = agent_log_parse(text);
	struct wbuf		 out;
	struct json		*j;
	char			 err[128];

	if (strchr(log.line, '\n') != NULL ||
	    (strchr(text, '{') == NULL && strstr(text, log.line) == NULL))
		abort();
	wb_init(&out, 0);
	log_json_encode(&out, text, n, LOG_L_INFO);
	j = json_parse((const char *)out.p, out.len, err, sizeof(err));
	if (j == NULL || memchr(out.p, '\n', out.len) != NULL)
		abort();
	json_free(j);
	wb_free(&out);
	free(log.line);
	free(text);
	return 0;
}
