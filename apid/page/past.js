/*
 * What happened, since when a check is as it is, and how its last runs went.  Of
 * runs an agent knows its own; where servers remember nothing, the page knows
 * what it saw itself.
 */
import { chosen, follow, here, isHome, known, path } from "./api.js";
import { el, time } from "./dom.js";
import { badge, FIRST_RESULT_MS, overdue } from "./status.js";

const RUNS_MS = 5000;
const HISTORY_MS = 10000;
const CHANGES = 5;		/* shown of each check */
const runs = new Map();		/* CheckID: of this agent */
const changed = new Map();	/* by id(): the last row of the history */
const seen = new Map();		/* by id(): { at, exact } of those that fail */

let starts = [];		/* the oldest row, and those that registered a check that is still critical */

const id = c => chosen() + "/" + c.Node + "/" + c.CheckID;

/* All that fail now; going: the answer before has been seen, too. */
export function saw(checks, going) {
	const now = Date.now(), ids = new Set(checks.map(id));

	for (const k of [...seen.keys()].filter(k => !ids.has(k)))
		seen.delete(k);
	for (const k of ids)
		if (!seen.has(k))
			seen.set(k, { at: now, exact: going });
}

/* fn(): there are new runs.  Who may not see them does without. */
export async function followRuns(v, fn) {
	await known;
	follow(path("disco", "checks"), all => {
		runs.clear();
		for (const r of all)
			runs.set(r.CheckID, r);
		fn();
	}, { signal: v.signal, every: RUNS_MS, aside: true });
}

function findOverdue() {
	const was = overdue.index;

	overdue.index = starts.findLast(r => Date.now() - Date.parse(r.Time) > FIRST_RESULT_MS)?.Index ?? 0;
	if (overdue.index !== was)
		dispatchEvent(new Event("overdue"));
}
setInterval(findOverdue, RUNS_MS);

/* fn(rows): the history, the newest first. */
export function followHistory(v, fn) {
	follow(path("disco", "history"), all => {
		changed.clear();
		for (const r of all)
			if (r.Kind === "check")
				changed.set(id(r), r);
			else if (r.Kind === "maintenance")
				changed.set(id({ Node: r.Node, CheckID: r.ServiceID ? "_service_maintenance:" + r.ServiceID : "_node_maintenance" }), r);
			else if (r.Kind === "member")
				changed.set(id({ Node: r.Node, CheckID: "serfHealth" }), r);
		starts = all.filter((r, i) => i === 0 || (!r.From && r.To === "critical" && changed.get(id(r)) === r));
		findOverdue();
		fn(all.reverse());
	}, { signal: v.signal, params: { stale: "" }, every: HISTORY_MS, aside: true });
}

export function runOf(check) {
	return isHome() && check.Node === here.node ? runs.get(check.CheckID) || null : null;
}

/* { at, exact }, or null; exact false: it was so before. */
export function since(check) {
	const changes = runOf(check)?.Changes || [];
	const last = changes.reduce((a, c) => Math.max(a, Date.parse(c.At)), 0);

	const row = changed.get(id(check)), saw = seen.get(id(check)) || null;

	if (last > 0 || saw?.exact)
		return last > 0 ? { at: last, exact: true } : saw;
	return row?.To === check.Status || row?.To === "failed" || row?.To === "on" ? { at: Date.parse(row.Time), exact: true } : saw;
}

export function showSince(s = null) {
	return s === null ? "" : el("span", { class: "since" }, s.exact ? null : "before ", time(s.at));
}

/* "1.234567ms": "1.2ms" */
const short = duration => duration.replace(/(\.\d)\d+/, "$1");
const is = duration => duration && duration !== "0s";

/* A line on its runs, and its last changes. */
export function showRun(run) {
	const said = [
		is(run.LastRunAgo) ? "Last run: " + short(run.LastRunAgo) + " ago." : null,
		is(run.Latency) ? "Duration: " + short(run.Latency) + "." : null,
		is(run.NextRunIn) ? "Next run: in " + short(run.NextRunIn) + "." : null,
		run.InRow > 0 ? "Consecutive " + run.LastFound + " results: " + run.InRow + "." : null,
	].filter(t => t !== null);

	return [said.length > 0 ? el("p", { class: "dim" }, said.join(" ")) : null,
		run.Changes.length > 0 ? el("ul", { class: "changes" }, run.Changes
			.sort((a, b) => Date.parse(b.At) - Date.parse(a.At)).slice(0, CHANGES)
			.map(c => el("li", {}, time(c.At), " ", badge(c.Status)))) : null];
}
