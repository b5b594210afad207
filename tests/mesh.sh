# shellcheck shell=bash
# What the tests of the service mesh share.  Sourced after tests/lib.sh.

MESH=$PWD/tests/mesh.py
export HANGS_S

# app NODE COMMAND...: runs a command of tests/mesh.py.
app() { on "$1" python3 -S "$MESH" "${@:2}"; }
serve() { # NODE PORT NAME: NAME.log has a line for each connection
	run_on "$1" "$3.log" python3 -S "$MESH" serve "$2" "$3"
	eventually "$3 listens" listens "$1" "$2"
}

# proxy_json SERVICE PORT LOCAL-PORT [UPSTREAMS [MEMBERS]]: a proxy's registration.
proxy_json() {
	echo "{ \"ID\": \"$1-$2\", \"Name\": \"$1-proxy\", \"Kind\": \"connect-proxy\",
	    \"Port\": $2, \"Proxy\": { \"DestinationServiceName\": \"$1\",
	    \"Config\": { \"local_connect_timeout_ms\": 180000, \"handshake_timeout_ms\": 180000 },
	    \"LocalServicePort\": $3, \"Upstreams\": [ ${4:-} ] } ${5:+, $5} }"
}
upstream() { # SERVICE PORT [MEMBERS]
	echo "{ \"DestinationName\": \"$1\", \"LocalBindPort\": $2 ${3:+, $3} }"
}
# The MEMBERS of an upstream whose connections must not fail on a busy machine.
PATIENT='"Config": { "connect_timeout_ms": 180000 }'
# looped_json SERVICE LOCAL-PORT: a proxy that reaches its own service at port 9191.
looped_json() { proxy_json "$1" 21000 "$2" "$(upstream "$1" 9191 "$PATIENT")"; }
register() { # NODE JSON [TOKEN]
	on "$1" curl -sSf -m "$HANGS_S" -X PUT -H "X-Consul-Token: ${3:-}" -d "$2" \
	    http://127.0.0.1:8500/v1/agent/service/register
}

# reaches_only NODE PORT NAME...: do 60 connections reach all of these, and no other?
# The name "failed" stands for a connection that fails.
reaches_only() { like "keys == (\"${*:3}\" | split(\" \") | sort)" app "$1" tally "$2" 60; }

# hold NODE PORT: opens a connection that stays, for still_open and was_closed.
hold() {
	HELD=$(mktemp "$T/held.XXXXXX")
	run_on "$1" held.log python3 -S "$MESH" hold "$2" "$HELD"
	eventually "a connection is open" grep -q open "$HELD"
}
held_beyond() { [ "$(grep -c open "$HELD")" -gt "$1" ] || was_closed; }
was_closed() { grep -q closed "$HELD"; }
still_open() {
	awaited held_beyond $(($(grep -c open "$HELD") + 1)) && no_match closed "$HELD"
}

# has_claim NODE OWNER CONDITION: the agent has recorded a use of a port that meets jq's condition.
has_claim() {
	like "any(.Ports.Claimants[] | select(.Owner == \"$2\") | .Uses[]?; $3)" cat "$T/$1/data/catalog/sidecar-claims"
}

# The user that a transparent sidecar runs as.
PROXY_UID=101
# redirect_traffic NODE [PORT]: sends the host's outbound TCP connections to a transparent
# sidecar, except for those to loopback and to the servers' ports.
redirect_traffic() {
	ctl "$1" connect redirect-traffic -proxy-uid $PROXY_UID -proxy-outbound-port "${2:-15001}" \
	    -exclude-outbound-port 8300:8302 -proxy-inbound-port 21000 -exclude-inbound-port 1:65535
}
# transparent_sidecar NODE LOG OPTION...: runs "connect proxy" as that user.  The test's
# hosts have no default route, so this adds one for the virtual addresses.
transparent_sidecar() {
	on "$1" ip route replace 240.0.0.0/4 dev lo src "$(ip_of "$1")"
	run_on "$1" "$2" setpriv --reuid $PROXY_UID --regid $PROXY_UID --clear-groups \
	    --inh-caps +dac_read_search --ambient-caps +dac_read_search \
	    "$BIN/discoctl" connect proxy "${@:3}"
}
# virtual_address NODE SERVICE: prints it, and fails if there is none.
virtual_address() { digq "$1" "$2.virtual.consul" +short | grep '^240\.'; }
