/*
 * The names of nested fields of configuration entries.  See config_names.h.
 */
#include <ctype.h>
#include <string.h>

#include "common/base/util.h"
#include "common/entries/config_names.h"

static const char *const singles[] = {
	"AccessLogs", "ACL", "AutoConfig", "BaseInterval",
	"CaCertificateProviderInstance", "CacheConfig", "CacheDuration",
	"Catalog", "Certificate", "CertificateName", "CertResource",
	"ClusterName", "ConfigEntry", "ConnectCA", "ConnectTimeout",
	"ConsulVersion", "Cookie", "Coordinate", "Datacenter", "DataPlane",
	"Default", "Destination", "DiscoveryChain", "DiscoveryType", "DNS",
	"EnvironmentVariable", "EnvoyVersion", "FailoverPolicy",
	"FederationState", "Filename", "Filters", "Forward", "Forwarding",
	"Header", "HeaderName", "HeadersWithUnderscoresAction", "Health",
	"Hostname", "HTTP", "IdleTimeout", "Incoming", "InlineBytes",
	"InlineString", "InstanceLevel", "InstanceName", "Intention",
	"Internal", "Issuer", "JSONFormat", "JSONWebKeySet", "JWKS",
	"JWKSCluster", "JWT", "Kind", "KV", "Local", "Match", "MaxInterval",
	"MaxVersion", "Method", "MinVersion", "Mode", "Name", "Namespace",
	"Outgoing", "Override", "Partition", "Path", "PathExact", "PathPrefix",
	"PathRegex", "PathWithEscapedSlashesAction", "Peer", "Peering",
	"PeerStream", "Policy", "PreparedQuery", "PrioritizeByLocality",
	"PrivateKey", "Protocol", "QueryParam", "RateLimits", "Remote",
	"RequestHeaders", "RequestNormalization", "RequestTimeout", "Resource",
	"ResponseFilters", "ResponseHeaders", "RetryFilter", "RetryPolicy",
	"RetryPolicyBackOff", "SamenessGroup", "SDS", "SectionName",
	"ServerDiscovery", "Service", "ServiceSubset", "Session", "Subscribe",
	"Tenancy", "TextFormat", "TimeoutFilter", "TLS", "TLSCertificates",
	"TLSMaxVersion", "TLSMinVersion", "TrustedCA", "Txn", "Type", "URI",
	"URLRewrite", "Value", "ValuePrefix", NULL
};

static const char *const bools[] = {
	"DefaultForFailover", "DisableListenerLogs", "Enabled",
	"FetchAsynchronously", "IncludeLocal",
	"InsecureDisablePathNormalization", "MergeSlashes",
	"PadForwardPayloadHeader", "PeerThroughMeshGateways", "Required",
	"RetryOnConnectFailure", "SanitizeXForwardedClientCert", NULL
};

static const char *const numbers[] = {
	"ClockSkewSeconds", "Consecutive5xx", "ConsecutiveGatewayFailure",
	"EnforcingConsecutive5xx", "EnforcingConsecutiveGatewayFailure",
	"MaxEjectionPercent", "MaxRequestHeadersKB", "NumRetries", "Port",
	"ReadRate", "RequestsMaxBurst", "RequestsPerSecond", "RequestTimeoutMs",
	"Size", "Weight", "WriteRate", NULL
};

static const char *const string_lists[] = {
	"Addresses", "Audiences", "CipherSuites", "Hostnames", "Regions",
	"Remove", "RetryOn", NULL
};

static const char *const number_lists[] = {
	"RetryOnStatusCodes", NULL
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
		[CONFIG_BOOL] = bools,
		[CONFIG_NUMBER] = numbers,
		[CONFIG_STRINGS] = string_lists,
		[CONFIG_NUMBERS] = number_lists,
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
