/*
 * Intentions, which allow or deny connections between services.
 *
 * A write by names removes the IDs from all intentions of a destination, which
 * breaks tools that manage them by ID.  So the UI writes by ID where it can.
 */
import { get, path, send, watch } from "./api.js";
import { actionDialog, failure } from "./dialog.js";
import { el, put, state } from "./dom.js";
import { guard } from "./permissions.js";
import { button, code, field, filteredList, heading, input, notice, select } from "./widgets.js";

const ROUTE = path("connect", "intentions");

/**
 * @typedef {object} Intention
 * @property {string} [ID]
 * @property {string} SourceName
 * @property {string} DestinationName
 * @property {string} [Action] Missing if it has HTTP permissions instead.
 * @property {string} [Description]
 * @property {string} [Hash]
 */

/** @param {string} name @returns {string} */
const shown = name => name === "*" ? "All services (*)" : name;

/** @param {Intention} x @returns {string} */
const keyOf = x => JSON.stringify([x.SourceName, x.DestinationName]);

/** @param {string} source @param {string} destination */
const byNames = (source, destination) => ({ source: "default/" + source, destination: "default/" + destination });

/** @param {"PUT" | "DELETE"} method @param {Intention} x */
function write(method, x) {
	const body = method === "PUT" ? JSON.stringify(x) : undefined;

	return x.ID ? send(method, ROUTE + "/" + encodeURIComponent(x.ID), { body }) :
		send(method, ROUTE + "/exact", { params: byNames(x.SourceName, x.DestinationName), body });
}

/** @param {Intention} x @param {Intention | null} old What the edit began with. */
async function save(x, old) {
	/** @type {Intention[]} */
	const siblings = (await get(ROUTE)).filter((/** @type {Intention} */ s) => s.DestinationName === x.DestinationName);
	const current = siblings.find(s => s.SourceName === x.SourceName);

	if (old === null && current !== undefined)
		throw new Error("An intention between these services already exists. Edit that one instead.");
	if (old !== null && (current === undefined || current.Action !== old.Action || current.Description !== old.Description))
		throw new Error("Not saved: another client changed this intention while you were editing it.");
	if (old === null && siblings.every(s => s.ID))
		await send("POST", ROUTE, { body: JSON.stringify({ ...x, SourceType: "consul" }) });
	else
		await write("PUT", { ...current, ...x, Hash: undefined });
}

/** @param {Intention | null} old null creates one. */
function editIntention(old) {
	const source = input("source", { required: true, value: old?.SourceName, disabled: old !== null });
	const destination = input("destination", { required: true, value: old?.DestinationName, disabled: old !== null });
	const action = select("action", ["allow", "deny"], old?.Action), description = input("description", { value: old?.Description });

	actionDialog({
		title: old === null ? "New intention" : "Edit intention",
		body: [field("Source service", source, "The service that connects, or * for all services."),
			field("Destination service", destination), field("Action", action), field("Description", description)],
		label: old === null ? "Create" : "Save",
		need: () => ["intention", destination.value.trim()],
		async run() {
			await save({ SourceName: old?.SourceName ?? source.value.trim(), DestinationName: old?.DestinationName ?? destination.value.trim(),
				Action: action.value, Description: description.value }, old);
			return old === null ? "Created the intention." : "Saved the intention.";
		},
	});
}

/** @param {Intention} x */
function deleteIntention(x) {
	actionDialog({
		title: "Delete this intention?",
		body: el("p", {}, "Connections from ", code(x.SourceName), " to ", code(x.DestinationName),
			" will then follow a less specific intention, or the default policy."),
		label: "Delete",
		danger: true,
		async run() {
			await write("DELETE", x);
			return "Deleted the intention.";
		},
	});
}

/** @returns {HTMLElement} */
function checkForm() {
	const source = input("check-source", { required: true }), destination = input("check-destination", { required: true });
	const result = el("div", { id: "verdict", role: "status" });

	/** @param {Event} e */
	async function onsubmit(e) {
		const [from, to] = [source.value.trim(), destination.value.trim()];

		e.preventDefault();
		put(result, await get(ROUTE + "/check", { params: byNames(from, to) }).then(({ Allowed }) =>
			notice(Allowed ? "ok" : "bad", el("strong", {}, Allowed ? "Allowed" : "Denied"), ": connections from ", code(from), " to ", code(to)),
		failure));
	}

	return el("section", {}, el("h2", {}, "Test a connection"),
		el("form", { class: "toolbar", onsubmit }, field("From", source), field("To", destination), el("button", {}, "Test")), result);
}

/** @param {import("./widgets.js").View} v */
export function intentions(v) {
	v.main.append(heading({ title: "Intentions", summary: "Intentions allow or deny connections in the service mesh. The first match decides.",
		actions: guard(button("New intention", () => editIntention(null), "primary"), ["intention", "", "write-any"]) }));
	const rows = filteredList(v, {
		noun: "intention",
		key: keyOf,
		matches: x => [x.SourceName, x.DestinationName, x.Action, x.Description].join(" "),
		none: "Without an intention, the default policy decides which services can connect.",
		columns: [
			{ name: "Source", cell: x => shown(x.SourceName) },
			{ name: "Destination", cell: x => shown(x.DestinationName) },
			{ name: "Action", cell: x => x.Action ? state(x.Action) : el("span", { class: "tag" }, "HTTP rules") },
			{ name: "Description", wide: true, cell: x => x.Description },
			{ name: "", cell: x => [...x.Action ? [button("Edit", () => editIntention(x))] : [], button("Delete", () => deleteIntention(x), "danger")]
				.map(b => guard(b, ["intention", x.DestinationName])) },
		],
	});

	v.main.append(checkForm());
	watch(ROUTE, rows.set, v);
}
