"""
Shared registrations in the bystander test.  Both tenants call the servers from node4, like
applications without an agent.
"""
import os
import pathlib

import bystander_ads as ads

SERVERS = ["10.0.0.2", "10.0.0.3", "10.0.0.4"]
SERVICE, ADDRESS = "planted-shared", "10.99.99.5"
# ads could guess these IDs.
TAKEN_ID, TAKEN_CHECK = "shared-1", "shared-check-1"
ADS_ADDRESS = "10.0.0.200"
PASSWORD = "planted-password"
READS = f"""agent/services agent/checks agent/service/{TAKEN_ID} agent/health/service/id/{TAKEN_ID}
    health/state/passing disco/checks disco/checks/{TAKEN_CHECK} disco/conditions
    disco/refused""".split()


def register(t, server, name, key, **more):
    return t.send("PUT", "agent/service/register", {"Name": name, "ID": key, **more}, server)


# ---- the bystander ----

def probe():
    return {"HTTP": f"http://{ads.HOST}:{ads.APP_PORT}/planted-health", "Interval": "1s",
            "Header": {"Authorization": [PASSWORD]}}


def move_in(me):
    ads.accepted(register(me, SERVERS[0], SERVICE, TAKEN_ID, Address=ADDRESS,
                          Check={"CheckID": TAKEN_CHECK, "TTL": "24h", "Status": "passing"}))
    ads.accepted(register(me, SERVERS[1], "planted-remote", "", Address=ADDRESS, Check=probe()))


def verify(me):
    rows = me.must("GET", f"health/service/{SERVICE}?passing")
    ads.expect([(r["Service"]["ID"], len(r["Checks"])) for r in rows] == [(TAKEN_ID, 1)], rows)
    for server in SERVERS:
        ads.accepted(me.send("PUT", f"agent/check/pass/{TAKEN_CHECK}", host=server))
        response = me.send("GET", f"agent/service/{TAKEN_ID}", host=server)
        ads.expect(ADDRESS in response[1], response)
    name = f"planted-shared{me.serial}"
    ads.accepted(register(me, SERVERS[0], name, name, Address=ADDRESS, Check={
        "TCP": f"{ads.HOST}:{ads.APP_PORT}", "Interval": "1h"}))
    ads.accepted(me.send("PUT", f"agent/service/deregister/{name}", host=SERVERS[1]))
    me.check_follows("planted-remote")
    for path in ("agent/checks", "agent/health/service/name/planted-remote",
                 "health/service/planted-remote", "health/checks/planted-remote",
                 "health/node/_lease.planted-remote", "internal/ui/node/_lease.planted-remote"):
        _, text = me.send("GET", path, host=SERVERS[me.serial % 3])
        ads.expect("service:planted-remote" in text and PASSWORD not in text, (path, text))


def hand_over(me, other):
    """ads gets the IDs once they are free."""
    ads.accepted(me.send("PUT", f"agent/service/deregister/{TAKEN_ID}", host=SERVERS[0]))
    ads.accepted(register(other, SERVERS[1], "ads-heir", TAKEN_ID, Address=ADS_ADDRESS,
                          Check={"CheckID": TAKEN_CHECK, "TTL": "24h"}))


def take_back(me, other):
    """The running instance has survived a restore, with nothing of the backup's in it."""
    rows = other.must("GET", "health/service/ads-heir")
    ads.expect([(r["Service"]["ID"], r["Service"]["Address"],
                 [(c["ServiceName"], c["Status"]) for c in r["Checks"]]) for r in rows]
               == [(TAKEN_ID, ADS_ADDRESS, [("ads-heir", "critical")])], rows)
    rows = me.must("GET", f"health/service/{SERVICE}")
    ads.expect(rows == [], rows)
    read_everything(other)
    ads.accepted(other.send("PUT", f"agent/service/deregister/{TAKEN_ID}", host=SERVERS[1]))
    move_in(me)


# ---- ads ----

def shared_ids(t):
    server, taken = t.rng.choice(SERVERS[:2]), {"CheckID": TAKEN_CHECK, "TTL": "1h"}
    for key, checks in (TAKEN_ID, []), (TAKEN_ID.upper(), []), ("ads-own", [taken]):
        ads.refused(register(t, server, "ads", key, Address=ADS_ADDRESS, Checks=checks),
                    "Permission denied")
    ads.accepted(register(t, server, "ads", "ads-own", Address=ADS_ADDRESS))
    for key, service in (TAKEN_CHECK, "ads-own"), ("ads-added", TAKEN_ID):
        check = {"ID": key, "Name": "ads", "ServiceID": service, "TTL": "1h"}
        ads.refused(t.send("PUT", "agent/check/register", check, server), "Permission denied")
    for path in (f"service/deregister/{TAKEN_ID}", f"service/maintenance/{TAKEN_ID}?enable=true",
                 f"check/pass/{TAKEN_CHECK}", f"check/fail/{TAKEN_CHECK}",
                 f"check/deregister/{TAKEN_CHECK}"):
        ads.refused(t.send("PUT", "agent/" + path, host=server), "Permission denied")
    # A local instance and a lease may have the same IDs, but must not hide the shared instance.
    ads.accepted(register(t, SERVERS[2], "ads", TAKEN_ID, Check=taken))
    t.must("PUT", f"disco/lease/deregister/ads/{TAKEN_ID}")
    t.must("PUT", "disco/lease/register",
           {"Name": "ads", "ID": TAKEN_ID, "Address": ADS_ADDRESS, "TTL": "24h"})


def shared_checks(t):
    """A target outside the servers' list, and more slow checks than their 256 slots each."""
    def add(name, key, host, count):
        check = {"HTTP": f"http://{host}:{ads.SILENT_PORT}/", "Interval": "5s", "Timeout": "1h"}
        ads.accepted(register(t, t.rng.choice(SERVERS), name, key, Address=ADS_ADDRESS,
                              Checks=[check] * count))

    def running(node):
        pid = pathlib.Path(os.environ["T"], node, "run/discod.pid").read_text().strip()
        return pathlib.Path("/proc", pid, "net/tcp").read_text().count(f":{ads.SILENT_PORT:04X} ")
    add("ads-outside", "", SERVERS[0], 1)
    ads.until(lambda: "check_allow_targets" in str(t.must("GET", "health/checks/ads-outside")),
              "the target is refused")
    for i in range(t.rng.randint(90, 100)):
        add("ads-hanging", f"ads-hanging-{i}", ads.HOST, 10)
    ads.until(lambda: all(running(f"node{n}") > 220 for n in (1, 2, 3)), "they run")


def read_everything(t):
    for server in SERVERS:
        for path in READS:
            t.send("GET", path, host=server)


ACTIONS = [] if ads.ACTIONS is ads.PORT_ACTIONS else [shared_ids, shared_checks]
