/*
 * Modal dialogs, which confirm an action or collect its input, and the messages with an
 * action's result.  A dialog stays open with the user's input if the action fails.
 */
import { ApiError, chosen, session } from "./api.js";
import { el, put } from "./dom.js";
import { hideDraft } from "./drafts.js";
import { guard } from "./permissions.js";
import { askForToken, requireToken } from "./token.js";
import { button, notice } from "./widgets.js";
import { committer } from "./write.js";

/** @typedef {import("./widgets.js").Content} Content */

/** Hands the input of the open dialog to drafts.js. @type {(() => void) | null} */
let keepInput = null;

addEventListener("tokenchange", () => {
	suspendDialog();
	document.querySelectorAll("#toast > *, #notices > .result").forEach(e => e.remove());
});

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
 * Returns the functions that show how one action goes.  If the user has left its place, a
 * problem goes to the top of the page, and stays there.  Another token gets no message.
 * @param {HTMLElement} place @param {string} subject Names the action there.
 */
export function reporter(place, subject) {
	const signal = session(), away = el("div", { class: "result", role: "alert" });

	/** @param {HTMLElement} message */
	function show(message) {
		if (signal.aborted)
			return;
		if (place.isConnected)
			return put(place, message);
		message.prepend(el("h2", {}, subject));
		message.append(button("Dismiss", () => away.remove()));
		put(away, message);
		document.getElementById("notices")?.append(away);
	}

	return {
		commit: committer(text => show(notice("warn", el("p", {}, text)))),
		/** @param {unknown} error */
		failed: error => show(failure(error)),
		/** @param {string} text It is shown for a few seconds. */
		done(text) {
			away.remove();
			if (!signal.aborted)
				document.getElementById("toast")?.replaceChildren(el("p", {}, text));
		},
	};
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
		if (dialog.open)
			return;		/* it has returned from drafts.js */
		dialog.remove();
		/* The action may have removed the button that opened the dialog. */
		if (document.activeElement === document.body)
			document.getElementById("main")?.focus({ preventScroll: true });
	});
	suspendDialog();
	present(dialog);
	return dialog;
}

/** @param {HTMLDialogElement} dialog */
function present(dialog) {
	document.body.append(dialog);
	dialog.showModal();
	/* Enter must not confirm a deletion by accident. */
	/** @type {HTMLElement} */ (dialog.querySelector("input:enabled, textarea, select") ?? dialog.querySelector(".buttons > button")).focus();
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
	keepInput = null;
}

/** Closes the dialog.  If it has input, it returns as soon as the token may write that. */
export function suspendDialog() {
	if (hasInput())
		keepInput?.();
	closeDialog();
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
 *     Without it, the input does not outlast the token.
 * @param {(commit: import("./write.js").Commit, go: (address: string) => void) => Promise<string>} action.run
 *     Returns the message of success, or throws.  go() opens a view, unless the user has left the dialog.
 */
export function actionDialog({ title, body, label, danger = false, need, run }) {
	const submit = el("button", { class: danger ? "primary danger" : "primary" }, label);
	const result = el("div", { role: "alert" });
	const dialog = open(title, [body, result], "Cancel", submit), dc = chosen();
	const check = () => need && guard(submit, need());
	/** @type {AbortSignal | null} The session in which the action runs. */
	let running = null;
	let discardDraft = () => {};

	const isRunning = () => running?.aborted === false;

	/** @param {AbortSignal | null} signal */
	function setRunning(signal) {
		running = signal;
		submit.ariaBusy = isRunning() ? "true" : null;
		/* Nothing can cancel a request that was sent. */
		put(submit.previousElementSibling, isRunning() ? "Close" : "Cancel");
	}

	function restore() {
		if (document.querySelector("dialog[open]") !== null)
			return false;
		put(result);
		setRunning(running);
		present(dialog);
		keepInput = hide;
		check();
		return true;
	}

	function hide() {
		if (need)
			discardDraft = hideDraft({ dc, need: need(), restore });
	}

	/** @param {Event} e */
	async function onsubmit(e) {
		e.preventDefault();
		if (isRunning())
			return;
		const report = reporter(result, title.replace(/\?$/, "")), signal = session();

		setRunning(signal);
		put(result);
		try {
			await requireToken();
			report.done(await run(report.commit, address => dialog.open && location.assign(address)));
			discardDraft();
			dialog.close();
		} catch (error) {
			report.failed(error);
		}
		if (running === signal)
			setRunning(null);
	}

	keepInput = hide;
	check();
	dialog.addEventListener("input", check);
	dialog.addEventListener("input", () => dialog.classList.add("typed"));
	/* Success closes the dialog, so text that is typed meanwhile would be lost. */
	dialog.addEventListener("beforeinput", e => isRunning() && e.preventDefault());
	/* One Escape does not discard what the user has typed. */
	dialog.addEventListener("cancel", e => {
		if (dialog.classList.contains("typed") || isRunning())
			e.preventDefault();
	});
	dialog.addEventListener("submit", onsubmit);
}
