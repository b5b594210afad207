/*
 * The first view: what fails, is in maintenance or is new, why and since when; the
 * other checks that do not pass; and the findings of "discoctl doctor".
 */
import { follow, here, known, path } from "./api.js";
import { author, shortToken } from "./author.js";
import { agentTime } from "./clock.js";
import { showConditions } from "./conditions.js";
import { KEPT, statusAfter } from "./day.js";
import { compare, count, duration, el, hash, keyOf, put, state, time, visible } from "./dom.js";
import { isCurrent, leader } from "./freshness.js";
import { list } from "./list.js";
import { ALL_ROWS } from "./paging.js";
import { followHistory, followRuns, showSince, since, subjectOf } from "./past.js";
import { authorize } from "./permissions.js";
import { foldSidecars, ownerOf } from "./sidecars.js";
import { badge, checkStatus, followChecks, LABELS, nodeChecks, noneHealthy, repeats, serviceHealth, share, statusOf,
	UNUSABLE } from "./status.js";
import { filteredList, heading, loading } from "./widgets.js";

const POLL_MS = 3000;
const HOUR_MS = 3600000;
const MINUTE_MS = 60000;
const SERVERS_MS = 30000;
const WRITERS_MS = 10000, WRITERS_SHOWN = 5;
const BUSY_WRITES = 600, BUSY_BYTES = 1e6;	/* in ten minutes */
const REASONS_SHOWN = 3;
const STOPPED = "Agent was stopped";	/* SERF_STOPPED in common/types/departure.h */

/* A dead node's other checks say nothing, so its failure explains the rest.  Otherwise the oldest does. */
function causeOf(checks, status) {
	const some = checks.filter(c => checkStatus(c) === status).sort((a, b) => since(a) - since(b));

	return some.find(c => c.CheckID === "serfHealth" || c.CheckID === "_node_maintenance") ?? some[0];
}

function reason(c) {
	if (c.CheckID === "serfHealth")
		return c.Output === STOPPED ? "the agent was stopped" : "the agent is unreachable";
	if (checkStatus(c) === "maintenance")
		return (c.ServiceID || "the node") + " is in maintenance" + (c.Notes ? ": " + c.Notes : "");
	return c.Name + (checkStatus(c) === "waiting" ? " has not run yet" : ": " + (c.Output.trim().split("\n")[0] || "no output"));
}

/* The reason of maintenance names the instance itself. */
const whereOf = c => (c.ServiceID !== c.ServiceName && checkStatus(c) !== "maintenance" ? c.ServiceID + " on " : "") + c.Node + ": ";

/* The last of them made it so. */
const latest = checks => checks.reduce((at, c) => Math.max(at, since(c)), 0);

/* Returns the services that have critical checks.  The totals can be older than the checks. */
function affected(index, totals) {
	const listed = new Set(totals.map(s => s.Name));
	const late = [...index.services].filter(([name, checks]) => !listed.has(name) && checks.some(c => c.Status === "critical"))
		.map(([Name]) => ({ Name, Nodes: null, Kind: ownerOf(Name) && "connect-proxy" }));

	return foldSidecars([...totals, ...late]).map(s => ({ ...s, health: serviceHealth(index, s) }));
}

/*
 * Returns a row for each status that makes instances of a service, or a node, unusable.
 * A service without a healthy instance is in the section "critical" whatever the cause.
 */
function problems(index, services) {
	const rows = [];
	const add = (section, view, name, order, status, element, causes) => rows.push({ section, view, name, order, status, element, causes,
		text: element.lastChild.textContent, why: [...new Set(causes.map(c => (view === "nodes" ? "" : whereOf(c)) + reason(c)))],
		since: latest(causes) });

	for (const { Name, Nodes, health } of services)
		for (const [t, noun] of [[health.instances, "instances"], [health.sidecars, "sidecars"]]) {
			const statuses = UNUSABLE.filter(s => t.by[s].length > 0), down = t.down && Nodes !== null;
			const causes = s => t.by[s].map(checks => causeOf(checks, s));

			if (down)
				add("critical", "services", Name, t.status === "critical" ? 0 : 1, t.status, noneHealthy(t, noun), statuses.flatMap(causes));
			for (const s of statuses.filter(s => !down || s !== "critical"))
				add(s, "services", Name, 3, s, Nodes === null ? badge(s) : share(t, s, noun === "sidecars" ? "sidecars " : ""), causes(s));
		}
	for (const checks of [...index.nodes.keys()].map(node => nodeChecks(index, node))) {
		const s = statusOf(checks), dead = checks.some(c => c.CheckID === "serfHealth");

		if (UNUSABLE.includes(s))
			add(s, "nodes", checks[0].Node, 2, s, state(s, LABELS[s] + (dead && s !== "critical" ? " and unreachable" : "")), [causeOf(checks, s)]);
	}
	return rows.sort((a, b) => a.order - b.order || compare(a.name, b.name));
}

export function checkOutput(c) {
	const status = checkStatus(c);

	return c.Output ? el("pre", {}, c.Output) : status === "maintenance" ? el("p", {}, c.Notes) :
		el("p", { class: "dim" }, status === "waiting" ? "This check has not reported a result yet." : "No output.");
}

export const CHECKS = [
	{ name: "Check", cell: c => c.Name },
	{ name: "Status", cell: c => badge(checkStatus(c)) },
	{ name: "Node", cell: c => el("a", { href: hash("nodes", c.Node) }, c.Node) },
	{ name: "Service", cell: c => c.ServiceName ?
		[el("a", { href: hash("services", c.ServiceName) }, c.ServiceName),
			c.ServiceID === c.ServiceName ? "" : el("p", { class: "dim" }, c.ServiceID)] : "" },
	{ name: "Output", wide: true, cell: checkOutput },
	{ name: "Since", cell: c => showSince(c.more) },
];
export const checkKey = c => keyOf(c.Node, c.CheckID);

/* "2 services and 1 node are failing" */
function headline(rows) {
	const names = (view, wanted) => new Set(rows.filter(p => p.view === view && wanted(p)).map(p => p.name)).size;
	const [services, nodes] = ["services", "nodes"].map(view => names(view, p => p.status === "critical"));
	/* A failing service can have no healthy instances too, so it counts in both parts. */
	const down = names("services", () => true) > services ? names("services", p => p.order <= 1) : 0;
	const failing = [services > 0 && count(services, "service"), nodes > 0 && count(nodes, "node")].filter(Boolean).join(" and ");

	return [failing && failing + (services + nodes === 1 ? " is failing" : " are failing"),
		down > 0 && count(down, "service has", "services have") + " no healthy instances" + (isCurrent() ? "" : " known")].filter(Boolean).join(", and ") ||
		(!isCurrent() ? "The current health is unknown" :
			here.judged ? "No services or nodes that you can see are failing" : "No services or nodes are failing");
}

/*
 * Says what is new to those who do not see it.  was, is: the rows by name.  Returns the
 * next `was`.  While the view is not current, a row can be missing without a recovery.
 */
function announce(was, is, say) {
	for (const [k, p] of is)
		if (!was.has(k))
			say(p.name + ": " + p.text);
	if (!isCurrent())
		return new Map([...was, ...is]);
	for (const [k, p] of was)
		if (!is.has(k))
			say(p.name + " has recovered");
	return is;
}

/* sums is null if `services` has every service. */
function totals(services, sums, leaderName) {
	const sum = fn => services.reduce((n, s) => n + fn(s.health.instances), 0);
	const tile = (name, value, href, alarm) => el("a", { href }, name, el("strong", { class: alarm && "bad" }, value));
	const [failing, waiting, planned] = UNUSABLE.map(status => sum(t => t.by[status].length));
	const sure = n => isCurrent() ? n : "unknown";

	return [tile("Services", sure(sums?.rows ?? services.length), "#/services"),
		tile("Healthy instances", sure(Math.max(0, (sums?.instances ?? sum(t => t.total)) - failing - waiting - planned)), "#/services"),
		tile("Failing instances", failing || sure(0), "#/services?health=critical", failing > 0),
		planned > 0 ? tile("In maintenance", planned, "#/checks?status=maintenance") : null,
		waiting > 0 ? tile("Waiting", waiting, "#/checks?status=waiting") : null,
		tile("Leader", leaderName === "" ? "None" : leaderName ?? "unknown", "#/servers", leaderName === "")];
}

/* Returns a section with a table of problems(), and a function that selects and shows its rows. */
function problemSection(v, status, title, caption) {
	const rows = list([
		{ name: "Name", cell: p => el("a", { href: hash(p.view, p.name) }, p.name) },
		{ name: "Status", cell: p => p.element },
		{ name: "Reason", wide: true, cell: p => [p.why.slice(0, REASONS_SHOWN).map(text => el("div", {}, text)),
			p.why.length > REASONS_SHOWN ? el("div", { class: "dim" }, "and " + (p.why.length - REASONS_SHOWN) + " more") : null] },
		{ name: "Since", cell: p => showSince(p.since) },
	], p => keyOf(p.view, p.name, p.text), v.signal);
	const element = el("section", { id: status, hidden: true }, el("h2", {}, title), rows.element);

	return { element, set(all) {
		const some = all.filter(p => p.section === status);

		element.hidden = some.length === 0;
		rows.set(caption, some);
	} };
}

export async function now(v) {
	const top = heading({ title: "Overview" }), title = top.querySelector("h1"), placeholder = loading();
	const tiles = el("div", { class: "totals" }), findings = el("section", {});
	const behind = el("section", { hidden: true }), past = el("section", { hidden: true }), busy = el("section", { hidden: true });
	const sections = [problemSection(v, "critical", "Failing or unavailable", "Most severe first"),
		problemSection(v, "maintenance", "In maintenance", "DNS and health queries leave these out"),
		problemSection(v, "waiting", "Waiting for their first check", "These are not healthy until the check passes")];
	const outputs = list(CHECKS, c => checkKey(c) + checkStatus(c), v.signal, since);
	let index = null, bad = [], catalog = null, before = null;
	let listed = new Map(), serverNames = new Map();	/* by a check's key, and by address */

	behind.append(el("h2", {}, "Other checks that do not pass"), outputs.element);
	v.main.append(top, placeholder, tiles, ...sections.map(s => s.element), findings, behind, busy, past);

	function draw() {
		const led = leader() !== "";

		if (index === null || catalog === null) {
			title.textContent = led ? "Overview" : "The cluster has no leader";
			return;
		}
		const services = affected(index, catalog.rows), found = problems(index, services), rows = found.filter(p => p.section === "critical");
		const names = new Map(rows.map(p => [p.view + "/" + p.name, p])), causes = new Set(found.flatMap(p => p.causes));
		const others = bad.filter(c => !causes.has(c) && !repeats(c) && checkStatus(c) !== "maintenance");
		const text = led || rows.length > 0 ? headline(rows) : "The cluster has no leader";

		put(tiles, totals(services, catalog.sums, serverNames.get(leader()) ?? leader()?.replace(/:\d+$/, "")));
		placeholder.remove();
		title.textContent = text;
		v.title(text);
		before = announce(before || names, names, v.say);
		sections.forEach(s => s.set(found));
		behind.hidden = others.length === 0;
		outputs.set(count(others.length, "check"), others);
		listed = new Map(bad.map(c => [checkKey(c), c.Status]));
		drawFindings();
		drawPast();
	}

	/* Whose eyes are these?  Not seeing anything that fails may mean little. */
	await known;
	if (v.signal.aborted)
		return;
	/* Any server may answer, also when none leads. */
	const any = { ...v, params: { stale: "" } };
	const drawFindings = showConditions(v, findings, (Node, CheckID) => listed.has(checkKey({ Node, CheckID })));
	const drawPast = hour(v, past, draw, r => listed.get(checkKey(r)) === r.To);

	followChecks({ ...v, every: 0 }, (found, critical, warning) => {
		index = found;
		bad = [...critical, ...warning];
		draw();
	});
	follow(path("internal", "ui", "services"), (rows, partial, sums) => { catalog = { rows, sums }; draw(); },
		{ ...v, every: POLL_MS, params: { stale: "", health: "critical", rows: ALL_ROWS } });
	followRuns(v, draw);
	addEventListener("freshness", draw, { signal: v.signal });
	follow(path("catalog", "service", "consul"), all => {
		serverNames = new Map((all ?? []).map(s => [(s.Address.includes(":") ? "[" + s.Address + "]" : s.Address) + ":" + s.ServicePort, s.Node]));
		draw();
	}, { signal: v.signal, params: any.params, every: SERVERS_MS, aside: true });
	writers(v, busy);
}

/* A quiet cluster has no such section. */
function writers(v, at) {
	const rows = list([
		{ name: "Writer", wide: true, cell: w => author(w.ByDetail || w.By || "no token") },
		{ name: "Request", cell: w => w.Method },
		{ name: "Prefix", cell: w => w.PrefixHidden ? el("span", { class: "dim" }, "hidden") :
			w.Prefix ? el("a", { href: hash("kv", w.Prefix) }, visible(w.Prefix)) : "" },
		{ name: "Writes", n: true, cell: w => w.Writes },
		{ name: "Size", n: true, cell: w => (w.Bytes / 1e6).toFixed(1) + " MB" },
	], w => w.rank, v.signal);

	at.append(el("h2", {}, "Busiest writers"), rows.element);
	follow(path("disco", "writers"), all => {
		const some = all.filter(w => w.Writes >= BUSY_WRITES || w.Bytes >= BUSY_BYTES).slice(0, WRITERS_SHOWN);

		at.hidden = some.length === 0;
		rows.set("In the last 10 minutes", some.map((w, rank) => ({ ...w, rank: String(rank) })));
	}, { signal: v.signal, every: WRITERS_MS, aside: true });
}

/* A check that was "critical" may have been waiting, so that word is left out. */
function transition(r) {
	const short = r.Kind === "CA" ? r.To.replace(/^(root .{11}).*/, "$1…") : r.To;

	if (r.Kind === "check" && r.To !== "deregistered")
		return [r.From && r.From !== "critical" ? r.From + " → " : "", badge(statusAfter(r))];
	return [r.From ? r.From + " → " : "", r.Kind === "member" && r.To !== "deregistered" ? state(r.To) : el("span", { title: short !== r.To && r.To }, short)];
}

function change(r) {
	return [transition(r), r.lasted === undefined ? null : el("p", { class: "dim" }, "after " + duration(r.lasted))];
}

/* Adds to each row that ends a problem how long that has lasted.  The rows are the newest first. */
function withDurations(rows) {
	const previous = new Map();

	return [...rows].reverse().map(r => {
		const before = previous.get(subjectOf(r)), ends = before?.To === r.From && ["critical", "warning", "failed", "on"].includes(r.From);

		previous.set(subjectOf(r), r);
		return ends ? { ...r, lasted: Date.parse(r.Time) - Date.parse(before.Time) } : r;
	}).reverse();
}

/* Returns a remark if the servers may have dropped some of these rows. */
function dropped(rows) {
	const counts = new Map();

	for (const r of rows.filter(r => r.Kind === "check" || r.Kind === "member" || r.Kind === "maintenance"))
		counts.set(subjectOf(r), [...counts.get(subjectOf(r)) ?? [], r]);
	const full = [...counts.values()].filter(some => some.length >= KEPT)
		.map(([r]) => (r.CheckID || r.ServiceID ? (r.CheckID || r.ServiceID) + " on " : "") + r.Node);

	return full.length === 0 ? "" : ". Older changes of " + full.slice(0, REASONS_SHOWN).join(", ") +
		(full.length > REASONS_SHOWN ? " and others" : "") + " may be missing, because the servers keep only the last " + KEPT;
}

function subject(r) {
	if (r.Kind === "token" && r.Name)
		return ["token ", shortToken(r.Name, "", r.linked)];
	if (r.Name)
		return [r.Kind, " ", r.Kind === "binding-rule" ? r.Name.slice(0, 8) : r.Name, r.Kind === "intention" ? " → " + r.Service : ""];
	return [r.Kind, " ", r.CheckID ? r.CheckID + (r.Service ? " of " : " on ") : "",
		r.Service ? [el("a", { href: hash("services", r.Service) }, r.Service), r.ServiceID && r.ServiceID !== r.Service ? " (" + r.ServiceID + ")" : "",
			" on "] : "",
		r.Node ? el("a", { href: hash("nodes", r.Node) }, r.Node) : ""];
}

/* Returns what the filter searches, with a status in the words of the API and of the UI. */
const wordsOf = r => [r.Kind, r.Name, r.CheckID, r.Service, r.ServiceID, r.Node, r.From, r.To,
	r.Kind === "check" && LABELS[statusAfter(r)], r.Why, r.ByDetail || r.By].filter(Boolean).join(" ");

/*
 * Shows the recent changes, and returns a function that draws them again.  It calls
 * fn() after new ones.  A check's last change has no reason if isListed(change).
 */
function hour(v, at, fn, isListed) {
	at.append(el("h2", {}, "Changes in the last hour"));
	const rows = filteredList({ ...v, main: at }, {
		noun: "change", key: r => keyOf(r.Index, r.Kind, r.Node, r.ServiceID, r.CheckID, r.Service, r.Name), matches: wordsOf,
		remark: () => ", newest first" + dropped(late), none: "Nothing has changed in the last hour.",
		columns: [
			{ name: "Time", cell: r => time(r.Time) },
			{ name: "Subject", cell: subject },
			{ name: "Change", cell: change },
			{ name: "Reason", wide: true, cell: r => [r.shown ? "" : r.Why, r.By ? el("p", { class: "dim" }, "by ", author(r.ByDetail || r.By, r.linked)) : ""] },
		],
	});
	const clock = setInterval(draw, MINUTE_MS);
	let all = [], late = [], linked = false;	/* the viewer may read tokens */

	function draw() {
		const seen = new Set();

		late = all.filter(r => Date.parse(r.Time) > agentTime() - HOUR_MS).map(r => {
			const shown = r.CheckID && !seen.has(checkKey(r)) && isListed(r);

			seen.add(checkKey(r));
			return { ...r, linked, shown };
		});
		at.hidden = late.length === 0;
		rows.set(late);
	}
	v.signal.addEventListener("abort", () => clearInterval(clock));
	if (here.judged)
		authorize([["acl", "", "read"]]).then(([allowed]) => { linked = allowed; draw(); }, () => {});
	followHistory(v, found => {
		all = withDurations(found);
		draw();
		fn();
	});
	return draw;
}
