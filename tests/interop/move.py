"""
The load of a datacenter that changes its servers, and what became of it.

    move.py load     until $T/stop is there: the programs that usually hang on a
                     datacenter, at each of HOSTS.  What happened to them goes
                     to $T/load/events.
    move.py judge    "ok WHAT" and "no WHAT" lines of what must not have happened

Each of the HOSTS has, from a host of its own:
    ten DNS queries a second, for services that live all the time
    a writer of keys, who notes what was acknowledged
    a reader of a key and of a service that are always there
    one who waits for changes of a key
and there are holders of locks, who renew their sessions and try again what
failed, as long as the TTL allows.

What is done to the servers meanwhile is a phase ("TIME NAME" lines in marks).  In
one, `election`, the leader of Consul's servers is killed, and nothing else: for how
long its clients got no answers then is what the others are held against.
"""
import base64
import collections
import http.client
import json
import os
import random
import socket
import struct
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), ".."))
sys.dont_write_bytecode = True
from told import told

T = os.environ["T"]
NODES = os.environ["HOSTS"].split()
HOLDERS = os.environ["HOLDERS"].split()     # nodes, a lock at each
NAMES = os.environ["NAMES"].split()         # services that live
TTL_S = 15                                  # of the holders' sessions
REPLY_S = 60                                # Consul answers a write in time, or 500
UDP_S = 5                                   # what resolvers wait
PAUSE_S = 0.2
SETTLE_S = 120                              # for what is awaited after the load
DRAWN_S = 5                                 # Consul draws how long its servers wait, from 5 to 10 s

out = open(T + "/load/events", "a", buffering=1) if sys.argv[1] == "load" else None
out_lock = threading.Lock()
followed = {}                               # node -> the value that its waiter has


def note(node, kind, began, ok, what=""):
    """One request: when it began and ended, and if it got what it was to get."""
    with out_lock:
        out.write(json.dumps([node, kind, round(began, 3), round(time.time(), 3), ok, what]) + "\n")


def stopped():
    return os.path.exists(T + "/stop")


def address(node):
    return "10.0.0.%d" % (int(node[4:]) + 1)


class Refused(Exception):
    """An answer that is no 200."""


def ask(node, method, path, body=None, timeout=REPLY_S):
    """(body, index); or Refused, or OSError and the like"""
    c = http.client.HTTPConnection(address(node), 8500, timeout=timeout)
    try:
        c.request(method, path, body)
        r = c.getresponse()
        text = r.read()
        if r.status != 200:
            raise Refused("%d %s" % (r.status, text[:150].decode("utf-8", "replace").strip()))
        return text, int(r.getheader("X-Consul-Index") or 0)
    finally:
        c.close()


ERRORS = (OSError, http.client.HTTPException, Refused)


def said(e):
    return "%s: %s" % (type(e).__name__, e) if not isinstance(e, Refused) else str(e)


def awaited(node, method, path, body=None):
    """Like ask(), but retries while there is no leader or no response."""
    deadline = time.monotonic() + SETTLE_S
    while True:
        try:
            return ask(node, method, path, body)
        except ERRORS as e:
            if str(e).startswith("4") or time.monotonic() > deadline:
                raise
            time.sleep(PAUSE_S)


# ---- DNS ----

def query(number, name):
    labels = b"".join(bytes([len(x)]) + x.encode() for x in name.split("."))
    return struct.pack(">6H", number, 0x0100, 1, 0, 0, 0) + labels + struct.pack(">BHH", 0, 1, 1)


def outcome(packet):
    flags, _, answers = struct.unpack(">3H", packet[2:8])
    rcode = flags & 15
    if rcode:
        return {2: "SERVFAIL", 3: "NXDOMAIN", 5: "REFUSED"}.get(rcode, "RCODE %d" % rcode)
    return "" if answers else "EMPTY"


def dns(node):
    """Sends on while answers are late, as many programs together do."""
    s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    s.connect((address(node), 8600))
    waiting = collections.OrderedDict()     # number -> (when, name)
    number, due = 0, time.time()
    while not stopped():
        if time.time() >= due:
            due = max(due + 0.1, time.time())
            number = (number + 1) & 0xffff
            name = NAMES[number % len(NAMES)]
            waiting[number] = (time.time(), name)
            try:
                s.send(query(number, name + ".service.consul"))
            except OSError:
                pass        # what the last one met
        while waiting and next(iter(waiting.values()))[0] < time.time() - UDP_S:
            began, name = waiting.popitem(last=False)[1]
            note(node, "dns", began, False, "no answer for " + name)
        s.settimeout(max(due - time.time(), 0.001))
        try:
            packet = s.recv(4096)
        except OSError:
            continue        # nothing yet; or the agent is away, and this one is not answered
        began, name = waiting.pop(struct.unpack(">H", packet[:2])[0], (None, None))
        if began:
            wrong = outcome(packet)
            note(node, "dns", began, not wrong, wrong and "%s for %s" % (wrong, name))


# ---- keys and the catalog ----

def writer(node):
    acked = open("%s/load/acked.%s" % (T, node), "a", buffering=1)
    i = 0
    while not stopped():
        i += 1
        key, began = "load/%s/%d" % (node, i), time.time()
        try:
            body, _ = ask(node, "PUT", "/v1/kv/" + key, "v%d" % i)
            if body.strip() == b"true":
                acked.write("%s v%d\n" % (key, i))
            note(node, "write", began, body.strip() == b"true", body[:50].decode("utf-8", "replace"))
        except ERRORS as e:
            note(node, "write", began, False, said(e))
        time.sleep(PAUSE_S)


def reader(node):
    """What is always there; an answer without it is worse than none."""
    i = 0
    while not stopped():
        i += 1
        name = NAMES[i % len(NAMES)]
        path = "/v1/kv/seed?raw" if i % 2 else "/v1/health/service/%s?passing" % name
        began = time.time()
        try:
            body, _ = ask(node, "GET", path)
            if i % 2:
                note(node, "read", began, body == b"planted", body[:50].decode("utf-8", "replace"))
            else:
                n = len(json.loads(body))
                note(node, "read", began, n > 0, "" if n else "MISSING " + name)
        except ERRORS as e:
            note(node, "read", began, False, "MISSING seed" if str(e).startswith("404") else said(e))
        time.sleep(PAUSE_S)


def waiter(node):
    """Follows a key by blocking queries, as consul-template and such do."""
    index, last = 0, None
    while True:
        began = time.time()
        try:
            body, now = ask(node, "GET", "/v1/kv/watched?index=%d&wait=60s" % index, timeout=90)
            value = base64.b64decode(json.loads(body)[0]["Value"] or "").decode()
            if now < index:
                note(node, "wait", began, False, "BACKWARDS from %d to %d" % (index, now))
            index = now
            if value != last:
                last = value
                note(node, "wait", began, True, value)
                followed[node] = value
        except ERRORS as e:
            # 404 is an answer, and says that the key is away.
            note(node, "wait", began, False, "MISSING watched" if str(e).startswith("404") else said(e))
            time.sleep(1)


# ---- locks ----

def holder(number, node):
    """
    Takes a lock once and keeps it.  The session is renewed at half its TTL; what
    fails is tried again each second, and only when the TTL has passed without an
    answer, or an answer says so, the lock is lost.
    """
    key, session, held = "locks/%d" % number, None, False
    while not held and not stopped():
        try:
            # An answer that is lost may have been a yes, so it stays one session.
            session = session or json.loads(ask(node, "PUT", "/v1/session/create", json.dumps(
                {"Name": key, "TTL": "%ds" % TTL_S, "LockDelay": "0s"}))[0])["ID"]
            held = ask(node, "PUT", "/v1/kv/%s?acquire=%s" % (key, session), node)[0].strip() == b"true"
        except ERRORS as e:
            if "invalid session" in str(e):
                session = None
        time.sleep(0 if held else 1)
    note(node, "lock", time.time(), True, "%s taken by %s" % (key, session))
    renewed, pause = time.time(), TTL_S / 2
    while not stopped():
        time.sleep(0.5)
        if time.time() < renewed + pause:
            continue
        began = time.time()
        try:
            ask(node, "PUT", "/v1/session/renew/" + session, timeout=TTL_S)
            renewed, pause = began, TTL_S / 2
        except ERRORS as e:
            pause = time.time() - renewed + 1
            note(node, "renew", began, False, said(e))
            if str(e).startswith("404") or time.time() > renewed + 2 * TTL_S:
                note(node, "lock", began, False, "LOST %s: %s" % (key, said(e)))
                return


def load():
    threads = [threading.Thread(target=f, args=(n,)) for n in NODES for f in (dns, writer, reader, waiter)]
    threads += [threading.Thread(target=holder, args=(i, n)) for i, n in enumerate(HOLDERS)]
    for t in threads:
        t.daemon = True
        t.start()
    i = 0
    while not stopped():
        i += 1
        try:
            ask(random.choice(NODES), "PUT", "/v1/kv/watched", str(i), timeout=10)
        except ERRORS:
            pass
        time.sleep(2)
    # The waiters outlast the other threads, to see one last change.
    deadline, last = time.monotonic() + SETTLE_S, str(i + 1)
    awaited(HOLDERS[0], "PUT", "/v1/kv/watched", last)
    while any(followed.get(n) != last for n in NODES) and time.monotonic() < deadline:
        time.sleep(PAUSE_S)


# ---- what became of it ----

def events():
    with open(T + "/load/events") as f:
        return [json.loads(line) for line in f if line.endswith("\n")]


def phases():
    """[(name, from, until)]"""
    with open(T + "/load/marks") as f:
        marks = [line.split() for line in f]
    return [(name, float(t), float(marks[i + 1][0])) for i, (t, name) in enumerate(marks[:-1])]


def away(rows, since, until):
    """The longest time without a success at any of these nodes, and where."""
    worst = (0, "nowhere")
    for node in {r[0] for r in rows}:
        last = since
        for end in sorted(r[3] for r in rows if r[0] == node and r[4] and since < r[3] < until) + [until]:
            worst = max(worst, (end - last, node))
            last = end
    return worst


def figures(rows):
    for name, since, until in phases():
        print("# %s: %.0f s" % (name, until - since))
        for kind in ("write", "read", "dns", "wait", "renew"):
            here = [r for r in rows if r[1] == kind and since <= r[3] <= until]
            bad = collections.Counter((r[5], r[0]) for r in here if not r[4])
            print("#   %-5s %5d, %d errors; longest without an answer: %s" % (kind, len(here), sum(bad.values()),
                  ", ".join("%s %.1f s" % (n, away([r for r in here if r[0] == n], since, until)[0])
                            for n in sorted({r[0] for r in here}))))
            for (what, node), n in bad.most_common(int(os.environ.get("ERRORS", 0))):
                print("#      %4d %s %s" % (n, node, what))


def kept_keys():
    """What was acknowledged and is not there."""
    have = {e["Key"]: base64.b64decode(e["Value"] or "").decode()
            for e in json.loads(awaited(HOLDERS[0], "GET", "/v1/kv/load/?recurse&consistent")[0])}
    acked = [line.split() for n in NODES for line in open("%s/load/acked.%s" % (T, n))]
    return len(acked), [k for k, v in acked if have.get(k) != v]


def kept_locks(rows):
    """Those that have another holder, or were free for a moment."""
    taken = [r[5].split(" taken by ") for r in rows if r[1] == "lock" and r[4]]
    wrong = [r[5] for r in rows if r[1] == "lock" and not r[4]]
    for key, session in taken:
        e = json.loads(awaited(HOLDERS[0], "GET", "/v1/kv/" + key)[0])[0]
        if e.get("Session") != session or e["LockIndex"] != 1:
            wrong.append("%s: %r" % (key, e))
    return len(taken), wrong


def judge():
    rows = events()
    figures(rows)
    n, lost = kept_keys()
    told(n > 100 and not lost, "of %d acknowledged writes none is lost" % n, lost[:10])
    n, lost = kept_locks(rows)
    told(n == len(HOLDERS) and not lost, "all %d locks are held by whom they were, without a break" % n, lost)
    # A server of Consul that starts again denies what it has not read yet: the one
    # that was killed for the election did.
    there = [(since, until) for name, since, until in phases() if name != "restart"]
    for what, words in (("no living service was denied by DNS", ("NXDOMAIN", "EMPTY")),
                        ("nor missing in the catalog, nor a key", ("MISSING",)),
                        ("no index went backwards", ("BACKWARDS",))):
        bad = [r for r in rows if not r[4] and r[5].startswith(words) and any(a <= r[3] <= b for a, b in there)]
        told(not bad, what, bad[:10])
    last = max((r for r in rows if r[1] == "wait" and r[4]), key=lambda r: int(r[5]))[5]
    late = [n for n in NODES if not any(r[0] == n and r[1] == "wait" and r[5] == last for r in rows)]
    told(not late, "who waited for a key has its last change", (last, late))
    # The hosts that are changed have no agent for a moment; the others go on.
    others = [r for r in rows if r[0] in HOLDERS]
    for kind in ("write", "read"):
        spans = {name: away([r for r in others if r[1] == kind], since, until) for name, since, until in phases()}
        limit = spans["election"][0] + DRAWN_S
        for name in ("there", "back"):
            told(spans[name][0] <= limit, "%s: no %s waited longer than for Consul's own election: %.1f s, %.1f s"
                 % (name, kind, spans[name][0], spans["election"][0]), spans[name])


if __name__ == "__main__":
    {"load": load, "judge": judge}[sys.argv[1]]()
