# shellcheck shell=bash
# The cluster of fault/churn and bench/churn, whose daemons count their allocations.  Sourced
# after tests/cluster.sh and tests/fault/lib.sh.

# The journal of removed rows gets 1/128 of this, so that a few keys can displace all rows.
# shellcheck disable=SC2034 # tests/cluster.sh reads it.
SERVER_CONFIG='{ "limits": { "stream_memory": 16777216 } }'

# start_host NODE [OPTION...]: replaces that of cluster.sh.  The first call gives all hosts one
# clock.  discod has the same clock and counter as its daemons.
start_host() {
	if [ ! -e "$T/machine" ]; then
		# shellcheck disable=SC2086
		MACHINE_SOURCES=tests/fault/allocations.c machines $NODES
		head -c 24 /dev/zero >"$T/machine"
	fi
	ln -sf ../machine "$T/$1/machine"
	[[ $CLIENTS != *$1* ]] || serve_containers "$1" "$T/$1/engine.sock"
	LD_PRELOAD=$T/machine.so MACHINE=$T/$1/machine agent "$1" -secure "${@:2}" || finish
}
