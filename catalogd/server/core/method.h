/*
 * The interface between the dispatcher and an RPC method.
 *
 * Each BY_STORE line in common/privsep/method.def needs one struct
 * server_method named ID_method.  The file of the RPC service defines it at its
 * end, with one of the macros below.  The dispatcher calls the hooks in the
 * order of the struct.  A call that waits starts from the top again, so every
 * hook before write() must be safe to repeat.
 *
 * req is the decoded request, which the call owns.  A hook fails the call with
 * reply_error().
 */
#ifndef CATALOGD_SERVER_CORE_METHOD_H
#define CATALOGD_SERVER_CORE_METHOD_H

#include <stdbool.h>
#include <stdint.h>

#include "catalogd/server/core/blocking.h"
#include "catalogd/server/core/reply.h"
#include "common/types/rpc.h"

struct acl;
struct depends;
struct query_meta;
struct reply;
struct server;
struct server_call;
struct wbuf;

/*
 * Authorizes a request.  acl is never NULL, and req has not been validated.
 * Returns false to deny it, with "Permission denied" unless it set an error.
 */
typedef bool judge_fn(struct server *, const struct acl *, const void *req,
    struct reply *);

struct server_method {
	/*
	 * Optional.  May reject the call, or change its Datacenter to have it
	 * forwarded.  Returns true if it changed the request.  It runs first
	 * with here false, and again with here true on the server that will
	 * respond, where it can rely on the store.
	 */
	bool	(*enter)(struct server *, void *req, bool here,
		    struct reply *);
	/*
	 * Optional.  Replaces enter() after another datacenter has returned
	 * the call, because it could not forward it to the primary.
	 */
	bool	(*returned)(struct server *, void *req, bool here,
		    struct reply *);
	/* Required if method.def gives NAMES as the method's permission. */
	judge_fn *judge;
	/* Optional.  Runs after the caller's token was refused or denied. */
	void	(*denied)(struct server *, const void *req, const char *error);
	/*
	 * Optional.  Returns the secret of the token that filters the rows, or
	 * NULL to use the caller's token.  The dispatcher frees it.
	 */
	char	*(*secret)(struct server *, const void *req);
	/* Makes a read a blocking query, whose result is also cached. */
	void	(*depends)(struct server *, const void *req,
		    struct depends *);
	/*
	 * Builds the result.  A method has either read() or write().  With
	 * depends() or pure, it must have no other effect: its walks of the
	 * store may be cut short, and it then runs again in another process.
	 */
	void	(*read)(struct server *, const void *req,
		    const struct query_meta *, struct reply *);
	/*
	 * Required if read() sets the reply's failover flag.  Takes over the
	 * reply, and is responsible for ending the call.
	 */
	void	(*failover)(struct server_call *, struct reply *);
	/*
	 * Validates the request and builds a Raft log entry, on the leader.  If
	 * the entry stays empty, the reply is sent once a quorum has confirmed
	 * the leader.  If none does, the next leader runs the call again.
	 */
	void	(*write)(struct server *, void *req, struct wbuf *entry,
		    struct reply *);
	/*
	 * Optional.  Runs after the entry was applied without error.  The reply
	 * holds the store's result, which this hook may replace.
	 */
	void	(*done)(struct server *, const void *req, uint64_t index,
		    struct reply *);
	/*
	 * Optional.  Runs after the store has refused the entry of a caller
	 * with a token, and replaces an error that reveals too much.
	 */
	void	(*refused)(struct server *, const struct acl *,
		    struct reply *);
	struct schema	*rows;		/* what Filter applies to, or NULL */
	bool		 pure;		/* see read() */
	bool		 here;		/* any server responds, leader or not */
	bool		 leader;	/* a read that ignores AllowStale */
	bool		 yes;		/* a successful write returns true */
	bool		 best_effort;	/* a write that needs no confirmation */
	/* A read that honors AllowStale only while no leader is known. */
	bool		 prefers_leader;
};

/* One row of the method table. */
struct server_handler {
	const struct server_method	*how;
	struct schema			*request;	/* or NULL */
};

/*
 * These define ID_method.  Initializers of further fields may follow the ID.
 * A blocking read, from ID_depends() and ID_read():
 */
#define READ_METHOD(id, ...)						\
	const struct server_method id##_method = {			\
		.depends = id##_depends, .read = id##_read, __VA_ARGS__	\
	};
/* A read that does not block, from ID_read(): */
#define ANSWER_METHOD(id, ...)						\
	const struct server_method id##_method = {			\
		.read = id##_read, __VA_ARGS__				\
	};
/* A write, from ID_write(): */
#define WRITE_METHOD(id, ...)						\
	const struct server_method id##_method = {			\
		.write = id##_write, __VA_ARGS__			\
	};

#endif
