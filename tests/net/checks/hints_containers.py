"""The applications and scenes of tests/net/checks/hints-containers."""
import re
import socket
import subprocess
import time
from typing import Any, Callable

from driver import HANGS_S, Node, awaited, shell
from http_application import Application

HOST, PLAIN, FAST = map(Node, ("node1", "node2", "node3"))
BOX, SPARE = "172.16.0.2", "10.0.0.50"


def box_of(node: Node) -> Node:
    box = Node(node.name)
    box.namespace += "box"
    return box


def expect(what: str, condition: Callable[[], object]) -> None:
    end = time.monotonic() + HANGS_S
    while not (held := awaited(condition)) and time.monotonic() < end:
        time.sleep(0.1)
    shell("pass" if held else "fail", what)


def is_listed(name: str, node: Node = HOST) -> bool:
    return node.resolve(f"{name}.service.consul") == [node.address, SPARE]


def has_left(name: str, node: Node = HOST) -> bool:
    return node.resolve(f"{name}.service.consul") == [SPARE]


def check_of(name: str, node: Node = HOST) -> dict[str, Any]:
    return next(c for c in node.get("disco/checks", "") if c["CheckID"] == f"service:{name}")


def syns(port: int, node: Node = HOST) -> int:
    """Returns the number of probes and connections that the host has begun to a port."""
    listing = node.inside(subprocess.check_output, "nft list set inet box syns".split()).decode()
    found = re.search(rf"\b{port} counter packets (\d+)", listing)
    return int(found[1]) if found else 0


def await_syns(what: str, port: int, count: int, node: Node = HOST) -> None:
    before = syns(port, node)
    expect(what, lambda: syns(port, node) >= before + count)


def run_once(name: str, node: Node = HOST) -> None:
    for options in (["-enable"], ["-disable", f"-wait={HANGS_S}s"]):
        shell("check", f"{node}: maint {options[0]} of {name}", "ctl", node, "maint", "-restart",
              f"-service={name}", *options)


def register(name: str, target: str, node: Node = HOST, checks: int = 1) -> None:
    check = {"HTTP": f"http://{target}/", "Interval": "9999h", "Timeout": "1h"}
    node.put("agent/service/register", "", {"ID": f"{name}-spare", "Name": name, "Address": SPARE})
    node.put("agent/service/register", "", {"Name": name, "Checks": [check] * checks})
    run_once(name, node)
    expect(f"{name} is in DNS", lambda: is_listed(name, node))


def dies_and_returns(name: str, where: Node, bind: str, host: str, port: int) -> None:
    app = Application(where, port, bind)
    register(name, f"{host}:{port}")
    runs = check_of(name)["Runs"]
    app.close()
    expect(f"{name}: a dead instance leaves DNS", lambda: has_left(name))
    Application(where, port, bind)
    expect(f"{name}: it returns with its port", lambda: is_listed(name))
    expect(f"{name}: no run was counted", lambda: check_of(name)["Runs"] == runs)


def processes_die() -> None:
    box = box_of(HOST)
    dies_and_returns("bridge", box, "0.0.0.0", BOX, 8001)
    dies_and_returns("bridge6", box, "::", "[fd00:16::2]", 8002)
    dies_and_returns("dnat", box, "0.0.0.0", HOST.address, 9001)
    dies_and_returns("dnat6", box, "::", "[fd00::1]", 9002)
    Application(HOST, 9003)  # Docker reserves a published port like this.
    dies_and_returns("reserved", box, "0.0.0.0", HOST.address, 9003)
    dies_and_returns("second", HOST, "10.0.0.99", "10.0.0.99", 8003)


def probes_are_invisible() -> None:
    app = Application(HOST, 8005, "10.0.0.99")
    register("here", "10.0.0.99:8005")
    inside = Application(box_of(HOST), 8004)
    register("quiet", f"{BOX}:8004")
    await_syns("a container is probed", 8004, 10)
    expect("its application gets no request for that", lambda: inside.requests == 1)
    expect("a listener in the host's namespace is not", lambda: syns(8005) == app.requests == 1)


def a_distant_host_is_not_probed() -> None:
    """The box drops the first SYN, so the connection is as late as that of another host."""
    box = box_of(HOST)
    box.inside(subprocess.check_call, [
        "nft", "add table ip far; add chain ip far in { type filter hook input priority 0; };"
        "add rule ip far in tcp dport 8008 quota until 100 bytes drop"])
    Application(box, 8008)
    register("distant", f"{BOX}:8008")
    before = syns(8008)
    await_syns("other ports are probed", 8004, 5)
    expect("but not one that has answered late", lambda: syns(8008) == before)


def make_late(port: int) -> None:
    """The box drops the first SYN of each connection, and so every probe."""
    box_of(HOST).inside(subprocess.check_call, [
        "nft", "add set ip far seen { typeof tcp sequence; flags dynamic; };"
        f"add rule ip far in tcp dport {port} tcp flags syn tcp sequence != @seen"
        " add @seen { tcp sequence } drop"])
    await_syns("the port gets probes, which are silent", port, 3)


def probes_end_at_a_host_that_only_seemed_near() -> None:
    """A connection seems immediate if checkd is preempted.  The later ones are not."""
    Application(box_of(HOST), 9008)
    register("mistaken", f"{HOST.address}:9008")
    make_late(9008)
    run_once("mistaken")
    before = syns(9008)
    await_syns("other ports are probed", 8004, 5)
    expect("but no longer that one", lambda: syns(9008) == before)


def an_overloaded_container_dies() -> None:
    """A full accept queue makes its connections late too, but it still refuses port 0."""
    app = Application(box_of(HOST), 8010)
    register("overloaded", f"{BOX}:8010")
    make_late(8010)
    run_once("overloaded")
    app.close()
    box_of(HOST).inside(subprocess.check_call, ["nft", "flush chain ip far in"])
    expect("it leaves DNS after a late connection", lambda: has_left("overloaded"))
    HOST.put("agent/service/deregister/overloaded", "")


def a_container_with_a_firewall_is_not_probed() -> None:
    """Its firewall may limit the rate of connections, and so make the check fail."""
    box = box_of(HOST)
    box.inside(subprocess.check_call, ["nft", "add rule ip far in tcp dport 0 drop"])
    app, before = Application(box, 8009), syns(0)
    register("firewall", f"{BOX}:8009")
    for _ in range(4):
        run_once("firewall")
    await_syns("other ports are probed", 8004, 5)
    expect("but not one behind a firewall", lambda: syns(8009) == app.requests)
    expect("whose log gets three lines", lambda: syns(0) == before + 3)
    box.inside(subprocess.check_call, ["nft", "delete table ip far"])


def a_busy_instance_stays(name: str, host: str, port: int) -> None:
    app = Application(box_of(HOST), port)
    register(name, f"{host}:{port}")
    app.released.clear()
    app.listener.listen(0)
    callers = [HOST.inside(socket.create_connection, (host, port)) for _ in range(2)]
    await_syns("its full accept queue drops probes", port, 15)
    shell("pass" if is_listed(name) else "fail", f"{name}: a busy instance stays in DNS")
    app.listener.listen(1024)
    app.released.set()
    for caller in callers:
        caller.close()


def busy_instances_stay() -> None:
    a_busy_instance_stays("busy", BOX, 8006)
    a_busy_instance_stays("busy-dnat", HOST.address, 9006)


def the_namespace_vanishes() -> None:
    names = ("bridge", "bridge6")
    shell("unplug", HOST)
    for name in names:
        expect(f"{name}: it leaves while its run waits", lambda: has_left(name))
    shell("plug", HOST)


def the_key_decides() -> None:
    apps = [Application(box_of(node), 8001) for node in (PLAIN, FAST)]
    for node in (PLAIN, FAST):
        register("web", f"{BOX}:8001", node)
    await_syns("enable_fast_checks = true probes", 8001, 10, FAST)
    expect("false does not", lambda: syns(8001, PLAIN) == apps[0].requests == 1)
    shell("unplug", FAST)
    expect("true gives a hint while the run waits", lambda: has_left("web", FAST))
    apps[1].close()
    shell("plug", FAST)
    expect("and the run sets the status", lambda: check_of("web", FAST)["Status"] == "critical")


def probes_are_limited() -> None:
    app = Application(box_of(HOST), 8007)
    register("many", f"{BOX}:8007", checks=200)
    began, before = time.monotonic(), syns(8007)
    await_syns("200 checks are probed", 8007, 400)
    count = syns(8007) - before
    shell("check", f"{count} probes take their time", "test", count, "-le",
          int(100 * (time.monotonic() - began)) + 40)
    app.close()
    expect("and their instance leaves", lambda: has_left("many"))
    HOST.put("agent/service/deregister/many", "")


def forbidden_targets_are_left_alone() -> None:
    shell("allow_only", "fd00:16::/64")
    await_syns("an allowed target is still probed", 8002, 5)
    before = syns(8004)
    await_syns("and again", 8002, 10)
    expect("a forbidden one is not", lambda: syns(8004) == before)


processes_die()
probes_are_invisible()
a_distant_host_is_not_probed()
probes_end_at_a_host_that_only_seemed_near()
an_overloaded_container_dies()
a_container_with_a_firewall_is_not_probed()
busy_instances_stay()
the_key_decides()
probes_are_limited()
the_namespace_vanishes()
forbidden_targets_are_left_alone()
shell("finish")
