/*
 * Accounts: the owner that the calls of a token are charged to.
 *
 * A token can be made up, so all tokens are one owner until catalogd has
 * confirmed them.  That costs a call, which the throttle asks for only when a
 * token has to wait.  An account exists for as long as it has references.
 */
#ifndef APID_RPC_ACCOUNT_H
#define APID_RPC_ACCOUNT_H

#include <bsd/sys/queue.h>

#include "apid/http/caller.h"
#include "apid/http/context.h"

struct account;
struct accounts;

/* Embedded in whatever is charged to an account. */
struct account_ref {
	struct account		*account;	/* NULL: it has none */
	TAILQ_ENTRY(account_ref) entry;
	void			*arg;
};

/*
 * Once a token is confirmed, moved() gets the arg of each of its references,
 * oldest first, and the previous owner.  It must not add or drop references.
 * done() follows, and may do so.
 */
struct accounts_ops {
	void	(*moved)(struct apid *, void *arg, const char *from);
	void	(*done)(struct apid *);
};

struct accounts *accounts_new(struct apid *, const struct accounts_ops *);
/* All references must have been dropped. */
void accounts_free(struct accounts *);

void account_hold(struct accounts *, struct account_ref *, const struct asker *,
    void *arg);
/* Does nothing if the reference has no account. */
void account_drop(struct account_ref *);
/* Returns the owner's name for budgets, which is borrowed from the account. */
const char *account_owner(const struct account_ref *);
/* Looks up the token, unless it is confirmed or a lookup is running. */
void account_verify(const struct account_ref *, const struct asker *);

#endif
