"""churn.py REGISTRATIONS RATE: runs the load of bench/churn, and reports the memory."""
import itertools
import statistics
import sys
import time
from typing import NamedTuple

import churn_load as load  # type: ignore[import]
from driver import Failure, shell  # type: ignore[import]

WAVE_ROUNDS = 10
REPORTS = 10
# Each host is shown one unknown secret per 30 registrations, and remembers 4,096.
FULL_REGISTRATIONS = 125000
# Tombstones have the longest retention that the load does not cut short.
FULL_S = 16 * 60
PER_REGISTRATIONS = 100000
GROWTH_MAX_KB = 1000


class Sample(NamedTuple):
    registrations: int
    seconds: float
    kb: dict[tuple[str, str], int]      # by program and host


def anonymous_kb() -> dict[tuple[str, str], int]:
    return {(program, host.name):
            int(load.read_file("/proc", str(pid), "smaps_rollup").split("Anonymous:")[1].split()[0])
            for host in load.HOSTS for program, pid in load.daemons(host).items()}


def report(sample: Sample) -> None:
    """Prints each catalogd, and the largest process of each other program."""
    programs = sorted({program for program, _ in sample.kb} - {"catalogd"})
    shell("say", "%d registrations, %d s, kB: catalogd %s; %s" % (
        sample.registrations, sample.seconds,
        " ".join(str(sample.kb["catalogd", host.name]) for host in load.HOSTS),
        ", ".join("%s %d" % (program, max(kb for (p, _), kb in sample.kb.items() if p == program))
                  for program in programs)))


def soak(total: int, rate: float) -> list[Sample]:
    samples: list[Sample] = []
    wave = WAVE_ROUNDS * load.ROUND_REGISTRATIONS
    numbers = itertools.count()
    began = time.monotonic()
    for done in range(wave, total + wave, wave):
        load.run_wave(load.KINDS, list(itertools.islice(numbers, WAVE_ROUNDS)))
        time.sleep(max(0, began + done / rate - time.monotonic()))
        samples.append(Sample(done, time.monotonic() - began, anonymous_kb()))
        if done * REPORTS // total > (done - wave) * REPORTS // total:
            report(samples[-1])
    return samples


def growth_kb(samples: list[Sample], daemon: tuple[str, str]) -> float:
    return PER_REGISTRATIONS * statistics.linear_regression(
        [sample.registrations for sample in samples],
        [sample.kb[daemon] for sample in samples]).slope


def check_growth(samples: list[Sample]) -> None:
    full = [sample for sample in samples
            if sample.registrations >= FULL_REGISTRATIONS and sample.seconds >= FULL_S]
    if not full or full[-1].registrations - full[0].registrations < PER_REGISTRATIONS:
        shell("skip", "the run is too short to measure the growth with full tables")
        return
    for daemon in sorted(full[-1].kb):
        kb = growth_kb(full, daemon)
        shell("pass" if kb <= GROWTH_MAX_KB else "fail",
              "%s of %s grows by %d kB per 100,000 registrations" % (*daemon, kb))


if __name__ == "__main__":
    try:
        check_growth(soak(int(sys.argv[1]), float(sys.argv[2])))
    except Failure as failure:
        shell("fail", " ".join(str(failure).split()))
    print("finish", flush=True)
