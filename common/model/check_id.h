/*
 * Second IDs of checks.  Pure.
 *
 * The catalog has one row for each check ID of a node, whatever its letter case.
 * If several checks are given one ID, the last has it, and each of the others
 * runs under the second ID "ID:for:SERVICE".  If one registration repeats an ID,
 * the position of the check follows, as in "ID:for:SERVICE~1".  The ID that was
 * given is the check's first ID.
 *
 * The caller frees every string that these functions return.
 */
#ifndef COMMON_MODEL_CHECK_ID_H
#define COMMON_MODEL_CHECK_ID_H

#include "common/types/conf.h"
#include "common/types/rpc.h"

/* The service's ID is empty for the node.  A long part is cut, and gets a hash. */
char *check_id_second(const char *id, const char *service_id);
/* Returns the text with which all second IDs of this ID begin. */
char *check_id_second_prefix(const char *id);
/* Returns the first ID, or NULL if the check's ID is not a second one. */
char *check_id_first(const struct health_check *);

/* Returns true if the definitions differ only in names, owners and the like. */
bool check_def_same_test(const struct check_def *, const struct check_def *);
/* Writes out the default IDs of its checks, so that adding one changes none. */
void service_def_name_checks(struct service_def *);
/*
 * Gives a second ID to each check whose ID is used again by a later check with
 * another test, or by a check of the other service.  That may be NULL.
 */
void service_def_separate_checks(struct service_def *,
    const struct service_def *other);
/* Returns true if the check has a second ID, and the service defines it again. */
bool service_def_replaces(const struct service_def *, const struct health_check *);

#endif
