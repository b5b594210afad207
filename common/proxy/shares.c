/*
 * The shares of connections; see shares.h.
 */
#include <bsd/sys/tree.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/budget.h"
#include "common/base/util.h"
#include "common/model/owner.h"
#include "common/proxy/shares.h"

/* A caller or a destination, while it has connections. */
struct party {
	RB_ENTRY(party)	 entry;
	char		*name;
	struct budget	*peers;		/* its connections, by their other end */
};
RB_HEAD(parties, party);

struct shares {
	struct budget	*budget;	/* by caller */
	struct budget	*called;	/* the same connections by destination */
	struct parties	 callers, destinations;
};

static int
compare_parties(const struct party *a, const struct party *b)
{
	return strcmp(a->name, b->name);
}

RB_GENERATE_INTERNAL(parties, party, entry, compare_parties,
    static __attribute__((unused)))

/* Returns NULL if the service has no connections.  Fills in its name. */
static struct party *
find_party(struct parties *all, const char *service, struct owner_name *name)
{
	(void)owner_of_service(name, service);
	return RB_FIND(parties, all, &(struct party){ .name = name->text });
}

static void
charge(struct parties *all, const char *service, const char *peer)
{
	struct owner_name	 name;
	struct party		*party = find_party(all, service, &name);

	if (party == NULL) {
		party = xcalloc(1, sizeof(*party));
		party->name = xstrdup(name.text);
		party->peers = owner_budget_new(0);
		RB_INSERT(parties, all, party);
	}
	budget_charge(party->peers, peer, 1);
}

static void
release(struct parties *all, const char *service, const char *peer)
{
	struct owner_name	 name;
	struct party		*party = find_party(all, service, &name);

	budget_release(party->peers, peer, 1);
	if (budget_used(party->peers) > 0)
		return;
	RB_REMOVE(parties, all, party);
	budget_free(party->peers);
	free(party->name);
	free(party);
}

/* A service's connections: those with its largest peer, and all others. */
struct usage {
	uint64_t largest, others;
	uint64_t with_peer;
};

static struct usage
usage_of(struct parties *all, const char *service, const char *peer)
{
	struct owner_name	 name;
	const struct party	*party = find_party(all, service, &name);
	struct usage		 usage = { 0 };

	if (party == NULL)
		return usage;
	(void)budget_largest(party->peers, &usage.largest);
	usage.others = budget_used(party->peers) - usage.largest;
	usage.with_peer = budget_used_by(party->peers, peer);
	return usage;
}

const char *
shares_admit(struct shares *s, const char *caller, const char *destination)
{
	const uint64_t	limit = budget_limit(s->budget);
	const uint64_t	left = limit - budget_used(s->budget);
	struct usage	usage = usage_of(&s->callers, caller, destination);

	/* It may go on until 29/32, or to a quarter of what was free. */
	if (!budget_admits(s->budget, caller, 1) &&
	    (usage.with_peer == usage.largest ||
	    (left <= limit - limit * 29 / 32 && usage.others >= left / 3)))
		return caller;
	usage = usage_of(&s->destinations, destination, caller);
	if (left <= limit / 16 && usage.others >= left)
		return destination;
	budget_charge(s->budget, caller, 1);
	budget_charge(s->called, destination, 1);
	charge(&s->callers, caller, destination);
	charge(&s->destinations, destination, caller);
	return NULL;
}

void
shares_release(struct shares *s, const char *caller, const char *destination)
{
	budget_release(s->budget, caller, 1);
	budget_release(s->called, destination, 1);
	release(&s->callers, caller, destination);
	release(&s->destinations, destination, caller);
}

const struct budget *
shares_budget(struct shares *s)
{
	const char	*destination = budget_largest(s->called, NULL);
	uint64_t	 by_one_caller;

	if (budget_largest(s->budget, &by_one_caller) == NULL)
		return s->budget;
	return usage_of(&s->destinations, destination, "").others >
	    by_one_caller ? s->called : s->budget;
}

struct shares *
shares_new(uint64_t limit)
{
	struct shares *s = xcalloc(1, sizeof(*s));

	s->budget = owner_budget_new(limit);
	s->called = owner_budget_new(limit);
	return s;
}

void
shares_free(struct shares *s)
{
	budget_free(s->budget);
	budget_free(s->called);
	free(s);
}
