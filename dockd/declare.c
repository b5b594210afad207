/*
 * From a container's settings and ports to service definitions; see declare.h.
 */
#include <ctype.h>
#include <stdlib.h>
#include <strings.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/utf8.h"
#include "common/base/util.h"
#include "common/model/definition.h"
#include "common/model/service_ports.h"
#include "dockd/declare.h"
#include "dockd/inspect.h"
#include "dockd/labels.h"

#define SERVICES_MAX	1024		/* of one container */
#define DECLARED_MAX	(128u << 10)	/* bytes of those services */
#define OUTPUT_MAX	1024
#define NOTES_MAX	16
#define ONE_OFF_LABEL	"com.docker.compose.oneoff"
#define INTERVAL_NS	(10 * NS_PER_S)

struct declaration {
	const struct inspection		*in;
	const struct address_node	*node;
	struct container_list		*out;
	struct labels			 labels;
	struct inspect_ports		 ports;
	struct strs			 notes;
	char				*fault;		/* the first one */
	char				*warning;	/* the first one */
	uint16_t			 port;	/* whose settings are read */
	bool				 publishes;	/* any port */
	bool				 one_off;	/* of "compose run" */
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

static void __attribute__((format(printf, 2, 3)))
add_note(struct declaration *d, const char *fmt, ...)
{
	va_list	 ap;
	char	*note;

	va_start(ap, fmt);
	xvasprintf(&note, fmt, ap);
	va_end(ap);
	if (d->notes.n < NOTES_MAX && !strs_has(&d->notes, note))
		strs_add(&d->notes, note);
	free(note);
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

/* registrator takes any value for true, even "false". */
static bool
flag(struct declaration *d, enum label_key key)
{
	const struct label	*l = setting(d, key);

	if (l == NULL)
		return false;
	if (strcasecmp(l->value, "false") == 0) {
		if (l->registrator)
			add_note(d, "unlike with registrator, %.200s=false "
			    "means false", l->name);
		return false;
	}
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

/* A backslash before a comma makes the comma part of the tag. */
static void
read_tags(const struct declaration *d, struct strs *tags)
{
	const struct label	*l = setting(d, LABEL_TAGS);
	const char		*p = l != NULL ? l->value : "";
	char			*tag = xstrdup(p);
	size_t			 n;

	while (*(p += strspn(p, ", ")) != '\0') {
		for (n = 0; *p != '\0' && *p != ','; p++) {
			p += p[0] == '\\' && p[1] == ',';
			tag[n++] = *p;
		}
		tag[n] = '\0';
		strs_add(tags, tag);
	}
	free(tag);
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

/* Adds one of registrator's settings as metadata, unless the key is taken. */
static void
add_attribute(struct declaration *d, const struct label *l, struct strmap *meta)
{
	char	*key = xstrdup(l->meta_key), why[8];

	for (char *p = key; *p != '\0'; p++)
		*p = (char)tolower((unsigned char)*p);
	if (strmap_get(meta, key) == NULL) {
		strmap_put(meta, key, l->value);
		if (meta_fault(meta, false, why, sizeof(why))) {
			meta->n--;
			free(meta->item[meta->n].key);
			free(meta->item[meta->n].val);
			add_note(d, "%.200s is not valid as metadata", l->name);
		}
	}
	free(key);
}

/*
 * registrator makes metadata of all but the ID, name and tags.  Unknown
 * variables and commands can hold secrets, so they are left out.
 */
static void
read_attributes(struct declaration *d, uint16_t port, struct strmap *meta)
{
	const struct label	*l;

	for (size_t i = 0; i < d->labels.n; i++) {
		l = &d->labels.item[i];
		if (!l->registrator || l->port != port ||
		    l->key == LABEL_SERVICE || l->key == LABEL_TAGS ||
		    l->key == LABEL_COMMAND)
			continue;
		if (l->key == LABEL_UNSUPPORTED)
			add_note(d, "unlike with registrator, %.200s has no "
			    "effect", l->name);
		else if (l->key == LABEL_OTHER && l->variable)
			add_note(d, "unlike with registrator, the variable "
			    "%.200s is not metadata; use a label", l->name);
		else
			add_attribute(d, l, meta);
	}
}

/* ---- checks ---- */

/* Returns the setting that asks for a check, or NULL. */
static const struct label *
wanted_check(struct declaration *d, enum label_key key)
{
	if ((key == LABEL_TCP || key == LABEL_GRPC) && !flag(d, key))
		return NULL;
	return setting(d, key);
}

/* With registrator, an HTTP check takes the place of a command. */
static bool
replaces_command(struct declaration *d, enum label_key key)
{
	const struct label	*l = setting(d, key);

	return l != NULL && l->registrator;
}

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
	const struct label	*path = wanted_check(d, key);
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
	if (path->registrator)
		add_note(d, "unlike with registrator, %.200s follows no "
		    "redirect", path->name);
}

static const char *
target_text(const struct address *a, char text[ADDR_TEXT_MAX])
{
	struct sockaddr_storage	 address = { 0 };

	(void)addr_parse(a->ip, a->port, &address);
	return addr_text(&address, text, ADDR_TEXT_MAX);
}

static void
add_probes(struct declaration *d, struct service_def *s,
    const struct address *a)
{
	struct address		 direct;
	struct check_def	*c;
	char			 text[ADDR_TEXT_MAX];

	add_http(d, s, LABEL_HTTP, target_text(a, text));
	add_http(d, s, LABEL_HTTPS, text);
	if (wanted_check(d, LABEL_TCP) != NULL) {
		direct = address_behind_proxy(d->in, a, d->port);
		add_probe(d, s, "tcp")->tcp = xstrdup(target_text(&direct,
		    text));
	}
	if (wanted_check(d, LABEL_GRPC) != NULL) {
		c = add_probe(d, s, "grpc");
		c->grpc = xstrdup(target_text(a, text));
		c->grpc_use_tls = flag(d, LABEL_GRPC_TLS);
	}
}

/* tcp is the address of the port for TCP, or NULL. */
static void
add_checks(struct declaration *d, struct service_def *s,
    const struct address *tcp)
{
	const struct label	*command = wanted_check(d, LABEL_COMMAND);

	if (command != NULL && !replaces_command(d, LABEL_HTTP) &&
	    !replaces_command(d, LABEL_HTTPS))
		fail(d, "%s: a container cannot ask for a command to be run; "
		    "give it a HEALTHCHECK instead", command->name);
	if (tcp != NULL)
		add_probes(d, s, tcp);
	else if (wanted_check(d, LABEL_HTTP) != NULL ||
	    wanted_check(d, LABEL_HTTPS) != NULL ||
	    wanted_check(d, LABEL_TCP) != NULL ||
	    wanted_check(d, LABEL_GRPC) != NULL)
		add_warning(d, "%s has no network check, because port %u is "
		    "not published for TCP; use a HEALTHCHECK", s->name,
		    d->port);
	if (wanted_check(d, LABEL_TTL) != NULL)
		add_check(d, s, "ttl")->ttl = duration(d, LABEL_TTL, 0);
}

/* ---- the address ---- */

/* Of several protocols with one port number, TCP counts. */
static enum inspect_protocol
first_protocol(unsigned set)
{
	if (set == 0 || (set & INSPECT_TCP) != 0)
		return INSPECT_TCP;
	return (set & INSPECT_UDP) != 0 ? INSPECT_UDP : INSPECT_SCTP;
}

/* Returns the set of protocols for which a port is published. */
static unsigned
published_for(const struct declaration *d, uint16_t port)
{
	unsigned	 set = 0;

	for (unsigned p = INSPECT_TCP; p <= INSPECT_SCTP; p *= 2)
		if (inspect_host_port(inspect_bindings(d->in->owner, port,
		    (enum inspect_protocol)p)) != 0)
			set |= p;
	return set;
}

static struct address
find_address(const struct declaration *d, enum inspect_protocol protocol)
{
	const struct label	*network = setting(d, LABEL_NETWORK);

	return network != NULL ?
	    address_own(d->in, d->node, d->port, network->value) :
	    address_best(d->in, d->node, d->port, protocol);
}

static void
reject_address(struct declaration *d, const struct address *a)
{
	const struct label	*network = setting(d, LABEL_NETWORK);

	if (a->rank == ADDRESS_INGRESS)
		fail(d, "no caller can reach its address in Swarm's ingress "
		    "network; publish the port with mode=host");
	else if (network != NULL)
		reject(d, network, "it has no address in this network");
	else if (d->in->owner == NULL)
		fail(d, "the container whose network it shares has stopped "
		    "since it started; restart it");
	else
		fail(d, "it has no IP address that callers can reach; connect "
		    "it to a network, or publish the service's port");
}

/* Warns if the service has no port, or if a label has the host's port. */
static void
review_port(struct declaration *d, const struct service_def *s)
{
	const struct inspect_port	*p;
	const struct json		*binding;

	if (d->port == 0)
		add_warning(d, "%s has the port 0; publish a port or set "
		    "disco.port", s->name);
	if (d->port == 0 || published_for(d, d->port) != 0)
		return;
	for (size_t i = 0; i < d->ports.n; i++) {
		p = &d->ports.item[i];
		binding = inspect_bindings(d->in->owner, p->number,
		    first_protocol(p->published));
		if (inspect_host_port(binding) == d->port)
			add_warning(d, "%s has the container's address with "
			    "the host's port %u; use the container's port %u "
			    "in the label", s->name, d->port, p->number);
	}
}

static void
review_address(struct declaration *d, const struct service_def *s,
    const struct address *a)
{
	if (setting(d, LABEL_NETWORK) != NULL)
		return;
	if (a->rank == ADDRESS_LOOPBACK)
		add_warning(d, "%s has the address %s, which other hosts "
		    "cannot reach; publish port %u on another address", s->name,
		    a->ip, d->port);
	else if (a->rank == ADDRESS_INTERNAL)
		add_warning(d, "%s has the address %s in an internal network, "
		    "which other hosts cannot reach; set disco.network if that "
		    "is intended", s->name, a->ip);
	else if (a->rank >= ADDRESS_BRIDGE && published_for(d, d->port) != 0)
		add_warning(d, "%s has the container's address, because port "
		    "%u is not published for the IP version of the node",
		    s->name, d->port);
}

static void
tag_address(struct service_def *s, const char *scope, const char *ip)
{
	struct service_address_pair	*p = VEC_ADD(&s->tagged_addresses);

	xasprintf(&p->key, "%s_ipv%c", scope,
	    strchr(ip, ':') != NULL ? '6' : '4');
	p->val.address = xstrdup(ip);
	p->val.port = s->port;
}

/* Sets the address and the checks.  An empty address is that of the node. */
static void
set_endpoint(struct declaration *d, struct service_def *s,
    enum inspect_protocol protocol)
{
	struct address	 a = find_address(d, protocol);
	struct address	 tcp = find_address(d, INSPECT_TCP);

	if (a.rank >= ADDRESS_INGRESS) {
		reject_address(d, &a);
		return;
	}
	s->port = a.port;
	str_set(&s->address, a.is_node ? NULL : a.ip);
	if (!a.is_node && a.other_ip != NULL) {
		tag_address(s, "lan", a.other_ip);
		tag_address(s, "wan", a.other_ip);
	}
	review_address(d, s, &a);
	review_port(d, s);
	/* The host's TCP port of that number can belong to another program. */
	if (!a.published)
		add_checks(d, s, &a);
	else
		add_checks(d, s, tcp.published ? &tcp : NULL);
}

/* ---- one service ---- */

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

	str_set(&s->health, inspect_health(d->in->container, &output));
	if (s->health != NULL)
		s->output = xstrndup(output, utf8_good(output,
		    strnlen(output, OUTPUT_MAX)));
}

enum naming {
	NAMED_ONLY,	/* the container's main service */
	NAMED_PORT,	/* by a setting for its port, which is part of the ID */
	NAMED_SUFFIX	/* the port is part of the name, too */
};

/* A further protocol of a port is part of the ID. */
static void
set_names(struct container_service *s, const char *name, uint16_t port,
    enum naming naming, const char *protocol)
{
	if (protocol != NULL)
		xasprintf(&s->def.id, CONTAINER_ID_PREFIX "%s:%u:%s",
		    s->container, port, protocol);
	else if (naming != NAMED_ONLY)
		xasprintf(&s->def.id, CONTAINER_ID_PREFIX "%s:%u", s->container,
		    port);
	else
		xasprintf(&s->def.id, CONTAINER_ID_PREFIX "%s", s->container);
	if (naming == NAMED_SUFFIX)
		xasprintf(&s->def.name, "%s-%u", name, port);
	else
		s->def.name = xstrdup(name);
}

static void
add_service(struct declaration *d, const struct label *name, enum naming naming,
    enum inspect_protocol protocol, bool further)
{
	struct container_service	*s = VEC_ADD(&d->out->services);

	if (d->out->services.n > SERVICES_MAX)
		fail(d, "it declares more than %d services", SERVICES_MAX);
	s->container = xstrdup(inspect_name(d->in->container));
	if (!inspect_id_valid(s->container))
		fail(d, "its name is invalid");
	/* Agents look up that name to find their servers. */
	if (strcasecmp(name->value, "consul") == 0)
		reject(d, name, "this name is reserved for the servers");
	if (!inspect_id_valid(name->value))
		reject(d, name, "use letters, digits and hyphens");
	set_names(s, name->value, d->port, naming,
	    further ? inspect_protocol_name(protocol) : NULL);
	read_tags(d, &s->def.tags);
	if (name->registrator && protocol == INSPECT_UDP &&
	    !strs_has(&s->def.tags, "udp"))
		strs_add(&s->def.tags, "udp");
	read_meta(d, 0, &s->def.meta);
	read_meta(d, d->port, &s->def.meta);
	if (name->registrator) {
		read_attributes(d, d->port, &s->def.meta);
		read_attributes(d, 0, &s->def.meta);
	}
	set_endpoint(d, &s->def, protocol);
	set_health(d, s);
	service_def_judge(&s->def, DEF_API, false, on_fault, d);
}

/* Returns the protocols that a port is published for, or else exposed for. */
static unsigned
protocols_of(const struct declaration *d, uint16_t port)
{
	unsigned	 set = published_for(d, port);

	for (size_t i = 0; i < d->ports.n && set == 0; i++)
		if (d->ports.item[i].number == port)
			set = d->ports.item[i].exposed;
	return set;
}

/* With `each`, registrator's names get a service for each protocol. */
static void
add_port(struct declaration *d, uint16_t port, const struct label *name,
    enum naming naming, bool each)
{
	unsigned		 set = protocols_of(d, port);
	enum inspect_protocol	 first = first_protocol(set);

	d->port = port;
	if (d->fault != NULL || flag(d, LABEL_IGNORE))
		return;
	/* Such a container serves only if it was run with --service-ports. */
	if (d->one_off && published_for(d, port) == 0) {
		add_note(d, "it is a one-off container of Compose, so only its "
		    "published ports are registered");
		return;
	}
	add_service(d, name, naming, first, false);
	for (unsigned p = first * 2; p <= INSPECT_SCTP; p *= 2)
		if (each && name->registrator && (set & p) != 0)
			add_service(d, name, naming, (enum inspect_protocol)p,
			    true);
}

/* ---- the container ---- */

static bool
publishes_any(const struct declaration *d)
{
	for (size_t i = 0; i < d->ports.n; i++)
		if (d->ports.item[i].published != 0)
			return true;
	return false;
}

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
is_candidate(struct declaration *d, const struct inspect_port *p)
{
	d->port = p->number;
	return (p->published != 0) == d->publishes && !flag(d, LABEL_IGNORE) &&
	    labels_exact(&d->labels, p->number, LABEL_SERVICE) == NULL;
}

/* Counts as registrator does: each protocol, and ignored and named ports. */
static bool
has_several_ports(const struct declaration *d)
{
	const struct inspect_port	*p;
	int				 n = 0;

	for (size_t i = 0; i < d->ports.n; i++) {
		p = &d->ports.item[i];
		n += __builtin_popcount(d->publishes ? p->published :
		    p->exposed);
	}
	return n > 1;
}

/*
 * With several ports, registrator makes a service NAME-PORT of each.  If only
 * one of them is left for the general name, it also has the plain name.
 */
static void
add_by_ports(struct declaration *d, const struct label *name)
{
	bool		 several = name->registrator && has_several_ports(d);
	uint16_t	 port;
	size_t		 n = 0;

	if (d->ports.n == 0)
		add_labelled_ports(d);
	if (d->ports.n == 0) {
		inspect_ports(d->in->owner, d->in->owner, &d->ports);
		d->publishes = publishes_any(d);
	}
	for (size_t i = 0; i < d->ports.n; i++)
		n += is_candidate(d, &d->ports.item[i]);
	if (n > 1 && !name->registrator)
		fail(d, "it has %zu ports; choose one with disco.port", n);
	if (d->ports.n == 0)
		add_port(d, 0, name, NAMED_ONLY, false);
	for (size_t i = 0; i < d->ports.n; i++) {
		if (!is_candidate(d, &d->ports.item[i]))
			continue;
		port = d->ports.item[i].number;
		if (n == 1)
			add_port(d, port, name, NAMED_ONLY, false);
		if (n > 1 || several)
			add_port(d, port, name, NAMED_SUFFIX, true);
	}
}

static void
note_unnamed_ports(struct declaration *d)
{
	for (size_t i = 0; i < d->ports.n && d->publishes; i++)
		if (is_candidate(d, &d->ports.item[i])) {
			add_note(d, "port %u is not registered, because no "
			    "label names its service", d->port);
			return;
		}
}

/*
 * Reports the labels that lack disco.service.  An empty name or disco.ignore
 * shows that this is intended.
 */
static void
review_unnamed(struct declaration *d)
{
	const struct label	*l, *own = NULL, *port;
	bool			 named = false;

	for (size_t i = 0; i < d->labels.n; i++) {
		l = &d->labels.item[i];
		if (l->key == LABEL_SERVICE && l->port == 0)
			return;
		named = named || l->key == LABEL_SERVICE;
		if (own == NULL && !l->registrator && l->key != LABEL_IGNORE &&
		    *l->value != '\0')
			own = l;
	}
	d->port = 0;
	if (!named && own != NULL && !flag(d, LABEL_IGNORE))
		fail(d, "it has the label %.200s, but no service name; set "
		    "disco.service", own->name);
	if (named && (port = setting(d, LABEL_PORT)) != NULL &&
	    labels_exact(&d->labels, inspect_port_number(port->value, NULL),
	    LABEL_SERVICE) == NULL)
		add_warning(d, "on port %.20s has no name; set disco.service",
		    port->value);
}

/* Returns the address of one of the container's ports. */
static struct address
address_of_port(struct declaration *d, uint16_t port)
{
	d->port = port;
	return find_address(d, first_protocol(protocols_of(d, port)));
}

/* Replaces the container's port numbers by those at the service's address. */
static void
map_named_ports(struct declaration *d, struct service_port_vec *ports)
{
	struct address	first, a;

	first = address_of_port(d, (uint16_t)service_ports_default(0, ports));
	for (size_t i = 0; i < ports->n; i++) {
		a = address_of_port(d, (uint16_t)ports->item[i].port);
		if (strcmp(str_or(a.ip, ""), str_or(first.ip, "")) != 0)
			fail(d, "port %u in disco.ports has another address "
			    "than the default port; publish all of them on the "
			    "same address, or none", d->port);
		ports->item[i].port = a.port;
	}
}

/* Declares the main service with the ports in that label. */
static void
add_named_ports(struct declaration *d, const struct label *name,
    const struct label *list)
{
	struct container_service_vec	*all = &d->out->services;
	struct service_def		 def = { 0 };
	const char			*fault;
	size_t				 before = all->n;

	if ((fault = labels_read_ports(list->value, &def.ports)) != NULL)
		reject(d, list, fault);
	else if (labels_exact(&d->labels, 0, LABEL_PORT) != NULL)
		fail(d, "it has both disco.port and disco.ports; remove "
		    "disco.port, and put that port first in disco.ports");
	else
		add_port(d, (uint16_t)def.ports.item[0].port, name, NAMED_ONLY,
		    false);
	if (all->n > before) {
		map_named_ports(d, &def.ports);
		service_ports_assign(&all->item[before].def.ports, &def.ports);
	}
	schema_clear(&service_def_schema, &def);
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
			add_port(d, l->port, l, NAMED_PORT, true);
	}
	if ((name = labels_exact(&d->labels, 0, LABEL_SERVICE)) == NULL) {
		review_unnamed(d);
		note_unnamed_ports(d);
	} else if ((l = labels_exact(&d->labels, 0, LABEL_PORTS)) != NULL)
		add_named_ports(d, name, l);
	else if ((port = labels_exact(&d->labels, 0, LABEL_PORT)) == NULL)
		add_by_ports(d, name);
	else if ((number = inspect_port_number(port->value, NULL)) == 0)
		reject(d, port, "use a number from 1 to 65535");
	else
		add_port(d, number, name, NAMED_ONLY, false);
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

static bool
is_one_off(const struct json *container)
{
	const struct json	*j = inspect_first(container, "Config.Labels");

	while (j != NULL && strcmp(str_or(j->key, ""), ONE_OFF_LABEL) != 0)
		j = j->next;
	return strcasecmp(inspect_text(j, ""), "true") == 0;
}

void
declare_services(const struct inspection *in, const struct address_node *node,
    struct declared *out)
{
	struct declaration	 d = {
		.in = in, .node = node, .out = &out->list,
		.one_off = is_one_off(in->container)
	};

	memset(out, 0, sizeof(*out));
	inspect_ports(in->container, in->owner, &d.ports);
	d.publishes = publishes_any(&d);
	if ((d.fault = labels_read(in->container, &d.labels)) == NULL)
		add_services(&d);
	limit_size(&d);
	if (d.fault != NULL) {
		schema_clear(&container_list_schema, &out->list);
		str_set(&d.warning, NULL);
		strs_clear(&d.notes);
	}
	out->fault = d.fault;
	out->warning = d.warning;
	out->notes = d.notes;
	labels_clear(&d.labels);
	free(d.ports.item);
}

void
declare_clear(struct declared *d)
{
	schema_clear(&container_list_schema, &d->list);
	strs_clear(&d->notes);
	free(d->fault);
	free(d->warning);
}
