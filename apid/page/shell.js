/*
 * Shell quoting for the commands that the web UI suggests.  The rules are those of
 * common/base/shell_word.h.
 */

/** @param {string} c @returns {string} The character as it appears between single quotes. */
function inQuotes(c) {
	if (c === "'" || c === "\\")
		return "'\\" + c + "'";
	return c < " " || c === "\x7f" ? "'$'\\" + c.charCodeAt(0).toString(8).padStart(3, "0") + "''" : c;
}

/** @param {string} word @returns {string} The value of an option, quoted if necessary. */
export const shellWord = word => /^[\w.:@/-]+$/.test(word) ? word : "'" + [...word].map(inQuotes).join("") + "'";

/** @param {string} word @returns {string} A command's last argument, which must not become an option. */
export const shellOperand = word => (word.startsWith("-") ? "-- " : "") + shellWord(word);
