# The shell side of the life-cycle test: the network, the verdict and the clean-up.
# driver.py does the rest.  Sourced by bash.
. tests/lib.sh

# lifecycle KIND: runs one sequence on a cluster of this kind.
lifecycle() {
	need dig bind9-dnsutils
	# Without them, the driver leaves out the steps that need them.
	old_programs
	check "the library that shifts clocks is built" \
	    cc -shared -fPIC -o "$T/machine.so" tests/fault/machine.c -ldl
	net_up 14
	# shellcheck disable=SC2086 # NODES is a list.
	if python3 -B tests/lifecycle/driver.py "$1" "$T" "$TAG" "$BIN" "$OLD_PROGRAMS" \
	    "$HANGS_S" $NODES; then
		pass "the invariants held after every step"
	else
		fail "the invariants held after every step"
	fi
	# The driver has printed the logs of the step that failed.
	LOGLINES=0 finish
}
