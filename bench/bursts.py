"""The caller of bench/bursts.

bursts.py COUNT ROUNDS NAME,WRITER-ADDRESS,READER-ADDRESS...

The clusters take turns, so that other load affects them equally.
"""
import http.client
import json
import socket
import statistics
import struct
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

COUNT, ROUNDS = int(sys.argv[1]), int(sys.argv[2])
NAMES = 10
CALLERS = 64
POLL_S = 0.01
HANG_S = 120
NOERROR, NXDOMAIN = 0, 3
LIMITS = {"Registrations": 0.33, "Failures": 0.25}  # times Consul's time

Request = tuple[str, Any]


class Cluster:
    def __init__(self, argument: str) -> None:
        self.name, self.writer, self.reader = argument.split(",")
        self.seconds: dict[str, list[float]] = {what: [] for what in LIMITS}

    def send(self, requests: list[Request]) -> None:
        connection = http.client.HTTPConnection(self.writer, 8500, timeout=HANG_S)
        for path, body in requests:
            connection.request("PUT", "/v1/agent/" + path, body and json.dumps(body))
            response = connection.getresponse()
            text = response.read()
            if response.status != 200:
                raise RuntimeError(f"{self.name}: {path}: {response.status} {text[:300]!r}")
        connection.close()

    def count(self, service: str) -> int | None:
        """Returns the number of addresses in the other client's DNS, or None after an error."""
        labels = b"".join(bytes([len(label)]) + label.encode()
                          for label in (service, "service", "consul", ""))
        query = struct.pack("!6H", 1, 0, 1, 0, 0, 0) + labels + struct.pack("!2H", 1, 1)
        with socket.create_connection((self.reader, 8600), HANG_S) as connection:
            connection.sendall(struct.pack("!H", len(query)) + query)
            with connection.makefile("rb") as stream:
                reply = stream.read(int.from_bytes(stream.read(2), "big"))
        _, flags, _, answers = struct.unpack_from("!4H", reply)
        return int(answers) if flags & 15 in (NOERROR, NXDOMAIN) else None

    def burst(self, requests: list[Request], instances: int) -> float:
        """Sends the requests, and returns the time until each name has so many addresses."""
        began = time.monotonic()
        with ThreadPoolExecutor(CALLERS) as pool:
            callers = [pool.submit(self.send, requests[i::CALLERS])
                       for i in range(min(CALLERS, len(requests)))]
            for number in range(NAMES):
                while self.count(f"app{number}") != instances:
                    if time.monotonic() > began + HANG_S:
                        for caller in callers:
                            caller.result()
                        sys.exit(f"{self.name}: app{number} never has {instances} addresses")
                    time.sleep(POLL_S)
            seconds = time.monotonic() - began
            for caller in callers:
                caller.result()
        return seconds

    def measure(self) -> None:
        self.send([("service/register", {"Name": "db", "Check": {"TTL": "1h"}}),
                   ("check/pass/service:db", None)])
        self.seconds["Registrations"].append(self.burst([("service/register", {
            "Name": f"app{i % NAMES}", "ID": f"i{i}", "Address": f"10.1.{i // 250}.{i % 250 + 1}",
            "Check": {"AliasService": "db", "Status": "passing"}}) for i in range(COUNT)],
            COUNT // NAMES))
        time.sleep(2)  # for the outputs of the checks, which follow the registrations
        self.seconds["Failures"].append(self.burst([("check/fail/service:db", None)], 0))
        self.burst([(f"service/deregister/i{i}", None) for i in range(COUNT)], 0)


def main() -> None:
    disco, consul = (Cluster(argument) for argument in sys.argv[3:])
    exceeded = []
    for _ in range(ROUNDS):
        disco.measure()
        consul.measure()
    print(f"\n| Time until {COUNT} changes are in DNS | disco | Consul 1.8.7 | disco / Consul |")
    print("| --- | ---: | ---: | ---: |")
    for what, limit in LIMITS.items():
        ours, theirs = (statistics.median(c.seconds[what]) for c in (disco, consul))
        print(f"| {what} | {ours:.2f} s | {theirs:.2f} s | {ours / theirs:.2f} |")
        if ours > limit * theirs:
            exceeded.append(f"{what}: more than {limit} times Consul's time")
    print()
    sys.exit("\n".join(exceeded) or None)


main()
