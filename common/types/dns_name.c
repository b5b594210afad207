/*
 * The schemas of dns_name.h.
 */
#include "common/types/dns_name.h"

SCHEMA_DEFINE(dns_name_request, DNS_NAME_REQUEST)
SCHEMA_DEFINE(dns_reading, DNS_READING)
SCHEMA_DEFINE(dns_last_resort, DNS_LAST_RESORT)
SCHEMA_DEFINE(dns_verdict, DNS_VERDICT)
SCHEMA_DEFINE(dns_own_names, DNS_OWN_NAMES)
