/*
 * The editor of a key's value.
 *
 * Every write is a check-and-set against the version that the edit began with.  If
 * another client writes first, the editor keeps the user's text and shows both.
 */
import { ApiError, chosen, here, path, send, watch } from "./api.js";
import { actionDialog, failure } from "./dialog.js";
import { showDiff } from "./diff.js";
import { count, el, put } from "./dom.js";
import { lockPanel } from "./lock.js";
import { guard } from "./permissions.js";
import { requireToken } from "./token.js";
import { bytesOf, decodeValue, encodeValue } from "./value.js";
import { button, code, facts, field, loading, notice, textarea } from "./widgets.js";

/**
 * @typedef {object} Entry A key as the API returns it.
 * @property {string | null} Value
 * @property {string} Flags A 64-bit number; see exactFlags() in api.js.
 * @property {string} [Session]
 * @property {string} [TTL]
 * @property {number} ModifyIndex
 */

/**
 * @typedef {object} Edit
 * @property {number} index The ModifyIndex that the edit began with; 0 for a new key.
 * @property {string} flags
 * @property {string} [ttl]
 * @property {import("./value.js").Editable} original
 */

/**
 * Unsaved edits by datacenter and key.  They outlast a visit to another view, but not the
 * token.  A write that ends after a change of token must not add to the new map.
 * @type {Map<string, Edit & { text: string }>}
 */
let tokenDrafts = new Map();

addEventListener("tokenchange", () => { tokenDrafts = new Map(); });
addEventListener("beforeunload", e => {
	if (tokenDrafts.size > 0)
		e.preventDefault();
});

/** @param {Entry | null} entry @returns {Edit} */
const editOf = entry => ({ index: entry?.ModifyIndex ?? 0, flags: entry?.Flags ?? "0", ttl: entry?.TTL, original: decodeValue(entry?.Value) });

/**
 * Returns why the UI does not change this key's value, or null if it does.
 * @param {Entry | null} entry @returns {HTMLElement | null}
 */
export function writeRefusal(entry) {
	if (entry?.Session)
		return notice("warn", "This key is locked by session ", code(entry.Session),
			". You can change its value after the lock is released.");
	return null;
}

/** @param {string} key @param {Entry | null} entry @returns {import("./widgets.js").Content} */
function describe(key, entry) {
	if (entry === null && key.includes("\ufffd"))
		return notice("warn", "This key was not found. Its name may not be valid UTF-8, and the UI cannot open such a key.");
	if (entry === null)
		return notice("info", "This key does not exist.");
	return [facts([["Size", count(bytesOf(entry.Value ?? "").length, "byte")], ["Modify index", entry.ModifyIndex],
		["Flags", entry.Flags], ["TTL", entry.TTL && entry.TTL + ", restarted by each save"]]), writeRefusal(entry)];
}

/**
 * Returns what has happened to the key since the edit began.  A deletion and an expiry look the same.
 * @param {Edit} edit @param {Entry | null} entry @returns {string}
 */
function interference(edit, entry) {
	if (entry === null)
		return edit.ttl ? "expired or was deleted" : "was deleted";
	return (edit.index === 0 ? "was created" : "was changed") + " by another client";
}

/** @param {Entry | null} entry @param {import("./value.js").Editable} value @returns {boolean} */
const holds = (entry, value) => entry !== null && String(bytesOf(entry.Value ?? "")) === String(encodeValue(value));

/** The error of a write that the servers may have applied. */
class UnknownResult extends Error {}

/** @param {unknown} error @returns {never} */
function notSaved(error) {
	if (error instanceof Error && !(error instanceof UnknownResult))
		error.message = "Not saved: " + error.message;
	throw error;
}

const HINTS = {
	text: "",
	crlf: "The lines of this value end in CR LF, and are saved that way.",
	base64: "This value is binary or has mixed line endings, so it is shown and edited as Base64.",
};

/** @param {import("./widgets.js").View} v @param {string} key */
export function keyEditor(v, key) {
	const dc = chosen(), where = path("kv", key), drafts = tokenDrafts;
	/* The agent's datacenter may be chosen by its name, or by default. */
	const id = () => (dc === here.datacenter ? "" : dc) + "\n" + key;
	const area = textarea("value"), valueField = field("Value", area, " ");
	const about = el("div", {}, loading()), conflict = el("div", { id: "conflict" }), result = el("div", { role: "status" });
	const lock = el("div", { id: "lock" }), showLock = lockPanel(v, key, lock);
	const save = el("button", { class: "primary" }, "Save"), unsaved = el("div", { id: "unsaved", role: "status" });
	const discard = button("Discard changes", reset), remove = button("Delete", confirmDelete, "danger");
	const form = el("form", { hidden: true, onsubmit }, unsaved, valueField, el("div", { class: "buttons" }, save, discard, remove));
	/** @type {Entry | null} */
	let stored = null;
	let edit = editOf(null), saving = false;
	/** @type {{ index: number, value: import("./value.js").Editable } | null} A write without a known result. */
	let unconfirmed = null;

	const isDirty = () => area.value !== edit.original.text;

	function keepDraft() {
		if (isDirty()) {
			drafts.set(id(), { ...edit, text: area.value });
		} else {
			drafts.delete(id());
			put(unsaved);
		}
	}

	function drawConflict() {
		const current = editOf(stored);

		if (saving || current.index === edit.index)
			return put(conflict);
		put(conflict, notice("warn",
			el("h2", {}, "This key " + interference(edit, stored) + " while you were editing it"),
			el("p", {}, "Your text is not saved. These are its differences from the current value:"),
			showDiff(current.original.text, area.value),
			writeRefusal(stored) ? null : guard(button(stored === null ? "Create it with my text" : "Overwrite with my text",
				confirmOverwrite, "danger"), ["key", key])));
	}

	function draw() {
		form.hidden = stored === null && key.includes("\ufffd");
		save.dataset.locked = String(writeRefusal(stored) !== null);
		[save, remove].forEach(b => guard(b, ["key", key]));
		area.readOnly = writeRefusal(stored) !== null && !isDirty();
		discard.disabled = !isDirty() && edit.index === editOf(stored).index;
		remove.hidden = stored === null;
		put(valueField.querySelector(".hint"), HINTS[edit.original.format]);
		put(about, describe(key, stored));
		showLock(stored?.Session);
		drawConflict();
	}

	function reset() {
		edit = editOf(stored);
		area.value = edit.original.text;
		unconfirmed = null;
		keepDraft();
		put(result);
		draw();
		area.focus();
	}

	/** @param {Entry[] | null} entries */
	function onChange(entries) {
		const draft = form.hidden ? drafts.get(id()) : undefined;

		if (draft !== undefined) {
			edit = draft;
			area.value = draft.text;
			put(unsaved, notice("warn", "This text is not saved. It was restored from your earlier edit."));
		}
		stored = entries?.[0] ?? null;
		if (unconfirmed !== null && stored?.ModifyIndex !== unconfirmed.index && holds(stored, unconfirmed.value)) {
			edit = { ...editOf(stored), original: unconfirmed.value };
			unconfirmed = null;
			put(result, isDirty() ? [] : notice("ok", "Saved."));
		}
		const current = editOf(stored), { text, format } = current.original;

		if (!isDirty()) {
			edit = current;
			if (area.value !== text)
				area.value = text;
		} else if (stored !== null && format === edit.original.format && (text === edit.original.text || text === area.value))
			edit = current;		/* no value would be lost by saving */
		keepDraft();
		draw();
	}

	/**
	 * Writes the text if the key still has that index, or throws.  The flags and the TTL stay as they are.
	 *
	 * After an error, the key's value decides.  The response may have been lost, and
	 * the browser may have repeated the request, whose check-and-set then fails.
	 * @param {number} index
	 */
	async function write(index) {
		const value = { text: area.value, format: edit.original.format }, body = encodeValue(value), before = edit;
		const { flags, ttl } = stored === null ? edit : editOf(stored);
		const route = ttl ? path("disco", "kv", "expiring", key) : where;
		/* If the watch has reported the write already, the edit is up to date. */
		const markSaved = () => {
			if (edit === before)
				edit = { index, flags, ttl, original: value };
			keepDraft();
		};

		saving = true;
		unconfirmed = null;
		/** @type {boolean | Error} */
		const outcome = await send("PUT", route, { params: { cas: index, flags, ...ttl && { ttl } }, body }).catch(error => error);
		const rejected = outcome instanceof ApiError && outcome.status >= 400 && outcome.status < 500;

		if (outcome === true)
			markSaved();
		else if (!rejected)
			unconfirmed = { index, value };
		await refresh();
		saving = false;
		draw();
		if (rejected)
			throw outcome;
		if (unconfirmed === null)
			return;
		if (outcome instanceof Error)
			throw new UnknownResult("The save was not confirmed, so it may or may not take effect: " + outcome.message);
		throw new Error("this key " + interference({ ...before, index }, stored) + " first.");
	}

	/** @param {Event} e */
	async function onsubmit(e) {
		e.preventDefault();
		if (saving)
			return;
		put(result);
		put(result, await requireToken().then(() => write(edit.index)).catch(notSaved).then(() => notice("ok", "Saved."), failure));
	}

	function confirmOverwrite() {
		const current = editOf(stored);

		actionDialog({
			title: stored === null ? "Create this key again?" : "Overwrite the other client's change?",
			body: showDiff(current.original.text, area.value),
			label: stored === null ? "Create" : "Overwrite",
			danger: stored !== null,
			async run() {
				await write(current.index).catch(notSaved);
				put(result);
				return "Saved " + key + ".";
			},
		});
	}

	function confirmDelete() {
		const cas = editOf(stored).index;

		actionDialog({
			title: "Delete this key?",
			body: el("p", {}, "This deletes ", code(key), ".", stored?.Session ? " The session that holds its lock loses the lock." : ""),
			label: "Delete",
			danger: true,
			async run() {
				if (!await send("DELETE", where, { params: { cas } }))
					throw new Error("Not deleted: another client has changed this key. Select Cancel to see the new value.");
				await refresh();
				reset();
				return "Deleted " + key + ".";
			},
		});
	}

	area.addEventListener("input", () => {
		keepDraft();
		put(result);
		discard.disabled = false;
		drawConflict();
	});
	v.main.append(about, lock, form, result, conflict);
	const refresh = watch(where, onChange, v);
}
