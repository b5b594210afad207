/*
 * Subscriptions: validates their requests, starts them a few at a time, and
 * resets them when the permissions of their token change.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/dispatch.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/stream/subscription.h"
#include "common/base/digest.h"
#include "common/base/duration.h"
#include "common/types/errors.h"
#include "common/types/limits.h"

/* Snapshots yield to other work after they have visited this many instances. */
#define TURN_INSTANCES	10000
#define START_COST	20	/* of a subscription, in instances */
/* How often to check the replica, and a token that other servers resolve. */
#define POLL_MS		1000
/* The longest timer for a token's expiry, because the wall clock can jump. */
#define EXPIRY_MS	60000

#define BEHIND_TEXT	"this server has not caught up with the Raft log"
#define LOOKUPS_TEXT	"too many tokens are being resolved, try again later"

TAILQ_HEAD(subscription_list, subscription);

/* The subscriptions that use one token. */
struct reader {
	RB_ENTRY(reader)	 entry;
	uint8_t			 digest[DIGEST_SHA256_LEN];	/* of secret */
	char			*secret;
	struct server		*srv;
	const struct acl	*acl;		/* held; NULL: not resolved */
	uint64_t		 version;	/* token_version() of acl */
	const char		*refusal;	/* why there is none, or NULL */
	struct rights_wait	*wait;		/* for other servers */
	struct ev_timer		*timer;		/* resolves it again */
	struct subscription_list members;
};

struct subscription {
	struct subscriber	 subscriber;	/* must be first */
	TAILQ_ENTRY(subscription) reader_entry, start_entry;
	struct server		*srv;
	struct reader		*reader;	/* NULL without a resolver */
	struct subscribe_request req;		/* until it has started */
	size_t			 req_len;	/* counted as memory */
	bool			 queued;	/* in the list of starts */
};

struct subscriptions {
	struct topics		 topics;
	RB_HEAD(reader_tree, reader) readers;
	struct subscription_list starts;
	struct ev_timer		*turn;		/* reviews and starts */
	struct ev_timer		*poll;		/* checks the replica */
	uint64_t		 acl_changed;	/* at the last review */
	bool			 review_due;	/* of every token */
	bool			 leaderless;	/* at the last poll */
};

static int
reader_cmp(const struct reader *a, const struct reader *b)
{
	return memcmp(a->digest, b->digest, sizeof(a->digest));
}

RB_GENERATE_INTERNAL(reader_tree, reader, entry, reader_cmp, TREE_STATIC)

static void
schedule_turn(struct subscriptions *all)
{
	if (!ev_timer_pending(all->turn))
		ev_timer_set(all->turn, NEXT_TURN_MS);
}

/* Queues a subscription for its snapshot, unless it has started or ended. */
static void
queue_start(struct subscription *sub)
{
	struct subscriptions	*all = sub->srv->subscriptions;

	if (sub->queued || sub->subscriber.topic != NULL ||
	    sub->subscriber.status != GRPC_OK)
		return;
	sub->queued = true;
	TAILQ_INSERT_TAIL(&all->starts, sub, start_entry);
	schedule_turn(all);
}

/* ---- tokens ---- */

/* Returns true if the tables of this server decide about the token. */
static bool
is_own_token(const struct server *srv, const struct acl_token *t)
{
	const char	*primary = srv->agent.primary_datacenter;

	return t != NULL && (t->local || srv->conf.acl.replicate_tokens ||
	    str_empty(primary) ||
	    strcmp(primary, str_or(srv->agent.datacenter, "")) == 0);
}

/* Returns the version of the token's rows, or 0 if other servers have them. */
static uint64_t
token_version(const struct server *srv, const char *secret)
{
	const struct acl_token	*t = store_acl_token(srv->store, secret);

	return is_own_token(srv, t) ? rights_version(srv->rights, t) : 0;
}

/*
 * Returns a number that changes with the rows of a request's token and with the
 * default policy, or 0 without ACLs.
 */
static uint64_t
permissions_version(const struct server *srv, const char *token)
{
	if (srv->rights == NULL || !rights_enabled(srv->rights))
		return 0;
	return token_version(srv, str_or(token, ACL_SECRET_ANONYMOUS)) << 1 |
	    !srv->conf.acl.default_allow;
}

/* Sets the timer for a change that no log entry would announce. */
static void
reader_schedule(struct reader *r)
{
	const struct acl_token	*t = store_acl_token(r->srv->store, r->secret);
	int64_t			 ms;

	if (!rights_enabled(r->srv->rights))
		return;
	if (!is_own_token(r->srv, t)) {
		ev_timer_set(r->timer, POLL_MS);
	} else if (gotime_ns(&t->expires) != 0) {
		ms = (gotime_ns(&t->expires) - ev_wall_ns()) / NS_PER_MS;
		ms = ms < 0 ? 0 : ms > EXPIRY_MS ? EXPIRY_MS : ms;
		ev_timer_set(r->timer, (uint64_t)ms + 1);
	}
}

static void
on_resolved(void *arg)
{
	struct reader		*r = arg;
	struct subscription	*sub;

	r->wait = NULL;
	ev_timer_set(r->timer, 0);
	TAILQ_FOREACH(sub, &r->members, reader_entry)
		queue_start(sub);
}

static void
reader_reset(struct reader *r)
{
	struct subscription	*sub;

	TAILQ_FOREACH(sub, &r->members, reader_entry)
		if (sub->subscriber.topic != NULL)
			subscriber_end(&sub->subscriber, GRPC_ABORTED,
			    STREAM_RESET_TEXT);
}

/*
 * Resolves the token.  While other servers are being asked, active
 * subscriptions keep their permissions, and new ones wait.  Subscriptions that
 * started without ACLs have no permissions to keep.
 */
static void
reader_resolve(void *arg)
{
	struct reader		*r = arg;
	const struct acl	*acl = NULL;
	const char		*refusal = NULL;

	if (r->wait != NULL)
		return;
	if (rights_find(r->srv->rights, r->secret, &acl, &refusal) ==
	    RIGHTS_ASKING) {
		if (r->acl == rights_manager(r->srv->rights))
			reader_reset(r);
		r->wait = rights_wait(r->srv->rights, r->secret, on_resolved,
		    r);
		return;
	}
	if (r->acl != NULL && (acl == NULL || !acl_equal(acl, r->acl)))
		reader_reset(r);
	acl_drop(r->acl);
	r->acl = acl;
	r->refusal = refusal;
	r->version = token_version(r->srv, r->secret);
	if (acl != NULL)
		reader_schedule(r);
}

static struct reader *
reader_get(struct server *srv, const char *secret)
{
	struct subscriptions	*all = srv->subscriptions;
	struct reader		 key, *r;

	digest_sha256(secret, strlen(secret), key.digest);
	if ((r = RB_FIND(reader_tree, &all->readers, &key)) != NULL)
		return r;
	r = xcalloc(1, sizeof(*r));
	memcpy(r->digest, key.digest, sizeof(r->digest));
	r->secret = xstrdup(secret);
	all->topics.memory += strlen(secret);
	r->srv = srv;
	r->timer = ev_timer_new(srv->ev, reader_resolve, r);
	TAILQ_INIT(&r->members);
	RB_INSERT(reader_tree, &all->readers, r);
	return r;
}

static void
reader_free(struct reader *r)
{
	RB_REMOVE(reader_tree, &r->srv->subscriptions->readers, r);
	if (r->wait != NULL)
		rights_wait_cancel(r->wait);
	ev_timer_free(r->timer);
	acl_drop(r->acl);
	r->srv->subscriptions->topics.memory -= strlen(r->secret);
	explicit_bzero(r->secret, strlen(r->secret));
	free(r->secret);
	free(r);
}

static bool
review_is_due(const struct server *srv)
{
	const struct subscriptions	*all = srv->subscriptions;

	return !RB_EMPTY(&all->readers) && (all->review_due ||
	    all->acl_changed != store_acl_changed(srv->store));
}

/*
 * Resolves the tokens again that may have changed.  Streams can use more tokens
 * than the resolver caches, so it would parse the rules of all the others too.
 */
static void
review(struct server *srv)
{
	struct subscriptions	*all = srv->subscriptions;
	struct reader		*r;

	if (!review_is_due(srv))
		return;
	RB_FOREACH(r, reader_tree, &all->readers)
		if (r->acl != NULL && (all->review_due || r->version == 0 ||
		    r->version != token_version(srv, r->secret)))
			reader_resolve(r);
	all->review_due = false;
	all->acl_changed = store_acl_changed(srv->store);
}

/* ---- starting ---- */

/* Streams follow this server's own store, under the rule for stale reads. */
static bool
is_current(const struct server *srv)
{
	return srv->replica != NULL && replica_current(srv->replica) &&
	    !replica_lagging(srv->replica);
}

/*
 * Without a leader, disco's clients return to blocking queries, whose responses
 * and errors report the outage.  Consul's clients have no such fallback.
 */
static bool
knows_leader(struct server *srv)
{
	struct query_meta	meta = { 0 };

	server_freshness(srv, &meta);
	return meta.known_leader;
}

static void
release_request(struct subscription *sub)
{
	schema_clear(&subscribe_request_schema, &sub->req);
	sub->subscriber.topics->memory -= sub->req_len;
	sub->req_len = 0;
}

/* Returns the work that it did, in instances. */
static size_t
start(struct subscription *sub)
{
	struct subscriber	*s = &sub->subscriber;
	struct reader		*r = sub->reader;
	size_t			 visited;

	if (!is_current(sub->srv)) {
		subscriber_end(s, GRPC_UNAVAILABLE, BEHIND_TEXT);
		return 0;
	}
	if (sub->req.topic == TOPIC_ROWS && !knows_leader(sub->srv)) {
		subscriber_end(s, GRPC_UNAVAILABLE, ERR_NO_LEADER);
		return 0;
	}
	if (r != NULL) {
		if (rights_too_busy(sub->srv->rights, r->secret)) {
			subscriber_end(s, GRPC_RESOURCE_EXHAUSTED,
			    LOOKUPS_TEXT);
			return 0;
		}
		reader_resolve(r);
		if (r->wait != NULL)
			return 0;
		if (r->acl == NULL) {
			subscriber_end(s, GRPC_UNKNOWN, r->refusal);
			return 0;
		}
	}
	s->permissions = permissions_version(sub->srv, sub->req.token);
	visited = subscriber_start(s, sub->srv->store, &sub->req,
	    r != NULL ? r->acl : NULL);
	release_request(sub);
	return visited;
}

static void
on_turn(void *arg)
{
	struct server		*srv = arg;
	struct subscriptions	*all = srv->subscriptions;
	struct subscription	*sub;
	size_t			 work = 0;

	review(srv);
	while (work < TURN_INSTANCES &&
	    (sub = TAILQ_FIRST(&all->starts)) != NULL) {
		work += START_COST + start(sub);
		TAILQ_REMOVE(&all->starts, sub, start_entry);
		sub->queued = false;
	}
	if (!TAILQ_EMPTY(&all->starts))
		schedule_turn(all);
}

static void
on_poll(void *arg)
{
	struct server		*srv = arg;
	struct subscriptions	*all = srv->subscriptions;
	bool			 was_leaderless = all->leaderless;

	if (!is_current(srv))
		topics_end_all(&all->topics, GRPC_UNAVAILABLE, BEHIND_TEXT);
	/* An election that ends within one poll leaves the streams alone. */
	all->leaderless = !knows_leader(srv);
	if (all->leaderless && was_leaderless)
		topics_end_kind(&all->topics, TOPIC_ROWS, GRPC_UNAVAILABLE,
		    ERR_NO_LEADER);
	if (all->topics.nsubscribers > 0)
		ev_timer_set(all->poll, POLL_MS);
}

/* Returns GRPC_OK, or the status of a request that cannot be served. */
static enum grpc_status
validate(const struct server *srv, const struct subscribe_request *req,
    struct wbuf *why)
{
	const char	*dc = str_or(srv->agent.datacenter, "");

	if (!str_empty(req->datacenter) && strcmp(req->datacenter, dc) != 0) {
		wb_printf(why, "this server streams only its own datacenter, "
		    "%s; to watch another, set use_streaming_backend to false "
		    "on the client", dc);
		return GRPC_UNIMPLEMENTED;
	}
	if (req->topic != TOPIC_HEALTH && req->topic != TOPIC_CONNECT &&
	    req->topic != TOPIC_ROWS) {
		wb_printf(why, "unknown topic %lld", (long long)req->topic);
		return GRPC_UNKNOWN;
	}
	if (!str_empty(req->peer)) {
		wb_str(why, "cluster peering is not supported");
		return GRPC_FAILED_PRECONDITION;
	}
	if (req->wildcard || str_empty(req->key)) {
		wb_str(why, "the request must name a service");
		return GRPC_INVALID_ARGUMENT;
	}
	if (strlen(req->key) > LIMITS_NAME_MAX) {
		wb_printf(why, "the service name is longer than %d bytes",
		    LIMITS_NAME_MAX);
		return GRPC_INVALID_ARGUMENT;
	}
	return GRPC_OK;
}

/* Returns true if the request is accepted, and ends the subscriber if not. */
static bool
accept_request(struct subscription *sub, const uint8_t *p, size_t n)
{
	struct topics		*topics = sub->subscriber.topics;
	enum grpc_status	 status = GRPC_INVALID_ARGUMENT;
	struct wbuf		 why;
	char			*text;

	wb_init(&why, 0);
	if (subscribe_request_decode(p, n, &sub->req) == -1)
		wb_str(&why, "malformed SubscribeRequest");
	else
		status = validate(sub->srv, &sub->req, &why);
	if (status == GRPC_OK && !topics_reserve(topics, n)) {
		wb_str(&why, STREAM_NO_MEMORY_TEXT);
		status = GRPC_RESOURCE_EXHAUSTED;
	}
	if (status == GRPC_OK) {
		sub->req_len = n;
		return true;
	}
	schema_clear(&subscribe_request_schema, &sub->req);
	text = wb_detach_str(&why);
	subscriber_end(&sub->subscriber, status, text);
	free(text);
	return false;
}

struct subscriber *
subscription_new(struct server *srv, const uint8_t *p, size_t n,
    void (*wake)(void *), void *arg)
{
	struct subscriptions	*all = srv->subscriptions;
	struct subscription	*sub = xcalloc(1, sizeof(*sub));

	sub->srv = srv;
	subscriber_init(&sub->subscriber, &all->topics, wake, arg);
	if (!accept_request(sub, p, n))
		return &sub->subscriber;
	/* The token matters even without ACLs, as a reload can enable them. */
	if (srv->rights != NULL) {
		sub->reader = reader_get(srv, str_or(sub->req.token,
		    ACL_SECRET_ANONYMOUS));
		TAILQ_INSERT_TAIL(&sub->reader->members, sub, reader_entry);
	}
	queue_start(sub);
	if (!ev_timer_pending(all->poll))
		ev_timer_set(all->poll, POLL_MS);
	return &sub->subscriber;
}

void
subscription_free(struct subscriber *s)
{
	struct subscription	*sub = (struct subscription *)s;
	struct reader		*r = sub->reader;

	if (sub->queued)
		TAILQ_REMOVE(&sub->srv->subscriptions->starts, sub,
		    start_entry);
	if (r != NULL) {
		TAILQ_REMOVE(&r->members, sub, reader_entry);
		if (TAILQ_EMPTY(&r->members))
			reader_free(r);
	}
	release_request(sub);
	subscriber_clear(s);
	free(sub);
}

/* ---- Disco.ServiceIndex ---- */

/* Returns what a client needs to decide whether its stream is up to date. */
static void
service_index_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct service_request	*req = arg;
	struct service_index		 a = { 0 };

	META_PUT(&a, meta);
	a.index = store_service_index(srv->store,
	    str_or(req->service_name, ""));
	a.permissions = permissions_version(srv, req->token);
	schema_encode(&service_index_schema, &a, &r->body);
}

ANSWER_METHOD(service_index)

/* ---- the server's hooks ---- */

void
subscriptions_init(struct server *srv)
{
	struct subscriptions	*all = xcalloc(1, sizeof(*all));

	topics_init(&all->topics);
	topics_set_memory(&all->topics, srv->conf.stream_memory);
	RB_INIT(&all->readers);
	TAILQ_INIT(&all->starts);
	all->turn = ev_timer_new(srv->ev, on_turn, srv);
	all->poll = ev_timer_new(srv->ev, on_poll, srv);
	srv->subscriptions = all;
}

void
subscriptions_free(struct server *srv)
{
	ev_timer_free(srv->subscriptions->turn);
	ev_timer_free(srv->subscriptions->poll);
	free(srv->subscriptions);
	srv->subscriptions = NULL;
}

struct topics *
subscriptions_topics(const struct server *srv)
{
	return &srv->subscriptions->topics;
}

void
subscriptions_watch(struct server *srv, struct changes *ch)
{
	ch->touched = topics_touch;
	ch->touched_arg = &srv->subscriptions->topics;
}

/*
 * A series of ACL entries costs one review.  It runs before the next event, so
 * a token never receives what was written after its revocation.
 */
void
subscriptions_applied(struct server *srv, uint64_t index)
{
	struct subscriptions	*all = srv->subscriptions;

	if (!STAILQ_EMPTY(&all->topics.touched)) {
		review(srv);
		topics_publish(&all->topics, srv->store, index);
	} else if (review_is_due(srv))
		schedule_turn(all);
}

void
subscriptions_reset(struct server *srv)
{
	topics_end_all(&srv->subscriptions->topics, GRPC_ABORTED,
	    STREAM_RESET_TEXT);
}

void
subscriptions_review(struct server *srv)
{
	topics_set_memory(&srv->subscriptions->topics, srv->conf.stream_memory);
	srv->subscriptions->review_due = true;
	schedule_turn(srv->subscriptions);
}
