"""
The load of tests/fault/matrix, and the check of its outcome.

    matrix.py load NODE DIR SEED ADDRESS
        Runs until DIR/stop exists.  It writes keys, registers services, takes
        locks, and asks DNS for the service "web", which must have this address.
        The records go to DIR/NODE.*.{writes,services,locks,dns}.
    matrix.py check NAMES FILE...
        NAMES is a JSON list of the keys or services that exist.  It must have
        every acknowledged one, and none whose request certainly failed.
"""
import json
import os
import re
import sys
import time

import history
import tally

# After these errors, a key may or may not have been written.
UNKNOWN = re.compile(r"lost|EOF|timed out|deadline|restart|not running|may still be applied")


def outcome(response):
    """True if acknowledged, False if it certainly failed, None if unknown."""
    if response is None:
        return None
    if response[0] == 200:
        return True
    return None if UNKNOWN.search(response[1].decode()) else False


def changes(request, pause_s):
    def once(rng, client, write, thread):
        name = history.unique("%s-%d" % (thread, os.getpid())).replace(".", "-")
        response = client.ask("PUT", *request(name))
        write(name=name, ok=outcome(response), response=repr(response))
        time.sleep(pause_s * 2 * rng.random())
    return once


def load(node, folder, seed, address):
    history.DNS_TIMEOUT_S = 60      # A busy machine is not a fault.
    recorder = history.Recorder(node, folder, seed)
    recorder.spawn(changes(lambda name: ("/v1/kv/" + name, "x" * 2000), 0.05), "writes", 0)
    recorder.spawn(changes(lambda name: ("/v1/agent/service/register",
                                         json.dumps({"Name": name})), 0.3), "services", 1)
    recorder.spawn(history.locks, "locks", 2)
    recorder.spawn(history.dns("web.service.consul", [address]), "dns", 3)
    for thread in recorder.threads:
        thread.join()
    return True


def check(names, *files):
    with open(names) as f:
        present = set(json.load(f))
    rows = list(tally.records(files))
    wrong = [r for r in rows if r["ok"] is not None and r["ok"] != (r["name"] in present)]
    print("%d acknowledged, %d failed, %d unknown" %
          tuple(sum(r["ok"] is v for r in rows) for v in (True, False, None)))
    for r in wrong[:10]:
        print("%s %s: %s" % (r["name"], "is lost" if r["ok"] else "exists", r["response"]))
    return any(r["ok"] for r in rows) and not wrong


if __name__ == "__main__":
    sys.exit(not {"load": load, "check": check}[sys.argv[1]](*sys.argv[2:]))
