# The runner of the manual's console blocks; see tests/docs/README.  Sourced by
# bash from the top of the tree.
# shellcheck shell=bash

. tests/lib.sh
. tests/machines.sh

PAGE=
WORK=$T/page
# Extended regular expressions that select commands.
UNORDERED='^(dig|getent) |^discoctl operator raft list-peers'
FAILING='^$'

page_tool() { python3 -S tests/docs/page.py "$@"; }

# ---- declarations ----

page() { # FILE
	PAGE=$1
	mkdir "$WORK"
	page_tool split "$PAGE" "$WORK" || { fail "$PAGE can be parsed"; finish; }
}
unordered() { UNORDERED+="|$1"; }
failing() { FAILING+="|$1"; }
varies() { printf '%s\n' "$@" >>"$WORK/varies"; }

# ---- hosts ----

# bare_hosts COUNT [SPARE]: boots node1 to nodeCOUNT, without disco.  SPARE more
# hosts get a network namespace but no machine.
bare_hosts() {
	# shellcheck disable=SC2046 # names are words
	boot_hosts $(($1 + ${2:-0})) $(seq -f node%g "$1")
}

# boot_hosts COUNT NODE...: creates the network of COUNT hosts, and boots these.
boot_hosts() {
	local n
	need_package
	need_system
	net_up "$1"
	for n in "${@:2}"; do boot "$n"; done
	for n in $MACHINES; do booted "$n" || finish; done
}

# install_disco NODE...: the package starts an agent without any configuration.
install_disco() {
	local n
	for n; do
		check "$n has the package" install_files "$n" "$DEB"
	done
	[ "$FAILED" -eq 0 ] || finish
}

# hosts COUNT [SPARE]: the same as bare_hosts, with the package installed.
hosts() {
	bare_hosts "$@"
	# shellcheck disable=SC2086 # names are words
	install_disco $MACHINES
}

# some_hosts COUNT NODE...: the same as boot_hosts, with the package installed.
some_hosts() {
	boot_hosts "$@"
	install_disco "${@:2}"
}

# write_file NODE PATH: from standard input.
write_file() {
	in_machine "$1" sh -c 'mkdir -p "${1%/*}" && cat >"$1"' sh "$2"
}

# cluster "SERVER..." ["CLIENT..."]: configures and starts these hosts as the
# tutorial and the guide to high availability do, and waits for a leader.
cluster() {
	local n servers clients
	read -ra servers <<<"$1"
	read -ra clients <<<"${2:-}"
	for n in "${servers[@]}" "${clients[@]}"; do
		jq -n --arg n "$n" '$ARGS.positional as $all |
		    { retry_join: ($all - [$n]) } + if any($all[]; . == $n)
		    then { server: true, bootstrap_expect: ($all | length) }
		    else {} end' --args "${servers[@]}" |
		    write_file "$n" /etc/disco/cluster.json
		check "$n starts" in_machine "$n" systemctl restart disco
	done
	for n in "${servers[@]}" "${clients[@]}"; do
		eventually "$n is in the catalog" \
		    like '.Node' http "$n" "/v1/catalog/node/$n" || finish
	done
}

# secure_cluster "SERVER..." ["CLIENT..."]: builds the cluster of the guide to
# production on these hosts, with DNS enabled and without any service.
secure_cluster() {
	local n first=${1%% *}
	check "$first creates the cluster" \
	    in_machine "$first" discoctl cluster create -enable-dns || finish
	for n in ${1#"$first"}; do enroll "$n" "$first" -server; done
	for n in ${2:-}; do enroll "$n" "$first"; done
}

# enroll NODE SERVER [OPTION...]: the host joins with a ticket of that server.
enroll() {
	in_machine "$2" discoctl ticket "${@:3}" >"$T/$1.ticket"
	check "$1 joins" in_machine "$1" discoctl cluster join <"$T/$1.ticket" || finish
}

# reset_disco NODE...: leaves each host as a new installation, with the agent
# stopped.  This is faster than discarding it.
reset_disco() {
	local n
	for n; do
		check "$n is reset" in_machine "$n" sh -c 'systemctl kill -s KILL disco
		    systemctl stop disco && cp /usr/share/disco/default /etc/default/disco &&
		    rm -rf /etc/disco/* /var/lib/disco/*'
	done
}

# cluster_is_sound: asserts that doctor finds nothing on any host, and that an
# ordinary user can read no token's secret there.  node1 must be a server.
cluster_is_sound() {
	local n
	eventually "the secrets are known" list_secrets
	for n in $MACHINES; do
		eventually "doctor finds nothing on $n" doctor_finds_nothing "$n"
		check "no secret is readable on $n" is "" readable_secrets "$n"
	done
}
# Other tests can really fill or overload the disk.
doctor_finds_nothing() {
	like '.Conditions | all(.Kind | startswith("disk-"))' doctor_report "$1"
}
doctor_report() { in_machine "$1" discoctl doctor -format=json || [ $? -lt 3 ]; }
list_secrets() {
	in_machine node1 curl -fsS --unix-socket /run/disco/disco.sock \
	    localhost/v1/acl/tokens | jq -r '.[].SecretID' |
	    grep -x '.\{36\}' >"$T/secrets"
}
readable_secrets() {
	in_machine "$1" runuser -u nobody -- grep -rlsF -D skip -e "$(<"$T/secrets")" \
	    /etc /home /root /var/lib/disco /var/log/disco || [ $? -le 2 ]
}

# ---- running the page ----

# The shell of a prompt.  Variables and the directory last from one command to
# the next, in the file that is its first argument.
# shellcheck disable=SC2016
PROMPT_SHELL='cd; _state=$1 _command=$2; set --
_own=" $(compgen -v | xargs) _own _name _status BASH_REMATCH PIPESTATUS "
[ ! -e "$_state" ] || . "$_state"
eval "$_command"
_status=$?
for _name in $(compgen -v); do
	[[ $_own == *" $_name "* ]] || declare -p "$_name"
done >"$_state" 2>/dev/null
printf "cd %q\n" "$PWD" >>"$_state"
exit $_status'

# type_on HOST PROMPT COMMAND: PROMPT is # for root, or $ for the account "user".
# A test redefines this function if a prompt is not one of the machines.
type_on() { type_on_machine "$@"; }
type_on_machine() {
	local user=root
	[ "$2" = '#' ] || user=user
	in_machine "$1" timeout --foreground $((HANGS_S * 3)) runuser -u $user -- \
	    bash -c "$PROMPT_SHELL" bash "/dev/shm/prompt.$user" "$3"
}

# type_in_tree NODE COMMAND: runs the command in the network of NODE, but on the
# test's own system, in a copy of the source tree (see copy_tree) at $T/tree.
type_in_tree() {
	nsenter --net="/run/netns/$(ns "$1")" env -u BUILD -u MAKEFLAGS -u MAKELEVEL \
	    HOME="$T/tree" timeout --foreground $((HANGS_S * 5)) \
	    bash -c "$PROMPT_SHELL" bash "$T/prompt" "$2"
}

# try_step STEP HOST PROMPT COMMAND: runs it once; sets STATUS.
try_step() {
	local order=ordered
	[[ ! $4 =~ $UNORDERED ]] || order=unordered
	# A new file: a background job may still write to the previous one.
	rm -f "$WORK/output"
	type_on "$2" "$3" "$4" >"$WORK/output" 2>&1 </dev/null
	STATUS=$?
	[ "$STATUS" -eq 0 ] || [[ $4 =~ $FAILING ]] || return 1
	# Most commands print nothing, and Python is slow to start.
	[ -s "$WORK/output" ] || [ -s "$WORK/$1.shown" ] || return 0
	page_tool match "$1" "$WORK" $order
}

run_step() { # STEP LINE HOST PROMPT
	local command what pause=1 end=$((SECONDS + HANGS_S))
	[ -z "${DRAFT:-}" ] || end=$((SECONDS + DRAFT))
	touch "$WORK/$1.done"
	command=$(<"$WORK/$1.command")
	[ ! -e "$WORK/$1.values" ] || command=$(page_tool typed "$1.command" "$WORK")
	if [ "$4" = file ]; then
		page_tool typed "$1.shown" "$WORK" >"$WORK/file"
		check "line $2: $3 has $command" write_file "$3" "$command" <"$WORK/file"
		return
	fi
	what="line $2: $3$4 $(head -n 1 "$WORK/$1.command")"
	until try_step "$1" "$3" "$4" "$command"; do
		if [ -e "$WORK/$1.repeated" ] && [ "$SECONDS" -lt "$end" ]; then
			sleep $pause
			pause=2
			continue
		fi
		fail "$what"
		say "  $PAGE shows:"
		sed 's/^/#     /' "$WORK/$1.shown"
		say "  the command exited with status $STATUS and printed:"
		tail -n 80 "$WORK/output" | sed 's/^/#     /'
		[ -z "${DRAFT:-}" ] || return 0
		show_journals
		finish
	done
	pass "$what"
	after_step "$3" "$command"
}

# after_step HOST COMMAND: a test redefines this to assert more after a command.
after_step() { :; }

show_journals() {
	local n
	for n in $MACHINES; do
		say "--- $n"
		in_machine "$n" journalctl -q -u disco -u consul -n "${LOGLINES:-15}" -o cat 2>&1 |
		    cut -c 1-300 | sed 's/^/#   /'
	done
}

# run_steps SECTION STOP: runs the steps that have not run yet.  An empty SECTION
# selects all.  It stops before a step whose heading or command matches STOP.
run_steps() {
	local step line host prompt section
	while read -r step line host prompt section <&3; do
		[ ! -e "$WORK/$step.done" ] || continue
		[ -z "$1" ] || [ "$1" = "$section" ] || continue
		if [ -n "$2" ] && { [ "$2" = "$section" ] ||
		    grep -qF -- "$2" "$WORK/$step.command"; }; then
			return 0
		fi
		run_step "$step" "$line" "$host" "$prompt" 3<&-
	done 3<"$WORK/steps"
	[ -z "$2" ] || { fail "$PAGE has a step \"$2\""; finish; }
}

run_section() { # HEADING
	cut -d ' ' -f 5- "$WORK/steps" | grep -qxF -- "$1" ||
	    { fail "$PAGE has commands under \"$1\""; finish; }
	run_steps "$1" ""
}
run_until() { run_steps "" "$1"; } # HEADING, or a part of a command
run_rest() { run_steps "" ""; }

# finish_page: ends the test, which fails if a step of the page has not run.
finish_page() {
	local step line
	while read -r step line _; do
		[ -e "$WORK/$step.done" ] || fail "line $line of $PAGE is run"
	done <"$WORK/steps"
	finish
}
