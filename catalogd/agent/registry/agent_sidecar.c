/*
 * The port and the checks that the agent gives to a sidecar_service.
 *
 * A sidecar keeps its port for as long as it is registered.  One from the API
 * is stored like any service.  One from a file is not, so its port is recorded
 * in agent->file_ports, which agent_files.c stores.
 *
 * If no port is free, the API refuses the whole registration.  A file's service
 * is registered without its sidecar, and claims that sidecar's other addresses.
 * Otherwise another service could listen where the application connects.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/agent_ports.h"
#include "catalogd/agent/registry/agent_sidecar.h"
#include "catalogd/agent/registry/overrides.h"
#include "common/base/duration.h"
#include "common/model/sidecar_def.h"
#include "common/proxy/describe.h"
#include "common/schema/walk.h"
#include "common/types/limits.h"

#define LISTENING_INTERVAL_NS	(10 * NS_PER_S)

/* ---- ports ---- */

static bool
in_range(const struct agent *a, int64_t port)
{
	return ports_in_range(&a->cat, port);
}

static void
mark_ports(const struct agent *a, bool *used, int64_t port,
    const struct service_port_vec *named)
{
	if (in_range(a, port))
		used[port] = true;
	for (size_t i = 0; i < named->n; i++)
		if (in_range(a, named->item[i].port))
			used[named->item[i].port] = true;
}

static bool
listens_on(const struct service_def *service, int64_t port)
{
	for (size_t i = 0; i < service->ports.n; i++)
		if (service->ports.item[i].port == port)
			return true;
	return service->port == port;
}

/* Returns true if no other service has had the port for longer. */
static bool
is_free_for(const struct agent *a, int64_t port, const char *owner)
{
	const char *first = ports_first_owner(a->ports, (uint16_t)port);

	return first == NULL || str_equal(first, owner);
}

/* Returns 0 if every port is registered, or used or reserved by a sidecar. */
static int64_t
first_free_port(const struct agent *a, const bool *used)
{
	for (int64_t p = a->cat.sidecar_min_port; in_range(a, p); p++)
		if (!used[p] &&
		    ports_first_owner(a->ports, (uint16_t)p) == NULL)
			return p;
	return 0;
}

static void
mark_services(struct agent *a, bool *used, bool from_api)
{
	struct local_service	*s;

	RB_FOREACH(s, local_services, &a->services)
		if (!s->deleted && (s->source == AGENT_REMOTE) == from_api)
			mark_ports(a, used, s->svc.port, &s->svc.ports);
}

/*
 * Returns the port that a file's sidecar had before the API replaced it, or 0.
 * The file's checks still use that port.
 */
static int64_t
overridden_port(struct agent *a, const char *id)
{
	if (overrides_find(a, ID_OF_SERVICE, id) == NULL)
		return 0;
	for (size_t i = 0; i < a->file_ports.n; i++)
		if (strcmp(a->file_ports.item[i].key, id) == 0)
			return a->file_ports.item[i].val;
	return 0;
}

/* Returns a port of the range for the sidecar of that service, or 0. */
static int64_t
choose_port(struct agent *a, const struct service_def *sidecar,
    const struct service_def *service, enum agent_source source)
{
	const char		*id = sidecar->id;
	struct local_service	*s = agent_service_find(a, id);
	const struct int_pair	*recorded;
	bool			*of_files, *used;
	int64_t			 port = 0;

	if (source == AGENT_FILE && (port = overridden_port(a, id)) != 0)
		return port;
	/* A token's choice of a port must not get the privilege of a file. */
	if (s != NULL && !listens_on(service, s->svc.port) &&
	    in_range(a, s->svc.port) && (s->source != AGENT_REMOTE ||
	    (source == AGENT_REMOTE &&
	    str_equal(s->owner, sidecar->proxy.destination_service_name) &&
	    is_free_for(a, s->svc.port, s->owner))))
		return s->svc.port;
	of_files = xcalloc(UINT16_MAX + 1, sizeof(*of_files));
	mark_ports(a, of_files, service->port, &service->ports);
	mark_services(a, of_files, false);
	for (size_t i = 0; i < a->file_ports.n; i++) {
		recorded = &a->file_ports.item[i];
		if (in_range(a, recorded->val) &&
		    !of_files[recorded->val] && strcmp(recorded->key, id) == 0)
			port = recorded->val;
	}
	for (size_t i = 0; i < a->file_ports.n; i++)
		if (in_range(a, a->file_ports.item[i].val))
			of_files[a->file_ports.item[i].val] = true;
	used = xcalloc(UINT16_MAX + 1, sizeof(*used));
	mark_services(a, used, true);
	/* A token can register that port for another host. */
	if (used[port] && (a->ports == NULL ||
	    !is_free_for(a, port, service->name)))
		port = 0;
	for (int64_t p = a->cat.sidecar_min_port; in_range(a, p); p++)
		used[p] |= of_files[p];
	if (port == 0)
		port = first_free_port(a, used);
	free(of_files);
	free(used);
	return port;
}

bool
agent_record_ports(struct agent *a)
{
	struct intmap		 ports = { 0 };
	struct local_service	*s;
	struct int_pair		*pair;
	int64_t			 port;
	bool			 changed;

	RB_FOREACH(s, local_services, &a->services) {
		if (s->deleted)
			continue;
		if (s->svc.sidecar && s->source == AGENT_FILE)
			port = s->svc.port;
		else if ((port = overridden_port(a, s->svc.id)) == 0)
			continue;
		pair = VEC_ADD(&ports);
		pair->key = xstrdup(s->svc.id);
		pair->val = port;
	}
	changed = ports.n != a->file_ports.n;
	for (size_t i = 0; i < ports.n && !changed; i++)
		changed = ports.item[i].val != a->file_ports.item[i].val ||
		    strcmp(ports.item[i].key, a->file_ports.item[i].key) != 0;
	value_clear(K_INTMAP, NULL, &a->file_ports);
	a->file_ports = ports;
	return changed;
}

void
agent_portless_free(struct local_service *s)
{
	if (s->portless != NULL)
		schema_clear(&node_service_schema, s->portless);
	free(s->portless);
	s->portless = NULL;
}

/* sidecar is NULL if the file's service has none that lacks a port. */
static void
set_portless(struct agent *a, const struct service_def *service,
    const struct service_def *sidecar)
{
	struct local_service	*s;

	s = agent_service_find(a, str_or(service->id, service->name));
	if (s == NULL || (s->portless == NULL && sidecar == NULL))
		return;
	agent_portless_free(s);
	if (sidecar != NULL) {
		s->portless = xcalloc(1, sizeof(*s->portless));
		service_def_resolve(sidecar, s->portless);
	}
	agent_ports_update(a, s);
}

/* ---- checks ---- */

/* Returns a local address of the proxy, which the caller frees. */
static char *
listening_address(const struct agent *a, const struct service_def *def)
{
	static const struct { const char *any, *loopback; } wildcards[] = {
		{ "0.0.0.0:", "127.0.0.1" }, { "[::]:", "[::1]" }
	};
	struct node_service	 service;
	struct sidecar		 settings;
	struct strs		 problems = { 0 };
	char			*address;
	bool			 ipv6;

	ipv6 = strchr(str_or(a->conf.advertise_addr, ""), ':') != NULL;
	service_def_resolve(def, &service);
	sidecar_describe(&service, ipv6 ? "::1" : "127.0.0.1", &settings,
	    &problems);
	if ((address = xstrdup(settings.listen)) == NULL)
		xasprintf(&address, "127.0.0.1:%lld", (long long)def->port);
	for (size_t i = 0; i < NELEM(wildcards); i++)
		if (strncmp(address, wildcards[i].any,
		    strlen(wildcards[i].any)) == 0) {
			free(address);
			xasprintf(&address, "%s%s", wildcards[i].loopback,
			    strrchr(settings.listen, ':'));
		}
	strs_clear(&problems);
	schema_clear(&sidecar_schema, &settings);
	schema_clear(&node_service_schema, &service);
	return address;
}

static void
add_default_checks(const struct agent *a, struct service_def *sidecar,
    const char *service_id)
{
	char			*address = listening_address(a, sidecar);
	struct check_def	*check;

	check = VEC_ADD(&sidecar->checks);
	check->name = xstrdup("Connect Sidecar Listening");
	check->tcp = address;
	check->interval = LISTENING_INTERVAL_NS;
	check = VEC_ADD(&sidecar->checks);
	xasprintf(&check->name, SIDECAR_ALIAS_NAME "%s", service_id);
	check->alias_service = xstrdup(service_id);
}

/* ---- the definition ---- */

int
agent_sidecar_def(struct agent *a, const struct service_def *service,
    enum agent_source source, struct service_def *sidecar,
    struct agent_error *err)
{
	char	 why[SIDECAR_FAULT_MAX];
	int	 rc = sidecar_def_expand(service, sidecar, why);

	if (source == AGENT_FILE)
		set_portless(a, service, NULL);
	if (rc == -1)
		return def_error(err, CALL_INVALID,
		    "1 error occurred:\n\t* %s\n\n", why);
	if (rc == 0)
		return 0;
	/* Each of its checks has a copy, which no quota counts. */
	if (strlen(str_or(sidecar->token, "")) > LIMITS_NAME_MAX &&
	    !str_equal(sidecar->token, service->token)) {
		schema_clear(&service_def_schema, sidecar);
		return def_error(err, CALL_INVALID, "Bad request: Invalid "
		    "SidecarService: Token is longer than %d bytes",
		    LIMITS_NAME_MAX);
	}
	if (sidecar->port == 0 && str_empty(sidecar->socket_path) &&
	    (sidecar->port = choose_port(a, sidecar, service, source)) == 0) {
		if (source == AGENT_FILE)
			set_portless(a, service, sidecar);
		ports_report_range(a->ports);
		schema_clear(&service_def_schema, sidecar);
		return def_error(err, CALL_INVALID, "Bad request: Invalid "
		    "SidecarService: no port is free from "
		    "ports.sidecar_min_port (%lld) to ports.sidecar_max_port "
		    "(%lld); widen that range, or give the sidecar a port",
		    (long long)a->cat.sidecar_min_port,
		    (long long)a->cat.sidecar_max_port);
	}
	if (sidecar->checks.n == 0 &&
	    (sidecar->check == NULL || check_def_empty(sidecar->check)))
		add_default_checks(a, sidecar,
		    str_or(service->id, service->name));
	return 1;
}

struct local_service *
agent_sidecar_of(struct agent *a, const char *service_id)
{
	char			*id = sidecar_id(service_id);
	struct local_service	*s = agent_service_find(a, id);

	free(id);
	return s != NULL && s->svc.sidecar ? s : NULL;
}
