"""
churn.py ROUNDS: counts the live allocations of every daemon between equal stretches of churn.

Before each count, the clocks pass the longest retention, and the tables that evict only by size
get fixed contents.  A leak then raises the count of one chunk size with every stretch.  A library
that initializes itself late, or a connection to another server, does not.
"""
import itertools
import sys

import churn_load as load
from churn_heap import come_to_rest, read_counters
from driver import Failure, shell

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


def count_at_rest():
    """Returns the live allocations by program, host, process ID and chunk size."""
    come_to_rest(STEPS_S)
    return {(*daemon, i * STEP_BYTES): numbers[i]
            for daemon, numbers in read_counters().items()
            for i in range(1, len(numbers))}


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
