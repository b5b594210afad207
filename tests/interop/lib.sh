# What the tests with real Consul share.  Sourced after tests/lib.sh, by bash.

[ -n "${CONSUL:-}" ] && [ -x "$CONSUL" ] || skip_all "CONSUL= does not name a Consul 1.8.7"

# consul_agent NODE ARGS...: in the background; its pid in CONSULPID.  Whom it is to
# join may not listen yet, and Consul's next try would be half a minute later.
consul_agent() {
	local n=$1
	shift
	run_on "$n" consul.log "$CONSUL" agent -node "$n" -advertise "$(ip_of "$n")" -bind "$(ip_of "$n")" \
	    -data-dir "$T/$n/consul-data" -config-file "$T/$n/consul.json" \
	    -retry-interval 1s -retry-interval-wan 1s "$@"
	CONSULPID=$!
}
# patient_consul NODE ARGS...: a Consul agent whose log is checked for errors.  By
# default it logs one whenever a member takes a second to respond to a probe.
patient_consul() { consul_agent "$@" -hcl 'gossip_lan { probe_interval = "5s" probe_timeout = "3s" }'; }
# established NODE: has the leader applied its log and set up ACLs and the CA?  Consul
# names a leader, and serves default reads, before that.
established() { on "$1" curl -sSf -m 30 -o /dev/null 'http://127.0.0.1:8500/v1/catalog/nodes?consistent'; }
catalog_has() { # NODE SERVICE PASSING
	http "$1" "/v1/health/service/$2?passing" | jq -e "length == $3"
}
# quiet_log LOG: has Consul written to it, but no error except while it waited for a server?
quiet_log() {
	[ -s "$1" ] || { echo "$1 is missing or empty"; return 1; }
	omits '\[(ERROR|ERR)\]' grep -v 'no known servers\|No known Consul servers\|No cluster leader' "$1"
}
