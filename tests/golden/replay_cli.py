"""Recorded commands again: blocks of "host$ command", what it printed on both
outputs, its exit status.  `cat NAME` in front of a command has the file's
content in the recording, so the file is made from it.  Usage texts are cut at
"Usage:" on both sides: ours are our own."""
import os
import re
import signal
import subprocess
import threading
import time

import compare

BLOCK = re.compile(r"^node1\$ (.*?)\n--- stdout\n(.*?)--- stderr\n(.*?)--- exit (\d+)$",
                   re.DOTALL | re.MULTILINE)
COMMAND_S = 120
# A watch that was ended after some time, and what was done each second meanwhile.
FOLLOWS = re.compile(r"(?:\((sleep 1; .*)\) & )?timeout -s INT \d+ (consul watch .*)")
TOLD = re.compile(r"^idx=", re.MULTILINE)
# What changes nothing is asked again until all that was done before is seen.
READS = re.compile(r"dig |curl -s |(timeout \d+ )?consul (members|catalog|maint$|watch|info|kv get|operator)")
SEEN_S = 30
VERDICT = "Configuration is valid!\n"


def lines_of(text, command):
    text = re.sub(r"^[Uu]sage:.*", "<usage>", text, flags=re.DOTALL | re.MULTILINE)
    text = compare.UUID.sub("<uuid>", text)
    text = re.sub(r"(?<=  )[0-9a-f]{8}(?=  )", "<id>", text)
    text = re.sub(r"^; <<>> DiG [\w.~+-]+ <<>>", "; <<>> DiG <version> <<>>", text, flags=re.MULTILINE)
    if "consul keygen" in command:
        text = re.sub(r"^[A-Za-z0-9+/]{43}=$", "<key>", text, flags=re.MULTILINE)
    if "consul info" in command:
        text = re.sub(r"= \d+$", "= <number>", text, flags=re.MULTILINE)
    if "snap" in command:
        text = re.sub(r"\b[0-9a-f]{64}\b", "<hash>", text)
        text = re.sub(r'(?<="Peers":)"[\w+/=]+"', "<address>", text)
        text = re.sub(r"\d+", "<number>", text)
    if "consul intention" in command:
        text = re.sub(r"^(Created At: +)\w+day, \d\d-\w+-\d\d [\d:]+ \S+$", r"\1<time>", text,
                      flags=re.MULTILINE)
    if "consul kv" in command:
        text = re.sub(r"^((?:Create|Modify)Index  +)\d+$", r"\1<number>", text, flags=re.MULTILINE)
    if "consul watch" in command or "consul config" in command or "curl" in command:
        text = re.sub(r'((?:Create|Modify|Lock)Index": ?|LTime": ?|idx=|CONSUL_INDEX=)\d+',
                      r"\1<number>", text)
    # Columns of addresses are as wide as this node's.
    text = re.sub(r"(127\.[\d.:]+|Address|TaggedAddresses)  +", r"\1  ", text)
    return text.rstrip().split("\n")       # recordings end there


def differ(what, recorded, ours):
    out = [f"{what}: recorded only: {line}" for line in recorded if line not in ours]
    out += [f"{what}: ours only: {line}" for line in ours if line not in recorded]
    if not out and recorded != ours:
        out = [f"{what}: order: {ours}"]
    return out


class Replay:
    def __init__(self, node, table):
        self.node, self.table = node, table
        self.dir = node.dir + "/cli"
        if not os.path.exists(self.dir):
            os.mkdir(self.dir)
            os.symlink(node.bin + "/discoctl", self.dir + "/consul")
            os.symlink(node.dir + "/consul.json", self.dir + "/consul.json")
        self.env = {"PATH": f"{self.dir}:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C",
                    "CONSUL_HTTP_ADDR": f"{node.address}:{node.ports['http']}"}

    def shell(self, alone):
        """A private address is what an agent looks for when it checks its
        configuration, so that is done on a network that has one."""
        if not alone:
            return ["sh", "-c"]
        new = "-n" if os.geteuid() == 0 else "-rn"
        return ["unshare", new, "sh", "-c", "ip link add v0 type veth peer name v1 && "
                'ip addr add 10.0.0.2/24 dev v0 && ip link set v0 up && ip link set v1 up && '
                'exec sh -c "$1"', "sh"]

    def make_file(self, command, out):
        m = re.match(r"cat ([^\s;]+)(; echo)?", command)
        if m:
            text = out.removesuffix(VERDICT)
            with open(f"{self.dir}/{m[1]}", "w") as f:
                f.write(text[:-1] if m[2] else text)

    def lines_of(self, text, command):
        return lines_of(text, command)

    def run(self, command, alone):
        p = subprocess.run(self.shell(alone) + [command], cwd=self.dir, env=self.env, text=True,
                           capture_output=True, timeout=COMMAND_S)
        return p.stdout, p.stderr, p.returncode

    def follow(self, meanwhile, command, times):
        """What a watch tells so many times; the next thing is done when it has told the last."""
        p = subprocess.Popen(["sh", "-c", "exec " + command], cwd=self.dir, env=self.env, text=True,
                             stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        lines = []
        reader = threading.Thread(target=lambda: lines.extend(p.stdout))
        reader.start()
        todo = list(filter(None, (meanwhile or "").split("sleep 1; ")))
        end = time.monotonic() + COMMAND_S
        told = 0
        while told < times and p.poll() is None and time.monotonic() < end:
            now = len(TOLD.findall("".join(lines)))
            if now > told and todo:
                self.run(todo.pop(0).rstrip("; "), False)
            told = now
            time.sleep(0.05)
        ended = p.poll()
        p.send_signal(signal.SIGINT)
        reader.join()
        return "".join(lines), p.stderr.read(), 124 if ended is None else p.wait()

    def differences(self, command, out, err, status):
        alone = "consul validate" in command
        if not alone:
            command, out, err = (compare.localise(t, self.node) for t in (command, out, err))
        self.make_file(command, out)
        follows = FOLLOWS.fullmatch(command) if status == "124" else None
        if follows:
            ours = self.follow(*follows.groups(), len(TOLD.findall(out)))
        else:       # that command's timeout was for what hangs
            ours = self.run(re.sub(r"\btimeout \d+ ", f"timeout {COMMAND_S} ", command), alone)
        found = differ("stdout", self.lines_of(out, command), self.lines_of(ours[0], command))
        found += differ("stderr", self.lines_of(err, command), self.lines_of(ours[1], command))
        return found + compare.compare(int(status), ours[2], "exit")

    def file(self, path, name):
        self.node.clear()
        with open(path) as f:
            for command, *recorded in BLOCK.findall(f.read()):
                full = f"{name}: {command}"
                found = self.differences(command, *recorded)
                end = time.monotonic() + SEEN_S
                while READS.match(command) and self.table.unexpected(full, found) and \
                        time.monotonic() < end:
                    time.sleep(0.2)
                    found = self.differences(command, *recorded)
                self.table.report(full, found)
