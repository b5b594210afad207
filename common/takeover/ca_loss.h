/*
 * The reasons why a server could not use the CA that it imports from Consul.
 */
#ifndef COMMON_TAKEOVER_CA_LOSS_H
#define COMMON_TAKEOVER_CA_LOSS_H

#include "common/takeover/vote.h"
#include "common/types/conf.h"

/*
 * Adds them to the summary's losses.  Returns true if one of them is a file
 * for Vault that this server has not read.
 */
bool ca_loss_note(struct consul_summary *, const struct conf_ca *);

#endif
