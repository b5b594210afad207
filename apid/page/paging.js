/*
 * A list of which the server sends only the rows that are shown.  The server
 * searches and sorts as filteredList() does.  A list that has all its rows,
 * because it is short or the server cannot select, asks for nothing more.
 *
 * The server knows only whether a row has critical or warning checks.  To filter or
 * sort by status, the page therefore grows until it has all such rows.
 */
import { follow } from "./api.js";
import { el } from "./dom.js";
import { foldSidecars } from "./sidecars.js";
import { followChecks } from "./status.js";
import { button, filteredList } from "./widgets.js";

const FIRST_ROWS = 200;
export const ALL_ROWS = 100000;
const TYPING_MS = 300;

/** @param {any} row @returns {boolean} */
const hasBadChecks = row => [row, row.sidecar].some(r => r?.ChecksCritical > 0 || r?.ChecksWarning > 0);

/**
 * @template Row
 * @typedef {object} Source
 * @property {string} where
 * @property {object} [params]
 * @property {(data: any[], index: import("./status.js").Index) => Row[]} rows Turns a response into the rows.
 */

/**
 * Appends the list, and keeps it current.  Returns a function that redraws it.
 * @template Row
 * @param {import("./widgets.js").View} v
 * @param {import("./widgets.js").ListOptions<Row>} options
 * @param {Source<Row>} source
 * @returns {() => void}
 */
export function pagedList(v, options, { where, params = {}, rows }) {
	const list = filteredList(v, { ...options, order: "health", changed });
	const more = el("p", { hidden: true }, button("Show more", () => { limit *= 2; ask(); }));
	let limit = FIRST_ROWS, complete = false, request = new AbortController(), timer = 0;
	/** @type {import("./status.js").Index | null} */
	let index = null;
	/** @type {(() => void) | null} */
	let draw = null;

	function wanted() {
		const { search, health, sort } = list.choice();

		return { ...params, search, sort: health ? "health" : sort, rows: health === "passing" ? ALL_ROWS : limit, stale: "" };
	}
	function stop() {
		clearTimeout(timer);
		request.abort();
		draw = null;
	}
	function ask() {
		const asked = wanted();

		stop();
		request = new AbortController();
		follow(where, (data, partial, totals) => {
			const found = foldSidecars(data), cut = totals !== null && totals.matches > found.length;

			complete = totals === null || totals.rows === found.length;
			/* The list has outgrown the page, and was filtered in the browser so far. */
			if (!complete && JSON.stringify(asked) !== JSON.stringify(wanted()))
				return ask();
			if (cut && asked.sort === "health" && asked.rows < ALL_ROWS && found.every(hasBadChecks)) {
				limit *= 4;
				return ask();
			}
			more.hidden = !cut || list.choice().health !== "";
			draw = () => index && list.set(rows(found, index), partial, complete ? null : totals);
			draw();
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
	addEventListener("freshness", () => draw?.(), { signal: v.signal });
	followChecks(v, found => { index = found; draw?.(); });
	ask();
	return list.redraw;
}
