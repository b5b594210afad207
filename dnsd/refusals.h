/*
 * The conditions of queries that fail because of this agent's permissions or
 * configuration.  Any client can cause them, so each kind has one condition,
 * which describes the most recent query.
 */
#ifndef DNSD_REFUSALS_H
#define DNSD_REFUSALS_H

#include "common/acl/acl.h"
#include "dnsd/answer.h"

/* Takes the new rules of the token of DNS, or NULL if it is invalid. */
void refusals_note_rules(const struct acl *);
/* Takes a query that got NXDOMAIN because no instance or node was found. */
void refusals_note_empty(const struct acl *, const struct answer_conf *,
    const uint8_t *query, size_t len);
/* Takes a query that got REFUSED, from a client that may not recurse. */
void refusals_note_recursion(const struct answer_conf *, const uint8_t *query,
    size_t len, const uint8_t *ip, size_t ip_len);

#endif
