/*
 * A map of the nodes: as far from each other as the network makes them, by the
 * coordinates that their agents measure (docs/internals/protocol/gossip.md).
 */
import { follow, here, known, path } from "./api.js";
import { compare, count, el, hash, put, svg } from "./dom.js";
import { list } from "./list.js";
import { emptyState, heading, loading } from "./widgets.js";

const POLL_MS = 5000;
const WIDTH = 1000, HEIGHT = 560, EDGE = 50;	/* of the drawing */
const PHONE = 768;		/* has larger letters: page.css */
const PEERS = 24;		/* others that a node's place and distance go by */
const ROUNDS = 40;
const NAMED = 40;		/* nodes that get a name in the drawing if there is room */
const LETTER = [11, 24];	/* the room for one: wide, high */
const FAR = 3;			/* times the usual distance */
const FAR_MS = 1;		/* and so much more */

/* Milliseconds of a round trip, as serf reckons it. */
export function distance(a, b) {
	let sum = 0;

	for (let i = 0; i < a.Vec.length; i++)
		sum += (a.Vec[i] - b.Vec[i]) ** 2;
	const plain = Math.sqrt(sum) + a.Height + b.Height, adjusted = plain + a.Adjustment + b.Adjustment;

	return 1000 * (adjusted > 0 ? adjusted : plain);
}

const median = numbers => numbers.sort((a, b) => a - b)[numbers.length >> 1] || 0;

/* Some others, spread over the list: the same ones each time. */
function peersOf(nodes, i) {
	const n = Math.min(PEERS, nodes.length - 1), step = (nodes.length - 1) / n;

	return Array.from({ length: n }, (_, k) => nodes[(i + 1 + Math.floor(k * step)) % nodes.length]);
}

/*
 * Places in a plane.  Eight dimensions and each node's own way to the network do
 * not fit into two, so each is drawn towards where its distances are right.
 * A node begins where it was, so that nothing jumps.
 */
function arrange(nodes, was) {
	nodes.forEach((n, i) => {
		const old = was.get(n.Node), turn = i * 2.4;

		n.x = old ? old.x : 1000 * n.Coord.Vec[0] + Math.cos(turn) * n.usual / 2;
		n.y = old ? old.y : 1000 * n.Coord.Vec[1] + Math.sin(turn) * n.usual / 2;
	});
	for (let round = 0; round < ROUNDS; round++)
		for (const n of nodes) {
			let x = 0, y = 0;

			for (const [k, p] of n.peers.entries()) {
				const dx = n.x - p.x, dy = n.y - p.y, is = Math.hypot(dx, dy) || 1e-6;
				const off = (n.ms[k] - is) / is;

				x += dx * off;
				y += dy * off;
			}
			n.x += x / n.peers.length / 2;
			n.y += y / n.peers.length / 2;
		}
}

/* 1, 2 or 5 times a power of ten, at most so long. */
function round(ms) {
	const ten = 10 ** Math.floor(Math.log10(ms));

	return [5, 2, 1].find(f => f * ten <= ms) * ten;
}

export const showMs = ms => ms.toFixed(ms < 10 ? 1 : 0) + " ms";

/* Names that do not cover each other: the first nodes' rather than the others'. */
function names(nodes, at, wide, high) {
	const taken = [];

	return nodes.slice(0, NAMED).map(n => {
		const [x, y] = at(n).map(Number), text = n.Node + (n.far ? " " + showMs(n.usual) : "");
		const long = text.length * wide, end = x + long > WIDTH - EDGE, left = end ? x - 14 - long : x + 14;

		if (taken.some(t => left < t.right && left + long > t.left && Math.abs(t.y - y) < high))
			return null;
		taken.push({ left, right: left + long, y });
		return svg("text", { x: end ? x - 14 : left, y: y + 6, class: n.far ? "far" : null,
			"text-anchor": end ? "end" : "start" }, text);
	});
}

function draw(nodes) {
	const xs = nodes.map(n => n.x), ys = nodes.map(n => n.y);
	const left = Math.min(...xs), top = Math.min(...ys), wide = Math.max(...xs) - left, high = Math.max(...ys) - top;
	const scale = Math.min((WIDTH - 4 * EDGE) / (wide || 1e-6), (HEIGHT - 3 * EDGE) / (high || 1e-6));
	const at = n => [WIDTH / 2 + (n.x - left - wide / 2) * scale, HEIGHT / 2 + (n.y - top - high / 2) * scale]
		.map(p => p.toFixed(1));
	const bar = round(250 / scale), far = nodes.filter(n => n.far);
	/* One path has all dots of a kind: there may be thousands. */
	const dots = (some, kind) => svg("path", { class: kind, d: some.map(n => "M" + at(n).join(" ") + "h0").join("") });

	return svg("svg", { viewBox: "0 0 " + WIDTH + " " + HEIGHT, class: "map", role: "img",
		"aria-label": "Map of " + count(nodes.length, "node") + ", " + far.length + " with high latency. " +
			"The table below lists the round-trip times." },
		dots(nodes.filter(n => !n.far), "near"), dots(far, "far"),
		names(nodes, at, ...LETTER.map(p => innerWidth < PHONE ? p * 1.7 : p)),
		svg("path", { class: "bar", d: "M" + EDGE + " " + (HEIGHT - 20) + "h" + bar * scale }),
		svg("text", { x: EDGE, y: HEIGHT - 32 }, bar + " ms"));
}

export async function map(v) {
	const from = v.rest.join("/");
	const at = el("div", {}, loading());
	const rows = list([
		{ name: "Node", wide: true, cell: n => el("a", { href: hash("nodes", n.Node) }, n.Node) },
		{ name: "Median round trip", n: true, cell: n => el("span", { class: n.far ? "state bad" : null }, showMs(n.usual)) },
		{ name: "From " + (from || "this node"), n: true, cell: n => n.from === null ? "" : showMs(n.from) },
		{ name: "", cell: n => el("a", { href: hash("map", n.Node) }, "Measure from " + n.Node) },
	], n => n.Node, v.signal);
	let was = new Map();

	v.main.append(heading({ title: "Latency map" }), at, rows.element);
	rows.element.hidden = true;
	await known;
	return follow(path("coordinate", "nodes"), all => {
		const nodes = (all || []).filter(n => n.Segment === "");
		const origin = nodes.find(n => n.Node === (from || here.node));

		rows.element.hidden = nodes.length < 2;
		if (nodes.length < 2)
			return put(at, emptyState("No round-trip times yet", "The map needs at least two agents, which measure them as they probe each other."));
		nodes.forEach((n, i) => {
			n.peers = peersOf(nodes, i);
			n.ms = n.peers.map(p => distance(n.Coord, p.Coord));
			n.usual = median([...n.ms]);
			n.from = origin && origin !== n ? distance(origin.Coord, n.Coord) : null;
		});
		const usual = median(nodes.map(n => n.usual));

		for (const n of nodes)
			n.far = n.usual > usual * FAR && n.usual > usual + FAR_MS;
		arrange(nodes, was);
		was = new Map(nodes.map(n => [n.Node, n]));
		nodes.sort((a, b) => b.usual - a.usual || compare(a.Node, b.Node));
		put(at, draw(nodes),
			el("p", { class: "dim" }, "The distance between two nodes shows their estimated round-trip time. " +
				"The median is " + showMs(usual) + "."));
		rows.set(count(nodes.length, "node") + ", highest latency first", nodes.map(n =>
			({ Node: n.Node, usual: n.usual, far: n.far, from: n.from })));
	}, { ...v, params: { stale: "" }, every: POLL_MS });
}
