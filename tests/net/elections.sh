# For tests of several servers that are not about elections.  A busy machine can
# depose a leader at any time.  Sourced after tests/lib.sh.

# rare_elections NODE...: configures the longest election timeout.
rare_elections() {
	local n
	for n; do echo '{ "performance": { "raft_multiplier": 10 } }' >"$T/$n/consul.json"; done
}

# past_elections COMMAND...: runs the command again if it reports that an election
# interrupted it.  Any other result is final.  The command must be idempotent.
past_elections() {
	local end=$((SECONDS + HANGS_S)) out status
	while :; do
		out=$("$@" 2>&1)
		status=$?
		case $out in *'leadership lost'* | *'No cluster leader'*) ;; *) break ;; esac
		[ "$SECONDS" -lt "$end" ] || break
		sleep 0.1
	done
	printf '%s\n' "$out"
	return "$status"
}

# writes NODE KEY VALUE: is the write acknowledged?  VALUE is text or @FILE.
writes() { is true past_elections api "$1" PUT "/v1/kv/$2" "$3"; }
