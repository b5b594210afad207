/*
 * Actions on nodes and service instances: maintenance mode and deregistration.
 *
 * A running agent owns its registrations, and only its own API changes them.  The
 * catalog's API is for nodes whose agent is dead, and for nodes without an agent.
 * For maintenance on another node, the servers store a request that its agent applies.
 */
import { chosen, get, here, isHome, path } from "./api.js";
import { actionDialog, infoDialog } from "./dialog.js";
import { el } from "./dom.js";
import { guard } from "./permissions.js";
import { shellOperand, shellWord } from "./shell.js";
import { MAINTENANCE_REQUEST } from "./status.js";
import { button, code, field, input } from "./widgets.js";

const MEMBER_ALIVE = 1;
const LEASE_NODE = "_lease.";	/* how the names of the nodes that hold leases begin */

/** @typedef {{ CheckID: string, Status: string, Notes?: string }} Check */
/** @typedef {import("./widgets.js").Content} Content */
/** @typedef {import("./write.js").Commit} Commit */

const isLocal = (/** @type {string} */ node) => isHome() && node === here.node;
const agentCheck = (/** @type {Check[]} */ checks) => checks.find(c => c.CheckID === "serfHealth");
const hasLiveAgent = (/** @type {Check[]} */ checks) => agentCheck(checks)?.Status === "passing";

/**
 * Returns whether the request that the node's agent has yet to apply starts maintenance, or
 * undefined if there is none.  See common/types/maintenance.h.
 * @param {Check[]} checks @param {string} id @returns {boolean | undefined}
 */
function pendingRequest(checks, id) {
	const notes = checks.find(c => c.CheckID === MAINTENANCE_REQUEST + id)?.Notes;

	return notes === undefined ? undefined : /"Enable":\s*true/.test(notes);
}

/** @param {Check[]} checks @param {string} id @returns {boolean} A pending request counts. */
const inMaintenance = (checks, id) => pendingRequest(checks, id) ??
	checks.some(c => c.CheckID === (id ? "_service_maintenance:" + id : "_node_maintenance"));

/** @param {Error} error @returns {never} */
function explainOldServers(error) {
	/* The API has no status of its own for a method that the servers lack. */
	if (/rpc: can't find (method|service) /.test(error.message))
		error.message = "Maintenance on another node needs disco 1.2 on the servers. " +
			"Open the web UI of that node's agent, or run \"discoctl maint\" on its host.";
	throw error;
}

/**
 * @param {Commit} commit @param {string} node @param {string} id The instance, or "" for the node.
 * @param {boolean} enable @param {string} reason @returns {Promise<string>} The message of success.
 */
async function setMaintenance(commit, node, id, enable, reason) {
	const params = { enable, reason }, checks = isLocal(node) ? path("agent", "checks") : path("health", "node", node);
	/** @param {import("./write.js").Read} read */
	const applied = async read => inMaintenance(Object.values(await read(checks)), id) === enable;

	if (isLocal(node))
		await commit("PUT", id ? path("agent", "service", "maintenance", id) : path("agent", "maintenance"), { params, applied });
	else
		await commit("PUT", path("disco", "maintenance", node), { params: { ...params, ...id && { service: id } }, applied }).catch(explainOldServers);
	return "Maintenance of " + (id || node) + (enable ? " has started." : isLocal(node) ? " has ended." : " ends when the agent confirms it.");
}

/**
 * @param {string} node @param {Check[]} checks
 * @param {{ ID: string, Service: string }} [instance] Without it, the button is for the node.
 * @returns {Content}
 */
function maintenanceButton(node, checks, instance) {
	const id = instance?.ID ?? "", pending = pendingRequest(checks, id), enabled = inMaintenance(checks, id);
	/** @type {import("./permissions.js").Need} */
	const need = instance && isLocal(node) ? ["service", instance.Service] : ["node", node];
	const label = enabled ? "End maintenance" : "Start maintenance", affected = instance ? "this instance" : "the services of this node";

	function confirm() {
		const reason = input("reason");

		actionDialog({
			title: label + " of " + (instance ? id + " on " : "") + node + "?",
			body: [enabled ? el("p", {}, "DNS returns " + affected + " again, if the other health checks pass.") :
				[el("p", {}, "DNS and health queries leave out " + affected + " until you end maintenance."),
					field("Reason", reason, "Optional. It is shown to everyone who can read the health checks.")],
			isLocal(node) || hasLiveAgent(checks) ? null : el("p", {}, "The node is down. Its agent applies the request when it returns.")],
			label,
			danger: !enabled,
			need: () => need,
			run: commit => setMaintenance(commit, node, id, !enabled, reason.value),
		});
	}

	return [guard(button(label, confirm), need),
		pending === undefined ? null : el("p", { class: "hint" }, "The agent has not confirmed the " + (pending ? "start" : "end") + " yet.")];
}

/** @param {string} node @param {string[]} commands @returns {HTMLButtonElement} */
function remoteButton(node, commands) {
	return button("Manage", () => infoDialog("Use the agent on " + node,
		el("p", {}, "Other changes need the agent on ", code(node), ". ", here.node === "" ?
			"Your token lacks agent:read, so the UI cannot tell whether that agent serves this page." :
			["This page is served by ", code(here.node), "."]),
		el("p", {}, "Open the web UI of that agent, or run one of these commands on its host:"),
		el("pre", {}, commands.map(c => "discoctl " + c).join("\n"))));
}

/**
 * @param {string} name
 * @param {Content} effect
 * @param {(commit: Commit) => Promise<unknown>} deregister
 * @returns {HTMLButtonElement}
 */
function deregisterButton(name, effect, deregister) {
	return button("Deregister", () => actionDialog({
		title: "Deregister " + name + "?",
		body: el("p", {}, effect),
		label: "Deregister",
		danger: true,
		async run(commit) {
			await deregister(commit);
			return "Deregistered " + name + ".";
		},
	}), "danger");
}

/**
 * Returns the test of whether the catalog lacks an instance, or without an ID its node.
 * @param {string} node @param {string} [id] @returns {import("./write.js").Change["applied"]}
 */
const isGone = (node, id) => async read => {
	const found = await read(path("catalog", "node", node));

	return found === null || (id !== undefined && !Object.keys(found.Services).includes(id));
};

/** @param {Commit} commit @param {{ Node: string, ServiceID?: string }} what */
const deregisterInCatalog = (commit, what, dc = chosen()) =>
	commit("PUT", path("catalog", "deregister"), { params: { dc }, body: JSON.stringify(what), applied: isGone(what.Node, what.ServiceID) });

/**
 * The leader would register a failed member again, so it must leave the pool first.
 * The leader then deregisters it too, but with ACLs only after a delay.
 * @param {Commit} commit @param {string} node
 */
async function removeNode(commit, node) {
	const dc = chosen();		/* the user may choose another one between the requests */
	const route = path("agent", "members");
	/** @param {{ Name: string, Status: number }[]} members */
	const find = members => members.find(m => m.Name === node);
	const member = isHome() ? find(await get(route)) : undefined;

	if (member?.Status === MEMBER_ALIVE)
		throw new Error("Not deregistered: the agent on " + node + " is running.");
	if (member === undefined)
		return deregisterInCatalog(commit, { Node: node }, dc);
	await commit("PUT", path("agent", "force-leave", node), { params: { prune: "" }, applied: async read => find(await read(route)) === undefined });
	return deregisterInCatalog(commit, { Node: node }, dc).catch(() => null);
}

/** @param {string} node @param {Check[]} checks @returns {HTMLButtonElement} */
function nodeButton(node, checks) {
	const hasAgent = agentCheck(checks) !== undefined;

	if (hasLiveAgent(checks))
		return remoteButton(node, ["maint -enable", "maint -disable", "leave"]);
	if (hasAgent && !isHome())
		return button("Manage", () => infoDialog("Use an agent in the node's datacenter",
			el("p", {}, "To remove this failed node, open the web UI of an agent in its datacenter, or run this command there:"),
			el("pre", {}, "discoctl force-leave -prune " + shellOperand(node))));
	return deregisterButton(node, ["This removes the node and all its services and checks from the catalog.", hasAgent ?
		" It also removes the node from the member list and, if it is a server, from the Raft configuration. " +
		"The node returns if its agent joins again." : ""], commit => removeNode(commit, node));
}

/**
 * "leave" needs agent:write, and "force-leave" needs operator:write.
 * @param {string} node @param {Check[]} checks @returns {Content}
 */
export function nodeActions(node, checks) {
	if (isLocal(node))
		return maintenanceButton(node, checks);
	if (agentCheck(checks) === undefined)
		return guard(nodeButton(node, checks), ["node", node]);
	return [maintenanceButton(node, checks),
		guard(nodeButton(node, checks), ["node", node], hasLiveAgent(checks) ? ["agent", node] : ["operator", ""])];
}

/**
 * @param {string} node
 * @param {{ ID: string, Service: string }} instance
 * @param {Check[]} checks Including the node's.
 * @returns {HTMLButtonElement}
 */
function instanceButton(node, { ID: id, Service: service }, checks) {
	const hasAgent = agentCheck(checks) !== undefined;
	const commands = ["maint -enable -service=", "maint -disable -service=", "services deregister -id="]
		.map(c => c + shellWord(id));

	if (node.startsWith(LEASE_NODE) && !checks.some(c => c.CheckID === "lease:" + id))
		return button("Manage", () => infoDialog("Use a server",
			el("p", {}, "The servers share this instance. Run one of these commands on any of them:"),
			el("pre", {}, commands.map(c => "discoctl " + c).join("\n"))));
	if (node.startsWith(LEASE_NODE))
		return deregisterButton(id, "This ends the lease of the instance. It returns if its process registers it again.",
			commit => commit("PUT", path("disco", "lease", "deregister", service + "/" + id), { applied: isGone(node, id) }));
	if (isLocal(node))
		return deregisterButton(id, "This removes the instance and its checks from this agent. " +
			"If a configuration file defines it, it returns when the agent reloads.",
		commit => commit("PUT", path("agent", "service", "deregister", id),
			{ applied: async read => !Object.keys(await read(path("agent", "services"))).includes(id) }));
	if (hasLiveAgent(checks))
		return remoteButton(node, commands);
	return deregisterButton(id, ["This removes the instance on ", code(node), " and its checks from the catalog.",
		hasAgent ? " It returns if the node's agent starts again." : ""], commit => deregisterInCatalog(commit, { Node: node, ServiceID: id }));
}

/**
 * The catalog also lets a token that may write a node deregister its services.
 * @param {string} node @param {{ ID: string, Service: string }} instance @param {Check[]} checks @returns {Content}
 */
export function instanceActions(node, instance, checks) {
	const hasAgent = agentCheck(checks) !== undefined, running = isLocal(node) || hasLiveAgent(checks);

	if (instance.ID === "consul" && hasAgent)
		return [];		/* the leader registers it for each server */
	return [isLocal(node) || hasAgent ? maintenanceButton(node, checks, instance) : null,
		guard(instanceButton(node, instance, checks), ["service", instance.Service], running ? ["service", instance.Service] : ["node", node])];
}
