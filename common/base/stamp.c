/*
 * The place for a Consul version in the program's file.  mk/stamp searches the
 * file for the marker, and overwrites the zeros that follow it.
 */
#include "common/base/stamp.h"

#include <stddef.h>

#define MARKER		"@(#)disco stands in for Consul "
#define MARKER_LEN	(sizeof(MARKER) - 1)
#define VERSION_MAX	64
#define UNSTAMPED	"1.8.7"

/* Without volatile, the compiler would assume that the zeros never change. */
static const volatile char stamp[MARKER_LEN + VERSION_MAX] = MARKER;

bool
stamp_is_set(void)
{
	return stamp[MARKER_LEN] != '\0';
}

const char *
stamp_version(void)
{
	static char	version[VERSION_MAX + 1];

	for (size_t i = 0; i < VERSION_MAX; i++)
		version[i] = stamp[MARKER_LEN + i];
	return stamp_is_set() ? version : UNSTAMPED;
}
