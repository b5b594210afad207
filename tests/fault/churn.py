"""
churn.py ROUNDS: counts the live allocations of every daemon between equal stretches of churn.

Before each count, the clocks pass the longest retention, and the tables that evict only by size
get fixed contents.  A leak then raises the count of one chunk size with every stretch.  A library
that initializes itself late, or a connection to another server, does not.
"""
import array
import ctypes
import itertools
import mmap
import os
import signal
import sys
import time

import churn_load as load
from driver import Failure, awaited, shell

STRETCHES_MAX = 5
WAVE_ROUNDS = 10
STEP_BYTES = 16     # see allocations.c
# This is less than the ten rounds of a stretch that each host gets.
SLACK = 8
# A step of the clocks causes elections, and gossipd remembers their events among the latest 512.
GOSSIPD_SLACK = 32
# The first step ends what is idle, and the second passes the history's 72 hours.  The third
# passes what has only begun to age after the second, such as the tombstones of a new leader.
STEPS_S = [600, 4 * 86400, 4 * 86400]
# Daemons drop things on timers of up to five seconds.
TIMERS_S = 6
RAFT_WINDOW_BYTES = 16 << 20
JOURNAL_BYTES = 128 << 10
VALUE_BYTES = 500 << 10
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


def read_counts():
    """Returns the live allocations by program, host and chunk size."""
    counts = {}
    for host in load.HOSTS:
        for program, pid in load.daemons(host).items():
            with open("%s/%s/machine.%d" % (load.T, host, pid), "rb") as file:
                sizes = array.array("q", file.read())
            if sum(sizes) <= 0:
                raise Failure("%s of %s does not count its allocations" % (program, host))
            counts.update({(program, host.name, pid, i * STEP_BYTES): n
                           for i, n in enumerate(sizes)})
    return counts


def count_at_rest():
    for seconds in STEPS_S:
        advance_clocks(seconds)
        touch_tables()
        time.sleep(TIMERS_S)
    displace_tables()
    return read_counts()


def run(rounds):
    def stretch(length):
        for _ in range(length // WAVE_ROUNDS):
            load.run_wave(load.KINDS, list(itertools.islice(numbers, WAVE_ROUNDS)))
        return count_at_rest()

    numbers = itertools.count()
    after = stretch(WAVE_ROUNDS)
    rising = set(after)
    for _ in range(STRETCHES_MAX):
        before, after = after, stretch(rounds)
        if set(before) != set(after):
            raise Failure("a daemon has restarted")
        rising = {key for key in rising
                  if after[key] - before[key] > (GOSSIPD_SLACK if key[0] == "gossipd" else SLACK)}
        if not rising:
            shell("pass", "no daemon gains allocations with every %d rounds" % rounds)
            return
        for key in sorted(rising):
            program, host, _, size = key
            shell("say", "%s of %s has %d chunks of %d bytes instead of %d" % (
                program, host, after[key], size, before[key]))
    raise Failure("these counts have risen with each of %d stretches" % STRETCHES_MAX)


if __name__ == "__main__":
    try:
        run(int(sys.argv[1]))
    except Failure as failure:
        shell("fail", " ".join(str(failure).split()))
    print("finish", flush=True)
