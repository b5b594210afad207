/*
 * The periodic check of cached tokens.  An outage extends the cache, so the
 * agent must learn of a revocation even if no request uses the token.
 *
 * Once per TTL, a round reads the index of the ACL tables.  Only tokens that
 * were not confirmed at that index are then sent, in batches, and only those
 * that the server reports as changed are looked up.
 *
 * Consul ignores the batch, and returns the index of its token table.  After
 * that index has changed, each token is looked up.  It does not show a change
 * of a policy or role, so a few more lookups run each round.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/acl/rights_i.h"
#include "common/base/log.h"
#include "common/base/util.h"

#define ROUND_MIN_MS	1000
#define CALL_MS		10000
#define BUSY_ASKS	32	/* A batch waits while so many lookups run. */
#define BUSY_MS		50
#define ROUND_LOOKUPS	8	/* without a change, if batches are ignored */

struct rights_check {
	struct rights		*rights;
	struct ev_timer		*timer;
	void			*call;		/* or NULL */
	uint64_t		 round_ms;	/* when the last round began */
	bool			 in_round;	/* its first call has ended */
	uint64_t		 version;	/* of the tables, as last seen */
	bool			 ignored;	/* The last batch was ignored. */
	size_t			 ncached;	/* tokens at the round's start */
	uint8_t			 next[DIGEST_LEN];	/* of the next batch */
	/* The batch in flight.  Its entries may be evicted meanwhile. */
	struct acl_token_check_vec batch;
	uint8_t			 keys[ACL_CHECK_MAX][DIGEST_LEN];
};

static uint64_t
period_ms(const struct rights *r)
{
	uint64_t	ms = rights_lasts_ms(r);

	ms -= ms / 8;
	return ms < ROUND_MIN_MS ? ROUND_MIN_MS : ms;
}

/* Returns true for a valid token about which other servers decide. */
static bool
is_cached(const struct found *f)
{
	return f->acl != NULL && f->secret != NULL && f->changed == 0;
}

static bool
is_due(const struct rights_check *c, const struct found *f)
{
	uint64_t	rounds = (c->ncached + ROUND_LOOKUPS - 1) / ROUND_LOOKUPS;

	if (!is_cached(f))
		return false;
	return f->checked != c->version || (c->ignored &&
	    f->resolved_ms + (rounds - 1) * period_ms(c->rights) < c->round_ms);
}

static void
clear_batch(struct rights_check *c)
{
	for (size_t i = 0; i < c->batch.n; i++)
		free(c->batch.item[i].accessor);
	free(c->batch.item);
	memset(&c->batch, 0, sizeof(c->batch));
}

/* Takes the next tokens of the round.  Returns false if there are none. */
static bool
fill_batch(struct rights_check *c)
{
	struct acl_token_check	*item;
	struct found		*f;

	for (f = rights_entry_from(c->rights, c->next); f != NULL;
	    f = rights_entry_next(f)) {
		if (!is_due(c, f))
			continue;
		if (c->batch.n == ACL_CHECK_MAX) {
			memcpy(c->next, f->digest, DIGEST_LEN);
			return true;
		}
		memcpy(c->keys[c->batch.n], f->digest, DIGEST_LEN);
		item = VEC_ADD(&c->batch);
		item->accessor = xstrdup(acl_accessor(f->acl));
		item->fingerprint = f->fingerprint;
	}
	memset(c->next, 0xff, DIGEST_LEN);
	return c->batch.n > 0;
}

static void
apply_batch(struct rights_check *c, const struct bytes *changed)
{
	struct found	*f;
	bool		 same;

	c->ignored = changed->n != c->batch.n;
	for (size_t i = 0; i < c->batch.n; i++) {
		f = rights_entry_from(c->rights, c->keys[i]);
		if (f == NULL || !is_cached(f) ||
		    memcmp(f->digest, c->keys[i], DIGEST_LEN) != 0)
			continue;
		f->checked = 0;
		if (f->ask != NULL)
			continue;
		same = !c->ignored && changed->p[i] == 0 &&
		    f->fingerprint == c->batch.item[i].fingerprint;
		/* A lookup that fails takes this back. */
		if (same || c->ignored)
			f->checked = c->version;
		if (same)
			continue;
		log_debug("acl: looking up token %s again",
		    acl_accessor(f->acl));
		f->background = true;
		f->ask = ask_start(f, f->secret);
	}
}

static void
end_round(struct rights_check *c)
{
	uint64_t	now = ev_now(c->rights->ev);
	uint64_t	at = c->round_ms + period_ms(c->rights);

	c->in_round = false;
	ev_timer_set(c->timer, at > now ? at - now : 0);
}

static void
on_answer(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct rights_check	*c = arg;
	struct acl_token_answer	 a;

	(void)error;
	c->call = NULL;
	if (status != CALL_OK || schema_decode_all(&acl_token_answer_schema,
	    body, len, &a, NULL) == -1) {
		clear_batch(c);
		end_round(c);
		return;
	}
	c->version = hash_bytes(&a.index, sizeof(a.index), a.history_id) | 1;
	if (c->batch.n > 0)
		apply_batch(c, &a.changed);
	clear_batch(c);
	schema_clear(&acl_token_answer_schema, &a);
	c->in_round = true;
	ev_timer_set(c->timer, 0);
}

/* The request reads the anonymous token, which every server allows. */
static void
send_batch(struct rights_check *c)
{
	struct rights		*r = c->rights;
	char			 anonymous[] = ACL_SECRET_ANONYMOUS;
	char			 type[] = "secret";
	struct acl_token_get	 req = {
		.datacenter = r->server ? r->primary : r->dc,
		.id = anonymous, .id_type = type, .token = anonymous,
		.allow_stale = true, .history_id = HISTORY_ID_UNKNOWN,
		.check = true, .cached = c->batch
	};

	c->call = r->ops.call("ACL.TokenRead", &acl_token_get_schema, &req,
	    CALL_MS, on_answer, c, r->ops.route);
}

/* Without tokens, the rounds end until rights_check_start() is called again. */
static void
begin_round(struct rights_check *c)
{
	struct found	*f;

	c->ncached = 0;
	TAILQ_FOREACH(f, &c->rights->valid.by_use, by_use)
		c->ncached += is_cached(f);
	if (c->ncached == 0 || !c->rights->conf.enabled)
		return;
	c->round_ms = ev_now(c->rights->ev);
	memset(c->next, 0, DIGEST_LEN);
	send_batch(c);
}

static void
on_timer(void *arg)
{
	struct rights_check	*c = arg;

	if (!c->in_round)
		begin_round(c);
	else if (c->rights->nasks >= BUSY_ASKS)
		ev_timer_set(c->timer, BUSY_MS);
	else if (fill_batch(c))
		send_batch(c);
	else
		end_round(c);
}

void
rights_check_start(struct rights *r)
{
	struct rights_check	*c = r->check;

	if (c == NULL) {
		c = r->check = xcalloc(1, sizeof(*c));
		c->rights = r;
		c->timer = ev_timer_new(r->ev, on_timer, c);
	}
	if (c->call != NULL || ev_timer_pending(c->timer))
		return;
	c->round_ms = ev_now(r->ev);
	end_round(c);
}

void
rights_check_reconfigure(struct rights *r)
{
	struct rights_check	*c = r->check;

	if (c != NULL && c->call == NULL && !c->in_round)
		end_round(c);
}

void
rights_check_stop(struct rights *r)
{
	struct rights_check	*c = r->check;

	if (c == NULL)
		return;
	if (c->call != NULL)
		r->ops.cancel(c->call, r->ops.route);
	clear_batch(c);
	ev_timer_free(c->timer);
	free(c);
	r->check = NULL;
}
