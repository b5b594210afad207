/*
 * The DNS name, tags and metadata of a service.  What all instances have in common
 * is shown once, and each instance shows the rest.
 */
import { chosen, here, isHome } from "./api.js";
import { el } from "./dom.js";
import { code, facts } from "./widgets.js";

/**
 * @typedef {{ Tags?: string[] | null, Meta?: Record<string, string> | null }} Service
 * @typedef {{ tags: string[], meta: string[] }} Labels
 */

/** @param {Service} s @returns {Labels} */
export const labelsOf = s => ({ tags: s.Tags ?? [], meta: Object.entries(s.Meta ?? {}).map(pair => pair.join("=")) });

/** @param {Service[]} instances @returns {Labels} */
export function commonLabels(instances) {
	const common = labelsOf(instances[0] ?? {});

	for (const { tags, meta } of instances.map(labelsOf)) {
		common.tags = common.tags.filter(t => tags.includes(t));
		common.meta = common.meta.filter(m => meta.includes(m));
	}
	return common;
}

/** @param {Service} instance @param {Labels} common @returns {Labels} */
export function ownLabels(instance, common) {
	const { tags, meta } = labelsOf(instance);

	return { tags: tags.filter(t => !common.tags.includes(t)), meta: meta.filter(m => !common.meta.includes(m)) };
}

/**
 * Shows texts of any length in full.
 * @param {string[]} texts @returns {HTMLElement | null}
 */
export const labelList = texts => texts.length === 0 ? null : el("ul", { class: "labels" }, texts.map(t => el("li", {}, code(t))));

/** @param {string} service @returns {string} */
export const domainName = service => [service, "service", ...isHome() ? [] : [chosen()], here.domain || "consul"].join(".");

/**
 * Returns null for a service whose name does not fit into a host name.
 * @param {string} service @returns {import("./widgets.js").Content}
 */
function dnsName(service) {
	if (!/^[\w-]{1,63}(\.[\w-]{1,63})*$/.test(service))
		return null;
	/* Only a token with agent:read sees the agent's domain. */
	return [labelList([domainName(service)]), here.domain ? null : el("p", { class: "hint" }, "This assumes the default domain.")];
}

/** @param {string} service @param {Labels} common @returns {HTMLElement | null} */
export function showCommon(service, { tags, meta }) {
	const shown = facts([["DNS name", dnsName(service)], ["Tags", labelList(tags)], ["Metadata", labelList(meta)]]);

	return shown.hasChildNodes() ? shown : null;
}
