/*
 * The frame of the page: which view is shown, by the address after #, and what
 * all of them have: the navigation, the datacenter, whether the agent answers.
 */
import { watchAlone } from "./alone.js";
import { follow, here, path, useDatacenter, watchLink } from "./api.js";
import { el } from "./dom.js";
import { watchToken } from "./token.js";
import { NAMES, VIEWS } from "./views.js";

const main = document.getElementById("main");
const link = document.getElementById("link");
const said = document.getElementById("said");
let leave = null;		/* ends what the view follows */

/* "#/services/web?status=critical": its parts, decoded, and its parameters. */
function place() {
	const [where, query] = location.hash.replace(/^#\/?/, "").split("?");
	let parts;

	try {
		parts = where.split("/").map(decodeURIComponent);
	} catch {
		parts = [""];		/* a stray % */
	}
	return { view: Object.hasOwn(VIEWS, parts[0]) ? parts[0] : "now", rest: parts.slice(1),
		params: new URLSearchParams(query) };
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
	history.replaceState(null, "", (location.hash.split("?")[0] || "#/") + (params.size > 0 ? "?" + params : ""));
}

function title(text) {
	document.title = text + " · disco";
}

function show(first) {
	const at = place();

	if (at.params.has("dc") && at.params.get("dc") !== chosen)
		choose(at.params.get("dc"));
	if (chosen !== "")
		remember("dc", chosen);

	if (leave !== null)
		leave.abort();
	leave = new AbortController();
	for (const a of document.querySelectorAll("nav a"))
		if (a.dataset.view === at.view)
			a.setAttribute("aria-current", "page");
		else
			a.removeAttribute("aria-current");
	main.replaceChildren();
	VIEWS[at.view]({
		main, signal: leave.signal, rest: at.rest, params: at.params, remember, title,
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
		main.focus();
}

/* The first field that filters takes "/"; Escape gives it back. */
document.addEventListener("keydown", e => {
	const field = main.querySelector("input[type=search]");
	const typing = /^(INPUT|TEXTAREA|SELECT)$/.test(document.activeElement.tagName);

	if (e.key === "/" && !typing && field !== null) {
		e.preventDefault();
		field.focus();
	} else if (e.key === "Escape" && document.activeElement === field) {
		field.blur();
	}
});

/* The address after # is the view's: a jump must not change it. */
document.querySelector(".skip").addEventListener("click", e => {
	e.preventDefault();
	main.focus();
});

watchLink(error => {
	link.textContent = error === null ? "" : "Request failed: " + error.message;
	link.className = error === null ? "" : "off";
});

document.getElementById("views").append(...Object.entries(NAMES).map(([view, name]) =>
	el("li", {}, el("a", { href: "#/" + view, "data-view": view }, name))));

const choice = document.getElementById("dc");
let chosen = "";		/* "": the agent's own */

function choose(dc) {
	chosen = choice.value = dc;
	useDatacenter(dc);
}

choice.addEventListener("change", () => {
	choose(choice.value);
	remember("dc", chosen);
	show();
});
follow(path("catalog", "datacenters"), all => {
	document.getElementById("dcs").hidden = all.length < 2;
	choice.replaceChildren(...all.sort().map(dc => el("option", { value: dc }, dc)));
	choice.value = chosen || here.datacenter;
}, { signal: new AbortController().signal, every: 30000, aside: true });
watchAlone();

watchToken(self => {
	document.getElementById("place").textContent = self === null ? "" : here.node + " · " + here.datacenter;
	choice.value = chosen || here.datacenter;
}, () => show(true));

addEventListener("hashchange", show);
show(true);
