# Real programs that call a service by its name, and three instances for them.  Sourced by
# bash, after tests/lib.sh.
#
# A caller in tests/callers takes a URL, and runs until the test ends.  For each number on its
# input, it makes that many requests, and prints one line with each body or the word "failed".

need curl
need node nodejs
need go golang-go
need javac default-jdk-headless

CALLER_SOURCES=$PWD/tests/callers
# shellcheck disable=SC2034 # for the test
WEB_URL=http://web.service.consul:8080/

# start_instances: runs "a", "b" and "canary" on node1 to node3, and sets CANARY_PID.
start_instances() {
	run_on node1 web.log python3 "$CALLER_SOURCES/instance.py" a
	run_on node2 web.log python3 "$CALLER_SOURCES/instance.py" b
	run_on node3 web.log python3 "$CALLER_SOURCES/instance.py" canary
	# shellcheck disable=SC2034 # for the test
	CANARY_PID=$!
}

# instances_json [TOKEN]: prints their definitions, with the weights 45, 45 and 10.
# They have no checks, so a dead one stays in DNS.
instances_json() {
	jq -n --arg token "${1:-}" '[["a", 2, 45], ["b", 3, 45], ["canary", 4, 10]] |
	    { services: map({ name: "web", id: .[0], address: "10.0.0.\(.[1])", port: 8080,
	    token: $token, weights: { passing: .[2], warning: 1 } }) }'
}

# java_advice: prints the guide's options for Java, and writes the guide's file for them into $T.
java_advice() {
	local guide=docs/guides/load-balancing.md
	grep '^networkaddress\.' $guide >"$T/java-dns.security"
	grep '^java ' $guide | grep -o -- '-D[^ ]*' | sed "s|=/etc/|=$T/|" | xargs
}

build_java_caller() { mkdir -p "$T/callers" && javac -d "$T/callers" "$CALLER_SOURCES/Caller.java"; }
build_callers() {
	build_java_caller &&
	    GO111MODULE=off GOCACHE=$T/cache TMPDIR=$T \
	    go build -o "$T/callers/go" "$CALLER_SOURCES/caller.go"
}

# start_caller NODE NAME PROGRAM URL [JAVA-OPTION...]
start_caller() {
	local command pipe=$T/callers/$2
	case $3 in
	curl) command=(bash "$CALLER_SOURCES/caller.sh") ;;
	Python) command=(python3 "$CALLER_SOURCES/caller.py") ;;
	Node) command=(node "$CALLER_SOURCES/caller.mjs") ;;
	Go) command=(GODEBUG=netdns=go "$T/callers/go") ;;
	Java) command=(java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC "${@:5}" -cp "$T/callers" Caller) ;;
	esac
	rm -f "$pipe.in" "$pipe.out"
	mkfifo "$pipe.in" "$pipe.out"
	# The pipes are opened before the fork, because one that nobody holds discards its input.
	# The empty environment names no proxy.
	{ on "$1" env -i PATH="$PATH" "${command[@]}" "$4" <&0 & } \
	    <>"$pipe.in" 1<>"$pipe.out" 2>>"$T/$1/callers.log"
	disown
}

# requests NAME COUNT: prints how many went to a, b and the canary, and how many failed.
requests() {
	local line
	echo "$2" 1<>"$T/callers/$1.in"
	read -r -t $((HANGS_S * 3)) line <>"$T/callers/$1.out" || return 1
	awk '{ for (i = 1; i <= NF; i++) n[$i]++
	    print n["a"] + 0, n["b"] + 0, n["canary"] + 0, NF - n["a"] - n["b"] - n["canary"] }' <<<"$line"
}
