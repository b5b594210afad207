/*
 * Any text as an expression, up to a line end, and the rest as its subject: what
 * one way of searching finds, the other finds too.
 */
#include <stdlib.h>
#include <string.h>

#include "common/codec/regex.h"
#include "common/base/util.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct regex_group	 g[REGEX_GROUPS_MAX];
	struct regex		*re, *groups;
	char			*text, *subject, *why;
	bool			 found;

	if (len > 512)
		return 0;
	text = xmemdup_str(data, len);
	if ((subject = strchr(text, '\n')) != NULL)
		*subject++ = '\0';
	else
		subject = text + strlen(text);
	if ((re = regex_new(text, &why)) == NULL) {
		if (strncmp(why, "error parsing regexp: ", 22) != 0)
			abort();
		free(why);
		free(text);
		return 0;
	}
	found = regex_match(re, subject, strlen(subject));
	if ((groups = regex_new_groups(text, &why)) == NULL)
		free(why);
	else if (regex_groups(groups, subject, strlen(subject), g) > 0 &&
	    !found && !regex_renew(re))
		abort();
	regex_free(groups);
	regex_free(re);
	free(text);
	return 0;
}
