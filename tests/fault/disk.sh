# Disk faults for cluster tests.  A host gets a real file system of its own, which
# a test can stall, break, fill and cut the power of.  Source this file after
# tests/lib.sh, and do not replace its EXIT trap.
#
#	disk_new NODE [xfs|ext4 [DIR]]	mounts it on DIR (default: $T/NODE/data)
#	disk_stall, disk_resume NODE	every change blocks, while reads go on
#	disk_fail, disk_repair NODE	the device fails every write with EIO
#	disk_fill, disk_free NODE	there is no space left
#	disk_power_cut NODE		kills the host and loses unsynced data
#	disk_reboot NODE		kills the host and drops only the cache
#
# The device is a loop device whose image lies on a second, private file system.
# Making the image immutable there makes the device's writes fail.  XFS, the
# default, keeps its journal on another device, so it survives that: a sync fails,
# its data never reaches the disk, and later syncs succeed after disk_repair.
# ext4 aborts its journal instead, and is read-only until disk_reboot.
#
# A function that cannot do its work fails the test and ends it.

need mkfs.xfs xfsprogs
need xfs_io xfsprogs
need mkfs.ext4 e2fsprogs
need fsfreeze util-linux
losetup -f >/dev/null 2>&1 || skip_all "there are no loop devices"

# disk_dir NODE: prints the mount point.
disk_dir() { readlink "$T/$1/disk/mounted"; }

# disk_must COMMAND...: ends the test if the command fails.
disk_must() {
	local out
	out=$("$@" 2>&1) && return
	fail "disk: $*: $out"
	finish
}

# The loop devices detach themselves when their file system is unmounted.
disk_mount() { # NODE
	local d=$T/$1/disk journal status
	mkdir -p "$(disk_dir "$1")"
	if [ ! -e "$d/pool/journal" ]; then
		mount -t ext4 -o loop "$d/pool/image" "$(disk_dir "$1")"
		return
	fi
	journal=$(losetup -f --show "$d/pool/journal") || return 1
	mount -t xfs -o "loop,logdev=$journal" "$d/pool/image" "$(disk_dir "$1")"
	status=$?
	losetup -d "$journal"
	return $status
}

# Each "ip netns exec" on the machine holds a copy of the mount.  Removing the
# mount point detaches those copies, too.
disk_detach() { umount -l "$1" && rmdir "$1"; }

# Returns when the kernel has released the file system, and with it the cache.
disk_unmount() { # NODE
	local end=$((SECONDS + HANGS_S)) pool=$T/$1/disk/pool
	disk_detach "$(disk_dir "$1")" || return 1
	while grep -qsF "$pool/" /sys/block/loop*/loop/backing_file; do
		[ "$SECONDS" -lt "$end" ] || { echo "it is still in use"; return 1; }
		sleep 0.05
	done
}

disk_new() { # NODE [xfs|ext4 [DIR]]
	local d=$T/$1/disk
	mkdir -p "$d/pool"
	ln -s "${3:-$T/$1/data}" "$d/mounted"
	# All images are sparse.  XFS needs at least 300 MB, and 64 MB of journal.
	truncate -s 512m "$d/pool.img"
	disk_must mkfs.ext4 -q -O ^has_journal -N 64 "$d/pool.img"
	disk_must mount -o loop "$d/pool.img" "$d/pool"
	truncate -s 320m "$d/pool/image"
	if [ "${2:-xfs}" = ext4 ]; then
		disk_must mkfs.ext4 -q -b 4096 -m 0 -E lazy_itable_init=0 "$d/pool/image"
	else
		truncate -s 64m "$d/pool/journal"
		disk_must mkfs.xfs -q -l "logdev=$d/pool/journal,size=64m" "$d/pool/image"
	fi
	disk_must disk_mount "$1"
	rm -rf "$(disk_dir "$1")/lost+found"
	sync -f "$(disk_dir "$1")"
}

# A process that waits for a stalled disk cannot be killed before disk_resume.
disk_stall() { disk_must fsfreeze -f "$(disk_dir "$1")"; }
disk_resume() { disk_must fsfreeze -u "$(disk_dir "$1")"; }

disk_fail() { disk_must chattr +i "$T/$1/disk/pool/image"; }
disk_repair() { disk_must chattr -i "$T/$1/disk/pool/image"; }

# Blocks that a file already owns stay writable, as on any full disk.
disk_fill() { # NODE
	local ballast size offset=0
	ballast=$(disk_dir "$1")/ballast
	for size in $((32 << 20)) $((2 << 20)) $((128 << 10)) 4096; do
		while fallocate -o $offset -l $size "$ballast" 2>/dev/null; do
			offset=$((offset + size))
		done
	done
	head -c 16m /dev/zero 2>/dev/null >>"$ballast" || return 0
	fail "disk: $1 is full"
	finish
}
disk_free() { disk_must rm "$(disk_dir "$1")/ballast"; }

# disk_reboot NODE: afterwards, files hold only what reached the device.  Stop the
# agent first for an orderly reboot.  This also ends a stall and repairs the device.
disk_reboot() {
	fsfreeze -u "$(disk_dir "$1")" 2>/dev/null
	crash_host "$1"
	disk_repair "$1"
	disk_must disk_unmount "$1"
	disk_must disk_mount "$1"
}

# disk_power_cut NODE: the file system stops without writing its cache or its
# journal.  The host's processes are stopped first, so they never see an error.
# The file system is mounted again on return, and the caller starts the agent.
disk_power_cut() {
	ip netns pids "$(ns "$1")" | xargs -r kill -STOP 2>/dev/null
	disk_must xfs_io -x -c shutdown "$(disk_dir "$1")"
	disk_reboot "$1"
}

# Releases every disk, in whatever state it is.
disk_cleanup() {
	local link node
	for link in "$T"/*/disk/mounted; do
		[ -L "$link" ] || continue
		node=${link#"$T"/} node=${node%%/*}
		! mountpoint -q "$(disk_dir "$node")" || fsfreeze -u "$(disk_dir "$node")"
		chattr -i "$T/$node/disk/pool/image"
		crash_host "$node"
		disk_detach "$(disk_dir "$node")"
		disk_detach "$T/$node/disk/pool"
		rm "$link"
	done 2>/dev/null
}
trap 'disk_cleanup; cleanup' EXIT

# A frozen file system must not outlive a test that is killed with SIGKILL, so a
# process outside the test's process group waits for that.
setsid -f bash >/dev/null 2>&1 <<<"$(declare -p T TAG HANGS_S; declare -f)
	tail -s 2 --pid=$$ -f /dev/null; disk_cleanup"
