/*
 * What the views of tokens and policies share, and "acl explain".
 */
import { get, here, isHome, known, path } from "./api.js";
import { failure } from "./dialog.js";
import { el, put } from "./dom.js";
import { code, emptyState, field, input, notice, select } from "./widgets.js";

/** The API writes tokens and policies in the agent's datacenter, so they are read there too. */
export const LOCAL = { dc: "" };

const PERMISSIONS = ["key", "service", "node", "intention", "session", "agent", "event", "query", "operator", "keyring", "acl"]
	.flatMap(resource => (resource === "key" ? ["read", "list", "write"] : ["read", "write"]).map(access => resource + ":" + access));

/**
 * Returns true if ACLs are enabled and the user is still in the view.
 * @param {import("./widgets.js").View} v @returns {Promise<boolean>}
 */
export async function aclsEnabled(v) {
	await known;
	if (v.signal.aborted)
		return false;
	if (here.open)
		v.main.append(emptyState("Access control is disabled", "Every client can read and change everything. Run ",
			code("discoctl secure"), " to enable encryption and ACLs."));
	else if (!isHome())
		v.main.append(notice("info", "Tokens and policies are shown for this agent's datacenter."));
	return !here.open;
}

/**
 * Reads a token or a policy again before an update, because the API has no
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
