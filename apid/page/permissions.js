/*
 * Disables the controls that the user's token may not use, and shows why.  A control
 * stays enabled unless the agent has denied it.  Without a token, an action asks for one.
 */
import { hasToken, here, path, send } from "./api.js";
import { el } from "./dom.js";

const BATCH = 64;		/* the API's limit */

/** @typedef {[resource: string, segment: string, access?: string]} Need The default access is write. */

/** @type {Map<string, boolean>} By the JSON of a Need. */
let verdicts = new Map();
/** @type {WeakMap<Element, Need[]>} */
const needsOf = new WeakMap();
let scheduled = false;

/** @param {Need[]} needs @returns {Promise<boolean[]>} */
export async function authorize(needs) {
	/** @type {{ Allow: boolean }[]} The UI writes tokens, policies and roles in the agent's datacenter. */
	const results = await send("POST", path("internal", "acl", "authorize"), { params: needs[0][0] === "acl" ? { dc: "" } : {},
		body: JSON.stringify(needs.map(([Resource, Segment, Access = "write"]) => ({ Resource, Segment, Access }))) });

	return results.map(r => r.Allow);
}

/** @param {HTMLButtonElement} button */
function apply(button) {
	const needs = needsOf.get(button) ?? [], denied = needs.length > 0 && needs.every(n => verdicts.get(JSON.stringify(n)) === false);

	button.dataset.lacks = denied ? needs[0][0] + ":write" : "";
	button.title = denied ? "Your token lacks " + button.dataset.lacks + " for this." : "";
	button.disabled = denied || button.dataset.locked === "true";
}

/**
 * A phone shows no tooltip, so the view or the dialog also has a note.
 * @param {Element} place
 */
function explain(place) {
	const buttons = [...place.querySelectorAll("button")], lacks = new Set(buttons.map(b => b.dataset.lacks).filter(Boolean));
	const note = place.querySelector(".denied") ?? el("p", { class: "denied hint", role: "status" });

	note.textContent = lacks.size === 0 ? "" : "Some buttons are disabled, because your token lacks " + [...lacks].join(" and ") + " for them.";
	if (lacks.size > 0 && !note.isConnected)
		place.querySelector(".heading, [role=alert]")?.after(note);
}

async function update() {
	const mine = verdicts, buttons = () => [...document.querySelectorAll("button")].filter(b => needsOf.has(b));
	const wanted = here.judged && hasToken() ? buttons().flatMap(b => needsOf.get(b) ?? []) : [];
	const keys = [...new Set(wanted.map(n => JSON.stringify(n)))].filter(key => !mine.has(key));

	scheduled = false;
	keys.forEach(key => mine.set(key, true));
	for (let i = 0; i < keys.length && mine === verdicts; i += BATCH) {
		const some = keys.slice(i, i + BATCH);

		(await authorize(some.map(key => JSON.parse(key))).catch(() => [])).forEach((allowed, k) => mine.set(some[k], allowed));
	}
	buttons().forEach(apply);
	document.querySelectorAll("main, #dialog").forEach(explain);
}

function schedule() {
	if (!scheduled)
		setTimeout(update);
	scheduled = true;
}

/**
 * Disables the button if the token has none of these permissions, and returns it.
 * Set its data-locked to "true" to disable it for another reason.
 * @param {HTMLButtonElement} button @param {...Need} needs @returns {HTMLButtonElement}
 */
export function guard(button, ...needs) {
	needsOf.set(button, needs);
	apply(button);
	schedule();
	return button;
}

/** Call it when the view, and with it perhaps the token or the datacenter, has changed. */
export function forgetPermissions() {
	verdicts = new Map();
	schedule();
}
addEventListener("identified", forgetPermissions);
