"""churn.py REGISTRATIONS: runs the load of bench/churn, and reports the growth of each heap."""
import itertools
import math
import statistics
import sys
import time
import uuid

import churn_load as load  # type: ignore[import]
from churn_heap import come_to_rest, read_counters  # type: ignore[import]
from driver import Failure, Refused, awaited, shell  # type: ignore[import]

WAVE_ROUNDS = 10
WAVE_REGISTRATIONS = WAVE_ROUNDS * load.ROUND_REGISTRATIONS
# Each server is the leader for so many waves.  Its heap grows once when it first signs a
# certificate, and again when the array of the Raft window reaches its peak size.
WARM_UP_WAVES = 34
STRETCHES = 8
# Student's t for 95% confidence and STRETCHES - 1 degrees of freedom.
T_95 = 2.365
# A cache holds 4,096.  The rest makes up for those that a sweep releases.
FILLING_TOKENS = 4500
BATCH_TOKENS = 30
CACHED_CERTIFICATES = 256
# These pass the hour for which an idle token is kept.  Those of all samples together do not
# reach the renewal of a certificate, so the caches stay full.
STEPS_S = [600, 3700, 1200]
# The servers release their buffers only some time after the last write.
SETTLE_S = 12
PER_REGISTRATIONS = 100000
GROWTH_MAX_KB = 1000

Daemon = tuple[str, str, int]   # program, host and process ID


def show_to_all(secret: str) -> None:
    """Makes each host look up the secret, which need not be a token."""
    for host in load.HOSTS:
        try:
            host.get("agent/services", secret)
        except Refused as error:
            if "status 403" not in str(error):
                raise Failure("%s: %s" % (host, error))


def fill_caches() -> None:
    server = load.SERVERS[0]
    names = ["filling-%07d" % number for number in range(FILLING_TOKENS)]
    tokens = [load.new_token(server, ServiceIdentities=[{"ServiceName": name}]) for name in names]
    for token in tokens:
        show_to_all(token["SecretID"])
        show_to_all(str(uuid.uuid4()))
    # A server remembers only a deleted token that is used again before its next sweep.
    for first in range(0, len(tokens), BATCH_TOKENS):
        batch = tokens[first:first + BATCH_TOKENS]
        for token in batch:
            load.remove(server, "acl/token/" + token["AccessorID"])
        for token in batch:
            show_to_all(token["SecretID"])
    for host, name in itertools.product(load.CLIENTS, names[:CACHED_CERTIFICATES]):
        awaited(host.get, "agent/connect/ca/leaf/" + name, load.ADMIN)


def make_leader(server: load.Node) -> None:
    """Raises an error until the server is the leader."""
    for peer in server.get("operator/raft/configuration", load.ADMIN)["Servers"]:
        if peer["Node"] == server.name and not peer["Leader"]:
            server.put("operator/raft/transfer-leader?id=" + peer["ID"], load.ADMIN, None, "POST")
            raise load.NotYet("%s is not the leader" % server)


def report(registrations: int, kb: dict[Daemon, float]) -> None:
    programs = sorted({daemon[0] for daemon in kb})
    shell("say", "%d registrations, kB on each host: %s" % (registrations, "; ".join(
        program + "".join(" %d" % kb[daemon] for daemon in sorted(kb) if daemon[0] == program)
        for program in programs)))


def soak(waves: int) -> list[dict[Daemon, float]]:
    """Returns the live heaps in kB, at the start and after each stretch of so many waves."""
    samples: list[dict[Daemon, float]] = []
    numbers = itertools.count()

    def run_waves(count: int) -> None:
        for _ in range(count):
            load.run_wave(load.KINDS, list(itertools.islice(numbers, WAVE_ROUNDS)))

    for server in load.SERVERS:
        awaited(make_leader, server)
        run_waves(WARM_UP_WAVES)
    for stretch in range(STRETCHES + 1):
        run_waves(waves if stretch > 0 else 0)
        come_to_rest(STEPS_S)
        time.sleep(SETTLE_S)
        samples.append({daemon: counters[0] / 1000 for daemon, counters in read_counters().items()})
        if samples[-1].keys() != samples[0].keys():
            raise Failure("a daemon has restarted")
        report(stretch * waves * WAVE_REGISTRATIONS, samples[-1])
    return samples


def growth_kb(heaps: list[float], stretch_registrations: int) -> tuple[float, float]:
    """Returns the slope per PER_REGISTRATIONS, and its margin of error."""
    xs = [i * stretch_registrations / PER_REGISTRATIONS for i in range(len(heaps))]
    slope, intercept = statistics.linear_regression(xs, heaps)
    residue = sum((kb - intercept - slope * x) ** 2 for x, kb in zip(xs, heaps))
    return slope, T_95 * math.sqrt(residue / (len(xs) - 2) / statistics.pvariance(xs) / len(xs))


def run(registrations: int) -> None:
    waves = math.ceil(registrations / STRETCHES / WAVE_REGISTRATIONS)
    fill_caches()
    samples = soak(waves)
    for daemon in sorted(samples[0]):
        kb, margin = growth_kb([sample[daemon] for sample in samples], waves * WAVE_REGISTRATIONS)
        text = "%s of %s grows by %d +/- %d kB per 100,000 registrations" % (
            *daemon[:2], kb, margin)
        if abs(kb - GROWTH_MAX_KB) < margin:
            shell("skip", text + ", so a verdict needs a longer run")
        else:
            shell("pass" if kb <= GROWTH_MAX_KB else "fail", text)


if __name__ == "__main__":
    try:
        run(int(sys.argv[1]))
    except Failure as failure:
        shell("fail", " ".join(str(failure).split()))
    print("finish", flush=True)
