/*
 * Which connections come from servers.
 *
 *	a certificate for server.DATACENTER.DOMAIN	a server
 *	another one, and verify_server_hostname is set	none
 *	else						a server if one is
 *							known at its address
 *
 * Without verify_server_hostname nobody had to put that name into certificates,
 * so there the address still counts.  The same holds without verify_incoming,
 * because clients are then not asked for a certificate.
 */
#include "rpcd/serve_i.h"

static bool
certified_for(const struct client *c, const char *dc)
{
	const struct rpc_tls	*tls = c->serve->tls;
	void			*layer = stream_layer(c->stream);
	char			 name[RPC_TLS_NAME_MAX];

	return tls_layer_is_server(layer, rpc_tls_name(tls, dc, name)) &&
	    (tls->server_cas == NULL ||
	    tls_layer_has_anchor(layer, tls->server_cas));
}

static bool
certified(const struct client *c, bool own)
{
	const char	*dc;
	size_t		 i;

	if (certified_for(c, NULL))
		return true;
	for (i = 0; !own && c->serve->known != NULL &&
	    (dc = known_datacenter(c->serve->known, i)) != NULL; i++)
		if (certified_for(c, dc))
			return true;
	return false;
}

static bool
is_server(const struct client *c, bool own)
{
	const struct serve	*s = c->serve;

	if (c->anybody || c->stream == NULL)
		return false;
	if (c->certified) {
		if (certified(c, own))
			return true;
		if (tls_set_checks_names(s->tls->set))
			return false;
	}
	return s->known != NULL &&
	    known_at(s->known, &c->addr, own, ev_now(s->ev));
}

bool
client_is_server(const struct client *c)
{
	return is_server(c, false);
}

bool
client_is_own_server(const struct client *c)
{
	return is_server(c, true);
}

/* The address must match too, because some sites give clients that name. */
bool
client_would_loop(const struct client *c)
{
	const struct serve	*s = c->serve;

	return s->relay != NULL && s->known != NULL &&
	    known_at(s->known, &c->addr, true, ev_now(s->ev)) &&
	    client_is_own_server(c);
}
