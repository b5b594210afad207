/*
 * The CA's part of a trial import.  It sends no request to Vault, because a
 * login could use up a secret ID.
 */
#include "catalogd/server/ca/ca_trial.h"

#include <stdlib.h>

#include "catalogd/server/ca/ca_int.h"

void
ca_trial(const struct store *store, struct consul_summary *sum)
{
	struct reply	 r = { 0 };
	struct ca_now	 ca;
	char		 err[256];

	if (!ca_open_store(store, &ca, &r)) {
		/* An unknown provider is a row of adopt_features. */
		if (ca.provider != NULL && ca.t.roots.n > 0)
			str_set(&sum->ca_fault, ca.root == NULL ? r.error :
			    "the key of the active root is missing");
	} else if (ca.provider->external) {
		bytes_set(&sum->vault, ca.t.config->config.p,
		    ca.t.config->config.n);
		ca_options_hide(&sum->vault, SECRET_HIDDEN);
	} else if (ca_check(&ca.signer, err, sizeof(err)) == -1)
		str_set(&sum->ca_fault, err);
	free(r.error);
	ca_close(&ca);
}
