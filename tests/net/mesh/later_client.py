"""The checks of tests/net/mesh/later-client."""
from model_wire import Client
from told import told, within

PROXY = {"Kind": "connect-proxy", "Service": "p", "Port": 1,
         "Proxy": {"DestinationServiceName": "db"}}
MATCH = {"Type": "destination", "Entries": [{"Namespace": "default", "Name": "db"}]}


def rpc(method, **body):
    return client.rpc("", method, {"Datacenter": "", **body})


for address in "10.0.0.2", "10.0.0.3":
    client = Client(address)
    r = rpc("Catalog.Register", Node="far", Address="10.1.0.1", Service=PROXY)
    told(not r.error, address + " accepts a write without a datacenter", r)
    node = rpc("Catalog.NodeServices", Node="far").body["NodeServices"]["Node"]
    told(node["Datacenter"] == "dc1", "the node is in the local one", node)
    within("the service has a virtual address", lambda: str(
        rpc("Catalog.VirtualIPForService", ServiceName="db").body).startswith("240."))
    for method, body in (("Intention.Match", {"Match": MATCH}), ("ConnectCA.Roots", {}),
                         ("ConfigEntry.Get", {"Kind": "mesh", "Name": "mesh"}),
                         ("ConfigEntry.ResolveServiceConfig", {"Name": "db"}),
                         ("Health.ServiceNodes", {"ServiceName": "db", "Connect": True})):
        r = rpc(method, **body)
        told(not r.error, method + " needs no datacenter", r)
    # The forms alternate, so a cached response of the other form would show.
    for more in {}, {"EvaluateInPartition": ""}, {}, {"EvaluateInPartition": "default"}:
        end = ".default.default.dc1" if more else ".default.dc1"
        chain = rpc("DiscoveryChain.Get", Name="db", **more).body["Chain"]
        resolver, targets = chain["Nodes"][chain["StartNode"]]["Resolver"], chain["Targets"]
        ids = [resolver["Target"], *resolver["Failover"]["Targets"]]
        told(ids == ["db" + end, "spare" + end] == [targets[i]["ID"] for i in ids] and
             targets[ids[0]].get("Partition") == ("default" if more else None) and
             targets[ids[0]]["SNI"].startswith("db.default.dc1.internal."),
             "with %s, the IDs end in %s" % (more, end), chain)
