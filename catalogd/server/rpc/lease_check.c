/*
 * The conditions of leases; see lease_check.h.
 *
 * Any caller can have a request denied.  All denials therefore share one
 * condition, whose presence does not reveal which leases exist.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/lease_check.h"
#include "catalogd/store/store_lease.h"
#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/model/lease.h"
#include "common/privsep/condition.h"

#define DENIALS_MAX	4	/* services; the evidence has room for these */
#define DENIAL_MS	300000
/* A registration is in the store by the last of this many polls. */
#define SCANS		3

struct denial {
	char		*service;	/* NULL: unused */
	char		*id, *error;
	uint64_t	 at_ms;
	bool		 exists;
};

struct lease_check {
	struct denial	denials[DENIALS_MAX];
	unsigned	scans;		/* for loopback addresses, still due */
};

static void
denial_clear(struct denial *d)
{
	free(d->service);
	free(d->id);
	free(d->error);
	memset(d, 0, sizeof(*d));
}

void
lease_check_init(struct server *srv)
{
	srv->lease_check = xcalloc(1, sizeof(*srv->lease_check));
}

void
lease_check_free(struct server *srv)
{
	for (size_t i = 0; i < DENIALS_MAX; i++)
		denial_clear(&srv->lease_check->denials[i]);
	free(srv->lease_check);
}

static struct denial *
find_denial(struct lease_check *all, const struct lease *l)
{
	for (struct denial *d = all->denials; d < all->denials + DENIALS_MAX;
	    d++)
		if (d->service != NULL &&
		    strcasecmp(d->service, str_or(l->name, "")) == 0)
			return d;
	return NULL;
}

static bool
is_about(const struct denial *d, const struct lease *l)
{
	return d != NULL && strcasecmp(str_or(d->id, ""),
	    str_or(l->id, "")) == 0;
}

/* Returns the oldest entry, preferring those for leases that do not exist. */
static struct denial *
least_needed(struct lease_check *all)
{
	struct denial *least = all->denials;

	for (struct denial *d = least + 1; d < all->denials + DENIALS_MAX; d++)
		if (d->exists != least->exists ? least->exists :
		    d->at_ms < least->at_ms)
			least = d;
	return least;
}

void
lease_check_denied(struct server *srv, const struct lease *l, bool exists,
    const char *error)
{
	struct denial *d = find_denial(srv->lease_check, l);

	if (lease_name_fault(l) != NULL)
		return;
	/* A lease that has expired for this reason keeps its place. */
	if (is_about(d, l))
		exists |= d->exists;
	if (d == NULL)
		d = least_needed(srv->lease_check);
	if (d->exists && !exists)
		return;
	str_set(&d->service, l->name);
	str_set(&d->id, l->id);
	str_set(&d->error, error);
	d->at_ms = ev_now(srv->ev);
	d->exists = exists;
}

void
lease_check_allowed(struct server *srv, const struct lease *l)
{
	struct denial *d = find_denial(srv->lease_check, l);

	if (is_about(d, l))
		denial_clear(d);
}

/* A process that has restarted with a valid token may use another ID. */
void
lease_check_registered(struct server *srv, const struct lease *l)
{
	struct denial *d = find_denial(srv->lease_check, l);

	if (d != NULL)
		denial_clear(d);
	if (addr_names_loopback(l->address))
		lease_check_all(srv);
}

void
lease_check_all(struct server *srv)
{
	srv->lease_check->scans = SCANS;
}

static void
report_denials(const struct server *srv)
{
	struct denial	*all = srv->lease_check->denials;
	struct wbuf	 text;

	wb_init(&text, 0);
	for (struct denial *d = all; d < all + DENIALS_MAX; d++) {
		if (ev_now(srv->ev) - d->at_ms >= DENIAL_MS ||
		    !server_established(srv))
			denial_clear(d);
		if (d->service != NULL)
			wb_printf(&text, "%sA request for %s/%s failed with: "
			    "%s.", text.len > 0 ? " " : "", d->service, d->id,
			    d->error);
	}
	if (text.len > 0)
		condition_set(CONDITION_LEASE_DENIED, "", "%.*s", (int)text.len,
		    (const char *)text.p);
	wb_free(&text);
}

static bool
check_address(const struct node *n, const struct health_check *c, void *arg)
{
	const struct server		*srv = arg;
	const struct node_service	*s;

	s = store_service(srv->store, n->node, c->service_id);
	if (s == NULL || !addr_names_loopback(s->address))
		return true;
	condition_set(CONDITION_LOOPBACK_ADDRESS, s->service,
	    "The lease %s has the address %s.", s->id, s->address);
	srv->lease_check->scans = SCANS;
	return true;
}

void
lease_check_report(const struct server *srv)
{
	report_denials(srv);
	if (srv->lease_check->scans == 0 || !server_established(srv) ||
	    addr_names_loopback(srv->agent.advertise_addr))
		return;
	srv->lease_check->scans--;
	store_each_lease(srv->store, check_address, (void *)srv);
}
