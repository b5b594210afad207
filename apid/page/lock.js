/*
 * The lock on a key: its holder, its age, and a button that releases it.
 */
import { follow, path } from "./api.js";
import { actionDialog } from "./dialog.js";
import { duration, el, hash, put } from "./dom.js";
import { guard } from "./permissions.js";
import { button, code, facts } from "./widgets.js";

const POLL_MS = 10000;

/** @param {string} id */
function confirmRelease(id) {
	actionDialog({
		title: "Release this lock?",
		body: el("p", {}, "This destroys session ", code(id), ", which releases all its locks. If its behavior is ", code("delete"),
			", their keys are deleted. Stop the holder first, because it may not notice the loss."),
		label: "Destroy session",
		danger: true,
		async run(commit) {
			await commit("PUT", path("session", "destroy", id), { applied: async read => !(await read(path("session", "info", id)))?.length });
			return "Destroyed the session.";
		},
	});
}

/**
 * Returns a function to call with the ID of the key's session, whenever the key changes.
 * @param {import("./widgets.js").View} v @param {string} key @param {HTMLElement} at
 * @returns {(id: string | undefined) => void}
 */
export function lockPanel(v, key, at) {
	let shown = "", current = new AbortController();

	v.signal.addEventListener("abort", () => current.abort());
	return (id = "") => {
		if (id === shown)
			return;
		shown = id;
		current.abort();
		current = new AbortController();
		if (id === "")
			return put(at);
		const options = { signal: current.signal, every: POLL_MS, aside: true };
		/** @type {any} */
		let session = null;
		let seconds = 0;

		function draw() {
			put(at, facts([["Held by node", session && el("a", { href: hash("nodes", session.Node) }, session.Node)],
				["Session name", session?.Name], ["Held for", seconds > 0 && "at least " + duration(seconds * 1000)],
				["Session TTL", session && (session.TTL || "none")], ["Behavior", session?.Behavior],
				["If the lock is stuck", session ? guard(release, ["session", session.Node]) : release]]));
		}
		const release = button("Release lock", () => confirmRelease(id), "danger");

		draw();
		follow(path("session", "info", id), all => { session = all?.[0] ?? null; draw(); }, options);
		follow(path("disco", "kv", "age", key), found => { seconds = found.Seconds; draw(); }, options);
	};
}
