# shellcheck shell=bash
# What the tests of "discoctl doctor" share.  Source it after tests/lib.sh.

# findings NODE [OPTION...]: prints doctor's report as JSON, whatever it finds.
findings() {
	local n=$1
	shift
	ctl "$n" doctor -format=json "$@" || [ $? -lt 3 ]
}
# first_finding NODE KIND [TEXT [OPTION...]]: is the first finding of this kind,
# and does one of its fields contain the text?
first_finding() {
	local report
	report=$(findings "$1" "${@:4}") || return 1
	jq -e --arg kind "$2" --arg text "${3:-}" \
	    '.Conditions[0] | .Kind == $kind and any(.[]; contains($text))' <<<"$report" >/dev/null ||
	    { jq -c '.Conditions[], .NotChecked[]' <<<"$report"; return 1; }
}
# no_findings NODE [OPTION...]: has doctor checked all servers and found nothing?
no_findings() {
	like '.Conditions == [] and all(.NotChecked[]; .Check == "backups")' findings "$@"
}
# has_finding NODE KIND [TEXT]: the same as first_finding, for any finding.
has_finding() {
	like "any(.Conditions[]; .Kind == \"$2\" and any(.[]; contains(\"${3:-}\")))" findings "$1"
}
# network_is_healthy NODE: is there a leader, and no finding except about disks?  A
# dozen agents can really overload the disk of a test machine.
network_is_healthy() {
	has_leader "$1" && like '.Conditions | all(.Kind | startswith("disk-"))' findings "$1"
}
# quick_probes NODE...: shortens the probe interval, on which many delays depend.
# The multiplier keeps the time until a member counts as failed near its default.
quick_probes() {
	local n
	for n; do
		echo '{ "gossip_lan": { "probe_interval": "300ms", "probe_timeout": "150ms",
		    "suspicion_mult": 12 } }' >"$T/$n/consul.json"
	done
}
