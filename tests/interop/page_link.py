"""
Checks the web UI at 127.0.0.1:8500 when its link or its token is in the way.

page_link.py SECRET    a management token
"""
import sys

sys.path.append("tests")
import told  # noqa: E402
from page_audit import audit  # noqa: E402
from page_user import (api, appears, b, fill, go, no_script_failed, open_key, press,  # noqa: E402
                       shows, text, until, use_token)

MANAGER = sys.argv[1]


def intercept(script):
    """Replaces fetch().  In the script, send() passes the request to the agent."""
    b.js("""window.original ??= fetch;
        const sleep = ms => new Promise(done => setTimeout(done, ms));
        const link = window.link = { asked: [], waited: 0, abandoned: 0, ended: 0 };
        link.times = route => link.asked.filter(a => a.route === route).map(a => a.at);
        window.fetch = async (url, options) => {
          const send = () => original(url, options), route = url.pathname.slice("/v1/".length);
          link.asked.push({ route, at: performance.now() });
          """ + script + "; return send(); };")


def holds(what, script):
    told.within(what, lambda: b.js("return " + script.strip()), text)


def slow_link():
    """As in an SSH tunnel, the other responses wait behind a large one."""
    go("members")
    intercept("""
        if (route === "health/state/any" && link.busy === undefined) {
          const body = await (await send()).text(), bytes = s => new TextEncoder().encode(s);
          return new Response(new ReadableStream({ start: out => link.busy = (async () => {
            for (let i = 0; i < 70; i++, await sleep(100))
              out.enqueue(bytes(" "));
            out.enqueue(bytes(body));
            out.close();
          })() }));
        }
        if (route === "status/leader" && link.busy !== undefined) {
          await link.busy;
          link.waited++;
          link.abandoned += options.signal.aborted;
        }""")
    go("checks?status=any")
    shows("a large list arrives over a slow link", "Serf Health Status")
    until("a heartbeat", "return link.waited > 0")
    told.told(b.js("return link.abandoned") == 0, "the heartbeat waits behind it")


def proxy():
    intercept("""
        link.warned ||= document.getElementById("link").textContent.includes("Time-out");
        if (url.searchParams.has("wait")) {
          link.ended++;
          return new Response("Gateway Time-out", { status: 504 });
        }""")
    api("PUT", "kv/note", "a")
    open_key("note")
    until("two blocking queries", "return link.ended > 1")
    told.told(not b.js("return link.warned"), "a blocking query that is cut off causes no warning")
    api("PUT", "kv/note", "abc")
    shows("and the page still follows changes", "3 bytes")


def many_keys():
    intercept("""if (route === "kv/")
        return new Response(await (await send()).text() + " ".repeat(3e6))""")
    go("search")
    holds("the search reads a long list less often than a short one",
          "link.times('catalog/nodes').length > link.times('kv/').length + 2")


def no_history():
    intercept("")
    api("PUT", "agent/check/fail/service:web?note=down")
    go("now")
    holds("without a history, the agent's own check has a time",
          "document.querySelector('#critical .since time') !== null")


def outage():
    """The leader's address is unknown, and then the reads that need a server hang."""
    intercept("""
        if (route === "status/leader" && !link.over)
          return new Response("No known servers", { status: 500 });
        if (route !== "status/leader" && !/^(agent|disco)\\//.test(route))
          await link.hang""")
    for view in "now", "services":
        go(view)
        shows(view + " does not rule out a healthy instance", "no healthy instances known")
    b.js("link.over = true")
    told.within("until the outage is over", lambda: "no healthy instances\n" in text(), text)
    use_token(MANAGER, "Master")
    go("members")
    b.js("""link.asked = [];
        link.hang = new Promise(done => { link.release = done; });
        document.dispatchEvent(new Event("visibilitychange"))""")
    until("two reads that hang", """return ["acl/token/self", "catalog/datacenters"]
        .every(route => link.times(route).length > 0)""")
    go("servers")
    shows("the agent's own data does not wait for the servers", "catalogd")
    b.js("link.release()")
    go("now")


def token():
    rules = 'key "note" { policy = "write" }'
    policy = api("PUT", "acl/policy", {"Name": "keys", "Rules": rules})
    brief = api("PUT", "acl/token", {"Description": "brief", "Policies": [{"Name": "keys"}],
                                     "ExpirationTTL": "9m"})
    use_token(brief["SecretID"], "brief")
    holds("a denied request is repeated less often than one in an outage", """
        link.times("disco/conditions").some((at, i, all) => at - all[i - 1] > 7000 &&
          all[i - 1] - all[i - 2] < 7000)""")
    go("tokens")
    appears("Secret ID")
    api("PUT", "acl/policy/" + policy["ID"], {**policy, "Rules": rules + ' acl = "write"'})
    press("Use token")
    told.within("entering a token again shows its new permissions", lambda: "brief" in text() and
                "denied" not in text() and "disabled" not in text(), text)
    open_key("note")
    fill("value", "typed")
    holds("the page warns before the token expires",
          "document.body.innerText.includes('Your token expires at')")
    audit(b, "the warning of an expiry")
    api("DELETE", "acl/token/" + brief["AccessorID"])
    until("the end of the token", """return active.innerText.includes("Secret ID") &&
        document.getElementById("token").textContent === "Token: unknown" &&
        document.getElementById("refused")""")
    told.told("discarded any unsaved text" in text(), "and says why the text is gone", text())


try:
    b.go("/ui/#/kv")
    slow_link()
    proxy()
    many_keys()
    no_history()
    outage()
    token()
    no_script_failed()
finally:
    b.quit()
