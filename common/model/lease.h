/*
 * Validation of leases, and of the TTL of a key.  apid and the leader apply the
 * same rules.  Each function returns NULL, or a static text with the reason.
 */
#ifndef COMMON_MODEL_LEASE_H
#define COMMON_MODEL_LEASE_H

#include <stdint.h>

struct lease;

const char *ttl_fault(int64_t ns);
/* Checks only the name and the ID. */
const char *lease_name_fault(const struct lease *);
/* Checks a registration, except what the catalog checks in every service. */
const char *lease_fault(const struct lease *);

#endif
