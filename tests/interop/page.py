"""
Drives the web page of 127.0.0.1:8500 in Chromium.  Prints "ok WHAT" and "no WHAT" lines.

page.py PIDFILE     the pid in it is of the web server that a check asks
"""
import os
import signal
import sys

sys.path.append("tests")
import told
from chromium import Browser, call
from page_audit import audit

ATTACK = "<img src=x onerror=document.title='owned'>"


def agent(method, path, body=None):
    return call(method, path, body, 8500)


def within(what, fn):
    told.within(what, fn, lambda: "the page: %r" % b.text()[:600])


def views():
    version = agent("GET", "/v1/agent/self")["Config"]["Revision"][len("disco"):]
    for view, word in (("now", "No services or nodes are failing"), ("map", "from node2"), ("services", "web"), ("nodes", "node2"), ("checks", "serf"), ("kv", "Keys"),
                       ("members", "disco " + version), ("servers", "gossipd"), ("services/web", "8080"), ("nodes/node2", "web"),
                       ("search", "node2"), ("tokens", "Access control is disabled"), ("no/such/view", "Page not found")):
        b.go("/ui/#/" + view)
        b.reload()
        within("%s is shown" % view, lambda: word.lower() in b.text().lower() and "Loading" not in b.text())
        audit(b, view)


# Rows of a day, the oldest first: hours ago, from, to, and what differs from a
# check of one instance.  Then the spans that follow: what, and since how many
# hours; and what else is known.
OTHER, NODE = {"CheckID": "other"}, {"Kind": "member", "ServiceID": "", "CheckID": ""}
INSTANCE, PLANNED = {"Kind": "service", "CheckID": ""}, {"Kind": "maintenance", "CheckID": ""}
DAYS = (
    ("nothing happened", [], "passing 24", {}),
    ("what is older than all rows is unknown", [], "unknown 24, passing 5", {"since": 5}),
    ("it failed since before them", [], "unknown 24, critical 5", {"since": 5, "status": "critical"}),
    ("it failed once", [(9, "passing", "critical"), (8, "critical", "passing")], "passing 24, critical 9, passing 8", {}),
    ("a change between two rows has none", [(9, "passing", "critical"), (8, "critical", "passing"), (5, "warning", "passing")],
     "passing 24, critical 9, unknown 8, passing 5", {}),
    ("nor has the last one", [(9, "passing", "critical")], "passing 24, unknown 9", {}),
    ("two checks overlap", [(9, "passing", "warning"), (8, "passing", "critical", OTHER), (7, "warning", "passing"),
                            (6, "critical", "passing", OTHER)], "passing 24, warning 9, critical 8, passing 6", {}),
    ("a later leader's clock is behind", [(5, "passing", "critical"), (6, "critical", "passing")],
     "passing 24, critical 6, passing 6", {}),
    ("a leader's clock is ahead of the page's", [(-1, "passing", "critical")], "passing 24, critical 0", {"status": "critical"}),
    ("an instance went while it failed, and came back", [
        (9, "passing", "critical"), (8, "", "deregistered", INSTANCE), (6, "", "registered", INSTANCE),
        (3, "passing", "critical"), (2, "critical", "passing")],
     "passing 24, critical 9, unknown 8, passing 6, critical 3, passing 2", {}),
    ("older rows of one that flaps are gone", [(20 - i, *(("passing", "critical"), ("critical", "passing"))[i % 2]) for i in range(16)],
     "unknown 24, " + ", ".join("%s %d" % (("critical", "passing")[i % 2], 20 - i) for i in range(16)), {}),
    ("maintenance covers the failure of its instance", [(9, "off", "on", PLANNED), (8, "passing", "critical"), (7, "on", "off", PLANNED),
                                                        (6, "critical", "passing")], "passing 24, maintenance 9, critical 7, passing 6", {}),
    ("but not that of another one", [(9, "off", "on", PLANNED), (8, "passing", "critical", {"ServiceID": "b"}),
                                     (7, "critical", "passing", {"ServiceID": "b"})],
     "passing 24, maintenance 9, critical 8, maintenance 7", {"status": "maintenance"}),
    ("a new check waits", [(9, "", "critical"), (8.9375, "critical", "passing")], "passing 24, waiting 9, passing 8.9375", {}),
    ("but not for hours", [(9, "", "critical"), (7, "critical", "passing")], "passing 24, critical 9, passing 7", {}),
    ("a node came and failed", [(12, "", "alive", NODE), (4, "alive", "failed", NODE), (3, "failed", "alive", NODE)],
     "unknown 24, passing 12, critical 4, passing 3", {"own": "member"}),
)


def days():
    """From rows of the history to spans of time."""
    b.go("/ui/")
    for what, rows, want, of in DAYS:
        got = b.js("""
            const [rows, of] = arguments, hour = 3600000, now = Date.now(), ago = h => now - h * hour;
            return import("/ui/day.js").then(day => day.spans(rows.map(([h, From, To, more]) => ({
                Time: new Date(ago(h)).toISOString(), Kind: "check", Node: "n", ServiceID: "web", CheckID: "c", From, To, ...more })),
                { own: "service", status: "passing", ...of, since: ago(of.since || 99), from: ago(24), now })
                .map(s => s.state + " " + (now - s.from) / hour).join(", "));
        """, rows, of)
        told.told(got == want, "a day: " + what, got)


# A row of a long list, and how many of its 3,000 stay the same objects when one of
# them changes, one comes and one goes.
LONG = (
    ("instances", {"Node": {"Node": "n"}, "Service": {"Tags": ['}]},{"Node":{', "\\"]}, "Checks": [{"Node": "n"}, {"Node": "n"}]}, 2998),
    ("checks", {"Node": "n", "Output": "connection refused \\\"}", "ModifyIndex": 7}, 2998),
    ("services", {"Name": "web", "Nodes": None, "GatewayConfig": {}}, 2998),
    ("nodes", {"ID": "", "Services": [{"ID": "a", "Port": 1}, {"ID": "b", "Port": 2}], "Checks": [{"ID": "c"}]}, 2998),
    ("what has lists of its own kind is read as a whole", {"ID": "", "All": [{"ID": [{"ID": "a"}]}, {"ID": "b", "All": []}]}, 0),
)


def rows():
    """Long lists are read in pieces, and rows that did not change stay as they are."""
    b.go("/ui/")
    for what, row, same in LONG:
        got = b.js("""
            const row = arguments[0], first = Array.from({ length: 3000 }, (_, I) => ({ ...row, I }));
            const then = first.map(r => ({ ...r }));
            then[1000].I = "other";
            then.splice(2000, 1);
            then.splice(500, 0, { ...row, I: "new" });
            return import("/ui/rows.js").then(async ({ reader }) => {
                const read = reader(), a = await read(JSON.stringify(first)), b = await read(JSON.stringify(then));
                const was = new Set(a);

                return [JSON.stringify(a) === JSON.stringify(first), JSON.stringify(b) === JSON.stringify(then),
                    b.filter(r => was.has(r)).length];
            });
        """, row)
        told.told(got == [True, True, same], "a long list: " + what, got)


def functions():
    got = b.js("""return import("/ui/views.js").then(views => arguments[0].map(views.software))""", [
        {"role": "consul", "build": "1.8.7:disco0.4.0"}, {"role": "node", "build": "1.16.4:349cec17"}, {"role": "web"}])
    told.told(got == ["disco 0.4.0", "Consul 1.16.4", "unknown"], "members are told apart by their software", got)
    got = b.js("""return import("/ui/diff.js").then(diff => arguments[0].map(pair =>
        diff.diffLines(...pair).map(line => line.join("")).join("|")))""",
               [["a\nb\nc\nd", "x\nb\nd\ne"], ["", "a"], ["a\na", "a"], ["a", "a\n"]])
    told.told(got == ["-a|+x| b|-c| d|+e", "+a", " a|-a", " a|+"], "a diff keeps the common lines", got)


def maintenance():
    def register(node, check, service="shop", status="critical"):
        agent("PUT", "/v1/catalog/register", {"Node": node, "Address": "192.0.2.2", "Service": {"Service": "shop"}, "Check": {
            "Name": check, "ServiceID": service, "Status": status, "Notes": "planned work"}})

    def shows(what, *texts):
        within(what, lambda: all(text in b.text() for text in texts))

    nodes = "m1", "m2", "m3", "m4"
    for node in nodes:
        register(node, "http", status="passing")
    b.go("/ui/")
    b.reload()
    shows("nothing fails yet", "Failing instances\n0")
    # The page gets no more responses to its request for the totals.
    b.js("""const original = fetch;
        window.fetch = (url, options) => String(url).includes("ui/services") ? new Promise(() => {}) : original(url, options);""")
    register("m3", "http")
    shows("late totals do not hide a failure", "Failing instances\n1")
    register("m3", "http", status="passing")
    b.reload()
    register("m1", "_service_maintenance:shop")
    register("m1", "http")
    register("m2", "_node_maintenance", "")
    shows("maintenance is shown apart, and is no failure", "No services or nodes are failing", "2 of 4 in maintenance",
          "planned work", "Failing instances\n0", "In maintenance\n2")
    audit(b, "maintenance")
    register("m3", "http")
    shows("it hides no failure", "1 service is failing", "1 of 4 failing", "2 of 4 in maintenance", "Failing instances\n1")
    register("m3", "_service_maintenance:shop")
    register("m4", "_service_maintenance:shop")
    shows("maintenance of every instance stays prominent", "1 service has no healthy instances", "Failing instances\n0", "In maintenance\n4")
    for node in nodes:
        agent("PUT", "/v1/catalog/deregister", {"Node": node})


def sidecar_maintenance():
    def register(node, service, check, status="critical", output=""):
        proxy = {} if service == "cart" else {"Kind": "connect-proxy", "Proxy": {"DestinationServiceName": "cart"}}
        agent("PUT", "/v1/catalog/register", {
            "Node": node, "Address": "192.0.2.2", "Service": {"Service": service, "Port": 80, **proxy},
            "Check": {"Name": check, "ServiceID": service, "Status": status, "Output": output}})

    def shows(what, *texts):
        within(what, lambda: all(text in b.text() for text in texts))

    nodes, sidecar = ("m1", "m2", "m3", "m4"), "cart-sidecar-proxy"
    for node in nodes:
        register(node, "cart", "http", "passing")
        register(node, sidecar, "alias", "passing")
    b.go("/ui/")
    register("m1", sidecar, "alias", output='Aliased check "Service Maintenance Mode" failing: ')
    register("m1", "cart", "_service_maintenance:cart")
    within("a sidecar that only follows its instance is no failure", lambda: "1 of 4 in maintenance" in b.text()
           and "No services or nodes are failing" in b.text() and "Other checks" not in b.text())
    register("m2", sidecar, "_service_maintenance:" + sidecar)
    shows("a sidecar's own maintenance is shown", "No services or nodes are failing", "1 of 4 sidecars in maintenance")
    register("m3", sidecar, "_nomad-check-1", output="refused")
    shows("only the failing sidecar counts, with its reason", "1 of 4 sidecars failing", "m3: _nomad-check-1: refused")
    for node in nodes:
        agent("PUT", "/v1/catalog/deregister", {"Node": node})


def live(pid):
    b.go("/ui/")
    b.reload()
    within("first of all it says that nothing fails", lambda: "No services or nodes are failing" in b.text())
    b.js("window.mark = 1")
    os.kill(pid, signal.SIGTERM)
    within("a service fails, and the page says so by itself, with the reason", lambda:
           "1 service is failing" in b.text() and "no healthy instances" in b.text() and "connection refused" in b.text())
    told.told(b.js("return window.mark") == 1, "without being loaded again")
    within("and since when", lambda: b.js("return document.querySelector('#critical .since time') !== null"))
    told.told(b.js("return document.title").startswith("1 service is failing"), "as its title does")
    within("the last hour has it, too", lambda: "Changes in the last hour" in b.text() and "passing → " in b.text())
    within("the failure is described once", lambda: "Other checks" not in b.text() and b.js(
        "return !document.querySelector('main > section:last-child tbody tr').innerText.includes('refused')"))
    within("the leader is shown by its name", lambda: "Leader\nnode1" in b.text())
    b.go("/ui/#/services/web")
    within("the instance has the check's output", lambda: "connection refused" in b.text())
    within("and the service's day in words", lambda: "failing since" in b.text() and "unknown until" in b.text())
    told.told("refused" not in b.js("return document.querySelector('.timeline').lastChild.data"), "without the output")
    within("the service has its DNS name", lambda: "web.service.consul" in b.text())
    b.go("/ui/#/services")
    within("as the strip among services", lambda: b.js(
        "return [...document.querySelectorAll('svg.day')].some(s => /^failing since .*refused/.test(s.ariaLabel))"))
    b.go("/ui/#/nodes")
    within("its node counts it", lambda: "1 instance failing" in b.text())
    agent("PUT", "/v1/catalog/register", {"Node": "evil", "Address": "192.0.2.1", "Service": {
        "Service": "evil" + ATTACK, "Tags": [ATTACK]}, "Check": {
        "Name": ATTACK, "CheckID": "x", "ServiceID": "evil" + ATTACK, "Status": "critical", "Output": ATTACK}})
    for view in "services", "nodes/evil", "checks":
        b.go("/ui/#/" + view)
        within("what others wrote is text: %s" % view, lambda: "onerror" in b.text())
    told.told(b.js("return document.images.length === 0 && document.title !== 'owned'"), "and runs nothing")


def own():
    """Of its own checks the agent knows more than the servers."""
    agent("PUT", "/v1/agent/service/register", {"Name": "own", "Check": {"TCP": "127.0.0.1:8500", "Interval": "1s"}})
    for view in "nodes/node1", "services/own":
        b.go("/ui/#/" + view)
        within("latency and last runs: %s" % view, lambda: b.js(
            "document.querySelectorAll('summary').forEach(s => { if (!s.parentElement.open) s.click(); });"
            "return /Last run: .* ago. Duration: .*s. Next run: in .*passing results: \\d+/.test(document.getElementById('main').innerText)"))
    agent("PUT", "/v1/agent/service/deregister/own")


def drawn():
    return b.js("return document.querySelectorAll('main tbody tr').length")


def many():
    """Only what is seen is drawn, and all can be reached."""
    agent("PUT", "/v1/catalog/register", {"Node": "far", "Address": "192.0.2.9"})
    for first in range(0, 2000, 50):
        agent("PUT", "/v1/txn", [{"Service": {"Verb": "set", "Node": "far", "Service": {
            "ID": "many-%04d" % i, "Service": "many", "Port": i + 1}}} for i in range(first, first + 50)])
    b.go("/ui/#/services/many")
    within("a list of 2,000", lambda: "2000 instances" in b.text() and "many-0000" in b.text())
    told.told(drawn() < 400, "of which a part is drawn", drawn())
    within("its end is there when it is scrolled to", lambda: b.js(
        "scrollTo(0, document.documentElement.scrollHeight); return document.getElementById('main').innerText")
        .find("many-1999") > 0)
    told.told(drawn() < 400, "and the beginning is not any more", drawn())
    b.js("document.getElementById('filter').focus()")
    b.keys("many-1234")
    within("a filter finds one", lambda: "1 of 2000" in b.text() and "many-1234" in b.text())
    link = b.js("return location.href")
    b.go("/ui/")
    b.go(link, "")
    within("and is part of the link", lambda: "1 of 2000" in b.text())
    agent("PUT", "/v1/catalog/deregister", {"Node": "far"})


def names():
    return b.js("return [...document.querySelectorAll('main tbody th a')].map(a => a.innerText)")


def choose(menu, value):
    b.js("const e = document.getElementById(arguments[0]); e.value = arguments[1];"
         "e.dispatchEvent(new Event('input'))", menu, value)


def put_service(name, instance=0, status=None, **members):
    ident = "%s-%d" % (name, instance)
    return [{"Service": {"Verb": "set", "Node": "far", "Service": {"ID": ident, "Service": name, **members}}}] + [
        {"Check": {"Verb": "set", "Check": {"Node": "far", "CheckID": ident, "Name": "c", "ServiceID": ident, "Status": status}}}
    ] * (status is not None)


def labels():
    """A short list is filtered and sorted in the browser.  Long tags and metadata fit."""
    tag = "traefik.http.routers.shop.rule=Host(`shop.example.com`) && PathPrefix(`/%s`)" % ("long" * 30)
    agent("PUT", "/v1/catalog/register", {"Node": "far", "Address": "192.0.2.9"})
    agent("PUT", "/v1/txn", [op for i, status in enumerate(("passing", "warning")) for op in put_service(
        "shop", i, status, Tags=[tag], Meta={"team": "sales", "commit": "f" * 100 + str(i)})])
    b.go("/ui/#/services")
    within("a long tag is listed", lambda: "traefik.http" in b.text())
    audit(b, "a list with a long tag")
    choose("sort", "health")
    within("the worst service comes first", lambda: names() == ["shop", "consul", "web"])
    choose("health", "passing")
    within("a filter leaves the healthy ones", lambda: names() == ["consul", "web"] and "2 of 3 services" in b.text())
    b.go("/ui/#/services/shop")
    within("a service shows its metadata and the whole tag", lambda: b.text().count("team=sales") == 1 and
           tag in b.text() and all("commit=" + "f" * 100 + i in b.text() for i in "01"))
    audit(b, "a service with metadata")
    choose("health", "warning")
    within("its instances can be filtered", lambda: "shop-1" in b.text() and "shop-0" not in b.text())
    agent("PUT", "/v1/catalog/deregister", {"Node": "far"})


def paged():
    """Of a long list, the server sends only what is shown."""
    agent("PUT", "/v1/catalog/register", {"Node": "far", "Address": "192.0.2.9"})
    for first in range(0, 300, 50):
        agent("PUT", "/v1/txn", [op for i in range(first, first + 50) for op in put_service("p%03d" % i)])
    agent("PUT", "/v1/txn", put_service("p298", 1) + put_service("p299", 0, "critical"))
    b.go("/ui/#/services")
    b.reload()
    within("a long list has a first page", lambda: "302 services. The first 200 are shown" in b.text())
    within("which starts with the failing service", lambda: names()[:2] == ["p299", "consul"])
    choose("sort", "name")
    b.reload()
    within("the order by name is part of the link", lambda: names()[:2] == ["consul", "p000"])
    choose("sort", "-instances")
    within("sorting covers the other pages", lambda: names()[:2] == ["p298", "consul"])
    choose("health", "critical")
    within("and so does the filter by health", lambda: names() == ["p299"] and "1 of 302" in b.text())
    b.reload()
    within("which is part of the link", lambda: names() == ["p299"])
    choose("health", "")
    choose("filter", "P25")
    within("and the search", lambda: names() == ["p25%d" % i for i in range(10)])
    choose("filter", "")
    within("without them the first page returns", lambda: "The first 200" in b.text())
    b.js("[...document.querySelectorAll('main button')].find(e => e.innerText === 'Show more').click()")
    within("a button loads the rest", lambda: "302 services" in b.text() and "The first" not in b.text() and "Show more" not in b.text())
    asked = b.js("return performance.getEntriesByType('resource').map(e => e.name).filter(n => n.includes('ui/services'))")
    told.told(asked and all("rows=" in url and "stale" in url for url in asked), "any server may send each page", asked)
    b.go("/ui/#/now")
    within("the overview counts all services", lambda: "Services\n302" in b.text() and "Healthy instances\n302" in b.text())
    agent("PUT", "/v1/catalog/deregister", {"Node": "far"})


def keys():
    agent("PUT", "/v1/kv/app/one", "first")
    b.go("/ui/#/kv/app/")
    within("a folder lists its keys", lambda: "one" in b.text())
    b.go("/ui/#/kv/app/one")
    area = "document.getElementById('value')"
    within("a value is shown", lambda: b.js("return %s.value" % area) == '"first"')
    agent("PUT", "/v1/kv/app/one", "second")
    within("its change, too", lambda: b.js("return %s.value" % area) == '"second"')
    b.js("%s.focus(); %s.select()" % (area, area))
    b.keys("mine")
    agent("PUT", "/v1/kv/app/one", "theirs")
    within("another's write is noticed", lambda: str(agent("GET", "/v1/kv/app/one")[0]["ModifyIndex"]) in b.text())
    told.told(b.js("return %s.value" % area) == "mine", "what is typed stays")
    b.keys("Tab", "Enter")
    within("and not written over unseen", lambda: "Not saved" in b.text())
    told.told(agent("GET", "/v1/kv/app/one")[0]["Value"] == "InRoZWlycyI=", "the key has what the other wrote")
    b.keys("Tab", "Enter")
    within("reloaded", lambda: b.js("return %s.value" % area) == '"theirs"')
    b.js("%s.focus(); %s.select()" % (area, area))
    b.keys("mine")
    b.keys("Tab", "Enter")
    within("saved by keyboard", lambda: "Saved" in b.text())
    told.told(agent("GET", "/v1/kv/app/one")[0]["Value"] == "bWluZQ==", "and so the key has it")
    agent("PUT", "/v1/kv/odd%20%C3%A9/%3Cb%3E%3F%23", "x")
    b.go("/ui/#/kv")
    within("a folder of any name", lambda: "odd é/" in b.text())
    b.js("[...document.querySelectorAll('main td a, main th a')].find(a => a.innerText === 'odd é/').click()")
    within("and its key", lambda: "<b>?#" in b.text())


def keyboard():
    b.go("/ui/#/nodes")
    within("nodes", lambda: "node2" in b.text())
    b.keys("/")
    b.keys("node2")
    within("/ and a word filter", lambda: "node1" not in b.text() and "node2" in b.text())
    b.keys("Escape")
    b.reload()
    within("loaded", lambda: "node2" in b.text())
    b.keys("Tab")
    told.told("Skip" in b.js("return document.activeElement.innerText"), "the first stop of Tab skips the navigation")
    b.keys("Enter")
    told.told(b.js("return document.activeElement.id") == "main", "to the content")
    told.told(b.js("return document.querySelector('nav a[aria-current=page]').innerText") == "Nodes",
         "and the view is still the same, as the navigation says")


b = Browser()
try:
    views()
    keyboard()
    keys()
    own()
    days()
    rows()
    functions()
    many()
    labels()
    paged()
    maintenance()
    sidecar_maintenance()
    live(int(open(sys.argv[1]).read()))
    foreign = b.js("return performance.getEntriesByType('resource').map(e => e.name)"
                   ".filter(n => !n.startsWith(location.origin))")
    told.told(foreign == [], "nothing is asked of another host", foreign)
    errors = [e["message"] for e in b.log() if e["level"] == "SEVERE"]
    told.told(errors == [], "no error in the browser's console", errors[:5])
finally:
    b.quit()
