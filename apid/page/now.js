/*
 * The first view: what fails or is in maintenance, why and since when; the other
 * checks that do not pass; and the findings of "discoctl doctor".
 */
import { CRITICAL, FAILING, MAINTENANCE } from "./alone.js";
import { follow, get, here, known, path } from "./api.js";
import { showConditions } from "./conditions.js";
import { change, compare, count, el, hash, put, state, time } from "./dom.js";
import { list } from "./list.js";
import { followHistory, followRuns, saw, showSince, since } from "./past.js";
import { ownerOf, sidecarOwners } from "./sidecars.js";
import { heading, loading, notice } from "./widgets.js";

const POLL_MS = 3000;
const FAILED = 4;		/* a member's status */
const HOUR_MS = 3600000;
const MINUTE_MS = 60000;
const SERVERS_MS = 30000;
const WRITERS_MS = 10000, WRITERS_SHOWN = 5;
const BUSY_WRITES = 600, BUSY_BYTES = 1e6;	/* in ten minutes */
const FAILING_MAX = 100000;	/* services whose instances are counted */

const isMaintenance = c => MAINTENANCE.test(c.CheckID);
/* An alias check, such as a sidecar's, repeats the maintenance of its target. */
const repeatsMaintenance = c => /^Aliased check "(Node|Service) Maintenance Mode"/.test(c.Output);

/* What explains others comes first: a dead node's checks say nothing. */
const weight = c => c.CheckID === "serfHealth" ? 3 : isMaintenance(c) ? 2 : 1;
const worst = checks => checks.reduce((a, c) => a === null || weight(c) > weight(a) ? c : a, null);

function reason(c) {
	if (c.CheckID === "serfHealth")
		return "the agent is unreachable";
	if (isMaintenance(c))
		return "in maintenance" + (c.Notes ? ": " + c.Notes : "");
	return c.Name + ": " + ((c.Output || "").trim().split("\n")[0] || "no output");
}

/* The last of them made it so. */
function latest(checks) {
	const all = checks.map(since).filter(s => s !== null);

	return all.reduce((a, s) => a === null || s.at > a.at ? s : a, null);
}

function group(checks, name) {
	const groups = new Map();

	for (const c of checks)
		if (groups.has(c[name]))
			groups.get(c[name]).push(c);
		else
			groups.set(c[name], [c]);
	groups.delete("");
	return groups;
}

const ownersOf = (bad, all) => sidecarOwners([...bad?.values() ?? [], ...all?.values() ?? []]);
const instanceCount = (sums, name) => sums?.get(name)?.InstanceCount ?? 0;

/* Returns a function that is false for the checks of nodes and instances in maintenance, and of their sidecars. */
function unplannedAmong(critical) {
	const planned = new Set(critical.filter(isMaintenance).map(c => c.Node + "/" + c.ServiceID));

	return c => !["", c.ServiceID, ownerOf(c.ServiceID)].some(id => planned.has(c.Node + "/" + id));
}

/*
 * Returns the rows of what fails, and those of what is in maintenance, which have the status "notice".
 * By service, bad has the totals of the critical instances, and failing those that are not in
 * maintenance.  all has those of all instances, at least for the same services.  Each is null until it is known.
 */
function problems(critical, { bad, failing, all }) {
	const nodes = group(critical.filter(c => c.ServiceID === ""), "Node"), services = group(critical, "ServiceName");
	const names = new Set([...services.keys(), ...(bad || new Map()).keys()]), owners = ownersOf(bad, all);
	const isUnplanned = unplannedAmong(critical), rows = [];
	/* A service's own checks come before those of its nodes. */
	const causesOf = (name, sums, wanted) => [services.get(name) ?? [], (sums?.get(name)?.Nodes ?? []).flatMap(n => nodes.get(n) ?? [])]
		.map(checks => checks.filter(wanted)).find(checks => checks.length > 0) ?? [];
	/* Without a cause, it passes again, and the sums are older. */
	const add = (view, name, order, status, text, causes) => causes.length > 0 && rows.push({ view, name, order, status, text,
		cause: worst(causes), why: (view === "nodes" ? "" : worst(causes).Node + ": ") + reason(worst(causes)), since: latest(causes) });

	for (const name of names) {
		const owner = owners.get(name), what = owner === undefined ? "" : "sidecars ";
		const n = instanceCount(all, name), b = instanceCount(bad, name);
		const share = some => some > 0 && n > 0 ? some + " of " + n + " " + what : what;

		/* A sidecar is critical whenever its instance is. */
		if (names.has(owner) && (causesOf(owner, failing, isUnplanned).length > 0 || b <= instanceCount(bad, owner)))
			continue;
		if (n > 0 && b >= n) {
			add("services", owner ?? name, 0, "critical", "no healthy " + (what.trim() || "instances"), causesOf(name, bad, () => true));
			continue;
		}
		/* The row of a sidecar's service already shows the maintenance of its instances and nodes. */
		const paused = causesOf(name, owner === undefined ? bad : null, isMaintenance);
		const p = owner === undefined ? b - instanceCount(failing, name) : paused.length;

		add("services", owner ?? name, 2, "warning", share(b - p - instanceCount(bad, owner)) + "failing", causesOf(name, failing, isUnplanned));
		add("services", name, 2, "notice", share(p) + "in maintenance", paused);
	}
	for (const [name, causes] of nodes) {
		const failed = weight(worst(causes)) === 3;

		if (causes.some(isMaintenance))
			add("nodes", name, 1, "notice", failed ? "in maintenance and unreachable" : "in maintenance", causes.filter(isMaintenance));
		else
			add("nodes", name, 1, "critical", failed ? "failed" : "critical", causes);
	}
	return rows.sort((a, b) => a.order - b.order || compare(a.name, b.name));
}

const byName = all => new Map(all.map(s => [s.Name, s]));

export const CHECKS = [
	{ name: "Check", cell: c => c.Name },
	{ name: "Status", cell: c => state(c.Status) },
	{ name: "Node", cell: c => el("a", { href: hash("nodes", c.Node) }, c.Node) },
	{ name: "Service", cell: c => c.ServiceName ?
		[el("a", { href: hash("services", c.ServiceName) }, c.ServiceName),
			c.ServiceID === c.ServiceName ? "" : el("p", { class: "dim" }, c.ServiceID)] : "" },
	{ name: "Output", wide: true, cell: c => el("pre", {}, c.Output || "No output yet.") },
	{ name: "Since", cell: c => showSince(c.more) },
];
export const checkKey = c => c.Node + "/" + c.CheckID;

/* "2 services and 1 node are failing" */
function headline(rows) {
	const some = ["service", "node"].map(w => [rows.filter(p => p.view === w + "s").length, w]).filter(n => n[0] > 0);

	if (some.length === 0)
		return here.judged ? "No services or nodes that you can see are failing" : "No services or nodes are failing";
	return some.map(n => count(...n)).join(" and ") + (rows.length === 1 ? " is failing" : " are failing");
}

/* Says what is new to those who do not see it.  was, is: the rows by name. */
function announce(was, is, say) {
	for (const [k, p] of is)
		if (!was.has(k))
			say(p.name + ": " + p.text);
	for (const [k, p] of was)
		if (!is.has(k))
			say(p.name + " has recovered");
}

/* The first two arguments are as for problems().  sums is null if all has every service. */
function totals(critical, { bad, failing, all }, sums, leader) {
	const owners = ownersOf(bad, all);
	const instances = (services, of = s => s.InstanceCount) => [...services.values()].reduce((n, s) => n + (owners.has(s.Name) ? 0 : of(s)), 0);
	const tile = (name, value, href, alarm) => el("a", { href }, name, el("strong", { class: alarm && "bad" }, value));
	const paused = new Set(critical.filter(isMaintenance).map(c => c.Node.toLowerCase()));
	/* bad and failing arrive separately, so their difference alone can be a new failure. */
	const hasMaintenance = s => (s.Nodes ?? []).some(n => paused.has(n.toLowerCase()));
	/* Maintenance counts as failing if it leaves no healthy instance. */
	const planned = instances(bad, s => !hasMaintenance(s) || s.InstanceCount >= all.get(s.Name)?.InstanceCount ? 0 :
		Math.max(0, s.InstanceCount - instanceCount(failing, s.Name)));

	return [tile("Services", sums?.rows ?? all.size - owners.size, "#/services"),
		tile("Healthy instances", Math.max(0, (sums?.instances ?? instances(all)) - instances(bad)), "#/services"),
		tile("Failing instances", instances(bad) - planned, "#/checks?status=critical", instances(bad) > planned),
		planned > 0 ? tile("In maintenance", planned, "#/checks?status=critical&filter=maintenance") : null,
		tile("Leader", leader || "None", "#/servers", !leader)];
}

export async function now(v) {
	const top = heading({ title: "Overview" }), title = top.querySelector("h1"), placeholder = loading();
	const wrong = el("div", {}), tiles = el("div", { class: "totals" }), findings = el("section", {});
	const broken = el("section", { hidden: true }), behind = el("section", { hidden: true });
	const past = el("section", { hidden: true }), busy = el("section", { hidden: true });
	const paused = el("section", { hidden: true });
	const problemList = () => list([
		{ name: "Name", cell: p => el("a", { href: hash(p.view, p.name) }, p.name) },
		{ name: "Status", cell: p => state(p.status, p.text) },
		{ name: "Reason", wide: true, cell: p => p.why },
		{ name: "Since", cell: p => showSince(p.since) },
	], p => p.view + "/" + p.name, v.signal);
	const failing = problemList(), planned = problemList(), outputs = list(CHECKS, checkKey, v.signal, since);
	const counts = { bad: null, failing: null, all: null };
	let critical = null, warning = [], catalog = null, before = null, leader;
	let listed = new Map(), serverNames = new Map();	/* by a check's key, and by address */

	behind.append(el("h2", {}, "Other checks that do not pass"), outputs.element);
	broken.append(el("h2", {}, "Failing services and nodes"), failing.element);
	paused.append(el("h2", {}, "In maintenance"), planned.element);
	v.main.append(top, wrong, placeholder, tiles, findings, broken, paused, behind, busy, past);

	function draw() {
		const led = leader !== "";

		if (!Object.values(counts).includes(null) && leader !== undefined)
			put(tiles, totals(critical ?? [], counts, catalog, serverNames.get(leader) ?? leader?.replace(/:\d+$/, "")));
		if (critical === null) {
			if (!led)
				title.textContent = "The cluster has no leader";
			return;
		}
		const found = problems(critical, counts), rows = found.filter(p => p.status !== "notice");
		const names = new Map(rows.map(p => [p.view + "/" + p.name, p])), causes = new Set(rows.map(p => p.cause));
		const others = critical.filter(c => !causes.has(c) && !isMaintenance(c) && !repeatsMaintenance(c));
		const checks = [...others, ...warning], text = led ? headline(rows) : "The cluster has no leader";

		placeholder.remove();
		title.textContent = text;
		v.title(text);
		announce(before || names, names, v.say);
		before = names;
		broken.hidden = rows.length === 0;
		failing.set("Most severe first", rows);
		paused.hidden = found.length === rows.length;
		planned.set("DNS and health queries leave these out", found.filter(p => p.status === "notice"));
		behind.hidden = checks.length === 0;
		outputs.set(others.length + " critical, " + warning.length + " warning", checks);
		listed = new Map([...critical, ...warning].map(c => [checkKey(c), c.Status]));
		drawFindings();
		drawPast();
	}

	/* Whose eyes are these?  Not seeing anything that fails may mean little. */
	await known;
	if (v.signal.aborted)
		return;
	/* Any server may answer, also when none leads. */
	const any = { ...v, params: { stale: "" } }, sums = { ...any, every: POLL_MS };
	const where = path("internal", "ui", "services");
	const drawFindings = showConditions(v, findings, (Node, CheckID) => listed.has(checkKey({ Node, CheckID })));
	const drawPast = hour(v, past, draw, r => listed.get(checkKey(r)) === r.To);

	follow(path("health", "state", "critical"), all => {
		saw(all, critical !== null);
		critical = all.sort((a, b) => weight(b) - weight(a) || compare(checkKey(a), checkKey(b)));
		draw();
	}, any);
	follow(path("health", "state", "warning"), all => { warning = all; draw(); }, sums);
	for (const [name, filter] of [["bad", CRITICAL], ["failing", FAILING]])
		follow(where, all => { counts[name] = byName(all); draw(); }, { ...sums, params: { stale: "", filter } });
	follow(where, (all, partial, sizes) => { counts.all = byName(all); catalog = sizes; draw(); },
		{ ...sums, params: { stale: "", health: "critical", rows: FAILING_MAX } });
	followRuns(v, draw);
	servers(v, wrong, address => { leader = address; draw(); });
	follow(path("catalog", "service", "consul"), all => {
		serverNames = new Map((all ?? []).map(s => [(s.Address.includes(":") ? "[" + s.Address + "]" : s.Address) + ":" + s.ServicePort, s.Node]));
		draw();
	}, { signal: v.signal, params: any.params, every: SERVERS_MS, aside: true });
	writers(v, busy);
}

/* A quiet cluster has no such section. */
function writers(v, at) {
	const rows = list([
		{ name: "Writer", wide: true, cell: w => w.ByDetail || w.By || "no token" },
		{ name: "Request", cell: w => w.Method },
		{ name: "Prefix", cell: w => w.PrefixHidden ? el("span", { class: "dim" }, "hidden") :
			w.Prefix ? el("a", { href: hash("kv", w.Prefix) }, w.Prefix) : "" },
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

function subject(r) {
	if (r.Name)
		return [r.Kind, " ", r.Name, r.Kind === "intention" ? " → " + r.Service : ""];
	return [r.Kind, " ", r.CheckID ? r.CheckID + (r.Service ? " of " : " on ") : "",
		r.Service ? [el("a", { href: hash("services", r.Service) }, r.Service), " on "] : "",
		r.Node ? el("a", { href: hash("nodes", r.Node) }, r.Node) : ""];
}

/*
 * Shows the recent changes, and returns a function that draws them again.  It calls
 * fn() after new ones.  A check's last change has no reason if isListed(change).
 */
function hour(v, at, fn, isListed) {
	const rows = list([
		{ name: "Time", cell: r => time(r.Time) },
		{ name: "Subject", cell: subject },
		{ name: "Change", cell: r => change(r.From, r.To) },
		{ name: "Reason", wide: true, cell: r => [r.Why, r.By ? el("p", { class: "dim" }, "by " + (r.ByDetail || r.By)) : ""] },
	], r => [r.Index, r.Kind, r.Node, r.ServiceID, r.CheckID, r.Service, r.Name].join("/"), v.signal);

	const clock = setInterval(draw, MINUTE_MS);
	let all = [];

	function draw() {
		const seen = new Set();
		const late = all.filter(r => Date.parse(r.Time) > Date.now() - HOUR_MS).map(r => {
			const repeats = r.CheckID && !seen.has(checkKey(r)) && isListed(r);

			seen.add(checkKey(r));
			return repeats ? { ...r, Why: "" } : r;
		});

		at.hidden = late.length === 0;
		rows.set(count(late.length, "change") + ", newest first", late);
	}
	v.signal.addEventListener("abort", () => clearInterval(clock));
	at.append(el("h2", {}, "Changes in the last hour"), rows.element);
	followHistory(v, found => {
		all = found;
		draw();
		fn();
	});
	return draw;
}

/* Without a leader nothing changes any more, whatever else is shown. */
function servers(v, at, tell) {
	let latest;

	follow(path("status", "leader"), async leader => {
		latest = leader;
		tell(leader);
		if (leader !== "")
			return put(at);
		const all = await get(path("agent", "members")).catch(() => []);
		if (latest !== leader)
			return;
		const away = all.filter(m => m.Tags.role === "consul" && !m.Tags.nonvoter && m.Status === FAILED)
			.map(m => m.Name);

		put(at, notice("bad", el("strong", {}, "This data may be out of date."),
			" The catalog cannot be updated without a leader. ",
			away.length > 0 ? "Unreachable servers: " + away.join(", ") + ". " : "",
			"Electing a leader requires more than half of the servers."));
	}, { signal: v.signal, every: POLL_MS, aside: true });
}
