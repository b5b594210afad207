/*
 * Simulated client agents; see scale_agents.h.  They have the names, IDs and
 * addresses of the members that gossip_peers plays.
 *
 * The metadata of an instance has a marker: "~", its position in the service,
 * and the time of its last change.  A watch finds the markers in the raw bytes
 * of either protocol, and so knows what it has seen and how late.
 */
#include <stdio.h>
#include <stdlib.h>

#include "bench/scale_agents.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/query/query_loop.h"
#include "common/types/errors.h"
#include "common/types/kv_session.h"
#include "common/types/rpc.h"
#include "rpcd/forward.h"

#define STARTING_MAX	128	/* tasks that wait for their first response */
#define ERRORS_LOGGED	20
#define WAIT_NS		(600 * NS_PER_S)
#define MARKER_FORMAT	"~%06u%09u"
#define MARKER_DIGITS	15
#define STAMP_RANGE	1000000000
#define GRPC_PREFIX	5
#define NODE_ITEM	INSTANCES_MAX	/* the node's bit among the instances */
#define REDIAL_MS	1000	/* a stream that fails sooner redials at once */
#define ELECTION_TRIES	24	/* as in catalogd/agent/mirror/updater.c */
/* scale_tokens.py creates these. */
#define TOKEN_FORMAT	"%08x-0000-4000-8000-000000000001"

/* The structs of requests have no const members. */
#define TEXT(s)		((char[]){ s })

/* A call that is repeated.  It is the first member of a watch. */
struct task {
	struct rpc	 rpc;
	struct agent	*agent;
	struct ev_timer	*timer;
	enum task_kind	 kind;
	unsigned	 refusals, dials;	/* that failed in a row */
	uint32_t	 began_ms;	/* of the first attempt; 0: none */
	bool		 starting;
};

struct watch {
	struct task	 task;
	unsigned	 service;
	unsigned	 digits;	/* that the marker still lacks */
	uint64_t	 marker, index;
	uint64_t	 slot;		/* in the last whole marker */
	uint32_t	*seen;		/* the stamp of each instance */
	/* The rest is for subscriptions. */
	struct wbuf	 input;		/* an incomplete message */
	uint64_t	 history, digest;
	uint64_t	*digests;	/* of each instance */
	uint32_t	 subscribed_ms;
	unsigned	 failures;	/* since it was last live */
	unsigned	 tries;		/* refused for lack of a leader */
	struct watch	*fallback;	/* its blocking query, or NULL */
	bool		 retired;	/* it is a fallback, and not needed */
	bool		 live;		/* EndOfSnapshot has come */
};

struct agent {
	struct agents	*all;
	struct route	*route;
	struct conn	*watch_conn;
	struct task	 write, session;
	struct watch	*watches;
	unsigned	 number, nwatches;
	unsigned	 item;		/* that is being written */
	uint32_t	 unsent, critical;	/* a bit for each item */
	uint32_t	 renewed_ms;
	char		*session_id;
	char		*token;		/* NULL without ACLs */
	char		 name[16];
	bool		 pinging;
};

struct agents {
	struct ev		*ev;
	const struct workload	*load;
	struct counts		*counts;
	atomic_uint		*stamps;
	struct agent		*agent;
	struct rng		 rng;
	unsigned		 first, n, nconnecting, nregistered, nwatching;
	unsigned		 nstarting, nerrors;
};

uint32_t
workload_now_ms(const struct workload *load)
{
	return (ev_hrtime() - load->start_ns) / NS_PER_MS + 1;
}

static void
format_address(unsigned agent, char out[ADDR_TEXT_MAX])
{
	agent++;
	(void)snprintf(out, ADDR_TEXT_MAX, "10.%u.%u.%u", 64 + (agent >> 16),
	    agent >> 8 & 255, agent & 255);
}

/* Moves to the value of a key of a map.  The cursor fails if there is none. */
static void
seek_key(struct rbuf *in, const char *name)
{
	const uint8_t	*key;
	size_t		 n;

	/* The maps of responses are short, and their header is one byte. */
	(void)rb_u8(in);
	while (rb_ok(in)) {
		key = mp_get_raw(in, &n);
		if (key != NULL && n == strlen(name) &&
		    memcmp(key, name, n) == 0)
			return;
		mp_skip(in);
	}
}

/* ---- tasks ---- */

static void
count_delay(struct task *t, uint32_t since_ms)
{
	struct agents	*all = t->agent->all;
	uint32_t	 now = workload_now_ms(all->load);
	uint32_t	 ms = now > since_ms ? now - since_ms : 0;

	ms = ms < DELAY_MAX_MS ? ms : DELAY_MAX_MS;
	all->counts->tasks[t->kind].delays[ms]++;
}

static void
task_begin(struct task *t)
{
	if (t->began_ms == 0)
		t->began_ms = workload_now_ms(t->agent->all->load);
}

static void
task_set_starting(struct task *t, bool starting)
{
	t->agent->all->nstarting += (int)starting - (int)t->starting;
	t->starting = starting;
}

static void
task_succeed(struct task *t)
{
	t->agent->all->counts->tasks[t->kind].ok++;
	if (t->kind != TASK_WATCH)
		count_delay(t, t->began_ms);
	t->began_ms = 0;
	t->refusals = t->dials = 0;
}

static void
count_failure(struct task *t, const char *error)
{
	struct agents	*all = t->agent->all;
	struct outcomes	*o = &all->counts->tasks[t->kind];

	if (error == NULL)
		o->lost += !t->rpc.unsent;
	else if (err_is_rate_limited(error))
		o->refused++;
	else
		o->failed++;
	if (error != NULL && all->nerrors++ < ERRORS_LOGGED)
		log_warnx("%s: %s", t->agent->name, error);
}

/* Returns true if a dial has failed, and another server is still untried. */
static bool
task_redials(struct task *t)
{
	if (t->rpc.unsent && ++t->dials < t->agent->all->load->servers.n)
		return true;
	t->dials = 0;
	return false;
}

/* Retries a call as rpcd/forward.c does, but never gives up. */
static void
on_failed(struct rpc *r, const char *error)
{
	struct task	*t = (struct task *)r;

	count_failure(t, error);
	if (task_redials(t)) {
		ev_timer_set(t->timer, 0);
		return;
	}
	t->refusals = r->unsent || err_is_rate_limited(error) ?
	    t->refusals + 1 : 0;
	ev_timer_set(t->timer,
	    forward_delay_ms(HOLD_MS, t->refusals, &t->agent->all->rng));
}

static void
ignore_data(struct rpc *r, const uint8_t *p, size_t n)
{
	(void)r;
	(void)p;
	(void)n;
}

static void
task_init(struct task *t, struct agent *a, enum task_kind kind, struct conn *c,
    const struct rpc_ops *ops, ev_timer_fn *send)
{
	rpc_init(&t->rpc, c, ops);
	t->agent = a;
	t->kind = kind;
	t->timer = ev_timer_new(a->all->ev, send, t);
}

/* ---- sessions ---- */

static void
send_session(void *arg)
{
	struct task			*t = arg;
	struct agent			*a = t->agent;
	char				 ttl[16];
	struct session_id_request	 renew = { .datacenter = TEXT("dc1"),
	    .session_id = a->session_id, .session = a->session_id,
	    .token = a->token };
	struct session_request		 create = { .datacenter = TEXT("dc1"),
	    .op = TEXT("create"), .session = { .node = a->name, .ttl = ttl },
	    .token = a->token };

	task_begin(t);
	if (a->session_id != NULL) {
		t->kind = TASK_RENEWAL;
		rpc_call(&t->rpc, "Session.Renew", &session_id_request_schema,
		    &renew);
		return;
	}
	(void)snprintf(ttl, sizeof(ttl), "%us", a->all->load->ttl_s);
	t->kind = TASK_WRITE;
	rpc_call(&t->rpc, "Session.Apply", &session_request_schema, &create);
}

static void
on_session(struct rpc *r, struct rbuf *body)
{
	struct task	*t = (struct task *)r;
	struct agent	*a = t->agent;
	uint32_t	 wait_ms = a->all->load->ttl_s * 1000 / 2;
	const uint8_t	*id;
	size_t		 n;

	task_succeed(t);
	task_set_starting(t, false);
	if (a->session_id == NULL) {
		if ((id = mp_get_raw(body, &n)) == NULL)
			fatalx("%s: the new session has no ID", a->name);
		a->session_id = xmemdup_str(id, n);
		wait_ms = rng_below(&a->all->rng, wait_ms);
	} else {
		seek_key(body, "Sessions");
		if (mp_get_array(body) == 0) {
			a->all->counts->expired_sessions++;
			free(a->session_id);
			a->session_id = NULL;
			wait_ms = 0;
		} else
			a->renewed_ms = workload_now_ms(a->all->load);
	}
	ev_timer_set(t->timer, wait_ms);
}

/* ---- registrations ---- */

static void
send_instance(struct agent *a, struct register_request request)
{
	const struct workload	*load = a->all->load;
	unsigned		 i = a->item * load->agents + a->number;
	char			 id[16], name[16], check_id[32], marker[32];
	struct str_pair		 meta = { TEXT("revision"), marker };
	char			*tags[] = { TEXT("http"), TEXT("v1") };
	struct service_weights	 weights = { 1, 1 };
	struct node_service	 service = { .id = id, .service = name,
	    .tags = { tags, NELEM(tags), true }, .meta = { &meta, 1, true },
	    .port = 8080 + a->item, .weights = &weights };
	struct health_check	 check = { .node = a->name, .service_id = id,
	    .check_id = check_id, .name = TEXT("HTTP"), .type = TEXT("http"),
	    .output = TEXT("HTTP GET http://localhost:8080/health: 200 OK"),
	    .status = a->critical >> a->item & 1 ? TEXT("critical") :
	    TEXT("passing") };

	(void)snprintf(id, sizeof(id), "app%u", a->item);
	(void)snprintf(name, sizeof(name), "svc%u", i / load->service_size);
	(void)snprintf(check_id, sizeof(check_id), "service:%s", id);
	(void)snprintf(marker, sizeof(marker), MARKER_FORMAT,
	    i % load->service_size, atomic_load(&a->all->stamps[i]));
	request.service = &service;
	request.check = &check;
	request.skip_node_update = true;
	rpc_call(&a->write.rpc, "Catalog.Register", &register_request_schema,
	    &request);
}

/* Sends one item at a time, and the node first, as anti-entropy does. */
static void
send_write(void *arg)
{
	struct task		*t = arg;
	struct agent		*a = t->agent;
	char			 id[40], address[ADDR_TEXT_MAX];
	struct str_pair		 tagged[] = {
		{ TEXT("lan"), address }, { TEXT("lan_ipv4"), address },
		{ TEXT("wan"), address }, { TEXT("wan_ipv4"), address }
	};
	struct str_pair		 meta = {
		TEXT("consul-network-segment"), NULL
	};
	struct register_request	 request = { .datacenter = TEXT("dc1"),
	    .id = id, .node = a->name, .address = address, .token = a->token,
	    .tagged_addresses = { tagged, NELEM(tagged), true },
	    .node_meta = { &meta, 1, true } };

	if (a->pinging) {
		rpc_call(&t->rpc, "Status.Ping", &dc_request_schema,
		    &(struct dc_request){ 0 });
		return;
	}
	/* A retry sends the same item again. */
	if (t->began_ms == 0)
		a->item = a->unsent >> NODE_ITEM & 1 ? NODE_ITEM :
		    __builtin_ctz(a->unsent);
	a->unsent &= ~(1u << a->item);
	task_begin(t);
	format_address(a->number, address);
	(void)snprintf(id, sizeof(id), "%08x-1d15-4c00-8000-%012x", a->number,
	    a->number * 2654435761u);
	if (a->item == NODE_ITEM)
		rpc_call(&t->rpc, "Catalog.Register", &register_request_schema,
		    &request);
	else
		send_instance(a, request);
}

static void
on_written(struct rpc *r, struct rbuf *body)
{
	struct task	*t = (struct task *)r;
	struct agent	*a = t->agent;

	(void)body;
	if (a->pinging) {
		a->pinging = false;
		task_set_starting(t, false);
		return;
	}
	task_succeed(t);
	if (a->unsent != 0) {
		send_write(t);
		return;
	}
	if (t->starting && a->all->load->ttl_s > 0) {
		task_set_starting(&a->session, true);
		send_session(&a->session);
	}
	task_set_starting(t, false);
}

void
agents_connect_more(struct agents *all)
{
	struct agent	*a;

	while (all->nconnecting < all->n && all->nstarting < STARTING_MAX) {
		a = &all->agent[all->nconnecting++];
		a->pinging = true;
		task_set_starting(&a->write, true);
		send_write(&a->write);
	}
}

void
agents_register_more(struct agents *all)
{
	struct agent	*a;

	while (all->nregistered < all->n && all->nstarting < STARTING_MAX) {
		a = &all->agent[all->nregistered++];
		task_set_starting(&a->write, true);
		send_write(&a->write);
	}
}

void
agents_change(struct agents *all, unsigned instance, bool passing)
{
	unsigned	 i = instance % all->load->agents - all->first;
	uint32_t	 bit = 1u << instance / all->load->agents;
	uint32_t	 now = workload_now_ms(all->load);
	uint32_t	 last = all->stamps[instance];
	struct agent	*a;

	if (i >= all->nregistered)
		return;
	a = &all->agent[i];
	all->stamps[instance] = now > last ? now : last + 1;
	all->counts->changes++;
	a->critical = passing ? a->critical & ~bit : a->critical | bit;
	a->unsent |= bit;
	if (a->write.began_ms == 0)
		send_write(&a->write);
}

/* ---- watches ---- */

static void
send_query(void *arg)
{
	struct watch		*w = arg;
	char			 name[16];
	struct service_request	 request = { .datacenter = TEXT("dc1"),
	    .service_name = name, .allow_stale = true,
	    .token = w->task.agent->token,
	    .min_query_index = w->index, .max_query_time = WAIT_NS };

	if (w->retired || w->task.rpc.active)
		return;
	(void)snprintf(name, sizeof(name), "svc%u", w->service);
	w->digits = 0;
	rpc_call(&w->task.rpc, "Health.ServiceNodes", &service_request_schema,
	    &request);
}

static void
see_marker(struct watch *w)
{
	uint64_t	 slot = w->marker / STAMP_RANGE;
	uint32_t	 stamp = w->marker % STAMP_RANGE;

	w->slot = slot;
	if (slot >= w->task.agent->all->load->service_size ||
	    stamp <= w->seen[slot])
		return;
	if (w->seen[slot] != 0)
		count_delay(&w->task, stamp);
	w->seen[slot] = stamp;
}

static void
find_markers(struct watch *w, const uint8_t *p, size_t n)
{
	const uint8_t	*end = p + n;

	while (p < end) {
		if (w->digits == 0) {
			if ((p = memchr(p, '~', end - p)) == NULL)
				return;
			p++;
			w->digits = MARKER_DIGITS;
			w->marker = 0;
		} else if (*p < '0' || *p > '9')
			w->digits = 0;
		else {
			w->marker = w->marker * 10 + (*p++ - '0');
			if (--w->digits == 0)
				see_marker(w);
		}
	}
}

static void
on_query_data(struct rpc *r, const uint8_t *p, size_t n)
{
	struct watch	*w = (struct watch *)r;

	w->task.agent->all->counts->watch_bytes += n;
	find_markers(w, p, n);
}

static void
on_query_done(struct rpc *r, struct rbuf *body)
{
	struct watch	*w = (struct watch *)r;

	seek_key(body, "Index");
	if ((w->index = mp_get_uint(body)) == 0)
		fatalx("%s: a response has no index", w->task.agent->name);
	task_succeed(&w->task);
	task_set_starting(&w->task, false);
	send_query(w);
}

static const struct rpc_ops query_ops = {
	on_query_data, on_query_done, on_failed
};

/* Follows a service with blocking queries until its stream is live again. */
static void
fall_back(struct watch *w)
{
	struct agent	*a = w->task.agent;

	if (w->fallback == NULL) {
		w->fallback = xcalloc(1, sizeof(*w->fallback));
		w->fallback->service = w->service;
		w->fallback->seen = w->seen;
		task_init(&w->fallback->task, a, TASK_WATCH, a->write.rpc.conn,
		    &query_ops, send_query);
	}
	w->fallback->index = w->index;
	w->fallback->retired = false;
	send_query(w->fallback);
}

static void
forget_rows(struct watch *w)
{
	w->index = w->digest = 0;
	memset(w->digests, 0,
	    w->task.agent->all->load->service_size * sizeof(*w->digests));
}

/* Resumes as a real client does, if the watch has a complete list. */
static void
subscribe(void *arg)
{
	struct watch			*w = arg;
	char				 name[16];
	struct subscribe_request	 request = { .topic = TOPIC_ROWS,
	    .key = name, .index = w->index, .history = w->history,
	    .token = w->task.agent->token, .resume = true };

	(void)snprintf(name, sizeof(name), "svc%u", w->service);
	if (w->index == 0)
		forget_rows(w);
	request.digest = w->digest;
	w->live = false;
	wb_free(&w->input);
	w->subscribed_ms = workload_now_ms(w->task.agent->all->load);
	rpc_subscribe(&w->task.rpc, &request);
}

/* Subscribes again as catalogd/agent/mirror/updater.c does. */
static void
on_stream_failed(struct rpc *r, const char *error)
{
	static const struct query_pace	 pace = {
		.retry_min_ms = 500, .retry_max_ms = 60000
	};
	struct watch			*w = (struct watch *)r;
	struct agents			*all = w->task.agent->all;
	uint64_t			 ms = 0;

	count_failure(&w->task, error);
	if (err_is_no_leader(error) && ++w->tries == ELECTION_TRIES)
		fall_back(w);
	if (err_is_no_leader(error) && w->tries < ELECTION_TRIES)
		ms = query_backoff_ms(&pace, 1, &all->rng);
	else if (!task_redials(&w->task) ||
	    workload_now_ms(all->load) > w->subscribed_ms + REDIAL_MS)
		ms = query_backoff_ms(&pace, ++w->failures, &all->rng);
	ev_timer_set(w->task.timer, ms);
}

/* The workload removes no instance, so a deregistration is an error. */
static bool
on_update(const struct row_update *update, void *arg)
{
	struct watch	*w = arg;

	if (update->row == NULL) {
		w->history = update->summary.history;
		return !update->summary.has_digest ||
		    update->summary.digest == w->digest;
	}
	w->digits = 0;
	w->slot = UINT64_MAX;
	find_markers(w, update->row, update->row_len);
	if (update->op != UPDATE_REGISTER ||
	    w->slot >= w->task.agent->all->load->service_size)
		return false;
	w->digest += update->digest - w->digests[w->slot];
	w->digests[w->slot] = update->digest;
	return true;
}

static bool
apply_event(struct watch *w, const uint8_t *p, size_t n)
{
	struct counts		*counts = w->task.agent->all->counts;
	struct subscribe_event	 event;

	if (!w->live)
		counts->catch_up_bytes += GRPC_PREFIX + n;
	if (subscribe_event_decode(p, n, &event, on_update, w) == -1)
		return false;
	if (event.new_snapshot)
		forget_rows(w);
	if (event.end_of_snapshot) {
		*(w->index == 0 ? &counts->snapshots : &counts->resumed) += 1;
		task_set_starting(&w->task, false);
		w->live = true;
		w->failures = w->tries = w->task.dials = 0;
		if (w->fallback != NULL)
			w->fallback->retired = true;
	}
	if (w->live)
		w->index = event.index;
	return true;
}

static void
on_stream_data(struct rpc *r, const uint8_t *p, size_t n)
{
	struct watch	*w = (struct watch *)r;
	struct wbuf	 input = w->input;
	struct rbuf	 in, rest;
	const uint8_t	*event;
	uint32_t	 len;

	w->task.agent->all->counts->watch_bytes += n;
	wb_bytes(&input, p, n);
	wb_init(&w->input, 0);
	for (rb_init(&in, input.p, input.len);;) {
		rest = in;
		(void)rb_u8(&in);
		len = rb_u32(&in);
		event = rb_bytes(&in, len);
		if (!rb_ok(&in))
			break;
		if (!apply_event(w, event, len)) {
			w->index = 0;
			rpc_unsubscribe(r, "a stream does not match the copy");
			break;
		}
	}
	if (rest.n > 0)
		wb_bytes(&w->input, rest.p, rest.n);
	wb_free(&input);
}

static void
start_watches(struct agent *a)
{
	static const struct rpc_ops	 stream_ops = {
		on_stream_data, NULL, on_stream_failed
	};
	const struct workload	*load = a->all->load;
	ev_timer_fn		*send = load->streams ? subscribe : send_query;
	struct watch		*w;
	unsigned		 i, n;

	n = (load->agents * load->instances - 1) / load->service_size + 1;
	a->nwatches = load->watches;
	a->watches = xcalloc(a->nwatches, sizeof(*a->watches));
	for (i = 0; i < a->nwatches; i++) {
		w = &a->watches[i];
		w->service = (a->number + i * n / a->nwatches) % n;
		w->seen = xcalloc(load->service_size, sizeof(*w->seen));
		if (load->streams)
			w->digests = xcalloc(load->service_size,
			    sizeof(*w->digests));
		task_init(&w->task, a, TASK_WATCH, a->watch_conn,
		    load->streams ? &stream_ops : &query_ops, send);
		task_set_starting(&w->task, true);
		send(w);
	}
}

void
agents_watch_more(struct agents *all)
{
	while (all->nwatching < all->n && all->nstarting < STARTING_MAX &&
	    all->first + all->nwatching < all->load->watchers)
		start_watches(&all->agent[all->nwatching++]);
}

static bool
watch_is_current(const struct watch *w)
{
	const struct agents	*all = w->task.agent->all;
	unsigned		 i, size = all->load->service_size;

	for (i = 0; i < size; i++)
		if (w->seen[i] != all->stamps[w->service * size + i])
			return false;
	return true;
}

/* ---- all agents ---- */

static unsigned
count_connections(const struct agent *a)
{
	return conn_is_accepted(a->write.rpc.conn) +
	    (a->all->load->streams && conn_is_accepted(a->watch_conn));
}

void
agents_count(const struct agents *all, uint32_t since_ms, struct census *census)
{
	const struct agent	*a;
	const struct watch	*w;
	bool			 watching, current;
	unsigned		 i;

	for (a = all->agent; a < all->agent + all->nconnecting; a++)
		census->connected += !a->pinging;
	for (a = all->agent; a < all->agent + all->nregistered; a++) {
		if ((a - all->agent) % all->load->share == 0)
			census->connections += count_connections(a);
		census->moved += a->route->order[0] != a->route->home;
		watching = current = a->nwatches > 0;
		for (i = 0; i < a->nwatches; i++) {
			w = &a->watches[i];
			watching = watching && !w->task.starting &&
			    rpc_is_waiting(&w->task.rpc) &&
			    (w->live || !all->load->streams);
			current = current && watching && watch_is_current(w);
		}
		census->registered += a->write.began_ms == 0 &&
		    !a->session.starting;
		census->watching += watching;
		census->current += current;
		census->recovered += watching && a->renewed_ms > since_ms;
	}
}

struct agents *
agents_new(struct ev *ev, const struct workload *load, unsigned first,
    unsigned n, struct counts *counts, atomic_uint *stamps)
{
	static const struct rpc_ops	 write_ops = {
		ignore_data, on_written, on_failed
	}, session_ops = {
		ignore_data, on_session, on_failed
	};
	struct agents		*all = xmalloc(sizeof(*all));
	struct conn		*conn = NULL, *watch_conn = NULL;
	struct route		*route = NULL;
	struct handshakes	*handshakes = handshakes_new(ev);
	struct sockaddr_storage	 local;
	char			 address[ADDR_TEXT_MAX];
	unsigned		 i;

	*all = (struct agents){ .ev = ev, .load = load, .counts = counts,
	    .stamps = stamps, .first = first, .n = n,
	    .agent = xcalloc(n, sizeof(*all->agent)) };
	rng_seed(&all->rng, first);
	for (i = 0; i < n; i++) {
		struct agent	*a = &all->agent[i];

		a->all = all;
		a->number = first + i;
		a->unsent = 1u << NODE_ITEM | ((1u << load->instances) - 1);
		(void)snprintf(a->name, sizeof(a->name), "peer%06u", a->number);
		if (i % load->share == 0) {
			format_address(a->number, address);
			(void)addr_parse(address, 0, &local);
			route = route_new(ev, &load->servers, &local,
			    &counts->dials, &all->rng, handshakes);
			conn = conn_new(route, false);
			watch_conn = load->streams ? conn_new(route, true) :
			    conn;
		}
		if (load->tokens)
			xasprintf(&a->token, TOKEN_FORMAT, a->number);
		a->route = route;
		a->watch_conn = watch_conn;
		task_init(&a->write, a, TASK_WRITE, conn, &write_ops,
		    send_write);
		task_init(&a->session, a, TASK_RENEWAL, conn, &session_ops,
		    send_session);
	}
	return all;
}
