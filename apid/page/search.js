/*
 * One search across services, nodes, instances and keys.  The page has all names of
 * services, nodes and keys.  Instances are too many, so the servers filter them.
 */
import { follow, path } from "./api.js";
import { compare, el, hash, put, tags, visible } from "./dom.js";
import { keyAddress } from "./keys.js";
import { withoutSidecars } from "./sidecars.js";
import { filteredList, heading, notice } from "./widgets.js";

const POLL_MS = 3000;		/* a browser has too few connections for blocking queries */
const BYTES_PER_MS = 10;	/* a long list is read so much less often */
const TYPING_MS = 300;
const SERVICES_MAX = 10;	/* whose instances are read */
const PART_MIN = 3;		/* a shorter text must be a whole ID or address */

/**
 * @typedef {{ kind: string, name: string, href: string, details: string[] }} Result
 * @typedef {{ Node: { Node: string, Address: string },
 *     Service: { ID: string, Service: string, Address: string, Port: number } }} Instance
 * @typedef {(where: string, params: object, signal: AbortSignal, fn: (data: any) => void) => void} Poll
 */

/** @type {{ what: string, where: string, params: object, results: (data: any) => Result[] }[]} */
const SOURCES = [
	{ what: "services", where: path("catalog", "services"), params: {},
		results: (/** @type {Record<string, string[] | null>} */ all) => withoutSidecars(Object.keys(all)).map(name =>
			({ kind: "Service", name, href: hash("services", name), details: all[name] ?? [] })) },
	{ what: "nodes", where: path("catalog", "nodes"), params: {},
		results: (/** @type {{ Node: string, Address: string }[]} */ all) => all.map(n =>
			({ kind: "Node", name: n.Node, href: hash("nodes", n.Node), details: [n.Address] })) },
	{ what: "keys", where: path("kv", ""), params: { keys: "" },
		results: (/** @type {string[] | null} */ all) => (all ?? []).map(name => ({ kind: "Key", name, href: keyAddress(name), details: [] })) },
];

/**
 * Returns an operand of "matches" that ignores case.  A filter's strings cannot contain their own quote.
 * @param {string} text @param {boolean} whole @returns {string}
 */
function pattern(text, whole) {
	const literal = text.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&").replace(/`/g, "\\x60");

	return "`(?i)" + (whole ? "^" + literal + "$" : literal) + "`";
}

/**
 * Returns the filter for instances with this ID, address, or address and port.  It
 * leaves out those that the row of their service or node already stands for.
 * @param {string} text @param {boolean} whole @returns {string}
 */
function instanceFilter(text, whole) {
	const [, host, port] = /^\[?(.+?)\]?:([1-9]\d{0,4})$/.exec(text) ?? [];
	const terms = [`(Service.ID matches ${pattern(text, whole)} and Service.Service not matches ${pattern(text, false)})`,
		`Service.Address matches ${pattern(text, whole)}`];

	if (host !== undefined)
		terms.push(`(Service.Port == ${port} and (Service.Address matches ${pattern(host, true)} or ` +
			`(Service.Address == "" and Node.Address matches ${pattern(host, true)})))`);
	return terms.join(" or ");
}

/** @param {Instance} instance @returns {Result} */
function instanceResult({ Node, Service }) {
	const host = Service.Address || Node.Address;

	return { kind: "Instance of " + Service.Service + " on " + Node.Node, name: Service.ID,
		href: hash("services", Service.Service) + "?" + new URLSearchParams({ filter: Service.ID + " " + Node.Node }),
		details: [!Service.Port ? host : (host.includes(":") ? "[" + host + "]" : host) + ":" + Service.Port] };
}

/**
 * Finds the services that have a matching instance, and then reads those instances.
 * Whole matches come first, so that 10.0.0.1 is not lost among 10.0.0.100 and the like.
 * @param {string} text @param {AbortSignal} signal @param {Poll} poll
 * @param {(found: Result[], cut: boolean) => void} fn cut is true if more services match.
 */
function followInstances(text, signal, poll, fn) {
	const filters = [instanceFilter(text, true), instanceFilter(text, text.length < PART_MIN)];
	/** @type {string[][]} For each filter. */
	const matches = [];
	let reading = new AbortController();

	/** @param {Instance} i @returns {number} */
	const rank = i => [i.Service.ID, i.Service.Address].some(s => s?.toLowerCase() === text.toLowerCase()) ? 0 : 1;

	function read() {
		const names = withoutSidecars(matches.flat()), some = names.slice(0, SERVICES_MAX);
		/** @type {Map<string, Instance[]>} */
		const found = new Map();

		function report() {
			if (found.size === some.length)
				fn([...found.values()].flat().sort((a, b) => rank(a) - rank(b) || compare(a.Service.ID, b.Service.ID) ||
					compare(a.Node.Node, b.Node.Node)).map(instanceResult), names.length > some.length);
		}
		reading.abort();
		reading = new AbortController();
		for (const name of some)
			poll(path("health", "service", name), { filter: filters[1] }, reading.signal, all => { found.set(name, all ?? []); report(); });
		report();
	}

	signal.addEventListener("abort", () => reading.abort());
	filters.forEach((filter, i) => poll(path("internal", "ui", "services"), { filter, rows: SERVICES_MAX + 1 }, signal, all => {
		matches[i] = all.map((/** @type {{ Name: string }} */ s) => s.Name);
		if (matches[0] && matches[1])
			read();
	}));
}

/** @param {import("./widgets.js").View} v */
export function search(v) {
	const problems = el("div", {}), progress = el("p", { class: "dim", role: "status" });
	/** @type {Map<string, Result[]>} */
	const found = new Map();
	/** @type {Map<string, string>} */
	const errors = new Map();
	let instances = new AbortController(), timer = 0;

	v.main.append(heading({ title: "Search",
		summary: "Find a service by its name or tag, a node by its name or address, an instance by its ID or address, or a key by its name." }), problems);
	const rows = filteredList(v, {
		noun: "name",
		key: (/** @type {Result} */ r) => r.href + r.kind,
		matches: r => r.name + " " + r.details.join(" "),
		none: "There are no services, nodes or keys that you have permission to read.",
		changed: () => searchInstances(TYPING_MS),
		columns: [
			{ name: "Name", wide: true, cell: r => el("a", { href: r.href }, visible(r.name)) },
			{ name: "Type", cell: r => r.kind },
			{ name: "Tags or address", cell: r => tags(r.details) },
		],
	});

	function draw() {
		const all = ["services", "nodes", "instances", "keys"].flatMap(what => found.get(what) ?? []);

		put(problems, [...errors].map(([what, text]) => notice("warn", "The " + what + " could not be searched: " + text)));
		/* An empty list is a result only if every source has responded. */
		if (all.length > 0 ? SOURCES.every(s => found.has(s.what) || errors.has(s.what)) : SOURCES.every(s => found.has(s.what)))
			rows.set(all);
	}

	/** @param {string} what @returns {Poll} */
	const pollOf = what => (where, params, signal, fn) => follow(where, data => {
		errors.delete(what);
		fn(data);
		draw();
	}, { signal, params: { ...params, stale: "" }, every: length => Math.max(POLL_MS, length / BYTES_PER_MS), aside: true, failed(error) {
		errors.set(what, error.message);
		draw();
	} });

	function stop() {
		clearTimeout(timer);
		instances.abort();
	}

	/** @param {number} delay In ms. */
	function searchInstances(delay) {
		const text = rows.choice().search;

		stop();
		instances = new AbortController();
		found.delete("instances");
		errors.delete("instances");
		progress.textContent = text === "" ? "" : "The instances have not been searched yet.";
		draw();
		if (text !== "")
			timer = setTimeout(() => followInstances(text, instances.signal, pollOf("instances"), (results, cut) => {
				found.set("instances", results);
				progress.textContent = cut ? "Only the instances of " + SERVICES_MAX + " services are shown. Type more of the ID or address." : "";
			}), delay);
	}

	v.main.querySelector(".toolbar")?.append(progress);
	v.signal.addEventListener("abort", stop);
	for (const s of SOURCES)
		pollOf(s.what)(s.where, s.params, v.signal, data => found.set(s.what, s.results(data)));
	searchInstances(0);
}
