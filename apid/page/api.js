/*
 * The HTTP API as the views need it: what is asked once, what is followed.
 * A follower asks again with the index of the last answer, so that an answer
 * comes when something has changed; it ends when its view is left.
 */
import { reader } from "./rows.js";

const PAUSE_MS = 1000;		/* after an error, doubled up to the next */
const PAUSE_MAX_MS = 15000;
const BAD_NAME = "The UI cannot use this name, because the HTTP API does not accept it in a URL.";
const GAP_MS = 1000;		/* between two changes that are shown */
export const SHARE = 20;	/* of its time the page asks and draws one part of so many */

let datacenter = null;		/* null: the agent's own */
let token = null;		/* of access control: nowhere else than here */
let onLink = () => {}, onRefusal = () => {};
let instead = null;		/* who answers while no server leads */
let turn = new AbortController();	/* aborted when that or the token changes */

/* The agent that answers; "" where the token may not see that.  judged: there is
 * access control, and lists have only what the token may read.  open: the agent
 * has reported that ACLs are disabled.  An "identified" event follows each change. */
export const here = { node: "", datacenter: "", domain: "", judged: false, open: false };
let tellKnown;
export const known = new Promise(done => { tellKnown = done; });

export function meet(self, judged) {
	const config = self?.Config;

	here.domain = self?.DebugConfig?.DNSDomain?.replace(/\.$/, "") || here.domain;
	here.judged = judged;
	here.open = !judged && config !== undefined;
	here.node = config?.NodeName || "";
	here.datacenter = config?.Datacenter || here.datacenter;
	tellKnown();
	dispatchEvent(new Event("identified"));
}

export function useDatacenter(dc) {
	datacenter = dc || null;
}

export const isHome = () => datacenter === null || datacenter === here.datacenter;
export const chosen = () => datacenter || "";

/* null: as who has none. */
export function useToken(secret) {
	token = secret;
	useKnown(null);		/* it is what the one before may see */
	restartFollowers();
}

export const hasToken = () => token !== null;

/* fn(text, shown): the token may not see this; `shown`: though it did before. */
export function watchRefusals(fn) {
	onRefusal = fn;
}

/* fn(error or null): whether the agent answers. */
export function watchLink(fn) {
	onLink = fn;
}

/*
 * fn(where, params): the answer that stands for the servers' own, or undefined.
 * null: they answer.
 */
export function useKnown(fn) {
	const turns = (fn === null) !== (instead === null);

	instead = fn;
	if (turns)
		restartFollowers();
}

function restartFollowers() {
	turn.abort();
	turn = new AbortController();
}

/*
 * Returns a route, whose last part may be any name.  A browser would resolve "."
 * and ".." in that name and request another route, so its slashes are escaped then.
 */
export function path(...parts) {
	const name = parts.pop(), odd = /^\/|\/\/|(^|\/)\.\.?(\/|$)/.test(name);

	return ["/v1", ...parts].join("/") +
		(odd ? encodeURIComponent("/" + name) : "/" + name.split("/").map(encodeURIComponent).join("/"));
}

/*
 * Returns the path under which a reverse proxy offers the API, or "".  That is
 * the nearest folder above the page where the agent responds.  The requests
 * carry no token, because other applications may get them.
 */
async function findPrefix() {
	const folders = location.pathname.split("/").slice(0, -2);

	for (; folders.length > 1; folders.pop()) {
		const candidate = folders.join("/");
		const r = await fetch(location.origin + candidate + "/v1/agent/self",
			{ cache: "no-store", redirect: "error" }).catch(() => null);

		if (r !== null && r.status !== 404 && !r.headers.get("Content-Type")?.includes("html"))
			return candidate;
	}
	return "";
}

const prefix = findPrefix();

/*
 * Throws for a name that the agent would take for another one.  It removes the
 * slashes at the start of a key, and can resolve ".." and "//" in other paths.
 */
async function url(where, params) {
	const u = new URL(location.origin + await prefix + where);

	if (where.includes("%2F") && !/^\/v1\/(kv|disco\/kv\/\w+)%2F(?!%2F)/.test(where))
		throw new ApiError(400, BAD_NAME);
	if (datacenter !== null)
		u.searchParams.set("dc", datacenter);
	for (const [k, v] of Object.entries(params))
		u.searchParams.set(k, v);
	return u;
}

export class ApiError extends Error {
	constructor(status, text) {
		super(text || "status " + status);
		this.status = status;
	}
}

async function errorOf(response) {
	const text = await response.text();

	/* The agent sends no text if a path has control characters. */
	return new ApiError(response.status, text || (response.status === 400 ? BAD_NAME : ""));
}

/* A key's flags have 64 bits, which JSON.parse() would round.  They become a string. */
const exactFlags = json => json.replace(/([{,]\s*"Flags":\s*)(\d+)/g, '$1"$2"');

/* The agent marks no response to an anonymous request as filtered. */
const isPartial = ({ headers }) => headers.has("X-Consul-Results-Filtered-By-ACLs") ||
	(token === null && headers.has("X-Consul-Default-ACL-Policy"));

/**
 * The sizes of a list of which the server has sent one page.
 * @typedef {{ rows: number, matches: number, instances: number, checks: number }} Totals
 * @param {string | null} header
 * @returns {Totals | null}
 */
const parseTotals = header => header === null ? null :
	Object.fromEntries(header.split(", ").map(pair => pair.split("=")).map(([name, n]) => [name, Number(n)]));

/*
 * { text, index, partial, totals }; the text is JSON, null where there is nothing
 * (404).  partial: ACLs may have hidden entries.
 */
async function answer(where, { params = {}, signal, accept = [] }) {
	const made = instead !== null && isHome() ? instead(where, params) : undefined;

	if (made !== undefined)
		return { text: JSON.stringify(made), index: 0, partial: here.judged, totals: null };
	/*
	 * A token goes in a header, because URLs are logged.  The browser's cache would put
	 * secrets on its disk.  A redirect would lead to another name.
	 */
	const r = await fetch(await url(where, params), { signal, cache: "no-store", redirect: where.includes("%2F") ? "manual" : "follow",
		headers: token === null ? {} : { "X-Consul-Token": token } });
	const missing = r.status === 404 || r.type === "opaqueredirect";

	if (!r.ok && !missing && !accept.includes(r.status))
		throw await errorOf(r);
	const text = await r.text();

	return { text: missing ? "null" : /^\/v1\/(disco\/)?kv/.test(where) ? exactFlags(text) : text,
		index: Number(r.headers.get("X-Consul-Index")), partial: isPartial(r), totals: r.headers.get("X-Disco-Totals") };
}

export async function get(where, options = {}) {
	return JSON.parse((await answer(where, options)).text);
}

/* Returns [rows, totals].  If totals is null, the server has ignored ?rows. */
export async function getPage(where, options) {
	const a = await answer(where, options);

	return [JSON.parse(a.text), parseTotals(a.totals)];
}

/**
 * Sends a write.  It always names a token, because the agent would otherwise use its
 * default token.  Without ACLs the agent ignores the header.
 * @param {string} method
 * @param {string} where
 * @param {{ params?: object, body?: BodyInit }} [options]
 * @returns {Promise<Response>}
 */
export async function request(method, where, { params = {}, body } = {}) {
	const r = await fetch(await url(where, params), { method, body, cache: "no-store", redirect: "error",
		headers: { "X-Consul-Token": token ?? "anonymous", "X-Disco-Explain": "1" } });

	if (!r.ok)
		throw await errorOf(r);
	return r;
}

/**
 * The same, but returns the JSON of the response, or null if it is empty.
 * @param {Parameters<typeof request>} args
 */
export async function send(...args) {
	return JSON.parse(await (await request(...args)).text() || "null");
}

export function pause(ms, signal) {
	return new Promise(done => {
		const t = setTimeout(end, signal.aborted ? 0 : ms);

		function end() {
			clearTimeout(t);
			signal.removeEventListener("abort", end);
			done();
		}
		signal.addEventListener("abort", end);
	});
}

/* Aborted with either.  AbortSignal.any() is too new for some browsers. */
function either(a, b) {
	const c = new AbortController();

	function end() {
		a.removeEventListener("abort", end);
		b.removeEventListener("abort", end);
		c.abort();
	}
	a.addEventListener("abort", end);
	b.addEventListener("abort", end);
	if (a.aborted || b.aborted)
		end();
	return c.signal;
}

/*
 * Calls fn(data, partial, totals) with the first answer and each that differs.  every: ms
 * between two questions, for what has no index, or where others wait already: a
 * browser has six connections for all its pages of an agent.  aside: the view
 * does without it where the token may not see it, or no server leads.
 * failed(error) is called for errors that leave the caller without data.
 *
 * A blocking query's duration includes its wait, and so hides the server's work.
 * While the data keeps changing, the requests therefore do not block.
 */
/**
 * @typedef {{ signal: AbortSignal, params?: object, every?: number, accept?: number[], aside?: boolean,
 *     failed?: (error: Error) => void }} FollowOptions
 * @param {string} where
 * @param {(data: any, partial: boolean, totals: Totals | null) => unknown} fn
 * @param {FollowOptions} options
 */
export async function follow(where, fn, { signal, params = {}, every = 0, accept = [], aside = false, failed }) {
	const read = reader();
	let index = 0, wait = PAUSE_MS, last, partial, totals, until = either(signal, turn.signal);
	let changing = false, work = 0;		/* ms of the last request that did not block */

	while (!signal.aborted) {
		const asked = performance.now();
		const p = every === 0 && index > 0 && !changing ? { ...params, index, wait: "60s" } : params;
		let a, data, came;

		try {
			a = await answer(where, { params: p, signal: until, accept });
			came = performance.now();
			if (a.text !== last || a.partial !== partial || a.totals !== totals)
				data = await read(a.text);
		} catch (e) {
			if (until.aborted) {
				until = either(signal, turn.signal);
				index = 0;
				continue;
			}
			if (e.status === 403 && !aside) {
				onLink(null);
				onRefusal(e.message, last !== undefined);
				if (last === undefined)
					failed?.(e);
			} else if (failed !== undefined && (last === undefined || aside)) {
				failed(e);
				last = undefined;
			} else if (!aside)
				onLink(e);
			await pause(wait, until);
			wait = Math.min(wait * 2, PAUSE_MAX_MS);
			continue;
		}
		if (signal.aborted)
			return;
		if (until.aborted)
			until = either(signal, turn.signal);
		onLink(null);
		wait = PAUSE_MS;
		const repeated = p === params && a.index === index;

		changing = index > 0 && a.index > index;
		index = a.index < index ? 0 : a.index;
		if (data !== undefined)
			fn(data, a.partial, parseTotals(a.totals));
		last = a.text;
		partial = a.partial;
		totals = a.totals;
		if (p === params)
			work = came - asked;
		const now = performance.now(), rest = (Math.min(work, came - asked) + now - came) * SHARE;

		if (every > 0 || index === 0)
			await pause(Math.max(every || PAUSE_MS, rest), until);
		else
			await pause(Math.max(repeated ? 0 : GAP_MS - (now - asked), rest), until);
	}
}

/**
 * Like follow(), but returns a function that reads again at once, for use after a
 * write.  Its promise resolves when fn has the new data, or the read has failed.
 * @param {string} where
 * @param {(data: any, partial: boolean) => unknown} fn
 * @param {FollowOptions} options
 * @returns {() => Promise<void>}
 */
export function watch(where, fn, options) {
	let current = new AbortController();

	function refresh() {
		current.abort();
		current = new AbortController();
		return new Promise(done => {
			const failed = error => { options.failed?.(error); done(); };

			follow(where, (data, partial) => { fn(data, partial); done(); }, { ...options, failed, signal: either(options.signal, current.signal) })
				.then(done);
		});
	}
	refresh();
	return refresh;
}
