/*
 * The differences between two texts, by lines.
 */
import { count, el } from "./dom.js";

const CONTEXT = 3;		/* unchanged lines around a change */
const TABLE_MAX = 4000000;	/* cells; beyond that, all lines between the common ends differ */
const SHOWN_MAX = 2000;		/* lines */

/** @typedef {[" " | "-" | "+", string]} Line */

/** @param {Line[0]} sign @param {string[]} lines @returns {Line[]} */
const marked = (sign, lines) => lines.map(text => [sign, text]);

/**
 * Keeps the longest common subsequence, and marks the other lines.
 * @param {string[]} a @param {string[]} b @returns {Line[]}
 */
function align(a, b) {
	const width = b.length + 1;
	/** @type {Line[]} */
	const lines = [];

	if ((a.length + 1) * width > TABLE_MAX)
		return [...marked("-", a), ...marked("+", b)];
	const common = new Uint16Array((a.length + 1) * width);
	const at = (/** @type {number} */ i, /** @type {number} */ j) => common[i * width + j];

	for (let i = a.length - 1; i >= 0; i--)
		for (let j = b.length - 1; j >= 0; j--)
			common[i * width + j] = a[i] === b[j] ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1));
	for (let i = 0, j = 0; i < a.length || j < b.length;)
		if (i < a.length && a[i] === b[j]) {
			lines.push([" ", a[i++]]);
			j++;
		} else if (j === b.length || (i < a.length && at(i + 1, j) >= at(i, j + 1)))
			lines.push(["-", a[i++]]);
		else
			lines.push(["+", b[j++]]);
	return lines;
}

/** @param {string} before @param {string} after @returns {Line[]} */
export function diffLines(before, after) {
	const [a, b] = [before, after].map(text => text === "" ? [] : text.split("\n"));
	const shorter = Math.min(a.length, b.length);
	let head = 0, tail = 0;

	while (head < shorter && a[head] === b[head])
		head++;
	while (head + tail < shorter && a[a.length - 1 - tail] === b[b.length - 1 - tail])
		tail++;
	return [...marked(" ", a.slice(0, head)),
		...align(a.slice(head, a.length - tail), b.slice(head, b.length - tail)),
		...marked(" ", a.slice(a.length - tail))];
}

/** @param {string} before @param {string} after @returns {HTMLElement} */
export function showDiff(before, after) {
	const lines = diffLines(before, after), rows = [];
	const skipped = (/** @type {string} */ text) => el("span", { class: "dim" }, "… " + text);
	let next = 0;		/* the first line that is not shown yet */

	if (before === after)
		return el("p", { class: "dim" }, "The text is the same.");
	for (let i = 0; i < lines.length && rows.length < SHOWN_MAX; i++) {
		const [sign, text] = lines[i];

		if (lines.slice(Math.max(0, i - CONTEXT), i + CONTEXT + 1).every(l => l[0] === " "))
			continue;
		if (i > next)
			rows.push(skipped(count(i - next, "unchanged line")));
		rows.push(el({ " ": "span", "-": "del", "+": "ins" }[sign], {}, sign + " " + text));
		next = i + 1;
	}
	if (next < lines.length)
		rows.push(skipped(count(lines.length - next, rows.length < SHOWN_MAX ? "unchanged line" : "more line")));
	return el("pre", { class: "diff", tabindex: "0" }, rows);
}
