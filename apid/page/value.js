/*
 * Converts between the bytes of a key's value and the text of a text area.
 *
 * A text area changes line endings and cannot hold arbitrary bytes.  A value that
 * would not survive it is therefore edited as Base64.
 */

/**
 * @typedef {object} Editable
 * @property {string} text
 * @property {"text" | "crlf" | "base64"} format crlf is text whose lines all end in CR LF.
 */

/** @param {string} base64 @returns {Uint8Array<ArrayBuffer>} */
export const bytesOf = base64 => Uint8Array.from(atob(base64), c => c.charCodeAt(0));

/** @param {Uint8Array} bytes @returns {string | null} null if they are not text. */
function textOf(bytes) {
	if (bytes.some(b => b < 0x20 && !"\t\n\r".includes(String.fromCharCode(b))))
		return null;
	try {
		return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
	} catch {
		return null;
	}
}

/** @param {string | null | undefined} base64 A value as the API returns it. @returns {Editable} */
export function decodeValue(base64) {
	const text = textOf(bytesOf(base64 ?? ""));

	if (text !== null && !text.includes("\r"))
		return { text, format: "text" };
	if (text !== null && !/[\r\n]/.test(text.replace(/\r\n/g, "")))
		return { text: text.replace(/\r\n/g, "\n"), format: "crlf" };
	return { text: (base64 ?? "").replace(/.{76}(?=.)/g, "$&\n"), format: "base64" };
}

/** @param {Editable} value @returns {Uint8Array<ArrayBuffer>} */
export function encodeValue({ text, format }) {
	if (format !== "base64")
		return new TextEncoder().encode(format === "crlf" ? text.replace(/\n/g, "\r\n") : text);
	try {
		return bytesOf(text);
	} catch {
		throw new Error("the text is not valid Base64.");
	}
}
