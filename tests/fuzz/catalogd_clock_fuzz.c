/*
 * Any text as a server's saved time.  The state that results must survive a
 * step of the clock, and another round through the file.
 */
#include <stdlib.h>

#include "catalogd/server/core/clock_trust.h"
#include "common/base/util.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct clock_trust	 c;
	char			*text = xstrndup((const char *)data, size);
	char			 saved[CLOCK_TRUST_TEXT_MAX];

	if (clock_trust_parse(&c, text)) {
		clock_trust_advance(&c, NS_PER_S, 1800000000 * NS_PER_S);
		clock_trust_format(&c, saved, sizeof(saved));
		if (!clock_trust_parse(&c, saved))
			abort();
	}
	free(text);
	return 0;
}
