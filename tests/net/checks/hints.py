"""The applications and scenes of tests/net/checks/hints."""
import os
import time
from typing import Any, Callable

from driver import HANGS_S, Node, awaited, shell
from http_application import Application

ADMIN = os.environ["ADMIN"]
CALLER, A, B = map(Node, ("node1", "node4", "node5"))


def expect(what: str, condition: Callable[[], object]) -> None:
    end = time.monotonic() + HANGS_S
    while not (held := awaited(condition)) and time.monotonic() < end:
        time.sleep(0.1)
    shell("pass" if held else "fail", what)


def resolves(what: str, name: str, *nodes: Node, caller: Node = CALLER) -> None:
    addresses = [node.address for node in nodes]
    expect(what, lambda: caller.resolve(f"{name}.service.consul") == addresses)


def check_of(node: Node, name: str) -> dict[str, Any]:
    return next(c for c in node.get("disco/checks", ADMIN) if c["CheckID"] == f"service:{name}")


def run_check(node: Node, name: str) -> None:
    """Causes a run that counts, as after a planned restart."""
    for options in (["-enable"], ["-disable", f"-wait={HANGS_S}s"]):
        shell("check", f"{node}: maint {options[0]} of {name}", "admin", node, "maint", "-restart",
              f"-service={name}", *options)


def start(node: Node, name: str, port: int, **options: object) -> Application:
    app = Application(node, port)
    check = {"HTTP": f"http://127.0.0.1:{port}/", "Interval": "9999h", "Timeout": "1h", **options}
    node.put("agent/service/register", ADMIN, {"Name": name, "Port": port, "Check": check})
    run_check(node, name)
    return app


def restart(node: Node) -> None:
    node.api.close()
    shell("stop_agent", node)
    shell("start_host", node)


def health_index() -> int:
    return CALLER.api.send_request("GET", "health/service/web", ADMIN)[1]


def one_of_two_dies() -> None:
    exempt = [start(A, "cached", 8081), start(A, "tolerant", 8082, FailuresBeforeCritical=2)]
    for name in ("cached", "tolerant"):
        B.put("agent/service/register", ADMIN, {"Name": name})
        resolves(f"{name} has two instances", name, A, B)
    a, b = start(A, "web", 8080), start(B, "web", 8080)
    resolves("web has two instances", "web", A, B)
    session = A.put("session/create", ADMIN, {"Checks": ["service:web"]})["ID"]
    CALLER.put("query", ADMIN, {"Name": "q", "Service": {"Service": "web"}}, method="POST")
    CALLER.put("query", ADMIN, {"Name": "lenient", "Service": {
        "Service": "web", "IgnoreCheckIDs": ["service:web"]}}, method="POST")
    index, runs = health_index(), check_of(A, "web")["Runs"]

    for app in (*exempt, a):
        app.close()
    resolves("a dead instance leaves DNS", "web", B)
    resolves("on its own host too", "web", B, caller=A)
    expect("and a prepared query", lambda: CALLER.resolve("q.query.consul") == [B.address])
    expect("a query that ignores checks keeps it",
           lambda: CALLER.resolve("lenient.query.consul") == [A.address, B.address])
    shell("check", "SRV answers keep it", "srv_is", "web", "1@node4", "1@node5")
    resolves("a name with a TTL keeps it", "cached", A, B)
    resolves("so does a check with a threshold", "tolerant", A, B)
    shell("check", "why explains it", "says", "(10.0.0.5:8080) is excluded: its port has closed",
          "why", "web")
    shell("check", "the API lists it", "is", '["node4"]', "hinted_for", ADMIN)
    shell("check", "but only to readers of its node", "is", "[]", "hinted_for",
          os.environ["NARROW"])

    for node, daemon in ((CALLER, "dnsd"), (A, "gossipd")):
        shell("kill_daemon", node, daemon)
        resolves("the hint is still in force", "web", B)
    b.close()
    resolves("the last address is never removed", "web", A, B)
    a = Application(A, 8080)
    resolves("an instance returns with its port", "web", A)
    b = Application(B, 8080)
    resolves("and so does the other", "web", A, B)
    expect("no watch has woken", lambda: health_index() == index)
    expect("the session lives", lambda: CALLER.get(f"session/info/{session}", ADMIN))
    expect("no run was counted", lambda: check_of(A, "web")["Runs"] == runs)
    shell("check", "nothing was logged", "no_match", "check service:web: critical",
          f"{os.environ['T']}/{A}/log/checkd.log")
    a.close()
    resolves("it dies again", "web", B)
    shell("configure", B, '{ "enable_fast_checks": false }')
    restart(B)
    resolves("enable_fast_checks = false ignores hints", "web", A, B, caller=B)
    resolves("while other hosts follow them", "web", B)


def a_timeout_does_not_end_the_retries() -> None:
    B.put("agent/service/register", ADMIN, {"Name": "slow"})
    start(A, "slow", 8083, Timeout="2s").close()
    app = Application(A, 8083, held=True)
    expect("an extra run hangs", lambda: app.requests)
    resolves("its timeout removes the address", "slow", B)
    app.released.set()
    resolves("a later extra run brings it back", "slow", A, B)


def a_hint_ends_with_its_checkd() -> None:
    B.put("agent/service/register", ADMIN, {"Name": "orphan"})
    start(A, "orphan", 8085).close()
    resolves("a dead instance has a hint", "orphan", B)
    app = Application(A, 8085, held=True)
    expect("an extra run waits for its successor", lambda: app.requests == 1)
    shell("kill_daemon", A, "checkd")
    resolves("the hint ends with its checkd", "orphan", A, B)
    app.released.set()
    expect("the next checkd runs the check at once", lambda: app.requests == 2)


def needless_runs_end() -> None:
    app = start(A, "oneshot", 8090)
    for port in range(8091, 8099):
        app.close()
        app = Application(A, 8090)
        # Another service's hint shows that checkd has looked at the listeners again.
        B.put("agent/service/register", ADMIN, {"Name": f"tick{port}"})
        tick = start(A, f"tick{port}", port)
        resolves("a marker is in DNS", f"tick{port}", A, B)
        tick.close()
        resolves("and leaves it", f"tick{port}", B)
        if app.requests == 0:
            break
    expect("a listener that is always replaced gets no endless runs", lambda: app.requests == 0)


def a_critical_instance_returns() -> None:
    app = start(A, "db", 8084)
    app.status = "503 Starting"
    restart(A)
    expect("a restart's runs have ended in a failure", lambda: "h" in check_of(A, "db")["NextRunIn"]
           and check_of(A, "db")["Status"] == "critical")
    resolves("the name has no address", "db")
    app.close()
    app = Application(A, 8084)
    resolves("a lone instance returns with its port", "db", A)
    expect("although it is critical", lambda: check_of(A, "db")["Status"] == "critical")
    shell("check", "its SRV weight is not 0", "srv_is", "db", "1@node4")
    shell("check", "why explains it", "says", "is included: its port has opened", "why", "db")
    B.put("agent/service/register", ADMIN, {"Name": "db"})
    resolves("it is not used beside a healthy one", "db", B)
    B.put("agent/service/deregister/db", ADMIN)
    resolves("but again without that", "db", A)
    for path in ("agent/service/maintenance/db", "agent/maintenance"):
        A.put(f"{path}?enable=true", ADMIN)
        resolves(f"{path} removes it", "db")
        A.put(f"{path}?enable=false", ADMIN)
        resolves("until that ends", "db", A)
    shell("crash_agent", A)
    resolves("the hint ends with its agent", "db")


one_of_two_dies()
a_timeout_does_not_end_the_retries()
needless_runs_end()
a_hint_ends_with_its_checkd()
a_critical_instance_returns()
shell("finish")
