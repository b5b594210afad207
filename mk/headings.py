"""The anchors of Markdown headings, for mk/doc-links and mk/html."""
import re


def new_anchor(title: str, used: set[str]) -> str:
    """Return the anchor that GitHub gives a page's next heading, and add it to `used`."""
    anchor = base = re.sub(r"[^\w\- ]", "", title.lower()).replace(" ", "-")
    number = 0
    while anchor in used:
        number += 1
        anchor = f"{base}-{number}"
    used.add(anchor)
    return anchor
