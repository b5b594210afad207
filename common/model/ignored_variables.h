/*
 * The environment variables that Consul's servers obey and disco's ignore.
 * These functions find out where one would have applied, so that it can be
 * reported.  A proxy's URL can hold a password, so it is not kept.
 */
#ifndef COMMON_MODEL_IGNORED_VARIABLES_H
#define COMMON_MODEL_IGNORED_VARIABLES_H

#include "common/model/vault_options.h"
#include "common/types/conf.h"

#define IGNORED_FOR_VAULT	"Consul would use it for requests to Vault."
#define IGNORED_FOR_LOGINS \
	"Consul would use it for requests to the provider of an auth method."

/* Fills a zeroed struct.  The environment may be NULL. */
void ignored_read(struct conf_ignored *, char *const *environment);

/* These return the static name of the variable that would apply, or NULL. */
const char *ignored_proxy(const struct conf_ignored *, const char *url);
const char *ignored_namespace(const struct conf_ignored *,
    const struct vault_options *);

#endif
