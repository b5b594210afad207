/*
 * Turns the description of a container into service definitions.  Pure.
 *
 * Labels can come from an image, so they choose no ID, token or address, and a
 * check can only probe the port of its own service.
 */
#ifndef DOCKD_DECLARE_H
#define DOCKD_DECLARE_H

#include "common/types/container.h"
#include "dockd/address.h"

struct declared {
	struct container_list	 list;		/* empty if there is a fault */
	char			*fault;		/* why nothing is registered */
	char			*warning;	/* about a doubtful service */
	struct strs		 notes;		/* for the log */
};

/* Fills out, which the caller passes to declare_clear(). */
void declare_services(const struct inspection *, const struct address_node *,
    struct declared *out);
void declare_clear(struct declared *);

#endif
