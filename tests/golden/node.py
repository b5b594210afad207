"""One disco agent on a loopback address of its own, with high ports, for as
long as a test lasts."""
import contextlib
import gzip
import http.client
import itertools
import json
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import time

START_S, STOP_S, WAIT_S = 90, 60, 90  # for what hangs


NUMBERS = itertools.count()


def new_address():
    """Of the loopback, and nobody else's: a process has 200, one after the other."""
    n = os.getpid() * 200 + next(NUMBERS) % 200
    return f"127.{n // 62500 % 250 + 2}.{n // 250 % 250}.{n % 250 + 2}"


class Node:
    def __init__(self, build, joins=None, name=None, address=None, unix=False, **config):
        """A client agent of the server `joins`, where there is one, else a server.  unix: what
        is asked here besides the recordings is asked by the socket, where no token is needed."""
        self.unix = unix
        self.address = address or new_address()
        self.name = name or ("node2" if joins else "node1")
        # Addresses of the recordings.
        self.known = {"10.0.0.2": joins.address, "10.0.0.3": self.address} if joins else {
            f"10.0.0.{n}": self.address for n in (2, 3, 4)}
        self.names = {}         # as which name of the recordings, where not the same
        self.ports = {name: 20000 + port for name, port in (
            ("server", 8300), ("serf_lan", 8301), ("serf_wan", 8302),
            ("http", 8500), ("dns", 8600))}
        self.bin = os.path.abspath(os.path.join(build, "bin"))
        self.dir = tempfile.mkdtemp(prefix="disco-golden.")
        os.chmod(self.dir, 0o755)       # children are other users
        os.mkdir(self.dir + "/log")
        self.config = {
            "node_name": self.name,
            **({"retry_join": [f"{joins.address}:28301"], "retry_interval": "1s"} if joins else
               {"server": True, "bootstrap_expect": 1}),
            "data_dir": self.dir + "/data", "bind_addr": self.address,
            "client_addr": self.address,
            "node_meta": {"os": "linux", "rack": "r1"},
            "enable_script_checks": True, "check_update_interval": "0s",
            **config, "ports": {**self.ports, **config.get("ports", {})}}
        with open(self.dir + "/consul.json", "w") as f:
            f.write(json.dumps(self.config).replace("{address}", self.address)
                    .replace("{dir}", self.dir))
        self.start()

    def start(self):
        self.out = open(self.dir + "/out", "a")
        self.process = subprocess.Popen(
            [self.bin + "/discod", "-f", "-config-file", self.dir + "/consul.json",
             "-run-dir", self.dir + "/run", "-log-file", self.dir + "/log/"],
            stdout=self.out, stderr=subprocess.STDOUT)

    def request(self, method, path, body=None, headers=None, timeout_s=90, lines=None, unix=False):
        """Status, headers and text of the answer, or so many lines of one without end."""
        c = http.client.HTTPConnection(self.address, self.ports["http"], timeout=timeout_s)
        if unix:
            c.sock = socket.socket(socket.AF_UNIX)
            c.sock.connect(self.dir + "/http.sock")
        try:
            if "Host" in (headers or {}):       # one more
                c.putrequest(method, path)
                c.putheader("Host", headers["Host"])
                c.endheaders()
            else:
                c.request(method, path, body.encode("utf-8", "surrogateescape")
                          if isinstance(body, str) else body, headers or {})
            r = c.getresponse()
            data = r.read() if lines is None else b"".join(r.readline() for _ in range(lines))
            if r.headers["Content-Encoding"] == "gzip":
                data = gzip.decompress(data)
            return r.status, dict(r.getheaders()), data.decode("utf-8", "surrogateescape")
        finally:
            c.close()

    def get(self, path):
        return json.loads(self.request("GET", path, unix=self.unix)[2])

    def wait_ready(self, within_s=START_S):
        """Until it leads and has itself in the catalog, with what it says of itself: an agent
        that has no token yet may not say that."""
        end = time.monotonic() + within_s
        while time.monotonic() < end:
            if self.process.poll() is not None:
                raise RuntimeError(f"discod ended with {self.process.returncode}")
            try:
                if any(c["CheckID"] == "serfHealth" for c in self.get(f"/v1/health/node/{self.name}")) and \
                        (self.unix or self.get(f"/v1/catalog/node/{self.name}")["Node"]["TaggedAddresses"]):
                    return
            except (OSError, ValueError, http.client.HTTPException):
                pass
            time.sleep(0.05)
        raise RuntimeError(f"no leader within {within_s} s")

    def wait(self, what, path, holds):
        """Until it holds for an answer's headers and text."""
        end = time.monotonic() + WAIT_S
        while time.monotonic() < end:
            if holds(*self.request("GET", path)[1:]):
                return
            time.sleep(0.1)
        raise RuntimeError(f"not {what} within {WAIT_S} s")

    def change(self, method, path, body=None):
        self.request(method, path, body, unix=self.unix)

    def clear(self):
        """Takes away what recordings registered."""
        for what in "service", "check":
            for name in self.get(f"/v1/agent/{what}s"):
                name = name.replace(" ", "%20")
                self.change("PUT", f"/v1/agent/{what}/deregister/{name}")
        for s in self.get("/v1/session/list"):
            self.change("PUT", "/v1/session/destroy/" + s["ID"])
        for q in self.get("/v1/query"):
            self.change("DELETE", "/v1/query/" + q["ID"])
        self.change("DELETE", "/v1/kv/?recurse")
        for n in self.get("/v1/catalog/nodes"):
            if n["Node"] not in ("node1", self.name):
                self.change("PUT", "/v1/catalog/deregister", json.dumps({"Node": n["Node"]}))

    def stop(self):
        if self.process.poll() is None:
            self.process.send_signal(signal.SIGTERM)
            try:
                self.process.wait(STOP_S)
            except subprocess.TimeoutExpired:
                self.kill()
        self.out.close()

    def kill(self):
        """Every process of it at once, as a machine that is gone."""
        pids = [self.process.pid]
        with open(f"/proc/{self.process.pid}/task/{self.process.pid}/children") as f:
            pids += map(int, f.read().split())
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):   # it ended with discod
                os.kill(pid, signal.SIGKILL)
        self.process.wait(STOP_S)
        end = time.monotonic() + STOP_S     # The children hold ports, too.
        while any(os.path.exists(f"/proc/{pid}") for pid in pids):
            if time.monotonic() > end:
                raise RuntimeError(f"a daemon has not ended within {STOP_S} s")
            time.sleep(0.02)
        self.out.close()

    def tail(self):
        """The ends of its logs, for a failure's report."""
        for name in ["out"] + sorted("log/" + n for n in os.listdir(self.dir + "/log")):
            with open(f"{self.dir}/{name}", errors="replace") as f:
                for line in f.read().splitlines()[-8:]:
                    print(f"#   {name}: {line[:200]}")

    def remove(self):
        shutil.rmtree(self.dir, ignore_errors=True)
