/*
 * The table of differences between Consul versions; see consul_version.h.
 */
#include "common/response/consul_version.h"

#include <stdlib.h>
#include <string.h>

#define DIGITS		"0123456789"
#define SUFFIX		"abcdefghijklmnopqrstuvwxyz" DIGITS ".+-"
#define VERSION_MAX	64

/* Orders the versions.  A higher minor version counts as MINOR_MAX. */
#define MINOR_MAX	999
#define RELEASE(major, minor)	((major) * (MINOR_MAX + 1L) + (minor))

/* The first version with each change.  disco.conf(5) has this table. */
static const long since[] = {
	[CONSUL_CENTRAL_DEFAULT] = RELEASE(1, 9),
	[CONSUL_CHECK_TIMING] = RELEASE(1, 10),
	[CONSUL_VIRTUAL_ADDRESSES] = RELEASE(1, 11),
	[CONSUL_QUERY_BACKEND] = RELEASE(1, 10),
	[CONSUL_UNKNOWN_ID_404] = RELEASE(1, 11),
	[CONSUL_ANY_SESSION_ID] = RELEASE(1, 11),
	[CONSUL_AUTHORIZE_REASON] = RELEASE(1, 11),
	[CONSUL_TARGET_DOMAIN] = RELEASE(1, 11),
	[CONSUL_MESH_RULE] = RELEASE(1, 11),
	[CONSUL_CLIENT_KEYRING] = RELEASE(1, 12),
	[CONSUL_CHAIN_FORM] = RELEASE(1, 12),
	[CONSUL_HTTPS_EXEMPTION] = RELEASE(1, 12),
	[CONSUL_DENIAL_DETAIL] = RELEASE(1, 12),
	[CONSUL_HASH_FIELDS] = RELEASE(1, 13),
	[CONSUL_MERGE_PARAMETER] = RELEASE(1, 13),
	[CONSUL_BUILD_DATE] = RELEASE(1, 13),
	[CONSUL_CONNECT_DEFAULT] = RELEASE(1, 14),
	[CONSUL_GRPC_TLS_PORT] = RELEASE(1, 14),
	[CONSUL_ALL_RESPONSE_HEADERS] = RELEASE(1, 9),
	[CONSUL_PROMETHEUS_OPTIONS] = RELEASE(1, 9),
	[CONSUL_USAGE_ON_FOLLOWERS] = RELEASE(1, 9),
	[CONSUL_HUMAN_VERSION] = RELEASE(1, 9),
	[CONSUL_DELETE_IF_PRESENT] = RELEASE(1, 9),
	[CONSUL_LISTED_SECRETS] = RELEASE(1, 10),
	[CONSUL_HEALTH_ON_FOLLOWERS] = RELEASE(1, 12),
	[CONSUL_RECURSIVE_KEYS] = RELEASE(1, 14),
	[CONSUL_ACL_READ_404] = RELEASE(1, 15),
	[CONSUL_MISSING_PHRASES] = RELEASE(1, 9),
	[CONSUL_ACL_DELETE_404] = RELEASE(1, 15),
	[CONSUL_TOKEN_OPTION_FIRST] = RELEASE(1, 15),
	[CONSUL_JOIN_RETRIES] = RELEASE(1, 15),
	[CONSUL_UPDATE_KEEPS_LINKS] = RELEASE(1, 15),
	[CONSUL_VERSION_META] = RELEASE(1, 16)
};

/* Returns the version's RELEASE(), or -1 if it is invalid. */
static long
release_of(const char *version)
{
	const char	*minor, *rest;
	long		 n;

	if (version == NULL || strlen(version) > VERSION_MAX ||
	    (strncmp(version, "1.", 2) != 0 && strncmp(version, "2.", 2) != 0))
		return -1;
	minor = version + 2;
	rest = minor + strspn(minor, DIGITS);
	if (rest == minor)
		return -1;
	if (*rest == '.' && strspn(rest + 1, DIGITS) > 0)
		rest += strspn(rest, SUFFIX);
	if (*rest != '\0')
		return -1;
	n = strtol(minor, NULL, 10);
	return RELEASE(*version - '0', n < MINOR_MAX ? n : MINOR_MAX);
}

bool
consul_version_valid(const char *version)
{
	return release_of(version) != -1;
}

bool
consul_version_has(const char *version, enum consul_change change)
{
	return release_of(version) >= since[change];
}

unsigned
consul_version_minor(const char *version)
{
	long	release = release_of(version);

	return release == -1 ? 0 : (unsigned)(release - RELEASE(1, 0));
}

bool
consul_version_at_least(const char *version, const char *least)
{
	return release_of(version) >= release_of(least);
}
