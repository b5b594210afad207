# A cluster as people run it, and the faults that it has to survive.  Sourced by
# bash, after tests/lib.sh.
#
# node1 to node3 are servers that were made with -secure.  node4 and node5 are
# clients that joined with tickets, and run proxyd, dockd and external checks.
# Raft and gossip have their default timeouts, but a new server gets its vote after
# one second.  A function that needs a server asks node1, or its optional last NODE.

need nft nftables

SERVERS="node1 node2 node3"
CLIENTS="node4 node5"

# ---- administration ----

# root NODE ARGUMENT...: runs discoctl on the Unix socket, without a token.
root() { CONSUL_HTTP_ADDR=unix://$T/$1/run/disco.sock ctl "$@"; }
# admin NODE ARGUMENT...: runs discoctl with the management token.
admin() { CONSUL_HTTP_TOKEN=$ADMIN ctl "$@"; }
# as TOKEN NODE METHOD PATH [BODY]: prints the response.  Fails if its status is
# 400 or higher.
as() {
	on "$2" curl -sS --fail-with-body -m "$HANGS_S" -X "$3" -H "X-Consul-Token: $1" \
	    ${5:+--data-binary "$5"} "http://127.0.0.1:8500$4"
}
as_admin() { as "$ADMIN" "$@"; }

# new_token NAME RULES [NODE]: creates a policy, and prints a token that has it.
new_token() {
	local n=${3:-node1}
	admin "$n" acl policy create -name="$1" -rules="$2" >/dev/null &&
	    as_admin "$n" PUT /v1/acl/token "{ \"Policies\": [ { \"Name\": \"$1\" } ] }" | jq -er .SecretID
}
# service_token SERVICE [NODE]: prints the token of a service and its sidecar.
service_token() { admin "${2:-node1}" acl service-token "$1"; }

# configure NODE JSON: merges the object into the host's configuration file.
configure() {
	local file=$T/$1/consul.json
	jq --argjson more "$2" '. * $more' "$file" >"$file.new" && mv "$file.new" "$file" && return
	fail "$1: the configuration is valid JSON"
	finish
}

# ---- workloads ----

# add_service NODE NAME PORT [MEMBERS]: registers a service with its own token.
add_service() {
	local token
	token=$(service_token "$2" "$1") &&
	    as "$token" "$1" PUT /v1/agent/service/register "{ \"Name\": \"$2\", \"Port\": $3 ${4:+, $4} }"
}
# sidecar [UPSTREAM PORT]: prints the MEMBERS of a service that has a sidecar.
sidecar() {
	local upstream=
	[ $# -eq 0 ] || upstream="{ \"DestinationName\": \"$1\", \"LocalBindPort\": $2 }"
	echo "\"Connect\": { \"SidecarService\": { \"Proxy\": { \"Upstreams\": [ $upstream ] } } }"
}

# start_container NODE NAME LABELS: LABELS is a JSON object.
start_container() {
	local file=$T/$1/containers/$2
	echo "$3" >"$file.new" && mv "$file.new" "$file.json"
}
stop_container() { rm "$T/$1/containers/$2.json"; } # NODE NAME

# add_external NAME ADDRESS PORT [NODE]: registers a service with a TCP check on
# the external node ext-NAME.
add_external() {
	as_admin "${4:-node1}" PUT /v1/catalog/register "{ \"Node\": \"ext-$1\", \"Address\": \"$2\",
	    \"NodeMeta\": { \"external-node\": \"true\" }, \"Service\": { \"Service\": \"$1\", \"Port\": $3 },
	    \"Check\": { \"Name\": \"$1\", \"ServiceID\": \"$1\",
	    \"Definition\": { \"TCP\": \"$2:$3\", \"Interval\": \"1s\" } } }"
}

# ---- conditions ----

# has_voters VIEWER NODE...: are exactly these servers voters?
has_voters() {
	like "[.Servers[] | select(.Voter) | .Node] | sort == (\"${*:2}\" | split(\" \") | sort)" \
	    as_admin "$1" GET /v1/operator/raft/configuration
}

# cluster_healthy: do all of $SERVERS vote and have one leader, are they and
# $CLIENTS alive in each other's view and in the catalog, and does each client
# take its share of the external checks?
cluster_healthy() {
	local n all="(\"$SERVERS $CLIENTS\" | split(\" \") - [\"\"])"
	# shellcheck disable=SC2086
	has_voters "${SERVERS%% *}" $SERVERS && one_leader $SERVERS || return 1
	for n in $CLIENTS $SERVERS; do
		like "map(select(.Status == 1)) | $all - map(.Name) == [] and
		    (\"$CLIENTS\" | split(\" \")) - map(select(.Tags.external_checks).Name) == []" \
		    as_admin "$n" GET /v1/agent/members || return 1
	done
	for n in $CLIENTS; do
		like "$all - map(select(.CheckID == \"serfHealth\").Node) == []" \
		    as_admin "$n" GET /v1/health/state/passing || return 1
	done
}

# ---- building the cluster ----

# serve_containers NODE SOCKET: starts the host's container engine, unless it is
# running.  A test that wants another engine defines this function again.
serve_containers() {
	no_process -f "stand_in_engine.py $2 " >/dev/null || return 0
	mkdir -p "$T/$1/containers"
	rm -f "$2"
	run_on "$1" engine.out python3 -S "$PWD/tests/stand_in_engine.py" "$2" "$T/$1/containers"
	awaited test -S "$2" >/dev/null
}

# start_host NODE [OPTION...]: starts the agent, and on a client the engine.
start_host() {
	case " $CLIENTS " in
	*" $1 "*) serve_containers "$1" "$T/$1/engine.sock" || { fail "$1: the engine starts"; finish; } ;;
	esac
	agent "$1" -secure "${@:2}" || finish
}

configure_server() { # NODE
	# A new server would otherwise wait ten seconds for its vote.
	configure "$1" '{ "retry_join": ["node1", "node2", "node3"],
	    "autopilot": { "server_stabilization_time": "1s" } }'
	configure "$1" "${CLUSTER_CONFIG:-"{}"}"
	configure "$1" "${SERVER_CONFIG:-"{}"}"
}
configure_client() { # NODE
	configure "$1" "{ \"retry_join\": [\"node1\", \"node2\", \"node3\"],
	    \"connect\": { \"proxyd\": true }, \"enable_external_checks\": true,
	    \"check_allow_targets\": [\"10.0.0.0/8\", \"127.0.0.0/8\", \"::1/128\"],
	    \"acl\": { \"tokens\": { \"external_checks\": \"$EXTERNAL_TOKEN\" } },
	    \"containers\": { \"enabled\": true, \"engine\": \"unix://$T/$1/engine.sock\",
	    \"token\": \"$CONTAINERS_TOKEN\" } }"
	configure "$1" "${CLUSTER_CONFIG:-"{}"}"
	configure "$1" "${CLIENT_CONFIG:-"{}"}"
}

# enroll NODE [-server]: starts the host with a ticket from the first of $SERVERS.
enroll() {
	local ticket
	ticket=$(root "${SERVERS%% *}" ticket -node="$1" "${@:2}") || { fail "$1 gets a ticket"; finish; }
	start_host "$1" -ticket "$ticket" "${@:2}"
}
# add_server NODE, add_client NODE: makes a spare host a member.
add_server() { SERVERS="$SERVERS $1"; configure_server "$1"; enroll "$1" -server; }
add_client() { CLIENTS="$CLIENTS $1"; configure_client "$1"; enroll "$1"; }

has_ca() { root node1 acl token list >/dev/null && like '.Roots | length > 0' http node1 /v1/connect/ca/roots; }
start_first_server() { # [OPTION...]
	start_host node1 -server -bootstrap-expect=3 "$@"
	eventually "the first server is ready" has_ca || finish
	ADMIN=$(jq -r .master "$T/node1/data/secure/state.json")
}

# cluster_up [SPARES]: builds the cluster, or ends the test.  The spare hosts are
# node6 and so on, and have no agent.  The JSON objects in $CLUSTER_CONFIG,
# $SERVER_CONFIG and $CLIENT_CONFIG are added to the hosts' configuration.
cluster_up() {
	local n
	net_up $((5 + ${1:-0}))
	for n in $SERVERS; do configure_server "$n"; done
	start_first_server
	root node1 acl enable-dns >/dev/null &&
	    CONTAINERS_TOKEN=$(new_token containers 'service_prefix "" { policy = "write" }') &&
	    EXTERNAL_TOKEN=$(new_token external-checks 'service_prefix "" { policy = "write" }
	        node_prefix "" { policy = "read" } node_prefix "ext" { policy = "write" }') ||
	    { fail "DNS, containers and external checks get their permissions"; finish; }
	for n in ${SERVERS#node1}; do enroll "$n" -server; done
	for n in $CLIENTS; do configure_client "$n"; enroll "$n"; done
	eventually "the cluster is healthy" cluster_healthy || finish
}

# ---- faults: processes ----
# crash_host, crash_agent and stop_agent are in tests/lib.sh.  start_host undoes them.

restart_host() { crash_host "$1" && start_host "$@"; } # NODE [OPTION...]

is_replaced() { differ "$3" "$(child_pid "$1" "$2")"; } # NODE PROGRAM PID
# kill_daemon NODE PROGRAM: kills it, and waits until discod has started another.
kill_daemon() {
	local pid
	pid=$(child_pid "$1" "$2")
	kill_wait -KILL "$pid" && eventually "$1: $2 is killed and restarted" is_replaced "$1" "$2" "$pid"
}

are_paused() { omits '^[^TZ]' ps -o state= -p "$*"; } # PID...
pause_processes() { # DESCRIPTION PID...
	kill -STOP "${@:2}" 2>/dev/null
	eventually "$1 is paused" are_paused "${@:2}"
}
# pause_host NODE: stops every process.  The kernel still accepts connections.
# shellcheck disable=SC2046
pause_host() { pause_processes "$1" $(ip netns pids "$(ns "$1")"); }
# pause_daemon NODE PROGRAM: discod's watchdog replaces it after about 20 seconds.
pause_daemon() { pause_processes "$1: $2" "$(child_pid "$1" "$2")"; }
# resume_host NODE: undoes both.
resume_host() { ip netns pids "$(ns "$1")" | xargs kill -CONT 2>/dev/null || true; }

# ---- faults: the network ----
# The switch drops the packets, so neither host gets an error.  ARP still passes,
# or a cut in one direction would soon affect both.

on_switch() { on sw nft "add table bridge links; $1" || { fail "the switch accepts: $1"; finish; }; }
link_chain() { echo "add chain bridge links $1_$2 { type filter hook forward priority 0; }"; }

# cut_one_way FROM TO [PORT]: drops what FROM sends to TO.  With a port, it drops
# only TCP and UDP packets from or to that port.
cut_one_way() {
	local rule
	rule="add rule bridge links $1_$2 ip saddr $(ip_of "$1") ip daddr $(ip_of "$2")"
	[ $# -lt 3 ] || rule="$rule meta l4proto { tcp, udp } th sport $3 drop; $rule meta l4proto { tcp, udp } th dport $3"
	on_switch "$(link_chain "$1" "$2"); $rule drop"
}
cut_link() { cut_one_way "$@" && cut_one_way "$2" "$1" "${@:3}"; } # NODE NODE [PORT]
# isolate NODE [PORT]: cuts its links to all other hosts.
isolate() {
	local n
	for n in $NODES; do [ "$n" = "$1" ] || cut_link "$1" "$n" "${@:2}"; done
}
heal_link() { # NODE NODE
	on_switch "$(link_chain "$1" "$2"); flush chain bridge links $1_$2
	    $(link_chain "$2" "$1"); flush chain bridge links $2_$1"
}
heal_all() { on_switch "delete table bridge links"; }

# ---- faults: backups ----

save_backup() { check "a backup is saved" admin "${2:-node1}" snapshot save "$1"; } # FILE [NODE]
# restore_backup FILE [NODE]: restores it into the running cluster.
restore_backup() { check "the backup is restored" admin "${2:-node1}" snapshot restore "$1"; }

# rebuild_servers FILE: destroys all servers with their data, and builds node1 to
# node3 from the backup.  The clients keep running.
rebuild_servers() {
	local n
	for n in $SERVERS; do crash_host "$n"; done
	for n in $SERVERS; do rm -r "${T:?}/$n/data"; done
	SERVERS="node1 node2 node3"
	start_first_server -restore "$1"
	for n in node2 node3; do enroll $n -server; done
}
