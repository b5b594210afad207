/*
 * The daemons' accounts, and the fixed IDs that replace missing ones.
 */
#include "common/privsep/account.h"

#include <grp.h>
#include <stdlib.h>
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

/* No account has a colon in its name. */
char *
account_of_owner(const struct stat *st)
{
	char	*name;

	xasprintf(&name, "%lu:%lu", (unsigned long)st->st_uid,
	    (unsigned long)st->st_gid);
	return name;
}

static const struct passwd *
find_owner(const char *name)
{
	static char		text[] = "the owner";
	static struct passwd	owner = { .pw_name = text };

	owner.pw_uid = (uid_t)strtoul(name, NULL, 10);
	owner.pw_gid = (gid_t)strtoul(strchr(name, ':') + 1, NULL, 10);
	return &owner;
}

const struct passwd *
account_find(const char *name)
{
	const struct passwd	*pw = strchr(name, ':') != NULL ?
				    find_owner(name) : getpwnam(name);

	for (size_t i = 0; pw == NULL && i < NELEM(fixed); i++)
		if (strcmp(fixed[i].pw_name, name) == 0 &&
		    getpwuid(fixed[i].pw_uid) == NULL &&
		    getgrgid(fixed[i].pw_gid) == NULL)
			pw = &fixed[i];
	return pw;
}
