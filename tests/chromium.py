"""
Chromium without a window, by WebDriver: chromedriver's HTTP API on port 9515.
"""
import http.client
import json
import subprocess
import time

import told

BASE = "http://127.0.0.1:8500"
KEYS = {"Tab": "\ue004", "Enter": "\ue007", "Escape": "\ue00c"}
CONTROL = "\ue009"


def call(method, path, body=None, port=9515):
    c = http.client.HTTPConnection("127.0.0.1", port, timeout=told.DEADLINE_S)
    c.request(method, path, None if body is None else json.dumps(body), {"Content-Type": "application/json"})
    r = c.getresponse()
    text = r.read()
    c.close()
    value = json.loads(text) if text else None
    if port != 9515:
        return value
    if r.status != 200:
        raise OSError("%s %s: %s" % (method, path, value["value"]["message"].split("\n")[0]))
    return value["value"]


def network_settled():
    """Chromium aborts its requests when an address of the host changes.

    That happens to a new host when it gets its IPv6 link-local address.
    """
    def ip(*words):
        return subprocess.check_output(["ip", "-oneline", *words], text=True)

    if "state UP" not in ip("link", "show", "eth0"):
        return False
    return not ip("-6", "address", "show", "lo") or bool(ip("-6", "address", "show", "eth0", "-tentative"))


def key_actions(names):
    """A name is one of KEYS, a combination such as "Ctrl+z", or else text to type."""
    actions = []
    for n in names:
        chords = [CONTROL + n[-1]] if n.startswith("Ctrl+") else KEYS.get(n, n)
        for chord in chords:
            actions += [{"type": "keyDown", "value": k} for k in chord]
            actions += [{"type": "keyUp", "value": k} for k in reversed(chord)]
    return [{"type": "key", "id": "k", "actions": actions}]


class Browser:
    def __init__(self, *options, trace=None):
        """trace: categories of events that go into the log "performance"."""
        logs = {"browser": "ALL", **({"performance": "ALL"} if trace else {})}
        deadline = time.monotonic() + told.DEADLINE_S
        while not network_settled():
            if time.monotonic() > deadline:
                raise TimeoutError("eth0 is not ready")
            time.sleep(0.1)
        while True:
            try:
                s = call("POST", "/session", {"capabilities": {"alwaysMatch": {
                    "goog:loggingPrefs": logs,
                    "goog:chromeOptions": {**({"perfLoggingPrefs": {"traceCategories": trace}} if trace else {}), "args": [
                        "--headless=new", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage",
                        "--disable-background-networking", "--window-size=1200,900",
                        *options]}}}})
                break
            except ConnectionRefusedError:
                if time.monotonic() > deadline:
                    raise
                time.sleep(0.1)
        self.at = "/session/" + s["sessionId"]

    def go(self, where, base=BASE):
        call("POST", self.at + "/url", {"url": base + where})

    def reload(self):
        """Returns when the new page has loaded, which location.reload() does not."""
        call("POST", self.at + "/refresh", {})

    def back(self):
        call("POST", self.at + "/back", {})

    def js(self, code, *args):
        return call("POST", self.at + "/execute/sync", {"script": code, "args": list(args)})

    def keys(self, *names):
        call("POST", self.at + "/actions", {"actions": key_actions(names)})

    def size(self, width, height):
        call("POST", self.at + "/window/rect", {"width": width, "height": height})

    def log(self, which="browser"):
        return call("POST", self.at + "/se/log", {"type": which})

    def text(self):
        return self.js("return document.getElementById('main').innerText")

    def scheme(self, name):
        call("POST", self.at + "/goog/cdp/execute", {"cmd": "Emulation.setEmulatedMedia", "params": {
            "features": [{"name": "prefers-color-scheme", "value": name}]}})

    def quit(self):
        call("DELETE", self.at)
