/*
 * Who may change this node's services and checks, and read them.  See
 * agent_judge.h; the errors are Consul's.
 */
#include <string.h>
#include <strings.h>

#include "catalogd/agent/registry/agent_judge.h"
#include "catalogd/agent/registry/namesake.h"
#include "catalogd/agent/registry/parked.h"
#include "catalogd/agent/registry/reserved_ids.h"
#include "common/response/consul_version.h"
#include "common/types/container.h"
#include "common/types/errors.h"

#define NO_RIGHT	ERR_PERMISSION_DENIED ": Missing %s:write on %s"
#define RESERVED	ERR_PERMISSION_DENIED ": the ID \"%.200s\" is reserved for "
#define CHECK_PREFIX	"service:"	/* of the default ID of a check */

/* service empty: it is the node's. */
static int
may_write(const struct agent *a, const struct acl *acl, const char *service,
    struct agent_error *err)
{
	const char	*node = str_or(a->conf.node_name, "");

	if (str_empty(service))
		return acl_allows(acl, ACL_NODE, MAY_WRITE, node) ? 0 :
		    def_error(err, CALL_DENIED, NO_RIGHT, "node", node);
	return acl_allows(acl, ACL_SERVICE, MAY_WRITE, service) ? 0 :
	    def_error(err, CALL_DENIED, NO_RIGHT, "service", service);
}

/* The same for a name that is not in the request, and may be hidden. */
static int
may_write_owner(const struct agent *a, const struct acl *acl,
    const char *service, struct agent_error *err)
{
	if (str_empty(service) ||
	    acl_allows(acl, ACL_SERVICE, MAY_READ, service))
		return may_write(a, acl, service, err);
	return def_error(err, CALL_DENIED, NO_RIGHT, "service",
	    "the service that has this ID");
}

/*
 * The catalog ignores the case of IDs, so an ID stands for every local service
 * that has it in any case.  "consul" is the leader's entry for a server.
 */
static bool
may_replace_service(struct agent *a, const struct acl *acl, const char *id)
{
	struct local_service	*s = NULL;

	while ((s = agent_service_spelled(a, id, s)) != NULL)
		if (!s->deleted &&
		    !acl_allows(acl, ACL_SERVICE, MAY_WRITE, s->svc.service))
			return false;
	return strcasecmp(id, "consul") != 0 ||
	    acl_allows(acl, ACL_SERVICE, MAY_WRITE, "consul");
}

static bool
starts_with(const char *id, const char *prefix)
{
	return strncasecmp(id, prefix, strlen(prefix)) == 0;
}

/* Could dockd give this ID to a check of a service other than that one? */
static bool
is_container_check_id(const char *id, const char *service_id)
{
	size_t	n = strlen(service_id);

	if (!starts_with(id, CHECK_PREFIX CONTAINER_ID_PREFIX))
		return false;
	id += strlen(CHECK_PREFIX);
	return !starts_with(service_id, CONTAINER_ID_PREFIX) ||
	    !starts_with(id, service_id) || (id[n] != '\0' && id[n] != ':');
}

/* The error does not name the ID's last owner, which may be hidden. */
static int
judge_unused_id(struct agent *a, const struct acl *acl, enum id_kind kind,
    const char *id, bool of_container, struct agent_error *err)
{
	const char	*owner = reserved_ids_find(a->reserved_ids, kind, id);
	const char	*stored = parked_owner(a, kind, id);

	if (stored != NULL && may_write(a, acl, stored, err) == -1)
		return def_error(err, CALL_DENIED, RESERVED "a service that "
		    "the agent has not restored; choose another ID, or use a "
		    "token that may write both", id);
	if (owner != NULL && may_write(a, acl, owner, err) == 0)
		return 0;
	if (owner != NULL && a->cat.acl.strict)
		return def_error(err, CALL_DENIED, RESERVED "its last owner "
		    "for ten minutes after the deregistration; choose another "
		    "ID, or use a token that may write both", id);
	if (of_container && a->containers != NULL &&
	    !acl_writes_all(acl, ACL_SERVICE))
		return def_error(err, CALL_DENIED, RESERVED "containers; "
		    "choose another ID", id);
	return 0;
}

int
judge_service(struct agent *a, const struct acl *acl,
    const struct node_service *svc, struct agent_error *err)
{
	const char	*of = svc->proxy.destination_service_name;
	const char	*id = str_or(svc->id, "");

	if (may_write(a, acl, svc->service, err) == -1)
		return -1;
	if (!may_replace_service(a, acl, id))
		return def_error(err, CALL_DENIED, NO_RIGHT, "service",
		    svc->service);
	/* Who asks for that service may be given its proxy. */
	if (strcmp(str_or(svc->kind, ""), "connect-proxy") == 0 &&
	    !acl_allows(acl, ACL_SERVICE, MAY_WRITE, str_or(of, "")))
		return def_error(err, CALL_DENIED, NO_RIGHT, "service",
		    str_or(of, ""));
	if (agent_service_find(a, id) != NULL)
		return 0;
	return judge_unused_id(a, acl, ID_OF_SERVICE, id,
	    starts_with(id, CONTAINER_ID_PREFIX), err);
}

int
judge_check_id(struct agent *a, const struct acl *acl, const char *id,
    const char *service_id, struct agent_error *err)
{
	struct local_check	*c = NULL;
	struct local_service	*s;
	const char		*owner;

	if (acl_is_manager(acl) || id == NULL)
		return 0;
	/* As for services, case is ignored, and the leader has an entry. */
	while ((c = agent_check_spelled(a, id, c)) != NULL)
		if (!c->deleted &&
		    may_write_owner(a, acl, c->chk.service_name, err) == -1)
			return -1;
	if ((owner = check_id_reserved_for(id)) != NULL) {
		s = agent_service_find(a, owner);
		return may_write_owner(a, acl,
		    s == NULL ? NULL : s->svc.service, err);
	}
	if (agent_check_find(a, id) != NULL)
		return 0;
	return judge_unused_id(a, acl, ID_OF_CHECK, id,
	    is_container_check_id(id, str_or(service_id, "")), err);
}

int
judge_check(struct agent *a, const struct acl *acl, const char *id,
    const char *service_id, struct agent_error *err)
{
	struct local_service	*s = agent_service_find(a, service_id);

	if (may_write_owner(a, acl, s == NULL ? NULL : s->svc.service,
	    err) == -1)
		return -1;
	return judge_check_id(a, acl, id, service_id, err);
}

/* Older versions of Consul reject an unknown ID here only if ACLs are on. */
int
judge_service_change(struct agent *a, const struct acl *acl, const char *id,
    struct agent_error *err)
{
	struct local_service	*s = agent_service_find(a, id);

	if (s != NULL && strcmp(s->svc.service, id) == 0)
		return may_write(a, acl, id, err);
	if (s != NULL)
		return may_write_owner(a, acl, s->svc.service, err);
	if (consul_version_has(a->conf.version, CONSUL_UNKNOWN_ID_404))
		return def_error(err, CALL_NOT_FOUND, ERR_UNKNOWN_SERVICE
		    " ID \"%s\"; use the service's ID, not its name",
		    str_or(id, ""));
	return !a->cat.acl.enabled ? 0 : def_error(err, CALL_FAILED,
	    ERR_UNKNOWN_SERVICE " {\"%s\" {}}", str_or(id, ""));
}

int
judge_check_change(struct agent *a, const struct acl *acl, const char *id,
    struct agent_error *err)
{
	struct local_check	*c = agent_check_find(a, id);

	if (c != NULL)
		return may_write_owner(a, acl, c->chk.service_name, err);
	if (consul_version_has(a->conf.version, CONSUL_UNKNOWN_ID_404))
		return def_error(err, CALL_NOT_FOUND, ERR_UNKNOWN_CHECK
		    " ID \"%s\"; use the check's ID, not its name",
		    str_or(id, ""));
	return !a->cat.acl.enabled ? 0 : def_error(err, CALL_FAILED,
	    ERR_UNKNOWN_CHECK " \"%s\"", str_or(id, ""));
}

bool
may_read_service(const struct acl *acl, const struct local_service *s)
{
	return acl_allows(acl, ACL_SERVICE, MAY_READ, s->svc.service);
}

bool
may_read_check(const struct agent *a, const struct acl *acl,
    const struct local_check *c)
{
	return str_empty(c->chk.service_name) ?
	    acl_allows(acl, ACL_NODE, MAY_READ, a->conf.node_name) :
	    acl_allows(acl, ACL_SERVICE, MAY_READ, c->chk.service_name);
}
