/*
 * The options of "discoctl connect proxy".  They either name a registered proxy
 * or describe one, in the form that a registration has.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/types/proxy.h"
#include "discoctl/proxy/cmd.h"
#include "discoctl/proxy/run.h"

#define PROXY_KIND	"connect-proxy"

struct proxy_options {
	const char	*proxy_id, *sidecar_for, *log_level, *unused;
	const char	*service, *service_addr, *listen, *register_id;
	struct strs	 upstreams;
	bool		 to_register, unused_flag;
};

/* Parses "[HOST]:PORT".  Returns false after printing an error. */
static bool
split_address(const char *option, const char *text, char **host, int64_t *port)
{
	struct sockaddr_storage	 parsed;
	char			 buf[ADDR_TEXT_MAX] = "", *full;
	int			 number = -1;

	xasprintf(&full, "%s%s", *text == ':' ? "0.0.0.0" : "", text);
	if (hostport_split(full, buf, sizeof(buf), &number) == -1)
		number = -1;
	free(full);
	if (number <= 0 || (strcmp(buf, "localhost") != 0 &&
	    addr_parse(buf, 0, &parsed) == -1)) {
		fprintf(stderr, "Invalid -%s \"%s\": use an IP address and a "
		    "port, such as 127.0.0.1:8080\n", option, text);
		return false;
	}
	str_set(host, *text == ':' ? NULL : buf);
	*port = number;
	return true;
}

static bool
cut_suffix(char *text, const char *suffix)
{
	size_t len = strlen(text), n = strlen(suffix);

	if (len <= n || strcmp(text + len - n, suffix) != 0)
		return false;
	text[len - n] = '\0';
	return true;
}

/* Encodes "NAME[.query]:[HOST:]PORT".  Returns false after printing an error. */
static bool
encode_upstream(const char *text, const char *datacenter, struct wbuf *w)
{
	struct proxy_upstream	 u = { 0 };
	const char		*address = text + strcspn(text, ":");
	bool			 ok;

	u.destination_name = xstrndup(text, (size_t)(address - text));
	u.datacenter = xstrdup(datacenter);
	if (cut_suffix(u.destination_name, ".query"))
		str_set(&u.destination_type, "prepared_query");
	else
		(void)cut_suffix(u.destination_name, ".service");
	if (*address == ':' && strchr(address + 1, ':') != NULL)
		address++;
	if (!(ok = *address != '\0' && *u.destination_name != '\0'))
		fprintf(stderr, "Invalid -upstream \"%s\": use NAME:PORT or "
		    "NAME:ADDRESS:PORT\n", text);
	ok = ok && split_address("upstream", address, &u.local_bind_address,
	    &u.local_bind_port);
	schema_encode(&proxy_upstream_schema, &u, w);
	schema_clear(&proxy_upstream_schema, &u);
	return ok;
}

static bool
describe_listener(const struct proxy_options *o, struct node_service *s)
{
	if (str_empty(o->listen) != str_empty(o->service_addr) ||
	    (o->to_register && str_empty(o->listen))) {
		fprintf(stderr, "-listen and -service-addr must be given "
		    "together, and -register needs both\n");
		return false;
	}
	if (str_empty(o->listen))
		return true;
	return split_address("listen", o->listen, &s->address, &s->port) &&
	    split_address("service-addr", o->service_addr,
	    &s->proxy.local_service_address, &s->proxy.local_service_port);
}

/* proxyd must leave the proxy alone, and the catalog needs no wildcard. */
static void
describe_config(struct node_service *s)
{
	const char	*bind = str_or(s->address, "0.0.0.0");
	struct wbuf	 w;

	wb_init(&w, 0);
	mp_map(&w, 2);
	mp_str(&w, "bind_address");
	mp_str(&w, bind);
	mp_str(&w, "external");
	mp_bool(&w, true);
	bytes_set(&s->proxy.config, w.p, w.len);
	wb_free(&w);
	if (strcmp(bind, "0.0.0.0") == 0 || strcmp(bind, "::") == 0)
		str_set(&s->address, NULL);
}

static bool
describe(const struct proxy_options *o, const char *datacenter,
    struct node_service *s)
{
	struct wbuf	 w;
	size_t		 i;
	bool		 ok = describe_listener(o, s);

	str_set(&s->kind, PROXY_KIND);
	xasprintf(&s->service, "%s-proxy", o->service);
	xasprintf(&s->id, "%s%s%s", s->service,
	    str_empty(o->register_id) ? "" : "-", str_or(o->register_id, ""));
	str_set(&s->proxy.destination_service_name, o->service);
	describe_config(s);
	wb_init(&w, 0);
	mp_array(&w, o->upstreams.n);
	for (i = 0; ok && i < o->upstreams.n; i++)
		ok = encode_upstream(o->upstreams.item[i], datacenter, &w);
	bytes_set(&s->proxy.upstreams, w.p, w.len);
	wb_free(&w);
	return ok;
}

/* Returns the name of the instance with that ID, or NULL. */
static const char *
service_name(const struct json *services, const char *id)
{
	const struct json *found = json_get(services, id);

	return found != NULL ? json_text(found, "Service") : NULL;
}

/* Any service can give its proxy the ID of another service's instance. */
static bool
is_sidecar_for(const struct json *item, const char *id, const char *name)
{
	const struct json *proxy = json_get(item, "Proxy");

	return strcmp(json_text(item, "Kind"), PROXY_KIND) == 0 &&
	    strcasecmp(json_text(proxy, "DestinationServiceID"), id) == 0 &&
	    (name == NULL ||
	    strcasecmp(json_text(proxy, "DestinationServiceName"), name) == 0);
}

bool
proxy_find_sidecar(struct ctl *c, const char *service_id, char **proxy_id)
{
	const struct json	*item;
	const char		*name;
	struct answer		 answer;
	size_t			 n = 0;

	if (request(c, "GET", "/v1/agent/services", NULL,
	    "looking up the sidecar", &answer) == -1)
		return false;
	name = service_name(answer.json, service_id);
	for (item = answer.json != NULL ? answer.json->child : NULL;
	    item != NULL; item = item->next) {
		if (!is_sidecar_for(item, service_id, name))
			continue;
		str_set(proxy_id, json_text(item, "ID"));
		n++;
	}
	answer_free(&answer);
	if (n != 1)
		fprintf(stderr, "%s sidecar proxy registered for %s%s\n",
		    n == 0 ? "No" : "More than one", service_id,
		    n == 0 ? "" : "; choose one with -proxy-id");
	return n == 1;
}

/* Returns only after printing an error. */
static void
start(struct ctl *c, const struct proxy_options *o, struct node_service *s)
{
	enum log_level level;

	if (log_level_parse(str_or(o->log_level, "info"), &level) == -1) {
		fprintf(stderr, "Invalid -log-level \"%s\"\n", o->log_level);
		return;
	}
	log_init("proxy");
	log_set_level(level);
	if (!token_given(&c->target))
		c->target.token = getenv("CONNECT_PROXY_TOKEN");
	if (!str_empty(o->service) + (!str_empty(o->proxy_id) ||
	    !str_empty(o->sidecar_for)) != 1)
		fprintf(stderr, "Specify either -sidecar-for, -proxy-id or "
		    "-service\n");
	else if (!str_empty(o->service)) {
		if (describe(o, c->target.datacenter, s))
			proxy_run(c, s, o->to_register ? PROXY_TO_REGISTER :
			    PROXY_FROM_OPTIONS, NULL);
	} else if (o->upstreams.n > 0 || !str_empty(o->listen) ||
	    o->to_register || !str_empty(c->target.datacenter))
		fprintf(stderr, "-upstream, -listen, -register and -datacenter "
		    "need -service\n");
	else {
		str_set(&s->id, o->proxy_id);
		if (!str_empty(s->id) ||
		    proxy_find_sidecar(c, o->sidecar_for, &s->id))
			proxy_run(c, s, PROXY_FROM_AGENT, NULL);
	}
}

int
cmd_connect_proxy(struct ctl *c, int argc, char **argv)
{
	struct proxy_options	 o = { 0 };
	const struct opt	 opts[] = {
		{ "sidecar-for", OPT_STR, &o.sidecar_for, "<id>",
		  "Serve the sidecar of the service with this ID.",
		  "CONNECT_SIDECAR_FOR" },
		{ "proxy-id", OPT_STR, &o.proxy_id, "<id>",
		  "Serve the registered proxy with this ID.",
		  "CONNECT_PROXY_ID" },
		{ "service", OPT_STR, &o.service, "<name>",
		  "Act as this service, with settings from the options.", NULL },
		{ "upstream", OPT_LIST, &o.upstreams, "<name:[address:]port>",
		  "Relay a local port to a service.", NULL },
		{ "listen", OPT_STR, &o.listen, "<address:port>",
		  "Accept other services on this address.", NULL },
		{ "service-addr", OPT_STR, &o.service_addr, "<address:port>",
		  "Relay them to the application at this address.", NULL },
		{ "register", OPT_FLAG, &o.to_register, NULL,
		  "Register the proxy with the agent while it runs.", NULL },
		{ "register-id", OPT_STR, &o.register_id, "<suffix>",
		  "Append this to the ID of that registration.", NULL },
		{ "log-level", OPT_STR, &o.log_level, "<level>",
		  "Log from this level on. The default is info.", NULL },
		{ "log-json", OPT_FLAG, &o.unused_flag, NULL,
		  "Accepted without effect.", NULL },
		{ "pprof-addr", OPT_STR, &o.unused, "<address>",
		  "Accepted without effect.", NULL },
		{ 0 }
	};
	struct node_service	 service = { 0 };
	int			 status;

	if (options_only(c, opts, argc, argv, &status)) {
		start(c, &o, &service);
		status = 1;
	}
	schema_clear(&node_service_schema, &service);
	strs_clear(&o.upstreams);
	return status;
}
