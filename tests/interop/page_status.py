"""
Checks in Chromium what the web UI at 127.0.0.1:8500 shows to an administrator and to a reader.

page_status.py SECRET SEED    a management token, and the seed of the random states
"""
import base64
import http.client
import json
import os
import random
import re
import subprocess
import sys
from collections import Counter

sys.path.append("tests")
import told  # noqa: E402
from chromium import Browser, call  # noqa: E402
from page_audit import audit  # noqa: E402

ADMIN, SEED = sys.argv[1], int(sys.argv[2])
NODE2 = "10.0.0.3"
READ_ALL = 'acl = "read"\noperator = "read"\n' + "\n".join(
    f'{resource}_prefix "" {{ policy = "read" }}'
    for resource in ("agent", "key", "node", "service", "session"))
FAILING, WAITING, WARNING, PLANNED, PASSING = ORDER = (
    "failing", "waiting for first check", "warning", "in maintenance", "passing")
UNUSABLE = FAILING, WAITING, PLANNED
FILTERS = dict(zip(ORDER, ("critical", "waiting", "warning", "maintenance", "passing")))


def api(method, path, body=None, host="127.0.0.1", token=ADMIN):
    c = http.client.HTTPConnection(host, 8500, timeout=told.DEADLINE_S)
    c.request(method, "/v1/" + path, body if isinstance(body, str) else body and json.dumps(body),
              {"X-Consul-Token": token})
    r = c.getresponse()
    text = r.read()
    c.close()
    if r.status != 200:
        raise OSError(f"{method} {path}: {r.status} {text}")
    return json.loads(text) if text else None


def new_token(name, rules, description=""):
    api("PUT", "acl/policy", {"Name": name, "Rules": rules})
    return api("PUT", "acl/token", {"Description": description, "Policies": [{"Name": name}]})


def sign_in(secret):
    b.js("sessionStorage.setItem('disco-token:/ui/', arguments[0])", secret)
    b.reload()


def go(view):
    """Returns after the view has replaced the previous one."""
    b.js("""location.hash = "#/none";
        await new Promise(done => setTimeout(done));
        location.hash = arguments[0];
        await new Promise(done => addEventListener("hashchange", e =>
          e.newURL === location.href && done()));""", "#/" + view)


def equal(what, fn, want):
    told.within(what, lambda: fn() == want, lambda: (fn(), want))


def shows(what, *parts):
    told.within(what, lambda: all(p in b.text() for p in parts), lambda: b.text()[:1500])


def texts(selector):
    return b.js("return [...document.querySelectorAll(arguments[0])].map(e => e.innerText)",
                selector)


def badges(selector):
    """Returns the words of the statuses, without their signs."""
    return [text[2:] for text in texts(selector + " .state")]


def rows(selector="main"):
    """Returns each row's name, its statuses, and the last state of its strip."""
    return [(name, words, day and re.match(r"(.*?) (since|throughout)", day)[1])
            for name, words, day in b.js("""
        return [...document.querySelectorAll(arguments[0] + " tbody tr:not(.room)")].map(r => [
          r.cells[0].innerText.split("\\n")[0],
          [...r.querySelectorAll(".state:not(summary *)")].map(e => e.lastChild.data),
          r.querySelector("svg.day")?.ariaLabel ?? null])""", selector)]


def tiles():
    return dict(text.split("\n") for text in texts(".totals a"))


def press(label):
    told.within("the button " + label + " is there", lambda: b.js("""
        const place = document.querySelector("dialog[open]") ?? document.querySelector("main");
        const found = [...place.querySelectorAll("button:enabled, a")].find(e =>
          e.innerText === arguments[0]);
        found?.click();
        return found !== undefined""", label), b.text)


def fill(field, text):
    told.within("the field " + field + " is there", lambda: b.js("""
        const field = document.getElementById(arguments[0]);
        if (field !== null)
          field.value = arguments[1];
        return field?.dispatchEvent(new Event("input", { bubbles: true }))""", field, text))


def look(name):
    """Audits the view, and saves its pictures if the user wants them."""
    audit(b, name)
    b.scheme("light")
    for width, height in ((400, 1500), (1200, 1040)) if "SHOTS" in os.environ else ():
        b.size(width, height)
        with open(f"{os.environ['SHOTS']}/{name.replace(' ', '-')}-{width}.png", "wb") as f:
            f.write(base64.b64decode(call("GET", b.at + "/screenshot")))


# ---- a deploy, on real agents ----

def start_deploy():
    def add(host, name, status, **more):
        api("PUT", "agent/service/register", {"Name": name, "Port": 8080, "Check": {
            "Name": "heartbeat", "TTL": "1h", "Status": status}, **more}, host)

    for host in "127.0.0.1", NODE2:
        add(host, "web", "passing")
        add(host, "orders", "passing", Connect={"SidecarService": {"Checks": [
            {"Name": "alias", "AliasService": "orders"}]}})
    add("127.0.0.1", "search", None, Connect={"SidecarService": {"Checks": [
        {"Name": "alias", "AliasService": "search"}]}})
    for host in "127.0.0.1", NODE2:
        add(host, "billing", "passing")
    api("PUT", "agent/service/maintenance/orders?enable=true&reason=Deploying+version+2.4")
    api("PUT", "agent/maintenance?enable=true&reason=Kernel+update", host=NODE2)


def deploy(who):
    go("now")
    equal(who + ": a deploy has no failing instance", tiles, {
        "Services": "5", "Healthy instances": "3", "Failing instances": "0",
        "In maintenance": "4", "Waiting": "1", "Leader": "node1"})
    equal(who + ": services without a usable instance are named", lambda: texts("h1"),
          ["2 services have no healthy instances"])
    shows(who + ": with their causes", "orders is in maintenance: Deploying version 2.4",
          "the node is in maintenance: Kernel update", "heartbeat has not run yet")
    told.told(texts(".state.bad:not(.card *)") == [], who + ": and nothing is red", b.text())
    go("services")
    equal(who + ": the services, their order and their strips", rows, [
        ("search", ["no healthy instances", "1 of 1 " + WAITING], WAITING),
        ("orders", ["no healthy instances", "2 of 2 " + PLANNED], PLANNED),
        ("billing", ["1 of 2 " + PLANNED], PLANNED), ("web", ["1 of 2 " + PLANNED], PLANNED),
        ("consul", [PASSING], PASSING)])
    go("nodes")
    equal(who + ": a drained service does not change its node", rows, [
        ("node2", [PLANNED], PLANNED),
        ("node1", [PASSING, "1 instance " + WAITING, "1 instance " + PLANNED], PASSING)])
    go("services/orders")
    shows(who + ": maintenance has its reason", "Deploying version 2.4", "in maintenance since")
    told.told(not re.search("No output|critical|failing since", b.text()), who + ": and no output",
              b.text())
    go("checks?status=waiting")
    shows(who + ": a new check is told apart", "2 checks", "has not reported a result yet")


def failure_beside_deploy():
    api("PUT", "agent/check/fail/service:search?note=no+index")
    api("PUT", "agent/check/fail/service:orders")
    api("PUT", "agent/check/fail/service:web")
    go("services")
    equal("a first result, and a failure without output, are failures", lambda: rows()[:3], [
        ("search", ["no healthy instances", "1 of 1 failing"], FAILING),
        ("web", ["no healthy instances", "1 of 2 failing", "1 of 2 " + PLANNED], FAILING),
        ("orders", ["no healthy instances", "2 of 2 " + PLANNED], PLANNED)])
    look("services")
    go("now")
    equal("the headline counts every row without a healthy instance", lambda: texts("h1"),
          ["2 services are failing, and 3 services have no healthy instances"])
    go("services/web")
    shows("the service's page agrees", "failing since", "1 of 2 failing", "Kernel update")
    look("a service")
    go("nodes/node1")
    shows("a node counts its failing instances", "2 instances failing", "passing since")
    look("a node")
    for check in "search", "orders", "web":
        api("PUT", "agent/check/pass/service:" + check)
    api("PUT", "agent/maintenance?enable=false", host=NODE2)
    api("PUT", "agent/check/fail/service:billing?note=The+database+refuses+connections")
    api("PUT", "agent/service/register", {"Name": "search", "Port": 8080, "Check": {
        "Name": "heartbeat", "TTL": "1h"}}, NODE2)
    go("now")
    equal("the overview has each kind apart", lambda: [
        [row[:2] for row in rows("#" + section)]
        for section in ("critical", "maintenance", "waiting")], [
            [("billing", ["1 of 2 failing"])], [("orders", ["1 of 2 " + PLANNED])],
            [("search", ["1 of 2 " + WAITING])]])
    shows("and the rest of the page", "Changes in the last hour", "Leader\nnode1")
    look("the overview")


def silent_failure():
    """The catalog cannot tell this failure from a new check, so only its age does."""
    def set_clock(minutes):
        """The page takes the time from the agent's responses."""
        b.js("""const original = window.original ??= fetch;
            window.fetch = async (...args) => {
              const r = await original(...args), headers = new Headers(r.headers);
              headers.set("Date", new Date(Date.now() + arguments[0] * 60000).toUTCString());
              return new Response(r.body, { status: r.status, headers });
            };""", minutes)

    register("n8", "quiet-1", WAITING)
    register("n8", "quiet-2")
    for view, selector, words in (
            ("now", "#critical", "1 of 2 failing"), ("services", "main", "1 of 2 failing"),
            ("services/quiet", "main", FAILING), ("nodes/n8", "main", FAILING),
            ("checks?filter=n8", "main", FAILING)):
        def shown(where):
            return [word for name, found, _ in rows(where) for word in found
                    if name in ("quiet", "quiet-1", "probe")]

        go(view)
        told.within(f"a new check waits in {view}", lambda: WAITING in str(shown("main")), b.text)
        set_clock(6)
        equal(f"after five minutes it fails in {view}", lambda: (
            words in shown(selector), [r for r in rows() if WAITING in str(r) and "quiet" in r[0]]),
            (True, []))
        set_clock(0)
    api("PUT", "catalog/deregister", {"Node": "n8"})


# ---- random states ----

def check_of(node, service, state):
    """Returns the checks that put a node or an instance into one of the drawn states."""
    common = {"Node": node, "ServiceID": service, "Name": "probe", "CheckID": "probe:" + service,
              "Type": "http", "Status": "critical"}
    planned = {**common, "Type": "maintenance", "Notes": "planned",
               "CheckID": "_service_maintenance:" + service if service else "_node_maintenance"}
    failed = {**common, "Output": "refused"}
    return {PASSING: [{**common, "Status": "passing"}], WARNING: [{**common, "Status": "warning"}],
            FAILING: [failed], WAITING: [common], PLANNED: [planned],
            "stopped": [planned, failed]}[state]


def register(node, service=None, state=PASSING, **members):
    api("PUT", "catalog/register", {
        "Node": node, "Address": "192.0.2." + re.sub(r"\D", "", node),
        "Service": service and {"ID": service, "Service": service.split("-")[0], **members},
        "Checks": check_of(node, service or "", state)})


def status_of(*states):
    return PLANNED if {PLANNED, "stopped"} & set(states) else min(states, key=ORDER.index)


def shares(statuses):
    n = Counter(statuses)
    return ["no healthy instances"] * all(s in UNUSABLE for s in n) + [
        f"{n[s]} of {len(statuses)} {s}" for s in ORDER[:-1] if n[s]] or [PASSING]


def random_states(rng, run):
    """Node names are new in each run, so that no strip has an earlier run's history."""
    def draw(passing):
        return rng.choice([*ORDER, "stopped"] + [PASSING] * passing)

    def ours(found):
        return [row for row in found if row[0] in nodes or row[0] in services]

    def agrees(what, fn, want):
        equal(f"seed {SEED}, run {run}: {what}", fn, want)

    go("now")
    told.within("the totals are known", tiles)
    before = Counter({name: int(n) for name, n in tiles().items() if n.isdigit()})
    nodes = {f"r{run}{i}": draw(4) for i in range(5)}
    services = {f"s{run}{i}": {} for i in range(6)}
    for node, state in nodes.items():
        register(node, state=state)
    for name, instances in services.items():
        for i in range(rng.randint(1, 4)):
            node, state = rng.choice(list(nodes)), draw(3)
            register(node, f"{name}-{i}", state)
            instances[f"{name}-{i}"] = node, status_of(state, nodes[node])
    found = {name: [s for _, s in instances.values()] for name, instances in services.items()}
    worst = {name: min(statuses, key=ORDER.index) for name, statuses in found.items()}
    down = {name for name in services if shares(found[name])[0] == "no healthy instances"}
    n = Counter(s for statuses in found.values() for s in statuses)
    want = before + Counter({
        "Services": len(services), "Healthy instances": n[PASSING] + n[WARNING],
        "Failing instances": n[FAILING], "In maintenance": n[PLANNED], "Waiting": n[WAITING]})
    agrees("the counts", lambda: {name: int(tiles().get(name, 0)) for name in want}, dict(want))
    for status in UNUSABLE:
        agrees("the overview of " + status, lambda: {
            row[0] for row in ours(rows("#" + FILTERS[status]))},
            {node for node in nodes if status_of(nodes[node]) == status} |
            {name for name in services
             if status in found[name] or (status == FAILING and name in down)})
    go("services")
    agrees("the services", lambda: ours(rows()), [
        (name, shares(found[name]), worst[name]) for name in sorted(
            services, key=lambda name: (name not in down, ORDER.index(worst[name])))])
    for status in ORDER:
        fill("health", FILTERS[status])
        agrees("the filter " + status, lambda: {row[0] for row in ours(rows())},
               {name for name in services if (
                   worst[name] == status or (status != PASSING and status in found[name]))})
    go("nodes")
    agrees("the nodes", lambda: {row[0]: row[1][0] for row in ours(rows())},
           {node: status_of(state) for node, state in nodes.items()})
    for name, instances in services.items():
        go("services/" + name)
        agrees("the page of " + name, lambda: (badges("#health-now"), sorted(rows())), (
            shares(found[name]), [(i, [s], s) for i, (_, s) in instances.items()]))
    for node, state in nodes.items():
        go("nodes/" + node)
        agrees("the page of " + node, lambda: (
            badges(".facts")[:1], sorted(row[1] for row in rows())), ([status_of(state)], sorted(
                [s] for all_ in services.values() for at, s in all_.values() if at == node)))
    for node in nodes:
        api("PUT", "catalog/deregister", {"Node": node})


def long_list():
    """The server's first page has only maintenance, and the failure comes last by name."""
    register("n9")
    for first in range(0, 250, 25):
        api("PUT", "txn", [op for i in range(first, first + 25) for op in (
            {"Service": {"Verb": "set", "Node": "n9", "Service": {
                "ID": f"a{i}", "Service": f"a{i}"}}},
            {"Check": {"Verb": "set", "Check": check_of("n9", f"a{i}", PLANNED)[0]}})])
    register("n9", "zebra", FAILING)
    go("services")
    equal("a failure is not hidden behind 250 drained services",
          lambda: [row[0] for row in rows()[:1]], ["zebra"])
    go("services?health=maintenance&sort=name")
    shows("and the filter counts them all", "251 of 256 services")
    api("PUT", "catalog/deregister", {"Node": "n9"})


# ---- last resorts ----

def last_resorts(who):
    def resolved(name):
        return sorted(subprocess.check_output(
            ["dig", "+short", "-p", "8600", "@127.0.0.1", name + ".service.consul"],
            text=True).split())

    def marked():
        return sorted("192.0.2." + name.split("-")[1] for name, words, _ in rows()
                      if "last resort" in words)

    def expect(what, name, *hosts):
        want = [f"192.0.2.{i}" for i in hosts]
        equal(f"{who}: {what}", lambda: (resolved(name), marked()), (want, want))
        equal(f"{who}: and the notice agrees", lambda: len(texts("#resorts .notice")), 1)
        told.told(name + ".service.consul" in texts("#resorts")[0], who + ": on the name", b.text())

    def put(i, state, resort="true", **members):
        register(f"n{i}", f"shop-{i}", state, Meta={"disco-last-resort": resort}, **members)

    for i, state in (1, FAILING), (2, "stopped"), (3, FAILING), (5, WAITING), (6, PASSING):
        put(i, state, Tags=["v1"] * (i == 1))
    put(4, FAILING, "false")
    api("PUT", "catalog/register", {"Node": "n3", "SkipNodeUpdate": True, "Check": {
        "CheckID": "externalNodeHealth", "Name": "ping", "Status": "critical", "Output": "lost"}})
    go("services/shop")
    expect("a tag has its own last resorts", "v1.shop", 1)
    put(6, WARNING)
    equal(who + ": with only_passing, a warning is the first rank",
          lambda: (resolved("shop"), marked()), (["192.0.2.6"], ["192.0.2.1", "192.0.2.6"]))
    put(1, FAILING)
    put(6, PLANNED)
    expect("failing instances, but none that is drained or has not opted in", "shop", 1, 5)
    look("last resorts")
    put(1, PLANNED)
    put(5, PLANNED)
    expect("a failed node comes last", "shop", 3)
    put(4, PASSING, "false")
    equal(who + ": a healthy instance ends it",
          lambda: (resolved("shop"), marked(), texts("#resorts .notice")), (["192.0.2.4"], [], []))
    for i in range(1, 7):
        api("PUT", "catalog/deregister", {"Node": f"n{i}"})


# ---- permissions, roles and changes ----

def buttons():
    """Returns the labels of the enabled buttons, and those that are disabled with a reason."""
    found = b.js("""return [...document.querySelectorAll("main button, #dialog button")]
        .filter(e => e.checkVisibility()).map(e => [e.innerText, e.disabled, e.title])""")
    return ({label for label, disabled, _ in found if not disabled},
            {label for label, disabled, title in found if disabled and "token lacks" in title})


def offers(who, may_write, role):
    for view, lacks, always, *writes in (
            ("services/web", "service", [], "Manage", "Start maintenance", "Deregister"),
            ("nodes/node2", "node", [], "Manage", "Start maintenance"),
            ("tokens", "acl", [], "New token"), ("policies", "acl", [], "New policy"),
            ("roles", "acl", [], "New role"), ("roles/" + role["ID"], "acl", [], "Edit", "Delete"),
            ("intentions", "intention", ["Test"], "New intention", "Edit", "Delete"),
            ("kv/app%2F", "key", ["New key", "Roll back"], "Delete folder"),
            ("kv/app%2Fport", "key", [], "Save", "Delete")):
        go(view)
        equal(f"{who}: the buttons of {view.split('/')[0]}", buttons,
              ({*always, *writes}, set()) if may_write else (set(always), set(writes)))
        note = "".join(texts(".denied"))
        told.told(note == "" if may_write else lacks + ":write" in note, who + ": the reason", note)
        if view == "services/web" and not may_write:
            look("disabled buttons")


def narrow_token():
    for i, rule in enumerate(('service "future"', 'service_prefix "team-"')):
        sign_in(new_token(f"early{i}", READ_ALL + "\n" + rule +
                          ' { policy = "read" intentions = "write" }')["SecretID"])
        go("intentions")
        equal("an intention may precede its service: " + rule, buttons,
              ({"New intention", "Test"}, {"Edit", "Delete"}))
    sign_in(new_token("narrow", READ_ALL + """
        key_prefix "new/" { policy = "write" }
        service "billing" { policy = "write" intentions = "write" }""")["SecretID"])
    go("services/billing")
    equal("a token may manage its own service, but not drain it on another node", buttons,
          ({"Manage", "Start maintenance", "Deregister"}, {"Start maintenance"}))
    go("intentions")
    equal("and create its intentions", buttons, ({"New intention", "Test"}, {"Edit", "Delete"}))
    go("kv")
    press("New key")
    fill("key-name", "app/other")
    equal("a dialog denies a name before it is sent", lambda: (buttons()[1], len(texts(
        "#dialog .denied"))), ({"Create"}, 1))
    fill("key-name", "new/first")
    press("Create")
    shows("and allows a folder that does not exist yet", "Modify index")
    b.js("""const original = fetch;
        window.fetch = (url, options) => String(url).includes("/acl/authorize") ?
          Promise.reject(window.asked = new Error("no response")) : original(url, options);""")
    go("tokens")
    equal("buttons stay enabled if the question fails",
          lambda: (b.js("return Boolean(window.asked)"), buttons()), (True, ({"New token"}, set())))


def edit_role():
    go("roles")
    press("New role")
    fill("name", "auditors")
    b.js("[...document.querySelectorAll('dialog label')].find(e => e.innerText === 'reader')"
         ".click()")
    press("Create")
    shows("a new role is listed", "auditors")
    role = api("GET", "acl/role/name/auditors")
    api("PUT", "acl/role/" + role["ID"], {**role, "ServiceIdentities": [{"ServiceName": "db"}]})
    press("auditors")
    shows("its page follows a change", "service db")
    press("Edit")
    fill("description", "They read everything")
    press("Save")
    shows("an edit keeps its policies and identities", "They read everything", "service db",
          "Rules of reader")
    return role


def read_role(who, holder):
    go("tokens/" + holder["AccessorID"])
    press("auditors")
    shows(who + ": a token leads to what its role grants", "Rules of reader", 'operator = "read"',
          "service db", "Linked tokens\nan auditor")
    look("a role")


def changes(who, named, nameless, linked):
    go("now")
    short = nameless["AccessorID"][:8]
    shows(who + ": a token without a description is short", "by token " + short)
    shows(who + ": and so is the other one",
          'by The "deploy" job' if linked else "by token " + named["AccessorID"][:8])
    links = set(b.js("return [...document.querySelectorAll('main a')].map(a => a.hash)"))
    told.told(all(("#/tokens/" + t["AccessorID"] in links) == linked for t in (named, nameless)),
              who + ": they are links only if they can be read", links)
    told.told(not re.search(r"[0-9a-f]{8}-[0-9a-f]{4}|([0-9a-f]{2}:){6}", b.text()),
              who + ": no whole ID is shown", b.text())
    if who == "reader":
        b.js("document.querySelectorAll('main > :not(.heading, :last-child)')"
             ".forEach(e => e.remove())")
        look("the changes")


def authors():
    rules = 'service_prefix "" { policy = "write" }'
    made = new_token("named", rules, 'The "deploy" job'), new_token("nameless", rules)
    for i, token in enumerate(made):
        api("PUT", "agent/service/register", {"Name": f"job{i}"}, token=token["SecretID"])
    return made


reader = new_token("reader", READ_ALL, "Read-only")["SecretID"]
viewers = ("administrator", ADMIN), ("reader", reader)
b = Browser()
try:
    b.go("/ui/#/none")
    sign_in(ADMIN)
    go("now")
    told.within("the ID of the CA is short", lambda: re.search(r"root [0-9a-f:]{11}…", b.text()),
                b.text)
    start_deploy()
    for who, secret in reversed(viewers):
        sign_in(secret)
        deploy(who)
    failure_beside_deploy()
    silent_failure()
    long_list()
    role = edit_role()
    holder = api("PUT", "acl/token", {"Description": "an auditor", "Roles": [{"ID": role["ID"]}]})
    api("PUT", "kv/app/port", "80")
    api("PUT", "connect/intentions/exact?source=web&destination=orders", {"Action": "allow"})
    rng = random.Random(SEED)
    for run, (who, secret) in enumerate(viewers, 1):
        sign_in(secret)
        last_resorts(who)
        random_states(rng, run)
        offers(who, secret == ADMIN, role)
        read_role(who, holder)
    outsider = new_token("outsider", READ_ALL.replace('acl = "read"', ""))["SecretID"]
    named, nameless = authors()
    for who, secret in *viewers, ("without acl:read", outsider):
        sign_in(secret)
        changes(who, named, nameless, secret != outsider)
    narrow_token()
    sign_in(ADMIN)
    go("roles/" + role["ID"])
    press("Delete")
    press("Delete")
    equal("a role is deleted", lambda: api("GET", "acl/roles"), [])
    errors = [e["message"] for e in b.log() if e["level"] == "SEVERE" and e["source"] != "network"]
    told.told(errors == [], "no script has failed", errors[:5])
finally:
    b.quit()
