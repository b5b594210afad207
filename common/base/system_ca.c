/*
 * The search for the system's bundle of CA certificates.
 */
#include <stddef.h>
#include <unistd.h>

#include "common/base/system_ca.h"
#include "common/base/util.h"

static const char *const bundles[] = {
	"/etc/ssl/certs/ca-certificates.crt",
	"/etc/pki/tls/certs/ca-bundle.crt",
	"/etc/ssl/ca-bundle.pem",
	"/etc/pki/tls/cacert.pem",
	"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
	"/etc/ssl/cert.pem"
};

const char *
system_ca_bundle(void)
{
	size_t	i;

	for (i = 0; i < NELEM(bundles); i++)
		if (access(bundles[i], R_OK) == 0)
			return bundles[i];
	return NULL;
}
