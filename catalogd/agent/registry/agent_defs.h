/*
 * The errors of the agent's API, such as those for invalid definitions.
 */
#ifndef CATALOGD_AGENT_DEFS_H
#define CATALOGD_AGENT_DEFS_H

#include "common/model/definition.h"
#include "common/privsep/call.h"

struct agent_error {
	enum call_status	status;
	char			text[2044];	/* it may quote a filter */
};

/* Sets the error, and returns -1. */
int def_error(struct agent_error *, enum call_status, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* The same for a rule that a definition breaks. */
int def_fault_error(struct agent_error *, const struct def_fault *);

#endif
