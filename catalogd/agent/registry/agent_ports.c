/*
 * The agent's side of the table of ports; see agent_ports.h.
 */
#include <stdlib.h>

#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/registry/agent_ports.h"
#include "catalogd/agent/registry/exposed.h"
#include "catalogd/agent/registry/gateway.h"
#include "catalogd/agent/registry/probe.h"
#include "common/proxy/gateway.h"

static bool
resolve(const char *secret, const struct acl **acl, void *arg)
{
	const struct agent	*a = arg;
	enum rights_found	 found = RIGHTS_REFUSED;

	if (a->ops.token != NULL)
		found = a->ops.token(secret, acl, a->ops.arg);
	if (found != RIGHTS_KNOWN)
		*acl = NULL;
	return found != RIGHTS_ASKING;
}

static void
check_changed(const char *id, void *arg)
{
	struct local_check *c = agent_check_find(arg, id);

	if (c != NULL)
		agent_probe_send(arg, c, false);
}

void
agent_ports_enable(struct agent *a, uint64_t max_listeners)
{
	const struct ports_env env = {
		.conf = &a->conf, .cat = &a->cat, .resolve = resolve, .arg = a,
		.max_listeners = max_listeners, .check_changed = check_changed
	};

	a->ports = ports_new(&env);
}

void
agent_ports_update(struct agent *a, const struct local_service *s)
{
	struct node_service		 view;
	const struct port_registration	 r = {
		.id = s->svc.id, .owner = agent_owner_of(&s->svc),
		.token = s->token, .service = &view, .acl = a->registrar,
		.portless = s->source == AGENT_FILE ? s->portless : NULL,
		.trusted = s->source != AGENT_REMOTE
	};
	void				*listeners;

	a->had_gateway |= service_is_gateway(&s->svc);
	agent_exposed_view(s, &view);
	listeners = agent_gateway_view(s, NULL, &view);
	if (s->deleted || agent_service_withheld(s))
		ports_remove(a->ports, r.id, false, s->deleted);
	else
		ports_set(a->ports, &r);
	free(listeners);
	free(view.proxy.expose.paths.p);
	agent_exposed_changed(a, s);
}

int
agent_ports_admit(struct agent *a, const struct node_service *svc,
    const char *check_id, const struct check_def *def, const struct acl *acl,
    uint64_t now, struct agent_error *err)
{
	struct port_registration	 r = {
		.owner = agent_owner_of(svc), .service = svc, .acl = acl,
		.id = def != NULL ? check_id : svc->id
	};
	struct msg_check		 m = { 0 };
	char				*why;
	int				 rc = 0;

	if (def != NULL) {
		check_def_msg(def, check_id, NULL, 0, &m);
		str_set(&m.service_id, svc != NULL ? svc->id : NULL);
		r.check = &m;
	}
	if ((why = ports_admit(a->ports, &r, now)) != NULL)
		rc = def_error(err, CALL_INVALID, "%s", why);
	schema_clear(&msg_check_schema, &m);
	free(why);
	return rc;
}
