/*
 * The configuration of a CA provider, a map that the API calls
 * Config.  It is stored as it came; here is what it means.
 */
#ifndef CATALOGD_CA_CA_OPTIONS_H
#define CATALOGD_CA_CA_OPTIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "catalogd/server/signer/ca.h"
#include "common/model/vault_options.h"

struct ca_options {
	int64_t	 leaf_ns, intermediate_ns;	/* LeafCertTTL ... */
	int64_t	 root_ns;	/* RootCertTTL; 0: ten years */
	char	*key, *cert;	/* PrivateKey, RootCert: those that the root is
				   to have, or NULL */
	char	*key_type;
	int64_t	 key_bits;
	double	 per_second;	/* CSRMaxPerSecond; 0: no limit */
	bool	 unbounded;	/* SkipValidate: certificates of any life, which
				   Consul's tests and ours want */
	struct vault_options vault;	/* empty for the built-in provider */
};

/*
 * Reads the msgpack of a Config; n 0: that of none.  -1 and a line in err, in
 * Consul's words.
 */
int ca_options_read(const struct bytes *, struct ca_options *, char *err,
    size_t errlen);
/* The same for the Vault provider. */
int ca_options_read_vault(const struct bytes *, struct ca_options *, char *err,
    size_t errlen);
void ca_options_clear(struct ca_options *);
/* Returns true if the built-in CA generates keys of this type and size. */
bool ca_options_can_generate(const struct ca_options *);
/* By which Consul finds the key of this configuration again. */
void ca_options_id(const struct ca_options *, char id[CA_KEY_ID_MAX]);
/* The same for the key of a secondary datacenter's intermediate certificate. */
void ca_options_secondary_id(const struct ca_options *, char id[CA_KEY_ID_MAX]);
/* Do both maps say the same, in whatever order? */
bool ca_options_same(const struct bytes *, const struct bytes *);
/*
 * Copies the map with another text for PrivateKey, if it has one, and without a
 * private key in RootCert.  If the text is NULL, the copy has no options that
 * select a root.
 */
struct bytes ca_options_rekey(const struct bytes *, const char *key);
/*
 * Replaces the private keys and Vault's credentials in the map with the mask.
 * That includes those under a spelling that the provider ignores.
 */
void ca_options_hide(struct bytes *, const char *mask);

#endif
