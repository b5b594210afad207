/*
 * The last resorts that DNS returns for a service.  The UI asks dnsd for them, and
 * has no copy of its rule.
 */
import { get, isHome, path, rest } from "./api.js";
import { el, keyOf, put } from "./dom.js";
import { domainName } from "./metadata.js";
import { statusOf } from "./status.js";
import { code, notice } from "./widgets.js";

const POLL_MS = 3000;
const NAMES_MAX = 10;		/* the service's own name, and those of its tags */
const SHOWN = 10;		/* instances in a notice */

/**
 * @typedef {{ Node: { Node: string }, Checks: import("./status.js").Check[],
 *     Service: { ID: string, Tags: string[] | null, Meta: Record<string, string> | null } }} Instance
 */

/** @param {Instance} i @returns {string} */
export const instanceKey = i => keyOf(i.Node.Node, i.Service.ID);

/** @param {Instance} i @returns {boolean} */
const isCandidate = i => i.Service.Meta?.["disco-last-resort"] === "true" && statusOf(i.Checks) !== "passing";

/**
 * Draws a notice for each name that has last resorts, until the view is left.
 * @param {import("./widgets.js").View} v @param {string} service @param {HTMLElement} at
 * @param {() => Instance[]} instances @param {(keys: Set<string>) => void} onChange
 */
export async function showResorts(v, service, at, instances, onChange) {
	for (let last = "[]"; !v.signal.aborted; await rest(POLL_MS, v.signal)) {
		const tags = instances().filter(isCandidate).flatMap(i => ["", ...i.Service.Tags ?? []]).filter(t => /^[\w.-]*$/.test(t));
		/** @type {{ name: string, served: string[][] }[]} */
		const found = [];

		for (const tag of [...new Set(tags)].slice(0, NAMES_MAX)) {
			const name = (tag && tag + ".") + domainName(service);
			/* The agent knows its domain, which the UI may only assume. */
			const params = tag === "" && isHome() ? { service } : { name };
			/** @type {{ LastResorts?: { Node: string, ServiceID: string }[] } | null} */
			const verdict = await get(path("disco", "dns", "explain"), { signal: v.signal, params }).catch(() => null);
			const served = (verdict?.LastResorts ?? []).map(r => [r.Node, r.ServiceID]).sort();

			if (served.length > 0 && !found.some(f => keyOf(f.served) === keyOf(served)))
				found.push({ name, served });
		}
		if (JSON.stringify(found) === last)
			continue;
		last = JSON.stringify(found);
		put(at, found.map(({ name, served }) => notice("warn", el("strong", {}, "DNS returns last resorts"), " for ", code(name),
			", because no healthy instance matches: " + served.slice(0, SHOWN).map(r => r.join("/")).join(", ") +
			(served.length > SHOWN ? " and others." : "."))));
		onChange(new Set(found.flatMap(f => f.served.map(r => keyOf(...r)))));
	}
}
