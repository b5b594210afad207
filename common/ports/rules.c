/*
 * The rules for ports; see rules.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/model/check_kind.h"
#include "common/ports/rules.h"

#define BIT(role)	(1u << PORT_##role)
#define OWNING		(BIT(PUBLIC) | BIT(UPSTREAM) | BIT(TARGET))

/* The roles in which the holder of an address keeps other services out. */
static const unsigned keeps_out[PORT_ROLES] = {
	[PORT_REGISTERED] = OWNING,
	[PORT_PUBLIC]	  = OWNING | BIT(REGISTERED),
	[PORT_UPSTREAM]	  = OWNING | BIT(REGISTERED) | BIT(PROBE) |
			    BIT(REQUEST),
	[PORT_TARGET]	  = OWNING | BIT(REQUEST) | BIT(DATAGRAM)
};

enum port_role
port_role_of_check(const struct msg_check *c)
{
	if (str_empty(c->service_id) || (c->kind == CHECK_TCP && !c->tls))
		return PORT_PROBE;
	return c->kind == CHECK_UDP ? PORT_DATAGRAM : PORT_REQUEST;
}

bool
port_is_check(const struct port_use *use)
{
	return use->facts.role >= PORT_PROBE;
}

bool
port_checks_host_name(const struct port_use *use)
{
	return port_is_check(use) && listen_is_wildcard(&use->at);
}

bool
port_is_listener(const struct port_use *use)
{
	return use->facts.role == PORT_PUBLIC ||
	    use->facts.role == PORT_UPSTREAM;
}

static enum port_role
role_on_loopback(const struct port_use *use)
{
	return use->facts.guarded ? PORT_TARGET : use->facts.role;
}

bool
port_is_owned(const struct port_use *use)
{
	return port_is_listener(use) || role_on_loopback(use) == PORT_TARGET;
}

/* ---- two uses ---- */

/* A wildcard does not cover the address of a container or of another host. */
static bool
overlap(const struct port_use *a, const struct port_use *b)
{
	if (a->facts.remote || b->facts.remote)
		return memcmp(a->at.ip, b->at.ip, sizeof(a->at.ip)) == 0;
	return listen_overlaps(&a->at, &b->at);
}

static bool
has_loopback(const struct port_use *use)
{
	return use->facts.local || listen_is_loopback(&use->at) ||
	    listen_is_wildcard(&use->at);
}

static bool
overlap_on_loopback(const struct port_use *a, const struct port_use *b)
{
	return has_loopback(a) && has_loopback(b) &&
	    (a->facts.local || b->facts.local || overlap(a, b));
}

static bool
is_bound_by_proxyd(const struct port_use *use)
{
	return port_is_listener(use) && use->facts.proxyd &&
	    !use->facts.reserved;
}

bool
port_conflicts(const struct port_use *holder, const struct port_use *use)
{
	bool found;

	if (role_on_loopback(use) == PORT_REGISTERED)
		found = is_bound_by_proxyd(holder) && overlap(holder, use);
	else
		found = ((keeps_out[holder->facts.role] &
		    1u << use->facts.role) != 0 && overlap(holder, use)) ||
		    ((keeps_out[role_on_loopback(holder)] &
		    1u << role_on_loopback(use)) != 0 &&
		    overlap_on_loopback(holder, use));
	return found && strcmp(holder->facts.owner, use->facts.owner) != 0;
}

/*
 * Other programs' proxies do not conflict with each other.  Otherwise, two
 * listeners never share an address, and proxyd connects to no foreign upstream.
 */
static bool
may_share(const struct port_use *holder, const struct port_use *use)
{
	const bool proxyd = holder->facts.proxyd || use->facts.proxyd;

	if (!proxyd && !holder->facts.trusted &&
	    (OWNING & 1u << holder->facts.role) != 0 &&
	    (OWNING & 1u << use->facts.role) != 0)
		return true;
	if (proxyd && !holder->facts.reserved && port_is_listener(holder) &&
	    port_is_listener(use))
		return false;
	if (is_bound_by_proxyd(holder) && holder->facts.role == PORT_UPSTREAM &&
	    use->facts.role == PORT_TARGET && use->facts.proxyd)
		return false;
	return use->facts.trusted || holder->facts.since < use->facts.shared;
}

/* Returns the holder's role at the check's address, or PORT_ROLES for none. */
static enum port_role
role_at(const struct port_use *holder, const struct port_use *check)
{
	if (overlap_on_loopback(holder, check))
		return role_on_loopback(holder);
	return overlap(holder, check) ? holder->facts.role : PORT_ROLES;
}

/* Returns true if the service's own use lets it check the shared address. */
static bool
entitles(const struct port_use *own, const struct port_use *rival)
{
	if (own == NULL || is_bound_by_proxyd(rival))
		return false;
	return own->facts.trusted || rival->facts.since < own->facts.shared ||
	    (own->facts.since < rival->facts.since && !port_is_listener(rival));
}

const struct port_use *
port_find_winner(const struct port_use *const *holders, size_t n,
    const struct port_use *use)
{
	const struct port_use *own[PORT_ROLES + 1] = { NULL };

	for (size_t i = 0; i < n && port_is_check(use); i++)
		if (strcmp(holders[i]->facts.owner, use->facts.owner) == 0)
			own[role_at(holders[i], use)] = holders[i];
	for (size_t i = 0; i < n; i++)
		if (port_conflicts(holders[i], use) &&
		    !may_share(holders[i], use) &&
		    !entitles(own[PORT_TARGET], holders[i]) &&
		    !entitles(own[role_at(holders[i], use)], holders[i]))
			return holders[i];
	return NULL;
}

/* ---- all uses of a port ---- */

/* Trusted sidecars come first and checks last.  Otherwise the older wins. */
static int
rank_of(const struct port_use *use)
{
	if (port_is_check(use))
		return 2;
	return use->facts.trusted && port_is_owned(use) ? 0 : 1;
}

static int
compare_precedence(const void *a, const void *b)
{
	const struct port_use	*x = *(struct port_use *const *)a;
	const struct port_use	*y = *(struct port_use *const *)b;

	if (rank_of(x) != rank_of(y))
		return rank_of(x) - rank_of(y);
	return (x->facts.since > y->facts.since) -
	    (x->facts.since < y->facts.since);
}

struct holders {
	const struct port_use	**item;
	size_t			  n;
};

/* The closed uses of a port keep each other out, and also later sidecars. */
static const struct port_use *
find_closed_rival(const struct holders *closed, const struct port_use *use)
{
	if (use->facts.trusted || !port_is_owned(use))
		return NULL;
	for (size_t i = 0; i < closed->n; i++)
		if ((use->facts.closed ||
		    closed->item[i]->facts.since < use->facts.since) &&
		    port_find_winner(&closed->item[i], 1, use) != NULL)
			return closed->item[i];
	return NULL;
}

void
port_decide(struct port_use **uses, size_t n)
{
	const struct port_use	**room = xcalloc(3 * n + 1, sizeof(void *));
	struct holders		  owners = { room, 0 };
	struct holders		  registered = { room + n, 0 };
	struct holders		  closed = { room + 2 * n, 0 }, *own;
	struct port_use		 *use;

	qsort(uses, n, sizeof(struct port_use *), compare_precedence);
	for (size_t i = 0; i < n; i++)
		if (uses[i]->facts.closed && port_is_owned(uses[i]))
			closed.item[closed.n++] = uses[i];
	for (size_t i = 0; i < n; i++) {
		use = uses[i];
		use->winner = port_find_winner(owners.item, owners.n, use);
		/* A mere registration does not end a reservation. */
		if (use->winner == NULL && port_is_owned(use) &&
		    !use->facts.reserved)
			use->winner = port_find_winner(registered.item,
			    registered.n, use);
		if (use->winner == NULL)
			use->winner = find_closed_rival(&closed, use);
		own = port_is_owned(use) ? &owners : &registered;
		/* Equal instances of one service count only once. */
		if (use->winner == NULL && !port_is_check(use) &&
		    (own->n == 0 || !schema_equal(&mesh_port_schema,
		    &own->item[own->n - 1]->facts, &use->facts)))
			own->item[own->n++] = use;
	}
	free(room);
}
