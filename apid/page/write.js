/*
 * Sends a change, and decides whether it is done, refused or unknown.
 *
 * An error does not prove that nothing was written.  The response may be lost, or the
 * servers may apply the write after a timeout.  A browser also repeats a request whose
 * connection breaks, and the repetition then fails because the first one has succeeded.
 * After such an error, the stored state decides.
 */
import { ApiError, chosen, get, request, rest, session } from "./api.js";

const CHECK_MS = 2000;		/* between two reads of the state */
const SETTLE_MS = 15000;	/* a write arrives within this time after the servers respond again */

/**
 * @typedef {(where: string, params?: object) => Promise<any>} Read Reads from the leader of the write's datacenter.
 * @typedef {object} Change
 * @property {{ dc?: string } & Record<string, unknown>} [params]
 * @property {BodyInit} [body]
 * @property {() => string} [conflict] Returns the error for the response "false".
 * @property {(read: Read) => Promise<boolean>} applied Is the stored state what this write makes it?
 */

/**
 * Returns when the write is done, with its response if that has arrived.  Throws if it is refused.
 * @typedef {(method: string, where: string, change: Change) => Promise<{ headers: Headers, text: string } | null>} Commit
 */

/** The UI has no way to learn the result of a write. */
export class UnknownResult extends Error {}

/** @param {unknown} error @returns {boolean} A repetition does not cause such an error, unless it is "not found". */
const isRejection = error => error instanceof ApiError && error.status >= 400 && error.status < 500 && error.status !== 404;

/** @param {unknown} error @returns {boolean} */
const isLost = error => !(error instanceof ApiError) || error.unknown;

/**
 * Reads the state until the write appears, or can no longer be under way.
 * @param {() => Promise<boolean>} check @param {Error} cause @param {(text: string) => void} onUnknown
 */
async function settle(check, cause, onUnknown) {
	const signal = session(), reason = cause.message.replace(/\.?\s*$/, ".");
	const text = "The result is unknown, so the change may or may not take effect: " + reason;
	const timer = setTimeout(() => onUnknown(text + " The page shows the result as soon as it is known."), CHECK_MS);

	try {
		/* since: from then on, every read has succeeded. */
		for (let since = Infinity; ; await rest(CHECK_MS)) {
			signal.throwIfAborted();
			const isLast = performance.now() - since > SETTLE_MS;
			/** @type {boolean | Error} */
			const found = await check().catch(error => error);

			if (found === true)
				return;
			if (isRejection(found))
				throw new UnknownResult(text);
			if (found === false && isLast)
				throw new Error("The change has not taken effect. Its request had failed: " + reason);
			since = found === false ? Math.min(since, performance.now()) : Infinity;
		}
	} finally {
		clearTimeout(timer);
	}
}

/**
 * @param {(text: string) => void} onUnknown Shows that the result is unknown so far.
 * @returns {Commit}
 */
export const committer = onUnknown => async (method, where, { params = {}, body, conflict, applied }) => {
	const dc = params.dc ?? chosen();
	const check = () => applied((route, more) => get(route, { params: { dc, consistent: "", ...more } }));
	const response = await request(method, where, { params, body }).catch((/** @type {Error} */ error) => error);

	if (!(response instanceof Error) && (conflict === undefined || response.text.trim() !== "false"))
		return response;
	if (isRejection(response))
		throw response;
	if (response instanceof Error && isLost(response))
		return settle(check, response, onUnknown).then(() => null);
	/** @type {boolean | Error} */
	const found = await check().catch(error => error);

	if (found === true)
		return null;
	if (response instanceof Error)
		throw response;
	if (found !== false)
		return settle(check, found, onUnknown).then(() => null);
	throw new Error(conflict?.());
};
