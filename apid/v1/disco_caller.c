/*
 * /v1/disco/caller: what the caller may administer without a token.  discoctl
 * uses it to choose between the agent's Unix socket and its HTTP port.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "apid/http/peer.h"
#include "apid/http/reply.h"
#include "apid/v1/handlers.h"
#include "common/base/rng.h"
#include "common/base/util.h"

/*
 * Returns a random name for this process.  It shows that two addresses lead to
 * the same agent, without revealing the node's name or ID.
 */
static const char *
instance_id(void)
{
	static char	id[17];
	struct rng	rng;

	if (id[0] == '\0') {
		rng_seed_os(&rng);
		(void)snprintf(id, sizeof(id), "%016" PRIx64, rng_next(&rng));
	}
	return id;
}

/* A server has a management token only if it stores the global tokens. */
static const char *
admin_scope(const struct request *r)
{
	const struct conf_agent	*a = &r->apid->agent;

	if (!client_is_admin(r))
		return "none";
	if (a->server && (r->apid->http.replicate_tokens ||
	    str_empty(a->primary_datacenter) ||
	    strcmp(a->primary_datacenter, a->datacenter) == 0))
		return "cluster";
	return "agent";
}

void
ep_disco_caller(struct request *r)
{
	struct jw	*jw = json_of(r);

	jw_obj(jw);
	jw_key(jw, "Instance");
	jw_str(jw, instance_id());
	jw_key(jw, "Administers");
	jw_str(jw, admin_scope(r));
	jw_key(jw, "Tickets");
	jw_bool(jw, !str_empty(r->apid->agent.secure));
	jw_end_obj(jw);
	reply_json(r, jw);
}
