/*
 * The parts of the sandbox to omit.  See sandbox_omit.h.
 */
#include <stdio.h>
#include <stdlib.h>

#include "common/base/log.h"
#include "common/privsep/sandbox_omit.h"

void
sandbox_omit(unsigned parts)
{
	char	text[16];

	(void)snprintf(text, sizeof(text), "%u", parts);
	if ((parts == 0 ? unsetenv(SANDBOX_OMIT_VARIABLE) :
	    setenv(SANDBOX_OMIT_VARIABLE, text, 1)) == -1)
		fatal("cannot set " SANDBOX_OMIT_VARIABLE);
}

bool
sandbox_omits(enum sandbox_part part)
{
	const char	*text = getenv(SANDBOX_OMIT_VARIABLE);

	return text != NULL && (strtoul(text, NULL, 10) & 1UL << part) != 0;
}
