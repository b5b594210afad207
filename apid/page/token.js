/*
 * The user's ACL token.  The page prompts for it when a request is denied.  Only
 * api.js holds it, unless the user chooses to keep it in the tab's sessionStorage.
 *
 * When the token changes or ends, the next user must find nothing of the last one.  The
 * responses under way are dropped, and the view is drawn again.  A "tokenchange" event makes
 * every module that keeps data beyond a view discard it, or hand it to drafts.js.
 * A "signout" event follows if the token was cleared or deleted.
 */
import { currentToken, endSession, follow, get, hasToken, here, known, meet, path, probe, useToken, watchRefusals } from "./api.js";
import { agentTime } from "./clock.js";
import { el, put, time } from "./dom.js";
import { notice } from "./widgets.js";

/* One proxy can offer several clusters, which must not get each other's token. */
const STORAGE_KEY = "disco-token:" + new URL(".", location.href).pathname;

const VALID_MS = 3000;		/* between two checks that the token still exists */
const EXPIRY_MS = 600000;	/* the user is warned so long before the token expires */
const DOUBT_MS = 5000;		/* the clocks of the agent and the servers may differ by this much */
const EXPIRED = "Your token has expired. Unsaved text is hidden until you enter a token that may write it.";
const DELETED = "Your token was deleted. The page has discarded any unsaved text.";

const keep = document.getElementById("keep");
const button = document.getElementById("token");
const login = document.getElementById("login");
const why = document.getElementById("login-why");
const main = document.getElementById("main");
const expiry = el("p", { id: "expiry", class: "notice warn", role: "status" });
let secret = document.getElementById("secret");
let kept = false;		/* sessionStorage has the token */
let declined = false;		/* do not ask again by ourselves */
let asking = false;		/* the dialog has no outcome yet */
let waiting = null;		/* continues the action that needs a token */
let watching = new AbortController();	/* aborted when the token changes: late answers are not its own */
let ended = false;		/* the token has expired or was deleted */
let identified = false;		/* the agent has responded to identify() */

export const tokenHasEnded = () => ended;

/* A proxy also responds with 403, as when its own login has ended. */
const isNotFound = error => error.status === 403 && error.message.includes("ACL not found");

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

function showNotice(...text) {
	put(expiry, text, " ", el("button", { type: "button", onclick: () => askForToken("") }, "Enter a token"));
	document.getElementById("notices").append(expiry);
}

/* Shows a warning if the token expires soon.  at is undefined if it never does. */
function warnOfExpiry(at) {
	if (at === undefined || Date.parse(at) - agentTime() > EXPIRY_MS)
		expiry.remove();
	else if (!expiry.isConnected)
		showNotice("Your token expires at ", time(at), ".");
}

/* The button shows a name that is not secret.  Calls onEnd(expired) when the token is deleted or expires. */
function watchValidity(signal, onEnd) {
	const timer = setInterval(() => valid && warnOfExpiry(valid.ExpirationTime), VALID_MS);
	let valid = null;		/* the token, while it exists */

	signal.addEventListener("abort", () => clearInterval(timer));
	expiry.remove();
	button.textContent = hasToken() ? "Token: unknown" : "No token";
	if (hasToken())
		follow(path("acl", "token", "self"), self => {
			valid = self ?? {};
			button.textContent = "Token: " + (self?.Description || self?.AccessorID.slice(0, 8) || "unknown");
		}, { signal, params: { dc: "" }, every: VALID_MS, aside: true, failed(error) {
			if (!isNotFound(error) || !valid)
				return;
			const expired = Date.parse(valid.ExpirationTime) <= agentTime() + DOUBT_MS;

			valid = null;
			button.textContent = "Token: unknown";
			onEnd(expired);
		} });
}

/*
 * Returns true if neither the agent nor the selected datacenter knows the token.  Each
 * has tokens of its own.  In an outage, the token gets the benefit of the doubt.
 */
async function isUnknown(token) {
	for (const where of [path("agent", "self"), path("acl", "token", "self")])
		if (!await probe(where, {}, token).then(() => false, isNotFound))
			return false;
	return true;
}

/* Calls onSelf() after it has updated `here`. */
async function identify(onSelf) {
	const { signal } = watching;
	const self = await get(path("agent", "self"), { signal }).then(data => ({ data }), e => ({ refused: e.status === 403 }));
	/* The button must stay while there is a token to clear, even if the request failed. */
	const on = self.refused || hasToken() || self.data?.Stats?.consul?.acl === "enabled";

	if (signal.aborted)
		return;
	identified = self.refused !== false;
	button.hidden = !on;
	meet(self.data, on);
	onSelf();
}

export function askForToken(text) {
	asking = true;
	why.textContent = text;
	document.getElementById("forget").hidden = !hasToken();
	document.getElementById("discards").hidden = waiting !== null;
	secret.placeholder = hasToken() ? "Leave empty to go on with the current token" : "";
	if (!login.open)
		login.showModal();
}

/* The browser's undo history would bring the secret back into a field that is only emptied. */
function replaceField() {
	const old = secret;

	old.value = "";
	secret = old.cloneNode();
	old.replaceWith(secret);
}

function closeLogin(used) {
	login.close();
	replaceField();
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

/* The dialog would take the next keys of a user who is typing. */
function declineIfTyping() {
	const field = document.activeElement;

	declined ||= !asking && field.matches("input, textarea") && field.value !== field.defaultValue;
}

/* Calls use(token) with what the user has entered, unless that is no token. */
async function submitLogin(use) {
	const field = secret, token = field.value.trim() || currentToken();
	const unknown = token !== null && await isUnknown(token);

	/* The dialog was closed or submitted again meanwhile. */
	if (field !== secret)
		return;
	if (!unknown)
		return use(token);
	why.textContent = "This token was not found. It may be mistyped, or it has expired or was deleted.";
	replaceField();
	secret.focus();
}

/* restart(): all views are asked anew, with nothing left of what they showed. */
export function watchToken(onSelf, restart) {
	function forget(signOut) {
		endSession();
		dispatchEvent(new Event("tokenchange"));
		if (signOut)
			dispatchEvent(new Event("signout"));
		restart();
	}
	function end(expired) {
		const text = expired ? EXPIRED : DELETED;

		ended = true;
		store(null);
		declineIfTyping();
		forget(!expired);
		showNotice(text);
		if (!declined)
			askForToken(text);
	}
	function begin() {
		watching.abort();
		watching = new AbortController();
		watchValidity(watching.signal, end);
		identify(onSelf);
	}
	function use(token) {
		/* A user without a token who enters one for an action stays the same user. */
		const forAction = waiting !== null, same = token === currentToken();

		ended &&= same;
		useToken(token);
		store(keep.checked ? token : null);
		closeLogin(true);
		/* The token may have gained permissions. */
		if (same) {
			document.getElementById("refused")?.remove();
			identify(onSelf);
			return;
		}
		if (!forAction)
			forget(token === null);
		begin();
	}

	watchRefusals((text, shown) => {
		declineIfTyping();
		if (shown)
			restart();
		note(text);
		if (!declined && !asking)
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
		submitLogin(use);
	});
	document.getElementById("forget").addEventListener("click", () => use(null));
	document.getElementById("cancel").addEventListener("click", () => closeLogin(false));
	login.addEventListener("cancel", () => closeLogin(false));
	/* A browser can skip "cancel".  This event is late, and the dialog may be open again. */
	login.addEventListener("close", () => {
		if (asking && !login.open)
			closeLogin(false);
	});
	addEventListener("recovered", () => identified || identify(onSelf));
	begin();
}
