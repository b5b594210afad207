/*
 * The policy of Ticket.Join: what a caller gets for the credential that it has.
 * It is a pure function; ticket_join.c applies the result.
 */
#ifndef CATALOGD_SERVER_POOL_JOIN_POLICY_H
#define CATALOGD_SERVER_POOL_JOIN_POLICY_H

#include <stdbool.h>

struct conf_catalog;
struct member;
struct ticket_join;

struct join_facts {
	const struct conf_catalog	*conf;
	const struct member		*member; /* of that name, or NULL */
	const char			*from;	/* the caller's address */
	unsigned			 phase;	/* enum secure_step */
	bool				 acl;	/* ACLs are enabled */
};

/* What the leader must confirm before the caller gets anything. */
enum join_check {
	JOIN_CHECK_NONE,
	JOIN_CHECK_TICKET,	/* the ticket is valid; this uses it */
	JOIN_CHECK_ROSTER,	/* the member may enroll; this uses its turn */
	JOIN_CHECK_TOKEN	/* the token exists and is the node's */
};

/* With no flag set, the response has only the security phase. */
struct join_grant {
	enum join_check	 check;
	bool		 certificate;
	bool		 secrets;	/* the gossip key; a server's keys */
	bool		 new_token;
};

/* Returns NULL and the grant, or an error message that the caller frees. */
char *join_decide(const struct ticket_join *, const struct join_facts *,
    struct join_grant *);

#endif
