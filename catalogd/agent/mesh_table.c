/*
 * The table of claims and its searches; see mesh_int.h.
 *
 * The table is a tree that is ordered by port, traits, owner and address.  The
 * claims that agree in the first three form a group.  A search examines at most
 * two claims of a group, so an owner cannot make it slow by adding claims.
 */
#include <stdio.h>
#include <string.h>

#include "catalogd/agent/mesh_int.h"

/* How much of the order a comparison uses. */
enum depth { BY_PORT, BY_TRAITS, BY_OWNER, BY_IP, BY_ADDRESS, BY_IDENTITY };

#define ORDER(a, b)	(((a) > (b)) - ((a) < (b)))

static int
compare(const struct claim *a, const struct claim *b, enum depth depth)
{
	int order = ORDER(a->at.port, b->at.port);

	if (order == 0 && depth >= BY_TRAITS)
		order = ORDER(a->traits, b->traits);
	if (order == 0 && depth >= BY_OWNER)
		order = strcmp(a->of->owner, b->of->owner);
	if (order == 0 && depth >= BY_IP)
		order = listen_compare_ip(&a->at, &b->at);
	if (order == 0 && depth >= BY_ADDRESS)
		order = strcmp(a->address, b->address);
	if (order == 0 && depth >= BY_IDENTITY)
		order = ORDER((uintptr_t)a, (uintptr_t)b);
	return order;
}

static int
claim_cmp(const struct claim *a, const struct claim *b)
{
	return compare(a, b, BY_IDENTITY);
}

RB_GENERATE_INTERNAL(claim_tree, claim, node, claim_cmp,
    static __attribute__((unused)))

/* ---- changes ---- */

static unsigned
traits_of(const struct claim *claim)
{
	static const unsigned lives[] = {
		[CLAIMANT_CURRENT] = TRAIT_CURRENT,
		[CLAIMANT_RESERVED] = TRAIT_RESERVED,
		[CLAIMANT_FORMER] = TRAIT_FORMER,
		[CLAIMANT_RECALLED] = TRAIT_RECALLED
	};

	if (claim->standing == STANDING_REJECTED)
		return 0;
	return claim->kind | lives[claim->of->life] |
	    (claim->of->privileged ? 0 : TRAIT_PLAIN) |
	    (claim->standing == STANDING_SUSPENDED ? TRAIT_SUSPENDED : 0) |
	    (claim->waiting ? TRAIT_WAITING : 0) |
	    (claim->returning ? TRAIT_RETURNING : 0) |
	    (claim->named ? TRAIT_NAMED : 0) |
	    (claim->of->served ? TRAIT_SERVED : 0) |
	    listen_scope(&claim->at) * TRAIT_SCOPE;
}

void
claim_insert(struct mesh_claims *all, struct claim *claim)
{
	if ((claim->traits = traits_of(claim)) != 0)
		RB_INSERT(claim_tree, &all->table, claim);
}

void
claim_remove(struct mesh_claims *all, struct claim *claim)
{
	if (claim->traits != 0)
		RB_REMOVE(claim_tree, &all->table, claim);
	claim->traits = 0;
}

void
claim_changed(struct mesh_claims *all, struct claim *claim)
{
	if (claim->traits == traits_of(claim))
		return;
	claim_remove(all, claim);
	claim_insert(all, claim);
}

/* ---- steps, which return NULL at the end of the port ---- */

static struct claim *
on_port(struct claim *claim, uint16_t port)
{
	return claim != NULL && claim->at.port == port ? claim : NULL;
}

static struct claim *
step(struct claim *claim)
{
	return on_port(RB_NEXT(claim_tree, NULL, claim), claim->at.port);
}

/* Returns the first claim after the key, or if or_equal, not before it. */
static struct claim *
seek(const struct mesh_claims *all, const struct claim *key, enum depth depth,
    bool or_equal)
{
	struct claim	*at = RB_ROOT(&all->table), *found = NULL;
	int		 order;

	while (at != NULL) {
		order = compare(at, key, depth);
		if (order > 0 || (order == 0 && or_equal)) {
			found = at;
			at = RB_LEFT(at, node);
		} else
			at = RB_RIGHT(at, node);
	}
	return on_port(found, key->at.port);
}

static struct claim *
first(const struct mesh_claims *all, uint16_t port)
{
	const struct claim key = { .at.port = port };

	return seek(all, &key, BY_PORT, true);
}

/* Returns the next claim that differs from this one. */
static struct claim *
skip(const struct mesh_claims *all, struct claim *claim, enum depth depth)
{
	struct claim *next = step(claim);

	return next == NULL || compare(next, claim, depth) != 0 ? next :
	    seek(all, claim, depth, false);
}

/* Returns this claim or the next one that is current or reserved. */
static struct claim *
skip_past(const struct mesh_claims *all, struct claim *claim)
{
	while (claim != NULL && (claim->traits & TRAIT_PAST) != 0)
		claim = skip(all, claim, BY_TRAITS);
	return claim;
}

/* ---- searches ---- */

struct claim *
claim_next(const struct mesh_claims *all, uint16_t port, struct claim *claim)
{
	return skip_past(all, claim == NULL ? first(all, port) : step(claim));
}

struct claim *
claim_next_owner(const struct mesh_claims *all, uint16_t port,
    struct claim *claim)
{
	return skip_past(all, claim == NULL ? first(all, port) :
	    skip(all, claim, BY_OWNER));
}

const struct claim *
claim_next_port(const struct mesh_claims *all, const struct claim *previous)
{
	const struct claim *at = RB_ROOT(&all->table), *found = NULL;

	while (at != NULL)
		if (previous == NULL || at->at.port > previous->at.port) {
			found = at;
			at = RB_LEFT(at, node);
		} else
			at = RB_RIGHT(at, node);
	return found;
}

bool
claim_is_rival(const struct claim *a, const struct claim *b)
{
	return listen_overlaps(&a->at, &b->at) &&
	    !(a->named && listen_is_loopback(&b->at)) &&
	    !(b->named && listen_is_loopback(&a->at)) &&
	    strcmp(a->of->owner, b->of->owner) != 0;
}

struct claim
claim_widened(const struct claim *claim)
{
	struct claim wide = *claim;

	memset(wide.at.ip, 0, sizeof(wide.at.ip));
	wide.named = false;
	return wide;
}

/*
 * Returns the first rival in the group that begins with head, or NULL.  With a
 * wildcard on either side, the whole group is a rival or none of it is.
 */
static struct claim *
find_in_group(const struct mesh_claims *all, const struct claim *claim,
    struct claim *head)
{
	struct claim key, *other;

	if (claim_is_rival(claim, head))
		return head;
	if ((other = step(head)) == NULL || compare(other, head, BY_OWNER) != 0)
		return NULL;
	key = *head;
	key.at = claim->at;
	other = seek(all, &key, BY_IP, true);
	return other != NULL && compare(other, head, BY_OWNER) == 0 &&
	    claim_is_rival(claim, other) ? other : NULL;
}

struct claim *
claim_search(const struct mesh_claims *all, const struct claim *claim,
    unsigned without, struct claim *previous)
{
	struct claim *head, *rival;

	head = previous == NULL ? first(all, claim->at.port) :
	    skip(all, previous, BY_OWNER);
	while (head != NULL) {
		if ((head->traits & without) != 0)
			head = skip(all, head, BY_TRAITS);
		else if ((rival = find_in_group(all, claim, head)) != NULL)
			return rival;
		else
			head = skip(all, head, BY_OWNER);
	}
	return NULL;
}

struct claim *
claim_next_rival(const struct mesh_claims *all, const struct claim *claim,
    unsigned kinds, struct claim *previous)
{
	return claim_search(all, claim, TRAIT_OTHER_KINDS(kinds) |
	    TRAIT_NOT_IN_FORCE | TRAIT_WAITING, previous);
}

struct claim *
claim_next_in_group(const struct claim *claim, struct claim *rival)
{
	struct claim *next = step(rival);

	return next != NULL && compare(next, rival, BY_OWNER) == 0 &&
	    claim_is_rival(claim, next) ? next : NULL;
}

static struct claim *
next_equal(const struct mesh_claims *all, const struct claim *claim,
    enum claim_standing standing, struct claim *previous)
{
	struct claim key = *claim, *head, *same;

	for (head = previous == NULL ? first(all, claim->at.port) :
	    skip(all, previous, BY_TRAITS); head != NULL;
	    head = skip(all, head, BY_TRAITS)) {
		if (head->kind != claim->kind || head->named != claim->named ||
		    head->standing != standing)
			continue;
		key.traits = head->traits;
		same = seek(all, &key, BY_ADDRESS, true);
		if (same != NULL && compare(same, &key, BY_ADDRESS) == 0)
			return same;
	}
	return NULL;
}

struct claim *
claim_next_same(const struct mesh_claims *all, const struct claim *claim,
    struct claim *previous)
{
	return next_equal(all, claim, STANDING_VALID, previous);
}

struct claim *
claim_next_suspended(const struct mesh_claims *all, const struct claim *claim,
    struct claim *previous)
{
	return next_equal(all, claim, STANDING_SUSPENDED, previous);
}

struct claim *
claim_find_same(const struct mesh_claims *all, const struct claim *claim)
{
	struct claim *same = NULL;

	while ((same = claim_next_same(all, claim, same)) != NULL &&
	    (same->waiting || (same->of->privileged && !claim->of->privileged)))
		continue;
	return same;
}

bool
claim_is_on_own_port(const struct mesh_claims *all, const struct claim *claim)
{
	struct claim	 key = { .of = claim->of, .kind = CLAIM_REGISTERED };
	struct claim	*own = NULL;
	char		 any[sizeof("[::]:65535")];

	snprintf(any, sizeof(any), "[::]:%u", claim->at.port);
	key.address = any;
	(void)listen_entry_parse(&key.at, any);
	while ((own = claim_next_same(all, &key, own)) != NULL &&
	    (own->traits & TRAIT_NOT_IN_FORCE) != 0)
		continue;
	return own != NULL;
}
