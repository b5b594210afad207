/*
 * The parser of authors in the history; see history_author.h.
 */
#include <stdbool.h>
#include <string.h>

#include "common/model/history_author.h"
#include "common/types/history.h"

/* With ACLs, history_author() writes "token ID (reported as AUTHOR)". */
#define REPORTED_AS	" (reported as "

static bool
begins_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

enum author
history_author_kind(const char *by)
{
	const char	*reported = strstr(by, REPORTED_AS);

	if (reported != NULL)
		by = reported + strlen(REPORTED_AS);
	if (begins_with(by, AUTHOR_CRITICAL))
		return AUTHOR_KIND_CRITICAL;
	if (begins_with(by, AUTHOR_SHARED_CHECKS " on ") ||
	    begins_with(by, AUTHOR_EXTERNAL_CHECKS " on "))
		return AUTHOR_KIND_CHECKER;
	return AUTHOR_KIND_OTHER;
}
