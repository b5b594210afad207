"""
Checks the history, the lists and the names in the web UI of node2, which is a client.

page_past.py SECRET PID...    a management token, and the processes that pause the server
"""
import json
import os
import re
import signal
import sys
import time

sys.path.append("tests")
import told  # noqa: E402
from chromium import call  # noqa: E402
from page_audit import audit  # noqa: E402
from page_user import (api, appears, b, editor, fill, finish, go, no_script_failed,  # noqa: E402
                       open_key, press, shows, text, until, use_token, wait)

MANAGER, SERVER = sys.argv[1], [int(pid) for pid in sys.argv[2:]]
PAUSE_S = 12        # a shorter time without a leader is not recorded
WINDOWS = 3         # if all of them block, the browser still has connections to load a page


def register(node, service, status="passing", check="probe", instance=None):
    instance = service and (instance or service)
    api("PUT", "catalog/register", {
        "Node": node, "Address": "192.0.2.1",
        "Service": service and {"Service": service, "ID": instance},
        "Check": {"CheckID": f"{check}:{instance or ''}", "Name": check, "ServiceID": instance,
                  "Status": status, "Output": f"{node} is {status}"}})


def strip():
    return b.js("return document.querySelector('.timeline svg')?.ariaLabel ?? ''")


def names():
    return b.js("""return [...document.querySelectorAll("main tbody th")]
        .filter(e => e.checkVisibility()).map(e => e.innerText.split("\\n")[0])""")


def equal(what, fn, want):
    told.within(what, lambda: fn() == want, fn)


def paused_server():
    go("services/web")
    press("Start maintenance", "node1")
    began = time.monotonic()
    for pid in SERVER:
        os.kill(pid, signal.SIGSTOP)
    try:
        press("Start maintenance")
        shows("a write that times out has an unknown result", "The result is unknown")
        time.sleep(max(0, began + PAUSE_S - time.monotonic()))
    finally:
        for pid in SERVER:
            os.kill(pid, signal.SIGCONT)
    told.within("the result follows when the server responds", lambda: b.js("""
        return document.getElementById("toast").textContent.includes("has started") ||
          document.body.innerText.includes("has not taken effect")"""), text)
    drained = "_service_maintenance:web" in str(api("GET", "health/node/node1"))
    told.told(drained == ("has not taken effect" not in text()), "and it is true", text())
    b.js("document.getElementById('dialog')?.close()")
    go("services/consul")
    told.within("the pause is unknown in the strip",
                lambda: re.search(r"unknown for \d+ \w+ from [^;]*\(no leader\)", strip()), strip)


def earlier_outage():
    for node, status in ("good", "passing"), ("shaky", "passing"), ("shaky", "critical"):
        register(node, "shop" if node == "good" else None, status)
    register("shaky", None)
    register("shaky", "shop")
    go("services/shop")
    wait("the strip", lambda: "2 instances" in text() and strip())
    told.told("failing" not in strip(), "a host's earlier outage does not count", strip())
    register("shaky", None, "critical")
    api("PUT", "catalog/deregister", {"Node": "shaky", "ServiceID": "shop"})
    told.within("its outage with an instance does, after the instance has gone", lambda: re.match(
        r"passing since [^;]*; failing for [^;]*\(shaky is critical\); unknown until", strip()),
        strip)
    register("shaky", None)


def bad_deploy():
    """The check's first run comes after the servers have stored it."""
    def rows():
        return [r["Why"] for r in api("GET", "disco/history?service=api") if r["CheckID"]]

    api("PUT", "agent/service/register", {"Name": "api", "Check": {"TTL": "1h"}})
    wait("the registration", lambda: rows() == [""])
    api("PUT", "agent/check/fail/service:api?note=connection+refused")
    equal("the history has a new check's first failure", rows, ["", "connection refused"])
    api("PUT", "agent/check/pass/service:api")
    go("services/api")
    told.within("and so has the strip after the repair", lambda: re.match(
        r"passing since .*failing for [^;]*\(connection refused\)", strip()), strip)


def changes():
    def listed():
        """Only the rows near the window are drawn."""
        return b.js("""const e = document.querySelector("main > section:last-child");
            e.scrollIntoView();
            return e.innerText""")

    go("now")
    fill("filter", "connection refused")
    told.within("the changes have a filter", lambda: re.search(
        r"\n1 of \d+ changes.*check service:api of api", listed(), re.S), listed)
    audit(b, "the filtered changes")
    call("POST", b.at + "/goog/cdp/execute", {"cmd": "Emulation.setTimezoneOverride",
                                              "params": {"timezoneId": "Asia/Tokyo"}})
    b.reload()
    b.js("Date.now = () => new Date().getTime() + 3600000")
    register("good", "shop", "critical")
    told.within("a wrong clock does not age a failure, whose time has a zone", lambda: re.search(
        r"GMT\+9 \(\d+ seconds?\)", b.js("return document.getElementById('critical').innerText")),
        text)
    told.within("nor does it empty the last hour", lambda: "service:api" in listed(), listed)
    b.reload()
    use_token(MANAGER, "Master")


def stopped_agent():
    def shown():
        """The leader removes a member that gossip lacks, so this registers it again."""
        api("PUT", "catalog/register", {"Node": "off", "Address": "192.0.2.9", "Check": {
            "CheckID": "serfHealth", "Name": "Serf", "Output": "Agent was stopped"}})
        return "the agent was stopped" in text()

    go("now")
    told.within("a stopped agent is not called unreachable", shown, text)
    api("PUT", "catalog/deregister", {"Node": "off"})


def intention():
    def stored():
        return [(x["SourceName"], x["DestinationName"]) for x in api("GET", "connect/intentions")]

    go("intentions")
    press("New intention")
    for field, content in ("source", "default/api"), ("destination", "default/db"):
        fill(field, content)
        fill("check-" + field, content)
    fill("action", "deny")
    finish("Create")
    equal("an intention's names lose the namespace default", stored, [("api", "db")])
    api("POST", "connect/intentions",
        {"SourceName": "default/api", "DestinationName": "db", "Action": "deny"})
    # A write by names removes the IDs of all intentions of that destination.
    api("PUT", "connect/intentions/exact?source=api&destination=db", {"Action": "allow"})
    appears("✓ allow")
    press("Delete", "default/api")
    press("Delete")
    equal("one that was stored with the namespace can be deleted", stored, [("api", "db")])


def deleted_policy():
    policy = api("PUT", "acl/policy", {"Name": "fleeting"})
    token = api("PUT", "acl/token", {"Policies": [{"Name": "fleeting"}]})
    go("tokens/" + token["AccessorID"])
    appears("fleeting")
    # No blocking query ends from now on, so only a new request can bring the change.
    b.js("""const original = window.original = fetch;
        window.fetch = (url, options) => !url.searchParams.has("wait") ? original(url, options) :
          new Promise((_, fail) => { window.blocks = true; options.signal.onabort = fail; });
        document.dispatchEvent(new Event("visibilitychange"))""")
    until("a blocking query", "return window.blocks")
    api("DELETE", "acl/policy/" + policy["ID"])
    shows("a token's page drops a deleted policy", "Policies\nNone")
    b.js("window.fetch = original")


def filters():
    register("good", "shop", "critical", "_service_maintenance", "shop-2")
    go("services?health=maintenance&filter=shop")
    equal("the filter finds maintenance beside a failure", names, ["shop"])
    for host in "host3", "host30", "host300":
        register(host, "cache", instance="redis")
    go("search?filter=redis")
    press("redis", "on host3\n")
    told.within("a search result opens only its instance", lambda: "1 of 3 instances" in text() and
                "host30" not in text(), text)


def key_names():
    api("PUT", "txn", json.dumps([{"KV": {"Verb": "set", "Key": "sp/" + name, "Value": "eA=="}}
                                  for name in (" ", "a  b", "a b", "a b ", "a\u00a0b")]))
    go("kv/sp%2F")
    equal("spaces in names are visible", names, ["␣", "a␣␣b", "a b", "a b␣", "a\\u{a0}b"])
    press("␣")
    equal("and a key that is only a space opens", lambda: b.js(
        "return [document.querySelector('h1').innerText, document.getElementById('value')?.value]"),
        ["␣", "x"])


def node_page():
    go("nodes/node2")
    press("Start maintenance", "web")
    fill("reason", "x" * 20000)
    press("Start maintenance")
    shows("a reason that is too long has a plain error", "too long")
    told.told("<" not in text(), "without HTML", text())
    press("Cancel")
    register("good", "shop", instance="shop-3")
    go("nodes/good")
    until("the last row", """const e = [...active.querySelectorAll("tr button")].at(-1);
        e?.focus();
        return e?.closest("tr").innerText.includes("shop-3")""")
    api("PUT", "catalog/register", {"Node": "good", "SkipNodeUpdate": True, "Checks": [
        {"Name": "disk", "Status": "warning", "Output": "nearly full"},
        {"CheckID": "_maintenance_request:shop", "Name": "Request", "Status": "passing",
         "Notes": '{"Enable":true}'}]})
    appears("nearly full")
    told.told(b.js("return document.activeElement.closest('tr')?.innerText.includes('shop-3')"),
              "a change of a check leaves the focus on its button")
    for view in "nodes/good", "services/shop", "checks":
        go(view)
        appears("nearly full")
        told.told("Request" not in text(), "a request for maintenance is no check in " + view)


def windows():
    """Each window reports its open blocking queries, and its polls since the last of them.

    A window also has no blocking query for a moment after a change, but then it polls only once.
    """
    def states():
        return b.js("return Object.values(seen)")

    first = call("GET", b.at + "/window")
    api("PUT", "kv/note", "old")
    open_key("note")
    for i in range(WINDOWS):
        if i > 0:
            handle = call("POST", b.at + "/window/new", {"type": "window"})["handle"]
            call("POST", b.at + "/window", {"handle": handle})
            b.go("/ui/#/kv/note")
            appears("Modify index")
        b.js("""const original = fetch, channel = new BroadcastChannel("test");
            let open = 0, polls = 0;
            window.fetch = (url, options) => {
              const blocks = url.searchParams.has("wait");
              open += blocks;
              if (url.pathname === "/v1/kv/note")
                polls = blocks ? 0 : polls + 1;
              return original(url, options).finally(() => { open -= blocks; });
            };
            document.dispatchEvent(new Event("visibilitychange"));
            window.seen = {};
            const report = () => seen[arguments[0]] = document.hidden ? "hidden" :
              open === 0 && polls >= 3 ? "polls" : open + " open";
            channel.onmessage = e => Object.assign(seen, e.data);
            setInterval(() => channel.postMessage({ [arguments[0]]: report() }), 300)""", i)
    equal("of several visible windows, only the last holds a blocking query",
          states, ["polls"] * (WINDOWS - 1) + ["1 open"])
    api("PUT", "kv/note", "new")
    call("POST", b.at + "/window", {"handle": first})
    equal("the others still follow changes", editor, "new")


try:
    b.go("/ui/#/kv")
    use_token(MANAGER, "Master")
    earlier_outage()
    bad_deploy()
    changes()
    stopped_agent()
    intention()
    deleted_policy()
    filters()
    key_names()
    node_page()
    paused_server()
    windows()
    no_script_failed()
finally:
    b.quit()
