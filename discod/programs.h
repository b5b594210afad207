/*
 * Where the daemons' programs are, and with which privileges they run.
 */
#ifndef DISCOD_PROGRAMS_H
#define DISCOD_PROGRAMS_H

#include "discod/parent.h"
#include "discod/provision/provision.h"

/*
 * Sets bin_dir, as_root and chroots for the current configuration.  Exits
 * through start_fail() if a program, a user, a capability or a required part of
 * the sandbox is missing.
 */
void programs_check(struct parent *);

/* Returns the context for provision/, which borrows from the parent. */
struct provision programs_provision(const struct parent *);

#endif
