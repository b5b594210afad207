"""The applications and scenes of tests/net/checks/fast-checks."""
import time

from driver import HANGS_S, Node, shell
from http_application import Application

PLAIN, FAST, FILTERED = map(Node, ("node1", "node2", "node3"))


def register(node, name, copies=1, **check):
    checks = [{"Interval": "9999h", "Timeout": "1h", **check}] * copies
    node.put("agent/service/register", "", {"Name": name, "Checks": checks})


def field(node, name, key):
    return {check[key] for check in node.get("disco/checks", "") if check["ServiceID"] == name}


def expect(what, condition):
    end = time.monotonic() + HANGS_S
    while not (held := condition()) and time.monotonic() < end:
        time.sleep(0.1)
    shell("pass" if held else "fail", what)


def becomes(name, status, why, node=FAST):
    expect(f"{name} is {status} {why}", lambda: field(node, name, "Status") == {status})


def let_ticks_pass(port):
    """Returns when checkd has looked at every listener again."""
    app = Application(FAST, port)
    register(FAST, f"tick{port}", TCP=f"127.0.0.1:{port}")
    becomes(f"tick{port}", "passing", "at once")
    app.close()
    becomes(f"tick{port}", "critical", "without its listener")


def life_of_an_application():
    register(FAST, "web", HTTP="http://localhost:8080/")
    expect("a refused check is retried", lambda: max(field(FAST, "web", "Runs")) > 1)
    app = Application(FAST, 8080, status="503 Starting")
    expect("so is a 503 during the start", lambda: app.requests > 1)
    becomes("web", "critical", "although its port is open")
    app.status = "200 OK"
    shell("eventually", "web enters DNS", "dns_is", PLAIN, "web.service.consul", FAST.address)
    app.close()
    shell("eventually", "it leaves when its port closes", "dns_is", PLAIN, "web.service.consul")
    app = Application(FAST, 8080, "::1")
    becomes("web", "passing", "on the other address family")
    shell("check", "maint -wait ignores that earlier run", "fails_with", "has not run",
          "ctl", FAST, "maint", "-disable", "-service=web", "-wait=1s")
    app.close()
    becomes("web", "critical", "when that listener closes")


def addresses():
    for port, host in enumerate((FAST.address, "127.0.0.9", "[::ffff:127.0.0.1]"), 8100):
        app = Application(FAST, port)
        register(FAST, f"at{port}", TCP=f"{host}:{port}")
        becomes(f"at{port}", "passing", f"at {host}")
        app.close()
        becomes(f"at{port}", "critical", "without its listener")


def replaced_listener():
    app = Application(FAST, 8200, held=True)
    register(FAST, "slow", HTTP="http://127.0.0.1:8200/")
    expect("a run waits for its response", lambda: app.requests == 1)
    app.close()
    successor = Application(FAST, 8200, status="429 Busy")
    let_ticks_pass(8201)
    expect("no second run overlaps it", lambda: successor.requests == 0)
    app.released.set()
    becomes("slow", "warning", "after one more run")


def unrelated_listeners():
    Application(PLAIN, 8350)
    namesake, target = Application(FAST, 8350), Application(FAST, 8351)
    front = Application(FAST, 8352, status="302 Found\r\nLocation: http://127.0.0.1:8351/")
    register(FAST, "remote", TCP=f"{PLAIN.address}:8350")
    register(FAST, "front", HTTP="http://127.0.0.1:8352/", DisableRedirects=False)
    becomes("remote", "passing", "at once")
    becomes("front", "passing", "after a redirect")
    namesake.close()
    target.close()
    let_ticks_pass(8353)
    expect("another host's port is not watched here", lambda: field(FAST, "remote", "Runs") == {1})
    expect("nor is the target of a redirect", lambda: front.requests == 1)
    front.close()
    becomes("front", "critical", "without its own listener")


def more_than_one_tick():
    app = Application(FAST, 8400)
    register(FAST, "many", 450, TCP="127.0.0.1:8400")
    becomes("many", "passing", "with 450 checks")
    app.close()
    becomes("many", "critical", "in all of them")
    FAST.put("agent/service/deregister/many", "")
    let_ticks_pass(8401)


def without_sock_diag():
    register(FILTERED, "boxed", TCP="127.0.0.1:8080")
    expect("a check runs without sock_diag", lambda: field(FILTERED, "boxed", "Runs") != {0})
    Application(FILTERED, 8080)
    becomes("boxed", "passing", "after a retry", FILTERED)
    shell("eventually", "the agent has warned once", "is", 1, "warnings", FILTERED)
    shell("check", "without the key, it has not", "exits", 1, "warnings", "node4")


register(PLAIN, "plain", TCP="127.0.0.1:1")
register(FAST, "tolerant", TCP="127.0.0.1:1", FailuresBeforeCritical=2)
life_of_an_application()
addresses()
replaced_listener()
unrelated_listeners()
more_than_one_tick()
without_sock_diag()
expect("false has allowed no extra run", lambda: field(PLAIN, "plain", "Runs") == {0})
expect("nor with a threshold", lambda: field(FAST, "tolerant", "Runs") == {0})
shell("finish")
