/*
 * Finds the service of a sidecar, so that lists show the two as one entry.  Totals
 * do not name a proxy's service, so only a proxy with the usual name is folded there.
 */
export const SUFFIX = "-sidecar-proxy";

/**
 * @typedef {{ Name: string, Kind?: string }} Totals A row of internal/ui/services.
 * @typedef {{ DestinationName: string, DestinationType?: string, Datacenter?: string }} Upstream
 * @typedef {{ DestinationServiceName?: string, DestinationServiceID?: string, Upstreams?: Upstream[] }} Proxy
 * @typedef {{ ID: string, Service: string, Proxy?: Proxy }} Service
 */

/**
 * Returns the service that a sidecar of this name belongs to, or "".
 * @param {string} name @returns {string}
 */
export const ownerOf = name => name.endsWith(SUFFIX) ? name.slice(0, -SUFFIX.length) : "";

/** @param {Service} proxy @param {Service} instance They are on one node. @returns {boolean} */
export const isSidecarOf = (proxy, instance) => proxy.ID !== instance.ID && proxy.Proxy?.DestinationServiceID === instance.ID;

/**
 * Maps the name of each sidecar to that of its service, if the list has both.
 * @param {Totals[]} services @returns {Map<string, string>}
 */
export function sidecarOwners(services) {
	const names = new Set(services.filter(s => !s.Kind).map(s => s.Name));

	return new Map(services.filter(s => s.Kind === "connect-proxy" && names.has(ownerOf(s.Name))).map(s => [s.Name, ownerOf(s.Name)]));
}

/** @param {Totals[]} services @returns {(Totals & { sidecar?: Totals })[]} */
export function foldSidecars(services) {
	const owners = sidecarOwners(services);
	const sidecars = new Map(services.filter(s => owners.has(s.Name)).map(s => [owners.get(s.Name), s]));

	return services.filter(s => !owners.has(s.Name)).map(s => sidecars.has(s.Name) ? { ...s, sidecar: sidecars.get(s.Name) } : s);
}

/**
 * Returns each name once, and leaves out the sidecars of the others.
 * @param {string[]} names @returns {string[]}
 */
export function withoutSidecars(names) {
	const all = new Set(names);

	return [...all].filter(name => !all.has(ownerOf(name)));
}
