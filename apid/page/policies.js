/*
 * ACL policies and their rules.
 */
import { aclList, aclPage, aclWrite, deleteButton, descriptionField, editButton, links, store } from "./acl.js";
import { path } from "./api.js";
import { actionDialog, infoDialog } from "./dialog.js";
import { el, tags } from "./dom.js";
import { linkedTokens } from "./tokens.js";
import { code, facts, field, input, notice, textarea } from "./widgets.js";

/** @type {import("./acl.js").Kind} */
const KIND = { noun: "policy", plural: "policies", id: p => p.ID, name: p => p.Name, linksTo: [],
	summary: "A policy is a named set of rules that grant or deny permissions." };
const BUILT_IN = /^00000000-0000-0000-0000-00000000000[12]$/;

/**
 * @typedef {object} Policy
 * @property {string} ID
 * @property {string} Name
 * @property {string} Description
 * @property {string} [Rules] Not in lists.
 * @property {string[] | null} [Datacenters]
 * @property {number} ModifyIndex
 */

/** @param {Policy | null} policy null creates one. */
function editPolicy(policy) {
	const name = input("name", { required: true, value: policy?.Name });
	const description = descriptionField(policy?.Description), rules = textarea("rules", policy?.Rules);

	rules.placeholder = "key_prefix \"app/\" {\n  policy = \"read\"\n}";
	actionDialog({
		title: policy === null ? "New policy" : "Edit policy",
		body: [field("Name", name), description.element,
			field("Rules", rules, "HCL or JSON." + (policy === null ? "" : " A change applies to every token with this policy."))],
		label: policy === null ? "Create" : "Save",
		need: aclWrite,
		async run(commit) {
			const { warning } = await store(commit, KIND, policy, { Name: name.value, Description: description.value(), Rules: rules.value });

			if (warning)
				infoDialog("The policy was saved with a warning", notice("warn", warning));
			return (policy === null ? "Created " : "Saved ") + name.value + ".";
		},
	});
}

/**
 * Returns the roles with the policy, and the tokens that have it directly or through one of them.
 * @param {string} id @param {import("./acl.js").Read} read
 */
async function readUsers(id, read) {
	/** @type {import("./acl.js").Link[]} */
	const roles = await read(path("acl", "roles"), { policy: id });
	const tokens = await Promise.all([{ policy: id }, ...roles.map(r => ({ role: r.ID }))].map(link => read(path("acl", "tokens"), link)));

	return { roles, tokens: [...new Map(tokens.flat().map(t => [t.AccessorID, t])).values()] };
}

/** @param {Policy} listed @param {import("./acl.js").Read} read */
async function describe({ ID }, read) {
	const [p, { roles, tokens }] = await Promise.all([read(path("acl", "policy", ID)), readUsers(ID, read)]);

	return {
		summary: p.Description,
		actions: BUILT_IN.test(ID) ? null : [deleteButton(KIND, ID, "Every token and role with the policy ", code(p.Name), " loses its rules."),
			editButton("Edit", () => editPolicy(p))],
		content: [facts([["ID", code(ID)], ["Datacenters", p.Datacenters?.length ? tags(p.Datacenters) : "All"],
			["Linked roles", roles.length === 0 ? "None" : links("roles", roles)],
			[roles.length === 0 ? "Linked tokens" : "Linked tokens, also through roles", linkedTokens(tokens)]]),
			el("h2", {}, "Rules"), el("pre", { class: "rules" }, p.Rules?.trim() || "This policy has no rules.")],
	};
}

/** @param {import("./widgets.js").View} v */
export function policies(v) {
	if (v.rest.length > 0)
		return aclPage(v, KIND, describe);
	return aclList(v, KIND, () => editPolicy(null), (/** @type {Policy} */ p) => [p.Name, p.Description, p.ID].join(" "), [
		{ name: "Description", wide: true, cell: p => p.Description },
		{ name: "Datacenters", cell: p => p.Datacenters?.length ? tags(p.Datacenters) : el("span", { class: "dim" }, "All") },
	]);
}
