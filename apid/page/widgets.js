/*
 * The parts that views are built from: headings, buttons, notices, form fields
 * and lists with a filter.
 */
import { get, hasToken, path } from "./api.js";
import { count, el, put } from "./dom.js";
import { isCurrent } from "./freshness.js";
import { list } from "./list.js";
import { LABELS, STATUSES } from "./status.js";

/**
 * What page.js passes to a view.  It also serves as the options of follow().
 * @typedef {object} View
 * @property {HTMLElement} main Where the view draws.
 * @property {AbortSignal} signal Aborted when the user leaves the view.
 * @property {string[]} rest The parts of the address after the view's name.
 * @property {URLSearchParams} params
 * @property {(name: string, value: string) => void} remember Sets a parameter.
 * @property {(error: Error) => void} failed Shows that the view could not load.
 */

/** @typedef {Node | string | number | null | undefined | unknown[]} Content */

/**
 * @template Row
 * @typedef {object} Column
 * @property {string} name
 * @property {(row: Row) => Content} cell
 * @property {boolean} [n] It holds numbers.
 * @property {boolean} [wide] It holds free text, and takes the remaining width.
 */

/**
 * @typedef {object} Heading
 * @property {string} title
 * @property {[string, string][]} [parents] The text and address of each breadcrumb.
 * @property {Content} [summary]
 * @property {Content} [actions]
 */

/** @param {Heading} h @returns {HTMLElement} */
export function heading({ title, parents = [], summary, actions }) {
	return el("div", { class: "heading" },
		el("div", {},
			parents.length === 0 ? null : el("p", { class: "breadcrumbs" },
				parents.map(([text, href]) => [el("a", { href }, text), " / "])),
			el("h1", {}, title),
			summary ? el("p", { class: "dim" }, summary) : null),
		el("div", { class: "buttons" }, actions));
}

/**
 * @param {string} label
 * @param {() => unknown} onclick
 * @param {"primary" | "danger"} [kind]
 * @returns {HTMLButtonElement}
 */
export function button(label, onclick, kind) {
	return el("button", { type: "button", class: kind, onclick }, label);
}

/**
 * @param {"ok" | "info" | "warn" | "bad"} kind
 * @param {...Content} content
 * @returns {HTMLElement}
 */
export function notice(kind, ...content) {
	return el("div", { class: "notice " + kind }, content);
}

/** @param {string} title @param {...Content} text @returns {HTMLElement} */
export function emptyState(title, ...text) {
	return el("div", { class: "empty" }, el("h2", {}, title), el("p", {}, text));
}

/**
 * Takes the place of a statement that something does not exist, while the view is not current.
 * @returns {HTMLElement}
 */
export const unknownState = () => emptyState("Unknown", "Nothing is known about this until the agent and the servers respond.");

/** @param {string} plural @returns {boolean} */
const needsNodes = plural => ["services", "instances"].includes(plural);

/**
 * Explains a list from which ACLs may have hidden entries.
 * @param {string} plural @returns {string}
 */
const whyPartial = plural => !hasToken() ? "You have not entered a token." : needsNodes(plural) ?
	"Your token shows an instance only if it has both service:read and node:read for it." :
	"Your token does not have permission to read all " + plural + ".";

/** @param {string} plural @returns {HTMLElement} */
function noneVisible(plural) {
	const why = el("span", {}, whyPartial(plural));
	const state = emptyState("No " + plural + " are visible", "There may be " + plural + " that you cannot see. ", why);

	/* The names of services need no permission for a node. */
	if (plural === "services" && hasToken())
		get(path("catalog", "services"), { params: { stale: "" } }).then(names => {
			if (Object.keys(names).length > 0)
				why.textContent = "Your token can read services, but lacks node:read for the nodes that they run on.";
		}, () => {});
	state.append(button(hasToken() ? "Use another token" : "Enter a token", () => document.getElementById("token")?.click()));
	return state;
}

/**
 * A placeholder, which View.failed() turns into an error.
 * @returns {HTMLElement}
 */
export function loading() {
	return el("p", { class: "loading" }, "Loading …");
}

/** @param {string} text @returns {HTMLElement} */
export function code(text) {
	return el("code", {}, text);
}

/**
 * Shows names with their values.  An empty value leaves its name out.
 * @param {[string, Content][]} pairs
 * @returns {HTMLElement}
 */
export function facts(pairs) {
	return el("dl", { class: "facts" }, pairs
		.filter(([, value]) => value === 0 || (Array.isArray(value) ? value.length > 0 : value))
		.map(([name, value]) => el("div", {}, el("dt", {}, name), el("dd", {}, value))));
}

/**
 * @param {string} label
 * @param {HTMLElement} control It must have an ID.
 * @param {Content} [hint]
 * @returns {HTMLElement}
 */
export function field(label, control, hint) {
	if (hint)
		control.setAttribute("aria-describedby", control.id + "-hint");
	return el("div", { class: "field" }, el("label", { for: control.id }, label), control,
		hint ? el("p", { id: control.id + "-hint", class: "hint" }, hint) : null);
}

/** @param {string} id @param {object} [attributes] @returns {HTMLInputElement} */
export function input(id, attributes) {
	return el("input", { id, autocomplete: "off", autocapitalize: "off", spellcheck: "false", ...attributes });
}

/** @param {string} id @param {string} [text] @returns {HTMLTextAreaElement} */
export function textarea(id, text = "") {
	return el("textarea", { id, autocapitalize: "off", spellcheck: "false" }, text);
}

/**
 * @param {string} id
 * @param {string[]} choices
 * @param {string} [selected]
 * @returns {HTMLSelectElement}
 */
export function select(id, choices, selected) {
	return el("select", { id }, choices.map(c => el("option", { value: c, selected: c === selected }, c)));
}

/**
 * @template Row
 * @typedef {object} ListOptions
 * @property {string} noun What a row is, in the singular.
 * @property {string} [plural]
 * @property {Column<Row>[]} columns
 * @property {(row: Row) => string} key Returns a text that no other row has.
 * @property {(row: Row) => string} matches Returns the text that the filter searches.
 * @property {(row: Row) => string} [exact] Returns the filter that a link to the row uses.  It hides the rows that only contain it.
 * @property {() => string} [remark] Returns the end of the caption.
 * @property {Content} none The advice for an empty list.
 * @property {(row: Row) => any} [more] See list().
 * @property {Content} [tools] More controls beside the filter.
 * @property {(row: Row) => { status: string, problems?: string[], rank?: number }} [health] Adds a filter by status, and sorting.
 * @property {(row: Row) => number} [instances] Adds sorting by this number.
 * @property {string} [order] The order until the user chooses one.  The default is by name.
 * @property {() => void} [changed] Runs when the user has changed the Choice.
 */

/**
 * What the user has selected, as the parameters of a paged list.  "" is the default.
 * @typedef {{ search: string, health: string, sort: string }} Choice
 */

const ORDERS = [["name", "name"], ["-name", "name, reversed"], ["health", "worst health"],
	["-instances", "most instances"], ["instances", "fewest instances"]];

/**
 * Returns the chosen rows in the chosen order.  Rows arrive sorted by name.
 * @template Row
 * @param {Row[]} all @param {Choice} choice @param {ListOptions<Row>} o @returns {Row[]}
 */
function arrange(all, { search, health, sort }, o) {
	const want = search.toLowerCase(), sign = sort.startsWith("-") ? -1 : 1;
	const named = all.filter(r => o.exact?.(r) === search);
	/** @param {{ status: string, problems?: string[] }} [h] */
	const hasHealth = h => h?.status === health || h?.problems?.includes(health);
	const some = (named.length > 0 ? named : all).filter(r => (health === "" || hasHealth(o.health?.(r))) &&
		(want === "" || o.matches(r).toLowerCase().includes(want)));
	/** @param {Row} r */
	const key = r => sort === "health" ? o.health?.(r).rank ?? STATUSES.indexOf(o.health?.(r).status ?? "") : o.instances?.(r) ?? 0;

	return sort === "" ? some : sort === "-name" ? some.reverse() : some.sort((a, b) => sign * (key(a) - key(b)));
}

/**
 * Returns a menu that starts with the view's parameter of that name.
 * @param {View} v @param {string} name @param {string[][]} choices Each has a value and a text.
 * @param {string} [initial] The value if the view has no such parameter.
 * @returns {HTMLSelectElement}
 */
const menu = (v, name, choices, initial) => el("select", { id: name }, choices.map(([value, text]) =>
	el("option", { value, selected: value === (v.params.get(name) ?? initial) }, text)));

/**
 * The second argument of set() is true if ACLs may have hidden rows.  The third is
 * given if the rows are only one page for the current choice.
 * @template Row
 * @typedef {object} FilteredList
 * @property {(rows: Row[], partial?: boolean, totals?: import("./api.js").Totals | null) => void} set
 * @property {() => void} redraw
 * @property {() => Choice} choice
 */

/**
 * Appends a list with a filter, whose choices are part of the view's address.
 * @template Row
 * @param {View} v
 * @param {ListOptions<Row>} o
 * @returns {FilteredList<Row>}
 */
export function filteredList(v, o) {
	const plural = o.plural ?? o.noun + "s";
	const filter = input("filter", { type: "search", placeholder: "Search " + plural, value: v.params.get("filter") });
	const health = menu(v, "health", [["", "any"], ...o.health ? Object.entries(LABELS) : []]);
	const sort = menu(v, "sort", ORDERS.filter(([value]) => value === "name" || (value.endsWith("instances") ? o.instances : o.health)), o.order);
	const choice = () => ({ search: filter.value.trim(), health: health.value, sort: sort.value === "name" ? "" : sort.value });
	const rows = list(o.columns, o.key, v.signal, o.more);
	const placeholder = el("div", {}, loading());
	/** @type {Row[] | null} */
	let all = null;
	/** @type {import("./api.js").Totals | null} */
	let totals = null;
	let partial = false;

	/** @param {Choice} c */
	function noMatches(c) {
		return emptyState("No matches", "No ", o.noun, c.health && " is " + LABELS[c.health], c.health && c.search && " and",
			c.search && [" contains ", code(c.search)], ". ", partial ? whyPartial(plural) : "");
	}
	function draw() {
		if (all === null)
			return;
		const c = choice(), some = arrange(all, c, o);
		const size = totals?.rows ?? all.length, matches = c.health ? some.length : totals?.matches ?? some.length;

		put(placeholder, some.length > 0 ? [] : !isCurrent() ? unknownState() : size > 0 ? noMatches(c) :
			partial ? noneVisible(plural) : emptyState("No " + plural, o.none));
		rows.element.hidden = some.length === 0;
		rows.set((c.search || c.health ? matches + " of " : "") + count(size, o.noun, plural) +
			(matches > some.length ? ". The first " + some.length + " are shown" : "") +
			(partial && hasToken() && isCurrent() ? ". " + whyPartial(plural) : "") + (o.remark?.() ?? ""), some);
	}

	for (const control of [filter, health, sort])
		control.addEventListener("input", () => {
			v.remember(control.id, control.value);
			o.changed?.();
			if (totals === null)
				return draw();
			rows.element.hidden = true;
			put(placeholder, loading());
		});
	addEventListener("freshness", draw, { signal: v.signal });
	rows.element.hidden = true;
	v.main.append(el("div", { class: "toolbar", role: "search" },
		el("label", { for: "filter", class: "unseen" }, "Search " + plural), filter, o.tools,
		o.health ? [el("label", { for: "health" }, "Health ", health), el("label", { for: "sort" }, "Sort by ", sort)] : null),
	placeholder, rows.element);
	return {
		set(data, isPartial = false, ofPage = null) {
			all = data;
			partial = isPartial;
			totals = ofPage;
			draw();
		},
		redraw: rows.again,
		choice,
	};
}
