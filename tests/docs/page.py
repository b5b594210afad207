"""Parser for the console blocks of a page, and comparison of their output.

    page.py split PAGE DIRECTORY   writes the steps of the page as files
    page.py typed FILE DIRECTORY   prints one of these files with real values
    page.py match STEP DIRECTORY   compares DIRECTORY/output with the page
    page.py coverage               checks that every page has its test
    page.py collisions PAGE...     checks that no page replaces another's file

tests/docs/README describes the conventions.  tests/docs/lib.sh is the caller.
"""

import json
import re
import shlex
import sys
from dataclasses import dataclass, field
from pathlib import Path

PROMPT = re.compile(r"([a-z][a-z0-9-]*)([#$]) (.*)")
HEREDOC = re.compile(r"(?<!<)<<-?\s*['\"]?(\w+)")
DIRECTIVE = re.compile(r"<!-- (file|also on|tested by):? (.*) -->")
REPEAT = re.compile(r"<!-- repeat (.*) -->")
SHELLS = ("sh", "bash", "shell")

# What a page may repeat: every program in the command line must match this.
READ_ONLY = (
    r"(podman exec \S+ |nomad alloc exec .*? -job \S+ )?("
    r"dig|getent|journalctl|grep|head|tail|awk|jq|promtool query"
    r"|curl(?!.* (-[a-zA-Z]*[XdTF]|--data|--json|--request|--upload|--form))"
    r"|(discoctl|consul) (members|status|why|doctor|checks|catalog|kv get"
    r"|operator raft list-peers|operator autopilot state|keyring -list"
    r"|tls list|secure$))( .*)?")
# The paragraph above a repeated command tells the reader to wait, or how long.
WAITING = r"(?i)\b(wait|seconds|minute|moment)"

# Values that a later command may repeat: tickets, UUIDs, keys and hashes.
IDENTIFIERS = [
    r"disco1-[\w.+/=-]+",
    r"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}",
    r"[A-Za-z0-9+/]{43}=|[A-Za-z0-9+/]{22}==",
    r"(?:[0-9a-fA-F]{2}:){7,}[0-9a-fA-F]{2}",
    r"\b[0-9a-f]{8,}\b(?![.-]\w)",
]
# Dates, times of day, durations and sizes.
MEASUREMENTS = [
    r"\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d(?::\d\d(?:\.\d+)?)?"
    r"(?:Z| ?[+-]\d\d:?\d\d)?(?: UTC)?)?",
    r"\b\d\d:\d\d:\d\d(?:\.\d+)?",
    r"(?<![\w.])(?:\d+(?:\.\d+)?(?:ns|µs|us|ms|s|m|h|d))+\b",
    r"(?<![\w.])\d+(?:\.\d+)? ?(?:[kKMG]i?B|ms|s|min|seconds?|minutes?)\b",
]


class PageError(Exception):
    """A page that breaks the conventions."""


@dataclass
class Step:
    """One command (kind # or $), or one file to write (kind file)."""

    line: int
    section: str
    host: str
    kind: str
    text: str
    shown: list[str] = field(default_factory=list)
    repeated: bool = False


def is_complete(command: str) -> bool:
    """Return whether the shell would run this without reading on."""
    lines = command.split("\n")
    heredoc = HEREDOC.search(command)
    if heredoc:
        return heredoc[1] in lines[1:]
    return not lines[-1].endswith(("\\", "|", "&&"))


def commands(body: list[str], first: int, section: str) -> list[Step]:
    """Return the commands of a console block that begins at line first."""
    steps: list[Step] = []
    for number, line in enumerate(body, first):
        prompt = PROMPT.fullmatch(line)
        if steps and not is_complete(steps[-1].text):
            steps[-1].text += "\n" + line
        elif prompt:
            steps.append(Step(number, section, *prompt.groups()))
        elif steps:
            steps[-1].shown.append(line)
        else:
            raise PageError(f'{number}: expected a prompt such as "node1# "')
    if not steps or not is_complete(steps[-1].text):
        raise PageError(f"{first}: the block has no complete command")
    return steps


def block_steps(language: str, body: list[str], first: int, section: str,
                directive: str, words: list[str]) -> list[Step]:
    """Return the steps of a fenced block, given the comment above it."""
    if directive == "file":
        return [Step(first, section, host, "file", words[-1], body)
                for host in words[:-1]]
    if directive == "tested by":
        if not Path(words[0]).exists():
            raise PageError(f"{first}: {words[0]} does not exist")
        return []
    if language == "console":
        steps = commands(body, first, section)
        return steps + [Step(s.line, section, host, s.kind, s.text, s.shown)
                        for host in words for s in steps]
    if language in SHELLS or any(map(PROMPT.fullmatch, body)) or (
            not language and body and body[0].startswith(("# ", "$ "))):
        raise PageError(f"{first}: no test runs these commands; "
                        "make the block a console block")
    return []


def only_reads(command: str) -> bool:
    """Return whether the command is a pipeline of programs that only read."""
    words = shlex.shlex(command, posix=True, punctuation_chars=True)
    words.whitespace_split = True
    programs: list[list[str]] = [[]]
    for word in words:
        if word == "|":
            programs.append([])
        elif set(word) <= set(words.punctuation_chars):
            return False
        else:
            programs[-1].append(word)
    return not re.search(r"\n|`|\$\(", command) and all(
        re.fullmatch(READ_ONLY, " ".join(p)) for p in programs)


def mark_repeated(steps: list[Step], text: str, prose: str, line: int) -> None:
    """Mark the commands that contain the text of a "repeat" comment."""
    marked = [step for step in steps if text in step.text]
    if not marked:
        raise PageError(f'{line}: no command in the block contains "{text}"')
    if not re.search(WAITING, prose):
        raise PageError(f"{line}: the paragraph above a repeated command "
                        "must tell the reader to wait")
    for step in marked:
        if not only_reads(step.text):
            raise PageError(f"{step.line}: only a command that is known to "
                            "be a read may be repeated")
        step.repeated = True


def parse(page: Path) -> list[Step]:
    """Return the steps of a page in their order."""
    steps: list[Step] = []
    section, prose, directive, words, repeats = "", "", "", [], []
    lines = enumerate(page.read_text().splitlines(), 1)
    for number, line in lines:
        text = line.strip()
        if comment := DIRECTIVE.fullmatch(text):
            directive, words = comment[1], comment[2].split()
        elif comment := REPEAT.fullmatch(text):
            repeats += comment[1].split(", ")
        elif text.startswith("```"):
            indent, body = line.index("`"), []
            for _, inner in lines:
                if inner.strip() == "```":
                    break
                body.append(inner[indent:])
            block = block_steps(text[3:], body, number + 1, section,
                                directive, words)
            if block and re.search(r"\bprovider=", "\n".join(body)):
                raise PageError(f"{number}: a test must not run a cloud query")
            for repeat in repeats:
                mark_repeated(block, repeat, prose, number)
            steps += block
            prose, directive, words, repeats = "", "", [], []
        elif (directive or repeats) and text:
            raise PageError(f"{number}: expected a block after the comment")
        elif line.startswith("#"):
            section, prose = line.lstrip("# "), ""
        elif text:
            prose = text
    return steps


def split(page: Path, work: Path) -> None:
    """Write N.command and N.shown for each step, and the index "steps".

    The empty file N.repeated marks a step that may be repeated, and N.values
    one that may need real values in place of the shown ones.
    """
    index = ""
    for n, step in enumerate(parse(page)):
        (work / f"{n}.command").write_text(step.text)
        (work / f"{n}.shown").write_text(
            "".join(line + "\n" for line in step.shown))
        if step.repeated:
            (work / f"{n}.repeated").touch()
        if re.search("|".join(IDENTIFIERS), step.text) or step.kind == "file":
            (work / f"{n}.values").touch()
        index += f"{n} {step.line} {step.host} {step.kind} {step.section}\n"
    (work / "steps").write_text(index)
    (work / "values").write_text("{}")
    (work / "varies").write_text("")


def squeezed(text: str) -> list[str]:
    """Return the lines that are not blank, with single spaces."""
    return [" ".join(s.split()) for s in text.splitlines() if s.strip()]


def line_pattern(shown: str, varies: list[str]) -> tuple[str, list[str]]:
    """Return a regular expression for a line, and the identifiers in it."""
    shapes = varies + IDENTIFIERS + MEASUREMENTS + [r" ?\.\.\. ?"]
    finder = "|".join(f"(?P<s{i}>{shape})" for i, shape in enumerate(shapes))
    pattern, end, identifiers = "", 0, []
    for found in re.finditer(finder, shown):
        shape = shapes[int(str(found.lastgroup)[1:])]
        pattern += re.escape(shown[end:found.start()])
        end = found.end()
        if shape is shapes[-1]:
            pattern += ".*"
        elif shape in IDENTIFIERS:
            pattern += f"(?P<v{len(identifiers)}>{shape})"
            identifiers.append(found[0])
        else:
            pattern += f"(?:{shape})"
    return pattern + re.escape(shown[end:]), identifiers


def match_lines(shown: list[str], real: list[str], varies: list[str],
                ordered: bool) -> dict[str, str] | None:
    """Return the real value of each shown identifier, or None on mismatch."""
    if not shown:
        return None if real else {}
    if shown[0] == "...":
        for skip in range(len(real) + 1):
            values = match_lines(shown[1:], real[skip:], varies, ordered)
            if values is not None:
                return values
        return None
    pattern, identifiers = line_pattern(shown[0], varies)
    for i, line in enumerate(real[:1] if ordered else real):
        found = re.fullmatch(pattern, line)
        if not found:
            continue
        values = match_lines(shown[1:], real[:i] + real[i + 1:], varies,
                             ordered)
        if values is not None:
            return values | {name: found[f"v{n}"]
                             for n, name in enumerate(identifiers)}
    return None


def match(step: str, work: Path, ordered: bool) -> bool:
    """Compare the last output with the page, and record its identifiers."""
    shown = squeezed((work / f"{step}.shown").read_text())
    if not ordered:
        shown.sort(key=lambda line: line == "...")
    values = match_lines(
        shown, squeezed((work / "output").read_text(errors="replace")),
        (work / "varies").read_text().splitlines(), ordered)
    if values is None:
        return False
    known = json.loads((work / "values").read_text())
    (work / "values").write_text(json.dumps(known | values))
    return True


def typed(name: str, work: Path) -> str:
    """Return a file of a step with real values in place of the shown ones."""
    known = json.loads((work / "values").read_text())
    return re.sub("|".join(IDENTIFIERS), lambda m: known.get(m[0], m[0]),
                  (work / name).read_text())


def coverage() -> list[str]:
    """Return a complaint for each page whose commands no test runs."""
    tests = "".join(path.read_text() for path in Path("tests/docs").iterdir()
                    if path.is_file() and path.stat().st_mode & 0o100)
    tested = re.findall(r"^page (\S+)", tests, re.MULTILINE)
    complaints = []
    for page in [Path("README.md"), *sorted(Path("docs").rglob("*.md"))]:
        required = (page.parent.name == "guides"
                    or page.name in ("README.md", "tutorial.md"))
        if not required and "```console" not in page.read_text():
            continue
        try:
            if (parse(page) or required) and str(page) not in tested:
                complaints.append(f"{page}: no test in tests/docs runs it")
        except PageError as error:
            complaints.append(f"{page}:{error}")
    return complaints


def written_files(step: Step) -> dict[str, bool]:
    """Return the absolute paths that a step writes, and if it replaces each."""
    if step.kind == "file":
        return {step.text: True}
    # The lines after the first are the text of a here-document.
    line = re.sub(r"(?:\\|(?<=\|)|(?<=&&))\n", " ", step.text).split("\n")[0]
    lexer = shlex.shlex(line, posix=True, punctuation_chars=True)
    lexer.whitespace_split = True
    written: dict[str, bool] = {}
    programs: list[list[str]] = [[]]
    for word in lexer:
        if re.fullmatch(r"&?[<>]+&?", word):
            target = next(lexer, "")
            if ">" in word:
                written[target] = ">>" not in word
        elif word in ("|", "||", "&&", ";", "&"):
            programs.append([])
        else:
            programs[-1].append(word)
    for name, *args in filter(None, programs):
        if name in ("install", "cp", "mv", "ln") and "-d" not in args:
            written[args[-1]] = True
        elif name == "tee":
            written |= dict.fromkeys(args, "-a" not in args)
        elif name == "curl" and "-o" in args:
            written[args[args.index("-o") + 1]] = True
    return {path: replaces for path, replaces in written.items()
            if re.fullmatch(r"/(?!dev/).*[^/]", path)}


def collisions(pages: list[Path]) -> list[str]:
    """Return a complaint for each file that a page replaces and another writes.

    The hosts do not matter, because a reader may follow both on one host.
    """
    writes = [(path, page, step.line, replaces)
              for page in pages for step in parse(page)
              for path, replaces in written_files(step).items()]
    return sorted({f"{page}:{line}: replaces {path}, which {other}:{at} writes"
                   for path, page, line, replaces in writes if replaces
                   for same, other, at, _ in writes
                   if same == path and other != page})


def main(action: str, *args: str) -> int | str:
    """Run one action and return the exit status or an error message."""
    if action == "coverage":
        return "\n".join(coverage()) or 0
    if action == "collisions":
        return "\n".join(collisions([Path(page) for page in args])) or 0
    name, work = args[0], Path(args[1])
    if action == "split":
        try:
            split(Path(name), work)
        except PageError as error:
            return f"{name}:{error}"
    elif action == "typed":
        sys.stdout.write(typed(name, work))
    elif not match(name, work, ordered="unordered" not in args[2:]):
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
