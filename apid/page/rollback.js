/*
 * The rollback of all keys with a prefix, like "discoctl kv rollback -recurse".  The
 * user confirms the plan that the view shows, and the servers apply no other.
 */
import { get, path } from "./api.js";
import { author } from "./author.js";
import { actionDialog, failure } from "./dialog.js";
import { count, el, hash, put, table, time, visible } from "./dom.js";
import { list } from "./list.js";
import { guard } from "./permissions.js";
import { button, code, emptyState, loading, notice } from "./widgets.js";

/**
 * @typedef {{ Key: string, Action: string, Reason: string }} Step
 * @typedef {{ Index: number, Time: string, Author: string, AuthorDetail?: string, Deleted: number, Replaced: number }} Change
 * @typedef {{ ID: string, Version: number, Keys: Step[], Changes: Change[], Warnings: string[],
 *     Refusal: string, Incomplete: boolean }} Plan
 */

/** @type {Record<string, string>} */
const ACTIONS = { restore: "Restore the deleted key", revert: "Replace the current value", skip: "Skip" };

/** @param {string} prefix @returns {string} */
export const rollbackAddress = prefix => hash("kv", prefix) + "?tab=rollback";

/** @param {string} prefix @returns {string} */
const routeOf = prefix => path("disco", "kv", "rollback", prefix);

/** @param {Plan} plan @param {string} action @returns {number} */
const steps = (plan, action) => plan.Keys.filter(k => k.Action === action).length;

/** @param {Plan} plan @returns {number} */
const writes = plan => plan.Keys.length - steps(plan, "skip");

/** @param {Plan} plan @returns {HTMLElement[]} */
const warnings = plan => plan.Warnings.map(w => notice("warn", w));

/**
 * A plan leaves out the keys that are as they were at its version.
 * @param {Plan} plan @param {Plan} later For the same version. @returns {boolean}
 */
function isCarriedOut(plan, later) {
	const changed = new Set(later.Keys.map(k => k.Key));

	return !later.Refusal && plan.Keys.every(k => k.Action === "skip" || !changed.has(k.Key));
}

/** @param {string} prefix @param {Plan} plan @param {() => Promise<void>} reload */
function confirmPlan(prefix, plan, reload) {
	const restored = steps(plan, "restore"), replaced = steps(plan, "revert"), params = { recurse: "", index: plan.Version };
	const effects = [restored > 0 && "restores " + count(restored, "deleted key"), replaced > 0 && "replaces " + count(replaced, "current value")];

	actionDialog({
		title: "Roll back " + count(writes(plan), "key") + "?",
		body: [el("p", {}, "This " + effects.filter(Boolean).join(" and "), prefix === "" ? "" : [" in ", code(visible(prefix))],
			replaced > 0 ? ". The values that it replaces stay in the history." : "."), warnings(plan)],
		label: "Roll back",
		danger: true,
		async run(commit, go) {
			await commit("PUT", routeOf(prefix), {
				params: { ...params, cas: plan.ID },
				conflict: () => "Not rolled back: the plan has changed. Select Cancel to see the new plan.",
				applied: async read => isCarriedOut(plan, await read(routeOf(prefix), params)),
			}).catch(async error => {
				await reload();
				throw error;
			});
			go(hash("kv", prefix));
			return "Rolled back " + count(writes(plan), "key") + (plan.Incomplete ? ", but others may be missing or newer." : ".");
		},
	});
}

/** @param {string} prefix @param {Plan} plan @returns {HTMLElement} */
function changeTable(prefix, plan) {
	/** @type {import("./widgets.js").Column<Change>[]} */
	const columns = [
		{ name: "Time", cell: c => Date.parse(c.Time) > 0 ? time(c.Time) : "Unknown" },
		{ name: "Author", wide: true, cell: c => author(c.AuthorDetail || c.Author) },
		{ name: "Deleted", n: true, cell: c => c.Deleted },
		{ name: "Replaced", n: true, cell: c => c.Replaced },
		{ name: "", cell: c => c.Index - 1 === plan.Version ? el("span", { class: "tag" }, "selected") :
			el("a", { href: rollbackAddress(prefix) + "&index=" + (c.Index - 1) }, "Select") },
	];

	return table("The latest and the largest changes. The plan undoes the selected one and all later ones.", columns, plan.Changes);
}

/** @param {import("./widgets.js").View} v @param {string} prefix */
export function folderRollback(v, prefix) {
	const place = el("div", {}, loading());
	const keys = list([
		{ name: "Key", wide: true, cell: (/** @type {Step} */ k) => visible(k.Key) },
		{ name: "Action", cell: (/** @type {Step} */ k) => (ACTIONS[k.Action] ?? k.Action) + (k.Reason ? ": " + k.Reason : "") },
	], (/** @type {Step} */ k) => k.Key, v.signal);

	/** @param {Plan} plan @returns {import("./widgets.js").Content} */
	function describe(plan) {
		if (plan.Version === 0)
			return emptyState("Nothing to roll back", plan.Warnings.length > 0 ? plan.Warnings.join(" ") :
				["The history has no deleted or replaced value here. It records only keys that have a retention rule. " +
					"To add a rule, run ", code("discoctl kv retention set PREFIX"), "."]);
		return [changeTable(prefix, plan), el("h2", {}, "Plan"), warnings(plan),
			plan.Refusal ? notice("bad", "Cannot roll back: " + plan.Refusal + ".") :
				writes(plan) === 0 ? notice("info", "There is nothing to write for this change.") :
					el("p", {}, guard(button("Roll back " + count(writes(plan), "key"), () => confirmPlan(prefix, plan, load), "primary"),
						["key", plan.Keys.find(k => k.Action !== "skip")?.Key ?? prefix]))];
	}

	async function load() {
		try {
			/** @type {Plan} */
			const plan = await get(routeOf(prefix), { signal: v.signal, params: { recurse: "", index: v.params.get("index") ?? 0 } });

			put(place, describe(plan));
			keys.element.hidden = plan.Keys.length === 0;
			keys.set(count(plan.Keys.length, "key") + " changed after index " + plan.Version, plan.Keys);
		} catch (error) {
			keys.element.hidden = true;
			put(place, failure(error));
			addEventListener("recovered", load, { signal: v.signal, once: true });
		}
	}

	keys.element.hidden = true;
	v.main.append(place, keys.element);
	load();
}
