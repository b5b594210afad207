/*
 * The owner of a registration or a request, as the name by which limits know
 * it.
 */
#ifndef COMMON_MODEL_OWNER_H
#define COMMON_MODEL_OWNER_H

#include <stddef.h>
#include <stdint.h>

#include "common/types/limits.h"

struct health_check;

/* The tokens of one login subject share this many bytes of their accessors. */
#define OWNER_SUBJECT_LEN	13

struct owner_name {
	char	text[LIMITS_NAME_MAX + 16];
};

/*
 * These fill in the buffer, and return its text: "service NAME" or "node NAME".
 * A sidecar with the default name belongs to its service, because one token
 * may write both.
 */
const char *owner_of_service(struct owner_name *, const char *service);
const char *owner_of_node(struct owner_name *, const char *node);
/* A check belongs to its service if it has one, and otherwise to its node. */
const char *owner_of_check(struct owner_name *, const struct health_check *);
/*
 * Returns "token PREFIX", so that a subject is one owner however often it logs
 * in.  All callers without an accessor are one owner too.
 */
const char *owner_of_token(struct owner_name *, const char *accessor);
/*
 * Returns an allocated name for a calling service and a destination together.
 * It ignores the letter case of the destination.
 */
char *owner_of_pair(const char *caller, const char *destination);

/* Hashes a secret so that its spellings in upper and lower case are equal. */
uint64_t owner_hash_token(const void *secret, size_t len, uint64_t salt);
/*
 * Returns the bytes of the secret in an encoded request and sets their number,
 * or returns NULL if it has none.
 */
const uint8_t *owner_find_token(const uint8_t *request, size_t len, size_t *n);

#endif
