/*
 * Elements.  Text is always a text node: nothing that the API returns is ever
 * read as HTML.
 */
import { agentTime } from "./clock.js";

/* el("a", { href: "#/", class: "x", onclick: fn }, "text", element, [more]) */
export function el(name, attributes = {}, ...content) {
	return fill(document.createElement(name), attributes, content);
}

/* The same for a drawing. */
export function svg(name, attributes = {}, ...content) {
	return fill(document.createElementNS("http://www.w3.org/2000/svg", name), attributes, content);
}

function fill(e, attributes, content) {
	for (const [k, v] of Object.entries(attributes)) {
		if (v === null || v === undefined || v === false)
			continue;
		if (k.startsWith("on"))
			e.addEventListener(k.slice(2), v);
		else
			e.setAttribute(k, v === true ? "" : v);
	}
	e.append(...content.flat(Infinity).filter(c => c !== null && c !== undefined));
	return e;
}

export const hash = (...parts) => "#/" + parts.map(encodeURIComponent).join("/");
export const count = (n, one, many = one + "s") => n + " " + (n === 1 ? one : many);
/* Returns a text that no other parts have, whatever characters they contain. */
export const keyOf = (...parts) => JSON.stringify(parts);
export const compare = (a, b) => a < b ? -1 : a > b ? 1 : 0;

/* Returns a key's name with a sign for each character that would not be seen, except a space between words. */
export const visible = name => name.replace(/(?<![^\s/]) +| +(?![^\s/])/g, spaces => "␣".repeat(spaces.length))
	.replace(/[^\S ]|[\p{Cc}\p{Cf}]/gu, c => "\\u{" + c.codePointAt(0).toString(16) + "}");

/* A word, a sign and a colour: none of them alone. */
const STATES = {
	passing: ["ok", "✓"], alive: ["ok", "✓"], healthy: ["ok", "✓"], running: ["ok", "✓"], allow: ["ok", "✓"],
	maintenance: ["planned", "‖"], waiting: ["planned", "…"], notice: ["", "i"], deny: ["bad", "✕"],
	warning: ["warn", "!"], starting: ["warn", "!"], leaving: ["warn", "!"], left: ["warn", "–"],
	critical: ["bad", "✕"], failed: ["bad", "✕"], down: ["bad", "✕"], unhealthy: ["bad", "✕"],
};

export function state(word, text = word) {
	const [kind, sign] = Object.hasOwn(STATES, word) ? STATES[word] : ["", "?"];

	return el("span", { class: "state " + kind }, el("span", { "aria-hidden": "true" }, sign + " "), text);
}

export function tags(list) {
	return (list || []).map(t => el("span", { class: "tag", title: t }, t));
}

let format = null;

/* "10:12 UTC" */
export function clock(at) {
	format ||= new Intl.DateTimeFormat([], { hour: "numeric", minute: "2-digit", timeZoneName: "short" });
	return format.format(at);
}
/* A browser's first format takes 25 ms: now, and not while a table is drawn. */
setTimeout(clock);

/* "10:12 UTC", with the date when that was not today; at: ms, or a text of the API. */
export function time(at) {
	const d = new Date(at), text = clock(d);

	return el("time", { datetime: d.toISOString(), title: d.toLocaleString([], { timeZoneName: "short" }) },
		d.toDateString() === new Date(agentTime()).toDateString() ? text : d.toLocaleDateString() + " " + text);
}

/* "26 seconds", "3 hours" */
export function duration(ms) {
	const seconds = Math.max(ms / 1000, 0);
	const [size, unit] = [[86400, "day"], [3600, "hour"], [60, "minute"]].find(([s]) => seconds >= 2 * s) ?? [1, "second"];

	return count(Math.floor(seconds / size), unit);
}

/* The time that has passed since `at` on the agent's clock, which keeps counting. */
export const age = at => el("span", { class: "age", "data-at": at }, duration(agentTime() - at));

setInterval(() => {
	for (const e of document.querySelectorAll(".age")) {
		const text = duration(agentTime() - e.dataset.at);

		if (e.textContent !== text)
			e.textContent = text;
	}
}, 1000);

/* A column without a name holds buttons. */
const classOf = c => c.n ? "n" : c.wide ? "wide" : c.name === "" ? "actions" : null;

export function head(columns) {
	return el("thead", {}, el("tr", {}, columns.map(c =>
		el("th", { scope: "col", class: classOf(c), "aria-label": c.name === "" && "Actions" }, c.name))));
}

export function line(columns, row, key = null) {
	return el("tr", { "data-key": key }, columns.map((c, i) =>
		el(i === 0 ? "th" : "td", { scope: i === 0 ? "row" : null, class: classOf(c), "data-label": c.name || null },
			el("div", { class: "cell" }, c.cell(row)))));
}

/* columns: see Column in widgets.js; the first is the row's header.  With key(row), a row keeps the focus in put(). */
export function table(caption, columns, rows, key = () => null) {
	return el("table", {}, el("caption", {}, caption), head(columns),
		el("tbody", {}, rows.map(r => line(columns, r, key(r)))));
}

/* Details that the user has opened or closed stay so.  Their data-key identifies them. */
export function keepDetails(touched, place) {
	for (const e of touched.length > 0 ? place.querySelectorAll("details[data-key]") : []) {
		const old = touched.find(d => d.dataset.key === e.dataset.key);

		if (old !== undefined) {
			e.open = old.open;
			e.dataset.touched = "1";
		}
	}
}

export const touchedDetails = place => [...place.querySelectorAll("details[data-touched]")];

/* Returns what identifies a control after it is drawn again, or null. */
function markOf(e) {
	const name = e.getAttribute("href") || e.id || e.closest("details")?.dataset.key || (e.matches("button") && e.textContent);

	return name ? keyOf(e.closest("tr")?.dataset.key, name) : null;
}

/* Puts content into a place, and the focus, the scroll and open details back as they were. */
export function put(place, ...content) {
	const at = document.activeElement, touched = touchedDetails(place);
	const mark = at !== null && place.contains(at) ? markOf(at) : null;

	place.replaceChildren(...content.flat(Infinity).filter(c => c !== null && c !== undefined));
	keepDetails(touched, place);
	if (mark)
		[...place.querySelectorAll("a, button, [id], summary")].find(e => markOf(e) === mark)?.focus({ preventScroll: true });
}
