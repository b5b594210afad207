/*
 * AutoConfig.InitialConfiguration, by which a client of Consul gets what it
 * needs for a JSON web token.  The structs up to the answer travel as messages
 * of protocol buffers: a field's place in its list is its number there.
 */
#ifndef COMMON_TYPES_AUTO_CONFIG_H
#define COMMON_TYPES_AUTO_CONFIG_H

#include "common/types/connect.h"

#define AUTO_CONFIG_REQUEST(F, T)					\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , node, "Node", 0, NULL)				\
	F(T, STR, , none, "None", S_NOWIRE, NULL) /* 3 is no field */	\
	F(T, STR, , segment, "Segment", 0, NULL)			\
	F(T, STR, , jwt, "JWT", S_SECRET, NULL)				\
	F(T, STR, , token, "ConsulToken", S_SECRET, NULL)		\
	F(T, STR, , csr, "CSR", 0, NULL)
SCHEMA_DECLARE(auto_config_request, AUTO_CONFIG_REQUEST)

#define AUTO_CONFIG_TOKENS(F, T)					\
	F(T, STR, , master, "Master", S_SECRET, NULL)			\
	F(T, STR, , replication, "Replication", S_SECRET, NULL)		\
	F(T, STR, , agent_master, "AgentMaster", S_SECRET, NULL)	\
	F(T, STR, , user, "Default", S_SECRET, NULL)			\
	F(T, STR, , agent, "Agent", S_SECRET, NULL)	/* the only one	\
					that is given */
SCHEMA_DECLARE(auto_config_tokens, AUTO_CONFIG_TOKENS)

#define AUTO_CONFIG_ACL(F, T)						\
	F(T, BOOL, , enabled, "Enabled", 0, NULL)			\
	F(T, STR, , policy_ttl, "PolicyTTL", 0, NULL)			\
	F(T, STR, , role_ttl, "RoleTTL", 0, NULL)			\
	F(T, STR, , token_ttl, "TokenTTL", 0, NULL)			\
	F(T, STR, , down_policy, "DownPolicy", 0, NULL)			\
	F(T, STR, , default_policy, "DefaultPolicy", 0, NULL)		\
	F(T, BOOL, , key_list, "EnableKeyListPolicy", 0, NULL)		\
	F(T, STRUCT, auto_config_tokens, tokens, "Tokens", 0, NULL)
SCHEMA_DECLARE(auto_config_acl, AUTO_CONFIG_ACL)

#define AUTO_CONFIG_ENCRYPTION(F, T)					\
	F(T, STR, , key, "Key", S_SECRET, NULL)				\
	F(T, BOOL, , verify_incoming, "VerifyIncoming", 0, NULL)	\
	F(T, BOOL, , verify_outgoing, "VerifyOutgoing", 0, NULL)
SCHEMA_DECLARE(auto_config_encryption, AUTO_CONFIG_ENCRYPTION)

#define AUTO_CONFIG_GOSSIP(F, T)					\
	F(T, STRUCT, auto_config_encryption, encryption, "Encryption", 0, \
	    NULL)							\
	F(T, STRS, , join, "RetryJoinLAN", 0, NULL)
SCHEMA_DECLARE(auto_config_gossip, AUTO_CONFIG_GOSSIP)

#define AUTO_CONFIG_TLS(F, T)						\
	F(T, BOOL, , verify_outgoing, "VerifyOutgoing", 0, NULL)	\
	F(T, BOOL, , verify_name, "VerifyServerHostname", 0, NULL)	\
	F(T, STR, , ciphers, "CipherSuites", 0, NULL)			\
	F(T, STR, , min_version, "MinVersion", 0, NULL)			\
	F(T, BOOL, , prefer_server, "PreferServerCipherSuites", 0, NULL)
SCHEMA_DECLARE(auto_config_tls, AUTO_CONFIG_TLS)

#define AUTO_CONFIG_SETTINGS(F, T)					\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , primary, "PrimaryDatacenter", 0, NULL)		\
	F(T, STR, , node, "NodeName", 0, NULL)				\
	F(T, STR, , segment, "SegmentName", 0, NULL)			\
	F(T, STRUCT, auto_config_acl, acl, "ACL", 0, NULL)		\
	F(T, STR, , none, "AutoEncrypt", S_NOWIRE|S_NOJSON, NULL) /* never \
					sent */				\
	F(T, STRUCT, auto_config_gossip, gossip, "Gossip", 0, NULL)	\
	F(T, STRUCT, auto_config_tls, tls, "TLS", 0, NULL)
SCHEMA_DECLARE(auto_config_settings, AUTO_CONFIG_SETTINGS)

/* Without their indexes, which are messages there. */
#define AUTO_CONFIG_ANSWER(F, T)					\
	F(T, STRUCT, auto_config_settings, settings, "Config", 0, NULL)	\
	F(T, PTR, ca_roots, roots, "CARoots", 0, NULL)			\
	F(T, PTR, issued_cert, cert, "Certificate", 0, NULL)		\
	F(T, STRS, , manual_roots, "ExtraCACertificates", 0, NULL)
SCHEMA_DECLARE(auto_config_answer, AUTO_CONFIG_ANSWER)

/* Whose web tokens count: Config of an auth method of the type "jwt". */
#define JWT_CONFIG(F, T)						\
	F(T, STRS, , audiences, "BoundAudiences", 0, NULL)		\
	F(T, STR, , issuer, "BoundIssuer", 0, NULL)			\
	F(T, STRMAP, , values, "ClaimMappings", 0, NULL)		\
	F(T, DUR, , clock_skew_leeway, "ClockSkewLeeway", 0, NULL)	\
	F(T, DUR, , expiration_leeway, "ExpirationLeeway", 0, NULL)	\
	F(T, STR, , keys_ca, "JWKSCACert", 0, NULL)			\
	F(T, STR, , keys_url, "JWKSURL", 0, NULL) /* this, or pems, or	\
				provider_url says whose signatures count */ \
	F(T, STRS, , algs, "JWTSupportedAlgs", 0, NULL)			\
	F(T, STRS, , pems, "JWTValidationPubKeys", 0, NULL)		\
	F(T, STRMAP, , lists, "ListClaimMappings", 0, NULL)		\
	F(T, DUR, , not_before_leeway, "NotBeforeLeeway", 0, NULL)	\
	F(T, STR, , provider_ca, "OIDCDiscoveryCACert", 0, NULL)	\
	F(T, STR, , provider_url, "OIDCDiscoveryURL", 0, NULL)
SCHEMA_DECLARE(jwt_config, JWT_CONFIG)

/* A server's part of the configuration: who gets what. */
#define AUTO_CONFIG_OFFER(F, T)						\
	F(T, STRUCT, jwt_config, jwt, "jwt", 0, NULL)			\
	F(T, STRS, , assertions, "claim_assertions", 0, NULL)		\
	F(T, STRUCT, auto_config_settings, settings, "settings", 0, NULL)
SCHEMA_DECLARE(auto_config_offer, AUTO_CONFIG_OFFER)

#endif
