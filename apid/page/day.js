/*
 * What the last day was like: from rows of the history and the present state to
 * spans of time, and to words.  It asks and draws nothing.
 *
 * The rule of status.js applies at each moment.
 * What no row tells is unknown, never well.
 */
import { clock, count, duration } from "./dom.js";
import { checkStatus, FIRST_RESULT_MS, LABELS, STATUSES } from "./status.js";

export const KEPT = 16;		/* rows that servers keep of one thing */
const SURE = 2000;		/* a class with fewer has lost none to make room */
const SHOWN = 5;		/* spans that are put into words */

/* Of several things the worst counts.  0: it is not there, or tells nothing. */
const STATES = ["unknown", "passing", "unknown", ...STATUSES.slice(0, -1).reverse()];
const [WELL, MAINTENANCE, WAITING, CRITICAL] = ["passing", "maintenance", "waiting", "critical"].map(s => STATES.indexOf(s));
const UNKNOWN = 2;
const LEVELS = new Map([["alive", WELL], ["registered", WELL], ["failed", CRITICAL], ["on", MAINTENANCE],
	...STATUSES.slice(0, -1).map(s => [s, STATES.indexOf(s)])]);

/* The status that a row has given its check.  A check without a previous status is new. */
export const statusAfter = r => checkStatus({ CheckID: r.CheckID, ServiceName: r.Service || "", Status: r.To, Output: r.Why || "",
	Type: r.From ? "" : "new" });

const ends = r => r.Kind !== "check" && (r.To === "deregistered" || r.To === "left");

/*
 * Since when the history has all that changed.  Checks push out only each other,
 * and so does the rest.  partly: a token may not read all of it, so that the
 * number of rows says nothing.
 */
export function reach(rows, partly) {
	const classes = [true, false].map(c => rows.filter(r => (r.Kind === "check") === c));
	const full = classes.filter(c => partly || c.length >= SURE);

	return Math.max(...(full.length > 0 ? full : [rows]).map(c => c.length > 0 ? Date.parse(c[0].Time) : Infinity));
}

/*
 * rows: what belongs to it, the oldest first.  own: the kind of row that says
 * whether it is there; count: how many of these are there now.  hosts: the node of each
 * of them, if a node counts only while it has one.  since: as reach() says.
 * Returns [{ from, to, state, why }] from `from` to `now`, without holes.  The
 * last one is marked `assumed` if only the present state says that it is so bad.
 */
export function spans(rows, { own, count = 1, hosts, status, since, from, now }) {
	const owners = new Map(), things = new Map(), nodes = new Map(), n = STATES.map(() => 0), steps = [], pieces = [];
	const start = Math.min(Math.max(from, since), now);
	const present = Map.groupBy(hosts ?? [], name => name);
	let at = now, there = 0;

	if (start === now)
		return [{ from, to: now, state: "unknown", why: "" }];

	function level(r, word) {
		if (r.Kind === "node")		/* one without an agent comes back without a row */
			return own === "member" ? UNKNOWN : 0;
		const l = LEVELS.get(word) || 0;

		return l === WELL && r.Kind !== own ? 0 : l;
	}
	/* Maintenance covers the checks of its instance, and those of its node count for other instances only. */
	function recount({ owners: all, self, instances }, by) {
		const has = (o, l) => o?.things.some(t => t.is === l), worst = o => Math.max(0, ...o.things.map(t => t.is));

		for (const o of hosts && instances === 0 ? [] : all) {
			const covered = has(self, MAINTENANCE) || has(o, MAINTENANCE) ||
				(o === self && all.length > 1 && all.every(x => x === self || has(x, MAINTENANCE)));

			n[covered ? MAINTENANCE : worst(o)] += by;
		}
	}
	function set(t, to) {
		const added = t.own ? (to > 0) - (t.is > 0) : 0;

		recount(t.o.node, -1);
		there += added;
		t.o.node.instances += added;
		t.is = to;
		recount(t.o.node, 1);
	}
	function mark(when, why) {
		const l = there > 0 ? Math.max(WELL, n.findLastIndex(x => x > 0)) : 0, last = pieces.at(-1);

		if (last?.level === l)
			return;
		/* However short it was, or clocks make it, a failure is told. */
		if (last && (when < start || (when === last.from && last.level <= UNKNOWN)))
			pieces.pop();
		pieces.push({ from: Math.max(when, start), level: l, why });
	}

	/* Backwards, for clocks differ: no row is later than the one after it. */
	for (const r of rows.filter(x => x.Kind !== "server").reverse()) {
		const kind = r.Kind === "node" ? "member" : r.Kind;
		const owner = r.Node + "\n" + (r.ServiceID || ""), thing = owner + "\n" + kind + (r.CheckID || "");
		let o = owners.get(owner), t = things.get(thing), to = level(r, r.Kind === "check" ? statusAfter(r) : r.To);

		if (!nodes.has(r.Node))
			nodes.set(r.Node, { owners: [], self: undefined, instances: present.get(r.Node)?.length ?? 0 });
		if (o === undefined) {
			owners.set(owner, o = { life: 0, things: [], node: nodes.get(r.Node) });
			o.node.owners.push(o);
			o.node.self ??= r.ServiceID ? undefined : o;
		}
		if (t === undefined) {
			things.set(thing, t = { o, own: kind === own, is: 0, rows: 0, life: 0, first: null });
			o.things.push(t);
			if (t.own && to > 0) {
				count--;
				o.node.instances = Math.max(o.node.instances - 1, 0);
			}
		}
		if (to === WAITING && t.first !== null && Date.parse(t.first.Time) - Date.parse(r.Time) > FIRST_RESULT_MS)
			to = CRITICAL;
		if (ends(r))
			o.life++;
		else if (t.life === o.life && t.first?.From && t.first.From !== r.To)
			to = UNKNOWN;		/* it changed without a row */
		t.first = r;
		t.life = o.life;
		t.rows++;
		at = Math.min(at, Date.parse(r.Time));
		steps.push({ r, at, t, to });
	}
	there = Math.max(count, 0);	/* those without rows have always been there */
	for (const t of things.values())
		set(t, t.rows >= KEPT ? UNKNOWN : t.first.From ? level(t.first, t.first.From) : t.own && ends(t.first) ? WELL : 0);
	mark(start, "");
	for (const { r, at: when, t, to } of steps.reverse()) {
		if (ends(r))		/* and its checks with it, which have no rows of that */
			t.o.things.forEach(x => set(x, 0));
		set(t, to);
		mark(when, to > UNKNOWN ? r.Why : "");
	}

	/* The present state: what is worse has no row, so it began before them; what is better changed without one. */
	const is = LEVELS.get(status) || WELL;
	if (is === CRITICAL && pieces.at(-1).level === WAITING)		/* servers before 1.3 have no row for a first result that fails */
		pieces.at(-1).level = is;
	const last = pieces.at(-1).level, assumed = last < is && last !== UNKNOWN && last !== 0;
	if (assumed)
		for (const p of pieces.filter(p => p.level === WELL || (p.level > UNKNOWN && p.level < is)))
			p.level = is;
	for (let i = pieces.length - 1; last > is && i >= 0 && pieces[i].level > is; i--)
		pieces[i].level = UNKNOWN;

	const all = [];
	for (const p of [{ from, level: UNKNOWN, why: "" }, ...pieces]) {
		const state = STATES[p.level];

		if (all.at(-1)?.from === p.from && all.at(-1).state === "unknown")
			all.pop();
		if (all.at(-1)?.state !== state)
			all.push({ from: p.from, to: now, state, why: p.why });
	}
	all.forEach((s, i) => { s.to = all[i + 1]?.from ?? now; });
	all.at(-1).assumed = assumed;
	return all;
}

/*
 * Returns the times in which nothing was recorded, because there was no leader.  A server
 * that has just started does not know how long that was, so all after the previous row is.
 * So is the time before the oldest leader's row, if the servers may have dropped others.
 */
export function leaderless(rows) {
	const leaders = rows.filter(r => r.Kind === "leader");
	const forgotten = leaders.length < KEPT ? [] : [{ from: 0, to: Date.parse(leaders[0].Time), why: "" }];

	return forgotten.concat(rows.flatMap((r, i) => {
		const [, seconds] = (r.Kind === "leader" && /^there was no leader for (?:(\d+) seconds|an unknown time)$/.exec(r.Why)) || [0, 0];
		const to = Date.parse(r.Time);

		return seconds === 0 ? [] : [{ from: seconds ? to - seconds * 1000 : Date.parse(rows[i - 1]?.Time ?? r.Time), to, why: "no leader" }];
	}));
}

/* Returns the spans, of which those that are passing are unknown during the gap. */
export function withGap(day, { from, to, why }) {
	const cut = day.flatMap(s => s.state !== "passing" || s.to <= from || s.from >= to ? [s] : [{ ...s, to: from },
		{ from: Math.max(s.from, from), to: Math.min(s.to, to), state: "unknown", why }, { ...s, from: to }].filter(p => p.from < p.to));
	const joined = cut.filter((s, i) => s.state !== cut[i - 1]?.state);

	return joined.map((s, i) => ({ ...s, to: joined[i + 1]?.from ?? day.at(-1).to }));
}

/* "passing since 03:25; failing for 15 minutes from 03:10 (disk full)" */
export function words(day) {
	const first = day[0], last = day.at(-1);
	const told = day.filter(s => s.state !== "passing" || s === last).reverse(), more = told.length - SHOWN;

	return told.slice(0, SHOWN).map(s => (LABELS[s.state] ?? s.state) +
		(s === last ? s === first ? " throughout" : " since " + clock(s.from) :
			s === first ? " until " + clock(s.to) : " for " + duration(s.to - s.from) + " from " + clock(s.from)) +
		(s.why ? " (" + s.why + ")" : "")).join("; ") + (more > 0 ? "; and " + more + " more" : "");
}

/* Returns a short form for a caption, such as "passing since 03:25; 2 earlier problems, 40 seconds in all". */
export function briefWords(day) {
	const last = day.at(-1), earlier = day.slice(0, -1);
	const problems = earlier.filter(s => s.state === "critical" || s.state === "warning"), n = problems.length;

	return [(LABELS[last.state] ?? last.state) + (earlier.length === 0 ? " throughout" : " since " + clock(last.from)),
		n > 0 && count(n, "earlier problem") + ", " + duration(problems.reduce((ms, s) => ms + s.to - s.from, 0)) + (n > 1 ? " in all" : " long"),
		earlier[0]?.state === "unknown" && "unknown until " + clock(earlier[0].to)].filter(Boolean).join("; ");
}
