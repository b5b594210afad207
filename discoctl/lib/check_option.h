/*
 * The option -check of services install and services register, which is a URL
 * or HOST:PORT.
 */
#ifndef DISCOCTL_LIB_CHECK_OPTION_H
#define DISCOCTL_LIB_CHECK_OPTION_H

#include "common/types/conf.h"

#define CHECK_OPTION_INTERVAL	"10s"
#define CHECK_OPTION(variable)						\
	{ "check", OPT_STR, variable, "<target>",			\
	  "Check this URL, or this HOST:PORT, every "			\
	  CHECK_OPTION_INTERVAL ".", NULL }

bool check_option_is_url(const char *target);
/* Warns on standard error if no service could pass such a check. */
void check_option_warn(const char *target);
/* Warns too, and returns a new definition, or NULL if the target is empty. */
struct check_def *check_option_def(const char *target);

#endif
