/*
 * Reads the security settings of a backup.
 */
#include "catalogd/server/snapshot/settings.h"

#include "catalogd/server/ca/cluster_ca.h"
#include "catalogd/server/ca/secure_phase.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/snapshot/import_int.h"
#include "common/base/util.h"
#include "common/types/ticket.h"

static bool
note_token(const struct acl_token *token, void *found)
{
	(void)token;
	*(bool *)found = true;
	return false;
}

static bool
has_tokens(const struct store *backup)
{
	bool found = false;

	store_each_acl_token(backup, note_token, &found);
	return found;
}

const char *
backup_exposure(const struct server *srv, const struct store *backup)
{
	const struct conf_acl	*acl = &srv->conf.acl;
	const enum secure_step	 phase = phase_of_backup(backup);

	if (srv->agent.dev)
		return NULL;
	if (phase == STEP_CLOSED && (!acl->enabled || acl->default_allow))
		return "it is the backup of a closed cluster, and this cluster "
		    "admits requests without a token; run \"discoctl secure "
		    "-to=closed\" first, or set acl.default_policy to \"deny\", "
		    "or start a new server with -restore";
	if (phase == STEP_OPEN && !acl->enabled && !acl->turned_off &&
	    has_tokens(backup))
		return "the backup contains ACL tokens, but this cluster would "
		    "let anyone read its data; turn on ACLs first, or set "
		    "acl.enabled to false on the servers and reload them to "
		    "accept this";
	return NULL;
}

void
backup_settings(int fd, struct errand *e)
{
	struct origin_files	 files = { .archive = fd, .log = -1 };
	struct consul_summary	 none;
	struct store		*store;
	char			 err[512];

	if (origin_load(&files, &store, &none, err, sizeof(err)) == 0)
		str_set(&e->error, err);
	else {
		e->has_acls = has_tokens(store);
		if (phase_settings(store, &e->state))
			ca_from_backup(store, &e->state, &e->certs);
	}
	store_free(store);
}
