"""
Drives the web page of 127.0.0.1:8500, which needs a token, in Chromium.

page_token.py SECRET    the secret of a token that may do everything
"""
import http.client
import json
import sys

sys.path.append("tests")
import told
from chromium import Browser

MANAGER = sys.argv[1]
FOCUS = "return document.activeElement.id || document.activeElement.innerText"


def agent(method, path, body=None):
    c = http.client.HTTPConnection("127.0.0.1", 8500, timeout=30)
    c.request(method, path, body if isinstance(body, str) else json.dumps(body), {"X-Consul-Token": MANAGER})
    r = c.getresponse()
    text = r.read().decode()
    if r.status != 200:
        raise OSError(f"{method} {path}: {r.status} {text}")
    return json.loads(text)


def within(what, fn):
    told.within(what, fn, lambda: "the page: %r" % b.js("return document.body.innerText")[:600])


def asks():
    return b.js("return document.getElementById('login').open")


def button():
    return b.js("const e = document.getElementById('token'); return e.hidden ? '' : e.innerText")


def limited():
    """A token that may read the keys below app/, and nothing else."""
    agent("PUT", "/v1/acl/policy", {"Name": "app", "Rules": 'key_prefix "app/" { policy = "read" }'})
    return agent("PUT", "/v1/acl/token", {"Description": "reader of app", "Policies": [{"Name": "app"}]})["SecretID"]


def nothing():
    b.go("/ui/")
    within("who sees nothing is not told that all is well", lambda: "No services or nodes that you can see are failing" in b.text())


def refused():
    b.go("/ui/#/kv/secret/a")
    within("who is refused is asked for a token", asks)
    told.told("hidden value" not in b.js("return document.documentElement.outerHTML"), "and sees nothing")
    told.told(b.js(FOCUS) == "secret", "the field for it has the focus", b.js(FOCUS))
    told.told(b.js("return document.getElementById('secret').labels.length") == 1, "and a name")
    b.keys("Escape")
    within("Escape closes that", lambda: not asks())
    within("the button says that there is none", lambda: button() == "No token")


def by_keyboard(secret):
    b.js("document.getElementById('token').focus()")
    b.keys("Enter")
    within("the button asks, too", asks)
    b.keys(secret, "Enter")
    within("Enter takes it", lambda: b.js("return document.getElementById('secret').value") == "")


def manager():
    by_keyboard(MANAGER)
    within("with a token the value is shown", lambda: "hidden value" in
           b.js("return document.getElementById('value')?.value || ''"))
    within("the button says whose it is", lambda: "Token" in button() and MANAGER not in button())
    kept = b.js("return [document.cookie, localStorage.length, sessionStorage.length, location.href,"
                " document.getElementById('secret').value]")
    told.told(kept[:3] == ["", 0, 0] and MANAGER not in kept[3] and kept[4] == "", "nothing keeps the token", kept)
    urls = b.js("return performance.getEntriesByType('resource').map(e => e.name).join()")
    told.told(MANAGER not in urls, "no address has had it")


def another(secret):
    by_keyboard(secret)
    within("what the next token may not see is gone", lambda: "hidden value" not in
           b.js("return document.documentElement.outerHTML + (document.getElementById('value')?.value || '')"))
    within("which is said", lambda: "denied the request" in b.text())
    b.keys("Escape")
    b.go("/ui/#/kv/app/")
    within("what it may see is shown", lambda: "one" in b.text())
    within("and its name", lambda: button() == "Token: reader of app")


def wrong():
    by_keyboard("11111111-2222-3333-4444-555555555555")
    within("a token that does not exist is asked for again", lambda: asks() and "not found" in
           b.js("return document.getElementById('login-why').innerText"))


def forgotten():
    b.js("document.getElementById('forget').click()")
    within("it can be forgotten", lambda: button() == "No token")
    by_keyboard(MANAGER)
    within("or used again", lambda: button().startswith("Token"))
    b.reload()
    within("who loads the page anew has none", lambda: button() == "No token")


def phone():
    b.size(360, 740)
    b.go("/ui/#/servers")
    b.reload()
    within("a phone is asked, too", asks)
    told.told(b.js("const r = document.getElementById('login').getBoundingClientRect();"
                   "return r.left >= 0 && r.right <= innerWidth && document.documentElement.scrollWidth <= innerWidth"),
              "and it fits")


agent("PUT", "/v1/kv/secret/a", "hidden value")
agent("PUT", "/v1/kv/app/one", "first")
reader = limited()
b = Browser()
try:
    nothing()
    refused()
    manager()
    another(reader)
    wrong()
    forgotten()
    phone()
finally:
    b.quit()
