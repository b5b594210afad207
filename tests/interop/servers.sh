# A datacenter of three servers of one kind with two agents of the other, for
# two minutes and more: what agents are for, while servers and agents are
# killed, leave and come back.  Sourced; SERVERS is `disco` or `consul`.
#
# A watcher at an agent and one at a server note each change of a check, of a
# member and of a row's ModifyIndex.  In the end that must be what the schedule
# below explains, and nothing else.

case $SERVERS in
disco)	AGENTS=consul SCMD=$BIN/discoctl ACMD=$CONSUL AGAIN='2|3|4' ;;
consul)	AGENTS=disco SCMD=$CONSUL ACMD=$BIN/discoctl AGAIN=2 ;;
esac
JOINS="-retry-join 10.0.0.2 -retry-join 10.0.0.3 -retry-join 10.0.0.4"
QUIET_S=${QUIET_S:-60}	# a leader reconciles within; agents sync fully within the whole

kind_of() { case $1 in node[123]) echo "$SERVERS" ;; *) echo "$AGENTS" ;; esac; }
cmd() { # NODE ARGS...: the command of that node's kind
	local n=$1
	shift
	case $(kind_of "$n") in disco) on "$n" "$BIN/discoctl" "$@" ;; *) on "$n" "$CONSUL" "$@" ;; esac
}
start() { # NODE
	local args=

	explained 20
	SINCE=
	case $1 in node[123]) args="-server -bootstrap-expect=3" ;; esac
	if [ "$(kind_of "$1")" = disco ]; then
		agent "$1" $args $JOINS
	else
		consul_agent "$1" $args $JOINS
		echo "$CONSULPID" >"$T/$1/consul.pid"
	fi
}
kill9() { # NODE
	if [ "$(kind_of "$1")" = disco ]; then crash_agent "$1"; else kill_wait -KILL "$(cat "$T/$1/consul.pid")"; fi
}
has_ended() { # NODE
	if [ "$(kind_of "$1")" = disco ]; then ended "$1"; else stopped "$(cat "$T/$1/consul.pid")"; fi
}
# Consul compares its services with the catalog about once a minute, also while it leaves.
# It then registers again, and stays in the catalog until the leader next reconciles.
# That can follow its removal so closely that a watcher misses the removal.
declare -A REGISTERED_LATE
leaves() { # NODE DESCRIPTION
	local before
	before=$(syncs "$1")
	explained 30
	check "$2" cmd "$1" leave
	eventually "it has ended" has_ended "$1"
	if [ "$(kind_of "$1")" = consul ] && [ "$(syncs "$1")" != "$before" ]; then
		say "$1 registered again while it left"
		REGISTERED_LATE[$1]=yes
	fi
}
if_late() { [ -z "${REGISTERED_LATE[$1]:-}" ] || echo "$2"; } # NODE TEXT
# Errors are explained from what is done to somebody until so long after it, and
# until somebody was started again.
SINCE=
explained() { # SECONDS
	local t=$(date +%s)
	echo "${SINCE:=$((t - 1))} $((t + $1))" >>"$T/windows"
}
python3_web() { run_on "$1" web.log python3 -m http.server 8080; echo $! >"$T/$1/web.pid"; }

# ---- what is asked ----

check_is() { # NODE CHECKID STATUS
	like ".[] | select(.Node == \"$1\" and .CheckID == \"$2\") | .Status == \"$3\"" api "$VIEW" GET /v1/health/state/any
}
passing_are() { # SERVICE NODE...: by both kinds' HTTP
	local n s=$1
	shift
	for n in node4 $VIEW; do
		is "$*" sh -c "ip netns exec $(ns $n) curl -s '127.0.0.1:8500/v1/health/service/$s?passing' | jq -r '[.[].Node.Node] | sort | join(\" \")'" || return 1
	done
}
dns_are() { # NAME ADDRESS...: by both kinds' DNS
	dns_is node4 "$@" && dns_is "$VIEW" "$@"
}
srv_is() { # VIEWER NAME PORT TARGET
	is "1 1 $3 $4" digq "$1" "$2" SRV +short
}
members_are() { # VIEWER "NAME STATUS" COUNT
	is "$3" sh -c "ip netns exec $(ns "$1") $([ "$(kind_of "$1")" = disco ] && echo "$BIN/discoctl" || echo "$CONSUL") members | awk 'NR > 1 { print \$1, \$3 }' | grep -c '$2'"
}
fired_is() { # VIEWER NAME PAYLOAD
	like "any(.[]; .Name == \"$2\" and ((.Payload // \"\") | @base64d) == \"$3\")" api "$1" GET /v1/event/list
}
holder_is() { # KEY SESSION
	is "$2" sh -c "ip netns exec $(ns node4) curl -s 127.0.0.1:8500/v1/kv/$1 | jq -r '.[0].Session // \"nobody\"'"
}
# Is this the value that both watchers saw last?  The schedule waits for that before it
# changes the value again, so a slow watcher misses nothing.
saw() { # "KIND KEY VALUE"
	local n
	for n in node4 $VIEW; do
		grep -F " ${1% *} " "$T/seen.$n" | tail -n 1 | grep -q " $1\$" || { echo "$n: not $1"; return 1; }
	done
}
# Who hears that a node is gone before it hears that it was leaving has it as
# failed in between.  So does Consul, where gossip came in that order, which it
# may at one node; disco goes by the leaver's own word.
took_for_failure() { # LEAVER KILLED: how many of Consul's did; it was killed so often, besides
	local n count=0
	for n in node1 node2 node3 node4 node5; do
		[ ! -f "$T/$n/consul.log" ] || [ "$(grep -c "EventMemberFailed: $1 " "$T/$n/consul.log")" -le "$2" ] || count=$((count + 1))
	done
	echo $count
}
# One did, and it is of that kind: WORD may be among what was seen.
perhaps() { # WORD COUNT KIND
	[ "$2 $3" != "1 consul" ] || echo "($1 )?"
}
has_coordinate() { http node4 "/v1/coordinate/node/$1" | grep -Eq '"Vec":\[([^],]*,){7}[^],]*\]'; }
tells_rtt() { cmd "$1" rtt "$2" "$3" | grep -Eqx "Estimated $2 <-> $3 rtt: [0-9]+\.[0-9]{3} ms \(using LAN coordinates\)"; }
peers_are() { # ASKED-AT VOTERS
	cmd "$1" operator raft list-peers | awk -v v="$2" \
	    'NR > 1 { n++; l += $4 == "leader"; v -= $5 == "true" } END { exit !(n == 3 && l == 1 && v == 0) }' ||
	    { cmd "$1" operator raft list-peers; return 1; }
}
synced() { # NODE: what its agent registered, each with how often
	cat "$T/$1/consul.log" "$T/$1/log/catalogd.log" 2>/dev/null |
	    sed -n 's/.*agent: Synced service: service=//p; s/.*catalogd: service \(.*\): synced$/\1/p' |
	    sort | uniq -c | awk '{ printf "%s%s %s", (NR > 1 ? ", " : ""), $2, $1 }'
}
syncs() { grep -hc 'ynced\|eregistered' "$T/$1/consul.log" "$T/$1/log/catalogd.log" 2>/dev/null; }
rows() { # every row and its index
	for p in /v1/catalog/nodes /v1/health/state/any /v1/catalog/service/web /v1/catalog/service/db \
	    /v1/catalog/service/cron /v1/catalog/service/api /v1/catalog/service/batch /v1/catalog/service/consul; do
		api "$VIEW" GET $p | jq -r '.[] | "\(.Node) \(.CheckID // .ServiceID // "") \(.Status // "") \(.CreateIndex) \(.ModifyIndex)"'
	done | sort
}
unchanged() { rows >"$T/rows.now"; diff "$T/rows.quiet" "$T/rows.now"; }

# ---- what goes on all the time ----

each_second() { # FILE COMMAND...: until there is that file
	local end=$T/$1
	shift
	while [ ! -e "$end" ]; do
		"$@"
		sleep 1
	done >/dev/null
}
# Of the TTL checks; no server is needed for that.
heartbeats() {
	[ -e "$T/no-cron" ] || api node4 PUT /v1/agent/check/pass/cron
	api node4 PUT /v1/agent/check/pass/beat
	api node5 PUT /v1/agent/check/pass/batch
}
renew() { [ ! -e "$T/renewed" ] || api node4 PUT "/v1/session/renew/$(cat "$T/renewed")"; }
# What is acknowledged is noted.
write() {
	i=$((i + 1))
	[ "$(api node4 PUT "/v1/kv/load/$i" "$i")" = true ] && echo "load/$i $i" >>"$T/acked"
}

net_up 5
: >"$T/windows"
# Output that changes is not to be sent while it should be quiet.
cat >"$T/node4/consul.json" <<'J'
{ "check_update_interval": "30m", "services": [
  { "name": "web", "port": 8080, "tags": [ "blue" ], "check":
    { "id": "web", "http": "http://localhost:8080/", "interval": "1s", "timeout": "5s" } },
  { "name": "cron", "port": 1, "check": { "id": "cron", "ttl": "30s", "status": "passing" } } ] }
J
cat >"$T/node5/consul.json" <<'J'
{ "check_update_interval": "30m", "services": [
  { "name": "web", "port": 8080, "check":
    { "id": "web", "http": "http://localhost:8080/", "interval": "1s", "timeout": "5s", "status": "passing" } },
  { "name": "db", "port": 5432, "tags": [ "main" ], "check":
    { "id": "db", "tcp": "localhost:8080", "interval": "1s", "timeout": "5s", "status": "passing" } } ] }
J

say "$SERVERS servers, $AGENTS agents"
for n in node4 node5; do python3_web $n; done
start node1; start node2; start node3
eventually "the servers have one leader" one_leader node1 node2 node3
L=$(awaited leader_of node1)			# is killed
O=$(others "$L" node1 node2 node3)
VIEW=${O%% *}				# nothing is done to it
F=$(others "$L" $O | awk '{ print $2 }')	# leaves and comes back
start node4; start node5
eventually "services from files pass" passing_are web node4 node5
check "registration by the API, with a check by HTTP" is '' api node4 PUT /v1/agent/service/register \
    '{"Name":"api","Port":80,"Check":{"CheckID":"api","HTTP":"http://localhost:8080/","Interval":"1s","Status":"passing"}}'
check "with one by TTL" is '' api node5 PUT /v1/agent/service/register \
    '{"Name":"batch","Port":2,"Check":{"CheckID":"batch","TTL":"30s","Status":"passing"}}'
check "a check of the node by the API" is '' api node4 PUT /v1/agent/check/register '{"ID":"beat","Name":"beat","TTL":"30s","Status":"passing"}'
each_second judged heartbeats &
each_second judged renew &
i=0
each_second written write &
WRITER=$!
for s in "web node4 node5" "cron node4" "db node5" "api node4" "batch node5"; do
	eventually "passing: $s" passing_are $s
done
for n in node4 node5; do eventually "$n has its health" check_is $n serfHealth passing; done
# The leader registers a node by what gossip knows; the node itself adds the rest.
for n in node1 node2 node3 node4 node5; do
	eventually "$n has registered itself" like '.Node.Meta | has("consul-network-segment")' api node4 GET "/v1/catalog/node/$n"
done
for n in node4 $VIEW; do
	(cd tests/interop && exec ip netns exec "$(ns $n)" python3 watch.py record "$T/seen.$n") 2>"$T/watch.$n" &
	disown
done
for s in "CHECK node4/web passing" "MEMBER node5 alive" "SERVICE node5/web [0-9]*"; do
	eventually "the watchers have begun: $s" saw "$s"
done

say "names, members, peers"
eventually "A of a service" dns_are web.service.consul 10.0.0.5 10.0.0.6
eventually "A of a tag" dns_are blue.web.service.consul 10.0.0.5
eventually "A of a node" dns_are "$L.node.consul" "$(ip_of "$L")"
for n in node4 $VIEW; do
	eventually "SRV, asked at $n" srv_is $n db.service.consul 5432 node5.node.dc1.consul.
	check "PTR, asked at $n" is "node5.node.dc1.consul." digq $n -x 10.0.0.6 +short
done
for n in node4 $VIEW; do eventually "members, asked at $n" members_are $n alive 5; done
for n in node4 $VIEW; do eventually "list-peers, asked at $n" peers_are $n 3; done

say "keys, transactions, queries, events, snapshots"
for n in node4 node5 "$VIEW" "$L"; do
	check "kv put at $n" is "Success! Data written to: from/$n" cmd $n kv put "from/$n" "of $n"
done
for n in node4 node5 "$VIEW" "$L"; do
	check "kv get at $n" is "of node5 of $L" sh -c "ip netns exec $(ns $n) curl -s '127.0.0.1:8500/v1/kv/from/node5?raw'; echo -n ' '; ip netns exec $(ns $n) curl -s '127.0.0.1:8500/v1/kv/from/$L?raw'"
done
check "kv get -keys" is "from/" cmd node4 kv get -keys -separator=/ fr
check "a transaction of keys, a node, a service and a check" like '(.Results | length) == 5 and .Errors == null' api node4 PUT /v1/txn \
    '[{"KV":{"Verb":"set","Key":"t/a","Value":"MQ=="}},{"KV":{"Verb":"cas","Key":"t/b","Value":"MQ==","Index":0}},
      {"Node":{"Verb":"set","Node":{"Node":"ext","Address":"10.0.0.99"}}},
      {"Service":{"Verb":"set","Node":"ext","Service":{"ID":"ext","Service":"ext","Port":9}}},
      {"Check":{"Verb":"set","Check":{"Node":"ext","CheckID":"ext","Name":"ext","Status":"passing","ServiceID":"ext"}}}]'
eventually "and what it made in DNS" dns_are ext.service.consul 10.0.0.99
check "one that fails, at the other agent, leaves nothing" like '.Errors[0].OpIndex == 1 and .Results == null' api node5 PUT /v1/txn \
    '[{"KV":{"Verb":"set","Key":"t/c","Value":"MQ=="}},{"KV":{"Verb":"check-index","Key":"t/a","Index":1}}]'
check "which a server confirms" is "" api "$VIEW" GET "/v1/kv/t/c"
Q=$(api node4 POST /v1/query '{"Name":"near","Service":{"Service":"web","Tags":["blue"],"OnlyPassing":true}}' | jq -r .ID)
for n in node5 $VIEW; do
	eventually "a prepared query by name at $n" like '[.Nodes[].Node.Node] == ["node4"]' api $n GET /v1/query/near/execute
	eventually "by its id at $n" like '[.Nodes[].Node.Node] == ["node4"]' api $n GET "/v1/query/$Q/execute"
done
check "event of an agent" sh -c "ip netns exec $(ns node4) $ACMD event -name=up payload | grep -q '^Event ID: '"
for n in node5 node4 $VIEW $L; do eventually "reaches $n" fired_is $n up payload; done
check "event of a server" sh -c "ip netns exec $(ns "$VIEW") $SCMD event -name=down -node=node5 other | grep -q '^Event ID: '"
eventually "reaches whom it is for" fired_is node5 down other
check "and only that" sh -c "ip netns exec $(ns node4) curl -s 127.0.0.1:8500/v1/event/list | jq -e 'all(.[]; .Name != \"down\")'"
check "snapshot by an agent" cmd node4 snapshot save "$T/agent.snap"
check "which a server's command reads" cmd "$VIEW" snapshot inspect "$T/agent.snap"

if [ "$SERVERS" = consul ]; then
	say "intentions, which are the servers' alone"
	intentions() { api "$1" GET /v1/connect/intentions; }
	same_intentions() { [ "$(intentions node4)" = "$(intentions "$VIEW")" ] && intentions node4 | jq -e 'length == 1'; }
	check "an agent passes one on" like '.ID' api node4 POST /v1/connect/intentions '{"SourceName":"a","DestinationName":"b","Action":"deny"}'
	check "shows what the servers have" same_intentions
	check "asks them what may be" like '.Allowed == false' api node5 GET '/v1/connect/intentions/check?source=a&destination=b'
	id=$(intentions node5 | jq -r '.[0].ID')
	for path in "$id" 'match?by=destination&name=b&name=c'; do
		check "shows it as they do at ${path/$id/its ID}" is "$(api "$VIEW" GET "/v1/connect/intentions/$path")" \
		    api node4 GET "/v1/connect/intentions/$path"
	done
	check "and has it deleted" is true api node5 DELETE "/v1/connect/intentions/$id"
fi

say "checks and maintenance"
kill_wait "$(cat "$T/node4/web.pid")"
eventually "HTTP: critical" check_is node4 web critical
eventually "the API's, too" check_is node4 api critical
eventually "not in DNS any more" dns_are web.service.consul 10.0.0.6
for s in node4/web node4/api; do eventually "which was seen: $s" saw "CHECK $s critical"; done
python3_web node4
eventually "and back" check_is node4 web passing
eventually "in DNS" dns_are web.service.consul 10.0.0.5 10.0.0.6
kill_wait "$(cat "$T/node5/web.pid")"
eventually "TCP: critical" check_is node5 db critical
eventually "HTTP, too" check_is node5 web critical
for s in node5/db node5/web; do eventually "which was seen: $s" saw "CHECK $s critical"; done
python3_web node5
eventually "and back" check_is node5 db passing
for s in node5/db node5/web; do eventually "which was seen: $s" saw "CHECK $s passing"; done
touch "$T/no-cron"
check "maintenance of a service" cmd node4 maint -enable -service=web -reason=paint
eventually "in the catalog" check_is node4 _service_maintenance:web critical
eventually "which was seen" saw "CHECK node4/_service_maintenance:web critical"
eventually "in DNS" dns_are web.service.consul 10.0.0.6
check "its end" cmd node4 maint -disable -service=web
eventually "in DNS" dns_are web.service.consul 10.0.0.5 10.0.0.6
check "maintenance of a node" cmd node5 maint -enable -reason=move
eventually "in the catalog" check_is node5 _node_maintenance critical
eventually "which was seen" saw "CHECK node5/_node_maintenance critical"
eventually "in DNS" dns_are db.service.consul
check "its end" cmd node5 maint -disable
eventually "in DNS" dns_are db.service.consul 10.0.0.6
eventually "TTL: critical" check_is node4 cron critical
eventually "which was seen" saw "CHECK node4/cron critical"
rm "$T/no-cron"
eventually "and back" check_is node4 cron passing

say "locks; the leader is killed"
ONE=$(session node4 '{"Name":"one","LockDelay":"0s"}')
TWO=$(session node4 '{"Name":"two","TTL":"20s","LockDelay":"20s"}')
FIVE=$(session node5 '{"Name":"five","LockDelay":"0s"}')
check "lock" is true api node4 PUT "/v1/kv/lk/one?acquire=$ONE" a
check "lock of a session with TTL" is true api node4 PUT "/v1/kv/lk/two?acquire=$TWO" b
check "lock of the other agent" is true api node5 PUT "/v1/kv/lk/five?acquire=$FIVE" c
echo "$TWO" >"$T/renewed"
# Or it would be removed, and gone before all have looked.
check "dead servers stay" cmd "$VIEW" operator autopilot set-config -cleanup-dead-servers=false
explained 30
kill9 "$L"
eventually "another leads" one_leader $O
eventually "the lock is still held" holder_is lk/one "$ONE"
eventually "not by another" is false api node5 PUT "/v1/kv/lk/one?acquire=$FIVE" x
check "it is released through the new leader" is true api node4 PUT "/v1/kv/lk/one?release=$ONE" a
check "and taken by the other" is true api node5 PUT "/v1/kv/lk/one?acquire=$FIVE" x
eventually "kv put" is "Success! Data written to: after/kill" cmd node5 kv put after/kill 1
eventually "the dead one is critical" check_is "$L" serfHealth critical
eventually "as who waits for it sees" saw "CHECK $L/serfHealth critical"
for n in node4 $VIEW; do eventually "and failed, as $n has it" members_are $n "$L failed" 1; done
eventually "which was seen" saw "MEMBER $L failed"
start "$L"
eventually "restarted, it is one of them again" one_leader node1 node2 node3
eventually "passing" check_is "$L" serfHealth passing
eventually "with a vote" peers_are node4 3
eventually "with what it missed" is 1 sh -c "ip netns exec $(ns "$L") curl -s '127.0.0.1:8500/v1/kv/after/kill?raw&stale'"
check "renewed, the session still has its lock" holder_is lk/two "$TWO"

say "an agent is killed"
explained 30
kill9 node5
eventually "it is critical" check_is node5 serfHealth critical
eventually "as who waits for it sees" saw "CHECK node5/serfHealth critical"
eventually "out of DNS" dns_are web.service.consul 10.0.0.5
eventually "its locks are free" omits "$FIVE" on node4 curl -sf '127.0.0.1:8500/v1/kv/lk/?recurse'
check "its session has ended" is "[]" api node4 GET "/v1/session/info/$FIVE"
eventually "as failed it was seen" saw "MEMBER node5 failed"
start node5
eventually "restarted, it passes" check_is node5 serfHealth passing
eventually "in DNS" dns_are web.service.consul 10.0.0.5 10.0.0.6
eventually "with what the API registered" passing_are batch node5
for s in "MEMBER node5 alive" "CHECK node5/serfHealth passing" "CHECK node5/batch passing"; do
	eventually "which was seen: $s" saw "$s"
done

ONE2=$(session node5 '{"Name":"one"}')
rm "$T/renewed"
LAPSED=$(date +%s)
check "it is renewed a last time" like '.[0].ID' api node4 PUT "/v1/session/renew/$TWO"
eventually "not renewed, the session with the TTL ends" holder_is lk/two nobody
check "in not less than its time" test $(($(date +%s) - LAPSED)) -ge 19
check "its lock has a delay" is false api node5 PUT "/v1/kv/lk/two?acquire=$ONE2" d
eventually "and is free after it" is true api node5 PUT "/v1/kv/lk/two?acquire=$ONE2" d

say "an agent and a server leave, and come back"
leaves node5 "leave of an agent"
eventually "out of the catalog" like 'all(.Node != "node5")' http node4 /v1/catalog/nodes
eventually "out of DNS" dns_are db.service.consul
for n in node4 $VIEW; do eventually "left, as $n has it" members_are $n "node5 left" 1; done
for s in "MEMBER node5 left" "CHECK node5/serfHealth gone" "SERVICE node5/web gone" "NODE node5 gone"; do eventually "which was seen: $s" saw "$s"; done
start node5
for s in "web node4 node5" "db node5" "batch node5"; do eventually "back: passing: $s" passing_are $s; done
leaves "$F" "leave of a server"
eventually "the others have a leader" one_leader "$VIEW" "$L"
eventually "out of the catalog" like "all(.Node != \"$F\")" http node4 /v1/catalog/nodes
for s in "MEMBER $F left" "CHECK $F/serfHealth gone" "SERVICE $F/consul gone" "NODE $F gone"; do eventually "which was seen: $s" saw "$s"; done
start "$F"
eventually "back, it is one of them" one_leader node1 node2 node3
eventually "with a vote" peers_are node4 3
eventually "passing" check_is "$F" serfHealth passing
for n in node5 "$F"; do
	eventually "$n has registered itself again" like '.Node.Meta | has("consul-network-segment")' api node4 GET "/v1/catalog/node/$n"
done

say "quiet, for $QUIET_S s"
for n in node1 node2 node3 node4 node5; do eventually "coordinate of $n" has_coordinate $n; done
check "rtt of agents" tells_rtt node4 node4 node5
check "rtt, asked at a server" tells_rtt "$VIEW" "$VIEW" node4
rows >"$T/rows.quiet"
for n in node4 node5; do syncs $n >"$T/syncs.$n"; done
always "$QUIET_S" "no row changes" unchanged
for n in node4 node5; do check "$n registered nothing" is "$(cat "$T/syncs.$n")" syncs $n; done
check "the quiet rows are all there" sh -c "test \$(wc -l <$T/rows.quiet) -ge 23 || { cat $T/rows.quiet; false; }"
touch "$T/written"
wait "$WRITER"
api node4 GET '/v1/kv/load?recurse' | jq -r '.[] | "\(.Key) \(.Value | @base64d)"' | sort >"$T/have"
say "$(wc -l <"$T/acked") writes were acknowledged"
check "every one is there" sh -c "test -s $T/acked && test \$(sort $T/acked | comm -23 - $T/have | wc -l) -eq 0"

say "what was seen all the while"
F_FAILED=$(took_for_failure "$F" 0)
NODE5_FAILED=$(took_for_failure node5 1)
say "leaves that one of Consul's took for a failure first: $F: $F_FAILED, node5: $NODE5_FAILED"
# 1 2: changed once.  A check known to an agent before its restart may show the
# agent's first state, until it has been run.
expected() { # VIEWER
	cat <<E
MEMBER $L alive failed alive
MEMBER $F alive (leaving )?$(perhaps failed $F_FAILED $(kind_of "$1"))left alive
MEMBER node5 alive failed alive (leaving )?$(perhaps failed $NODE5_FAILED $(kind_of "$1"))left alive
MEMBER node* alive
CHECK $L/serfHealth passing critical passing
CHECK $F/serfHealth passing $(perhaps critical $F_FAILED $SERVERS)gone passing
CHECK node5/serfHealth passing critical passing $(perhaps critical $NODE5_FAILED $SERVERS)gone passing
CHECK node*/serfHealth passing
CHECK node4/web passing critical passing
CHECK node4/cron passing critical passing
CHECK node4/api passing critical passing
CHECK node4/beat passing
CHECK node5/web passing critical passing gone $(if_late node5 '(passing gone )?')passing
CHECK node5/db passing critical passing gone $(if_late node5 '(passing gone )?')passing
CHECK node5/batch passing( critical passing)? gone $(if_late node5 '(passing gone )?')(critical )?passing
CHECK node4/_service_maintenance:web critical gone
CHECK node5/_node_maintenance critical gone
CHECK ext/ext passing
NODE $F 1 (gone 2( 3)?$(if_late "$F" '|(gone )?2 gone 3( 4)?'))
NODE node5 1 (gone 2( 3)?$(if_late node5 '|(gone )?2 gone 3( 4)?'))
NODE * 1
SERVICE $F/consul 1 gone 2
SERVICE node5/* 1 (gone 2$(if_late node5 '|(gone )?2 gone 3'))
SERVICE * 1
E
}
judge() { expected "$1" | python3 tests/interop/watch.py judge "$T/seen.$1"; }
for n in node4 $VIEW; do
	check "nothing but what the schedule explains, at $n" judge "$n"
done
touch "$T/judged"

check "node4 registered each service once" is "api 1, cron 1, web 1" synced node4
# After a kill Consul's agent may run its checks before it has heard of a server,
# and then registers all it has without looking first.  After a leave it can do that too.
# Its comparison then follows at once, as a stale read that may miss those registrations.
AGAIN="($AGAIN$(if_late node5 '|5'))"
check "node5 did, and when it came back" sh -c "echo '$(synced node5)' | grep -Eqx 'batch $AGAIN, db $AGAIN, web $AGAIN' || { echo '$(synced node5)'; false; }"

say "logs"
# When, what, why.
cat >"$T/allowed" <<'E'
window	No known Consul servers	an agent that was just started has not met one
window	No cluster leader	there is none until the others have elected one, or the one that was asked is leaving
window	no cluster leader; entering degraded mode	the same
window	rpc error making call: (EOF|stream closed|session shutdown)	what was asked of the one that was killed, or passed on to it; a write is not sent twice
window	failed to get conn: (dial tcp .*connection refused|rpc error: lead thread)	the one that was killed, until another leads
window	broken pipe|write: connection reset by peer	what Consul's agents still wrote to the one that was killed
window	agent.server.raft: .*(connection refused|broken pipe|reset by peer|EOF)	Consul's servers, about the one that is down
window	agent.server.raft: failed to (heartbeat|appendEntries) to	the same
window	agent.server.raft: peer has newer term, stopping replication	a Consul server that comes back after it left
window	agent.server.rpc: multiplex conn accept failed: .*(reset by peer|EOF)	Consul's servers, about calls of the one that was killed
window	memberlist: .*use of closed network connection	a Consul server that leaves
window	memberlist: .*(connection refused|reset by peer|EOF|i/o timeout)	Consul's agents, about the one that is down
window	dnsd: .*catalogd is down	of the suite that was killed, or stops, catalogd was the first to go
window	(leadership lost while committing log|node is not the leader)	a Consul leader that leaves, or that others have replaced
window	raft: no connection to server	disco's servers, about the one that is down
window	cannot send the network coordinate	there is no leader
window	anti-entropy: failed to sync remote state: rpc error	the same
window	rpcd: server .*: cannot connect: .*connection (refused|reset by peer)	the one that was killed, until gossip knows
window	rpcd: server .* (does not respond|has no leader); using server	the one that was killed or is leaving
window	suspect -> failed	the one that was killed
window	lost the link to discod; stopping	the children of the one that was killed, if they live to see it
window	refuted	by the one that came back: what the others still said of it
always	anti-entropy sync of federation state: .*(context canceled|not the leader|leadership lost)	Consul's servers among themselves; agents have no part in it
always	critical: TTL expired	the schedule stops its heartbeat
E
# On busy processors agents miss each other's pings, too.  One that stops answering
# fails for the others, and that is judged above.
case $SERVERS in disco) names='[45]' ;; consul) names='[123]' ;; esac
printf 'always\tmemberlist: Failed fallback ping: .*:8301: i/o timeout\tone that waited for a processor\n' >>"$T/allowed"
printf 'always\tgossipd: member node%s: answers by TCP but not by UDP\tthe same, as disco sees it\n' "$names" >>"$T/allowed"
# Where processors are busy, servers also elect a leader when the schedule does
# not make them, and the same errors are explained.
case $SERVERS in disco) f=log/catalogd.log ;; consul) f=consul.log ;; esac
python3 tests/interop/watch.py elections "$T/node1/$f" "$T/node2/$f" "$T/node3/$f" >>"$T/windows"
for n in node1 node2 node3 node4 node5; do
	for f in "$T/$n/consul.log" "$T/$n"/log/*.log; do
		[ -s "$f" ] || continue
		check "no error in $n's ${f##*/} that nothing explains" python3 tests/interop/watch.py errors "$f" "$T/windows" "$T/allowed"
	done
done
