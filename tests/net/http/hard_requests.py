"""The requests of tests/net/http/hard-requests."""
import hashlib
import os
import random
import re
import time

from driver import Connection, ERRORS, Failure, HANGS_S, Node, Refused, awaited, shell

ADMIN = os.environ["ADMIN"]
REGISTER = "agent/service/register"
SERVER, CLIENT = Node("node1"), Node("node2")


def verdict(ok, what):
    shell("pass" if ok else "fail", what)


def refusal(path, body):
    """Returns the error of a write with the management token, or an empty text."""
    try:
        CLIENT.put(path, ADMIN, body)
    except Refused as error:
        return str(error)
    return ""


def slow_streams():
    SERVER.put("acl/policy", ADMIN, {"Name": "p", "Rules": 'agent_prefix "" { policy = "read" }'})
    token = SERVER.put("acl/token", ADMIN, {"Policies": [{"Name": "p"}]})["SecretID"]
    secrets = {"agent/monitor": token, "agent/metrics/stream": token, "snapshot": ADMIN}
    streams = {path: Connection(CLIENT, HANGS_S) for path in secrets}
    shell("pair_signal_server", "STOP")
    for path, stream in streams.items():
        stream.request("GET", "/v1/" + path, headers={"X-Consul-Token": secrets[path]})
    time.sleep(2)       # This is the fault.  After one second, apid watches for a hang-up.
    shell("pair_signal_server", "CONT")
    for path, stream in streams.items():
        try:
            status = stream.getresponse().status
        except ERRORS:
            status = None
        verdict(status is not None, "%s responds after a slow lookup (%s)" % (path, status))
        stream.close()
    awaited(CLIENT.put, "kv/probe", ADMIN, 1)


def copied_tags():
    tags = ["%0100d" % i for i in range(1000)]
    service = {"Service": "big", "Tags": tags}
    for count, refused in (2, False), (100, True):
        checks = [{"Node": "n", "CheckID": "c%d" % i, "ServiceID": "big"} for i in range(count)]
        timers = [{"TTL": "1h"}] * count
        CLIENT.put(REGISTER, ADMIN, {"Name": "grows", "Checks": timers})
        CLIENT.put("catalog/register", ADMIN,
                   {"Node": "n", "Address": "10.0.0.9", "Service": {"Service": "big"}})
        for path, body in (
            ("txn", [{"Service": {"Verb": "set", "Node": "n", "Service": service}}]
             + [{"Check": {"Verb": "set", "Check": check}} for check in checks]),
            ("catalog/register",
             {"Node": "n", "Address": "10.0.0.9", "Service": service, "Checks": checks}),
            (REGISTER, {"Name": "big", "Tags": tags, "Checks": timers}),
            (REGISTER, {"Name": "grows", "Tags": tags}),
        ):
            error = refusal(path, body)
            verdict("copies of the service's tags" in error if refused else not error,
                    "%s %s %d copies of 100 kB" % (path, "refuses" if refused else "takes", count))
    for name in "big", "grows":
        CLIENT.put("agent/service/deregister/" + name, ADMIN)


def repeated_sources():
    for names, message in (
        ("b a c", ""),
        ("b a b a", 'Sources[2] defines "b"'),
        ("* a * a", 'Sources[1] defines "a"'),
        ("a x* a", "Sources[1].Name"),
        ("a a a x*", 'Sources[1] defines "a"'),
    ):
        error = refusal("config", {"Kind": "service-intentions", "Name": "db", "Sources": [
            {"Name": name, "Action": "allow"} for name in names.split()]})
        verdict(message in error and bool(error) == bool(message),
                "the first fault among the sources %s is named" % names)


def registered():
    return {kind: {key: row.get("ServiceID") for key, row in
                   CLIENT.get("agent/" + kind, ADMIN).items()} for kind in ("services", "checks")}


def compare_files():
    for kind, ids in registered().items():
        names = os.listdir("%s/node2/data/catalog/%s" % (os.environ["T"], kind))
        stored = {name for name in names if re.fullmatch("[0-9a-f]{32}", name)}
        if stored != {hashlib.new("md5", key.encode()).hexdigest() for key in ids}:
            raise Refused("there are %d files for the %s %s" % (len(stored), kind, ids))


def replacements():
    draw = random.Random(int(os.environ["SEED"]))

    def definition(service_id):
        ids = draw.sample(["c1", "C1", "c2", "c3"], draw.randrange(3))
        return {"ID": service_id, "Name": draw.choice(["web", "db"]),
                "Checks": [{"CheckID": key, "TTL": "1h"} for key in ids]}

    accepted = 0
    for _ in range(300):
        first, second = draw.sample(["a", "A", "b", "a-sidecar-proxy", "A-sidecar-proxy"], 2)
        body = definition(first)
        if draw.random() < 0.6:
            body["Connect"] = {"SidecarService": definition(draw.choice(["", "", second]))}
        accepted += not refusal(REGISTER + draw.choice(["", "?replace-existing-checks=true"]), body)
        awaited(compare_files)
    verdict(accepted > 150, "the files match the agent after %d registrations" % accepted)
    before = registered()
    CLIENT.api.close()
    shell("pair_restart")
    verdict(registered() == before, "a restart restores the same services and checks")


try:
    slow_streams()
    copied_tags()
    repeated_sources()
    replacements()
except Failure as failure:
    shell("fail", failure)
shell("check", "no daemon has died", "pair_survived")
shell("finish")
