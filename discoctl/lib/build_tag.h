/*
 * The gossip tag "build", which identifies the product: "1.8.7:disco0.5.0" for
 * disco, and "1.16.4:REVISION" for Consul.
 */
#ifndef DISCOCTL_LIB_BUILD_TAG_H
#define DISCOCTL_LIB_BUILD_TAG_H

#include <stdbool.h>

bool build_tag_is_disco(const char *build);
/*
 * Returns the three numbers of the agent's own version, or NULL if the tag has
 * none.  The text has only digits and dots, so it is safe in a shell command.
 * The caller frees it.
 */
char *build_tag_version(const char *build);

#endif
