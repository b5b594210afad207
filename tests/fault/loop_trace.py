"""Traces the main threads of processes and reports calls that can wait for a
disk or for a reader.

    loop_trace.py READY-FILE PID...

Creates READY-FILE once all are traced, and runs until SIGTERM.  Then it prints
one line for each kind of forbidden call, and the number of calls that it saw.
"""
import os
import re
import signal
import stat
import subprocess
import sys
import time

DISK_CALLS = """fsync fdatasync sync syncfs sync_file_range rename renameat
    renameat2 unlink unlinkat rmdir mkdir mkdirat link linkat symlink symlinkat
    truncate ftruncate fallocate creat chmod fchmod fchmodat utimensat
    sendfile copy_file_range""".split()
WRITE_CALLS = "write writev pwrite64 pwritev pwritev2 sendto sendmsg sendmmsg".split()
OPEN_CALLS = ["open", "openat"]
LINE = re.compile(r"(?:\[pid +(\d+)\] )?(\w+)\((?:(\d+)<(.*?)>)?(.*)")


def descriptor_waits(pid, fd, target):
    """True if a write to the descriptor can wait.  A socket or pipe that was
    closed before it could be inspected gives None."""
    if target.startswith("/"):
        return not target.startswith(("/proc/", "/dev/null"))
    try:
        with open(f"/proc/{pid}/fdinfo/{fd}") as f:
            flags = int(re.search(r"flags:\s+(\d+)", f.read())[1], 8)
        info = os.stat(f"/proc/{pid}/fd/{fd}")
    except OSError:
        return None
    if not stat.S_ISSOCK(info.st_mode) and not stat.S_ISFIFO(info.st_mode):
        return None
    if f"[{info.st_ino}]" not in target:
        return None
    return not flags & os.O_NONBLOCK


def is_signal_lock(pid, fd, target, rest):
    """libuv guards its signal handlers with one byte in a pipe of its own."""
    return target.startswith("pipe:") and rest.startswith(', ""..., 1') and \
        os.readlink(f"/proc/{pid}/fd/{int(fd) - 1}") == target


def is_forbidden(pid, call, fd, target, rest, known):
    # A file in memory has no disk to wait for.
    if target is not None and target.startswith("/memfd:"):
        return False
    if call in DISK_CALLS:
        return True
    if call in OPEN_CALLS:
        return bool(re.search("O_WRONLY|O_RDWR|O_CREAT", rest)) and \
            not re.search('"/(proc/|dev/null)', rest)
    if call not in WRITE_CALLS or fd is None or "MSG_DONTWAIT" in rest:
        return False
    # The kernel answers a query for the host's addresses at once.
    if "AF_NETLINK" in rest:
        return False
    if known.get((pid, target)) is None:
        known[pid, target] = descriptor_waits(pid, fd, target)
    return known[pid, target] and not is_signal_lock(pid, fd, target, rest)


def is_traced(pid):
    with open(f"/proc/{pid}/status") as f:
        return "TracerPid:\t0\n" not in f.read()


def main(ready, *pids):
    names = {}
    for pid in pids:
        with open(f"/proc/{pid}/comm") as f:
            names[pid] = f.read().strip()
    calls = ",".join("?" + call for call in DISK_CALLS + WRITE_CALLS + OPEN_CALLS)
    tracer = subprocess.Popen(
        ["strace", "-qq", "-y", "-s0", "-e", "signal=none", "-e", "trace=" + calls,
         "-p", ",".join(pids)], stderr=subprocess.PIPE, text=True, errors="replace")
    signal.signal(signal.SIGTERM, lambda *_: tracer.terminate())
    while not all(map(is_traced, pids)):
        if tracer.poll() is not None:
            sys.exit(tracer.stderr.read())
        time.sleep(0.05)
    open(ready, "w").close()
    found, known, count = {}, {}, 0
    for line in tracer.stderr:
        match = LINE.match(line)
        if match is None:
            continue
        pid, call, fd, target, rest = match.groups()
        pid = pid or pids[0]
        count += 1
        if is_forbidden(pid, call, fd, target, rest, known):
            found.setdefault((names[pid], call), line.strip())
    for (name, call), example in sorted(found.items()):
        print(f"forbidden: {name} {call}: {example}")
    print(f"calls: {count}")


if __name__ == "__main__":
    main(*sys.argv[1:])
