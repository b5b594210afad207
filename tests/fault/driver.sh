# shellcheck shell=bash
# Lets a Python program drive a cluster test; driver.py is its side.  Sourced after tests/lib.sh.

# drive PROGRAM [ARGUMENT...]: runs the program, and ends the script.  The program writes
# one command per line, with tabs between the words, and waits for an empty line.
drive() {
	local commands replies words
	export BIN HANGS_S SEED=${SEED:-1} T TAG
	mkfifo "$T/commands" "$T/replies"
	# The clean-up kills whatever runs on the switch.
	on sw python3 -B "$@" >"$T/commands" <"$T/replies" &
	exec {commands}<"$T/commands" {replies}>"$T/replies"
	while IFS=$'\t' read -r -u "$commands" -a words; do
		"${words[@]}" {commands}<&- {replies}>&-
		echo >&"$replies"
	done
	fail "the driver runs to its end"
	finish
}
