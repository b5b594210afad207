"""The rows of bench/fast.

A fault runs up to its "yield" when it begins, and the rest is its repair.  It yields the
least number of seconds for which it lasts.  A harm lasts, and stops no instance.
"""
import os
import subprocess
import time
from typing import Callable, Iterator

from fast_hosts import Host, Instance, shell


def kill(instance: Instance, caller: Host) -> Iterator[float]:
    """A process is killed, in the host's namespace"""
    instance.kill()
    yield 25
    instance.start()


def restart(instance: Instance, caller: Host) -> Iterator[float]:
    """It is back after 2 s, with 503 for 1.5 s"""
    instance.kill()
    yield 2
    instance.start(1.5)
    time.sleep(1.5)


def dnat(instance: Instance, caller: Host) -> Iterator[float]:
    """A process is killed behind DNAT"""
    return kill(instance, caller)


def namespace(instance: Instance, caller: Host) -> Iterator[float]:
    """A container's namespace is removed"""
    # The link goes first, so that nothing refuses a connection.
    shell("remove_box", instance.host, instance.box)
    instance.kill()
    yield 25
    shell("add_box", instance.host, instance.box)
    instance.start()


def unplug(host: Host) -> Iterator[float]:
    shell("unplug", host)
    yield 15
    shell("plug", host)


def cable(instance: Instance, caller: Host) -> Iterator[float]:
    """A host loses its cable; 5 members"""
    return unplug(instance.host)


def cable_30(instance: Instance, caller: Host) -> Iterator[float]:
    """A host loses its cable; 30 members"""
    return unplug(instance.host)


def power(instance: Instance, caller: Host) -> Iterator[float]:
    """A host loses power, and boots again"""
    shell("unplug", instance.host)
    instance.kill()
    shell("crash_host", instance.host)
    yield 15
    shell("plug", instance.host)
    shell("boot", instance.host)
    time.sleep(10)
    instance.start()


def partition(instance: Instance, caller: Host) -> Iterator[float]:
    """Only the caller cannot reach a host, for 25 s"""
    shell("drop", caller, f"ip saddr {instance.host.address}")
    yield 25
    shell("drop_nothing", caller)


def leader(instance: Instance, caller: Host) -> Iterator[float]:
    """The leader's host dies"""
    return unplug(instance.host)


def loss(hosts: list[Host], caller: Host) -> None:
    """Every host loses 5% of its incoming packets"""
    for host in hosts:
        shell("drop", host, "numgen random mod 100 < 5")


def delay(hosts: list[Host], caller: Host) -> None:
    """The caller is 50 ms away each way, +-25 ms"""
    shell("delay", caller, 50, 25)


def load(hosts: list[Host], caller: Host) -> None:
    """Four busy processes run on each core"""
    # They are in the caller's namespace, so they end with the cluster.
    for _ in range(4 * len(os.sched_getaffinity(0))):
        subprocess.Popen(["sh", "-c", "while :; do :; done"], stdout=subprocess.DEVNULL,
                         start_new_session=True)


FAULTS: dict[str, Callable[[Instance, Host], Iterator[float]]] = {
    f.__name__.replace("_", "-"): f
    for f in (kill, restart, dnat, namespace, cable, cable_30, power, partition, leader)}
HARMS = {f.__name__: f for f in (loss, delay, load)}
