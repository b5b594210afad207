"""The comparison of two responses for interop/differential-cluster.

It first masks what differs between any two clusters, such as generated IDs, indexes and times.
"""
import collections
import json
import re

from compare import UUID, show

Response = collections.namedtuple("Response", "status headers text")

HEADERS = ("Age", "Content-Type", "Location", "X-Cache", "X-Consul-Contenthash",
           "X-Consul-Effective-Consistency", "X-Consul-Index", "X-Consul-Knownleader",
           "X-Consul-Lastcontact", "X-Consul-Reason")
VARYING_HEADERS = ("Age", "X-Consul-Contenthash", "X-Consul-Index", "X-Consul-Lastcontact")
# Only the presence of a value counts for these fields.
VARYING_FIELDS = re.compile(
    r"Index$|Time$|^(LastSuccess|IntermediateCerts|Hash|ContentHash|LastContact|LastTerm|"
    r"StableSince|Coord|(Not|Valid)(Before|After)|SerialNumber|(Cert|PrivateKey)PEM|RootCert|"
    r"SigningKeyID|ActiveRootID|(Created|Updated)At)$")
# These routes describe the program or a measurement, so their bodies are not compared.
OPAQUE = re.compile(r"agent/(self|host|metrics)|GET coordinate/")
ORDERED = re.compile(r"kv/|txn|intentions/match|catalog/(nodes|service/)| health/service/")
# Clients look for these phrases in errors.
PHRASES = re.compile("Permission denied|ACL not found|No path to datacenter|invalid session")
# The UUIDs that the test chooses begin with this.
CHOSEN = "f1f1f1f1"
ABSENT = "<absent>"


def masked_headers(response):
    found = {name: response.getheader(name) for name in HEADERS}
    for name in VARYING_HEADERS:
        if found[name] and (name, found[name]) != ("X-Consul-Index", "0"):
            found[name] = "<set>"
    return found


def masked_text(text):
    text = UUID.sub(lambda m: m[0] if m[0].startswith(CHOSEN) else "<id>", text)
    return re.sub(r"([0-9a-f]{2}:){8,}[0-9a-f]{2}", "<id>", text)


def masked(value, ordered, key=""):
    if VARYING_FIELDS.search(key) and key != "LockIndex":
        return key == "LastContact" or bool(value)
    if isinstance(value, dict):
        return {k: masked(v, ordered, k) for k, v in value.items()}
    if isinstance(value, list):
        items = [masked(item, ordered) for item in value]
        return items if ordered else sorted(items, key=label)
    return value


def label(row):
    """Returns the fields that identify an element of a list."""
    if not isinstance(row, dict):
        return str(row)
    keys = "CheckID Name Node AccessorID AuthMethod ID ServiceID Service WAN".split()
    return "/".join(label(row[key]) for key in keys if key in row)


def walk(theirs, ours, path):
    if isinstance(theirs, dict) and isinstance(ours, dict):
        for key in sorted({*theirs, *ours}):
            yield from walk(theirs.get(key, ABSENT), ours.get(key, ABSENT), f"{path}.{key}")
    elif isinstance(theirs, list) and isinstance(ours, list) and len(theirs) == len(ours):
        for pair in zip(theirs, ours):
            yield from walk(*pair, path + "[]")
    elif isinstance(theirs, list) and isinstance(ours, list):
        a, b = (collections.Counter(map(label, rows)) for rows in (theirs, ours))
        yield path + " (extra rows)", list(a - b), list(b - a)
    elif theirs != ours:
        yield path, theirs, ours


def body_differences(route, theirs, ours):
    texts = masked_text(theirs.text), masked_text(ours.text)
    if texts[0] == texts[1] or (theirs.status == 200 and OPAQUE.search(route)):
        return []
    try:
        return walk(*(masked(json.loads(text), ORDERED.search(route)) for text in texts), "body")
    except ValueError:
        a, b = (set(PHRASES.findall(text)) for text in texts)
        return [("wording" if theirs.status >= 400 and a == b else "text", *texts)]


def differences(route, theirs, ours):
    """Returns one line for each difference between Consul's response and disco's."""
    if theirs.status != ours.status:
        return [f"status: Consul {theirs.status}, disco {ours.status}: "
                f"{show(theirs.text)}, {show(ours.text)}"]
    found = [*walk(theirs.headers, ours.headers, "headers"), *body_differences(route, theirs, ours)]
    return [f"{where}: Consul {show(a)}, disco {show(b)}" for where, a, b in found]
