# Background traffic for the guides that promise no outage.  Sourced by bash
# after tests/docs/lib.sh.  The cluster has the servers node1 to node3, and the
# client node4 with the service "web".
# shellcheck shell=bash

SERVERS="node1 node2 node3"
AGENTS="$SERVERS node4"
TRAFFIC_PIDS=()

# On a busy machine a restart may take longer than gossip waits by default, a
# leader may miss its heartbeats, and an election may outlast a request's hold time.
configure_hosts() {
	local n
	for n in $AGENTS; do
		write_file "$n" /etc/disco/patient.json \
		    <<<'{ "gossip_lan": { "suspicion_mult": 100 },
		    "performance": { "raft_multiplier": 10, "rpc_hold_timeout": "30s" } }'
	done
	write_file node4 /etc/disco/web.json \
	    <<<'{ "service": { "name": "web", "port": 8080 } }'
}

# settled NODE: there is a leader, and every agent sees this node as alive.
settled() {
	local viewer
	one_leader node1 node2 node3 || return 1
	for viewer in $AGENTS; do
		CONSUL_HTTP_ADDR=unix://$(machine_socket "$viewer") \
		    member_is "$viewer" "$1" alive || return 1
	done
}
machine_socket() { echo "/proc/$(pid1 "$1")/root/run/disco/disco.sock"; }

send_traffic() { # NODE KIND
	on "$1" python3 -S tests/docs/traffic.py "$2" "$T/$2.$1" "$T/stop" \
	    "$(machine "$1")/root/app-token" &
	TRAFFIC_PIDS+=($!)
}

traffic_start() {
	local n
	for n in $AGENTS; do
		eventually "$n resolves the service" \
		    dns_is "$n" web.service.consul 10.0.0.5 || finish
	done
	for n in $AGENTS; do
		send_traffic "$n" dns
		send_traffic "$n" lookup
	done
	send_traffic node4 write
}

never_failed() { # NODE NAME
	[ -s "$T/$2.$1.seen" ] || { echo "there was no response"; return 1; }
	[ ! -e "$T/$2.$1.missed" ] || { sort "$T/$2.$1.missed" | uniq -c; return 1; }
}

# traffic_stop: asserts that no request has failed since traffic_start.
traffic_stop() {
	local n pid
	sleep 5		# A request may only begin to fail after the last step.
	touch "$T/stop"
	for pid in "${TRAFFIC_PIDS[@]}"; do
		wait "$pid" || fail "traffic.py runs to the end"
	done
	for n in $AGENTS; do
		check "$n: DNS always had the service" never_failed "$n" dns
		check "$n: the API always had the service" never_failed "$n" lookup
	done
	check "every write was accepted" never_failed node4 write
}
