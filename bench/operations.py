"""The caller of bench/operations, with the operations and their limits.

operations.py DIRECTORY MANAGEMENT-TOKEN REGEX NAME,SERVER,CLIENT,PID...

The clusters take turns in short rounds, in every possible order, so that other load
affects them equally.  The CPU time that a cluster uses while it is idle is subtracted.
A read repeats one request, as a program that polls does.
"""
import base64
import itertools
import os
import random
import re
import resource
import signal
import statistics
import subprocess
import sys
import time
from functools import partial
from pathlib import Path

from operations_cluster import Cluster, Operation, RequestError

ROUNDS = 12  # a multiple of the six orders of three clusters
# A row fails if at most so many rounds are within its limit.  That happens by chance in
# one of 300 runs if its cost equals the limit.
LUCKY_ROUNDS = 1
PROFILE_ROUNDS = 4
CONSUL_RETRIES = 5
IDLE_S = 5
SETTLE_S = 20  # at most
BUSY_US_PER_S = 100000
DIRECTORY, MANAGEMENT = Path(sys.argv[1]), sys.argv[2]

# Each cluster's microseconds of CPU for one request, in each round.
Rounds = dict[str, list[float]]

INSTANCE = {"Node": "host@", "Address": "10.1.0.1",
            "Service": {"Service": "db", "Port": 5432, "Tags": ["v1"]},
            "Check": {"Name": "ready", "Status": "passing", "ServiceID": "db"}}
LARGE = "x" * (256 << 10)
SESSION = {"Name": "job-@", "TTL": "1h"}
TOKEN = {"Policies": [{"Name": "common"}]}
RULES = 'key_prefix "app/" { policy = "read" }'


def set_up(c: Cluster) -> None:
    c.fill(100, "PUT kv/tree/@", "x" * 64)
    c.fill(100, "PUT catalog/register", INSTANCE)
    c.fill(10, "PUT agent/service/register", {"Name": "app@", "Port": 80})
    c.create("PUT kv/large", LARGE)
    c.create("PUT agent/check/register", {"Name": "beat", "TTL": "1h", "Status": "passing"})
    c.create("PUT session/create", SESSION, "SESSION")
    c.create("POST query", {"Name": "db", "Service": {"Service": "db"}})
    c.create("PUT config", {"Kind": "service-defaults", "Name": "db", "Protocol": "http"})
    c.create("POST connect/intentions",
             {"SourceName": "web", "DestinationName": "db", "Action": "allow"})
    c.create("PUT acl/policy", {"Name": "common", "Rules": RULES})
    c.create("PUT acl/auth-method", {"Name": "jwt", "Type": "jwt", "Config": {
        "JWTValidationPubKeys": [(DIRECTORY / "jwt.pem").read_text()]}})
    c.create("PUT acl/binding-rule",
             {"AuthMethod": "jwt", "BindType": "service", "BindName": "web"})


def write_next_keys(c: Cluster) -> None:
    c.fill(850, "PUT kv/old/@", "x" * 64)
    c.serial -= 850


def create_tokens(c: Cluster) -> None:
    """Gives each of the next requests its own policy, so that no cache has the result."""
    c.fill(10000, "PUT acl/token", TOKEN)
    first = c.serial
    for number in range(first, first + 170):
        c.create("PUT acl/policy", {"Name": f"rare{number}", "Rules": RULES}, f"POLICY{number}")
        c.create("PUT acl/token", {"Policies": [{"Name": f"rare{number}"}]})
    c.serial = first


def store_keys(count: int, c: Cluster) -> None:
    c.fill((count - c.keys) // 50, "PUT txn",
           [{"KV": {"Verb": "set", "Key": f"many/{i}/@", "Value": VALUE}} for i in range(50)])
    c.keys = count


def delete_keys(c: Cluster) -> None:
    c.create("DELETE kv/many/?recurse", None)
    c.keys = 0


def add_services(count: int, c: Cluster) -> None:
    c.fill(range(c.services, count), "PUT agent/service/register", {"Name": "job@", "Port": 80})
    c.services = count


def add_watchers(count: int, c: Cluster) -> None:
    add_services(count, c)
    for number in range(len(c.watchers), count):
        c.watch(f"job{number}")


def add_unwatched_services(c: Cluster) -> None:
    c.end_watches()
    add_services(1000, c)


def beside_watchers(name: str, request: str, count: int) -> Operation:
    return Operation(f"{name} beside {count:,} watchers", request,
                     prepare=partial(add_watchers, count), after=Cluster.check_watches)


LOGIN = {"AuthMethod": "jwt", "BearerToken": (DIRECTORY / "jwt").read_text().strip()}
VALUE = base64.b64encode(b"x" * 64).decode()
CALLER = "spiffe://11111111-2222-3333-4444-555555555555.consul/ns/default/dc/dc1/svc/web"
SCRAPE = "GET agent/metrics?format=prometheus"
OPERATIONS = [
    # disco collects current figures from three daemons, and Consul returns its last interval.
    Operation("Read the metrics", "GET agent/metrics", limit=6),
    Operation("Read the metrics for Prometheus", SCRAPE, limit=1.5),
    # Three processes take part, and the cluster is too small to make up for that.
    Operation("List the members", "GET agent/members", count=150, limit=2),
    Operation("Read 256 kB", "GET kv/large", count=10),
    Operation("Write 256 kB", "PUT kv/large", "@" + LARGE, count=10),
    Operation("List the agent's services", "GET agent/services"),
    Operation("List the agent's checks", "GET agent/checks"),
    Operation("Pass a TTL check", "PUT agent/check/pass/beat"),
    Operation("Read the leader", "GET status/leader"),
    Operation("Read the Raft configuration", "GET operator/raft/configuration"),
    Operation("Read the coordinates", "GET coordinate/nodes"),
    Operation("List 100 keys", "GET kv/tree/?keys"),
    Operation("Read 100 keys", "GET kv/tree/?recurse"),
    Operation("List the services", "GET catalog/services"),
    Operation("List 100 nodes", "GET catalog/nodes"),
    Operation("Filter 100 instances", "GET catalog/service/db?filter=Node+==+host150", count=10),
    Operation("List 100 checks", "GET health/state/any"),
    Operation("Execute a prepared query", "GET query/db/execute?limit=3", count=10),
    Operation("Read a configuration entry", "GET config/service-defaults/db"),
    Operation("Read the CA roots", "GET connect/ca/roots"),
    Operation("Check an intention", "GET connect/intentions/check?source=web&destination=db"),
    Operation("Authorize a connection", "POST agent/connect/authorize",
              {"Target": "db", "ClientCertURI": CALLER}),
    Operation("Read the caller's token", "GET acl/token/self", admin=True),
    Operation("Save a snapshot", "GET snapshot", admin=True, count=3),
    Operation("Create a key with `?cas`", "PUT kv/cas/@?cas=0", "x" * 64),
    Operation("Delete a key", "DELETE kv/old/@", prepare=write_next_keys),
    Operation("Write 10 keys in a transaction", "PUT txn",
              [{"KV": {"Verb": "set", "Key": f"txn/@/{i}", "Value": VALUE}}
               for i in range(10)], count=20),
    Operation("Create a session", "PUT session/create", SESSION),
    Operation("Renew a session", "PUT session/renew/<SESSION>"),
    Operation("Acquire a lock", "PUT kv/lock/@?acquire=<SESSION>", "x"),
    Operation("Register in the catalog", "PUT catalog/register", INSTANCE),
    Operation("Write a configuration entry", "PUT config",
              {"Kind": "service-defaults", "Name": "app@", "Protocol": "http"}, count=10),
    Operation("Create a policy", "PUT acl/policy", {"Name": "p@", "Rules": RULES}, admin=True),
    Operation("Create a token", "PUT acl/token", TOKEN, admin=True),
    Operation("Log in with a JWT", "POST acl/login", LOGIN, count=20),
    # The two products cost about the same.
    Operation("Get a leaf certificate", "GET agent/connect/ca/leaf/app@", count=15, limit=1.25),
    Operation("Fire an event", "PUT event/fire/deploy", "@", admin=True, count=10),
    Operation("Forward a DNS query, 1 at a time", "DNS 1"),
    Operation("Forward a DNS query, 10 at a time", "DNS 10", count=100),
    # These come last, because their data would affect the others.
    Operation("Scrape the leader of 10,000 keys", SCRAPE, to_server=True, count=10, limit=2,
              prepare=partial(store_keys, 10000)),
    Operation("Scrape the leader of 100,000 keys", SCRAPE, to_server=True, count=10, limit=2,
              prepare=partial(store_keys, 100000), after=delete_keys),
    Operation("Create a session beside 5,000", "PUT session/create", SESSION,
              prepare=lambda c: c.fill(5000, "PUT session/create", SESSION)),
    Operation("List one policy's tokens among 10,000", "GET acl/tokens?policy=<POLICY@>",
              admin=True, count=10, prepare=create_tokens),
    beside_watchers("Read a key", "GET kv/tree/0", 100),
    beside_watchers("Pass a TTL check", "PUT agent/check/pass/beat", 100),
    beside_watchers("Read a key", "GET kv/tree/0", 1000),
    beside_watchers("Pass a TTL check", "PUT agent/check/pass/beat", 1000),
    Operation("Register a service beside 1,000", "PUT agent/service/register",
              {"Name": "new@", "Port": 80}, count=10, prepare=add_unwatched_services),
]


def idle_rates(clusters: list[Cluster], seconds: float) -> list[float]:
    """Returns each cluster's microseconds of CPU per second, while nothing is sent."""
    began, before = time.monotonic(), [c.cpu_us() for c in clusters]
    time.sleep(seconds)
    return [(c.cpu_us() - cpu) / (time.monotonic() - began) for c, cpu in zip(clusters, before)]


def measure_idle(clusters: list[Cluster]) -> None:
    """Takes the quietest second, so that work left from the set-up does not count."""
    for c, *rates in zip(clusters, *(idle_rates(clusters, 1) for _ in range(IDLE_S))):
        c.idle_us_per_s = min(rates)


def take_turn(op: Operation, c: Cluster, count: int, retries: int = CONSUL_RETRIES) -> float:
    """Returns the microseconds of CPU for one request.

    On a busy machine, Consul's server sometimes resets the connection of a snapshot.  Only
    Consul may therefore repeat a turn.
    """
    began, before = time.monotonic(), c.cpu_us()
    try:
        c.send(op, c.numbers(count))
    except RequestError as error:
        if c.name != "Consul" or retries == 0:
            raise
        print(f"repeating a turn: {error}", file=sys.stderr)
        return take_turn(op, c, count, retries - 1)
    return (c.cpu_us() - before - c.idle_us_per_s * (time.monotonic() - began)) / count


def prepare(op: Operation, clusters: list[Cluster]) -> None:
    """Also waits for the work that follows, such as a client's sync with the server."""
    if op.prepare is not None:
        for c in clusters:
            op.prepare(c)
        end = time.monotonic() + SETTLE_S
        while max(idle_rates(clusters, 0.5)) > BUSY_US_PER_S and time.monotonic() < end:
            pass
    for c in clusters:
        take_turn(op, c, 3)
        c.dns_waits_us.clear()


def measure(op: Operation, clusters: list[Cluster]) -> Rounds:
    rounds: Rounds = {c.name: [] for c in clusters}
    for order in itertools.islice(itertools.cycle(itertools.permutations(clusters)), ROUNDS):
        for c in order:
            rounds[c.name].append(take_turn(op, c, op.count))
    return rounds


def profile(op: Operation, c: Cluster, directory: str) -> None:
    path = Path(directory, re.sub("[^A-Za-z0-9]+", "-", op.name))
    with subprocess.Popen(["perf", "record", "-q", "-g", "-o", path,
                           "-p", ",".join(c.pids())]) as perf:
        time.sleep(1)
        c.send(op, c.numbers(op.count * PROFILE_ROUNDS))
        perf.send_signal(signal.SIGINT)


def ratio(rounds: Rounds, name: str, other: str) -> float:
    return sum(rounds[name]) / sum(rounds[other])


def exceeds_limit(op: Operation, rounds: Rounds) -> bool:
    """Both the total and nearly all rounds must agree, so that noise fails no row."""
    within = sum(ours <= op.limit * theirs
                 for ours, theirs in zip(rounds["disco"], rounds["Consul"]))
    return within <= LUCKY_ROUNDS and ratio(rounds, "disco", "Consul") > op.limit


def median_interval(rows: list[Rounds], other: str) -> tuple[float, float]:
    """Returns a 95% confidence interval of the median ratio, by resampling the rounds."""
    generator = random.Random(0)

    def resampled(rounds: Rounds) -> float:
        picks = generator.choices(range(ROUNDS), k=ROUNDS)
        return sum(rounds["disco"][i] for i in picks) / sum(rounds[other][i] for i in picks)

    cuts = statistics.quantiles((statistics.median(map(resampled, rows)) for _ in range(1000)),
                                n=40)
    return cuts[0], cuts[-1]


def print_summary(rows: list[Rounds], other: str, whose: str) -> None:
    ratios = [ratio(rounds, "disco", other) for rounds in rows]
    low, high = median_interval(rows, other)
    print(f"{len(ratios)} operations cost from {min(ratios):.2f} to {max(ratios):.2f} of {whose} "
          f"CPU, and the median is {statistics.median(ratios):.3f} "
          f"(95% confidence: {low:.3f} to {high:.3f}).")


def print_head(title: str, columns: list[str]) -> None:
    print(f"\n| {title} |", *(f"{column} |" for column in columns))
    print("| --- |" + " ---: |" * len(columns))


def run(operations: list[Operation], clusters: list[Cluster]) -> list[Rounds]:
    """Measures the operations, and prints the tables."""
    names = [c.name for c in clusters]
    pairs = [(name, "Consul") for name in names if name != "Consul"]
    if "before" in names:
        pairs.append(("disco", "before"))
    rows, latencies = [], []
    print_head("CPU time per request", names + [" / ".join(pair) for pair in pairs])
    for op in operations:
        prepare(op, clusters)
        rounds = measure(op, clusters)
        rows.append(rounds)
        print(f"| {op.name} |", *(f"{statistics.mean(us):,.0f} µs |" for us in rounds.values()),
              *(f"{ratio(rounds, *pair):.2f} |" for pair in pairs), flush=True)
        if clusters[0].dns_waits_us:
            latencies.append(f"| {op.name} |" + "".join(
                f" {statistics.median(c.dns_waits_us):,.0f} µs |" for c in clusters))
        if "PROFILE" in os.environ:
            profile(op, clusters[-2], os.environ["PROFILE"])
        for c in clusters:
            if op.after is not None:
                op.after(c)
    if latencies:
        print_head("Median latency", names)
        print("\n".join(latencies))
    return rows


def main() -> None:
    clusters = [Cluster(argument, MANAGEMENT) for argument in sys.argv[4:]]
    operations = [op for op in OPERATIONS if re.search(sys.argv[3], op.name)]
    if not operations:
        sys.exit("no operation has such a name")
    descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
    for c in clusters:
        set_up(c)
    measure_idle(clusters)
    rows = run(operations, clusters)
    print()
    print_summary(rows, "Consul", "Consul's")
    if "before" in rows[0]:
        print_summary(rows, "before", "the other build's")
    print()
    sys.exit("\n".join(f"{op.name}: more than {op.limit} times Consul's CPU"
                       for op, rounds in zip(operations, rows) if exceeds_limit(op, rounds))
             or None)


main()
