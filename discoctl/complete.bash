# shellcheck shell=bash
# Completion of discoctl for bash.  The program computes the candidates from
# COMP_LINE.  If there are none, bash completes file names.

_discoctl() {
	local line=${COMP_LINE:0:COMP_POINT}
	mapfile -t COMPREPLY < <(COMP_LINE=$line "$1" 2>/dev/null)
}

complete -o default -F _discoctl discoctl
