# A server (node1) and a client (node2) with ACLs, for tests that the standard cluster would
# make too slow.  Sourced by bash, after tests/lib.sh.

export ADMIN=00000000-0000-4000-8000-000000000001

# pair_up JSON: creates both hosts with this further configuration, and starts them.
pair_up() {
	net_up 2
	jq '{ primary_datacenter: "dc1", leave_on_terminate: false, acl: { enabled: true,
	    default_policy: "deny", tokens: { master: env.ADMIN, agent: env.ADMIN } } } * .' <<<"$1" |
	    tee "$T/node1/consul.json" >"$T/node2/consul.json"
	pair_start
}

pair_start() {
	server node1 && client node2 || finish
	eventually "the client can write" ctl node2 kv put -token="$ADMIN" probe 1 || finish
}

pair_restart() { stop_agent node2 && stop_agent node1 && pair_start; }

# pair_signal_server SIGNAL: signals all of the server's processes.
pair_signal_server() { { pid_of node1; children_of "$(pid_of node1)"; } | xargs kill "-$1"; }

# The second check covers the workers.
pair_survived() {
	not_logged "exited after" "$T"/node[12]/log/discod.log &&
	    no_match " crashed with signal " "$T"/node[12]/log/*.log
}
