/*
 * The views: each is given its place and follows what it shows until it is left.
 */
import { follow, get, here, isHome, path, send } from "./api.js";
import { compare, count, el, hash, put, state, table, tags } from "./dom.js";
import { list } from "./list.js";
import { map } from "./map.js";
import { CHECKS, checkKey, now } from "./now.js";
import { followRuns, runOf, showRun, since } from "./past.js";
import { dayOfInstance, dayOfNode, dayOfService, followDays, strip, stripAndWords } from "./strip.js";

const POLL_MS = 2000;		/* of what has no index to wait for */
const SLOW_POLL_MS = 5000;
const CHECKS_MANY = 20000;	/* the list of more starts with the critical ones */
const MB = 1048576;

/* What the navigation has, in its order. */
export const NAMES = { now: "Overview", services: "Services", nodes: "Nodes", map: "Map", checks: "Checks", kv: "Keys",
	members: "Members", servers: "Servers" };

/* The worst of some checks, in Consul's order. */
function worst(checks) {
	for (const s of ["critical", "warning"])
		if (checks.some(c => c.Status === s))
			return s;
	return "passing";
}

/*
 * A list that can be filtered; what is typed is part of the view's link.  Returns
 * the function that takes new data; its again() draws what cells find elsewhere.
 */
function listView(v, title, what, columns, { matches, key, more, extra = [] }) {
	const field = el("input", { type: "search", id: "filter", autocomplete: "off", value: v.params.get("filter"),
		oninput: () => { v.remember("filter", field.value); draw(); } });
	const asking = el("p", { class: "dim asking" }, "Loading …");
	const rows = list(columns, key, v.signal, more);
	let data = null;

	rows.element.hidden = true;
	v.main.append(el("h1", {}, title),
		el("form", { class: "tools", role: "search", onsubmit: e => e.preventDefault() },
			el("label", { for: "filter" }, "Filter ", field), extra),
		asking, rows.element);

	function draw() {
		if (data === null)
			return;
		const want = field.value.trim().toLowerCase();
		const some = want === "" ? data : data.filter(r => matches(r).toLowerCase().includes(want));

		asking.remove();
		rows.element.hidden = false;
		rows.set((want ? some.length + " of " : "") + count(data.length, ...what), some);
	}
	return Object.assign(all => { data = all; draw(); }, { again: rows.again });
}

/* ---- services ---- */

const DAY = { name: "Last 24 hours", cell: row => strip(row.more) };
const status = s => s.ChecksCritical > 0 ? "critical" : s.ChecksWarning > 0 ? "warning" : "passing";

function summary(s) {
	const n = s.ChecksCritical || s.ChecksWarning;

	return state(status(s), n > 0 ? n + " " + status(s) : undefined);
}

function services(v) {
	if (v.rest.length > 0)
		return service(v, v.rest.join("/"));
	const take = listView(v, "Services", ["service"], [
		{ name: "Service", cell: s => el("a", { href: hash("services", s.Name) }, s.Name) },
		{ name: "Health", cell: summary },
		DAY,
		{ name: "Instances", n: true, cell: s => s.InstanceCount },
		{ name: "Tags", cell: s => tags(s.Tags) },
	], {
		key: s => s.Name, matches: s => s.Name + " " + (s.Tags || []).join(" "),
		more: s => dayOfService(s.Name, s.Nodes, status(s), s.InstanceCount),
	});
	const bad = new Map();

	followDays(v, take.again);
	return follow(path("internal", "ui", "services"), all => {
		for (const s of all) {
			const was = bad.get(s.Name), now = s.ChecksCritical;

			if (was !== undefined && was !== now)
				v.say(s.Name + ": " + (now > 0 ? count(now, "check") + " critical" : "no critical checks"));
			bad.set(s.Name, now);
		}
		take(all);
	}, v);
}

function checkList(checks) {
	return checks.map(c => {
		const run = runOf(c);

		return el("details", { open: c.Status !== "passing" },
			el("summary", { onclick: e => { e.currentTarget.parentElement.dataset.touched = "1"; } },
				state(c.Status), " " + c.Name),
			c.Notes ? el("p", {}, c.Notes) : null,
			el("pre", {}, c.Output || "No output yet."),
			run === null ? null : showRun(run));
	});
}

function service(v, name) {
	const take = listView(v, name, ["instance"], [
		{ name: "Instance", cell: i => i.Service.ID },
		{ name: "Health", cell: i => state(worst(i.Checks)) },
		{ name: "Last 24 hours", cell: i => strip(i.more[1]) },
		{ name: "Node", cell: i => el("a", { href: hash("nodes", i.Node.Node) }, i.Node.Node) },
		{ name: "Address", cell: i => el("span", { class: "mono" }, address(i)) },
		{ name: "Tags", cell: i => tags(i.Service.Tags) },
		{ name: "Checks", cell: i => checkList(i.Checks) },
	], {
		key: i => i.Node.Node + "/" + i.Service.ID,
		matches: i => [i.Service.ID, i.Node.Node, address(i), ...(i.Service.Tags || [])].join(" "),
		more: i => [i.Checks.map(runOf), dayOfInstance(i.Node.Node, i.Service.ID, worst(i.Checks))],
	});
	const day = el("p", {});
	let all = [];

	function drawDay() {
		put(day, all.length === 0 ? [] : stripAndWords(dayOfService(name, all.map(i => i.Node.Node),
			worst(all.flatMap(i => i.Checks)), all.length)));
	}
	v.main.querySelector("h1").after(day);
	followRuns(v, take.again);
	followDays(v, () => { take.again(); drawDay(); });
	return follow(path("health", "service", name), now => { all = now; take(all); drawDay(); }, v);
}

function address(i) {
	const host = i.Service.Address || i.Node.Address;
	const text = host.includes(":") ? "[" + host + "]" : host;

	return i.Service.Port ? text + ":" + i.Service.Port : text;
}

/* ---- nodes ---- */

function nodes(v) {
	if (v.rest.length > 0)
		return node(v, v.rest.join("/"));
	const take = listView(v, "Nodes", ["node"], [
		{ name: "Node", cell: n => el("a", { href: hash("nodes", n.Node) }, n.Node) },
		{ name: "Health", cell: n => state(status(n)) },
		DAY,
		{ name: "Address", cell: n => el("span", { class: "mono" }, n.Address) },
		{ name: "Services", cell: n => n.Services.join(", ") },
	], { key: n => n.Node, matches: n => n.Node + " " + n.Address, more: n => dayOfNode(n.Node, status(n)) });

	followDays(v, take.again);
	return follow(path("internal", "ui", "nodes"), take, { ...v, params: { summary: "" } });
}

function node(v, name) {
	const at = el("div", {}), day = el("p", {}), checks = el("div", {});
	let last = null;

	v.main.append(el("h1", {}, name), day, at);
	/* Its own agent alone knows more of the checks than their state. */
	function drawChecks() {
		if (last === null)
			return;
		const own = here.node === "" || (isHome() && last.Node === here.node);

		put(checks, checkList(last.Checks), own ? [] : el("p", { class: "dim" }, "To see when these checks ran and " +
			"how long they took, open the web UI of " + last.Node + " or run \"discoctl checks\" on that node."));
	}
	function drawDay() {
		put(day, last === null ? [] : stripAndWords(dayOfNode(last.Node, worst(last.Checks))));
	}
	followRuns(v, drawChecks);
	followDays(v, drawDay);
	return follow(path("internal", "ui", "node", name), n => {
		last = n;
		drawDay();
		if (n === null) {
			put(at, el("p", { class: "error" }, "No node with this name is registered."));
			return;
		}
		drawChecks();
		put(at, el("p", {}, state(worst(n.Checks)), " ", el("span", { class: "mono" }, n.Address)),
			table(count(n.Services.length, "service"), [
				{ name: "Service", cell: s => el("a", { href: hash("services", s.Service) }, s.Service) },
				{ name: "ID", cell: s => s.ID },
				{ name: "Port", n: true, cell: s => s.Port || "" },
				{ name: "Tags", cell: s => tags(s.Tags) },
			], n.Services),
			el("h2", {}, "Checks"), checks,
			el("h2", {}, "Metadata"), table("Key/value pairs set on the node", [
				{ name: "Key", cell: m => m[0] }, { name: "Value", cell: m => m[1] },
			], Object.entries(n.Meta || {})));
	}, v);
}

/* ---- checks ---- */

async function checks(v) {
	const chosen = v.params.get("status");
	const choice = el("select", { id: "status", onchange: () => v.go("status", choice.value) },
		["any", "critical", "warning", "passing"].map(s => el("option", { value: s, selected: s === (chosen || "any") }, s)));
	const take = listView(v, "Checks", ["check"], CHECKS, {
		key: checkKey, more: since, extra: el("label", { for: "status" }, "Status ", choice),
		matches: c => [c.Name, c.Node, c.ServiceName, c.Output].join(" "),
	});
	const order = { critical: 0, warning: 1, passing: 2 };
	const sums = chosen ? [] :
		await get(path("internal", "ui", "nodes"), { signal: v.signal, params: { summary: "" } }).catch(() => []);
	const total = sums.reduce((n, s) => n + s.ChecksPassing + s.ChecksWarning + s.ChecksCritical, 0);

	if (v.signal.aborted)
		return;
	if (total > CHECKS_MANY) {
		choice.value = "critical";
		v.main.querySelector("h1").after(el("p", { class: "dim" },
			"There are " + count(total, "check") + ". Select a status to load others than the critical ones."));
	}
	followRuns(v, take.again);
	await follow(path("health", "state", total > CHECKS_MANY ? "critical" : chosen || "any"),
		all => take(all.sort((a, b) => order[a.Status] - order[b.Status] || compare(a.Node, b.Node))), v);
}

/* ---- keys ---- */

/* Every folder above a key, as links. */
function trail(key) {
	const parts = key.split("/").slice(0, key.endsWith("/") ? -2 : -1);

	return el("p", {}, el("a", { href: "#/kv" }, "All keys"),
		parts.map((p, i) => [" / ", el("a", { href: hash("kv", parts.slice(0, i + 1).join("/") + "/") }, p)]));
}

function kv(v) {
	const key = v.rest.join("/");

	return key === "" || key.endsWith("/") ? folder(v, key) : value(v, key);
}

function folder(v, prefix) {
	const name = el("input", { id: "name", required: true });
	const take = listView(v, prefix || "Keys", ["key"], [
		{ name: "Key", cell: k => el("a", { href: hash("kv", k) }, k.slice(prefix.length) || k) },
	], { key: k => k, matches: k => k, extra: el("label", { for: "name" }, "New key ", name) });

	v.main.querySelector("h1").after(trail(prefix));
	v.main.querySelector("form").append(el("button", {}, "Create"));
	v.main.querySelector("form").addEventListener("submit", () => {
		location.hash = hash("kv", prefix + name.value);
	});
	return follow(path("kv", prefix), k => take(k || []), { ...v, params: { keys: "", separator: "/" } });
}

/* The text of a value, or null where its bytes are no UTF-8. */
function textOf(base64) {
	const bytes = Uint8Array.from(atob(base64 || ""), c => c.charCodeAt(0));

	try {
		return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
	} catch {
		return null;
	}
}

function value(v, key) {
	const text = el("textarea", { id: "value", spellcheck: "false", oninput: () => { changed = true; } });
	const facts = el("p", { class: "dim asking" }, "Loading …");
	const done = el("p", { role: "status" });
	let latest = null, modified = 0, changed = false;

	/* What is now there, and its index, unless something else is being typed. */
	function load() {
		const now = latest === null ? "" : textOf(latest.Value);

		text.disabled = now === null;
		text.value = now === null ? "" : now;
		modified = latest === null ? 0 : latest.ModifyIndex;
		changed = false;
	}
	/* Written only if nobody else has since typing began: its index is sent along. */
	async function save(e) {
		e.preventDefault();
		const body = text.value;

		await answered(async () => {
			if (!await send("PUT", path("kv", key), { params: { cas: modified }, body }))
				return "Not saved: another client changed this key. Select Reload to see the current value.";
			changed = text.value !== body;
			return "Saved.";
		});
	}
	async function remove() {
		if (confirm("Delete " + key + "?"))
			await answered(async () => await send("DELETE", path("kv", key), { params: { cas: modified } }) ?
				"Deleted." : "Not deleted: another client changed this key. Select Reload to see the current value.");
	}
	async function answered(fn) {
		done.className = "";
		try {
			done.textContent = await fn();
		} catch (e) {
			done.className = "error";
			done.textContent = e.message;
		}
	}

	v.main.append(el("h1", {}, key), trail(key), facts,
		el("form", { onsubmit: save }, el("label", { for: "value" }, "Value"), text,
			el("p", { class: "tools" }, el("button", {}, "Save"),
				el("button", { type: "button", onclick: load }, "Reload"),
				el("button", { type: "button", class: "danger", onclick: remove }, "Delete"))),
		done);
	return follow(path("kv", key), rows => {
		const row = rows === null ? null : rows[0];

		latest = row;
		if (!changed)
			load();
		put(facts, row === null ? "This key does not exist. Select Save to create it." : [
			"Modify index " + row.ModifyIndex + ", flags " + row.Flags,
			row.Session ? [", locked by session ", el("code", {}, row.Session)] : "",
			textOf(row.Value) === null ? ". The value is binary (" + count(atob(row.Value).length, "byte") + ") and cannot be displayed." : ".",
		]);
	}, v);
}

/* ---- members, servers ---- */

const MEMBER = ["none", "alive", "leaving", "left", "failed"];

function members(v) {
	const take = listView(v, "Members", ["member"], [
		{ name: "Member", cell: m => el("a", { href: hash("nodes", m.Name) }, m.Name) },
		{ name: "Status", cell: m => state(MEMBER[m.Status] || "none") },
		{ name: "Address", cell: m => el("span", { class: "mono" }, m.Addr + ":" + m.Port) },
		{ name: "Type", cell: m => m.Tags.role !== "consul" ? "client" : m.Tags.nonvoter ? "read replica" : "server" },
		{ name: "Build", cell: m => (m.Tags.build || "").replace(/:$/, "") },
		{ name: "Datacenter", cell: m => m.Tags.dc || "" },
	], { key: m => m.Name, matches: m => [m.Name, m.Addr, MEMBER[m.Status], m.Tags.role].join(" ") });

	return follow(path("agent", "members"), all => take(all.sort((a, b) => compare(a.Name, b.Name))),
		{ ...v, every: POLL_MS });
}

function servers(v) {
	const raft = el("div", {}), health = el("div", {}), daemons = el("div", {});

	v.main.append(el("h1", {}, "Servers"), el("h2", {}, "Raft"), raft, el("h2", {}, "Autopilot"), health,
		el("h2", {}, "This agent's processes"), daemons);
	follow(path("operator", "raft", "configuration"), c => put(raft, table(
		count(c.Servers.length, "server") + " in the Raft configuration", [
			{ name: "Server", cell: s => s.Node },
			{ name: "Role", cell: s => s.Leader ? "leader" : "follower" },
			{ name: "Voter", cell: s => s.Voter ? "yes" : "no" },
			{ name: "Address", cell: s => el("span", { class: "mono" }, s.Address) },
			{ name: "ID", cell: s => el("span", { class: "mono" }, s.ID) },
		], c.Servers)), { ...v, every: SLOW_POLL_MS });
	follow(path("operator", "autopilot", "health"), h => put(health, table(
		(h.Healthy ? "All servers are healthy. " : "Some servers are unhealthy. ") +
		"The cluster can tolerate " + count(h.FailureTolerance, "server failure") + ".", [
			{ name: "Server", cell: s => s.Name },
			{ name: "Health", cell: s => state(s.Healthy ? "healthy" : "unhealthy") },
			{ name: "Last contact", cell: s => s.LastContact },
			{ name: "Term", n: true, cell: s => s.LastTerm },
			{ name: "Last index", n: true, cell: s => s.LastIndex },
		], h.Servers)), { ...v, every: SLOW_POLL_MS, accept: [429] });
	follow(path("disco", "status"), s => put(daemons, table(count(s.Daemons.length, "process", "processes"), [
		{ name: "Process", cell: d => d.Name },
		{ name: "State", cell: d => state(d.State) },
		{ name: "PID", n: true, cell: d => d.Pid || "" },
		{ name: "User", cell: d => d.User },
		{ name: "Restarts", n: true, cell: d => d.Restarts },
		{ name: "Memory", n: true, cell: d => (d.Memory / MB).toFixed(1) + " MB" },
		{ name: "Sandbox", cell: d => d.Sandbox },
	], s.Daemons)), { ...v, every: SLOW_POLL_MS });
}

export const VIEWS = { now, services, nodes, map, checks, kv, members, servers };
