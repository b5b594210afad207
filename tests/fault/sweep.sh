# shellcheck shell=bash
# Shared by the tests that crash a host at every step of a cluster command.  Each defines
# "sweep NODE ...", which prints a line that begins with "the host crashes" for each attempt.

cluster() { ctl "$1" cluster "$2" -run-dir="$T/$1/run" "${@:3}"; }
is_traced() { grep -q '^TracerPid:.[1-9]' "/proc/$1/status"; }

declare -A sweeps
start_sweep() { sweep "$@" >"$T/$1.sweep" 2>&1 & sweeps[$1]=$!; }
check_sweep() { # NODE WHAT
	if wait "${sweeps[$1]}"; then
		pass "$2"
		say "$(grep -c '^the host crashes' "$T/$1.sweep") crashes"
	else
		fail "$2"
		# CI's summary has only the first lines, so they must belong to the last crash.
		tac "$T/$1.sweep" | sed '/^$/d; s/^/#   /; /the host crashes/q' | tac
	fi
}
