/*
 * Cloud auto-join queries: entries of a join list that have the form
 * "provider=NAME key=value ...".  discod validates them, and discocloud(8)
 * runs them.  Nothing here does any I/O.
 */
#ifndef COMMON_JOIN_CLOUD_QUERY_H
#define COMMON_JOIN_CLOUD_QUERY_H

#include <stdbool.h>

#include "common/schema/schema.h"

#define CLOUD_QUERY_KEY	"provider="
/* discocloud begins a warning with this, and the agent logs it. */
#define CLOUD_INCOMPLETE "the result is incomplete: "
#define CLOUD_QUERY_MAX	16384	/* bytes; a session token can have thousands */
/* The directory of a pod's service account, and the variable that moves it. */
#define CLOUD_ACCOUNT_DIR	"/var/run/secrets/kubernetes.io/serviceaccount"
#define CLOUD_ACCOUNT_VARIABLE	"DISCO_CLOUD_K8S_ACCOUNT"

enum cloud_provider {
	CLOUD_AWS,
	CLOUD_AZURE,
	CLOUD_DIGITALOCEAN,
	CLOUD_GCE,
	CLOUD_K8S,
	CLOUD_LINODE,
	CLOUD_SRV
};

struct cloud_query {
	struct strmap		 values;	/* without empty ones */
	struct strs		 warnings;	/* they quote no value */
	enum cloud_provider	 provider;
};

/* Returns true if an entry of a join list is meant as a query. */
bool cloud_is_query(const char *entry);

/*
 * Returns NULL, or an error that quotes no value and that the caller frees.
 * In both cases the caller clears the query.
 */
char *cloud_query_parse(const char *entry, struct cloud_query *);
void cloud_query_clear(struct cloud_query *);

/* Returns true unless the key is known to hold no secret. */
bool cloud_key_is_secret(const char *key);

/* Overwrites with "x" whatever may be a secret in an entry that is a query. */
void cloud_query_mask(char *entry);

/* Returns true if the provider uses this "NAME=value" of the environment. */
bool cloud_uses_variable(enum cloud_provider, const char *variable);

#endif
