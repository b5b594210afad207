"""
What pages can do to the API of 10.0.0.2:8500 from within Chromium.
"""
import sys

sys.path.append("tests")
import told
from chromium import Browser, call

AGENT = "http://10.0.0.2:8500"
# Chromium has a rule of its own about pages that ask a private network: off, so
# that the agent's are seen.
b = Browser("--disable-features=LocalNetworkAccessChecks,BlockInsecurePrivateNetworkRequests,"
            "PrivateNetworkAccessRespectPreflightResults")


def ask(method, url, mode="cors", body=None):
    """What a page's script gets: the status, or why it got none."""
    return b.js("""
        const [method, url, mode, body] = arguments;
        return fetch(url, { method, mode, body }).then(r => r.type === "opaque" ? "sent" : r.status, e => String(e));
    """, method, url, mode, body)


def queries():
    return [q["Name"] for q in call("GET", "/v1/query", port=8500)]


def query(name):
    return '{"Name": "%s", "Service": {"Service": "web"}}' % name


def strangers():
    b.go("/", "http://stranger.example:90")
    for where in (AGENT, "http://localhost:8500", "http://node1:8500"):
        told.told(ask("POST", where + "/v1/query", "no-cors", query("evil")) == "sent",
                  "a stranger's page sends a POST to " + where)
    told.told(queries() == [], "none of them has written", queries())
    b.js("""
        document.body.innerHTML = '<form method=post enctype=text/plain><input name=\\'{"Name":"form","x":"\\' value=\\'"}\\'>';
        document.forms[0].action = arguments[0];
        document.forms[0].submit();
    """, AGENT + "/v1/query")
    told.within("a form gets the refusal", lambda: "Refused" in b.js("return document.body?.innerText ?? ''"))


def rebound():
    b.go("/v1/catalog/nodes", "http://rebound.example:8500")
    told.told("Refused" in b.js("return document.body.innerText"), "a name that became ours cannot read")
    told.told(ask("GET", "/v1/kv/tool") == 403, "nor can its scripts")
    told.told(ask("PUT", "/v1/kv/evil", body="1") == 403, "nor write")
    told.told(b.js("""return fetch("/v1/kv/tool", { headers: { "Accept-Language": "*", "X-Forwarded-Host": "localhost" },
                   referrerPolicy: "no-referrer" }).then(r => r.status)""") == 403, "whatever they say of themselves")


def own():
    for where in ("http://localhost:8500", "http://127.0.0.1:8500", AGENT, "http://node1:8500",
                  "http://known.example:8500", "http://web.service.consul:8500", "http://disco.example.org",
                  "http://disco.example.org:81", "http://disco.example.org:82"):
        b.go("/ui/#/nodes", where)
        told.within("the agent's page at " + where, lambda: "node1" in b.text())
        got = ask("PUT", "/v1/kv/own", body="1")
        told.told(got == 200, "writes", got)


def below_a_path():
    # Each link has its own host, because a page that was left may keep its connections.
    for host, link in (("10.0.0.3", "/"), ("desk.example", "/ui"),
                       ("disco.example.org", "/ui/dc1/nodes")):
        base = "http://%s:83/a/disco" % host
        b.go(link, base)
        told.within("a proxy's sub-path leads to the UI: " + link,
                    lambda: b.js("return location.pathname") == "/a/disco/ui/" and "node1" in b.text())
    got = b.js("""return import("/a/disco/ui/api.js").then(api =>
                  api.request("PUT", api.path("kv", "below"), { body: "1" })).then(r => r.url)""")
    told.told(got == base + "/v1/kv/below", "it writes below that path", got)
    b.go("/only/ui/#/nodes", "http://disco.example.org:84")
    told.within("the API can still be at the root", lambda: "node1" in b.text())


def open_frame(portal):
    b.go("/", portal)
    b.js("""const frame = document.createElement("iframe");
            Object.assign(frame, { src: arguments[0], width: 1100, height: 700 });
            document.body.append(frame);
            return new Promise(done => frame.onload = () => done());""", AGENT + "/ui/#/nodes")
    call("POST", b.at + "/frame", {"id": 0})


def frames():
    open_frame("http://desk.example:90")
    told.within("the site's portal shows the UI in a frame", lambda: "node1" in b.text())
    open_frame("http://stranger.example:90")
    where = b.js("return location.href")
    told.told(where.startswith("chrome-error:"), "another site cannot", where)


try:
    if sys.argv[1:] == ["frames"]:
        frames()
    else:
        strangers()
        rebound()
        own()
        below_a_path()
finally:
    b.quit()
