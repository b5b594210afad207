/*
 * The frame of the page: which view is shown, by the address after #, and what
 * all of them have: the navigation, the datacenter, whether the agent answers.
 */
import { follow, here, isHome, path, useDatacenter } from "./api.js";
import { closeDialog, mayCloseDialog, suspendDialog } from "./dialog.js";
import { el } from "./dom.js";
import { restoreDrafts } from "./drafts.js";
import { isCurrent } from "./freshness.js";
import { startHeartbeat } from "./heartbeat.js";
import { intentions } from "./intentions.js";
import { keys } from "./keys.js";
import { map } from "./map.js";
import { now } from "./now.js";
import { forgetPermissions } from "./permissions.js";
import { policies } from "./policies.js";
import { roles } from "./roles.js";
import { search } from "./search.js";
import { restoreToken, watchToken } from "./token.js";
import { tokens } from "./tokens.js";
import { checks, members, nodes, servers, services } from "./views.js";
import { code, emptyState, heading } from "./widgets.js";

/* The sections of the navigation, and each view's address, name and function. */
const SECTIONS = [
	["", [["now", "Overview", now], ["search", "Search", search]]],
	["Catalog", [["services", "Services", services], ["nodes", "Nodes", nodes], ["checks", "Checks", checks], ["kv", "Keys", keys]]],
	["Access", [["intentions", "Intentions", intentions], ["tokens", "Tokens", tokens], ["policies", "Policies", policies],
		["roles", "Roles", roles]]],
	["Cluster", [["members", "Members", members], ["servers", "Servers", servers], ["map", "Latency map", map]]],
];
const VIEWS = new Map(SECTIONS.flatMap(([, views]) => views.map(([address, , view]) => [address, view])));
/* Consul's UI has these addresses for the same views. */
const ALIASES = new Map([["", "now"], ["overview", "now"], ["acls", "tokens"]]);

const TYPING_MS = 1000;		/* between two keys of one text */
const VISIT_PREFIX = "disco-visit:";

const main = document.getElementById("main");
const menu = document.getElementById("menu");
const said = document.getElementById("said");
let leave = null;		/* ends what the view follows */
let viewTitle = "";
let typed = -Infinity;		/* when the last key was pressed, if it was a character */
/*
 * Marks the entries of the browser's history since the last sign-out.  It survives a reload in them.
 * Back can also load an earlier instance of the page, which learns of a sign-out from the window's name.
 */
let visit = window.name.startsWith(VISIT_PREFIX) ? window.name : history.state?.visit ?? Math.random();

/* "#/services/web?status=critical": its parts, decoded, and its parameters. */
function place() {
	const [where, query] = location.hash.replace(/^#\/?/, "").split("?");
	let parts;

	try {
		parts = where.split("/").map(decodeURIComponent);
	} catch {
		parts = [where];		/* a stray % */
	}
	if (parts[0] === "acls" && parts.length > 1)
		parts.shift();
	if (parts.length === 2 && parts[1] === "")
		parts.pop();
	return { view: ALIASES.get(parts[0]) ?? parts[0], rest: parts.slice(1), params: new URLSearchParams(query) };
}

/*
 * Makes a parameter part of the address, which is the view's link for others; ""
 * takes it away.
 */
function remember(name, value) {
	const params = place().params;

	params.set(name, value);
	if (value === "")
		params.delete(name);
	history.replaceState({ visit }, "", (location.hash.split("?")[0] || "#/") + (params.size > 0 ? "?" + params : ""));
}

/* A page cannot delete the entries of the previous user, so Back leads to the overview instead. */
function markEntry() {
	const mine = (history.state?.visit ?? visit) === visit;

	history.replaceState({ visit }, "", mine ? location.href : "#/");
}

addEventListener("signout", () => {
	visit = window.name = VISIT_PREFIX + Math.random();
	history.replaceState({ visit }, "", "#/");
});

/* A hidden tab shows nothing but its title. */
function title(text) {
	viewTitle = text;
	document.title = (isCurrent() ? "" : "Out of date: ") + text + " · disco";
}
addEventListener("freshness", () => title(viewTitle));

function notFound(v) {
	v.main.append(heading({ title: "Page not found" }),
		emptyState("There is no page at this address", code(location.hash), " may be mistyped or out of date. Go to the ",
			el("a", { href: "#/" }, "overview"), ", or ", el("a", { href: "#/search" }, "search"), " for a service, node or key."));
}

/* Turns the view's placeholders into an error.  follow() goes on trying. */
function failed(error) {
	for (const e of main.querySelectorAll(".loading"))
		e.textContent = error.status === 403 ? "This view cannot be displayed." : "This view could not be loaded. " + error.message;
}

function show(first) {
	markEntry();
	const at = place();

	if (at.params.has("dc") && at.params.get("dc") !== chosen)
		choose(at.params.get("dc"));
	if (chosen !== "")
		remember("dc", chosen);

	if (leave !== null)
		leave.abort();
	leave = new AbortController();
	for (const a of document.querySelectorAll("#views a"))
		if (a.dataset.view === at.view)
			a.setAttribute("aria-current", "page");
		else
			a.removeAttribute("aria-current");
	main.replaceChildren();
	forgetPermissions();
	menu.setAttribute("aria-expanded", "false");
	(VIEWS.get(at.view) ?? notFound)({
		main, signal: leave.signal, rest: at.rest, params: at.params, remember, title, failed,
		say: text => { said.textContent = text; },
		/* The field of that name has chosen it, and keeps the focus. */
		go: (name, value) => {
			remember(name, value);
			show(true);
			document.getElementById(name).focus();
		},
	});
	title(main.querySelector("h1").textContent);
	if (first !== true)
		scrollTo(0, 0);
	if (at.view === "search")
		document.getElementById("filter").focus();
	else if (first !== true)
		main.focus({ preventScroll: true });
	restoreDrafts();
}

/*
 * "/" goes to the view's search field, or else to the search view.  Escape leaves the field.
 * A user may still be typing when the end of the token has removed the field.
 */
document.addEventListener("keydown", e => {
	const field = main.querySelector(":scope > .toolbar > input[type=search]");
	const typing = /^(INPUT|TEXTAREA|SELECT)$/.test(document.activeElement.tagName) || e.timeStamp - typed < TYPING_MS;

	if (e.key !== "Shift")
		typed = e.key.length === 1 ? e.timeStamp : -Infinity;
	if (e.key === "/" && !typing && document.querySelector("dialog[open]") === null) {
		e.preventDefault();
		if (field === null)
			location.hash = "#/search";
		field?.focus();
	} else if (e.key === "Escape" && document.activeElement.matches("main input[type=search]")) {
		document.activeElement.blur();
	}
});

/* The address after # is the view's: a jump must not change it. */
document.querySelector(".skip").addEventListener("click", e => {
	e.preventDefault();
	main.focus();
});

menu.addEventListener("click", () => menu.setAttribute("aria-expanded", menu.getAttribute("aria-expanded") !== "true"));
document.getElementById("views").append(...SECTIONS.map(([section, views]) => el("div", {},
	section === "" ? null : el("p", {}, section),
	el("ul", {}, views.map(([view, name]) => el("li", {}, el("a", { href: "#/" + view, "data-view": view }, name)))))));

const choice = document.getElementById("dc");
let chosen = "";		/* "": the agent's own */

/* A phone hides the selector, so the header names the datacenter that the views act on. */
function showPlace() {
	choice.value = chosen || here.datacenter;
	document.getElementById("place").textContent = here.node === "" ? chosen :
		isHome() ? here.node + " · " + here.datacenter : chosen + " via " + here.node;
}

function choose(dc) {
	chosen = dc;
	useDatacenter(dc);
	showPlace();
}

choice.addEventListener("change", () => {
	choose(choice.value);
	remember("dc", chosen);
	show();
});
restoreToken();
follow(path("catalog", "datacenters"), all => {
	document.getElementById("dcs").hidden = all.length < 2;
	choice.replaceChildren(...all.sort().map(dc => el("option", { value: dc }, dc)));
	showPlace();
}, { signal: new AbortController().signal, every: 30000, aside: true });
startHeartbeat();

watchToken(showPlace, () => {
	suspendDialog();
	said.replaceChildren();
	show(true);
});

addEventListener("hashchange", e => {
	if (!mayCloseDialog())
		return history.pushState({ visit }, "", e.oldURL);
	closeDialog();
	show();
});
show(true);
