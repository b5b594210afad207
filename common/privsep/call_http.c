/*
 * The HTTP status that corresponds to the status of a call.
 */
#include "common/privsep/call.h"

unsigned
call_status_http(enum call_status status)
{
	static const unsigned	http[] = {
		[CALL_INVALID] = 400, [CALL_NO_ACLS] = 401, [CALL_DENIED] = 403,
		[CALL_NOT_FOUND] = 404, [CALL_UNAVAILABLE] = 503,
		[CALL_FAILED] = 500
	};

	return http[status];
}
