/*
 * Blocking queries.  A read declares what its result depends on.  If the caller
 * already has the current index, the call watches those things until one of
 * them changes or its wait time ends.
 */
#ifndef CATALOGD_SERVER_CORE_BLOCKING_H
#define CATALOGD_SERVER_CORE_BLOCKING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "catalogd/server/store/store.h"
#include "catalogd/server/store/store_term.h"

struct change;
struct server;
struct server_call;

/*
 * The most things that one call can watch.  A method must leave room for three,
 * which are the caller's token, roles and policies.
 */
#define WATCH_MAX 32

/* What the result of a read depends on. */
struct depends {
	const struct acl *acl;		/* input: it hides rows, or is NULL */
	uint64_t	 index;		/* the index of the result */
	struct {
		enum watch_kind	 kind;
		const char	*name;	/* borrowed */
	} on[WATCH_MAX];
	size_t		 n;
	bool		 exact;		/* index rises with each change of the
					   result, coordinates aside */
	char		 name[TERM_NAME_SIZE];	/* for one computed name */
};

/* Adds a dependency.  There must be room for it. */
void depends_on(struct depends *, enum watch_kind, const char *name);
/* Adds a WATCH_TERM_* dependency.  All of a read's must have the same term. */
void depends_on_term(struct depends *, enum watch_kind, const struct term *);

void watch_init(struct server *);
/* All calls must have been freed first. */
void watch_free(struct server *);
/* Call this just before the server's store is replaced by another. */
void watch_new_store(struct server *, const struct store *);
/*
 * Returns true if the result is the same as it was at that index.  The index of
 * a result is often that of a whole table, so it can have risen since.  False
 * can also mean that this is not known.
 */
bool watch_unchanged(const struct server *, const struct depends *,
    uint64_t index);
/*
 * Returns the index of the last change that can have lowered the result's
 * index: a new store, or a change of the node or the node ID that the query
 * names.  It can be too high, but never exceeds the store's index.
 */
uint64_t watch_last_fall(const struct server *, const struct depends *);
/* Starts watching, unless the call already does.  The names are copied. */
void watch_add(struct server_call *, const struct depends *);
/* Stops watching.  It does nothing if the call watches nothing. */
void watch_drop(struct server_call *);
/*
 * Run the function for the calls that watch the changed thing, or anything.
 * It may run more than once for a call, and must not add or drop watches.
 * Every change of the store must pass through watch_wake().
 */
void watch_wake(struct server *, const struct change *,
    void (*)(struct server_call *));
void watch_wake_all(struct server *, void (*)(struct server_call *));

#endif
