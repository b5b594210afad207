/*
 * Access control in catalogd: who judges, with which tokens, and what DNS may
 * tell, which is what its token may read.
 *
 * Cached data outlives the calls that fetched it, so no denial may ever arrive
 * for it.  The tokens that have cached data are therefore resolved again before
 * their TTL is over, whether or not a request uses them.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/admission.h"
#include "catalogd/agent/registry/alias.h"
#include "catalogd/node/dns.h"
#include "catalogd/node/rights.h"
#include "catalogd/server/core/authz.h"
#include "common/acl/catalog_rules.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/util.h"

/*
 * A review reads all tokens, and the refresh of each token causes a review.  The
 * next review therefore waits for this multiple of the last one's duration.
 */
#define REST_FACTOR	15
#define REST_MAX_MS	250

struct token_review {
	struct ev_timer	*timer;
	uint64_t	 due_ms;	/* valid while the timer is pending */
	uint64_t	 rest_ms;	/* No review starts before this time. */
	uint64_t	 dns_token;	/* a hash of the DNS token */
};

static int64_t
wall_ns(void *arg)
{
	(void)arg;
	return ev_wall_ns();
}

/* With it a secondary datacenter's servers read the primary's tables. */
const char *
catalogd_replication_token(void *arg)
{
	struct catalogd	*c = arg;

	return c->tokens == NULL ? "" :
	    tokens_get(c->tokens, TOKEN_REPLICATION);
}

enum rights_found
catalogd_judge(const char *secret, const struct acl **acl, const char **why,
    void *arg)
{
	struct catalogd	*c = arg;

	return rights_find_own(c->rights, str_empty(secret) ?
	    tokens_get(c->tokens, TOKEN_DEFAULT) : secret, acl, why);
}

/* Schedules a review for at_ms, a time of ev_now(), but not before rest_ms. */
static void
review_by(struct catalogd *c, uint64_t at_ms)
{
	uint64_t	now = ev_now(c->ev);

	if (at_ms < c->review->rest_ms)
		at_ms = c->review->rest_ms;
	if (at_ms == UINT64_MAX ||
	    (ev_timer_pending(c->review->timer) && c->review->due_ms <= at_ms))
		return;
	c->review->due_ms = at_ms;
	ev_timer_set(c->review->timer, at_ms > now ? at_ms - now : 0);
}

static void
review_soon(void *arg)
{
	review_by(arg, 0);
}

void
catalogd_rights_start(struct catalogd *c)
{
	struct rights_ops	 ops = { 0 };

	if (c->server != NULL)
		server_rights_ops(c->server, &ops);
	ops.call = route_call;
	ops.cancel = route_cancel;
	ops.route = c->route;
	ops.wall_ns = wall_ns;
	ops.resolved = review_soon;
	ops.resolved_arg = c;
	c->review = xcalloc(1, sizeof(*c->review));
	c->review->timer = ev_timer_new(c->ev, catalogd_rights_changed, c);
	c->tokens = tokens_new(str_or(child_dir(c->child), ""));
	c->rights = rights_new(c->ev, &ops, c->tokens);
	catalogd_rights_configure(c);
	route_set_rights(c->route, c->rights, c->tokens);
	gossip_set_rights(c->gossip, c->rights);
	exchanges_set_rights(c->exchanges, c->rights);
	if (c->server != NULL)
		server_set_rights(c->server, c->rights);
}

void
catalogd_rights_configure(struct catalogd *c)
{
	/* The servers may take what they refused. */
	if (tokens_configure(c->tokens, &c->cat.acl) && c->sync != NULL)
		sync_full(c->sync, ev_now(c->ev));
	agent_files_save_tokens(c->files, c->tokens);
	rights_configure(c->rights, &c->conf, &c->cat.acl);
	catalogd_rights_changed(c);
}

void
catalogd_rights_stop(struct catalogd *c)
{
	if (c->review != NULL)
		ev_timer_free(c->review->timer);
	free(c->review);
	wb_free(&c->dns->rules);
	acl_drop(c->dns->acl);
	c->dns->acl = NULL;
	rights_free(c->rights);
	tokens_free(c->tokens);
}

/* ---- revocation ---- */

static const char *
reader_token(const struct catalogd *c, const char *token)
{
	return token != NULL ? token : tokens_get(c->tokens, TOKEN_DNS);
}

/* The tables of a server that is catching up may lack a valid token. */
static enum token_state
follow(struct catalogd *c, const char *token, const struct acl **acl,
    uint64_t *next_ms)
{
	enum rights_found	found;

	found = rights_follow(c->rights, reader_token(c, token), acl, next_ms);
	if (found == RIGHTS_ASKING || (rights_enabled(c->rights) &&
	    c->server != NULL && !server_names_known(c->server)))
		return TOKEN_UNCONFIRMED;
	return found == RIGHTS_KNOWN ? TOKEN_VALID : TOKEN_DENIED;
}

static void
set_dns_acl(struct catalogd *c, const struct acl *acl)
{
	const struct acl	*old = c->dns->acl;

	c->dns->acl = acl != NULL ? acl_hold(acl) : NULL;
	acl_drop(old);
}

/* acl is NULL for a denied token.  Returns true if the rules have changed. */
static bool
set_dns_rules(struct catalogd *c, const struct acl *acl)
{
	struct wbuf	w;
	bool		same;

	if (acl == c->dns->acl && c->dns->rules.len > 0)
		return false;
	set_dns_acl(c, acl);
	wb_init(&w, 0);
	acl_catalog_encode(acl, &w);
	same = w.len == c->dns->rules.len &&
	    memcmp(w.p, c->dns->rules.p, w.len) == 0;
	wb_free(&c->dns->rules);
	c->dns->rules = w;
	return !same;
}

/*
 * A server's list of names decides whether a name exists, so it has only the
 * names that DNS may read.
 */
static void
review_dns(struct catalogd *c, uint64_t *next_ms)
{
	const char		*token = reader_token(c, NULL);
	const struct acl	*acl;
	uint64_t		 hash = hash_bytes(token, strlen(token), 0);
	unsigned		 i;

	/* Blocking queries would otherwise keep using the previous token. */
	if (hash != c->review->dns_token && c->started)
		views_lost(c->views);
	c->review->dns_token = hash;
	if (follow(c, NULL, &acl, next_ms) == TOKEN_UNCONFIRMED) {
		if (c->dns->rules.len == 0)
			set_dns_acl(c, rights_last(c->rights, token));
		return;
	}
	if (!set_dns_rules(c, acl) || !c->started)
		return;
	if (acl == NULL)
		log_warnx("acl: the servers do not recognize "
		    "acl.tokens.%s; DNS answers no queries for the "
		    "catalog until you set a valid token", strcmp(token,
		    tokens_get(c->tokens, TOKEN_DEFAULT)) == 0 ? "default" :
		    "dns");
	catalogd_names(c);
	for (i = 0; i < c->dns->n; i++)
		catalogd_send_dns_rules(c, c->dns->link[i]);
	views_refetch(c->views);
}

struct review {
	struct catalogd	*c;
	uint64_t	 next_ms;
};

static bool
keeps_answers(const char *token, void *arg)
{
	struct review		*v = arg;
	const struct acl	*acl;

	return follow(v->c, token, &acl, &v->next_ms) != TOKEN_DENIED;
}

void
catalogd_rights_changed(void *arg)
{
	struct catalogd	*c = arg;
	struct review	 v = { c, UINT64_MAX };
	uint64_t	 began_ns = ev_hrtime(), rest_ms;

	if (c->rights == NULL)
		return;
	review_dns(c, &v.next_ms);
	if (c->started)
		admission_review(c->agent);
	if (c->started && rights_enabled(c->rights)) {
		views_prune_answers(c->views,
		    (uint64_t)(c->cat.serve_stale / NS_PER_MS), keeps_answers,
		    &v);
		agent_aliases(c->agent, ev_now(c->ev));
	}
	rest_ms = (ev_hrtime() - began_ns) * REST_FACTOR / NS_PER_MS;
	c->review->rest_ms = ev_now(c->ev) +
	    (rest_ms < REST_MAX_MS ? rest_ms : REST_MAX_MS);
	review_by(c, v.next_ms);
}

void
catalogd_store_changed(void *arg)
{
	catalogd_rights_changed(arg);
	catalogd_names(arg);
}

enum token_state
catalogd_token_state(const char *token, const struct acl **acl, void *arg)
{
	return follow(arg, token, acl, NULL);
}

enum rights_found
catalogd_alias_token(const char *secret, const struct acl **acl, void *arg)
{
	struct catalogd		*c = arg;
	uint64_t		 next_ms = UINT64_MAX;
	enum token_state	 state;

	state = follow(c, str_empty(secret) ?
	    tokens_get(c->tokens, TOKEN_DEFAULT) : secret, acl, &next_ms);
	review_by(c, next_ms);
	if (state == TOKEN_UNCONFIRMED)
		return RIGHTS_ASKING;
	return state == TOKEN_VALID ? RIGHTS_KNOWN : RIGHTS_REFUSED;
}

void
catalogd_token_not_found(const char *token, void *arg)
{
	struct catalogd	*c = arg;

	rights_not_found(c->rights, reader_token(c, token));
	review_soon(c);
}

/* ---- without servers ---- */

void
catalogd_learn_rights(const char *token, void *arg)
{
	struct catalogd	*c = arg;

	rights_accepted(c->rights, reader_token(c, token));
}

bool
catalogd_may_alone(const char *token, enum view_kind kind, const char *name,
    void *arg)
{
	struct catalogd		*c = arg;
	const struct acl	*acl = rights_last(c->rights,
				    reader_token(c, token));

	return acl != NULL && acl_allows(acl, kind == VIEW_NODE ? ACL_NODE :
	    ACL_SERVICE, MAY_READ, name);
}
