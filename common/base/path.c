/*
 * The parts of a file's path; see path.h.
 */
#include <string.h>

#include "common/base/path.h"

const char *
path_base(const char *path)
{
	const char	*slash = strrchr(path, '/');

	return slash != NULL ? slash + 1 : path;
}
