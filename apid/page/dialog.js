/*
 * Modal dialogs, which confirm an action or collect its input.  A dialog stays
 * open with the user's input if the action fails.
 */
import { ApiError } from "./api.js";
import { el, put } from "./dom.js";
import { guard } from "./permissions.js";
import { askForToken, requireToken } from "./token.js";
import { button, notice } from "./widgets.js";

/** @typedef {import("./widgets.js").Content} Content */

/**
 * Shows the result of an action for a few seconds.
 * @param {string} text
 */
export function toast(text) {
	document.getElementById("toast")?.replaceChildren(el("p", {}, text));
}

/**
 * Describes why an action failed.
 * @param {unknown} error
 * @returns {HTMLElement}
 */
export function failure(error) {
	const text = error instanceof Error ? error.message : String(error);
	const denied = error instanceof ApiError && error.status === 403;

	return notice("bad", el("p", {}, text), denied ? button("Use another token", () => askForToken("")) : null);
}

/**
 * @param {string} title
 * @param {Content} body
 * @param {string} closeLabel
 * @param {HTMLElement} [submit]
 * @returns {HTMLDialogElement}
 */
function open(title, body, closeLabel, submit) {
	const close = button(closeLabel, () => dialog.close());
	/** @type {HTMLDialogElement} */
	const dialog = el("dialog", { id: "dialog", "aria-labelledby": "dialog-title" },
		el("form", {}, el("h2", { id: "dialog-title" }, title), body, el("div", { class: "buttons" }, close, submit)));

	dialog.addEventListener("close", () => {
		dialog.remove();
		/* The action may have removed the button that opened the dialog. */
		if (document.activeElement === document.body)
			document.getElementById("main")?.focus({ preventScroll: true });
	});
	closeDialog();
	document.body.append(dialog);
	dialog.showModal();
	/* Enter must not confirm a deletion by accident. */
	/** @type {HTMLElement} */ (dialog.querySelector("input:enabled, textarea, select") ?? close).focus();
	return dialog;
}

const hasInput = () => document.querySelector("dialog.typed[open]") !== null;

addEventListener("beforeunload", e => {
	if (hasInput())
		e.preventDefault();
});

/** Asks the user first if the dialog has input that is not saved. */
export const mayCloseDialog = () => !hasInput() || confirm("Discard what you have entered in this dialog?");

export function closeDialog() {
	const dialog = /** @type {HTMLDialogElement | null} */ (document.getElementById("dialog"));

	dialog?.close();
	dialog?.remove();
}

/** @param {string} title @param {...Content} body */
export function infoDialog(title, ...body) {
	open(title, body, "Close").addEventListener("submit", e => e.preventDefault());
}

/**
 * @param {object} action
 * @param {string} action.title
 * @param {Content} action.body
 * @param {string} action.label The text of the button that runs the action.
 * @param {boolean} [action.danger] The action destroys something.
 * @param {() => import("./permissions.js").Need} [action.need] Returns the permission for what is typed.
 * @param {() => Promise<string>} action.run Returns the message of success, or throws.
 */
export function actionDialog({ title, body, label, danger = false, need, run }) {
	const submit = el("button", { class: danger ? "primary danger" : "primary" }, label);
	const result = el("div", { role: "alert" });
	const dialog = open(title, [body, result], "Cancel", submit);
	const isRunning = () => submit.hasAttribute("aria-busy");
	const check = () => need && guard(submit, need());

	check();
	dialog.addEventListener("input", check);
	dialog.addEventListener("input", () => dialog.classList.add("typed"));
	/* One Escape does not discard what the user has typed. */
	dialog.addEventListener("cancel", e => {
		if (dialog.classList.contains("typed") || isRunning())
			e.preventDefault();
	});
	dialog.addEventListener("submit", async e => {
		e.preventDefault();
		if (isRunning())
			return;
		submit.setAttribute("aria-busy", "true");
		put(result);
		try {
			await requireToken();
			toast(await run());
			dialog.close();
		} catch (error) {
			put(result, failure(error));
			if (!dialog.open && error instanceof Error)
				toast(error.message);
		}
		submit.removeAttribute("aria-busy");
	});
}
