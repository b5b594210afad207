/*
 * Unsaved text that is hidden, because the token has changed or expired since it was typed.
 * It returns only to a token that may write its object.  A sign-out discards it.
 */
import { chosen, here } from "./api.js";
import { authorize } from "./permissions.js";
import { tokenHasEnded } from "./token.js";

/**
 * @typedef {object} Draft
 * @property {string} dc The datacenter that was selected.
 * @property {import("./permissions.js").Need} need
 * @property {() => boolean} restore Shows the text again, or returns false if other text is in its place.
 */

/** @type {Set<Draft>} */
const hidden = new Set();

/** @param {string} dc @returns {string} The agent's datacenter may be selected by its name, or by default. */
export const canonical = dc => dc === here.datacenter ? "" : dc;

/** @param {Draft} draft @returns {() => void} Discards it. */
export function hideDraft(draft) {
	hidden.add(draft);
	return () => hidden.delete(draft);
}

/** Shows the drafts of the selected datacenter that the token may write.  The newest gets a place first. */
export async function restoreDrafts() {
	for (const draft of [...hidden].reverse()) {
		const isDue = () => hidden.has(draft) && canonical(draft.dc) === canonical(chosen()) && !tokenHasEnded();
		const [allowed] = isDue() ? await authorize([draft.need]).catch(() => []) : [];

		if (allowed && isDue() && draft.restore())
			hidden.delete(draft);
	}
}

addEventListener("recovered", restoreDrafts);
/* A dialog can return only while no other one is open. */
addEventListener("close", restoreDrafts, true);
addEventListener("signout", () => hidden.clear());
addEventListener("beforeunload", e => {
	if (hidden.size > 0)
		e.preventDefault();
});
