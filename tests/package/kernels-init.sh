#!/bin/busybox sh
# The first process of each guest of tests/package/kernels.  It reports its checks on the
# console, in the format of tests/told.py.  Its settings come from the kernel's command line.
# shellcheck shell=dash
: "${fs:?}" "${user:?}" "${round:?}" "${year=}" "${hidepid=0}" "${ip_version=4}" "${landlock=}"
/bin/busybox --install -s /bin
export PATH=/bin:/usr/bin

# check WHAT COMMAND...: a failure shows the agent's log, and ends the guest.
check() {
	local what="$1"
	shift
	if "$@" >/tmp/out 2>&1; then
		echo "ok $what"
		return
	fi
	echo "no $what"
	tail -n 20 /tmp/out /tmp/log
	poweroff -f
}
retry() {
	for _ in $(seq 120); do
		"$@" >/tmp/try 2>&1 && return
		[ -d "/proc/$agent" ] || break
		sleep 0.5
	done
	cat /tmp/try
	return 1
}
eventually() {
	local what="$1"
	shift
	check "$what" retry "$@"
}

mount_data() {
	local key
	case $fs in
	9p) mount -t 9p -o trans=virtio,version=9p2000.L,cache=none,msize=262144 share /data ;;
	ecryptfs)
		key=$(echo test | ecryptfs-add-passphrase - | sed -n 's/.*\[\(.*\)\].*/\1/p')
		mount -t ext4 /dev/vda /lower && mount -t ecryptfs \
		    -o "ecryptfs_sig=$key,ecryptfs_cipher=aes,ecryptfs_key_bytes=16" /lower /data ;;
	*) mount -t "$fs" /dev/vda /data ;;
	esac
}

set_up_host() {
	mount -t proc -o "hidepid=$hidepid" proc /proc
	mount -t devtmpfs dev /dev
	chmod 755 /
	chmod 1777 /tmp
	while read -r module; do insmod "/modules/$module.ko"; done </modules/order
	[ -z "$year" ] || check "the clock is set" date -u -s "$year-01-01 00:10:00"
	# Data reaches the disk only if a program asks for that.
	echo 0 >/proc/sys/vm/dirty_writeback_centisecs
	printf '%s\n' root:x:0:0::/:/bin/sh consul:x:1000:1000::/:/bin/sh >/etc/passwd
	printf '%s\n' root:x:0: consul:x:1000: >/etc/group
	ip link set lo up
	address=127.0.0.1 host=127.0.0.1 type=a
	[ "$ip_version" = 4 ] || address=::1 host='[::1]' type=aaaa
	export CONSUL_HTTP_ADDR="$host:8500"
	check "Linux $(uname -r) mounts $fs in $(date +%Y)" mount_data
	chmod 777 /data
	echo up >/tmp/index.html
	httpd -p "$host:8080" -h /tmp
}

start_agent() {
	cat >/etc/consul.hcl <<-END
		enable_local_script_checks = true
		service {
		  name = "web"
		  port = 8080
		  checks = [
		    { http = "http://$host:8080/", interval = "1s" },
		    { tcp = "$host:8080", interval = "1s" },
		    { args = ["/bin/true"], interval = "1s" }
		  ]
		}
	END
	su "$user" -c "exec consul agent -server -bootstrap-expect=1 -node guest -sandbox required \
	    -bind $address -client $address -data-dir /data/consul -config-file /etc/consul.hcl" \
	    >/tmp/log 2>&1 &
	agent=$!
}

get() { wget -qO - "http://$CONSUL_HTTP_ADDR$1"; } # PATH
passes() { get '/v1/health/service/web?passing' | grep 8080; }
resolves() { nslookup "-type=$type" "$1.service.consul" "$host:8600" | grep -Fx "Address: $address"; }
has_filter() { grep '^Seccomp:.2' "/proc/$(pidof "$1" | cut -d ' ' -f 1)/status"; } # DAEMON
# A daemon's limits appear after five seconds, and their braces would end the match.
has_landlock() {
	get /v1/disco/status | tr -d ' \n' | sed 's/"Limits":[^]]*]//g' |
	    grep -E '"Name":"catalogd"[^}]*landlock'
}
has_ended() { [ ! -d "/proc/$1" ]; } # PID
lacks() { [ "$(grep -c "$1" "$2")" = 0 ]; } # TEXT FILE

check_agent() {
	eventually "the server stores a key" consul kv put round "$round"
	eventually "an HTTP, a TCP and a script check pass" passes
	eventually "DNS returns the service" resolves web
	for daemon in catalogd apid dnsd; do check "$daemon has a seccomp filter" has_filter $daemon; done
	[ -z "$landlock" ] || check "catalogd has Landlock" has_landlock
	if [ "$fs" = ecryptfs ]; then
		eventually "the log names what Landlock omits" grep 'WARN.*Landlock.*eCryptfs' /tmp/log
	else
		check "the log has no warning about the sandbox" lacks 'WARN.*sandbox' /tmp/log
	fi
	check "no daemon has exited" lacks ' exited' /tmp/log
}

first_round() {
	local i=0 pid
	if [ "$hidepid" != 0 ]; then
		pid=$(pidof dnsd)
		check "the agent's user cannot see dnsd" su "$user" -c "test ! -d /proc/$pid"
		check "dnsd is stopped" kill -STOP "$pid"
		eventually "discod replaces it" has_ended "$pid"
	fi
	check "a service is registered" consul services register -name=added -port=80
	touch /data/unsynced && sync && echo data >/data/unsynced
	while i=$((i + 1)) && consul kv put "key/$i" "$i" >/dev/null; do
		echo "acknowledged key/$i:$i"
	done
	check "the writes go on until the power is cut" false
}

second_round() {
	# 9p has no cache in the guest.
	[ "$fs" = 9p ] || check "the power cut has lost a write that was not synced" lacks data /data/unsynced
	eventually "the registered service is back" resolves added
	consul kv get -recurse key/ | sed 's/^/stored /'
	echo "the end"
	poweroff -f
}

set_up_host
start_agent
check_agent
if [ "$round" = first ]; then first_round; else second_round; fi
