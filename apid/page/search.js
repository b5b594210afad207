/*
 * One search across the names of services, nodes and keys.
 */
import { get, path } from "./api.js";
import { el, hash, tags } from "./dom.js";
import { keyAddress } from "./keys.js";
import { withoutSidecars } from "./sidecars.js";
import { filteredList, heading, notice } from "./widgets.js";

/** @typedef {{ kind: string, name: string, href: string, details: string[] }} Result */

/** @type {{ what: string, where: string, params: object, results: (data: any) => Result[] }[]} */
const SOURCES = [
	{ what: "services", where: path("catalog", "services"), params: {},
		results: (/** @type {Record<string, string[] | null>} */ all) => withoutSidecars(Object.keys(all)).map(name =>
			({ kind: "Service", name, href: hash("services", name), details: all[name] ?? [] })) },
	{ what: "nodes", where: path("catalog", "nodes"), params: {},
		results: (/** @type {{ Node: string, Address: string }[]} */ all) => all.map(n =>
			({ kind: "Node", name: n.Node, href: hash("nodes", n.Node), details: [n.Address] })) },
	{ what: "keys", where: path("kv", ""), params: { keys: "" },
		results: (/** @type {string[]} */ all) => all.map(name => ({ kind: "Key", name, href: keyAddress(name), details: [] })) },
];

/** @param {import("./widgets.js").View} v */
export async function search(v) {
	const problems = el("div", {});

	v.main.append(heading({ title: "Search", summary: "Find a service, a node or a key by its name, tag or address." }), problems);
	const rows = filteredList(v, {
		noun: "name",
		key: (/** @type {Result} */ r) => r.href,
		matches: r => r.name + " " + r.details.join(" "),
		none: "There are no services, nodes or keys that you have permission to read.",
		columns: [
			{ name: "Name", wide: true, cell: r => el("a", { href: r.href }, r.name) },
			{ name: "Type", cell: r => r.kind },
			{ name: "Tags or address", cell: r => tags(r.details) },
		],
	});
	const found = await Promise.all(SOURCES.map(s => get(s.where, { params: { ...s.params, stale: "" }, signal: v.signal }).then(s.results).catch(error => {
		problems.append(notice("warn", "The " + s.what + " were not searched: " + error.message));
		return [];
	})));

	if (!v.signal.aborted)
		rows.set(found.flat());
}
