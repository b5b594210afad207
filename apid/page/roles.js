/*
 * ACL roles, and what they grant.
 */
import { aclList, aclPage, aclWrite, deleteButton, descriptionField, editButton, identities, linkChoice, links, store } from "./acl.js";
import { path } from "./api.js";
import { actionDialog } from "./dialog.js";
import { el, tags } from "./dom.js";
import { linkedTokens } from "./tokens.js";
import { code, facts, field, input } from "./widgets.js";

/** @type {import("./acl.js").Kind} */
const KIND = { noun: "role", plural: "roles", id: r => r.ID, name: r => r.Name, linksTo: ["policies"],
	summary: "A role is a named set of policies and identities that tokens share." };

/** @typedef {import("./widgets.js").View} View */
/** @typedef {import("./acl.js").Grants & { ID: string, Name: string, Description: string, ModifyIndex: number }} Role */

/** @param {View} v @param {Role | null} role null creates one. */
async function editRole(v, role) {
	const policies = await linkChoice(v, "policy", role?.Policies);
	const name = input("name", { required: true, value: role?.Name }), description = descriptionField(role?.Description);

	if (policies !== null)
		actionDialog({
			title: role === null ? "New role" : "Edit role",
			body: [field("Name", name), description.element, policies.element],
			label: role === null ? "Create" : "Save",
			need: aclWrite,
			async run(commit) {
				await store(commit, KIND, role, { Name: name.value, Description: description.value(), Policies: policies.chosen() });
				return (role === null ? "Created " : "Saved ") + name.value + ".";
			},
		});
}

/** @param {View} v @param {Role} r @param {import("./acl.js").Read} read */
async function describe(v, r, read) {
	const [users, ...policies] = await Promise.all([read(path("acl", "tokens"), { role: r.ID }),
		...(r.Policies ?? []).map(p => read(path("acl", "policy", p.ID)))]);

	return {
		summary: r.Description,
		actions: [deleteButton(KIND, r.ID, "Every token with the role ", code(r.Name), " loses its permissions."), editButton("Edit", () => editRole(v, r))],
		content: [facts([["ID", code(r.ID)], ["Policies", policies.length === 0 ? "None" : links("policies", r.Policies)],
			["Identities", tags(identities(r))], ["Linked tokens", linkedTokens(users)]]),
		policies.map(p => [el("h2", {}, "Rules of " + p.Name, p.Datacenters?.length ? " in " + p.Datacenters.join(", ") : ""),
			el("pre", { class: "rules" }, p.Rules?.trim() || "This policy has no rules.")])],
	};
}

/** @param {View} v */
export function roles(v) {
	if (v.rest.length > 0)
		return aclPage(v, KIND, (/** @type {Role} */ r, read) => describe(v, r, read));
	return aclList(v, KIND, () => editRole(v, null),
		(/** @type {Role} */ r) => [r.Name, r.Description, r.ID, ...(r.Policies ?? []).map(p => p.Name), ...identities(r)].join(" "), [
			{ name: "Description", cell: r => r.Description },
			{ name: "Permissions", wide: true, cell: r => [links("policies", r.Policies), tags(identities(r))] },
		]);
}
