/*
 * ACL policies and their rules.
 */
import { aclsEnabled, LOCAL, readUnchanged } from "./acl.js";
import { get, path, request, send, watch } from "./api.js";
import { actionDialog, infoDialog } from "./dialog.js";
import { compare, el, hash, put, tags } from "./dom.js";
import { tokenName } from "./tokens.js";
import { button, code, emptyState, facts, field, filteredList, heading, input, loading, notice, textarea } from "./widgets.js";

const BUILT_IN = /^00000000-0000-0000-0000-00000000000[12]$/;

/** @typedef {import("./widgets.js").View} View */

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
	const description = input("description", { value: policy?.Description }), rules = textarea("rules", policy?.Rules);

	rules.placeholder = "key_prefix \"app/\" {\n  policy = \"read\"\n}";
	actionDialog({
		title: policy === null ? "New policy" : "Edit policy",
		body: [field("Name", name), field("Description", description),
			field("Rules", rules, "HCL or JSON." + (policy === null ? "" : " A change applies to every token with this policy."))],
		label: policy === null ? "Create" : "Save",
		async run() {
			const where = policy === null ? path("acl", "policy") : path("acl", "policy", policy.ID);
			const current = policy === null ? {} : await readUnchanged(where, policy.ModifyIndex);
			const response = await request("PUT", where,
				{ body: JSON.stringify({ ...current, Name: name.value, Description: description.value, Rules: rules.value }) });
			const warning = response.headers.get("X-Disco-Warning");

			if (warning !== null)
				infoDialog("The policy was saved with a warning", notice("warn", warning));
			return (policy === null ? "Created " : "Saved ") + name.value + ".";
		},
	});
}

/** @param {Policy} policy */
function deletePolicy(policy) {
	actionDialog({
		title: "Delete this policy?",
		body: el("p", {}, "Every token and role with the policy ", code(policy.Name), " loses its rules. You cannot undo this."),
		label: "Delete",
		danger: true,
		async run() {
			await send("DELETE", path("acl", "policy", policy.ID));
			location.hash = "#/policies";
			return "Deleted " + policy.Name + ".";
		},
	});
}

/**
 * The view watches the list, because the API reports a missing policy as a denial.
 * @param {View} v @param {string} id
 */
async function onePolicy(v, id) {
	/** @type {[string, string][]} */
	const parents = [["Policies", "#/policies"]];
	const top = el("div", {}, heading({ title: "Policy", parents })), about = el("div", {}, loading());
	/** @type {number | undefined} */
	let latest = 0;

	/** @param {Policy} p @param {import("./tokens.js").Token[]} users */
	function draw(p, users) {
		put(top, heading({ title: p.Name, parents, summary: p.Description, actions: BUILT_IN.test(p.ID) ? null :
			[button("Delete", () => deletePolicy(p), "danger"), button("Edit", () => editPolicy(p), "primary")] }));
		put(about, facts([["ID", code(p.ID)], ["Datacenters", p.Datacenters?.length ? tags(p.Datacenters) : "All"],
			["Linked tokens", users.length === 0 ? "None" :
				users.map(t => el("a", { class: "tag", href: hash("tokens", t.AccessorID) }, tokenName(t)))]]),
		el("h2", {}, "Rules"), el("pre", { class: "rules" }, p.Rules?.trim() || "This policy has no rules."));
	}

	v.main.append(top);
	if (!await aclsEnabled(v))
		return;
	v.main.append(about);
	watch(path("acl", "policies"), async (/** @type {Policy[]} */ all) => {
		const index = all.find(p => p.ID === id)?.ModifyIndex;

		if (index === latest)
			return;
		latest = index;
		if (index === undefined) {
			put(top, heading({ title: "Policy", parents }));
			return put(about, emptyState("Policy not found", "No policy has the ID ", code(id), "."));
		}
		try {
			const [policy, users] = await Promise.all([get(path("acl", "policy", id), { params: LOCAL }),
				get(path("acl", "tokens"), { params: { ...LOCAL, policy: id } })]);

			if (index === latest)
				draw(policy, users);
		} catch (error) {
			if (index === latest)
				put(about, notice("bad", "Could not load the policy: " + /** @type {Error} */ (error).message));
		}
	}, { ...v, params: LOCAL });
}

/** @param {View} v */
export async function policies(v) {
	if (v.rest.length > 0)
		return onePolicy(v, v.rest.join("/"));
	const create = button("New policy", () => editPolicy(null), "primary");

	create.hidden = true;
	v.main.append(heading({ title: "Policies", summary: "A policy is a named set of rules that grant or deny permissions.", actions: create }));
	if (!await aclsEnabled(v))
		return;
	const rows = filteredList(v, {
		noun: "policy",
		plural: "policies",
		key: (/** @type {Policy} */ p) => p.ID,
		matches: p => [p.Name, p.Description, p.ID].join(" "),
		none: "Select New policy to create one.",
		columns: [
			{ name: "Policy", cell: p => el("a", { href: hash("policies", p.ID) }, p.Name) },
			{ name: "Description", wide: true, cell: p => p.Description },
			{ name: "Datacenters", cell: p => p.Datacenters?.length ? tags(p.Datacenters) : el("span", { class: "dim" }, "All") },
		],
	});

	watch(path("acl", "policies"), (/** @type {Policy[]} */ all) => {
		create.hidden = false;
		rows.set(all.sort((a, b) => compare(a.Name, b.Name)));
	}, { ...v, params: LOCAL });
}
