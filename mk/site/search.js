// The search of the HTML manual.  mk/html writes SECTIONS into sections.js, because
// a page that is opened from a file may load scripts but not data.
/* global SECTIONS */
"use strict";

/** @typedef {{url: string, page: string, heading: string, text: string}} Section */
/** @type {Section[]} */
// @ts-expect-error: sections.js does not exist in the source tree.
const sections = SECTIONS;
const field = /** @type {HTMLInputElement} */ (document.getElementById("search"));
const results = /** @type {HTMLElement} */ (document.getElementById("results"));
const page = /** @type {HTMLElement} */ (document.getElementById("page"));
const MAX_RESULTS = 50;

/**
 * Returns 0 unless the section has all words.  Words in its heading count most.
 * @param {Section} section
 * @param {string[]} words
 */
function score(section, words) {
	const heading = `${section.page} ${section.heading}`.toLowerCase();
	const text = section.text.toLowerCase();
	const scores = words.map(word =>
		(heading.includes(word) ? 10 : 0) + Math.min(text.split(word).length - 1, 5));
	return scores.includes(0) ? 0 : scores.reduce((a, b) => a + b, 0);
}

/**
 * Returns a link to the section, with the text around the word.
 * @param {Section} section
 * @param {string} word
 */
function resultItem(section, word) {
	const item = document.createElement("li");
	const link = item.appendChild(document.createElement("a"));
	link.href = `${results.dataset.top}/${section.url}`;
	link.textContent = [...new Set([section.page, section.heading])].join(": ");
	const at = section.text.toLowerCase().indexOf(word);
	const start = section.text.lastIndexOf(" ", at - 60) + 1;
	item.appendChild(document.createElement("p")).textContent =
		section.text.slice(start, start + 200);
	return item;
}

function search() {
	const words = field.value.toLowerCase().split(/\s+/).filter(word => word);
	const found = sections.map(section => ({ section, score: score(section, words) }))
		.filter(hit => hit.score > 0).sort((a, b) => b.score - a.score);
	results.textContent = found.length ? "" : "No section has all of these words.";
	results.append(...found.slice(0, MAX_RESULTS).map(hit => resultItem(hit.section, words[0])));
	results.hidden = words.length === 0;
	page.hidden = !results.hidden;
}

field.addEventListener("input", search);
// A result on the current page loads nothing, so the page must be shown again.
results.addEventListener("click", event => {
	if (event.target instanceof HTMLAnchorElement) {
		field.value = "";
		search();
	}
});
