# shellcheck shell=bash
# The invariant of the tests named unrequested-*: an event that the agent causes itself
# changes nothing that a user has set, and applies no edit.  Source it after tests/cluster.sh.
# Each host reads the directory $T/NODE/conf.d, and $ADMIN is a management token.

SEED=${SEED:-1}
RANDOM=$SEED
say "seed $SEED"
SECRET=22222222-2222-4222-8222-222222222222

write() { cat >"$1.new" && mv "$1.new" "$1"; } # FILE

# write_files NODE: writes the files that the agent is meant to read.
write_files() {
	local d=$T/$1/conf.d
	mkdir -p "$d"
	rm -f "$d/staged.json" "$d/mistyped.json"
	jq -n --arg token "${ADMIN:-}" '{ ttl: "1h", status: "passing" } as $ttl | {
	    services: [ (range(8) | { name: "spare\(.)", port: 80, checks: [$ttl, $ttl] }),
	        { name: "kept" }, { name: "withdrawn", check: $ttl }, { name: "replaced", port: 80, check: $ttl },
	        { name: "tagged", tags: ["replica"], enable_tag_override: true },
	        { name: "templated", address: "{{ GetInterfaceIP \"eth0\" }}" } | . + { $token } ],
	    checks: [ { name: "of-node" }, { name: "of-node-withdrawn" },
	        { name: "of-withdrawn", service_id: "withdrawn" } | . + $ttl + { $token } ] }' | write "$d/services.json"
	echo "{ \"service\": { \"name\": \"deleted\", \"token\": \"${ADMIN:-}\" } }" | write "$d/deleted.json"
	echo "{ \"node_meta\": { \"edit\": \"loaded\" },
	    \"acl\": { \"tokens\": { \"agent_master_file\": \"$T/$1/secret\" } } }" | write "$d/keys.json"
	echo $SECRET | write "$T/$1/secret"
}

# edit_files NODE: leaves unfinished edits.
edit_files() {
	local d=$T/$1/conf.d
	echo '{ "service": { "name": "staged" } }' | write "$d/staged.json"
	sed s/loaded/staged/ "$d/keys.json" | write "$d/keys.json"
	rm -f "$d/deleted.json"
}
# break_files NODE: adds a mistyped file, deletes a secret, and fails a reload.
break_files() {
	echo '{ "service": ' | write "$T/$1/conf.d/mistyped.json"
	rm -f "$T/$1/secret"
	check "$1: a reload fails" fails_with mistyped.json admin "$1" reload
}

change() { as_admin "$1" PUT "/v1/agent/$2" "${3:-}"; } # NODE PATH [BODY]
has_tag() { like ".tagged.Tags == [\"$2\"]" as_admin "$1" GET /v1/agent/services; } # NODE TAG
# The agent takes the catalog's tags in a full sync, which a token or a new service causes.
promote() { # NODE
	as_admin "$1" PUT /v1/catalog/register "$(as_admin "$1" GET "/v1/catalog/node/$1" |
	    jq -e '{ Node: .Node.Node, SkipNodeUpdate: true, Service: (.Services.tagged | .Tags = ["primary"]) }')" &&
	    { [ -n "${OPEN:-}" ] || change "$1" token/default "{ \"Token\": \"$ADMIN\" }"; } && has_tag "$1" primary
}

# make_changes NODE: sets one state of each kind through the API.
make_changes() {
	change "$1" service/deregister/withdrawn &&
	    change "$1" check/deregister/of-node-withdrawn &&
	    change "$1" service/register '{ "Name": "replaced", "Port": 81 }' &&
	    change "$1" service/register '{ "Name": "added", "Check": { "TTL": "1h" } }' &&
	    change "$1" check/register '{ "ID": "service:spare0:2", "Name": "moved", "TTL": "1h", "Status": "passing" }' &&
	    change "$1" check/update/service:added '{ "Status": "warning", "Output": "set" }' &&
	    change "$1" check/update/of-node '{ "Status": "warning", "Output": "set" }' &&
	    change "$1" 'service/maintenance/replaced?enable=true&reason=repair'
}

# random_change NODE: changes one of the spare services.  Its object may be gone already.
random_change() {
	local name=spare$((RANDOM % 8)) ttl='"TTL": "1h", "Status": "passing"'
	case $((RANDOM % 5)) in
	0) change "$1" "service/deregister/$name" ;;
	1) change "$1" "check/deregister/service:$name:1" ;;
	2) change "$1" service/register "{ \"Name\": \"$name\", \"Port\": $RANDOM }" ;;
	3) change "$1" 'service/register?replace-existing-checks=true' "{ \"Name\": \"$name\", \"Check\": { $ttl } }" ;;
	4) change "$1" check/register "{ \"ID\": \"service:$name:2\", \"Name\": \"moved\", $ttl }" ;;
	esac >/dev/null 2>&1 || say "$1: $name has no such object"
}

# A test adds states by defining this again.
more_state() { :; }
# state NODE: prints what a user can see, or fails if the agent does not respond.
state() {
	local all
	all=$(on "$1" curl -sSf --fail-early -m 30 -H "X-Consul-Token: $ADMIN" \
	    http://127.0.0.1:8500/v1/{agent/services,agent/checks,agent/self,"catalog/node/$1"}) || return
	jq -sr '(.[0][] | "service \(.ID) \(.Port) \(.Tags)"),
	    (.[1][] | "check \(.CheckID) \(.Name)" + if .Type == "tcp" or .Type == "alias" then "" else " \(.Status) \(.Output)" end),
	    "meta \(.[2].Meta.edit)", "catalog \(.[3].Services.tagged.Tags) \(.[3].Services.withdrawn)"' <<<"$all"
	echo "default token $(on "$1" curl -s -m 30 -o /dev/null -w '%{http_code}' http://127.0.0.1:8500/v1/kv/absent)"
	echo "dns $(digq "$1" kept.service.consul +noall +comments | grep -o 'status: [A-Z]*')"
	admin "$1" doctor -format=json | jq -r --arg node "$1" \
	    '.Conditions[] | select(.Node == $node and (.Kind | startswith("reload-"))) | "doctor \(.Kind)"'
	more_state "$1"
}
remember() { state "$1" >"$T/$1/state"; } # NODE
unchanged() { state "$1" >"$T/$1/state.now" && diff "$T/$1/state" "$T/$1/state.now"; } # NODE
shows() { remember "$1" && grep -qx -e "$2" "$T/$1/state"; } # NODE LINE

# prepare NODE: loads the first files, and makes the changes.
prepare() {
	write_files "$1"
	eventually "$1 reloads" admin "$1" reload
	eventually "$1 has the services of its files" like '.Services | has("withdrawn") and has("tagged")' \
	    as_admin "$1" GET "/v1/catalog/node/$1"
	check "$1 takes the API's changes" make_changes "$1"
	[ -n "${OPEN:-}" ] || eventually "$1 takes the catalog's tags" promote "$1"
	eventually "$1 has synchronized" shows "$1" 'catalog .* null'
	eventually "$1 resolves names" shows "$1" 'dns status: NOERROR'
}

# survives NODE EVENT...: the event is a command that returns once it has had its effect.
survives() {
	random_change "$1"
	awaited remember "$1" >/dev/null
	"${@:2}"
	eventually "$1: nothing has changed after: ${*:2}" unchanged "$1" || finish
}

# certificate NODE: prints the serial number of the certificate that HTTPS uses.
certificate() { on "$1" openssl s_client -connect 127.0.0.1:8501 </dev/null 2>/dev/null | openssl x509 -noout -serial; }
has_other_certificate() { differ "$2" "$(certificate "$1")"; } # NODE SERIAL
# renewal NODE [COMMAND...]: runs the command, and waits for a new certificate.
renewal() {
	local old
	old=$(awaited certificate "$1")
	[ $# -eq 1 ] || check "${*:2}" "${@:2}"
	eventually "$1 uses a new certificate" has_other_certificate "$1" "$old"
}
