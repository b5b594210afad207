/*
 * The rules of a gate (gate.h), which are the same for each version of HTTP.
 */
#ifndef COMMON_PROXY_GATE_RULES_H
#define COMMON_PROXY_GATE_RULES_H

#include "common/proxy/gate.h"

/* Returns true if a request can name the path: it is printable ASCII. */
bool gate_path_is_valid(const char *);
/*
 * Validates a request. Its target must be the path byte for byte, and can add a
 * query unless the path has one.
 */
enum gate_status gate_judge(const char *path, const char *method,
    const char *target, bool has_body);
/* Returns false if a header field makes the whole request invalid. */
bool gate_field_is_valid(const char *name, const char *value);
/* Returns true if a field passes only a gate that lists its name. */
bool gate_field_needs_listing(const char *name);
/* Returns true if the application must not see a field of this name. */
bool gate_drops_field(const struct gate *, const char *name);

#endif
