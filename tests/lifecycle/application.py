"""
The cluster's users, who keep working during every step: an application that writes keys
through each host in turn, and a caller without a token that tries to read them.
"""
import itertools
import threading
import time

from waiting import Failure


class Application:
    def __init__(self):
        self.token = None
        self.closed = False     # whether a caller without a token must be denied
        self.leaks = []         # the times when it was not
        self.total = 0
        self._acknowledged = set()
        self._epoch = 0
        self._numbers = itertools.count()
        self._lock = threading.Lock()

    def start(self, cluster):
        for job in self.write, self._read_without_token:
            threading.Thread(target=self._repeat, args=(cluster, job), daemon=True).start()

    def acknowledged(self):
        """Returns the keys that the cluster must have.  The value of each is its name."""
        with self._lock:
            return frozenset(self._acknowledged)

    def roll_back(self, keys):
        """Expects only these keys, after a loss that the manual announces."""
        with self._lock:
            self._acknowledged = set(keys)
            self._epoch += 1

    def new_key(self):
        return "app/%d" % next(self._numbers)

    def write(self, host, key=None):
        """Creates a key with a check-and-set, so the key must not exist."""
        epoch, key = self._epoch, key or self.new_key()
        response = host.http("PUT", "/v1/kv/%s?cas=0" % key, self.token, key)
        if response[0] != 200 or response[1].strip() != "true":
            raise Failure("%s: a write returns %s" % (host, response))
        with self._lock:
            self.total += 1
            # A write that began before a rollback may have been lost with it.
            if epoch == self._epoch:
                self._acknowledged.add(key)

    def _read_without_token(self, host):
        if self.closed:
            status, _ = host.http("GET", "/v1/kv/app/0?stale")
            if status in (200, 404):
                self.leaks.append("%s %s: status %d" % (time.strftime("%H:%M:%S"), host, status))

    @staticmethod
    def _repeat(cluster, job):
        for turn in itertools.count():
            time.sleep(0.25)
            hosts = cluster.hosts
            try:
                if hosts:
                    job(hosts[turn % len(hosts)])
            except Failure:
                pass    # The host is down, or there is no leader.
