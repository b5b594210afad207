/*
 * Services and checks as files have them: keys whatever their case, as Consul
 * takes them, and types.  What they may say is in definition.h.
 */
#ifndef COMMON_MODEL_DEFINITION_FILE_H
#define COMMON_MODEL_DEFINITION_FILE_H

#include <stdbool.h>

#include "common/codec/json.h"
#include "common/types/conf.h"

/* Told what is wrong, and at which value.  The text is valid during the call. */
typedef void def_wrong_fn(const struct json *at, const char *why, void *arg);

/*
 * One definition from a file's tree, which is changed.  path: what the file
 * calls it, as "services[1]".  The result is the caller's to clear; false: fn
 * heard of each fault, and there is none.
 */
bool service_def_read(struct json *, const char *path, struct service_def *,
    def_wrong_fn *, void *arg);
bool check_def_read(struct json *, const char *path, struct check_def *,
    def_wrong_fn *, void *arg);

/*
 * Returns the type in which a file writes a field of that kind, and describes it
 * in *wants.  That is NULL if any type is valid.
 */
enum json_type def_kind_json(enum schema_kind, const char **wants);

/*
 * Returns true for the name of a hidden file that an editor, macOS or the
 * playbook in ansible/ leaves beside the real files.
 */
bool def_file_is_of_tool(const char *name);

#endif
