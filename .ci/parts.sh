# The steps of each part of .ci/run, which sources this file.  The programs are already
# built in $BUILD.  "@NAME" stands for the tests that tests/plan assigns to the part.
#
# In each part, whatever computes comes first, because clusters need a machine that is
# not overloaded.

# check_part NAME [ARGUMENT...]: runs the part's tests with `make check`.
check_part() { step "$1-tests" make check "${FLAGS[@]}" TESTS="@$*"; }
# variant NAME [VARIABLE=VALUE...] COMMAND...: a step with a new seed.
variant() { step "$1" env BUILD="$BUILD" SEED="$(date +%s)" "${@:2}"; }
# A test builds the release that it lacks, so this only takes the load off the clusters.
build_previous() { step "$1-release" sh -c 'mk/release previous || [ $? -eq 77 ]'; } # PART

part_gate() {
	step test-programs make -j"$CPUS" "${FLAGS[@]}" tests-built || return
	begin lint mk/lint built
	build_previous gate
	finish lint
	check_part gate
}

part_sanitize() {
	step clang make -j"$CPUS" VARIANT=asan all tests-built || return
	step sanitizers tests/run build/asan unit net/agent/walkthrough net/http/odd-requests
	step fuzz mk/fuzz 60
}

part_net() { check_part net; }
part_interop() { check_part interop; }
part_fault() { check_part fault; }

part_install() {
	begin machines env BUILD="$BUILD" \
	    bash -c '. tests/lib.sh && . tests/machines.sh && need_package && need_system && finish'
	step static make "${FLAGS[@]}" static
	finish machines
	check_part install
}

part_upgrade() {
	begin debian tests/run "$BUILD" package/debian
	build_previous upgrade
	finish debian
	check_part upgrade -package/debian
}

# The tests of other parts whose documents have changed; see .ci/pending.
part_documents() {
	local tests
	if ! tests=$(.ci/pending -t); then
		step documents false
	elif [ -z "$tests" ]; then
		step documents echo "No test of a document is due."
	else
		step documents-tests make check "${FLAGS[@]}" TESTS="$tests"
	fi
}

part_long-analysis() {
	local i
	step simulators make -j"$CPUS" "${FLAGS[@]}" tests-built || return
	step lint-everything env SINCE= mk/lint
	step sim-sanitized make -j"$CPUS" VARIANT=asan all check-sim
	variant odd-requests BUILD=build/asan ROUNDS=10 tests/net/http/odd-requests
	variant fuzz-long mk/fuzz 1800
	for i in {1..20}; do
		step "sim-$i" "$BUILD/tests/sim/sim" -s "$(date +%s)$i" -n 80 mixed
	done
	step takeover-model env DEEPER=1 CK_FORK=no "$BUILD/tests/unit/common_takeover_test"
	step follower-sim env RUNS=5000 CK_FORK=no "$BUILD/tests/unit/catalogd_follower_sim_test"
}

part_long-peers() {
	step cloud-peers mk/deps clouds kubernetes
	SEED=$(date +%s) check_part long-peers
	variant acl-rules tests/run "$BUILD" interop/acl-rules
	variant differential N=3000 tests/run "$BUILD" interop/differential
	variant requests SAMPLE=100 tests/interop/differential-cluster
	variant requests-allow SAMPLE=100 POLICY=allow tests/interop/differential-cluster
}

part_long-packages() {
	step arm64-package make deb BUILD="$BUILD" ARCH=arm64
	check_part long-packages
	variant bare-debian TESTS=core RAFT_SOURCE=yes tests/package/debian bookworm trixie
}

part_long-faults() {
	check_part long-faults
	step switched env HOSTS=switched tests/run "$BUILD" 'net/accidents-.*'
	variant model ROUNDS=60 tests/net/store/model
	variant dns-spread tests/net/dns/dns-spread
	variant bystander tests/net/acl/bystander
	variant bystander-strict STRICT=true tests/net/acl/bystander
	variant servers tests/fault/servers 600
	variant servers-killed FAULTS="all kill" tests/fault/servers 180
	variant locks ROUNDS=20 tests/fault/lock-contenders
	variant convergence ROUNDS=40 tests/fault/convergence
	variant datacenters ROUNDS=30 tests/fault/convergence-datacenters
	variant year DAYS=365 VOTERS=3 tests/fault/year
	variant restore tests/fault/restore 30
	variant procedures ROUNDS=36 tests/fault/procedures
	variant procedures-5 VOTERS=5 tests/fault/procedures
	variant damage tests/fault/damage 4
	step matrix env BUILD="$BUILD" CELLS=. tests/fault/matrix
}

part_long-rolling() {
	local voters i
	check_part long-rolling
	variant pods STEPS=all LEAVE=false tests/interop/pods
	variant pods-5 STEPS=all REPLICAS=5 tests/interop/pods
	variant rolling-vault STOP=TERM LEADER=last tests/interop/rolling-vault
	for voters in 3 5; do
		variant "rolling-$voters" PARTS=all VOTERS=$voters tests/interop/rolling
		for i in 1 2 3; do
			variant "rolling-faults-$voters-$i" VOTERS=$voters tests/interop/rolling-faults
		done
	done
}

part_long-previous() { step tests-of-previous tests/of-release "$BUILD"; }
