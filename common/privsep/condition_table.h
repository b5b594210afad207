/*
 * The rows of condition.def, for condition.c and condition_report.c.
 */
#ifndef COMMON_PRIVSEP_CONDITION_TABLE_H
#define COMMON_PRIVSEP_CONDITION_TABLE_H

#include "common/privsep/condition.h"

enum condition_severity {
	SEVERITY_CRITICAL, SEVERITY_WARNING, SEVERITY_NOTICE, SEVERITIES
};
enum condition_scope { SCOPE_OF_NODE, SCOPE_OF_CLUSTER };

/* Values of lasts_s that are not a time. */
#define UNTIL_CLEARED	0
#define POLLED		(-1)

struct condition_row {
	const char		*name, *summary, *guess, *fix, *page;
	enum condition_severity	 severity;
	enum condition_scope	 scope;
	int			 delay_s, lasts_s;
};

extern const struct condition_row condition_rows[CONDITION_KINDS];

#endif
