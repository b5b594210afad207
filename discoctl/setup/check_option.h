/*
 * The option -check of services install, which is a URL or HOST:PORT.
 */
#ifndef DISCOCTL_SETUP_CHECK_OPTION_H
#define DISCOCTL_SETUP_CHECK_OPTION_H

#include <stdbool.h>

bool check_option_is_url(const char *target);
/* Warns on standard error if no service could pass such a check. */
void check_option_warn(const char *target);

#endif
