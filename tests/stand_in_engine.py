"""stand_in_engine.py SOCKET DIRECTORY: a container engine for tests.

Each file NAME.json in the directory is a running container, and holds its
labels.  The directory outlives the engine, so a test can change it while the
engine is down.  The inspection of a container with the label "stuck" hangs.
A command succeeds at once, except in a container named "hang".
"""
import json
import os
import socketserver
import sys
import time
from http.server import BaseHTTPRequestHandler

where, directory = sys.argv[1:]


def running():
    return {name[:-5] for name in os.listdir(directory) if name.endswith(".json")}


def describe(name):
    with open(f"{directory}/{name}.json") as f:
        labels = json.load(f)
    if "stuck" in labels:
        time.sleep(3600)
    return {"Id": name, "Name": "/" + name, "State": {"Running": True},
            "Config": {"Labels": labels, "ExposedPorts": {"80/tcp": {}}},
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
        elif self.path.startswith("/exec/"):
            self.reply(200, {"ExitCode": 0})
        else:
            try:
                self.reply(200, describe(self.path.split("/")[2]))
            except FileNotFoundError:
                self.reply(404, {"message": "no such container"})

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        _, _, name, action = self.path.split("/")
        self.reply(200, {"Id": name} if action == "exec" else None)
        if action == "start" and name == "hang":
            time.sleep(3600)


class Server(socketserver.ThreadingUnixStreamServer):
    request_queue_size = 2048


if os.path.exists(where):
    os.unlink(where)
os.umask(0o077)
Server(where, Engine).serve_forever()
