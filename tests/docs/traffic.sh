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

# A host gets no response while its own agent restarts, which is not a failure.
query_dns() { # NODE
	local got
	while [ ! -e "$T/stop" ] && [ -d "$T" ]; do
		got=$(digq "$1" web.service.consul |
		    grep -E 'status:|IN[[:space:]]+A[[:space:]]')
		case $got in
		*10.0.0.5*) echo yes >>"$T/dns.$1.seen" ;;
		*status:*) echo "$got" >>"$T/dns.$1.missed" ;;
		esac
		sleep 0.5
	done
}

# query_api NODE NAME WANTED CURL-ARGUMENT...: sends the token in the host's
# /root/app-token once that file exists.
query_api() {
	local n=$1 name=$2 wanted=$3 got token
	shift 3
	while [ ! -e "$T/stop" ] && [ -d "$T" ]; do
		token=$(cat "$(machine "$n")/root/app-token" 2>/dev/null)
		got=$(on "$n" curl -s -m 60 -w ' %{http_code}' \
		    ${token:+-H "X-Consul-Token: $token"} "$@")
		case $got in
		*"$wanted"*" 200") echo yes >>"$T/$name.$n.seen" ;;
		# If the server of a request stops, the result is unknown.
		*" 000" | *": EOF 500") ;;
		# An agent that has just started may not have found a server yet.
		*"No known Consul servers 500") ;;
		*) echo "$got" >>"$T/$name.$n.missed" ;;
		esac
		sleep 0.5
	done
}

traffic_start() {
	local n api=http://127.0.0.1:8500/v1
	for n in $AGENTS; do
		eventually "$n resolves the service" \
		    dns_is "$n" web.service.consul 10.0.0.5 || finish
	done
	for n in $AGENTS; do
		query_dns "$n" &
		TRAFFIC_PIDS+=($!)
		query_api "$n" lookup '"web"' "$api/health/service/web?passing" &
		TRAFFIC_PIDS+=($!)
	done
	query_api node4 write true -X PUT -d 1 "$api/kv/app/x" &
	TRAFFIC_PIDS+=($!)
}

never_failed() { # NODE NAME
	[ -s "$T/$2.$1.seen" ] || { echo "there was no response"; return 1; }
	[ ! -e "$T/$2.$1.missed" ] || { sort "$T/$2.$1.missed" | uniq -c; return 1; }
}

# traffic_stop: asserts that no request has failed since traffic_start.
traffic_stop() {
	local n
	sleep 5		# A request may only begin to fail after the last step.
	touch "$T/stop"
	wait "${TRAFFIC_PIDS[@]}"
	for n in $AGENTS; do
		check "$n: DNS always had the service" never_failed "$n" dns
		check "$n: the API always had the service" never_failed "$n" lookup
	done
	check "every write was accepted" never_failed node4 write
}
