/*
 * Makes sure that a backup is not restored into a more open cluster than the
 * one that it came from.  catalogd, started as a helper, parses the archive.
 */
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/util.h"
#include "common/pki/secure_phase.h"
#include "common/snapshot/raft_dir.h"
#include "discod/config/config_int.h"
#include "discod/config/data_dir.h"
#include "discod/provision/backup.h"
#include "discod/provision/helper_run.h"
#include "discod/provision/secure.h"

bool
backup_is_due(const struct config *c)
{
	const struct values	*v = c->values;
	struct stat		 st;
	char			*catalog;
	bool			 has_log;

	if (c->restore == NULL || c->agent.dev || c->secured ||
	    (v_set(v, KEY_SECURE) && !v_bool(v, KEY_SECURE)))
		return false;
	/* The data directory of Consul comes with Consul's configuration. */
	if (stat(c->restore, &st) == 0 && S_ISDIR(st.st_mode))
		return false;
	xasprintf(&catalog, "%s/%s", c->data_dir, dirs_name(PROC_CATALOGD));
	has_log = replica_dir_has_log(catalog);
	free(catalog);
	return !has_log;
}

static char *
read_backup(const struct provision *p, struct errand *e)
{
	int	 fd = open(p->cfg->restore, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	char	*why;

	if (fd == -1 && errno == EACCES)
		return xstrdup("Permission denied; put the backup where the "
		    "agent's user can read it");
	if (fd == -1)
		return xstrdup(strerror(errno));
	why = errand_run_backup(p, fd, e);
	close(fd);
	return why;
}

/* The configuration overrides the backup, as it overrides state.json. */
static void
apply_config(const struct values *v, struct secure_state *s)
{
	if (v_set(v, KEY_DATACENTER) && strcmp(v_str(v, KEY_DATACENTER),
	    str_or(s->datacenter, "")) != 0) {
		str_set(&s->datacenter, NULL);
		str_set(&s->primary, NULL);
	}
	if (v_set(v, KEY_PRIMARY_DC))
		str_set(&s->primary, NULL);
	if (v_set(v, KEY_DOMAIN))
		str_set(&s->domain, NULL);
	if (v_bool(v, KEY_SECURE) && order_step(s->order) != STEP_CLOSED)
		s->order = order_next(s->order, STEP_CLOSED);
}

static bool
decides_on_acls(const struct config *c)
{
	return c->catalog.acl.enabled || c->catalog.acl.turned_off ||
	    v_bool(c->values, KEY_SECURE);
}

char *
backup_provision(const struct provision *p)
{
	struct errand	 e = { 0 };
	char		*why = read_backup(p, &e), *text = NULL;

	if (why == NULL && e.state.order != 0) {
		apply_config(p->cfg->values, &e.state);
		why = secure_recreate(p, &e);
	} else if (why == NULL && e.has_acls && !decides_on_acls(p->cfg))
		why = xstrdup("the backup contains ACL tokens, but this server "
		    "would let anyone read its data; add -secure and "
		    "-bootstrap-expect with the number of servers, or "
		    "configure the ACLs of the old cluster, or set acl.enabled "
		    "to false to accept this");
	if (why != NULL)
		xasprintf(&text, "%s: %s", p->cfg->restore, why);
	schema_clear(&errand_schema, &e);
	free(why);
	return text;
}
