/*
 * Reads the connections of a service in the mesh: its callers and upstreams, the
 * intention that decides each, and what this node's sidecars have observed.
 */
import { ApiError, chosen, get, isHome, path } from "./api.js";
import { ownerOf, SUFFIX } from "./sidecars.js";

/* No intention names this source, so a check for it returns the default policy. */
const NOBODY = "6f1b0c52-7d0e-4a39-9c55-0b8f3d2e71a4";

/**
 * @typedef {import("./sidecars.js").Upstream} Upstream
 * @typedef {{ Node: { Datacenter: string }, Service: import("./sidecars.js").Service,
 *     Checks: import("./status.js").Check[] }} Instance
 * @typedef {{ SourceName: string, DestinationName: string, Precedence: number, Action?: string, JWT?: object,
 *     SourcePeer?: string, SourceSamenessGroup?: string }} Intention
 * @typedef {{ Upstream: string, Datacenter: string, Attempts: number, Failures: number, Failing: boolean,
 *     Empty: boolean, LastError: string }} Path
 * @typedef {{ Service: string, Connections: number, Denied: number, Failures: number, LastError: string }} Caller
 * @typedef {{ ID: string, Service: string, Denied: number, Problems: string[], Notices: string[], Paths: Path[],
 *     Callers: Caller[] }} Sidecar
 * @typedef {{ Source: string, Destination: string }} Call
 * @typedef {{ intentions: Intention[], byDefault: boolean }} Rules
 */

/**
 * @typedef {object} Connection
 * @property {string} name The other service, or "*" for all callers that are not listed.
 * @property {string} [datacenter] Set if it is not the one that the view shows.
 * @property {boolean} [query] The upstream is a prepared query.
 * @property {string} [target] A resolver redirects the upstream to this service.
 * @property {boolean} [undeclared] Only an intention names this caller.
 * @property {boolean} [seen] A transparent sidecar has reported the connection.
 * @property {boolean} [allowed] Missing if it is not known.
 * @property {Intention} [intention] Missing if the default policy decides.
 * @property {string} [misspelt] The source of an allow that differs only in letter case.
 * @property {string} [error] Why a part of this could not be read.
 * @property {boolean} [empty] No healthy instance can take the connection.
 * @property {Path[]} paths What the caller's sidecars have observed.
 * @property {Caller[]} [arrivals] What the destination's sidecars have observed.
 */

/**
 * @typedef {object} Context
 * @property {AbortSignal} signal
 * @property {string} datacenter The one that the view shows.
 * @property {Sidecar[]} sidecars Those that report to this agent.
 * @property {Call[]} calls Those to and from the service that transparent sidecars have reported.
 */

/** @typedef {{ callers: Connection[], upstreams: Connection[], sidecars: Sidecar[] }} Mesh */

/** @param {string} a @param {string} b @returns {boolean} */
const same = (a, b) => a.toLowerCase() === b.toLowerCase();

/**
 * Like intention_allows() in C.  disco cannot enforce HTTP or JWT rules, so they deny.
 * @param {{ Action?: string, JWT?: object }} x @returns {boolean}
 */
export const allows = x => x.Action === "allow" && (!x.JWT || JSON.stringify(x.JWT) === "[]");

/**
 * Returns where the intention's source is, or "" if that is this cluster.
 * @param {{ SourcePeer?: string, SourceSamenessGroup?: string }} x @returns {string}
 */
export const sourceOrigin = x => x.SourcePeer ? "peer " + x.SourcePeer : x.SourceSamenessGroup ? "sameness group " + x.SourceSamenessGroup : "";

/** @param {Instance} i @returns {boolean} */
export const isHealthy = i => i.Checks.every(c => c.Status !== "critical");

/**
 * Returns the intention that decides for a caller, like intention_for_source() in C.
 * A deny also covers other letter cases and the caller's sidecar, and wins a tie.
 * @param {Intention[]} intentions Those of one destination, in order of precedence.
 * @param {string} source
 * @returns {Intention | undefined}
 */
function decidingIntention(intentions, source) {
	const matches = intentions.filter(x => x.SourceName === "*" || x.SourceName === source ||
		(!allows(x) && (same(x.SourceName, source) || same(x.SourceName + SUFFIX, source))));

	return matches.find(x => x.Precedence === matches[0].Precedence && !allows(x)) ?? matches[0];
}

/** @param {Rules} rules @param {string} source */
function decide({ intentions, byDefault }, source) {
	const intention = decidingIntention(intentions, source);
	const allowed = intention === undefined ? byDefault : allows(intention);
	const almost = intentions.find(x => allows(x) && same(x.SourceName, source) && x.Precedence > (intention?.Precedence ?? 0));

	return { intention, allowed, misspelt: allowed ? undefined : almost?.SourceName };
}

/** @param {unknown} error @returns {{ error: string }} */
const unknown = error => ({ error: error instanceof ApiError && error.status === 403 ?
	"Your token may not read the intentions of the destination." : "Could not load: " + /** @type {Error} */ (error).message });

/** @param {AbortSignal} signal @param {string} name @param {string} dc @returns {Promise<Rules>} */
async function readRules(signal, name, dc) {
	const route = path("connect", "intentions"), destination = "default/" + name;
	const [matches, check] = await Promise.all([
		get(route + "/match", { signal, params: { dc, by: "destination", name: destination } }),
		get(route + "/check", { signal, params: { dc, source: NOBODY, destination } })]);
	/** @type {Intention[]} */
	const all = Object.values(matches)[0] ?? [];

	return { intentions: all.filter(x => sourceOrigin(x) === ""), byDefault: check.Allowed };
}

/** @param {Context} c @param {string | undefined} dc @returns {string} "" for the datacenter that the view shows. */
const foreign = (c, dc) => !dc || same(dc, c.datacenter) ? "" : dc;

/** @param {Context} c @param {string} source @param {string} upstream @param {string} dc @returns {Path[]} */
const pathsOf = (c, source, upstream, dc) => c.sidecars.filter(s => same(s.Service, source))
	.flatMap(s => s.Paths).filter(p => same(p.Upstream, upstream) && foreign(c, p.Datacenter) === dc);

/**
 * Returns the services that have this one as an upstream.  The totals suffice for
 * most proxies.  The others are read, because they have an unusual name or because
 * their upstream may be a query or in another datacenter.
 * @param {Context} c @param {string} name @returns {Promise<string[]>}
 */
async function readCallers(c, name) {
	const { signal } = c, field = "Service.Proxy.Upstreams.";
	const pattern = "(?i)^" + name.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&") + "$";
	const filter = field + "DestinationName matches " + JSON.stringify(pattern);
	/** @param {string} filter @returns {Promise<string[]>} */
	const proxies = async filter => (await get(path("internal", "ui", "services"), { signal, params: { filter, stale: "" } }))
		.map((/** @type {{ Name: string }} */ s) => s.Name);
	const all = await proxies(filter), callers = [];
	const unclear = all.length === 0 ? [] :
		await proxies(filter + " and (" + field + "Datacenter != `` or " + field + "DestinationType == prepared_query)");
	/** @param {Upstream} u */
	const leadsHere = u => same(u.DestinationName, name) && u.DestinationType !== "prepared_query" && foreign(c, u.Datacenter) === "";

	for (const proxy of all)
		if (ownerOf(proxy) !== "" && !unclear.includes(proxy))
			callers.push(ownerOf(proxy));
		else
			for (const { ServiceProxy } of await get(path("catalog", "service", proxy), { signal }))
				if (ServiceProxy?.Upstreams?.some(leadsHere))
					callers.push(ServiceProxy.DestinationServiceName);
	return callers;
}

/** @param {Context} c @param {string} name @returns {Promise<Connection[]>} */
async function callersOf(c, name) {
	const seen = c.calls.filter(x => same(x.Destination, name)).map(x => x.Source);
	const arrivals = c.sidecars.filter(s => same(s.Service, name)).flatMap(s => s.Callers);
	const declared = new Set([...await readCallers(c, name), ...seen, ...arrivals.map(x => x.Service)]);
	const rules = await readRules(c.signal, name, chosen()).catch(unknown);
	const named = "error" in rules ? [] : rules.intentions.map(x => x.SourceName);

	return [...new Set([...declared, ...named, "*"])].map(source => ({
		name: source,
		undeclared: source !== "*" && !declared.has(source),
		seen: seen.includes(source),
		paths: pathsOf(c, source, name, ""),
		arrivals: arrivals.filter(x => x.Service === source),
		..."error" in rules ? rules : decide(rules, source),
	}));
}

/**
 * Returns the first target of the upstream's resolver, and whether others follow.
 * Like proxyd, it uses the upstream itself if it cannot get a resolver.
 * @param {AbortSignal} signal @param {string} name @param {string} dc
 * @returns {Promise<{ Service: string, Datacenter: string, failover?: boolean }>}
 */
async function resolve(signal, name, dc) {
	const response = await get(path("discovery-chain", name), { signal, params: { "compile-dc": dc } }).catch(() => null);
	const chain = response?.Chain, resolver = chain?.Nodes[chain.StartNode].Resolver;

	return resolver ? { ...chain.Targets[resolver.Target], failover: Boolean(resolver.Failover) } : { Service: name, Datacenter: dc };
}

/** @param {Context} c @param {string} source @param {Upstream} upstream @returns {Promise<Connection>} */
async function readUpstream(c, source, upstream) {
	const { signal } = c, name = upstream.DestinationName, datacenter = foreign(c, upstream.Datacenter);
	const paths = pathsOf(c, source, name, datacenter);

	if (upstream.DestinationType === "prepared_query")
		return { name, query: true, datacenter, paths };
	const target = await resolve(signal, name, datacenter), dc = target.Datacenter || chosen();
	const known = { name, paths, datacenter: foreign(c, target.Datacenter), target: same(target.Service, name) ? undefined : target.Service };

	try {
		const rules = await readRules(signal, target.Service, dc);
		/* The sidecar's own token may see instances that the user's does not. */
		const empty = paths.length > 0 ? paths.some(p => p.Empty) : !target.failover &&
			!(await get(path("health", "connect", target.Service), { signal, params: { dc } })).some(isHealthy);

		return { ...known, ...decide(rules, source), empty };
	} catch (error) {
		return { ...known, ...unknown(error), empty: paths.some(p => p.Empty) };
	}
}

/**
 * @param {AbortSignal} signal @param {string} name
 * @param {Instance[]} proxies The service's proxies and native instances.
 * @returns {Promise<Mesh>}
 */
export async function readMesh(signal, name, proxies) {
	/** @type {Sidecar[]} */
	const sidecars = isHome() ? await get(path("disco", "sidecars"), { signal, params: { all: "1" } }) ?? [] : [];
	/** @type {Call[]} Older servers lack the route. */
	const calls = await get(path("disco", "virtual-calls", name), { signal }).catch(() => null) ?? [];
	const c = { signal, datacenter: proxies[0].Node.Datacenter, sidecars, calls };
	const declared = new Map(proxies.flatMap(p => p.Service.Proxy?.Upstreams ?? []).map(u =>
		[JSON.stringify([u.DestinationName.toLowerCase(), foreign(c, u.Datacenter), u.DestinationType === "prepared_query"]), u]));
	/* An allow applies only to the spelling that the certificate has. */
	const source = proxies[0].Service.Proxy?.DestinationServiceName || proxies[0].Service.Service;
	const upstreams = [];

	for (const upstream of declared.values())
		upstreams.push(await readUpstream(c, source, upstream));
	for (const { Source, Destination } of calls)
		if (same(Source, name) && !declared.has(JSON.stringify([Destination.toLowerCase(), "", false])))
			upstreams.push({ ...await readUpstream(c, source, { DestinationName: Destination }), seen: true });
	return { callers: await callersOf(c, name), upstreams, sidecars: sidecars.filter(s => same(s.Service, name)) };
}
