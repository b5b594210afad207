/*
 * The leader's part in the checks of shared instances.
 */
#ifndef CATALOGD_SERVER_RPC_SHARED_CHECKS_H
#define CATALOGD_SERVER_RPC_SHARED_CHECKS_H

#include <stdbool.h>

struct server;

/* Returns true if a live server offers to run the network checks. */
bool shared_checks_have_server(const struct server *);
/* Sets the polled conditions for checks that no server runs or that share an ID. */
void shared_checks_report(const struct server *);

#endif
