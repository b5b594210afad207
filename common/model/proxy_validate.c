/*
 * What Consul's servers refuse of a proxy or a gateway, in their order and words.
 */
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/codec/msgpack.h"
#include "common/model/proxy.h"
#include "common/types/proxy.h"
#include "common/base/util.h"

#define FAULTS_MAX	64	/* that are reported */

static void __attribute__((format(printf, 2, 3)))
fault(struct strs *out, const char *fmt, ...)
{
	struct wbuf	 w;
	va_list		 ap;
	char		*text;

	if (out->n >= FAULTS_MAX)
		return;
	wb_init(&w, 0);
	va_start(ap, fmt);
	wb_vprintf(&w, fmt, ap);
	va_end(ap);
	text = wb_detach_str(&w);
	strs_add(out, text);
	free(text);
}

static int
compare_texts(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* Adds a string to a tsearch(3) tree.  Returns false if it was there. */
static bool __attribute__((format(printf, 2, 3)))
first_of(void **seen, const char *fmt, ...)
{
	char	*text, **found;
	va_list	 ap;

	va_start(ap, fmt);
	xvasprintf(&text, fmt, ap);
	va_end(ap);
	if ((found = tsearch(text, seen, compare_texts)) == NULL)
		fatalx("out of memory");
	if (*found == text)
		return true;
	free(text);
	return false;
}

struct seen { void *a, *b; };

static void
judge_upstream(const struct proxy_upstream *u, struct seen *seen,
    struct strs *out)
{
	const char	*type = str_empty(u->destination_type) ? "service" :
			    u->destination_type;
	const char	*addr = str_empty(u->local_bind_address) ?
			    "127.0.0.1" : u->local_bind_address;
	const char	*socket = str_or(u->local_bind_socket_path, "");
	const char	*open = strchr(addr, ':') != NULL ? "[" : "";
	const char	*end = *open != '\0' ? "]" : "";

	if (strcmp(type, "service") != 0 && strcmp(type, "prepared_query") != 0)
		fault(out, "unknown upstream destination type: \"%s\"", type);
	else if (str_empty(u->destination_name))
		fault(out, "upstream destination name cannot be empty");
	else if (u->local_bind_port == 0 && *socket == '\0' &&
	    !u->centrally_configured)
		fault(out, "upstream local bind port cannot be zero");
	else if (!first_of(&seen->a, "[type=\"%s\", name=\"%s\", "
	    "namespace=\"%s\", datacenter=\"%s\"] %s/%s", type,
	    u->destination_name, str_or(u->destination_namespace, ""),
	    str_or(u->datacenter, ""), str_or(u->destination_partition, ""),
	    str_or(u->destination_peer, "")))
		fault(out, "upstreams cannot contain duplicates of "
		    "[type=\"%s\", name=\"%s\", namespace=\"%s\", "
		    "datacenter=\"%s\"]", type, u->destination_name,
		    str_or(u->destination_namespace, ""),
		    str_or(u->datacenter, ""));
	else if (*socket != '\0' && !first_of(&seen->b, "unix:%s", socket))
		fault(out, "upstreams cannot contain duplicates by local bind "
		    "socket path; \"%s\" is specified twice", socket);
	else if (u->local_bind_port != 0 && !first_of(&seen->b, "%s:%lld", addr,
	    (long long)u->local_bind_port))
		fault(out, "upstreams cannot contain duplicates by local bind "
		    "address and port; \"%s%s%s:%lld\" is specified twice",
		    open, addr, end, (long long)u->local_bind_port);
}

static void
judge_path(const struct expose_path *p, void **ports, struct strs *out)
{
	const char	*path = str_or(p->path, "");
	const char	*protocol = str_or(p->protocol, "");

	if (*path == '\0')
		fault(out, "expose.paths: empty path exposed");
	if (!first_of(ports, "%lld", (long long)p->listener_port))
		fault(out, "expose.paths: duplicate listener ports exposed");
	if (p->listener_port <= 0 || p->listener_port > 65535)
		fault(out, "expose.paths: invalid listener port: %lld",
		    (long long)p->listener_port);
	if (*protocol != '\0' && strcasecmp(protocol, "http") != 0 &&
	    strcasecmp(protocol, "http2") != 0)
		fault(out, "protocol '%s' not supported for path: %s, must be "
		    "in: [http http2]", protocol, path);
}

/* The elements of a translated list. */
static void
judge_lists(const struct proxy_config *p, struct strs *out)
{
	struct proxy_upstream	 u;
	struct expose_path	 path;
	struct seen		 us = { 0 };
	void			*ports = NULL;
	struct rbuf		 r;
	size_t			 n;

	rb_init(&r, p->upstreams.p, p->upstreams.n);
	for (n = p->upstreams.n > 0 ? mp_get_array(&r) : 0; n > 0; n--) {
		if (schema_decode(&proxy_upstream_schema, &r, &u) == -1) {
			fault(out, "an upstream is malformed");
			break;
		}
		judge_upstream(&u, &us, out);
		schema_clear(&proxy_upstream_schema, &u);
	}
	rb_init(&r, p->expose.paths.p, p->expose.paths.n);
	for (n = p->expose.paths.n > 0 ? mp_get_array(&r) : 0; n > 0; n--) {
		if (schema_decode(&expose_path_schema, &r, &path) == -1) {
			fault(out, "expose.paths: a path is malformed");
			break;
		}
		judge_path(&path, &ports, out);
		schema_clear(&expose_path_schema, &path);
	}
	tdestroy(us.a, free);
	tdestroy(us.b, free);
	tdestroy(ports, free);
}

static void
judge_proxy(bool listens, bool native, const struct proxy_config *p,
    struct strs *out)
{
	if (str_empty(p->destination_service_name))
		fault(out, "Proxy.DestinationServiceName must be non-empty for "
		    "Connect proxy services");
	if (!listens)
		fault(out, "Port must be set for a Connect proxy");
	if (native)
		fault(out, "A Proxy cannot also be Connect Native, only "
		    "typical services");
	judge_lists(p, out);
}

static void
judge_gateway(const char *kind, bool listens, const struct proxy_config *p,
    struct strs *out)
{
	const struct { const char *field; bool set; } none[] = {
		{ "DestinationServiceName",
		    !str_empty(p->destination_service_name) },
		{ "DestinationServiceID",
		    !str_empty(p->destination_service_id) },
		{ "LocalServiceAddress", !str_empty(p->local_service_address) },
		{ "LocalServicePort", p->local_service_port != 0 },
		/* nil and [] have a byte each */
		{ "Upstreams", p->upstreams.n > 1 }
	};
	size_t	i;

	if (!listens && strcmp(kind, "ingress-gateway") != 0)
		fault(out, "Port must be non-zero for a %s", kind);
	for (i = 0; i < NELEM(none); i++)
		if (none[i].set)
			fault(out, "The Proxy.%s configuration is invalid for "
			    "a %s", none[i].field, kind);
}

void
proxy_faults(const char *kind, bool listens, bool native,
    const struct proxy_config *p, struct strs *out)
{
	kind = str_or(kind, "");
	if (strcmp(kind, "connect-proxy") == 0)
		judge_proxy(listens, native, p, out);
	else if (strcmp(kind, "mesh-gateway") == 0 ||
	    strcmp(kind, "terminating-gateway") == 0 ||
	    strcmp(kind, "ingress-gateway") == 0)
		judge_gateway(kind, listens, p, out);
}
