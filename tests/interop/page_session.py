"""
Checks sign-outs, unsaved text and the results of writes in the web UI at 127.0.0.1:8500.

page_session.py SECRET    a management token
"""
import sys

sys.path.append("tests")
import told  # noqa: E402
from page_audit import audit  # noqa: E402
from page_relay import BASE, Fault, Handler  # noqa: E402
from page_user import (IN_FIREFOX, api, appears, b, editor, entry, fill, finish, go,  # noqa: E402
                       new_token, no_script_failed, open_key, press, shows, text, token_named,
                       until, use_token, value, wait)

MANAGER = sys.argv[1]
WRITE, READ = 'key_prefix "" { policy = "write" }', 'key_prefix "" { policy = "read" }'


def everything():
    """Returns all that the next user of the tab could find without the developer's tools."""
    return b.js("""return [location.href, document.documentElement.outerHTML,
        ...[...document.querySelectorAll("input, textarea")].map(e => e.value)].join()""")


def body():
    return b.js("return document.body.innerText")


def asks():
    return b.js("return document.getElementById('login').open")


def open_login():
    b.js("document.getElementById('token').click()")


def sign_out():
    open_login()
    press("Clear token")
    token_named("No token")


def type_into(field, content):
    until(field, "const e = document.getElementById(arguments[0]); e?.focus();"
          "return e === document.activeElement", field)
    b.keys(content)


def settled():
    """Returns after the page has handled what it has received so far."""
    b.js("await fetch('/v1/status/leader'); await new Promise(done => setTimeout(done, 500))")


def undo():
    open_login()
    type_into("secret", MANAGER)
    b.keys("Enter")
    token_named("Master")
    sign_out()
    open_login()
    found = []
    for key in "Ctrl+z", "Ctrl+y", "Ctrl+z", "Ctrl+z", "Ctrl+y", "Ctrl+y":
        b.keys(key)
        found.append(b.js("return document.getElementById('secret').value"))
    told.told(set(found) == {""}, "undo does not bring the previous secret back", found)
    b.keys("Enter")
    wait("the dialog to close", lambda: not asks())
    told.told("No token" in everything(), "and Enter signs nobody in", body())


def neutral_page():
    api("PUT", "kv/payroll/ceo", "x")
    use_token(MANAGER, "Master")
    go("search?filter=payroll")
    open_key("payroll/ceo")
    sign_out()
    told.told("payroll" not in everything(), "a sign-out leaves no name in the page or its address")
    b.reload()
    b.js("await new Promise(done => { onpopstate = () => setTimeout(done, 100); history.back(); })")
    told.told("payroll" not in everything(), "nor does Back, even after a reload")
    go("nodes")
    go("members")
    b.js("history.back()")
    shows("Back works for the next user", "Nodes")
    use_token(MANAGER, "Master")
    go("tokens")
    press("New token")
    slow = Fault("hold")
    press("Create")
    slow.wait()
    b.js("document.querySelector('#dialog .buttons button').click()")
    sign_out()
    slow.release()
    settled()
    told.told(b.js("return !document.querySelector('dialog[open], #toast p, #writing')"),
              "a response that arrives after the sign-out is dropped", body())


def earlier_load():
    go("search?filter=payroll")
    b.go("/ui/", BASE)
    use_token(MANAGER, "Master")
    sign_out()
    b.back()
    token_named("No token")
    told.told("payroll" not in everything(), "Back shows no name from an earlier load of the page")
    use_token(MANAGER, "Master")


def other_tokens():
    reader, writer = new_token("reader", READ), new_token("writer", WRITE)
    api("PUT", "kv/note", "stored")
    use_token(MANAGER, "Master")
    open_key("note")
    fill("value", "my draft")
    open_login()
    fill("secret", MANAGER[:-1] + "3")
    press("Use token")
    shows("a mistyped token is refused", "not found")
    press("Cancel")
    told.told(editor() == "my draft" and "Token: Master" in body(), "and changes nothing", body())
    use_token(reader["SecretID"], "reader")
    appears("lacks key:write")
    told.told("my draft" not in everything(), "a token that may only read gets no draft")
    use_token(writer["SecretID"], "writer")
    told.within("one that may write the key does", lambda: editor() == "my draft", text)
    policy = api("GET", "acl/policy/name/writer")
    api("PUT", "acl/policy/" + policy["ID"], {**policy, "Rules": READ})
    press("Save")
    press("Use another token")
    fill("secret", MANAGER)
    press("Use token")
    token_named("Master")
    told.within("so does the editor's other token", lambda: editor() == "my draft", text)
    doomed = new_token("doomed", WRITE)
    use_token(doomed["SecretID"], "doomed")
    wait("the draft", lambda: editor() == "my draft")
    api("DELETE", "acl/token/" + doomed["AccessorID"])
    token_named("unknown")
    use_token(MANAGER, "Master")
    open_key("note")
    settled()
    told.told(editor() == "stored", "a deleted token discards it", editor())


def expiry():
    """A token lasts at least a minute."""
    api("PUT", "acl/policy", {"Name": "keys", "Rules": WRITE})
    use_token(api("PUT", "acl/token", {"Description": "brief", "ExpirationTTL": "61s",
                                       "Policies": [{"Name": "keys"}]})["SecretID"], "brief")
    open_key("note")
    fill("value", "first draft")
    go("kv")
    press("New key")
    fill("key-name", "unborn")
    type_into("key-value", "second draft")
    wait("the expiry", lambda: "Your token has expired" in body())
    told.told("draft" not in everything(), "an expiry hides the unsaved text")
    b.keys("a/b")
    told.told(not asks() and b.js("return location.hash") == "#/kv",
              "and nothing takes the keys that follow", body())
    audit(b, "an expired token")
    use_token(MANAGER, "Master")
    appears("Slashes separate folders")
    finish("Create")
    told.told(value("unborn") == b"second draft", "the dialog returns to a fresh token")
    open_key("note")
    told.within("and so does the editor's text", lambda: editor() == "first draft", text)
    press("Discard changes")


def slow_saves():
    def slow_save(content, kind):
        fill("value", content)
        fault = Fault(kind)
        press("Save")
        fault.wait()
        return fault

    open_key("note")
    slow = slow_save("one", "hold")
    fill("value", "one two")
    slow.release()
    shows("text that is typed during a save is called unsaved", "since then is not saved")
    told.told("Saved." not in text() and editor() == "one two", "and stays", text())
    for what, method in ("replaced", "PUT"), ("deleted", "DELETE"):
        fill("value", "mine, until " + what)
        press("Save")
        appears("Saved.")
        api(method, "kv/note", "theirs")
        wait("the change", lambda: "mine" not in editor())
        told.told("Saved." not in text(), f'"Saved." goes when the key is {what}', text())
    slow = slow_save("too late", "delay")
    go("nodes")
    api("PUT", "kv/note", "theirs")
    slow.release()
    told.within("a save that fails after the user has left is reported", lambda:
                "Save note\nNot saved" in body().replace("\n\n", "\n"), body)
    audit(b, "a late failure")
    open_key("note")
    told.told(editor() == "too late", "and its text is kept", editor())
    press("Discard changes")


def repeat(what, label, message):
    """Breaks the connection after the agent has applied the write."""
    before = Handler.writes
    Fault("drop")
    press(label)
    until("the result of " + what, """return document.getElementById("toast").textContent ||
        active.querySelector(".notice.bad")""")
    told.told(message in body(), what + " is done although its connection broke", text())
    return Handler.writes - before


def repeated_writes():
    sent = []
    use_token(MANAGER, "Master")
    go("tokens")
    press("New token")
    fill("description", "only one")
    sent.append(repeat("a new token", "Create", "Token created"))
    made = [t["AccessorID"] for t in api("GET", "acl/tokens") if t["Description"] == "only one"]
    secret = b.js("return document.getElementById('new-secret').value")
    told.told(made == [api("GET", "acl/token/self?token=" + secret)["AccessorID"]],
              "there is one token, and it has that secret", made)
    press("Close")
    go("tokens/" + made[0])
    press("Delete")
    sent.append(repeat("its deletion", "Delete", "Deleted the token"))
    for noun, plural in ("policy", "policies"), ("role", "roles"):
        go(plural)
        press("New " + noun)
        fill("name", "once")
        sent.append(repeat("a new " + noun, "Create", "Created once"))
    api("PUT", "disco/kv/retention?prefix=conf/")
    go("kv")
    press("New key")
    fill("key-name", "conf/db")
    fill("key-value", "first")
    sent.append(repeat("a new key", "Create", "Created conf/db"))
    first = "Version %d" % entry("conf/db")["ModifyIndex"]
    api("PUT", "kv/conf/db", "second")
    go("kv/conf%2Fdb?tab=history")
    press("Roll back", first)
    appears("Roll back to")
    sent.append(repeat("a rollback", "Roll back", "Rolled back conf/db"))
    api("DELETE", "kv/conf/?recurse")
    go("kv/conf%2F?tab=rollback")
    press("Roll back 1 key")
    sent.append(repeat("a folder's rollback", "Roll back", "Rolled back 1 key"))
    go("intentions")
    press("New intention")
    fill("source", "a")
    fill("destination", "b")
    sent.append(repeat("a new intention", "Create", "Created the intention"))
    press("Delete", "allow")
    sent.append(repeat("its deletion", "Delete", "Deleted the intention"))
    api("PUT", "agent/service/register", {"Name": "web"})
    go("services/web")
    press("Deregister", "web")
    sent.append(repeat("a deregistration", "Deregister", "Deregistered web"))
    told.told(max(sent) > 1, "the browser has repeated such writes", sent)


def refused_writes():
    go("policies")
    press("New policy")
    fill("name", "once")
    press("Create")
    shows("an equal policy that existed before is no success", "already exists")
    press("Cancel")
    go("kv")
    press("New key")
    fill("key-name", "conf/db")
    fill("key-value", "first")
    press("Create")
    shows("nor is an equal key", "already exists")
    fill("key-name", "never")
    b.js("""const original = fetch;
        window.fetch = (url, options) => options.method !== "PUT" ? original(url, options) :
          Promise.reject(new TypeError("Failed to fetch"));""")
    press("Create")
    shows("a lost write has an unknown result", "The result is unknown")
    shows("until it can no longer arrive", "has not taken effect")
    press("Cancel")


try:
    b.go("/ui/#/kv", BASE)
    token_named("No token")
    undo()
    repeated_writes()
    earlier_load()
    if not IN_FIREFOX:
        refused_writes()
        neutral_page()
        other_tokens()
        slow_saves()
        expiry()
        no_script_failed()
finally:
    b.quit()
