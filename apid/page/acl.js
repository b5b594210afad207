/*
 * What the views of tokens, policies and roles share, and "acl explain".
 */
import { get, here, isHome, known, path, send, watch } from "./api.js";
import { actionDialog, failure, infoDialog } from "./dialog.js";
import { compare, el, hash, put } from "./dom.js";
import { guard } from "./permissions.js";
import { button, code, emptyState, field, filteredList, heading, input, loading, notice, select } from "./widgets.js";

/** The API writes tokens and policies in the agent's datacenter, so they are read there too. */
export const LOCAL = { dc: "" };

const PERMISSIONS = ["key", "service", "node", "intention", "session", "agent", "event", "query", "operator", "keyring", "acl"]
	.flatMap(resource => (resource === "key" ? ["read", "list", "write"] : ["read", "write"]).map(access => resource + ":" + access));

/**
 * @typedef {import("./widgets.js").Content} Content
 * @typedef {{ noun: string, plural: string, summary: string, id: (row: any) => string, name: (row: any) => string }} Kind
 * @typedef {{ ID: string, Name: string }} Link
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

/** @param {string} label @param {() => unknown} edit @returns {HTMLButtonElement} */
export const editButton = (label, edit) => guard(button(label, edit, "primary"), ["acl", ""]);

/** @param {Kind} kind @param {string} id @param {...Content} effect @returns {HTMLButtonElement} */
export const deleteButton = ({ noun, plural }, id, ...effect) => guard(button("Delete", () => actionDialog({
	title: "Delete this " + noun + "?",
	body: el("p", {}, effect, " You cannot undo this."),
	label: "Delete",
	danger: true,
	async run() {
		await send("DELETE", path("acl", noun, id), { params: LOCAL });
		location.hash = "#/" + plural;
		return "Deleted the " + noun + ".";
	},
}), "danger"), ["acl", ""]);

/**
 * Returns a checkbox for each policy, or null after an error or if the user has left the view.
 * @param {import("./widgets.js").View} v @param {Link[] | undefined} linked
 */
export async function policyChoice(v, linked) {
	/** @type {Link[] | void} */
	const policies = await get(path("acl", "policies"), { params: LOCAL }).catch(error => infoDialog("Cannot list the policies", failure(error)));

	if (!policies || v.signal.aborted)
		return null;
	const boxes = policies.sort((a, b) => compare(a.Name, b.Name)).map(p =>
		input("policy-" + p.ID, { type: "checkbox", value: p.ID, checked: linked?.some(l => l.ID === p.ID) }));

	return {
		element: el("fieldset", {}, el("legend", {}, "Policies"), el("div", {}, boxes.map((box, i) => el("label", {}, box, policies[i].Name)))),
		chosen: () => boxes.filter(b => b.checked).map(b => ({ ID: b.value })),
	};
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

/** @param {string} word @returns {string} */
const capitalized = word => word[0].toUpperCase() + word.slice(1);

/**
 * The view of all tokens, policies or roles.
 * @template Row
 * @param {import("./widgets.js").View} v @param {Kind} kind @param {() => unknown} create
 * @param {(row: Row) => string} matches @param {import("./widgets.js").Column<Row>[]} columns Those after the name.
 */
export async function aclList(v, { noun, plural, summary, id, name }, create, matches, columns) {
	const add = editButton("New " + noun, create);

	add.hidden = true;
	v.main.append(heading({ title: capitalized(plural), summary, actions: add }));
	if (!await aclsEnabled(v))
		return;
	const rows = filteredList(v, { noun, plural, key: id, matches, none: "Select New " + noun + " to create one.",
		columns: [{ name: capitalized(noun), cell: row => el("a", { href: hash(plural, id(row)) }, name(row)) }, ...columns] });

	watch(path("acl", plural), (/** @type {Row[]} */ all) => {
		add.hidden = false;
		rows.set(all.sort((a, b) => compare(name(a), name(b))));
	}, { ...v, params: LOCAL });
}

/**
 * The view of one of them.  It watches the list, because the API reports a missing one as a denial.
 * @template Row
 * @param {import("./widgets.js").View} v @param {Kind} kind
 * @param {(row: Row) => Promise<{ summary?: string, actions: Content, content: Content }>} describe
 */
export async function aclPage(v, { noun, plural, id, name }, describe) {
	const wanted = v.rest.join("/"), title = capitalized(noun);
	const parents = /** @type {[string, string][]} */ ([[capitalized(plural), "#/" + plural]]);
	const top = el("div", {}, heading({ title, parents })), about = el("div", {}, loading());
	let latest = "";

	v.main.append(top);
	if (!await aclsEnabled(v))
		return;
	v.main.append(about);
	watch(path("acl", plural), async (/** @type {Row[]} */ all) => {
		const row = all.find(r => id(r) === wanted), text = JSON.stringify(row);

		if (text === latest)
			return;
		latest = text;
		const page = row === undefined ? { content: emptyState(title + " not found", "No " + noun + " has the ID ", code(wanted), ".") } :
			await describe(row).catch(error => ({ content: notice("bad", "Could not load the " + noun + ": " + error.message) }));

		if (text !== latest)
			return;
		put(top, heading({ title: row === undefined ? title : name(row), parents, ...page }));
		put(about, page.content);
	}, { ...v, params: LOCAL });
}

/**
 * Reads a token, policy or role again before an update, because the API has no
 * check-and-set for them.  Throws if it has changed since the edit began.
 * @param {string} where @param {number} index @returns {Promise<object>}
 */
export async function readUnchanged(where, index) {
	const current = await get(where, { params: LOCAL });

	if (current?.ModifyIndex !== index)
		throw new Error("Not saved: another client changed this while you were editing. Copy your text, cancel, and edit again.");
	return current;
}

/**
 * Returns a form that shows whether a token has a permission, and by which rule.
 * @param {string} accessor @returns {HTMLElement}
 */
export function explainForm(accessor) {
	const permission = select("permission", PERMISSIONS), name = input("resource", { placeholder: "app/config" });
	const result = el("div", { id: "verdict", role: "status" });
	let latest = 0;

	/** @param {Event} e */
	async function onsubmit(e) {
		const params = { ...LOCAL, permission: permission.value, name: name.value }, mine = ++latest;

		e.preventDefault();
		const verdict = await get(path("disco", "acl", "explain", accessor), { params }).then(
			(/** @type {{ Allowed: boolean, Reason: string } | null} */ v) => v === null ? notice("bad", "This token does not exist.") :
				notice(v.Allowed ? "ok" : "bad", el("strong", {}, v.Allowed ? "Allowed" : "Denied"), ": " + v.Reason), failure);

		if (mine === latest)
			put(result, verdict);
	}

	return el("section", {}, el("h2", {}, "Explain a permission"),
		el("p", { class: "dim" }, "Find out whether this token has a permission, and which rule decides."),
		el("form", { class: "toolbar", onsubmit, oninput: () => { latest++; put(result); } },
			field("Permission", permission), field("Resource name", name), el("button", {}, "Explain")),
		result);
}
