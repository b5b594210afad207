/*
 * The product and version in a member's build tag.
 */
#include <stdio.h>
#include <string.h>

#include "common/base/util.h"
#include "discoctl/lib/build_tag.h"

#define DISCO_MARK	":disco"

bool
build_tag_is_disco(const char *build)
{
	return strstr(build, DISCO_MARK) != NULL;
}

char *
build_tag_version(const char *build)
{
	const char	*disco = strstr(build, DISCO_MARK);
	int		 n = 0;

	if (disco != NULL)
		build = disco + strlen(DISCO_MARK);
	if (sscanf(build, "%*3[0-9].%*3[0-9].%*3[0-9]%n", &n) != 0 || n == 0)
		return NULL;
	return xmemdup_str(build, (size_t)n);
}
