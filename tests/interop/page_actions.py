"""
Uses the actions of the web UI at 127.0.0.1:8500 in Chromium, and checks their effects
through the API.

page_actions.py SECRET PID FILE    a management token, node2's discod, node1's configuration
"""
import json
import os
import signal
import socket
import sys
from urllib.parse import quote

sys.path.append("tests")
import told  # noqa: E402
from page_audit import audit  # noqa: E402
from page_user import (api, appears, b, editor, entry, fill, finish, go,  # noqa: E402
                       no_script_failed, open_key, press, save, shows, soon, text, token_named,
                       until, use_token, value, wait)

MANAGER, NODE2, CONFIG = sys.argv[1], int(sys.argv[2]), sys.argv[3]
MARKUP = "<img src=x onerror=document.title='owned'>"
FLAGS = 2 ** 64 - 1
NARROW = """
key_prefix "" { policy = "read" }
key_prefix "app/" { policy = "write" }
node_prefix "" { policy = "read" }
service_prefix "" { policy = "read" }
service "web" { policy = "write" }
agent_prefix "" { policy = "read" }
"""


def without_token(narrow):
    api("PUT", "kv/app/port", "80")
    open_key("app/port")
    fill("value", "81")
    press("Save")
    shows("a write without a token asks for one", "Changes need your own token")
    press("Cancel")
    shows("and fails if there is none", "Not saved", "your own ACL token")
    status = b.js("""return import("./api.js").then(api =>
        api.send("PUT", "/v1/kv/app/port", { body: "x" })).catch(e => e.status)""")
    told.told(status == 403, "the agent denies a write that skips that question", status)
    told.told(value("app/port") == b"80", "the default token has written nothing")
    press("Delete")
    press("Delete")
    appears("Changes need your own token")
    go("kv?dc=elsewhere")
    told.told("Changes need" not in text(), "leaving the view cancels an action that waits", text())
    told.within("the header names another datacenter", lambda: b.js(
        "return document.getElementById('place').textContent") == "elsewhere via node1")
    open_key("app/port", "?dc=dc1")
    told.told(editor() == "81", "an unsaved text outlasts a visit to it", editor())
    press("Save")
    fill("secret", narrow + "\u200b")
    press("Use token")
    told.told("Secret ID" in text(), "a secret that no header can hold is refused", text())
    fill("secret", narrow)
    b.keys("Enter")
    shows("the write continues with the token", "Saved.")
    told.told(value("app/port") == b"81", "and has the text that was typed before")
    token_named("narrow")
    cached = b.js("""return fetch("/v1/acl/token/self?dc=dc1",
        { cache: "only-if-cached", mode: "same-origin" }).then(r => r.text(), () => "")""")
    told.told(narrow not in cached, "the browser's cache does not have the secret")
    go("nodes?dc=")


def with_narrow_token():
    # The buttons stay enabled if the UI cannot ask for the token's permissions.
    b.js("""const original = fetch;
        window.fetch = (url, options) => String(url).includes("/acl/authorize") ?
          Promise.reject(new Error("no response")) : original(url, options);""")
    api("PUT", "kv/other", "theirs")
    open_key("other")
    fill("value", "mine")
    press("Save")
    shows("a denial names the missing permission", "Not saved", "key:write")
    press("Delete")
    press("Delete")
    shows("a denied deletion leaves its dialog open", "Delete this key?", "Permission denied")
    told.told(value("other") == b"theirs", "the key is unchanged")
    go("nodes/node1")
    press("Start maintenance", "web")
    fill("reason", MARKUP)
    finish("Start maintenance")
    shows("the token can put its own service into maintenance", MARKUP)
    press("End maintenance", "web")
    finish("End maintenance")
    told.told(api("GET", "agent/checks") == {}, "and end it")
    press("Start maintenance")
    press("Start maintenance")
    shows("but not the node", "Permission denied")
    go("tokens")
    shows("it cannot list tokens", "Enter an ACL token", "Permission denied")
    press("Cancel")
    use_token(MANAGER, "Master Token")
    open_key("other")
    told.told(editor() == "theirs", "a token of unknown permissions gets no unsaved text", editor())


def create_and_delete():
    go("kv")
    press("New key")
    fill("key-name", "other")
    press("Create")
    shows("a new key does not replace an existing one", "already exists")
    audit(b, "the dialog for a new key")
    key = "new é/50% ?#" + MARKUP
    fill("key-name", key)
    fill("key-value", MARKUP)
    finish("Create")
    told.told(value(key) == MARKUP.encode(), "a key with an odd name is created", value(key))
    shows("and opened", "Modify index")
    press("Delete")
    b.keys("Enter")
    appears("Modify index")
    told.told(value(key) is not None, "Enter cancels a deletion")
    press("Delete")
    api("PUT", "kv/" + quote(key), "newer")
    press("Delete")
    shows("a key that changed after the question is not deleted", "Not deleted")
    press("Cancel")
    wait("the new value", lambda: editor() == "newer")
    press("Delete")
    finish("Delete")
    told.told(value(key) is None, "a confirmed deletion removes the key")
    for key in "tree/a", "tree/b/c", "trees":
        api("PUT", "kv/" + key, "x")
    go("kv/tree%2F")
    appears("Delete folder")
    opened = b.js("""
        const original = fetch;
        return new Promise(done => {
          window.fetch = async (...args) => {
            window.fetch = original;
            location.hash = "#/kv";
            await new Promise(left => addEventListener("hashchange", left, { once: true }));
            setTimeout(() => done(document.querySelector("dialog[open]") !== null));
            return { ok: true, headers: new Headers(), text: async () => "[]" };
          };
          document.querySelector("main .danger").click();
        });
    """)
    told.told(not opened, "a slow read does not open its dialog in the next view")
    go("kv/tree%2F")
    press("Delete folder")
    shows("a folder's deletion counts its keys", "has 2 keys")
    finish("Delete folder")
    told.told(api("GET", "kv/tree?keys") == ["trees"], "and deletes only those")


def conflict():
    open_key("app/port")
    fill("value", "mine")
    api("PUT", "kv/app/port", "theirs")
    press("Save")
    shows("a conflict shows both texts", "Not saved", "- theirs", "+ mine")
    told.told((editor(), value("app/port")) == ("mine", b"theirs"), "and loses neither")
    audit(b, "a conflict")
    press("Overwrite with my text")
    finish("Overwrite")
    told.told(value("app/port") == b"mine", "the user can overwrite the other change")
    save("again")
    told.told(value("app/port") == b"again", "the next save is no conflict")


def special_values():
    for what, before, typed, after in (
            ("a binary value", b"\xff\x00\x01", lambda t: t + "Ag==", b"\xff\x00\x01\x02"),
            ("CR LF", b"a\r\nb\r\n", lambda t: t + "c\n", b"a\r\nb\r\nc\r\n"),
            ("mixed line endings", b"\r\n\n", lambda t: t + "Cg==", b"\r\n\n\n"),
            ("a byte order mark", b"\xef\xbb\xbf\na", lambda t: t + "b", b"\xef\xbb\xbf\nab")):
        api("PUT", f"kv/special?flags={FLAGS}", before)
        open_key("special")
        save(typed(editor()))
        got = value("special"), entry("special")["Flags"]
        told.told(got == (after, FLAGS), f"an edit preserves {what} and 64-bit flags", got)
    api("PUT", "disco/kv/expiring/brief?ttl=24h", "a")
    open_key("brief")
    save("b")
    told.told((value("brief"), entry("brief").get("TTL")) == (b"b", "24h0m0s"),
              "an edit preserves the TTL", entry("brief"))
    for key in "dots/../other", "..", "two//slashes":
        api("PUT", "kv/" + key, "a")
        open_key(key)
        save(editor() + "b")
        told.told((value(key), value("other")) == (b"ab", b"theirs"), "an edit reaches " + key)
    open_key("missing/../other")
    told.told(editor() == "", "a missing key does not show another key's value", editor())
    api("PUT", "txn", json.dumps([{"KV": {"Verb": "set", "Key": "/other"}}]))
    for view in "kv/%2Fother", "kv/%2F":
        go(view)
        shows("a leading slash does not lead to other keys: " + view, "cannot use this name")
        told.told("Delete" not in text(), "and nothing can be deleted there", text())
    session = api("PUT", "session/create", {"Checks": []})["ID"]
    api("PUT", "kv/lock?acquire=" + session, "holder")
    open_key("lock")
    told.told(session in text() and b.js("return document.querySelector('main .primary').disabled"),
              "a locked key cannot be saved, and names its session", text())
    shows("it shows the holder and the age of the lock", "Held by node", "node1", "at least")
    press("Release lock")
    press("Destroy session")
    told.within("the lock can be released", lambda: "Session" not in entry("lock"), text)


def history():
    go("kv/other?tab=history")
    shows("a key without history explains how to enable it", "kv retention set")
    api("PUT", "disco/kv/retention?prefix=conf/")
    api("PUT", "kv/conf/db", "host=a\nport=1")
    first = "Version %d" % entry("conf/db")["ModifyIndex"]
    api("PUT", "kv/conf/db", "host=a\nport=2")
    go("kv/conf%2Fdb?tab=history")
    shows("the history shows what each version changed", first, "- port=1", "+ port=2")
    audit(b, "the history")
    press("Roll back", first)
    shows("a rollback shows what it will change", "- port=2", "+ port=1")
    api("DELETE", "kv/conf/db")
    press("Roll back")
    shows("and fails if the key has changed since", "Not rolled back")
    press("Cancel")
    press("Roll back", first)
    appears("Roll back to")
    finish("Roll back")
    told.told(value("conf/db") == b"host=a\nport=1", "a rollback restores a deleted key")
    press("Purge history")
    finish("Purge history")
    versions = api("GET", "disco/kv/history/conf/db") or []
    told.told(all(v["Current"] for v in versions), "a purge removes the old versions", versions)


def folder_rollback():
    go("kv/trees%2F?tab=rollback")
    shows("a folder without history has nothing to roll back", "kv retention set")
    for key in "a", "b/" + MARKUP:
        api("PUT", "kv/conf/tree/" + quote(key), "first")
    api("PUT", "kv/conf/tree/a", "second")
    replaced = entry("conf/tree/a")["ModifyIndex"]
    api("DELETE", "kv/conf/tree/?recurse")
    go("kv/conf%2Ftree%2F")
    press("Roll back")
    shows("a deleted folder has a plan", "conf/tree/b/" + MARKUP, "Restore the deleted key")
    audit(b, "the plan of a rollback")
    press("Roll back 2 keys")
    api("PUT", "kv/conf/tree/a", "third")
    press("Roll back")
    shows("a plan that has changed is not applied", "Not rolled back")
    told.told(api("GET", "kv/conf/tree/?keys") == ["conf/tree/a"], "not even in part")
    press("Cancel")
    shows("the view has the new plan", "Replace the current value")
    press("Roll back 2 keys")
    finish("Roll back")
    got = value("conf/tree/a"), value("conf/tree/b/" + MARKUP)
    told.told(got == (b"second", b"first"), "a rollback restores the folder", got)
    appears("Delete folder")
    press("Roll back")
    until("the earlier change", """
        const link = active.querySelector(`a[href$="index=${arguments[0]}"]`);
        link?.click();
        return link !== null;
    """, replaced - 1)
    appears("after index %d" % (replaced - 1))
    press("Roll back 1 key")
    finish("Roll back")
    told.told(value("conf/tree/a") == b"first", "the user can select an earlier change")


def policies():
    go("policies")
    press("New policy")
    fill("name", "reader")
    fill("rules", 'key_prefix "a/" {')
    told.told(b.js("return !dispatchEvent(new Event('beforeunload', { cancelable: true }))"),
              "a reload asks before it discards a dialog's input")
    press("Create")
    shows("invalid rules get the server's error", "Failed to parse ACL rules")
    fill("rules", 'key_prefix "a/" { policy = "read" }')
    finish("Create")
    policy = api("GET", "acl/policy/name/reader")
    press("reader")
    press("Edit")
    api("PUT", "acl/policy/" + policy["ID"], {**policy, "Datacenters": ["dc1"]})
    press("Save")
    shows("an edit does not overwrite another change to a policy", "Not saved")
    press("Cancel")
    appears("dc1")
    audit(b, "a policy")
    press("Edit")
    fill("rules", 'key_prefix "b/" { policy = "read" }')
    finish("Save")
    policy = api("GET", "acl/policy/name/reader")
    told.told('"b/"' in policy["Rules"] and policy["Datacenters"] == ["dc1"],
              "an edit changes the rules and keeps the datacenters", policy)
    return policy["ID"]


def explain(permission, name, verdict):
    fill("permission", permission)
    fill("resource", name)
    press("Explain")
    shows(f"explain {permission} {name}", verdict)


def tokens(policy):
    go("tokens")
    press("New token")
    fill("description", MARKUP)
    fill("ttl", "12h")
    b.js("document.getElementById(arguments[0]).click()", "policy-" + policy)
    finish("Create")
    secret = b.js("return document.getElementById('new-secret').value")
    token = api("GET", "acl/token/self?token=" + secret)
    told.told(token["Policies"][0]["ID"] == policy, "a new token has its policy", token)
    press("Close")
    audit(b, "the tokens")
    where = "acl/token/" + token["AccessorID"]
    api("PUT", "acl/role", {"Name": "db", "ServiceIdentities": [{"ServiceName": "db"}]})
    api("PUT", where, {**token, "Roles": [{"Name": "db"}]})
    go("tokens/" + token["AccessorID"])
    explain("key:read", "b/x", 'Allowed: policy reader sets key_prefix "b/" to read')
    explain("key:write", "b/x", 'Denied: policy reader sets key_prefix "b/" to read')
    explain("service:write", "db", "Allowed: policy for service identity db")
    explain("node:write", "n", "Denied: policy for service identity db")
    explain("acl:read", "", "Denied: no rule matches")
    audit(b, "a token")
    told.told(secret not in b.js("return document.body.outerHTML"), "the secret is shown only once")
    press("Edit")
    fill("description", "renamed")
    finish("Save")
    shows("the page shows the edit", "renamed")
    told.told("Denied" not in text(), "and drops the verdict from before it", text())
    now = api("GET", where)
    told.told(now["Description"] == "renamed" and now["Roles"][0]["Name"] == "db" and
              all(now[f] == token[f] for f in ("SecretID", "Policies", "ExpirationTime")),
              "an edit keeps the token's secret, policies, roles and expiry", now)
    go("policies/" + policy)
    press("Delete")
    finish("Delete")
    appears("New policy")
    told.told(policy not in str(api("GET", "acl/policies")), "a policy is deleted")
    go("tokens/" + token["AccessorID"])
    explain("key:read", "b/x", "Denied: no rule matches")
    press("Delete")
    finish("Delete")
    appears("New token")
    told.told(secret not in str(api("GET", "acl/tokens")), "a token is deleted")


def acls_of_this_datacenter():
    """The selected datacenter does not exist, so a write that goes there fails."""
    for noun, plural, field in (("policy", "policies", "name"), ("role", "roles", "name"),
                                ("token", "tokens", "description")):
        go(plural + "?dc=elsewhere")
        press("New " + noun)
        fill(field, "created-" + noun)
        finish("Create")
        if noun == "token":
            press("Close")
        press("created-" + noun)
        press("Edit")
        fill(field, "edited-" + noun)
        finish("Save")
        told.told("edited-" + noun in str(api("GET", "acl/" + plural)),
                  f"a {noun} is written in the agent's datacenter, whichever is selected")
    go("nodes?dc=")


def intentions():
    def stored():
        return {x["SourceName"]: x["Action"] for x in api("GET", "connect/intentions")}

    api("PUT", "connect/intentions/exact?source=named&destination=cache", {"Action": "allow"})
    go("intentions")
    for source, destination in ("front", "db"), ("batch", "cache"):
        press("New intention")
        fill("source", source)
        fill("destination", destination)
        finish("Create")
    fill("check-source", "front")
    fill("check-destination", "db")
    press("Test")
    shows("a new intention allows the connection", "Allowed: connections from front")
    audit(b, "the intentions")
    for source in "front", "named":
        press("Edit", source)
        fill("action", "deny")
        finish("Save")
    told.told(stored() == {"front": "deny", "named": "deny", "batch": "allow"},
              "intentions are edited, with and without an ID", stored())
    for source in "front", "named":
        press("Delete", source)
        finish("Delete")
    told.told(stored() == {"batch": "allow"}, "and deleted", stored())


def register_mesh():
    """shop and orders run on node1, and nothing listens on the port of orders.

    The other services exist only in the catalog.
    """
    def proxy(name, service, **upstream):
        api("PUT", "catalog/register", {"Node": "far", "Address": "192.0.2.7", "Service": {
            "Service": name, "Kind": "connect-proxy", "Port": 1, "Proxy": {
                "DestinationServiceName": service,
                "Upstreams": [{"DestinationName": "orders", "LocalBindPort": 2, **upstream}]}}})

    upstreams = [{"DestinationName": name, "LocalBindPort": 9191 + i}
                 for i, name in enumerate(("orders", "misspelt", "alias"))]
    for name, port, settings in ("shop", 1, {"Upstreams": upstreams}), ("orders", 2, {}):
        api("PUT", "agent/service/register", {"Name": name, "Port": port, "Connect": {
            "SidecarService": {"Proxy": settings, "Check": {"TTL": "1h", "Status": "passing"}}}})
    for name in "Till", "audit", "cart", MARKUP:
        proxy(name + "-sidecar-proxy", name, DestinationName="Orders")
    proxy("odd-name", "report")
    proxy("abroad-sidecar-proxy", "abroad", Datacenter="dc2")
    api("PUT", "config", {"Kind": "service-resolver", "Name": "alias",
                          "Redirect": {"Service": "orders"}})
    for source, destination, action in (
            ("shop", "orders", "allow"), ("till", "orders", "deny"), ("Till", "*", "allow"),
            ("AUDIT", "orders", "allow"), ("report", "*", "allow")):
        api("PUT", f"connect/intentions/exact?source={source}&destination={destination}",
            {"Action": action})


def connections(side):
    """Returns the text of each box on one side of the drawing, by its name."""
    return dict(b.js("""return [...document.querySelectorAll(`.${arguments[0]} li`)].map(e =>
        [e.querySelector("strong")?.innerText, e.innerText])""", side))


def has_connection(what, side, name, *parts):
    told.within(what, lambda: all(p in connections(side).get(name, "") for p in parts),
                lambda: connections(side))


def call_orders():
    try:
        with socket.create_connection(("127.0.0.1", 9191), timeout=told.DEADLINE_S) as s:
            s.recv(1)
    except ConnectionError:
        pass
    return True


def folded_sidecars():
    wait("the sidecars", lambda: all(
        api("GET", f"health/{route}/{name}?passing")
        for route in ("service", "connect") for name in ("shop", "orders")))
    for view, mark in (("services", "with sidecar"), ("nodes/node1", "Sidecar on port"),
                       ("nodes", "orders"), ("search", "orders")):
        go(view)
        appears(mark)
        table = b.js("return document.querySelector('main table').innerText")
        told.told("shop" in table and "shop-sidecar" not in table, view + " folds sidecars", table)
    api("PUT", "agent/check/fail/service:shop-sidecar-proxy")
    go("now")
    shows("a failing sidecar is reported under its service", "no healthy sidecars")
    go("services")
    shows("and in its row", "1 of 1 sidecars failing", "odd-name")
    audit(b, "the services with sidecars")
    api("PUT", "agent/check/pass/service:shop-sidecar-proxy")
    go("services/odd-name")
    shows("a proxy with another name links to its service", "This is a proxy of report")


def topology():
    go("services/orders")
    shows("an instance has its sidecar", "Sidecar orders-sidecar-proxy")
    appears("Show all 8 callers")
    told.told(len(connections("callers")) == 6, "a long list of callers is cut", text())
    press("Show all 8 callers")
    for what, caller, *parts in (
            ("an exact intention", "shop", "shop → orders"),
            ("a wildcard, for a proxy of any name", "report", "allowed", "report → *"),
            ("a deny covers another letter case", "Till", "denied", "till → orders"),
            ("an allow does not", "audit", "denied", "default policy", "for AUDIT does not"),
            ("a caller that only an intention names", "AUDIT", "allowed", "No upstream"),
            ("a name that is markup", MARKUP, "denied"),
            ("all others", "Any other service", "denied", "default policy")):
        has_connection("callers: " + what, "callers", caller, *parts)
    told.told("abroad" not in connections("callers"), "an upstream in dc2 is no caller here")
    drawn = {name: "denied" not in box for name, box in connections("callers").items()}
    checked = {name: api("GET", "connect/intentions/check?destination=orders&source=" +
                         quote(name))["Allowed"] for name in drawn}
    told.told(drawn == checked, "the servers decide as the drawing does", (drawn, checked))
    told.within("the service shows that its application is unreachable", lambda: call_orders() and
                "Cannot connect to orders at 127.0.0.1:2" in text(), text)
    has_connection("a caller has its totals", "callers", "shop", "0 connections arrived", "failed")
    audit(b, "the callers")
    go("services/shop")
    told.within("an upstream shows proxyd's failures in plain words", lambda: call_orders() and
                soon("return /failed. The sidecar of orders .* closed the/.test(active.innerText)"),
                text)
    errors = str(api("GET", "disco/sidecars"))
    told.told("pull function" not in errors and "non-properly" not in errors,
              "proxyd does not pass on the words of GnuTLS", errors)
    has_connection("a misspelt upstream", "upstreams", "misspelt", "No healthy instance")
    has_connection("a redirect", "upstreams", "alias", "redirects it to orders", "shop → orders")
    audit(b, "the upstreams")
    rules = 'service "shop" { policy = "read" } node_prefix "" { policy = "read" }'
    api("PUT", "acl/policy", {"Name": "shop", "Rules": rules + """
        service "shop-sidecar-proxy" { policy = "read" }"""})
    use_token(api("PUT", "acl/token", {"Description": "shop", "Policies": [{"Name": "shop"}]})[
        "SecretID"], "shop")
    has_connection("hidden intentions are not guessed", "upstreams", "alias", "may not read")
    use_token(MANAGER, "Master Token")
    transparent_caller()


def transparent_caller():
    api("PUT", "catalog/register", {"Node": "far", "Address": "192.0.2.7", "Service": {
        "Service": "kiosk-sidecar-proxy", "Kind": "connect-proxy", "Port": 1,
        "Proxy": {"DestinationServiceName": "kiosk", "Mode": "transparent"}}})
    address = api("GET", "disco/virtual-addresses?service=shop")["Addresses"][0]["Address"]
    api("GET", f"disco/virtual-addresses?address={address}&caller=kiosk")
    go("services/shop")
    has_connection("a transparent caller is drawn", "callers", "kiosk", "virtual address")


def other_agent():
    go("services/web")
    press("Manage", "node2")
    shows("another agent's instance gets the command", "maint -enable -service=web")
    # Gossip detects the failure while the next steps run.
    os.kill(NODE2, signal.SIGKILL)


def catalog():
    go("nodes/node1")
    press("Start maintenance")
    finish("Start maintenance")
    told.told("_node_maintenance" in api("GET", "agent/checks"), "the node enters maintenance")
    press("End maintenance")
    finish("End maintenance")
    told.told(api("GET", "agent/checks") == {}, "and leaves it")
    api("PUT", "agent/service/register", {"Name": "odd", "ID": "../../leave"})
    press("Deregister", "odd")
    press("Deregister")
    shows("an ID that would lead to another route is refused", "does not accept it in a URL")
    press("Cancel")
    press("Deregister", "web")
    finish("Deregister")
    told.told("web" not in api("GET", "agent/services"), "a local instance is deregistered")
    for name in "a", "b":
        api("PUT", "catalog/register",
            {"Node": "ext", "Address": "192.0.2.1", "Service": {"Service": "ext-" + name},
             "Check": {"Name": "odd status", "Status": "constructor"}})
    go("nodes/ext")
    shows("a check's status can be any word", "constructor")
    press("Deregister", "ext-a")
    finish("Deregister")
    told.told(list(api("GET", "catalog/node/ext")["Services"]) == ["ext-b"],
              "an instance without an agent is deregistered")
    press("Deregister")
    finish("Deregister")
    told.told(api("GET", "catalog/node/ext") is None, "and so is its node")
    api("PUT", "disco/lease/register",
        {"Name": "job", "ID": "job-1", "Address": "192.0.2.2", "TTL": "1h"})
    go("services/job")
    press("Deregister", "job-1")
    finish("Deregister")
    told.told(api("GET", "catalog/service/job") == [], "a lease is deregistered")
    api("PUT", "agent/service/register", {
        "Name": "shop", "ID": "shop@1", "Address": "10.0.0.3",
        "Check": {"TCP": "10.0.0.3:80", "Interval": "1s"}}, host="10.0.0.2")
    go("services/shop")
    shows("a shared instance names the server of its check", "check (checked by node1)")
    press("Manage", "shop@1")
    shows("and the commands for a server", "services deregister -id=shop@1")
    api("PUT", "agent/service/deregister/shop@1")
    wait("node2's failure", lambda: any(
        m["Name"] == "node2" and m["Status"] == 4 for m in api("GET", "agent/members")))
    go("nodes/node2")
    press("Deregister")
    finish("Deregister")
    shows("a dead node is deregistered", "Node not found")


def diagnostics():
    with open(CONFIG, "a") as f:
        f.write("}")
    try:
        api("PUT", "agent/reload")
    except OSError:
        pass

    def finding():
        conditions = api("GET", "disco/conditions")["Conditions"]
        return next((c for c in conditions if c["Kind"] == "reload-failed"), None)

    wait("the condition", finding)
    go("now")
    shows("the first page has doctor's findings", finding()["Summary"], "consul.json")
    shows("and where the manual describes them",
          "/usr/share/doc/disco/" + finding().get("Page", "docs/"))
    audit(b, "the findings")


api("PUT", "acl/policy", {"Name": "narrow", "Rules": NARROW})
narrow = api("PUT", "acl/token", {"Description": "narrow", "Policies": [{"Name": "narrow"}]})
try:
    b.go("/ui/#/nodes")
    without_token(narrow["SecretID"])
    with_narrow_token()
    other_agent()
    create_and_delete()
    conflict()
    special_values()
    history()
    folder_rollback()
    tokens(policies())
    acls_of_this_datacenter()
    intentions()
    catalog()
    register_mesh()
    folded_sidecars()
    topology()
    diagnostics()
    no_script_failed()
finally:
    b.quit()
