#!/bin/sh
# The steps of cluster.yml that run on a host.  A change of the configuration is
# one step with its rollback, so that a lost connection cannot separate them.
set -u

config=/etc/disco/ansible.json
staged=/etc/disco/.ansible-staged.json	# the agent skips Ansible's hidden files
fallback=/etc/disco/.ansible-fallback.json	# exists until a change has started
creating=/var/lib/disco/ansible-creating	# exists until the cluster is finished
credentials=/var/lib/disco/secure/state.json
data=/var/lib/disco
lock=/run/disco-ansible.lock
package=/var/cache/disco.deb
ticket=/run/disco-ansible.ticket

# Prints the key and its value, if the credentials have it.
credential() { sed -n "s/^ *\"$1\": \"\([^\"]*\)\".*/$1 \1/p" $credentials; }

# Does a host without credentials have a Raft log, or know a server?  "discoctl cluster"
# refuses such a host by the same rule, but only after the package has restarted its agent.
in_open_cluster() {
	for file in $data/raft $data/catalog/raft/log-* $data/catalog/raft/snap-*; do
		[ ! -e "$file" ] || return 0
	done
	timeout 20 discoctl members | grep -qE ' (alive|leaving|failed) +server '
}

# Prints one line for each fact that is true of this host.
status() {
	installed=$(dpkg-query -W -f '${Version} ${db:Status-Status}' disco)
	case $installed in
	"$(dpkg-deb -f $package Version) installed") ;;
	'' | *' installed' | *' not-installed' | *' config-files') echo outdated ;;
	*) echo outdated && echo half-installed ;;
	esac
	if [ ! -e $credentials ]; then
		! in_open_cluster || echo open-cluster
		return 0
	fi
	echo enrolled
	credential datacenter
	# All datacenters share this ID, and it outlasts CA rotations and restores.
	credential cluster
	[ ! -e $creating ] || echo creating
	[ ! -e $fallback ] || echo restarting
	case $(systemctl is-active disco) in activating | failed) echo failing && return ;; esac
	timeout 20 discoctl info |
	    sed -n 's/^\tleader = true/leader/p; s/^\tleader_addr = ..*/has-leader/p'
}

# Runs a command away from the terminal, which can close at any time.
detached() {
	output=$("$@" 2>&1 </dev/null)
	set -- $?
	[ -z "$output" ] || printf '%s\n' "$output"
	return "$1"
}

write_config() { # TEXT
	(umask 077 && printf '%s\n' "$1" >$staged.tmp) &&
	    sync $staged.tmp && mv $staged.tmp $config
}

# enroll IDENTITY COMMAND...: runs the command with IDENTITY as the configuration.
enroll() {
	# Only the keys can be checked without the CA.  A misspelt one could
	# otherwise give the host the wrong datacenter or name for good.
	! discoctl validate $staged 2>&1 | grep "$staged:.*invalid config key" || return 1
	previous={}
	[ ! -e $config ] || previous=$(cat $config)
	write_config "$1" && shift && detached "$@" && return
	[ -e $credentials ] || write_config "$previous"
	return 1
}

# create IDENTITY [OPTION...]: creates the cluster, or finishes its creation.
create() {
	identity=$1
	shift
	if [ -e $credentials ]; then
		detached discoctl cluster create "$@" || return 1
	else
		touch $creating && sync /var/lib/disco || return 1
		if ! enroll "$identity" discoctl cluster create "$@"; then
			[ -e $credentials ] || rm $creating
			return 1
		fi
	fi
	rm $creating && sync /var/lib/disco
}

join() { # IDENTITY
	trap 'rm -f $ticket' EXIT
	rm -f $creating
	enroll "$1" discoctl cluster join $ticket
}

# This request needs neither a token nor a leader.  If http_config.block_endpoints
# rejects it, the agent's start has to suffice.
reaches_server() {
	reply=$(timeout 20 discoctl catalog datacenters 2>&1) ||
	    case $reply in *'Endpoint is blocked'*) ;; *) return 1 ;; esac
}

# A client with the wrong datacenter starts, but finds no server.
wait_for_server() {
	end=$(($(date +%s) + 60))
	until reaches_server; do
		[ "$(date +%s)" -lt $end ] || { echo "The agent no longer reaches a server."; return 1; }
		sleep 1
	done
}

# Restarts the agent with the staged configuration, or returns to the previous one.
restart() {
	# An interrupted run may still be here, or may have cut the agent off.
	umask 077 && exec 9>$lock && flock 9 || return 1
	verify=true
	if [ -e $fallback ] || reaches_server; then verify=wait_for_server; fi
	if [ ! -e $fallback ]; then
		[ -e $config ] || write_config {} || return 1
		ln $config $fallback || return 1
	fi
	sync $staged && mv $staged $config || return 1
	if ! detached discoctl validate -quiet /etc/disco; then
		mv $fallback $config
	elif ! detached systemctl restart disco || ! $verify; then
		mv $fallback $config
		detached journalctl -q -u disco -o cat -n 10
		detached systemctl restart disco
	else
		rm $fallback
		return
	fi
	echo "The new configuration does not work, so $config is as it was before."
	return 1
}

trap '' HUP PIPE
case $1 in
status) status 2>/dev/null ;;
create | join | restart) "$@" ;;
*) echo "usage: host.sh status | create IDENTITY [OPTION...] | join IDENTITY | restart" >&2; exit 2 ;;
esac
