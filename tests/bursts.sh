# shellcheck shell=bash
# Many changes on one client of a cluster with ACLs.  Source it after tests/lib.sh.  The
# server is node1, and the client node2.

MASTER=11111111-1111-4111-8111-111111111111
SERVICES=100

as_master() { on "$1" curl -s -m 60 -X "$2" -H "X-Consul-Token: $MASTER" ${4:+-d "$4"} "http://127.0.0.1:8500$3"; } # NODE METHOD PATH [BODY]
new_token() { as_master node1 PUT /v1/acl/token "$1" | jq -er .SecretID 2>/dev/null; } # BODY
# The agents' own token is a management token, but the services do not use it.
configure() {
	echo "{ \"primary_datacenter\": \"dc1\", \"acl\": { \"enabled\": true, \"default_policy\": \"deny\",
	    \"tokens\": { \"master\": \"$MASTER\", \"agent\": \"$MASTER\" } } }" | tee "$T/node1/consul.json" >"$T/node2/consul.json"
}
# Each of two services has its own token.
make_tokens() {
	TOKENS=()
	for name in app0 app1; do
		TOKENS+=("$(awaited new_token "{ \"ServiceIdentities\": [ { \"ServiceName\": \"$name\" } ] }")")
	done
}

# at_once PATH [BODY]: sends a PUT for each instance, 50 at a time.  In the arguments, @ is
# the number of the instance, and % that of its service.
at_once() {
	local i body
	for ((i = 0; i < SERVICES; i++)); do
		body=${2:-}
		body=${body//@/$i}
		body=${body//%/$((i % 2))}
		[ $i = 0 ] || echo next
		printf 'url = "http://127.0.0.1:8500%s"\nrequest = PUT\nheader = "X-Consul-Token: %s"\n' \
		    "${1//@/$i}" "${TOKENS[i % 2]}"
		printf 'data = "%s"\nfail\n' "${body//\"/\\\"}"
	done >"$T/requests"
	on node2 curl -sS --fail-early -Z --parallel-immediate --parallel-max 50 -K "$T/requests"
}
catalog_has() { # COUNT STATUS
	like "map(select(.ServiceID != \"\") | .Status) == [range($1) | \"$2\"]" as_master node1 GET /v1/health/node/node2
}
register_all() {
	check "$SERVICES instances are registered" at_once /v1/agent/service/register \
	    '{ "Name": "app%", "ID": "i@", "Check": { "TTL": "1h", "Status": "passing" } }'
	eventually "the catalog has them" catalog_has $SERVICES passing
}
fail_all() {
	check "their checks fail" at_once /v1/agent/check/fail/service:i@
	eventually "the catalog has the failures" catalog_has $SERVICES critical
}
deregister_all() {
	check "they are deregistered" at_once /v1/agent/service/deregister/i@
	eventually "the catalog has none" catalog_has 0 critical
	check "the servers have rejected nothing" no_match -E 'rejected its|failed to sync changes' "$T/node2/log/catalogd.log"
}
