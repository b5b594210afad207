/*
 * The guard for the ports of other services; see mesh_guard.h.
 */
#include <stdlib.h>
#include <string.h>

#include "checkd/mesh_guard.h"
#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/model/check_kind.h"
#include "common/ports/rules.h"

struct mesh_guard {
	struct mesh_ports	  list;
	struct port_use		 *uses;	/* These borrow from the list. */
	const struct port_use	**found;	/* scratch space for all uses */
	struct listen_table	  table;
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
	free(guard->uses);
	free(guard->found);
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
	struct port_use *use;

	clear(guard);
	guard->list = *list;
	memset(list, 0, sizeof(*list));
	guard->uses = xcalloc(guard->list.ports.n + 1, sizeof(*use));
	guard->found = xcalloc(guard->list.ports.n + 1, sizeof(void *));
	for (size_t i = 0; i < guard->list.ports.n; i++) {
		use = &guard->uses[i];
		use->facts = guard->list.ports.item[i];
		if (use->facts.role < PORT_ROLES && use->facts.owner != NULL &&
		    listen_entry_parse(&use->at, use->facts.address))
			listen_table_add(&guard->table, &use->at);
	}
}

/* A check may share only the address that it names, or a host name's port. */
static void
describe_check(const struct msg_check *c, struct port_use *use)
{
	struct listen_target named;

	use->facts.role = port_role_of_check(c);
	use->facts.trusted = c->trusted;
	if (c->owner != NULL)
		use->facts.owner = c->owner;
	if (c->shared != 0 && listen_target_parse(&named, c->target) &&
	    listen_overlaps(&named.at, &use->at))
		use->facts.shared = c->shared;
}

const char *
mesh_guard_refusal(const struct mesh_guard *guard, const struct msg_check *c,
    const struct sockaddr_storage *address)
{
	char			 nobody[] = "", text[ADDR_TEXT_MAX];
	struct port_use		 use = {
		.facts = { .owner = nobody, .role = PORT_PROBE }
	};
	const struct port_use	*holder = NULL;
	size_t			 n = 0;

	while ((holder = listen_table_next(&guard->table, addr_port(address),
	    holder)) != NULL) {
		/* It must not pass because another program has the port. */
		if (!str_empty(holder->facts.id) && c != NULL &&
		    c->kind != CHECK_UDP &&
		    str_equal(c->service_id, holder->facts.id) &&
		    listen_receives(&holder->at, address))
			return "connection refused: the sidecar is not "
			    "listening";
		guard->found[n++] = holder;
	}
	if (n == 0)
		return NULL;
	/* The kernel sends a connection for a wildcard to loopback. */
	(void)listen_entry_parse(&use.at,
	    addr_text(address, text, sizeof(text)));
	if (listen_is_wildcard(&use.at))
		(void)listen_entry_parse(&use.at, "127.0.0.1");
	use.at.port = addr_port(address);
	if (c != NULL)
		describe_check(c, &use);
	if ((holder = port_find_winner(guard->found, n, &use)) == NULL ||
	    !listen_is_local(address))
		return NULL;
	return port_is_listener(holder) ?
	    "the address is a mesh listener of another service" :
	    "the address is the application of another service";
}
