"""
Records an agent's responses for tests/net/http/previous-responses, with one line for each value.
Of a value that differs between two runs of one build, only the type is recorded.
"""
import json
import re
import sys

from inventory_data import load, request
from inventory_table import rows_of

# These never end, depend on the moment, or describe the program and the machine.
SKIPPED = re.compile("agent/(monitor|metrics|host|version)|snapshot|coordinate/")
VOLATILE = re.compile("""
    Index$|Time$|At$|Hash$|PEM$|Serial|KeyID|^Not(Before|After)$|^Valid|^RootCert$|^PrivateKey$|
    ^JWTValidation|^StableSince$|^Last(Term|Contact)$|^Vec$|^Error$|^Adjustment$|^Height$|
    ^(Active)?RootID$|^(build|disco|disco_cluster|[Rr]evision)$""", re.X)
RANDOM = re.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|([0-9a-f]{2}:){19,}[0-9a-f]{2}|"
                    "-----BEGIN.*-----")
# Regular expressions for the lines that may differ.  NEWS must list each of these changes.
CORRECTED = [r".*Tags\.disco_deny "]
# What to ask for, where a route takes a name.
NAMES = {"kv/": "k", "query/": "q/explain", "config/": "service-defaults/web",
         "health/state/": "any", "acl/policy/name/": "p", "acl/role/name/": "r"}


def lines_of(name, value):
    """The elements of a list are sorted, because many are in the order of random IDs."""
    name = RANDOM.sub("ID", name)
    if isinstance(value, dict) and value:
        return [line for key, v in value.items() for line in
                ([f"{name}.{key} {type(v).__name__.replace('float', 'int')}"]
                 if VOLATILE.search(key) or ".Stats." in name else lines_of(f"{name}.{key}", v))]
    if isinstance(value, list) and value:
        return sum(sorted(lines_of(name + "[]", item) for item in value), [])
    return [name + " " + RANDOM.sub("ID", json.dumps(value))]


def paths():
    for row in rows_of("route"):
        if "GET" in row.section and not row.name.endswith("/"):
            yield row.name
        elif "GET" in row.section:
            yield row.name + NAMES.get(row.name, "far" if "node" in row.name else "web")
    yield from (row.section[1] for row in rows_of("field"))
    yield from (row.name.split("@")[1] for row in rows_of("header"))
    yield from (row.name for row in rows_of("parameter") if re.match(r"[a-z][^?]*\?", row.name))


def record(path):
    r = request("GET", path)
    return [f"{path} status {r.status}", f"{path} headers {sorted(r.headers)}",
            *lines_of(f"{path} {'text' if isinstance(r.value, str) else 'json'} ", r.value)]


load()
with open(sys.argv[1], "w") as f:
    for path in dict.fromkeys(p for p in paths() if not SKIPPED.match(p)):
        f.writelines(line + "\n" for line in record(path)
                     if not any(re.match(corrected, line) for corrected in CORRECTED))
