/*
 * The file with the options of the system service.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/service_options.h"
#include "common/base/util.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

/* Removing quotes and spaces never makes the text longer. */
static void
split(const char *text, bool systemd)
{
	char		*value = service_options_parse(text, systemd), *word;
	const char	*rest = str_or(value, "");
	size_t		 len = 0;

	while ((word = service_options_word(&rest, systemd)) != NULL) {
		len += strlen(word) + 1;
		free(word);
	}
	if (len > strlen(text))
		abort();
	free(value);
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	char *text = xmemdup_str(p, n);

	split(text, true);
	split(text, false);
	free(text);
	return 0;
}
