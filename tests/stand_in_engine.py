"""stand_in_engine.py SOCKET DIRECTORY: a container engine for tests.

Each file NAME.json in the directory is a running container, and holds its
labels.  The directory outlives the engine, so a test can change it while the
engine is down.  A command in a container is "exit STATUS" or "hang", and is
logged in the file "commands".  The inspection of a container with the label
"stuck" hangs, and one with "portless" exposes no port.
SOCKET is a path, or a TCP port on loopback.
"""
import json
import os
import re
import socket
import socketserver
import struct
import sys
import time
from http.server import BaseHTTPRequestHandler

where, directory = sys.argv[1:]
commands = []


def running():
    return {name[:-5] for name in os.listdir(directory) if name.endswith(".json")}


def describe(name):
    with open(f"{directory}/{name}.json") as f:
        labels = json.load(f)
    if "stuck" in labels:
        time.sleep(3600)
    ports = {} if "portless" in labels else {"80/tcp": {}}
    return {"Id": name, "Name": "/" + name, "State": {"Running": True},
            "Config": {"Labels": labels, "ExposedPorts": ports},
            "NetworkSettings": {"IPAddress": labels.get("ip", "127.0.0.1")}}


class Engine(BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def reply(self, status, value=None):
        self.send_response(status)
        self.end_headers()
        if value is not None:
            self.wfile.write(json.dumps(value).encode())

    def events(self):
        known = running()
        self.reply(200)
        while True:
            before, known = known, running()
            for name in before ^ known:
                event = {"Action": "start" if name in known else "die", "Actor": {"ID": name}}
                self.wfile.write(json.dumps(event).encode() + b"\n")
            time.sleep(0.02)

    def do_GET(self):
        if self.path.startswith("/events?"):
            self.events()
        elif self.path == "/containers/json":
            self.reply(200, [{"Id": name} for name in running()])
        elif found := re.fullmatch(r"/exec/(\d+)/json", self.path):
            self.reply(200, {"ExitCode": int(commands[int(found[1])][1])})
        else:
            try:
                self.reply(200, describe(self.path.split("/")[2]))
            except FileNotFoundError:
                self.reply(404, {"message": "no such container"})

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if "Cmd" in body:
            with open(f"{directory}/commands", "a") as f:
                print(self.path, *body["Cmd"], file=f)
            commands.append(body["Cmd"])
            self.reply(201, {"Id": str(commands.index(body["Cmd"]))})
            return
        self.reply(200)
        self.wfile.write(struct.pack(">BxxxI", 1, 4) + b"fine")
        if commands[int(self.path.split("/")[2])] == ["hang"]:
            time.sleep(3600)


class Server(socketserver.ThreadingTCPServer):
    address_family = socket.AF_INET if where.isdigit() else socket.AF_UNIX
    request_queue_size = 128


if os.path.exists(where):
    os.unlink(where)
os.umask(0o077)
Server(("127.0.0.1", int(where)) if where.isdigit() else where, Engine).serve_forever()
