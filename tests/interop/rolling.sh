# shellcheck shell=bash
# The hosts of interop/rolling and interop/rolling-faults, which rolling.py drives.
# VOTERS servers are followed by a client of Consul and a client of disco.  All use
# TLS and ACLs, and no configuration has a management token.

. tests/interop/lib.sh && . tests/cluster.sh && . tests/fault/driver.sh

export VOTERS=${VOTERS:-3} AGENT_TOKEN=5d1c9f0e-52b1-4c0e-9a57-3f6f0c1d2e4b
# disco is one file with Consul's name, and gets Consul's command line.
DISCO=$T/consul
ln -s "$BIN/discoctl" "$DISCO"
declare -A PID

net_up $((VOTERS + 2))
(cd "$T" && "$CONSUL" tls ca create && "$CONSUL" tls cert create -server &&
    "$CONSUL" tls cert create -client) >/dev/null || { fail "Consul creates certificates"; finish; }
for n in $NODES; do
	role=client settings=
	[ "${n#node}" -gt "$VOTERS" ] || role=server settings="\"server\": true, \"bootstrap_expect\": $VOTERS,"
	cat >"$T/$n/consul.json" <<-J
	{ $settings "node_name": "$n", "bind_addr": "$(ip_of "$n")", "data_dir": "$T/$n/data",
	  "retry_join": [ $(seq -s , -f '"10.0.0.%g"' 2 $((VOTERS + 1))) ], "retry_interval": "1s",
	  "disable_update_check": true, "encrypt": "b2YgdGhlIHJvbGxpbmcgdXBncmFkZSB0ZXN0cyAhISE=",
	  "ca_file": "$T/consul-agent-ca.pem", "cert_file": "$T/dc1-$role-consul-0.pem",
	  "key_file": "$T/dc1-$role-consul-0-key.pem", "verify_incoming_rpc": true,
	  "verify_outgoing": true, "verify_server_hostname": true,
	  "acl": { "enabled": true, "default_policy": "deny", "tokens": { "agent": "$AGENT_TOKEN" } } }
	J
done

program_of() { if [ "$1" = consul ]; then echo "$CONSUL"; else echo "$DISCO"; fi; }
# start_as NODE consul|disco [OPTION...]
start_as() {
	run_on "$1" consul.log "$(program_of "$2")" agent -config-file "$T/$1/consul.json" "${@:3}"
	PID[$1]=$!
}
# stop_with NODE KILL|TERM|INT: INT makes a server leave.
stop_with() {
	if [ "$2" = KILL ]; then crash_host "$1"; else kill_wait "-$2" "${PID[$1]}"; fi
}
# run_as NODE consul|disco [OPTION...]: runs an agent that is expected to exit.
run_as() { on "$1" timeout "$HANGS_S" "$(program_of "$2")" agent -config-file "$T/$1/consul.json" "${@:3}"; }
for n in $NODES; do [ "${n#node}" -gt "$VOTERS" ] || configure "$n" '{ "skip_leave_on_interrupt": false }'; done

doctor_says() { CONSUL_HTTP_TOKEN=$3 says "$2" ctl "$1" doctor; } # NODE TEXT TOKEN

# way_back NODE...: the commands of the migration guide, for stopped servers.
way_back() {
	local n newest
	for n in "$@"; do
		check "$n saves its state" run_as "$n" disco -save "$T/$n.snap"
		"$DISCO" snapshot inspect "$T/$n.snap" |
		    awk -v n="$n" '{ v[$1] = $2 } END { print v["Term"], v["Index"], n }' >>"$T/ranks"
	done
	newest=$(sort -k1,1n -k2,2n "$T/ranks" | awk 'END { print $3 }')
	check "$newest is prepared to lead" "$DISCO" snapshot consul "$T/$newest.snap" "$T/$newest/data"
	for n in $(others "$newest" "$@"); do
		check "$n is prepared to follow" "$DISCO" snapshot consul -follow "$T/$newest.snap" "$T/$n/data"
	done
}
