/*
 * From a secret to what its owner may do.  This is the one place that anybody
 * asks: the agent's half and the server's for their methods, apid (by
 * Agent.Authorize) for what it answers itself.
 *
 * A server reads tokens and policies from its own tables, an agent asks the
 * servers and remembers what they said for a while (acl.token_ttl ...).  When no
 * server answers, acl.down_policy decides.
 */
#ifndef CATALOGD_ACL_RIGHTS_H
#define CATALOGD_ACL_RIGHTS_H

#include <stdbool.h>
#include <stdint.h>

#include "catalogd/acl/tokens.h"
#include "common/acl/acl.h"
#include "common/privsep/call.h"
#include "common/net/ev.h"
#include "common/privsep/method.h"
#include "common/types/acl.h"
#include "common/types/conf.h"

struct rights;

struct rights_ops {
	/*
	 * A server's own tables; all NULL on a client.  _changed() is another
	 * number after each change of them.
	 */
	const struct acl_token	*(*token)(const char *secret, void *arg);
	bool			 (*has_token)(const char *accessor, void *arg);
	const struct acl_role	*(*role)(const char *id, void *arg);
	const struct acl_policy	*(*policy)(const char *id, void *arg);
	uint64_t		 (*changed)(void *arg);
	const char		*(*admin)(void *arg);	/* as below */
	/* As in struct views_ops: to the servers. */
	void	*(*call)(const char *method, struct schema *, const void *body,
		    uint64_t timeout_ms, call_fn *, void *fn_arg, void *route);
	void	(*cancel)(void *call, void *route);
	void	*route;
	int64_t	(*wall_ns)(void *arg);
	void	*arg;
	/* Called after each attempt to resolve a token remotely; or NULL. */
	void	(*resolved)(void *resolved_arg);
	void	*resolved_arg;
};

struct rights *rights_new(struct ev *, const struct rights_ops *,
    struct tokens *);
/* Ends what servers are asked, before the way to them goes. */
void rights_stop_asking(struct rights *);
void rights_free(struct rights *);
void rights_configure(struct rights *, const struct conf_agent *,
    const struct conf_acl *);
bool rights_enabled(const struct rights *);
/*
 * While no server responds, an outdated entry is used at once, unless
 * acl.down_policy is "deny".  The lookups continue, and their results count as
 * usual.  A token without an entry still waits for its lookup.
 */
void rights_silent(struct rights *, bool);

/*
 * RIGHTS_KNOWN: *acl is what the secret's owner may do, held for the caller.
 * RIGHTS_ASKING: servers are being asked; rights_wait() tells when to come again.
 * RIGHTS_REFUSED: *why is the error, "ACL not found" mostly, a constant.
 * An empty secret is anonymous.  For requests to the agent's API, link_calls.c
 * has already replaced it with the default token.
 */
enum rights_found { RIGHTS_KNOWN, RIGHTS_ASKING, RIGHTS_REFUSED };
enum rights_found rights_find(struct rights *, const char *secret,
    const struct acl **acl, const char **why);
/* The same for what this agent answers: its master token is known there. */
enum rights_found rights_find_own(struct rights *, const char *secret,
    const struct acl **acl, const char **why);
/*
 * Returns true if rights_find() would start a lookup on other servers while too
 * many are pending.  A lookup continues after its caller has gone.
 */
bool rights_too_busy(struct rights *, const char *secret);
/*
 * What the owner may do if no server answers, by the down policy; nobody is asked.
 * Lent until the next call.  NULL: nothing.
 */
const struct acl *rights_last(struct rights *, const char *secret);
/*
 * For the owners of cached data.  Returns what the servers last reported about
 * a token, without waiting and whatever the down policy is: RIGHTS_KNOWN with
 * *acl borrowed until the next call, RIGHTS_REFUSED, or RIGHTS_ASKING if no
 * server has reported anything.
 *
 * Refreshes the token in the background, well before acl.token_ttl is over.
 * For that, call again after ops.resolved() and at *next_ms, a time of ev_now()
 * that this function only lowers.  next_ms may be NULL.
 */
enum rights_found rights_follow(struct rights *, const char *secret,
    const struct acl **acl, uint64_t *next_ms);
/*
 * Like rights_follow(), but refreshes a known token only after age_ms, and none
 * while many lookups are pending.  *expires_ns is the token's expiry, or 0.
 */
enum rights_found rights_peek(struct rights *, const char *secret,
    uint64_t age_ms, const struct acl **acl, int64_t *expires_ns);
/* Report that a server of this datacenter accepted a token, or did not know it. */
void rights_accepted(struct rights *, const char *secret);
void rights_not_found(struct rights *, const char *secret);
/* Looks up a token again at once if it is cached as valid. */
void rights_doubt(struct rights *, const char *secret);
/* The secret of a token that may do everything, from a server's own tables; "":
 * there is none yet, or this is a client. */
const char *rights_admin_secret(struct rights *);
/* Returns true if this server's own tables decide about a token in them. */
bool rights_tables_decide(const struct rights *, const struct acl_token *);
/*
 * On a server: returns a number that changes when a token of its own tables, or
 * one of that token's roles or policies, changes.  It parses no rules.
 */
uint64_t rights_version(const struct rights *, const struct acl_token *);
/*
 * On a server: returns a digest of the token's secret, version, roles and
 * policies.  Unlike rights_version(), it is equal in all datacenters and on all
 * architectures, so an agent can compute it from the results of a lookup.
 */
uint64_t rights_fingerprint(const struct rights *, const struct acl_token *);
/* Returns true if acl.down_policy has supplied this in place of a token's. */
bool rights_is_down_policy(const struct rights *, const struct acl *);
/* The right to do everything, lent: of root on this node (CALL_ADMIN). */
const struct acl *rights_manager(const struct rights *);

/* Calls fn once, never from within, when it is worth asking again. */
struct rights_wait;
struct rights_wait *rights_wait(struct rights *, const char *secret,
    void (*fn)(void *), void *arg);
void rights_wait_cancel(struct rights_wait *);

/*
 * Does a method's fixed right (common/privsep/method.def) hold?  For rights that depend
 * on names it is true: the method's own judge follows.  A method without a right
 * is refused.  node: this node's name, of which "agent" rules speak.
 */
bool rights_suffice(const struct acl *, const struct method *,
    const char *node);
/* Logs a refusal: who (by accessor), what, and which name.  Few of them for each
 * accessor in a minute. */
void rights_log_refusal(struct rights *, const struct acl *,
    const char *method, enum acl_resource, enum acl_access, const char *name);
/* The same with the error that says what is missing. */
void rights_log_error(struct rights *, const struct acl *, const char *method,
    const char *error);

#endif
