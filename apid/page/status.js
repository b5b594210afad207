/*
 * The one rule that gives checks, instances, services and nodes their status.  The
 * API calls maintenance and a check that has not run "critical", like a failure.
 */
import { follow, path } from "./api.js";
import { el, keyOf, state } from "./dom.js";
import { isCurrent } from "./freshness.js";
import { ownerOf } from "./sidecars.js";

const POLL_MS = 3000;
export const FIRST_RESULT_MS = 300000;	/* a new check that stays critical for longer has probably failed */
/** How the ID of a request for maintenance begins.  The servers store it as a passing check, which lists leave out. */
export const MAINTENANCE_REQUEST = "_maintenance_request:";
/** Checks that were registered up to this Raft index are older than that.  An "overdue" event follows each change. */
export const overdue = { index: 0 };

/**
 * @typedef {{ Node: string, CheckID: string, Status: string, ServiceID: string, ServiceName: string, Output: string,
 *     Type?: string, Definition?: { Interval?: string }, CreateIndex?: number, ModifyIndex?: number }} Check
 * @typedef {{ Name: string, Nodes: string[] | null, sidecar?: Service }} Service Nodes has an entry for each instance.
 * @typedef {{ nodes: Map<string, Check[]>, services: Map<string, Check[]> }} Index The checks that do not pass.
 * @typedef {object} Tally The instances of a service, or their sidecars.
 * @property {string} status The worst of them.
 * @property {Record<string, Check[][]>} by For each status, the checks of each instance that has it.
 * @property {number} total
 * @property {boolean} down None of them is usable.
 * @property {boolean} complete The view is current.  Otherwise instances may be missing.
 */

/**
 * The statuses, worst first, and their names in the UI.
 * @type {Record<string, string>}
 */
export const LABELS = { critical: "failing", waiting: "waiting for first check", warning: "warning",
	maintenance: "in maintenance", passing: "passing" };
export const STATUSES = Object.keys(LABELS);
/** DNS and health queries leave out an instance with one of these. */
export const UNUSABLE = ["critical", "waiting", "maintenance"];

/** @param {string} status @param {string} [prefix] @returns {HTMLElement} */
export const badge = (status, prefix = "") => state(status, prefix + (STATUSES.includes(status) ? LABELS[status] : status));

/** @param {Check[]} checks @returns {Check[]} */
export const withoutRequests = checks => checks.filter(c => !c.CheckID.startsWith(MAINTENANCE_REQUEST));

/** @param {string[]} statuses @returns {string} */
const worst = statuses => STATUSES.find(s => statuses.includes(s)) ?? "passing";

/**
 * Returns the check of its instance that a sidecar's alias check repeats, or null.  The health
 * routes have no field for that, so this parses the output, whose format is Consul's.
 * @param {Check} c @returns {{ maintenance: boolean, output: string } | null}
 */
function aliased(c) {
	const parts = ownerOf(c.ServiceName) === "" ? null : /^Aliased check "(.*?)" failing: (.*)$/s.exec(c.Output);

	return parts && { maintenance: /^(Node|Service) Maintenance Mode$/.test(parts[1]), output: parts[2] };
}

/** @param {Check} c @returns {boolean} */
export const repeats = c => aliased(c) !== null;

/**
 * A check is waiting if an agent will run it, and it is still as it was registered a short time ago.
 * @param {Check} c @returns {string}
 */
export function checkStatus(c) {
	if (c.Status !== "critical")
		return c.Status;
	if (/^_(node|service)_maintenance/.test(c.CheckID) || aliased(c)?.maintenance)
		return "maintenance";
	const silent = (aliased(c)?.output ?? c.Output) === "";

	return silent && (c.Type || c.Definition?.Interval) && c.CreateIndex === c.ModifyIndex &&
		(c.CreateIndex ?? Infinity) > overdue.index ? "waiting" : "critical";
}

/**
 * Returns the status of an instance from its own checks and its node's, or that of a
 * node from its own.  Checks are expected to fail during their owner's maintenance.
 * @param {Check[]} checks @returns {string}
 */
export const statusOf = checks => checks.some(c => checkStatus(c) === "maintenance") ? "maintenance" : worst(checks.map(checkStatus));

/** @template T @param {T[]} items @param {(item: T) => string} key @returns {Map<string, T[]>} */
function group(items, key) {
	const groups = new Map();

	for (const item of items)
		groups.get(key(item))?.push(item) ?? groups.set(key(item), [item]);
	return groups;
}

/** @param {Check[]} checks @returns {Check[][]} */
const byInstance = checks => [...group(checks, c => keyOf(c.Node.toLowerCase(), c.ServiceID)).values()];

/** @param {Check[]} all @returns {Index} */
export function indexChecks(all) {
	const checks = all.filter(c => c.Status !== "passing");

	return { nodes: group(checks, c => c.Node.toLowerCase()), services: group(checks.filter(c => c.ServiceID !== ""), c => c.ServiceName) };
}

/** @param {Index} index @param {string} node @returns {Check[]} */
export const nodeChecks = (index, node) => index.nodes.get(node.toLowerCase())?.filter(c => c.ServiceID === "") ?? [];

/** @param {Check[][]} instances @returns {Tally} */
function tally(instances) {
	const found = group(instances, statusOf), statuses = [...found.keys()];

	return { status: worst(statuses), by: Object.fromEntries(STATUSES.map(s => [s, found.get(s) ?? []])),
		total: instances.length, down: statuses.length > 0 && statuses.every(s => UNUSABLE.includes(s)), complete: isCurrent() };
}

/**
 * Returns the checks of each instance, followed by its node's.
 * @param {Index} index @param {Service} s @returns {Check[][]}
 */
function instancesOf(index, s) {
	const own = group(byInstance(index.services.get(s.Name) ?? []), checks => checks[0].Node.toLowerCase());
	const listed = (s.Nodes ?? []).map(node => [...own.get(node.toLowerCase())?.pop() ?? [], ...nodeChecks(index, node)]);

	/* The checks can be newer than the list of nodes. */
	return [...listed, ...[...own.values()].flat().map(checks => [...checks, ...nodeChecks(index, checks[0].Node)])];
}

/**
 * Leaves out what the status of the sidecar's instance already shows.
 * @param {Check[]} checks @returns {Check[]}
 */
export function sidecarsOwn(checks) {
	const own = checks.filter(c => c.ServiceID !== "" && !repeats(c));

	return checks.some(c => !own.includes(c) && checkStatus(c) === "maintenance") ? [] : own;
}

/**
 * A service is as bad as its worst instance or sidecar.  rank is for sorting.  problems
 * has every status other than passing that one of them has.
 * @param {Index} index @param {Service} s
 * @returns {{ status: string, problems: string[], rank: number, instances: Tally, sidecars: Tally }}
 */
export function serviceHealth(index, s) {
	const instances = tally(instancesOf(index, s)), proxies = s.sidecar ? instancesOf(index, s.sidecar) : [];
	const sidecars = tally(proxies.map(sidecarsOwn)), status = worst([instances.status, sidecars.status]);

	sidecars.down = !instances.down && sidecars.status !== "passing" && tally(proxies).down;
	return { status, problems: [instances, sidecars].flatMap(problemsOf),
		rank: STATUSES.indexOf(status) - (instances.down || sidecars.down ? STATUSES.length : 0), instances, sidecars };
}

/**
 * Only a node's own checks decide its status.  Those of its instances are counted beside it.
 * @param {Index} index @param {string} node
 * @returns {{ status: string, rank: number, instances: Tally }}
 */
export function nodeHealth(index, node) {
	const status = statusOf(nodeChecks(index, node));
	const checks = status === "maintenance" ? [] : index.nodes.get(node.toLowerCase())?.filter(c => c.ServiceID !== "") ?? [];
	const instances = tally(byInstance(checks).map(sidecarsOwn));

	return { status, rank: STATUSES.indexOf(status) * STATUSES.length + STATUSES.indexOf(instances.status), instances };
}

/**
 * Returns a badge such as "1 of 3 failing".
 * @param {Tally} t @param {string} status @param {string} [noun]
 */
export const share = (t, status, noun = "") => badge(status, t.by[status].length + " of " + t.total + " " + noun);

/** @param {Tally} t @param {string} noun @returns {HTMLElement} */
export const noneHealthy = (t, noun) => state(t.status === "critical" ? "critical" : "warning",
	"no healthy " + noun + (t.complete ? "" : " known"));

/** @param {Tally} t @returns {string[]} The statuses other than passing that an instance has. */
export const problemsOf = t => STATUSES.filter(s => s !== "passing" && t.by[s].length > 0);

/** @param {ReturnType<typeof serviceHealth>} health @returns {HTMLElement} */
export function serviceBadges({ status, instances, sidecars }) {
	return el("div", { class: "badges" }, status === "passing" ? badge(status) : [
		instances.down ? noneHealthy(instances, "instances") : sidecars.down ? noneHealthy(sidecars, "sidecars") : null,
		problemsOf(instances).map(s => share(instances, s)), problemsOf(sidecars).map(s => share(sidecars, s, "sidecars "))]);
}

/** @param {ReturnType<typeof nodeHealth>} health @returns {HTMLElement} */
export function nodeBadges({ status, instances }) {
	return el("div", { class: "badges" }, badge(status), problemsOf(instances).map(s =>
		badge(s, instances.by[s].length + (instances.by[s].length === 1 ? " instance " : " instances "))));
}

/**
 * Returns a function that calls fn().  The last call is repeated when checks become overdue.
 * @param {AbortSignal} signal @param {(...args: any[]) => void} fn @returns {(...args: any[]) => void}
 */
export function repeatIfOverdue(signal, fn) {
	let last = () => {};

	addEventListener("overdue", () => last(), { signal });
	return (...args) => (last = () => fn(...args))();
}

/**
 * Calls fn() with the critical and warning checks once both are known, and after each change.
 * @param {import("./api.js").FollowOptions} options `every` applies to the critical ones.
 * @param {(index: Index, critical: Check[], warning: Check[]) => void} fn
 */
export function followChecks({ every = POLL_MS, ...options }, fn) {
	/** @type {Record<string, Check[]>} */
	const got = {};
	const report = repeatIfOverdue(options.signal, fn);

	for (const status of ["critical", "warning"])
		follow(path("health", "state", status), checks => {
			got[status] = checks;
			if (got.critical && got.warning)
				report(indexChecks([...got.critical, ...got.warning]), got.critical, got.warning);
		}, { ...options, params: { stale: "" }, every: status === "critical" ? every : POLL_MS });
}
