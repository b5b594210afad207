"""Gives the trials of tests/interop/spellings to both products, and compares the results.

    spellings.py FOLDER SEED [PART...]

FOLDER has the links Consul/consul and disco/consul.  The seed "all" selects every trial.
"""
import collections
import random
import sys
from concurrent.futures import ThreadPoolExecutor
from fnmatch import fnmatchcase

from spellings_parts import CRASHED, PARTS, effect_part
from spellings_product import Product
from told import told

DIFFERENCES = "tests/interop/spellings.differences"
# The first comment of that file describes the columns.
Difference = collections.namedtuple("Difference", "kind part type spelling place")
# columns: the patterns of each column.
Known = collections.namedtuple("Known", "line columns")


def read_known():
    known = []
    with open(DIFFERENCES, encoding="utf-8") as f:
        for number, line in enumerate(f, 1):
            if line.strip() and not line.startswith("#"):
                *columns, reason = line.rstrip().split(" | ")
                if len(columns) != len(Difference._fields) or not reason.endswith("."):
                    sys.exit(f"{DIFFERENCES}:{number}: expected five columns and a sentence")
                known.append(Known(number, [c.split("; ") for c in columns]))
    return known


def explains(known, difference):
    return all(any(text == pattern or fnmatchcase(text, pattern) for pattern in patterns)
               for text, patterns in zip(difference, known.columns))


def draw(part, seed):
    """Returns some of the part's variants, and their unchanged samples."""
    if seed == "all":
        return part.trials
    variants = [i for i, t in enumerate(part.trials) if t.change]
    chosen = set(random.Random(f"{seed} {part.name}").sample(
        variants, min(part.drawn, len(variants))))
    samples = {part.trials[i].sample for i in chosen}
    return [t for i, t in enumerate(part.trials)
            if i in chosen or (not t.change and t.sample in samples)]


def results(product, part, some):
    try:
        return list(part.run(product, some))
    finally:
        product.stop()


def unequal(a, b):
    """Returns {path: description} for the fields in which two accepted results differ."""
    return {k: f"{k} is {a.value.get(k)!r} in Consul and {b.value.get(k)!r} in disco"
            for k in sorted({*a.value, *b.value}) if a.value.get(k) != b.value.get(k)}


def last_name(path):
    """A variant can move an object, so a field is recognized by its own name."""
    name = path.rsplit(".", 1)[-1]
    return path if name.isdigit() else name


def place_of(t):
    """Joins the sample's name and the path, unless the path begins with that name."""
    path = "".join(f"{step}." for step in t.change.path)
    return (path if path.startswith(t.sample + ".") else f"{t.sample}.{path}")[:-1]


def differences(part, rows):
    """Yields each Difference with a description.  A row has a trial and both results."""
    always = collections.defaultdict(set)   # the fields that differ for an unchanged sample
    for t, a, b in rows:
        if t.change is None and a.accepted and b.accepted:
            for path, text in unequal(a, b).items():
                always[t.sample].add(last_name(path))
                yield Difference("field", part.name, "-", "-", t.sample + path), text
        elif t.change is None:
            yield Difference("bad sample", part.name, "-", "-", t.sample), (a, b)
    for t, a, b in (row for row in rows if row[0].change):
        place = place_of(t)
        found = Difference("", part.name, f"{t.syntax} {t.change.type}", t.change.name, place)
        if b == CRASHED:
            yield found._replace(kind="crash"), t.text
        elif a.accepted != b.accepted:
            yield (found._replace(kind="stricter" if a.accepted else "laxer"),
                   b.value if a.accepted else a.value)
        elif a.accepted:
            for path, text in unequal(a, b).items():
                if last_name(path) not in always[t.sample]:
                    yield found._replace(kind="effect", place=f"{place} {path}"), text


def compare(products, part, seed, known, used):
    """Reports one part, and returns the trials that both products accept."""
    some = draw(part, seed)
    with ThreadPoolExecutor(len(products)) as pool:
        rows = list(zip(some, *pool.map(lambda p: results(p, part, some), products), strict=True))
    new = 0
    for difference, text in differences(part, rows):
        lines = {k.line for k in known if explains(k, difference)}
        used |= lines
        if not lines:
            new += 1
            print("new:", *difference, " ".join(str(text).split())[:300], sep=" | ")
    told(new == 0, f"{part.name}: each difference in {len(some)} trials has a reason", new)
    return [t for t, a, b in rows if a.accepted and b.accepted]


def main(folder, seed, *names):
    products = Product(folder + "/Consul", "127.0.0.2"), Product(folder + "/disco", "127.0.0.3")
    known, used = read_known(), set()
    for part in PARTS:
        if part.name in names or not names:
            accepted = compare(products, part, seed, known, used)
            if part.name == "agent" and seed == "all":
                compare(products, effect_part(accepted), seed, known, used)
    if seed == "all" and not names:
        unused = [k.line for k in known if k.line not in used]
        told(not unused, f"each line of {DIFFERENCES} is needed", unused)


if __name__ == "__main__":
    main(*sys.argv[1:])
