/*
 * The agent's clock.  The times in the API come from the cluster, so the UI must not
 * compare them with the browser's clock, which may be wrong.
 */

const RESOLUTION_MS = 1000;	/* of the header Date */

let offset = 0;			/* ms by which the agent is ahead of the browser */

/**
 * Corrects the offset as little as a response demands.  So a slow response does no harm.
 * @param {string | null} date Its header Date. @param {number} sent The browser's time of the request.
 */
export function observeClock(date, sent) {
	const at = Date.parse(date ?? "");

	if (!Number.isNaN(at))
		offset = Math.min(Math.max(offset, at - Date.now()), at + RESOLUTION_MS - sent);
}

/** @param {number} [at] A time of the browser; by default the present. @returns {number} The same on the agent's clock. */
export const agentTime = (at = Date.now()) => at + offset;
