/*
 * Decides whether the view is current, and shows a warning if it is not.
 *
 * A view is current while the heartbeat finds a leader, and no request that the view
 * depends on has failed or is late.  A "freshness" event follows each change of that
 * verdict or of the leader.  A "recovered" event follows the end of an outage.
 */
import { agentTime } from "./clock.js";
import { age, el, put, time } from "./dom.js";

const LATE_MS = 6000;
const WRITE_LATE_MS = 500;
const CHECK_MS = 1000;

/**
 * @typedef {object} Source The state of one request that a view repeats.  Times are 0 if there is none.
 * @property {number} asked Since when it has waited for a response that is due at once.
 * @property {number} behind The time of its data, if that may have changed since then.
 * @property {string} error
 */

/** @type {Set<Source>} */
const sources = new Set();
const banner = /** @type {HTMLElement} */ (document.getElementById("link"));
const writing = el("p", { id: "writing", class: "notice info", role: "status" }, "Waiting for the agent to confirm your change …");

/** What the heartbeat has found.  `confirmed` is when it last found a leader. */
const link = { problem: "", confirmed: 0, leader: /** @type {string | null} */ (null) };
let current = true, since = 0, drawn = "", writes = 0;

/** If this is false, the absence of a failure or of a row means nothing. */
export const isCurrent = () => current;

/** @returns {string | null} The leader's address, "" if there is none, or null if that is unknown. */
export const leader = () => link.leader;

/** @returns {number} When the view was last known to be current, on the agent's clock.  It is 0 if it is now, or has never been. */
export const staleSince = () => since && agentTime(since);

/** @returns {{ problem: string, since: number } | null} */
function verdict() {
	const doubted = [...sources].filter(s => s.error !== "" || s.behind > 0 || (s.asked > 0 && Date.now() - s.asked > LATE_MS));
	const times = doubted.map(s => s.behind || s.asked).filter(Boolean), error = doubted.find(s => s.error !== "")?.error;

	if (link.problem !== "")
		return { problem: link.problem, since: Math.min(link.confirmed, ...times) };
	if (doubted.length === 0)
		return null;
	return { problem: error ? "A request failed: " + error.replace(/\.?\s*$/, ".") : "The page is waiting for a response.",
		since: times.length > 0 ? Math.min(...times) : 0 };
}

/** @param {boolean} [changed] The leader is another one. */
function update(changed = false) {
	const found = verdict(), text = JSON.stringify(found);

	/* A screen reader reads the banner again whenever it is drawn. */
	if (text !== drawn)
		put(banner, found === null ? [] : [el("strong", {}, "This page may be out of date."), " ", found.problem,
			found.since > 0 ? [" It was last known to be current at ", time(agentTime(found.since)),
				el("span", { "aria-hidden": "true" }, ", ", age(agentTime(found.since)), " ago"), "."] : " The current state is unknown."]);
	drawn = text;
	since = found?.since ?? 0;
	if (current === (found === null) && !changed)
		return;
	current = found === null;
	banner.hidden = current;
	document.body.classList.toggle("stale", !current);
	dispatchEvent(new Event("freshness"));
}
setInterval(update, CHECK_MS);

/**
 * Makes the verdict depend on a request until the signal is aborted.
 * @param {AbortSignal} signal
 */
export function dependency(signal) {
	/** @type {Source} */
	const source = { asked: 0, behind: 0, error: "" };

	if (!signal.aborted)
		sources.add(source);
	signal.addEventListener("abort", () => {
		sources.delete(source);
		update();
	});
	return {
		/** A response is now due. */
		ask() {
			source.asked = source.asked || Date.now();
		},
		/** Call it after the view has drawn the response. */
		confirm() {
			Object.assign(source, { asked: 0, behind: 0, error: "" });
			update();
		},
		/** @param {string} error @param {boolean} shown The view has data from an earlier response. */
		fail(error, shown) {
			Object.assign(source, { asked: 0, behind: source.behind || (shown ? source.asked || Date.now() : 0), error });
			update();
		},
	};
}

/**
 * Takes the result of a heartbeat.  After an outage, the warning stays until every request has a new response.
 * @param {string} problem A sentence, or "".
 * @param {string | null} address See leader().
 */
export function reportLink(problem, address) {
	const recovered = problem === "" && link.problem !== "", changed = address !== link.leader, now = Date.now();

	for (const s of recovered ? sources : [])
		s.behind = s.behind || link.confirmed || now;
	Object.assign(link, { problem, leader: address, confirmed: problem === "" ? now : link.confirmed });
	update(changed);
	if (recovered)
		dispatchEvent(new Event("recovered"));
}

/** Call it when the user has chosen another datacenter. */
export function forgetLink() {
	Object.assign(link, { problem: "", confirmed: 0, leader: null });
	update(true);
}

addEventListener("tokenchange", () => writing.remove());

/**
 * Shows that a write is waiting, unless it ends at once.
 * @template T @param {Promise<T>} write @returns {Promise<T>}
 */
export async function whileWriting(write) {
	const timer = setTimeout(() => (document.querySelector("#dialog [role=alert]") ?? banner).before(writing), WRITE_LATE_MS);

	writes++;
	try {
		return await write;
	} finally {
		clearTimeout(timer);
		if (--writes === 0)
			writing.remove();
	}
}
