/*
 * The structs that the files of the table of ports share; see ports.h.
 */
#ifndef CATALOGD_PORTS_PORTS_INT_H
#define CATALOGD_PORTS_PORTS_INT_H

#include <bsd/sys/tree.h>

#include "catalogd/agent/ports/ports.h"
#include "common/base/limit.h"
#include "common/base/util.h"
#include "common/ports/rules.h"

#define AGENTS_OWN	"the agent itself listens there"

/* One use of a port.  A pointer to its first member is a pointer to it. */
struct claim {
	struct port_use		 use;
	TAILQ_ENTRY(claim)	 entry;
	struct claimant		*of;
	bool			 agents_own;	/* The agent listens there. */
	bool			 restricted;	/* It needs agent:write. */
	bool			 lost;		/* It is not in force. */
	bool			 decided;	/* lost has been set. */
};

/* A service, a check, or one reservation. */
struct claimant {
	RB_ENTRY(claimant)	 node;		/* not used for a reservation */
	TAILQ_ENTRY(claimant)	 entry;		/* in reserved or uncharged */
	struct limit_share	 reservation;
	char			*id, *owner, *token;
	struct { struct claim *item; size_t n; bool set; } claims;
	/* If an administrator registered it, this hashes token and target. */
	uint64_t		 trust;
	uint64_t		 version;
	uint64_t		 until;		/* a reservation's end, or 0 */
	uint64_t		 listeners, named_ports;
	bool			 of_check, trusted;
	bool			 loops;		/* It connects to itself. */
	bool			 served;	/* proxyd runs it. */
	bool			 charged;	/* Its listeners are charged. */
	bool			 recalled;	/* It is only in the record. */
};

struct port {
	TAILQ_HEAD(claims, claim) claims;	/* The checks come last. */
	LIST_ENTRY(port)	 entry, dirty_entry;
	size_t			 n, nowned;	/* See port_is_owned(). */
	uint16_t		 number;
	bool			 dirty;		/* Some claims must be decided. */
	bool			 all_dirty;	/* Not only its new checks. */
	bool			 unresolved;	/* A token is unresolved. */
};

/* The version that ran before this start. */
enum ports_origin { ORIGIN_CURRENT, ORIGIN_0_6, ORIGIN_0_5 };

struct ports {
	struct ports_env	 env;
	RB_HEAD(claimant_tree, claimant) claimants;
	TAILQ_HEAD(claimants, claimant) reserved, uncharged;
	LIST_HEAD(, port)	 used, dirty;
	struct limit		*listeners, *named_ports, *reservations;
	uint64_t		 demand;	/* total of wanted listeners */
	uint64_t		 arrivals, changes, decided, retry_at;
	size_t			 nclaims;
	enum ports_origin	 origin;
	bool			 loading, unresolved;
	struct port		*by_number[UINT16_MAX + 1];
};

RB_PROTOTYPE(claimant_tree, claimant, node, claimant_compare)

/* ---- claimant.c ---- */

struct claimant *claimant_new(const char *id, bool of_check, const char *owner);
/* Returns a new claimant with the addresses that the registration uses. */
struct claimant *claimant_describe(const struct ports *,
    const struct port_registration *);
void claimant_free(struct claimant *);
/* Copies the facts.  Returns NULL if their address or role is not valid. */
struct claim *claimant_add(struct claimant *, const struct mesh_port *);
/* Returns NULL if there is no such claim, or if the claimant is NULL. */
struct claim *claimant_find(const struct claimant *, const struct mesh_port *);
/* Returns true if the rules leave the claim no address to use. */
bool claim_is_forbidden(const struct claim *);

/* ---- table.c ---- */

int claimant_compare(const struct claimant *, const struct claimant *);
struct claimant *ports_find(const struct ports *, const char *id,
    bool of_check);
/* Takes the claimant, whose ID must be free unless it is a reservation. */
void ports_insert(struct ports *, struct claimant *);
void ports_reserve(struct ports *, const struct claim *);
void ports_drop(struct ports *, struct claimant *);
void ports_touch(struct ports *, struct port *);
/* Completes the facts of a new claimant.  Returns what it renews, or NULL. */
const struct claimant *ports_prepare(struct ports *, struct claimant *,
    const struct port_registration *);
bool ports_may_write_agent(const struct ports *, const struct acl *);
/* Returns facts.shared for a token with this ACL. NULL means an upgrade. */
uint64_t ports_shared_by(const struct ports *, const struct claim *,
    const struct acl *);

/* ---- decide.c ---- */

/* Sets the winners on a port, optionally as if `added` replaced `replaced`. */
void ports_compete(struct port *, struct claim *added,
    const struct claimant *replaced);
/*
 * Returns false for a conflict in which the agent would not listen or connect.
 * Another program's proxy is then accepted, but does not own the port.
 */
bool conflict_matters(const struct port_use *holder, const struct port_use *);

#endif
