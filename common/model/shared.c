/*
 * The rules for which definitions can be shared; see shared.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/model/definition.h"
#include "common/model/shared.h"
#include "common/model/sidecar_def.h"
#include "common/types/lease.h"
#include "common/types/names.h"

/* With its names and output, a check stays below the limit of external ones. */
#define CHECK_BYTES	32768

static bool
has_prefix(const char *text, const char *prefix)
{
	return strncasecmp(text, prefix, strlen(prefix)) == 0;
}

bool
shared_id_is_possible(const char *id)
{
	return !str_empty(id) && strlen(id) <= DEF_ID_MAX &&
	    !has_prefix(id, NOMAD_PREFIX);
}

bool
shared_address_is_possible(const char *address)
{
	return !str_empty(address) && !addr_names_loopback(address);
}

/*
 * This only decides where a check runs.  checkd enforces the rule itself, after
 * it has resolved the name.
 */
static bool
target_is_local(const char *target)
{
	const char	*scheme = strstr(target, "://"), *user;
	char		 host[256], *authority;
	int		 port, rc;

	if (scheme != NULL)
		target = scheme + strlen("://");
	authority = xstrndup(target, strcspn(target, "/?#"));
	user = strrchr(authority, '@');
	rc = hostport_split(user != NULL ? user + 1 : authority, host,
	    sizeof(host), &port);
	free(authority);
	return rc == -1 || !shared_address_is_possible(host) ||
	    has_prefix(host, "169.254.") || has_prefix(host, "fe80:");
}

const char *
shared_check_obstacle(const struct check_def *d)
{
	const char	*id = str_or(d->id, str_or(d->name, "")), *target;

	if (!check_def_shareable(d))
		return "it has a check that only its own agent can run, such "
		    "as a script or an alias";
	for (enum check_kind k = CHECK_NONE; k < CHECK_KIND_MAX; k++) {
		target = check_def_target(d, k);
		if (!str_empty(target) && target_is_local(target))
			return "it has a check of a loopback or link-local "
			    "address";
	}
	if (check_id_reserved_for(id) != NULL || has_prefix(id, NOMAD_PREFIX) ||
	    has_prefix(id, LEASE_CHECK_PREFIX))
		return "it has a check with a reserved ID";
	if (schema_size_lean(&check_def_schema, d) > CHECK_BYTES)
		return "it has a check that is larger than 32 KiB";
	return NULL;
}

const char *
shared_service_obstacle(const struct service_def *d)
{
	const struct check_def	**checks;
	const char		 *obstacle = NULL;
	size_t			  n;

	if (!shared_id_is_possible(str_or(d->id, d->name)))
		return "it has a reserved ID";
	if (!str_empty(d->kind) || sidecar_def_exists(d))
		return "it is a proxy or has a sidecar";
	if (!shared_address_is_possible(d->address))
		return "its Address is missing or is a loopback address";
	n = service_def_checks(d, &checks);
	for (size_t i = 0; i < n && obstacle == NULL; i++)
		obstacle = shared_check_obstacle(checks[i]);
	free(checks);
	return obstacle;
}

static void
on_fault(const struct def_fault *f, void *valid)
{
	if (f->refused || f->rule == DEF_LIMITS)
		*(bool *)valid = false;
}

bool
shared_service_is_valid(const struct service_def *d)
{
	bool	valid = true;

	service_def_judge(d, DEF_API, true, on_fault, &valid);
	return valid;
}

bool
shared_check_is_valid(const struct check_def *d)
{
	bool	valid = true;

	check_def_judge(d, DEF_API, true, on_fault, &valid);
	return valid;
}

void
shared_definition(const struct check_def *d, struct check_definition *out)
{
	struct check_def	raised = *d;	/* borrowed */
	struct msg_check	m;

	check_def_raise(&raised);
	schema_convert(&check_definition_schema, out, &check_def_schema,
	    &raised);
	check_def_msg(d, NULL, NULL, 0, &m);
	out->disable_redirects = !m.follow_redirects;
	schema_clear(&msg_check_schema, &m);
	if (d->output_max_size > 0)
		out->output_max_size = (uint64_t)d->output_max_size;
}
