/*
 * The user's ACL token.  The page prompts for it when a request is denied.  Only
 * api.js holds it, unless the user chooses to keep it in the tab's sessionStorage.
 */
import { get, hasToken, here, known, meet, path, useToken, watchRefusals } from "./api.js";
import { el } from "./dom.js";
import { notice } from "./widgets.js";

/* One proxy can offer several clusters, which must not get each other's token. */
const STORAGE_KEY = "disco-token:" + new URL(".", location.href).pathname;

const keep = document.getElementById("keep");
const button = document.getElementById("token");
const login = document.getElementById("login");
const secret = document.getElementById("secret");
const why = document.getElementById("login-why");
const main = document.getElementById("main");
let kept = false;		/* sessionStorage has the token */
let declined = false;		/* do not ask again by ourselves */
let asking = false;		/* the dialog has no outcome yet */
let waiting = null;		/* continues the action that needs a token */
let turn = 0;			/* counts changes of the token: late answers are not its own */

/* null removes the stored token. */
function store(token) {
	kept = token !== null;
	try {
		if (token === null)
			sessionStorage.removeItem(STORAGE_KEY);
		else
			sessionStorage.setItem(STORAGE_KEY, token);
	} catch {		/* the browser's settings forbid storage */
		kept = false;
	}
}

/* Call it before the first request. */
export function restoreToken() {
	try {
		useToken(sessionStorage.getItem(STORAGE_KEY));
	} catch {
		keep.disabled = true;
	}
	keep.checked = kept = hasToken();
}

async function answerOf(where) {
	try {
		return { data: await get(where) };
	} catch (e) {
		return { refused: e.status === 403 };
	}
}

/* What the button says: a name that is not secret. */
async function nameOfToken() {
	if (!hasToken())
		return "No token";
	const { data } = await answerOf(path("acl", "token", "self"));

	return "Token: " + (data ? data.Description || data.AccessorID.slice(0, 8) : "unknown");
}

/* Calls onSelf() after it has updated `here`. */
async function identify(onSelf) {
	const mine = ++turn;
	const self = await answerOf(path("agent", "self"));
	/* The button must stay while there is a token to clear, even if the request failed. */
	const on = self.refused || hasToken() || self.data?.Stats?.consul?.acl === "enabled";
	const name = on ? await nameOfToken() : "";

	if (mine !== turn)
		return;
	button.hidden = !on;
	button.textContent = name;
	meet(self.data, on);
	onSelf();
}

export function askForToken(text) {
	asking = true;
	why.textContent = text;
	document.getElementById("forget").hidden = !hasToken();
	if (!login.open)
		login.showModal();
}

function closeLogin(used) {
	login.close();
	secret.value = "";
	keep.checked = kept;
	asking = false;
	declined = !used;
	waiting?.();
	waiting = null;
}

/* With ACLs, an action needs the user's own token.  Throws if the user enters none. */
export async function requireToken() {
	await known;
	if (here.judged && !hasToken())
		await new Promise(done => {
			waiting = done;
			askForToken("Changes need your own token. The UI does not use the agent's default token for them.");
		});
	if (here.judged && !hasToken())
		throw new Error("This action needs your own ACL token.");
}

/* Says once in a view that it is not all there. */
function note(text) {
	if (document.getElementById("refused") === null)
		main.querySelector(".heading").after(el("div", { id: "refused" },
			notice("bad", el("p", {}, "The agent denied the request: " + text),
				el("button", { type: "button", onclick: () => askForToken("") }, "Enter a token"))));
}

/* restart(): all views are asked anew, with nothing left of what they showed. */
export function watchToken(onSelf, restart) {
	function use(token) {
		const forAction = waiting !== null;

		useToken(token);
		store(keep.checked ? token : null);
		closeLogin(true);
		if (!forAction)
			restart();
		identify(onSelf);
	}

	watchRefusals((text, shown) => {
		if (shown)
			restart();
		note(text);
		if (!declined)
			askForToken(text);
	});
	/* An action must not continue in another view, whose datacenter may differ. */
	addEventListener("hashchange", () => {
		if (waiting !== null)
			closeLogin(false);
	});
	button.addEventListener("click", () => askForToken(""));
	login.querySelector("form").addEventListener("submit", e => {
		e.preventDefault();
		use(secret.value.trim() || null);
	});
	document.getElementById("forget").addEventListener("click", () => use(null));
	document.getElementById("cancel").addEventListener("click", () => closeLogin(false));
	login.addEventListener("cancel", () => closeLogin(false));
	/* A browser can skip "cancel".  This event is late, and the dialog may be open again. */
	login.addEventListener("close", () => {
		if (asking && !login.open)
			closeLogin(false);
	});
	identify(onSelf);
}
