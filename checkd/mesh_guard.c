/*
 * The guard for the ports of the mesh; see mesh_guard.h.
 */
#include <stdlib.h>
#include <string.h>

#include "checkd/mesh_guard.h"
#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/proxy/listen_table.h"
#include "common/model/check_kind.h"

struct guarded {
	struct listen_entry	 at;
	const struct mesh_port	*port;
};

struct mesh_guard {
	struct mesh_ports	 list;
	struct guarded		*entries;	/* one for each port */
	struct listen_table	 table;
};

/* A check may connect unless another service has a claim of a higher rank. */
enum rank { RANK_NONE, RANK_PLAIN, RANK_PRIVILEGED, RANK_EXCLUSIVE };
struct ranks {
	enum rank	 listener, application;
};

struct mesh_guard *
mesh_guard_new(void)
{
	return xcalloc(1, sizeof(struct mesh_guard));
}

static void
clear(struct mesh_guard *guard)
{
	schema_clear(&mesh_ports_schema, &guard->list);
	free(guard->entries);
	memset(guard, 0, sizeof(*guard));
}

void
mesh_guard_free(struct mesh_guard *guard)
{
	if (guard != NULL)
		clear(guard);
	free(guard);
}

void
mesh_guard_set(struct mesh_guard *guard, struct mesh_ports *list)
{
	struct guarded *entry;

	clear(guard);
	guard->list = *list;
	memset(list, 0, sizeof(*list));
	guard->entries = xcalloc(guard->list.ports.n + 1, sizeof(*entry));
	for (size_t i = 0; i < guard->list.ports.n; i++) {
		entry = &guard->entries[i];
		entry->port = &guard->list.ports.item[i];
		if (listen_entry_parse(&entry->at, entry->port->address))
			listen_table_add(&guard->table, &entry->at);
	}
}

static bool
same_name(const char *a, const char *b)
{
	return !str_empty(a) && !str_empty(b) && strcmp(a, b) == 0;
}

static void
raise_to(enum rank *rank, enum rank least)
{
	if (*rank < least)
		*rank = least;
}

static enum rank
rank_of(const struct mesh_port *port)
{
	return port->privileged ? RANK_PRIVILEGED : RANK_PLAIN;
}

static void
add_foreign(struct ranks *ranks, const struct mesh_port *port)
{
	if (port->use == MESH_PORT_LISTENER)
		ranks->listener = RANK_EXCLUSIVE;
	else if (port->use == MESH_PORT_OTHER_UPSTREAM)
		raise_to(&ranks->listener, rank_of(port));
	else if (port->use == MESH_PORT_APPLICATION)
		raise_to(&ranks->application, rank_of(port));
}

/* Any token can aim a check at a listener, so a plain one gives no rank. */
static void
add_own(struct ranks *ranks, const struct mesh_port *port, bool requests)
{
	if (port->use == MESH_PORT_PUBLIC ||
	    (port->use == MESH_PORT_PROBED && requests))
		return;
	if (port->use == MESH_PORT_APPLICATION ||
	    port->use == MESH_PORT_REQUESTED)
		raise_to(&ranks->application, rank_of(port));
	if (port->privileged || port->use == MESH_PORT_LISTENER ||
	    port->use == MESH_PORT_OTHER_UPSTREAM)
		raise_to(&ranks->listener, rank_of(port));
}

/* "localhost" is listed as 127.0.0.1, and can resolve to ::1 as well. */
static bool
covers(const struct guarded *entry, const struct sockaddr_storage *to)
{
	struct listen_entry	 at;
	char			 text[ADDR_TEXT_MAX];

	if (listen_receives(&entry->at, to))
		return true;
	if (!listen_is_loopback(&entry->at) ||
	    !listen_entry_parse(&at, addr_text(to, text, sizeof(text))))
		return false;
	/* Of the loopback addresses, a wildcard reaches 127.0.0.1 or ::1. */
	if (listen_is_wildcard(&at)) {
		(void)listen_entry_parse(&at, "127.0.0.1");
		at.port = addr_port(to);
	}
	return listen_overlaps(&entry->at, &at);
}

const char *
mesh_guard_refusal(const struct mesh_guard *guard, const struct msg_check *c,
    const struct sockaddr_storage *to)
{
	const struct guarded	*entry = NULL;
	const struct mesh_port	*port;
	struct ranks		 own = { 0 }, foreign = { 0 };
	bool			 requests;

	requests = c != NULL && c->kind == CHECK_HTTP &&
	    !str_empty(c->service_id);
	while ((entry = listen_table_next(&guard->table, addr_port(to),
	    entry)) != NULL) {
		port = entry->port;
		if (!covers(entry, to))
			continue;
		/* It must not pass because another program has the port. */
		if (port->use == MESH_PORT_PUBLIC && c != NULL &&
		    same_name(c->service_id, port->id))
			return "connection refused: the sidecar is not "
			    "listening";
		if (c != NULL && same_name(c->owner, port->service))
			add_own(&own, port, requests);
		else
			add_foreign(&foreign, port);
	}
	/* A listener can name another host's address, although it has none. */
	if (foreign.listener > own.listener && listen_is_local(to))
		return "the address is a mesh listener of another service";
	return requests && foreign.application > own.application ?
	    "the address is the application of another service" : NULL;
}
