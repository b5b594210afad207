"""
streams-resume.py STEP STATE SERVER...: the step "subscribe" follows some lists at
the first server, and saves the copies in the file STATE.  The step "resume"
deploys, and resumes them at the last server, which has never had a subscriber.
"""
import json
import os
import pickle
import sys
import urllib.error
import urllib.request

from subscriber import HANGS_S, Request, connect, framed

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "../.."))
from told import told, within  # noqa: E402

STEP, STATE, *SERVERS = sys.argv[1:]
INSTANCES = 200
LISTS = {1: "web", 2: "web", 1000: "web", 1001: "web", 1002: "k/", 1003: "any", 1004: ""}
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def http(server, path, body=None):
    """Returns None if there is no such key."""
    request = urllib.request.Request(f"http://{server}:8500/v1/{path}",
                                     body and json.dumps(body).encode(),
                                     method="PUT" if body else "GET")
    try:
        with OPENER.open(request, timeout=HANGS_S) as response:
            return json.load(response)
    except urllib.error.HTTPError as e:
        if e.code != 404:
            raise
        return None


def put(i, port=80):
    node = f"h{i}"
    return [{"Node": {"Verb": "set", "Node": {"Node": node, "Address": "10.1.0.1"}}},
            {"Service": {"Verb": "set", "Node": node, "Service": {
                "ID": "web", "Service": "web", "Port": port, "Connect": {"Native": True}}}},
            {"Check": {"Verb": "set", "Check": {
                "Node": node, "CheckID": "c", "Name": "c", "ServiceID": "web"}}},
            {"KV": {"Verb": "set", "Key": f"k/{i}", "Flags": port}}]


def write(mark, ops):
    http(SERVERS[0], "txn", ops + [{"KV": {"Verb": "set", "Key": mark}}])
    within(f"every server has the write {mark}",
           lambda: all(http(server, f"kv/{mark}?stale") for server in SERVERS))


def ports(stream):
    return {key: instance.Service.Port for key, instance in stream.instances.items()}


def subscribe():
    write("first", [])
    for first in range(0, INSTANCES, 10):
        http(SERVERS[0], "txn", [op for i in range(first, first + 10) for op in put(i)])
    write("filled", put(0, 81))
    conn = connect(SERVERS[0])
    streams = {topic: conn.subscribe(Topic=topic, Key=key) for topic, key in LISTS.items()}
    told(all(s.ready for s in streams.values()), "every list has its snapshot")
    # Other servers know the index of an event of topic 2, but not that of its snapshot.
    before = streams[2].index
    write("changed", put(0, 82))
    conn.until(lambda: all(streams[topic].index > before for topic in (1, 2)))
    copies = {}
    for topic, stream in streams.items():
        end = next(e for e in stream.events if e.EndOfSnapshot)
        summary = stream.events[stream.events.index(end) - 1].Update
        fields = {"Index": stream.index} if topic < 1000 else {
            "Index": end.Index, "Digest": summary.Digest, "History": summary.History,
            "Resume": True}
        copies[topic] = fields, stream.received, ports(stream)
    with open(STATE, "wb") as f:
        pickle.dump(copies, f)


def resume():
    with open(STATE, "rb") as f:
        copies = pickle.load(f)
    write("deployed", put(1, 83) + put(INSTANCES) + [
        {"Node": {"Verb": "delete", "Node": {"Node": "h2"}}},
        {"KV": {"Verb": "delete", "Key": "k/2"}}])
    want = {(i["Node"]["Node"], "web"): i["Service"]["Port"]
            for i in http(SERVERS[-1], "health/service/web")}
    conn = connect(SERVERS[-1])
    for topic, (fields, snapshot_bytes, had) in copies.items():
        request = Request(Topic=topic, Key=LISTS[topic], **fields)
        stream = conn.call(framed(request.SerializeToString()))
        stream.instances = dict.fromkeys(had)
        conn.until(lambda: stream.end or stream.ready or (
            topic < 1000 and stream.events and not stream.events[0].NewSnapshotToFollow))
        told(not stream.end and stream.received * 20 <= snapshot_bytes,
             f"topic {topic} resumes for at most a twentieth of its snapshot",
             (stream.end, stream.received, snapshot_bytes))
        if topic < 1000:
            got = {key: i.Service.Port if i else had[key] for key, i in stream.instances.items()}
            told(got == want, "its instances are current", got.items() ^ want.items())


{"subscribe": subscribe, "resume": resume}[STEP]()
