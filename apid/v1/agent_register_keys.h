/*
 * How a registration over HTTP spells the keys of its checks: pure.
 *
 * Files and the API share one schema; Consul has two.  Over HTTP it refuses
 * most of the words with underscores, takes script_args for args, and the id
 * of a check is ID in a check of its own, CheckID inside a service.
 */
#ifndef APID_V1_AGENT_REGISTER_KEYS_H
#define APID_V1_AGENT_REGISTER_KEYS_H

#include "common/codec/json.h"

/*
 * The first key that is refused, or NULL; a key that only the API knows is
 * renamed for the schema.
 */
const char *spelling_check(struct json *check);
const char *spelling_service(struct json *service);

/*
 * Drops keys of newer versions from registrations, transactions and queries,
 * where no service depends on them: Consul 1.8 would refuse the whole body.
 */
void spelling_newer(struct json *tree);
/* The same for a deregistration from the catalog; drops the address too. */
void spelling_deregister(struct json *tree);
/* The same for a transaction, whose checks may have IntervalDuration too. */
void spelling_txn(struct json *ops);
/* Drops the times of an intention, which the servers set. */
void spelling_intention(struct json *tree);

#endif
