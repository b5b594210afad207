"""Runs Consul or disco as the command "consul", for tests/interop/spellings."""
import http.client
import json
import os
import shutil
import signal
import subprocess
import time

from spellings_samples import TOKEN
from told import DEADLINE_S


class Product:
    """One of the two programs.  Its own address appears as ADDRESS in all that it returns."""

    def __init__(self, folder, address):
        self.name, self.dir, self.address = os.path.basename(folder), folder, address
        self.program = folder + "/consul"
        self.agent = self.conn = None

    def file(self, name, text):
        """Writes a file into the product's folder, and returns its path."""
        path = os.path.join(self.dir, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w", encoding="utf-8") as f:
            f.write(text)
        return path

    def configure(self, **more):
        """Replaces all configuration files by one, and returns its path."""
        shutil.rmtree(self.dir + "/conf", ignore_errors=True)
        return self.file("conf/0.json", json.dumps({
            "node_name": "n1", "bind_addr": self.address, "client_addr": self.address,
            "log_level": "err", "disable_update_check": True, **more}))

    def start(self, *flags, ready="/v1/agent/self"):
        """Returns None once the path has content, or the end of the log if the agent fails."""
        with open(self.dir + "/log", "w") as log:
            self.agent = subprocess.Popen(
                [self.program, "agent", "-config-dir", self.dir + "/conf", *flags],
                stdout=log, stderr=log, cwd=self.dir, start_new_session=True)
        end = time.monotonic() + DEADLINE_S
        while self.agent.poll() is None and time.monotonic() < end:
            status, body = self.request("GET", ready)
            if status == 200 and body:
                return None
            time.sleep(0.1)
        self.stop()
        with open(self.dir + "/log", errors="replace") as log:
            return log.read()[-400:] or "no response"

    def must_start(self, *flags, **ready):
        if error := self.start(*flags, **ready):
            raise RuntimeError(f"{self.name} does not start: {error}")

    def start_dev(self, files=None, ready="/v1/catalog/service/consul"):
        """Starts a development server with ACLs and these further files."""
        self.configure(
            acl={"enabled": True, "default_policy": "deny",
                 "tokens": {"master": TOKEN, "default": TOKEN}},
            primary_datacenter="dc1", enable_script_checks=True,
            limits={"http_max_conns_per_client": 0}, disable_http_unprintable_char_filter=True)
        for name, text in (files or {}).items():
            self.file("conf/" + name, text)
        self.must_start("-dev", ready=ready)

    def stop(self):
        if self.agent is not None and self.agent.poll() is None:
            self.agent.terminate()
            try:
                self.agent.wait(DEADLINE_S)
            except subprocess.TimeoutExpired:
                os.killpg(self.agent.pid, signal.SIGKILL)
                raise
        self.agent = self.conn = None
        shutil.rmtree(self.dir + "/data", ignore_errors=True)

    def request(self, method, path, body=None, token=TOKEN):
        """Returns the status and the decoded body.  The status is 0 without a response."""
        if body is not None and not isinstance(body, str):
            body = json.dumps(body)
        for _ in range(2):      # the agent may have closed the previous connection
            try:
                self.conn = self.conn or http.client.HTTPConnection(
                    self.address, 8500, timeout=DEADLINE_S)
                self.conn.request(method, path, body and body.encode(), {"X-Consul-Token": token})
                r = self.conn.getresponse()
                text = r.read().decode(errors="replace").replace(self.address, "ADDRESS")
            except (OSError, http.client.HTTPException):
                self.conn = None
                continue
            try:
                return r.status, json.loads(text)
            except ValueError:
                return r.status, text
        return 0, "no response"

    def get(self, path):
        return self.request("GET", path)[1]

    def run(self, *args):
        """Returns the exit status and the output of a command."""
        env = {"PATH": os.environ["PATH"], "CONSUL_HTTP_ADDR": self.address + ":8500",
               "CONSUL_HTTP_TOKEN": TOKEN}
        r = subprocess.run([self.program, *args], env=env, cwd=self.dir, stdin=subprocess.DEVNULL,
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                           errors="replace", timeout=DEADLINE_S, check=False)
        return r.returncode, r.stdout.replace(self.address, "ADDRESS")

    def reload(self, trial):
        """Reloads the agent with one further file, and returns the response."""
        path = self.file("conf/1." + trial.syntax, trial.text)
        response = self.request("PUT", "/v1/agent/reload")
        os.unlink(path)
        return response
