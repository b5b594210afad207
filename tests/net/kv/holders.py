"""
Who holds a lock or waits for a change, with the rules by which common clients go
on after a failure or give up.  Runs until a file appears, then prints "ok WHAT"
and "no WHAT" lines.

holders.py ADDRESS STOPFILE SECONDS_OF_A_TTL
"""
import http.client
import json
import os
import sys
import threading
import time

sys.path.append("tests")
import told

HOST, STOP, TTL_S = sys.argv[1], sys.argv[2], int(sys.argv[3])
READERS = 100
statuses, lock = {}, threading.Lock()


class Lost(Exception):
    """The client gives up."""


def call(method, path, body=None, timeout=90):
    """Status and answer; 0 for an error of the network, as clients see it."""
    c = http.client.HTTPConnection(HOST, 8500, timeout=timeout)
    try:
        c.request(method, path, body)
        r = c.getresponse()
        text = r.read()
        got = r.status, text, int(r.getheader("X-Consul-Index") or 0)
    except (OSError, http.client.HTTPException):
        got = 0, b"", 0
    finally:
        c.close()
    with lock:
        kind = path.split("?")[0].split("/")[2]
        statuses.setdefault((got[0], method, kind), []).append(got[1][:100])
    return got


def stopped():
    return os.path.exists(STOP)


def until_200(method, path, body=None):
    while not stopped():
        status, text, _ = call(method, path, body)
        if status == 200:
            return text
        time.sleep(0.2)
    return b""


class Go:
    """
    Lock of Consul's package for Go, with the retries that Vault asks for.  A
    read of the key waits for changes: after an error of the network or a 500 it
    is tried again, five times in all; any other answer loses the lock.  The
    session is renewed at half of its TTL, after a failure each second, until the
    TTL is over; a 404 loses it.
    """
    def __init__(self, key):
        self.key, self.lost = key, None
        self.session = json.loads(until_200("PUT", "/v1/session/create", json.dumps({"TTL": "%ds" % TTL_S})))["ID"]
        until_200("PUT", "/v1/kv/%s?acquire=%s&flags=3304740253564472344" % (key, self.session), "x")
        self.threads = [threading.Thread(target=self.guard, args=(fn,)) for fn in (self.monitor, self.renew)]

    def guard(self, fn):
        try:
            fn()
        except Lost as e:
            self.lost = self.lost or str(e)

    def monitor(self):
        retries, index = 5, 0
        while not stopped():
            status, text, at = call("GET", "/v1/kv/%s?consistent&index=%d&wait=3s" % (self.key, index))
            if status == 200:
                if json.loads(text)[0].get("Session") != self.session:
                    raise Lost("somebody else's")
                retries, index = 5, at
            elif status in (0, 500) and retries > 0:
                retries, index = retries - 1, 0
                time.sleep(1)
            else:
                raise Lost("the read got %d %r" % (status, text))

    def renew(self):
        wait, renewed = TTL_S / 2, time.monotonic()
        while not stopped():
            time.sleep(wait)
            status, text, _ = call("PUT", "/v1/session/renew/" + self.session)
            if status == 200:
                wait, renewed = TTL_S / 2, time.monotonic()
            elif status == 404:
                raise Lost("the session is gone")
            elif time.monotonic() - renewed > TTL_S:
                raise Lost("not renewed in time: %d %r" % (status, text))
            else:
                wait = 1


class Patroni(Go):
    """
    Patroni's leader: each second it renews its session and looks at its key.
    Errors of the network and 500 are tried again for ten seconds; another status
    at once means that it is no leader any more.
    """
    def __init__(self, key):
        super().__init__(key)
        self.threads = [threading.Thread(target=self.guard, args=(self.lead,))]

    def retried(self, method, path):
        end = time.monotonic() + 10
        while True:
            status, text, _ = call(method, path)
            if status == 200 or stopped():
                return text
            if status not in (0, 500) or time.monotonic() > end:
                raise Lost("%s %s got %d %r" % (method, path, status, text))
            time.sleep(0.5)

    def lead(self):
        while not stopped():
            self.retried("PUT", "/v1/session/renew/" + self.session)
            text = self.retried("GET", "/v1/kv/" + self.key)
            if text and json.loads(text)[0].get("Session") != self.session:
                raise Lost("somebody else's")
            time.sleep(1)


class Reader:
    """
    A blocking query, as templates and proxies have it: after an error of the
    network or a 500 it begins anew, five times in a row; else it has ended.
    """
    def __init__(self, i):
        self.path = ("/v1/kv/news?index=%d&wait=20s", "/v1/health/service/web?index=%d&wait=20s",
                     "/v1/catalog/services?stale&index=%d&wait=20s", "/v1/kv/news?recurse&index=%d&wait=7s")[i % 4]
        self.lost, self.threads = None, [threading.Thread(target=self.read)]

    def read(self):
        index, failures = 0, 0
        while not stopped():
            status, text, at = call("GET", self.path % index)
            if status == 200:
                index, failures = at, 0
            elif status in (0, 500) and failures < 5:
                index, failures = 0, failures + 1
                time.sleep(0.5)
            else:
                self.lost = "%d %r" % (status, text)
                return


def write():
    """News, so that readers wake up: any end of a write is one that clients know."""
    n = 0
    while not stopped():
        call("PUT", "/v1/kv/news", str(n))
        n += 1
        time.sleep(0.5)


until_200("PUT", "/v1/kv/news", "first")
holders = [Go("go/" + os.path.basename(STOP)), Patroni("patroni/" + os.path.basename(STOP))]
readers = [Reader(i) for i in range(READERS)]
threads = [t for x in holders + readers for t in x.threads] + [threading.Thread(target=write)]
for t in threads:
    t.start()
open(STOP + ".begun", "w").close()
for t in threads:
    t.join()

for h in holders:
    told.told(h.lost is None, "%s keeps its lock" % type(h).__name__, h.lost)
ended = [r.lost for r in readers if r.lost]
told.told(not ended, "%d readers go on" % READERS, ended[:5])
counts = {k: len(v) for k, v in statuses.items()}
others = {k: v[:3] for k, v in statuses.items() if k[0] not in (0, 200, 500)}
told.told(not others, "no status but 200 and 500", others)
print("of %d answers %d were 500, %d cut off" % (
    sum(counts.values()), sum(n for k, n in counts.items() if k[0] == 500),
    sum(n for k, n in counts.items() if k[0] == 0)))
for k, v in statuses.items():
    if k[0] == 500:
        print("500 to %s %s: %s" % (k[1], k[2], sorted(set(v))))
