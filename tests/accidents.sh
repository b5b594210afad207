# shellcheck shell=bash
# What tests/net/cli/accidents-* share.  Source it after tests/lib.sh.
#
# With HOSTS=switched, the accidents happen on the hosts of tests/switched.sh, and
# all advice of doctor must name only commands, units and files that exist there.

# shellcheck source=tests/doctor.sh
. tests/doctor.sh

switched() { [ "${HOSTS:-}" = switched ]; }

# shellcheck disable=SC2034 # the tests use COMMAND
if ! switched; then
	COMMAND=discoctl
	hosts_up() { net_up "$1"; }
	give_to_agent() { :; }
	check_advice() { :; }
	run_service() { # NODE
		on "$1" "$BIN/discod" -service -node "$1" -advertise "$(ip_of "$1")" \
		    -data-dir "$T/$1/data" -run-dir "$T/$1/run" -log-file "$T/$1/log/"
	}
	return
else
	COMMAND=consul
fi

hosts_up() { # COUNT
	net_up "$1"
	# shellcheck source=tests/switched.sh
	. tests/switched.sh
	[ -n "$GROUP" ] || skip "the unit's name: no control group can be created"
}
give_to_agent() { chown -R nobody "$1"; }

# run_service NODE [OPTION...]: runs the agent in the foreground, as the unit does.
run_service() {
	local d=$T/$1
	[ -e "$d/data" ] || install -d -o nobody "$d/data"
	host "$1" "${NOBODY[@]}" consul agent -node "$1" -advertise "$(ip_of "$1")" \
	    -data-dir "$d/data" -config-file "$d/consul.json" -pid-file "$d/tmp/pid" "${@:2}"
}

# These replace the functions of tests/lib.sh and tests/doctor.sh.
agent() {
	local d=$T/$1
	: >"$d/consul.log"
	run_service "$@" >>"$d/consul.log" 2>&1 &
	disown
	eventually "$1 starts" grep -q 'all daemons ready' "$d/consul.log" || return 1
	enter_unit "$(pid_of "$1")"
	ln -sfn "$d"/tmp/disco-* "$d/run"
}
pid_of() { cat "$T/$1/tmp/pid"; }
ctl() { host "$1" consul "${@:2}"; }
findings() {
	ctl "$1" doctor -format=json "${@:2}" | tee -a "$T/reports"
	[ "${PIPESTATUS[0]}" -lt 3 ]
}

# consul_has WORD...: does "consul" have this command, with these options?
consul_has() {
	local word command=() help=
	# Only a group gets another word, because a command with arguments would run.
	for word; do
		[[ $word != -* ]] || break
		command+=("$word")
		help=$(ctl node1 "${command[@]}" -help 2>&1)
		grep -qE "^Usage: consul ${command[*]}( |\$)" <<<"$help" || return 1
		grep -qiE '^Usage:.*<subcommand>|^Subcommands' <<<"$help" || break
	done
	for word; do
		[[ $word != -* ]] || grep -qE -e " ${word%%=*}([= ]|\$)" <<<"$help" || return 1
	done
}

# can_follow TEXT: do its commands, units and files exist?
can_follow() {
	local words path
	while read -ra words; do
		case ${words[0]} in
		consul) consul_has "${words[@]:1}" ;;
		systemctl) [ -n "$GROUP" ] && [ "${words[2]}" = "$UNIT" ] ;;
		journalctl) [ "${words[1]}" = -k ] || { [ -n "$GROUP" ] && [ "${words[2]}" = "$UNIT" ]; } ;;
		*) host node1 sh -c "command -v ${words[0]}" ;;
		esac </dev/null || { echo "the host cannot run: ${words[*]}"; return 1; }
	done < <(grep -oP '\b[Rr]un\b[^:.]*: \K[^;]+?(?=;|\. |\.?$)' <<<"$1"
	    grep -oP '(?<![\w/.-])(consul|systemctl|journalctl) .+?(?=[";,]|\. |\.?$)' <<<"$1")
	while read -r path; do
		host node1 ls -d "$path" </dev/null || return 1
	done < <(grep -oP '(?<![^ "])/[\w/.-]*\w' <<<"$1")
}

# check_advice: examines everything that doctor has reported during the test.
check_advice() {
	local text
	say "the advice"
	jq -r '.Conditions[] | .Fix' "$T/reports" | sort -u | grep . >"$T/fixes"
	jq -r '.Conditions[] | .Page' "$T/reports" | sort -u | grep . >"$T/pages"
	jq -r '.. | strings' "$T/reports" | sed "s,$T,,g" | sort -u >"$T/texts"
	check "doctor has given some" test -s "$T/fixes" -a -s "$T/pages"
	check "no report names a part of disco's package" no_match -E \
	    'discoctl|discod -|_disco|docs/|d\.log|[a-z]\([158]\)|/(etc|default|lib|log|run)/disco|(start|status|enable|-u) disco' \
	    "$T/texts"
	while read -r -u 3 text; do check "it can be followed: $text" can_follow "$text"; done 3<"$T/fixes"
	while read -r -u 3 text; do check "it is pasted: $text" says "#" host node1 sh -ec "$text 2>/dev/null"; done 3<"$T/pages"
}
