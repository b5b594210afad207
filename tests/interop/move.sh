# shellcheck shell=bash
# Hosts for the tests of disco-move: each has sshd, a stand-in for systemctl, and a
# configuration that both Consul and disco read.  Sourced by bash, after
# tests/interop/lib.sh and net_up.

need sshd openssh-server
need ssh openssh-client

# shellcheck disable=SC2034 # for the script that sources this file
SERVERS="node1 node2 node3"
ROOT_TOKEN=11111111-1111-4111-8111-111111111111
KEY=$("$BIN/discoctl" keygen)
tests/tls/make "$T/certs" || { fail "certificates"; finish; }
chmod 644 "$T/certs"/*

# conf NODE CERTIFICATE SERVICES [MORE]: writes what /etc/consul.d and /etc/disco
# have on a real host.  POLICY is the default policy of the ACLs.
conf() {
	cat >"$T/$1/consul.json" <<J
{ "ca_file": "$T/certs/ca.pem", "cert_file": "$T/certs/$2.pem", "key_file": "$T/certs/$2.key",
  "verify_incoming": true, "verify_outgoing": true, "verify_server_hostname": true,
  "acl": { "enabled": true, "default_policy": "$POLICY", "enable_token_persistence": true,
    "tokens": { "master": "$ROOT_TOKEN" } },
  "encrypt": "$KEY", "client_addr": "0.0.0.0", "leave_on_terminate": false,
  "retry_join": [ "10.0.0.2", "10.0.0.3", "10.0.0.4" ], "retry_interval": "1s", ${4:-}
  "services": [ $3 ] }
J
}

mkdir "$T/bin" "$T/ssh"
ln -s "$PWD/rc.d/disco-move" "$T/bin"

# It starts an agent, and stops it with the signal that disco-move gave the unit.
# If the file broken.UNIT exists, the next start of that unit fails.
cat >"$T/bin/systemctl" <<'S'
#!/bin/sh
for unit; do :; done
pids() {
	case $unit in
	consul) pgrep -f "^$CONSUL agent .*-data-dir $D/consul-data " ;;
	disco) pgrep -f "^$BIN/discod -node .*-data-dir $D/data " ;;
	esac
}
case $1 in
disable)
	pids | xargs -r kill "-$(sed -n s/KillSignal=SIG//p "$D/units/$unit.service.d/disco-move.conf")"
	while pids >/dev/null; do sleep 0.2; done ;;
enable)
	! rm "$D/broken.$unit" 2>/dev/null || exit 1
	! pids >/dev/null || exit 0
	case $unit in
	consul) setsid "$CONSUL" agent -node "$NODE" -bind "$IP" -data-dir "$D/consul-data" \
	    -config-file "$D/consul.json" -config-dir "$D/consul.d" </dev/null >>"$D/consul.log" 2>&1 & ;;
	disco) "$BIN/discod" -node "$NODE" -advertise "$IP" -data-dir "$D/data" -config-file "$D/consul.json" \
	    -config-dir "$D/etc" -run-dir "$D/run" -log-file "$D/log/" </dev/null >>"$D/discod.out" 2>&1 ;;
	esac ;;
is-active) pids >/dev/null ;;
show) echo loaded ;;
daemon-reload) ;;
*) echo "systemctl $*: unknown"; exit 1 ;;
esac
S

# The real client, with the keys of this test and nothing of the machine's.
printf '#!/bin/sh\nexec %s -F %s "$@"\n' "$(command -v ssh)" "$T/ssh/config" >"$T/bin/ssh"
chmod +x "$T/bin/systemctl" "$T/bin/ssh"
ssh-keygen -q -t ed25519 -N '' -f "$T/ssh/host"
ssh-keygen -q -t ed25519 -N '' -f "$T/ssh/user"
echo "10.0.0.* $(cat "$T/ssh/host.pub")" >"$T/ssh/known_hosts"
cat >"$T/ssh/config" <<C
BatchMode yes
IdentityFile $T/ssh/user
IdentitiesOnly yes
IdentityAgent none
UserKnownHostsFile $T/ssh/known_hosts
KexAlgorithms curve25519-sha256
C

# host_up NODE: writes the host's /etc/default/disco-move and starts its sshd, which
# gets a /run of its own.  Nothing of this script's environment reaches a session.
host_up() {
	local d=$T/$1
	mkdir -p "$d/etc" "$d/consul.d" "$d/log"
	cat >"$d/move.conf" <<C
export D=$d NODE=$1 IP=$(ip_of "$1") BIN=$BIN CONSUL=$CONSUL PATH=$T/bin:$BIN:/usr/sbin:/usr/bin:/sbin:/bin
CONSUL_DATA=$d/consul-data CONSUL_CONF=$d/consul.d DISCO_DATA=$d/data DISCO_CONF=$d/etc UNITS=$d/units
DISCO_CHECK="discod -n -config-file $d/consul.json -config-dir $d/etc -data-dir $d/data"
LEADER_S=$HANGS_S
C
	cat >"$d/sshd.conf" <<C
ListenAddress $(ip_of "$1")
HostKey $T/ssh/host
AuthorizedKeysFile $T/ssh/user.pub
AuthenticationMethods publickey
StrictModes no
UsePAM no
PidFile none
SetEnv DISCO_MOVE=$d/move.conf HOME=$d PATH=$T/bin:/usr/bin:/bin
C
	run_on "$1" sshd.log unshare -m sh -c \
	    'mount -t tmpfs -o mode=755 none /run && mkdir /run/sshd && exec "$0" -D -e -f "$1"' \
	    "$(command -v sshd)" "$d/sshd.conf"
	eventually "$1 has sshd" listens "$1" 22 || { cat "$d/sshd.log"; finish; }
}

# host NODE COMMAND...: runs a command at the host's console, without ssh.
host() {
	local n=$1
	shift
	on "$n" env DISCO_MOVE="$T/$n/move.conf" sh -c '. "$DISCO_MOVE" && exec "$@"' sh "$@"
}

# The administrator works on node4, and only the shell there has the token.
admin() { CONSUL_HTTP_TOKEN=$ROOT_TOKEN host node4 discoctl "$@"; }
# remote NODE COMMAND...: runs a command through ssh, from that shell.
remote() { CONSUL_HTTP_TOKEN=$ROOT_TOKEN host node4 ssh "root@$(ip_of "$1")" "${@:2}"; }
# adopt [-back]: runs the documented command.
adopt() { admin adopt "$@" -run 'ssh root@$ADDRESS disco-move $STEP' >"$T/adopt" 2>&1 || { cut -c1-200 "$T/adopt" | tail -n 20; return 1; }; }
