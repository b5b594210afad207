"""The hosts and instances of a cluster of bench/fast, and access to that script's functions."""
import json
import os
import subprocess
import sys
import threading
from typing import Any

APPLICATION = os.path.join(os.path.dirname(__file__), "fast_app.py")
SHELL_LOCK = threading.Lock()
INTERVAL_S = 10  # of the checks


def shell(*words: object) -> None:
    """Runs a command in bench/fast, and waits for it; see tests/fault/driver.sh."""
    with SHELL_LOCK:
        print("\t".join(map(str, words)), flush=True)
        if not sys.stdin.readline():
            raise EOFError("the script has ended")


def namespace_file(name: str) -> str:
    return f"/run/netns/{os.environ['TAG']}{name}"


class Host:
    def __init__(self, number: int) -> None:
        self.number, self.name, self.address = number, f"node{number}", f"10.0.0.{number + 1}"
        self.services: list[dict[str, Any]] = []

    def __str__(self) -> str:
        return self.name

    def start(self, servers: list["Host"], more: dict[str, Any]) -> None:
        config = {"node_name": self.name, "bind_addr": self.address, "services": self.services,
                  "retry_join": [s.address for s in servers if s is not self],
                  "retry_interval": "1s", "disable_update_check": True}
        if self in servers:
            config |= {"server": True, "bootstrap_expect": len(servers)}
        with open(f"{os.environ['T']}/{self}/consul.json", "w") as file:
            json.dump(config | more, file)
        shell("start_agent", self)


class Instance:
    """An application with an HTTP check.  In two rows it has its own network namespace."""

    def __init__(self, host: Host, row: str, service: str, number: int) -> None:
        self.host, self.box, self.port = host, 10 + number, 8000 + number
        self.namespace, self.address, checked = host.name, host.address, "127.0.0.1"
        if row in ("dnat", "namespace"):
            self.namespace, checked = f"{host}box{self.box}", host.address
            shell("add_box", host, self.box)
        if row == "dnat":
            shell("publish", host, self.box, self.port)
        if row == "namespace":
            self.address = checked = f"172.16.{host.number}.{self.box}"
        host.services.append({
            "name": service, "address": self.address, "port": self.port,
            "check": {"http": f"http://{checked}:{self.port}/", "interval": f"{INTERVAL_S}s"}})
        self.start()

    def start(self, warm_up_s: float = 0) -> None:
        self.process = subprocess.Popen(
            ["nsenter", f"--net={namespace_file(self.namespace)}", sys.executable, "-SE",
             APPLICATION, str(self.port), str(warm_up_s)],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, start_new_session=True)
        assert self.process.stdout
        if not self.process.stdout.readline():
            raise OSError(f"the application on {self.namespace} has not started")

    def kill(self) -> None:
        self.process.kill()
        self.process.communicate()
