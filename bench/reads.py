"""Fills the server on 127.0.0.1:8500 and times its writes; see bench/reads.

reads.py INSTANCES SECONDS
"""
import contextlib
import http.client
import importlib
import itertools
import json
import statistics
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Iterator

PER_NODE, PER_SERVICE = 30, 10
WRITES_PER_S = 20
SETTLE_S = 10
TARGET = 5
WHOLE_CATALOG = ("internal/ui/nodes", "health/state/any")

Operation = dict[str, object]
ports = itertools.count(1)


def connect() -> http.client.HTTPConnection:
    return http.client.HTTPConnection("127.0.0.1", 8500, timeout=120)


def transact(api: http.client.HTTPConnection, operations: list[Operation]) -> None:
    api.request("PUT", "/v1/txn", json.dumps(operations).encode())
    response = api.getresponse()
    text = response.read()
    if response.status != 200:
        sys.exit(f"a write has failed: {text[:200]!r}")


def set_instance(i: int, port: int) -> Operation:
    service = {"ID": f"app-{i}", "Service": f"app-{i // PER_SERVICE}", "Port": port,
               "Tags": ["v1", f"zone-{i % 3}"]}
    return {"Service": {"Verb": "set", "Node": f"node-{i // PER_NODE}", "Service": service}}


def fill_node(n: int) -> None:
    node = f"node-{n}"
    operations: list[Operation] = [
        {"Node": {"Verb": "set", "Node": {"Node": node, "Address": "192.0.2.1"}}}]
    for i in range(n * PER_NODE, (n + 1) * PER_NODE):
        check = {"Node": node, "CheckID": f"port-{i}", "Name": "port", "ServiceID": f"app-{i}",
                 "Status": "passing"}
        operations += [set_instance(i, 8080), {"Check": {"Verb": "set", "Check": check}}]
    with contextlib.closing(connect()) as api:
        transact(api, operations)


def write_for(seconds: float) -> list[float]:
    """Returns the duration of each write in milliseconds."""
    durations = []
    end = time.monotonic() + seconds
    with contextlib.closing(connect()) as api:
        while (began := time.monotonic()) < end:
            transact(api, [set_instance(0, 1024 + next(ports) % 60000)])
            durations.append((time.monotonic() - began) * 1000)
            time.sleep(1 / WRITES_PER_S)
    return durations


@contextlib.contextmanager
def open_page() -> Iterator[None]:
    sys.path.append("tests")
    browser = importlib.import_module("chromium").Browser()
    try:
        browser.go("/ui/#/services")
        write_for(SETTLE_S)
        if "app-0" not in browser.text():
            sys.exit("the page shows no services")
        yield
    finally:
        browser.quit()


@contextlib.contextmanager
def read_catalog() -> Iterator[None]:
    stop = threading.Event()

    def read() -> list[int]:
        sizes: list[int] = []
        while not stop.is_set():
            url = "http://127.0.0.1:8500/v1/" + WHOLE_CATALOG[len(sizes) % len(WHOLE_CATALOG)]
            sizes.append(int(subprocess.check_output(
                ["curl", "-sSf", "-o", "/dev/null", "-w", "%{size_download}", url])))
        return sizes

    with ThreadPoolExecutor(1) as pool:
        reader = pool.submit(read)
        try:
            yield
        finally:
            stop.set()
        sizes = reader.result()
        print(f"  the reader got {len(sizes)} lists of up to {max(sizes) / 1e6:.0f} MB")


def measure(name: str, seconds: float) -> float:
    """Prints the figures of a phase, and returns its slowest write."""
    durations = write_for(seconds)
    print(f"{name:22} {len(durations):4} writes, median {statistics.median(durations):5.1f} ms, "
          f"slowest {max(durations):6.1f} ms", flush=True)
    return max(durations)


def main(instances: int, seconds: float) -> bool:
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(fill_node, range(instances // PER_NODE)))
    write_for(SETTLE_S)
    alone = measure("alone", seconds)
    with read_catalog():
        measure("with a reader", seconds)
    with open_page():
        measure("with the UI", seconds)
        with read_catalog():
            both = measure("with both", seconds)
    print(f"{instances} instances: the slowest write takes {both / alone:.1f} times as long "
          f"(target: {TARGET})")
    return both <= TARGET * alone


sys.exit(0 if main(int(sys.argv[1]), float(sys.argv[2])) else 1)
