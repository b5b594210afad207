/*
 * ACL tokens.  A secret is shown once, when its token is created.
 */
import { aclsEnabled, explainForm, LOCAL, readUnchanged } from "./acl.js";
import { get, path, send, watch } from "./api.js";
import { actionDialog, failure, infoDialog } from "./dialog.js";
import { compare, el, hash, put, tags, time } from "./dom.js";
import { button, code, emptyState, facts, field, filteredList, heading, input, loading } from "./widgets.js";

const ANONYMOUS = "00000000-0000-0000-0000-000000000002";

/** @typedef {import("./widgets.js").View} View */
/** @typedef {{ ID: string, Name: string }} Link */

/**
 * @typedef {object} Token
 * @property {string} AccessorID
 * @property {string} Description
 * @property {Link[]} [Policies]
 * @property {Link[]} [Roles]
 * @property {{ ServiceName: string }[]} [ServiceIdentities]
 * @property {{ NodeName: string }[]} [NodeIdentities]
 * @property {{ TemplateName: string }[]} [TemplatedPolicies]
 * @property {boolean} Local
 * @property {boolean} [Legacy]
 * @property {string} [AuthMethod]
 * @property {string} CreateTime
 * @property {string} [ExpirationTime]
 * @property {number} ModifyIndex
 */

/** @param {Token} t @returns {string} */
export const tokenName = t => t.Description || "Token " + t.AccessorID.slice(0, 8);

/**
 * Names what a token has besides its policies.
 * @param {Token} t @returns {string[]}
 */
const otherGrants = t => [
	...(t.Roles ?? []).map(r => "role " + r.Name),
	...(t.ServiceIdentities ?? []).map(s => "service " + s.ServiceName),
	...(t.NodeIdentities ?? []).map(n => "node " + n.NodeName),
	...(t.TemplatedPolicies ?? []).map(p => p.TemplateName),
];

/** @param {Token} t @returns {HTMLElement[]} */
const policyLinks = t => (t.Policies ?? []).map(p => el("a", { class: "tag", href: hash("policies", p.ID) }, p.Name));

/** @param {{ SecretID: string }} token */
function showSecret(token) {
	const secret = input("new-secret", { readonly: true, class: "mono", value: token.SecretID });

	infoDialog("Token created", field("Secret ID", secret, "Copy the secret and store it safely. The UI does not show it again."));
	secret.select();
}

/** @param {View} v @param {Token | null} token null creates one. */
async function editToken(v, token) {
	/** @type {Link[]} */
	let policies;

	try {
		policies = await get(path("acl", "policies"), { params: LOCAL });
	} catch (error) {
		return infoDialog("Cannot list the policies", failure(error));
	}
	if (v.signal.aborted)
		return;
	const description = input("description", { value: token?.Description }), ttl = input("ttl", { placeholder: "24h" });
	const boxes = policies.sort((a, b) => compare(a.Name, b.Name)).map(p =>
		input("policy-" + p.ID, { type: "checkbox", value: p.ID, checked: token?.Policies?.some(l => l.ID === p.ID) }));

	actionDialog({
		title: token === null ? "New token" : "Edit token",
		body: [field("Description", description),
			el("fieldset", {}, el("legend", {}, "Policies"),
				el("div", {}, boxes.map((box, i) => el("label", {}, box, policies[i].Name)))),
			token === null ? field("Expires after", ttl, "Optional. Without it, the token does not expire.") : null],
		label: token === null ? "Create" : "Save",
		async run() {
			const changes = { Description: description.value, Policies: boxes.filter(b => b.checked).map(b => ({ ID: b.value })) };

			if (token === null) {
				showSecret(await send("PUT", path("acl", "token"),
					{ body: JSON.stringify({ ...changes, ExpirationTTL: ttl.value.trim() || undefined }) }));
				return "Created the token.";
			}
			const where = path("acl", "token", token.AccessorID);

			await send("PUT", where, { body: JSON.stringify({ ...await readUnchanged(where, token.ModifyIndex), ...changes, SecretID: undefined }) });
			return "Saved the token.";
		},
	});
}

/** @param {Token} token */
function deleteToken(token) {
	actionDialog({
		title: "Delete this token?",
		body: el("p", {}, "Every agent, program and user with the token ", code(tokenName(token)), " loses access. You cannot undo this."),
		label: "Delete",
		danger: true,
		async run() {
			await send("DELETE", path("acl", "token", token.AccessorID), { params: LOCAL });
			location.hash = "#/tokens";
			return "Deleted the token.";
		},
	});
}

/**
 * The token is taken from the list, because the API reports a missing token as a denial.
 * @param {View} v @param {string} accessor
 */
async function oneToken(v, accessor) {
	/** @type {[string, string][]} */
	const parents = [["Tokens", "#/tokens"]];
	const top = el("div", {}, heading({ title: "Token", parents })), about = el("div", {}, loading());
	const explain = explainForm(accessor);
	let shown = "";

	v.main.append(top);
	if (!await aclsEnabled(v))
		return;
	explain.hidden = true;
	v.main.append(about, explain);
	watch(path("acl", "tokens"), (/** @type {Token[]} */ all) => {
		const t = all.find(t => t.AccessorID === accessor);

		if (shown === JSON.stringify(t))
			return;
		shown = JSON.stringify(t);
		explain.hidden = t === undefined;
		put(explain.querySelector("#verdict"));
		put(top, heading(t === undefined ? { title: "Token", parents } : { title: tokenName(t), parents, actions: [
			accessor === ANONYMOUS ? null : button("Delete", () => deleteToken(t), "danger"),
			t.Legacy ? null : button("Edit", () => editToken(v, t), "primary")] }));
		put(about, t === undefined ? emptyState("Token not found", "No token has the accessor ID ", code(accessor), ".") : facts([
			["Accessor ID", code(t.AccessorID)], ["Scope", t.Local ? "This datacenter" : "Global"],
			["Created", time(t.CreateTime)], ["Expires", t.ExpirationTime ? time(t.ExpirationTime) : "Never"],
			["Auth method", t.AuthMethod], ["Policies", t.Policies?.length ? policyLinks(t) : "None"],
			["Roles and identities", tags(otherGrants(t))]]));
	}, { ...v, params: LOCAL });
}

/** @param {View} v */
export async function tokens(v) {
	if (v.rest.length > 0)
		return oneToken(v, v.rest.join("/"));
	const create = button("New token", () => editToken(v, null), "primary");

	create.hidden = true;
	v.main.append(heading({ title: "Tokens", summary: "A token identifies a client, and has the permissions of its policies.", actions: create }));
	if (!await aclsEnabled(v))
		return;
	const rows = filteredList(v, {
		noun: "token",
		key: (/** @type {Token} */ t) => t.AccessorID,
		matches: t => [t.Description, t.AccessorID, ...(t.Policies ?? []).map(p => p.Name), ...otherGrants(t)].join(" "),
		none: "Select New token to create one.",
		columns: [
			{ name: "Token", cell: t => el("a", { href: hash("tokens", t.AccessorID) }, tokenName(t)) },
			{ name: "Accessor ID", cell: t => code(t.AccessorID.slice(0, 8)) },
			{ name: "Permissions", wide: true, cell: t => [policyLinks(t), tags(otherGrants(t))] },
			{ name: "Expires", cell: t => t.ExpirationTime ? time(t.ExpirationTime) : el("span", { class: "dim" }, "Never") },
		],
	});

	watch(path("acl", "tokens"), (/** @type {Token[]} */ all) => {
		create.hidden = false;
		rows.set(all.sort((a, b) => compare(tokenName(a), tokenName(b))));
	}, { ...v, params: LOCAL });
}
