/*
 * ACL tokens.  A secret is shown once, when its token is created.
 */
import { aclList, aclPage, aclWrite, deleteButton, descriptionField, editButton, explainForm, identities, linkChoice, links, store } from "./acl.js";
import { actionDialog, infoDialog } from "./dialog.js";
import { el, tags, time } from "./dom.js";
import { code, facts, field, input } from "./widgets.js";

const ANONYMOUS = "00000000-0000-0000-0000-000000000002";

/** @typedef {import("./widgets.js").View} View */
/** @typedef {import("./acl.js").Grants & TokenFields} Token */

/**
 * @typedef {object} TokenFields
 * @property {string} AccessorID
 * @property {string} Description
 * @property {import("./acl.js").Link[]} [Roles]
 * @property {boolean} Local
 * @property {boolean} [Legacy]
 * @property {string} [AuthMethod]
 * @property {string} CreateTime
 * @property {string} [ExpirationTime]
 * @property {number} ModifyIndex
 */

/** @param {Token} t @returns {string} */
const tokenName = t => t.Description || "Token " + t.AccessorID.slice(0, 8);

/** @type {import("./acl.js").Kind} */
const KIND = { noun: "token", plural: "tokens", id: t => t.AccessorID, name: tokenName, linksTo: ["policies", "roles"],
	summary: "A token identifies a client, and has the permissions of its policies and roles." };

/** @param {Token[]} all @returns {import("./widgets.js").Content} */
export const linkedTokens = all => all.length === 0 ? "None" : links("tokens", all.map(t => ({ ID: t.AccessorID, Name: tokenName(t) })));

/** @returns {string} crypto.randomUUID() exists only with HTTPS or on localhost. */
const randomUUID = () => Array.from(crypto.getRandomValues(new Uint8Array(16)), b => b.toString(16).padStart(2, "0")).join("")
	.replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");

/** @param {{ SecretID: string }} token */
function showSecret(token) {
	const secret = input("new-secret", { readonly: true, class: "mono", value: token.SecretID });

	infoDialog("Token created", field("Secret ID", secret, "Copy the secret and store it safely. The UI does not show it again."));
	secret.select();
}

/** @param {View} v @param {Token | null} token null creates one. */
async function editToken(v, token) {
	const policies = await linkChoice(v, "policy", token?.Policies), roles = policies && await linkChoice(v, "role", token?.Roles);

	if (policies === null || roles === null)
		return;
	const description = descriptionField(token?.Description), ttl = input("ttl", { placeholder: "24h" }), AccessorID = randomUUID();

	actionDialog({
		title: token === null ? "New token" : "Edit token",
		body: [description.element, policies.element, roles.element,
			token === null ? field("Expires after", ttl, "Optional. Without it, the token does not expire.") : null],
		label: token === null ? "Create" : "Save",
		need: aclWrite,
		async run(commit) {
			const { stored } = await store(commit, KIND, token, { Description: description.value(), Policies: policies.chosen(), Roles: roles.chosen(),
				...token === null && { AccessorID, ExpirationTTL: ttl.value.trim() || undefined } });

			if (token !== null)
				return "Saved the token.";
			showSecret(stored);
			return "Created the token.";
		},
	});
}

/** @param {View} v @param {Token} t @param {AbortSignal} signal */
const describe = async (v, t, signal) => ({
	actions: [t.AccessorID === ANONYMOUS ? null :
		deleteButton(KIND, t.AccessorID, "Every agent, program and user with the token ", code(tokenName(t)), " loses access."),
	t.Legacy ? null : editButton("Edit", () => editToken(v, t))],
	content: [facts([["Accessor ID", code(t.AccessorID)], ["Scope", t.Local ? "This datacenter" : "Global"],
		["Created", time(t.CreateTime)], ["Expires", t.ExpirationTime ? time(t.ExpirationTime) : "Never"],
		["Auth method", t.AuthMethod], ["Policies", t.Policies?.length ? links("policies", t.Policies) : "None"],
		["Roles", links("roles", t.Roles)], ["Identities", tags(identities(t))]]), explainForm(signal, t.AccessorID)],
});

/** @param {View} v */
export function tokens(v) {
	if (v.rest.length > 0)
		return aclPage(v, KIND, (/** @type {Token} */ t, read, signal) => describe(v, t, signal));
	return aclList(v, KIND, () => editToken(v, null), (/** @type {Token} */ t) => [t.Description, t.AccessorID,
		...(t.Policies ?? []).map(p => p.Name), ...(t.Roles ?? []).map(r => "role " + r.Name), ...identities(t)].join(" "), [
		{ name: "Accessor ID", cell: t => code(t.AccessorID.slice(0, 8)) },
		{ name: "Permissions", wide: true, cell: t => [links("policies", t.Policies), links("roles", t.Roles, "role "), tags(identities(t))] },
		{ name: "Expires", cell: t => t.ExpirationTime ? time(t.ExpirationTime) : el("span", { class: "dim" }, "Never") },
	]);
}
