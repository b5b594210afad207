"""The properties of tests/net/dns/dns-spread.

usage: dns_spread.py PROPERTY SEED

The agent is at 10.0.0.2 and fd00::2, and spreads the services named spread-*.
"""
import collections
import ipaddress
import itertools
import json
import math
import os
import random
import socket
import struct
import subprocess
import sys
import time
import urllib.request

from told import DEADLINE_S, told, within

Address = ipaddress.IPv4Address | ipaddress.IPv6Address

AGENT = {4: ipaddress.ip_address("10.0.0.2"), 6: ipaddress.ip_address("fd00::2")}
ANSWER_MAX = 8
FAR = "10.0.1.2", "10.0.2.2", "10.0.4.2"
LOOKUPS = 1500
SURPRISE = 25  # A correct share fails with a probability below 2 * exp(-SURPRISE).
PROPERTY = sys.argv[1]
rng = random.Random(PROPERTY + sys.argv[2])


def ip(*words):
    subprocess.run(["ip", *words], check=True)


def near(address, bits):
    """Returns an address that may differ in that many bits, and is no broadcast address."""
    while True:
        other = type(address)(int(address) ^ rng.getrandbits(bits))
        if int(other) % 16 not in (0, 15):
            return other


def draw_service(caller):
    """Returns instances as pairs of address and weight.  Two may share an address."""
    bits = rng.choice([3, 5, 8, 12] if caller.version == 4 else [3, 8, 40, 72])
    weights = rng.choice([[1], [1, 2, 3], [10, 45], [0, 1, 256, 1000]])
    instances = [(near(caller, bits), rng.choice(weights)) for _ in range(rng.randint(2, 9))]
    return [(near(caller, bits), max(weights))] + instances[1:]


def register(name, instances):
    agent = AGENT[instances[0][0].version]
    host = f"[{agent}]" if agent.version == 6 else agent
    for n, (address, weight) in enumerate(instances):
        # A weight of 0 is possible only in the warning state.
        body = {"Node": "ext", "Address": "10.0.0.9", "Service": {
            "ID": f"{name}-{n}", "Service": name, "Address": str(address),
            "Weights": {"Passing": weight or 1, "Warning": 0}},
            "Check": {"CheckID": f"{name}-{n}", "ServiceID": f"{name}-{n}",
                      "Status": "passing" if weight else "warning"}}
        urllib.request.urlopen(urllib.request.Request(
            f"http://{host}:8500/v1/catalog/register", json.dumps(body).encode(), method="PUT"))
    deadline = time.monotonic() + DEADLINE_S
    while set(answer(name, agent, 255)) != {address for address, _ in instances}:
        assert time.monotonic() < deadline, f"{name} is not in DNS"
        time.sleep(0.05)


def answer(name, server, qtype):
    """Returns all addresses of one answer, in dnsd's order."""
    labels = b"".join(bytes([len(x)]) + x.encode() for x in (name, "service", "consul", ""))
    query = struct.pack("!6H", 1, 0, 1, 0, 0, 0) + labels + struct.pack("!HH", qtype, 1)
    with socket.create_connection((str(server), 53)) as conn, conn.makefile("rb") as stream:
        conn.sendall(struct.pack("!H", len(query)) + query)
        packet = stream.read(struct.unpack("!H", stream.read(2))[0])
    addresses, at = [], len(query)
    for _ in range(struct.unpack_from("!H", packet, 6)[0]):
        size = packet[at + 11]
        addresses.append(ipaddress.ip_address(packet[at + 12:at + 12 + size]))
        at += 12 + size
    return addresses


def choices(name, count):
    """Counts the addresses that a program tries first."""
    texts = collections.Counter(
        socket.getaddrinfo(f"{name}.service.consul.", 80, type=socket.SOCK_STREAM)[0][4][0]
        for _ in range(count))
    return collections.Counter({ipaddress.ip_address(text): n for text, n in texts.items()})


def is_plausible(hits, share):
    """Applies the Chernoff bound to a count of LOOKUPS trials."""
    seen = hits / LOOKUPS
    if share in (0, 1):
        return seen == share
    pairs = (seen, share), (1 - seen, 1 - share)
    return LOOKUPS * sum(a * math.log(a / b) for a, b in pairs if a) < SURPRISE


def check_shares(name, caller, subnet_bits, instances=None):
    """subnet_bits is the length of the caller's prefix, as far as the agent knows it."""
    instances = instances or draw_service(caller)
    register(name, instances)
    weights = collections.Counter()
    for address, weight in instances:
        weights[address] += weight
    got, total = choices(name, LOOKUPS), sum(weights.values())
    told(all(is_plausible(got[address], weights[address] / total) for address in weights),
         f"{name}: {caller} obeys the weights of {len(weights)} addresses", (weights, got))

    def distance(address):
        bits = (int(address) ^ int(caller)).bit_length()
        return bits if bits <= caller.max_prefixlen - subnet_bits else caller.max_prefixlen

    def has_fallbacks(got):
        allowed = {b for b in weights if distance(b) >= distance(got[0])}
        return set(got) <= allowed and len(set(got)) == len(got) == min(len(allowed), ANSWER_MAX)

    qtype = 1 if caller.version == 4 else 28
    answers = [answer(name, AGENT[caller.version], qtype) for _ in range(20)]
    told(all(map(has_fallbacks, answers)), f"{name}: the less similar addresses remain",
         (weights, answers))


def remote_shares(version):
    """Gives this host a new address and subnet for each service."""
    for n in range(6):
        caller = AGENT[version]
        while caller == AGENT[version]:
            caller = near(AGENT[version], rng.choice([8, 12] if version == 4 else [8, 64]))
        length = rng.choice([16, 24, 28] if version == 4 else [64, 120])
        is_neighbor = caller in ipaddress.ip_network("10.0.0.0/24")
        if is_neighbor:
            length = max(length, 24)
        ip(f"-{version}", "addr", "flush", "dev", "eth0", "scope", "global")
        ip("addr", "add", f"{caller}/{length}", "dev", "eth0", *["nodad"] * (version == 6))
        ip(f"-{version}", "route", "replace", "default", "dev", "eth0")
        check_shares(f"spread-remote{version}-{n}", caller, 24 * is_neighbor)


def local_shares():
    for n in range(6):
        check_shares(f"spread-local-{n}", AGENT[6 if n % 2 else 4], 0 if n % 2 else 24)


def fixed_shares(name, caller, subnet_bits, *addresses):
    check_shares(name, ipaddress.ip_address(caller), subnet_bits,
                 [(ipaddress.ip_address(address), 1) for address in addresses])


def neighbor_shares():
    fixed_shares("spread-neighbor", "10.0.0.3", 24, "10.0.0.4", "10.0.0.8", *FAR)


def subnet_shares():
    """The agent has to notice an address that the host gains while it runs."""
    fixed_shares("spread-far", "10.0.0.2", 24, *FAR)
    name, addresses = "spread-second", ("192.168.1.4", "192.168.1.8", "192.168.1.200")
    register(name, [(ipaddress.ip_address(address), 1) for address in addresses])
    ip("addr", "add", "192.168.1.5/24", "dev", "eth0")
    within("the agent learns of a new subnet", lambda: len(answer(name, AGENT[4], 1)) < 3)
    fixed_shares(name, "192.168.1.5", 24, *addresses)
    ip("addr", "del", "192.168.1.5/24", "dev", "eth0")


def shares_without_ipv6():
    name, addresses = "spread-no-ipv6", ("10.0.0.4", "10.0.0.8", "10.0.0.200")
    register(name, [(ipaddress.ip_address(address), 1) for address in addresses])
    within("the agent learns that IPv6 is gone",
           lambda: all(len(answer(name, AGENT[4], 1)) == 3 for _ in range(30)))
    fixed_shares(name, "10.0.0.2", 32, *addresses, "10.0.0.2")


def spread_hints():
    """The hint appears if the key has no effect, and never because of a large weight."""
    ip("addr", "add", "fd01::5/64", "dev", "eth0", "nodad")  # The agent does not advertise it.
    for n, (preferred, others, weight, expected) in enumerate([
            ("10.0.0.3", ["10.0.0.8", "10.0.0.200"], 1, False),
            ("10.0.0.3", ["10.0.0.8"], 19, False),
            ("10.0.0.3", ["10.0.0.8"], 65535, False),
            ("fd01::4", ["fd01::8", "fd01::200"], 1, True),
            ("fd01::4", ["fd01::8"], 4, True)]):
        name = f"spread-hint-{n}"
        register(name, [(ipaddress.ip_address(preferred), weight)] +
                 [(ipaddress.ip_address(address), 1) for address in others])
        why = subprocess.check_output([os.environ["DISCOCTL"], "why", name], text=True)
        told(f"preferred {preferred} in" in why if expected else "prefer" not in why,
             f"{name}: why {'reports' if expected else 'does not report'} an ineffective key", why)
    with subprocess.Popen([os.environ["DISCOCTL"], "why", "-watch", "-format=json", name],
                          stdout=subprocess.PIPE, text=True) as watch:
        why = "".join(itertools.takewhile(lambda line: line != "}\n", watch.stdout))
        watch.kill()
    told(name in why and "prefer" not in why, "why -watch omits that hint, which varies", why)
    ip("addr", "del", "fd01::5/64", "dev", "eth0")


def large_shares():
    """Only the least similar half fits into one datagram, so a retry over TCP would favor it."""
    name, base = "spread-large", ipaddress.ip_address("10.0.0.0")
    register(name, [(base + n, 1) for n in range(8, 248, 2)])
    os.environ["RES_OPTIONS"] = "edns0"
    upper = sum(n for address, n in choices(name, LOOKUPS).items() if address >= base + 128)
    told(is_plausible(upper, 0.5), f"{name}: half of the instances get half of the load", upper)
    got = answer(name, AGENT[4], 1)
    told(len(got) == ANSWER_MAX, f"{name}: no resolver has to truncate an answer over TCP", got)


def check_light(name: str, instances: list[tuple[Address, int]]) -> None:
    """The light instances have weights below 20."""
    register(name, instances)
    total = sum(weight for _, weight in instances)
    got = choices(name, LOOKUPS)
    told(all(got[address] * total <= weight * LOOKUPS or is_plausible(got[address], weight / total)
             for address, weight in instances if weight < 20),
         f"{name}: no light instance exceeds its share", (instances, got))
    full = {str(address) for address, weight in instances if weight >= 20}
    told(all(full <= {a[4][0] for a in socket.getaddrinfo(f"{name}.service.consul.", 80)}
             for _ in range(50)), f"{name}: every lookup has all other instances", instances)


def light_shares() -> None:
    """With EDNS, all addresses fit into one answer."""
    os.environ["RES_OPTIONS"] = "edns0"
    for n in range(6):
        caller, addresses = AGENT[6 if n % 3 == 0 else 4], set()
        weights = [rng.choice([0, 1, 8]) for _ in range(rng.randint(1, 3))]
        weights += [rng.choice([80, 100]) for _ in range(rng.randint(1, 3))]
        while len(addresses) < len(weights):
            addresses.add(near(caller, rng.choice([3, 5, 8])))
        # The light instances get the addresses that glibc prefers.
        ranked = sorted(addresses, key=lambda address: int(address) ^ int(caller))
        check_light(f"light-{n}", list(zip(ranked, weights)))


def canary(name: str, *addresses: str) -> None:
    """glibc prefers the first address, which is the canary's."""
    instances = list(zip(map(ipaddress.ip_address, addresses), (10, 45, 45)))
    check_light(name, instances)
    hits = choices(name, LOOKUPS)[instances[0][0]]
    told(is_plausible(hits, 10 / sum(weight for _, weight in instances)),
         f"{name}: the canary gets its share", hits)
    dig = subprocess.check_output(["dig", "+short", f"@{AGENT[4]}", *[
        f"{name}.service.consul", "AAAA" if ":" in addresses[0] else "A"] * 10], text=True)
    told(sorted(dig.split()) == sorted(addresses * 10), f"{name}: dig gets every address", dig)


def local_canaries() -> None:
    for name, addresses, hint in (
            ("canary-pair", ("10.0.0.3", "10.0.0.8"), None),
            ("canary-even", ("10.0.0.3", "10.0.0.8", "10.0.0.9"), None),
            ("canary-uneven", ("10.0.0.3", "10.0.0.8", "10.0.0.200"),
             "prefer 10.0.0.8 to the other")):
        canary(name, *addresses)
        why = subprocess.check_output([os.environ["DISCOCTL"], "why", name], text=True)
        told(hint in why if hint else "prefer" not in why,
             f"{name}: why has {'a' if hint else 'no'} hint", why)
    # Over TCP, the resolver gets all addresses, as it does from Unbound.
    why = subprocess.check_output([os.environ["DISCOCTL"], "why", "canary-pair"], text=True,
                                  env=os.environ | {"RES_OPTIONS": "use-vc"})
    told("always prefer 10.0.0.3," in why, "why reports a canary that gets everything", why)


def neighbor_canaries() -> None:
    """The AAAA queries arrive over IPv4, so the agent does not know their caller."""
    canary("canary-neighbor", "10.0.0.4", "10.0.0.8", "10.0.0.200")
    ip("addr", "add", "fd00::3/64", "dev", "eth0", "nodad")
    canary("canary-ipv6", "fd00::4", "fd00::8", "fd00::200")
    ip("addr", "del", "fd00::3/64", "dev", "eth0")


def hints():
    """The hint appears exactly if glibc, given all addresses, always makes the same choice."""
    has_ipv6 = b"fd00" in subprocess.check_output(["ip", "-6", "addr"])
    for n in range(16):
        name, caller = f"plain{has_ipv6:d}-{n}", AGENT[6 if has_ipv6 and n % 4 == 0 else 4]
        # Three addresses fit into a plain answer.
        addresses = {address for address, _ in draw_service(caller)[:3]}
        register(name, [(address, 1) for address in sorted(addresses)])
        got = choices(name, 50)
        why = subprocess.check_output([os.environ["DISCOCTL"], "why", name], text=True)
        fixed = len(got) == 1 < len(addresses)
        told(f"always prefer {min(got)}," in why if fixed else "prefer" not in why,
             f"{name}: why has {'a' if fixed else 'no'} hint", (addresses, got, why))


{"local-shares": local_shares, "large-shares": large_shares, "hints": hints,
 "subnet-shares": subnet_shares, "neighbor-shares": neighbor_shares,
 "shares-without-ipv6": shares_without_ipv6, "spread-hints": spread_hints,
 "light-shares": light_shares, "local-canaries": local_canaries,
 "neighbor-canaries": neighbor_canaries,
 "remote-shares-ipv4": lambda: remote_shares(4),
 "remote-shares-ipv6": lambda: remote_shares(6)}[PROPERTY]()
