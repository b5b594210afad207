/*
 * A client's side of auto_config: what it keeps of a server's answer, and the
 * errand that gets it.
 */
#ifndef COMMON_TYPES_AUTO_CONFIG_CLIENT_H
#define COMMON_TYPES_AUTO_CONFIG_CLIENT_H

#include "common/types/auto_config.h"
#include "common/types/conf.h"

/* Certificates are PEM, several one behind the other. */
#define KEPT_ROOT(F, T)							\
	F(T, STR, , cert, "RootCert", 0, NULL)				\
	F(T, BOOL, , active, "Active", 0, NULL)
SCHEMA_DECLARE(kept_root, KEPT_ROOT)
#define KEPT_ROOTS(F, T)						\
	F(T, LIST, kept_root, roots, "Roots", S_EMPTY, NULL)
SCHEMA_DECLARE(kept_roots, KEPT_ROOTS)
#define KEPT_CERT(F, T)							\
	F(T, STR, , cert, "CertPEM", 0, NULL)				\
	F(T, STR, , key, "PrivateKeyPEM", S_SECRET, NULL)		\
	F(T, TIME, , from, "ValidAfter", 0, NULL)			\
	F(T, TIME, , to, "ValidBefore", 0, NULL)
SCHEMA_DECLARE(kept_cert, KEPT_CERT)

/*
 * auto-config.json in the data directory.  Consul's clients have the same file
 * there, with more in it; they read this one, too.
 */
#define KEPT_CONFIG(F, T)						\
	F(T, STRUCT, auto_config_settings, settings, "Config", 0, NULL)	\
	F(T, STRUCT, kept_roots, ca, "CARoots", 0, NULL)		\
	F(T, PTR, kept_cert, cert, "Certificate", 0, NULL)		\
	F(T, STRS, , manual_roots, "ExtraCACertificates", S_EMPTY, NULL)
SCHEMA_DECLARE(kept_config, KEPT_CONFIG)

/*
 * What rpcd is started for as an errand (common/privsep/helper.h): with a web token to
 * get all of it, without one another certificate for the one that is there.
 */
#define AUTO_CONFIG_TASK(F, T)						\
	F(T, STR, , datacenter, "datacenter", 0, NULL)			\
	F(T, STR, , domain, "domain", 0, NULL)				\
	F(T, STR, , jwt, "jwt", S_SECRET, NULL)				\
	F(T, STR, , token, "token", S_SECRET, NULL)	/* the agent's */ \
	F(T, STRS, , dns, "dns", 0, NULL) /* more names of the node */	\
	F(T, STRS, , ip, "ip", 0, NULL)					\
	F(T, STRS, , servers, "servers", 0, NULL) /* "10.0.0.1:8300" */	\
	F(T, STRUCT, conf_tls, tls, "tls", 0, NULL)			\
	F(T, STRUCT, kept_config, kept, "kept", 0, NULL) /* and the answer */ \
	F(T, BOOL, , refused, "refused", 0, NULL) /* answer: by a server, for \
					good */
SCHEMA_DECLARE(auto_config_task, AUTO_CONFIG_TASK)

#endif
