/*
 * A strip for each service, instance and node: its health over the last day.  All
 * of a view are made from one answer, the history.
 */
import { follow, here, known, path } from "./api.js";
import { agentTime } from "./clock.js";
import { briefWords, leaderless, reach, spans, withGap, words } from "./day.js";
import { svg } from "./dom.js";
import { isCurrent, staleSince } from "./freshness.js";
import { followHistory } from "./past.js";

const DAY_MS = 86400000;
const STEP_MS = 300000;		/* a strip goes on by so much at once */
const NODES_MS = 10000;
const STEPS = DAY_MS / STEP_MS;
const STEPS_MIN = 6;		/* of a failure, to be seen */
/* The bottom and the height of each bar.  Planned work hangs from the top. */
const BARS = { unknown: [4, 1], passing: [4, 2], maintenance: [1.5, 1.5], waiting: [.6, .6], warning: [4, 3], critical: [4, 4] };
const KINDS = ["check", "member", "node", "service", "maintenance"];

/* { rows, of: rows by what they belong to, days: what was made of them, since, gaps }; null: not known yet. */
let past = null;
let created = new Map();	/* the CreateIndex of each node that has no agent */

const ofService = name => "service\n" + name;
const ofInstance = (node, id) => node + "\n" + (id || "") + "\n";

/* rows: the oldest first. */
function sort(rows) {
	const of = new Map();

	for (const r of rows.filter(r => KINDS.includes(r.Kind)))
		for (const k of [ofInstance(r.Node, r.ServiceID), ofService(r.Service)])
			if (of.has(k))
				of.get(k).push(r);
			else
				of.set(k, [r]);
	return { rows, of, days: new Map(), gaps: leaderless(rows), since: reach(rows.filter(r => !r.Name), here.judged) };
}

/* fn(): strips are to be drawn anew. */
export async function followDays(v, fn) {
	past = null;
	await known;
	if (v.signal.aborted)
		return;
	const clock = setInterval(fn, STEP_MS);

	v.signal.addEventListener("abort", () => clearInterval(clock));
	addEventListener("freshness", fn, { signal: v.signal });
	followHistory(v, rows => {
		past = sort(rows.reverse());
		fn();
	});
}

/* The same for nodes.  The history has no row for the registration of one without an agent. */
export function followNodeDays(v, fn) {
	created = new Map();
	followDays(v, fn);
	follow(path("catalog", "nodes"), all => {
		created = new Map(all.map(n => [n.Node, n.CreateIndex]));
		fn();
	}, { signal: v.signal, params: { stale: "", filter: 'ID == "" or "external-node" in Meta' }, every: NODES_MS, aside: true });
}

/*
 * Spans, made once for each history: a state that is newer would seem to have
 * changed without a row, and so waits for the next one.  A failure without a row may
 * also be older than the history's response, or have begun since the history stopped.
 */
function recordedDay(keys, { status, ...subject }) {
	const now = Math.ceil(agentTime() / STEP_MS) * STEP_MS;

	/* The history can arrive before the list of instances that goes with it. */
	const id = JSON.stringify([keys[0], subject.hosts]);
	const old = past.days.get(id), end = old?.at(-1);
	if (old !== undefined && !(end.state === "waiting" && status === "critical") && now - end.to <= (end.state === status ? 0 : STEP_MS))
		return old;
	const rows = keys.flatMap(k => past.of.get(k) || []).sort((a, b) => a.Index - b.Index);
	const made = spans(rows, { ...subject, status, since: past.since, from: now - DAY_MS, now });
	if (made.at(-1).assumed)
		return isCurrent() ? made : [{ from: now - DAY_MS, to: now, state: "unknown", why: "" }];
	if (made.at(-1).state === status)
		past.days.set(id, made);
	return made;
}

/* Nothing passes before its Raft index `start`, without a leader, or while the view is not current. */
function day(keys, subject, start = 0) {
	if (past === null)
		return null;
	const began = start === 0 ? 0 : Date.parse(past.rows.find(r => r.Index >= start)?.Time) || Infinity;

	return [{ from: 0, to: began, why: "" }, ...past.gaps, { from: staleSince() || Infinity, to: Infinity, why: "" }]
		.reduce(withGap, recordedDay(keys, subject));
}

/* status: the present one. */
export const dayOfNode = (name, status) => day([ofInstance(name)], { own: "member", status }, created.get(name));
export const dayOfInstance = (node, id, status) => day([ofInstance(node, id), ofInstance(node)], { own: "service", status });

/* hosts has the node of each instance.  A node's own checks count for as long as it has had an instance. */
export function dayOfService(name, hosts, status, count) {
	const nodes = new Set([...hosts ?? [], ...(past?.of.get(ofService(name)) ?? []).map(r => r.Node)]);

	return day([ofService(name), ...Array.from(nodes, n => ofInstance(n))], { own: "service", status, count, hosts: hosts ?? [] });
}

/* Worse is higher, for who cannot see colours; the title says it in words. */
export function strip(day = null) {
	if (day === null)
		return null;
	const x = t => (t - day[0].from) / STEP_MS, text = words(day);
	const bar = (s, [bottom, high]) => {
		const wide = Math.max(x(s.to) - x(s.from), s.state === "passing" || s.state === "unknown" ? 0 : STEPS_MIN);

		return "M" + Math.min(x(s.from), STEPS - wide) + " " + bottom + "v-" + high + "h" + wide + "v" + high + "z";
	};

	return svg("svg", { class: "day", role: "img", "aria-label": text, viewBox: "0 0 " + STEPS + " 4",
		preserveAspectRatio: "none" }, svg("title", {}, text),
		Object.entries(BARS).map(([state, shape]) => svg("path", { class: state,
			d: day.filter(s => s.state === state).map(s => bar(s, shape)).join("") })));
}

/* With the words below it. */
export const stripAndWords = day => day === null ? [] : [strip(day), "Last 24 hours: " + briefWords(day)];
