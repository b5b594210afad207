# shellcheck shell=bash
# The check of the manual's promise that a cluster recovers by itself, and the faults that
# several seeded tests share.  Source it after tests/lib.sh.
. tests/doctor.sh

# ---- the promise ----

recovery_api() { # NODE PATH [CURL-OPTION...]
	on "$1" curl -sS --fail-with-body -m 30 -H "X-Consul-Token: $CONSUL_HTTP_TOKEN" "${@:3}" \
	    "http://127.0.0.1:8500/v1/$2"
}

has_recovered() { # SERVERS CLIENTS STAMP
	local n
	for n in $1 $2; do
		is true recovery_api "$n" "kv/recovered/$3/$n" -X PUT || { echo "$n takes no write"; return 1; }
	done
	for n in $1 $2; do
		like "length == $(wc -w <<<"$1 $2")" recovery_api "$n" "kv/recovered/$3/?keys&stale" ||
		    { echo "$n is not current"; return 1; }
	done
	like ".Healthy and ([.Servers[] | select(.Voter).Name] | sort) == (\"$1\" / \" \" | sort)" \
	    recovery_api "$n" operator/autopilot/health || return 1
	like "(\"$1${2:+ $2}\" / \" \") - map(select(.CheckID == \"serfHealth\").Node) == []" \
	    recovery_api "$n" health/state/passing || return 1
	# shellcheck disable=SC2086
	[ "$(wc -w <<<"$1")" -eq 1 ] || same_data $1 || return 1
	# The report of any node includes the servers.  A test machine's disk can really stall.
	for n in ${2:-$n}; do
		like 'all(.Conditions[]; .Severity != "critical" or .Kind == "disk-stalled")' findings "$n" ||
		    return 1
	done
}

# check_recovery SERVERS [CLIENTS [TOKEN]]: call it when the last fault has ended.  The default
# of HANGS_S is the promised time.
check_recovery() {
	local began=$SECONDS
	CONSUL_HTTP_TOKEN=${3:-${ADMIN:-${CONSUL_HTTP_TOKEN:-}}} eventually \
	    "every server is current and votes, and every client is served" has_recovered "$1" "${2:-}" "$COUNT" &&
	    say "the recovery took $((SECONDS - began)) s"
}

# ---- a room without its uplink ----

cut_uplink() { # NODE...: these hosts keep their links, but reach only each other
	local n
	on sw ip link add "room${1#node}" group 1 up type bridge
	for n; do check "$n loses its uplink" on sw ip link set "$TAG${n#node}" master "room${1#node}"; done
}
restore_uplinks() {
	local n
	check "the uplinks return" on sw ip link del group 1
	for n in $NODES; do on sw ip link set "$TAG${n#node}" master br0; done
}

# ---- a slow link ----

slow_link() { # NODE: a megabit per second, in each direction
	local shape=(root tbf rate 1mbit burst 8kb latency 200ms)
	check "$1 sends slowly" on "$1" tc qdisc add dev eth0 "${shape[@]}"
	check "and receives slowly" on sw tc qdisc add dev "$TAG${1#node}" "${shape[@]}"
}
fast_link() { # NODE
	check "$1 sends at full speed" on "$1" tc qdisc del dev eth0 root
	check "and receives so" on sw tc qdisc del dev "$TAG${1#node}" root
}

# ---- a CPU limit, which needs tests/cpu-limit.sh ----

slow_cpu() { limit_cpu "$1" 3 || skip "there is no control group for the processor"; } # NODE
fast_cpu() { # NODE
	local group=$CPU_GROUPS/$TAG$1
	if [ -e "$group/cpu.max" ]; then
		echo max >"$group/cpu.max" && echo 100 >"$group/cpu.weight"
	elif [ -e "$group/cpu.shares" ]; then
		echo -1 >"$group/cpu.cfs_quota_us" && echo 1024 >"$group/cpu.shares"
	fi
}

# ---- disks ----
# Such a server forgets what it has acknowledged, so start it only while the others are current.

copy_disk() { check "$1: its disk is copied" cp -a "$T/$1/data" "$T/$1/earlier"; } # STOPPED-NODE
put_disk_back() { # STOPPED-NODE
	find "$T/$1/data" -mindepth 1 -delete
	check "$1: its disk is put back" cp -a "$T/$1/earlier/." "$T/$1/data"
	rm -r "$T/$1/earlier"
}

# damage_file NODE NUMBER: the number selects a Raft file, and whether it is emptied or
# gets wrong bytes.
damage_file() {
	local files=("$T/$1"/data/catalog/raft/{meta,log-*}) file
	file=${files[$2 / 2 % ${#files[@]}]}
	if [ $(($2 % 2)) = 0 ]; then
		check "$1: ${file##*/} is emptied" truncate -c -s 0 "$file"
	else
		check "$1: ${file##*/} is overwritten" dd of="$file" bs=1 seek=16 conv=notrunc,nocreat <<<wrong
	fi
}
# start_damaged NODE [OPTION...]: the server starts, or names a remedy after which it does.
start_damaged() {
	local raft=$T/$1/data/catalog/raft before
	before=$(wc -c <"$T/$1/discod.out")
	(agent "$@") >/dev/null && { pass "$1 starts"; return; }
	check "$1 names the remedy" says "run: mv $raft " tail -c "+$((before + 1))" "$T/$1/discod.out"
	rm -r "$raft"
	agent "$@"
}
