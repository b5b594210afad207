"""The caller of bench/fast.

Ten times a second, it resolves a name at its own agent, and tries the first address once.
It waits two seconds for each step, and a request never delays the next one.
"""
import contextlib
import random
import re
import socket
import threading
import time
from dataclasses import dataclass
from typing import Callable

GAP_S, WAIT_S = 0.1, 2
STEADY_S = 1  # An answer counts as changed when it has stayed so for this long.
A_RECORD = re.compile(b"\0\1\0\1\0\0\0\0\0\4(....)", re.DOTALL)


@dataclass
class Request:
    began: float
    addresses: list[str] | None = None  # None: no answer, or an error
    succeeded: bool = False


class Caller:
    def __init__(self, service: str, port: int) -> None:
        self.query = b"\0\1\1\0\0\1\0\0\0\0\0\0%c%s\7service\6consul\0\0\1\0\1" % (
            len(service), service.encode())
        self.port = port
        self.requests: list[Request] = []
        threading.Thread(target=self.run, daemon=True).start()

    def run(self) -> None:
        due = time.monotonic() + random.uniform(0, GAP_S)
        while True:
            time.sleep(max(0, due - time.monotonic()))
            due += GAP_S
            self.requests.append(request := Request(time.monotonic()))
            threading.Thread(target=self.perform, args=(request,), daemon=True).start()

    def resolve(self) -> list[str] | None:
        with socket.socket(type=socket.SOCK_DGRAM) as dns:
            dns.settimeout(WAIT_S)
            dns.sendto(self.query, ("127.0.0.1", 8600))
            reply = dns.recv(512)
        if reply[3] & 15 not in (0, 3):
            return None
        return [socket.inet_ntoa(ip) for ip in A_RECORD.findall(reply)]

    def perform(self, request: Request) -> None:
        with contextlib.suppress(OSError), socket.socket() as conn:
            request.addresses = self.resolve()
            if request.addresses:
                conn.settimeout(WAIT_S)
                conn.connect((request.addresses[0], self.port))
                conn.sendall(b"GET / HTTP/1.0\r\n\r\n")
                request.succeeded = conn.recv(512).startswith(b"HTTP/1.0 200")

    def ended(self, since: float, until: float) -> list[Request]:
        """Returns the requests that began in that period, after waiting for their end."""
        time.sleep(max(0, until + 2 * WAIT_S - time.monotonic()))
        return [r for r in self.requests if since <= r.began < until]

    def changed_after(self, since: float, test: Callable[[list[str]], bool]) -> float | None:
        """Returns the seconds until the answers have steadily passed the test, if they have."""
        first = None
        for request in self.requests:
            if request.began < since or request.addresses is None:
                continue
            first = (first or request.began) if test(request.addresses) else None
            if first and request.began - first >= STEADY_S:
                return first - since
        return None

    def wait(self, since: float, test: Callable[[list[str]], bool], limit_s: float) -> float | None:
        """Waits for changed_after(), but only until limit_s after `since`."""
        while (found := self.changed_after(since, test)) is None:
            if time.monotonic() > since + limit_s:
                break
            time.sleep(0.5)
        return found
