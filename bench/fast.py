"""The application and the caller of bench/fast.

usage: fast.py serve WARM-UP-SECONDS
       fast.py measure NAMESPACE-PREFIX ROUNDS

"measure" prints the median seconds until DNS drops a killed instance and until it has a
started one, and then the failed and the total requests of the rolling restarts.
"""
import contextlib
import random
import re
import socket
import statistics
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

PORT = 8080
QUERY = b"\0\1\0\0\0\1\0\0\0\0\0\0\3web\7service\6consul\0\0\1\0\1"
PAUSE_S = 0.02  # between two lookups
INTERVAL_S = 10  # Events fall anywhere in the longest interval of a check.
HEALTHY_S = 5  # A shorter life would count as a crash loop.
# In a rolling restart, each instance is down, then responds with 503, and then serves.
DOWN_S, WARM_UP_S, SERVING_S = 2, 1.5, 1


def serve(warm_up_s: float) -> None:
    """Listens when standard input ends, so that Python's start is not measured."""
    sys.stdin.read()
    listener = socket.create_server(("", PORT), backlog=4096)
    opened_at = time.monotonic()
    print(opened_at, flush=True)
    while True:
        with listener.accept()[0] as conn, contextlib.suppress(OSError):
            if conn.recv(4096):
                ready = time.monotonic() > opened_at + warm_up_s
                conn.sendall(b"HTTP/1.0 %s\r\n\r\n" % (b"200 OK" if ready else b"503 Starting"))


class Caller:
    """Resolves the name continuously.  While `calling`, it tries the first address once."""

    def __init__(self) -> None:
        self.addresses: list[str] = []
        self.outcomes: list[bool] = []
        self.calling = False
        self.answered = threading.Condition()
        threading.Thread(target=self.run, daemon=True).start()

    def run(self) -> None:
        dns = socket.socket(type=socket.SOCK_DGRAM)
        while True:
            dns.sendto(QUERY, ("127.0.0.1", 8600))
            records = re.findall(b"\0\4(\n\0\0.)", dns.recv(4096))
            with self.answered:
                self.addresses = [socket.inet_ntoa(ip) for ip in records]
                self.answered.notify_all()
            if self.calling:
                self.outcomes.append(bool(records) and self.request())
            time.sleep(PAUSE_S)

    def request(self) -> bool:
        target = (self.addresses[0], PORT)
        with contextlib.suppress(OSError), socket.create_connection(target, 5) as conn:
            conn.sendall(b"GET / HTTP/1.0\r\n\r\n")
            return conn.recv(4096).startswith(b"HTTP/1.0 200")
        return False

    def wait(self, address: str, listed: bool) -> float:
        """Returns the time at which DNS has the address, or lacks it."""
        with self.answered:
            if not self.answered.wait_for(lambda: (address in self.addresses) == listed, 120):
                sys.exit(f"DNS does not follow {address}")
        return time.monotonic()


class Instance:
    def __init__(self, prefix: str, number: int) -> None:
        self.namespace, self.address = f"{prefix}node{number}", f"10.0.0.{number + 1}"
        self.start(0, 0)

    def start(self, delay_s: float, warm_up_s: float) -> float:
        """Returns the time at which the port opened."""
        self.process = subprocess.Popen(
            ["nsenter", f"--net=/run/netns/{self.namespace}", sys.executable, "-S", __file__,
             "serve", str(warm_up_s)], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self.process.stdin and self.process.stdout
        time.sleep(delay_s)
        self.process.stdin.close()
        return float(self.process.stdout.readline())

    def kill(self) -> float:
        killed_at = time.monotonic()
        self.process.kill()
        self.process.wait()
        return killed_at


def crashes(caller: Caller, instance: Instance, rounds: int) -> list[tuple[float, float]]:
    delays = []
    time.sleep(1)
    caller.wait(instance.address, True)
    for _ in range(rounds):
        time.sleep(HEALTHY_S + random.uniform(0, INTERVAL_S))
        killed_at = instance.kill()
        left_s = caller.wait(instance.address, False) - killed_at
        opened_at = instance.start(random.uniform(0, INTERVAL_S), 0)
        delays.append((left_s, caller.wait(instance.address, True) - opened_at))
    return delays


def rolling_restart(caller: Caller, instances: list[Instance]) -> None:
    for instance in instances:
        caller.wait(instance.address, True)
    time.sleep(random.uniform(0, INTERVAL_S))
    caller.calling = True
    for instance in instances:
        instance.kill()
        instance.start(DOWN_S, WARM_UP_S)
        time.sleep(WARM_UP_S + SERVING_S)
    caller.calling = False


def measure(prefix: str, rounds: int) -> None:
    caller, instances = Caller(), [Instance(prefix, number) for number in (1, 2, 3)]
    with ThreadPoolExecutor(len(instances)) as pool:
        results = pool.map(lambda instance: crashes(caller, instance, rounds), instances)
    delays = [pair for result in results for pair in result]
    for _ in range(rounds):
        rolling_restart(caller, instances)
    print(*map(statistics.median, zip(*delays)), caller.outcomes.count(False), len(caller.outcomes))


if sys.argv[1] == "serve":
    serve(float(sys.argv[2]))
else:
    measure(sys.argv[2], int(sys.argv[3]))
