/*
 * The structs that the files of the claims share; see mesh_claims.h.
 *
 *	mesh_addresses.c	what a registration claims
 *	mesh_table.c		the table and its searches
 *	mesh_claims.c		how claims begin and end
 *	mesh_admit.c		what the API refuses
 *	mesh_range.c		the range of automatic ports
 *	mesh_verify.c		claims that no request has brought
 *	mesh_grant.c		what sidecars and checks may use
 *	mesh_conflicts.c	the reports of conflicts
 *	mesh_record.c		the record for a restart
 */
#ifndef CATALOGD_AGENT_MESH_INT_H
#define CATALOGD_AGENT_MESH_INT_H

#include <bsd/sys/tree.h>

#include "catalogd/agent/mesh_claims.h"
#include "common/proxy/listen_table.h"

#define CLAIM_AGENTS_OWN	"the agent itself listens there"

/* Each is one bit, so that a search can ask for several. */
enum claim_kind {
	CLAIM_PUBLIC = 1,	/* the sidecar accepts its callers there */
	CLAIM_UPSTREAM = 2,
	CLAIM_REGISTERED = 4,	/* the port in a service's registration */
	CLAIM_TARGET = 8,	/* a sidecar connects to it */
	CLAIM_PROBED = 16,	/* a check connects to it */
	CLAIM_REQUESTED = 32	/* a service's check also sends data */
};

#define CLAIM_LISTENER		(CLAIM_PUBLIC | CLAIM_UPSTREAM)
#define CLAIM_APPLICATION	(CLAIM_REGISTERED | CLAIM_TARGET)
#define CLAIM_CHECKED		(CLAIM_PROBED | CLAIM_REQUESTED)
#define CLAIM_ANY		(~0u)

/*
 * A claim's traits are its kind and these bits.  A search returns only one of
 * an owner's claims with equal traits, so everything that a caller tests in the
 * result has to be a trait.
 */
enum claim_trait {
	TRAIT_CURRENT = 1 << 6,
	TRAIT_RESERVED = 1 << 7,
	TRAIT_FORMER = 1 << 8,
	TRAIT_RECALLED = 1 << 9,
	TRAIT_PLAIN = 1 << 10,		/* not privileged */
	TRAIT_WAITING = 1 << 11,
	TRAIT_RETURNING = 1 << 12,
	TRAIT_NAMED = 1 << 13,
	TRAIT_SERVED = 1 << 14,
	TRAIT_SUSPENDED = 1 << 15,
	TRAIT_SCOPE = 1 << 16		/* times enum listen_scope */
};

#define TRAIT_PAST		(TRAIT_FORMER | TRAIT_RECALLED)
#define TRAIT_NOT_IN_FORCE	(TRAIT_PAST | TRAIT_SUSPENDED)
#define TRAIT_OTHER_KINDS(kinds) ((TRAIT_CURRENT - 1) & ~(unsigned)(kinds))

/* Only a valid claim gives access; see mesh_verify.c. */
enum claim_standing {
	STANDING_VALID,
	STANDING_SUSPENDED,	/* it still keeps rivals out */
	STANDING_REJECTED	/* it has no effect, and is not in the table */
};

struct claim {
	RB_ENTRY(claim)		 node;
	unsigned		 traits;	/* 0: it is not in the table */
	struct listen_entry	 at;
	struct claimant		*of;
	char			*address;
	enum claim_kind		 kind;
	bool			 named;		/* a host name: not loopback */
	enum claim_standing	 standing;
	bool			 waiting;	/* proxyd may not bind it yet */
	bool			 returning;	/* it was held before */
	bool			 postponed;	/* it has waited for a rival */
	bool			 overruled;	/* it has lost what it had */
};

enum claimant_life {
	CLAIMANT_CURRENT,
	CLAIMANT_RESERVED,	/* it has ended, but still has rivals */
	CLAIMANT_FORMER,	/* it only lets its owner return */
	CLAIMANT_RECALLED	/* it was current before the restart */
};

/* The claims of one service or check, or one claim that has ended. */
struct claimant {
	TAILQ_ENTRY(claimant)	 entry;		/* in current or ended */
	TAILQ_ENTRY(claimant)	 sidecar_entry;
	const struct local_service *service;	/* or else: */
	const struct local_check *check;
	char			*owner;
	struct { struct claim *item; size_t n; bool set; } claims;
	enum claimant_life	 life;
	uint64_t		 until;		/* 0: not counted from yet */
	uint64_t		 cost;		/* 0: it is no sidecar */
	uint64_t		 nports;	/* its claims for Ports */
	uint64_t		 order, version;
	bool			 privileged;
	/* It is stored, and its privilege depends on an unresolved token. */
	bool			 unverified;
	bool			 served;	/* by proxyd */
	bool			 charged;	/* it fits into the budget */
};

struct mesh_claims {
	RB_HEAD(claim_tree, claim) table;
	TAILQ_HEAD(, claimant)	 current, sidecars, ended;
	struct budget		*budget, *ended_budget, *ports_budget;
	const struct acl	*nobody;	/* has no permission */
	size_t			 nclaims;	/* of the current claimants */
	uint64_t		 demand;	/* the cost of all sidecars */
	uint64_t		 changes;
	uint64_t		 decided;	/* a value of changes */
	uint64_t		 expire_at, verify_at;
	bool			 loading, unsettled;
	bool			 recalled;	/* the start found a record */
	struct strs		 recalled_ids;	/* sorted; see mesh_record.c */
};

/* ---- mesh_addresses.c ---- */

struct claimant *claimant_new(const char *owner);
void claimant_free(struct claimant *);
/* Returns the ID of the service or check, or NULL if that has ended. */
const char *claimant_id(const struct claimant *);
/* Returns NULL if the address is not valid. */
struct claim *claimant_add(struct claimant *, const char *address,
    enum claim_kind);
void claimant_add_service(const struct agent *, struct claimant *,
    const struct node_service *);
/* Adds the local service and upstreams of a sidecar that is not registered. */
void claimant_add_portless(const struct agent *, struct claimant *,
    const struct node_service *sidecar);
enum claim_kind claim_kind_of_check(const struct check_def *, bool of_service);
void claimant_add_check(const struct agent *, struct claimant *,
    const struct check_def *, const struct node_service *);
/* Returns NULL if there is no such claim, or if the claimant is NULL. */
struct claim *claimant_find(const struct claimant *, const char *address,
    enum claim_kind);
/* Returns old if the new registration is for the same service, or NULL. */
const struct claimant *claimant_predecessor(const struct claimant *old,
    const struct claimant *);
/* Returns true if the agent listens on the address. */
bool claim_is_agents_own(const struct agent *, const struct claim *);
/*
 * Leases, external services and unregistered programs claim no ports.  On a
 * network address, an upstream of proxyd could receive their callers, and any
 * upstream would make checkd refuse their external checks.  So an agent with
 * either of these guards the network: such an upstream needs agent:write.
 */
bool claim_is_network_upstream(const struct claim *);
bool claims_guard_network(const struct agent *);

/* ---- mesh_table.c ---- */

void claim_insert(struct mesh_claims *, struct claim *);
void claim_remove(struct mesh_claims *, struct claim *);
/* Call this when a trait of a claim in the table may have changed. */
void claim_changed(struct mesh_claims *, struct claim *);

/* A rival has another owner and an overlapping address. */
bool claim_is_rival(const struct claim *, const struct claim *);
/* Returns a copy for searches, whose rivals are on any address of the port. */
struct claim claim_widened(const struct claim *);

/*
 * The searches take their previous result, or NULL to begin, and return NULL at
 * the end.  This one returns every current or reserved claim of the port.
 */
struct claim *claim_next(const struct mesh_claims *, uint16_t port,
    struct claim *);
/* The same, but only the first of an owner's claims that have equal traits. */
struct claim *claim_next_owner(const struct mesh_claims *, uint16_t port,
    struct claim *);
/* Returns one claim of each port, in force or not. */
const struct claim *claim_next_port(const struct mesh_claims *,
    const struct claim *);
/*
 * Returns the rivals that have none of the traits in without, but only the
 * first of each group.  A group has one owner and equal traits.
 */
struct claim *claim_search(const struct mesh_claims *, const struct claim *,
    unsigned without, struct claim *);
/* The same for rivals of the kinds that are in force and do not wait. */
struct claim *claim_next_rival(const struct mesh_claims *, const struct claim *,
    unsigned kinds, struct claim *);
/* Returns the rival that follows this one in its group, or NULL. */
struct claim *claim_next_in_group(const struct claim *, struct claim *rival);
/* Returns one of each group of the owner's equal claims that are valid. */
struct claim *claim_next_same(const struct mesh_claims *, const struct claim *,
    struct claim *);
/*
 * Returns an equal claim of the owner that does not wait, or NULL.  A plain
 * claim finds only plain ones.
 */
struct claim *claim_find_same(const struct mesh_claims *, const struct claim *);
/* As claim_next_same(), for those that are suspended. */
struct claim *claim_next_suspended(const struct mesh_claims *,
    const struct claim *, struct claim *);
/* Returns true if the owner has registered the port for this host. */
bool claim_is_on_own_port(const struct mesh_claims *, const struct claim *);

/* ---- mesh_claims.c ---- */

bool claim_may_write(const struct agent *, const struct acl *,
    const char *owner);
/* Takes a claimant that has one claim and is not current. */
void claims_add_ended(struct mesh_claims *, struct claimant *);
/* Removes the ended claims of rivals that this claim takes the port from. */
void claims_displace(struct agent *, const struct claim *);
void claims_charge(struct mesh_claims *, struct claimant *);

/* ---- mesh_admit.c ---- */

/*
 * Returns true if a token with this ACL may use the claim's address.  replaced
 * is the claimant that the registration replaces, or NULL.
 */
bool claim_is_acceptable(const struct agent *, const struct claim *,
    const struct acl *, const struct claimant *replaced);
/* Returns true if a token needs agent:write for the claim's address. */
bool claim_needs_agent_write(const struct agent *, const struct claim *);

/* ---- mesh_range.c ---- */

/* Returns 0 if the claims fit into the budget, or -1 with the reason. */
int claims_admit_range(const struct agent *, const struct claimant *,
    struct agent_error *);
/* Returns an owner that has more ports than the API would give it, or NULL. */
const char *claims_over_range(const struct agent *);

/* ---- mesh_verify.c ---- */

/*
 * Returns a rival of the kinds that has another token, or NULL.  A token that
 * has registered both services may write both.
 */
const struct claim *claim_find_stranger(const struct mesh_claims *,
    const struct claim *, unsigned kinds);
/* Resolves tokens and validates the other claims again.  Sets verify_at. */
void claims_verify(struct agent *, uint64_t now);
/* Call this at the end of a start. */
void claims_suspend_trespassers(struct agent *);

/* ---- mesh_grant.c ---- */

/* Grants the waiting claims that have become possible. */
void claims_settle(struct agent *);
bool claim_is_usable(const struct claim *);
/* Returns the rival that makes a claim unusable, or NULL. */
const struct claim *claim_find_obstacle(const struct mesh_claims *,
    const struct claim *);

/* ---- mesh_record.c ---- */

/* Returns true if this API registration had these claims with privilege. */
bool claimant_was_privileged(const struct mesh_claims *,
    const struct claimant *);

#endif
