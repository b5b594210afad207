/*
 * The explanation of a thread that cannot be started.  See thread.h.
 */
#include <errno.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/thread.h"

static const char *
advice(int error)
{
	switch (error) {
	case EAGAIN:
		return THREAD_LIMIT_ADVICE;
	case EPERM:
		/* glibc falls back to clone() only after ENOSYS. */
		return "; the host's seccomp filter refuses clone3, so upgrade "
		    "the container engine, or set SystemCallErrorNumber=ENOSYS "
		    "in the unit";
	default:
		return "";
	}
}

void
thread_fatal(const char *what, int error)
{
	fatalx("cannot start %s: %s%s", what, strerror(error), advice(error));
}
