/*
 * Elements.  Text is always a text node: nothing that the API returns is ever
 * read as HTML.
 */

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
export const compare = (a, b) => a < b ? -1 : a > b ? 1 : 0;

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

/* "10:12" */
export function clock(at) {
	format ||= new Intl.DateTimeFormat([], { timeStyle: "short" });
	return format.format(at);
}
/* A browser's first format takes 25 ms: now, and not while a table is drawn. */
setTimeout(clock);

/* "10:12", with the date when that was not today; at: ms, or a text of the API. */
export function time(at) {
	const d = new Date(at), text = clock(d);

	return el("time", { datetime: d.toISOString(), title: d.toLocaleString() },
		d.toDateString() === new Date().toDateString() ? text : d.toLocaleDateString() + " " + text);
}

/* A column without a name holds buttons. */
const classOf = c => c.n ? "n" : c.wide ? "wide" : c.name === "" ? "actions" : null;

export function head(columns) {
	return el("thead", {}, el("tr", {}, columns.map(c =>
		el("th", { scope: "col", class: classOf(c), "aria-label": c.name === "" && "Actions" }, c.name))));
}

export function line(columns, row) {
	return el("tr", {}, columns.map((c, i) =>
		el(i === 0 ? "th" : "td", { scope: i === 0 ? "row" : null, class: classOf(c), "data-label": c.name || null },
			el("div", { class: "cell" }, c.cell(row)))));
}

/* columns: see Column in widgets.js; the first is the row's header. */
export function table(caption, columns, rows) {
	return el("table", {}, el("caption", {}, caption), head(columns),
		el("tbody", {}, rows.map(r => line(columns, r))));
}

/* Puts content into a place, and the focus and the scroll back where they were. */
export function put(place, ...content) {
	const at = document.activeElement;
	const mark = at !== null && place.contains(at) ? at.getAttribute("href") || at.id : null;

	place.replaceChildren(...content.flat(Infinity).filter(c => c !== null && c !== undefined));
	if (mark === null)
		return;
	for (const e of place.querySelectorAll("a, [id]"))
		if (e.getAttribute("href") === mark || e.id === mark) {
			e.focus({ preventScroll: true });
			break;
		}
}
