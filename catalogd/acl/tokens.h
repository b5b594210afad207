/*
 * The tokens that this agent has of its own: from its files, or set by the API
 * and then kept in acl-tokens.json, unless the configuration forbids that.
 */
#ifndef CATALOGD_ACL_TOKENS_H
#define CATALOGD_ACL_TOKENS_H

#include <stdbool.h>
#include <stddef.h>

#include "common/types/conf.h"

#define TOKENS_FILE	"acl-tokens.json"

enum own_token {
	TOKEN_DEFAULT,		/* of calls that come without one */
	TOKEN_AGENT,		/* of what the agent does by itself; unset: the
				   default's */
	TOKEN_AGENT_MASTER,	/* may do all with this agent, without servers */
	TOKEN_REPLICATION,	/* for reading the primary datacenter's ACLs */
	TOKEN_DNS,		/* of DNS queries; unset: the default's */
	TOKEN_FILES,		/* of definitions in files that have none */
	TOKEN_EXTERNAL,		/* of external checks; unset: the agent's */
	OWN_TOKENS
};

struct tokens;

/* dir: where acl-tokens.json is, or ""; names are as the files have them. */
struct tokens *tokens_new(const char *dir);
void tokens_free(struct tokens *);
/*
 * Takes the tokens that the API has not set from TOKENS_FILE and from the
 * configuration.  Returns true if the agent's or the default token has changed.
 */
bool tokens_configure(struct tokens *, const struct conf_acl *);
/* For a reload: lets the next tokens_configure() replace the API's tokens too. */
void tokens_forget_api(struct tokens *);
/* Returns the secret if the API has set the token, or else NULL. */
const char *tokens_from_api(const struct tokens *, enum own_token);
/* "" is unset.  Valid until the next change. */
const char *tokens_get(const struct tokens *, enum own_token);
/* Returns true if the API has set the token, and a restart would lose it. */
bool tokens_is_volatile(const struct tokens *, enum own_token);
/* Sets a token as the API does.  The caller has stored the file. */
void tokens_set(struct tokens *, enum own_token, const char *secret);
/*
 * Returns the text of TOKENS_FILE as it would be after tokens_set(), or as it
 * is now if the token is OWN_TOKENS.  The caller frees it.  Returns NULL if
 * tokens are not persisted.
 */
char *tokens_file_with(const struct tokens *, enum own_token,
    const char *secret);
/*
 * Returns true if the last tokens_configure() has replaced a stored token.  The
 * caller then writes or removes the file, so that this token never returns.
 */
bool tokens_file_is_outdated(const struct tokens *);
/* "default", "agent", "agent_master" and "acl_token" ...; -1: no such name. */
int tokens_find(const char *name);
/* Returns the name that the token has below acl.tokens. */
const char *tokens_name(enum own_token);

#endif
