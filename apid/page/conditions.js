/*
 * The findings of "discoctl doctor": the conditions of this agent and of the
 * servers, worst first.
 */
import { follow, here, isHome, path } from "./api.js";
import { el, put, state, time } from "./dom.js";
import { isCurrent } from "./freshness.js";
import { facts, loading, notice } from "./widgets.js";

const POLL_MS = 10000;
/* A browser does not follow a link from the UI to a local file, so the UI names it. */
const MANUAL = "/usr/share/doc/disco/";

/**
 * @typedef {object} Condition
 * @property {string} Kind
 * @property {"critical" | "warning" | "notice"} Severity
 * @property {string} Node
 * @property {string} Subject
 * @property {string} Summary
 * @property {string} Evidence
 * @property {string} Guess
 * @property {string} Fix
 * @property {string} [Page] An older server does not name one.
 * @property {string} Since
 */

/** @typedef {{ Conditions: Condition[], NotChecked?: { Check: string, Reason: string }[] }} Report */

/** @param {Condition} c @returns {HTMLElement} */
function card(c) {
	const page = MANUAL + (c.Page || "docs/reference/conditions.md");

	return el("li", { class: "card" },
		el("h3", {}, state(c.Severity), " ", c.Summary),
		el("p", { class: "dim" }, [c.Node, c.Subject].filter(Boolean).join(" · "),
			Date.parse(c.Since) > 0 ? [" · since ", time(c.Since)] : null),
		facts([["Evidence", c.Evidence], ["Possible cause", c.Guess], ["Fix", c.Fix],
			["Manual", page.split(/(?=[/#])/).map(part => [el("wbr"), part])]]));
}

/**
 * @param {Report} report
 * @param {Condition[]} others Those of its conditions that the page does not show elsewhere.
 * @returns {import("./widgets.js").Content}
 */
function show({ Conditions, NotChecked }, others) {
	const none = Conditions.length > 0 ? "No other problems" : "No problems";
	const skipped = (NotChecked ?? []).map(s => el("p", { class: "hint" }, "Not checked: " + s.Check + ". " + s.Reason));
	const complete = isCurrent() && (NotChecked ?? []).every(s => s.Check === "backups");

	return others.length > 0 ? [el("ul", { class: "cards" }, others.map(card)), skipped] :
		el("div", { class: "card" }, complete ? none + " were found with this agent or the servers." :
			"The check is incomplete. The parts that were checked have " + none.toLowerCase() + ".", skipped);
}

/**
 * @param {import("./widgets.js").View} v
 * @param {HTMLElement} section
 * @param {(node: string, check: string) => boolean} isListed Does the page already show this check?
 * @returns {() => void} Call it when the page shows other checks.
 */
export function showConditions(v, section, isListed) {
	const place = el("div", {}, loading());
	let last = /** @type {Report | null} */ (null), drawn = -1;

	function draw() {
		const others = last?.Conditions.filter(c => c.Kind !== "check-failing" || !isHome() || !isListed(c.Node, c.Subject)) ?? [];

		if (last !== null && others.length !== drawn)
			put(place, show(last, others));
		drawn = others.length;
	}
	/** @param {Report | null} report @param {string} [problem] */
	function take(report, problem = "This agent has no diagnostics.") {
		last = report;
		drawn = -1;
		if (report === null)
			put(place, notice("info", problem));
		draw();
	}
	addEventListener("freshness", () => last !== null && take(last), { signal: v.signal });
	section.append(el("h2", {}, "Diagnostics" + (isHome() ? "" : " of " + (here.datacenter || "this agent's datacenter"))), place);
	follow(path("disco", "conditions"), (/** @type {Report | null} */ report) => take(report), {
		signal: v.signal,
		params: { cluster: "", dc: "" },
		every: POLL_MS,
		aside: true,
		failed: (/** @type {Error & { status?: number }} */ error) => take(null, error.status === 403 ?
			"Diagnostics need a token with agent:read." : "Could not load the diagnostics: " + error.message),
	});
	return draw;
}
