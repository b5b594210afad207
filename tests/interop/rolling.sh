# shellcheck shell=bash
# The hosts of the tests of the rolling upgrade, which rolling_site.py drives.  VOTERS
# servers are followed by as many spare servers, a client of Consul and a client of disco.
# All use TLS and ACLs.

. tests/interop/lib.sh && . tests/cluster.sh && . tests/doctor.sh && . tests/fault/driver.sh

# Every server has the management token, so a second cluster would accept writes too.
export VOTERS=${VOTERS:-3} TOKEN=5d1c9f0e-52b1-4c0e-9a57-3f6f0c1d2e4b
LEAVE_TOKEN=0b7f3c52-6d0e-4a41-8f1b-92c4e5a7d310
# disco is one file with Consul's name, and gets Consul's command line.
DISCO=$T/disco/consul
declare -A PID PROGRAM=([consul]=$CONSUL [disco]=$DISCO)
mkdir "$T/disco"
ln -s "$BIN/discoctl" "$DISCO"

net_up $((2 * VOTERS + 2))
(cd "$T" && "$CONSUL" tls ca create && "$CONSUL" tls cert create -server &&
    "$CONSUL" tls cert create -client) >/dev/null || { fail "Consul creates certificates"; finish; }
for n in $NODES; do
	role=server
	[ "${n#node}" -le $((2 * VOTERS)) ] || role=client
	cat >"$T/$n/consul.json" <<-J
	{ "node_name": "$n", "bind_addr": "$(ip_of "$n")", "data_dir": "$T/$n/data",
	  "retry_join": [ $(seq -s , -f '"10.0.0.%g"' 2 $((2 * VOTERS + 1))) ], "retry_interval": "1s",
	  "disable_update_check": true, "encrypt": "b2YgdGhlIHJvbGxpbmcgdXBncmFkZSB0ZXN0cyAhISE=",
	  "ca_file": "$T/consul-agent-ca.pem", "cert_file": "$T/dc1-$role-consul-0.pem",
	  "key_file": "$T/dc1-$role-consul-0-key.pem", "verify_incoming_rpc": true,
	  "verify_outgoing": true, "verify_server_hostname": true,
	  "acl": { "enabled": true, "default_policy": "deny",
	    "tokens": { "agent": "$TOKEN", "agent_master": "$LEAVE_TOKEN" } } }
	J
	# Consul compacts its log early, so that a short test also meets its snapshots.
	[ $role = client ] || configure "$n" "{ \"server\": true, \"bootstrap_expect\": $VOTERS,
	    \"acl\": { \"tokens\": { \"master\": \"$TOKEN\" } },
	    \"autopilot\": { \"server_stabilization_time\": \"1s\" },
	    \"raft_snapshot_threshold\": 256, \"raft_snapshot_interval\": \"5s\", \"raft_trailing_logs\": 256 }"
done
echo '{ "accept_feature_loss": true }' >"$T/accept.json"

# start_as NODE consul|disco [OPTION...]
start_as() {
	run_on "$1" consul.log "${PROGRAM[$2]}" agent -config-file "$T/$1/consul.json" "${@:3}"
	PID[$1]=$!
}
# run_as NODE consul|disco [OPTION...]: runs an agent that is expected to exit.
run_as() { on "$1" timeout "$HANGS_S" "${PROGRAM[$2]}" agent -config-file "$T/$1/consul.json" "${@:3}"; }
# await_exit NODE: waits until the agent has stopped.  Consul discards a signal while it
# starts, and sometimes hangs while it stops, so it is killed after a while, as by systemd.
await_exit() {
	local end=$((SECONDS + 90))
	while [ "/proc/${PID[$1]}/exe" -ef "$CONSUL" ]; do
		[ $SECONDS -lt $end ] || { say "Consul on $1 does not stop, and is killed"; crash_host "$1"; }
		sleep 0.1
	done
	wait_stopped "${PID[$1]}"
}
# stop_with NODE KILL|TERM|leave|power
stop_with() {
	case $2 in
	KILL) crash_host "$1" ;;
	TERM) check "$1 gets SIGTERM" kill "${PID[$1]}" && await_exit "$1" ;;
	power) disk_power_cut "$1" ;;
	leave)
		# The agent's own token for this needs no leader.
		on "$1" curl -s -m 60 -X PUT -H "X-Consul-Token: $LEAVE_TOKEN" \
		    http://127.0.0.1:8500/v1/agent/leave >/dev/null
		await_exit "$1" ;;
	esac
}

# reports NODE KIND [TEXT]: does doctor have this finding?
reports() { CONSUL_HTTP_TOKEN=$TOKEN has_finding "$@"; }

# autopilot_blames NODE [SERVER...]: is the cluster unhealthy, and just these servers?
autopilot_blames() {
	like ".Healthy == false and ([.Servers[] | select(.Healthy | not).Name] | sort | join(\" \")) == \"${*:2}\"" \
	    api "$1" GET "/v1/operator/autopilot/health?token=$TOKEN"
}

# way_back NODE...: the commands of the migration guide, for stopped servers.
way_back() {
	local n newest
	rm -f "$T/ranks"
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
