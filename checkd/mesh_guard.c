/*
 * The guard for the ports of other services; see mesh_guard.h.
 */
#include <netinet/in.h>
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

/* A file's check may be aimed at another service, so it overrules none. */
static void
add_foreign(struct ranks *ranks, const struct guarded *entry)
{
	const struct mesh_port *port = entry->port;

	if (port->use == MESH_PORT_LISTENER)
		ranks->listener = RANK_EXCLUSIVE;
	else if (port->use == MESH_PORT_OTHER_UPSTREAM)
		raise_to(&ranks->listener, rank_of(port));
	else if (port->use == MESH_PORT_APPLICATION ||
	    port->use == MESH_PORT_REGISTERED)
		raise_to(&ranks->application, rank_of(port));
	else if (port->use == MESH_PORT_REQUESTED &&
	    listen_is_loopback(&entry->at))
		raise_to(&ranks->application, RANK_PLAIN);
}

/*
 * Any token can aim a check at a listener, or register a port as a virtual
 * host, so these give no rank unless they are privileged.  A reservation only
 * keeps other services out.
 */
static void
add_own(struct ranks *ranks, const struct guarded *entry, bool sends)
{
	const struct mesh_port *port = entry->port;

	if (port->reserved || port->use == MESH_PORT_PUBLIC ||
	    (port->use == MESH_PORT_PROBED && sends))
		return;
	if (port->use == MESH_PORT_LISTENER ||
	    port->use == MESH_PORT_OTHER_UPSTREAM) {
		raise_to(&ranks->listener, rank_of(port));
		return;
	}
	if (port->privileged || port->use != MESH_PORT_REGISTERED ||
	    listen_is_loopback(&entry->at))
		raise_to(&ranks->application, rank_of(port));
	if (port->privileged && port->use != MESH_PORT_REGISTERED)
		raise_to(&ranks->listener, RANK_PRIVILEGED);
}

/* A registration does not close a network address, which any host can reach. */
static bool
covers(const struct guarded *entry, const struct listen_entry *to)
{
	if (entry->port->use == MESH_PORT_REGISTERED && !listen_is_loopback(to))
		return false;
	/* The kernel does not pass ::1 to a listener on 0.0.0.0. */
	return listen_overlaps(&entry->at, to) &&
	    (listen_scope(&entry->at) != LISTEN_ANY4 ||
	    memcmp(to->ip, &in6addr_loopback, sizeof(to->ip)) != 0);
}

/* The kernel sends a connection for a wildcard to the loopback address. */
static void
get_destination(const struct sockaddr_storage *address, struct listen_entry *to)
{
	char text[ADDR_TEXT_MAX];

	memset(to, 0, sizeof(*to));
	(void)listen_entry_parse(to, addr_text(address, text, sizeof(text)));
	if (listen_is_wildcard(to))
		(void)listen_entry_parse(to,
		    listen_scope(to) == LISTEN_ANY4 ? "127.0.0.1" : "::1");
	to->port = addr_port(address);
}

const char *
mesh_guard_refusal(const struct mesh_guard *guard, const struct msg_check *c,
    const struct sockaddr_storage *address)
{
	const struct guarded	*entry;
	const struct mesh_port	*port;
	struct listen_entry	 to;
	struct ranks		 own = { 0 }, foreign = { 0 };
	bool			 local, sends, udp;

	entry = listen_table_next(&guard->table, addr_port(address), NULL);
	if (entry == NULL)
		return NULL;
	local = listen_is_local(address);
	get_destination(address, &to);
	udp = c != NULL && c->kind == CHECK_UDP;
	sends = c != NULL && !str_empty(c->service_id) &&
	    (c->kind != CHECK_TCP || c->tls);
	for (; entry != NULL;
	    entry = listen_table_next(&guard->table, to.port, entry)) {
		port = entry->port;
		if (!covers(entry, &to) ||
		    (!local && listen_is_wildcard(&entry->at)))
			continue;
		/* It must not pass because another program has the port. */
		if (port->use == MESH_PORT_PUBLIC && c != NULL && !udp &&
		    same_name(c->service_id, port->id))
			return "connection refused: the sidecar is not "
			    "listening";
		if (c != NULL && same_name(c->owner, port->service))
			add_own(&own, entry, sends);
		else
			add_foreign(&foreign, entry);
	}
	if (!local)
		return NULL;
	if (!udp && foreign.listener > own.listener)
		return "the address is a mesh listener of another service";
	return sends && foreign.application > own.application ?
	    "the address is the application of another service" : NULL;
}
