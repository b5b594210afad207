/*
 * Selects the one window that may send blocking queries.  A browser has six connections
 * for all its windows of an agent, and each blocking query holds one of them.
 *
 * The window that was opened or used last announces that, and the others then poll.
 * A "windowchange" event follows each change.
 */

/** @returns {BroadcastChannel | null} null if the browser's settings forbid it. */
function openChannel() {
	try {
		return new BroadcastChannel("disco-window");
	} catch {
		return null;
	}
}

const channel = openChannel();
let foremost = false;

/** @returns {boolean} */
export const mayBlock = () => foremost && !document.hidden;

/** @param {boolean} now */
function setForemost(now) {
	if (now === foremost)
		return;
	foremost = now;
	if (now)
		channel?.postMessage(null);
	dispatchEvent(new Event("windowchange"));
}

function claim() {
	if (!document.hidden)
		setForemost(true);
}

channel?.addEventListener("message", () => setForemost(false));
for (const type of ["focus", "hashchange", "visibilitychange"])
	addEventListener(type, claim);
claim();
