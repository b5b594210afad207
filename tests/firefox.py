"""
Firefox without a window, by its Marionette protocol.  Debian has no geckodriver.
The class has the methods of chromium.Browser that page_user.py needs.
"""
import json
import os
import socket
import subprocess
import tempfile
import time

import told
from chromium import BASE, key_actions, network_settled

PORT = 2828


class Browser:
    def __init__(self):
        deadline = time.monotonic() + told.DEADLINE_S
        self.profile = tempfile.TemporaryDirectory()
        self.process = subprocess.Popen(
            ["firefox-esr", "--headless", "--marionette", "--profile", self.profile.name],
            env={**os.environ, "HOME": self.profile.name},
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        while not (network_settled() and self.connect()):
            if time.monotonic() > deadline or self.process.poll() is not None:
                self.process.kill()
                raise TimeoutError("Firefox has not started")
            time.sleep(0.2)
        self.receive()
        self.call("WebDriver:NewSession", timeouts={"script": told.DEADLINE_S * 1000})

    def connect(self):
        try:
            connection = socket.create_connection(("127.0.0.1", PORT), timeout=told.DEADLINE_S)
        except ConnectionRefusedError:
            return False
        self.stream = connection.makefile("rwb")
        return True

    def receive(self):
        """A message is its length, a colon, and JSON."""
        length = b""
        while (c := self.stream.read(1)) not in (b":", b""):
            length += c
        return json.loads(self.stream.read(int(length)))

    def call(self, command, **parameters):
        message = json.dumps([0, 1, command, parameters]).encode()
        self.stream.write(b"%d:%s" % (len(message), message))
        self.stream.flush()
        _, _, error, result = self.receive()
        if error is not None:
            raise OSError(f"{command}: {error['message']}")
        return result

    def go(self, where, base=BASE):
        self.call("WebDriver:Navigate", url=base + where)

    def back(self):
        self.call("WebDriver:Back")

    def js(self, code, *args):
        script = "return (async function () {" + code + "\n}).apply(null, arguments)"
        return self.call("WebDriver:ExecuteScript", script=script, args=args)["value"]

    def keys(self, *names):
        self.call("WebDriver:PerformActions", actions=key_actions(names))

    def quit(self):
        try:
            self.call("Marionette:Quit", flags=["eForceQuit"])
            self.process.wait(told.DEADLINE_S)
        finally:
            self.process.kill()
            self.profile.cleanup()
