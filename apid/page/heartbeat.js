/*
 * The heartbeat, which finds out whether the agent and the servers respond.  The
 * views cannot tell, because a blocking query is also silent while nothing changes.
 */
import { leaveDegradedMode, readDegradedMode } from "./alone.js";
import { ApiError, chosen, HIDDEN_MS, path, probe, rest, restartReads } from "./api.js";
import { reportLink } from "./freshness.js";

const BEAT_MS = 2000;
const OUTAGE_BEAT_MS = 1000;
const ASLEEP_MS = 20000;	/* after a longer gap between two beats, connections may be dead */

/** @returns {Promise<[problem: string, leader: string | null]>} */
async function beat() {
	/** @type {string | null | Error} */
	const found = await probe(path("status", "leader")).catch(error => error);
	const leader = typeof found === "string" ? found : null;

	/* A proxy or http_config may block this route.  The views' own requests decide then. */
	if (leader || found === null || (found instanceof ApiError && found.status < 500)) {
		leaveDegradedMode();
		return ["", leader];
	}
	if (!await readDegradedMode(leader !== null))
		return ["The agent does not respond.", null];
	return [leader === "" ? "The cluster has no leader." : "The servers do not respond.", leader];
}

/** Runs for as long as the page is open. */
export async function startHeartbeat() {
	for (let before = "", last = Date.now(); ;) {
		const dc = chosen(), [problem, leader] = await beat();

		if (dc !== chosen())
			continue;
		reportLink(problem, leader);
		/* A blocking query may be waiting on a connection or a server that is gone. */
		if (problem === "" && ((before !== "" && before !== problem + leader) || Date.now() - last > ASLEEP_MS))
			restartReads();
		before = problem + leader;
		last = Date.now();
		await rest(document.hidden ? HIDDEN_MS : problem === "" ? BEAT_MS : OUTAGE_BEAT_MS);
	}
}
