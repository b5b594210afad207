/*
 * The default policy that a client takes from its servers; see servers_policy.h.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/node/handlers.h"
#include "catalogd/node/servers_policy.h"
#include "catalogd/agent/sidecar/sidecars.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/types/names.h"

/* It has a value of the tag, and exists only while the servers deny. */
#define POLICY_FILE	"servers-deny"
#define POLICY_FILE_MAX	64

unsigned
servers_policy_parse(const char *tag)
{
	tag = str_or(tag, "");
	return (strstr(tag, TAG_DENY_REQUESTS) != NULL ?
	    SERVERS_DENY_REQUESTS : 0) |
	    (strstr(tag, TAG_DENY_MESH) != NULL ? SERVERS_DENY_MESH : 0);
}

/*
 * A failed server still has a say.  Otherwise, the restart of the last one that
 * allows would close the client for a moment.
 */
unsigned
servers_policy_decide(struct peer_table *lan, unsigned last)
{
	unsigned	 live = SERVERS_DENY_ALL, all = SERVERS_DENY_ALL;
	struct peer	*p;

	if (lan->nservers == 0)
		return last;
	RB_FOREACH(p, server_peers, &lan->server_peers) {
		if (p->server)
			live &= p->denies;
		if (p->status != MEMBER_LEFT)
			all &= p->denies;
	}
	return (last & live) | all;
}

/* ---- the file ---- */

/* Returns NULL without a data directory.  The caller frees the path. */
static char *
policy_path(const struct catalogd *c)
{
	const char	*dir = child_dir(c->child);
	char		*path = NULL;

	if (!str_empty(dir))
		xasprintf(&path, "%s/" POLICY_FILE,
		    strcmp(dir, "/") == 0 ? "" : dir);
	return path;
}

/* A damaged file denies everything, until a live server corrects that. */
static unsigned
load(const struct catalogd *c)
{
	char		*path = policy_path(c), *text;
	size_t		 len;
	unsigned	 denies = 0;

	if (path == NULL)
		return 0;
	text = file_read(path, POLICY_FILE_MAX, &len);
	if ((text != NULL || errno != ENOENT) &&
	    (denies = servers_policy_parse(text)) == 0)
		denies = SERVERS_DENY_ALL;
	free(text);
	free(path);
	return denies;
}

static void
on_saved(void *, int error)
{
	if (error != 0)
		log_warnx("cannot store the servers' default policy in "
		    "catalog/" POLICY_FILE ": %s", writer_strerror(error));
}

static void
save(const struct catalogd *c)
{
	static const char *const texts[] = {
		[SERVERS_DENY_REQUESTS] = TAG_DENY_REQUESTS "\n",
		[SERVERS_DENY_MESH] = TAG_DENY_MESH "\n",
		[SERVERS_DENY_ALL] = TAG_DENY_REQUESTS "," TAG_DENY_MESH "\n"
	};
	const char		*text = texts[c->lan.denies];
	char			*path = policy_path(c);
	const struct writer_file file = {
		text == NULL ? WRITER_REMOVE : WRITER_REPLACE, path, text,
		strlen(str_or(text, "")), 0600
	};

	if (path != NULL)
		on_saved(NULL, writer_change(child_writer(c->child), &file,
		    on_saved, NULL));
	free(path);
}

/* ---- the effects ---- */

/* Returns the flags for which this agent has no policy of its own. */
static unsigned
followed(const struct conf_acl *acl)
{
	if (acl->explicit_allow || (acl->enabled && !acl->default_allow))
		return 0;
	return (acl->enabled ? SERVERS_DENY_REQUESTS : 0) |
	    (str_empty(acl->intention_policy) ? SERVERS_DENY_MESH : 0);
}

bool
servers_policy_denies_mesh(const struct catalogd *c)
{
	return (c->lan.enforced & SERVERS_DENY_MESH) != 0;
}

static void
log_change(const char *what, bool denies)
{
	if (denies)
		log_info("acl: the servers deny by default, so this client "
		    "does the same for %s", what);
	else
		log_info("acl: this client's own default policy applies to %s "
		    "again", what);
}

static void
apply(struct catalogd *c)
{
	const unsigned	now = c->lan.denies & followed(&c->cat.acl);
	const unsigned	changed = now ^ c->lan.enforced;
	const bool	requests = (now & SERVERS_DENY_REQUESTS) != 0;
	const bool	mesh = (now & SERVERS_DENY_MESH) != 0;

	c->lan.enforced = now;
	if (changed & SERVERS_DENY_REQUESTS) {
		log_change("changes of services and checks", requests);
		link_calls_deny_changes(c->calls, requests);
	}
	if (changed & SERVERS_DENY_MESH) {
		log_change("connections in the mesh", mesh);
		sidecars_set_servers_deny(c->sidecars, mesh);
	}
	if (changed != 0)
		catalogd_send_server_acls(c);
}

void
servers_policy_start(struct catalogd *c)
{
	if (c->conf.server)
		return;
	c->lan.denies = load(c);
	apply(c);
}

void
servers_policy_review(struct catalogd *c)
{
	const unsigned	last = c->lan.denies;

	if (c->conf.server || c->lan.listing)
		return;
	if ((c->lan.denies = servers_policy_decide(&c->lan, last)) != last)
		save(c);
	apply(c);
}
