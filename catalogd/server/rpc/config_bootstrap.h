/*
 * config_entries.bootstrap: each new leader of the primary datacenter creates
 * the entries of its configuration that do not exist.
 */
#ifndef CATALOGD_SERVER_RPC_CONFIG_BOOTSTRAP_H
#define CATALOGD_SERVER_RPC_CONFIG_BOOTSTRAP_H

#include <stdbool.h>

struct server;

/* Call this when the server gains or loses leadership, and with false last. */
void config_bootstrap_set_established(struct server *, bool);

#endif
