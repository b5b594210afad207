# What the cluster tests share: hosts in network namespaces on one switch,
# agents on them, waiting with deadlines, and a clean end.  Sourced by bash.
#
# A test's hosts are node1 (10.0.0.2), node2 (10.0.0.3), ... ; their names are
# in each other's /etc/hosts.  Namespaces separate networks, not files, so every
# node has its own data, run and log directory under $T.

set -u

# skip REASON: reports a part of the test that cannot run here.  tests/run counts
# these lines, so do not call it inside check or eventually, which hide output.
skip() { echo "skipped - $*"; }
# skip_all REASON: skips the rest of the test.  Status 77 means that nothing ran.
skip_all() {
	skip "$@"
	[ "${COUNT:-0}" -gt 0 ] || exit 77
	finish
}

[ "$(id -u)" -eq 0 ] || skip_all "needs root for network namespaces"

# In a plain chroot the root is no mount point, which `ip netns exec` needs:
# make it one, for this test alone.
if ! mountpoint -q /; then
	unshare -m --propagation unchanged sh -c '
		d=$(mktemp -d) && mount --rbind / "$d" && mount --make-rprivate "$d" || exit 1
		chroot "$d" sh -c "cd \"\$1\" && exec \"\$2\"" sh "$1" "$2"
		rc=$?
		umount -R -l "$d" && rmdir "$d"
		exit $rc' sh "$OLDPWD" "$0"
	exit
fi

BUILD=${BUILD:-build}
BIN=$(cd "$BUILD/bin" && pwd) || exit 1
# mk/deps puts the programs that the system's Debian does not have here.
PEERS=$PWD/build/peers
[ ! -x "$PEERS/bullseye/usr/bin/consul" ] || : "${CONSUL=$PEERS/bullseye/usr/bin/consul}"
[ ! -x "$PEERS/bullseye/usr/bin/prometheus" ] || : "${PROMETHEUS=$PEERS/bullseye/usr/bin/prometheus}"
export CONSUL PROMETHEUS
T=$(mktemp -d "${TMPDIR:-/tmp}/disco-test.XXXXXX")
chmod 755 "$T"
# What mk/deps installs comes before what else the machine has of that name.  Only the
# compiler, which has made the build's objects, and Node.js remain the caller's.
mkdir -m 755 "$T/.toolchain"
type -P cc gcc node npm | xargs -r -d '\n' ln -st "$T/.toolchain"
PATH=$PWD/tests/bin:$T/.toolchain:/usr/sbin:/usr/bin:/sbin:/bin:$PEERS/unpacked/usr/sbin:$PEERS/unpacked/usr/bin:$PEERS/unpacked/sbin:$PATH
# No test may contact a real cloud, so every endpoint of discocloud is on loopback.
# net/cloud/cloud-providers compares this list with discocloud/endpoint.def, and
# unit/discocloud_endpoint checks that these variables override the clouds' own settings.
for endpoint in AWS_CONTAINER AWS_EC2 AWS_METADATA AWS_STS AZURE_API AZURE_LOGIN AZURE_METADATA \
    DIGITALOCEAN GCE_API GCE_METADATA GCE_TOKEN K8S LINODE; do
	export "DISCO_CLOUD_$endpoint=http://127.0.0.1:8169/$endpoint"
done
# The caller's own cloud credentials and URLs must not reach a test either.
unset endpoint "${!AWS_@}" "${!ECS_@}" "${!ARM_@}" "${!AZURE_@}" "${!GOOGLE_@}" "${!KUBERNETES_@}" \
    "${!LINODE_@}" "${!GCE_@}"
export DISCO_CLOUD_K8S_ACCOUNT=$T/serviceaccount DISCO_CLOUD_HOME=$T/cloud-home
TAG=d$$
NODES=
FAILED=0
COUNT=0
START=$(date +%s)

# ---- verdicts ----

say() { printf '# %s\n' "$*"; }
pass() { COUNT=$((COUNT + 1)); echo "ok $COUNT - $*"; }
fail() { COUNT=$((COUNT + 1)); FAILED=1; echo "not ok $COUNT - $*"; }

# have PROGRAM [PACKAGE]: is the program installed?  If not, reports a skip.
have() {
	command -v "$1" >/dev/null && return
	skip "$1 is not installed (package ${2:-$1})"
	return 1
}
# need PROGRAM [PACKAGE]: skips the rest of the test without the program.
need() { command -v "$1" >/dev/null || skip_all "$1 is not installed (package ${2:-$1})"; }

# old_programs: sets OLD_PROGRAMS to the directory of the previous release's programs.
# If the history lacks them, it reports a skip.
old_programs() {
	OLD_PROGRAMS=$(mk/release previous 2>"$T/release.err") && return
	[ $? -eq 77 ] || { fail "$(cat "$T/release.err")"; finish; }
	skip "$(cat "$T/release.err")"
	return 1
}

# level_of PROGRAMS: prints the feature level of the programs in a directory, such as 1.0.
level_of() { "$1/discod" -version | sed -nE 's/^discod ([0-9]+\.[0-9]+)\..*/\1/p'; }
# base_level: prints the oldest level that this version runs beside, and downgrades to.
base_level() { sed -n 's/^#define BASE_VERSION "\(.*\)"/\1/p' common/base/version.h; }

# check DESCRIPTION COMMAND...: once.
check() {
	local what=$1 out
	shift
	if out=$("$@" 2>&1); then pass "$what"; else fail "$what"; printf '%s\n' "$out" | sed 's/^/#   /' | head -n 20; fi
}

# back_off SECONDS: pauses between two polls of a wait that has lasted so long.  A poll
# starts several programs, so a long wait would otherwise cost more than the daemons do.
back_off() {
	case $1 in
	0) sleep 0.2 ;;
	[1-3]) sleep 0.4 ;;
	[4-9]) sleep 0.8 ;;
	[12][0-9]) sleep 1.2 ;;
	*) sleep 2 ;;
	esac
}

# eventually DESCRIPTION COMMAND...: until it succeeds.  A busy machine is no
# fault, so the deadline is for what hangs.  How long something takes is measured
# in bench/.
HANGS_S=${HANGS_S:-180}
eventually() { within $HANGS_S "$@"; }

# within SECONDS DESCRIPTION COMMAND...: the same for what may take longer, or
# where something else would bring it about later.
within() {
	local began=$SECONDS seconds=$1 what=$2 out
	shift 2
	while :; do
		if out=$("$@" 2>&1); then pass "$what"; return 0; fi
		[ $((SECONDS - began)) -lt "$seconds" ] || break
		back_off $((SECONDS - began))
	done
	fail "$what"
	printf '%s\n' "$out" | sed 's/^/#   /' | head -n 20
	return 1
}

# awaited COMMAND...: what it says, as soon as it succeeds.  After a change the node
# that is asked may not know of it, or have no leader, for a moment.
awaited() {
	local began=$SECONDS out
	until out=$("$@"); do
		[ $((SECONDS - began)) -lt "$HANGS_S" ] || return 1
		back_off $((SECONDS - began))
	done
	printf '%s\n' "$out"
}

# always SECONDS DESCRIPTION COMMAND...: it succeeds the whole time.
always() {
	local end=$((${EPOCHREALTIME/[.,]/} + $1 * 1000000)) what=$2 out
	shift 2
	while [ "${EPOCHREALTIME/[.,]/}" -lt "$end" ]; do
		if ! out=$("$@" 2>&1); then
			fail "$what"
			printf '%s\n' "$out" | sed 's/^/#   /' | head -n 20
			return 1
		fi
		sleep 0.3
	done
	pass "$what"
}

# said FILE: the verdicts of a program that used tests/told.py.
said() {
	local line verdict what n=$COUNT
	while IFS= read -r line; do
		read -r verdict what <<<"$line"
		case $verdict in ok) pass "$what" ;; no) fail "$what" ;; skip) skip "$what" ;; *) say "$line" ;; esac
	done <"$1"
	[ "$COUNT" -gt "$n" ] || fail "${1##*/}: it said something"
}

# ---- the network ----

ns() { echo "$TAG$1"; }
ip_of() { echo "10.0.0.$((${1#node} + 1))"; }

net_up() { # COUNT
	local i n
	# A host's own file is laid over this one, which a bare system lacks.  It stays,
	# because removing it would detach the files of the tests that still run.
	[ -e /etc/hosts ] || : >>/etc/hosts
	echo "^${TAG}[a-z]" >>"${NAMESPACE_PATTERNS:-/dev/null}"	# for tests/leaks
	ip netns add "${TAG}sw" || exit 1
	ip netns exec "${TAG}sw" ip link add br0 type bridge
	ip netns exec "${TAG}sw" ip link set br0 up
	for i in $(seq 1 "$1"); do
		n=node$i
		NODES="$NODES $n"
		ip netns add "$(ns "$n")" || exit 1
		ip link add "$TAG$i" netns "${TAG}sw" type veth peer name eth0 netns "$(ns "$n")" || exit 1
		ip netns exec "${TAG}sw" ip link set "$TAG$i" master br0 up
		ip -n "$(ns "$n")" addr add "$(ip_of "$n")/24" dev eth0
		ip -n "$(ns "$n")" link set eth0 up
		ip -n "$(ns "$n")" link set lo up
		mkdir -p "/etc/netns/$(ns "$n")" "$T/$n"
		chmod 755 "$T/$n"
	done
	for n in $NODES; do echo "$(ip_of "$n") $n"; done >"$T/hosts"
	for n in $NODES; do
		printf '127.0.0.1 localhost\n::1 localhost\n' | cat - "$T/hosts" >"/etc/netns/$(ns "$n")/hosts"
		[ ! -e /etc/resolv.conf ] || : >"/etc/netns/$(ns "$n")/resolv.conf"
		echo "{}" >"$T/$n/consul.json"
	done
}

on() { # NODE COMMAND...
	local n=$1
	shift
	ip netns exec "$TAG$n" "$@"
}

# mute NODE: its calls to servers are lost, while it gossips as before.
mute() { on "$1" nft 'add table inet mute; add chain inet mute out { type filter hook output priority 0; }; add rule inet mute out tcp dport 8300 drop'; }
unmute() { on "$1" nft delete table inet mute; }

cleanup() {
	# A signal can arrive during "IFS=... read", and the trap then inherits that IFS.
	local n IFS=$' \t\n'
	for n in $NODES; do crash_host "$n"; done
	crash_host sw
	for n in $NODES sw; do
		ip netns del "$TAG$n" 2>/dev/null
		rm -rf "/etc/netns/$TAG$n"
	done
	if [ -n "${KEEP:-}" ]; then echo "# kept: $T"; else rm -rf "$T"; fi
}
trap cleanup EXIT
trap 'exit 1' INT TERM

finish() {
	# What a sanitized build has to say is in a daemon's log.
	if grep -l 'AddressSanitizer\|runtime error:' "$T"/*/log/*.log "$T"/*/discod.out 2>/dev/null; then
		fail "no sanitizer report in a log"
	fi
	# SIGABRT or SIGSEGV; nothing else notices a crash while an agent stops.
	# The daemons of release 0.5.0 crash if a ping follows the order to stop, so a crash
	# of that release does not count.
	if awk 'FNR == 1 { old = 0 }
	    / disco [0-9.]+ starting: / { old = / disco 0\.5\.0 / }
	    !old && /exited: killed by signal (6|11) / { print FILENAME ":" $0 }' \
	    "$T"/*/log/discod.log 2>/dev/null | grep .; then
		fail "no daemon has crashed while it stopped"
	fi
	# A test that makes the servers differ on purpose sets SERVERS_DIFFER.
	if [ -z "${SERVERS_DIFFER:-}" ] &&
	    grep -saF 'compare: the hashes do not match' "$T"/*/log/catalogd*.log | grep .; then
		fail "no comparison has found different data"
	fi
	if [ "$FAILED" -ne 0 ] && [ "${LOGLINES:-}" != 0 ]; then
		for f in "$T"/*/log/*.log "$T"/*/consul.log "$T"/*/serf.log; do
			[ -s "$f" ] && { echo "# --- ${f#"$T"/}"; tail -n "${LOGLINES:-15}" "$f" | cut -c1-300 | sed 's/^/#   /'; }
		done
	fi
	echo "# $0: $COUNT checks, $(($(date +%s) - START)) s, $([ "$FAILED" -eq 0 ] && echo passed || echo FAILED)"
	exit "$FAILED"
}

# ---- processes ----

# stopped PID...: have all of these processes ended?  Anything but a process ID,
# such as the empty result of a failed lookup, is an error.
stopped() {
	local p
	for p in "${@:-}"; do
		case $p in '' | *[!0-9]*) echo "'$p' is not a process ID"; return 1 ;; esac
		[ ! -e "/proc/$p" ] || return 1
	done
}

# kill_wait [-SIGNAL] PID...: sends the signal (default TERM) and returns when the
# processes have ended, and so have released their ports and locks.  The test
# fails if none of them was running or one does not end.
kill_wait() {
	local signal=-TERM
	case ${1:-} in -*) signal=$1; shift ;; esac
	kill "$signal" "$@" 2>/dev/null || { fail "kill $signal $*: the process is running"; return 1; }
	wait_stopped "$@"
}
wait_stopped() { # PID...
	local began=$SECONDS
	until stopped "$@"; do
		[ $((SECONDS - began)) -lt "$HANGS_S" ] || { fail "process $* ends"; return 1; }
		if [ $((SECONDS - began)) -lt 2 ]; then sleep 0.02; else sleep 0.2; fi
	done
}

# crash_host NODE: kills every process in the host's namespace, and waits.
crash_host() {
	local pids
	while pids=$(ip netns pids "$(ns "$1")" 2>/dev/null) && [ -n "$pids" ]; do
		kill -KILL $pids 2>/dev/null
		wait_stopped $pids || return 1
	done
}

# ---- agents ----

# agent NODE ARGS...: starts discod as the walk-through does, detached.
agent() {
	local n=$1 d
	shift
	d=$T/$n
	mkdir -p "$d/log"
	on "$n" "$BIN/discod" -node "$n" -advertise "$(ip_of "$n")" -data-dir "$d/data" \
	    --config-file "$d/consul.json" -run-dir "$d/run" -log-file "$d/log/" \
	    "$@" >>"$d/discod.out" 2>&1 || { fail "$n: discod starts"; cat "$d/discod.out" | sed 's/^/#   /'; return 1; }
}
# server NODE ARGS...: the only server.  client NODE ARGS...: a client that joins node1.
server() { local n=$1; shift; agent "$n" -server -bootstrap-expect=1 "$@"; }
client() { local n=$1; shift; agent "$n" -join node1 "$@"; }

pid_of() { cat "$T/$1/run/discod.pid" 2>/dev/null; }
# children_of PID: prints the process IDs of its children.
children_of() { cat "/proc/$1"/task/*/children 2>/dev/null; }
# child_pid NODE PROGRAM: prints the daemon's process ID, or nothing.  pgrep would read
# the processes of all tests that are running.
child_pid() {
	local p child name
	p=$(pid_of "$1") || return 1
	for child in $(children_of "$p"); do
		read -r name 2>/dev/null <"/proc/$child/comm" && [ "$name" = "$2" ] || continue
		echo "$child"
		break
	done
}
# Has the discod of a node ended?  By its directory: another test's nodes have the same names.
ended() { no_process -f "^$BIN/discod .*-data-dir $T/$1/data "; }
# stop_agent NODE [SIGNAL]: signals discod and waits until it has ended.
stop_agent() { kill_wait "-${2:-TERM}" "$(pid_of "$1")"; }
# crash_agent NODE: kills discod and its daemons at once, as a power failure would.
# discod is stopped so that it restarts no daemon.  It is killed last, because a daemon that
# outlives it shuts down cleanly.
crash_agent() {
	local p
	p=$(pid_of "$1")
	kill -STOP "$p" 2>/dev/null
	kill_wait -KILL $(children_of "$p") "$p"
}

# run_on NODE LOG COMMAND...: a real program in the background; its pid in $!.
run_on() {
	local n=$1 log=$2
	shift 2
	(cd "$T/$n" && exec ip netns exec "$(ns "$n")" "$@") >>"$T/$n/$log" 2>&1 &
	disown		# or bash reports how it ended
}

# ---- asking ----

# ctl NODE ARGS..., digq NODE ARGS...: runs discoctl or dig against the host's agent.
ctl() { local n=$1; shift; on "$n" "$BIN/discoctl" "$@"; }
digq() { local n=$1; shift; on "$n" dig +time=10 +tries=1 @127.0.0.1 -p 8600 "$@"; }
# index_of NODE PATH: the index that a read is answered with.
index_of() { on "$1" curl -s -D - -o /dev/null "http://127.0.0.1:8500$2" | tr -d '\r' | awk -F': ' 'tolower($1) == "x-consul-index" { print $2 }'; }
# listens NODE PORT: is there somebody who takes connections?
listens() { on "$1" ss -tlnH "( sport = :$2 )" | grep -q .; }
# asking NODE: has somebody asked its API and no answer yet?
asking() { on "$1" ss -tnH state established '( sport = :8500 )' | awk '$1 == 0 { n++ } END { exit !n }'; }
http() { local n=$1; shift; on "$n" curl -s -m 30 "http://127.0.0.1:8500$1"; }

api() { # NODE METHOD PATH [BODY]: BODY is text or @FILE
	on "$1" curl -s -m 60 -X "$2" ${4:+--data-binary "$4"} "http://127.0.0.1:8500$3"
}
put() { # NODE KEY VALUE: acknowledged within PUT_S seconds?
	[ "$(on "$1" curl -s -m "${PUT_S:-60}" -X PUT --data-binary "$3" "http://127.0.0.1:8500/v1/kv/$2")" = true ]
}
session() { api "$1" PUT /v1/session/create "$2" | jq -r .ID; }
web_ttl() { api "$1" PUT "/v1/agent/check/$2/service:web" >/dev/null; }	# NODE pass|fail
put_web() { # NODE ADDRESS [STATUS]: an instance that is nobody's agent's
	api "$1" PUT /v1/catalog/register "{ \"Node\": \"ext\", \"Address\": \"$2\",
	    \"Service\": { \"Service\": \"web\", \"Port\": 80 },
	    \"Check\": { \"CheckID\": \"c\", \"ServiceID\": \"web\", \"Status\": \"${3:-passing}\" } }"
}

# strictly COMMAND...: runs the command of a negative check, so that a shell function
# cannot hide a failure.  A pipeline fails if any of its commands does.  The function also
# fails as soon as a program is missing (127) or crashes (SIGILL, SIGTRAP, SIGABRT, SIGBUS,
# SIGFPE or SIGSEGV), even before "|| true".
strictly() (
	set -o pipefail -o functrace
	trap 'case $? in 127 | 13[2-69]) exit $? ;; esac' DEBUG
	"$@"
)
# is WANT COMMAND...: is this the command's output?  A command that is to print
# nothing must also succeed.
is() {
	local want=$1 got
	shift
	if [ -n "$want" ]; then
		got=$("$@")
	else
		got=$(strictly "$@") || { echo "status $?: $*"; return 1; }
	fi
	[ "$got" = "$want" ] || { echo "'$got', not '$want': $*"; return 1; }
}
# like EXPRESSION COMMAND...: is the jq expression true for the output?
like() {
	local want=$1 got
	shift
	got=$("$@")
	jq -e "$want" <<<"$got" >/dev/null || { echo "$got: not $want"; return 1; }
}
# says TEXT COMMAND...: does the output or the error output contain the text?
says() {
	local want=$1 got
	shift
	got=$("$@" 2>&1)
	case $got in *"$want"*) ;; *) echo "'$got' has no '$want'"; return 1 ;; esac
}

# The conditions below say that something is absent.  Use them instead of
# `! COMMAND` or `test -z "$(COMMAND)"`, which also succeed when the command, the
# file or the agent is missing.

# exits STATUS COMMAND...: does the command end with exactly this status?
exits() {
	local want=$1 got=0
	shift
	"$@" || got=$?
	[ "$got" -eq "$want" ] || { echo "status $got, not $want: $*"; return 1; }
}
# fails_with TEXT COMMAND...: does the command fail, and print this text?
fails_with() {
	local want=$1 got
	shift
	got=$("$@" 2>&1) && { echo "$got"; echo "it did not fail: $*"; return 1; }
	case $got in *"$want"*) ;; *) echo "'$got' has no '$want'"; return 1 ;; esac
}
# no_match GREP-ARGUMENT...: can grep read all the files, and does no line match?
no_match() { exits 1 grep "$@"; }
# not_logged TEXT LOG...: can the daemons write this text, but have not?  The first
# half keeps the check from passing for ever after the message is reworded.
not_logged() {
	grep -qaF -e "$1" "$BIN"/* || { echo "no program contains the text '$1'"; return 1; }
	no_match -F -e "$@"
}
# no_process PGREP-ARGUMENT...: does pgrep work, and find nothing?
no_process() { exits 1 pgrep "$@"; }
# omits REGEX COMMAND...: does the command succeed, and print no line that matches
# the extended regular expression?  `omits . COMMAND...` demands no output.
omits() {
	local regex=$1 got
	shift
	got=$(strictly "$@") || { echo "status $?: $*"; return 1; }
	no_match -E -e "$regex" <<<"$got"
}
# differ A B: are both values there, and not the same?
differ() { [ -n "$1" ] && [ -n "$2" ] && [ "$1" != "$2" ] || { echo "'$1' and '$2'"; return 1; }; }
# no_file PATH...: does the directory of each path exist, but not the path itself?
no_file() {
	local f
	for f in "${@:?}"; do
		[ -d "$(dirname "$f")" ] || { echo "the directory of $f does not exist"; return 1; }
		[ ! -e "$f" ] && [ ! -L "$f" ] || { echo "$f exists"; return 1; }
	done
}

# members NODE: "node1 alive server" lines.
members() { ctl "$1" members | awk 'NR > 1 { print $1, $3, $4 }'; }
member_is() { # VIEWER NODE STATUS
	members "$1" | grep -q "^$2 $3 " || { members "$1"; return 1; }
}
# dns_says VIEWER NAME STATUS: is the response empty, with a status that this regular
# expression matches?
dns_says() {
	local got
	got=$(digq "$1" "$2" +noall +comments +answer)
	[[ $got =~ status:\ ($3), && $got == *" ANSWER: 0,"* ]] || { echo "got '$got', want an empty $3"; return 1; }
}
# Are the addresses of a name exactly these (any order)?  Without addresses, an error
# such as SERVFAIL does not count.
dns_is() { # VIEWER NAME [ADDRESS...]
	local n=$1 name=$2 got want
	shift 2
	[ $# -gt 0 ] || { dns_says "$n" "$name" 'NXDOMAIN|NOERROR'; return; }
	got=$(digq "$n" "$name" +short | sort | tr '\n' ' ')
	want=$(printf '%s\n' "$@" | sort | tr '\n' ' ')
	[ "$got" = "$want" ] || { echo "got '$got', want '$want'"; return 1; }
}
source_is() { is "\"source=$2\"" digq "$1" consul TXT +short; }	# VIEWER servers|agents
# record NODE NAME FILE: writes each answer that differs from the one before it,
# until the file is gone.
record() {
	local got last=none
	while [ -e "$3" ]; do
		sleep 0.1
		got=$(digq "$1" "$2" +short) || continue
		got=$(sort <<<"$got" | tr '\n' ' ')
		[ "$got" = "$last" ] || echo "$got"
		last=$got
	done >"$3"	# opened once: another >> would bring back what was removed
}
# times_gone FILE ADDRESS: how often has it gone out of the recorded answers?
times_gone() { awk -v a="$2 " '{ now = index(" " $0, " " a) > 0; n += was && !now; was = now } END { print n + 0 }' "$1"; }
# no_flap FILE: do these answers leave nobody out more often than an agent saw him fail?
no_flap() {
	local n seen gone
	grep -q '[0-9]' "$1" || { echo "$1: no address was recorded"; return 1; }
	for n in $NODES; do
		gone=$(times_gone "$1" "$(ip_of "$n")")
		seen=$(grep -hc "member $n: failed" "$T"/*/log/gossipd.log | sort -n | tail -n 1)
		[ "$gone" -le "$seen" ] || { echo "$n: $gone times out of the answers, $seen times failed"; cat "$1"; return 1; }
	done
}
leader_of() { # VIEWER: the node that leads, or nothing
	local a
	a=$(http "$1" /v1/status/leader)
	[[ $a =~ ^\"10\.0\.0\.([0-9]+):8300\"$ ]] || return 1
	echo "node$((BASH_REMATCH[1] - 1))"
}
has_leader() { leader_of "$1" >/dev/null; }
leads_not() { local l; l=$(leader_of "$1") && [ "$l" != "$2" ]; }	# VIEWER NODE
one_leader() { # NODES...: all name the same, which is one of them
	local n l first=
	for n in "$@"; do
		l=$(leader_of "$n") || { echo "$n: no leader"; return 1; }
		[ "${first:=$l}" = "$l" ] || { echo "$n: $l, others $first"; return 1; }
	done
	case " $* " in *" $first "*) ;; *) echo "leader is $first"; return 1 ;; esac
}
# same_data SERVER...: has the leader compared that many, and is no further round due?
same_data() {
	local l
	l=$(leader_of "$1") && says "compare: $# servers hold the same data" \
	    awk '/ compare: / { last = $0 } END { print last }' "$T/$l/log/catalogd.log"
}
new_leader() { # OLD VIEWERS...: does each of them name another that leads?
	local old=$1 v
	shift
	for v in "$@"; do leads_not "$v" "$old" || { echo "$v: leader is $(leader_of "$v")"; return 1; }; done
}
others() { # NODE AMONG...: those that are not it
	local n=$1 m
	shift
	for m in "$@"; do [ "$m" = "$n" ] || printf '%s ' "$m"; done
}
web_json() { # the service and check of the walk-through
	cat <<'J'
{
  "services": [
    { "id": "web", "name": "web", "port": 8080 }
  ],
  "checks": [
    { "id": "web", "name": "web", "service_id": "web", "http": "http://localhost:8080/", "interval": "5s", "timeout": "5s" }
  ]
}
J
}
