/*
 * The history of a key: its versions, what each of them changed, and rollback.
 */
import { get, path, watch } from "./api.js";
import { author } from "./author.js";
import { actionDialog, infoDialog, failure } from "./dialog.js";
import { showDiff } from "./diff.js";
import { el, put, time, visible } from "./dom.js";
import { holds, readKey, writeRefusal } from "./editor.js";
import { guard } from "./permissions.js";
import { bytesOf, decodeValue } from "./value.js";
import { button, code, emptyState, loading, notice } from "./widgets.js";

const POLL_MS = 3000;
const EXPANDED = 5;		/* versions whose changes are shown at first */

/**
 * @typedef {object} Version
 * @property {number} ModifyIndex
 * @property {string | null} Value
 * @property {string} Flags
 * @property {boolean} Deleted
 * @property {string} [Time]
 * @property {string} [Author]
 * @property {string} [AuthorDetail]
 * @property {boolean} Current
 */

/**
 * @param {{ Value: string | null, Flags: string } | null | undefined} from
 * @param {Version} to
 * @returns {import("./widgets.js").Content}
 */
function changes(from, to) {
	const [before, after] = [decodeValue(from?.Value), decodeValue(to.Value)];
	const note = (/** @type {string} */ text) => el("p", { class: "dim" }, text);

	return [
		showDiff(before.text, after.text),
		[before.format, after.format].includes("base64") ? note("Binary values are shown as Base64.") : null,
		from?.Value && to.Value && (before.format === "crlf") !== (after.format === "crlf") ? note("The line endings differ.") : null,
		!to.Deleted && to.Flags !== (from?.Flags ?? "0") ? note("Flags: " + (from?.Flags ?? 0) + " → " + to.Flags) : null,
	];
}

/** @param {AbortSignal} left @param {string} key @param {Version} version @param {() => Promise<void>} refresh */
async function rollBack(left, key, version, refresh) {
	let current;

	try {
		current = (await get(path("kv", key)))?.[0] ?? null;
	} catch (error) {
		return infoDialog("Cannot roll back", failure(error));
	}
	if (left.aborted)
		return;
	if (writeRefusal(current) !== null)
		return infoDialog("Cannot roll back", writeRefusal(current));
	const params = { index: version.ModifyIndex, cas: current?.ModifyIndex ?? 0 };

	actionDialog({
		title: "Roll back to version " + version.ModifyIndex + "?",
		body: [el("p", {}, "This makes the following changes to ", code(visible(key)), ":"), changes(current, version),
			current?.TTL ? notice("warn", "The key loses its TTL of " + current.TTL + ", and no longer expires.") : null],
		label: "Roll back",
		danger: true,
		async run(commit) {
			await commit("PUT", path("disco", "kv", "rollback", key), {
				params,
				conflict: () => "Not rolled back: another client has changed this key. Select Cancel to see the new version.",
				async applied(read) {
					const entry = await readKey(read, key);

					return holds(entry, bytesOf(version.Value ?? "")) && entry?.Flags === version.Flags && entry.ModifyIndex !== params.cas;
				},
			});
			await refresh();
			return "Rolled back " + visible(key) + ".";
		},
	});
}

/** @param {string} key @param {() => Promise<void>} refresh */
function purge(key, refresh) {
	actionDialog({
		title: "Purge the history of this key?",
		body: el("p", {}, "This permanently deletes the previous versions of ", code(visible(key)), ". The current value stays."),
		label: "Purge history",
		danger: true,
		async run(commit) {
			const where = path("disco", "kv", "history", key);

			await commit("DELETE", where, { applied: async read => (await read(where) ?? []).every((/** @type {Version} */ v) => v.Current) });
			await refresh();
			return "The history of " + visible(key) + " is purged.";
		},
	});
}

/** @param {import("./widgets.js").View} v @param {string} key */
export function keyHistory(v, key) {
	const place = el("div", {}, loading());

	/** @param {Version} version @param {number} i @param {Version[]} all */
	function card(version, i, all) {
		const previous = all[i + 1], written = Date.parse(version.Time ?? "");
		const details = el("details", { open: i < EXPANDED }, el("summary", {}, previous ? "Changes" : "Value"));

		details.addEventListener("toggle", () => details.append(el("div", {},
			changes(previous?.Deleted ? null : previous, version))), { once: true });
		return el("li", { class: "card" },
			el("div", { class: "heading" },
				el("div", {},
					el("h2", {}, "Version " + version.ModifyIndex, " ",
						version.Deleted ? el("span", { class: "tag" }, "deleted") :
							version.Current ? el("span", { class: "tag" }, "current") : null),
					el("p", { class: "dim" }, written > 0 ? time(written) : "Time unknown", version.Author ? [" by ", author(version.AuthorDetail || version.Author)] : "")),
				version.Current || version.Deleted ? null : guard(button("Roll back", () => rollBack(v.signal, key, version, refresh)), ["key", key])),
			details);
	}

	v.main.append(place);
	const refresh = watch(path("disco", "kv", "history", key), (/** @type {Version[] | null} */ versions) => put(place,
		versions === null ?
			emptyState("No history", "The servers keep previous versions only below a prefix that has a retention rule. To add a rule, run ",
				code("discoctl kv retention set PREFIX"), ".") :
			[el("ol", { class: "cards" }, versions.map(card)),
				el("div", { class: "buttons" }, guard(button("Purge history", () => purge(key, refresh), "danger"), ["key", key]))]),
	{ ...v, every: POLL_MS });
}
