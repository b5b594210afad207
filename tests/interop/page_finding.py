"""
Checks that the web UI at 127.0.0.1:8500 finds things, and that its rows and messages are true.

page_finding.py SECRET PID    a management token, and node2's discod
"""
import json
import os
import signal
import sys

sys.path.append("tests")
import told  # noqa: E402
from page_audit import audit  # noqa: E402
from page_user import (api, appears, b, editor, entry, fill, finish, go,  # noqa: E402
                       new_token, no_script_failed, open_key, press, shows, text, until, use_token,
                       value, wait)

MANAGER, NODE2 = sys.argv[1], int(sys.argv[2])
ODD_ID = "a\"b`c\\d (e)+<img src=x>"


def rows():
    return b.js("""return [...document.querySelectorAll("main tbody tr:not(.room)")]
        .filter(r => r.checkVisibility())
        .map(r => [...r.cells].map(c => c.innerText.replace(/\\s+/g, " ").trim()))""")


def equal(what, fn, expected):
    told.within(what, lambda: fn() == expected, fn)


def register_many():
    """The instance at 192.0.2.1 belongs to the last service, and 110 others begin with that."""
    api("PUT", "catalog/register", {"Node": "rack", "Address": "198.51.100.1", "Service": {
        "Service": "plain", "ID": ODD_ID, "Port": 81}})
    api("PUT", "catalog/register", {"Node": "rack", "Address": "198.51.100.1", "Service": {
        "Service": "six", "ID": "v6", "Address": "2001:db8::7", "Port": 82}})
    for first in range(1, 2001, 50):
        api("PUT", "txn", json.dumps([{"Service": {"Verb": "set", "Node": "rack", "Service": {
            "Service": f"s{2000 - n:04}", "ID": f"task-{n}", "Port": 80,
            "Address": f"192.0.2.{n}" if n < 255 else f"203.0.113.{n % 250}"}}}
            for n in range(first, first + 50)]))


def search():
    register_many()
    go("search")
    task = ["task-77", "Instance of s1923 on rack", "192.0.2.77:80"]
    plain = [ODD_ID, "Instance of plain on rack", "198.51.100.1:81"]
    six = ["v6", "Instance of six on rack", "[2001:db8::7]:82"]
    for what, typed, found in (
            ("its address", "192.0.2.77", task), ("an ID with quotes", ODD_ID, plain),
            ("a short ID in another case", "V6", six),
            ("its node's address and its port", "198.51.100.1:81", plain),
            ("an IPv6 address and its port", "[2001:db8::7]:82", six),
            ("a part of its ID", "(e)+", plain), ("its address and port", "192.0.2.77:80", task)):
        fill("filter", typed)
        equal("an instance is found by " + what, rows, [found])
    fill("filter", "192.0.2.1")
    equal("a whole address comes before those that begin with it", lambda: rows()[:1],
          [["task-1", "Instance of s1999 on rack", "192.0.2.1:80"]])
    shows("the page reports that more instances match", "Type more")
    audit(b, "the search")
    go("search?filter=late-1")
    until("the end of the search", "return /No matches/.test(active.innerText) &&"
          " !/not been searched/.test(active.innerText)")
    api("PUT", "catalog/register", {"Node": "rack", "Address": "198.51.100.1", "Service": {
        "Service": "s0001", "ID": "late-1"}})
    press("late-1")
    told.within("a new instance appears, and its link selects it", lambda:
                "1 of 2 instances" in text() and rows()[0][0].startswith("late-1"), text)
    api("PUT", "catalog/deregister", {"Node": "rack"})


def intentions():
    def stored():
        return [(x["SourceName"], x.get("SourcePeer"), x["Action"])
                for x in api("GET", "connect/intentions") if x["DestinationName"] == "db"]

    def effects(destination):
        return sorted((r[0], r[2]) for r in rows() if r[1] == destination)

    api("PUT", "config", {"Kind": "service-intentions", "Name": "db", "Sources": [
        {"Name": "api", "Action": "deny"}, {"Name": "api", "Peer": "far", "Action": "allow"}]})
    api("PUT", "config", {"Kind": "service-intentions", "Name": "vault",
                          "JWT": {"Providers": [{"Name": "okta"}]},
                          "Sources": [{"Name": "app", "Action": "allow"}]})
    go("intentions")
    equal("a peer's intention does not hide the local one", lambda: effects("db"),
          [("api", "✕ deny"),
           ("api of the peer far", "no effect disco supports only sources in this cluster.")])
    equal("an allow with JWT rules is shown as a deny", lambda: effects("vault"),
          [("app", "✕ deny disco cannot enforce its JWT rules.")])
    audit(b, "the intentions of a peer")
    press("Edit", "vault")
    fill("description", "edited")
    finish("Save")
    vault = api("GET", "config/service-intentions/vault")
    told.told("JWT" in vault and vault["Sources"][0]["Description"] == "edited",
              "an edit keeps the JWT rules", vault)
    press("Edit", "db")
    fill("action", "allow")
    finish("Save")
    fill("check-source", "api")
    fill("check-destination", "db")
    press("Test")
    appears("Allowed: connections")
    press("Edit", "db")
    fill("action", "deny")
    finish("Save")
    shows("a test's verdict follows the intention", "Denied: connections from api to db")
    fill("check-source", "other")
    told.told("Denied" not in text(), "and goes when the question changes", text())
    press("Delete", "peer far")
    finish("Delete")
    told.told(stored() == [("api", None, "deny")], "deleting a peer's keeps the local deny",
              stored())
    api("PUT", "config", {"Kind": "service-intentions", "Name": "db", "Sources": [
        {"Name": "api", "Peer": "near", "Action": "allow"}]})
    press("Delete", "peer near")
    finish("Delete")
    told.told(stored() == [], "the last one is deleted with its entry", stored())


def roles():
    description = "first line\r\nsecond line"
    policy = api("PUT", "acl/policy", {"Name": "shared", "Description": description,
                                       "Rules": 'key "a" { policy = "read" }'})
    role = api("PUT", "acl/role", {"Name": "team", "Policies": [{"Name": "shared"}]})
    token = api("PUT", "acl/token", {"Description": "member"})
    go("tokens/" + token["AccessorID"])
    press("Edit")
    until("the role", "return document.getElementById(arguments[0])", "role-" + role["ID"])
    b.js("document.getElementById(arguments[0]).click()", "role-" + role["ID"])
    audit(b, "the dialog of a token")
    finish("Save")
    got = api("GET", "acl/token/" + token["AccessorID"]).get("Roles")
    told.told(got == [{"ID": role["ID"], "Name": "team"}], "a role is attached to a token", got)
    appears("team")
    fill("resource", "a")
    press("Explain")
    appears("Allowed: policy shared")
    api("PUT", "acl/policy/" + policy["ID"], {**policy, "Rules": ""})
    shows("an explanation follows the policy", "Denied: no rule matches")
    go("policies/" + policy["ID"])
    shows("a policy lists its roles and their tokens", "Linked roles\nteam", "roles\nmember")
    api("PUT", "acl/token", {"Description": "newcomer", "Roles": [{"Name": "team"}]})
    shows("and a token that gets the role later", "newcomer")
    go("roles/" + role["ID"])
    appears("This policy has no rules")
    api("PUT", "acl/policy/" + policy["ID"], policy)
    shows("a role follows the rules of its policy", policy["Rules"])
    for what, typed in ("keeps a description's lines", None), ("can add one", "\nthird"):
        go("policies/" + policy["ID"])
        press("Edit")
        if typed:
            fill("description", b.js("return document.getElementById('description').value") + typed)
            description = "first line\nsecond line\nthird"
        finish("Save")
        got = api("GET", "acl/policy/" + policy["ID"])["Description"]
        told.told(got == description, "an edit " + what, got)


def authors():
    writer = new_token("deployer", 'key_prefix "" { policy = "write" }')
    api("PUT", "disco/kv/retention?prefix=conf/")
    for content in "a", "b":
        api("PUT", "kv/conf/db?token=" + writer["SecretID"], content)
    go("kv")
    for secret, name, author in (
            (writer["SecretID"], "deployer", "token " + writer["AccessorID"][:8]),
            (MANAGER, "Master", "deployer")):
        use_token(secret, name)
        for view in "kv/conf%2Fdb?tab=history", "kv/conf%2F?tab=rollback":
            go(view)
            shows(f"for {name}, the author in {view} is {author.split()[0]}", author)


def lose_next_write(fate):
    """Replaces the next PUT.  In the JavaScript of fate, send() passes it to the agent."""
    b.js("""const original = fetch;
        window.fetch = async (url, options) => {
          const send = (changes = {}) => original(url, { ...options, ...changes });
          const lost = new TypeError("Failed to fetch");
          if (options?.method !== "PUT")
            return send();
          window.fetch = original;
          """ + fate + "};")


def lost_responses():
    api("PUT", "kv/note", "old")
    open_key("note")
    for what, fate in (("whose response is lost", "await send(); throw lost;"),
                       ("that the browser repeats", "await send(); return send();")):
        fill("value", what)
        lose_next_write(fate)
        press("Save")
        shows(f"a save {what} is reported as saved", "Saved.")
    fill("value", "late")
    lose_next_write("window.deliver = send; throw lost;")
    press("Save")
    shows("a save with an unknown result says so", "may or may not")
    told.told("Not saved" not in text(), "and does not deny it", text())
    b.js("return deliver({ signal: null }).then(() => null)")
    shows("until the write arrives", "Saved.")


def drafts():
    fill("value", "draft")
    go("kv")
    open_key("note")
    told.told(editor() == "draft" and "This text is not saved" in text(),
              "a restored draft is marked as unsaved", text())
    audit(b, "a restored draft")
    press("Save")
    appears("Saved.")
    told.told("not saved" not in text(), "until it is saved", text())


def expiry():
    api("PUT", "disco/kv/expiring/brief?ttl=24h", "a")
    open_key("brief")
    fill("value", "mine")
    api("PUT", "disco/kv/expiring/brief?ttl=1s", "a")
    shows("an expiry is not blamed on a client", "This key expired or was deleted")
    told.told("Select Save" not in text(), "the page does not recommend a Save that fails", text())
    press("Save")
    shows("that Save names the cause", "Not saved: this key expired or was deleted")
    api("PUT", "kv/note", "a")
    open_key("note")
    wait("the value", lambda: editor() == "a")
    fill("value", "mine")
    api("DELETE", "kv/note")
    press("Create it with my text")
    finish("Create")
    told.told(value("note") == b"mine", "a deleted key can be created again", entry("note"))


def maintenance():
    def on_node2():
        return {c["CheckID"]: c["Notes"]
                for c in api("GET", "agent/checks", host="10.0.0.3").values()}

    def buttons(node):
        return b.js("""return [...document.querySelectorAll("main tr")].filter(r =>
            r.innerText.includes(arguments[0])).flatMap(r =>
              [...r.querySelectorAll("button:enabled")].map(e => e.innerText))""", node)

    for view, row, check in (("services/web", "node2", "_service_maintenance:web"),
                             ("nodes/node2", None, "_node_maintenance")):
        go(view)
        press("Start maintenance", row)
        fill("reason", "new disk")
        finish("Start maintenance")
        equal(view + " starts maintenance on another agent", on_node2, {check: "new disk"})
        press("End maintenance", row)
        finish("End maintenance")
        equal("and ends it", on_node2, {})
    press("Start maintenance")
    lose_next_write("""return new Response("rpc: can't find method Disco.Maintenance",
        { status: 500 });""")
    press("Start maintenance")
    shows("older servers are named as the cause of a failure", "needs disco 1.2 on the servers")
    press("Cancel")
    owner = new_token("owner", """service "web" { policy = "write" }
        node_prefix "" { policy = "read" } agent_prefix "" { policy = "read" }""")
    use_token(owner["SecretID"], "owner")
    go("services/web")
    equal("that needs node:write", lambda: (buttons("node1"), buttons("node2")),
          (["Start maintenance", "Deregister"], ["Manage"]))
    use_token(MANAGER, "Master")
    os.kill(NODE2, signal.SIGKILL)
    wait("node2's failure", lambda: "Deregister" in buttons("node2"))
    press("Start maintenance", "node2")
    appears("The node is down")
    finish("Start maintenance")
    shows("a request for a dead node is pending", "has not confirmed the start", "in maintenance")
    audit(b, "a pending request")
    press("End maintenance", "node2")
    finish("End maintenance")
    shows("and can be replaced", "has not confirmed the end")


try:
    b.go("/ui/#/kv")
    use_token(MANAGER, "Master")
    search()
    intentions()
    roles()
    authors()
    lost_responses()
    drafts()
    expiry()
    maintenance()
    no_script_failed()
finally:
    b.quit()
