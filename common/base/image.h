/*
 * The mark of disco's container image, which mk/image builds.
 */
#ifndef COMMON_BASE_IMAGE_H
#define COMMON_BASE_IMAGE_H

#include <stdbool.h>
#include <stdlib.h>

#include "common/base/util.h"

#define IMAGE_VARIABLE	"DISCO_IMAGE"

/* Returns true if the conventions of Consul's container image apply. */
static inline bool
image_active(void)
{
	return !str_empty(getenv(IMAGE_VARIABLE));
}

/* Returns true in localhost/consul, which declares Consul's volume. */
static inline bool
image_is_consul(void)
{
	return str_equal(getenv(IMAGE_VARIABLE), "consul");
}

#endif
