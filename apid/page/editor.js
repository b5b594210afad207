/*
 * The editor of a key's value.
 *
 * Every write is a check-and-set against the version that the edit began with.  If
 * another client writes first, the editor keeps the user's text and shows both.
 */
import { chosen, path, watch } from "./api.js";
import { actionDialog, reporter } from "./dialog.js";
import { showDiff } from "./diff.js";
import { count, el, keyOf, put, visible } from "./dom.js";
import { canonical, hideDraft } from "./drafts.js";
import { lockPanel } from "./lock.js";
import { guard } from "./permissions.js";
import { requireToken } from "./token.js";
import { bytesOf, decodeValue, encodeValue } from "./value.js";
import { button, code, facts, field, loading, notice, textarea } from "./widgets.js";
import { UnknownResult } from "./write.js";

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
 * Unsaved edits by datacenter and key.  They outlast a visit to another view, and go to drafts.js
 * when the token changes.  The editor of the previous token must not add to the new map.
 * @type {Map<string, Edit & { text: string }>}
 */
let tokenDrafts = new Map();

/** @param {string} dc @param {string} key @returns {string} */
const draftID = (dc, key) => keyOf(canonical(dc), key);

addEventListener("tokenchange", () => {
	for (const [id, draft] of tokenDrafts) {
		const [dc, key] = JSON.parse(id);

		hideDraft({ dc, need: ["key", key], restore() {
			if (tokenDrafts.has(draftID(dc, key)))
				return false;
			tokenDrafts.set(draftID(dc, key), draft);
			return dispatchEvent(new Event("keydraft"));
		} });
	}
	tokenDrafts = new Map();
});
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

/** @param {Entry | null | undefined} entry @param {Uint8Array} bytes @returns {boolean} */
export const holds = (entry, bytes) => Boolean(entry) && String(bytesOf(entry?.Value ?? "")) === String(bytes);

/** @param {import("./write.js").Read} read @param {string} key @returns {Promise<Entry | null>} */
export const readKey = async (read, key) => (await read(path("kv", key)))?.[0] ?? null;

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
	const dc = chosen(), where = path("kv", key), drafts = tokenDrafts, id = () => draftID(dc, key);
	const area = textarea("value"), valueField = field("Value", area, " ");
	const about = el("div", {}, loading()), conflict = el("div", { id: "conflict" }), result = el("div", { role: "status" });
	const lock = el("div", { id: "lock" }), showLock = lockPanel(v, key, lock);
	const save = el("button", { class: "primary" }, "Save"), unsaved = el("div", { id: "unsaved", role: "status" });
	const discard = button("Discard changes", reset), remove = button("Delete", confirmDelete, "danger");
	const form = el("form", { hidden: true, onsubmit }, unsaved, valueField, el("div", { class: "buttons" }, save, discard, remove));
	/** @type {Entry | null} */
	let stored = null;
	let edit = editOf(null), saving = false;

	const isDirty = () => area.value !== edit.original.text;

	function keepDraft() {
		/* A write can end after the user has left, and has changed the draft in another editor. */
		if (v.signal.aborted && drafts.get(id())?.text !== area.value)
			return;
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
		keepDraft();
		put(result);
		draw();
		area.focus();
	}

	function takeDraft() {
		const draft = drafts.get(id());

		if (draft === undefined || isDirty())
			return;
		edit = draft;
		area.value = draft.text;
		put(unsaved, notice("warn", "This text is not saved. It was restored from your earlier edit."));
	}

	/** @param {Entry | null} entry */
	function onChange(entry) {
		if (!saving && entry?.ModifyIndex !== stored?.ModifyIndex)
			put(result);		/* it was about the previous version */
		if (form.hidden)
			takeDraft();
		stored = entry;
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
	 * @param {import("./write.js").Commit} commit @param {number} index
	 * @returns {Promise<HTMLElement>} A message about the key as it is afterwards.
	 */
	async function write(commit, index) {
		const value = { text: area.value, format: edit.original.format }, body = encodeValue(value), before = edit;
		const { flags, ttl } = stored === null ? edit : editOf(stored);
		/** @type {Entry | null} */
		let found = null;

		saving = true;
		try {
			await commit("PUT", ttl ? path("disco", "kv", "expiring", key) : where, {
				params: { cas: index, flags, ...ttl && { ttl } },
				body,
				conflict: () => "this key " + interference({ ...before, index }, found) + " first.",
				applied: async read => holds(found = await readKey(read, key), body) && found?.ModifyIndex !== index,
			});
			/* If the watch has reported the write already, the edit is up to date. */
			if (edit === before)
				edit = { index, flags, ttl, original: value };
			keepDraft();
		} finally {
			await refresh();
			saving = false;
			draw();
		}
		if (editOf(stored).index !== index && !holds(stored, body))
			return notice("warn", "Your text was saved, but then this key " + interference(before, stored) + ".");
		return isDirty() ? notice("warn", "Your earlier text was saved. What you have typed since then is not saved.") : notice("ok", "Saved.");
	}

	/** @param {Event} e */
	async function onsubmit(e) {
		e.preventDefault();
		if (saving)
			return;
		const report = reporter(result, "Save " + visible(key));

		put(result);
		await requireToken().then(() => write(report.commit, edit.index)).catch(notSaved)
			.then(message => result.isConnected ? put(result, message) : report.done("Saved " + visible(key) + "."), report.failed);
	}

	function confirmOverwrite() {
		const current = editOf(stored);

		actionDialog({
			title: stored === null ? "Create this key again?" : "Overwrite the other client's change?",
			body: showDiff(current.original.text, area.value),
			label: stored === null ? "Create" : "Overwrite",
			danger: stored !== null,
			async run(commit) {
				await write(commit, current.index).catch(notSaved);
				put(result);
				return "Saved " + visible(key) + ".";
			},
		});
	}

	function confirmDelete() {
		const cas = editOf(stored).index;

		actionDialog({
			title: "Delete this key?",
			body: el("p", {}, "This deletes ", code(visible(key)), ".", stored?.Session ? " The session that holds its lock loses the lock." : ""),
			label: "Delete",
			danger: true,
			async run(commit) {
				await commit("DELETE", where, {
					params: { cas },
					conflict: () => "Not deleted: another client has changed this key. Select Cancel to see the new value.",
					applied: async read => await readKey(read, key) === null,
				});
				await refresh();
				reset();
				return "Deleted " + visible(key) + ".";
			},
		});
	}

	area.addEventListener("input", () => {
		keepDraft();
		if (!saving)
			put(result);
		discard.disabled = false;
		drawConflict();
	});
	addEventListener("keydraft", () => {
		if (form.hidden)
			return;
		takeDraft();
		onChange(stored);
	}, { signal: v.signal });
	v.main.append(about, lock, form, result, conflict);
	const refresh = watch(where, (/** @type {Entry[] | null} */ entries) => onChange(entries?.[0] ?? null), v);
}
