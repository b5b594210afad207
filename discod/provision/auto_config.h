/*
 * The client side of auto_config: fetches the configuration and a certificate
 * from the servers, and stores them in the data directory.
 */
#ifndef DISCOD_PROVISION_AUTO_CONFIG_H
#define DISCOD_PROVISION_AUTO_CONFIG_H

#include "discod/provision/provision.h"

/*
 * Handles CONFIG_ASK.  Retries with backoff until a server responds.  Returns
 * NULL, or if a server denied the request, a message that the caller frees.
 * After the first few seconds, it calls waiting(arg) before each pause.
 */
char *auto_config_ask(const struct provision *, void (*waiting)(void *),
    void *arg);

/*
 * The body of a worker process: renews the certificate or, if all is set,
 * fetches everything again with the JWT.  Logs a failure, and returns the
 * worker's exit status, which is 0 if it stored the response.
 */
int auto_config_renew(const struct provision *, bool all);

#endif
