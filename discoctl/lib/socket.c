/*
 * The choice between the agent's Unix socket and its HTTP port: see socket.h.
 */
#include <string.h>
#include <unistd.h>

#include "common/base/util.h"
#include "discoctl/lib/socket.h"

/*
 * Requests that the agent authorizes itself.  It forwards the others, and on a
 * client the socket would replace the default token with the agent's token.
 */
static const char *const agent_paths[] = {
	"/v1/agent/",
	"/v1/disco/checks",
	"/v1/disco/conditions",
	"/v1/disco/dns/",
	"/v1/disco/raft/recover",
	"/v1/disco/refused",
	"/v1/disco/services",
	"/v1/disco/sidecars",
	"/v1/disco/status",
	"/v1/disco/untold",
	"/v1/internal/acl/authorize?scope=agent",
};

static bool
is_for_agent(const char *path)
{
	size_t	i;

	for (i = 0; i < NELEM(agent_paths); i++)
		if (strncmp(path, agent_paths[i], strlen(agent_paths[i])) == 0)
			return true;
	return false;
}

/* On failure, the response is empty. */
static void
query_caller(struct ctl *c, const char *addr, struct answer *response)
{
	c->target.addr = addr;
	(void)request(c, "GET", "/v1/disco/caller", NULL, NULL, response);
	c->target.addr = NULL;
}

/* The port may belong to Consul, to a second agent or to a tunnel. */
static bool
port_has_instance(struct ctl *c, const char *instance)
{
	struct answer	port;
	bool		same;

	query_caller(c, DEFAULT_ADDR, &port);
	same = strcmp(text_of(port.json, "Instance"), instance) == 0;
	answer_free(&port);
	return same;
}

static enum socket_use
find_use(struct ctl *c)
{
	struct answer	 sock;
	enum socket_use	 use = SOCKET_UNUSED;
	const char	*scope;

	if (access(DEFAULT_SOCKET, W_OK) == -1)
		return SOCKET_UNUSED;
	query_caller(c, "unix://" DEFAULT_SOCKET, &sock);
	scope = text_of(sock.json, "Administers");
	if (strcmp(scope, "cluster") == 0)
		use = SOCKET_FOR_ALL;
	else if (strcmp(scope, "agent") == 0)
		use = SOCKET_FOR_AGENT;
	if (use != SOCKET_UNUSED &&
	    !port_has_instance(c, text_of(sock.json, "Instance")))
		use = SOCKET_UNUSED;
	answer_free(&sock);
	return use;
}

const char *
socket_address(struct ctl *c, const char *path)
{
	if (c->socket_addr[0] != '\0')
		return c->socket_addr;
	if (c->target.token != NULL || c->target.token_file != NULL)
		return NULL;
	if (c->socket_use == SOCKET_UNKNOWN)
		c->socket_use = find_use(c);
	if (c->socket_use == SOCKET_FOR_ALL ||
	    (c->socket_use == SOCKET_FOR_AGENT && is_for_agent(path)))
		return "unix://" DEFAULT_SOCKET;
	return NULL;
}

bool
target_is_local(const struct target *t)
{
	const char	*addr = t->addr;

	return str_empty(addr) || strncmp(addr, "unix://", 7) == 0 ||
	    strstr(addr, "127.0.0.1") != NULL || strstr(addr, "[::1]") != NULL ||
	    strstr(addr, "localhost") != NULL;
}
