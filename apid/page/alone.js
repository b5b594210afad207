/*
 * While no server leads, the lists that servers give are made from what this
 * agent knows: who is alive by gossip, and the services that its DNS answers.
 * api.js takes them from here, so that the views are the same.
 */
import { get, isHome, path, SHARE, useKnown } from "./api.js";
import { compare, put, time } from "./dom.js";

const POLL_MS = 3000;
const POLL_MAX_MS = 15000;
const ALIVE = 1, LEFT = 3, FAILED = 4;	/* a member's status */
const line = document.getElementById("alone");
let said = "";

const isServer = m => m.Tags.role === "consul";
const check = (node, id, name, status, output, service = {}) => ({ Node: node, CheckID: id, Name: name,
	Status: status, Output: output, ServiceID: service.ID || "", ServiceName: service.Service || "" });

/* By name, as internal/ui/node has one.  frozen: as servers had them last. */
function nodesOf(members, instances, frozen) {
	const nodes = new Map(frozen.map(n => [n.Node, n]));
	const node = (name, address) => {
		if (!nodes.has(name))
			nodes.set(name, { Node: name, Address: address, Services: [], Checks: [] });
		return nodes.get(name);
	};

	for (const i of instances) {
		const s = { ID: i.ServiceID, Service: i.ServiceName, Address: i.ServiceAddress, Port: i.ServicePort, Tags: i.ServiceTags };
		const n = node(i.Node, i.Address);

		n.Services = [...n.Services.filter(o => o.ID !== s.ID), s];
		n.Checks = [...n.Checks.filter(c => c.ServiceID !== s.ID),
			check(i.Node, "service:" + s.ID, "Health", i.Status, "This is the worst status among the checks of the instance.", s)];
	}
	for (const m of members) {
		const n = node(m.Name, m.Addr), bad = m.Status === FAILED;

		/* That it has failed explains the rest. */
		n.Checks = [check(m.Name, "serfHealth", "Serf Health Status", bad ? "critical" : "passing",
			bad ? "Agent not live or unreachable" : "Agent alive and reachable"),
			...n.Checks.filter(c => c.CheckID !== "serfHealth" && !bad)];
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

/* What answers instead of the servers; undefined: nothing does. */
function lists(nodes) {
	const all = [...nodes.values()], checks = all.flatMap(n => n.Checks);
	const instances = all.flatMap(n => n.Services.map(s => ({ Node: n, Service: s,
		Checks: n.Checks.filter(c => c.ServiceID === "" || c.ServiceID === s.ID) })));

	return (where, { summary }) => {
		const [, what, rest] = /^\/v1\/(internal\/ui\/\w+|health\/\w+|status\/leader)\/?(.*)$/.exec(where) || [];
		const name = decodeURIComponent(rest || "");

		switch (what) {
		case "internal/ui/services":
			return sums(instances);
		case "internal/ui/nodes":
			return summary !== undefined ? all.map(nodeSum) : undefined;	/* else: what is frozen */
		case "internal/ui/node":
			return nodes.get(name) || null;
		case "health/service":
			return instances.filter(i => i.Service.Service === name);
		case "health/state":
			return checks.filter(c => name === "any" || c.Status === name);
		case "status/leader":
			return null;		/* the line on top says it */
		default:
			return undefined;
		}
	};
}

/* Says it once: what is put there is read aloud. */
function say({ Alone, Since }, members, frozen) {
	const away = members.filter(m => isServer(m) && m.Status === FAILED).map(m => m.Name).join(", ");
	const text = JSON.stringify([Alone, Since, away, frozen.length > 0]);

	if (text === said)
		return;
	said = text;
	line.hidden = !Alone;
	put(line, !Alone ? [] : ["Degraded mode: the cluster has ", Since ? ["had no leader since ", time(Since)] : "no leader",
		", so the catalog cannot be updated. ", away ? "Unreachable servers: " + away + ". " : "",
		"This page shows what this agent knows: node health from gossip, its own services, and the services that " +
		"clients have looked up through its DNS server.",
		frozen.length > 0 ? " Other services show the last state that the servers recorded." : ""]);
}

/* Asks whether the servers have a leader, for as long as there is the page. */
export async function watchAlone() {
	const asked = performance.now();

	try {
		const known = await get(path("disco", "degraded"));
		const members = known.Alone ? await get(path("agent", "members")) : [];
		/* A server that is left has the catalog still. */
		const frozen = isHome() && members.some(m => isServer(m) && m.Status === ALIVE) ?
			await get(path("internal", "ui", "nodes"), { params: { stale: "" } }).catch(() => []) : [];

		say(known, members, frozen);
		useKnown(known.Alone ? lists(nodesOf(members, known.Instances, frozen)) : null);
	} catch {		/* the agent does not answer, as others see, too */
		useKnown(null);
	}
	setTimeout(watchAlone, Math.min(Math.max(POLL_MS, (performance.now() - asked) * SHARE), POLL_MAX_MS));
}
