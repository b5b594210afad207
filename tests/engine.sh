# A real container engine on a test's host: Podman, with a store of its own for
# each host.  Sourced by bash, after tests/podman.sh.  Call engines_down on exit.
# shellcheck shell=bash

need nginx nginx-light
ENGINES=
NGINX=docker.io/library/nginx

# podman_on NODE ARGUMENT...: `ip netns exec` would hide the control groups.
podman_on() {
	local n=$1
	shift
	CONTAINERS_STORAGE_CONF=$T/$n/store.conf CONTAINERS_CONF=$T/$n/containers.conf \
	    nsenter --net="/run/netns/$(ns "$n")" podman "$@"
}

# nginx_files: prints an archive of this system's nginx.  Tests have no registry.
nginx_files() {
	local root=$T/nginx
	if [ ! -d "$root" ]; then
		mkdir -p "$root"/{etc/nginx,tmp,var/lib/nginx,var/log/nginx} || return 1
		{ command -v nginx; echo /bin/sh; ldd "$(command -v nginx)" | grep -o '/[^ ]*'; } |
		    xargs cp -L --parents -t "$root" || return 1
		echo root:x:0:0::/:/bin/sh >"$root/etc/passwd"
		echo root:x:0: >"$root/etc/group"
		cat >"$root/etc/nginx/nginx.conf" <<-'END'
		daemon off; master_process off; user root; pid /tmp/nginx.pid;
		events {}
		http { server { listen 80; if (-f /tmp/broken) { return 500; } return 200; } }
		END
	fi
	tar -C "$root" -c .
}

# engine_new NODE: gives the host a Podman that has the image $NGINX.
engine_new() {
	local d=$T/$1
	sed "s|$T/store|$T/$1.s|" "$CONTAINERS_STORAGE_CONF" >"$d/store.conf"
	sed "/^\[engine\]/a events_logger = \"file\"\nevents_logfile_path = \"$d/events\"" \
	    "$CONTAINERS_CONF" >"$d/containers.conf"
	ENGINES="$ENGINES $1"
	nginx_files >"$T/nginx.tar"
	check "$1 has the image" podman_on "$1" import -c 'EXPOSE 80' \
	    -c "CMD [\"$(command -v nginx)\"]" "$T/nginx.tar" $NGINX
}

# engine_start NODE SOCKET: serves the API there.
engine_start() {
	rm -f "$2"
	podman_on "$1" system service --time=0 "unix://$2" >>"$T/$1/podman.out" 2>&1 &
	disown
}
# engine_crash SOCKET: kills the server of the API.  The containers keep running.
engine_crash() { kill_wait -KILL "$(pgrep -f "^podman system service .*unix://$1\$")"; }

engines_down() {
	local n
	for n in $ENGINES; do
		podman_on "$n" rm -fa --depend -t 0
		podman_on "$n" umount -a
		umount "$T/$n.s/overlay"
	done >/dev/null 2>&1
}

# ---- for tests/docs ----

# engine_for_machine NODE: Podman cannot run inside a booted machine.  It runs
# beside it, in the same network, and has its socket at the usual path there.
engine_for_machine() {
	local dir
	dir=/proc/$(pid1 "$1")/root/run/podman
	engine_new "$1"
	mkdir -p "$dir" && engine_start "$1" "$dir/podman.sock"
}
# type_beside_engine HOST PROMPT COMMAND: a type_on that uses that Podman.
type_beside_engine() {
	case $3 in
	podman\ *) eval "podman_on $1 ${3#podman }" ;;
	*) type_on_machine "$@" ;;
	esac
}
