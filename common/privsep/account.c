/*
 * The daemons' accounts, and the fixed IDs that replace missing ones.
 */
#include "common/privsep/account.h"

#include <grp.h>
#include <string.h>

#include "common/base/util.h"

#define FIXED(name, id) \
	{ .pw_name = (char[]){ name }, .pw_uid = (id), .pw_gid = (id) }

/*
 * useradd and systemd assign no ID from 65520 to 65533.  These are low enough
 * for a container that maps only 65536 IDs.
 */
static const struct passwd fixed[] = {
	FIXED("_disco", 65521),
	FIXED("_discodb", 65522),
	FIXED("_discochk", 65523)
};

const struct passwd *
account_find(const char *name)
{
	const struct passwd	*pw = getpwnam(name);

	for (size_t i = 0; pw == NULL && i < NELEM(fixed); i++)
		if (strcmp(fixed[i].pw_name, name) == 0 &&
		    getpwuid(fixed[i].pw_uid) == NULL &&
		    getgrgid(fixed[i].pw_gid) == NULL)
			pw = &fixed[i];
	return pw;
}
