/*
 * The test for names that the path of a URL cannot carry.
 */
#ifndef DISCOCTL_LIB_URL_NAME_H
#define DISCOCTL_LIB_URL_NAME_H

#include <stdbool.h>

/*
 * Returns false if an agent would refuse the name at the end of a path, or take
 * it for another one, as it does with "/web" and "a/../b".
 */
bool url_name_is_usable(const char *);

#endif
