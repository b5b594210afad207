/*
 * Precedence between the two names of a key that Consul has renamed, such as
 * verify_incoming and tls.defaults.verify_incoming.  Within one file, the name
 * that Consul prefers wins in either order.  Between files, the last one wins.
 */
#ifndef DISCOD_CONFIG_RENAMED_H
#define DISCOD_CONFIG_RENAMED_H

#include "discod/config/config_int.h"

/*
 * Call this when a file has set v after setting the key by its other name.  It
 * leaves the winner in v, and takes over the allocated earlier value.
 */
void renamed_rank(enum key, struct value *v, struct value *earlier);

/* Returns true if the file has set the key's other name to another value. */
bool renamed_has_conflict(const struct value *);

/*
 * Warns of each ignored name, and maps its place to that warning in the
 * configuration's member ignored.
 */
void renamed_report(struct config *);

#endif
