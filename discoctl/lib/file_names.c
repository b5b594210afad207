/*
 * The names of files that are not input.  See file_names.h.
 */
#include <fnmatch.h>

#include "common/base/util.h"
#include "common/model/definition_file.h"
#include "discoctl/lib/file_names.h"

static bool
matches(const char *name, const char *const *patterns)
{
	for (; *patterns != NULL; patterns++)
		if (fnmatch(*patterns, name, FNM_CASEFOLD) == 0)
			return true;
	return false;
}

bool
file_name_is_incidental(const char *name)
{
	static const char *const patterns[] = {
		".", "..*", ".git*", ".hg*", ".svn", ".keep", ".editorconfig",
		".DS_Store", ".*.sw?", NULL
	};

	return def_file_is_of_tool(name) || matches(name, patterns);
}

bool
file_name_is_document(const char *name)
{
	static const char *const patterns[] = {
		"*.md", "README", "README.txt", "LICENSE", NULL
	};

	return matches(name, patterns);
}
