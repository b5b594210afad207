/*
 * resolv.conf: any text gives a configuration within the limits.
 */
#include <stdint.h>
#include <stdlib.h>

#include "common/base/util.h"
#include "dnsd/resolver/resolv_conf.h"

int	LLVMFuzzerTestOneInput(const uint8_t *, size_t);

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	struct resolv_conf	 c;
	struct strs		 names = { 0 };
	char			*text = xmemdup_str(p, n);

	resolv_conf_parse(&c, text, "host.example");
	resolv_conf_names(&c, "db", &names);
	if (c.servers.n > RESOLV_SERVERS_MAX || c.timeout_s == 0 ||
	    c.attempts == 0 || names.n == 0 || names.n > RESOLV_SEARCH_MAX + 1)
		abort();
	strs_clear(&names);
	resolv_conf_clear(&c);
	free(text);
	return 0;
}
