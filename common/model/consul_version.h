/*
 * The differences between Consul versions that the "version" key selects.
 *
 * disco responds as Consul 1.8.7 does unless the key names a later version.
 * Only a change that would break an existing client needs a row here.
 */
#ifndef COMMON_MODEL_CONSUL_VERSION_H
#define COMMON_MODEL_CONSUL_VERSION_H

#include <stdbool.h>

enum consul_change {
	/* Changing an unknown service or check of the agent gives 404. */
	CONSUL_UNKNOWN_ID_404,
	/* connect/authorize gives the same reason with and without ACLs. */
	CONSUL_AUTHORIZE_REASON,
	/* A discovery chain has Default, and partitions in its targets' IDs. */
	CONSUL_CHAIN_FORM,
	/* A denial names the token and the missing permission. */
	CONSUL_DENIAL_DETAIL,
	/* A service's ContentHash covers SocketPath and PeerName. */
	CONSUL_HASH_FIELDS,
	/* connect.enabled is true unless it is set. */
	CONSUL_CONNECT_DEFAULT,
	/* ?merge-central-config is refused instead of being unknown. */
	CONSUL_MERGE_PARAMETER,
	/* Reading an unknown token or policy gives 404 instead of 403. */
	CONSUL_ACL_READ_404,
	/* Deleting an unknown ACL object gives 404 instead of 200. */
	CONSUL_ACL_DELETE_404,
	/* The node's metadata has "consul-version". */
	CONSUL_VERSION_META
};

/* Accepts "1.MINOR", "1.MINOR.PATCH", and that with a suffix like "-rc1". */
bool consul_version_valid(const char *version);
/* Returns true if that version has the change.  An invalid one has none. */
bool consul_version_has(const char *version, enum consul_change);
/* Compares without the patch level.  An invalid version is the oldest. */
bool consul_version_at_least(const char *version, const char *least);

#endif
