# A drained client leaves and joins again, and none of its instances is healthy in between.
# Sourced by bash, after tests/lib.sh.  The caller defines start_server, which starts node1.

export CONSUL_HTTP_TOKEN=00000000-0000-4000-8000-000000000001
SERVICES=40

as() { # TOKEN NODE METHOD PATH [BODY]
	on "$2" curl -sS --fail-with-body -m "$HANGS_S" -X "$3" -H "X-Consul-Token: $1" \
	    ${5:+--data-binary "$5"} "http://127.0.0.1:8500/v1/$4"
}
admin() { as "$CONSUL_HTTP_TOKEN" node1 "$@"; }
new_token() { # NAME RULES
	admin PUT acl/policy "$(jq -n --arg name "$1" --arg rules "$2" '{ Name: $name, Rules: $rules }')" >/dev/null &&
	    admin PUT acl/token "{ \"Policies\": [ { \"Name\": \"$1\" } ] }" | jq -er .SecretID
}
delete_token() { admin DELETE "acl/token/$(as "$1" node1 GET acl/token/self | jq -er .AccessorID)"; }
complete() { like ".Services | length == $SERVICES" admin GET catalog/node/node2; }
has_check() { like "any(.CheckID == \"$1\" and .Status == \"critical\")" admin GET health/node/node2; }

# came_first CHECK PREFIX: is the check as old as every service whose ID starts like that?
came_first() {
	local index
	index=$(admin GET health/node/node2 | jq -e ".[] | select(.CheckID == \"$1\").CreateIndex") &&
	    like "[.Services[] | select(.ID | startswith(\"$2\")).CreateIndex] | length > 0 and min >= $index" \
	    admin GET catalog/node/node2
}

rejoin() {
	local pid
	pid=$(pid_of node2)
	check "the client leaves" ctl node2 leave
	wait_stopped "$pid"
	eventually "the catalog loses it" is null admin GET catalog/node/node2 || finish
	client node2 || finish
	eventually "it returns with its services" complete || finish
}

net_up 2
jq -n '{ primary_datacenter: "dc1", acl: { enabled: true, default_policy: "deny",
    tokens: { master: env.CONSUL_HTTP_TOKEN, agent: env.CONSUL_HTTP_TOKEN } } }' >"$T/node1/consul.json"
start_server || finish
eventually "the server has ACLs" admin GET acl/token/self || finish
NODE='node "node2" { policy = "write" }' WEB='service_prefix "web" { policy = "write" }'
agent_token=$(awaited new_token agent "$NODE") && web=$(new_token web "$WEB") &&
    monitor=$(new_token monitor "$NODE $WEB") && operator=$(new_token operator "$NODE $WEB") ||
    { fail "the tokens are created"; finish; }
jq -n --arg agent "$agent_token" --arg web "$web" "{ primary_datacenter: \"dc1\",
    acl: { enabled: true, default_policy: \"deny\", tokens: { agent: \$agent } },
    services: [ range($SERVICES) | { name: \"web\(. + 10)\", port: (1000 + .), token: \$web } ] }" >"$T/node2/consul.json"
client node2 || finish
eventually "the client registers its services" complete || finish

say "single services"
check "an operator drains one" as "$operator" node2 PUT "agent/service/maintenance/web10?enable=true"
check "another token adds a failing check to one" as "$monitor" node2 PUT agent/check/register \
    '{ "Name": "probe", "ServiceID": "web11", "TTL": "1h" }'
rejoin
eventually "the maintenance is back" has_check _service_maintenance:web10
check "and its service did not come earlier" came_first _service_maintenance:web10 web10
eventually "the check is back" has_check probe
check "and its service did not come earlier" came_first probe web11

say "a check whose own token has ended"
short_lived=$(new_token short-lived "$WEB")
check "that token adds a check" as "$short_lived" node2 PUT agent/check/register \
    '{ "Name": "orphan", "ServiceID": "web12", "TTL": "1h" }'
check "it fails" as "$short_lived" node2 PUT agent/check/fail/orphan
check "the token is deleted" delete_token "$short_lived"
rejoin
eventually "the check is back" has_check orphan
check "and its service did not come earlier" came_first orphan web12
check "the check passes" as "$web" node2 PUT agent/check/pass/orphan
eventually "and so does its instance" like 'length == 1' admin GET 'health/service/web12?passing'

say "the whole node, after the operator's token has ended"
check "the operator drains it" as "$operator" node2 PUT "agent/maintenance?enable=true"
check "it gets a failing check" as "$monitor" node2 PUT agent/check/register '{ "Name": "disk", "TTL": "1h" }'
check "the token is deleted" delete_token "$operator"
rejoin
for id in _node_maintenance disk; do
	within 30 "$id is back" has_check $id
	check "and no service came earlier" came_first $id web
done
within 30 "the maintenance of the service is back too" has_check _service_maintenance:web10
finish
