/*
 * Version gates: a feature writes to the Raft log only when every server can
 * apply its entries.
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/members.h"
#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/core/version_gate.h"
#include "catalogd/store/store_security.h"
#include "common/base/log.h"
#include "common/types/errors.h"

unsigned
version_minor(const char *version)
{
	unsigned	 major, minor;

	return sscanf(str_or(version, ""), "%u.%u", &major, &minor) == 2 &&
	    major == 0 ? minor : UINT_MAX;
}

const char *
server_older(const struct server *srv, unsigned minor)
{
	struct replica_server	 s[REPLICA_SERVERS_MAX];
	const struct member	*m;
	unsigned		 claimed;
	size_t			 n;

	n = replica_servers(srv->replica, s, NELEM(s));
	for (size_t i = 0; i < n; i++) {
		if (s[i].self)
			continue;
		m = membership_find_member(srv, &s[i]);
		claimed = m == NULL ? UINT_MAX :
		    version_minor(membership_tag(m, "disco"));
		if (srv->upcalls->peer_minor(srv, s[i].node_id, claimed) <
		    minor)
			return m != NULL ? m->name : "(unknown)";
	}
	return NULL;
}

bool
servers_know(const struct server *srv, unsigned minor, const char *what,
    bool *told)
{
	struct replica_server	 s[2];
	const char		*older = server_older(srv, minor);

	if (!srv->members_known &&
	    replica_servers(srv->replica, s, NELEM(s)) > 1)
		return false;
	if (older != NULL && !*told)
		log_warnx("%s: disabled until all servers run disco 0.%u or "
		    "later; upgrade %s", what, minor, older);
	*told = older != NULL;
	return older == NULL;
}

static bool
peers_are_known(const struct server *srv)
{
	struct replica_server	 s[REPLICA_SERVERS_MAX];
	size_t			 n;

	n = replica_servers(srv->replica, s, NELEM(s));
	for (size_t i = 0; i < n; i++)
		if (!s[i].self && membership_find_member(srv, &s[i]) == NULL)
			return false;
	return true;
}

/*
 * An entry of the security table proves that all servers have run 0.5.  Without
 * one, gossip must know every peer.
 */
static bool
peers_ready(const struct server *srv, unsigned minor, struct reply *r)
{
	const char	*older = server_older(srv, minor);

	if (older == NULL && (store_security_index(srv->store) != 0 ||
	    peers_are_known(srv)))
		return true;
	if (r != NULL && older != NULL)
		reply_error(r, "this operation requires disco 0.%u or later on "
		    "all servers; upgrade %s", minor, older);
	else if (r != NULL)
		reply_error(r, "this operation requires disco 0.%u or later on "
		    "all servers, and the version of one is unknown; start "
		    "that server, or remove it with \"discoctl operator raft "
		    "remove-peer\"", minor);
	return false;
}

bool
security_ready(const struct server *srv, struct reply *r)
{
	return peers_ready(srv, SECURITY_MINOR, r);
}

bool
config_ready(const struct server *srv, struct reply *r)
{
	return peers_ready(srv, CONFIG_MINOR, r);
}

bool
expiry_ready(const struct server *srv, struct reply *r)
{
	return peers_ready(srv, EXPIRY_MINOR, r);
}

bool
redate_ready(const struct server *srv)
{
	return peers_are_known(srv) && peers_ready(srv, REDATE_MINOR, NULL);
}

bool
entry_fits(const struct server *srv, const struct wbuf *entry,
    struct reply *r)
{
	const char	*older = NULL;

	if (entry->len > 0 && entry->p[0] == ENTRY_SECURITY)
		return security_ready(srv, r);
	if (entry->len > 0 && (entry->p[0] == ENTRY_CONFIG ||
	    entry->p[0] == ENTRY_INTENTION))
		return config_ready(srv, r);
	if (entry->len > 0 && entry->p[0] == ENTRY_LEASE)
		return expiry_ready(srv, r);
	if (entry->len > 0 && entry->p[0] == ENTRY_KEY_HISTORY)
		return peers_ready(srv, KEY_HISTORY_MINOR, r);
	if (entry->len > 0 && entry->p[0] == ENTRY_CA &&
	    (older = server_older(srv, CA_MINOR)) != NULL) {
		if (r != NULL)
			reply_error(r, "the Connect CA requires disco 0.%u or "
			    "later on all servers; upgrade %s", CA_MINOR,
			    older);
		return false;
	}
	if (entry->len == 0 || !store_is_acl_entry(entry->p[0]))
		return true;
	if (srv->conf.acl.enabled &&
	    (older = server_older(srv, ACL_MINOR)) == NULL)
		return true;
	if (r != NULL && older == NULL)
		reply_error(r, ERR_ACL_DISABLED);
	else if (r != NULL)
		reply_error(r, "access control requires disco 0.%u or later on "
		    "all servers; upgrade %s", ACL_MINOR, older);
	return false;
}

void
drop_newer_fields(struct server *srv, struct schema *schema, void *request)
{
	const char	*older = server_older(srv, NEWER_FIELDS_MINOR);

	if (older == NULL || !schema_clear_flagged(schema, request, S_NEWER))
		return;
	if (!srv->told_newer_fields)
		log_warnx("catalog: fields of Consul 1.9 and later are not "
		    "stored until all servers run disco 0.%u or later; upgrade "
		    "%s", NEWER_FIELDS_MINOR, older);
	srv->told_newer_fields = true;
}

bool
member_is_older(const struct member *m, unsigned minor)
{
	static const char mark[] = ":disco0.";
	const char *build = strstr(membership_tag(m, "build"), mark);

	return build != NULL && strtoul(build + strlen(mark), NULL, 10) < minor;
}
