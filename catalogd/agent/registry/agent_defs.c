/*
 * Errors of the agent's API.  See agent_defs.h.
 */
#include <stdarg.h>
#include <stdio.h>

#include "catalogd/agent/registry/agent_defs.h"

int
def_error(struct agent_error *err, enum call_status status, const char *fmt,
    ...)
{
	va_list	 ap;

	err->status = status;
	va_start(ap, fmt);
	/* A text that is too long is cut: it is for a person to read. */
	(void)vsnprintf(err->text, sizeof(err->text), fmt, ap);
	va_end(ap);
	return -1;
}

int
def_fault_error(struct agent_error *err, const struct def_fault *f)
{
	static const char *const	 what[DEF_RULES] = {
		[DEF_WEIGHTS] = "Invalid Weights: ",
		[DEF_META] = "Invalid Service Meta: ",
		[DEF_PROXY] = "Invalid Proxy: ",
		[DEF_CHECK] = "Invalid check: ",
	};

	return def_error(err, f->rule == DEF_SCRIPTS ? CALL_FAILED :
	    CALL_INVALID, "%s%s", what[f->rule] != NULL ? what[f->rule] : "",
	    f->why);
}
