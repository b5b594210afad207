# What agents answer about what they have stored, for a test to compare.  Sourced
# after tests/lib.sh.

ROOT=11111111-1111-4111-8111-111111111111	# may do all where there is access control

# answers FILE: asks what standard input has, a "NODE PATH" a line, and writes an
# object of the answers.  Another start changes some indexes, for agents write
# their rows again: these are left out, and hashes over them.  So is the datacenter
# of an agent's services, which is not stored and which older versions omit.
answers() {
	local n path
	while read -r n path; do
		[ -n "$n" ] || continue
		echo "\"$n $path\""
		http "$n" "$path" </dev/null || return 1
	done | jq -nS '
	    def stable: del(.. | objects | .CreateIndex, .ModifyIndex, .ContentHash);
	    # Version 0.5 added the read-only policy, and secrets in the token list.
	    def released($asked): if $asked | test("/acl/tokens") then map(del(.SecretID))
		elif $asked | test("/acl/policies") then map(select(.Name != "builtin/global-read-only"))
		else . end;
	    def sorted: if type == "array" then sort_by(tostring) else . end;
	    [inputs] | [range(0; length; 2) as $i | .[$i] as $asked | .[$i + 1]
		| if $asked | test("/v1/kv/") then . else stable end | released($asked)
		| if $asked | test("/v1/agent/services") then del(.[].Datacenter) else . end
		| { ($asked): sorted }] | add' >"$1"
}

# answers_are FILE: is everything answered again as it is there?
# The files were written by jq 1.6, which rounds large numbers.
answers_are() {
	local rounded='(.. | numbers) += 0'
	jq -r 'keys[]' "$1" | answers "$T/answers" && jq -S "$rounded" "$1" >"$T/expected" &&
	    jq -S "$rounded" "$T/answers" | diff "$T/expected" -
}

# has_probed NODE ID: has that server run the network check of the shared instance?
has_probed() {
	like "any(.ServiceID == \"$2\" and (.Output | test(\"10.0.0.3:1: .*checked by $1\")))" \
	    http "$1" /v1/health/checks/shop
}

# In an archive with a journal, node1 has reserved these ports for services that are gone.
JOURNALED_PORTS="18090 18091"
CLAIMS=$T/node1/data/catalog/sidecar-claims

# has_reserved PORT: does node1's record of claims, without its journal, reserve that port?
has_reserved() { jq -e "any(.Ports.Claimants[].Uses[]?; .Address == \"127.0.0.1:$1\" and .Reserved)" "$CLAIMS"; }
