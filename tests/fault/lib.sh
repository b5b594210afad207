# What the tests of faults share: lines that are cut on the switch, where nobody
# notices it, and machines whose clock and disk are spoiled.  Sourced after
# tests/lib.sh, by bash.

PY="python3 -B"

# Has it entries that it does not know to be committed?
ahead() {
	http "$1" /v1/agent/self | jq -e '.Stats.raft | (.last_log_index | tonumber) > (.commit_index | tonumber)' >/dev/null
}

# voters VIEWER COUNT: do exactly that many servers have a vote?
voters() { like "[.Servers[] | select(.Voter)] | length == $2" http "$1" /v1/operator/raft/configuration; }

rule() { # RULE...
	printf 'table bridge cut {\n chain f {\n type filter hook forward priority 0;\n'
	printf '%s\n' "$@"
	printf '}\n}\n'
}
port() { echo "$TAG${1#node}"; }
sever() { rule "$@" | ip netns exec "${TAG}sw" nft -f -; }
unsever() { ip netns exec "${TAG}sw" nft delete table bridge cut; }

# machines NODE...: their daemons are started with machine.c from now on.
machines() {
	local d n
	cc -shared -fPIC -O1 -o "$T/machine.so" tests/fault/machine.c ${MACHINE_SOURCES:+"$MACHINE_SOURCES"} -ldl ||
	    { fail "the machine is built"; finish; }
	# discod gives its children an environment of its own: their start is wrapped.
	for n in "$@"; do
		mkdir -p "$T/$n/bin"
		cp "$BIN/discod" "$BIN/discoctl" "$T/$n/bin/"
		for d in gossipd rpcd catalogd checkd dnsd apid execd proxyd dockd; do
			printf '#!/bin/sh\nMACHINE="$(dirname "$0")/../machine" LD_PRELOAD=%s/machine.so exec %s/%s "$@"\n' "$T" "$BIN" "$d" >"$T/$n/bin/$d"
			chmod 755 "$T/$n/bin/$d"
		done
		head -c 16 /dev/zero >"$T/$n/machine"
	done
	eval "$(declare -f agent | sed 's/^agent /agent_from_bin /')"
	agent() { local BIN=$BIN; [ ! -e "$T/$1/bin" ] || BIN=$T/$1/bin; agent_from_bin "$@"; }
}
machine() { # NODE SHIFT BAD-DISK: as machine.c reads it
	$PY -c 'import struct, sys; open(sys.argv[1], "r+b").write(struct.pack("=qq", *map(int, sys.argv[2:])))' "$T/$1/machine" "$2" "$3"
}
clock() { machine "$1" "$2" 0; }
# dated FUNCTION NODE ARGUMENT...: also gives discod or discoctl the host's clock.
dated() { MACHINE=$T/$2/machine LD_PRELOAD=$T/machine.so "$@"; }
# skip_time SECONDS NODE...: their timers expire as if that much more time had passed.
skip_time() {
	local n
	for n in "${@:2}"; do
		$PY -c 'import os, sys
fd = os.open(sys.argv[1], os.O_RDWR)
skipped = int.from_bytes(os.pread(fd, 8, 16), sys.byteorder) + int(sys.argv[2])
os.pwrite(fd, skipped.to_bytes(8, sys.byteorder), 16)' "$T/$n/machine" "$1"
	done
}

# draw VARIABLE WORD...: it does not print, because a subshell has another $RANDOM.
draw() { printf -v "$1" %s "${@:RANDOM % ($# - 1) + 2:1}"; }
