# shellcheck shell=bash
# The configuration of a secure cluster that both disco and Consul accept: encrypted
# gossip, TLS with client certificates, and ACLs that deny by default.  Source it after
# tests/lib.sh.  It has an effect if $SECURITY is "secure".  $PRODUCT names the product.

MASTER=11111111-1111-4111-8111-111111111111
# The default token of the real agents.  A management token would skip the filters.
DEFAULT=22222222-2222-4222-8222-222222222222

is_secure() { [ "$SECURITY" = secure ]; }
make_keys() {
	GOSSIP_KEY=$("$BIN/discoctl" keygen) && mkdir "$T/tls" && (
		cd "$T/tls" && "$BIN/discoctl" tls ca create && "$BIN/discoctl" tls cert create -server &&
		    "$BIN/discoctl" tls cert create -client && cat dc1-client-consul-0{,-key}.pem >load.pem
	) >/dev/null && return
	fail "the keys are created"
	finish
}
# configure NODE server|client JSON: writes the configuration, with the security.
configure() {
	local default=$DEFAULT security={}
	# A server needs a token before there is a leader to create one.
	[ "$2" = client ] || default=$MASTER
	! is_secure || security="{ \"encrypt\": \"$GOSSIP_KEY\", \"ca_file\": \"$T/tls/consul-agent-ca.pem\",
	    \"cert_file\": \"$T/tls/dc1-$2-consul-0.pem\", \"key_file\": \"$T/tls/dc1-$2-consul-0-key.pem\",
	    \"verify_incoming_rpc\": true, \"verify_outgoing\": true, \"verify_server_hostname\": true,
	    \"primary_datacenter\": \"dc1\", \"acl\": { \"enabled\": true, \"default_policy\": \"deny\",
	    \"tokens\": { \"master\": \"$MASTER\", \"agent\": \"$default\", \"default\": \"$default\" } } }"
	jq -s add <<<"$security $3" >"$T/$1/consul.json"
}
as() { on "$2" curl -s -m 60 -X "$3" -H "X-Consul-Token: $1" ${5:+-d "$5"} "http://127.0.0.1:8500$4"; } # TOKEN NODE METHOD PATH [BODY]
acl_up() { # SERVER...
	local n kind rules='operator = \"read\"'
	is_secure || return 0
	for kind in agent key node service session; do rules+=" ${kind}_prefix \\\"\\\" { policy = \\\"write\\\" }"; done
	awaited says '"ID"' as $MASTER "$1" PUT /v1/acl/policy "{ \"Name\": \"agents\", \"Rules\": \"$rules\" }" >/dev/null &&
	    says '"SecretID"' as $MASTER "$1" PUT /v1/acl/token \
	    "{ \"SecretID\": \"$DEFAULT\", \"Policies\": [ { \"Name\": \"agents\" } ] }" ||
	    { fail "$PRODUCT: the default token is created"; finish; }
	for n in "$@"; do as $MASTER "$n" PUT /v1/agent/token/default "{ \"Token\": \"$DEFAULT\" }"; done
	check "$PRODUCT: a request without a token is denied" says 'Permission denied' as anonymous "$1" GET /v1/kv/key
}
