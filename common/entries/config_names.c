/*
 * The names of nested fields of configuration entries.  See config_names.h.
 */
#include <ctype.h>
#include <string.h>

#include "common/base/util.h"
#include "common/entries/config_names.h"

static const char *const singles[] = {
	"AccessLogs", "ACL", "Addresses", "Audiences", "AutoConfig",
	"BaseInterval", "CaCertificateProviderInstance", "CacheConfig",
	"CacheDuration", "Catalog", "Certificate", "CertificateName",
	"CertResource", "CipherSuites", "ClockSkewSeconds", "ClusterName",
	"ConfigEntry", "ConnectCA", "ConnectTimeout", "ConsulVersion", "Cookie",
	"Coordinate", "Datacenter", "DataPlane", "Default",
	"DefaultForFailover", "Destination", "DisableListenerLogs",
	"DiscoveryChain", "DiscoveryType", "DNS", "Enabled",
	"EnvironmentVariable", "EnvoyVersion", "FailoverPolicy",
	"FederationState", "FetchAsynchronously", "Filename", "Filters",
	"Forward", "Forwarding", "Header", "HeaderName",
	"HeadersWithUnderscoresAction", "Health", "Hostname", "Hostnames",
	"HTTP", "IdleTimeout", "IncludeLocal", "Incoming", "InlineBytes",
	"InlineString", "InsecureDisablePathNormalization", "InstanceLevel",
	"InstanceName", "Intention", "Internal", "Issuer", "JSONFormat",
	"JSONWebKeySet", "JWKS", "JWKSCluster", "JWT", "Kind", "KV", "Local",
	"Match", "MaxInterval", "MaxVersion", "MergeSlashes", "Method",
	"MinVersion", "Mode", "Name", "Namespace", "NumRetries", "Outgoing",
	"Override", "PadForwardPayloadHeader", "Partition", "Path", "PathExact",
	"PathPrefix", "PathRegex", "PathWithEscapedSlashesAction", "Peer",
	"Peering", "PeerStream", "PeerThroughMeshGateways", "Policy", "Port",
	"PreparedQuery", "PrioritizeByLocality", "PrivateKey", "Protocol",
	"QueryParam", "RateLimits", "ReadRate", "Regions", "Remote", "Remove",
	"RequestHeaders", "RequestNormalization", "RequestsMaxBurst",
	"RequestsPerSecond", "RequestTimeout", "RequestTimeoutMs", "Required",
	"Resource", "ResponseFilters", "ResponseHeaders", "RetryFilter",
	"RetryOn", "RetryOnConnectFailure", "RetryOnStatusCodes", "RetryPolicy",
	"RetryPolicyBackOff", "SamenessGroup", "SanitizeXForwardedClientCert",
	"SDS", "SectionName", "ServerDiscovery", "Service", "ServiceSubset",
	"Session", "Size", "Subscribe", "Tenancy", "TextFormat",
	"TimeoutFilter", "TLS", "TLSCertificates", "TLSMaxVersion",
	"TLSMinVersion", "TrustedCA", "Txn", "Type", "URI", "URLRewrite",
	"Value", "ValuePrefix", "Weight", "WriteRate", NULL
};

static const char *const lists[] = {
	"Certificates", "Consumers", "EnvoyExtensions", "Headers", "Listeners",
	"Locations", "Matches", "Members", "Parents", "Providers", "Query",
	"Routes", "Rules", "Services", "Targets", "VerifyClaims", NULL
};

static const char *const user_maps[] = {
	"Add", "Arguments", "Config", "Meta", "Set", NULL
};

/* These keys are more than another spelling of their names. */
static const struct {
	const char	*kind, *key, *name;
} aliases[] = {
	{ "api-gateway", "TLSMaxVersion", "MaxVersion" },
	{ "api-gateway", "TLSMinVersion", "MinVersion" },
	{ "exported-services", "PeerName", "Peer" }
};

bool
config_key_is(const char *key, const char *name)
{
	for (; *key != '\0'; key++)
		if (*key != '_' && tolower((unsigned char)*key) !=
		    tolower((unsigned char)*name++))
			return false;
	return *name == '\0';
}

const char *
config_name_find(const char *kind, const char *key, enum config_shape *shape)
{
	static const char *const *const	 names[] = {
		[CONFIG_SINGLE] = singles,
		[CONFIG_OBJECTS] = lists,
		[CONFIG_USER_MAP] = user_maps
	};

	for (size_t i = 0; i < NELEM(aliases); i++)
		if (strcmp(kind, aliases[i].kind) == 0 &&
		    config_key_is(key, aliases[i].key))
			key = aliases[i].name;
	for (size_t i = 0; i < NELEM(names); i++)
		for (size_t k = 0; names[i][k] != NULL; k++)
			if (config_key_is(key, names[i][k])) {
				*shape = (enum config_shape)i;
				return names[i][k];
			}
	return NULL;
}
