/*
 * The methods of Consul features that disco does not have.
 */
#ifndef CATALOGD_SERVER_RPC_UNSUPPORTED_H
#define CATALOGD_SERVER_RPC_UNSUPPORTED_H

/* Returns the static error text for such a method, given its full name. */
const char *quiet_refusal(const char *method);

#endif
