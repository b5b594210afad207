"""Brings the cluster of churn.sh to rest, and reads the counters of allocations.c."""
import array
import ctypes
import mmap
import os
import signal
import time

import churn_load as load
from driver import Failure, awaited

# Daemons drop things on timers of up to five seconds.
TIMERS_S = 6
RAFT_WINDOW_BYTES = 16 << 20
JOURNAL_BYTES = 128 << 10
VALUE_BYTES = 100 << 10
KEY_BYTES = 8 << 10


def advance_clocks(seconds):
    """The signals interrupt epoll_wait(2), so that each daemon notices its expired timers."""
    with open(load.T + "/machine", "r+b") as file:
        ctypes.c_int64.from_buffer(mmap.mmap(file.fileno(), 0), 16).value += seconds
    for host in load.HOSTS:
        host.api.close()
        for pid in load.daemons(host).values():
            os.kill(pid, signal.SIGSTOP)
            os.kill(pid, signal.SIGCONT)


def touch_tables():
    """The history and the token caches drop old rows only when they are used."""
    load.remove(load.SERVERS[0], "acl/token/" + load.new_token(load.SERVERS[0])["AccessorID"])
    for host in load.HOSTS:
        awaited(host.get, "agent/services", load.ADMIN)


def displace_tables():
    """Fills the Raft log's window and the journal of removed rows."""
    server = load.SERVERS[0]
    for number in range(JOURNAL_BYTES // KEY_BYTES + 1):
        path = "kv/" + str(number).zfill(KEY_BYTES)
        load.write(server, path, b"")
        load.remove(server, path)
    for number in range(RAFT_WINDOW_BYTES // VALUE_BYTES + 1):
        load.write(server, "kv/filler", bytes([number]) * VALUE_BYTES)


def read_counters():
    """Returns the counters by program, host and process ID."""
    counters = {}
    for host in load.HOSTS:
        for program, pid in load.daemons(host).items():
            with open("%s/%s/machine.%d" % (load.T, host, pid), "rb") as file:
                numbers = array.array("q", file.read())
            if sum(numbers) <= 0:
                raise Failure("%s of %s does not count its allocations" % (program, host))
            counters[program, host.name, pid] = numbers
    return counters


def come_to_rest(steps_s):
    for seconds in steps_s:
        advance_clocks(seconds)
        touch_tables()
        time.sleep(TIMERS_S)
    displace_tables()
