/*
 * The glue around a client's home cluster; see home_keeper.h.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"
#include "gossipd/gossipd.h"
#include "gossipd/home.h"
#include "gossipd/home_keeper.h"
#include "gossipd/swim/tags.h"

struct home_keeper {
	struct pool	*pool;
	struct home	*home;
	struct msg_home	 sent;
	char		*stored;	/* the text of the file */
	uint64_t	 absent_until_ns;
	bool		 changed;	/* since the last settling */
	bool		 unsettled;	/* It depends on the time. */
};

struct home_keeper *
home_keeper_new(struct pool *p)
{
	struct home_keeper	*k = xcalloc(1, sizeof(*k));
	size_t			 len;
	char			*text = files_read_home(p, HOME_FILE_MAX, &len);

	k->pool = p;
	k->home = home_new();
	if (text == NULL && errno != ENOENT)
		log_warn("cannot read serf/home.json");
	else if (text != NULL && !home_decode(k->home, text, len))
		log_warnx("ignoring serf/home.json, which is damaged or from a "
		    "later version");
	free(text);
	k->stored = home_encode(k->home);
	home_describe(k->home, &k->sent);
	k->absent_until_ns = gossipd_now() + pool_conf(p).reconnect_timeout_ns;
	return k;
}

void
home_keeper_free(struct home_keeper *k)
{
	if (k == NULL)
		return;
	home_free(k->home);
	schema_clear(&msg_home_schema, &k->sent);
	free(k->stored);
	free(k);
}

void
home_keeper_member(struct home_keeper *k, enum serf_event ev,
    const struct serf_member *m)
{
	const struct span	 meta = ident_meta(m->id);
	struct span		 tag;
	char			*cluster;

	if (k == NULL)
		return;
	if (ev == SERF_LEFT || ev == SERF_REAPED ||
	    !tag_get(meta, TAG_CLUSTER, &tag) || !consul_valid_server(meta)) {
		home_keeper_forget(k, ident_name_span(m->id));
		return;
	}
	cluster = xmemdup_str(tag.p, tag.n);
	home_put_server(k->home, ident_name(m->id), cluster,
	    m->status == MEMBER_ALIVE, tag_has(meta, TAG_DEV));
	free(cluster);
	k->changed = true;
}

bool
home_keeper_remembers(const struct home_keeper *k, const char *name)
{
	return k != NULL && home_has_server(k->home, name);
}

void
home_keeper_forget(struct home_keeper *k, struct span name)
{
	char *text = xmemdup_str(name.p, name.n);

	if (home_keeper_remembers(k, text)) {
		home_remove_server(k->home, text);
		k->changed = true;
	}
	free(text);
}

void
home_keeper_found(struct home_keeper *k, const struct imsg *m)
{
	char *cluster;

	if (k == NULL)
		return;
	cluster = xmemdup_str(m->body, m->len);
	home_found(k->home, cluster);
	free(cluster);
	k->changed = true;
}

void
home_keeper_send(const struct home_keeper *k)
{
	if (k != NULL)
		ipc_send_schema(child_link(k->pool->g->child, PROC_RPCD),
		    IMSG_HOME, 0, &msg_home_schema, &k->sent);
}

static void
log_change(const struct home_keeper *k, const struct msg_home *now)
{
	const char *server = home_shunned_server(k->home);

	if (now->shunned.n > k->sent.shunned.n && server != NULL)
		log_warnx("server %s belongs to another cluster; this client "
		    "shuns that cluster while one of its own servers is a "
		    "member", server);
	else if (now->shunned.n == 0 && k->sent.shunned.n > 0)
		log_info("this client no longer shuns any cluster");
}

void
home_keeper_settle(struct home_keeper *k)
{
	struct msg_home	 now;
	char		*text;

	if (k == NULL || !k->changed)
		return;
	k->changed = false;
	k->unsettled = home_settle(k->home, gossipd_now() / NS_PER_MS);
	home_describe(k->home, &now);
	log_change(k, &now);
	schema_clear(&msg_home_schema, &k->sent);
	k->sent = now;
	home_keeper_send(k);
	text = home_encode(k->home);
	if (strcmp(text, k->stored) != 0)
		files_save_home(k->pool, text);
	free(k->stored);
	k->stored = text;
}

void
home_keeper_report(struct home_keeper *k)
{
	const char *server;

	if (k == NULL)
		return;
	k->changed |= k->unsettled;
	/* By now, gossip would have reaped them as failed members. */
	if (gossipd_now() >= k->absent_until_ns) {
		k->absent_until_ns = UINT64_MAX;
		home_remove_absent(k->home);
		k->changed = true;
	}
	if ((server = home_shunned_server(k->home)) != NULL &&
	    k->sent.servers.n > 0)
		condition_set(CONDITION_CLUSTER_SHUNNED, server, "It has another "
		    "cluster ID than this client's own server %s.",
		    k->sent.servers.item[0]);
}
