/*
 * What the views of tokens, policies, roles and intentions share, and "acl explain".
 */
import { ApiError, follow, get, here, isHome, known, path, watch } from "./api.js";
import { actionDialog, failure, infoDialog } from "./dialog.js";
import { compare, el, hash, put } from "./dom.js";
import { guard } from "./permissions.js";
import { button, code, emptyState, field, filteredList, heading, input, loading, notice, select, textarea } from "./widgets.js";

/** Tokens, policies and roles belong to the agent's datacenter, whichever one the user has selected. */
const LOCAL = { dc: "" };

const POLL_MS = 3000;
const PERMISSIONS = ["key", "service", "node", "intention", "session", "agent", "event", "query", "operator", "keyring", "acl"]
	.flatMap(resource => (resource === "key" ? ["read", "list", "write"] : ["read", "write"]).map(access => resource + ":" + access));

/**
 * @typedef {import("./widgets.js").Content} Content
 * @typedef {{ noun: string, plural: string, summary: string, id: (row: any) => string, name: (row: any) => string,
 *     linksTo: string[] }} Kind linksTo has the plurals of the kinds whose names appear in its rows.
 * @typedef {{ ID: string, Name: string }} Link
 * @typedef {(where: string, params?: object) => Promise<any>} Read
 * @typedef {object} Grants What a token or a role has.
 * @property {Link[]} [Policies]
 * @property {{ ServiceName: string }[]} [ServiceIdentities]
 * @property {{ NodeName: string }[]} [NodeIdentities]
 * @property {{ TemplateName: string }[]} [TemplatedPolicies]
 */

/** @param {Grants} g @returns {string[]} */
export const identities = g => [
	...(g.ServiceIdentities ?? []).map(s => "service " + s.ServiceName),
	...(g.NodeIdentities ?? []).map(n => "node " + n.NodeName),
	...(g.TemplatedPolicies ?? []).map(p => p.TemplateName),
];

/** @param {string} view @param {Link[] | undefined} all @param {string} [prefix] @returns {HTMLElement[]} */
export const links = (view, all, prefix = "") => (all ?? []).map(l => el("a", { class: "tag", href: hash(view, l.ID) }, prefix + l.Name));

/** @returns {import("./permissions.js").Need} */
export const aclWrite = () => ["acl", ""];

/**
 * Returns a token, policy or role, or null.  The API reports most missing ones as a denial.
 * @param {Read} read @param {string} where @returns {Promise<any>}
 */
const find = (read, where) => read(where).catch(error =>
	error instanceof ApiError && error.message.includes("ACL not found") ? null : Promise.reject(error));

/** @param {string} label @param {() => unknown} edit @returns {HTMLButtonElement} */
export const editButton = (label, edit) => guard(button(label, edit, "primary"), aclWrite());

/** @param {Kind} kind @param {string} id @param {...Content} effect @returns {HTMLButtonElement} */
export const deleteButton = ({ noun, plural }, id, ...effect) => guard(button("Delete", () => actionDialog({
	title: "Delete this " + noun + "?",
	body: el("p", {}, effect, " You cannot undo this."),
	label: "Delete",
	danger: true,
	async run(commit, go) {
		const where = path("acl", noun, id);

		await commit("DELETE", where, { params: LOCAL, applied: async read => await find(read, where) === null });
		go("#/" + plural);
		return "Deleted the " + noun + ".";
	},
}), "danger"), aclWrite());

/** @param {string} word @returns {string} */
const capitalized = word => word[0].toUpperCase() + word.slice(1);

/**
 * Returns a checkbox for each policy or role, or null after an error or if the user has left the view.
 * @param {import("./widgets.js").View} v @param {"policy" | "role"} noun @param {Link[] | undefined} linked
 */
export async function linkChoice(v, noun, linked) {
	const plural = noun === "policy" ? "policies" : "roles";
	/** @type {Link[] | void} */
	const all = await get(path("acl", plural), { params: LOCAL }).catch(error => infoDialog("Cannot list the " + plural, failure(error)));

	if (!all || v.signal.aborted)
		return null;
	const boxes = all.sort((a, b) => compare(a.Name, b.Name)).map(({ ID }) =>
		input(noun + "-" + ID, { type: "checkbox", value: ID, checked: linked?.some(l => l.ID === ID) }));

	return {
		element: all.length === 0 ? null :
			el("fieldset", {}, el("legend", {}, capitalized(plural)), el("div", {}, boxes.map((box, i) => el("label", {}, box, all[i].Name)))),
		chosen: () => boxes.filter(b => b.checked).map(b => ({ ID: b.value })),
	};
}

/**
 * Returns the field for a description.  An input would join its lines, and a text area changes CR LF.
 * @param {string} [text] @returns {{ element: HTMLElement, value: () => string }}
 */
export function descriptionField(text = "") {
	const control = /[\r\n]/.test(text) ? textarea("description", text) : input("description", { value: text }), shown = control.value;

	return { element: field("Description", control), value: () => control.value === shown ? text : control.value };
}

/**
 * Returns true if ACLs are enabled and the user is still in the view.
 * @param {import("./widgets.js").View} v @returns {Promise<boolean>}
 */
async function aclsEnabled(v) {
	await known;
	if (v.signal.aborted)
		return false;
	if (here.open)
		v.main.append(emptyState("Access control is disabled", "Every client can read and change everything. Run ",
			code("discoctl secure"), " to enable encryption and ACLs."));
	else if (!isHome())
		v.main.append(notice("info", "Tokens, policies and roles are shown for this agent's datacenter."));
	return !here.open;
}

/**
 * Watches the list of a kind.  Its index does not change when a linked policy or role is renamed or deleted.
 * @param {import("./widgets.js").View} v @param {Kind} kind @param {(all: any[]) => void} fn
 */
function watchList(v, { plural, linksTo }, fn) {
	const refresh = watch(path("acl", plural), fn, { ...v, params: LOCAL });

	for (const other of linksTo)
		pollingRead(v.signal, refresh)(path("acl", other)).catch(() => {});
}

/**
 * The view of all tokens, policies or roles.
 * @template Row
 * @param {import("./widgets.js").View} v @param {Kind} kind @param {() => unknown} create
 * @param {(row: Row) => string} matches @param {import("./widgets.js").Column<Row>[]} columns Those after the name.
 */
export async function aclList(v, kind, create, matches, columns) {
	const { noun, plural, summary, id, name } = kind, add = editButton("New " + noun, create);

	add.hidden = true;
	v.main.append(heading({ title: capitalized(plural), summary, actions: add }));
	if (!await aclsEnabled(v))
		return;
	const rows = filteredList(v, { noun, plural, key: id, matches, none: "Select New " + noun + " to create one.",
		columns: [{ name: capitalized(noun), cell: row => el("a", { href: hash(plural, id(row)) }, name(row)) }, ...columns] });

	watchList(v, kind, (/** @type {Row[]} */ all) => {
		add.hidden = false;
		rows.set(all.sort((a, b) => compare(name(a), name(b))));
	});
}

/**
 * Returns a function like get(), which then polls until the signal is aborted.
 * @param {AbortSignal} signal @param {() => unknown} changed Runs when a result is outdated.
 * @returns {Read}
 */
const pollingRead = (signal, changed) => (where, params) => new Promise((resolve, reject) => {
	let first = true;

	follow(where, data => {
		if (!first)
			changed();
		first = false;
		resolve(data);
	}, { signal, params: { ...LOCAL, ...params }, every: POLL_MS, aside: true, failed(error) {
		first = false;
		reject(error);
	} });
});

/**
 * The view of one of them.  It watches the list, because the API reports a missing one as a denial.
 * @template Row
 * @param {import("./widgets.js").View} v @param {Kind} kind
 * @param {(row: Row, read: Read, signal: AbortSignal) => Promise<{ summary?: string, actions: Content, content: Content }>} describe
 *     The page is drawn again when the row or a result of read() changes.  That aborts the signal.
 */
export async function aclPage(v, kind, describe) {
	const { noun, plural, id, name } = kind, wanted = v.rest.join("/"), title = capitalized(noun);
	const parents = /** @type {[string, string][]} */ ([[capitalized(plural), "#/" + plural]]);
	const top = el("div", {}, heading({ title, parents })), about = el("div", {}, loading());
	let latest = "", drawn = new AbortController();

	/** @param {Row | undefined} row */
	async function draw(row) {
		drawn.abort();
		const { signal } = drawn = new AbortController();
		const page = row === undefined ? { content: emptyState(title + " not found", "No " + noun + " has the ID ", code(wanted), ".") } :
			await describe(row, pollingRead(signal, () => draw(row)), signal)
				.catch(error => ({ content: notice("bad", "Could not load the " + noun + ": " + error.message) }));

		if (signal.aborted)
			return;
		put(top, heading({ title: row === undefined ? title : name(row), parents, ...page }));
		put(about, page.content);
	}

	v.main.append(top);
	if (!await aclsEnabled(v))
		return;
	v.main.append(about);
	v.signal.addEventListener("abort", () => drawn.abort());
	watchList(v, kind, (/** @type {Row[]} */ all) => {
		const row = all.find(r => id(r) === wanted), text = JSON.stringify(row);

		if (text !== latest)
			draw(row);
		latest = text;
	});
}

/** @param {string | Link[] | null | undefined} value @returns {string} A field in a form that can be compared. */
const comparable = value => Array.isArray(value) ? value.map(l => l.ID).sort().join() : value ?? "";

/**
 * Creates or updates a token, policy or role.  The API has no check-and-set for them, so an
 * update reads the object again, and throws if it has changed since the edit began.
 * @param {import("./write.js").Commit} commit @param {Kind} kind
 * @param {{ ModifyIndex: number } | null} old null creates one.
 * @param {Record<string, any>} changes A new token must have its AccessorID, so that a repeated request creates no second one.
 * @returns {Promise<{ stored: any, warning?: string | null }>}
 */
export async function store(commit, { noun, id }, old, changes) {
	const target = old === null ? path("acl", noun) : path("acl", noun, id(old));
	const where = old !== null ? target : id(changes) ? path("acl", noun, id(changes)) : path("acl", noun, "name", changes.Name);
	const before = id(changes) ? null : await find(route => get(route, { params: LOCAL }), where);
	const fields = ["Name", "Description", "Rules", "Policies", "Roles"].filter(f => f in changes);
	/** @type {any} */
	let found;

	if (old !== null && before?.ModifyIndex !== old.ModifyIndex)
		throw new Error("Not saved: another client changed this while you were editing. Copy your text, cancel, and edit again.");
	const response = await commit("PUT", target, {
		params: LOCAL,
		body: JSON.stringify({ ...old && before, ...changes, SecretID: undefined }),
		async applied(read) {
			found = await find(read, where);
			return found !== null && found.ModifyIndex !== before?.ModifyIndex && fields.every(f => comparable(found[f]) === comparable(changes[f]));
		},
	});

	return response === null ? { stored: found } : { stored: JSON.parse(response.text), warning: response.headers.get("X-Disco-Warning") };
}

/**
 * Returns a form that puts a question to the API, and keeps the verdict current until the user
 * changes a field.  again() discards the verdict and asks at once.
 * @param {AbortSignal} signal @param {Content} controls
 * @param {() => { where: string, params: object, describe: (data: any) => Content }} question
 * @returns {{ elements: HTMLElement[], again: () => void }}
 */
export function verdictForm(signal, controls, question) {
	const result = el("div", { id: "verdict", role: "status" });
	/** @type {AbortController | null} */
	let asking = null;

	function clear() {
		asking?.abort();
		asking = null;
		put(result);
	}

	function ask() {
		const { where, params, describe } = question();

		clear();
		asking = new AbortController();
		follow(where, data => put(result, describe(data)),
			{ signal: asking.signal, params, every: POLL_MS, aside: true, failed: error => put(result, failure(error)) });
	}

	/** @param {Event} e */
	function onsubmit(e) {
		e.preventDefault();
		ask();
	}

	signal.addEventListener("abort", clear);
	return { elements: [el("form", { class: "toolbar", onsubmit, oninput: clear }, controls), result], again: () => asking !== null && ask() };
}

/** @param {boolean} allowed @param {...Content} detail @returns {HTMLElement} */
export const verdict = (allowed, ...detail) => notice(allowed ? "ok" : "bad", el("strong", {}, allowed ? "Allowed" : "Denied"), ": ", detail);

/**
 * Returns a form that shows whether a token has a permission, and by which rule.
 * @param {AbortSignal} signal @param {string} accessor @returns {HTMLElement}
 */
export function explainForm(signal, accessor) {
	const permission = select("permission", PERMISSIONS), name = input("resource", { placeholder: "app/config" });
	const form = verdictForm(signal, [field("Permission", permission), field("Resource name", name), el("button", {}, "Explain")], () => ({
		where: path("disco", "acl", "explain", accessor),
		params: { ...LOCAL, permission: permission.value, name: name.value },
		describe: found => found === null ? notice("bad", "This token does not exist.") : verdict(found.Allowed, found.Reason),
	}));

	return el("section", {}, el("h2", {}, "Explain a permission"),
		el("p", { class: "dim" }, "Find out whether this token has a permission, and which rule decides."), form.elements);
}
