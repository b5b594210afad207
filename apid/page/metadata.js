/*
 * The tags and metadata of a service.  What all instances have in common is shown
 * once, and each instance shows the rest.
 */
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

/** @param {Labels} common @returns {HTMLElement | null} */
export function showCommon({ tags, meta }) {
	return tags.length + meta.length === 0 ? null : facts([["Tags", labelList(tags)], ["Metadata", labelList(meta)]]);
}
