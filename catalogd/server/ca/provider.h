/*
 * The interface of a CA provider, which holds the private keys and signs.
 * Everything else, such as rotation, limits and secondary datacenters, is the
 * same for all providers.
 *
 * A function returns false if it has failed or must wait; see task.h.  The
 * caller frees the results.  Certificates and requests are in PEM.
 */
#ifndef CATALOGD_SERVER_CA_PROVIDER_H
#define CATALOGD_SERVER_CA_PROVIDER_H

#include "catalogd/server/signer/ca.h"
#include "catalogd/server/signer/ca_options.h"
#include "catalogd/server/ca/task.h"

/* The provider to which a function applies. */
struct ca_context {
	struct ca_task		*task;
	const struct ca_options	*options;
	const struct ca		*signer;	/* the present one, or NULL */
	const char		*root;		/* the active root, or NULL */
};

struct ca_provider {
	const char	*name;
	/* The keys are not in the store, and an intermediate signs leaves. */
	bool		 external;
	int	(*read_options)(const struct bytes *, struct ca_options *,
		    char *err, size_t errlen);
	/* Finds or creates the root.  It has a key unless that is external. */
	bool	(*root)(const struct ca_context *, const struct ca_terms *,
		    struct ca *);
	/* Signs another root with this one. */
	bool	(*cross_sign)(const struct ca_context *, const char *root,
		    const struct ca_terms *, char **cert);
	/* An external provider also returns the certificate of the issuer. */
	bool	(*sign_leaf)(const struct ca_context *,
		    const struct ca_request *, const struct ca_terms *,
		    char **cert, char **issuer);
	/* Signs the request of a secondary datacenter. */
	bool	(*sign_intermediate)(const struct ca_context *,
		    const struct ca_request *, const struct ca_terms *,
		    char **cert);
	/* Creates such a request.  *key is as for ca_intermediate_request(). */
	bool	(*request_intermediate)(const struct ca_context *,
		    const char *cluster, const char *datacenter, char **key,
		    char **csr);
	/* Verifies that the certificate fits the key, and puts it to use. */
	bool	(*install_intermediate)(const struct ca_context *,
		    const struct ca *);
};

extern const struct ca_provider builtin_provider, vault_provider;

#endif
