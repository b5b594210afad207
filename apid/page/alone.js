/*
 * While no server leads, the lists that servers give are made from what this
 * agent knows: who is alive by gossip, and the services that its DNS answers.
 * The rest keeps the state that the view last got from the servers.  api.js takes
 * the lists from here, so that the views are the same.
 */
import { ApiError, currentToken, here, path, probe, useKnown } from "./api.js";
import { compare, keyOf, put, time } from "./dom.js";

const LEFT = 3, FAILED = 4;	/* a member's status */
const line = document.getElementById("alone");
const SEVERITY = ["passing", "warning", "critical"];
let said = "", used = "";
let frozen = null;		/* the catalog of a server that is left */

const isServer = m => m.Tags.role === "consul";
const check = (node, id, name, status, output, service = {}) => ({ Node: node, CheckID: id, Name: name,
	Status: status, Output: output, ServiceID: service.ID || "", ServiceName: service.Service || "" });

const worst = checks => SEVERITY[Math.max(0, ...checks.map(c => SEVERITY.indexOf(c.Status)))];

/* By name, as internal/ui/node has one.  recorded: nodes as servers had them last. */
function nodesOf({ members, instances, ownChecks }, recorded) {
	const nodes = new Map(recorded.map(n => [n.Node, { ...n }])), own = here.node || ownChecks?.[0]?.Node;
	const node = (name, address) => {
		if (!nodes.has(name))
			nodes.set(name, { Node: name, Address: address, Services: [], Checks: [] });
		return nodes.get(name);
	};

	if (nodes.has(own))
		nodes.get(own).Services = nodes.get(own).Services.filter(s => instances.some(i => i.Node === own && i.ServiceID === s.ID));
	for (const i of instances) {
		const n = node(i.Node, i.Address), old = n.Services.find(o => o.ID === i.ServiceID);
		const s = { ...old, ID: i.ServiceID, Service: i.ServiceName, Address: i.ServiceAddress, Port: i.ServicePort, Tags: i.ServiceTags };
		const checks = n.Checks.filter(c => c.ServiceID === s.ID);

		n.Services = old === undefined ? [...n.Services, s] : n.Services.map(o => o === old ? s : o);
		/* The recorded checks have the reason, as long as their status holds. */
		if (checks.length === 0 || worst(checks) !== i.Status)
			n.Checks = [...n.Checks.filter(c => c.ServiceID !== s.ID),
				check(i.Node, "service:" + s.ID, "Health", i.Status, "This is the worst status among the checks of the instance.", s)];
	}
	if (own && ownChecks !== null)
		node(own, members.find(m => m.Name === own)?.Addr ?? "").Checks = ownChecks;
	for (const m of members) {
		const n = node(m.Name, m.Addr), bad = m.Status === FAILED;

		n.Checks = [check(m.Name, "serfHealth", "Serf Health Status", bad ? "critical" : "passing",
			bad ? "Agent not live or unreachable" : "Agent alive and reachable"),
			...n.Checks.filter(c => c.CheckID !== "serfHealth")];
		if (m.Status === LEFT)
			nodes.delete(m.Name);
	}
	return new Map([...nodes].sort((a, b) => compare(a[0], b[0])));
}

/* As internal/ui/services has them. */
function sums(instances) {
	const services = new Map();

	for (const { Node, Service, Checks } of instances) {
		const s = services.get(Service.Service) || { Name: Service.Service, Tags: [], Nodes: [], InstanceCount: 0 };
		const n = status => Checks.filter(c => c.Status === status).length;

		services.set(s.Name, { ...s, Tags: [...new Set([...s.Tags, ...(Service.Tags || [])])].sort(), Nodes: [...s.Nodes, Node.Node],
			InstanceCount: s.InstanceCount + 1, ChecksWarning: (s.ChecksWarning || 0) + n("warning"),
			ChecksCritical: (s.ChecksCritical || 0) + n("critical") });
	}
	return [...services.values()].sort((a, b) => compare(a.Name, b.Name));
}

/* As internal/ui/nodes?summary has one. */
function nodeSum({ Node, Address, Services, Checks }) {
	const n = status => Checks.filter(c => c.Status === status).length;

	return { Node, Address, Services: Services.map(s => s.Service), ChecksPassing: n("passing"),
		ChecksWarning: n("warning"), ChecksCritical: n("critical") };
}

/* Returns the nodes that a response of the servers describes, as far as it does. */
function recordedNodes(what, response) {
	const nodes = new Map();
	const add = (node, services, checks) => {
		const n = nodes.get(node.Node) ?? { ...node, Services: [], Checks: [] };

		n.Services.push(...services);
		n.Checks.push(...checks.filter(c => !n.Checks.some(o => o.CheckID === c.CheckID)));
		nodes.set(n.Node, n);
	};

	if (what === "internal/ui/node" && response)
		add(response, response.Services, response.Checks);
	if (what === "health/service")
		response?.forEach(i => add(i.Node, [i.Service], i.Checks));
	if (what === "health/state")
		response?.forEach(c => add({ Node: c.Node }, [], [c]));
	return [...nodes.values()];
}

/* Totals cannot be corrected, so the recorded rows stay.  Their health comes from the checks. */
function union(recorded, known, name) {
	const had = new Set(recorded?.map(r => r[name]));

	return [...recorded ?? [], ...known.filter(r => !had.has(r[name]))].sort((a, b) => compare(a[name], b[name]));
}

/* What answers instead of the servers; undefined: nothing does. */
const lists = (known, catalog) => (where, { summary }, recorded) => {
	const [, what, rest] = /^\/v1\/(internal\/ui\/(?:services|nodes?)|health\/(?:service|state))(?:\/(.*))?$/.exec(where) || [];

	if (what === undefined || (what === "internal/ui/nodes" && summary === undefined))
		return undefined;
	const name = decodeURIComponent(rest || ""), last = catalog === null ? recorded() : undefined;
	const nodes = nodesOf(known, catalog ?? recordedNodes(what, last)), all = [...nodes.values()];
	const instances = () => all.flatMap(n => n.Services.map(s => ({ Node: n, Service: s,
		Checks: n.Checks.filter(c => c.ServiceID === "" || c.ServiceID === s.ID) })));

	switch (what) {
	case "internal/ui/services":
		return union(last, sums(instances()), "Name");
	case "internal/ui/nodes":
		return union(last, all.map(nodeSum), "Node");
	case "internal/ui/node":
		return nodes.get(name) || null;
	case "health/service":
		return instances().filter(i => i.Service.Service.toLowerCase() === name.toLowerCase());
	default:
		return all.flatMap(n => n.Checks).filter(c => name === "any" || c.Status === name);
	}
};

/* Says it once: what is put there is read aloud. */
function say(since, members) {
	const away = members.filter(m => isServer(m) && m.Status === FAILED).map(m => m.Name).join(", ");
	const text = keyOf(since, away, frozen !== null);

	if (text === said)
		return;
	said = text;
	line.hidden = false;
	put(line, "Degraded mode: the cluster has ", since ? ["had no leader since ", time(since)] : "no leader",
		", so the catalog cannot be updated. ", away ? "Unreachable servers: " + away + ". " : "",
		"This agent still knows node health from gossip, its own services, and the services that " +
		"clients have looked up through its DNS server. Other services show their last known state",
		frozen === null ? ", or are missing." : ".");
}

export function leaveDegradedMode() {
	if (used !== "")
		useKnown(null);
	said = used = "";
	frozen = null;
	line.hidden = true;
}

/*
 * Reads what the agent knows without a leader, and returns false if it does not
 * respond.  hasServer: a server responds, and so has the catalog still.
 */
export async function readDegradedMode(hasServer) {
	const token = currentToken(), local = { dc: "" };

	try {
		const { Alone, Since, Instances: instances } = await probe(path("disco", "degraded"), local) ?? {};

		if (!Alone) {
			leaveDegradedMode();
			return true;
		}
		const members = await probe(path("agent", "members"), local);
		const ownChecks = await probe(path("agent", "checks"), local).then(Object.values, () => null);
		const catalog = frozen ?? (hasServer ? await probe(path("internal", "ui", "nodes"), { ...local, stale: "" }).catch(() => null) : null);
		const known = { members, instances, ownChecks }, text = keyOf(known, catalog !== null);

		if (token !== currentToken())
			return true;
		frozen = catalog;
		say(Since, members);
		if (text !== used)
			useKnown(lists(known, catalog));
		used = text;
		return true;
	} catch (error) {
		/* A proxy responds with 502 to 504 if it cannot reach the agent. */
		return error instanceof ApiError && error.status <= 500;
	}
}
addEventListener("tokenchange", leaveDegradedMode);
