/*
 * Connect's CA: what agents and servers say about its certificates, and what
 * the log and snapshots have of it, as Consul 1.8 has them.
 */
#ifndef COMMON_TYPES_CONNECT_H
#define COMMON_TYPES_CONNECT_H

#include "common/types/rpc.h"
#include "common/schema/schema.h"

/* ---- tables ---- */

#define CA_ROOT(F, T)							\
	F(T, STR, , id, "ID", 0, NULL)		/* its fingerprint */	\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, UINT, , serial, "SerialNumber", 0, NULL)			\
	F(T, STR, , key_id, "SigningKeyID", 0, NULL)			\
	F(T, STR, , cluster, "ExternalTrustDomain", 0, NULL)		\
	F(T, TIME, , from, "NotBefore", 0, NULL)			\
	F(T, TIME, , to, "NotAfter", 0, NULL)				\
	F(T, STR, , cert, "RootCert", 0, NULL)				\
	F(T, STRS, , intermediates, "IntermediateCerts", 0, NULL) /* which	\
					leaves are shown with */	\
	F(T, STR, , signing_cert, "SigningCert", S_OMIT, NULL)		\
	F(T, STR, , signing_key, "SigningKey", S_OMIT|S_SECRET, NULL)	\
	F(T, BOOL, , active, "Active", 0, NULL)	/* it signs */		\
	F(T, TIME, , rotated, "RotatedOutAt", S_NOJSON, NULL)		\
	F(T, STR, , key_type, "PrivateKeyType", 0, NULL)		\
	F(T, INT, , key_bits, "PrivateKeyBits", 0, NULL)		\
	F(T, INT, , days_remaining, "DaysRemaining",			\
	    S_NOWIRE|S_NOJSON|S_SINCE_2, NULL)				\
	RAFT_INDEX(F, T)
SCHEMA_DECLARE(ca_root, CA_ROOT)

/* Config is the provider's own: catalogd/server/signer/ca_options.h. */
#define CA_CONFIG(F, T)							\
	F(T, STR, , cluster, "ClusterID", S_NOJSON, NULL)		\
	F(T, STR, , provider, "Provider", 0, NULL)			\
	F(T, ANY, , config, "Config", 0, NULL)				\
	F(T, STRMAP, , state, "State", 0, NULL)				\
	F(T, BOOL, , force, "ForceWithoutCrossSigning", 0, NULL)	\
	RAFT_INDEX(F, T)
SCHEMA_DECLARE(ca_config, CA_CONFIG)

/* The built-in provider's key, with the certificate that it belongs to. */
#define CA_STATE(F, T)							\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , key, "PrivateKey", S_SECRET, NULL)			\
	F(T, STR, , cert, "RootCert", 0, NULL)				\
	F(T, STR, , intermediate, "IntermediateCert", 0, NULL)		\
	RAFT_INDEX(F, T)
SCHEMA_DECLARE(ca_state, CA_STATE)

/* An entry of the log, and ConnectCA.ConfigurationSet, which has a Config. */
#define CA_CHANGE(F, T)							\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , op, "Op", 0, NULL)					\
	F(T, UINT, , index, "Index", 0, NULL)	/* of the roots till now */ \
	F(T, LIST, ca_root, roots, "Roots", 0, NULL)	/* all of them */ \
	F(T, PTR, ca_config, config, "Config", 0, NULL)			\
	F(T, PTR, ca_state, state, "ProviderState", 0, NULL)		\
	CAUSE_FIELD(F, T)						\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(ca_change, CA_CHANGE)

/* All of it, as a store has it now. */
#define CA_TABLES(F, T)							\
	F(T, PTR, ca_config, config, "Config", 0, NULL)	/* or none */	\
	F(T, LIST, ca_root, roots, "Roots", 0, NULL)	/* by ID */	\
	F(T, LIST, ca_state, states, "States", 0, NULL)			\
	F(T, UINT, , index, "Index", 0, NULL)	/* of the roots */	\
	F(T, UINT, , serial, "Serial", 0, NULL)	/* that was given last */
SCHEMA_DECLARE(ca_tables, CA_TABLES)

/* ---- certificates ---- */

/* ConnectCA.Sign, AutoEncrypt.Sign. */
#define SIGN_REQUEST(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , csr, "CSR", 0, NULL)				\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(sign_request, SIGN_REQUEST)

#define ISSUED_CERT(F, T)						\
	F(T, STR, , serial, "SerialNumber", 0, NULL)			\
	F(T, STR, , cert, "CertPEM", 0, NULL)	/* and who signed it */ \
	F(T, STR, , key, "PrivateKeyPEM", S_OMIT|S_SECRET, NULL) /* for	\
					users of the agent that made it */ \
	F(T, STR, , service, "Service", S_OMIT, NULL)			\
	F(T, STR, , service_uri, "ServiceURI", S_OMIT, NULL)		\
	F(T, STR, , agent, "Agent", S_OMIT, NULL)			\
	F(T, STR, , agent_uri, "AgentURI", S_OMIT, NULL)		\
	F(T, TIME, , from, "ValidAfter", 0, NULL)			\
	F(T, TIME, , to, "ValidBefore", 0, NULL)			\
	RAFT_INDEX(F, T)
SCHEMA_DECLARE(issued_cert, ISSUED_CERT)

/* Agent.Leaf.  Index, Wait: for another certificate than that one. */
#define LEAF_REQUEST(F, T)						\
	F(T, STR, , service, "Service", 0, NULL)			\
	F(T, UINT, , index, "Index", 0, NULL)				\
	F(T, DUR, , wait, "Wait", 0, NULL)
SCHEMA_DECLARE(leaf_request, LEAF_REQUEST)

#define CA_ROOTS(F, T)							\
	F(T, STR, , active, "ActiveRootID", 0, NULL)			\
	F(T, STR, , domain, "TrustDomain", 0, NULL)			\
	F(T, LIST, ca_root, roots, "Roots", S_EMPTY, NULL)		\
	QUERY_META(F, T)
SCHEMA_DECLARE(ca_roots, CA_ROOTS)

#define SIGN_ANSWER(F, T)						\
	F(T, STRUCT, issued_cert, issued, "IssuedCert", 0, NULL)	\
	F(T, STRUCT, ca_roots, connect_roots, "ConnectCARoots", 0, NULL) \
	F(T, STRS, , manual_roots, "ManualCARoots", 0, NULL) /* of the	\
					servers' own ca_file */		\
	F(T, STR, , gossip_key, "GossipKey", 0, NULL)	/* never sent */ \
	F(T, BOOL, , verify_name, "VerifyServerHostname", 0, NULL)
SCHEMA_DECLARE(sign_answer, SIGN_ANSWER)

#endif
