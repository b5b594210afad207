"""
The steps of a user of the web UI at 127.0.0.1:8500, and requests to its API.

Importing this module starts the browser, b.  The test must call b.quit().
It is Chromium, unless PAGE_BROWSER is "firefox".
"""
import base64
import http.client
import json
import os
import time
from urllib.parse import quote

import chromium
import firefox
import told

IN_FIREFOX = os.environ.get("PAGE_BROWSER") == "firefox"
b = firefox.Browser() if IN_FIREFOX else chromium.Browser()
# The part of the page that takes input: the topmost dialog, or else the view.
ACTIVE = """
const active = document.querySelector("#login[open]") ?? document.querySelector("dialog[open]") ??
  document.getElementById("main");
"""


def api(method, path, body=None, host="127.0.0.1"):
    """Returns the JSON of the response, or None for 404 and for an empty one."""
    c = http.client.HTTPConnection(host, 8500, timeout=told.DEADLINE_S)
    c.request(method, "/v1/" + path, json.dumps(body) if isinstance(body, dict) else body)
    r = c.getresponse()
    text = r.read()
    c.close()
    if r.status not in (200, 404):
        raise OSError(f"{method} {path}: {r.status} {text}")
    return json.loads(text) if text and r.status == 200 else None


def entry(key):
    return (api("GET", "kv/" + quote(key)) or [None])[0]


def value(key):
    found = entry(key)
    return found and base64.b64decode(found["Value"] or "")


def text():
    return b.js(ACTIVE + "return active.innerText")


def wait(what, fn):
    """Waits for a step that is no check of its own."""
    deadline = time.monotonic() + told.DEADLINE_S
    while not fn():
        if time.monotonic() > deadline:
            raise TimeoutError(f"{what}; the page shows {text()[:600]!r}")
        time.sleep(0.05)


def soon(script, *args):
    """Does the script return true within a second?  The page polls, which is cheaper."""
    return b.js("""
        const attempt = function () {""" + ACTIVE + script + """};
        const deadline = performance.now() + 1000;
        while (!attempt(...arguments)) {
          if (performance.now() > deadline)
            return false;
          await new Promise(done => setTimeout(done, 20));
        }
        return true;
    """, *args)


def until(what, script, *args):
    wait(what, lambda: soon(script, *args))


def appears(part):
    until(part, "return active.innerText.includes(arguments[0])", part)


def shows(what, *parts):
    told.within(what, lambda: soon("return arguments[0].every(p => active.innerText.includes(p))",
                                   parts), lambda: text()[:600])


def go(view):
    """Returns after the view has replaced the previous one."""
    b.js("document.querySelector('h1')?.classList.add('old');"
         "location.hash === arguments[0] ? dispatchEvent(new Event('hashchange')) :"
         " location.hash = arguments[0]", "#/" + view)
    until(view, "return document.querySelector('h1:not(.old)')")


def press(label, row=None):
    """Presses a visible button or link; with row, the one in the row with that text."""
    until("the button " + label, """
        const [label, row] = arguments;
        const found = [...active.querySelectorAll("button:enabled:not([aria-busy]), a")].find(e =>
          e.checkVisibility() && e.innerText === label &&
          (row === null || e.closest("tr, li")?.innerText.includes(row)));
        document.getElementById("toast").replaceChildren();
        found?.click();
        return found !== undefined;
    """, label, row)


def fill(field, content):
    until("the field " + field, """
        const field = document.getElementById(arguments[0]);
        if (!field?.checkVisibility())
          return false;
        field.value = arguments[1];
        return field.dispatchEvent(new Event("input", { bubbles: true }));
    """, field, content)


def finish(label):
    """Submits the dialog, and waits until its action has succeeded."""
    press(label)
    until("the result of " + label, "return document.getElementById('toast').textContent")


def editor():
    return b.js("return document.getElementById('value').value")


def open_key(key, query=""):
    go("kv/" + quote(key, safe="") + query)
    until("the editor", "return document.getElementById('value').checkVisibility()")


def save(content):
    fill("value", content)
    press("Save")
    appears("Saved.")


def new_token(name, rules, **fields):
    api("PUT", "acl/policy", {"Name": name, "Rules": rules})
    return api("PUT", "acl/token", {"Description": name, "Policies": [{"Name": name}], **fields})


def token_named(name):
    until("the token's name",
          "return document.getElementById('token').textContent.includes(arguments[0])", name)


def use_token(secret, name):
    b.js("document.getElementById('token').click()")
    fill("secret", secret)
    press("Use token")
    token_named(name)


def no_script_failed():
    told.told(b.js("return document.images.length === 0"), "users' text has stayed text")
    errors = [e["message"] for e in b.log() if e["level"] == "SEVERE" and e["source"] != "network"]
    told.told(errors == [], "no script has failed", errors[:5])
