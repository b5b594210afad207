/*
 * Access control: whose eyes the page sees with.  The token is asked for when
 * something is refused, and kept in api.js alone: no storage, cookie or address
 * has it, so it is gone with the page.
 */
import { get, hasToken, meet, path, useToken, watchRefusals } from "./api.js";
import { el } from "./dom.js";

const button = document.getElementById("token");
const login = document.getElementById("login");
const secret = document.getElementById("secret");
const why = document.getElementById("login-why");
const main = document.getElementById("main");
let declined = false;		/* do not ask again by ourselves */
let turn = 0;			/* counts changes of the token: late answers are not its own */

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

/* onSelf(agent/self, or null where it may not be seen) */
async function identify(onSelf) {
	const mine = ++turn;
	const self = await answerOf(path("agent", "self"));
	const on = self.refused || self.data?.Stats?.consul?.acl === "enabled";
	const name = on ? await nameOfToken() : "";

	if (mine !== turn)
		return;
	button.hidden = !on;
	button.textContent = name;
	meet(self.data?.Config, on);
	onSelf(self.data || null);
}

function ask(text) {
	why.textContent = text;
	document.getElementById("forget").hidden = !hasToken();
	if (!login.open)
		login.showModal();
}

/* Says once in a view that it is not all there. */
function note(text) {
	for (const e of main.querySelectorAll(".asking"))
		e.textContent = "This view cannot be displayed.";
	if (document.getElementById("refused") === null)
		main.append(el("p", { id: "refused", class: "error" }, "The agent denied the request: " + text));
}

/* restart(): all views are asked anew, with nothing left of what they showed. */
export function watchToken(onSelf, restart) {
	function use(token) {
		useToken(token);
		login.returnValue = "used";
		login.close();
		restart();
		identify(onSelf);
	}

	watchRefusals((text, shown) => {
		if (shown)
			restart();
		note(text);
		if (!declined)
			ask(text);
	});
	button.addEventListener("click", () => ask(""));
	login.querySelector("form").addEventListener("submit", e => {
		e.preventDefault();
		use(secret.value.trim() || null);
	});
	document.getElementById("forget").addEventListener("click", () => use(null));
	document.getElementById("cancel").addEventListener("click", () => login.close());
	login.addEventListener("close", () => {
		secret.value = "";
		declined = login.returnValue !== "used";
		login.returnValue = "";
	});
	identify(onSelf);
}
