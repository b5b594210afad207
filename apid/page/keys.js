/*
 * The key/value store: folders, new keys, and the frame of a key's page.
 */
import { get, path, watch } from "./api.js";
import { actionDialog } from "./dialog.js";
import { count, el, hash, put, visible } from "./dom.js";
import { holds, keyEditor, readKey } from "./editor.js";
import { guard } from "./permissions.js";
import { folderRollback, rollbackAddress } from "./rollback.js";
import { keyHistory } from "./versions.js";
import { button, code, field, filteredList, heading, input, textarea } from "./widgets.js";

const EXISTS = "This key already exists. Choose another name, or open the key to edit it.";

/** @typedef {import("./widgets.js").View} View */

/**
 * Returns the address of a key's value.  A folder can have a value too.
 * @param {string} key @returns {string}
 */
export const keyAddress = key => hash("kv", key) + (key.endsWith("/") ? "?tab=value" : "");

/** @param {string} key @returns {import("./widgets.js").Heading} */
function headingOf(key) {
	/** @type {string[]} */
	const parts = key.match(/[^/]*\/|[^/]+$/g) ?? [];
	/** @type {[string, string][]} */
	const folders = parts.slice(0, -1).map((p, i) => [visible(p.slice(0, -1)) || "(empty)", hash("kv", parts.slice(0, i + 1).join(""))]);

	return key === "" ? { title: "Keys" } : { title: visible(parts[parts.length - 1]), parents: [["Keys", "#/kv"], ...folders] };
}

/** @param {string} prefix @returns {import("./widgets.js").Heading} */
function rollbackHeading(prefix) {
	const { title, parents = [] } = headingOf(prefix);

	return { title: "Roll back " + (visible(prefix) || "all keys"), parents: [...parents, [title.replace(/\/$/, ""), hash("kv", prefix)]],
		summary: "A rollback restores deleted and replaced values from the history. It deletes no key." };
}

/** @param {string} prefix */
function createKey(prefix) {
	const name = input("key-name", { required: true, value: prefix }), value = textarea("key-value");

	actionDialog({
		title: "New key",
		body: [field("Key", name, "Slashes separate folders."), field("Value", value)],
		label: "Create",
		need: () => ["key", name.value],
		async run(commit, go) {
			const key = name.value, body = new TextEncoder().encode(value.value);

			if (/^\/|\/\/|(^|\/)\.\.?(\/|$)/.test(key))
				throw new Error("A folder or key cannot be empty or be named \".\" or \"..\", because most clients cannot read such a key.");
			/* An earlier key with the same value must not pass for this one. */
			if (await readKey(where => get(where), key) !== null)
				throw new Error(EXISTS);
			await commit("PUT", path("kv", key), { params: { cas: 0 }, body, conflict: () => EXISTS,
				applied: async read => holds(await readKey(read, key), body) });
			go(hash("kv", key));
			return "Created " + visible(key) + ".";
		},
	});
	name.setSelectionRange(prefix.length, prefix.length);
}

/** @param {View} v @param {string} prefix */
async function deleteFolder(v, prefix) {
	const keys = await get(path("kv", prefix), { params: { keys: "" } }).catch(() => null);

	if (v.signal.aborted)
		return;
	actionDialog({
		title: "Delete this folder?",
		body: el("p", {}, "This deletes every key that starts with ", code(visible(prefix)), ", including those in subfolders.",
			keys === null ? "" : " The folder has " + count(keys.length, "key") + "."),
		label: "Delete folder",
		danger: true,
		async run(commit, go) {
			await commit("DELETE", path("kv", prefix), { params: { recurse: "" },
				applied: async read => await read(path("kv", prefix), { keys: "" }) === null });
			go(hash("kv", prefix.replace(/[^/]*\/$/, "")));
			return "Deleted " + visible(prefix) + ".";
		},
	});
}

/** @param {View} v @param {string} prefix */
function folder(v, prefix) {
	const isFolder = (/** @type {string} */ k) => k !== prefix && k.endsWith("/");
	const remove = guard(button("Delete folder", () => deleteFolder(v, prefix), "danger"), ["key", prefix, "write-prefix"]);

	remove.hidden = true;
	v.main.append(heading({ ...headingOf(prefix), actions: [remove,
		button("Roll back", () => { location.hash = rollbackAddress(prefix); }), button("New key", () => createKey(prefix), "primary")] }));
	const rows = filteredList(v, {
		noun: "key",
		key: (/** @type {string} */ k) => k,
		matches: k => k.slice(prefix.length),
		none: "Select New key to create one, or Roll back to restore deleted keys from their history.",
		columns: [
			{ name: "Name", wide: true, cell: k => el("a", { href: isFolder(k) ? hash("kv", k) : keyAddress(k) },
				visible(k.slice(prefix.length)) || "(the folder's own value)") },
			{ name: "Type", cell: k => el("span", { class: "dim" }, isFolder(k) ? "Folder" : "Key") },
		],
	});

	watch(path("kv", prefix), (/** @type {string[] | null} */ keys, partial) => {
		remove.hidden = prefix === "" || keys === null;
		rows.set([...keys?.filter(isFolder) ?? [], ...keys?.filter(k => !isFolder(k)) ?? []], partial);
	}, { ...v, params: { keys: "", separator: "/" } });
}

/** @param {View} v */
export function keys(v) {
	const key = v.rest.join("/"), tab = v.params.get("tab");

	if (tab === "rollback") {
		v.main.append(heading(rollbackHeading(key)));
		return folderRollback(v, key);
	}
	if (key === "" || (key.endsWith("/") && tab === null))
		return folder(v, key);
	const tabs = el("nav", { class: "tabs", "aria-label": "Key" });
	const history = tab === "history";

	put(tabs, el("a", { href: keyAddress(key), "aria-current": !history && "true" }, "Value"),
		el("a", { href: hash("kv", key) + "?tab=history", "aria-current": history && "true" }, "History"));
	v.main.append(heading(headingOf(key)), tabs);
	return history ? keyHistory(v, key) : keyEditor(v, key);
}
