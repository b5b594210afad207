"""Runs the rows of conventions_table.py with Consul's command and with disco's.

usage: conventions.py DIRECTORY SECONDS
The directory has Consul/bin/consul and disco/bin/consul.  A wait ends after the seconds.
"""
import base64
import fnmatch
import json
import os
import re
import signal
import subprocess
import sys
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor

sys.path.append("tests")
import conventions_table as table  # noqa: E402
from told import told  # noqa: E402

HANG_S = int(sys.argv[2])
# A process that has outlived a signal for this long counts as running.
SETTLE_S = 2


def read(path):
    try:
        with open(path, errors="replace") as file:
            return file.read()
    except (FileNotFoundError, ProcessLookupError):
        return ""


def wait_until(condition):
    deadline = time.monotonic() + HANG_S
    while not condition() and time.monotonic() < deadline:
        time.sleep(0.2)


class Side:
    """One of the two programs, with its agent and its working directory."""

    def __init__(self, name, port):
        self.name, self.address = name, "127.0.0.1:%d" % port
        self.dir = os.path.join(sys.argv[1], name)
        self.env = dict(os.environ, PATH=self.dir + "/bin:" + os.environ["PATH"], SHELL="/bin/sh",
                        CONSUL_HTTP_ADDR=self.address, TMPDIR=self.dir, LAST=str(port // 100))

    def run(self, line, **env):
        return subprocess.run(["bash", "-o", "pipefail", "-c", line], cwd=self.dir,
                              env=self.env | env, stdin=subprocess.DEVNULL, capture_output=True,
                              timeout=HANG_S)

    def make_jwt(self):
        """Writes an auth method's configuration, and a JWT that it accepts."""
        def encode(data):
            return base64.urlsafe_b64encode(data).rstrip(b"=").decode()

        self.run("openssl genrsa -out jwt.key 2048").check_returncode()
        public = self.run("openssl pkey -in jwt.key -pubout").stdout.decode()
        now = int(time.time())
        claims = {"sub": "test", "nbf": now - 60, "exp": now + 86400}
        text = encode(b'{"alg":"RS256"}') + "." + encode(json.dumps(claims).encode())
        signature = self.run("printf %s | openssl dgst -sha256 -sign jwt.key" % text).stdout
        files = dict(table.FILES, jwt=text + "." + encode(signature))
        files["method.json"] = json.dumps({"JWTValidationPubKeys": [public]})
        for name, content in files.items():
            with open(os.path.join(self.dir, name), "w") as file:
                file.write(content)


SIDES = (Side("Consul", 18500), Side("disco", 8500))
POOL = ThreadPoolExecutor(len(SIDES))


def commands_of_consul(group=""):
    """Returns the commands in Consul's help, without those that only have subcommands."""
    result = SIDES[0].run("consul %s -h" % group)
    text = (result.stdout + result.stderr).decode()
    listing = re.split("Available commands are:|Subcommands:", text)[-1]
    commands = []
    for word in re.findall(r"(?m)^    (\S+)", listing):
        name = (group + " " + word).strip()
        commands += commands_of_consul(name) if name in table.GROUPS else [name]
    return commands


unused = set(table.DIFFERENCES)


def compare(situation, command, line, status=None, **env):
    """Expects a listed difference, or the same outcome, with that status if one is given."""
    results = list(POOL.map(lambda side: side.run(line, **env), SIDES))
    got = tuple(str(r.returncode) + " out" * bool(r.stdout) + " err" * bool(r.stderr)
                for r in results)
    listed = [d for d in table.DIFFERENCES if d.situation == situation and command in d.commands]
    if listed:
        unused.discard(listed[0])
        good = got == (listed[0].consul, listed[0].disco)
    else:
        good = got[0] == got[1] and status in (None, results[0].returncode)
    told(good, "%s, %s: Consul %s, disco %s" % (command, situation, *got),
         [(r.stderr or r.stdout)[:150] for r in results])


def compare_commands():
    for side in SIDES:
        side.make_jwt()
    known = commands_of_consul()
    missing = set(known) - set(table.LONG_RUNNING | table.REFUSED | table.COMMANDS)
    told(len(known) > 70 and not missing, "the table has every command of Consul",
         (len(known), missing))
    for group in table.GROUPS:
        compare("no subcommand", group, "consul " + group)
    for command, arguments in (table.LONG_RUNNING | table.REFUSED | table.COMMANDS).items():
        line = "consul %s %s" % (command, arguments)
        # The many ACL commands share their handling of flags.
        if not command.startswith("acl ") or command.endswith(" create"):
            compare("unknown flag", command, "consul %s -no-such-flag" % command)
        if command not in table.WITHOUT_AGENT:
            compare("no agent", command, line, CONSUL_HTTP_ADDR="127.0.0.1:1")
        if command == "leave":
            for situation, name, other in table.SITUATIONS:
                compare(situation, name, other)
        if command in table.COMMANDS:
            compare("success", command, line, 0)
        elif command in table.REFUSED:
            compare("refusal", command, line, 1)
    told(not unused, "every listed difference has occurred", unused)


class Process:
    """A long-running command that will get one signal."""
    count = 0

    def __init__(self, side, subject, name):
        Process.count += 1
        self.side, self.subject, self.signal = side, subject, name
        self.base = "%s/process%d" % (side.dir, Process.count)
        env = side.env | {"N": str(Process.count), "BASE": self.base, "JOB": table.JOB}
        with open(self.base + ".out", "w") as out:
            self.process = subprocess.Popen(
                ["env", "--default-signal", "sh", "-c", "exec consul " + subject.line],
                cwd=side.dir, env=env, stdin=subprocess.PIPE, stdout=out, stderr=out,
                start_new_session=True)
        if subject.ready is None:
            # This is more than a pipe holds, so the command is reading when it returns.
            self.process.stdin.write(bytes(200000))
            self.process.stdin.flush()

    def is_ready(self):
        if (self.subject.ready or "") in read(self.base + ".out"):
            return True
        # This causes a log line for the monitor.
        urllib.request.urlopen("http://127.0.0.1:8500/v1/status/leader", timeout=HANG_S).close()
        return False

    def outcome(self):
        status = self.process.poll()
        text = "runs" if status is None else "dies" if status < 0 else "exits %d" % status
        pid = read(self.base + ".pid").strip()
        if not pid:
            return text
        if read("/proc/%s/stat" % pid).rpartition(") ")[2][:1] in ("", "Z"):
            return text + ", job ends"
        return text + (", job gets it" if read(self.base + ".got") else ", job runs")

    def end(self):
        try:
            os.killpg(self.process.pid, signal.SIGKILL)
        except ProcessLookupError:
            pass
        self.process.wait()


def compare_signals(subject):
    pairs = {name: [Process(side, subject, name) for side in SIDES] for name in subject.effects}
    processes = [p for pair in pairs.values() for p in pair]
    wait_until(lambda: all(p.is_ready() for p in processes))
    told(all(p.is_ready() for p in processes), subject.name + " starts",
         read(processes[0].base + ".out")[-300:])
    # Consul installs some handlers just after it has printed that it is ready.
    time.sleep(SETTLE_S / 2)
    for p in processes:
        p.process.send_signal(signal.Signals["SIG" + p.signal])
    time.sleep(SETTLE_S)

    def got(name):
        return tuple(p.outcome() for p in pairs[name])

    def as_listed(name):
        return all(map(fnmatch.fnmatch, got(name), subject.effects[name]))

    wait_until(lambda: all(map(as_listed, subject.effects)))
    for name, effect in subject.effects.items():
        what = "%s, SIG%s: Consul %s; disco %s" % (subject.name, name, effect.consul, effect.disco)
        told(as_listed(name), what, got(name))
    for p in processes:
        p.end()


holders = [Process(side, table.HOLDER, "KILL") for side in SIDES]
wait_until(lambda: all(p.is_ready() for p in holders))
for each in table.SUBJECTS:
    compare_signals(each)
for holder in holders:
    holder.end()
compare_commands()
