/*
 * The files of disco's programs, in the ordinary build and in the static file.
 */
#include <stddef.h>

#include "common/base/program.h"
#include "common/base/util.h"

static const char *static_libraries;

void
program_set_static(const char *libraries)
{
	static_libraries = libraries;
}

bool
program_is_static(void)
{
	return static_libraries != NULL;
}

const char *
program_libraries(void)
{
	return static_libraries;
}

char *
program_path(const char *dir, const char *name)
{
	char	*path;

	/*
	 * This link still leads to the running version after an installer has
	 * replaced the file, so a daemon that restarts matches its parent.
	 */
	if (program_is_static())
		return xstrdup("/proc/self/exe");
	xasprintf(&path, "%s/%s", dir, name);
	return path;
}
