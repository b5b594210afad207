"""
Comparisons for tests/net/migration/newer-state.  Each exits with a message if it fails.

usage: newer_state.py answers RECORDING | records ORIGINAL SAVED TYPE...
       | addresses ORIGINAL SAVED | entries ORIGINAL SAVED
"""
import io
import json
import sys
import tarfile

from model_wire import Client, unpack

# disco does not serve chains with routers, splitters or resolvers.
MESH = ("/v1/discovery-chain/",)
# A list may have more rows than Consul 1.10.4 shows, such as built-in policies.
# Versions differ in whether it has secrets.
LISTS = ("/v1/acl/policies", "/v1/acl/tokens")
CONFIG_ENTRY, VIRTUAL_ADDRESS = 22, 32


def without_zeros(v):
    """Versions differ in which empty fields they show."""
    if isinstance(v, list):
        return [without_zeros(x) for x in v]
    if isinstance(v, dict):
        return {k: x for k, x in ((k, without_zeros(x)) for k, x in v.items()) if x}
    return v


def without_secrets(rows):
    return [{k: x for k, x in row.items() if k != "SecretID"} for row in rows]


def without_virtual_addresses(rows):
    """Consul 1.10 has none, but disco assigns them because a sidecar is transparent."""
    for row in rows if isinstance(rows, list) else []:
        if not isinstance(row, dict):
            continue
        service = row["Service"] if isinstance(row.get("Service"), dict) else row
        for key in "TaggedAddresses", "ServiceTaggedAddresses":
            if (service.get(key) or {}).pop("consul-virtual", None):
                service["ModifyIndex"] = service["CreateIndex"]
    return rows


def answers(recording):
    client = Client("127.0.0.1")
    with open(recording) as f:
        wanted = [a for a in map(json.loads, f) if not a["path"].startswith(MESH)]
    assert wanted
    for a in wanted:
        got = client.http(a["request_headers"].get("X-Consul-Token"), "GET", a["path"])
        want = without_zeros(json.loads(a["body"]))
        have = without_zeros(without_virtual_addresses(got.body))
        if a["path"] in LISTS:
            want, have = without_secrets(want), without_secrets(have or [])
        same = all(row in have for row in want) if a["path"] in LISTS else want == have
        if got.error or not same:
            sys.exit(f"{a['path']}: {got.error} {have}, not {want}")


def read_records(path):
    """Returns the type and the bytes of each record."""
    with tarfile.open(path) as archive:
        state = archive.extractfile("state.bin").read()
    f, found = io.BytesIO(state), []
    unpack(f)
    while kind := f.read(1):
        start = f.tell()
        unpack(f)
        found.append((kind[0], state[start:f.tell()]))
    return found


def records(original, saved, *types):
    """These records are unchanged, and on the same side of the first node."""
    def selected(path):
        found = read_records(path)
        first = [t for t, _ in found].index(0)
        return sorted((t, i < first, body) for i, (t, body) in enumerate(found) if str(t) in types)

    want = selected(original)
    assert {str(t) for t, _, _ in want} == set(types)
    if selected(saved) != want:
        sys.exit(f"the records of types {types} differ")


def addresses(original, saved):
    """Each virtual address has stayed with its service.  disco can have assigned more."""
    def assigned(path):
        found = [unpack(io.BytesIO(body)) for t, body in read_records(path) if t == VIRTUAL_ADDRESS]
        return {(r["Service"]["ServiceName"]["Name"], r["IP"], r["CreateIndex"]) for r in found}

    want, have = assigned(original), assigned(saved)
    if not want or not want <= have:
        sys.exit(f"the addresses are {have}, not {want}")


def entries(original, saved):
    """The configuration entries have the same content."""
    def decoded(path):
        found = {}
        for kind, body in read_records(path):
            if kind == CONFIG_ENTRY:
                f = io.BytesIO(unpack(io.BytesIO(body)).encode("latin-1"))
                kind, entry = unpack(f), unpack(f)["Entry"]
                if isinstance(entry, str):
                    entry = unpack(io.BytesIO(entry.encode("latin-1")))
                if kind == "mesh":          # Versions differ in whether it has these.
                    entry.update(Kind=kind, Name=kind)
                for split in entry.get("Splits") or []:     # Consul's weights are float32.
                    split["Weight"] = round(split["Weight"], 2)
                found[kind, entry.get("Name")] = without_zeros(entry)
        return found

    want, have = decoded(original), decoded(saved)
    assert want
    for key in want.keys() | have.keys():
        if want.get(key) != have.get(key):
            sys.exit(f"{key}: {have.get(key)}, not {want.get(key)}")


{f.__name__: f for f in (answers, records, addresses, entries)}[sys.argv[1]](*sys.argv[2:])
