/*
 * From a secret to what its owner may do.  See rights.h.
 *
 * What was found is remembered by the digest of the secret, so that comparing
 * takes the same time whatever somebody guesses.  On a server it holds until the
 * tables change or the token expires; on an agent for the configured times.
 *
 * Anyone can invent secrets, so those that never were tokens are evicted from a
 * queue of their own.  They displace neither a token nor its revocation.  A
 * scheduler deletes tokens all the time, so revocations have a third queue.
 */
#include <openssl/crypto.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/acl/rights_i.h"
#include "common/base/digest.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/privsep/log_budget.h"
#include "common/response/consul_version.h"
#include "common/types/errors.h"

#define PEEK_ASKS_MAX	32	/* pending lookups for rights_peek() */
#define DENIED_MAX	4096	/* revoked tokens, and as many unknown secrets */
#define DENIED_IDLE_MS	(72 * 3600000)
#define SWEEP_MS	60000
#define VALID_MIN	4096	/* tokens that are kept whatever their size or age */
#define MEMORY_MAX	(256u << 20)
#define IDLE_MS		3600000	/* after which the others are evicted */
#define ASKS_MAX	1024	/* under way, for rights_too_busy() */
#define SECRET_MAX	65536	/* bytes; a longer one is not sent to a server */
#define DOWN_RETRY_MS	1000	/* after no server could say */
#define FOLLOW_RETRY_MS	5000	/* the same for a refresh in the background */
#define FOLLOW_MIN_MS	500	/* between two refreshes, however short the TTL */
#define LASTS_MIN_MS	50	/* whoever waited has to find it */
#define MISSING_MIN_MS	100	/* minimum time to cache "not found" */
#define LINES_MAX	5	/* about one accessor's refusals in a minute */

static const char not_found[] = ERR_ACL_NOT_FOUND;

static int
found_cmp(const struct found *a, const struct found *b)
{
	return memcmp(a->digest, b->digest, DIGEST_LEN);
}

RB_GENERATE_INTERNAL(found_tree, found, entry, found_cmp,
    static __attribute__((unused)))

struct found *
rights_entry_from(struct rights *r, const uint8_t *digest)
{
	struct found	key;

	memcpy(key.digest, digest, DIGEST_LEN);
	return RB_NFIND(found_tree, &r->found, &key);
}

struct found *
rights_entry_next(struct found *f)
{
	return RB_NEXT(found_tree, &f->rights->found, f);
}

/* ---- life ---- */

struct rights *
rights_new(struct ev *ev, const struct rights_ops *ops, struct tokens *tokens)
{
	struct rights	*r = xcalloc(1, sizeof(*r));

	r->ev = ev;
	r->ops = *ops;
	r->tokens = tokens;
	r->manager = acl_new_manager("");
	RB_INIT(&r->found);
	TAILQ_INIT(&r->valid.by_use);
	TAILQ_INIT(&r->revoked.by_use);
	TAILQ_INIT(&r->unknown.by_use);
	r->shared = acl_cache_new();
	return r;
}

/* Makes an entry the latest of a queue.  NULL takes it out of its queue. */
static void
set_queue(struct found *f, struct found_queue *q)
{
	if (f->queue != NULL) {
		TAILQ_REMOVE(&f->queue->by_use, f, by_use);
		f->queue->n--;
	}
	if ((f->queue = q) != NULL) {
		TAILQ_INSERT_HEAD(&q->by_use, f, by_use);
		q->n++;
		f->used_ms = ev_now(f->rights->ev);
	}
}

static void
forget_secret(struct found *f)
{
	if (f->secret != NULL)
		explicit_bzero(f->secret, strlen(f->secret));
	free(f->secret);
	f->secret = NULL;
}

static void
found_free(struct found *f)
{
	struct rights		*r = f->rights;
	struct rights_wait	*w;

	while ((w = LIST_FIRST(&f->waits)) != NULL)
		rights_wait_cancel(w);
	if (f->ask != NULL)
		ask_cancel(f->ask);
	r->private_size -= acl_private_size(f->acl);
	acl_drop(f->acl);
	RB_REMOVE(found_tree, &r->found, f);
	set_queue(f, NULL);
	forget_secret(f);
	free(f);
}

/*
 * What the servers reported is only marked as outdated, because an outage must
 * not make this agent forget a denial.
 */
static void
invalidate_all(struct rights *r)
{
	struct found	*f, *next;

	RB_FOREACH_SAFE(f, found_tree, &r->found, next)
		if (f->changed != 0 && f->ask == NULL)
			found_free(f);
		else
			f->until_ms = f->refresh_ms = 0;
}

void
rights_stop_asking(struct rights *r)
{
	struct found	*f;

	rights_check_stop(r);
	RB_FOREACH(f, found_tree, &r->found)
		if (f->ask != NULL) {
			ask_cancel(f->ask);
			f->ask = NULL;
		}
}

void
rights_free(struct rights *r)
{
	struct found	*f;

	if (r == NULL)
		return;
	rights_check_stop(r);
	while ((f = RB_ROOT(&r->found)) != NULL)
		found_free(f);
	acl_cache_free(r->shared);
	acl_drop(r->manager);
	acl_drop(r->down);
	acl_drop(r->master);
	explicit_bzero(&r->last, sizeof(r->last));
	schema_clear(&conf_acl_schema, &r->conf);
	free(r->node);
	free(r->dc);
	free(r->primary);
	free(r);
}

static struct acl *
new_down_acl(const char *policy)
{
	if (strcmp(policy, "allow") == 0)
		return acl_new("", NULL, 0, ACL_DEFAULT_ALLOW);
	if (strcmp(policy, "deny") == 0)
		return acl_new("", NULL, 0, ACL_DEFAULT_DENY);
	return acl_new_unresolved();
}

void
rights_configure(struct rights *r, const struct conf_agent *agent,
    const struct conf_acl *conf)
{
	schema_clear(&conf_acl_schema, &r->conf);
	schema_copy(&conf_acl_schema, &r->conf, conf);
	str_set(&r->node, str_or(agent->node_name, ""));
	str_set(&r->dc, str_or(agent->datacenter, ""));
	str_set(&r->primary, str_empty(agent->primary_datacenter) ? r->dc :
	    agent->primary_datacenter);
	r->server = agent->server;
	r->uses_mesh_rule = consul_version_has(agent->version, CONSUL_MESH_RULE);
	acl_drop(r->down);
	r->down = new_down_acl(str_or(conf->down_policy, ""));
	acl_drop(r->master);
	r->master = rights_make_master(r);
	invalidate_all(r);
	rights_check_reconfigure(r);
}

bool
rights_enabled(const struct rights *r)
{
	return r->conf.enabled;
}

/* ---- finding ---- */

static void
digest_of(struct rights *r, const char *secret, uint8_t digest[DIGEST_LEN])
{
	struct last_digest	*l = &r->last;
	size_t			 len = strlen(secret);

	if (len > 0 && len == l->len && CRYPTO_memcmp(l->secret, secret,
	    len) == 0) {
		memcpy(digest, l->digest, DIGEST_LEN);
		return;
	}
	digest_sha256(secret, len, digest);
	if (len > sizeof(l->secret))
		return;
	memcpy(l->secret, secret, len);
	l->len = len;
	memcpy(l->digest, digest, DIGEST_LEN);
}

/*
 * If acl.down_policy is "allow", only its entry denies a deleted token during an
 * outage.  A revocation is then kept like a token, and age alone ends no denial.
 */
static bool
should_evict(const struct found *f)
{
	const struct rights	*r = f->rights;
	size_t			 n = f->queue->n;
	uint64_t		 idle_ms = ev_now(r->ev) - f->used_ms;

	if (f->queue != &r->valid &&
	    strcmp(str_or(r->conf.down_policy, ""), "allow") != 0)
		return n > DENIED_MAX || idle_ms > DENIED_IDLE_MS;
	if (f->queue == &r->unknown)
		return n > DENIED_MAX;
	return n > VALID_MIN && (idle_ms > IDLE_MS ||
	    n * sizeof(*f) + r->private_size + acl_cache_size(r->shared) >
	    MEMORY_MAX);
}

static bool
is_busy(const struct found *f)
{
	return f->ask != NULL || !LIST_EMPTY(&f->waits) || f->notifying;
}

/* Evicts the least recently used entries, but never latest, which may be NULL. */
static void
evict(struct found_queue *q, const struct found *latest)
{
	struct found	*f, *next;

	for (f = TAILQ_LAST(&q->by_use, found_list);
	    f != NULL && f != latest && should_evict(f); f = next) {
		next = TAILQ_PREV(f, found_list, by_use);
		if (!is_busy(f))
			found_free(f);
	}
}

/* Puts an entry first in a queue, and makes room for it. */
static void
admit(struct found *latest, struct found_queue *q)
{
	set_queue(latest, q);
	evict(q, latest);
}

static void
set(struct found *f, const struct acl *acl, const char *why)
{
	if (!err_is_acl_not_found(f->why))
		f->missing_ms = ev_now(f->rights->ev);
	f->rights->private_size += acl_private_size(acl);
	f->rights->private_size -= acl_private_size(f->acl);
	acl_drop(f->acl);
	f->acl = acl;
	f->why = why;
	f->down = false;
	if (acl != NULL) {
		admit(f, &f->rights->valid);
		return;
	}
	forget_secret(f);
	if (f->queue == &f->rights->valid)
		admit(f, &f->rights->revoked);
}

/* Records that the token no longer exists.  The next caller checks again. */
static void
set_not_found(struct found *f)
{
	set(f, NULL, not_found);
	f->changed = f->until_ms = 0;
	f->expires_ns = 0;
}

static enum rights_found
tell(const struct found *f, const struct acl **acl, const char **why)
{
	if (f->down) {
		*acl = acl_hold(f->rights->down);
		return RIGHTS_KNOWN;
	}
	if (f->acl == NULL) {
		*why = f->why;
		return RIGHTS_REFUSED;
	}
	*acl = acl_hold(f->acl);
	return RIGHTS_KNOWN;
}

static bool
is_over(const struct rights *r, int64_t expires_ns)
{
	return expires_ns != 0 && r->ops.wall_ns(r->ops.arg) >= expires_ns;
}

/*
 * Is it the tables here that know who has a secret?  Those of the primary
 * datacenter do, and where its tokens are copied to.
 */
static bool
tables_decide(const struct rights *r)
{
	return r->ops.token != NULL && (strcmp(r->dc, r->primary) == 0 ||
	    r->conf.replicate_tokens);
}

/* A global token that replication left behind may be revoked by now. */
bool
rights_tables_decide(const struct rights *r, const struct acl_token *t)
{
	return (t != NULL && t->local) || tables_decide(r);
}

/*
 * Releases the idle tokens that this server's tables no longer have.  find_here()
 * would notice that only if they were used again.  rights_check.c does the same
 * for tokens that other servers have resolved.
 */
static void
sweep_deleted(struct rights *r)
{
	struct found	*f, *next;
	uint64_t	 changed = r->ops.changed(r->ops.arg) + 1;

	TAILQ_FOREACH_REVERSE_SAFE(f, &r->valid.by_use, found_list, by_use,
	    next) {
		if (ev_now(r->ev) - f->used_ms < SWEEP_MS)
			break;
		if (f->changed == 0 || f->changed == changed || is_busy(f) ||
		    r->ops.has_token(acl_accessor(f->acl), r->ops.arg))
			continue;
		if (tables_decide(r))
			found_free(f);
		else
			set_not_found(f);
	}
}

static void
sweep(struct rights *r)
{
	r->swept_ms = ev_now(r->ev);
	if (r->ops.has_token != NULL)
		sweep_deleted(r);
	evict(&r->revoked, NULL);
	evict(&r->unknown, NULL);
}

/* Returns the secret's entry, which may be new.  Other entries may be freed. */
static struct found *
remember(struct rights *r, const char *secret)
{
	struct found	key, *f;

	if (ev_now(r->ev) - r->swept_ms >= SWEEP_MS)
		sweep(r);
	digest_of(r, secret, key.digest);
	if ((f = RB_FIND(found_tree, &r->found, &key)) != NULL) {
		set_queue(f, f->queue);
	} else {
		f = xcalloc(1, sizeof(*f));
		f->rights = r;
		memcpy(f->digest, key.digest, DIGEST_LEN);
		LIST_INIT(&f->waits);
		RB_INSERT(found_tree, &r->found, f);
		admit(f, &r->unknown);
	}
	return f;
}

/* By our own tables.  False: they do not say. */
static bool
find_here(struct found *f, const char *secret)
{
	struct rights		*r = f->rights;
	const struct sources	 src = { r->ops.role, r->ops.policy,
				    r->ops.arg };
	const struct acl_token	*t;
	uint64_t		 changed, stamp;

	if (r->ops.token == NULL)
		return false;
	changed = r->ops.changed(r->ops.arg) + 1;	/* 0: of no tables */
	if (f->changed == changed && !is_over(r, f->expires_ns))
		return true;
	t = r->ops.token(secret, r->ops.arg);
	if (!rights_tables_decide(r, t)) {
		/* A local token was deleted. */
		if (f->changed != 0)
			set_not_found(f);
		return false;
	}
	f->changed = changed;
	f->expires_ns = t == NULL ? 0 : gotime_ns(&t->expires);
	stamp = t == NULL ? 0 : rights_stamp(t, &src);
	/* Mostly it was somebody else's policy that changed. */
	if (f->acl != NULL && stamp != 0 && stamp == f->stamp &&
	    !is_over(r, f->expires_ns))
		return true;
	f->stamp = stamp;
	/* The anonymous token may be missing until the leader has made it. */
	if (t == NULL && strcmp(secret, ACL_SECRET_ANONYMOUS) == 0)
		set(f, acl_new("", NULL, 0, rights_default(r)), NULL);
	else if (t == NULL || is_over(r, f->expires_ns))
		set(f, NULL, not_found);
	else
		set(f, rights_make(r, t, &src), NULL);
	return true;
}

/* Does what servers said last go on while none answers?  A denial always does. */
static bool
is_extended(const struct found *f)
{
	const char	*policy = str_or(f->rights->conf.down_policy, "");

	return f->why != NULL || (f->acl != NULL &&
	    strcmp(policy, "allow") != 0 && strcmp(policy, "deny") != 0);
}

/*
 * Returns true if the entry is used without waiting for silent servers.  They
 * may respond in a moment, so a token that only acl.down_policy would deny, or
 * would allow for the first time, waits until its lookup has failed.
 */
static bool
serves_in_silence(const struct found *f)
{
	const char	*policy = str_or(f->rights->conf.down_policy, "");

	if (f->down)
		return strcmp(policy, "allow") == 0;
	return f->why != NULL || (f->acl != NULL && strcmp(policy, "deny") != 0);
}

/*
 * By what servers said.  With async-cache what was true goes on until there is
 * news, without a wait.
 */
static enum rights_found
find_by_asking(struct found *f, const char *secret, const struct acl **acl,
    const char **why)
{
	struct rights	*r = f->rights;
	bool		 known = f->acl != NULL || f->why != NULL || f->down;

	/* A server would refuse the request, which looks like an outage. */
	if (strlen(secret) > SECRET_MAX) {
		*why = not_found;
		return RIGHTS_REFUSED;
	}
	if (is_over(r, f->expires_ns))
		set_not_found(f);
	if (known && ev_now(r->ev) < f->until_ms)
		return tell(f, acl, why);
	if (f->ask == NULL)
		f->ask = ask_start(f, secret);
	f->background = false;
	if (r->silent && serves_in_silence(f))
		return tell(f, acl, why);
	if (known && strcmp(str_or(r->conf.down_policy, ""), "async-cache") ==
	    0)
		return tell(f, acl, why);
	return RIGHTS_ASKING;
}

enum rights_found
rights_find(struct rights *r, const char *secret, const struct acl **acl,
    const char **why)
{
	struct found	*f;

	if (!r->conf.enabled) {
		*acl = acl_hold(r->manager);
		return RIGHTS_KNOWN;
	}
	if (str_empty(secret))
		secret = ACL_SECRET_ANONYMOUS;
	f = remember(r, secret);
	if (find_here(f, secret))
		return tell(f, acl, why);
	return find_by_asking(f, secret, acl, why);
}

enum rights_found
rights_find_own(struct rights *r, const char *secret, const struct acl **acl,
    const char **why)
{
	const char	*master = tokens_get(r->tokens, TOKEN_AGENT_MASTER);
	uint8_t		 a[DIGEST_LEN], b[DIGEST_LEN];

	if (r->conf.enabled && !str_empty(secret) && !str_empty(master)) {
		digest_of(r, master, b);
		digest_of(r, secret, a);
		if (memcmp(a, b, DIGEST_LEN) == 0) {
			*acl = acl_hold(r->master);
			return RIGHTS_KNOWN;
		}
	}
	return rights_find(r, secret, acl, why);
}

const char *
rights_admin_secret(struct rights *r)
{
	if (!r->conf.enabled || r->ops.admin == NULL)
		return "";
	return str_or(r->ops.admin(r->ops.arg), "");
}

uint64_t
rights_version(const struct rights *r, const struct acl_token *t)
{
	const struct sources	src = { r->ops.role, r->ops.policy,
				    r->ops.arg };

	return rights_stamp(t, &src);
}

uint64_t
rights_fingerprint(const struct rights *r, const struct acl_token *t)
{
	const struct sources	src = { r->ops.role, r->ops.policy,
				    r->ops.arg };

	return rights_fingerprint_of(t, &src);
}

bool
rights_is_down_policy(const struct rights *r, const struct acl *acl)
{
	return acl == r->down;
}

const struct acl *
rights_manager(const struct rights *r)
{
	return r->manager;
}

/* ---- waiting for servers ---- */

/* A little less than the TTL leaves time to act on a revocation within it. */
uint64_t
rights_lasts_ms(const struct rights *r)
{
	int64_t	ns = r->conf.token_ttl;

	if (r->conf.policy_ttl < ns)
		ns = r->conf.policy_ttl;
	/* 0, the default, is no time of its own. */
	if (r->conf.role_ttl > 0 && r->conf.role_ttl < ns)
		ns = r->conf.role_ttl;
	ns -= ns / 15;
	return ns < LASTS_MIN_MS * NS_PER_MS ? LASTS_MIN_MS :
	    (uint64_t)(ns / NS_PER_MS);
}

/*
 * Returns how long the entry's result is cached.  A server can lack a new token
 * because it is behind, so "not found" lasts half as long as it has been true.
 * A secret that stays unknown costs only about 15 additional lookups.
 */
static uint64_t
result_lasts_ms(const struct found *f)
{
	uint64_t	most = rights_lasts_ms(f->rights);
	uint64_t	ms = (ev_now(f->rights->ev) - f->missing_ms) / 2;

	if (ms < MISSING_MIN_MS)
		ms = MISSING_MIN_MS;
	return err_is_acl_not_found(f->why) && ms < most ? ms : most;
}

/* No server could say: the down policy decides. */
static void
go_on_without(struct found *f)
{
	uint64_t	now = ev_now(f->rights->ev);

	f->refresh_ms = now + FOLLOW_RETRY_MS;
	f->checked = 0;
	if (f->background)
		return;
	f->down = !is_extended(f);
	f->until_ms = now + DOWN_RETRY_MS;
}

/*
 * A refresh in the background does not extend the time for which callers use
 * the cache, so it never delays a permission that was just granted.
 */
static void
set_resolved(struct found *f, const struct acl *acl, const char *why,
    int64_t expires_ns)
{
	uint64_t	now = ev_now(f->rights->ev), ms;

	if (f->acl != NULL && acl == NULL)
		log_debug("acl: token %s is no longer valid",
		    acl_accessor(f->acl));
	set(f, acl, why);
	ms = result_lasts_ms(f);
	f->expires_ns = expires_ns;
	f->fresh_ms = now + ms;
	f->refresh_ms = now + (ms < FOLLOW_MIN_MS ? FOLLOW_MIN_MS : ms - ms / 8);
	if (!f->background)
		f->until_ms = f->fresh_ms;
}

const struct acl *
rights_last(struct rights *r, const char *secret)
{
	struct found	*f;

	if (!r->conf.enabled)
		return r->manager;
	if (str_empty(secret))
		secret = ACL_SECRET_ANONYMOUS;
	f = remember(r, secret);
	if (find_here(f, secret))
		return f->acl;
	if (is_over(r, f->expires_ns))
		set_not_found(f);
	if (is_extended(f))
		return f->acl;
	return !f->down && ev_now(r->ev) < f->fresh_ms ? f->acl : r->down;
}

/* The caller sets f->notifying, which keeps the entry from being evicted. */
static void
wake_waiters(struct found *f)
{
	struct rights_wait	*w;

	while ((w = LIST_FIRST(&f->waits)) != NULL) {
		void	(*fn)(void *) = w->fn;
		void	*arg = w->arg;

		rights_wait_cancel(w);
		fn(arg);
	}
}

void
rights_silent(struct rights *r, bool silent)
{
	struct found	*f;

	if (!(r->silent = silent))
		return;
	RB_FOREACH(f, found_tree, &r->found) {
		if (!serves_in_silence(f))
			continue;
		f->notifying = true;
		wake_waiters(f);
		f->notifying = false;
	}
}

void
rights_confirmed(struct found *f, const char *secret, uint64_t fingerprint)
{
	if (f->secret == NULL || f->fingerprint != fingerprint)
		f->checked = 0;
	if (f->secret == NULL)
		f->secret = xstrdup(secret);
	f->fingerprint = fingerprint;
	f->resolved_ms = ev_now(f->rights->ev);
	rights_check_start(f->rights);
}

void
rights_asked(struct found *f, const struct acl *acl, const char *why,
    int64_t expires_ns)
{
	struct rights	*r = f->rights;

	f->ask = NULL;
	f->notifying = true;
	if (acl == NULL && why == NULL)
		go_on_without(f);
	else
		set_resolved(f, acl, why, expires_ns);
	if (r->ops.resolved != NULL)
		r->ops.resolved(r->ops.resolved_arg);
	wake_waiters(f);
	f->notifying = false;
}

struct rights_wait *
rights_wait(struct rights *r, const char *secret, void (*fn)(void *),
    void *arg)
{
	struct rights_wait	*w = xcalloc(1, sizeof(*w));
	struct found		*f;

	f = remember(r, str_empty(secret) ? ACL_SECRET_ANONYMOUS : secret);
	w->fn = fn;
	w->arg = arg;
	LIST_INSERT_HEAD(&f->waits, w, entry);
	return w;
}

void
rights_wait_cancel(struct rights_wait *w)
{
	LIST_REMOVE(w, entry);
	free(w);
}

/* ---- tokens that have cached data ---- */

static void
lower(uint64_t *next_ms, uint64_t ms)
{
	if (next_ms != NULL && ms < *next_ms)
		*next_ms = ms;
}

static void
refresh(struct found *f, const char *secret, uint64_t *next_ms)
{
	if (is_over(f->rights, f->expires_ns))
		set_not_found(f);
	if (f->ask != NULL)
		return;
	if (ev_now(f->rights->ev) < f->refresh_ms) {
		lower(next_ms, f->refresh_ms);
		return;
	}
	f->background = true;
	f->ask = ask_start(f, secret);
}

enum rights_found
rights_follow(struct rights *r, const char *secret, const struct acl **acl,
    uint64_t *next_ms)
{
	struct found	*f;
	int64_t		 left_ns;

	*acl = r->manager;
	if (!r->conf.enabled)
		return RIGHTS_KNOWN;
	if (str_empty(secret))
		secret = ACL_SECRET_ANONYMOUS;
	f = remember(r, secret);
	if (!find_here(f, secret))
		refresh(f, secret, next_ms);
	if ((*acl = f->acl) == NULL)
		return f->why != NULL ? RIGHTS_REFUSED : RIGHTS_ASKING;
	if (f->expires_ns != 0) {
		left_ns = f->expires_ns - r->ops.wall_ns(r->ops.arg);
		lower(next_ms, ev_now(r->ev) + 1 +
		    (left_ns > 0 ? (uint64_t)(left_ns / NS_PER_MS) : 0));
	}
	return RIGHTS_KNOWN;
}

enum rights_found
rights_peek(struct rights *r, const char *secret, uint64_t age_ms,
    const struct acl **acl, int64_t *expires_ns)
{
	struct found	*f = remember(r, secret);

	if (!find_here(f, secret) && (is_over(r, f->expires_ns) ||
	    (r->nasks < PEEK_ASKS_MAX && (f->acl == NULL ||
	    ev_now(r->ev) >= f->fresh_ms + age_ms))))
		refresh(f, secret, NULL);
	*acl = f->acl;
	*expires_ns = f->acl != NULL ? f->expires_ns : 0;
	if (f->acl != NULL)
		return RIGHTS_KNOWN;
	return err_is_acl_not_found(f->why) ? RIGHTS_REFUSED : RIGHTS_ASKING;
}

/* Returns the token's entry, or NULL unless other servers decide about it. */
static struct found *
remote_entry(struct rights *r, const char *secret)
{
	struct found	*f;

	if (!r->conf.enabled)
		return NULL;
	f = remember(r, secret);
	return find_here(f, secret) ? NULL : f;
}

bool
rights_too_busy(struct rights *r, const char *secret)
{
	const struct found	*f;

	if (r->nasks < ASKS_MAX)
		return false;
	f = remote_entry(r, str_empty(secret) ? ACL_SECRET_ANONYMOUS : secret);
	return f != NULL && f->ask == NULL &&
	    (ev_now(r->ev) >= f->until_ms || is_over(r, f->expires_ns));
}

void
rights_accepted(struct rights *r, const char *secret)
{
	struct found	*f;

	if (str_empty(secret))
		secret = ACL_SECRET_ANONYMOUS;
	if ((f = remote_entry(r, secret)) == NULL)
		return;
	if (f->acl == NULL)
		f->refresh_ms = 0;
	refresh(f, secret, NULL);
}

void
rights_not_found(struct rights *r, const char *secret)
{
	struct found	*f;

	f = remote_entry(r, str_empty(secret) ? ACL_SECRET_ANONYMOUS : secret);
	if (f != NULL && f->why == NULL)
		set_not_found(f);
}

void
rights_doubt(struct rights *r, const char *secret)
{
	struct found	*f;

	if (str_empty(secret) || (f = remote_entry(r, secret)) == NULL ||
	    f->acl == NULL)
		return;
	f->refresh_ms = 0;
	refresh(f, secret, NULL);
}

/* ---- judging ---- */

bool
rights_suffice(const struct acl *acl, const struct method *m,
    const char *node)
{
	enum acl_resource	resource;
	enum acl_access		access;

	if (method_needs(m, &resource, &access))
		return acl_allows(acl, resource, access,
		    resource == ACL_AGENT ? node : "");
	return m->right != 0;
}

/* May a line be logged about this accessor?  *hidden: how many were not. */
static bool
take_line(struct rights *r, const char *accessor, unsigned *hidden)
{
	uint64_t	 now = ev_now(r->ev);
	uint64_t	 who = hash_bytes(accessor, strlen(accessor), 1);
	struct refuser	*f = &r->refuser[who % REFUSERS_MAX];

	if (f->who != who || now - f->since_ms >= 60000) {
		*hidden = f->who == who ? f->hidden : 0;
		f->who = who;
		f->since_ms = now;
		f->lines = f->hidden = 0;
	}
	if (f->lines >= LINES_MAX) {
		f->hidden++;
		return false;
	}
	f->lines++;
	return true;
}

void
rights_log_error(struct rights *r, const struct acl *acl, const char *method,
    const char *error)
{
	const char	*accessor = acl == NULL ? "" : acl_accessor(acl);
	const char	*who = str_empty(accessor) ? "(none)" : accessor;
	unsigned	 hidden = 0;

	if (!take_line(r, accessor, &hidden))
		return;
	log_owned(LOG_UNVERIFIED, who, ev_now(r->ev), LOG_L_INFO,
	    "acl: denied %s for token %s: %s", method, who, error);
	if (hidden > 0)
		log_info("acl: token %s: %u more denials in the last minute "
		    "were not logged", who, hidden);
}

void
rights_log_refusal(struct rights *r, const struct acl *acl,
    const char *method, enum acl_resource resource, enum acl_access access,
    const char *name)
{
	char	*text;

	xasprintf(&text, "Missing %s:%s%s%s", acl_resource_names[resource],
	    acl_access_names[access], str_empty(name) ? "" : " on ",
	    str_or(name, ""));
	rights_log_error(r, acl, method, text);
	free(text);
}
