/*
 * Expansion of sidecar_service; see sidecar_def.h.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/model/service_ports.h"
#include "common/model/sidecar_def.h"
#include "common/schema/walk.h"

char *
sidecar_id(const char *service_id)
{
	char *id;

	xasprintf(&id, "%s" SIDECAR_SUFFIX, service_id);
	return id;
}

bool
sidecar_def_exists(const struct service_def *def)
{
	const struct bytes	*value = &def->connect.sidecar_service;
	struct rbuf		 r;

	rb_init(&r, value->p, value->n);
	return value->n > 0 && mp_peek(&r) != MP_NIL;
}

static int
decode(const struct bytes *value, struct service_def *sidecar, char *why)
{
	struct json	*tree = any_to_tree(value);
	const char	*fault = NULL;
	int		 rc = -1;

	if (tree == NULL)
		fault = "it is nested too deeply";
	else if (schema_json_decode(&service_def_schema, tree, SJ_STRICT |
	    SJ_FOLD | SJ_DURNUM, sidecar, why, SIDECAR_FAULT_MAX, NULL) == 0) {
		if (!str_empty(sidecar->id))
			fault = "A SidecarService cannot specify an ID as this "
			    "is managed by the agent";
		else if (sidecar_def_exists(sidecar))
			fault = "A SidecarService cannot have a nested "
			    "SidecarService";
		else
			rc = 0;
	}
	json_free(tree);
	if (fault != NULL) {
		(void)snprintf(why, SIDECAR_FAULT_MAX, "%s", fault);
		schema_clear(&service_def_schema, sidecar);
	}
	return rc;
}

static void
set_default(char **field, const char *value)
{
	if (str_empty(*field))
		str_set(field, value);
}

static void
inherit(const struct service_def *service, struct service_def *sidecar)
{
	set_default(&sidecar->address, service->address);
	set_default(&sidecar->token, service->token);
	if (sidecar->tags.n == 0 && service->tags.n > 0) {
		strs_clear(&sidecar->tags);
		strs_copy(&sidecar->tags, &service->tags);
	}
	if (sidecar->meta.n == 0 && service->meta.n > 0) {
		strmap_clear(&sidecar->meta);
		strmap_copy(&sidecar->meta, &service->meta);
	}
	if (sidecar->locality == NULL)
		sidecar->locality = locality_dup(service->locality);
	if (sidecar->weights == NULL && service->weights != NULL) {
		sidecar->weights = xmalloc(sizeof(*sidecar->weights));
		*sidecar->weights = *service->weights;
		/* The mesh would fail where DNS still lists the instances. */
		if (sidecar->weights->warning == 0)
			sidecar->weights->warning = 1;
	}
}

static void
set_destination(const struct service_def *service, struct proxy_config *proxy)
{
	set_default(&proxy->destination_service_name, service->name);
	set_default(&proxy->destination_service_id,
	    str_or(service->id, service->name));
	if (str_empty(proxy->local_service_address) &&
	    proxy->local_service_port == 0)
		set_default(&proxy->local_service_socket_path,
		    service->socket_path);
	if (!str_empty(proxy->local_service_socket_path))
		return;
	set_default(&proxy->local_service_address, "127.0.0.1");
	if (proxy->local_service_port == 0)
		proxy->local_service_port = service_ports_default(service->port,
		    &service->ports);
}

int
sidecar_def_expand(const struct service_def *service,
    struct service_def *sidecar, char why[SIDECAR_FAULT_MAX])
{
	const char	*name = str_or(service->name, "");
	char		*text;

	memset(sidecar, 0, sizeof(*sidecar));
	if (!sidecar_def_exists(service))
		return 0;
	if (decode(&service->connect.sidecar_service, sidecar, why) == -1)
		return -1;
	text = sidecar_id(str_or(service->id, name));
	str_set(&sidecar->id, text);
	free(text);
	text = sidecar_id(name);
	set_default(&sidecar->name, text);
	free(text);
	set_default(&sidecar->kind, "connect-proxy");
	service_ports_normalize(&sidecar->port, &sidecar->ports);
	inherit(service, sidecar);
	set_destination(service, &sidecar->proxy);
	return 1;
}
