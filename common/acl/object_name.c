/*
 * The names of ACL objects.  See object_name.h.
 */
#include <string.h>
#include <strings.h>

#include "common/acl/object_name.h"

#define DIGITS	"0123456789"
#define LOWER	"abcdefghijklmnopqrstuvwxyz"
#define UPPER	"ABCDEFGHIJKLMNOPQRSTUVWXYZ"

bool
acl_name_fits(const char *name, size_t most)
{
	size_t n = strlen(name);

	return n > 0 && n <= most && strspn(name, DIGITS LOWER UPPER "-_") == n;
}

bool
acl_policy_name_fits(const char *name)
{
	size_t n = strlen(name);

	return n > 0 && n <= ACL_POLICY_NAME_MAX && name[0] != '/' &&
	    strspn(name, DIGITS LOWER UPPER "-_/") == n &&
	    strchr(name, '/') == strrchr(name, '/');
}

bool
acl_policy_name_is_reserved(const char *name)
{
	return strncasecmp(name, ACL_BUILTIN_PREFIX,
	    strlen(ACL_BUILTIN_PREFIX)) == 0;
}
