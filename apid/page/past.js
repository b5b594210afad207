/*
 * What happened, since when a check is as it is, and how its last runs went.  Of
 * runs an agent knows its own.  "Since when" follows the rule of discoctl/lib/since.c.
 */
import { chosen, follow, here, isHome, known, path } from "./api.js";
import { agentTime } from "./clock.js";
import { age, el, keyOf, time } from "./dom.js";
import { isCurrent } from "./freshness.js";
import { badge, FIRST_RESULT_MS, overdue } from "./status.js";

const RUNS_MS = 5000;
const HISTORY_MS = 3000;
const CHANGES = 5;		/* shown of each check */
const runs = new Map();		/* CheckID: of this agent */
const changed = new Map();	/* by subjectOf(): the last row of the history */

let starts = [];		/* the oldest row, and those that registered a check that is still critical */

/* Identifies what a row of the history is about. */
export const subjectOf = r => keyOf(chosen(), r.Kind, ...[r.Node, r.ServiceID, r.CheckID, r.Name].map(name => name?.toLowerCase() ?? ""));

addEventListener("tokenchange", () => {
	runs.clear();
	changed.clear();
	starts = [];
});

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

	overdue.index = starts.findLast(r => agentTime() - Date.parse(r.Time) > FIRST_RESULT_MS)?.Index ?? 0;
	if (overdue.index !== was)
		dispatchEvent(new Event("overdue"));
}
setInterval(findOverdue, RUNS_MS);

/* fn(rows): the history, the newest first. */
export function followHistory(v, fn) {
	changed.clear();		/* rows from another view may be hours old */
	follow(path("disco", "history"), all => {
		changed.clear();
		for (const r of all)
			changed.set(subjectOf(r), r);
		starts = all.filter((r, i) => i === 0 || (!r.From && r.To === "critical" && changed.get(subjectOf(r)) === r));
		findOverdue();
		fn(all.reverse());
	}, { signal: v.signal, params: { stale: "" }, every: HISTORY_MS, aside: true });
}

export function runOf(check) {
	return isHome() && check.Node === here.node ? runs.get(check.CheckID) || null : null;
}

/* Returns the last row that the history has if it has recorded the check's status. */
function expectedRow({ Node, ServiceID, CheckID, Status }) {
	if (/^_(node|service)_maintenance/.test(CheckID))
		return { Kind: "maintenance", Node, ServiceID, To: "on" };
	if (CheckID === "serfHealth")
		return { Kind: "member", Node, To: Status === "passing" ? "alive" : "failed" };
	return { Kind: "check", Node, ServiceID, CheckID, To: Status };
}

/* Returns the time since which the check has had its status, or 0 if that is unknown. */
export function since(check) {
	const want = expectedRow(check), row = changed.get(subjectOf(want));
	/* A restore changes a state without a row. */
	const recorded = row?.To === want.To ? Date.parse(row.Time) : 0;

	/* The history stands still during an outage.  It can be disabled, and Consul's servers have none. */
	return isCurrent() && changed.size > 0 ? recorded : Math.max(recorded, ...(runOf(check)?.Changes ?? []).map(c => Date.parse(c.At)));
}

export function showSince(at) {
	return at ? el("span", { class: "since" }, time(at), el("span", { class: "dim" }, " (", age(at), ")")) : el("span", { class: "dim" }, "unknown");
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
