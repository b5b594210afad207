# A private Docker engine on a test's host.  Sourced by bash, after tests/lib.sh.
# Call docker_down on exit.
# shellcheck shell=bash

PATH=$PEERS/docker/usr/sbin:$PEERS/docker/usr/bin:$PATH
command -v dockerd >/dev/null || skip_all "no dockerd (mk/deps docker)"
need runc
export DOCKER_HOST=unix://$T/docker.sock DOCKER_CONFIG=$T/docker.client
DOCKER_INIT=

# Prepares the engine's mounts.  Those under /run are shared with the programs
# beside it.  The first argument is a directory for the changes to /etc.
# shellcheck disable=SC2016
DOCKER_START='for dir in /run /opt /var/lib; do mount -t tmpfs tmpfs $dir; done
mount --make-shared /run
mkdir "$1/upper" "$1/work"
mount -t overlay -o "lowerdir=/etc,upperdir=$1/upper,workdir=$1/work" overlay /etc
rm -rf /etc/docker
shift
exec tini -- dockerd "$@"'

# docker_up NODE: starts the engine.  Its PID namespace contains the containers
# too, so that they end with it.
docker_up() {
	local outer
	mkdir "$T/docker.etc"
	nsenter --net="/run/netns/$(ns "$1")" unshare -p -f --mount-proc --kill-child \
	    sh -ec "$DOCKER_START" sh "$T/docker.etc" --host "$DOCKER_HOST" --group root \
	    --data-root "$T/docker.data" --bridge none --iptables=false \
	    --exec-opt native.cgroupdriver=cgroupfs --cgroup-parent "/$TAG" \
	    >"$T/$1/docker.log" 2>&1 &
	outer=$!
	disown
	eventually "Docker runs" docker version || { tail "$T/$1/docker.log"; return 1; }
	DOCKER_INIT=$(pgrep -P "$outer")
}

# beside_docker COMMAND...: runs a program that shares /run with the engine.  Like
# the other programs of a host, it does not see the control groups.
beside_docker() {
	# shellcheck disable=SC2016
	nsenter -t "$DOCKER_INIT" -n -m -p unshare -m --propagation unchanged sh -ec \
	    'umount -l /sys; mount -t sysfs sysfs /sys; exec "$@"' sh "$@"
}

docker_down() {
	[ -z "$DOCKER_INIT" ] || kill_wait -KILL "$DOCKER_INIT"
	find /sys/fs/cgroup -maxdepth 2 -name "$TAG" -exec find {} -depth -type d -delete \; -prune
}
