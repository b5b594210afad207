#!/usr/bin/python3
"""replay_agents.py BUILD: recorded commands on a server and its agents.

A network of its own (run by `unshare -n`) with the addresses of the
recordings, and two clusters: a server with two agents, one of which leaves
and one of which dies, and a server and an agent with a key.  agents/STAGE.txt
has blocks as in replay_cli.py, each of the node in its prompt; what differs by
design is in agents/differences, where a row that explains nothing fails, too.

No agent of disco runs what `exec` asks for, so those of Consul are played here."""
import base64
import json
import os
import re
import subprocess
import sys
import threading
import time

sys.dont_write_bytecode = True
import compare
import replay_cli
from node import Node

HERE = os.path.dirname(os.path.abspath(__file__))
ADDRESS = {"node1": "10.0.0.2", "node2": "10.0.0.3", "node3": "10.0.0.4"}
READY_S, WITHIN_S, PLACES_S = 60, 60, 120
BLOCK = re.compile(r"^(node\d)\$ (.*?)\n--- stdout\n(.*?)--- stderr\n(.*?)--- exit (\d+)$",
                   re.DOTALL | re.MULTILINE)
# What may be asked again, until all have heard and all have answered in time.
AGAIN = re.compile(r"consul (members|catalog|rtt|exec|keyring)\b")
NO_NEWLINE = "(no newline at end)\n"
KEY = {"encrypt": "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s="}
# Tables as recorded.
PLAIN = {"node_meta": {}, "enable_script_checks": False}


def network():
    """One where an address that nobody has is found to be nobody's."""
    for command in ["link set lo up", "link add v0 type veth peer name v1",
                    "link set v0 up", "link set v1 up"] + [
                        f"addr add {a}/24 dev v0" for a in ADDRESS.values()]:
        subprocess.run(["ip"] + command.split(), check=True)


class Players(threading.Thread):
    """What agents of Consul do when `consul exec` asks.  Its event is shown to
    nobody, so these go by the job's key, and those play who did then."""

    def __init__(self, node):
        super().__init__(daemon=True)
        self.node, self.names, self.seen, self.over = node, [], set(), threading.Event()

    def run(self):
        while not self.over.wait(0.05):
            status, _, text = self.node.request("GET", "/v1/kv/_rexec/?keys")
            for key in json.loads(text) if status == 200 else []:
                if key.endswith("/job") and key not in self.seen:
                    self.seen.add(key)
                    self.play(key)

    def play(self, key):
        status, _, text = self.node.request("GET", f"/v1/kv/{key}?raw")
        if status == 404:       # the command has stopped waiting
            return
        job = json.loads(text)
        at, session = "/v1/kv/" + key.removesuffix("job"), key.split("/")[1]
        for name in self.names:
            self.act(f"{at}{name}/", name, job, session)

    def act(self, at, name, job, session):
        def put(key, text):
            self.node.request("PUT", f"{at}{key}?acquire={session}", text)

        put("ack", "")
        script = base64.b64decode(job["Script"]).decode() if job.get("Script") else \
            job.get("Command")
        p = subprocess.run(
            job["Args"] if job.get("Args") else
            ["sh", "-c", f"hostname() {{ echo {name}; }}\n{script}"],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            text=True, check=False)
        put("out/00000", p.stdout)
        put("exit", str(p.returncode))


class Cli(replay_cli.Replay):
    def __init__(self, node, table):
        super().__init__(node, table)
        os.symlink("../data", self.dir + "/data")

    def lines_of(self, text, command):
        text = text.removesuffix(NO_NEWLINE)
        text = re.sub(r"rtt: [\d.]+ ms", "rtt: <measured>", text)
        text = re.sub(r"in [\d.]+ seconds", "in <measured> seconds", text)
        text = re.sub(r"\d\d:\d\d:\d\d up .*load average.*", "<load>", text)
        if "-detailed" not in command:
            text = re.sub(r"^([\w.]+  +[\d.:]+)  +", r"\1  ", text, flags=re.MULTILINE)
        lines = [line.rstrip() for line in replay_cli.lines_of(text, command)]
        if "-near" in command:          # by what was measured, of a node to itself, too
            return lines[:1] + sorted(lines[1:])
        # Who is heard first, and which key is listed first, is as it happens.
        return sorted(lines) if "consul exec" in command or "rtt" in command or \
            "keyring -list" in command else lines

    def differences(self, command, out, err, status):
        command = command.replace("/srv/", self.node.dir + "/") \
            .replace(" consul.sock", " ../consul.sock")
        return super().differences(command, out, err, status)


class Cluster:
    def __init__(self, build, table, configs):
        self.table, self.players = table, None
        self.nodes, self.cli = {}, {}
        try:
            self.start(build, configs)
        except Exception:
            self.stop(True)
            raise

    def start(self, build, configs):
        for name, config in configs.items():
            self.nodes[name] = Node(build, name=name, address=ADDRESS[name],
                                    joins=self.nodes.get("node1"), **{**PLAIN, **config})
        for name, node in self.nodes.items():
            node.known = {}
            node.wait_ready(READY_S)
            self.cli[name] = Cli(node, self.table)

    def wait_places(self):
        """Coordinates come when it is their turn, after up to half a minute."""
        end = time.monotonic() + PLACES_S
        while len(self.nodes["node1"].get("/v1/coordinate/nodes") or []) < len(self.nodes):
            if time.monotonic() > end:
                raise RuntimeError(f"not everybody's place within {PLACES_S} s")
            time.sleep(0.2)

    def stage(self, stage):
        with open(f"{HERE}/agents/{stage}.txt") as f:
            blocks = BLOCK.findall(f.read())
        for on, command, *recorded in blocks:
            name = f"{stage}: {on}: {command}"
            if self.players:
                self.players.names = re.findall(r"==> (node\d): finished", recorded[0])
            end = time.monotonic() + WITHIN_S
            while True:
                found = self.cli[on].differences(command, *recorded)
                if not AGAIN.search(command) or not self.table.unexpected(name, found) or \
                        time.monotonic() > end:
                    break
                time.sleep(0.2)
            self.table.report(name, found)
            if command == "consul leave" and recorded[-1] == "0":
                self.nodes[on].process.wait(READY_S)    # before others are asked

    def stop(self, tails):
        for node in reversed(self.nodes.values()):
            node.stop()
            if tails:
                node.tail()
            node.remove()


def three(build, table, cluster):
    cluster.append(Cluster(build, table, {name: {} for name in ADDRESS}))
    cluster[-1].wait_places()
    cluster[-1].stage("1-three")
    cluster[-1].stage("2-leave")
    cluster[-1].stage("3-force-leave")
    cluster[-1].nodes["node2"].kill()
    cluster[-1].stage("4-failed")


def encrypted(build, table, cluster):
    cluster.append(Cluster(build, table, {"node1": KEY, "node2": {
        **KEY, "addresses": {"http": "{address} unix://{dir}/consul.sock"},
        "ports": {"dns": -1}}}))
    players = cluster[-1].players = Players(cluster[-1].nodes["node1"])
    players.start()
    cluster[-1].stage("5-encrypted")
    players.over.set()
    players.join()


def main():
    start = time.monotonic()
    network()
    table = compare.Differences(HERE + "/agents/differences")
    for what in three, encrypted:
        failed, cluster = len(table.failed), []
        try:
            what(sys.argv[1], table, cluster)
        except Exception as e:
            table.fail(f"agents: {type(e).__name__}: {e}")
        for c in cluster:
            c.stop(len(table.failed) > failed)
    table.unused()
    print(f"# tests/golden/agents: {table.checked} answers, {len(table.rows)} differences by "
          f"design, {time.monotonic() - start:.0f} s, {table.verdict()}")
    return 1 if table.failed else 0


if __name__ == "__main__":
    sys.exit(main())
