/*
 * From a container's settings and ports to service definitions; see declare.h.
 */
#include <arpa/inet.h>
#include <stdlib.h>
#include <strings.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/utf8.h"
#include "common/base/util.h"
#include "common/model/cidr.h"
#include "common/model/definition.h"
#include "dockd/declare.h"
#include "dockd/inspect.h"
#include "dockd/labels.h"

#define SERVICES_MAX	32		/* of one container */
#define DECLARED_MAX	(128u << 10)	/* bytes of those services */
#define OUTPUT_MAX	1024
#define INTERVAL_NS	(10 * NS_PER_S)

struct declaration {
	const struct json	*container;
	const char		*node_ip;
	struct container_list	*out;
	struct labels		 labels;
	struct inspect_ports	 ports;
	char			*fault;		/* the first one */
	char			*warning;	/* the first one */
	uint16_t		 port;		/* whose settings are read */
	bool			 not_tcp;	/* how that is published */
};

static void __attribute__((format(printf, 2, 3)))
fail(struct declaration *d, const char *fmt, ...)
{
	va_list	 ap;

	if (d->fault != NULL)
		return;
	va_start(ap, fmt);
	xvasprintf(&d->fault, fmt, ap);
	va_end(ap);
}

static void __attribute__((format(printf, 2, 3)))
add_warning(struct declaration *d, const char *fmt, ...)
{
	va_list	 ap;

	if (d->warning != NULL)
		return;
	va_start(ap, fmt);
	xvasprintf(&d->warning, fmt, ap);
	va_end(ap);
}

static void
reject(struct declaration *d, const struct label *l, const char *why)
{
	fail(d, "%s=%.200s: %s", l->name, l->value, why);
}

/* ---- values ---- */

static const struct label *
setting(const struct declaration *d, enum label_key key)
{
	return labels_find(&d->labels, d->port, key);
}

/* registrator takes any value for true. */
static bool
flag(struct declaration *d, enum label_key key)
{
	const struct label	*l = setting(d, key);

	if (l == NULL || strcasecmp(l->value, "false") == 0)
		return false;
	if (!l->registrator && strcasecmp(l->value, "true") != 0)
		reject(d, l, "use true or false");
	return true;
}

static int64_t
duration(struct declaration *d, enum label_key key, int64_t fallback_ns)
{
	const struct label	*l = setting(d, key);
	int64_t			 ns = fallback_ns;

	if (l != NULL && (dur_parse(l->value, &ns) == -1 || ns <= 0))
		reject(d, l, "use a duration such as 10s");
	return ns;
}

static void
read_tags(const struct declaration *d, struct strs *tags)
{
	const struct label	*l = setting(d, LABEL_TAGS);
	char			*copy, *rest, *tag;

	copy = rest = l != NULL ? xstrdup(l->value) : NULL;
	while ((tag = strsep(&rest, ",")) != NULL) {
		tag += strspn(tag, " ");
		if (*tag != '\0')
			strs_add(tags, tag);
	}
	free(copy);
}

static void
read_meta(const struct declaration *d, uint16_t port, struct strmap *meta)
{
	const struct label	*l;

	for (size_t i = 0; i < d->labels.n; i++) {
		l = &d->labels.item[i];
		if (l->key == LABEL_META && l->port == port)
			strmap_put(meta, l->meta_key, l->value);
	}
}

/* ---- checks ---- */

static struct check_def *
add_check(struct declaration *d, struct service_def *s, const char *kind)
{
	const struct label	*status = setting(d, LABEL_STATUS);
	struct check_def	*c = VEC_ADD(&s->checks);

	xasprintf(&c->id, "service:%s:%s", s->id, kind);
	if (status != NULL && !check_status_valid(status->value))
		reject(d, status, "use passing, warning or critical");
	str_set(&c->status, status != NULL ? status->value : NULL);
	return c;
}

static struct check_def *
add_probe(struct declaration *d, struct service_def *s, const char *kind)
{
	struct check_def	*c = add_check(d, s, kind);

	if (s->port == 0)
		fail(d, "its %s check needs a port; set disco.port", kind);
	c->interval = duration(d, LABEL_INTERVAL, INTERVAL_NS);
	c->timeout = duration(d, LABEL_TIMEOUT, 0);
	c->tls_skip_verify = flag(d, LABEL_SKIP_VERIFY);
	return c;
}

static bool
is_path(const char *s)
{
	for (const char *p = s; *p != '\0'; p++)
		if ((unsigned char)*p <= ' ')
			return false;
	return *s == '/';
}

/* A redirect would let the container aim the check at any other address. */
static void
add_http(struct declaration *d, struct service_def *s, enum label_key key,
    const char *target)
{
	const struct label	*path = setting(d, key);
	const struct label	*method = setting(d, LABEL_METHOD);
	const char		*scheme = key == LABEL_HTTPS ? "https" : "http";
	struct check_def	*c;

	if (path == NULL)
		return;
	if (!is_path(path->value))
		reject(d, path, "use a path such as /health");
	if (method != NULL && strcmp(method->value, "GET") != 0 &&
	    strcmp(method->value, "HEAD") != 0)
		reject(d, method, "use GET or HEAD");
	c = add_probe(d, s, scheme);
	xasprintf(&c->http, "%s://%s%s", scheme, target, path->value);
	str_set(&c->method, method != NULL ? method->value : NULL);
	c->disable_redirects = true;
}

static void
add_probes(struct declaration *d, struct service_def *s)
{
	struct sockaddr_storage	 address = { 0 };
	struct check_def	*c;
	char			 target[ADDR_TEXT_MAX];

	(void)addr_parse(str_or(s->address, d->node_ip), (uint16_t)s->port,
	    &address);
	(void)addr_text(&address, target, sizeof(target));
	add_http(d, s, LABEL_HTTP, target);
	add_http(d, s, LABEL_HTTPS, target);
	if (flag(d, LABEL_TCP))
		add_probe(d, s, "tcp")->tcp = xstrdup(target);
	if (flag(d, LABEL_GRPC)) {
		c = add_probe(d, s, "grpc");
		c->grpc = xstrdup(target);
		c->grpc_use_tls = flag(d, LABEL_GRPC_TLS);
	}
}

static void
add_checks(struct declaration *d, struct service_def *s)
{
	const struct label	*command = setting(d, LABEL_COMMAND);

	if (command != NULL)
		fail(d, "%s: a container cannot ask for a command to be run; "
		    "give it a HEALTHCHECK instead", command->name);
	/* The host's TCP port of that number belongs to another program. */
	if (!d->not_tcp)
		add_probes(d, s);
	else if (setting(d, LABEL_HTTP) != NULL ||
	    setting(d, LABEL_HTTPS) != NULL || flag(d, LABEL_TCP) ||
	    flag(d, LABEL_GRPC))
		add_warning(d, "%s has no network check, because port %u is "
		    "not published for TCP; use a HEALTHCHECK", s->name,
		    d->port);
	if (setting(d, LABEL_TTL) != NULL)
		add_check(d, s, "ttl")->ttl = duration(d, LABEL_TTL, 0);
}

/* ---- one service ---- */

static bool
publishes_any(const struct declaration *d)
{
	for (size_t i = 0; i < d->ports.n; i++)
		if (d->ports.item[i].host_port != 0)
			return true;
	return false;
}

static bool
is_loopback(const char *ip)
{
	uint8_t	 bytes[16];

	if (ip != NULL && inet_pton(AF_INET, ip, bytes) == 1)
		return ip_is_loopback(bytes, 4);
	return ip != NULL && inet_pton(AF_INET6, ip, bytes) == 1 &&
	    ip_is_loopback(bytes, sizeof(bytes));
}

/* Warns if the service has no port, or if a label has the host's port. */
static void
review_port(struct declaration *d, const struct service_def *s)
{
	const struct inspect_port	*p, *meant = NULL;

	if (d->port == 0) {
		add_warning(d, "%s has the port 0; publish a port or set "
		    "disco.port", s->name);
		return;
	}
	for (size_t i = 0; i < d->ports.n; i++) {
		p = &d->ports.item[i];
		if (p->number == d->port && p->host_port != 0)
			return;
		if (p->host_port == d->port)
			meant = p;
	}
	if (meant != NULL)
		add_warning(d, "%s has the container's address with the host's "
		    "port %u; use the container's port %u in the label",
		    s->name, d->port, meant->number);
}

/* An empty address stands for that of the node. */
static void
set_address(struct declaration *d, struct service_def *s)
{
	const struct label		*network = setting(d, LABEL_NETWORK);
	const struct inspect_port	*p;

	s->port = d->port;
	d->not_tcp = false;
	if (network == NULL && strcmp(inspect_text(d->container,
	    "HostConfig.NetworkMode"), "host") == 0)
		return;
	for (size_t i = 0; network == NULL && i < d->ports.n; i++) {
		p = &d->ports.item[i];
		if (p->number == d->port && p->host_port != 0) {
			str_set(&s->address, p->host_ip);
			s->port = p->host_port;
			d->not_tcp = p->not_tcp;
			if (is_loopback(p->host_ip) && !is_loopback(d->node_ip))
				add_warning(d, "%s has the address %s, which "
				    "other hosts cannot reach; publish port %u "
				    "on another address", s->name, p->host_ip,
				    d->port);
			return;
		}
	}
	str_set(&s->address, inspect_address(d->container,
	    network != NULL ? network->value : NULL));
	if (s->address == NULL && network != NULL)
		reject(d, network, "it has no address in this network");
	else if (s->address == NULL)
		fail(d, "it has no IP address; publish the service's port");
}

static void
on_fault(const struct def_fault *f, void *arg)
{
	if (f->refused)
		fail(arg, "%s", f->why);
}

static void
set_health(const struct declaration *d, struct container_service *s)
{
	const char	*output;

	str_set(&s->health, inspect_health(d->container, &output));
	if (s->health != NULL)
		s->output = xstrndup(output, utf8_good(output,
		    strnlen(output, OUTPUT_MAX)));
}

enum naming {
	NAMED_ONLY,	/* the container's main service */
	NAMED_PORT,	/* by a setting for its port, which is part of the ID */
	NAMED_SUFFIX	/* the port is part of the name, too */
};

static void
add_service(struct declaration *d, uint16_t port, const struct label *name,
    enum naming naming)
{
	const char			*container = inspect_name(d->container);
	struct container_service	*s;
	char				*suffix;

	d->port = port;
	if (d->fault != NULL || flag(d, LABEL_IGNORE))
		return;
	if (d->out->services.n == SERVICES_MAX)
		fail(d, "it declares more than %d services", SERVICES_MAX);
	if (!inspect_id_valid(container))
		fail(d, "its name is invalid");
	/* Agents look up that name to find their servers. */
	if (strcasecmp(name->value, "consul") == 0)
		reject(d, name, "this name is reserved for the servers");
	if (!inspect_id_valid(name->value))
		reject(d, name, "use letters, digits and hyphens");
	s = VEC_ADD(&d->out->services);
	s->container = xstrdup(container);
	xasprintf(&suffix, ":%u", port);
	xasprintf(&s->def.id, CONTAINER_ID_PREFIX "%s%s", container,
	    naming != NAMED_ONLY ? suffix : "");
	*suffix = '-';
	xasprintf(&s->def.name, "%s%s", name->value,
	    naming == NAMED_SUFFIX ? suffix : "");
	free(suffix);
	read_tags(d, &s->def.tags);
	read_meta(d, 0, &s->def.meta);
	read_meta(d, port, &s->def.meta);
	set_address(d, &s->def);
	review_port(d, &s->def);
	add_checks(d, &s->def);
	set_health(d, s);
	service_def_judge(&s->def, DEF_API, false, on_fault, d);
}

/* ---- the container ---- */

/* Podman reports no ports for a container on the host's network. */
static void
add_labelled_ports(struct declaration *d)
{
	struct inspect_port	 port = { 0 };
	size_t			 k;

	for (size_t i = 0; i < d->labels.n; i++) {
		port.number = d->labels.item[i].port;
		for (k = 0; k < d->ports.n; k++)
			if (d->ports.item[k].number == port.number)
				break;
		if (port.number != 0 && k == d->ports.n)
			*(struct inspect_port *)VEC_ADD(&d->ports) = port;
	}
}

/* Can the general name stand for this port? */
static bool
is_candidate(struct declaration *d, const struct inspect_port *p,
    bool published)
{
	d->port = p->number;
	return (p->host_port != 0) == published && !flag(d, LABEL_IGNORE) &&
	    labels_exact(&d->labels, p->number, LABEL_SERVICE) == NULL;
}

/* With several ports, registrator makes a service NAME-PORT of each. */
static void
add_by_ports(struct declaration *d, const struct label *name)
{
	bool	 published = publishes_any(d);
	size_t	 n = 0;

	if (d->ports.n == 0)
		add_labelled_ports(d);
	for (size_t i = 0; i < d->ports.n; i++)
		n += is_candidate(d, &d->ports.item[i], published);
	if (n > 1 && !name->registrator)
		fail(d, "it has %zu ports; choose one with disco.port", n);
	if (d->ports.n == 0)
		add_service(d, 0, name, NAMED_ONLY);
	for (size_t i = 0; i < d->ports.n; i++)
		if (is_candidate(d, &d->ports.item[i], published))
			add_service(d, d->ports.item[i].number, name,
			    n > 1 ? NAMED_SUFFIX : NAMED_ONLY);
}

static void
add_services(struct declaration *d)
{
	const struct label	*name, *port, *l;
	uint16_t		 number;

	for (size_t i = 0; i < d->labels.n; i++) {
		l = &d->labels.item[i];
		if (l->port != 0 &&
		    l == labels_exact(&d->labels, l->port, LABEL_SERVICE))
			add_service(d, l->port, l, NAMED_PORT);
	}
	if ((name = labels_exact(&d->labels, 0, LABEL_SERVICE)) == NULL)
		return;
	if ((port = labels_exact(&d->labels, 0, LABEL_PORT)) == NULL)
		add_by_ports(d, name);
	else if ((number = inspect_port_number(port->value, NULL)) == 0)
		reject(d, port, "use a number from 1 to 65535");
	else
		add_service(d, number, name, NAMED_ONLY);
}

/*
 * Each service repeats the general labels, and the services of all containers
 * must fit into one message.
 */
static void
limit_size(struct declaration *d)
{
	struct wbuf	 w;

	wb_init(&w, DECLARED_MAX);
	schema_encode(&container_list_schema, d->out, &w);
	if (w.err)
		fail(d, "its services are larger than %u KiB in total",
		    DECLARED_MAX >> 10);
	wb_free(&w);
}

char *
declare_services(const struct json *container, const char *node_ip,
    struct container_list *out, char **warning)
{
	struct declaration	 d = {
		.container = container, .node_ip = node_ip, .out = out
	};

	memset(out, 0, sizeof(*out));
	inspect_ports(container, &d.ports);
	if ((d.fault = labels_read(container, &d.labels)) == NULL)
		add_services(&d);
	limit_size(&d);
	if (d.fault != NULL) {
		schema_clear(&container_list_schema, out);
		str_set(&d.warning, NULL);
	}
	*warning = d.warning;
	labels_clear(&d.labels);
	free(d.ports.item);
	return d.fault;
}
