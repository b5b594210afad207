/*
 * The policy for additional DNS names and IP addresses in the certificate of an
 * agent that uses auto_encrypt or auto_config.
 */
#ifndef CATALOGD_SERVER_CA_AGENT_NAMES_H
#define CATALOGD_SERVER_CA_AGENT_NAMES_H

struct ca_request;
struct server;
struct strs;

/*
 * Adds to dns and ip those names of the request that its node may have, and
 * logs a warning if any is left out.  The caller must have authorized the
 * request for that node, and clears both lists.
 */
void agent_names_select(const struct server *, const struct ca_request *,
    struct strs *dns, struct strs *ip);

#endif
