"""
Clients of a cluster that is never still: churn.py SECONDS ROUNDS FILE, where FILE has
a line "node program pid" for each daemon.  Services, nodes, keys, locks, events
and names come and go, and so do those who wait for them.  Every round ends with
the cluster as it was before, so that whatever a daemon has more of after many of
them is what it forgot to let go.
"""
import http.client
import json
import os
import random
import socket
import sys
import threading
import time

sys.path.append("tests")
from told import told

SECONDS, ROUNDS, DAEMONS = float(sys.argv[1]), int(sys.argv[2]), sys.argv[3]
AGENTS = ("10.0.0.2", "10.0.0.3")       # a server and a client
HANGS_S = 180
CLOSE_WAIT = "08"                       # in /proc/net/tcp
# What an allocator keeps of its own accord; a leak passes it in time.
SLACK_KB, SLACK_FDS = 256, 8


def ask(agent, method, path, body=None):
    c = http.client.HTTPConnection(agent, 8500, timeout=HANGS_S)
    c.request(method, path, json.dumps(body) if isinstance(body, (dict, list)) else body)
    r = c.getresponse()
    text = r.read()
    c.close()
    if r.status != 200:
        raise RuntimeError("%s %s: %d %s" % (method, path, r.status, text[:200]))
    return text


def several(jobs):
    """All at once; the first fault is everybody's."""
    faults = []

    def one(job):
        try:
            job()
        except Exception as e:
            faults.append(e)
    threads = [threading.Thread(target=one, args=(j,)) for j in jobs]
    for t in threads:
        t.start()
    for t in threads:
        t.join()
    if faults:
        raise faults[0]


# ---- what comes and goes ----

def services(agent):
    for i in range(20):
        ask(agent, "PUT", "/v1/agent/service/register", {
            "ID": "s%d" % i, "Name": "churn%d" % (i % 5), "Port": i + 1, "Tags": ["t%d" % i] * 3,
            "Check": {"TTL": "600s", "Status": "passing"}})
        ask(agent, "PUT", "/v1/agent/check/warn/service:s%d?note=%s" % (i, "x" * 500))
    for i in range(20):
        ask(agent, "PUT", "/v1/agent/service/deregister/s%d" % i)


def nodes():
    for i in range(50):
        ask(AGENTS[0], "PUT", "/v1/catalog/register", {
            "Node": "ext%d" % i, "Address": "192.0.2.%d" % i, "NodeMeta": {"a": "b" * 100},
            "Service": {"Service": "ext", "ID": "ext", "Port": 80},
            "Check": {"CheckID": "c", "ServiceID": "ext", "Status": "passing"}})
    for path in ("catalog/services", "catalog/nodes", "health/service/ext?passing", "internal/ui/services"):
        ask(AGENTS[1], "GET", "/v1/" + path)
    for i in range(50):
        ask(AGENTS[0], "PUT", "/v1/catalog/deregister", {"Node": "ext%d" % i})


def keys():
    for i in range(100):
        ask(AGENTS[i % 2], "PUT", "/v1/kv/churn/%d" % i, "x" * 2000)
    ask(AGENTS[0], "GET", "/v1/kv/churn?recurse")
    ask(AGENTS[0], "PUT", "/v1/txn", [{"KV": {"Verb": "get-tree", "Key": "churn/"}}])
    ask(AGENTS[0], "DELETE", "/v1/kv/churn/?recurse")


def locks():
    for i in range(20):
        s = json.loads(ask(AGENTS[i % 2], "PUT", "/v1/session/create", {"LockDelay": "1ms", "TTL": "60s"}))["ID"]
        ask(AGENTS[0], "PUT", "/v1/kv/lock?acquire=" + s, "x")
        ask(AGENTS[0], "PUT", "/v1/session/renew/" + s)
        ask(AGENTS[0], "PUT", "/v1/session/destroy/" + s)
    ask(AGENTS[0], "DELETE", "/v1/kv/lock")


def events():
    for i in range(50):
        ask(AGENTS[i % 2], "PUT", "/v1/event/fire/churn", "x" * 100)
    ask(AGENTS[0], "GET", "/v1/event/list")


def names():
    """Questions of DNS, most of them for what there is not."""
    s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    s.settimeout(1)
    for i in range(100):
        name = ("n%d" % random.randrange(10000), "service" if i % 2 else "node", "consul")
        q = b"".join(bytes([len(x)]) + x.encode() for x in name) + b"\0\0\1\0\1"
        s.sendto(b"%c%c\1\0\0\1\0\0\0\0\0\0" % (i, i) + q, (AGENTS[i % 2], 8600))
        try:
            s.recv(4096)
        except OSError:
            pass                        # it is only lost
    s.close()


def readers():
    """Half of them leave without a word, half are answered."""
    waiting = []
    ask(AGENTS[0], "PUT", "/v1/kv/waited", "0")
    for i in range(60):
        agent = AGENTS[i % 2]
        path = ("kv/waited", "kv/none%d" % i, "health/service/none%d" % i, "catalog/nodes?x=%d" % i, "event/list")[i % 5]
        s = socket.create_connection((agent, 8500), timeout=HANGS_S)
        s.sendall(("GET /v1/%s%sindex=99999999&wait=600s HTTP/1.1\r\nHost: %s\r\n\r\n" %
                   (path, "&" if "?" in path else "?", agent)).encode())
        waiting.append((i % 5, s))
    for kind, s in waiting:
        if kind != 0:
            s.close()
    ask(AGENTS[0], "PUT", "/v1/kv/waited", "1")
    for kind, s in waiting:
        if kind == 0:
            s.close()
    ask(AGENTS[0], "DELETE", "/v1/kv/waited")


def churn():
    several([lambda: services(AGENTS[0]), lambda: services(AGENTS[1]), nodes, keys, locks, events, names, readers])


# ---- what is left of it ----

class Daemon:
    def __init__(self, node, program, pid):
        self.name, self.pid = "%s of %s" % (program, node), int(pid)
        self.kb, self.fds = [], []

    def abandoned(self):
        """Does its host have an HTTP connection that only the client has closed?"""
        for table in ("tcp", "tcp6"):
            with open("/proc/%d/net/%s" % (self.pid, table)) as f:
                if any(x[1].endswith(":%04X" % 8500) and x[3] == CLOSE_WAIT for x in map(str.split, f)):
                    return True
        return False

    def look(self):
        # An agent notices only after a second that a waiting reader has left.
        deadline = time.monotonic() + HANGS_S
        while self.abandoned():
            if time.monotonic() > deadline:
                raise RuntimeError("%s: the connections of readers that left stay open" % self.name)
            time.sleep(0.05)
        with open("/proc/%d/smaps_rollup" % self.pid) as f:
            self.kb.append(sum(int(x.split()[1]) for x in f if x.startswith("Anonymous:")))
        self.fds.append(len(os.listdir("/proc/%d/fd" % self.pid)))


def flat(values, slack):
    """What leaks has more in every later round; what fills a cache stops."""
    third = len(values) // 3
    return min(values[-third:]) <= max(values[third:-third]) + slack


def fill():
    """Events until their memory, which is bounded, is full: else it grows in each round."""
    for agent in AGENTS:
        c = http.client.HTTPConnection(agent, 8500, timeout=HANGS_S)
        for i in range(3000):
            c.request("PUT", "/v1/event/fire/churn", "x" * 100)
            c.getresponse().read()
        c.close()
    # Agents exchange all of them now and then, and keep the room that it takes.
    for agent, other in (AGENTS, AGENTS[::-1]):
        ask(agent, "PUT", "/v1/agent/join/" + other)


fill()
daemons = [Daemon(*line.split()) for line in open(DAEMONS)]
end = time.monotonic() + SECONDS
done = 0
while done < ROUNDS or time.monotonic() < end:
    churn()
    done += 1
    for d in daemons:
        d.look()
for d in daemons:
    few = d.kb[::max(1, done // 12)]
    told(flat(d.kb, SLACK_KB), "%s has %d kB after %d rounds (%s)" % (d.name, d.kb[-1], done, " ".join(map(str, few))))
    told(flat(d.fds, SLACK_FDS), "and %d descriptors" % d.fds[-1], d.fds)
