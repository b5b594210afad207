"""Runs one cluster of bench/fast.

usage: fast.py PRODUCT HOSTS ROW:FAULTS...

Each ROW:FAULTS is a service with three instances, and a caller on the last host.  The program
prints "result" and a JSON object for each fault, and one for each row of harm.
"""
import contextlib
import ctypes
import http.client
import json
import os
import random
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Callable

from fast_caller import Caller
from fast_faults import FAULTS, HARMS
from fast_hosts import INTERVAL_S, Host, Instance, namespace_file, shell

PRODUCT, ENDS_AT = sys.argv[1], float(os.environ["ENDS_AT"])
HOSTS = [Host(number + 1) for number in range(int(sys.argv[2]))]
ROWS = [(word.split(":")[0], int(word.split(":")[1])) for word in sys.argv[3:]]
SERVERS = HOSTS[1:4] if ROWS[0][0] == "leader" else HOSTS[:1]
CALLER = HOSTS[-1]
# A shorter life would count as a crash loop.  After a fault, the waits of the caller take as long.
HEALTHY_S = 6
HARM_S = 20  # for each of the FAULTS
LIMIT_S = 120  # for DNS to follow


def get(path: str) -> Any:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", 8500, timeout=10)) as api:
        api.request("GET", f"/v1/{path}")
        return json.load(api.getresponse())


def await_true(what: str, condition: Callable[[], bool]) -> None:
    end = time.monotonic() + LIMIT_S
    while time.monotonic() < end:
        with contextlib.suppress(OSError, ValueError):
            if condition():
                return
        time.sleep(1)
    raise TimeoutError(what)


def all_servers_vote() -> bool:
    servers = get("operator/raft/configuration")["Servers"]
    return [server["Voter"] for server in servers] == [True] * len(SERVERS)


class Service:
    def __init__(self, number: int, row: str, faults: int) -> None:
        # The services of a large cluster lose whole hosts, so they share none.
        first = 1 + 3 * number if row == "cable-30" else 1
        self.row, self.faults, self.name = row, faults, f"s{number}"
        self.instances = [Instance(h, row, self.name, number) for h in HOSTS[first:first + 3]]

    def report(self, **figures: object) -> None:
        shell("echo", "result", json.dumps({"product": PRODUCT, "row": self.row} | figures))

    def await_health(self) -> None:
        if self.caller.wait(time.monotonic(), lambda found: len(found) == 3, LIMIT_S) is None:
            raise TimeoutError("DNS has all instances")
        await_true("all servers vote", all_servers_vote)

    def victim(self, turn: int) -> Instance:
        if self.row != "leader":
            return self.instances[turn % 3]
        leader = get("status/leader").split(":")[0]
        return next(i for i in self.instances if i.address == leader)

    def measure_fault(self, victim: Instance) -> None:
        def is_gone(addresses: list[str]) -> bool:
            return victim.address not in addresses

        began = time.monotonic()
        for seconds in FAULTS[self.row](victim, CALLER):
            # Gossip can take longer than that.
            if self.row in ("cable", "cable-30", "leader"):
                self.caller.wait(began, is_gone, LIMIT_S)
            time.sleep(max(0, began + seconds - time.monotonic()))
            leaves_s = self.caller.changed_after(began, is_gone)
        returns_s = self.caller.wait(time.monotonic(), lambda a: not is_gone(a), LIMIT_S)
        failed = [r for r in self.caller.ended(began, time.monotonic()) if not r.succeeded]
        elsewhere = sum(r.addresses[0] != victim.address for r in failed if r.addresses)
        self.report(lost=len(failed), elsewhere=elsewhere, leaves=leaves_s, returns=returns_s)

    def measure_faults(self) -> None:
        for turn in range(self.faults):
            self.await_health()
            # A fault falls anywhere in the interval of a check.
            time.sleep(random.uniform(0, INTERVAL_S))
            if time.time() > ENDS_AT:
                return
            self.measure_fault(self.victim(turn))

    def measure_harm(self) -> None:
        began = time.monotonic()
        HARMS[self.row](HOSTS, CALLER)
        requests = self.caller.ended(
            began, began + min(self.faults * HARM_S, ENDS_AT - time.time()))
        sizes = [len(r.addresses) for r in requests if r.addresses is not None]
        self.report(answers=len(sizes), short=sum(size < 3 for size in sizes))

    def run(self) -> None:
        self.caller = Caller(self.name, self.instances[0].port)
        try:
            self.await_health()
            time.sleep(HEALTHY_S)
            self.measure_harm() if self.row in HARMS else self.measure_faults()
        except TimeoutError as error:
            shell("fail", f"{PRODUCT}, {self.row}: {error}")


def main() -> None:
    # The script's clean-up waits for the applications, so they must not become zombies.
    signal.signal(signal.SIGCHLD, signal.SIG_IGN)
    with open(namespace_file(CALLER.name)) as file:
        if ctypes.CDLL(None).setns(file.fileno(), 0) != 0:
            sys.exit("cannot enter the caller's namespace")
    if any(row in ("dnat", "namespace") for row, _ in ROWS):
        for host in HOSTS[1:4]:
            shell("add_bridge", host, CALLER)
    services = [Service(number, *row) for number, row in enumerate(ROWS)]
    more = json.loads(os.environ.get("CONFIG", "{}")) if PRODUCT == "disco" else {}
    for host in HOSTS:
        host.start(SERVERS, more)
    await_true("all hosts join", lambda: len(get("catalog/nodes")) == len(HOSTS))
    with ThreadPoolExecutor(len(services)) as pool:
        list(pool.map(Service.run, services))
    shell("finish")


main()
