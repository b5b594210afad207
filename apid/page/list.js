/*
 * A table of any length.  Its rows are in blocks, each a tbody; those near the
 * window are drawn, and of the others there is the height.  A row that did not
 * change stays the same element, with its focus, selection and open details.
 */
import { el, head, keepDetails, line, touchedDetails } from "./dom.js";

const BLOCK = 40;		/* rows */
const NEAR = "600px 0px";	/* above and below the window */
const ROW_PX = 45;		/* until it was drawn once */

/* Removes what is not wanted, and puts the others in order. */
function sync(body, want) {
	const keep = new Set(want);
	let at;

	for (const e of [...body.children])
		if (!keep.has(e))
			e.remove();
	at = body.firstElementChild;
	for (const e of want)
		if (e === at)
			at = at.nextElementSibling;
		else
			body.insertBefore(e, at);
}

/* What somebody opened or closed in a row stays so when it is drawn anew. */
function takeOver(old, fresh) {
	const at = old.contains(document.activeElement) ? document.activeElement : null;

	keepDetails(touchedDetails(old), fresh);
	if (at === null)
		return null;
	const all = e => [...e.querySelectorAll("a, summary, button")];
	return all(fresh)[all(old).indexOf(at)] || null;
}

/*
 * key(row): a text that no other row has.  more(row): what is shown besides the
 * row itself, and given to cells as row.more.  Returns { element, set(caption, rows) }.
 */
export function list(columns, key, signal, more = /** @type {(row: any) => any} */ (() => null)) {
	const caption = el("caption", {}, "No data");	/* until set(), which a denied view never calls */
	const table = el("table", {}, caption, head(columns));
	const seen = new IntersectionObserver(on => on.forEach(e => e.isIntersecting ? draw(e.target) : clear(e.target)),
		{ rootMargin: NEAR });
	const drawn = new Map();	/* tbody: Map of key: { text, tr } */
	let rows = [], bodies = [];

	signal.addEventListener("abort", () => seen.disconnect());

	function draw(body) {
		const first = bodies.indexOf(body) * BLOCK, old = drawn.get(body) || new Map(), now = new Map();
		const had = document.activeElement;
		let focus = null;

		if (first < 0)
			return;
		for (const [i, row] of rows.slice(first, first + BLOCK).entries()) {
			const k = key(row), extra = more(row), text = JSON.stringify([row, extra]);
			let it = old.get(k);

			if (it === undefined || it.text !== text) {
				const tr = line(columns, extra === null ? row : { ...row, more: extra });

				if (it !== undefined)
					focus = takeOver(it.tr, tr) || focus;
				it = { text, tr };
			}
			it.tr.setAttribute("aria-rowindex", first + i + 2);
			now.set(k, it);
		}
		drawn.set(body, now);
		sync(body, [...now.values()].map(it => it.tr));
		/* A row that was put elsewhere has lost it. */
		if (focus !== null || (body.contains(had) && had !== document.activeElement))
			(focus || had).focus({ preventScroll: true });
	}
	/* Leaves the height of what was there. */
	function clear(body) {
		const n = Math.min(BLOCK, rows.length - bodies.indexOf(body) * BLOCK);
		/* None where the table is hidden; then all would be near the window. */
		const px = (drawn.has(body) && body.offsetHeight) || n * ROW_PX;

		if (body.contains(document.activeElement))
			return;
		drawn.delete(body);
		const room = el("td", { colspan: columns.length });
		room.style.height = px + "px";
		body.replaceChildren(el("tr", { class: "room", "aria-hidden": "true" }, room));
	}

	return {
		element: table,
		set(text, all) {
			const n = Math.ceil(all.length / BLOCK);

			rows = all;
			if (caption.textContent !== text)
				caption.textContent = text;
			table.setAttribute("aria-rowcount", all.length + 1);
			for (const body of bodies.splice(n)) {
				seen.unobserve(body);
				drawn.delete(body);
				body.remove();
			}
			while (bodies.length < n) {
				const body = el("tbody");

				bodies.push(body);
				table.append(body);
				clear(body);
				seen.observe(body);
			}
			for (const body of drawn.keys())
				draw(body);
		},
		again() {
			for (const body of drawn.keys())
				draw(body);
		},
	};
}
