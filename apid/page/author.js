/*
 * The author of a change.  The servers name a token by its whole accessor ID, and add
 * its description for viewers with acl:read.
 */
import { el, hash } from "./dom.js";

const TOKEN = /token ([0-9a-f-]{36})(?: "((?:[^"\\]|\\.)*)")?/i;

/**
 * @param {string} accessor @param {string | undefined} description
 * @param {boolean} linked The viewer may read tokens.
 * @returns {HTMLElement}
 */
export const shortToken = (accessor, description, linked) => el(linked ? "a" : "span",
	{ href: linked && hash("tokens", accessor), title: "Token " + accessor }, description || accessor.slice(0, 8));

/** @param {string} text @param {boolean} [linked] @returns {import("./widgets.js").Content} */
export function author(text, linked = false) {
	const found = TOKEN.exec(text);

	if (found === null)
		return text;
	const description = found[2]?.replace(/\\(["\\])/g, "$1");

	return [text.slice(0, found.index), description ? "" : "token ", shortToken(found[1], description, linked || Boolean(description)),
		author(text.slice(found.index + found[0].length), linked)];
}
