"""
A host with the disco package: a network namespace of tests/lib.sh with its own name,
/etc/disco, /var/lib/disco, /run and /root, so that the manual's commands run unchanged.
"""
import collections
import ctypes
import http.client
import json
import os
import re
import shutil
import signal
import socket
import struct
import subprocess
import time

import waiting
from waiting import Failure, eventually, note, require

CLONE_NEWNET = 0x40000000
libc = ctypes.CDLL(None, use_errno=True)

# Runs in new mount and UTS namespaces, and then keeps them alive until the power is cut.
BOOT = """
hostname "$NAME"
mount -t tmpfs -o mode=755 run /run
mkdir /run/package /run/new /run/old /run/etc /run/etc.work /run/host
mount --bind "$NEW" /run/new
[ -z "$OLD" ] || mount --bind "$OLD" /run/old
mount --bind "/run/$PACKAGE" /run/package
mount --bind "$HOST" /run/host
cp /etc/hosts /run/etc/
mount -t overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/etc.work etc /etc
rm -f /etc/disco.json
mount -t tmpfs -o mode=755 lib /var/lib
mount -t tmpfs -o mode=755 log /var/log
mkdir -p /etc/default /etc/init.d /etc/disco /var/lib/disco /var/log/disco
mount --bind /run/host/disk/etc /etc/disco
mount --bind /run/host/disk/data /var/lib/disco
mount --bind /run/host/disk/root /root
mount --bind /run/host/log /var/log/disco
cp --remove-destination "$INIT_SCRIPT" /etc/init.d/disco
ip link set eth0 up
cd /root
echo booted
exec sleep infinity
"""


# The programs of one version.  The name is "new" or "old", and the version is like (1, 2).
Package = collections.namedtuple("Package", "name directory version")


def find_package(name, directory):
    output = subprocess.check_output([directory + "/discoctl", "version"], text=True)
    version = re.search(r"disco v?(\d+)\.(\d+)", output)
    return Package(name, directory, (int(version[1]), int(version[2])))


def _runs(pid):
    """A zombie does not run.  The init of a container can take seconds to reap it."""
    try:
        with open("/proc/%d/status" % pid) as f:
            status = f.read()
    except (FileNotFoundError, ProcessLookupError):
        return False
    return not ("State:\tZ" in status and "Threads:\t1\n" in status)


def _gone(pids):
    require(not any(map(_runs, pids)), "%s still run" % pids)


def _enter(namespace_path):
    with open(namespace_path) as namespace:
        if libc.setns(namespace.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), "setns")


class Host:
    def __init__(self, name, tmp, tag, packages):
        self.name = name
        self.address = "10.0.0.%d" % (int(name[len("node"):]) + 1)
        self.dir = os.path.join(tmp, name)
        self.namespace = tag + name
        self.switch = tag + "sw"
        self.switch_port = tag + name[len("node"):]
        self.packages = packages    # all that can be installed
        self.package = None     # the one that is
        self.options = ""       # DISCO_OPTS of /etc/default/disco
        self.init = None        # the process that holds the namespaces
        os.mkdir(self.dir + "/log")
        self.unplug()

    def __repr__(self):
        return self.name

    # ---- the machine ----

    def install(self, package):
        """Boots a new machine with this name and address, an empty disk and the package."""
        self.power_off()
        note("%s is a new machine" % self)
        shutil.rmtree(self.dir + "/disk", ignore_errors=True)
        for part in "etc", "data", "root":
            os.makedirs("%s/disk/%s" % (self.dir, part))
        self.package, self.options = package, ""
        self.power_on()

    def replace_package(self, package):
        """Installs another version and restarts the agent, as apt does."""
        note("%s# apt install -y --allow-downgrades /root/%s/disco_*.deb" % (self, package.name))
        self.quietly("mount --bind /run/%s /run/package" % package.name)
        self.package = package
        self.systemctl("restart")

    def power_on(self):
        env = dict(os.environ, NAME=self.name, HOST=self.dir, PACKAGE=self.package.name, OLD="",
                   INIT_SCRIPT=os.path.abspath("rc.d/disco"))
        env.update((package.name.upper(), package.directory) for package in self.packages)
        self.init = subprocess.Popen(
            ["ip", "netns", "exec", self.namespace, "unshare", "-u", "sh", "-ec", BOOT], env=env,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        line = self.init.stdout.readline()
        require(line == "booted\n", "%s does not boot: %s" % (self, line))
        self._write_defaults()

    def power_off(self):
        """Cuts the power: the host vanishes from the network, and its processes die."""
        if self.init is None:
            return
        note("%s loses power" % self)
        self.unplug()
        self.init.kill()
        self.init.communicate()
        self.init = None
        self._kill_all()

    def _kill_all(self, but=None):
        while pids := {int(p) for p in self._ip("netns", "pids", self.namespace).split()} - {but}:
            for pid in pids:
                try:
                    os.kill(pid, signal.SIGKILL)
                except ProcessLookupError:
                    pass
            eventually(_gone, pids)

    def set_clock(self, shift_s):
        """Shifts the wall clock until the next boot.  Call it first before any daemon runs."""
        note("%s: the clock is set to %+d s" % (self, shift_s))
        # The programs have mapped this file, so it must not be truncated.
        with open(os.open(self.path("/run/machine"), os.O_WRONLY | os.O_CREAT), "wb") as f:
            f.write(struct.pack("=qq", shift_s, 0))
        if not os.path.exists(self.path("/run/machine.so")):
            shutil.copy(self.dir + "/../machine.so", self.path("/run/machine.so"))
            self.quietly("echo /run/machine.so >> /etc/ld.so.preload")

    def unplug(self):
        self._ip("-n", self.namespace, "link", "set", "eth0", "down")

    def set_uplink(self, up):
        """The hosts without an uplink keep their links, but reach only each other."""
        note("%s %s its uplink" % (self, "regains" if up else "loses"))
        if "room" not in self._ip("-n", self.switch, "link", "show", "type", "bridge"):
            self._ip("-n", self.switch, "link", "add", "room", "up", "type", "bridge")
        self._ip("-n", self.switch, "link", "set", self.switch_port,
                 "master", "br0" if up else "room")

    @staticmethod
    def _ip(*args):
        return subprocess.check_output(("ip",) + args, text=True)

    def path(self, path):
        """Returns the name under which the test reaches a file of the running host."""
        return "/proc/%d/root%s" % (self.init.pid, path)

    def write(self, path, text):
        note("%s# cat > %s <<< '%s'" % (self, path, text))
        with open(os.open(self.path(path), os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "w") as f:
            f.write(text + "\n")

    # ---- root's shell ----

    def run(self, command):
        """Returns the output of a command, which must succeed at the first attempt."""
        note("%s# %s" % (self, command))
        return self.quietly(command)

    def run_interrupted(self, command, rng):
        """Kills the command, all programs or the host at a random point, and runs it again."""
        victim = rng.choice(["the command", "all programs", "the host"])
        lines, delay_s = rng.randrange(4), rng.choice([0.02, 0.1, 0.5]) * rng.random()
        note("%s# %s  (%s killed %d ms after line %d)" % (
            self, command, victim, delay_s * 1000, lines))
        with subprocess.Popen(**self._shell("exec " + command), stdout=subprocess.PIPE,
                              stderr=subprocess.DEVNULL) as process:
            for _ in range(lines):
                process.stdout.readline()
            time.sleep(delay_s)
            process.kill()
            if victim == "all programs":
                self._kill_all(but=self.init.pid)
            elif victim == "the host":
                self.power_off()
                self.power_on()
                # A host that has enrolled before may refuse to start now.
                self.quietly("/etc/init.d/disco start || true")
        return self.run(command)

    def _shell(self, command):
        env = {"PATH": "/run/package:" + os.environ["PATH"], "HOME": "/root"}
        return {"args": ["nsenter", "-t", str(self.init.pid), "-m", "-u", "-n", "-r", "-w",
                         "bash", "-o", "pipefail", "-c", command],
                "env": env, "text": True, "stdin": subprocess.DEVNULL}

    def quietly(self, command):
        """Like run(), but leaves the command out of the transcript."""
        try:
            done = subprocess.run(**self._shell(command), capture_output=True,
                                  timeout=waiting.hang_s)
        except subprocess.TimeoutExpired:
            raise Failure("%s# %s: it hangs" % (self, command))
        require(done.returncode == 0, "%s# %s: status %d\n%s" % (
            self, command, done.returncode, (done.stdout + done.stderr).rstrip()))
        return done.stdout

    def wait_for(self, command):
        """Like run(), but repeats the command until it succeeds.  It must only read."""
        note("%s# until %s" % (self, command))
        return eventually(self.quietly, command)

    def read(self, path):
        """Returns the JSON that root gets from the agent's socket, or [] for status 404."""
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(15)
            try:
                connection.connect(self.path("/run/disco/disco.sock"))
            except OSError as error:
                raise Failure("%s: cannot connect to the agent's socket: %s" % (self, error))
            status, body = self._request(connection, "GET", path)
        if status == 404:
            return []
        require(status == 200, "%s: GET %s: status %d: %s" % (self, path, status, body))
        return json.loads(body)

    def set_options(self, options):
        note("%s# echo 'DISCO_OPTS=\"%s\"' > /etc/default/disco" % (self, options))
        self.options = options
        self._write_defaults()

    def _write_defaults(self):
        """For the init script, with which discoctl starts an agent that is not running."""
        with open(self.path("/etc/default/disco"), "w") as f:
            f.write('DISCOD=/run/package/discod\nDISCO_OPTS="-log-file /var/log/disco/ %s"\n'
                    % self.options)

    def systemctl(self, verb):
        """Does what disco.service does for start, stop and restart."""
        note("%s# systemctl %s disco" % (self, verb))
        if verb != "start" and (pid := self._agent_pid()):
            os.kill(pid, signal.SIGQUIT if verb == "restart" else signal.SIGTERM)
            eventually(_gone, [pid])
        if verb != "stop":
            self.quietly("discod -service -log-file /var/log/disco/ " + self.options)

    def _agent_pid(self):
        try:
            with open(self.path("/run/disco/discod.pid")) as f:
                return int(f.read())
        except FileNotFoundError:
            return None

    # ---- programs on the host ----

    def connect(self, address, port):
        """Returns a TCP connection that starts on this host."""
        _enter("/run/netns/" + self.namespace)
        try:
            connection = socket.socket()
        finally:
            _enter(_own_namespace)
        try:
            connection.settimeout(15)
            connection.connect((address, port))
        except OSError as error:
            connection.close()
            raise Failure("%s: cannot connect to %s:%d: %s" % (self, address, port, error))
        return connection

    def http(self, method, path, token=None, body=None):
        """Sends a request to the host's agent, and returns the status and the body."""
        return self._request(self.connect("127.0.0.1", 8500), method, path, token, body)

    def _request(self, connection, method, path, token=None, body=None):
        client = http.client.HTTPConnection("localhost")
        client.sock = connection
        try:
            client.request(method, path, body, {"X-Consul-Token": token} if token else {})
            response = client.getresponse()
            return response.status, response.read().decode()
        except (OSError, http.client.HTTPException) as error:
            raise Failure("%s: %s %s: %r" % (self, method, path, error))
        finally:
            client.close()


_own_namespace = "/proc/self/fd/%d" % os.open("/proc/self/ns/net", os.O_RDONLY)
