"""
Watches the web page of 127.0.0.1:8500 in Chromium while tests/interop/page-alone
takes the only server away, then a client, and brings both back.  Prints "ok WHAT"
and "no WHAT" lines, for which that waits.
"""
import sys

sys.path.append("tests")
import told
from chromium import Browser


def within(what, fn):
    told.within(what, fn, lambda: "the page: %r" % b.js("return document.body.innerText")[:900])


def line():
    return b.js("const p = document.getElementById('alone'); return p.hidden ? '' : p.innerText")


def rows():
    """Of the table that is shown: the first cell, and the whole text."""
    return {r[0]: r[1] for r in b.js(
        "return [...document.querySelectorAll('main tbody tr')].map(r => [r.cells[0].innerText, r.innerText])")}


def has(name, text):
    return text in rows().get(name, "")


b = Browser()
try:
    b.go("/ui/#/nodes")
    b.js("window.mark = 1")
    within("with a server all pass", lambda: line() == "" and all(has("node%d" % n, "passing") for n in (1, 2, 3)))

    within("without one a line says so, and since when", lambda: "has had no leader since " in line() and "node1" in line())
    within("a server that died has failed", lambda: has("node1", "failing") and has("node3", "passing"))
    within("and so has a client", lambda: has("node3", "failing") and has("node2", "passing"))
    b.go("/ui/#/now")
    within("the first view sums it up", lambda: "1 service and 2 nodes are failing" in b.text() and has("web", "1 of 2 failing"))
    b.go("/ui/#/services")
    within("its service has an instance that fails", lambda: has("web", "failing") and has("own", "passing"))

    within("with the server back there is no line", lambda: line() == "")
    within("and all pass again", lambda: has("web", "passing") and has("consul", "passing"))
    told.told(b.js("return window.mark") == 1, "without being loaded again")
finally:
    b.quit()
