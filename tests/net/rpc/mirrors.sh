# Runs the steps of mirrors.py.  Sourced after tests/lib.sh, by bash.

TOKEN=

steps() { # CLIENT SERVER STEP...
	local client=$1 server=$2
	shift 2
	on "$client" python3 -B tests/net/rpc/mirrors.py "$(ip_of "$server")" "$TOKEN" "$@" >"$T/out" 2>&1 ||
	    { fail "these steps run to their end: $*"; tail -n 5 "$T/out" | sed 's/^/#   /'; }
	said "$T/out"
}

# mirrors_are NODE EXPRESSION: is it true for the number of live mirrors?
mirrors_are() {
	like "[.Gauges[] | select(.Name | endswith(\"stream.mirrors\")) | .Value] | length == 1 and (.[0] $2)" \
	    http "$1" "/v1/agent/metrics?token=$TOKEN"
}
