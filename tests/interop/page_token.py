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
    for view, plural in ("kv", "keys"), ("services", "services"), ("nodes", "nodes"):
        b.go("/ui/#/" + view)
        within("hidden %s are not reported as missing" % plural, lambda:
               "No %s are visible" % plural in b.text() and "not entered a token" in b.text())
    b.js("document.querySelector('.empty button').click()")
    within("an empty list offers to enter a token", asks)
    told.told("acl token create" in b.js("return document.getElementById('login').innerText"), "and says how to get one")


def refused():
    b.go("/ui/#/kv/secret/a")
    b.reload()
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
    told.told("permission" not in b.text(), "a complete list has no warning", b.text())
    b.go("/ui/#/kv")
    within("a partial list has one", lambda: "1 key. Your token does not have" in b.text())
    b.go("/ui/#/kv/secret/")
    within("a hidden folder is not called empty", lambda:
           "No keys are visible" in b.text() and "permission to read all keys" in b.text())
    b.go("/ui/#/kv/app/none/")
    within("an empty one is", lambda: "No keys\n" in b.text())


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


def kept():
    def stored():
        return b.js("return [Object.values(sessionStorage), localStorage.length, document.cookie]")

    def keep():
        b.js("document.getElementById('keep').click()")

    b.go("/ui/#/kv/secret/")
    keep()
    by_keyboard(MANAGER)
    told.told(stored() == [[MANAGER], 0, ""], "on request, only the tab stores the token", stored())
    b.reload()
    within("and uses it after a reload", lambda: "1 key" in b.text() and "Master" in button())
    keep()
    by_keyboard(reader)
    told.told(stored()[0] == [], "a token that is not kept removes the stored one", stored())
    keep()
    by_keyboard(MANAGER)
    b.js("document.getElementById('forget').click()")
    told.told(stored()[0] == [], "so does clearing the token", stored())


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
    kept()
    phone()
finally:
    b.quit()
