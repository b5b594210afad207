# What the tests of cloud auto-join share.  Source it after tests/lib.sh, which points
# every endpoint of discocloud at loopback.

CLOUD=$T/cloud
mkdir "$CLOUD"
unset https_proxy HTTPS_PROXY

# cloud_is MODE [ADDRESS...]: sets what tests/stand_in_cloud.py responds.
cloud_is() { echo "$*" >"$CLOUD/new" && mv "$CLOUD/new" "$CLOUD/state"; }
# cloud_up NODE...: starts that stand-in on the loopback interface of each host.
cloud_up() {
	local n
	for n; do run_on "$n" cloud.out python3 -S "$PWD/tests/stand_in_cloud.py" "$CLOUD"; done
	for n; do eventually "$n: the stand-in listens" listens "$n" 8169 || finish; done
}
# share_port NODE PORT: makes a port of this host's loopback appear on that of all others.
share_port() {
	local n spaces=()
	for n in $NODES; do [ "$n" = "$1" ] || spaces+=("/run/netns/$(ns "$n")"); done
	run_on "$1" relay.out python3 -S "$PWD/tests/loopback_relay.py" "$2" "${spaces[@]}"
	for n in $NODES; do eventually "$n: port $2 is there" listens "$n" "$2" || finish; done
}

# publish NODE...: makes the cloud list exactly these hosts.  A test with another cloud
# defines it again.
# shellcheck disable=SC2046
publish() { cloud_is ok $(for n; do ip_of "$n"; done); }

# start_by_query QUERY NODE [OPTION...]: starts an agent whose join list has only the query.
start_by_query() {
	jq -n --arg query "$1" '{ retry_join: [$query], retry_interval: "3s" }' >"$T/$2/consul.json"
	agent "${@:2}" || finish
}
has_three_peers() { like 'length == 3' http "$1" /v1/status/peers; }

# form_and_replace QUERY: forms a cluster of node1 to node3 and the client node4.  Then
# it replaces the servers with node5 to node7, whose query does not find the client.
form_and_replace() {
	local n
	check "the cloud lists three servers" publish node1 node2 node3
	for n in node1 node2 node3; do start_by_query "$1" $n -server -bootstrap-expect=3; done
	start_by_query "$1" node4
	eventually "they elect a leader" one_leader node1 node2 node3 || finish
	eventually "the client sees three servers" has_three_peers node4
	eventually "the client is in the catalog" dns_is node1 node4.node.consul 10.0.0.5

	for n in node1 node2 node3; do crash_agent $n; done
	check "the cloud lists three other servers" publish node5 node6 node7
	for n in node5 node6 node7; do start_by_query "$1" $n -server -bootstrap-expect=3; done
	eventually "they elect a leader" one_leader node5 node6 node7 || finish
	eventually "the client finds them" dns_is node5 node4.node.consul 10.0.0.5
	eventually "and uses them" has_three_peers node4
}
