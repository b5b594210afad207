// What programs in Node.js do with tokens by the package `consul`, against the
// agent on this host, whose first management token is the argument.  Prints
// "ok WHAT" and "no WHAT" lines.
import Consul from "consul";

const master = process.argv[2];
const consul = new Consul({ defaults: { token: master } });
const acl = consul.acl.legacy;

function told(ok, what, got) {
	console.log(`${ok ? "ok" : "no"} node: ${what}${ok ? "" : ": " + JSON.stringify(got)}`);
}

// The error of a call that must fail, or what it answered.
async function refusal(call) {
	try {
		return { answered: await call };
	} catch (e) {
		return e.message;
	}
}

async function refused(what, call, why) {
	const got = await refusal(call);

	told(typeof got === "string" && got.endsWith(why), what, got);
}

async function tokens() {
	const rules = 'key "" { policy = "read" } key "mine/" { policy = "write" } key "safe/" { policy = "deny" }';
	const { ID: id } = await acl.create({ name: "js", rules });
	const row = await acl.info(id);

	told(row.Name === "js" && row.Type === "client" && row.Rules === rules, "a token with rules", row);
	await refused("none is made by an unknown token", acl.create({ token: "nosuch" }), "ACL not found");
	for (const [what, call] of Object.entries({
		create: () => acl.create({ token: "" }),
		update: () => acl.update({ id, token: "" }),
		destroy: () => acl.destroy({ id, token: "" }),
		clone: () => acl.clone({ id, token: "" }),
		list: () => acl.list({ token: "" }),
	}))
		await refused(`${what} without a token`, call(), "Permission denied");

	await consul.kv.set("js/a", "1");
	await consul.kv.set("safe/a", "1");
	told((await consul.kv.get({ key: "js/a", token: id })).Value === "1", "it reads");
	await refused("and may not write", consul.kv.set({ key: "js/a", value: "2", token: id }), "Permission denied");
	told(await consul.kv.set({ key: "mine/a", value: "2", token: id }), "but where it may");
	await refused("nor read what is denied", consul.kv.get({ key: "safe/a", token: id }), "Permission denied");

	await acl.update({ id, name: "new", type: "management", rules });
	told((await acl.info(id)).Name === "new", "update");
	const copy = await acl.clone(id);
	told(copy.ID !== id && (await acl.info(copy.ID)).Type === "management", "clone", copy);
	told((await acl.list()).map(t => t.ID).sort().join() === [master, id, copy.ID].sort().join(), "list");
	await acl.destroy(copy.ID);
	await acl.destroy(id);
	told(!await acl.info(id), "destroy");
	const again = await refusal(consul.acl.bootstrap());
	told(/^Permission denied: .*bootstrap/.test(again), "there is no second bootstrap", again);
	const copying = await consul.acl.replication();
	told(copying.Enabled === false, "nothing to copy from", copying);
}

try {
	await tokens();
} catch (e) {
	told(false, "to its end", e.message);
}
