/*
 * The owner of a registration, as the name by which budgets know it.
 */
#ifndef COMMON_MODEL_OWNER_H
#define COMMON_MODEL_OWNER_H

#include "common/types/limits.h"

struct health_check;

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

#endif
