/*
 * The parts that views are built from: headings, buttons, notices, form fields
 * and lists with a filter.
 */
import { hasToken } from "./api.js";
import { count, el, put } from "./dom.js";
import { list } from "./list.js";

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
 * Explains a list from which ACLs may have hidden entries.
 * @param {string} plural @returns {string}
 */
const whyPartial = plural => hasToken() ? "Your token does not have permission to read all " + plural + "." :
	"You have not entered a token.";

/** @param {string} plural @returns {HTMLElement} */
function noneVisible(plural) {
	const state = emptyState("No " + plural + " are visible", "There may be " + plural + " that you cannot see. ", whyPartial(plural));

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
 * @property {Content} none The advice for an empty list.
 * @property {(row: Row) => any} [more] See list().
 * @property {Content} [tools] More controls beside the filter.
 */

/**
 * Appends a list with a filter, whose text is part of the view's address.
 * The second argument of set() is true if ACLs may have hidden rows.
 * @template Row
 * @param {View} v
 * @param {ListOptions<Row>} o
 * @returns {{ set: (rows: Row[], partial?: boolean) => void, redraw: () => void }}
 */
export function filteredList(v, o) {
	const plural = o.plural ?? o.noun + "s";
	const filter = input("filter", { type: "search", placeholder: "Search " + plural, value: v.params.get("filter") });
	const rows = list(o.columns, o.key, v.signal, o.more);
	const placeholder = el("div", {}, loading());
	/** @type {Row[] | null} */
	let all = null;
	let partial = false;

	function draw() {
		if (all === null)
			return;
		const want = filter.value.trim().toLowerCase();
		const some = want === "" ? all : all.filter(r => o.matches(r).toLowerCase().includes(want));

		put(placeholder, some.length > 0 ? [] : all.length > 0 ?
			emptyState("No matches", "No ", o.noun, " contains ", code(filter.value.trim()), ". ", partial ? whyPartial(plural) : "") :
			partial ? noneVisible(plural) : emptyState("No " + plural, o.none));
		rows.element.hidden = some.length === 0;
		rows.set((want ? some.length + " of " : "") + count(all.length, o.noun, plural) +
			(partial && hasToken() ? ". " + whyPartial(plural) : ""), some);
	}

	filter.addEventListener("input", () => {
		v.remember("filter", filter.value);
		draw();
	});
	rows.element.hidden = true;
	v.main.append(el("div", { class: "toolbar", role: "search" },
		el("label", { for: "filter", class: "unseen" }, "Search " + plural), filter, o.tools),
	placeholder, rows.element);
	return {
		set(data, isPartial = false) {
			all = data;
			partial = isPartial;
			draw();
		},
		redraw: rows.again,
	};
}
