/*
 * Reads the security settings of a backup, in a one-shot helper process.
 */
#include "catalogd/server/snapshot/settings.h"

#include "catalogd/server/ca/cluster_ca.h"
#include "catalogd/server/ca/secure_phase.h"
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
		store_each_acl_token(store, note_token, &e->has_acls);
		if (phase_settings(store, &e->state))
			ca_from_backup(store, &e->state, &e->certs);
	}
	store_free(store);
}
