/*
 * caller.h: on whose behalf apid asks the other daemons.  Two requests that differ
 * in this may not have the same answer, whatever else they have in common.
 */
#ifndef APID_HTTP_CALLER_H
#define APID_HTTP_CALLER_H

#include <stdbool.h>
#include <stdint.h>

#define ASKER_NAME_MAX	48

struct asker {
	char	*token;		/* NULL: came without one, or with "" */
	bool	 admin;		/* root on this node, who needs none */
	bool	 other_host;	/* not near; set only for R_SHARED */
	bool	 vetted;	/* That host is; see CALL_VETTED. */
	char	*user;		/* who writes by the Unix socket, for the
				   history: "user 1000"; or NULL */
	char	 address[ASKER_NAME_MAX];	/* the owner name for limits */
	/* These are set for R_ORDERED; see conn_is_abandoned(). */
	uint64_t received_ms;
	bool	 abandoned;
};

/*
 * Finds the token as Consul does: ?token=, then X-Consul-Token, then
 * "Authorization: Bearer".  Each may be NULL; "" is none.
 */
void asker_read(struct asker *, const char *query, const char *header,
    const char *authorization);
void asker_copy(struct asker *to, const struct asker *from);
/* Also wipes the token. */
void asker_clear(struct asker *);
bool asker_same(const struct asker *, const struct asker *);
/* Writes a hash that is equal for all spellings of the token.  Returns buf. */
const char *asker_member(const struct asker *, char buf[ASKER_NAME_MAX]);
/* The hash of a question, made that of who asks it, too. */
uint64_t asker_hash(const struct asker *, uint64_t question);

#endif
