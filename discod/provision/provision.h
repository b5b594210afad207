/*
 * The context of provisioning: obtaining keys, certificates and configuration,
 * and taking over a Consul agent's data.
 *
 * The functions in this folder block and use no event loop.  discod calls them
 * before the children start, or in a forked worker (discod/renew.c).
 */
#ifndef DISCOD_PROVISION_PROVISION_H
#define DISCOD_PROVISION_PROVISION_H

#include <stdbool.h>

#include "discod/config/config.h"

/* The pointers are borrowed for the duration of one call. */
struct provision {
	const struct config	*cfg;
	const char		*bin_dir;	/* where the daemons are */
	bool			 as_root;	/* run helpers as their users */
};

#endif
