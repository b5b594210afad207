/*
 * The views of the catalog and the cluster.  Each follows its data until it is left.
 */
import { instanceActions, nodeActions } from "./actions.js";
import { follow, getPage, here, isHome, path } from "./api.js";
import { compare, count, el, hash, keyOf, put, state, table, tags } from "./dom.js";
import { isCurrent } from "./freshness.js";
import { commonLabels, labelList, labelsOf, ownLabels, showCommon } from "./metadata.js";
import { CHECKS, checkKey, checkOutput } from "./now.js";
import { pagedList } from "./paging.js";
import { followHistory, followRuns, runOf, showRun, since } from "./past.js";
import { instanceKey, showResorts } from "./resorts.js";
import { isSidecarOf, SUFFIX, withoutSidecars } from "./sidecars.js";
import { badge, checkStatus, indexChecks, LABELS, nodeBadges, nodeHealth, repeatIfOverdue, serviceBadges, serviceHealth, sidecarsOwn,
	STATUSES, statusOf, UNUSABLE, withoutRequests } from "./status.js";
import { dayOfInstance, dayOfNode, dayOfService, followDays, followNodeDays, strip, stripAndWords } from "./strip.js";
import { showTopology } from "./topology.js";
import { emptyState, facts, filteredList, heading, loading, notice, unknownState } from "./widgets.js";

const POLL_MS = 2000;		/* of what has no index to wait for */
const SLOW_POLL_MS = 3000;
const CHECKS_MANY = 20000;	/* the list of more starts with the critical ones */
const TAGS_LENGTH = 36;		/* characters that fit in a row of the services list */
const MB = 1048576;
const ANY_SERVER = { stale: "" };

/* Buttons depend on which agent this is, and a new token can reveal that. */
function onIdentified(v, fn) {
	addEventListener("identified", fn, { signal: v.signal });
}

/* ---- services ---- */

const DAY = { name: "Last 24 hours", cell: row => strip(row.more) };

/* The service's part in the mesh, or "". */
const meshRole = s => s.sidecar ? "with sidecar" : s.Kind === "connect-proxy" ? "proxy" : "";

/* The service's own page has all tags. */
function tagLine(all) {
	let n = 1;

	while (n < all.length && all.slice(0, n + 1).join("   ").length <= TAGS_LENGTH)
		n++;
	const more = all.slice(n);

	return all.length === 0 ? [] : el("div", { class: "tagline" }, tags(all.slice(0, n)),
		more.length > 0 ? el("span", { class: "dim", title: more.join("\n") }, "+" + more.length) : null);
}

export function services(v) {
	if (v.rest.length > 0)
		return service(v, v.rest.join("/"));
	v.main.append(heading({ title: "Services" }));
	const before = new Map();

	function rows(all, index) {
		return all.map(s => {
			const health = serviceHealth(index, s);

			if (!isCurrent() && health.status === "passing")
				return { ...s, health };
			if ((before.get(s.Name) ?? health.status) !== health.status)
				v.say(s.Name + ": " + LABELS[health.status]);
			before.set(s.Name, health.status);
			return { ...s, health };
		});
	}
	followDays(v, pagedList(v, {
		noun: "service", key: s => s.Name, matches: s => [s.Name, meshRole(s), ...s.Tags || []].join(" "),
		more: s => dayOfService(s.Name, s.Nodes, s.health.instances.status, s.InstanceCount),
		health: s => s.health, instances: s => s.InstanceCount,
		none: "No services are registered.",
		columns: [
			{ name: "Service", cell: s => [el("a", { href: hash("services", s.Name) }, s.Name), el("p", { class: "dim" }, meshRole(s) || null)] },
			{ name: "Health", cell: s => serviceBadges(s.health) },
			DAY,
			{ name: "Instances", n: true, cell: s => s.InstanceCount },
			{ name: "Tags", wide: true, cell: s => tagLine(s.Tags ?? []) },
		],
	}, { where: path("internal", "ui", "services"), rows }));
}

function checkList(checks, withOwner = false) {
	return withoutRequests(checks).map(c => {
		const run = runOf(c);
		const runner = /\(checked by [^()]+\)$/.exec(c.Output || "");

		return el("details", { open: c.Status !== "passing", "data-key": keyOf(c.Node, c.CheckID) },
			el("summary", { onclick: e => { e.currentTarget.parentElement.dataset.touched = "1"; } },
				badge(checkStatus(c)), " " + c.Name, withOwner && c.ServiceID ? " of " + c.ServiceID : null,
				runner && el("span", { class: "dim" }, " " + runner[0])),
			c.Notes && checkStatus(c) !== "maintenance" ? el("p", {}, c.Notes) : null,
			checkOutput(c),
			run === null ? null : showRun(run));
	});
}

/* The node's checks are already in the row of the instance. */
function sidecarChecks({ Service, Checks }) {
	const own = Checks.filter(c => c.ServiceID !== "");

	return [el("p", { class: "dim" }, "Sidecar ", el("a", { href: hash("services", Service.Service) }, Service.ID),
		" on port " + Service.Port), checkList(own)];
}

function service(v, name) {
	const day = el("p", { class: "timeline" }), owner = el("div", {}), mesh = el("section", { id: "mesh" });
	const labels = el("div", {}), health = el("div", { id: "health-now" }), resorts = el("div", { id: "resorts", role: "status" });
	let proxies = new Map();	/* by node */
	let common = commonLabels([]), resorted = new Set();
	const sidecarsOf = i => (proxies.get(i.Node.Node) ?? []).filter(p => isSidecarOf(p.Service, i.Service));

	v.main.append(heading({ title: name, parents: [["Services", "#/services"]] }), health, resorts, owner, labels, day, mesh);
	const rows = filteredList(v, {
		noun: "instance", key: instanceKey,
		matches: i => [i.Service.ID, i.Node.Node, address(i), ...Object.values(labelsOf(i.Service)).flat()].join(" "),
		exact: i => i.Service.ID + " " + i.Node.Node,
		health: i => ({ status: statusOf(i.Checks) }),
		more: i => [i.Checks.map(runOf), dayOfInstance(i.Node.Node, i.Service.ID, statusOf(i.Checks)), here.node, sidecarsOf(i),
			ownLabels(i.Service, common), resorted.has(instanceKey(i)), i.Checks.map(checkStatus)],
		none: "This service is not registered, or you do not have permission to read it.",
		columns: [
			{ name: "Instance", cell: i => [i.Service.ID, el("p", { class: "mono dim" }, address(i)),
				el("p", { class: "tags" }, tags(i.more[4].tags)), labelList(i.more[4].meta)] },
			{ name: "Node", cell: i => el("a", { href: hash("nodes", i.Node.Node) }, i.Node.Node) },
			{ name: "Health", cell: i => [el("div", { class: "badges" }, badge(statusOf(i.Checks)), i.more[5] ? state("warning", "last resort") : null),
				el("p", {}, strip(i.more[1]))] },
			{ name: "Checks", wide: true, cell: i => [checkList(i.Checks), i.more[3].map(sidecarChecks)] },
			{ name: "", cell: i => el("div", { class: "stack" }, instanceActions(i.Node.Node, i.Service, i.Checks)) },
		],
	});
	let all = [];

	function drawHealth() {
		const sidecars = [...proxies.values()].flat().filter(p => p.Service.Service === name + SUFFIX);
		const row = (Name, instances) => ({ Name, Nodes: instances.map(i => i.Node.Node) });
		const own = row(name, all), checks = [...all, ...sidecars].flatMap(i => i.Checks);
		/* A route finds a service in any letter case, and instances repeat the checks of their node. */
		const index = indexChecks([...new Map(checks.map(c =>
			[checkKey(c), c.ServiceID === "" || c.ServiceName === name + SUFFIX ? c : { ...c, ServiceName: name }])).values()]);
		const now = serviceHealth(index, { ...own, sidecar: row(name + SUFFIX, sidecars) });

		put(health, all.length === 0 ? [] : serviceBadges(now));
		put(day, all.length === 0 ? [] : stripAndWords(dayOfService(name, own.Nodes, now.instances.status, all.length)));
	}
	function drawLabels() {
		put(labels, all.length === 0 ? [] : showCommon(name, common));
	}
	onIdentified(v, () => { rows.redraw(); drawLabels(); });
	followRuns(v, rows.redraw);
	followDays(v, () => { rows.redraw(); drawHealth(); });
	showResorts(v, name, resorts, () => all, keys => { resorted = keys; rows.redraw(); });
	showTopology(v, name, mesh, found => {
		proxies = new Map();
		for (const p of found)
			proxies.set(p.Node.Node, [...proxies.get(p.Node.Node) ?? [], p]);
		rows.redraw();
		drawHealth();
	});
	return follow(path("health", "service", name), repeatIfOverdue(v.signal, now => {
		const served = [...new Set(now.map(i => i.Service.Proxy?.DestinationServiceName).filter(Boolean))];

		all = now;
		common = commonLabels(all.map(i => i.Service));
		drawLabels();
		put(owner, served.map(s => notice("info", "This is a proxy of ", el("a", { href: hash("services", s) }, s), ".")));
		rows.set(all);
		drawHealth();
	}), { ...v, params: ANY_SERVER });
}

function address(i) {
	const host = i.Service.Address || i.Node.Address;
	const text = host.includes(":") ? "[" + host + "]" : host;

	return i.Service.Port ? text + ":" + i.Service.Port : text;
}

/* ---- nodes ---- */

export function nodes(v) {
	if (v.rest.length > 0)
		return node(v, v.rest.join("/"));
	v.main.append(heading({ title: "Nodes" }));
	followNodeDays(v, pagedList(v, {
		noun: "node", key: n => n.Node, matches: n => n.Node + " " + n.Address, more: n => dayOfNode(n.Node, n.health.status),
		health: n => n.health, instances: n => n.Services.length,
		none: "No nodes are registered.",
		columns: [
			{ name: "Node", cell: n => el("a", { href: hash("nodes", n.Node) }, n.Node) },
			{ name: "Health", cell: n => nodeBadges(n.health) },
			DAY,
			{ name: "Address", cell: n => el("span", { class: "mono" }, n.Address) },
			{ name: "Services", wide: true, cell: n => tags(withoutSidecars(n.Services)) },
		],
	}, { where: path("internal", "ui", "nodes"), params: { summary: "" },
		rows: (all, index) => all.map(n => ({ ...n, health: nodeHealth(index, n.Node) })) }));
}

function node(v, name) {
	const at = el("div", {}, loading()), day = el("p", { class: "timeline" }), checks = el("div", { class: "card" });
	const top = heading({ title: name, parents: [["Nodes", "#/nodes"]] });
	const healthOf = n => nodeHealth(indexChecks(n.Checks), n.Node);
	const drawDay = () => put(day, last === null ? [] : stripAndWords(dayOfNode(last.Node, healthOf(last).status)));
	const none = text => el("p", { class: "dim" }, isCurrent() ? text : "Unknown.");
	let last = null, loaded = false;

	v.main.append(top, at);
	/* Its own agent alone knows more of the checks than their state. */
	function drawChecks() {
		if (last === null)
			return;
		const own = here.node === "" || (isHome() && last.Node === here.node);

		put(checks, checkList(last.Checks, true), own ? [] : el("p", { class: "dim" }, "To see when these checks ran and " +
			"how long they took, open the web UI of " + last.Node + " or run \"discoctl checks\" on that node."));
	}
	function draw(n) {
		const meta = Object.entries(n?.Meta || {}).filter(m => m[1] !== "");
		const proxies = (n?.Services ?? []).filter(s => s.Kind === "connect-proxy");
		const own = n?.Services.filter(s => !proxies.includes(s) || !n.Services.some(o => isSidecarOf(s, o)));
		const checksOf = s => n.Checks.filter(c => c.ServiceID === "" || c.ServiceID === s.ID);

		last = n;
		loaded = true;
		drawDay();
		drawChecks();
		put(top.querySelector(".buttons"), n === null ? [] : nodeActions(n.Node, n.Checks));
		put(at, n === null && !isCurrent() ? unknownState() :
			n === null ? emptyState("Node not found", "No node with this name is registered, or you do not have permission to read it.") : [
			facts([["Health", nodeBadges(healthOf(n))], ["Address", el("span", { class: "mono" }, n.Address)],
				["Metadata", tags(meta.map(m => m.join("=")))]]),
			day, el("h2", {}, "Services"),
			n.Services.length === 0 ? none("This node has no services.") : table(count(own.length, "service"), [
				{ name: "Service", cell: s => el("a", { href: hash("services", s.Service) }, s.Service) },
				{ name: "ID", cell: s => [s.ID, proxies.filter(p => isSidecarOf(p, s)).map(p => el("p", { class: "dim" },
					el("a", { href: hash("services", p.Service) }, "Sidecar"), " on port " + p.Port))] },
				{ name: "Health", cell: s => el("div", { class: "badges" }, badge(statusOf(checksOf(s))), proxies.filter(p => isSidecarOf(p, s))
					.map(p => statusOf(sidecarsOwn(checksOf(p)))).map(status => status === "passing" ? null : badge(status, "sidecar "))) },
				{ name: "Port", n: true, cell: s => s.Port || "" },
				{ name: "Tags", wide: true, cell: s => tags(s.Tags) },
				{ name: "", cell: s => el("div", { class: "stack" }, instanceActions(n.Node, s, n.Checks)) },
			], own, s => s.ID),
			el("h2", {}, "Checks"), n.Checks.length === 0 ? none("This node has no health checks.") : checks]);
	}
	followRuns(v, drawChecks);
	followNodeDays(v, drawDay);
	onIdentified(v, () => loaded && draw(last));
	addEventListener("freshness", () => loaded && draw(last), { signal: v.signal });
	return follow(path("internal", "ui", "node", name), repeatIfOverdue(v.signal, draw), v);
}

/* ---- checks ---- */

export async function checks(v) {
	const chosen = v.params.get("status");
	const choice = el("select", { id: "status" }, [["any", "any"], ...Object.entries(LABELS)].map(([value, text]) =>
		el("option", { value, selected: value === chosen }, text)));

	choice.addEventListener("change", () => v.go("status", choice.value));
	v.main.append(heading({ title: "Checks" }));
	const rows = filteredList(v, {
		noun: "check", columns: CHECKS, key: c => checkKey(c) + checkStatus(c), more: since, tools: el("label", { for: "status" }, "Status ", choice),
		matches: c => [c.Name, c.Node, c.ServiceName, c.Output].join(" "),
		none: "No health checks have this status.",
	});
	const order = c => STATUSES.indexOf(checkStatus(c));
	const [sums, totals] = chosen ? [[]] : await getPage(path("internal", "ui", "nodes"),
		{ signal: v.signal, params: { ...ANY_SERVER, summary: "", rows: 0 } }).catch(() => [[]]);
	const total = totals?.checks ?? sums.reduce((n, s) => n + s.ChecksPassing + s.ChecksWarning + s.ChecksCritical, 0);

	if (v.signal.aborted)
		return;
	if (total > CHECKS_MANY) {
		choice.value = "critical";
		v.main.querySelector(".heading").after(notice("info",
			"There are " + count(total, "check") + ". Select a status to load others than the failing ones."));
	}
	followRuns(v, rows.redraw);
	followHistory(v, rows.redraw);
	await follow(path("health", "state", UNUSABLE.includes(choice.value) ? "critical" : choice.value),
		repeatIfOverdue(v.signal, (all, partial) => rows.set(withoutRequests(all).filter(c => choice.value === "any" || checkStatus(c) === choice.value)
			.sort((a, b) => order(a) - order(b) || compare(a.Node, b.Node)), partial)),
		{ ...v, params: ANY_SERVER });
}

/* ---- members, servers ---- */

const MEMBER = ["none", "alive", "leaving", "left", "failed"];

/* disco's build tag is "1.8.7:disco0.5.0", and Consul's has a commit after the colon. */
export function software({ role, build }) {
	const [, consul, disco] = /^([^:]*)(?::disco(.*))?/.exec(build || "");

	if (disco !== undefined)
		return ("disco " + disco).trim();
	return role === "consul" || role === "node" ? ("Consul " + consul).trim() : "unknown";
}

export function members(v) {
	v.main.append(heading({ title: "Members", summary: "The agents in this agent's gossip pool." }));
	const rows = filteredList(v, {
		noun: "member", key: m => m.Name, matches: m => [m.Name, m.Addr, MEMBER[m.Status], m.Tags.role, software(m.Tags)].join(" "),
		none: "This agent knows no members.",
		columns: [
			{ name: "Member", cell: m => el("a", { href: hash("nodes", m.Name) + (isHome() ? "" : "?dc=") }, m.Name) },
			{ name: "Status", cell: m => state(MEMBER[m.Status] || "none") },
			{ name: "Address", cell: m => el("span", { class: "mono" }, m.Addr + ":" + m.Port) },
			{ name: "Type", cell: m => m.Tags.role !== "consul" ? "client" : m.Tags.nonvoter ? "read replica" : "server" },
			{ name: "Software", cell: m => software(m.Tags) },
			{ name: "Datacenter", cell: m => m.Tags.dc || "" },
		],
	});

	return follow(path("agent", "members"), all => rows.set(all.sort((a, b) => compare(a.Name, b.Name)), all.length === 0),
		{ ...v, every: POLL_MS });
}

export function servers(v) {
	const raft = el("div", {}, loading()), health = el("div", {}, loading()), daemons = el("div", {}, loading());
	let report = null;

	v.main.append(heading({ title: "Servers" }), el("h2", {}, "Raft"), raft, el("h2", {}, "Autopilot"), health,
		el("h2", {}, "This agent's processes"), daemons);
	follow(path("operator", "raft", "configuration"), c => put(raft, table(
		count(c.Servers.length, "server") + " in the Raft configuration", [
			{ name: "Server", cell: s => s.Node },
			{ name: "Role", cell: s => s.Leader ? "leader" : "follower" },
			{ name: "Voter", cell: s => s.Voter ? "yes" : "no" },
			{ name: "Address", cell: s => el("span", { class: "mono" }, s.Address) },
			{ name: "ID", wide: true, cell: s => el("span", { class: "mono" }, s.ID) },
		], c.Servers)), { ...v, every: SLOW_POLL_MS });
	function drawHealth() {
		if (report === null)
			return;
		put(health, table(!isCurrent() ? "The health of the servers is unknown. This is their last report." :
			(report.Healthy ? "All servers are healthy. " : "Some servers are unhealthy. ") +
			"The cluster can tolerate " + count(report.FailureTolerance, "server failure") + ".", [
			{ name: "Server", cell: s => s.Name },
			{ name: "Health", cell: s => state(!s.Healthy ? "unhealthy" : isCurrent() ? "healthy" : "unknown") },
			{ name: "Last contact", cell: s => s.LastContact },
			{ name: "Term", n: true, cell: s => s.LastTerm },
			{ name: "Last index", n: true, cell: s => s.LastIndex },
		], report.Servers));
	}
	addEventListener("freshness", drawHealth, { signal: v.signal });
	follow(path("operator", "autopilot", "health"), h => { report = h; drawHealth(); }, { ...v, every: SLOW_POLL_MS, accept: [429] });
	follow(path("disco", "status"), s => put(daemons, table(count(s.Daemons.length, "process", "processes"), [
		{ name: "Process", cell: d => d.Name },
		{ name: "State", cell: d => state(d.State) },
		{ name: "PID", n: true, cell: d => d.Pid || "" },
		{ name: "User", cell: d => d.User },
		{ name: "Restarts", n: true, cell: d => d.Restarts },
		{ name: "Memory", n: true, cell: d => (d.Memory / MB).toFixed(1) + " MB" },
		{ name: "Sandbox", wide: true, cell: d => d.Sandbox },
	], s.Daemons)), { ...v, every: SLOW_POLL_MS });
}
