"""
The servers of fault/procedures, and the record of the keys that they must hold.  The test reads
backups and disks itself, so that its verdict does not depend on disco's own comparison.
"""
import gzip
import io
import itertools
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tarfile

from driver import ERRORS, HANGS_S, Connection, Failure, Node, Refused, awaited, shell

sys.path.append("tests")
from model_wire import unpack  # noqa: E402

TMP = pathlib.Path(os.environ["T"])
KEY = re.compile(r"app/\d{6}")
KEY_RECORD = b"\x02"


def require(condition, message):
    """Fails an attempt, which awaited() repeats."""
    if not condition:
        raise Refused(message)


def verdict(condition, what, detail=""):
    if not condition:
        raise Failure("%s: %s" % (what, detail))
    shell("pass", what)


class Backup:
    def __init__(self, path):
        self.path = path
        with tarfile.open(fileobj=io.BytesIO(gzip.decompress(path.read_bytes()))) as archive:
            meta = json.load(archive.extractfile("meta.json"))
            self.state = archive.extractfile("state.bin").read()
        self.position = meta["Term"], meta["Index"]
        self.keys = set()
        records = io.BytesIO(self.state)
        unpack(records)
        while kind := records.read(1):
            row = unpack(records)
            if kind == KEY_RECORD and KEY.fullmatch(row["Key"]) and row["Value"] == row["Key"]:
                self.keys.add(row["Key"])


class Host(Node):
    def __init__(self, name, configuration):
        super().__init__(name)
        self.dir = TMP / name
        self.data = self.dir / "data"
        self.raft = self.data / "catalog/raft"
        self.running = False
        (self.dir / "consul.json").write_text(json.dumps(configuration))

    def start(self, *options):
        (self.dir / "etc").mkdir(exist_ok=True)
        shell("agent", self, "-config-dir", self.dir / "etc", *options)
        self.running = True

    def crash(self):
        shell("crash_host", self)
        self.running = False

    def stop(self):
        if self.running:
            shell("stop_agent", self, "QUIT")
        self.crash()

    def erase(self):
        self.crash()
        for name in "data", "etc":
            shutil.rmtree(self.dir / name, ignore_errors=True)

    def start_without_log(self, *options):
        self.stop()
        shutil.rmtree(self.raft)
        self.start(*options)

    def copy_disk(self):
        shutil.rmtree(self.dir / "image", ignore_errors=True)
        shell("pause_host", self)
        subprocess.run(["cp", "-a", self.data, self.dir / "image"], check=True)
        shell("resume_host", self)

    def put_disk_back(self):
        self.crash()
        shutil.rmtree(self.data)
        subprocess.run(["cp", "-a", self.dir / "image", self.data], check=True)

    def run(self, program, *words, text=""):
        result = self.inside(lambda: subprocess.run(
            [os.environ["BIN"] + "/" + program, *words], input=text, capture_output=True, text=True,
            timeout=2 * HANGS_S, env={"CONSUL_HTTP_ADDR": "unix://%s/run/disco.sock" % self.dir}))
        require(result.returncode == 0,
                "%s: %s: %s" % (self, words[:3], " ".join(result.stderr.split())))
        return result.stdout

    def ctl(self, *words, text=""):
        return self.run("discoctl", *words, text=text)

    def change(self, *words, text=""):
        return self.ctl("cluster", *words, "-run-dir", self.dir / "run", text=text)

    def node_id(self):
        return (self.data / "node-id").read_text().strip()

    def save(self):
        self.ctl("snapshot", "save", "-stale", self.dir / "own.snap")
        return Backup(self.dir / "own.snap")

    def save_stopped(self, *options):
        self.run("discod", "-save", self.dir / "last.snap", "-data-dir", self.data, *options)
        return Backup(self.dir / "last.snap")

    def keys_on_disk(self):
        return {key for file in self.raft.iterdir()
                for key in KEY.findall(file.read_text("latin-1"))}


class Cluster:
    def __init__(self, voters):
        names = ["node%d" % (i + 1) for i in range(voters + 1)]
        configuration = {"retry_join": names[:-1], "retry_interval": "1s",
                         "disable_coordinates": True,
                         "autopilot": {"server_stabilization_time": "1s", "min_quorum": voters}}
        *self.servers, self.spare = [Host(name, configuration) for name in names]
        self.quorum = voters // 2 + 1
        self.required = set()   # acknowledged
        self.possible = set()   # unanswered, or lost as the guide allows
        self.numbers = itertools.count()
        self.token = ""

    def create(self, *options, times=1):
        first = self.servers[0]
        first.start()
        for _ in range(times):
            first.change("create", *options)
        self.token = json.loads((first.data / "secure/state.json").read_text())["master"]
        for server in self.servers[1:]:
            server.start()
            ticket = awaited(first.ctl, "ticket", "-server", "-node", server.name)
            for _ in range(times):
                server.change("join", text=ticket)

    def running(self):
        return [server for server in self.servers if server.running]

    def others(self, *servers):
        return [server for server in self.servers if server not in servers]

    def request(self, server, method, path, body=None, timeout=15):
        connection = Connection(server, timeout)
        try:
            return json.loads(connection.send_request(method, path, self.token, body)[0])
        finally:
            connection.close()

    def leader(self):
        for server in self.running():
            if self.request(server, "GET", "status/leader") == server.address + ":8300":
                return server
        raise Refused("there is no leader")

    def new_key(self):
        key = "app/%06d" % next(self.numbers)
        self.possible.add(key)
        return key

    def write(self, count, server=None):
        for _ in range(count):
            key = self.new_key()
            awaited(self.request, server or self.running()[0], "PUT", "kv/" + key, key.encode())
            self.required.add(key)

    def try_write(self, server, key):
        try:
            self.request(server, "PUT", "kv/" + key, key.encode(), timeout=1)
            self.required.add(key)
        except ERRORS:
            pass

    def may_lose_all_but(self, keys):
        self.possible |= self.required
        self.required &= keys

    def return_to(self, backup):
        self.required, self.possible = set(backup.keys), set()

    def have_caught_up(self):
        """Does every server vote, and have the newest key on its disk?"""
        health = self.request(self.leader(), "GET", "operator/autopilot/health")
        require(sum(s["Voter"] for s in health["Servers"]) == len(self.servers), health)
        for server in self.servers:
            require(max(self.required) in server.keys_on_disk(), "%s lags" % server)

    def start_all(self):
        for server in self.others(*self.running()):
            server.start()

    def settle(self):
        self.start_all()
        self.write(1)
        awaited(self.have_caught_up)

    def backups_at_one_index(self):
        backups = [server.save() for server in self.servers]
        require(len({b.position for b in backups}) == 1, [b.position for b in backups])
        return backups

    def verify(self):
        """Checks the promise: the servers recover, are equal, and have exactly the right keys."""
        self.settle()
        shell("check_recovery_of_servers", self.token, *self.servers)
        backups = awaited(self.backups_at_one_index)
        keys = backups[0].keys
        verdict(len({b.state for b in backups}) == 1, "the servers' backups are equal",
                [sorted(b.keys ^ keys) for b in backups])
        verdict(self.required <= keys, "no write is lost", sorted(self.required - keys))
        extra = keys - self.required - self.possible
        verdict(not extra, "no discarded write has returned", sorted(extra))
        self.return_to(backups[0])

    def count_mismatches(self):
        return sum((server.dir / "log/catalogd.log").read_bytes().count(b"the hashes do not match")
                   for server in self.servers)
