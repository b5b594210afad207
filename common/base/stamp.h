/*
 * The Consul version that mk/stamp can write into a finished program.
 */
#ifndef COMMON_BASE_STAMP_H
#define COMMON_BASE_STAMP_H

#include <stdbool.h>

/* Returns true if the program has been stamped with a version. */
bool stamp_is_set(void);
/* Returns that version, or "1.8.7" if there is none.  The string is static. */
const char *stamp_version(void);

#endif
