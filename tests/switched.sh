# shellcheck shell=bash
# Hosts that have only the command "consul", an ordinary user and a unit of their
# own.  Source it after net_up.

cp -rL "$BIN" "$T/bin"
mkdir "$T/path" && ln -s ../bin/discoctl "$T/path/consul"
# shellcheck disable=SC2034 # the tests use it
NOBODY=(setpriv --reuid=65534 --regid=65534 --clear-groups)

# enter_unit puts an agent in the control group of a unit, as systemd would arrange it.
UNIT=site-consul GROUP=
for top in /sys/fs/cgroup{,/unified,/systemd}; do
	[ -e $top/cgroup.procs ] && mkdir -p "$top/$TAG/system.slice/$UNIT.service" 2>/dev/null &&
	    GROUP=$top/$TAG && break
done
trap 'cleanup; [ -z "$GROUP" ] || find "$GROUP" -depth -type d -exec rmdir {} +' EXIT
enter_unit() { [ -z "$GROUP" ] || echo "$1" >"$GROUP/system.slice/$UNIT.service/cgroup.procs"; } # PID

# Each host has its own /dev/shm, and no file of a disco on the test's machine.
cat >"$T/enter" <<'END'
mount --bind "$1/shm" /dev/shm && mount -t tmpfs -o mode=755 none /run || exit 99
for dir in /etc/init.d /{etc,lib,usr/lib}/systemd/system; do
	[ ! -d $dir ] || mount -t tmpfs none $dir
done
export TMPDIR=$1/tmp PATH=${1%/*}/path:$PATH
shift
exec "$@"
END
host() ( # NODE COMMAND...
	[ -z "$GROUP" ] || echo $BASHPID >"$GROUP/cgroup.procs"
	on "$1" unshare -m ${GROUP:+-C} bash "$T/enter" "$T/$1" "${@:2}"
)
for n in $NODES; do install -d -m 1777 "$T/$n/shm" "$T/$n/tmp"; done
