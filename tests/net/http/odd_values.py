"""Seeded changes that leave a request well-formed, but make its values unusual."""
import copy
import json
import os
import random
import re

RANDOM = random.Random(int(os.environ["SEED"]))
SPOILED_SHARE = 0.6


class Literal(str):
    """JSON text that Python would not write."""


class Pairs(list):
    """An object that can repeat a key."""


INTEGERS = [0, 1, -1, 2, -2**31, -2**63, 2**53 + 1] + [
    2**bits - less for bits in (7, 8, 16, 31, 32, 62, 63, 64) for less in (0, 1)]
NUMBERS = list(map(Literal, "1e308 -1e308 1e999 5e-324 -0.0 0.5 1e19 1e154".split()))
DURATIONS = ["", 1, -1, 2**63 - 1, -2**63] + """
    0 0s 1ns -1ns 999us -1h 24h 87600h 876000h 2562047h +.5h
    2562047h47m16.854775807s -2562047h47m16.854775808s""".split()
DATES = """
    0000-01-01T00:00:00Z 0001-01-01T00:00:00Z 0001-01-01T00:00:00+23:59 1600-01-01T00:00:00Z
    1969-12-31T23:59:59.5Z 1970-01-01T00:00:00Z 2038-01-19T03:14:08Z 2099-01-01T00:00:00-00:01
    2262-04-11T23:47:16.854775808Z 2300-01-01T00:00:00Z 9999-12-31T23:59:59.999999999-23:59
""".split()
TEXTS = ["", "", "", " ", "a b", "\0", "\n", "\udcff", "\udcc3", "\u0130", "\u2028", "\U0001f600",
         Literal('"\\ud800"'), ".".join(["x" * 62] * 4)] + r"""
    * . .. a..b a.b a/b %s%n " \ default consul null dc1 DC1 dc2 Namespace PeerName
    _lease.web _lease. serfHealth _node_maintenance _service_maintenance:web service:web
    web-sidecar-proxy ${name.full} ${match(99)} ${ ::1 [::1] 0.0.0.0 : :9 []:9 http:// http://:9/
    web.service.consul db.service.consul. q1.query.consul n1.node.consul
    00000000-0000-0000-0000-000000000000""".split()
SIZES = [250, 1000, 1016, 4097, 20000, 65536, 70000, 200000] + [
    2**bits + more for bits in range(6, 11) for more in (-1, 0, 1)]
UNIQUE_KEYS = "Name CheckID DestinationName LocalBindPort Port ServiceName".split()


def one(*choices):
    return RANDOM.choice(choices)


def some(generator, most=3):
    return [generator() for _ in range(RANDOM.randint(1, most))]


def maybe(chance=0.25, **members):
    """Returns an object that has each of the members with that chance."""
    return {key: value for key, value in members.items() if RANDOM.random() < chance}


def nested():
    """Returns a value whose depth is near a decoder's limit."""
    value, array = 1, one(False, True)
    for _ in range(one(8, 20, *range(26, 34), 56, 58, 60, 62)):
        value = [value] if array else {"a": value}
    return value


def numbered(value, number):
    """Returns a variant of a list's element that does not collide with the others."""
    if isinstance(value, dict):
        return {k: numbered(v, number) if k in UNIQUE_KEYS else v for k, v in value.items()}
    return value + type(value)(number) if type(value) in (str, int) else value


def odd_text(text):
    if re.fullmatch(r"\d+[smh]", text):
        return one(*DURATIONS)
    if text in DATES:
        return one(*DATES)
    kind = RANDOM.random()
    if kind < 0.5:
        return one(*TEXTS)
    if kind < 0.8:
        return one(text.upper(), text.title(), text.replace("-", ""), text[:len(text) // 2],
                   *[text + end for end in ("\0", "\0x", "\udcff", " ", ".", "/")])
    size = one(*SIZES)
    return (one(text, "") + one("x", "x", "x", "\x01", "\udcff", "<", "a.") * size)[:size]


def odd_list(items):
    first = items[0]
    count = one(2, 17, 65, 129, 300) if isinstance(first, dict) else one(65, 257, 2048, 5000)
    return one([], items * 2, items + [None], [type(first)()] * one(1, 2, 1000, 4000),
               [first] * count, [numbered(first, i) for i in range(count)])


def odd_object(members):
    key, value = one(*members.items())
    return one(
        {},
        {k: v for k, v in members.items() if k != key},
        {k.lower(): v for k, v in members.items()},
        {re.sub("(?<=[a-z])([A-Z])", r"_\1", k).lower(): v for k, v in members.items()},
        Pairs([*members.items(), (one(key, key.lower(), key.upper()), odd(value))]),
        {**members, str(odd_text(key)): value},
        {**members, "deep": nested()},
        {**members, **{"k%d" % i: value for i in range(one(60, 64, 300))}},
        {**members, one("Namespace", "Partition", "PeerName", "Peer"): one("default", "x", "*")},
        {**members, one("CreateIndex", "ModifyIndex"): one(*INTEGERS)})


def odd(value):
    if RANDOM.random() < 0.12 or value in (None, [], {}) or isinstance(value, Pairs):
        return one(None, None, None, {}, [], "", 0, True, [value], [None], nested())
    if isinstance(value, bool):
        return not value
    if isinstance(value, (int, float)):
        return one(*NUMBERS, *(INTEGERS if isinstance(value, int) else ()))
    if isinstance(value, str):
        return odd_text(value)
    return odd_list(value) if isinstance(value, list) else odd_object(value)


def places(value):
    """Yields the container and the key of each value that can be replaced."""
    if type(value) in (dict, list):
        for key in value if isinstance(value, dict) else range(min(len(value), 4)):
            yield value, key
            yield from places(value[key])


def spoil(parts):
    """Replaces up to three values anywhere in the list, and returns it."""
    for _ in range(one(1, 1, 1, 2, 3) if RANDOM.random() < SPOILED_SHARE else 0):
        choices = [(inside, key) for inside, key in places(parts)
                   if inside is not parts or inside[key]]
        if not choices:
            break
        inside, key = one(*choices)
        inside[key] = copy.deepcopy(odd(inside[key]))
        # Another change could multiply a large value.
        if len(to_json(inside[key])) > 1000:
            break
    return parts


def to_json(value):
    if isinstance(value, Literal):
        return value
    if isinstance(value, (dict, Pairs)):
        pairs = value.items() if isinstance(value, dict) else value
        return "{%s}" % ",".join(to_json(k) + ":" + to_json(v) for k, v in pairs)
    if isinstance(value, list):
        return "[%s]" % ",".join(map(to_json, value))
    return json.dumps(value, ensure_ascii=False)


def to_bytes(value):
    """Lone surrogates become the bytes that are invalid in UTF-8."""
    return str(value).encode(errors="surrogateescape")
