/*
 * The conditions of leases; see lease_check.h.
 *
 * Any caller can make a request fail.  All failures therefore share one
 * condition, whose presence does not reveal which leases exist.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/lease_check.h"
#include "catalogd/server/store/store_lease.h"
#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/model/lease.h"
#include "common/privsep/condition.h"
#include "common/types/names.h"

#define FAILURES_MAX	4	/* services; the evidence has room for these */
#define FAILURE_MS	300000
/* A registration is in the store by the last of this many polls. */
#define SCANS		3

struct failure {
	char		*service;	/* NULL: unused */
	char		*id;
	char		*error;		/* NULL: it has expired */
	uint64_t	 at_ms;
	bool		 exists;
};

struct lease_check {
	struct failure	failures[FAILURES_MAX];
	unsigned	scans;		/* for loopback addresses, still due */
};

static void
failure_clear(struct failure *f)
{
	free(f->service);
	free(f->id);
	free(f->error);
	memset(f, 0, sizeof(*f));
}

void
lease_check_init(struct server *srv)
{
	srv->lease_check = xcalloc(1, sizeof(*srv->lease_check));
}

void
lease_check_free(struct server *srv)
{
	for (size_t i = 0; i < FAILURES_MAX; i++)
		failure_clear(&srv->lease_check->failures[i]);
	free(srv->lease_check);
}

static struct failure *
find_failure(struct lease_check *all, const struct lease *l)
{
	for (struct failure *f = all->failures;
	    f < all->failures + FAILURES_MAX; f++)
		if (f->service != NULL &&
		    strcasecmp(f->service, str_or(l->name, "")) == 0)
			return f;
	return NULL;
}

static bool
is_about(const struct failure *f, const struct lease *l)
{
	return f != NULL && strcasecmp(str_or(f->id, ""),
	    str_or(l->id, "")) == 0;
}

/* Returns the oldest entry, preferring those for leases that do not exist. */
static struct failure *
least_needed(struct lease_check *all)
{
	struct failure *least = all->failures;

	for (struct failure *f = least + 1; f < all->failures + FAILURES_MAX;
	    f++)
		if (f->exists != least->exists ? least->exists :
		    f->at_ms < least->at_ms)
			least = f;
	return least;
}

void
lease_check_failed(struct server *srv, const struct lease *l, bool exists,
    const char *error)
{
	struct failure *f = find_failure(srv->lease_check, l);

	if (lease_name_fault(l) != NULL)
		return;
	/* A lease that has expired for this reason keeps its place. */
	if (is_about(f, l))
		exists |= f->exists;
	if (f == NULL)
		f = least_needed(srv->lease_check);
	if (f->exists && !exists)
		return;
	str_set(&f->service, l->name);
	str_set(&f->id, l->id);
	str_set(&f->error, error);
	f->at_ms = ev_now(srv->ev);
	f->exists = exists;
}

/* A request that has failed explains the expiry, so it is kept. */
void
lease_check_expired(struct server *srv, const struct health_check *c)
{
	const struct lease l = { .name = c->service_name, .id = c->service_id };

	if (!is_about(find_failure(srv->lease_check, &l), &l))
		lease_check_failed(srv, &l, true, NULL);
}

void
lease_check_succeeded(struct server *srv, const struct lease *l)
{
	struct failure *f = find_failure(srv->lease_check, l);

	if (is_about(f, l))
		failure_clear(f);
}

/* A process that has restarted with a correction may use another ID. */
void
lease_check_registered(struct server *srv, const struct lease *l)
{
	struct failure *f = find_failure(srv->lease_check, l);

	if (f != NULL)
		failure_clear(f);
	if (addr_names_loopback(l->address))
		lease_check_all(srv);
}

static bool
note_passing(const struct node *n, const struct health_check *c, void *arg)
{
	bool *passing = arg;

	(void)n;
	*passing &= str_equal(c->status, HEALTH_PASSING);
	return *passing;
}

/* An instance that has failed may return at another address. */
void
lease_check_replaced(const struct node_service *old,
    const struct node_service *s)
{
	bool passing = true;

	if (str_equal(old->address, s->address))
		return;
	store_each_instance_check(old, note_passing, &passing);
	if (passing)
		condition_set(CONDITION_INSTANCE_ID_REUSED, s->service,
		    "%.200s was passing at %.255s when it was registered with "
		    "the address %.255s.", s->id, old->address, s->address);
}

void
lease_check_all(struct server *srv)
{
	srv->lease_check->scans = SCANS;
}

static void
report_failures(const struct server *srv)
{
	struct failure	*all = srv->lease_check->failures;
	struct wbuf	 text;

	wb_init(&text, 0);
	for (struct failure *f = all; f < all + FAILURES_MAX; f++) {
		if (ev_now(srv->ev) - f->at_ms >= FAILURE_MS ||
		    !server_established(srv))
			failure_clear(f);
		if (f->error != NULL)
			wb_printf(&text, " A request for %s/%s failed with: "
			    "%s.", f->service, f->id, f->error);
		else if (f->service != NULL)
			wb_printf(&text, " %s/%s was not renewed within its "
			    "TTL.", f->service, f->id);
	}
	if (text.len > 0)
		condition_set(CONDITION_LEASE_FAILING, "", "%.*s",
		    (int)text.len - 1, (const char *)text.p + 1);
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
	report_failures(srv);
	if (srv->lease_check->scans == 0 || !server_established(srv) ||
	    addr_names_loopback(srv->agent.advertise_addr))
		return;
	srv->lease_check->scans--;
	store_each_lease(srv->store, check_address, (void *)srv);
}
