/*
 * Actions on nodes and service instances: maintenance mode and deregistration.
 *
 * A running agent owns its registrations, and only its own API changes them.  The
 * catalog's API is for nodes whose agent is dead, and for nodes without an agent.
 */
import { chosen, get, here, isHome, path, send } from "./api.js";
import { actionDialog, infoDialog } from "./dialog.js";
import { el } from "./dom.js";
import { guard } from "./permissions.js";
import { shellOperand, shellWord } from "./shell.js";
import { button, code, field, input } from "./widgets.js";

const MEMBER_ALIVE = 1;
const LEASE_NODE = "_lease.";	/* how the names of the nodes that hold leases begin */

/** @typedef {{ CheckID: string, Status: string }} Check */
/** @typedef {import("./widgets.js").Content} Content */

const isLocal = (/** @type {string} */ node) => isHome() && node === here.node;
const agentCheck = (/** @type {Check[]} */ checks) => checks.find(c => c.CheckID === "serfHealth");
const hasLiveAgent = (/** @type {Check[]} */ checks) => agentCheck(checks)?.Status === "passing";

/**
 * @param {string} name The node or the instance.
 * @param {string} where The route.
 * @param {boolean} enabled
 * @param {string} affected What leaves DNS.
 * @returns {HTMLButtonElement}
 */
function maintenanceButton(name, where, enabled, affected) {
	const label = enabled ? "End maintenance" : "Start maintenance";

	return button(label, () => {
		const reason = input("reason");

		actionDialog({
			title: label + " of " + name + "?",
			body: enabled ? el("p", {}, "DNS returns " + affected + " again, if the other health checks pass.") :
				[el("p", {}, "DNS and health queries leave out " + affected + " until you end maintenance."),
					field("Reason", reason, "Optional. It is shown to everyone who can read the health checks.")],
			label,
			danger: !enabled,
			async run() {
				await send("PUT", where, { params: { enable: !enabled, reason: reason.value } });
				return "Maintenance of " + name + " has " + (enabled ? "ended." : "started.");
			},
		});
	});
}

/** @param {string} node @param {string[]} commands @returns {HTMLButtonElement} */
function remoteButton(node, commands) {
	return button("Manage", () => infoDialog("Use the agent on " + node,
		el("p", {}, "Only the agent on ", code(node), " can do this. ", here.node === "" ?
			"Your token lacks agent:read, so the UI cannot tell whether that agent serves this page." :
			["This page is served by ", code(here.node), "."]),
		el("p", {}, "Open the web UI of that agent, or run one of these commands on its host:"),
		el("pre", {}, commands.map(c => "discoctl " + c).join("\n"))));
}

/**
 * @param {string} name
 * @param {Content} effect
 * @param {() => Promise<unknown>} deregister
 * @returns {HTMLButtonElement}
 */
function deregisterButton(name, effect, deregister) {
	return button("Deregister", () => actionDialog({
		title: "Deregister " + name + "?",
		body: el("p", {}, effect),
		label: "Deregister",
		danger: true,
		async run() {
			await deregister();
			return "Deregistered " + name + ".";
		},
	}), "danger");
}

/** @param {{ Node: string, ServiceID?: string }} what */
const deregisterInCatalog = (what, dc = chosen()) =>
	send("PUT", path("catalog", "deregister"), { params: { dc }, body: JSON.stringify(what) });

/**
 * The leader would register a failed member again, so it must leave the pool first.
 * The leader then deregisters it too, but with ACLs only after a delay.
 * @param {string} node
 */
async function removeNode(node) {
	const dc = chosen();		/* the user may choose another one between the requests */
	/** @type {{ Name: string, Status: number }[]} */
	const members = isHome() ? await get(path("agent", "members")) : [];
	const member = members.find(m => m.Name === node);

	if (member?.Status === MEMBER_ALIVE)
		throw new Error("Not deregistered: the agent on " + node + " is running.");
	if (member === undefined)
		return deregisterInCatalog({ Node: node }, dc);
	await send("PUT", path("agent", "force-leave", node), { params: { prune: "" } });
	return deregisterInCatalog({ Node: node }, dc).catch(() => null);
}

/** @param {string} node @param {Check[]} checks @returns {HTMLButtonElement} */
function nodeButton(node, checks) {
	const hasAgent = agentCheck(checks) !== undefined;

	if (isLocal(node))
		return maintenanceButton(node, path("agent", "maintenance"),
			checks.some(c => c.CheckID === "_node_maintenance"), "the services of this node");
	if (hasLiveAgent(checks))
		return remoteButton(node, ["maint -enable", "maint -disable", "leave"]);
	if (hasAgent && !isHome())
		return button("Manage", () => infoDialog("Use an agent in the node's datacenter",
			el("p", {}, "To remove this failed node, open the web UI of an agent in its datacenter, or run this command there:"),
			el("pre", {}, "discoctl force-leave -prune " + shellOperand(node))));
	return deregisterButton(node, ["This removes the node and all its services and checks from the catalog.", hasAgent ?
		" It also removes the node from the member list and, if it is a server, from the Raft configuration. " +
		"The node returns if its agent joins again." : ""], () => removeNode(node));
}

/**
 * "leave" needs agent:write, and "force-leave" needs operator:write.
 * @param {string} node @param {Check[]} checks @returns {Content}
 */
export const nodeActions = (node, checks) => guard(nodeButton(node, checks), ["node", node],
	isLocal(node) || agentCheck(checks) === undefined ? ["node", node] : hasLiveAgent(checks) ? ["agent", node] : ["operator", ""]);

/**
 * @param {string} node
 * @param {{ ID: string, Service: string }} instance
 * @param {Check[]} checks Including the node's.
 * @returns {HTMLButtonElement | HTMLButtonElement[]}
 */
function instanceButtons(node, { ID: id, Service: service }, checks) {
	const hasAgent = agentCheck(checks) !== undefined;
	const commands = ["maint -enable -service=", "maint -disable -service=", "services deregister -id="]
		.map(c => c + shellWord(id));

	if (id === "consul" && hasAgent)
		return [];		/* the leader registers it for each server */
	if (node.startsWith(LEASE_NODE) && !checks.some(c => c.CheckID === "lease:" + id))
		return button("Manage", () => infoDialog("Use a server",
			el("p", {}, "The servers share this instance. Run one of these commands on any of them:"),
			el("pre", {}, commands.map(c => "discoctl " + c).join("\n"))));
	if (node.startsWith(LEASE_NODE))
		return deregisterButton(id, "This ends the lease of the instance. It returns if its process registers it again.",
			() => send("PUT", path("disco", "lease", "deregister", service + "/" + id)));
	if (isLocal(node))
		return [maintenanceButton(id, path("agent", "service", "maintenance", id),
			checks.some(c => c.CheckID === "_service_maintenance:" + id), "this instance"),
		deregisterButton(id, "This removes the instance and its checks from this agent. " +
			"If a configuration file defines it, it returns when the agent reloads.",
		() => send("PUT", path("agent", "service", "deregister", id)))];
	if (hasLiveAgent(checks))
		return remoteButton(node, commands);
	return deregisterButton(id, ["This removes the instance on ", code(node), " and its checks from the catalog.",
		hasAgent ? " It returns if the node's agent starts again." : ""], () => deregisterInCatalog({ Node: node, ServiceID: id }));
}

/**
 * The catalog also lets a token that may write a node deregister its services.
 * @type {(...args: Parameters<typeof instanceButtons>) => Content}
 */
export const instanceActions = (node, instance, checks) => [instanceButtons(node, instance, checks)].flat().map(b =>
	guard(b, ["service", instance.Service], isLocal(node) || hasLiveAgent(checks) ? ["service", instance.Service] : ["node", node]));
