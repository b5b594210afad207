/*
 * The configuration that discod sends, and the loading of the services and
 * checks that it defines.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/agent_containers.h"
#include "catalogd/agent/registry/agent_ports.h"
#include "catalogd/agent/registry/agent_register.h"
#include "catalogd/agent/registry/remove.h"
#include "catalogd/node/handlers.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/privsep/condition.h"

static void
take(struct schema *s, struct rbuf *r, void *obj)
{
	schema_clear(s, obj);
	if (schema_decode(s, r, obj) == -1)
		fatalx("configuration: %s: %s", s->name, r->err);
}

void
catalogd_conf_item(struct child *child, enum conf_kind kind, struct rbuf *r,
    void *arg)
{
	struct catalogd	*c = arg;

	(void)child;
	switch ((int)kind) {
	case CONF_AGENT:
		take(&conf_agent_schema, r, &c->conf);
		break;
	case CONF_CATALOG:
		take(&conf_catalog_schema, r, &c->cat);
		break;
	case CONF_SERVICE:
		take(&service_def_schema, r, VEC_ADD(&c->services));
		break;
	case CONF_CHECK:
		take(&check_def_schema, r, VEC_ADD(&c->checks));
		break;
	default:
		fatalx("unexpected configuration message of kind %d",
		    (int)kind);
	}
}

void
catalogd_defs_clear(struct catalogd *c)
{
	size_t	 i;

	for (i = 0; i < c->services.n; i++)
		schema_clear(&service_def_schema, &c->services.item[i]);
	free(c->services.item);
	memset(&c->services, 0, sizeof(c->services));
	for (i = 0; i < c->checks.n; i++)
		schema_clear(&check_def_schema, &c->checks.item[i]);
	free(c->checks.item);
	memset(&c->checks, 0, sizeof(c->checks));
}

static void
not_registered(const char *kind, const char *name, const char *what,
    const char *why)
{
	name = str_or(name, "?");
	log_errorx("%s %s: %snot registered: %s", kind, name, what, why);
	condition_set(CONDITION_DEFINITION_IGNORED, name,
	    "%s %s: %snot registered: %s", kind, name, what, why);
}

static void
file_services(struct catalogd *c, uint64_t now)
{
	struct agent_error	 err;
	size_t			 i;

	condition_clear(CONDITION_DEFINITION_IGNORED, NULL);
	for (i = 0; i < c->services.n; i++)
		if (agent_file_service(c->agent, &c->services.item[i], now,
		    &err) == -1)
			not_registered("service", c->services.item[i].name, "",
			    err.text);
}

static void
file_sidecars(struct catalogd *c, uint64_t now)
{
	struct agent_error	 err;
	size_t			 i;

	for (i = 0; i < c->services.n; i++)
		if (agent_file_sidecar(c->agent, &c->services.item[i], now,
		    &err) == -1)
			not_registered("service", c->services.item[i].name,
			    "sidecar_service is ", err.text);
}

static void
file_checks(struct catalogd *c, uint64_t now)
{
	struct agent_error	 err;
	size_t			 i;

	for (i = 0; i < c->checks.n; i++)
		if (agent_file_check(c->agent, &c->checks.item[i], now,
		    &err) == -1)
			not_registered("check", c->checks.item[i].name, "",
			    err.text);
}

void
catalogd_defs_load(struct catalogd *c)
{
	uint64_t	 now = ev_now(c->ev);

	agent_files_admissions(c->files, c->agent);
	file_services(c, now);
	agent_files_services(c->files, c->agent);
	file_sidecars(c, now);
	agent_files_save_ports(c->files, c->agent);
	file_checks(c, now);
	agent_files_checks(c->files, c->agent, now, ev_wall_ns() / NS_PER_S);
	ports_loaded(c->agent->ports);
	catalogd_defs_clear(c);
}

void
catalogd_defs_update(struct catalogd *c, enum files_pass pass)
{
	uint64_t	 now = ev_now(c->ev);

	if (pass == FILES_RELOAD)
		condition_clear(CONDITION_DEFINITION_DEREGISTERED, NULL);
	agent_files_begin(c->agent, pass);
	file_services(c, now);
	file_sidecars(c, now);
	file_checks(c, now);
	agent_drop_unseen(c->agent, now);
	agent_containers_review(c->agent, now);
	agent_files_save_ports(c->files, c->agent);
	catalogd_defs_clear(c);
}
