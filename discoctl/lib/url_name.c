/*
 * Names in the path of a URL.  See url_name.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/utf8.h"
#include "common/base/util.h"
#include "discoctl/lib/url_name.h"

bool
url_name_is_usable(const char *name)
{
	char	*path;
	bool	 unclean;

	xasprintf(&path, "/%s", name);
	unclean = strstr(path, "//") != NULL || strstr(path, "/./") != NULL ||
	    strstr(path, "/../") != NULL ||
	    strcmp(strrchr(path, '/'), "/.") == 0 ||
	    strcmp(strrchr(path, '/'), "/..") == 0;
	free(path);
	return !unclean && utf8_printable(name);
}
