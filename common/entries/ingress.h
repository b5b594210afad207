/*
 * The listeners of an ingress-gateway entry that disco's proxy can serve.  It
 * relays the bytes of each listener to one service.  Pure.
 */
#ifndef COMMON_ENTRIES_INGRESS_H
#define COMMON_ENTRIES_INGRESS_H

#include "common/types/config_entry.h"

/* Returns NULL if the entry's listener can be served, or a static reason. */
const char *ingress_refusal(const struct config_entry *,
    const struct entry_listener *);
/* Returns true if the entry limits connections or requests. */
bool ingress_has_limits(const struct config_entry *);
/* Returns NULL, or a sentence on what has no effect.  The caller frees it. */
char *ingress_warning(const struct config_entry *);

#endif
