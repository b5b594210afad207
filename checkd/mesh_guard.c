/*
 * The guard for the listeners of the mesh; see mesh_guard.h.
 */
#include <stdlib.h>
#include <string.h>

#include "checkd/mesh_guard.h"
#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/proxy/listen_table.h"
#include "common/model/check_kind.h"

struct guarded {
	struct listen_entry		 at;
	const struct proxy_listener	*listener;
};

struct mesh_guard {
	struct proxy_listeners	 list;
	struct guarded		*entries;	/* one for each listener */
	struct listen_table	 table;
	bool			 unknown;
};

struct mesh_guard *
mesh_guard_new(void)
{
	return xcalloc(1, sizeof(struct mesh_guard));
}

void
mesh_guard_free(struct mesh_guard *guard)
{
	if (guard != NULL)
		mesh_guard_reset(guard, false);
	free(guard);
}

void
mesh_guard_reset(struct mesh_guard *guard, bool proxyd_runs)
{
	schema_clear(&proxy_listeners_schema, &guard->list);
	free(guard->entries);
	memset(guard, 0, sizeof(*guard));
	guard->unknown = proxyd_runs;
}

void
mesh_guard_set(struct mesh_guard *guard, struct proxy_listeners *list)
{
	struct guarded *entry;

	mesh_guard_reset(guard, false);
	guard->list = *list;
	memset(list, 0, sizeof(*list));
	guard->entries = xcalloc(guard->list.listeners.n + 1, sizeof(*entry));
	for (size_t i = 0; i < guard->list.listeners.n; i++) {
		entry = &guard->entries[i];
		entry->listener = &guard->list.listeners.item[i];
		if (listen_entry_parse(&entry->at, entry->listener->address))
			listen_table_add(&guard->table, &entry->at);
	}
}

bool
mesh_guard_waits(const struct mesh_guard *guard,
    const struct sockaddr_storage *to)
{
	return guard->unknown && listen_is_local(to);
}

static bool
same_name(const char *a, const char *b)
{
	return !str_empty(a) && !str_empty(b) && strcmp(a, b) == 0;
}

/* A sidecar's check must not pass because another program has its port. */
static const char *
refusal_for(const struct proxy_listener *listener, const struct msg_check *c)
{
	if (listener->application)
		return NULL;
	if (!listener->open)
		return c != NULL && same_name(c->service_id, listener->id) ?
		    "connection refused: the sidecar is not listening" : NULL;
	return c != NULL && same_name(c->owner, listener->service) ? NULL :
	    "the address is a mesh listener of another service";
}

/*
 * catalogd has authorized the loopback address that a service's HTTP check
 * names.  A redirect or a host name must not lead to another's application.
 */
static bool
is_detour(const struct mesh_guard *guard, const struct msg_check *c,
    const struct sockaddr_storage *to)
{
	const struct guarded	*entry = NULL;
	struct listen_target	 named;
	bool			 foreign = false;

	if (c == NULL || c->kind != CHECK_HTTP || str_empty(c->service_id))
		return false;
	while ((entry = listen_table_next(&guard->table, addr_port(to),
	    entry)) != NULL) {
		if (!entry->listener->application ||
		    !listen_is_loopback(&entry->at) ||
		    !listen_receives(&entry->at, to))
			continue;
		if (same_name(c->owner, entry->listener->service) ||
		    (listen_target_parse(&named, c->target) && named.loopback &&
		    listen_overlaps(&named.at, &entry->at)))
			return false;
		foreign = true;
	}
	return foreign;
}

const char *
mesh_guard_refusal(const struct mesh_guard *guard, const struct msg_check *c,
    const struct sockaddr_storage *to)
{
	const struct guarded	*entry = NULL;
	const char		*why;

	while ((entry = listen_table_next(&guard->table, addr_port(to),
	    entry)) != NULL)
		if ((why = refusal_for(entry->listener, c)) != NULL &&
		    listen_receives(&entry->at, to))
			return why;
	return is_detour(guard, c, to) ?
	    "the address is the application of another service" : NULL;
}
