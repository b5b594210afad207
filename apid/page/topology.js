/*
 * The drawing of a service's callers and upstreams in the mesh.
 */
import { get, hasToken, here, isHome, known, pacer, path, rest } from "./api.js";
import { compare, count, el, hash, put, state } from "./dom.js";
import { isHealthy, readMesh } from "./mesh.js";
import { shellOperand } from "./shell.js";
import { statusOf } from "./status.js";
import { button, code, notice } from "./widgets.js";

const POLL_MS = 5000;
const SHOWN = 5;		/* connections on each side, until the user wants all */

/**
 * @typedef {import("./mesh.js").Connection} Connection
 * @typedef {import("./mesh.js").Instance} Instance
 * @typedef {import("./widgets.js").Content} Content
 */

/** @param {string} text @returns {HTMLElement} */
const fault = text => el("p", { class: "fault" }, text);

/** @param {...Content} content @returns {HTMLElement} */
const remark = (...content) => el("p", { class: "dim" }, content);

/** @param {string} text @returns {string} */
const sentence = text => text.charAt(0).toUpperCase() + text.slice(1).replace(/\.?$/, ".");

/** @param {import("./mesh.js").Path} p @param {boolean} [allowed] by the intentions @returns {HTMLElement | null} */
function observation(p, allowed) {
	const reset = / ended the connection without a response: .*/;
	const cause = allowed === undefined ? " It denies the caller, or cannot reach its application." :
		allowed ? " It probably cannot reach its application." : "";

	if (!p.Failing)
		return null;
	return fault(p.Failures + " of " + count(p.Attempts, "attempt") + " failed. " + (reset.test(p.LastError) ?
		"The sidecar of " + p.LastError.replace(reset, " closed the connection." + cause) :
		sentence(p.LastError)));
}

/**
 * Returns the totals of the destination's sidecars, or else those of the caller's.
 * @param {Connection} c @returns {HTMLElement | null}
 */
function totals({ arrivals = [], paths }) {
	/** @param {number[]} numbers */
	const sum = numbers => numbers.reduce((a, b) => a + b, 0);
	const denied = sum(arrivals.map(x => x.Denied)), failed = sum(arrivals.map(x => x.Failures));
	const error = arrivals.find(x => x.LastError)?.LastError, attempts = sum(paths.map(p => p.Attempts));

	if (arrivals.length > 0)
		return remark(count(sum(arrivals.map(x => x.Connections)), "connection") + " arrived",
			denied > 0 ? ", " + denied + " denied" : "", failed > 0 ? ", " + failed + " failed" : "", ".",
			error ? " Last error: " + error + "." : "");
	return attempts === 0 || paths.some(p => p.Failing) ? null :
		remark(count(attempts, "attempt") + ", " + sum(paths.map(p => p.Failures)) + " failed.");
}

/** @param {Connection} c @returns {Content} */
function decision({ allowed, intention: x, error, query }) {
	const by = allowed ? "Allowed by the " : "Denied by the ";

	if (allowed === undefined)
		return query ? "This is a prepared query. The intentions of its result decide." : error;
	if (x === undefined)
		return by + "default policy.";
	return [by, "intention ", el("a", { href: "#/intentions?" + new URLSearchParams({ filter: x.SourceName + " " + x.DestinationName }) },
		x.SourceName + " → " + x.DestinationName), !allowed && x.Action !== "deny" ? ", because it has HTTP or JWT rules." : "."];
}

/** @param {Connection} c @returns {boolean} */
const isFailing = c => c.empty || c.paths.some(p => p.Failing);

/** @param {Connection} c @returns {number} Broken connections come first. */
const rank = c => isFailing(c) ? 0 : c.undeclared ? 3 : c.allowed === false ? 1 : 2;

/** @param {Connection} c @returns {HTMLElement} */
function box(c) {
	const href = hash("services", c.target ?? c.name) + (c.datacenter ? "?" + new URLSearchParams({ dc: c.datacenter }) : "");
	const [word, text] = c.empty ? ["failed", "no instance"] : c.allowed === false ? ["deny", "denied"] :
		isFailing(c) ? ["failed", "failing"] : c.allowed ? ["allow", "allowed"] : ["unknown", "unknown"];

	return el("li", { class: word === "allow" ? "ok" : word === "unknown" ? null : "bad" }, el("div", { class: "card" },
		state(word, text),
		el("strong", {}, c.name === "*" ? "Any other service" : c.query ? c.name : el("a", { href }, c.name)),
		c.datacenter ? " in " + c.datacenter : "",
		c.target ? remark("A resolver redirects it to " + c.target + ".") : null,
		remark(decision(c)),
		c.misspelt ? remark("The intention for " + c.misspelt + " does not apply, because an allow needs the same letter case.") : null,
		c.seen ? remark("A transparent sidecar has called the virtual address.") : null,
		c.undeclared ? remark("No upstream to this service was found.") : null,
		totals(c),
		c.empty ? fault("No healthy instance with a sidecar was found.") : c.paths.map(p => observation(p, c.allowed))));
}

/** @param {string} name @param {Instance[]} proxies @param {import("./mesh.js").Sidecar[]} sidecars @returns {HTMLElement} */
function ownBox(name, proxies, sidecars) {
	const healthy = proxies.filter(isHealthy).length, denied = sidecars.reduce((n, s) => n + s.Denied, 0);

	return el("div", { class: "self" }, el("div", { class: "card" }, el("strong", {}, name),
		(healthy === 0 || proxies.some(p => statusOf(p.Checks) === "critical") ? fault : remark)(healthy + " of " + count(proxies.length, "instance") + " healthy in the mesh"),
		denied > 0 ? remark(count(denied, "connection") + " denied") : null,
		sidecars.map(s => [s.Problems.map(p => fault(sentence(p))), s.Notices.map(n => remark(sentence(n))),
			s.Paths.filter(p => p.Upstream === "").map(p => observation(p))])));
}

/** @param {string} name @returns {HTMLElement} */
function footnote(name) {
	return el("p", { class: "hint" }, isHome() ? "Failed connections are shown only for the sidecars on " + (here.node || "this node") + ". " :
		"Failed connections are not shown for another datacenter. ",
	here.judged ? "Callers that " + (hasToken() ? "your token may not read" : "need a token") + " are left out. " : "",
	"To test a path, run ", code("discoctl why CALLER " + shellOperand(name)), " on the caller's node.");
}

/**
 * Draws into the section until the view is left.  A service outside the mesh has no drawing.
 * @param {import("./widgets.js").View} v @param {string} name @param {HTMLElement} section
 * @param {(proxies: Instance[]) => void} onProxies
 */
export async function showTopology(v, name, section, onProxies) {
	const expanded = new Set(), pace = pacer();
	/** @type {Instance[]} */
	let proxies = [];
	let last = "";

	/** @param {string} title @param {Connection[]} all @returns {HTMLElement} */
	function side(title, all) {
		const kind = title.toLowerCase(), place = el("div", { class: kind });
		const named = all.filter(c => c.name !== "*").sort((a, b) => rank(a) - rank(b) || compare(a.name, b.name));

		function draw() {
			const open = expanded.has(kind);
			const toggle = button(open ? "Show fewer" : "Show all " + named.length + " " + kind, () => {
				expanded[open ? "delete" : "add"](kind);
				draw();
			});

			toggle.id = "all-" + kind;
			put(place, el("h3", {}, title), el("ul", {}, (open ? named : named.slice(0, SHOWN)).map(box),
				all.filter(c => c.name === "*").map(box), all.length > 0 ? null : el("li", {}, el("div", { class: "card dim" }, "None"))),
			named.length > SHOWN ? toggle : null);
		}
		draw();
		return place;
	}

	/** @param {unknown} data @param {() => Content} content It is drawn only if the data has changed. */
	function show(data, content) {
		const text = JSON.stringify(data);

		if (text !== last)
			put(section, proxies.length === 0 ? null : [el("h2", {}, "Service mesh"), content(), el("h2", {}, "Instances")]);
		last = text;
	}

	async function update() {
		proxies = await get(path("health", "connect", name), { signal: v.signal });
		onProxies(proxies);
		if (proxies.length === 0)
			return show(null, () => null);
		const mesh = await readMesh(v.signal, name, proxies);

		show([mesh, proxies.map(p => statusOf(p.Checks))], () => [el("div", { class: "topology" }, side("Callers", mesh.callers),
			ownBox(name, proxies, mesh.sidecars), side("Upstreams", mesh.upstreams)), footnote(name)]);
	}

	await known;
	while (!v.signal.aborted) {
		const started = performance.now();

		await update().catch(error => show(error.message, () => notice("warn", "Could not load the connections: " + error.message)));
		await rest(Math.max(POLL_MS, pace(performance.now() - started)), v.signal);
	}
}
