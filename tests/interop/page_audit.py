"""
What every view of the web UI must satisfy: structure, contrast and width.
"""
import told

# What users of a screen reader or a keyboard need.
OUTLINE = """
const wrong = [];
if (document.querySelectorAll("h1").length !== 1) wrong.push("h1");
if (document.documentElement.lang === "") wrong.push("lang");
for (const t of document.querySelectorAll("table")) {
  if (t.caption === null || t.caption.textContent.trim() === "") wrong.push("caption");
  for (const h of t.querySelectorAll("th")) if (!h.scope) wrong.push("scope");
}
for (const f of document.querySelectorAll("input, select, textarea"))
  if (f.labels.length === 0 || f.labels[0].textContent.trim() === "")
    wrong.push("label of " + f.id);
for (const e of document.querySelectorAll("a, button, summary"))
  if (e.innerText.trim() === "" && e.offsetParent !== null) wrong.push("name of " + e.outerHTML);
for (const t of document.querySelectorAll(".tag")) {
  const text = document.createRange();
  text.selectNodeContents(t);
  if (new Set([...text.getClientRects()].map(r => r.top)).size > 1)
    wrong.push("broken tag " + t.innerText);
}
for (const s of document.querySelectorAll("svg"))
  if (s.getAttribute("role") !== "img" || !s.getAttribute("aria-label"))
    wrong.push("name of a drawing");
const ids = [...document.querySelectorAll("[id]")].map(e => e.id);
if (new Set(ids).size !== ids.length) wrong.push("ids");
return wrong;
"""
# WCAG 2: the contrast with what is behind it is 4.5 or more for every text, those of
# page.css among them, and 3 for the edge of a field and for what is drawn.
CONTRAST = """
function parts(c) { return c.match(/[0-9.]+/g).map(Number); }
function light([r, g, b]) {
  const f = v => (v /= 255) <= .03928 ? v / 12.92 : ((v + .055) / 1.055) ** 2.4;
  return .2126 * f(r) + .7152 * f(g) + .0722 * f(b);
}
function behind(e) {
  for (; e !== null; e = e.parentElement) {
    const c = parts(getComputedStyle(e).backgroundColor);
    if (c.length === 3 || c[3] === 1) return c;
  }
  return [255, 255, 255];
}
const wrong = new Set();
function see(e, what, colour, at, least) {
  const [a, b] = [light(parts(colour)), light(behind(at))].sort((x, y) => y - x);
  if ((a + .05) / (b + .05) < least)
    wrong.add(what + " of " + e.tagName + "." + e.getAttribute("class"));
}
for (const e of document.querySelectorAll("body *")) {
  const style = getComputedStyle(e), before = getComputedStyle(e, "::before");
  const drawn = e instanceof SVGElement;
  if ([...e.childNodes].some(n => n.nodeType === 3 && n.data.trim() !== ""))
    see(e, "text", drawn ? style.fill : style.color, e, 4.5);
  if (before.content !== "none") see(e, "label", before.color, e, 4.5);
  if (e.matches("input, select, textarea, button"))
    see(e, "edge", style.borderTopColor, e.parentElement, 3);
  if (e.matches("path"))
    see(e, "colour", style.fill === "none" ? style.stroke : style.fill, e, 3);
}
return [...wrong];
"""
FITS = """
return document.documentElement.scrollWidth <= innerWidth &&
  [...document.querySelectorAll("main, dialog[open]")].every(e => e.scrollWidth <= e.clientWidth);
"""


def audit(browser, view):
    """Checks the view that the browser shows, and leaves the window 1200 pixels wide."""
    wrong = browser.js(OUTLINE)
    told.told(wrong == [], "%s can be read aloud" % view, wrong)
    for width, height in (360, 740), (400, 800), (1200, 900):
        browser.size(width, height)
        told.told(browser.js(FITS), "%s fits into %d pixels" % (view, width))
        for scheme in ("light", "dark") if width != 360 else ():
            browser.scheme(scheme)
            wrong = browser.js(CONTRAST)
            told.told(wrong == [], "%s: contrast, %s, %d pixels" % (view, scheme, width), wrong)
