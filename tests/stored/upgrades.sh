# shellcheck shell=bash
# Hosts that start from the data of an older version.  tests/stored/README describes the
# archives in upgrades/.

# shellcheck source=tests/fault/lib.sh
. tests/fault/lib.sh

# unpack_hosts NAME: replaces the data directories that the archive has, and sets its variables.
unpack_hosts() {
	local archive=tests/stored/upgrades/$1.tar.gz dir
	for dir in $(tar -tzf "$archive" | grep -x 'node[0-9]*/data/'); do rm -rf "${T:?}/$dir"; done
	check "the data of $1 is unpacked" tar -xzf "$archive" -C "$T"
	# shellcheck disable=SC1091 # the archive has this file
	[ ! -e "$T/variables" ] || . "$T/variables"
}

# at_archive_time NODE...: sets the hosts' clocks to the time of the archive, so that its
# certificates and reservations are valid.  Start their agents with "dated".
at_archive_time() {
	local n
	machines "$@"
	for n; do clock "$n" $(($(stat -c %Y "$T/variables") + 1 - $(date +%s))); done
}
