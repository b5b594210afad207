# A private Podman for one test: its images, containers and networks are under
# $T.  Sourced by bash, after tests/lib.sh.  Call podman_down on exit.
# shellcheck shell=bash

need podman
export CONTAINERS_STORAGE_CONF=$T/store.conf CONTAINERS_CONF=$T/containers.conf
mkdir "$T/store" "$T/networks"
cat >"$CONTAINERS_STORAGE_CONF" <<END
[storage]
driver = "overlay"
graphroot = "$T/store"
runroot = "$T/store.run"
END
# The default limits are higher than a test may be allowed to set.
cat >"$CONTAINERS_CONF" <<END
[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
[engine]
runtime = "runc"
[network]
network_config_dir = "$T/networks"
END

podman_down() {
	podman rm -fa >/dev/null 2>&1
	podman umount -a >/dev/null 2>&1
}
