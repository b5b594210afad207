/*
 * Parses a file that defines one object in HCL or JSON, such as a configuration
 * entry or a role.  Pure.
 */
#ifndef DISCOCTL_LIB_OBJECT_TEXT_H
#define DISCOCTL_LIB_OBJECT_TEXT_H

#include "common/codec/json.h"

/*
 * Returns the tree, or NULL with the reason in *error.  The caller frees either.
 *
 * HCL would merge two objects into one that has the grants of both.  So a
 * second, different Name or Kind is an error.
 */
struct json *object_text_parse(const char *text, char **error);

#endif
