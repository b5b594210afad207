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
