/*
 * Connects the agent's API to the servers and the store, for shared instances.
 */
#include <string.h>

#include "catalogd/node/leader.h"
#include "catalogd/node/handlers.h"
#include "catalogd/server/core/dispatch.h"
#include "catalogd/server/store/store_shared.h"

/* Returns the name of another live server, preferably the leader, or NULL. */
static char *
other_server(struct catalogd *c)
{
	const char	*leader = server_leader_name(c->server);
	struct peer	*p;
	char		*name = NULL;

	RB_FOREACH(p, server_peers, &c->lan.server_peers)
		if (p->status == MEMBER_ALIVE &&
		    strcmp(p->name, c->conf.node_name) != 0 &&
		    (name == NULL || str_equal(p->name, leader)))
			name = p->name;
	return name;
}

/* A leaving server turns calls away, but a balancer still sends it requests. */
void *
catalogd_forward(const char *method, struct schema *schema, const void *body,
    uint64_t timeout_ms, call_fn *fn, void *fn_arg, void *arg)
{
	struct catalogd	*c = arg;
	struct msg_call	 head = {
		.method = (char *)(uintptr_t)method, .target = CALL_ANY_SERVER,
		.flags = CALL_LEAN
	};

	if (c->leaving && c->server != NULL &&
	    (head.server = other_server(c)) != NULL)
		head.target = CALL_SERVER;
	return route_call_for_user(c->route, &head, schema, body, timeout_ms, fn,
	    fn_arg);
}

/* leader_is_away() stays true for up to a second after an election. */
bool
catalogd_is_cut_off(void *arg)
{
	const struct catalogd	*c = arg;
	struct query_meta	 meta = { 0 };

	if (c->server == NULL || c->leaving || !leader_is_away(c))
		return false;
	server_freshness(c->server, &meta);
	return !meta.known_leader;
}

/* Returns a check that a heartbeat for the ID reaches, or NULL. */
static const struct shared_check *
find_check(const struct store *store, const char *id)
{
	const struct shared_check	*check = store_shared_check(store, id);

	return check != NULL ? check :
	    store_shared_next_namesake(store, id, NULL);
}

bool
catalogd_is_shared(const char *id, bool of_check, void *arg)
{
	const struct catalogd	*c = arg;
	const struct store	*store = server_store(c->server);

	return of_check ? find_check(store, id) != NULL :
	    store_shared_service(store, id) != NULL;
}

uint64_t
catalogd_shared_ttl_ms(const char *id, void *arg)
{
	const struct catalogd		*c = arg;
	const struct shared_check	*check;

	check = find_check(server_store(c->server), id);
	if (check == NULL || check->definition.ttl <= 0)
		return 0;
	return (uint64_t)(check->definition.ttl / NS_PER_MS);
}
