/*
 * The table of differences between Consul versions; see consul_version.h.
 */
#include "common/model/consul_version.h"

#include <stdlib.h>
#include <string.h>

#define DIGITS		"0123456789"
#define SUFFIX		"abcdefghijklmnopqrstuvwxyz" DIGITS ".+-"
#define VERSION_MAX	64

/* The first minor version with each change.  disco.conf(5) has this table. */
static const long since_minor[] = {
	[CONSUL_UNKNOWN_ID_404] = 11,
	[CONSUL_AUTHORIZE_REASON] = 11,
	[CONSUL_CHAIN_FORM] = 12,
	[CONSUL_DENIAL_DETAIL] = 12,
	[CONSUL_HASH_FIELDS] = 13,
	[CONSUL_MERGE_PARAMETER] = 13,
	[CONSUL_CONNECT_DEFAULT] = 14,
	[CONSUL_ACL_READ_404] = 15,
	[CONSUL_ACL_DELETE_404] = 15,
	[CONSUL_VERSION_META] = 16
};

/* Returns the minor version, or -1 if the version is invalid. */
static long
minor_of(const char *version)
{
	const char	*minor, *rest;

	if (version == NULL || strlen(version) > VERSION_MAX ||
	    strncmp(version, "1.", 2) != 0)
		return -1;
	minor = version + 2;
	rest = minor + strspn(minor, DIGITS);
	if (rest == minor)
		return -1;
	if (*rest == '.' && strspn(rest + 1, DIGITS) > 0)
		rest += strspn(rest, SUFFIX);
	return *rest == '\0' ? strtol(minor, NULL, 10) : -1;
}

bool
consul_version_valid(const char *version)
{
	return minor_of(version) != -1;
}

bool
consul_version_has(const char *version, enum consul_change change)
{
	return minor_of(version) >= since_minor[change];
}

bool
consul_version_at_least(const char *version, const char *least)
{
	return minor_of(version) >= minor_of(least);
}
