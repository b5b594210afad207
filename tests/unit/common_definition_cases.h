/*
 * Odd definitions, and what Consul 1.8.7 makes of each in a file, at its
 * agent's API and in its catalog.  Each folder that takes definitions is given
 * all of them.
 */
#ifndef TESTS_UNIT_COMMON_DEFINITION_CASES_H
#define TESTS_UNIT_COMMON_DEFINITION_CASES_H

#include <stdbool.h>
#include <stddef.h>

enum def_heard { TAKEN, WARNED, REFUSED };

struct def_case {
	bool		 check;		/* a check alone; else a service */
	const char	*json;
	enum def_heard	 file;
	const char	*api;		/* its error; NULL: taken */
	const char	*catalog;	/* a service's error; NULL: taken */
};

#define SVC(json)	false, "{\"name\":\"s\"," json "}"
#define CHK(json)	true, "{\"name\":\"c\"," json "}"
#define OF_SVC(json)	false, "{\"name\":\"s\",\"check\":{" json "}}"
#define TCP		"\"tcp\":\"a:1\",\"interval\":\"10s\""
#define META		"400 Invalid Service Meta: Couldn't load metadata pair "
#define META_CATALOG	"failed inserting service: Invalid Service Meta for " \
			"node n and serviceID s: Couldn't load metadata pair "
#define TTL_MISSING	"400 Invalid check: TTL must be > 0 for TTL checks"
#define TIMED		"400 Invalid check: Interval must be > 0 for Script, " \
			"HTTP, or TCP checks"
#define BOTH		"400 Invalid check: Interval and TTL cannot both be " \
			"specified"
#define SCRIPTS		"500 Scripts are disabled on this agent from remote " \
			"calls; to enable, configure 'enable_script_checks' " \
			"to true"

static const struct def_case def_cases[] = {
	/* services */
	{ SVC("\"port\":80"), TAKEN, NULL, NULL },
	{ SVC("\"port\":-5"), TAKEN, NULL, NULL },
	{ SVC("\"port\":70000"), TAKEN, NULL, NULL },
	{ SVC("\"tags\":[\"a b\",\"\"]"), TAKEN, NULL, NULL },
	{ SVC("\"id\":\"x y\""), TAKEN, NULL, NULL },
	{ SVC("\"address\":\"not an address\""), TAKEN, NULL, NULL },
	{ SVC("\"address\":\"0.0.0.0\""), WARNED,
	    "400 Invalid service address", "Invalid service address" },
	{ SVC("\"address\":\"::\""), WARNED,
	    "400 Invalid service address", "Invalid service address" },
	{ SVC("\"address\":\"[::]\""), WARNED,
	    "400 Invalid service address", "Invalid service address" },
	{ false, "{\"name\":\"a_b\"}", WARNED, NULL, NULL },
	{ false, "{\"port\":1}", REFUSED, "400 Missing service name",
	    "failed inserting service: failed inserting service: object "
	    "missing primary index" },
	{ false, "{\"id\":\"a\"}", REFUSED, "400 Missing service name",
	    "Must provide service name with ID" },
	{ SVC("\"weights\":{\"passing\":5,\"warning\":0}"), TAKEN, NULL, NULL },
	{ SVC("\"weights\":{\"passing\":0,\"warning\":1}"), REFUSED,
	    "400 Invalid Weights: Passing must be greater than 0", NULL },
	{ SVC("\"weights\":{\"passing\":1,\"warning\":-1}"), REFUSED,
	    "400 Invalid Weights: Warning must be greater or equal than 0",
	    NULL },
	{ SVC("\"weights\":{\"passing\":65536,\"warning\":1}"), REFUSED,
	    "400 Invalid Weights: DNS Weight must be between 0 and 65535",
	    NULL },
	{ SVC("\"weights\":{\"passing\":1,\"warning\":65536}"), REFUSED,
	    "400 Invalid Weights: DNS Weight must be between 0 and 65535",
	    NULL },
	{ SVC("\"meta\":{\"a b\":\"x\"}"), REFUSED,
	    META "('a b', 'x'): Key contains invalid characters",
	    META_CATALOG "('a b', 'x'): Key contains invalid characters" },
	{ SVC("\"meta\":{\"\":\"x\"}"), REFUSED,
	    META "('', 'x'): Key cannot be blank",
	    META_CATALOG "('', 'x'): Key cannot be blank" },
	{ SVC("\"meta\":{\"consul-x\":\"x\"}"), REFUSED,
	    META "('consul-x', 'x'): Key prefix 'consul-' is reserved for "
	    "internal use",
	    META_CATALOG "('consul-x', 'x'): Key prefix 'consul-' is reserved "
	    "for internal use" },
	/* checks of a service */
	{ OF_SVC(TCP), TAKEN, NULL, NULL },
	{ OF_SVC(TCP ",\"status\":\"failing\""), WARNED, "400 Status for "
	    "checks must 'passing', 'warning', 'critical'", NULL },
	{ OF_SVC("\"ttl\":\"9s\",\"status\":\"Passing\""), WARNED, "400 Status "
	    "for checks must 'passing', 'warning', 'critical'", NULL },
	{ OF_SVC("\"notes\":\"x\""), REFUSED, TTL_MISSING, NULL },
	{ OF_SVC("\"tcp\":\"a:1\""), REFUSED, TIMED, NULL },
	{ OF_SVC("\"ttl\":\"1s\",\"interval\":\"1s\""), REFUSED, BOTH, NULL },
	{ OF_SVC("\"args\":[\"a\"],\"interval\":\"9s\""), REFUSED, SCRIPTS,
	    NULL },
	/* checks alone */
	{ CHK(TCP), TAKEN, NULL, NULL },
	{ CHK("\"ttl\":\"9s\""), TAKEN, NULL, NULL },
	{ CHK("\"alias_service\":\"s\""), TAKEN, NULL, NULL },
	{ CHK("\"alias_service\":\"s\",\"interval\":\"9s\""), TAKEN, NULL,
	    NULL },
	{ CHK(TCP ",\"http\":\"http://a/\""), WARNED, NULL, NULL },
	{ CHK("\"docker_container_id\":\"f\",\"ttl\":\"9s\""), TAKEN, NULL,
	    NULL },
	{ CHK(TCP ",\"status\":\"failing\""), WARNED, "400 Bad check status",
	    NULL },
	{ CHK("\"tcp\":\"a:1\",\"interval\":\"1ms\""), WARNED, NULL, NULL },
	{ CHK(TCP ",\"deregister_critical_service_after\":\"1s\""), WARNED,
	    NULL, NULL },
	{ true, "{\"ttl\":\"9s\"}", REFUSED, "400 Missing check name", NULL },
	{ true, "{\"id\":\"i\",\"ttl\":\"9s\"}", TAKEN,
	    "400 Missing check name", NULL },
	{ CHK("\"notes\":\"x\""), REFUSED, TTL_MISSING, NULL },
	{ CHK("\"interval\":\"9s\""), REFUSED, TTL_MISSING, NULL },
	{ CHK("\"http\":\"\",\"interval\":\"9s\""), REFUSED, TTL_MISSING,
	    NULL },
	{ CHK("\"docker_container_id\":\"f\",\"interval\":\"9s\""), REFUSED,
	    TTL_MISSING, NULL },
	{ CHK("\"http\":\"http://a/\""), REFUSED, TIMED, NULL },
	{ CHK("\"grpc\":\"a:1\""), REFUSED, TIMED, NULL },
	{ CHK("\"args\":[\"a\"],\"ttl\":\"9s\""), REFUSED, TIMED, NULL },
	{ CHK("\"ttl\":\"9s\",\"interval\":\"9s\""), REFUSED, BOTH, NULL },
	{ CHK(TCP ",\"ttl\":\"9s\""), REFUSED, BOTH, NULL },
	{ CHK(TCP ",\"alias_service\":\"s\""), REFUSED,
	    "400 Invalid check: Interval cannot be set for Alias checks",
	    NULL },
	{ CHK("\"alias_service\":\"s\",\"ttl\":\"9s\""), REFUSED,
	    "400 Invalid check: TTL must be not be set for Alias checks",
	    NULL },
	{ CHK("\"ttl\":\"9s\",\"output_max_size\":-1"), REFUSED,
	    "400 Invalid check: MaxOutputMaxSize must be positive", NULL },
	{ CHK("\"args\":[\"a\"],\"interval\":\"9s\""), REFUSED, SCRIPTS,
	    NULL },
	{ CHK(TCP ",\"args\":[\"a\"]"), REFUSED, SCRIPTS, NULL },
	{ CHK("\"docker_container_id\":\"f\",\"args\":[\"a\"],\"interval\":"
	    "\"9s\""), REFUSED, SCRIPTS, NULL },
};

#undef SVC
#undef CHK
#undef OF_SVC
#undef TCP
#undef META
#undef META_CATALOG
#undef TTL_MISSING
#undef TIMED
#undef BOTH
#undef SCRIPTS

#endif
