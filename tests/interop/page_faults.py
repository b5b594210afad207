"""
Watches every screen of the web UI of node2 while tests/interop/page-faults causes faults.

page_faults.py SECRET PIPE    a management token, and where the shell confirms a command
"""
import http.client
import re
import sys
import time

sys.path.append("tests")
import told  # noqa: E402
from chromium import call  # noqa: E402
from page_user import api, b, fill, finish, go, press, shows, text, wait  # noqa: E402

MANAGER, DONE = sys.argv[1:]
WARN_S, RIGHT_S, PAUSE_S = 15, 5, 7
ATTEMPTS = 2        # a busy machine can miss a time limit, but a fault in the UI always does
# The UI rests for twenty times a request's duration, and ten seconds at most.  If a busy machine
# makes requests slower than SLOW_S, then RIGHT_S cannot hold, and BUSY_S applies.
SLOW_S, BUSY_S = 0.2, 30
FAULTS = {
    "a paused server": ("signal_agent STOP node1", "signal_agent CONT node1"),
    "a paused agent": ("signal_agent STOP node2", "signal_agent CONT node2"),
    "dropped packets to the server": ("cut_link node1 node2 8300", "heal_all"),
    "dropped packets to the agent": ("cut_browser", "heal_browser"),
    "a stopped server": ("crash_agent node1", "server node1"),
}
# A pattern for each screen when it is right.  Each change() has another MARK, and COUNT is the
# number of failing instances on node2.
SCREENS = {
    "now": "MARK", "search": "kMARK", "services": "sMARK[^a-z]*no healthy instances",
    "services/web": "MARK", "nodes": "COUNT instances failing.*sMARK", "nodes/node2": "MARK",
    "checks": "MARK", "kv": "kMARK", "kv/app": "MARK", "kv/app?tab=history": "MARK",
    "kv/none%2F?tab=rollback": "Nothing to roll back", "intentions": "MARK", "tokens": "MARK",
    "policies": "MARK", "roles": "MARK", "members": "node1[^a-z]*alive",
    "servers": "All servers are healthy", "map": "round",
}
CLAIMS = re.compile("All servers are healthy|No services or nodes|Failing instances\n0|"
                    "not registered|not found|no services|There are no")
# Each page notes since when it has warned, or has been right, so that polling does not add to it.
WATCH = """
window.watch = { want: "", state: "", since: 0 };
setInterval(() => {
  const main = document.getElementById("main");
  const shown = main.textContent + (document.getElementById("value")?.value ?? "");
  const right = new RegExp(watch.want, "s").test(shown) && !/Loading|not be loaded/.test(shown);
  const state = !document.getElementById("link").hidden ? "warns" : right ? "right" : "wrong";
  if (state + watch.want !== watch.state)
    Object.assign(watch, { state: state + watch.want, since: Date.now() / 1000 });
}, 200);
window.requests = [];
new PerformanceObserver(list => requests.push(...list.getEntries()
  .filter(e => e.responseStatus === 200 && !e.name.includes("wait="))
  .map(e => [(performance.timeOrigin + e.startTime) / 1000, e.duration / 1000])))
  .observe({ type: "resource" });
window.announced = [];
new MutationObserver(changes => announced.push(...changes.flatMap(c => [...c.addedNodes])
  .map(n => n.textContent))).observe(document.getElementById("said"), { childList: true });
"""
windows = {}
marks = []
acl_objects = {}    # by their path in the API


def run(command):
    print("run " + command, flush=True)
    with open(DONE) as f:
        f.read()


def visit(screen):
    call("POST", b.at + "/window", {"handle": windows[screen]})


def open_screens():
    """Each window has its own origin, and so its own six connections."""
    for n, screen in enumerate(SCREENS, 1):
        windows[screen] = call("POST", b.at + "/window/new", {"type": "window"})["handle"]
        visit(screen)
        b.go("/ui/#/" + screen, f"http://127.0.1.{n}:8500")
        b.js(WATCH)


def agent_has(path, word):
    c = http.client.HTTPConnection("127.0.0.1", 8500, timeout=1)
    try:
        c.request("GET", "/v1/" + path)
        r = c.getresponse()
        return r.status == 200 and word in r.read().decode()
    except OSError:
        return False
    finally:
        c.close()


def expect_mark():
    mark = f"mark{len(marks)}x"
    marks.append(mark)
    for screen, want in SCREENS.items():
        visit(screen)
        b.js("watch.want = arguments[0]",
             want.replace("MARK", mark).replace("COUNT", str(len(marks) + 1)))
    return mark


def change(mark):
    """Changes what the screens show, and returns the time at which the agent has all of it."""
    wait("a leader", lambda: agent_has("operator/autopilot/health", '{"Healthy":true'))
    api("PUT", "kv/app", mark)
    api("PUT", "kv/k" + mark, "")
    for where, fields in acl_objects.items():
        api("PUT", where, {**fields, "Description": mark})
    api("PUT", "connect/intentions/exact?source=a&destination=b",
        {"Action": "deny", "Description": mark})
    api("PUT", "agent/service/register", {"Name": "s" + mark, "Check": {"TTL": "1h"}})
    api("PUT", f"agent/check/fail/service:s{mark}?note=stopped")
    api("PUT", "agent/check/fail/service:web?note=" + mark)
    api("PUT", "agent/check/pass/service:web")
    api("PUT", "agent/check/fail/service:web?note=" + mark)
    wait("the catalog", lambda: agent_has("health/state/critical", mark) and
         agent_has("health/checks/s" + mark, "stopped") and
         not agent_has("health/state/critical", "serfHealth"))
    return time.time()


def slowest(state, began):
    """Waits until every screen has the state, and returns the last one's delay and name."""
    delays = []
    for screen in SCREENS:
        visit(screen)
        wait(f"{screen} {state}", lambda: b.js(
            "return watch.state === arguments[0] + watch.want", state))
        delays.append((round(b.js("return watch.since") - began, 1), screen))
    return max(delays)


def slowest_request(screen, since):
    visit(screen)
    return max((took for began, took in b.js("return requests") if began >= since), default=0)


def false_claims():
    found = []
    for screen in SCREENS:
        visit(screen)
        found += [(screen, claim) for claim in CLAIMS.findall(text())]
        if "last known to be current" not in b.js("return document.body.innerText"):
            found.append((screen, "no age"))
    return found


def strip(service):
    return b.js("""return document.querySelector(`a[href="#/services/${arguments[0]}"]`)
        ?.closest("tr").querySelector("svg.day")?.ariaLabel ?? "" """, service)


def recoveries():
    """Returns the announcements about services that never recover."""
    return [s for s in b.js("return announced")
            if re.match(r"(db|smark\d+x)( has recovered|: passing)", s)]


def degraded():
    """The external service "db" has failed before the outage, and was never looked up in DNS."""
    for screen in SCREENS:
        visit(screen)
        wait("degraded mode", lambda: b.js("return !document.getElementById('alone').hidden"))
    told.told(false_claims() == [], "degraded mode makes no false claim", false_claims())
    visit("now")
    shows("the overview keeps a failure that the agent does not know",
          "disk full", "Healthy instances\nunknown")
    visit("services")
    told.within("the dead server fails", lambda: re.search("consul[^a-z]*no healthy", text()))
    told.told("failing" not in strip("consul"), "but not dated back", strip("consul"))
    visit("services/web")
    shows("the agent's own check keeps its output", "mark")
    go("services/db")
    shows("a service that the agent does not know is unknown", "Unknown")
    go("services/web")
    press("Start maintenance")
    fill("reason", "new disk")
    press("Start maintenance")
    fill("secret", MANAGER)
    press("Use token")
    shows("maintenance has its status and reason", "in maintenance", "new disk")
    press("End maintenance")
    finish("End maintenance")
    shows("and it can be ended", "Start maintenance")
    # A screen that is opened during the outage must load after it.
    for screen in "search", "kv/none%2F?tab=rollback":
        visit(screen)
        go(screen)
        wait("an error", lambda: "Loading" not in text() or screen == "search")
    told.told(false_claims() == [], "nor does a screen that is opened then", false_claims())


def survive(fault, start, end):
    for attempt in range(ATTEMPTS):
        began = time.time()
        run(start)
        warned = slowest("warns", began)
        if attempt == 0:
            told.told(false_claims() == [], fault + ": no screen claims that all is well",
                      false_claims())
        if attempt == 0 and fault == "a stopped server":
            degraded()
        mark = expect_mark()
        time.sleep(max(0, began + PAUSE_S - time.time()))
        run(end)
        ended = time.time()
        right = slowest("right", change(mark))
        request = slowest_request(right[1], ended)
        print(f"{fault}: warned after {warned}, right after {right}, "
              f"whose slowest request took {request:.2f} s", flush=True)
        if warned[0] <= WARN_S and right[0] <= RIGHT_S:
            break
    told.told(warned[0] <= WARN_S, fault + ": every screen warns in time", warned)
    busy = right[0] > RIGHT_S and request > SLOW_S
    if busy:
        told.skip(f"{fault}: the machine is too busy for the limit of {RIGHT_S} s")
    told.told(right[0] <= (BUSY_S if busy else RIGHT_S), fault + ": every screen is right in time",
              right)


try:
    wait("the server", lambda: agent_has("catalog/nodes", "node2"))
    api("PUT", "agent/service/register", {"Name": "web", "Check": {"TTL": "1h"}})
    api("PUT", "catalog/register", {
        "Node": "far", "Address": "192.0.2.1", "Service": {"Service": "db"},
        "Check": {"Name": "disk", "ServiceID": "db", "Status": "critical", "Output": "disk full"}})
    for noun, plural in ("token", "tokens"), ("policy", "policies"), ("role", "roles"):
        content = {} if noun == "token" else {"Name": "watched"}
        created = api("PUT", "acl/" + noun, content)
        identifier = created.get("AccessorID") or created["ID"]
        acl_objects[f"acl/{noun}/{identifier}"] = content
        SCREENS[f"{plural}/{identifier}"] = "MARK"
    open_screens()
    slowest("right", change(expect_mark()))
    for name, commands in FAULTS.items():
        survive(name, *commands)
    visit("services")
    told.within("the strip does not call the time without a leader passing",
                lambda: "(no leader)" in strip("consul"), lambda: strip("consul"))
    for screen in "now", "services":
        visit(screen)
        told.told(recoveries() == [], screen + " has announced no false recovery", recoveries())
    errors = [e["message"] for e in b.log() if e["level"] == "SEVERE" and e["source"] != "network"]
    told.told(errors == [], "no script has failed", errors[:5])
finally:
    b.quit()
