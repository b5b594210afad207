/*
 * Intentions, which allow or deny connections between services.
 *
 * A write by names removes the IDs from all intentions of a destination, which
 * breaks tools that manage them by ID.  So the UI writes by ID where it can.
 */
import { descriptionField, verdict, verdictForm } from "./acl.js";
import { chosen, get, path, watch } from "./api.js";
import { actionDialog } from "./dialog.js";
import { el, state } from "./dom.js";
import { allows, sourceOrigin } from "./mesh.js";
import { guard } from "./permissions.js";
import { button, code, field, filteredList, heading, input, select } from "./widgets.js";

const ROUTE = path("connect", "intentions");

/**
 * @typedef {object} Intention
 * @property {string} [ID]
 * @property {string} SourceName
 * @property {string} [SourcePeer]
 * @property {string} [SourceSamenessGroup]
 * @property {string} DestinationName
 * @property {string} [Action] Missing if it has HTTP permissions instead.
 * @property {object} [JWT] The rules of the destination's entry.
 * @property {string} [Description]
 * @property {string} [Hash]
 */

/** @typedef {import("./write.js").Commit} Commit */

/**
 * Returns the service that a field names.  Like discoctl, it drops the only namespace from "default/web".
 * @param {HTMLInputElement} control @returns {string}
 */
const nameIn = control => control.value.trim().replace(/^default\//, "");

/** @param {string} name @returns {string} */
const shown = name => name === "*" ? "All services (*)" : name;

/** @param {Intention} x @returns {string} */
const keyOf = x => JSON.stringify([x.SourceName, sourceOrigin(x), x.DestinationName]);

/** @param {string} source @param {string} destination */
const byNames = (source, destination) => ({ source: "default/" + source, destination: "default/" + destination });

/**
 * Returns the test of whether a write has stored this intention, or has deleted it.
 * @param {Intention} x @param {boolean} deleted @returns {import("./write.js").Change["applied"]}
 */
const isStored = (x, deleted) => async read => {
	/** @type {Intention | undefined} */
	const found = (await read(ROUTE)).find((/** @type {Intention} */ s) => keyOf(s) === keyOf(x));

	return deleted ? found === undefined : found?.Action === x.Action && (found?.Description ?? "") === x.Description;
};

/** @param {Commit} commit @param {"PUT" | "DELETE"} method @param {Intention} x */
function write(commit, method, x) {
	const change = { body: method === "PUT" ? JSON.stringify(x) : undefined, applied: isStored(x, method === "DELETE") };

	return x.ID ? commit(method, ROUTE + "/" + encodeURIComponent(x.ID), change) :
		commit(method, ROUTE + "/exact", { ...change, params: byNames(x.SourceName, x.DestinationName) });
}

/** @param {Commit} commit @param {Intention} x @param {Intention | null} old What the edit began with. */
async function save(commit, x, old) {
	/** @type {Intention[]} */
	const siblings = (await get(ROUTE)).filter((/** @type {Intention} */ s) => s.DestinationName === x.DestinationName);
	const current = siblings.find(s => keyOf(s) === keyOf(x));

	if (old === null && current !== undefined)
		throw new Error("An intention between these services already exists. Edit that one instead.");
	if (old !== null && (current === undefined || current.Action !== old.Action || current.Description !== old.Description))
		throw new Error("Not saved: another client changed this intention while you were editing it.");
	if (old === null && siblings.every(s => s.ID))
		await commit("POST", ROUTE, { body: JSON.stringify({ ...x, SourceType: "consul" }), applied: isStored(x, false) });
	else
		await write(commit, "PUT", { ...current, ...x, Hash: undefined, JWT: undefined });
}

/**
 * Returns true if only its entry can address the intention.  The route by names rejects a source
 * with a slash, and takes that of a peer or a sameness group for the local service of that name.
 * @param {Intention} x @returns {boolean}
 */
const needsEntry = x => sourceOrigin(x) !== "" || (!x.ID && x.SourceName.includes("/"));

/**
 * Deletes the intention from the configuration entry of its destination.
 * @param {Commit} commit @param {Intention} x
 */
async function deleteFromEntry(commit, x) {
	const where = path("config", "service-intentions", x.DestinationName), dc = chosen();
	/** @type {{ ModifyIndex: number, Sources: { Name: string, Peer?: string, SamenessGroup?: string }[] } | null} */
	const entry = await get(where);
	const Sources = entry?.Sources.filter(s => s.Name !== x.SourceName ||
		sourceOrigin({ SourcePeer: s.Peer, SourceSamenessGroup: s.SamenessGroup }) !== sourceOrigin(x)) ?? [];

	if (entry === null || Sources.length === entry.Sources.length)
		return;
	const change = { params: { dc, cas: entry.ModifyIndex }, applied: isStored(x, true),
		conflict: () => "Not deleted: another client has changed the intentions of this destination. Try again." };

	await (Sources.length === 0 ? commit("DELETE", where, change) :
		commit("PUT", path("config"), { ...change, body: JSON.stringify({ ...entry, Sources }) }));
}

/** @param {Intention | null} old null creates one. @param {() => Promise<void>} refresh */
function editIntention(old, refresh) {
	const source = input("source", { required: true, value: old?.SourceName, disabled: old !== null });
	const destination = input("destination", { required: true, value: old?.DestinationName, disabled: old !== null });
	const action = select("action", ["allow", "deny"], old?.Action), description = descriptionField(old?.Description);

	actionDialog({
		title: old === null ? "New intention" : "Edit intention",
		body: [field("Source service", source, "The service that connects, or * for all services."),
			field("Destination service", destination), field("Action", action), description.element],
		label: old === null ? "Create" : "Save",
		need: () => ["intention", old?.DestinationName ?? nameIn(destination)],
		async run(commit) {
			await save(commit, { SourceName: old?.SourceName ?? nameIn(source), DestinationName: old?.DestinationName ?? nameIn(destination),
				Action: action.value, Description: description.value() }, old);
			await refresh();
			return old === null ? "Created the intention." : "Saved the intention.";
		},
	});
}

/** @param {Intention} x @param {() => Promise<void>} refresh */
function deleteIntention(x, refresh) {
	actionDialog({
		title: "Delete this intention?",
		body: sourceOrigin(x) ? el("p", {}, "This deletes the intention for ", code(x.SourceName), " of the " + sourceOrigin(x) +
			". Connections from this cluster are not affected.") :
			el("p", {}, "Connections from ", code(x.SourceName), " to ", code(x.DestinationName),
				" will then follow a less specific intention, or the default policy."),
		label: "Delete",
		danger: true,
		async run(commit) {
			await (needsEntry(x) ? deleteFromEntry(commit, x) : write(commit, "DELETE", x));
			await refresh();
			return "Deleted the intention.";
		},
	});
}

/** @param {AbortSignal} signal @returns {ReturnType<typeof verdictForm>} */
function checkForm(signal) {
	const source = input("check-source", { required: true }), destination = input("check-destination", { required: true });

	return verdictForm(signal, [field("From", source), field("To", destination), el("button", {}, "Test")], () => {
		const [from, to] = [nameIn(source), nameIn(destination)];

		return { where: ROUTE + "/check", params: byNames(from, to),
			describe: ({ Allowed }) => verdict(Allowed, "connections from ", code(from), " to ", code(to)) };
	});
}

/**
 * Returns what the intention does, and why if its action says otherwise.
 * @param {Intention} x @returns {[effect: string, reason: string]}
 */
function effectOf(x) {
	if (sourceOrigin(x))
		return ["no effect", "disco supports only sources in this cluster."];
	if (allows(x) || x.Action === "deny")
		return [x.Action ?? "", ""];
	return ["deny", "disco cannot enforce its " + (x.Action ? "JWT" : "HTTP") + " rules."];
}

/** @param {Intention} x @returns {import("./widgets.js").Content} */
function showEffect(x) {
	const [effect, reason] = effectOf(x);

	return [sourceOrigin(x) ? el("span", { class: "tag" }, effect) : state(effect), reason ? el("p", { class: "dim" }, reason) : null];
}

/** @param {import("./widgets.js").View} v */
export function intentions(v) {
	v.main.append(heading({ title: "Intentions", summary: "Intentions allow or deny connections in the service mesh. The first match decides.",
		actions: guard(button("New intention", () => editIntention(null, refresh), "primary"), ["intention", "", "write-any"]) }));
	const rows = filteredList(v, {
		noun: "intention",
		key: keyOf,
		matches: x => [x.SourceName, x.DestinationName, effectOf(x)[0], sourceOrigin(x), x.Description].join(" "),
		exact: x => x.SourceName + " " + x.DestinationName,
		none: "Without an intention, the default policy decides which services can connect.",
		columns: [
			{ name: "Source", cell: x => [shown(x.SourceName), sourceOrigin(x) ? el("p", { class: "dim" }, "of the " + sourceOrigin(x)) : null] },
			{ name: "Destination", cell: x => shown(x.DestinationName) },
			{ name: "Action", cell: showEffect },
			{ name: "Description", wide: true, cell: x => x.Description },
			{ name: "", cell: x => [...x.Action && !sourceOrigin(x) ? [button("Edit", () => editIntention(x, refresh))] : [],
				button("Delete", () => deleteIntention(x, refresh), "danger")].map(b => guard(b, ["intention", x.DestinationName])) },
		],
	});
	const form = checkForm(v.signal);

	v.main.append(el("section", {}, el("h2", {}, "Test a connection"), form.elements));
	const refresh = watch(ROUTE, (all, partial) => {
		rows.set(all, partial);
		form.again();
	}, v);
}
