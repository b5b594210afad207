"""Checks the output of mk/html, first as files and then in a browser."""
import re
import sys
from pathlib import Path
from urllib.parse import unquote

from chromium import Browser
from told import told, within

folder = Path(sys.argv[1])
pages = {page: page.read_text() for page in folder.rglob("*.html")}


def broken_links():
    for page, text in pages.items():
        for name, anchor in re.findall(r'(?:href|src)="([^"#:]*)(?:#([^"]*))?"', text):
            target = (page.parent / name).resolve() if name else page
            if not target.exists() or anchor and f'id="{unquote(anchor)}"' not in pages[target]:
                yield f"{page}: {name}#{anchor}"


sources = [s for d in ("man", "docs/guides", "docs/reference") for s in Path(d).iterdir()]
missing = [s for s in sources if folder / (str(s).removesuffix(".md") + ".html") not in pages]
told(not missing, "every guide, reference page and man page is there", missing)
told(not list(broken_links()), "every link works", list(broken_links())[:5])

browser = Browser()
browser.go("/docs/tutorial.html", base=folder.as_uri())
browser.js("document.getElementById('search').focus()")
browser.keys("disco.conf RETRY_JOIN")
within("a search finds a key in a man page", lambda: browser.js(
    "return document.querySelector('#results a')?.href.includes('man/disco.conf.5.html#')"))
browser.js("document.querySelector('#results a').click()")
within("the result leads to that page", lambda: browser.js(
    "return document.title == 'disco.conf(5)' && !!document.querySelector(':target')"))
browser.quit()
