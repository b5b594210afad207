"""extending.py PAGE TREE: makes the edits that the C blocks of PAGE describe in TREE.

The sentence before each block must have one of the forms in INSTRUCTION.
"""
import re
import sys
from pathlib import Path

INSTRUCTION = re.compile(
    r".*(?:In `(?P<edit>\S+)`, add (?P<side>after|before) the line with `(?P<anchor>[^`]+)`"
    r"|(?:Append to|Create) `(?P<append>\S+)`):$")

page, tree = Path(sys.argv[1]), Path(sys.argv[2])
blocks = re.findall(r"(.*?)^```c\n(.*?)^```\n", page.read_text(), re.S | re.M)
assert blocks, "the page has no C blocks"
for prose, code in blocks:
    step = INSTRUCTION.match(" ".join(prose.split()))
    assert step, f"no instruction precedes this block:\n{code}"
    if step["append"]:
        with open(tree / step["append"], "a") as file:
            file.write(code)
        continue
    path = tree / step["edit"]
    lines = path.read_text().splitlines(keepends=True)
    found = [i for i, line in enumerate(lines) if step["anchor"] in line]
    assert len(found) == 1, f"{step['edit']} has {len(found)} lines with {step['anchor']}"
    lines.insert(found[0] + (step["side"] == "after"), code)
    path.write_text("".join(lines))
