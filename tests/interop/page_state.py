"""
Checks the state that the web UI at 127.0.0.1:8500 keeps, and what it discards.

page_state.py SECRET PID    a management token, and the agent's apid
"""
import os
import re
import signal
import sys

sys.path.append("tests")
import told  # noqa: E402
from chromium import call  # noqa: E402
from page_user import (api, appears, b, editor, fill, go, new_token,  # noqa: E402
                       no_script_failed, open_key, press, shows, text, token_named, until,
                       use_token, value, wait)

MANAGER, APID = sys.argv[1], int(sys.argv[2])


def register(node, instance, status, service="db"):
    api("PUT", "catalog/register", {
        "Node": node, "Address": "192.0.2.1", "Service": {"Service": service, "ID": instance},
        "Check": {"CheckID": instance, "Name": "probe", "ServiceID": instance, "Status": status,
                  "Output": "probe " + status}})


def matches(what, pattern, fn=text):
    told.within(what, lambda: re.search(pattern, fn()), fn)


def strip():
    return b.js("return document.querySelector('svg.day')?.ariaLabel ?? ''")


def times():
    def since_is_last_row():
        row = [r for r in api("GET", "disco/history") if r["CheckID"] == "db-2"][-1]
        return b.js("""return Date.parse(document.querySelector("#critical .since time")?.dateTime)
            === Date.parse(arguments[0])""", row["Time"])

    go("now")
    appears("Failing instances")
    register("rack", "db-1", "passing")
    register("rack", "db-2", "passing")
    register("rack", "db-2", "critical")
    told.within("a failure has the time of its row in the history", since_is_last_row, text)
    shows("the overview names the instance", "db-2 on rack: probe")
    matches("and how long it has failed", r"\(\d+ seconds?\)")
    go("kv")
    register("rack", "db-2", "passing")
    register("rack", "db-2", "critical")
    go("now")
    told.within("a later failure does not keep the earlier time", since_is_last_row, text)
    matches("a past failure has its duration", r"passing\s+after \d+ seconds?")
    told.told("Older changes" not in text(), "a complete history has no remark", text())
    register("rack", "db-2", "passing")
    go("services/db")
    matches("so does the strip", r"failing for \d+ seconds? from", strip)
    register("late", "cache", "passing", "cache")
    go("nodes/late")
    created = [r for r in api("GET", "disco/history") if r["Node"] == "late"][0]["Time"]
    told.within("a node does not pass before it exists", lambda: b.js("""
        const bar = document.querySelector("svg.day .passing")?.getAttribute("d") ?? "";
        const step = 300000, start = Math.ceil(Date.now() / step) * step - 288 * step;
        return Math.abs(start + parseFloat(bar.slice(1)) * step - Date.parse(arguments[0])) < 2
        """, created), strip)
    for status in ("critical", "passing") * 8:
        register("rack", "db-2", status)
    go("now")
    shows("the overview says that a flapping check has lost rows", "Older changes of db-2 on rack")


def late_status():
    """The history reports a recovery while the page still has the failure."""
    register("late", "queue", "passing", "queue")
    register("late", "queue", "critical", "queue")
    go("services?filter=queue")
    wait("the failure", lambda: strip().startswith("failing since"))
    b.js("""const original = fetch, held = new Promise(done => { window.release = done; });
        window.fetch = async (url, options) => {
          if (String(url).includes("health/state"))
            await (window.holding = held);
          return original(url, options);
        };""")
    until("a request that is held", "return window.holding !== undefined")
    before = strip()
    register("late", "queue", "passing", "queue")
    wait("the new history", lambda: strip() != before)
    b.js("release()")
    matches("a late status does not spoil the strip", "^passing since .*; failing for", strip)


def rows():
    register("dc/a", "db/1", "critical", "twin")
    register("dc/a/db", "1", "critical", "twin")
    go("services/twin")
    shows("instances whose node and ID join to one text stay two", "2 of 2 failing")
    told.within("and have a row each", lambda: b.js(
        "return document.querySelectorAll('main tbody tr:not(.room)').length") == 2, text)
    go("nodes/rack")
    until("a check", "return document.querySelector('summary')")
    b.js("document.querySelector('summary').click()")
    register("rack", "db-3", "passing")
    appears("db-3")
    told.told(b.js("return [...document.querySelectorAll('details')].map(d => d.open)") ==
              [True, False, False], "a node's page keeps an open check open")
    use_token(new_token("services", 'service_prefix "" { policy = "read" }')["SecretID"],
              "services")
    go("services")
    shows("a token is told that it lacks node:read", "lacks node:read")


def page():
    return b.js("return document.documentElement.outerHTML + "
                "(document.getElementById('value')?.value ?? '')")


def change_of_token():
    rules = 'key_prefix "" { policy = "write" }'
    first, second = new_token("first", rules), new_token("second", rules)
    for content in "old password", "new password":
        api("PUT", "kv/secret/db", content)
    use_token(first["SecretID"], "first")
    open_key("secret/db")
    fill("value", "typed by the first")
    b.js("document.getElementById('token').click(); document.getElementById('keep').click()")
    press("Use token")
    until("the dialog to close", "return !document.getElementById('login').open")
    told.told((b.js("return Object.values(sessionStorage)"), editor()) ==
              ([first["SecretID"]], "typed by the first"), "keeping the token changes nothing else")
    b.js("""
        const real = fetch;
        window.checks = 0;
        window.fetch = (url, options) => String(url).includes("token/self") && ++checks === 1 ?
          Promise.resolve(new Response("Forbidden", { status: 403 })) : real(url, options);
    """)
    until("the next check of the token", "return checks > 1")
    told.told(editor() == "typed by the first", "nor does a proxy's status 403", editor())
    b.js("document.getElementById('token').click()")
    press("Clear token")
    token_named("No token")
    use_token(second["SecretID"], "second")
    open_key("secret/db")
    told.told(editor() == "new password", "the next user does not get the draft", editor())
    for i, (view, secret) in enumerate((("kv/secret%2Fdb?tab=history", "old password"),
                                        ("search", "secret/db"),
                                        ("kv/secret%2F?tab=rollback", "secret/db"))):
        token = new_token(f"brief{i}", rules)
        use_token(token["SecretID"], f"brief{i}")
        go(view)
        if i == 0:
            press("Roll back")
            appears("This makes the following changes")
        appears(secret)
        api("DELETE", "acl/token/" + token["AccessorID"])
        told.within("a deleted token leaves nothing in " + view, lambda: secret not in page() and
                    b.js("return !document.getElementById('dialog')"), text)
        appears("Secret ID")
    use_token(MANAGER, "Master")


def back():
    def go_back(answer):
        b.js("window.asked = false; window.confirm = () => (window.asked = true, arguments[0]);"
             "history.back()", answer)
        wait("the question", lambda: b.js("return window.asked"))

    go("nodes")
    go("kv")
    press("New key")
    fill("key-value", "much work")
    go_back(False)
    told.told(b.js("return [location.hash, document.getElementById('key-value')?.value]") ==
              ["#/kv", "much work"], "Back keeps a dialog's text if the user wants that")
    go_back(True)
    shows("and leaves the view otherwise", "Nodes")


def tabs():
    """Seven blocking queries would need more than the browser's six connections."""
    def blocks():
        return b.js("return window.blocking")

    first = call("GET", b.at + "/window")
    b.js("""const original = fetch;
        window.blocking = 0;
        window.fetch = (url, options) => {
          const n = Number(String(url).includes("wait="));
          window.blocking += n;
          return original(url, options).finally(() => { window.blocking -= n; });
        };""")
    open_key("secret/db")
    wait("a blocking query", blocks)
    b.js("""const hidden = new BroadcastChannel("hidden");
        setInterval(() => hidden.postMessage([document.hidden, window.blocking]), 200)""")
    for _ in range(6):
        call("POST", b.at + "/window", {"handle": call(
            "POST", b.at + "/window/new", {"type": "tab"})["handle"]})
        b.go("/ui/#/kv/secret%2Fdb")
        appears("Modify index")
    b.js("new BroadcastChannel('hidden').onmessage = e => { window.first = e.data; }")
    told.within("a hidden tab has no blocking query", lambda: b.js("return window.first") ==
                [True, 0], lambda: b.js("return window.first"))
    api("PUT", "kv/secret/db", "changed")
    call("POST", b.at + "/window", {"handle": first})
    told.within("it catches up when it is shown", lambda: editor() == "changed" and blocks(), text)
    fill("value", "saved")
    os.kill(APID, signal.SIGSTOP)
    try:
        press("Save")
        matches("a write shows that it is waiting", "Waiting for the agent to confirm",
                lambda: b.js("return document.body.innerText"))
    finally:
        os.kill(APID, signal.SIGCONT)
    appears("Saved.")
    told.told(value("secret/db") == b"saved" and "Waiting for" not in page(), "until it is done")


try:
    b.go("/ui/#/kv")
    times()
    late_status()
    rows()
    change_of_token()
    back()
    tabs()
    no_script_failed()
finally:
    b.quit()
