/*
 * The rules for one configuration entry or intention.  Clients compare the
 * errors with Consul's, so they have its words.  A function that returns an
 * error returns NULL if there is none, and the caller frees it.
 */
#ifndef COMMON_ENTRIES_CONFIG_VALIDATE_H
#define COMMON_ENTRIES_CONFIG_VALIDATE_H

#include <stdbool.h>

#include "common/types/config_entry.h"

#define ERR_CONFIG_KIND	"invalid config entry kind: "

/* Bounds the time that a change of one destination's intentions takes. */
#define INTENTION_SOURCES_MAX	4096
/* The bytes of a service's protocol or gateway mode. */
#define CONFIG_WORD_MAX		64

/* Fills in defaults and derived fields, and then validates the entry. */
char *config_entry_check(struct config_entry *);
/*
 * The same for a service-intentions entry.  by_id is true for a write through
 * the routes with IDs.  Any other write takes the IDs from all sources.
 */
char *config_sources_check(struct config_entry *, bool by_id);
/* Validates an intention that is written through the routes with IDs. */
char *intention_check_by_id(const struct intention *);

char *error_format(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/* Collects several errors.  Those beyond a fixed number are dropped. */
void errors_add(struct strs *, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* Returns them as one error, and clears the list. */
char *errors_join(struct strs *);

#endif
