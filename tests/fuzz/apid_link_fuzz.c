/*
 * Links to Consul's web UI.  The result goes into a Location header, so it must
 * have only the characters of an address.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "apid/page_link.h"
#include "common/base/util.h"

#define ADDRESS_CHARS	"abcdefghijklmnopqrstuvwxyz" \
			"ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/-._~%?&="

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	char	*path = xmemdup_str(p, n);
	char	*view = page_link_view(path, "dc1");

	if (view[0] != '/' || view[strspn(view, ADDRESS_CHARS)] != '\0')
		abort();
	free(view);
	free(path);
	return 0;
}
