/*
 * A list of which the server sends only the rows that are shown.  The server
 * searches, filters and sorts as filteredList() does.  A list that has all its
 * rows, because it is short or the server cannot select, asks for nothing more.
 * Failing rows come first, so that the first page does not hide them.
 */
import { follow } from "./api.js";
import { el } from "./dom.js";
import { button, filteredList } from "./widgets.js";

const FIRST_ROWS = 200;
const TYPING_MS = 300;

/**
 * @template Row
 * @typedef {object} Source
 * @property {string} where
 * @property {object} [params]
 * @property {(data: any) => Row[]} [rows] Turns a response into the rows.
 */

/**
 * Appends the list, and keeps it current.  Returns a function that redraws it.
 * @template Row
 * @param {import("./widgets.js").View} v
 * @param {import("./widgets.js").ListOptions<Row>} options
 * @param {Source<Row>} source
 * @returns {() => void}
 */
export function pagedList(v, options, { where, params = {}, rows = data => data }) {
	const list = filteredList(v, { ...options, order: "health", changed });
	const more = el("p", { hidden: true }, button("Show more", () => { limit *= 2; ask(); }));
	const wanted = () => ({ ...params, ...list.choice(), rows: limit, stale: "" });
	let limit = FIRST_ROWS, complete = false, request = new AbortController(), timer = 0;

	function stop() {
		clearTimeout(timer);
		request.abort();
	}
	function ask() {
		const asked = wanted();

		stop();
		request = new AbortController();
		follow(where, (data, partial, totals) => {
			const found = rows(data);

			complete = totals === null || totals.rows === found.length;
			/* The list has outgrown the page, and was filtered in the browser so far. */
			if (!complete && JSON.stringify(asked) !== JSON.stringify(wanted()))
				return ask();
			more.hidden = totals === null || totals.matches <= found.length;
			list.set(found, partial, complete ? null : totals);
		}, { ...v, signal: request.signal, params: asked });
	}
	function changed() {
		if (complete)
			return;
		stop();
		limit = FIRST_ROWS;
		more.hidden = true;
		timer = setTimeout(ask, TYPING_MS);
	}

	v.main.append(more);
	v.signal.addEventListener("abort", stop);
	ask();
	return list.redraw;
}
