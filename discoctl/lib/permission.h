/*
 * Queries about the caller's own permissions.
 *
 * The API silently omits the rows that a token may not read.  A command that
 * lists rows therefore asks whether its token may read all of them.  The result
 * depends only on the token's rules, so it reveals nothing about hidden rows.
 */
#ifndef DISCOCTL_LIB_PERMISSION_H
#define DISCOCTL_LIB_PERMISSION_H

#include "discoctl/lib/ctl.h"

enum permission {
	PERMISSION_UNKNOWN,	/* ACLs are off, or the query failed */
	PERMISSION_ALLOWED,
	PERMISSION_DENIED,
	PERMISSION_BAD_TOKEN	/* the servers do not recognize the token */
};

/* Which token counts.  They differ for an administrator on the Unix socket. */
enum permission_scope {
	SCOPE_AGENT,		/* the caller's, for the agent's own data */
	SCOPE_SERVERS,		/* the caller's, for the servers' data */
	SCOPE_DEFAULT,		/* that of callers without a token */
	SCOPE_DNS		/* that of DNS; only for reading */
};

/* Tests one permission, such as "service", "read", "web".  Prints nothing. */
enum permission permission_test(struct ctl *, enum permission_scope,
    const char *resource, const char *access, const char *name);
/*
 * The same, but the leader decides, because a client caches permissions.  The
 * agent still decides with -stale, or if the leader cannot: Consul's servers do
 * not know "read-prefix".
 */
enum permission permission_test_current(struct ctl *, enum permission_scope,
    const char *resource, const char *access, const char *name);

/*
 * Returns true if the agent's members include servers, and none of those has
 * ACLs.  They must be in the datacenter, unless that is NULL.  The status 401
 * proves less, because a client without ACLs gives it in any cluster.
 */
bool permission_servers_lack_acls(struct ctl *, const char *datacenter);
/* Returns true if the servers that the agent lists all deny by default. */
bool permission_servers_deny(struct ctl *);

/* The names that a list can contain. */
struct list_names {
	enum permission_scope	 scope;
	const char		*resource;
	const char		*name;
	bool			 prefix;	/* all that start with it */
};

/*
 * Tests whether the caller may read any of these names.  If not, the empty
 * response says nothing.  It sends no request unless the response reports ACLs.
 * With unchanged, the caller has accepted the same response before, so the
 * agent's cached permissions are enough to accept it again.
 */
enum permission permission_test_names(struct ctl *, const struct list_names *,
    const struct answer *empty, bool unchanged);
/* Prints the error for such a denial after what, as request() does. */
void permission_print_hidden(struct ctl *, const struct list_names *,
    const char *what);
/* Does both for a command that reads once.  Returns true after the error. */
bool permission_hides_all(struct ctl *, const struct list_names *,
    const struct answer *empty, const char *what);

/*
 * Warns on standard error, at most once for each command, if the caller may not
 * read every "node", "service", "key" or "event" that begins with the prefix.
 */
void permission_warn(struct ctl *, enum permission_scope, const char *resource,
    const char *prefix);
/* The same for a backup, which also warns a script that runs "consul". */
void permission_warn_backup(struct ctl *, const char *resource,
    const char *prefix);
/* The same for the instances of a service, or with NULL of all services. */
void permission_warn_instances(struct ctl *, enum permission_scope,
    const char *service);

#endif
