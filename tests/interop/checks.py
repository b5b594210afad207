"""Compares the results that Consul and disco have for the checks of one table.

    checks.py TABLE                 prints the checks as a configuration file for both
    checks.py TABLE SECONDS FILE    writes the verdicts to FILE

A check repeats until it has the expected result, and SECONDS only ends the wait for one
that never has.  ONLY="NAME..." selects rows.
"""
import http.client
import json
import os
import re
import sys
import time

import checks_table

sys.path.insert(0, os.path.join(os.path.dirname(__file__), ".."))
from told import told  # noqa: E402


class Agent:
    def __init__(self, name, port, rows):
        self.name, self.port = name, port
        self.pending = list(rows)
        self.results = {}

    def is_expected(self, row):
        status, output = self.results[row.name]
        # A check is critical, and has no output, before its first run.
        return status == row.status[self.name] and output != "" and \
            (self.name == "Consul" or row.text in output)

    def collect(self):
        """Records the result of each check that has not had the expected one yet."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port)
        connection.request("GET", "/v1/agent/checks")
        checks = json.load(connection.getresponse())
        connection.close()
        for row in self.pending:
            self.results[row.name] = checks[row.name]["Status"], checks[row.name]["Output"]
        self.pending = [row for row in self.pending if not self.is_expected(row)]


def same_response(row, ours, theirs):
    """If both got an HTTP response, the outputs are equal but for a password."""
    if row.reason or not row.same_output or not theirs.startswith("HTTP "):
        return True
    return ours == re.sub(r"^(HTTP \w+ \w+://[^:/]*):[^/]*@", r"\1:xxxxx@", theirs)


def compare(rows, seconds):
    agents = consul, disco = Agent("Consul", 18500, rows), Agent("disco", 8500, rows)
    deadline = time.monotonic() + seconds
    while (consul.pending or disco.pending) and time.monotonic() < deadline:
        time.sleep(0.5)
        for agent in agents:
            agent.collect()
    for row in rows:
        ours, theirs = disco.results[row.name], consul.results[row.name]
        told(disco.is_expected(row) and consul.is_expected(row) and
             same_response(row, ours[1], theirs[1]), row.describe(),
             {agent.name: " ".join(agent.results[row.name])[:300] for agent in agents})


def main(table, seconds=None, verdicts=None):
    only = os.environ.get("ONLY", "").split()
    rows = [row for row in getattr(checks_table, table) if not only or row.name in only]
    assert len({row.name for row in rows}) == len(rows), "two rows have the same name"
    if verdicts is None:
        print(json.dumps({"checks": [
            {"name": row.name, "interval": "2s", "timeout": "1h", **row.definition}
            for row in rows]}, ensure_ascii=False))
    else:
        with open(verdicts, "w") as sys.stdout:
            compare(rows, int(seconds))


main(*sys.argv[1:])
