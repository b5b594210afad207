/*
 * The rule by which intentions decide a connection.  Every part of disco that
 * allows, denies or explains a connection uses it.
 */
#ifndef COMMON_ENTRIES_INTENTION_H
#define COMMON_ENTRIES_INTENTION_H

#include <stdbool.h>

#include "common/types/conf.h"
#include "common/types/intention.h"

#define INTENTION_WILDCARD	"*"

/* The warning for a new intention that intention_allows() cannot honour. */
#define INTENTION_WARNING	"disco's proxy cannot enforce HTTP " \
	"permissions or JWT rules, so it denies these connections"

struct entry_source;

/* Returns 9, 8, 6 or 5.  Of the intentions that match, the highest decides. */
int64_t intention_precedence(const char *source, const char *destination);
/*
 * Consul 1.8 also accepts "*" as a namespace.  It matches the same services at
 * a lower precedence, so these return the namespaces of a precedence.
 */
const char *intention_source_ns(int64_t precedence);
const char *intention_destination_ns(int64_t precedence);
/* Returns true if the namespace includes the default one. */
bool intention_ns_local(const char *);
/* Moves list[i] before the earlier sources that have a lower precedence. */
void intention_source_settle(struct entry_source *list, size_t i);

/*
 * Decodes the response to an Intention.Match for one name.  Returns 0 and a
 * list that the caller clears, or -1 if the response is malformed.
 */
int intention_match_decode(const uint8_t *body, size_t len,
    struct indexed_intentions *);

/* Returns true if the name ends like that of a service's sidecar. */
bool intention_is_sidecar(const char *name);
/*
 * Returns true if a deny of the source "denied" applies to a caller.  The
 * catalog ignores letter case, and a service's token can also obtain the
 * certificate of its sidecar.  An allow applies only to the exact name.
 */
bool intention_deny_covers(const char *denied, const char *caller);

/*
 * Returns the intention that decides for a source service, or NULL if the
 * default policy does.  The list holds the intentions that match one
 * destination, in order of precedence.  At equal precedence, a deny decides.
 */
const struct intention *intention_for_source(const struct intention_vec *,
    const char *source);

/*
 * Returns true if the intention allows a TCP connection.  One with HTTP
 * permissions or JWT rules does not, because disco cannot enforce them.
 */
bool intention_allows(const struct intention *);

/*
 * Returns true if a connection that no intention matches is allowed.  That is
 * default_intention_policy if it is set, and else the default policy of ACLs.
 */
bool intention_default_allows(const struct conf_acl *);

#endif
