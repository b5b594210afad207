"""
The longest tasks of the page of 127.0.0.1:8500, while the catalog changes.

page.py SECONDS [VIEW...]       for each of them
"""
import json
import sys
import threading
import time

sys.path.append("tests")
from chromium import Browser, call

INSTANCES, NODES, SERVICES = 5000, 100, 50
CHANGES = 100               # a second
AT_ONCE = 10
VIEWS = sys.argv[2:] or ("services/s0", "now", "services", "nodes", "nodes/n0", "checks", "map")
FOR_S = float(sys.argv[1])


def check(i, n):
    """The i-th instance has its n-th state: one of fifty fails."""
    return {"Check": {"Verb": "set", "Check": {
        "Node": "n%d" % (i % NODES), "CheckID": "c%d" % i, "Name": "port", "ServiceID": "i%d" % i,
        "Status": "critical" if (i + n) % 50 == 0 else "passing", "Output": "run %d: connection accepted" % n}}}


def service(i):
    return {"Service": {"Verb": "set", "Node": "n%d" % (i % NODES), "Service": {
        "ID": "i%d" % i, "Service": name(i), "Port": 1024 + i, "Tags": ["v1", "rack%d" % (i % 7)]}}}


def name(i):
    """Half of them are of one service."""
    return "s%d" % (0 if i % 2 else i // 2 % SERVICES)


def register():
    for n in range(NODES):
        call("PUT", "/v1/catalog/register", {"Node": "n%d" % n, "Address": "192.0.2.%d" % n}, 8500)
    for first in range(0, INSTANCES, 32):
        these = range(first, min(first + 32, INSTANCES))
        call("PUT", "/v1/txn", [service(i) for i in these] + [check(i, 0) for i in these], 8500)


def change(stop):
    at, n = 0, 1
    due = time.monotonic()
    while not stop.is_set():
        call("PUT", "/v1/txn", [check(i % INSTANCES, n) for i in range(at, at + AT_ONCE)], 8500)
        at, n = at + AT_ONCE, n + 1
        due += AT_ONCE / CHANGES
        time.sleep(max(0, due - time.monotonic()))


OBSERVE = """
window.long = [];
new PerformanceObserver(l => window.long.push(...l.getEntries().map(e => e.duration))).observe({ type: "longtask", buffered: true });
"""


def pieces(b):
    """What the last page did at once, each with its processor time in ms."""
    events = [json.loads(e["message"])["message"] for e in b.log("performance")]
    events = [e["params"] for e in events if e["method"] == "Tracing.dataCollected"]
    main = {(e["pid"], e["tid"]) for e in events if e["name"] == "thread_name" and e["args"]["name"] == "CrRendererMain"}
    found, end = [], {}
    for e in sorted((e for e in events if "tdur" in e), key=lambda e: (e["tts"], -e["tdur"])):
        of = e["pid"], e["tid"]
        if of in main and e["tts"] >= end.get(of, 0):     # else it is a part of the one before
            end[of] = e["tts"] + e["tdur"]
            found.append((e["tdur"] / 1000, e["name"]))
    return found


register()
stop = threading.Event()
threading.Thread(target=change, args=(stop,), daemon=True).start()
b = Browser(trace="devtools.timeline")
try:
    b.go("/ui/")                # a browser's first page has its start in it
    b.go("", "about:blank")
    b.log("performance")
    for view in VIEWS:
        b.go("/ui/#/" + view)
        b.reload()
        b.js(OBSERVE)
        time.sleep(FOR_S)
        long = b.js("return window.long")
        b.go("", "about:blank")     # chromedriver gathers events when a page is left
        busy = pieces(b)
        most, what = max(busy, default=(0, "nothing"))
        print("%-12s tasks above 50 ms: %2d, longest %4.0f ms; longest of the processor %3.0f ms (%s)"
              % (view, len(long), max(long, default=0), most, what), flush=True)
finally:
    stop.set()
    b.quit()
