/*
 * What the files rights*.c share.
 *
 *	rights.c	the door, and the memory of what was found
 *	rights_ask.c	asking servers about a token
 *	rights_check.c	the periodic check of cached tokens
 *	rights_make.c	from a token, its roles and policies to a struct acl
 */
#ifndef CATALOGD_ACL_RIGHTS_I_H
#define CATALOGD_ACL_RIGHTS_I_H

#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>

#include "catalogd/acl/rights.h"
#include "common/acl/cache.h"

#define DIGEST_LEN 32

struct rights_wait {
	LIST_ENTRY(rights_wait)	 entry;
	void			(*fn)(void *);
	void			*arg;
};

/* What is known of one secret. */
struct found {
	RB_ENTRY(found)		 entry;		/* by digest */
	TAILQ_ENTRY(found)	 by_use;
	struct found_queue	*queue;
	struct rights		*rights;
	uint8_t			 digest[DIGEST_LEN];
	const struct acl	*acl;		/* NULL: why, or nothing yet */
	const char		*why;		/* a constant */
	uint64_t		 changed;	/* of the tables it is made of */
	uint64_t		 stamp;		/* of the rows */
	int64_t			 expires_ns;	/* the token does; 0: never */
	uint64_t		 until_ms;	/* servers: ask again then */
	uint64_t		 fresh_ms;	/* acl or why is current until */
	uint64_t		 refresh_ms;	/* rights_follow() asks then */
	uint64_t		 used_ms;
	uint64_t		 missing_ms;	/* first time of "not found" */
	/* These are set once a server has confirmed the token. */
	char			*secret;
	uint64_t		 fingerprint;	/* see rights_fingerprint() */
	uint64_t		 resolved_ms;	/* of the last lookup */
	uint64_t		 checked;	/* see rights_check.c; 0: due */
	bool			 notifying;	/* its waiters are being called */
	bool			 down;		/* the down policy overrides acl */
	bool			 background;	/* no caller waits for the ask */
	struct ask		*ask;		/* under way, or NULL */
	LIST_HEAD(, rights_wait) waits;
};
RB_HEAD(found_tree, found);
TAILQ_HEAD(found_list, found);

struct found_queue {
	struct found_list	 by_use;	/* the latest first */
	size_t			 n;
};

/* The secret that was looked up last: most calls have the one before's. */
struct last_digest {
	char	secret[64];
	size_t	len;			/* 0: none yet */
	uint8_t	digest[DIGEST_LEN];
};

#define REFUSERS_MAX 32
struct refuser {
	uint64_t	 who;			/* a hash of the accessor */
	uint64_t	 since_ms;
	unsigned	 lines, hidden;
};

struct rights {
	struct ev		*ev;
	struct rights_ops	 ops;
	struct tokens		*tokens;
	struct conf_acl		 conf;
	char			*node, *dc, *primary;
	bool			 server;
	bool			 uses_mesh_rule;	/* see mesh_rule.h */
	bool			 silent;	/* see rights_silent() */
	struct found_tree	 found;
	struct found_queue	 valid;		/* have an acl */
	struct found_queue	 revoked;	/* once had one */
	struct found_queue	 unknown;	/* all other secrets */
	uint64_t		 swept_ms;
	struct acl_cache	*shared;
	size_t			 private_size;	/* of all entries' permissions */
	size_t			 nasks;		/* under way */
	const struct acl	*manager;	/* also while ACLs are off */
	const struct acl	*down;		/* nobody could be asked */
	const struct acl	*master;	/* the agent master's */
	struct rights_check	*check;		/* or NULL */
	struct last_digest	 last;
	struct refuser		 refuser[REFUSERS_MAX];
};

/* ---- rights_make.c ---- */

/* Where a token's roles and policies come from. */
struct sources {
	const struct acl_role	*(*role)(const char *id, void *arg);
	const struct acl_policy	*(*policy)(const char *id, void *arg);
	void			*arg;
};
/* Held for the caller. */
const struct acl *rights_make(const struct rights *, const struct acl_token *,
    const struct sources *);
/* Another number when one of the rows is another that its rights are made of. */
uint64_t rights_stamp(const struct acl_token *, const struct sources *);
/* Like rights_fingerprint(), for rows from any source. */
uint64_t rights_fingerprint_of(const struct acl_token *,
    const struct sources *);
/* What the agent master token may: all with this agent, and read nodes. */
const struct acl *rights_make_master(const struct rights *);
enum acl_default rights_default(const struct rights *);

/* ---- rights_ask.c ---- */

/* Asks about a secret; rights_asked() comes later, never from within. */
struct ask *ask_start(struct found *, const char *secret);
void ask_cancel(struct ask *);

/* ---- rights_check.c ---- */

/* Schedules a round, unless one is scheduled or running. */
void rights_check_start(struct rights *);
/* Applies a new TTL. */
void rights_check_reconfigure(struct rights *);
void rights_check_stop(struct rights *);

/* ---- rights.c ---- */

/* Returns how long a resolved token is cached. */
uint64_t rights_lasts_ms(const struct rights *);
/* These iterate in the order of the digests, and return NULL at the end. */
struct found *rights_entry_from(struct rights *, const uint8_t *digest);
struct found *rights_entry_next(struct found *);
/* Records what a lookup has found, just before rights_asked(). */
void rights_confirmed(struct found *, const char *secret, uint64_t fingerprint);

/*
 * The end of an ask.  acl: taken; NULL: why, a constant, or NULL when no server
 * could say.
 */
void rights_asked(struct found *, const struct acl *acl, const char *why,
    int64_t expires_ns);

#endif
