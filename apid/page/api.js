/*
 * The HTTP API as the views need it: what is asked once, what is followed.
 * A follower asks again with the index of the last answer, so that an answer
 * comes when something has changed; it ends when its view is left.
 *
 * A browser has six connections for all its tabs of an agent.  The reads of a tab
 * leave two of them to the heartbeat and to writes, and only one tab holds any for long.
 */
import { observeClock } from "./clock.js";
import { dependency, forgetLink, whileWriting } from "./freshness.js";
import { reader } from "./rows.js";
import { mayBlock } from "./windows.js";

const PAUSE_MS = 1000;		/* after an error, doubled up to the next */
const PAUSE_MAX_MS = 4000;
const REJECTED_MAX_MS = 15000;	/* the same after a status 4xx, which is no outage */
const READS_MAX = 4;		/* at a time */
/* The agent answers these itself, so they do not wait behind reads that hang in an outage. */
const AGENT_ROUTE = /^\/v1\/(agent\/|disco\/(status|checks)$)/;
const WAIT_MS = 60000;		/* of a blocking query */
const PROBE_MS = 3000, READ_MS = 30000, WRITE_MS = 60000;	/* time limits; see fetchWithin() */
const SLOW_BODY_MS = 500;	/* a body that takes longer may delay other responses */
export const HIDDEN_MS = 10000;	/* between two polls of a hidden tab */
const BEHIND_MS = 2000;		/* the same for a visible one that may not block */
const BAD_NAME = "The UI cannot use this name, because the HTTP API does not accept it in a URL.";
const GAP_MS = 1000;		/* between two changes that are shown */
const SHARE = 20;		/* of its time the page asks and draws one part of so many */
const REST_MAX_MS = 10000;	/* unless it would then rest for longer */

let datacenter = null;		/* null: the agent's own */
let token = null;		/* of access control: nowhere else than here */
let onRefusal = () => {};
let instead = null;		/* who answers while no server leads */
let turn = new AbortController();	/* aborted by restartReads() */
let user = new AbortController();	/* aborted by endSession() */
let congested = 0;		/* when a part of a slow body last arrived */
let reads = 0;			/* that have a connection */
const queue = [];		/* wakes the others */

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
	forgetLink();
	restartReads();
}

export const isHome = () => datacenter === null || datacenter === here.datacenter;
export const chosen = () => datacenter || "";

/* null: as who has none. */
export function useToken(secret) {
	token = secret;
	restartReads();
}

/* Drops the responses that are under way, because they belong to the previous token. */
export function endSession() {
	user.abort();
	user = new AbortController();
}

/** @returns {AbortSignal} endSession() aborts it. */
export const session = () => user.signal;

/**
 * Returns a promise that never settles if the session ends first.  That stops an action between its steps.
 * @template T @param {Promise<T>} promise @returns {Promise<T>}
 */
function inSession(promise) {
	const { signal } = user;

	return promise.finally(() => signal.aborted ? new Promise(() => {}) : null);
}

export const currentToken = () => token;
export const hasToken = () => token !== null;

/* fn(text, shown): the token may not see this; `shown`: though it did before. */
export function watchRefusals(fn) {
	onRefusal = fn;
}

/*
 * fn(where, params, recorded): the answer that stands for the servers' own, or undefined.
 * recorded is their last one, if there was any.  null: they answer.
 */
export function useKnown(fn) {
	instead = fn;
	restartReads();
}

/* Repeats the reads that wait for a response, and ends every rest(). */
export function restartReads() {
	const old = turn;

	turn = new AbortController();
	old.abort();
}
document.addEventListener("visibilitychange", restartReads);
addEventListener("windowchange", restartReads);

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
	/* unknown: the request may have been applied nevertheless. */
	constructor(status, text, unknown = false) {
		super(text || "status " + status);
		this.status = status;
		this.unknown = unknown;
	}
}

/*
 * The agent sends no text if a path has control characters.  Its HTTP library and
 * proxies send pages of HTML.  A proxy that loses the agent responds with 502 or 504.
 */
function errorOf({ status, headers, text }) {
	const fallback = status === 400 && text === "" ? BAD_NAME :
		[413, 414, 431].includes(status) ? "The request is too long. Shorten the text that you have entered." : "";

	return new ApiError(status, (/^\s*</.test(text) ? "" : text) || fallback,
		headers.get("X-Disco-Result") === "unknown" || status === 502 || status === 504);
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

/* Like response.text(), but keeps `congested` up to date. */
async function readBody(response) {
	const began = performance.now(), parts = response.body?.getReader(), decoder = new TextDecoder();
	let text = "";

	for (let part; (part = (await parts?.read())?.value) !== undefined;) {
		text += decoder.decode(part, { stream: true });
		if (performance.now() - began > SLOW_BODY_MS)
			congested = performance.now();
	}
	return text + decoder.decode();
}

/*
 * Returns the response, or throws if it does not begin within ms, or end within as many
 * more.  The time starts again while any slow body arrives, because a full link is no
 * outage.  `restart` aborts only the first wait, so that such a body is loaded once.
 */
async function fetchWithin(ms, address, { signal, restart, ...options }) {
	const request = new AbortController(), abort = () => request.abort();
	let timer = setTimeout(expire, ms);

	function expire() {
		const left = congested + ms - performance.now();

		if (left > 0)
			timer = setTimeout(expire, left);
		else
			abort();
	}
	for (const s of [signal, restart]) {
		s?.addEventListener("abort", abort, { signal: request.signal });
		if (s?.aborted)
			abort();
	}
	try {
		/* The browser's cache would put secrets on its disk. */
		const sent = Date.now(), r = await fetch(address, { ...options, cache: "no-store", signal: request.signal });

		observeClock(r.headers.get("Date"), sent);
		restart?.removeEventListener("abort", abort);
		clearTimeout(timer);
		timer = setTimeout(expire, ms);
		return { url: r.url, ok: r.ok, status: r.status, type: r.type, headers: r.headers, text: await readBody(r) };
	} catch (error) {
		throw signal?.aborted ? error : new Error("The agent did not respond.");
	} finally {
		clearTimeout(timer);
		abort();		/* removes the listeners */
	}
}

/*
 * { text, index, partial, totals }; the text is JSON, null where there is nothing
 * (404).  partial: ACLs may have hidden entries.
 */
async function read(where, ms, { params = {}, signal, restart, accept = [], secret = token }) {
	/* A token goes in a header, because URLs are logged.  A redirect would lead to another name. */
	const r = await fetchWithin(ms, await url(where, params), { signal, restart, redirect: where.includes("%2F") ? "manual" : "follow",
		headers: secret === null ? {} : { "X-Consul-Token": secret } });
	const missing = r.status === 404 || r.type === "opaqueredirect";

	if (!r.ok && !missing && !accept.includes(r.status))
		throw errorOf(r);
	return { text: missing ? "null" : /^\/v1\/(disco\/)?kv/.test(where) ? exactFlags(r.text) : r.text,
		index: Number(r.headers.get("X-Consul-Index")), partial: isPartial(r), totals: r.headers.get("X-Disco-Totals") };
}

/*
 * Like read(), but waits for a connection, and marks an answer of useKnown() as a
 * `substitute`.  recorded: the last answer that was none.
 */
async function answer(where, { recorded, ...options }) {
	const { params = {} } = options;
	const made = instead !== null && isHome() ? instead(where, params, () => recorded && JSON.parse(recorded.text)) : undefined;

	if (made !== undefined)
		return { text: JSON.stringify(made), index: 0, partial: here.judged, totals: recorded?.totals ?? null, substitute: true };
	while (reads >= READS_MAX && !AGENT_ROUTE.test(where))
		await new Promise(done => queue.push(done));
	reads++;
	try {
		return await read(where, READ_MS + (params.wait ? WAIT_MS : 0), options);
	} finally {
		reads--;
		queue.splice(0).forEach(wake => wake());
	}
}

/* Returns [rows, totals].  If totals is null, the server has ignored ?rows. */
export async function getPage(where, options = {}) {
	const restart = turn.signal;

	try {
		const a = await inSession(answer(where, { ...options, restart }));

		return [JSON.parse(a.text), parseTotals(a.totals)];
	} catch (error) {
		if (restart.aborted && !options.signal?.aborted)
			return getPage(where, options);
		throw error;
	}
}

export async function get(where, options = {}) {
	return (await getPage(where, options))[0];
}

/* A read with a short time limit, which does not wait for other reads. */
export async function probe(where, params = {}, secret = token) {
	return JSON.parse((await read(where, PROBE_MS, { params, secret })).text);
}

/**
 * Sends a write; write.js interprets the result.  It always names a token, because the
 * agent would otherwise use its default token.  Without ACLs the agent ignores the header.
 * @param {string} method
 * @param {string} where
 * @param {{ params?: object, body?: BodyInit }} [options]
 * @returns {Promise<{ headers: Headers, text: string }>}
 */
export async function request(method, where, { params = {}, body } = {}) {
	const response = fetchWithin(WRITE_MS, await url(where, params), { method, body, redirect: "error",
		headers: { "X-Consul-Token": token ?? "anonymous", "X-Disco-Explain": "1" } });
	/* That route takes a POST, but changes nothing. */
	const r = await inSession(where === path("internal", "acl", "authorize") ? response : whileWriting(response));

	if (!r.ok)
		throw errorOf(r);
	return r;
}

/**
 * The same, but returns the JSON of the response, or null if it is empty.
 * @param {Parameters<typeof request>} args
 */
export async function send(...args) {
	return JSON.parse((await request(...args)).text || "null");
}

/* Waits for ms, or until the signal is aborted or the reads restart. */
export function rest(ms, signal, restart = turn.signal) {
	const ends = [signal, restart].filter(Boolean);

	return new Promise(done => {
		const t = setTimeout(end, ends.some(s => s.aborted) ? 0 : ms);

		function end() {
			clearTimeout(t);
			ends.forEach(s => s.removeEventListener("abort", end));
			done();
		}
		ends.forEach(s => s.addEventListener("abort", end));
	});
}

/*
 * Returns a function that turns the ms of a round of work into those of the rest after
 * it.  One slow round says nothing about the load, so the faster of the last two counts.
 */
export function pacer() {
	let before = 0;

	return ms => {
		const work = Math.min(before, ms);

		before = ms;
		return Math.min(work * SHARE, REST_MAX_MS);
	};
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
 * between two questions, for what has no index, or where others wait already.  It can be a
 * function of the answer's length.  aside: the view does without it where the token may
 * not see it, or the servers do not have it.
 * failed(error) is called for errors that leave the caller without data.
 *
 * A blocking query's duration includes its wait, and so hides the server's work.
 * While the data keeps changing, the requests therefore do not block.
 */
/**
 * @typedef {{ signal: AbortSignal, params?: object, every?: number | ((length: number) => number),
 *     accept?: number[], aside?: boolean, failed?: (error: Error) => void }} FollowOptions
 * @param {string} where
 * @param {(data: any, partial: boolean, totals: Totals | null) => unknown} fn
 * @param {FollowOptions} options
 */
export async function follow(where, fn, { signal, params = {}, every = 0, accept = [], aside = false, failed }) {
	const parse = reader(), pace = pacer();
	let source = aside ? null : dependency(signal);
	let index = 0, wait = PAUSE_MS, last, recorded, restart = turn.signal;
	let changing = false, work = 0;		/* ms of the last request that did not block */

	function fail(e) {
		if (e.status === 403) {
			source?.confirm();
			if (!aside)
				onRefusal(e.message, last !== undefined);
		} else
			source?.fail(e.message, last !== undefined);
		if (failed !== undefined && (last === undefined || aside)) {
			failed(e);
			last = undefined;
		}
	}

	while (!signal.aborted) {
		if (restart.aborted)
			[restart, index, wait] = [turn.signal, 0, PAUSE_MS];
		const asked = performance.now(), blocks = every === 0 && index > 0 && !changing && mayBlock();
		let a, data, came;

		if (!blocks)
			source?.ask();
		try {
			a = await answer(where, { params: blocks ? { ...params, index, wait: WAIT_MS / 1000 + "s" } : params, signal, restart, accept, recorded });
			came = performance.now();
			if (["text", "partial", "totals"].some(k => a[k] !== last?.[k]))
				data = await parse(a.text);
		} catch (e) {
			index = 0;
			/* A proxy may end a blocking query early, so the next request decides. */
			if (blocks)
				continue;
			if (!signal.aborted && !restart.aborted)
				fail(e);
			wait = Math.min(wait, e.status < 500 ? REJECTED_MAX_MS : PAUSE_MAX_MS);
			await rest(Math.max(wait, document.hidden ? HIDDEN_MS : 0), signal, restart);
			wait *= 2;
			continue;
		}
		if (signal.aborted)
			return;
		const repeated = !blocks && a.index === index;

		wait = PAUSE_MS;
		changing = index > 0 && a.index > index;
		index = a.index < index ? 0 : a.index;
		last = a;
		if (data !== undefined)
			fn(data, a.partial, parseTotals(a.totals));
		if (!a.substitute) {
			recorded = a;
			/* Once it is shown, the view depends on it, unless failed() takes it away. */
			source ??= failed === undefined ? dependency(signal) : null;
			source?.confirm();
		}
		if (!blocks)
			work = came - asked;
		const now = performance.now(), interval = typeof every === "function" ? every(a.text.length) : every;
		const gap = interval || (!mayBlock() ? BEHIND_MS : index === 0 ? PAUSE_MS : repeated ? 0 : GAP_MS - (now - asked));

		await rest(Math.max(gap, document.hidden ? HIDDEN_MS : 0, pace(Math.min(work, came - asked) + now - came)), signal, restart);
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
