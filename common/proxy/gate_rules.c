/*
 * The rules of a gate; see gate_rules.h.
 */
#include <string.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/proxy/gate_rules.h"

#define UPPER		"ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define ALNUM		UPPER "abcdefghijklmnopqrstuvwxyz0123456789"
#define FORWARDED	"x-forwarded-"
#define DEL		0x7f

static bool
consists_of(const char *text, const char *set)
{
	return text[strspn(text, set)] == '\0';
}

bool
gate_path_is_valid(const char *path)
{
	for (const char *p = path; *p != '\0'; p++)
		if ((uint8_t)*p <= ' ' || (uint8_t)*p >= DEL || *p == '#')
			return false;
	return *path == '/';
}

static bool
is_listed(const char *path, const char *target)
{
	const size_t n = strlen(path);

	return gate_path_is_valid(target) && strncmp(target, path, n) == 0 &&
	    (target[n] == '\0' ||
	    (target[n] == '?' && strchr(path, '?') == NULL));
}

/*
 * An application that does not expect a body could read it as a second request,
 * so only the methods that are meant for one may have it.
 */
enum gate_status
gate_judge(const char *path, const char *method, const char *target,
    bool has_body)
{
	if (*method == '\0' || !consists_of(method, UPPER) ||
	    strcmp(method, "CONNECT") == 0)
		return GATE_BAD_REQUEST;
	if (!is_listed(path, target))
		return GATE_NOT_FOUND;
	if (has_body && strcmp(method, "POST") != 0 &&
	    strcmp(method, "PUT") != 0 && strcmp(method, "PATCH") != 0)
		return GATE_BAD_REQUEST;
	return GATE_PASSES;
}

/* Some frameworks join the host and the path, and then route by the result. */
bool
gate_field_is_valid(const char *name, const char *value)
{
	if (strcasecmp(name, "host") == 0 || strcmp(name, ":authority") == 0)
		return consists_of(value, ALNUM "-._:[]");
	if (strcmp(name, ":scheme") == 0)
		return consists_of(value, ALNUM);
	for (const char *p = value; *p != '\0'; p++)
		if (((uint8_t)*p < ' ' && *p != '\t') || *p == DEL)
			return false;
	name += *name == ':';
	return *name != '\0' && consists_of(name, ALNUM "!#$%&'*+-.^_`|~");
}

/* Some servers read an underscore in a name as a hyphen. */
bool
gate_field_needs_listing(const char *name)
{
	return strchr(name, '_') != NULL ||
	    strncasecmp(name, FORWARDED, strlen(FORWARDED)) == 0;
}

/* These fields change the framing, the protocol or the path. */
bool
gate_drops_field(const struct gate *gate, const char *name)
{
	static const char *const names[] = {
		"connection", "content-length", "expect", "http2-settings",
		"keep-alive", "proxy-connection", "upgrade", "x-original-uri",
		"x-original-url", "x-rewrite-url"
	};

	for (size_t i = 0; i < NELEM(names); i++)
		if (strcasecmp(name, names[i]) == 0)
			return true;
	return gate_field_needs_listing(name) &&
	    !strs_has_nocase(&gate->listed, name);
}
