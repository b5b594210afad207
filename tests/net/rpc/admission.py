"""admission.py CASE CATALOGD-PID: simulated agents on node3 that call the server on node1."""
import contextlib
import io
import os
import signal
import socket
import struct
import sys
import time

sys.path.append("tests")
from model_wire import HANGS_S, pack, unpack  # noqa: E402
from told import told  # noqa: E402

SERVER, OTHER_SERVER = "10.0.0.2", "10.0.0.4"
OVERLOADED = "RPC rate limit exceeded, try again later or against a different server"
FRAME = struct.Struct(">BBHII")
DATA, PING, SYN, ACK = 0, 2, 1, 2


class Agent:
    """One yamux connection with a stream for each call.  Responses must be short."""

    def __init__(self, address, server=SERVER):
        self.socket = socket.create_connection((server, 8300), HANGS_S, (address, 0))
        self.input = self.socket.makefile("rb")
        self.output = self.socket.makefile("wb", 1 << 20)
        self.output.write(b"\4")
        self.stream = -1
        self.responses = {}  # by stream, in order of arrival: (error, body)

    def send(self, method, **body):
        self.stream += 2
        request = pack({"ServiceMethod": method, "Seq": 1}) + pack({"Datacenter": "dc1", **body})
        self.output.write(FRAME.pack(0, DATA, SYN, self.stream, len(request)) + request)
        return self.stream

    def receive(self):
        """Sends what is buffered, and reads a frame.  Returns true if it is the reply to a ping."""
        self.output.flush()
        _, kind, flags, stream, length = FRAME.unpack(self.input.read(FRAME.size))
        if kind == DATA and length > 0:
            data = io.BytesIO(self.input.read(length))
            self.responses[stream] = unpack(data)["Error"], unpack(data)
        if kind == PING and flags & SYN:
            self.output.write(FRAME.pack(0, PING, ACK, 0, length))
        return kind == PING and flags & ACK

    def flush(self):
        """Waits until rpcd has refused or passed on all calls.  That takes it another turn."""
        for _ in range(3):
            self.output.write(FRAME.pack(0, PING, SYN, 0, 0))
            while not self.receive():
                pass

    def wait(self, stream):
        while stream not in self.responses:
            self.receive()
        return self.responses[stream]

    def call(self, method, **body):
        return self.wait(self.send(method, **body))

    def watch(self, count, token=""):
        for _ in range(count):
            self.send("KVS.Get", Key="watched", MinQueryIndex=1 << 40, MaxQueryTime=600 * 10**9,
                      Token=token)
        self.flush()

    def write(self, key):
        return self.send("KVS.Apply", Op="set", DirEnt={"Key": key})

    def renew(self):
        return self.send("Session.Renew", SessionID="11111111-2222-3333-4444-555555555555")


def agents(count):
    return [Agent(f"10.0.0.{101 + i}") for i in range(count)]


@contextlib.contextmanager
def catalogd_stopped():
    """Calls collect meanwhile.  discod is stopped too, because of its watchdog."""
    def status(pid):
        with open(f"/proc/{pid}/stat") as f:
            return f.read().rpartition(")")[2].split()

    catalogd = int(sys.argv[2])
    pids = [int(status(catalogd)[1]), catalogd]
    try:
        for pid in pids:
            os.kill(pid, signal.SIGSTOP)
            while status(pid)[0] != "T":
                time.sleep(0.01)
        yield
    finally:
        for pid in reversed(pids):
            os.kill(pid, signal.SIGCONT)


def many():
    """The other server forwards the calls, all on one connection."""
    agent = Agent("10.0.0.101", OTHER_SERVER)
    for _ in range(17):
        agent.watch(1000)
    error, _ = agent.call("KVS.Get", Key="watched")
    told(error == "", "an agent with 17,000 blocking queries can read", error)
    told(agent.wait(agent.write("many"))[0] == "", "and write")
    told(len(agent.responses) == 2, "none of its queries was refused", len(agent.responses))


def turns():
    busy, other = agents(2)
    with catalogd_stopped():
        reads = [busy.send("KVS.List", Key="w") for _ in range(150)]
        renewal = busy.renew()
        busy.flush()
    errors = {busy.wait(stream)[0] for stream in reads + [renewal]}
    place = list(busy.responses).index(renewal)
    told(errors == {""} and place == 0, "a renewal overtakes 150 reads", (errors, place))

    with catalogd_stopped():
        writes = [busy.write(f"turns/busy{i}") for i in range(50)]
        busy.flush()
        single = other.write("turns/other")
        other.flush()
    errors = {busy.wait(stream)[0] for stream in writes} | {other.wait(single)[0]}
    entries = other.call("KVS.List", Key="turns/")[1]["Entries"]
    entries.sort(key=lambda e: e["ModifyIndex"])
    keys = [e["Key"].removeprefix("turns/") for e in entries]
    told(errors == {""} and keys == ["busy0", "other"] + [f"busy{i}" for i in range(1, 50)],
         "a write waits for one of another client's 50, which stay in order", (errors, keys))


def full():
    crowd = agents(12)
    crowd[0].watch(200, "ads")
    refused = len(crowd[0].responses)
    crowd[0].watch(3, "web")
    told(0 < refused == len(crowd[0].responses), "a token leaves room for another on its agent",
         refused)
    for agent in crowd[1:]:
        agent.watch(203)
    held = [203 - len(agent.responses) for agent in crowd]
    errors = {error for agent in crowd for error, _ in agent.responses.values()}
    told(errors == {OVERLOADED}, "excess blocking queries get a retryable error", errors)
    told(held[0] > held[1] > held[2] > held[-1] == 0, "each client leaves a part to the next", held)
    last = crowd[-1]
    told(last.call("KVS.Get", Key="watched")[0] == "", "a read is still served")
    told(last.wait(last.renew())[0] == "", "so is a renewal")
    streams = []
    for i, agent in enumerate(crowd):
        streams.append(agent.send("Catalog.Register", Node=f"n{i}", Address="192.0.2.1"))
        agent.output.flush()
    errors = {agent.wait(stream)[0] for agent, stream in zip(crowd, streams)}
    told(errors == {""}, "every client can register", errors)
    server = Agent(OTHER_SERVER)
    server.watch(10)
    told(not server.responses, "a server can still forward blocking queries", server.responses)


{"many": many, "turns": turns, "full": full}[sys.argv[1]]()
