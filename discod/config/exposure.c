/*
 * Which of the agent's listeners other hosts can use without credentials.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/util.h"
#include "common/pki/secure_phase.h"
#include "common/sockaddr/sockaddr.h"
#include "common/sockaddr/special.h"
#include "discod/config/config_int.h"

/* A key that was removed from the configuration lives on in the keyring. */
static bool
gossip_is_encrypted(const struct config *c)
{
	char	*path;
	bool	 found;

	if (!c->gossip.verify_incoming)
		return false;
	if (!str_empty(c->gossip.encrypt) || c->data_dir == NULL)
		return !str_empty(c->gossip.encrypt);
	xasprintf(&path, "%s/serf/local.keyring", c->data_dir);
	found = access(path, F_OK) == 0;
	free(path);
	return found;
}

static bool
is_api(const struct listen_addr *l)
{
	return l->kind == SOCK_HTTP_TCP || l->kind == SOCK_HTTPS_TCP ||
	    l->kind == SOCK_SIDECAR_TCP;
}

/* Returns what a listener lacks, or NULL if it is protected. */
static const char *
weakness(const struct config *c, const struct listen_addr *l)
{
	bool	denies = c->catalog.acl.enabled &&
		    !c->catalog.acl.default_allow;

	if (l->kind == SOCK_LAN_TCP || l->kind == SOCK_WAN_TCP)
		return gossip_is_encrypted(c) ? NULL :
		    "accepts gossip that is not encrypted";
	if (l->kind == SOCK_RPC_TCP)
		return c->rpc.tls.verify_incoming || c->rpc.private_only ?
		    NULL : "accepts RPC connections without a certificate";
	if (!is_api(l) || denies ||
	    (l->kind != SOCK_SIDECAR_TCP && c->http.allow_write_from.n > 0) ||
	    (l->kind == SOCK_HTTPS_TCP && c->http.tls.verify_incoming))
		return NULL;
	return "accepts API requests without ACLs that deny by default";
}

/* Returns a public address at which the listener is reached, or NULL. */
static const char *
public_address(const struct listen_addr *l, const struct iface_vec *ifs)
{
	bool	any6 = strcmp(l->ip, "::") == 0;
	size_t	i;

	if (!any6 && strcmp(l->ip, "0.0.0.0") != 0)
		return ip_is_public(l->ip) ? l->ip : NULL;
	for (i = 0; i < ifs->n; i++)
		if ((any6 || strchr(ifs->item[i].ip, ':') == NULL) &&
		    ip_is_public(ifs->item[i].ip))
			return ifs->item[i].ip;
	return NULL;
}

static bool
is_loopback(const char *ip)
{
	return strncmp(ip, "127.", 4) == 0 || strcmp(ip, "::1") == 0;
}

void
config_exposure(const struct config *c, const struct iface_vec *ifs,
    struct strs *public, struct strs *api)
{
	const struct listen_addr	*l;
	const char			*what, *ip;
	char				*line;

	for (l = c->listen.item; l < c->listen.item + c->listen.n; l++) {
		if (l->ip == NULL || (what = weakness(c, l)) == NULL)
			continue;
		ip = public_address(l, ifs);
		xasprintf(&line, "Port %u of %s %s", l->port, str_or(ip, l->ip),
		    what);
		if (ip != NULL)
			strs_add(public, line);
		else if (is_api(l) && !is_loopback(l->ip))
			strs_add(api, line);
		free(line);
	}
}

/* "discoctl secure" installs a key and ACLs before either protects anything. */
static bool
has_protection(const struct config *c)
{
	if (c->secured)
		return order_step(c->order) == STEP_CLOSED;
	return c->catalog.acl.enabled || gossip_is_encrypted(c);
}

void
config_keep_private(struct config *c)
{
	const struct values	*v = c->values;
	bool			 only;

	only = !v_set(v, KEY_BIND_ADDR) && !has_protection(c) &&
	    !ip_is_public(str_or(c->agent.advertise_addr, "")) &&
	    !ip_is_public(str_or(c->agent.advertise_addr_wan, ""));
	c->rpc.private_only = only;
	c->gossip.lan.private_only = only && !v_set(v, KEY_SERF_LAN);
	c->gossip.wan.private_only = only && !v_set(v, KEY_SERF_WAN);
}

bool
config_scripts_are_open(const struct config *c)
{
	const struct listen_addr	*l;

	if (!c->catalog.script_checks_http)
		return false;
	for (l = c->listen.item; l < c->listen.item + c->listen.n; l++)
		if ((l->kind == SOCK_HTTP_TCP || l->kind == SOCK_HTTPS_TCP) &&
		    weakness(c, l) != NULL)
			return true;
	return false;
}
