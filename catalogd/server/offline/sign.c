/*
 * See sign.h.  The first server cannot ask for a certificate: nobody serves it
 * before it has one.
 */

#include "catalogd/server/ca/node_cert.h"
#include "catalogd/server/snapshot/settings.h"
#include "catalogd/server/offline/sign.h"
#include "common/privsep/helper.h"
#include "common/net/ev.h"
#include "common/base/util.h"

static void
on_errand(struct errand *e)
{
	char	 err[512];

	if ((!str_empty(e->certs.ca_key) ||
	    grant_root(&e->state, &e->certs, err, sizeof(err)) == 0) &&
	    grant_sign(&e->state, &e->certs, e->node, true, e->csr, err,
	    sizeof(err)) == 0)
		return;
	str_set(&e->error, err);
}

int
sign_main(int argc, char **argv)
{
	static const struct sandbox_role	 role = {
		.name = "catalogd " ERRAND_ARG
	};

	return errand_main(&role, argc, argv, on_errand);
}

static void
on_backup(struct errand *e)
{
	backup_settings(ERRAND_BACKUP_FD, e);
}

int
sign_backup_main(int argc, char **argv)
{
	static const struct sandbox_role	 role = {
		.name = "catalogd " ERRAND_BACKUP_ARG
	};

	return errand_main(&role, argc, argv, on_backup);
}
