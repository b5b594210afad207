# Private Docker engines on a test's hosts.  Each has its own socket, data and
# mounts.  Sourced by bash, after tests/lib.sh.  Call docker_down on exit.
# shellcheck shell=bash

[ -x "$PEERS/docker/usr/sbin/dockerd" ] || skip_all "no dockerd (mk/deps docker)"
PATH=$PEERS/docker/usr/sbin:$PEERS/docker/usr/bin:$PATH
need runc
need iptables
need tini

docker_socket() { echo "unix://$T/$1/docker.sock"; }	# NODE
# Plain "docker" reaches the engine of node1, and never that of this machine.
unset DOCKER_CONTEXT DOCKER_TLS_VERIFY DOCKER_API_VERSION
DOCKER_HOST=$(docker_socket node1)
export DOCKER_HOST DOCKER_CONFIG=$T/docker.client
declare -A DOCKER_INIT=()

# docker_on NODE ARGUMENT...: runs the client for that host's engine.
docker_on() { DOCKER_HOST=$(docker_socket "$1") docker "${@:2}"; }

# Prepares an engine's mounts.  Those under /run are shared with the programs
# beside it.  The argument is a directory for the changes to /etc.
# shellcheck disable=SC2016
DOCKER_MOUNTS='for dir in /run /opt /var/lib; do mount -t tmpfs tmpfs $dir; done
mount --make-shared /run
mkdir "$1/upper" "$1/work"
mount -t overlay -o "lowerdir=/etc,upperdir=$1/upper,workdir=$1/work" overlay /etc
rm -rf /etc/docker /etc/resolv.conf
: >/etc/resolv.conf
: >"$1/ready"
exec tini -- sleep infinity'

# docker_up NODE [DOCKERD-OPTION...]: gives the host an engine, and starts it.  Its
# PID namespace contains the containers too, so that they end with the test.
docker_up() {
	local outer etc=$T/$1/docker.etc
	mkdir "$etc"
	nsenter --net="/run/netns/$(ns "$1")" unshare -p -f --mount-proc --kill-child \
	    sh -ec "$DOCKER_MOUNTS" sh "$etc" >>"$T/$1/docker.log" 2>&1 &
	outer=$!
	disown
	eventually "$1: Docker has its own mounts" test -e "$etc/ready" ||
	    { tail "$T/$1/docker.log"; return 1; }
	DOCKER_INIT[$1]=$(pgrep -P "$outer")
	docker_start "$@"
}

# docker_start NODE [DOCKERD-OPTION...]: starts the engine again after docker_stop.
docker_start() {
	nsenter -t "${DOCKER_INIT[$1]}" -n -m -p dockerd --host "$(docker_socket "$1")" \
	    --group root --data-root "$T/$1/docker.data" --pidfile /run/docker.pid \
	    --exec-opt native.cgroupdriver=cgroupfs --cgroup-parent "/$TAG" "${@:2}" \
	    >>"$T/$1/docker.log" 2>&1 &
	echo $! >"$T/$1/docker.outer"
	disown
	eventually "$1: Docker runs" docker_on "$1" version || { tail "$T/$1/docker.log"; return 1; }
}

# docker_stop NODE: shuts the engine down.  It stops its containers, unless it has
# the option --live-restore.
docker_stop() {
	local outer
	outer=$(cat "$T/$1/docker.outer")
	kill "$(pgrep -P "$outer")" && wait_stopped "$outer"
}

# docker_requests NODE: prints the method and URL of each request that an engine with --debug
# has logged.  Docker 28 has them in fields, and earlier versions in the message.
docker_requests() {
	sed -nE -e 's/.*msg="Calling ([A-Z]+ [^"]*)".*/\1/p' \
	    -e 's/.*msg="handling ([A-Z]+) request".* request-url="?([^" ]*).*/\1 \2/p' "$T/$1/docker.log"
}

# box_files: prints an archive of BusyBox, with the page /www/index.html.
box_files() {
	local root=$T/box program
	if [ ! -d "$root" ]; then
		mkdir -p "$root"/{bin,tmp,www} && cp "$PEERS/docker/busybox" "$root/bin" || return 1
		for program in $("$root/bin/busybox" --list); do
			[ "$program" = busybox ] || ln -s busybox "$root/bin/$program"
		done
		echo fine >"$root/www/index.html"
	fi
	tar -C "$root" -c .
}

# docker_box NODE: imports the image "box", which serves that page on port 80.  It
# exposes no port.  Tests have no registry.
docker_box() {
	box_files >"$T/box.tar"
	check "$1 has the image box" docker_on "$1" import \
	    -c 'CMD ["httpd", "-f", "-h", "/www"]' "$T/box.tar" box
}

# need_compose: makes "docker compose" work, or skips the rest of the test.
need_compose() {
	local program=$PEERS/compose/bin/docker-compose
	[ -x "$program" ] || skip_all "no Docker Compose (mk/deps docker)"
	mkdir -p "$DOCKER_CONFIG/cli-plugins" && ln -sf "$program" "$DOCKER_CONFIG/cli-plugins"
}

# beside_docker NODE COMMAND...: runs a program that shares /run with the engine.
# Like the other programs of a host, it does not see the control groups.
beside_docker() {
	# shellcheck disable=SC2016
	nsenter -t "${DOCKER_INIT[$1]}" -n -m -p unshare -m --propagation unchanged sh -ec \
	    'umount -l /sys; mount -t sysfs sysfs /sys; exec "$@"' sh "${@:2}"
}

docker_down() {
	local init
	for init in "${DOCKER_INIT[@]}"; do stopped "$init" || kill_wait -KILL "$init"; done
	find /sys/fs/cgroup -maxdepth 2 -name "$TAG" -exec find {} -depth -type d -delete \; -prune
}
