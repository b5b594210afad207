/*
 * The command "connect redirect-traffic".
 */
#include <stdlib.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/proxy/describe.h"
#include "discoctl/proxy/cmd.h"
#include "discoctl/proxy/redirect.h"
#include "discoctl/proxy/registration.h"

struct redirect_options {
	const char	*proxy_id, *proxy_uid, *dns_ip, *netns, *node;
	uint64_t	 dns_port, inbound_port, outbound_port;
};

static int64_t
port_of(const char *address)
{
	struct sockaddr_storage parsed;

	return addr_parse(str_or(address, ""), 0, &parsed) == 0 ?
	    addr_port(&parsed) : 0;
}

/* Takes the ports from a registration.  Returns NULL or a reason. */
static char *
read_ports(struct ctl *c, const char *id, struct redirect *r)
{
	struct node_service	 service = { 0 };
	struct sidecar		 settings;
	struct strs		 problems = { 0 };
	char			*why = registration_read(c, id, &service);

	if (why == NULL && !str_equal(service.kind, "connect-proxy"))
		xasprintf(&why, "the service %s is not a proxy", id);
	sidecar_describe(&service, "0.0.0.0", &settings, &problems);
	r->inbound_port = port_of(settings.listen);
	r->outbound_port = service.proxy.transparent_proxy.outbound_listener_port;
	for (size_t i = 0; i < settings.exposed.n; i++)
		xasprintf(VEC_ADD(&r->skip_inbound), "%d",
		    (int)port_of(settings.exposed.item[i].listen));
	if (settings.metrics != NULL &&
	    port_of(settings.metrics) != r->inbound_port &&
	    port_of(settings.metrics) != port_of(settings.target))
		xasprintf(VEC_ADD(&r->skip_inbound), "%d",
		    (int)port_of(settings.metrics));
	strs_clear(&problems);
	schema_clear(&sidecar_schema, &settings);
	schema_clear(&node_service_schema, &service);
	return why;
}

/* Returns NULL, or a reason that the caller frees. */
static char *
redirect(struct ctl *c, const struct redirect_options *o, struct redirect *r)
{
	const bool	 has_id = !str_empty(o->proxy_id);
	char		*why = NULL;

	if (str_empty(o->proxy_uid))
		return xstrdup("-proxy-uid is required");
	if (!has_id && o->inbound_port == 0)
		return xstrdup("either -proxy-id or -proxy-inbound-port is "
		    "required");
	if (has_id && (o->inbound_port != 0 || (o->outbound_port != 0 &&
	    o->outbound_port != SIDECAR_OUTBOUND_PORT)))
		return xstrdup("-proxy-id takes the ports from the registration, "
		    "so leave out -proxy-inbound-port and -proxy-outbound-port");
	str_set(&r->proxy_uid, o->proxy_uid);
	str_set(&r->dns_ip, o->dns_ip);
	r->dns_port = (int64_t)o->dns_port;
	r->inbound_port = (int64_t)o->inbound_port;
	r->outbound_port = (int64_t)o->outbound_port;
	if (has_id)
		why = read_ports(c, o->proxy_id, r);
	return why != NULL ? why : redirect_apply(r, o->netns, false);
}

int
cmd_connect_redirect(struct ctl *c, int argc, char **argv)
{
	struct redirect_options	 o = { 0 };
	struct redirect		 r = { 0 };
	const struct opt	 opts[] = {
		{ "proxy-uid", OPT_STR, &o.proxy_uid, "<user>",
		  "The proxy runs as this user, whose traffic is not "
		  "redirected. Required.", NULL },
		{ "proxy-id", OPT_STR, &o.proxy_id, "<id>",
		  "Take the ports from the registered proxy with this ID.",
		  NULL },
		{ "proxy-inbound-port", OPT_UINT, &o.inbound_port, "<port>",
		  "Send inbound connections to this port.", NULL },
		{ "proxy-outbound-port", OPT_UINT, &o.outbound_port, "<port>",
		  "Send outbound connections to this port. The default is "
		  "15001.", NULL },
		{ "exclude-inbound-port", OPT_LIST, &r.skip_inbound, "<port>",
		  "Leave inbound connections to this port alone.", NULL },
		{ "exclude-outbound-port", OPT_LIST, &r.skip_outbound, "<port>",
		  "Leave outbound connections to this port alone.", NULL },
		{ "exclude-outbound-cidr", OPT_LIST, &r.skip_networks,
		  "<network>", "Leave outbound connections to this network "
		  "alone.", NULL },
		{ "exclude-uid", OPT_LIST, &r.skip_uids, "<user>",
		  "Leave this user's outbound connections alone.", NULL },
		{ "consul-dns-ip", OPT_STR, &o.dns_ip, "<address>",
		  "Send DNS queries to this address.", NULL },
		{ "consul-dns-port", OPT_UINT, &o.dns_port, "<port>",
		  "Send only the queries for that address to this port.", NULL },
		{ "netns", OPT_STR, &o.netns, "<path>",
		  "Change this network namespace instead of the current one.",
		  NULL },
		{ "node-name", OPT_STR, &o.node, "<name>",
		  "Accepted without effect.", NULL },
		{ 0 }
	};
	char			*why;
	int			 status;

	if (options_only(c, opts, argc, argv, &status)) {
		why = redirect(c, &o, &r);
		if (why == NULL)
			puts("    Successfully applied traffic redirection rules");
		else
			fprintf(stderr, "Cannot redirect the traffic: %s\n", why);
		status = why != NULL;
		free(why);
	}
	schema_clear(&redirect_schema, &r);
	return status;
}
